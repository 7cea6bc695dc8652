"""The architecture map, the comparison of futures and image export in a browser."""

from __future__ import annotations

import pytest

from kubelab import Cluster, views
from tests.support.tiers import mark_others
from tests.views.browser.stage import find_layout_problems
from tests.views.worlds import random_world, seeds

pytestmark = [pytest.mark.browser, pytest.mark.slow]

SCREENS = [("cell", "light"), ("phone", "dark"), ("projector", "light"), ("wide", "dark")]


@pytest.fixture
def cluster():
    return random_world(1, []).cluster


@pytest.mark.sweep
def test_random_steps_fit_every_screen(stage):
    for seed in seeds(4):
        world = random_world(seed)
        view = views.architecture(world.cluster)
        stops = [stop for stop in view.stops.ids if stop > world.start]
        for screen, theme in SCREENS:
            stage.show(view, screen, theme)
            for stop in world.random.sample(stops, min(len(stops), 3)):
                stage.show(view.jump(stop), screen, theme)
                assert stage.layout_problems() == [], f"{world}, event {stop}, {screen}"


@pytest.mark.sweep
@pytest.mark.parametrize(
    "options",
    [
        {"nodes": 1, "control_plane": "kubeadm"},
        {"nodes": 7, "etcd": 5, "apiservers": 3, "schedulers": 2, "controller_managers": 3},
        {"nodes": 50},
    ],
)
def test_other_clusters_fit(stage, options):
    cluster = Cluster(**options)
    cluster.kubectl("create deployment a-rather-long-name-for-a-shop --image=nginx --replicas=12")
    cluster.settle()
    for screen, theme in SCREENS:
        assert stage.show(views.architecture(cluster), screen, theme).layout_problems() == []
    fork = cluster.fork()
    fork.faults.stop_node("node-1")
    for screen, theme in SCREENS:
        assert stage.show(views.side_by_side(cluster, fork), screen, theme).layout_problems() == []


def test_the_layout_check_finds_problems(stage, cluster):
    stage.show(views.architecture(cluster))
    stage.root.evaluate(
        """root => {
          root.querySelector('[data-key="node/node-1"] text').textContent = 'W'.repeat(26);
          root.querySelector('[data-key=you] text').setAttribute('font-size', 9);
          root.querySelector('[data-key=etcd-1] text').setAttribute('y', -20);
          root.style.paddingBottom = '140px';
        }"""
    )
    problems = " ".join(stage.layout_problems())
    for expected in ("px high", "crosses the edge", "only 9.0 px", "leaves the picture"):
        assert expected in problems


def test_a_component_is_explained_stopped_and_opened(stage, cluster):
    stage.show(views.architecture(cluster))
    stage.click("scheduler")
    menu = stage.root.locator(".kl-open-menu")
    assert "filters and scores" in menu.inner_text()
    # The menu opens beside the component, so that it does not cover it.
    card, box = stage.root.locator("g[data-name=scheduler]").bounding_box(), menu.bounding_box()
    is_beside = box["x"] >= card["x"] + card["width"] or box["x"] + box["width"] <= card["x"]
    assert is_beside or box["y"] >= card["y"] + card["height"]
    assert stage.layout_problems() == []
    stage.press("Stop")
    assert stage.root.locator("g[data-name=scheduler]").get_attribute("data-state") == "stopped"
    stage.click("scheduler")
    stage.press("Start")
    assert not cluster.world.components["scheduler"].stopped
    stage.click("scheduler")
    stage.press("Open the scheduler view")
    stage.page.locator(".kl[data-view=scheduler]").wait_for()


def test_a_fork_is_compared_side_by_side(stage, cluster):
    view = views.architecture(cluster)
    stage.show(view).press("Fork the cluster from here")
    view.twin.cluster.faults.stop("scheduler")
    fork = stage.page.locator(".kl[data-mode=fork]")
    fork.locator("summary[aria-label=More]").click()
    fork.get_by_text("Explain", exact=True).click()
    fork.get_by_role("button", name="Show both side by side").click()
    futures = stage.page.locator(".kl[data-view=futures]")
    sentence = futures.locator(".kl-sentence").inner_text()
    assert "Only in “What if”, the scheduler is stopped." in sentence
    assert "scheduler: running → stopped." in sentence


@pytest.mark.parametrize(
    ("button", "content"),
    mark_others(
        [("SVG", b"<svg"), ("PNG", b"\x89PNG"), ("Animation", b"@keyframes")], "sweep", keep=1
    ),
)
def test_the_menu_saves_images(stage, cluster, button, content):
    stage.show(views.architecture(cluster))
    with stage.page.expect_download() as download:
        stage.press(f"Save as {button}")
    assert content in download.value.path().read_bytes()


def test_the_map_fits_jupyterlab_on_a_laptop(notebook):
    page = notebook.page
    size = page.viewport_size
    page.set_viewport_size({"width": 1280, "height": 720})
    try:
        page.evaluate("() => jupyterapp.shell.activateById('filebrowser')")
        view = notebook.play(
            "c = Cluster(); c.settle(); c.apply(deployment('web')); views.architecture(c)"
        )
        notebook.press(view, "Step", 3)
        assert page.locator("#filebrowser").is_visible()
        pane = page.locator(".jp-WindowedPanel-outer").bounding_box()
        assert find_layout_problems(view, min(pane["height"], 548)) == []
    finally:
        page.set_viewport_size(size)
