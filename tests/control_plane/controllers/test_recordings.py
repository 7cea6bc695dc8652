"""The controllers behave like the real ones in the recordings."""

from __future__ import annotations

import pytest

from tests.control_plane.controllers.recorded import Scene, before, play, stories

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
    different = [entry for entry, theirs, ours in play(STORIES[name], scene) if theirs != ours]
    assert not different, f"not what a real cluster does: {different}"
