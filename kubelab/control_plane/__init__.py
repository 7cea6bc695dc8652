"""The control plane, which stores the cluster's state and decides what should run where.

`etcd` holds the state, and `apiserver` is the only component that talks to it. `controllers` and
`scheduler` watch the API server and write their decisions back to it.

This package may import `network`, `api` and `sim`. Its components do not import each other, except
that the API server imports etcd.
"""
