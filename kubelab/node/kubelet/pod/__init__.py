"""The pod worker and the steps that start, restart, resize and stop a pod's containers."""
