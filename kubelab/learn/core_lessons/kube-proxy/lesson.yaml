kind: Lesson
format: 1
id: kube-proxy
title: Services and kube-proxy
minutes: 30
