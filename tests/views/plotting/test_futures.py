"""Sweeps, which apply a change to one fork for each of several values."""

from __future__ import annotations

import json
from collections import Counter
from statistics import fmean
from typing import Any

import pytest

from kubelab import Cluster, editable
from tests.addons.load import apps
from tests.support.boots import fork_settled
from tests.views.browser.cast import pod
from tests.views.owners_view.test_owners import web


@pytest.fixture(scope="module")
def c() -> Cluster:
    """A single node with limited room for more pods."""
    cluster = Cluster(nodes=1, dns=False)
    cluster.apply(web())
    cluster.settle()
    return cluster


def scaled(cluster: Any, replicas: int) -> None:
    cluster.kubectl(f"scale deployment web --replicas={replicas}")


@pytest.mark.sweep
@pytest.mark.slow
def test_each_value_has_a_future(c: Cluster) -> None:
    """Each row matches a fork with the same change, and the original cluster does not advance."""
    before = (len(c.trace), c.now)
    found = c.sweep(scaled, (1, 4, 150), seconds=200)
    assert (len(c.trace), c.now) == before
    assert [row.value for row in found] == [1, 4, 150]
    assert [row.pods["Ready"] for row in found[:2]] == [1, 4]
    assert found[2].pods["Pending"] > 30
    with pytest.raises(ValueError, match="a pod status such as Running, got 'waiting'"):
        found[2].pods["waiting"]
    twin = c.fork()
    scaled(twin, 4)
    twin.run(200 - (twin.now - c.now).total_seconds())
    assert len(twin.trace) - before[0] == found[1].events
    assert found[1].cluster.trace == twin.trace
    assert {row.cluster.now for row in found} == {twin.now}


@pytest.mark.slow
def test_futures_are_a_table_and_a_chart(c: Cluster) -> None:
    """The table escapes the values, and the chart has one line for each value."""
    pytest.importorskip("matplotlib")
    found = c.sweep(lambda cluster, value: scaled(cluster, len(value)), ["<b>", "four"], 60)
    assert "&lt;b&gt;" in found._repr_html_() and "<b>" not in found._repr_html_()
    assert repr(found).splitlines()[0].split()[:3] == ["value", "settled", "after"]
    lines = found.chart().axes[0].lines
    assert [line.get_label() for line in lines] == ["<b>", "four"]
    assert [line.get_ydata()[-1] for line in lines] == [3, 4]
    # A chart omits the long period in which nothing changes.
    assert lines[0].get_xdata()[-1] < 5
    assert all(line.get_xdata()[-1] < 5 for line in found.chart("Ready").axes[0].lines)
    with pytest.raises(ValueError, match=r"cannot chart 'cats'; choose one of .*'settled'"):
        found.chart("cats")


def test_wrong_arguments_are_named(c: Cluster) -> None:
    with pytest.raises(TypeError, match="a function that takes a cluster and a value"):
        c.sweep("scale", [1])  # type: ignore[arg-type]
    with pytest.raises(ValueError, match="seconds"):
        c.sweep(scaled, [1], seconds=-1)


def test_the_default_chart_shows_what_differs(c: Cluster) -> None:
    pytest.importorskip("matplotlib")

    def add_pods(cluster: Cluster, count: int) -> None:
        cluster.apply([pod(f"huge-{number}", "64") for number in range(count)])

    axes = c.sweep(add_pods, [1, 2], 10).chart().axes[0]
    assert axes.get_title("left") == "Pending pods by count"
    assert [line.get_ydata()[-1] for line in axes.lines] == [1, 2]


def test_a_what_if_of_the_scheduler_is_a_short_table(c: Cluster) -> None:
    c.apply(pod("one", "100m"))
    c.settle()
    result = c.scheduler.what_if(
        "one", lambda fork: fork.kubectl("taint node --all a=b:NoSchedule")
    )
    title, _, *rows = repr(result).splitlines()
    assert title.endswith(
        f"assigned to {result.before.node} without the change, unschedulable with it"
    )
    assert len(rows) == len(c.list("Node")) and all("rejected: " in row for row in rows)


