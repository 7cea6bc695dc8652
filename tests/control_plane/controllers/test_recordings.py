"""The controllers behave like the real ones in the recordings."""

from __future__ import annotations

import pytest

from tests.control_plane.controllers.recorded import Scene, before, play, stories
from tests.support.changes_in_1_37 import list_other_differences

STORIES = stories()


@pytest.mark.parametrize("name", STORIES)
def test_scenario_matches_its_recording_from_a_real_cluster(
    name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    # The recorded autoscaler was configured with a shorter sync period.
    monkeypatch.setattr(
        "kubelab.control_plane.controllers.podautoscaler.horizontal.PERIOD_SECONDS", 5.0
    )
    scene = Scene()
    for earlier in before(name):
        list(play(STORIES[earlier], scene))
    different = [
        line for row in play(STORIES[name], scene) for line in list_other_differences(*row)
    ]
    assert not different, f"not what a real cluster does: {different}"
