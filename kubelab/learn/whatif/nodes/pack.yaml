format: 2
title: Nodes
order: [power-cut, crash, kube-proxy-stops, out-of-memory, liveness, kubelet-stops, runtime-stops]
