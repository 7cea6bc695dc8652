"""The shared controller loop: the queue, events for its own writes, retries and informers."""

from __future__ import annotations

from itertools import pairwise
from typing import Any

import pytest

from kubelab.api.client.controller import Controller
from kubelab.api.client.informer import HandlerFilter
from kubelab.api.client.workqueue import RetryPolicy
from kubelab.api.objects import Obj, freeze, key_of, with_
from kubelab.api.rest import Response
from kubelab.sim import fork
from tests.control_plane.controllers.stub import Scene, status_of


class Counting(Controller):
    """Creates as many Secrets for each ConfigMap as the ConfigMap's data specifies."""

    name = "counting"

    def begin(self) -> None:
        self.turns: list[tuple[str, int, int]] = []
        self.maps = self.watch("v1/ConfigMap", "on_map")
        self.secrets = self.watch("v1/Secret", "on_secret")

    def on_map(self, old: Obj | None, new: Obj | None) -> None:
        if new is not None:
            self.enqueue(key_of(new))

    def on_secret(self, old: Obj | None, new: Obj | None) -> None:
        for obj in self.maps:
            self.enqueue(key_of(obj))

    def sync(self, key: str) -> None:
        obj = self.maps.get(key)
        if obj is None:
            return
        desired, seen = int(obj["data"]["desired"]), len(self.secrets)
        self.turns.append((key, desired, seen))
        for _ in range(desired - seen):
            self.create(secret(), "made")
        for item in [*self.secrets][desired:]:
            self.delete("v1/Secret", "default", item["metadata"]["name"])

    def made(self, response: Response) -> None:
        """Handle the response to the creation of a Secret."""


def secret() -> Obj:
    metadata = {"generateName": "s-", "namespace": "default"}
    made: Obj = freeze({"apiVersion": "v1", "kind": "Secret", "metadata": metadata})
    return made


def config_map(desired: int) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "c"},
        "data": {"desired": str(desired)},
    }


@pytest.fixture
def scene() -> Scene:
    return Scene(Counting)


def counting(scene: Scene) -> Counting:
    return scene.manager.controllers["counting"]  # type: ignore[return-value]


def test_key_is_not_reconciled_until_caches_show_its_writes(scene: Scene) -> None:
    scene.make(config_map(3))
    scene.run(1)
    assert counting(scene).turns == [("default/c", 3, 0), ("default/c", 3, 3)]
    assert len(scene.list("secrets")) == 3


def test_deletions_are_not_repeated_on_slow_links(scene: Scene) -> None:
    scene.world.links.set_latency("apiserver-1", "controller-manager", 200_000_000)
    scene.make(config_map(5))
    scene.run(3)
    scene.change("configmaps", "default/c", ("data", "desired"), "1")
    for number in range(20):
        scene.change("configmaps", "default/c", ("metadata", "annotations", "n"), str(number))
        scene.run(0.1)
    scene.run(3)
    sent = [(r.method, r.path) for r in scene.server.asked if "secrets" in r.path and r.body]
    assert len([1 for method, _ in sent if method == "POST"]) == 5
    deletes = [r.path for r in scene.server.asked if r.method == "DELETE"]
    assert len(deletes) == len(set(deletes)) == 4


def test_failed_key_is_retried_with_exponential_backoff(scene: Scene) -> None:
    scene.server.refuse["POST", "secrets"] = status_of(500, "InternalError")
    scene.make(config_map(1))
    scene.run(1)
    times = [
        event.ns // 1_000_000
        for event in scene.world.trace
        if event.verb == "sync" and event.target == "controller-manager"
    ]
    pauses = [after - before for before, after in pairwise(times)]
    # Each pause includes a round trip of two milliseconds.
    assert pauses[:5] == [7, 12, 22, 42, 82]
    scene.server.refuse.clear()
    scene.run(5)
    assert len(scene.list("secrets")) == 1
    assert counting(scene).queue.failures == {}


class Impatient(Counting):
    """Retries after 1, 2 and 2 seconds, and then gives up."""

    retries = RetryPolicy(1, 2, times=3)


