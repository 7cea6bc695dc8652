"""Experiments on the map in JupyterLab, without Python or typed commands, and embedded views."""

from __future__ import annotations

import pytest

from kubelab import Cluster, views
from tests.views.browser.bench import Bench
from tests.views.browser.stage import find_layout_problems

pytestmark = [pytest.mark.browser, pytest.mark.slow]

SANDBOX = "c = Cluster(nodes=3)\nc.show()"
WEB = ("Deployment", "default/web")


@pytest.fixture
def bench(open_bench):
    return open_bench(SANDBOX).use("add-deployment", cpu="100m").press("Expose").finish()


def read(bench, kind):
    objects = bench.python(f"c.moment().list({kind!r}, None if {kind == 'Node'} else 'default')")
    return {one["metadata"]["name"]: one for one in objects}


def list_endpoints(bench):
    rows = [row for one in read(bench, "EndpointSlice").values() for row in one["endpoints"]]
    ready = [row for row in rows if "targetRef" in row and row["conditions"]["ready"]]
    return {row["targetRef"]["name"]: row["nodeName"] for row in ready}


@pytest.mark.sweep
@pytest.mark.parametrize("keyboard", [False, True])
def test_add_an_app_scale_it_and_expose_it(open_bench, keyboard):
    bench = open_bench(SANDBOX, keyboard=keyboard)
    height = bench.root.bounding_box()["height"]
    bench.use("add-deployment", name="shop", replicas=2).press("Increase Replicas")
    assert bench.command.startswith("kubectl scale deployment shop --replicas=")
    bench.press("Expose").finish()
    assert len(list_endpoints(bench)) == 3
    pane = bench.page.locator(".jp-WindowedPanel-outer").bounding_box()
    assert find_layout_problems(bench.root, min(height, pane["height"])) == []
    bench.press("Undo")
    assert list(read(bench, "Service")) == ["kubernetes"]
    bench.press("Redo")
    assert len(list_endpoints(bench)) == 3
    assert bench.root.get_by_role("button", name="Redo").count() == 0
    bench.press("Undo")
    bench.select("Node", "node-2").press("Cordon")
    assert read(bench, "Node")["node-2"]["spec"]["unschedulable"]


@pytest.mark.sweep
def test_the_last_stage_of_a_detour_leads_back_to_the_map(open_bench):
    bench = open_bench(SANDBOX).use("add-deployment").press("Step").press("Step").press("Step")
    chapter = bench.sentence
    assert "from its queue" in bench.tab("Scheduler").sentence
    for _ in ("Filter", "Score", "Bind", "Pod 2", "Pod 3"):
        bench.press("Step")
    fits = "button => button.scrollWidth <= button.clientWidth && button.offsetHeight < 32"
    assert bench.root.locator(".kl-main").evaluate(fits)
    assert bench.press("Back to the map").sentence == chapter
    assert "pull" in bench.press("Step").sentence


def test_delete_a_pod(bench):
    victim = min(read(bench, "Pod"))
    bench.select("Pod", f"default/{victim}").press("Delete").finish()
    assert len(list_endpoints(bench)) == 3 and victim not in read(bench, "Pod")


@pytest.mark.sweep
def test_roll_out_a_missing_image_and_undo_the_rollout(bench):
    before = read(bench, "Pod").keys()
    bench.select(*WEB).press("An image that does not exist").finish()
    assert "cannot be pulled" in bench.sentence
    assert len(read(bench, "Pod")) == 4 and list_endpoints(bench).keys() == before
    bench.press("Undo the rollout").finish()
    assert read(bench, "Pod").keys() == before


@pytest.mark.sweep
def test_drain_a_node_and_add_another(bench):
    assert "node-2" in list_endpoints(bench).values()
    bench.select("Node", "node-2").press("Drain").finish().use("add-node").finish()
    nodes = list(list_endpoints(bench).values())
    assert len(nodes) == 3 and "node-2" not in nodes
    assert "node-4" in read(bench, "Node") and "4 of 4 nodes" in bench.sentence


@pytest.mark.sweep
def test_cut_the_power_under_traffic(bench):
    bench.select(*WEB).press("Send traffic")
    assert bench.python("c.load.stats().errors") == 0
    bench.use("power-node-2", False).finish()
    assert bench.python("[c.load.stats().errors > 0, c.load.stats(last=5).errors]") == [True, 0]
    nodes = list(list_endpoints(bench).values())
    assert len(nodes) == 3 and "node-2" not in nodes


