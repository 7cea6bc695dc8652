"""How the API server stores objects in etcd and serves them from its watch cache.

See also: `docs/reference/etcdctl.md`.
"""
