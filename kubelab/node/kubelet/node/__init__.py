"""The kubelet's duties for its node: registration, heartbeats, status and shutdown."""
