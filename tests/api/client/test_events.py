"""Deduplication and rate limiting of the Events that one source records for an object."""

from __future__ import annotations

import pytest

from kubelab.api.client.controller import Controller
from kubelab.api.objects import Obj, key_of
from tests.control_plane.controllers.stub import Scene


class Talker(Controller):
    """Records the number of Events that a ConfigMap specifies, either identical or distinct."""

    name = "talker"

    def begin(self) -> None:
        self.maps = self.watch("v1/ConfigMap", "on_map")

    def on_map(self, old: Obj | None, new: Obj | None) -> None:
        if new is not None:
            self.enqueue(key_of(new))

    def sync(self, key: str) -> None:
        obj = self.maps.get(key)
        assert obj is not None
        data = obj["data"]
        for number in range(int(data["count"])):
            words = f"line {number}" if data.get("various") else "again"
            self.recorder.event(obj, data.get("type", "Normal"), "Told", words)


def told(scene: Scene, **data: str) -> list[str]:
    """Return all Events, including earlier ones, after running for a second."""
    if "configmaps" in scene.server.store:
        scene.change("configmaps", "default/c", ("data",), data)
    else:
        scene.make(
            {
                "apiVersion": "v1",
                "kind": "ConfigMap",
                "metadata": {"name": "c"},
                "data": data,
            }
        )
    scene.run(1)
    return scene.events()


def test_event_burst_is_limited_to_twenty_five() -> None:
    scene = Scene(Talker)
    assert told(scene, count="30") == ["Told again x25"]
    assert told(scene, count="1") == ["Told again x25"]
    scene.run(300)
    assert told(scene, count="1", x="") == ["Told again x32"]


def test_warnings_have_their_own_rate_limit() -> None:
    scene = Scene(Talker)
    told(scene, count="30")
    assert told(scene, count="2", type="Warning") == ["Told again x25", "Told again x2"]


@pytest.mark.parametrize(("count", "rows"), [(9, 9), (10, 10), (12, 10)])
def test_similar_events_are_aggregated_from_the_tenth(count: int, rows: int) -> None:
    found = told(Scene(Talker), count=str(count), various="yes")
    assert len(found) == rows
    last = found[-1]
    assert last.startswith("Told (combined from similar events): line ") == (count > 9)
    assert last.endswith(" x3") == (count == 12)
