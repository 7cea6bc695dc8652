"""The kubelet's HTTP server: logs, exec, port forwarding, health and metrics."""
