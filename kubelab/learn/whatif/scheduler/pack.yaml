format: 2
title: Scheduler
order: [too-big, stopped, taint, drain, node-joins, preemption, no-requests]
