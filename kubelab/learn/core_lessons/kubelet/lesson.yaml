kind: Lesson
format: 1
id: kubelet
title: The kubelet
minutes: 30
