"""The scheduler, which chooses a node for each pod and records why.

This package contains the scheduling cycle, the queue, the cache of nodes, the scheduling framework
and its plugins, with one file per plugin. Creating pods is the job of the controllers, and starting
a bound pod is the job of the kubelet. Read `scheduler.py` first, then `framework/interface.py` and
any file in `plugins/`.
"""
