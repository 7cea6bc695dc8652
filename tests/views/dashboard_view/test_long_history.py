"""After Undo, the workbench keeps what it has read of a long trace, and that is still right."""

import pytest

from kubelab import Cluster, views
from kubelab.explain.index import index_of
from kubelab.explain.records.actions import get_action_log
from kubelab.views.core.cursor import Stops
from kubelab.views.core.drawing.workload_colors import get_workload_colors
from kubelab.views.core.inspection.etcd_journal import get_journal
from kubelab.views.core.stepping.stop_filter import StatefulFilter
from tests.explain.laws import cases
from tests.explain.laws.histories import type_and_end
from tests.support.page import Page
from tests.views.core.widgets.test_measures import Counted


def read_all(view):
    cluster = view.cluster
    log, journal = get_action_log(cluster), get_journal(cluster)
    progress = {key: one.events for key, one in journal.progress.items()}
    index = index_of(cluster, "verbs", lambda event: event.verb)
    colors = get_workload_colors(cluster)
    return view.stops.ids, log.actions, journal.entries, progress, index.ids, colors.tones


@pytest.mark.sweep
@pytest.mark.slow
def test_going_back_reads_only_the_latest_events(monkeypatch):
    cluster = cases.build_cluster("clean", 0).fork()
    cluster.run(800)
    view = cluster.show()
    page, past = Page(view), cluster.fork()
    read_all(view)
    cluster.run(80)
    type_and_end(page, "kubectl create deployment api --image=nginx")
    for command in ("undo", "redo"):
        page.ask(command)
        assert read_all(view) == read_all(cluster.fork().show())
    cluster.restore(past)
    counted = Counted(cluster.trace, monkeypatch)
    kept = read_all(view)
    assert counted.reads < len(cluster.trace)
    assert kept == read_all(cluster.fork().show())


@pytest.mark.slow
def test_a_filter_still_knows_what_happened_long_before_a_rewind():
    def is_second_request(event, requests):
        is_request = event.verb == "ask"
        requests += [event.id] * is_request
        return is_request and len(requests) == 2

    cluster, stops = Cluster(1), Stops(lambda: StatefulFilter(is_second_request, []))
    cluster.request("GET", "/version")
    cluster.step(5000)
    past = cluster.fork()
    stops.update(cluster.trace)
    for wait in (1100, 10):
        cluster.step(wait)
        cluster.request("GET", "/version")
        stops.update(cluster.trace)
        assert stops.ids == [event.id for event in cluster.trace if event.verb == "ask"][1:] != []
        cluster.restore(past)


@pytest.mark.slow
def test_filters_with_a_state_continue_after_a_rewind():
    def open_views(cluster):
        names = ("architecture", "cluster", "etcd", "raft", "scheduler", "dns", "traffic")
        return [getattr(views, name)(cluster, by="message") for name in names]

    cluster = cases.build_cluster("clean", 0).fork()
    shown, past = open_views(cluster), cluster.fork()
    for pause in (80, 1):
        cluster.run(pause)
        cluster.terminal("kubectl run new --image=nginx; kubectl exec client -- curl -s web")
        for view in shown:
            is_stop = view.stops.make()
            assert view.stops.ids == [one.id for one in cluster.trace if is_stop(one)], view.kind
        cluster.restore(past)
