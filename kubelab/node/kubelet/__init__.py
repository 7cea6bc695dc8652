"""The kubelet, which reports its node's status and runs the pods that are bound to it.

This package covers the decisions that a node makes on its own: admission, pod startup and shutdown,
probes, restarts and status. Running containers (`runtime`), placing pods (`scheduler`) and managing
replicas (`controllers`) happen elsewhere. Start with `kubelet.py`, then read `pod/pod_worker.py`.
"""
