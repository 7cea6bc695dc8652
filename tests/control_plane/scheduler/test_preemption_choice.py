"""The choice of node for preemption, compared with the results in upstream's scheduler tests.

Each case is one line that lists the running pods (node, priority, CPU in tenths, and the start day
after `@`) and the node chosen for a pod that needs an entire node.
"""

from __future__ import annotations

import pytest

from tests.control_plane.scheduler.lab import Scene, node, pod

CASES = """
a:100/2 a:100/3 b:100/2 b:0/2 c:0/2 c:0/2 | c
a:100/2 a:100/3 b:100/3 b:0/2 c:100/2 c:100/2 | b
a:100/1 a:-100/1 a:100/1 a:-100/1 b:100/3 b:-100/2 c:100/2 c:-100/1 c:0/1 | b
a:100/1 a:-100/1 a:-100/1 b:100/3 b:-100/2 c:100/2 c:-100/1 c:0/1 | b
a:100/1 a:0/1 a:0/1 b:1000/3 c:100/1 c:0/1 c:0/1 c:0/2 d:100/2 d:100/1 d:100/1 d:-100/1 | a
a:100/2@2 a:100/2@2 b:100/2@3 b:100/2@3 c:100/2@1 c:100/2@1 | b
a:100/2@4 a:100/2@2 b:100/2@5 b:100/2@1 c:100/2@3 c:100/2@6 | c
a:0/2@4 a:100/2@2 b:100/2@6 b:0/2@1 c:0/2@3 c:100/2@5 | b
"""


@pytest.mark.parametrize("case", CASES.strip().splitlines())
def test_preemption_picks_the_same_node_as_the_real_scheduler(case: str) -> None:
    text, _, expected = case.partition(" | ")
    pods = []
    for at, word in enumerate(text.split()):
        on, rest = word.split(":")
        rest, _, day = rest.partition("@")
        priority, tenths = rest.split("/")
        status = {"phase": "Running", "startTime": f"2019-01-0{day or 1}T00:00:00Z"}
        cpu = {"cpu": f"{tenths}00m"}
        pods.append(pod(f"u{at}", on, cpu, priority=int(priority), status=status))
    nodes = [node(name, "500m") for name in sorted({each["spec"]["nodeName"] for each in pods})]
    scene = Scene(*nodes, *pods, pod("p", requests={"cpu": "500m"}, priority=10_000))
    decision = scene.scheduler.decisions["default/p"][0]
    assert decision.nominated_node == expected
    assert len(decision.victims) == text.count(f"{expected}:")
