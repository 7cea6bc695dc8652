"""Clusters that kubeadm has set up, either in advance or command by command."""

import os
import re

from kubelab import Cluster
from kubelab.network import podclient

FIRST = "control-plane"
CIDR = "--pod-network-cidr=10.244.0.0/16"
KINDS = ("kubeadm", "manual")
# Most tests of the node tools run on both kinds only in a sweep.
SAMPLED_KINDS = KINDS if os.environ.get("KUBELAB_EVERY") else KINDS[:1]


def run(c, command, node=FIRST):
    """Run a command that must succeed, and return its output."""
    output, status = podclient.run(c, node, command)
    assert status == 0, output
    return output


def init(c, flags=CIDR):
    """Run `kubeadm init`, and return the join commands that it prints. The last is a worker's."""
    output = run(c, f"kubeadm init {flags}")
    run(c, "mkdir -p ~/.kube && cp /etc/kubernetes/admin.conf ~/.kube/config")
    return re.findall(r"kubeadm join (?:.*\\\n)*.*", output)


def create_cluster(nodes=1, control_plane="manual", *, dns=True, flags=CIDR, **options):
    """Return a complete cluster of either kind."""
    c = Cluster(nodes, control_plane=control_plane, dns=dns, **options)
    if control_plane == "manual":
        joins = init(c, flags if dns else f"{flags} --skip-phases=addon/coredns")
        run(c, "kubectl apply -f pod-network.yaml")
        for node in c.machines[1:]:
            run(c, joins[0 if node.startswith(FIRST) else -1], node)
        assert c.settle()
    return c
