kind: Lesson
format: 1
id: api-server
title: The API server
minutes: 30
