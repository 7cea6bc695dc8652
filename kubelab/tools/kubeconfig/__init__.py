"""Load, merge and edit kubeconfig files, and connect to the servers that they describe.

This package covers clusters, users and contexts, client authentication, and TLS verification. The
requests themselves are built by kubectl and operators. Start with `loader.py`, then read
`access.py` and `transport.py`. `writer.py` edits a file while preserving the rest of its contents.
`registry.py` lists the user's simulated clusters and manages their contexts.
"""
