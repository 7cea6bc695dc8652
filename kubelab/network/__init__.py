"""The nodes' Linux kernels, the network between them, and cluster DNS.

This package holds everything that a packet passes through: sockets, rule tables, connection
tracking and routes. Start with `packet.py`. `dns` has CoreDNS and the resolver inside pods. The
rules are written by `node/proxy`, and requests are handled by `node/programs`.

This package may import `api` and `sim`.
"""
