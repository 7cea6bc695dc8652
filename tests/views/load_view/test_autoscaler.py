"""The load view of an autoscaler: its charts, its headline, its sliders and the ways to it."""

import json

import pytest

from kubelab import Cluster, views
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.drawing.picture import HEIGHT
from tests.addons.load.apps import URL, deploy
from tests.support.boots import fork_settled
from tests.views.truth import Audit

pytestmark = pytest.mark.slow
HPA = "HorizontalPodAutoscaler"


def set_usage(c, amount):
    c.kubectl(f"annotate pod -l app=web kubelab.io/usage-cpu={amount} --overwrite")


@pytest.fixture(scope="module")
def grown():
    """Without a load, a usage that was set by hand has taken web from 1 to 3 pods."""
    c = deploy(fork_settled(nodes=2), request="100m")
    set_usage(c, "150m")
    c.kubectl("autoscale deployment web --cpu=50% --max=3")
    c.run(50)
    return c


@pytest.fixture(scope="module")
def held(grown):
    c = grown.fork()
    set_usage(c, "10m")
    c.run(90)
    return c


def get_headline(view):
    return view.state()["head"]["sentence"]["text"]


def get_size(c):
    return c.get("deployment/web")["spec"]["replicas"]


def test_the_window_is_the_stretch_in_which_the_pods_stay(held, check_picture):
    c = held.fork()
    assert "calls for 1, but its stabilization window still holds 3" in get_headline(views.load(c))
    c.run(300)
    view = views.load(c)
    assert get_headline(view).startswith(
        "The autoscaler scaled web 1 → 3 → 1. Its stabilization window kept 3 pods for 5 min."
    )
    assert "kept web at 1 pod" in get_headline(views.load(c, last=30))
    json.dumps(view.frame)
    check_picture(view)


def test_every_number_of_every_step_comes_from_the_trace(held):
    audit = Audit()
    audit.check(views.load(held.fork()))
    audit.assert_true()


def test_step_goes_from_check_to_check_without_a_load(held):
    view = views.load(held.fork()).step()
    before = view.cluster.now
    assert (view.step(2).cluster.now - before).total_seconds() == pytest.approx(30, abs=0.1)


def test_a_preview_leaves_the_cluster_alone_and_apply_arrives_at_its_picture(held):
    c = held.fork()
    view, size = views.load(c, last=120), len(c.trace)
    preview = view.use("window", "30").use("target", "20").inner
    assert len(c.trace) == size and get_headline(preview).startswith("Preview: ")
    # A request takes time, so the sizes are read from forks.
    assert get_size(preview.cluster.fork()) < get_size(c.fork())
    view.use("apply")
    assert view.inner is None
    assert view.frame["autoscaler"]["wanted"] == preview.frame["autoscaler"]["wanted"]
    assert c.now == preview.cluster.now
    assert "10%/20%" in c.kubectl("get hpa")


def test_moving_a_slider_back_ends_the_preview(grown):
    view = views.load(grown.fork())
    assert view.use("target", "60").inner is not None
    assert view.use("target", "50").inner is None
    for value in ("", "soon", "-1", "nan", "1e9"):
        with pytest.raises(Misuse, match="the window must be a number from 0 to 3,600"):
            view.use("window", value)


def test_a_preview_in_the_past_begins_there(held):
    view = views.load(held.fork())
    first = view.frame["autoscaler"]["checks"][0]
    preview = view.jump(first["event"] - 5).use("target", "150").inner
    assert {size for _, size in preview.frame["autoscaler"]["wanted"]} == {1}


def test_a_task_gets_no_preview(grown):
    c = grown.fork()
    get_journal(c).is_task = True
    assert views.load(c).use("target", "70").inner is None
    assert "/70%" in c.kubectl("get hpa")


@pytest.mark.parametrize(
    ("metric", "value", "stored"),
    [
        ({"type": "Resource", "resource": {"name": "memory", "target": {}}}, "30", "30Mi"),
        ({"type": "Pods", "pods": {"metric": {"name": "jobs"}, "target": {}}}, "2.5", "2500m"),
    ],
)
def test_the_slider_keeps_the_unit_of_a_target(grown, metric, value, stored):
    c, source = grown.fork(), metric["type"].lower()
    metric[source]["target"] = {"type": "AverageValue", "averageValue": "50Mi"}
    c.kubectl(["patch", "hpa", "web", "-p", json.dumps({"spec": {"metrics": [metric]}})])
    views.load(c).use("target", value).use("apply")
    assert c.get("hpa/web")["spec"]["metrics"][0][source]["target"]["averageValue"] == stored


