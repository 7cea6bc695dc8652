kind: Lesson
format: 1
id: scheduler
title: The scheduler
minutes: 30
