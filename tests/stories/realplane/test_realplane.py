"""kubelab matches the recorded control plane in every story, and a live one if it is installed."""

from __future__ import annotations

import contextlib
from typing import Any

import pytest

from tests.stories.realplane import control_plane, playing
from tests.stories.realplane.compare import compare
from tests.stories.realplane.lab import Lab
from tests.stories.realplane.story import Story

pytestmark = pytest.mark.slow

STORIES = playing.stories()
# This story is short and exercises every control plane component.
LIVE = "server-side-apply"


@pytest.mark.promise
@pytest.mark.parametrize("name", STORIES)
def test_responses_match_the_recordings_except_for_accepted_differences(name: str) -> None:
    found, _ = playing.play(name, STORIES[name])
    assert not found, "\n".join([f"{len(found)} differences", *found])


def test_planted_difference_is_detected() -> None:
    story: dict[str, Any] = {"steps": [{"see": "configmaps"}]}
    items = [{"metadata": {"name": "a"}, "data": {"k": "v"}}]
    other = [{"metadata": {"name": "a"}, "data": {"k": "w"}}]
    seen = [
        [{"step": "see configmaps", "saw": {"configmaps": {"items": i}}}] for i in (items, other)
    ]
    assert compare(story, seen[0], seen[0], {}) == ([], 0)
    assert compare(story, *seen, {}) == (
        ['1 see configmaps › .configmaps[0].data.k: real "v", kubelab "w"'],
        0,
    )
    assert compare(story, *seen, {"data.k": "why"}) == ([], 1)
    stale = {**story, "accept": {"nothing": "why"}}
    assert compare(stale, seen[0], seen[0], {}) == (["accepted, and no longer there: nothing"], 0)


@pytest.mark.native
@pytest.mark.sweep
def test_responses_match_a_live_control_plane() -> None:
    if lacking := control_plane.missing():
        pytest.skip(lacking)
    story = STORIES[LIVE]
    with contextlib.closing(control_plane.ControlPlane()) as real:
        seen = Story(LIVE, story["steps"], real).tell()
    with contextlib.closing(Lab()) as lab:
        assert compare(story, seen, Story(LIVE, story["steps"], lab).tell(), {})[0] == []
