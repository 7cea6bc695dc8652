"""Checks the exact times and messages of the timelines in `timelines/*.yaml`."""

from __future__ import annotations

from pathlib import Path

import pytest

from kubelab import Cluster
from tests.stories.nodes import timeline
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

FILES = sorted((Path(__file__).parent / "timelines").glob("*.yaml"))


@pytest.fixture(scope="module")
def clusters() -> dict[int, Cluster]:
    """Settled clusters, keyed by node count. Each case runs on a fork."""
    return {nodes: timeline.settled(nodes) for nodes in (1, 3)}


@pytest.mark.parametrize(
    "path", mark_others(FILES, "sweep", keep=3), ids=[path.stem for path in FILES]
)
def test_pods_follow_their_expected_timelines(
    path: Path, clusters: dict[int, Cluster], update_golden: bool
) -> None:
    found = {}
    problems = []
    for case in timeline.load(path):
        found[case["fact"]] = rows = timeline.play(clusters[case.get("nodes", 1)], case)
        different = timeline.differences(case, rows)
        if different:
            problems.append("\n".join([case["fact"], *different]))
    if update_golden:
        timeline.rewrite(path, found)
        return
    assert not problems, "\n\n".join(problems)
