"""A chart's lines equal the counts from `c.at` at the end of every instant of any history."""

from __future__ import annotations

import random
from bisect import bisect_right
from contextlib import suppress
from itertools import groupby, pairwise

import pytest

from kubelab import ApiError, Cluster, KubectlError, views
from kubelab.views import charts
from tests.node.kubeadm.clusters import run
from tests.node.kubeadm.edits import get_healthy_cluster
from tests.node.kubeadm.test_control_plane_edits import ETCDCTL, START_ALL, STOP_ALL
from tests.support.boots import fork_settled
from tests.support.tiers import mark_others

COMMANDS = (
    "scale deployment web --replicas={number}",
    "delete pods -l app=web --wait=false",
    "set image deployment/web nginx=nginx:1.2{number}",
    "set resources deployment/web --requests=cpu={number}00m,memory={number}0Mi",
    "run crash-{number} -n shop --image=busybox -- false",
    "create job job-{number} -n shop --image=busybox -- sleep {number}",
    "delete pods --all -n shop --force",
    "delete node node-2 --wait=false",
)
# The arguments `what` and `by`, and the pods that are counted.
CHARTS = (
    ("pods", None, {}),
    ("pods", "node", {"system": True}),
    ("pods", "owner", {"state": "Ready"}),
    ("pods", "namespace", {"state": charts.NOT_READY}),
    ("pods", None, {"namespace": "shop"}),
    ("requests", None, {"system": True}),
    ("requests", "node", {}),
    ("requests", "owner", {"state": "Running"}),
    ("queue", None, {}),
)


def deploy(c):
    c.kubectl("create namespace shop")
    c.kubectl("create deployment web --image=nginx --replicas=2")
    c.kubectl("set resources deployment/web --requests=cpu=150m")
    return c


def play(c, chance, steps=3):
    for _ in range(steps):
        with suppress(KubectlError, ApiError):
            c.kubectl(chance.choice(COMMANDS).format(number=chance.randint(1, 5)))
        c.run(chance.choice((0, 0.01, 0.4, 3)))
    return c


def rewind(chance, _):
    c = play(deploy(fork_settled(2)), chance)
    event = len(c.trace)
    play(c, chance).rewind(chance.randint(event, len(c.trace)))
    return c


def reopen(chance, folder):
    play(deploy(fork_settled(2)), chance).save(folder / "saved.kubelab")
    return Cluster.open(folder / "saved.kubelab")


def restore(chance, _):
    c = deploy(get_healthy_cluster().fork())
    c.run(3)
    run(c, f"{ETCDCTL} snapshot save /root/s.db")
    for _ in range(chance.randint(1, 2)):
        c.kubectl("run lost --image=nginx")
        play(c, chance)
        run(c, f"{STOP_ALL}; rm -rf /var/lib/etcd")
        run(c, f"etcdutl snapshot restore /root/s.db --data-dir /var/lib/etcd; {START_ALL}")
        c.run(40)
        assert "lost" not in c.kubectl("get pods")
    return c


def lose_member(chance, _):
    c = deploy(fork_settled(2, etcd=3))
    for member in ("etcd-1", f"etcd-{chance.randint(2, 3)}"):
        c.faults.stop(member)
        c.run(4)
        play(c, chance, 2).faults.start(member)
        c.run(2)
    return c


def send_snapshot(chance, _):
    c = deploy(fork_settled(2, etcd=3))
    c.faults.stop("etcd-1")
    c.run(4)
    play(c, chance).etcd.compact(c.revision)
    # The leader no longer has the entries that the member has missed.
    for number in range(320):
        c.etcd.put("/filler", str(number))
    play(c, chance).faults.start("etcd-1")
    c.run(3)
    assert any(event.verb == "install_snapshot" for event in c.trace)
    return c


def use_hollow_nodes(chance, _):
    return play(deploy(fork_settled(41)), chance)


def change_nodes(chance, _):
    c = play(deploy(fork_settled(2)), chance)
    c.add_nodes(1, cpu=1)
    c.faults.stop_node("node-1")
    c.run(60)
    c.kubectl("delete node node-1")
    return c


def compact(chance, _):
    c = deploy(fork_settled(2))
    for _ in range(2):
        play(c, chance, 2).etcd.compact(c.revision)
    return c


def trim(chance, _):
    c = deploy(fork_settled(2))
    while not c.history.begins:
        play(c, chance, 1).history.trim(300)
    return c


def damage(chance, _):
    c = play(deploy(fork_settled(2)), chance)
    c.kubectl("run damaged --image=nginx")
    c.etcd.put("/registry/pods/default/damaged", "not an object")
    return c


