"""The API server, through which all components communicate.

This package handles a request from its URL to storage and back: routing, admission, defaulting,
validation, the registry, watch caches, tables and discovery. The server keeps no state that it
cannot read again from etcd. Components that react to objects (controllers, the scheduler and
kubelets) live elsewhere. Start with `server.py`.
"""
