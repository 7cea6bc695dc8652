"""The load view in a browser: its layout, its slider and its clickable errors."""

import pytest

from kubelab import views
from tests.addons.load.apps import URL, web
from tests.views.browser.bench import Bench

pytestmark = [pytest.mark.browser, pytest.mark.slow]


@pytest.mark.sweep
def test_the_view_fits_and_responds(stage):
    c = web(cost="20ms", limit="500m")
    assert stage.show(views.load(c)).layout_problems() == []
    c.load.start(URL, 10, timeout=1)
    c.run(30)
    stage.show(views.load(c))
    stage.root.locator("[data-input=rps]").fill("60")
    stage.wait()
    assert c.load.stats(last=5).errors > 0
    for screen in ("phone", "projector", "wide", "cell"):
        assert stage.show(views.load(c), screen).layout_problems() == []
    stage.root.locator("[data-key^='errors/']").first.click()
    stage.wait()
    assert "Why the request failed" in stage.root.inner_text()


@pytest.mark.sweep
def test_an_autoscalers_checks_and_sliders_respond(stage):
    c = web(cost="20ms", limit="500m", request="500m")
    c.kubectl("autoscale deployment web --cpu=50% --max=6")
    c.load.start(URL, 30)
    c.run(90)
    for screen in ("phone", "projector", "wide", "cell"):
        assert stage.show(views.load(c), screen).layout_problems() == []
    stage.root.locator("[data-key^='check/']").last.click()
    stage.wait()
    assert "The autoscaler's calculation" in stage.root.inner_text()
    bench, size = Bench(stage.show(views.load(c), "bench").root), len(c.trace)
    assert bench.drag("target", "30").sentence.startswith("Preview: ") and len(c.trace) == size
    bench.press("Apply")
    assert "/30%" in c.kubectl("get hpa")


@pytest.mark.sweep
def test_end_in_the_load_tab_follows_a_new_rate(stage):
    c = web(cost="20ms", limit="500m", request="500m")
    c.kubectl("autoscale deployment web --cpu=50% --max=6")
    c.load.start(URL, 2)
    c.run(90)
    view = c.show().select("HorizontalPodAutoscaler", "default/web").use("traffic")
    bench = Bench(stage.show(view, "bench").root)
    bench.drag("target", "30")
    bench.press("Apply")
    stage.root.locator("[data-input=rps]").fill("30")
    stage.wait()
    twin = views.architecture(c.fork()).end().cluster
    bench.finish()
    assert "nothing to skip" not in stage.root.inner_text()
    sizes = [one.get("deployment/web")["spec"]["replicas"] for one in (c, twin)]
    assert sizes[0] == sizes[1] > 2
