"""Import a real cluster from a server or a file, so that it can be simulated and diagnosed.

This package covers how a cluster is read, what is kept, and how closely the copy matches it. The
copy itself is an ordinary `Cluster`, built in `cluster/cluster.py`. Start with `dump.py`.

See also: `docs/reference/own-cluster.md`.
"""
