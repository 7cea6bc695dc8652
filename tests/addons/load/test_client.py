"""`c.load`: rates, statistics, forks, rewinds, sweeps and invalid arguments."""

import functools
import pickle
import re

import pytest

from kubelab import Cluster
from tests.addons.load.apps import URL, deploy, measure, pods
from tests.support.trace_hash import trace_hash

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def base():
    c = Cluster(2)
    c.kubectl("run client --image=busybox -- sleep 86400")
    return deploy(c, replicas=2, limit="500m")


@pytest.fixture
def c(base):
    return base.fork()


def test_starting_again_changes_only_the_given_settings(c):
    assert measure(c, 20, 50, keepalive=True, connections=1).rps == pytest.approx(50, rel=0.1)
    stats = measure(c, 20, 80)
    assert stats.rps == pytest.approx(80, rel=0.1) and len(stats.by_pod) == 1
    assert c.load.stats().seconds == 40
    assert repr(c.load) == "<kubelab loads: default (80 requests per second to http://web/)>"


def test_the_rate_can_be_a_function_of_time(c):
    c.load.start(URL, functools.partial(lambda peak, t: peak if 10 <= t < 20 else 0, 100))
    c.fork().run(1)
    c.run(30)
    counts = [row["requests"] for row in c.load.stats().to_records()]
    assert sum(counts[:10]) == sum(counts[21:]) == 0
    assert sum(counts) == pytest.approx(1000, rel=0.1)


@pytest.mark.parametrize(
    ("rps", "problem"),
    [(lambda t: 10 / (3 - t), "raised ZeroDivisionError"), (lambda t: 2 - t, "from 0 to 10000")],
)
def test_a_failing_rate_function_stops_only_its_load(c, rps, problem):
    c.load.start(URL, rps)
    c.run(10)
    with pytest.warns(UserWarning, match=problem):
        assert problem in repr(c.load.stats())
    assert c.load.running == []


def test_a_load_stops_with_its_source_pod(c):
    measure(c, 2, 10, source="client")
    c.kubectl("delete pod client --grace-period=1")
    c.run(5)
    with pytest.warns(UserWarning, match="default/client is no longer running"):
        assert c.load.stats().errors == 0


def test_a_load_without_a_node_says_so():
    c = Cluster(0, dns=False)
    with pytest.warns(UserWarning, match="there is no running node for its client"):
        assert measure(c, 2, 10).requests == 0


def test_requests_in_flight_finish_after_a_stop_and_the_generator_goes_idle(c):
    sent = measure(c, 5, 400)
    c.load.stop()
    c.run(10)
    assert c.load.stats().requests == pytest.approx(2000, rel=0.06) and sent.requests < 1200
    count = len(c.trace)
    c.run(30)
    assert c.load.stats(last=20).requests == 0
    assert not [event for event in c.trace[count:] if event.target == "load"]
    assert measure(c, 5, 20).errors == 0


def test_settle_does_not_wait_for_a_load_and_time_skips_lose_nothing(c):
    c.load.start(URL, 20)
    assert c.settle(5)
    c.run(150, quick=True)
    assert c.load.stats(last=150).requests == pytest.approx(3000, rel=0.06)


def test_forks_are_independent_and_repeat_exactly(c):
    measure(c, 5.5, 300)
    twin, other = c.fork(), c.fork()
    other.kubectl("scale deployment web --replicas=4")
    for cluster in (other, c, twin):
        cluster.run(30)
    assert twin.load.stats() == c.load.stats() and trace_hash(twin) == trace_hash(c)
    assert other.load.stats(last=5).errors == 0 < c.load.stats(last=5).errors


def test_a_rewind_restores_the_load(c):
    measure(c, 20, 150)
    c.kubectl("rollout restart deployment web")
    event, expected = len(c.trace), c.fork()
    measure(c, 60, 900)
    c.rewind(event)
    c.run(20)
    expected.run(20)
    assert c.load.stats() == expected.load.stats()


def test_a_sweep_varies_the_rate(c):
    futures = c.sweep(
        lambda fork, rps: fork.load.start(URL, rps),
        [40, 160],
        30,
        measure=lambda fork: {"p95": fork.load.stats().p95},
    )
    low, high = (future.measures["p95"] for future in futures)
    assert 0.010 <= low < high
    assert c.load.names == []


def test_samples_are_traced_from_the_start_of_the_load(c):
    measure(c, 25, 20)
    samples = c.load.samples()
    assert len(samples) == 3 and all(sample.exchange.pod in pods(c) for sample in samples)
    assert "begin" in [row["verb"] for row in c.why(samples[-1].event).to_records()]


