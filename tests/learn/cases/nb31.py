"""Solutions and wrong answers for the exercise of notebook 31."""

from kubelab import Cluster
from tests.learn.case import Case
from tests.node.kubeadm.clusters import create_cluster

CIDR = "--pod-network-cidr=10.32.0.0/16"


def assemble(flags):
    return lambda seed: create_cluster(2, flags=flags, seed=seed)


CASES = {
    "31.1": Case(
        lambda seed: Cluster(2, control_plane="manual", seed=seed),
        {
            "plain": assemble(CIDR),
            "with an endpoint": assemble(f"{CIDR} --control-plane-endpoint load-balancer"),
        },
        {
            "prebuilt": lambda seed: Cluster(3, seed=seed),
            "no range": assemble(""),
            "no DNS": assemble(f"{CIDR} --skip-phases addon/coredns"),
        },
    ),
}
