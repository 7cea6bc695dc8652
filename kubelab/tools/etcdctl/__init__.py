"""etcdctl, the command-line client of etcd.

It translates a command line into calls (`commands.py`), and responses into text (`printers.py`).
The calls travel as messages through the user's etcd client, so this package does not import etcd.
A `Host` supplies what differs between a node, the terminal and a standalone etcd.

Upstream: go.etcd.io/etcd/etcdctl/v3, version 3.6.
"""
