"""A custom plugin takes effect immediately, and its errors are reported to its author."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.config.configuration import load_settings
from kubelab.control_plane.scheduler.framework.interface import CycleState, Plugin, unschedulable
from kubelab.control_plane.scheduler.framework.plugin_errors import PluginWarning
from tests.control_plane.scheduler.lab import Scene, node, pod


class Favourite(Plugin):
    """Prefers node b."""

    name = "Favourite"

    def score(self, cycle: CycleState, node: NodeInfo) -> int:
        return 100 if node.name == "b" else 0


class NotOnMonday(Plugin):
    """Rejects node a."""

    name = "NotOnMonday"

    def filter(self, cycle: CycleState, node: NodeInfo) -> Any:
        return unschedulable("node(s) had a bad start") if node.name == "a" else None


class Broken(Plugin):
    """Raises an exception in Filter."""

    name = "Broken"

    def filter(self, cycle: CycleState, node: NodeInfo) -> Any:
        raise KeyError("colour")


class Nonsense(Plugin):
    """Returns a string as its score."""

    name = "Nonsense"

    def score(self, cycle: CycleState, node: NodeInfo) -> Any:
        return "much"


class TooMuch(Plugin):
    """Returns a score above 100."""

    name = "TooMuch"

    def score(self, cycle: CycleState, node: NodeInfo) -> int:
        return 1000


def scene(kind: type, weight: int = 1) -> Scene:
    """Schedule a pod on two nodes with one extra plugin."""
    found = Scene(node("a"), node("b"))
    found.world.inject("scheduler", "add_plugin", (kind, weight))
    found.run(0.1)
    found.put(pod("p"))
    return found


def test_custom_score_is_weighted_and_recorded() -> None:
    found = scene(Favourite, 5)
    decision = found.scheduler.explain("default/p")
    assert decision is not None
    assert found.node_of("p") == "b"
    assert decision.to_dict()["scores"]["b"]["Favourite"] == {
        "raw": 100,
        "normalized": 100,
        "weight": 5,
        "weighted": 500,
    }


def test_custom_filter_rejects_nodes_with_its_own_reason() -> None:
    found = scene(NotOnMonday)
    decision = found.scheduler.explain("default/p")
    assert decision is not None
    assert decision.to_dict()["filters"]["a"]["NotOnMonday"] == ["node(s) had a bad start"]
    assert found.node_of("p") == "b"


@pytest.mark.parametrize(
    ("kind", "message"),
    [
        (Broken, "running \"Broken\" filter plugin: KeyError: 'colour'"),
        (
            Nonsense,
            'running Score plugins: plugin "Nonsense" failed with: score returned str, not an int',
        ),
        (
            TooMuch,
            'applying score defaultWeights on Score plugins: plugin "TooMuch" returns an invalid '
            "score 1000, it should in the range of [0, 100] after normalizing",
        ),
    ],
)
def test_plugin_error_is_reported_on_the_pod_and_retried(kind: type[Plugin], message: str) -> None:
    with pytest.warns(PluginWarning) as told:
        found = scene(kind)
    assert str(told[0].message).startswith(message)
    assert found.message("p") == message
    assert found.condition("p")["reason"] == "SchedulerError"
    assert ("p", "FailedScheduling", message) in found.events()
    tries = found.scheduler.attempts
    with pytest.warns(PluginWarning):
        found.run(5)
    assert found.scheduler.attempts > tries


class BrokenLater(Plugin):
    """Raises an exception after the node is chosen."""

    name = "BrokenLater"

    def reserve(self, cycle: CycleState, node: NodeInfo) -> Any:
        raise RuntimeError("no")


def test_error_after_node_selection_releases_the_node() -> None:
    with pytest.warns(PluginWarning, match="line .* of .*test_custom.py: raise RuntimeError"):
        found = scene(BrokenLater)
    assert found.condition("p")["message"] == (
        'running Reserve plugin "BrokenLater": RuntimeError: no'
    )
    assert found.scheduler.cache.pods == {}


class Hint(NotOnMonday):
    """Rejects node a, and has a broken queueing hint."""

    name = "Hint"
    events = (("Node", "UpdateNodeLabel"),)

    def filter(self, cycle: CycleState, node: NodeInfo) -> Any:
        return unschedulable("node(s) had a bad start")

    def hint(self, handle: Any, pod: Any, event: Any) -> bool:
        raise LookupError


def test_failing_queueing_hint_requeues_the_pod() -> None:
    found = scene(Hint)
    tries = found.scheduler.attempts
    with pytest.warns(PluginWarning, match='running "Hint" hint: LookupError'):
        found.put(node("a", labels={"x": "1"}))
    assert found.scheduler.attempts == tries + 1


class Endless(Plugin):
    """Never returns from Score."""

    name = "Endless"

    def score(self, cycle: CycleState, node: NodeInfo) -> int:
        while True:
            pass


class Silent(Plugin):
    """Returns None from Score."""

    name = "Silent"

    def score(self, cycle: CycleState, node: NodeInfo) -> Any:
        node.name.upper()


class Short(Plugin):
    """Returns too few normalized scores."""

    name = "Short"

    def score(self, cycle: CycleState, node: NodeInfo) -> int:
        return 1

    def normalize(self, cycle: CycleState, nodes: Any, raw: Any) -> Any:
        return raw[1:]


class Narrow(Plugin):
    """Returns a number from PreFilter."""

    name = "Narrow"

    def pre_filter(self, cycle: CycleState) -> Any:
        return 3


class Vague(Plugin):
    """Returns a string from PreScore."""

    name = "Vague"

    def pre_score(self, cycle: CycleState, nodes: Any) -> Any:
        return "yes"


@pytest.mark.parametrize(
    ("kind", "message"),
    [
        (
            Endless,
            'running Score plugins: plugin "Endless" failed with: '
            "still running after 500,000 lines; check for an endless loop",
        ),
        (
            Silent,
            'running Score plugins: plugin "Silent" failed with: '
            "score returned NoneType, not an int",
        ),
        (
            Short,
            'running Normalize on Score plugins: plugin "Short" failed with: '
            "normalize did not return 2 ints, one for each node",
        ),
        (
            Narrow,
            'running PreFilter plugin "Narrow": '
            "pre_filter returned int, not a Status or a list of node names",
        ),
        (
            Vague,
            'running PreScore plugin "Vague": pre_score returned str, not None or a Status',
        ),
    ],
)
def test_failing_plugin_does_not_block_the_queue(kind: type[Plugin], message: str) -> None:
    with pytest.warns(PluginWarning):
        found = scene(kind)
        found.put(pod("q"))
    assert found.message("p") == found.message("q") == message


class Guard(Plugin):
    """Raises an exception in PreEnqueue."""

    name = "Guard"

    def pre_enqueue(self, handle: Any, pod: Any) -> Any:
        raise OSError("shut")


def test_failing_pre_enqueue_plugin_gates_the_pod_and_reports_why() -> None:
    with pytest.warns(PluginWarning, match='running "Guard" pre_enqueue: OSError: shut'):
        found = scene(Guard)
    assert found.scheduler.attempts == 0


class Plain:
    """A plugin with no base class and no `name` attribute."""

    def score(self, cycle: CycleState, node: NodeInfo) -> int:
        return 100 if node.name == "a" else 0


def test_plain_class_becomes_a_plugin_under_its_own_name() -> None:
    found = scene(Plain, 5)
    decision = found.scheduler.explain("default/p")
    assert decision is not None
    assert decision.to_dict()["scores"]["a"]["Plain"]["weighted"] == 500


def test_custom_plugin_survives_a_scheduler_restart() -> None:
    found = scene(NotOnMonday)
    found.world.stop_component("scheduler")
    found.world.begin("scheduler")
    found.put(pod("q"), seconds=1)
    assert found.node_of("q") == "b"


def test_plugin_without_methods_or_with_a_builtin_name_is_rejected() -> None:
    with pytest.raises(ValueError, match="implements no extension point"):
        load_settings(None).add_plugin(type("Empty", (Plugin,), {"name": "Empty"}))
    with pytest.raises(ValueError, match="a name that no built-in plugin uses"):
        load_settings(None).add_plugin(type("Mine", (Favourite,), {"name": "NodeName"}))


def test_a_filter_gives_its_reason_as_a_string() -> None:
    class OnlyGreen:
        def filter(self, cycle: CycleState, node: NodeInfo) -> str | None:
            return None if node.name == "green" else "node(s) were not green"

    found = scene(OnlyGreen)
    assert found.message("p").startswith("0/2 nodes are available: 2 node(s) were not green.")
    found.put(node("green"))
    found.run(11)
    assert found.node_of("p") == "green"


@pytest.mark.parametrize("verdict", [True, False, ""])
def test_a_filter_without_a_reason_is_told_what_to_return(verdict: object) -> None:
    class Terse(Plugin):
        name = "Terse"

        def filter(self, cycle: CycleState, node: NodeInfo) -> object:
            return verdict

    with pytest.warns(PluginWarning):
        assert "or a string with the reason" in scene(Terse).message("p")
