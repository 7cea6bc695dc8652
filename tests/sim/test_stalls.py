"""A run in which time stands still ends with an error, and the world can go on afterward."""

import pytest

from kubelab.sim.kernel import Component
from kubelab.sim.records import stalls
from kubelab.sim.records.stalls import TimeStalled
from kubelab.sim.running.history import History
from tests.sim.worlds import pair
from tests.support.boots import fork_settled


class Spinner(Component):
    def spin(self, copies):
        for _ in range(copies):
            self.after(0, "spin", copies)

    def burst(self, count):
        for _ in range(count):
            self.after(0, "spin", 0)


@pytest.fixture
def history(monkeypatch):
    monkeypatch.setattr(stalls, "ROUND_MESSAGES", 10)
    monkeypatch.setattr(stalls, "MAX_MESSAGES", 20_000)
    world = pair().world
    world.add(Spinner("spinner"))
    history = History(world)
    history.run(0)
    return history


@pytest.mark.parametrize("copies", [1, 2])
@pytest.mark.parametrize("method", ["run", "settle"])
def test_a_loop_ends_the_run_and_is_named(history, method, copies):
    history.inject("spinner", "spin", copies)
    with pytest.raises(TimeStalled, match="because spinner repeats its work"):
        getattr(history, method)(1)


def test_the_world_goes_on_and_replays_alike(history):
    history.inject("spinner", "spin", 1)
    with pytest.raises(TimeStalled):
        history.run(1)
    history.inject("a", "hit", 2)
    history.run(5)
    trace = history.world.trace
    assert history.world.components["a"].seen == [2, 0]
    history.snapshots[1:] = []
    assert list(history.replay(len(trace)).world.trace) == list(trace)


def test_a_burst_is_no_loop(history):
    history.inject("spinner", "burst", 5 * stalls.ROUND_MESSAGES * stalls.MAX_ROUNDS)
    assert history.settle(1) and not history.world.slowed


@pytest.mark.slow
def test_an_operator_whose_keys_queue_each_other_leaves_the_cluster_usable(monkeypatch):
    class Hasty:
        kinds = ("Namespace",)

        def reconcile(self, api, key):
            api.enqueue("ping" if key == "pong" else "pong")

    monkeypatch.setattr(stalls, "ROUND_MESSAGES", 10)
    c = fork_settled(nodes=1)
    with pytest.raises(TimeStalled, match=r"(?i)because \S*hasty repeats"):
        c.add_operator("hasty", Hasty)
        c.run(1)
    c.kubectl("create deployment web --image=nginx")
    assert c.run_until("deployment/web condition=Available")
