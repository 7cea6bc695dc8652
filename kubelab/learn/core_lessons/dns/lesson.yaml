kind: Lesson
format: 1
id: dns
title: DNS
minutes: 30
