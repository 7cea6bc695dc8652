format: 2
title: Scheduler
order: [too-big, taint, preemption, uneven, zones, drain, stopped]
