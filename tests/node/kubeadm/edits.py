"""The law for edits on a node: each takes effect or is named, and undoing it restores the cluster.

An effect is what an administrator would see. The recorded differences do not count as one.
"""

import os
import random
from collections.abc import Callable, Sequence
from functools import cache
from typing import NamedTuple

from kubelab import Cluster
from kubelab.tools.kubectl.commands import execute
from tests.node.kubeadm.clusters import run

NOTICE = "is not simulated"
EFFECT_SECONDS, RECOVERY_SECONDS = 40, 400


class Edit(NamedTuple):
    """Two commands on a node. `probe` observes an effect that `list_symptoms` does not cover."""

    name: str
    node: str
    change: str
    undo: str
    probe: Callable[[Cluster], object] | None = None

    def __str__(self) -> str:
        return self.name


def sample(edits: Sequence[Edit], count: int) -> list[Edit]:
    """Return a fixed sample, or everything in a sweep."""
    return list(edits) if os.environ.get("KUBELAB_EVERY") else random.Random(0).sample(edits, count)


@cache
def get_healthy_cluster() -> Cluster:
    """Return the cluster that every edit forks."""
    c = Cluster(nodes=1, control_plane="kubeadm")
    assert c.settle()
    return c


def kubectl(c: Cluster, command: str) -> str:
    """Return a command's output and errors."""
    return "".join(execute(c, command)[1:])


def list_symptoms(c: Cluster) -> list[str]:
    """Deploy an application in a copy of the cluster, and list whatever is not well."""
    c = c.fork()
    c.world.differences.take_notices()
    kubectl(c, "create deployment canary --image=nginx")
    c.run(10)
    pods = kubectl(c, "get pods -A --no-headers").splitlines()
    nodes = kubectl(c, "get nodes --no-headers").splitlines()
    return [
        *(row for row in pods if " 1/1 " not in row),
        *(row for row in nodes if " Ready " not in row),
        *([error] if (error := execute(c, "logs deployment/canary")[2]) else []),
    ]


def wait_until_healthy(c: Cluster) -> None:
    for _ in range(RECOVERY_SECONDS // EFFECT_SECONDS):
        c.run(EFFECT_SECONDS)
        if not list_symptoms(c):
            return
    assert list_symptoms(c) == []


def check_edit(edit: Edit) -> None:
    c = get_healthy_cluster().fork()
    probe = edit.probe or (lambda _: None)
    before = probe(c.fork())
    output = run(c, edit.change, edit.node)
    c.run(EFFECT_SECONDS)
    output += run(c, "true", edit.node)
    notices = [line for line in output.splitlines() if NOTICE in line]
    symptoms = list_symptoms(c)
    if notices:
        assert symptoms == [], f"{notices}, but {symptoms}"
        assert len(set(notices)) == len(notices)
        logs = run(c, "cat /var/log/containers/*; journalctl -u kubelet", edit.node)
        assert all(notice in logs for notice in notices)
    else:
        assert symptoms or probe(c.fork()) != before, "the edit is silent"
    output = run(c, edit.undo, edit.node)
    wait_until_healthy(c)
    assert NOTICE not in output + run(c, "true", edit.node)
    assert probe(c.fork()) == before
    assert c.world.differences.list_all() == []
