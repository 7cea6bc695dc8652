kind: Lesson
format: 1
id: ops-maintenance
title: Node maintenance
minutes: 30
