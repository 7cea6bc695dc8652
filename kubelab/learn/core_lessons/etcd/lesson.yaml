kind: Lesson
format: 1
id: etcd
title: etcd
minutes: 30
