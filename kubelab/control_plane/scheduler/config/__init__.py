"""KubeSchedulerConfiguration and plugin arguments."""
