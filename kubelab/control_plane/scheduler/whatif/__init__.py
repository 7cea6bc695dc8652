"""kubelab's own analysis of scheduling decisions, which kube-scheduler does not have."""
