kind: Lesson
format: 1
id: app-traffic
title: Ingress and NetworkPolicy
minutes: 30
