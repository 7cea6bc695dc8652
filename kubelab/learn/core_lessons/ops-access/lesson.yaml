kind: Lesson
format: 1
id: ops-access
title: Teams and access
minutes: 35
