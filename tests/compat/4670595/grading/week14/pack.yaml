format: 8
title: Week 14
order: [alias, claim]
