"""Administration tools that root can run on a node, with one program per module.

Each tool inspects or changes the simulated node and mimics the real program's output. Unsupported
subcommands are rejected with an error that names them. kubectl itself is implemented in
`kubelab/tools/kubectl`.

See also: `docs/reference/nodes.md`.

Upstream: systemd, cri-tools, OpenSSL, etcdctl and kubeadm.
"""
