"""A served cluster follows jumps of the real clocks, and limits its history."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from kubelab import Cluster
from kubelab.tools.serve import clock

pytestmark = [pytest.mark.slow, pytest.mark.native]

NIGHT = 16 * 3600


@pytest.fixture
def c():
    c = Cluster(nodes=1, dns=False)
    c.settle()
    c.kubectl("run log --image=busybox -- sh -c 'while true; do date; sleep 1; done'")
    c.run(10)
    return c


@pytest.fixture(params=[False, True], ids=["serve", "background"])
def tick(request, c, monkeypatch):
    """A function that moves the wall clock and the monotonic clock, and then ticks once."""
    now = SimpleNamespace(wall=c.now.timestamp(), monotonic=0.0)
    fake = SimpleNamespace(time=lambda: now.wall, monotonic=lambda: now.monotonic)
    monkeypatch.setattr(clock, "time", fake)
    server = SimpleNamespace(
        cluster=c, speed=1, follows_wall_clock=request.param, keep_events=clock.KEEP_EVENTS
    )
    stopwatch = clock.Stopwatch()

    def tick(wall, monotonic):
        now.wall += wall
        now.monotonic += monotonic
        clock.Clock(server).advance(stopwatch.lap())
        return c.now.timestamp() - now.wall

    return tick


@pytest.mark.parametrize("monotonic", [0.02, NIGHT], ids=["asleep", "frozen"])
def test_a_night_passes_in_a_few_events(c, tick, monotonic):
    before = len(c.trace)
    assert tick(NIGHT, monotonic) == pytest.approx(0, abs=0.01)
    assert len(c.trace) - before < 500
    for _ in range(20):
        assert c.kubectl("get pod log --no-headers").split()[1:] == ["1/1", "Running", "0", "16h"]
        assert "NotReady" not in c.kubectl("get nodes")
        tick(5, 5)


def test_ages_keep_counting_after_the_clock_is_set_back(c, tick):
    tick(-NIGHT, 0.02)
    for _ in range(60):
        tick(1, 1)
    assert c.kubectl("get pod log --no-headers").split()[-1] in ("70s", "71s")
    assert tick(NIGHT, 0.02) == pytest.approx(0, abs=1)


@pytest.mark.sweep
def test_the_clock_trims_the_history(c, tick):
    while len(c.trace) < 2.5 * clock.KEEP_EVENTS:
        tick(30, 30)
    assert 1 <= len(list(c.trace)) / clock.KEEP_EVENTS <= 1.6


@pytest.mark.sweep
def test_a_notebook_keeps_its_past_unless_it_asks_otherwise(c):
    c.run(3000)
    for options in ({}, {"keep_events": None}, {"keep_events": 1000}):
        assert c.at(event=5)
        with c.serve(http=True, speed=0, **options) as server:
            server.clock.advance(0)
    assert c.history.begins > clock.KEEP_EVENTS
    with pytest.raises(ValueError, match="keep_events"):
        c.serve(keep_events=0)
