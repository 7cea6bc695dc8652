"""The simulation kernel, which knows nothing about Kubernetes.

This package provides simulated time, events, components, the links between them, seeded random
numbers, and forking and rewinding. It contains no API semantics and never uses the wall clock,
sockets or threads. Read `kernel.py` first.

`host/storage.py` is the exception: it writes every file in which users keep their work.

This package imports no other part of kubelab.

See also: `kubelab/README.md`.
"""
