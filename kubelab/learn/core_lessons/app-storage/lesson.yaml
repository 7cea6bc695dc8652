kind: Lesson
format: 1
id: app-storage
title: Storage and StatefulSets
minutes: 30
