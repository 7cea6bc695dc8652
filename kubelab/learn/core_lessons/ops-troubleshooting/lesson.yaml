kind: Lesson
format: 1
id: ops-troubleshooting
title: Troubleshooting
minutes: 60
