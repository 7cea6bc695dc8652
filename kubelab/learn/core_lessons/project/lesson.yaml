kind: Lesson
format: 1
id: project
title: Build a shop
minutes: 150
