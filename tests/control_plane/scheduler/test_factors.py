"""A lead is explained only by facts that were needed, and by plugins that repeat their scores."""

import pytest

from kubelab.control_plane.scheduler.whatif.factors import Contest
from kubelab.explain.scheduling.attempts import find_decision
from kubelab.explain.scheduling.scene import SchedulingScene
from tests.support.boots import fork_settled
from tests.views.browser import cast
from tests.views.laws.test_scheduler_causes import decide, patch_status

SIZES = {"example.com/small:1": 100 << 20, "example.com/large:1": 1900 << 20}


@pytest.fixture(scope="module")
def contest():
    """Return a cycle in which only node-1 has the pod's two images, and those images' scores."""
    c, pod = fork_settled(nodes=2), cast.pod("new")
    patch_status(c, "node-1", images=[{"names": [one], "sizeBytes": SIZES[one]} for one in SIZES])
    pod["spec"]["containers"] = [{"name": f"c{n}", "image": one} for n, one in enumerate(SIZES)]
    decide(c, pod)
    event = find_decision(c, "default/new", len(c.trace))
    cycle = SchedulingScene(c, event.id, "default/new").build_cycle(event.detail)
    return cycle, dict(event.detail["scores"]["ImageLocality"])


def find_images(cycle, scores):
    return [one.key for one in Contest(cycle, scores, "node-1", "node-2").find_factors()]


def test_a_factor_without_which_the_winner_would_still_lose_is_dropped(contest):
    cycle, images = contest
    assert find_images(cycle, {"ImageLocality": images}) == list(SIZES)
    # With half of the lead made up elsewhere, the large image decides alone.
    half = images["node-1"][1] // 2
    other = {"node-1": (0, 0, 1), "node-2": (half, half, 1)}
    assert find_images(cycle, {"ImageLocality": images, "Other": other}) == ["example.com/large:1"]


def test_a_plugin_that_does_not_repeat_its_recorded_scores_names_nothing(contest):
    cycle, images = contest
    raw, points, weight = images["node-1"]
    assert not find_images(
        cycle, {"ImageLocality": images | {"node-1": (raw + 5, points + 5, weight)}}
    )