def test_every_event_of_a_load_is_narrated(c):
    start = len(c.trace)
    measure(c, 12, 500, timeout=1)
    c.load.start("http://missing/", lambda t: 5, name="other")
    c.load.set_rate(20)
    c.kubectl("exec client -- hey -n 10 -c 2 http://web/")
    c.load.stop()
    c.run(5)
    for event in c.trace[start:]:
        sentence = c.tell(event)
        assert "{" not in sentence and "handles" not in sentence, event


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"url": "ftp://web"}, "url must be an http or https URL"),
        ({"url": "http://web:port/"}, "url must be an http or https URL"),
        ({"url": None}, "url must be a non-empty string"),
        ({"rps": 10_001}, "rps must be a number from 0 to 10000"),
        ({"rps": float("nan")}, "rps must be a number"),
        ({"rps": "100"}, "rps must be a number"),
        ({"rps": lambda: 5}, r"rps\(0\) raised TypeError"),
        ({"rps": lambda t: next(x for x in iter(int, 1) if x)}, "endless loop"),
        ({"timeout": 0}, "timeout must be a number from"),
        ({"keepalive": "yes"}, "keepalive must be True or False"),
        ({"connections": 5}, "only with keepalive=True"),
        ({"name": "A B"}, "name must be at most 63 lowercase"),
        ({"headers": ["Host"]}, "headers must map names to strings"),
    ],
)
def test_invalid_arguments_change_nothing(c, options, message):
    count = len(c.trace)
    with pytest.raises(ValueError, match=message):
        c.load.start(**{"url": URL, **options})
    assert len(c.trace) == count


def test_unknown_names_and_too_many_loads(c):
    with pytest.raises(ValueError, match="no load has been started"):
        c.load.stats()
    for number in range(16):
        c.load.start(URL, name=f"n{number}")
    with pytest.raises(ValueError, match="at most 16 loads"):
        c.load.start(URL)
    with pytest.raises(ValueError, match="there is no load named 'x'; the loads are n0, n1"):
        c.load.stop("x")


def test_the_trace_and_the_records_grow_with_time_and_not_with_requests(c):
    c.kubectl("annotate pod -l app=web --overwrite kubelab.io/cpu-per-request=100us")
    sizes = []
    for rps in (200, 4000):
        fork = c.fork()
        history = measure(fork, 10, rps).history
        sizes.append((len(fork.trace) - len(c.trace), len(pickle.dumps(history))))
    (few_events, few_bytes), (many_events, many_bytes) = sizes
    assert many_events <= 1.05 * few_events and many_bytes < 4 * few_bytes


@pytest.mark.parametrize("stops", [False, True])
def test_the_results_of_another_url_are_not_mixed_in(c, stops):
    c.load.start("http://missing/", rps=50)
    c.run(3.5)
    if stops:
        c.load.stop()
        c.run(3)
    c.load.start(URL, rps=50)
    c.run(4)
    stats, both = c.load.stats(), c.load.stats(last=60)
    assert stats.requests > 100 and not stats.errors and both.errors > 100
    assert "requests to http://missing/ are left out" in str(stats)
    assert "includes the earlier requests to http://missing/" in str(both)
    assert "missing" not in str(c.load.stats(last=2))


@pytest.mark.parametrize(("pause", "after"), [(0, 0), (3, 0), (3, 7.3)])
def test_a_restarted_load_says_how_to_leave_out_its_earlier_run(c, pause, after):
    c.load.start(URL, rps=50)
    c.run(3.5)
    c.load.set_rate(60)
    assert "earlier run" not in str(c.load.stats())
    c.load.stop()
    c.run(pause)
    c.load.start(URL, rps=0)
    assert "its own name=" in str(c.load.stats())
    c.run(4.2)
    c.load.stop()
    c.run(after)
    both = c.load.stats()
    last = int(re.search(r"include an earlier run.* last=(\d+)", str(both))[1])
    latest = c.load.stats(last=last)
    assert both.requests > 100 and latest.requests == 0 and latest.seconds >= 3
    assert "earlier run" not in str(latest) and "earlier run" in str(c.load.stats(last=60))


def test_tables_say_when_their_latencies_leave_out_timeouts(c):
    def start(fork, rps):
        fork.load.start(URL, rps, timeout=0.1)

    for rps, has_timeouts in ((5, False), (5000, True)):
        runs = c.sweep(start, [rps], 2, measure=lambda fork: fork.load.stats())
        for table in (runs, runs[0].cluster.load.stats()):
            assert ("leave out timeouts" in str(table)) == has_timeouts
