kind: Lesson
format: 1
id: app-autoscaling
title: Requests and autoscaling
minutes: 30
