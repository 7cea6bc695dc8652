"""An ending waits for its outcome, and looks ahead only once."""

import pytest

from kubelab.explain import story
from kubelab.explain.lookahead import MAX_EVENTS, Outlook
from kubelab.sim.kernel import SECOND
from kubelab.sim.running.idle import QuietRun
from tests.explain.laws import cases, histories
from tests.support.page import Page
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow


def play(plot):
    return histories.HistoryRun(histories.History("clean", 0, 130, 0, (plot,))).play()


def open_page():
    return Page(cases.build_cluster("clean", 0).fork().show())


@pytest.mark.sweep
@pytest.mark.parametrize("plot", list(histories.PLOTS))
def test_the_endings_of_a_plot_last(plot):
    run = play(plot)
    assert not run.faults and run.endings[-1].has_looked_ahead, run.report()


@pytest.mark.sweep
@pytest.mark.parametrize("number", range(12))
def test_a_random_history(number):
    run = histories.HistoryRun(histories.draw_history(number)).play()
    assert not run.faults, run.report()


@pytest.mark.sweep
def test_the_law_notices_an_early_ending(monkeypatch):
    monkeypatch.setattr(story, "look_ahead", lambda *_: Outlook(is_quiet=True))
    assert "lasting" in dict(play("mounted-file").faults)


def test_looks_reuse_the_look_ahead(monkeypatch):
    page, calls = open_page(), []
    histories.type_and_end(page, "kubectl scale deployment web --replicas=3")
    monkeypatch.setattr(story, "look_ahead", lambda *_: calls.append(1) or Outlook())
    for _ in range(3):
        assert histories.type_and_end(page, "kubectl get pods").ending.has_looked_ahead
    assert not calls


@pytest.mark.parametrize(
    "prefix", mark_others(["", "clusterrole", "namespaces", "minions", "leases"], "sweep", keep=1)
)
def test_end_returns_after_keys_are_lost(prefix):
    assert histories.type_and_end(open_page(), f"etcdctl del --prefix /registry/{prefix}").ending


@pytest.mark.parametrize(
    ("before", "line"),
    [
        ("true", "kubectl create job long --image=busybox -- sleep 1000000"),
        ("true", "kubectl create cronjob long --image=busybox --schedule='0 0 1 6 *' -- true"),
        ("stop kube-proxy/node-1", "kubectl create job long --image=busybox -- sleep 80000"),
    ],
)
def test_a_story_ends_during_a_wait_that_is_out_of_reach(before, line):
    page = open_page()
    cluster = page.live.view.cluster
    assert cluster.terminal(before).status == 0
    start = cluster.now
    chapter = histories.type_and_end(page, line)
    assert chapter.ending and chapter.wait and (cluster.now - start).total_seconds() < 60


def test_a_heavy_load_shortens_the_look():
    cluster = cases.build_cluster("clean", 0).fork()
    cluster.load.start("http://web/", rps=10_000)
    run = QuietRun(cluster.world, MAX_EVENTS)
    list(run.iter_until(cluster.world.now + 10 * SECOND))
    assert run.is_spent


def test_looking_ahead_leaves_the_cluster_and_its_future_alone():
    cluster = cases.build_cluster("clean", 0).fork()
    loop = "while true; do date >> /tmp/log; sleep 9; done"
    cluster.terminal(f"kubectl run writer --image=busybox -- sh -c '{loop}'; sleep 20")
    twin, line = cluster.fork(), "sleep 20; kubectl exec writer -- cat /tmp/log"
    assert story.look_ahead(cluster, story.get_story(cluster, len(cluster.trace))).is_quiet
    assert str(cluster.terminal(line)) == str(twin.terminal(line))
    assert list(cluster.trace) == list(twin.trace)
