kind: Lesson
format: 1
id: tour
title: A tour of Kubernetes
minutes: 30
