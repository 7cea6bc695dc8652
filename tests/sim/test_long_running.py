"""A cluster that runs for days: trimmed history, suspends and the memory warning."""

from __future__ import annotations

import re
import warnings
from datetime import timedelta

import pytest

from kubelab import Cluster, views
from kubelab.addons.load import statistics
from kubelab.api.formats import cron
from kubelab.explain.records.outages import list_stopped_components
from kubelab.node.runtime import process
from kubelab.sim.host import memory
from kubelab.sim.host.cache import clear_memos
from kubelab.sim.kernel import Component, World
from kubelab.sim.running.history import History
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

KEEP = 1000
NIGHT = 16 * 3600
COUNTER = "run log --image=busybox -- sh -c 'i=0; while true; do echo $((i+=1)); sleep 1; done'"


def start_shop(nodes=2, **options):
    c = Cluster(nodes, **options)
    c.settle()
    c.kubectl("create deployment web --image=nginx --replicas=2")
    c.kubectl("expose deployment web --port=80")
    c.kubectl("create cronjob tick --image=busybox --schedule='* * * * *' -- date")
    c.kubectl(COUNTER)
    c.run(20)
    return c


def run_trimmed(c, minutes):
    for _ in range(minutes * 6):
        c.history.trim(KEEP)
        c.run(10)


@pytest.fixture(scope="module")
def trimmed():
    c = start_shop()
    c.faults.stop("kube-proxy/node-2")
    c.load.start("http://web", rps=2)
    run_trimmed(c, 8)
    assert c.history.begins > 3 * KEEP
    return c


@pytest.fixture
def c(trimmed):
    return trimmed.fork()


def count_records(c):
    parts = c.world.components
    return {
        "chunks": len(c.trace.chunks),
        "inputs": len(c.history.inputs),
        "snapshots": len(c.history.snapshots),
        "writes": len(parts["etcd-1"].written),
        "leases": max(len(cache.changes) for cache in parts["apiserver-1"].caches.values()),
        "decisions": len(parts["scheduler"].decisions),
        "jobs": len(parts["controller-manager"].controllers["job"].sync_states),
        "canceled": len(c.world.cancelled),
        "streams": len(parts["you"].opened),
        "seconds": c.load.stats().seconds,
        "lines": len(c.kubectl("logs log").splitlines()),
    }


@pytest.mark.sweep
def test_records_stop_growing(c, monkeypatch):
    monkeypatch.setattr(process, "MIN_LOG_LINES", 10)
    monkeypatch.setattr(statistics, "MIN_KEPT_SECONDS", 10)
    counts = []
    for _ in range(30):
        c.kubectl("exec log -- true")
        run_trimmed(c, 1)
        counts.append(count_records(c))
    # The counts rise between two trims, so compare the latest low with the first high.
    for name in counts[0]:
        series = [row[name] for row in counts]
        assert min(series[-10:]) <= max(series[:10]), name


class Ticker(Component):
    def start(self):
        self.after(1, "start")


@pytest.mark.sweep
def test_a_limit_that_spans_more_than_all_recent_snapshots_is_enforced():
    history = History(World())
    history.world.add(Ticker("ticker"))
    for _ in range(200):
        history.trim(80_000)
        history.run(1000)
    assert 80_000 <= len(history.world.trace) - history.begins <= 125_000


def test_the_retained_past_replays_exactly(c):
    c.history.suspend(NIGHT)
    c.run(5)
    clear_memos()
    history = c.history.fork()
    history.snapshots = history.snapshots[:1]
    events = list(c.trace)
    assert {"discard", "suspend"} <= {event.verb for event in events}
    assert list(history.replay(len(c.trace)).world.trace) == events == c.trace[:]
    assert list(reversed(c.trace)) == events[::-1]
    c.rewind(c.history.begins)
    run_trimmed(c, 3)
    assert c.changes()


def test_the_discarded_past_is_reported(c):
    for ask in (c.rewind, c.fork, lambda event: c.at(event=event)):
        with pytest.raises(ValueError, match="discarded to save memory; choose an event from"):
            ask(5)
    with pytest.raises(ValueError, match="older changes are not kept"):
        c.changes(since=5)
    with pytest.raises(ValueError, match="discarded to save memory"):
        views.cluster(c).jump(5)
    assert "discarded to save memory" in c.tell(5)
    assert "discarded to save memory" in str(c.why("pod/log"))
    assert c.why("cronjob/tick")[-1].detail["key"] == "/registry/cronjobs/default/tick"
    c.kubectl("label pod log tier=test")
    assert c.why("pod/log")[0].actor == "you"


@pytest.mark.sweep
@pytest.mark.parametrize(
    "name",
    ["architecture", "cluster", "dashboard", "etcd", "kubelet", "load", "raft", "timeline"],
)
def test_a_view_outlives_the_step_that_it_shows(c, name):
    view = getattr(views, name)(c).first().pin().compare()
    shown = view.cursor.event
    while c.history.begins <= shown:
        run_trimmed(c, 1)
    for move in (lambda: view, view.first, view.back, view.mine, view.step, view.now):
        assert move().state()
        assert view.cursor.event >= c.history.begins


def test_views_remember_an_old_fault_and_chart_the_retained_time(c):
    assert list_stopped_components(c, len(c.trace)) == {"kube-proxy/node-2"}
    assert min(views.series(c).lines["Ready"]) >= 3


