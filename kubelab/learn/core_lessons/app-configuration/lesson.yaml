kind: Lesson
format: 1
id: app-configuration
title: Configuration
minutes: 30