@pytest.mark.slow
def test_seeds_repeat_each_value_and_the_chart_shows_their_spread(c: Cluster) -> None:
    url = f"http://{c.list('Pod', 'default')[0]['status']['podIP']}/"
    options = {"measure": lambda fork: fork.load.stats(), "label": "load (requests/s)"}

    def send(fork: Cluster, rps: int) -> None:
        fork.load.start(url, rps=rps)

    runs = c.sweep(send, [90, 10, 80], 5, seeds=3, **options)
    assert [(row.value, row.seed) for row in runs[2:4]] == [(90, 2), (10, 0)]
    rates = [row.measures["measure"].throughput for row in runs[:3]]
    assert len(set(rates)) == 3 and len(runs.table()) == 4 and "±" in runs.table()[1][-2]
    assert c.sweep(send, [90], 5, seeds=[2], **options).to_records() == runs.to_records()[2:3]
    rewound = runs[2].cluster.fork()
    rewound.rewind(len(rewound.trace) - 1)
    assert rewound.load.stats().history[:3] == runs[2].cluster.load.stats().history[:3]
    assert not rewound.world.is_reopened
    pytest.importorskip("matplotlib")
    axes = runs.chart("throughput").axes[0]
    curve, spread = axes.lines[:2]
    assert list(curve.get_xdata()) == [10, 80, 90] and curve.get_ydata()[2] == fmean(rates)
    assert list(spread.get_ydata()) == [min(rates), max(rates)]
    assert axes.get_title("left") == "throughput by load"
    assert (axes.get_xlabel(), axes.get_ylabel()) == (options["label"], "throughput (requests/s)")


def test_missing_results_are_reported_instead_of_counting_as_zero(c: Cluster) -> None:
    results = iter([1, None, 3, None, None, None])
    runs = c.sweep(lambda *_: None, "ab", 0, seeds=3, measure=lambda _: next(results))
    assert runs.table()[1][-1] == "2.0 ± 1.4 (2 of 3)"
    pytest.importorskip("matplotlib")
    figure = runs.chart()
    assert figure.axes[0].patches[0].get_height() == 2
    assert "no result for a (1 of 3 runs), b." in figure.texts[0].get_text()


@pytest.mark.parametrize("seeds", [0, [], [1, 1], "5", True, 2.5, [None], 10**30])
def test_invalid_seeds_are_rejected(c: Cluster, seeds: Any) -> None:
    with pytest.raises((TypeError, ValueError), match="seed"):
        c.sweep(scaled, [1], seeds=seeds)


@pytest.mark.slow
def test_a_chart_over_time_shades_the_range_between_seeds() -> None:
    pytest.importorskip("matplotlib")

    def drain(fork: Cluster, node: str) -> None:
        fork.kubectl("run one --image=nginx")
        fork.run(5)
        fork.kubectl(f"drain {node} --force")

    cluster = Cluster(nodes=2, dns=False)
    cluster.settle()
    runs = cluster.sweep(drain, ["node-1"], 15, seeds=6)
    ready = [row.pods["Ready"] for row in runs]
    axes = runs.chart("Ready").axes[0]
    assert 0 < axes.lines[0].get_ydata()[-1] == fmean(ready) < 1
    end = axes.lines[0].get_xdata()[-1]
    assert {y for x, y in axes.collections[0].get_paths()[0].vertices if x == end} == {0, 1}


@pytest.fixture(scope="module")
def loaded() -> Any:
    """A sweep in which one value starts its load six seconds late."""

    def start(fork: Cluster, is_late: bool) -> None:
        fork.run(6 * is_late)
        fork.load.start(apps.URL)

    return apps.web(nodes=1).sweep(start, [False, True], 10, measure=lambda f: f.load.stats())


def test_a_latency_is_charted_by_its_name_in_the_statistics(loaded: Any) -> None:
    pytest.importorskip("matplotlib")
    assert loaded.chart("p95").axes[0].get_ylabel() == "p95 latency (ms)"


def test_every_column_is_charted_by_its_own_name(loaded: Any) -> None:
    pytest.importorskip("matplotlib")
    assert "pods Ready" in loaded.table()[0]
    for name in loaded.table()[0][1:]:
        bars = loaded.chart(name).axes[0].patches
        numbers = [row[name] for row in loaded.to_records()]
        assert [bar.get_height() for bar in bars] == pytest.approx(numbers)


def test_loads_of_different_lengths_get_a_note(loaded: Any) -> None:
    assert "continued for 4 to 10 s after the change" in str(loaded)


def test_a_bar_of_zero_is_labeled(loaded: Any) -> None:
    pytest.importorskip("matplotlib")
    assert [text.get_text() for text in loaded.chart("errors").axes[0].texts] == ["0", "0"]


