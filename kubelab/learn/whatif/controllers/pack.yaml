format: 2
title: Controllers
order: [delete-pod, broken-version, stopped, rolling-update, bare-pod, configmap, autoscale]