@pytest.mark.sweep
def test_scale_up_while_the_scheduler_is_stopped(bench):
    bench.select("component", "scheduler").press("Stop")
    bench.select(*WEB).use("selected-replicas", 5).finish()
    assert sum("nodeName" not in pod["spec"] for pod in read(bench, "Pod").values()) == 2
    bench.select("component", "scheduler").press("Start").finish()
    assert len(list_endpoints(bench)) == 5


@pytest.mark.sweep
def test_relabel_a_pod_after_a_refused_attempt(bench):
    stray, size = min(read(bench, "Pod")), bench.python("len(c.trace)")
    bench.select("Pod", f"default/{stray}").use("selected-labels", labels="app=<b>")
    assert "a valid label must" in bench.error and bench.python("len(c.trace)") == size
    bench.press("Cancel").use("selected-labels", labels="app=debug").finish()
    endpoints = list_endpoints(bench)
    assert len(endpoints) == 3 and stray not in endpoints
    assert not read(bench, "Pod")[stray]["metadata"].get("ownerReferences")


@pytest.mark.sweep
def test_the_controls_stay_in_view_in_a_narrow_window(bench):
    size = bench.page.viewport_size
    bench.page.set_viewport_size({"width": 560, "height": 580})
    try:
        bench.page.wait_for_selector(".kl[data-stacked] .kl-drawing[data-scrolls]")
        bench.select("component", "scheduler")
        assert 0 < bench.find("selected-stop").bounding_box()["y"] < 540
    finally:
        bench.page.set_viewport_size(size)


# An example from the manual of 0.4.0.
PANEL = """\
import ipywidgets as w
from kubelab import Cluster, views

c = Cluster(nodes=3)
c.kubectl("create deployment web --image=nginx")
view, slider, label = views.architecture(c).settle(), w.IntSlider(1, max=9), w.Label()
slider.observe(lambda change: c.kubectl(f"scale deploy web --replicas={change.new}"), "value")
slider.observe(lambda change: view.settle(), "value")
w.dlink((view.widget, "selection"), (label, "value"), str)
w.VBox([w.HBox([slider, label]), view.widget])
"""


@pytest.mark.sweep
def test_other_widgets_drive_a_view_and_follow_its_selection(open_bench, notebook):
    bench = open_bench(PANEL)
    bench.select("Node", "node-1")
    notebook.page.get_by_text("('Node', 'node-1')").wait_for()
    notebook.page.locator(".noUi-handle").press("ArrowRight")
    bench.root.locator("g[data-key^='pod/default/web']").nth(1).wait_for()


@pytest.mark.sweep
@pytest.mark.parametrize(
    "source",
    [
        "w.HBox([w.Label('Map'), c.show().widget])",
        "w.Tab([c.show().widget, views.etcd(c).widget])",
        "_ = w.interact(lambda number=1: c.show())",
    ],
)
def test_a_view_works_inside_other_widgets(open_bench, source):
    bench = open_bench(f"import ipywidgets as w\nc = Cluster(nodes=1)\n{source}").use("add-node")
    assert bench.python("c.machines") == ["node-1", "node-2"]
    assert bench.root.bounding_box()["width"] > 700


SLOW_DRAG = """async slider => {
  const kernel = window.kernel, sent = [];
  window.kernel = async (id, message) => {
    sent.push(message.value);
    await new Promise(resolve => setTimeout(resolve, 150));
    return kernel(id, message);
  };
  for (let value = 21; value <= 60; value++) {
    slider.value = value;
    slider.dispatchEvent(new Event("input"));
    await new Promise(resolve => setTimeout(resolve, 10));
  }
  const count = sent.length;
  while (slider.closest("[aria-busy]")) await new Promise(resolve => setTimeout(resolve, 10));
  return {backlog: sent.length - count, last: sent.at(-1)};
}"""


@pytest.mark.sweep
def test_dragging_over_a_slow_link_builds_no_backlog(stage):
    c = Cluster()
    c.show().settle().use("add-deployment").use("selected-expose").use("selected-traffic")
    bench, size = Bench(stage.show(views.load(c), "bench").root), len(c.trace)
    result = bench.find("rps").evaluate(SLOW_DRAG)
    assert result["backlog"] <= 1 and result["last"] == "60"
    assert bench.command == "set_rate 60 web" and len(c.trace) == size
    bench.drag("rps")
    assert "60 requests per second" in repr(c.load)


