"""The container runtime of a node: its sandboxes, containers, images and files.

The kubelet decides when a container runs and what its exit means for the pod. The runtime imports
none of the programs inside containers, and finds them through the object in `launcher.py`.
Start with `cri/api.py`, then read `cri/runtime_service.py` and `process.py`.
"""
