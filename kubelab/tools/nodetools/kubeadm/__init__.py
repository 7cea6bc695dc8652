"""The kubeadm command, which creates a cluster and joins, resets and upgrades its nodes.

Each module implements one command, and `command.py` dispatches to them. The output matches
kubeadm's. A command function's docstring is the usage line that `--help` prints.

Upstream: cmd/kubeadm. Patches, external etcd and the phases of `join` are not simulated.
"""
