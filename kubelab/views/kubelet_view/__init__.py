"""The kubelet view, which is the workbench's Node tab: one pod's life on its node.

`life.py` follows the pod through the node's events, `tasks.py` sums up each part of the kubelet's
work, `view.py` collects the frame, and `strip.py` draws it. `lives.py` lists all pods and chooses
one, and `station.py` handles the side panel and the controls.

Upstream: `kubectl describe pod` and `crictl ps -a` show parts of the same information.
"""
