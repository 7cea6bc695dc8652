format: 2
title: Week 4
order: [leader, lookup, color]
