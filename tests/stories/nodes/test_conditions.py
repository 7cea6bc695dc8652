"""The exact conditions of a pod throughout its lifecycle."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster
from tests.stories.nodes.lines import cluster, pod, status, versions

pytestmark = pytest.mark.slow

Row = tuple[str, str, Any, Any]
UNREADY = ("ContainersNotReady", "containers with unready status: [c]")


def rows(held: Any) -> list[Row]:
    """Return the type, status, reason and message of each condition."""
    return [
        (row["type"], row["status"], row.get("reason"), row.get("message"))
        for row in held.get("conditions", ())
    ]


def seen(c: Cluster) -> list[list[Row]]:
    """Return each distinct set of conditions that the `web` pod has had, in order."""
    found: list[list[Row]] = []
    for _, obj in versions(c, "web"):
        if obj is not None and (not found or found[-1] != rows(obj["status"])):
            found.append(rows(obj["status"]))
    return found


def five(network: Any, initialized: Any, ready: Any, containers: Any = None) -> list[Row]:
    """Build the five conditions that the kubelet reports."""
    return [
        ("PodReadyToStartContainers", *network),
        ("Initialized", *initialized),
        ("Ready", *ready),
        ("ContainersReady", *(containers or ready)),
        ("PodScheduled", "True", None, None),
    ]


TRUE = ("True", None, None)
NO_SANDBOX = ("False", "PodSandboxNotReady", "no pod sandbox exists")
STOPPED = ("False", "PodSandboxNotReady", "pod sandbox is not ready")


def test_conditions_progress_from_sandbox_to_ready() -> None:
    c = cluster()
    c.apply(pod("web"))
    c.settle()
    assert seen(c)[-3:] == [
        five(NO_SANDBOX, TRUE, ("False", *UNREADY)),
        five(TRUE, TRUE, ("False", *UNREADY)),
        five(TRUE, TRUE, TRUE),
    ]


def test_initialized_is_false_until_all_init_containers_finish() -> None:
    c = cluster()
    steps = [{"name": n, "image": "busybox:1", "command": ["sleep", "2"]} for n in ("a", "b")]
    c.apply(pod("web", initContainers=steps))
    c.run(20)
    messages = [r[1][3] for r in seen(c) if len(r) == 5]
    assert list(dict.fromkeys(messages)) == [
        "containers with incomplete status: [a b]",
        "containers with incomplete status: [b]",
        None,
    ]
    assert rows(status(c, "web")) == five(TRUE, TRUE, TRUE)


def test_finished_pod_has_reason_pod_completed_or_pod_failed() -> None:
    c = cluster()
    c.apply(pod("good", {"image": "kubelab/job:1"}, restartPolicy="Never"))
    c.apply(pod("bad", {"image": "kubelab/crash:1"}, restartPolicy="Never"))
    c.run(20)
    done = ("False", "PodCompleted", None)
    assert rows(status(c, "good")) == five(STOPPED, ("True", "PodCompleted", None), done)
    assert rows(status(c, "bad")) == five(STOPPED, TRUE, ("False", "PodFailed", None))


def test_readiness_gate_blocks_ready_but_not_containers_ready() -> None:
    c = cluster()
    c.apply(pod("web", readinessGates=[{"conditionType": "x/y"}]))
    c.settle()
    text = 'corresponding condition of pod readiness gate "x/y" does not exist.'
    closed = ("False", "ReadinessGatesNotReady", text)
    assert rows(status(c, "web")) == five(TRUE, TRUE, closed, TRUE)
