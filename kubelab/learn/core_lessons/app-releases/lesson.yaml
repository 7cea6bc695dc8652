kind: Lesson
format: 1
id: app-releases
title: Releases
minutes: 30
