"""The reference solutions, which together form a small but complete Kubernetes."""
