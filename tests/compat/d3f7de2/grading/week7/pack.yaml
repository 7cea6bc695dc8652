format: 4
title: Week 7
order: [color, canary]