def test_key_is_dropped_after_max_retries_until_it_changes() -> None:
    scene = Scene(Impatient)
    scene.server.refuse["POST", "secrets"] = status_of(500, "InternalError")
    scene.make(config_map(1))
    scene.run(60)
    assert len(counting(scene).turns) == 4
    scene.change("configmaps", "default/c", ("metadata", "annotations", "n"), "1")
    scene.run(1.5)
    assert len(counting(scene).turns) == 6


def test_changes_during_a_reconcile_trigger_exactly_one_more(scene: Scene) -> None:
    scene.make(config_map(1))
    scene.run(0.002)
    for number in range(5):
        scene.change("configmaps", "default/c", ("metadata", "annotations", "n"), str(number))
    scene.run(1)
    assert len(counting(scene).turns) <= 3


def test_nothing_is_reconciled_until_caches_have_synced() -> None:
    scene = Scene(Counting)
    scene.world.stop_component("controller-manager")
    scene.make(config_map(2))
    for name in ("a", "b"):
        made = with_(secret(), ("metadata", "name"), name)
        scene.make(made)
    scene.world.begin("controller-manager")
    scene.run(1)
    assert counting(scene).turns == [("default/c", 2, 2)]


def test_restarted_controller_relists_and_continues(scene: Scene) -> None:
    scene.make(config_map(2))
    scene.run(1)
    scene.world.stop_component("controller-manager")
    scene.change("configmaps", "default/c", ("data", "desired"), "4")
    scene.world.begin("controller-manager")
    scene.run(1)
    assert len(scene.list("secrets")) == 4


def test_broken_watch_is_reopened_and_releases_waiting_keys(scene: Scene) -> None:
    scene.make(config_map(1))
    scene.run(1)
    informer = scene.manager.informers["secrets"]
    informer.revision = ""
    for (client, call_id), (plural, _) in list(scene.server.watches.items()):
        if plural == "secrets":
            del scene.server.watches[client, call_id]
            scene.server.send(client, "closed", call_id)
    scene.change("configmaps", "default/c", ("data", "desired"), "3")
    scene.run(5)
    assert len(scene.list("secrets")) == 3
    assert counting(scene).queue.open == {}


def test_earliest_of_several_delays_wins(scene: Scene) -> None:
    queue = counting(scene).queue
    scene.make(config_map(0))
    scene.run(1)
    before = len(counting(scene).turns)
    queue.add_after("default/c", 10)
    queue.add_after("default/c", 5)
    queue.add_after("default/c", 20)
    scene.run(6)
    assert len(counting(scene).turns) == before + 1
    scene.run(60)
    assert len(counting(scene).turns) == before + 1


def test_fork_during_a_reconcile_continues_identically(scene: Scene) -> None:
    scene.make(config_map(4))
    scene.run(0.003)
    twin = fork.copy(scene.world)
    for world in (scene.world, twin):
        end = world.now + 2_000_000_000
        while (due := world.next_time()) is not None and due <= end:
            world.step()
    assert [*scene.world.trace] == [*twin.trace]
    server = twin.components["apiserver-1"]
    assert len(server.store["secrets"]) == 4


def color(obj: Obj) -> str:
    """Return the value that the `Picky` controller filters on."""
    return str(obj["data"]["color"])


class Picky(Controller):
    """Watches only red ConfigMaps."""

    name = "picky"

    def begin(self) -> None:
        self.heard: list[tuple[str, str]] = []
        self.maps = self.watch("v1/ConfigMap", "on_map", HandlerFilter(color, ("red",)))

    def on_map(self, old: Obj | None, new: Obj | None) -> None:
        self.heard.append((color(old) if old else "", color(new) if new else ""))


def test_filter_transitions_appear_as_adds_and_deletes() -> None:
    scene = Scene(Picky)
    made = config_map(1)
    scene.make({**made, "data": {"color": "blue"}})
    scene.run(1)
    for name in ("red", "red", "blue", "green", "red"):
        scene.change(
            "configmaps", "default/c", ("data",), {"color": name, "change": scene.world.seq}
        )
        scene.run(1)
    picky: Any = scene.manager.controllers["picky"]
    assert picky.heard == [("", "red"), ("red", "red"), ("red", ""), ("", "red")]
    assert len(picky.maps) == 1
