format: 2
title: Nodes
order: [power-cut, crash, out-of-memory, liveness, kubelet-stops, runtime-stops, kube-proxy-stops]