def test_a_failed_sweep_names_the_value(c: Cluster, capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(ZeroDivisionError):
        c.sweep(lambda fork, share: 1 / share, [1, 0], 1)
    assert capsys.readouterr().err == "kubelab: the sweep stopped at share = 0.\n"


def test_equal_settling_times_have_no_deviation(c: Cluster) -> None:
    assert c.sweep(lambda *_: None, [1], 0, seeds=2).table()[1][1] == "0.0 s"


@pytest.mark.sweep
def test_the_chart_of_a_rollout_has_its_true_lowest_points() -> None:
    pytest.importorskip("matplotlib")
    cluster = fork_settled(2, dns=False)
    cluster.kubectl("create deployment web --image=nginx --replicas=10")
    cluster.settle()

    def roll_out(fork: Cluster, unavailable: int) -> None:
        strategy = {"rollingUpdate": {"maxSurge": 0, "maxUnavailable": unavailable}}
        fork.kubectl(["patch", "deploy/web", "-p", json.dumps({"spec": {"strategy": strategy}})])
        fork.kubectl("set image deployment/web nginx=nginx:1.27")

    lines = cluster.sweep(roll_out, [2, 5, 10], 600).chart("Ready").axes[0].lines
    assert [min(line.get_ydata()) for line in lines] == [8, 5, 0]
    assert all(line.get_ydata()[-1] == 10 and line.get_xdata()[-1] < 30 for line in lines)


def test_a_run_that_outlasts_the_others_is_drawn_to_its_end(c: Cluster) -> None:
    pytest.importorskip("matplotlib")

    def stop_late(fork: Cluster, delay: int) -> None:
        fork.run(delay)
        scaled(fork, 0)
        fork.run(3)

    runs = c.sweep(stop_late, [1, 20], 2)
    early, late = runs.chart("Ready").axes[0].lines
    assert early.get_xdata()[-1] < 5 < 20 < late.get_xdata()[-1]
    assert late.get_ydata()[-1] == runs[1].pods["Ready"] < late.get_ydata()[0]


def test_returned_numbers_become_the_last_columns(c: Cluster) -> None:
    def change(fork: Cluster, size: int) -> dict[str, float]:
        scaled(fork, size)
        return {"wait (s)": size / 2, "events": -1, "cost": -1, "Ready": -1}

    runs = c.sweep(change, [1, 4], 5, measure=lambda _: {"cost": 7})
    plain = c.sweep(scaled, [1, 4], 5, measure=lambda _: {"cost": 7})
    for record, old, wait in zip(runs.to_records(), plain.to_records(), (0.5, 2), strict=True):
        assert list(record.items()) == [*old.items(), ("wait (s)", wait), ("Ready", -1)]
    assert runs[0].measures == {"cost": 7} and "returned 'events', which is left out" in str(runs)
    pytest.importorskip("matplotlib")
    assert list(runs.chart("wait").axes[0].lines[0].get_ydata()) == [0.5, 2]
    assert runs.chart("Ready").axes[0].get_ylabel() == "Ready pods"
    assert c.sweep(change, [1, 4], 5).chart().axes[0].get_ylabel() == "Ready pods"


def test_other_returned_values_are_ignored(c: Cluster) -> None:
    values = [
        None,
        3,
        "text",
        [1],
        {"a": "b"},
        {"a": 1, "b": None},
        Counter(a=1),
        c.get("deploy/web"),
    ]
    records = c.sweep(lambda _, value: value, values, 0).to_records()
    assert {list(record)[-1] for record in records} == {"events"}


@pytest.fixture(scope="module")
def measured(c: Cluster) -> Any:
    measures = {"cost": 1, "Rate (1/s)": 2, "rate": 3, "running": 4, "p95 latency (ms)": 5}
    return c.sweep(scaled, [1], 1, measure=lambda _: measures)


@pytest.mark.parametrize(
    ("name", "label"),
    [
        ("Cost", "cost"),
        ("Rate", "Rate (1/s)"),
        ("rate", "rate"),
        ("P95", "p95 latency (ms)"),
        ("Events", "number of events"),
        ("SETTLED", "time to settle (simulated seconds)"),
        ("Running", "Running pods"),
    ],
)
def test_a_measure_matches_in_any_letter_case(measured: Any, name: str, label: str) -> None:
    pytest.importorskip("matplotlib")
    assert measured.chart(name).axes[0].get_ylabel() == label


def test_a_status_that_no_pod_had_gets_a_note(measured: Any) -> None:
    pytest.importorskip("matplotlib")
    note = measured.chart("Cots").texts[0].get_text()
    assert "ever had the status 'Cots'" in note and "The measures are 'cost'" in note


def test_seeds_that_change_no_measure_get_a_note(c: Cluster) -> None:
    numbers = iter(range(9))
    same = c.sweep(lambda _, value: {"x": value}, [1, 2], 0, seeds=2)
    assert "The seeds changed no measure." in str(same) and "fork.run(" in str(same)
    assert "no measure" not in str(c.sweep(lambda *_: {"x": next(numbers)}, [1], 0, seeds=2))
    assert "no measure" not in str(c.sweep(lambda *_: {"x": 1}, [1, 2], 0))


def test_a_sweep_counts_running_pods_as_kubectl_does() -> None:
    cluster = fork_settled(2, dns=False)
    cluster.kubectl("run one --image=nginx")
    cluster.settle()
    runs = cluster.sweep(lambda fork, node: fork.faults.stop_node(node), ["node-1", "node-2"], 60)
    counts = {(row["pods Running"], row["pods Ready"]) for row in runs.to_records()}
    assert counts == {(1, 0), (1, 1)} and "not ready" not in str(runs)
    assert {row.pods["Running, not ready"] for row in runs} == {0, 1}


def test_the_table_names_the_runs_in_which_a_plugin_failed(c: Cluster) -> None:
    class Broken:
        def filter(self, cycle: Any, node: Any) -> None:
            node.requested["cpu"]

    def change(fork: Cluster, weight: int) -> None:
        if weight:
            fork.add_plugin(Broken, weight)
        fork.kubectl("run extra --image=nginx")

    with pytest.warns(UserWarning, match="Broken"):
        text = str(c.sweep(change, [1, 0, 2], 1))
    assert "A scheduler plugin failed (weight: 1, 2)." in text and '"Broken" filter plugin' in text


def test_numpy_values_work_as_numbers(c: Cluster) -> None:
    numpy = pytest.importorskip("numpy")

    class Flat:
        def score(self, cycle: Any, node: Any) -> int:
            return 0

    def change(fork: Cluster, size: Any) -> dict[str, object]:
        fork.add_plugin(Flat, size)
        manifest = editable(fork.get("deployment/web"))
        manifest["spec"] |= {"replicas": size, "paused": size < 0}
        assert type(fork.apply(manifest)[0]["spec"]["replicas"]) is int
        return {"half": size / 2}

    records = c.sweep(change, numpy.arange(1, 3), 0, seeds=numpy.arange(1)).to_records()
    assert [(record["seed"], record["half"]) for record in records] == [(0, 0.5), (0, 1)]


def test_a_numpy_comparison_does_not_lose_the_returned_numbers(c: Cluster) -> None:
    numpy = pytest.importorskip("numpy")
    runs = c.sweep(lambda _, n: {"is large": n > 1, "third": n / 3}, numpy.float32([1, 2]), 0)
    assert [row[-2:] for row in runs.table()[1:]] == [("False", "0.3333"), ("True", "0.6667")]


def test_a_cluster_takes_numpy_sizes() -> None:
    one = pytest.importorskip("numpy").int64(1)
    assert Cluster(one, etcd=one, dns=False).recipe == "Cluster(nodes=1, dns=False)"


def test_a_run_without_one_number_keeps_its_others(c: Cluster) -> None:
    runs = c.sweep(lambda _, wait: {"wait": wait, "cost": 7}, [None, 2], 0)
    assert [(row["wait"], row["cost"]) for row in runs.to_records()] == [(None, 7), (2, 7)]


def test_a_relabeled_run_keeps_its_line(c: Cluster) -> None:
    pytest.importorskip("matplotlib")
    runs = c.sweep(scaled, [1], 1)
    runs.append(runs[0]._replace(value="one"))
    first, second = runs.chart("Ready").axes[0].lines
    assert first.get_xydata().tolist() == second.get_xydata().tolist()


@pytest.mark.slow
def test_a_change_that_uses_up_the_time_is_reported(c: Cluster) -> None:
    def scale_late(cluster: Any, delay: int) -> None:
        cluster.run(delay)
        scaled(cluster, 2)

    runs = c.sweep(scale_late, [1, 8], seconds=5)
    chart = " ".join(
        one.get_text() for one in runs.chart().findobj(lambda x: hasattr(x, "get_text"))
    )
    for text in (str(runs), " ".join(chart.split())):
        assert "No time followed the change (delay: 8)" in text and "seconds well above 8" in text
    assert "No time" not in str(c.sweep(scale_late, [1], seconds=5))
