kind: Lesson
format: 1
id: controllers
title: The controllers
minutes: 30
