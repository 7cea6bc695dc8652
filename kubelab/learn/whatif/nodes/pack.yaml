format: 2
title: Nodes
order: [power-cut, crash, out-of-memory, liveness, cut-off, kubelet-stops, kube-proxy-stops]
