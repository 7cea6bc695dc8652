kind: Lesson
format: 1
id: assemble
title: Assemble a cluster
minutes: 30
