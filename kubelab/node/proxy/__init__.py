"""kube-proxy, which turns Services and EndpointSlices into rules in a node's kernel.

This package decides which rules should exist. The `network` package applies them to packets. Start
with `proxy.py`, then read `iptables.py`.
"""
