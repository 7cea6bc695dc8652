format: 4
title: Week 6
order: [deadline, eviction, unfinished, survive]
