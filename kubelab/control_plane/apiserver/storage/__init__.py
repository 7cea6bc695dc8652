"""How the API server stores objects in etcd and serves them from its watch cache.

## Values that are written directly

An object that you `put` under `/registry` as JSON gets its defaults when the API server reads it.
It also loses its unknown fields, unless it has a UID and a creation time, as the objects in a
snapshot do. Unlike Kubernetes, kubelab also fills in the UID and creation time, and does not serve
the object if its name differs from its key, or if an essential field, such as a pod's containers,
is missing or invalid.

A value that cannot be served is not a deletion. Requests that read, list, change or delete the
object fail with `InternalError` until you correct or delete the key with `etcdctl`. Running
components keep the object's last good version, which the views also show until etcd compacts it.
Watches on other objects of that kind continue, whereas in Kubernetes they stall.
"""