def iter_changed_instants(c):
    """Yield the seconds and the last event of each instant after which pods or nodes differ."""
    start, previous = c.trace[c.trace.begins].ns, None
    for ns, events in groupby(c.trace.iter_from(0), key=lambda event: event.ns):
        last = max(event.id for event in events)
        moment = c.at(event=last)
        records = moment.keys("/registry/pods/"), moment.keys("/registry/minions/")
        if records != previous:
            previous = records
            yield (ns - start) / 1e9, last


def read(seconds, values, time):
    return values[bisect_right(seconds, time) - 1]


HISTORIES = (rewind, reopen, restore, lose_member, change_nodes, compact, trim, damage)
CASES = [(history, seed) for seed in range(5) for history in HISTORIES]
CASES += [(send_snapshot, 0), (use_hollow_nodes, 0)]


@pytest.mark.slow
@pytest.mark.parametrize(("history", "seed"), mark_others(CASES, "sweep", keep=len(HISTORIES) // 3))
def test_the_lines_equal_the_counts_of_every_instant(history, seed, tmp_path):
    chance = random.Random(f"{history.__name__}/{seed}")
    c = play(history(chance, tmp_path), chance)
    instants = dict(iter_changed_instants(c))
    assert len(instants) > 3
    for what, by, options in CHARTS:
        data = views.series(c, what, by=by, moments=None, **options)
        lines = {name: row for name, row in data.lines.items() if name != "reconciliations"}
        count, only = charts.CHARTS[what][2], charts.PodFilter(**options)
        for time, event in instants.items():
            expected = dict(count(c, event, by, only))
            expected.pop("reconciliations", None)
            assert by is None or expected.keys() <= lines.keys()
            actual = {name: read(data.seconds, row, time) for name, row in lines.items()}
            zeros = dict.fromkeys([*expected, *actual], 0)
            assert zeros | actual == zeros | expected, (what, by, options, time)
        # Nothing changes between those instants.
        for row in lines.values():
            changes = zip(data.seconds[1:], pairwise(row), strict=True)
            assert {time for time, (old, new) in changes if old != new} <= instants.keys()
    data, ready = views.series(c, moments=None), charts.PodFilter(state="Ready")
    counts = data.lines["Ready"]
    for time, event in instants.items():
        assert read(data.seconds, counts, time) == len(ready.select(c, event))
    pytest.importorskip("matplotlib")
    drawn = {line.get_label(): line.get_data() for line in c.chart().axes[0].lines}
    for name, row in data.lines.items():
        assert [read(*drawn[name], time) for time in data.seconds] == row
        assert drawn[name][0][-1] == data.seconds[-1]


@pytest.fixture(scope="module")
def outage():
    """A long run in which all pods were gone for about a second."""
    c = fork_settled(1, dns=False)
    c.kubectl("create deployment web --image=nginx --replicas=4")
    c.run(200.3)
    c.kubectl("delete pods -l app=web")
    c.run(400)
    return c


def test_a_series_keeps_its_grid_and_says_that_it_is_sampled(outage):
    data = views.series(outage)
    assert len(data.seconds) == len(data.lines["Ready"]) == 121
    assert len({round(b - a, 6) for a, b in pairwise(data.seconds)}) == 1
    assert "Sampled every 5.0" in str(data)
    assert "each change" not in str(data) + str(data._replace(title="copy"))


def test_without_moments_a_series_has_the_short_outage(outage):
    data = views.series(outage, moments=None)
    assert min(data.lines["Ready"][bisect_right(data.seconds, 100) :]) == 0
    assert data.seconds[-1] == views.series(outage).seconds[-1]
    assert "(a row for each change)" in str(data) and "ampled" not in str(data)


@pytest.mark.parametrize(
    ("options", "note"),
    [
        ({"moments": 10}, "Sampled every 60."),
        ({"what": "queue"}, "The reconciliations are sampled every 5.0"),
        ({"state": "Runing"}, "ever had the status 'Runing' in this period. The statuses were 'Pe"),
        ({"state": "Ready", "namespace": "x"}, "No pod in the namespace x was ever Ready"),
    ],
)
def test_a_chart_says_what_it_cannot_show(outage, options, note):
    pytest.importorskip("matplotlib")
    figure = views.chart(outage, **options)
    assert note in figure.texts[0].get_text() and note in repr(figure)
    if "moments" in options:
        assert {len(line.get_xdata()) for line in figure.axes[0].lines} == {11}


def test_a_status_that_only_the_samples_missed_is_not_called_absent(outage):
    data = views.series(outage, state="Pending", moments=2)
    assert not data.lines and "No pod" not in str(data)
