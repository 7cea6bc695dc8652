kind: Lesson
format: 1
id: app-jobs
title: Jobs and CronJobs
minutes: 30