def test_a_rate_limit_after_the_window_is_named():
    c = deploy(fork_settled(nodes=2), request="100m", replicas=7)
    set_usage(c, "50m")
    c.kubectl("autoscale deployment web --cpu=50% --max=10")
    c.run(50)
    c.kubectl("scale deployment web --replicas=1")
    assert c.run_until(lambda c: get_size(c) > 1)
    text = views.load(c).picture().piece("calculation").label
    assert text.endswith("last 300 s is 7, and its rate limit allows only 4 for now.")


def test_an_autoscaler_that_cannot_work_takes_the_headline():
    c = deploy(fork_settled(nodes=2))
    c.kubectl("autoscale deployment web --cpu=50% --max=3")
    assert "has not checked web yet" in get_headline(views.load(c))
    c.load.start(URL, 5)
    c.run(40)
    assert "cannot scale web. Container app of pod web-" in get_headline(views.load(c))
    c.history.hides_causes = True
    assert "CPU request" not in repr(views.load(c))
    c.faults.stop("controller-manager")
    c.run(60)
    assert "has not checked web for " in get_headline(views.load(c))


def test_a_load_shows_the_autoscaler_of_its_own_pods_unless_another_is_chosen(grown):
    c = deploy(grown.fork(), "api", request="100m")
    c.load.start("http://api/", 5)
    c.run(5)
    view = views.load(c)
    assert view.picture().piece("chart/latency")
    assert view.use("charts", "HPA web").frame["autoscaler"]["app"] == "web"
    assert view.use("charts", "Latency and CPU").picture().piece("chart/latency")
    c.kubectl("autoscale deployment api --max=2")
    assert views.load(c).frame["autoscaler"]["app"] == "api"
    assert views.load(c, hpa="web").frame["autoscaler"]["app"] == "web"
    with pytest.raises(
        Misuse, match="no autoscaler named 'x'; choose one of default/api, default/w"
    ):
        views.load(c, hpa="x")


def test_the_autoscalers_menu_leads_to_its_charts(grown):
    c = deploy(grown.fork(), "api", request="100m")
    c.kubectl("autoscale deployment api --max=2")
    bench = c.show()
    for name in ("web", "api"):
        bench.select("tab", "map").select(HPA, f"default/{name}").use("traffic")
        assert bench.innermost.frame["autoscaler"]["app"] == name
    view = views.architecture(c).select(HPA, "default/web").use("related")
    assert view.innermost.frame["autoscaler"]["app"] == "web"


def test_an_opened_cluster_begins_its_charts_anew(held, tmp_path):
    c = Cluster.open(held.fork().save(tmp_path / "held.kubelab").path)
    assert get_headline(views.load(c))
    c.run(40)
    assert "kept web at 3 pods" in get_headline(views.load(c))


def test_a_class_gets_the_whole_calculation_in_large_type(held):
    view = views.load(held)
    view.resize(930, has_large_text=True)
    picture = view.picture()
    calculation = picture.piece("calculation")
    assert 'font-size="17"' in calculation.body and "…" not in calculation.body
    assert picture.height <= HEIGHT


@pytest.mark.parametrize("has_autoscaler", [False, True])
def test_a_broken_link_is_named_while_the_requests_fail(has_autoscaler):
    c = deploy(fork_settled(nodes=2), request="100m")
    c.load.start(URL, rps=2)
    if has_autoscaler:
        c.kubectl("autoscale deployment web --cpu=50% --max=3")
    c.run(30)
    c.kubectl("set selector service web app=wbe")
    c.run(400)
    assert "app=wbe" in get_headline(views.load(c))


@pytest.mark.parametrize("has_autoscaler", [False, True])
def test_a_second_without_requests_does_not_hide_a_broken_link(has_autoscaler):
    c = deploy(fork_settled(nodes=2), request="100m")
    c.load.start(URL, rps=1)
    if has_autoscaler:
        c.kubectl("autoscale deployment web --cpu=50% --max=3")
    c.run(60)
    c.kubectl("set selector service web app=wbe")
    c.run(20)
    assert c.run_until(lambda c: not c.load.stats(last=1).requests, timeout=30)
    assert "app=wbe" in get_headline(views.load(c))
    c.kubectl("set selector service web app=web")
    c.run(20)
    assert c.run_until(lambda c: not c.load.stats(last=1).requests, timeout=30)
    assert not views.load(c).state()["words"].result.is_failure


@pytest.mark.parametrize("is_tab", [False, True])
def test_end_waits_for_the_autoscaler_after_a_new_rate(is_tab):
    c = deploy(fork_settled(nodes=2), request="100m")
    c.kubectl("autoscale deployment web --cpu=50% --max=4")
    c.load.start(URL, rps=1)
    c.run(40)
    view = c.show().select(HPA, "default/web").use("traffic") if is_tab else views.load(c)
    view.innermost.use("rps", "40")
    assert get_size(c.fork()) == 1
    view.innermost.end()
    assert get_size(c) > 1