@pytest.mark.sweep
def test_look_up_uses_a_name_that_was_typed_without_enter(stage):
    view = views.dns(Cluster()).use("look-up")
    bench = Bench(stage.show(view, "bench").root)
    bench.find("name").fill("example.com")
    assert "example.com" in bench.wait().press("Look up").sentence


@pytest.mark.sweep
@pytest.mark.parametrize("keyboard", [False, True])
def test_an_objects_menu_opens_beside_it_and_gives_the_focus_back(stage, keyboard):
    c = Cluster()
    view = c.show().settle().use("add-deployment").settle()
    bench, keys = Bench(stage.show(view, "bench").root, keyboard=keyboard), stage.page.keyboard
    (pod,) = (one for one in c.list("Pod", "default") if one["spec"]["nodeName"] == "node-3")
    name, frame = f"default/{pod['metadata']['name']}", bench.root.bounding_box()
    piece, menu = bench.root.locator(f'g[data-name="{name}"]'), bench.root.get_by_role("dialog")
    assert bench.select("Pod", name).list_menu()[0] == "Why is it on node-3?"
    box, target = menu.bounding_box(), piece.bounding_box()
    assert box["x"] + box["width"] <= target["x"] or box["x"] >= target["x"] + target["width"]
    assert box["x"] + box["width"] < frame["width"] and box["y"] + box["height"] < frame["height"]
    for key in ("ArrowUp", "ArrowRight"):
        keys.press(key)
    assert "Logs" in bench.list_menu()
    keys.press("Escape")
    assert not menu.count() and piece.evaluate("piece => piece === document.activeElement")
    assert "Expose" in bench.select("Pod", name).press("Select its Deployment").list_menu()
    bench.root.locator(".kl-sentence").click(position={"x": 2, "y": 2})
    assert not menu.count()
    # Neither a form nor output moves the rows.
    assert bench.press("Job…").root.bounding_box() == frame
    assert bench.press("Cancel").type("kubectl get pods -A").root.bounding_box() == frame
    keys.press("Escape")
    assert not bench.root.get_by_role("log").is_visible()
    assert bench.use("power-node-1", False).command == "stop_node node-1"


@pytest.mark.sweep
def test_the_command_line_shows_that_a_command_has_run(stage):
    view = Cluster().show().settle().use("add-deployment").use("selected-expose").settle()
    bench = Bench(stage.show(view, "bench").root)
    note, output = bench.root.locator(".kl-command-note"), bench.root.locator(".kt-output")
    bench.select("Service", "default/web").press("Selector…")
    stage.page.keyboard.type("app=wbe")
    stage.page.keyboard.press("Enter")
    bench.wait().finish()
    assert "wbe" in bench.command and note.inner_text() == "service/web patched"
    bench.type("kubectl get pods").type("touch notes")
    assert output.is_visible() and note.is_visible() and "touch notes" in output.inner_text()
    shown, player = output.bounding_box(), bench.root.locator(".kl-player").bounding_box()
    assert shown["y"] >= player["y"] + player["height"]
    assert "no output" in note.evaluate("note => getComputedStyle(note, '::before').content")


@pytest.mark.sweep
def test_choosing_a_setting_closes_the_menu_that_would_cover_apply(stage):
    view = Cluster().show().settle().use("add-deployment").settle()
    bench = Bench(stage.show(view, "bench").root).tab("Scheduler")
    plugin = bench.use("strategy", "MostAllocated").root.locator(".kl-more [data-input=plugin]")
    bench.use("plugin", "TaintToleration")
    assert not plugin.is_visible()
    assert "MostAllocated" in bench.press("Apply").command


@pytest.mark.sweep
def test_on_a_phone_a_preview_brings_apply_into_sight(stage):
    view = Cluster(nodes=5).show().settle().use("add-deployment").settle()
    bench = Bench(stage.show(view, "phone").root).tab("Scheduler")
    bench.use("selector")
    picture = bench.root.locator(".kl-drawing")
    assert picture.evaluate("picture => picture.scrollTop") > 0
    frame, apply = picture.bounding_box(), picture.locator("[data-input=apply]").bounding_box()
    assert frame["y"] < apply["y"] < frame["y"] + frame["height"] - apply["height"]