def test_following_a_log_misses_no_line_when_it_is_rotated(c, monkeypatch):
    monkeypatch.setattr(process, "MAX_LOG_BYTES", 500)
    session = c.terminal_session
    session.feed("k logs -f log")
    # The log rotates when history is trimmed, which has to wait for the next snapshot.
    for _ in range(60):
        session.advance(10)
        if c.history.trim(KEEP):
            break
    session.advance(10)
    numbers = [int(line) for line in session.poll().output.splitlines()[1:]]
    kept = c.kubectl("logs log").split()
    assert numbers == list(range(1, len(numbers) + 1))
    assert int(kept[0]) > 400
    assert int(kept[-1]) - numbers[-1] <= 1


@pytest.mark.sweep
def test_hey_reports_all_of_its_requests_after_trims_and_a_suspend(c, monkeypatch):
    monkeypatch.setattr(statistics, "MIN_KEPT_SECONDS", 10)
    c.kubectl("run hey --image=williamyeh/hey --restart=Never -- -n 480 -c 2 -q 1 http://web")
    run_trimmed(c, 1)
    # The history is only cut at a snapshot, so make sure that one falls within hey's run.
    c.history.keep_within_reach()
    run_trimmed(c, 1)
    c.history.suspend(NIGHT)
    run_trimmed(c, 3)
    report = c.kubectl("logs hey")
    assert c.world.components["load"].loads["hey-1"].recorder.discarded
    assert sum(map(int, re.findall(r"\d \[(\d+)\]", report))) == 480
    assert float(re.search(r"Total:\s+([\d.]+)", report)[1]) == pytest.approx(240, abs=2)


@pytest.mark.parametrize(
    "options",
    mark_others(
        [
            {},
            {"control_plane": "kubeadm"},
            {"etcd": 3, "apiservers": 2, "controller_managers": 2, "schedulers": 2},
            {"nodes": 50},
        ],
        "sweep",
        keep=1,
    ),
    ids=str,
)
def test_a_suspend_disturbs_nothing(options):
    c = start_shop(**options)
    c.load.start("http://web", rps=20)
    c.run(5)
    first, revision, began = len(c.trace), c.revision, c.now
    for steps in range(4):
        # Fall asleep at different points, also while requests are in flight.
        c.step(5 * steps)
        c.history.suspend(NIGHT)
        c.run(7)
    c.run(70)
    assert c.now - began >= timedelta(seconds=4 * NIGHT)
    times = [event.ns for event in c.trace[first:]]
    assert times == sorted(times)
    assert len(times) < 30_000
    changes = c.changes(since=revision, noise=True)
    reasons = {change.after.get("reason") for change in changes if change.after}
    assert not reasons & {"NodeNotReady", "LeaderElection", "Killing", "Unhealthy"}
    assert not [change for change in changes if "spec.taints" in change.fields]
    assert any(change.what.startswith("job/tick") for change in changes)
    stats = c.load.stats()
    assert (stats.errors, stats.requests < 4000, stats.mean < 1) == (0, True, True)
    c.history.trim(KEEP)
    c.kubectl("scale deployment web --replicas=3")
    assert c.run_until("deployment/web jsonpath={.status.readyReplicas}=3", 20)


def test_a_cronjob_runs_once_for_a_month_of_missed_times(c, monkeypatch):
    calls, next_after = [], cron.Schedule.next_after
    monkeypatch.setattr(
        cron.Schedule, "next_after", lambda *args: calls.append(1) or next_after(*args)
    )
    revision = c.revision
    c.history.suspend(30 * 86400 + 30)
    minute = int(c.now.timestamp()) // 60
    c.run(60)
    jobs = [row.what for row in c.changes(revision, kind="Job") if row.action == "create"]
    assert f"job/tick-{minute + 1}" in jobs
    assert len(jobs) <= 2
    assert len(calls) < 500


def test_a_distant_timer_keeps_its_time_of_day(c):
    c.kubectl("create cronjob noon --image=busybox --schedule='0 12 2 * *' -- date")
    c.run(1)
    due = c.now.replace(day=2, hour=12, minute=0, second=0)
    c.history.suspend((due - c.now).total_seconds() - 70)
    c.run(65)
    assert "noon" not in c.kubectl("get jobs")
    c.run(10)
    assert "noon" in c.kubectl("get jobs")


def test_the_memory_warning_comes_twice_and_changes_no_event(monkeypatch):
    def run():
        history = History(World())
        history.world.add(Ticker("ticker"))
        history.run(10_000)
        return history.world

    quiet = run()
    monkeypatch.setattr(memory, "_warned", [])
    monkeypatch.setattr(memory, "read_resident_bytes", lambda: None)
    monkeypatch.setenv("MEM_LIMIT", str(len(quiet.trace) * memory.BYTES_PER_EVENT))
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always", RuntimeWarning)
        warned = run()
    assert ["Cluster.open" in str(warning.message) for warning in caught] == [True, True]
    assert warned.trace == quiet.trace


@pytest.mark.parametrize(("limit", "count"), [(None, 0), (100 << 30, 0), (9 << 30, 1)])
def test_the_warning_is_about_the_process_and_its_real_limit(monkeypatch, recwarn, limit, count):
    warnings.simplefilter("always", RuntimeWarning)
    monkeypatch.setattr(memory, "_warned", [])
    monkeypatch.setattr(memory, "read_resident_bytes", lambda: 8 << 30)
    monkeypatch.setenv("MEM_LIMIT", str(limit or ""))
    for _ in range(3):
        History(World()).inject("clock", "skip_heartbeats", 0)
    assert len(recwarn) == count


def test_memory_is_not_measured_without_sysconf(monkeypatch):
    monkeypatch.delattr("os.sysconf", raising=False)
    assert memory.read_resident_bytes() is None
