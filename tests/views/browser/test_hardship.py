"""Views under difficult conditions.

The tests cover markup in objects, a dead kernel, deleted objects, an empty cluster, two browsers
and a cell that is run many times.
"""

from __future__ import annotations

import json
from typing import Any

import pytest

from tests.views.browser.lab import IDLE, READY, START_SECONDS
from tests.views.browser.notebook import ADD, SETUP, Notebook

pytestmark = [pytest.mark.browser, pytest.mark.slow]

RELOADS = 5
CLOSE_PANELS = """() => {
  for (const panel of [...jupyterapp.shell.widgets("main")]) if (!panel.context) panel.dispose();
}"""
SMALL = """
c = Cluster(nodes=2, seed=0, dns=False)
c.settle()
c.apply([deployment("web", 2), service("web")])
c.settle()
"""


def test_markup_shows_as_text(notebook: Notebook) -> None:
    source = (
        SMALL
        + """
evil = pod("evil", labels={"app": "x"})
image = "<img src=x onerror='window.bad=1'>"
evil["metadata"]["annotations"] = {"note": image + "<script>bad=1</script>"}
evil["spec"]["containers"][0]["args"] = ["<b>bold</b>", "</details><h1>big</h1>"]
c.apply(evil)
c.settle()
views.cluster(c)
"""
    )
    view = notebook.play(source)
    notebook.click(view, kind="Pod", name="default/evil")
    notebook.press(view, "Details and YAML")
    view.locator(".kl-yaml-line").first.wait_for()
    words = view.locator(".kl-yaml").inner_text()
    assert "<script>bad=1</script>" in words
    assert view.locator(".kl-side img, .kl-side h1, .kl-side b, script").count() == 0
    etcd = notebook.play('views.etcd(c, "/registry/pods/default/evil")')
    assert etcd.locator("img, h1, script").count() == 0
    assert notebook.page.evaluate("() => window.bad === undefined")


@pytest.mark.sweep
def test_an_object_that_was_deleted_says_so(notebook: Notebook) -> None:
    """The details panel says that the pod no longer exists, and Back shows it again."""
    source = 'c.apply(pod("gone"))\nc.settle()\nviews.cluster(c, by="decision")'
    view = notebook.play(SMALL + source)
    notebook.click(view, kind="Pod", name="default/gone")
    notebook.press(view, "Details and YAML")
    notebook.cell('c.delete("Pod", "gone")\nc.run(60)')
    assert "not at this point in time" in view.locator(".kl-side").inner_text()
    notebook.press(view, "Back", 2)
    assert "phase" in view.locator(".kl-side").inner_text()


@pytest.mark.sweep
def test_an_empty_cluster_says_what_to_do(notebook: Notebook) -> None:
    for kind in ("cluster", "scheduler", "etcd", "controllers", "owners", "timeline"):
        view = notebook.play(f"c = Cluster(nodes=1, dns=False)\nviews.{kind}(c)")
        said = notebook.drawn(view) + notebook.said(view)
        assert "press step" in said.lower(), kind
        notebook.press(view, "Step")
        assert int(view.get_attribute("data-event")) > 0, kind


# anywidget imports each module from a blob, and waits two seconds for it.
DELAY_MODULES = """() => {
  const create = URL.createObjectURL;
  const delay = "await new Promise((resolve) => setTimeout(resolve, 2100));";
  URL.createObjectURL = (blob) => create(new Blob([delay, blob], { type: blob.type }));
  window.stopDelaying = () => { URL.createObjectURL = create; };
}"""


@pytest.mark.sweep
def test_widgets_that_load_slowly_still_hear_the_kernel(notebook: Notebook) -> None:
    from playwright.sync_api import expect

    page, timeout = notebook.page, 30_000
    page.evaluate(DELAY_MODULES)
    try:
        page.evaluate(ADD, "from kubelab.learn import challenge\nchallenge('scheduler/gpu')")
        page.locator(".kl[data-event]").wait_for(timeout=timeout)
        page.locator("[data-do=hint]").click(timeout=timeout)
    finally:
        page.evaluate("() => stopDelaying()")
    expect(page.locator(".kl-task-side")).to_contain_text("Hint 1/", timeout=timeout)
    page.locator(".kl:not([aria-busy])").wait_for()
    assert "not answered" not in page.locator(".kl").inner_text()
    # Jupyter logs each message that anywidget has dropped.
    trouble = notebook.lab.trouble
    trouble[:] = [text for text in trouble if "Failed to initialize model" not in text]


LEFT = """__import__('json').dumps({
  "widgets": sum(isinstance(w, __import__("anywidget").AnyWidget) for w in
                 __import__("ipywidgets").widgets.widget._instances.values()),
  "comms": len(__import__("comm").get_comm_manager().comms),
  "views": sum(len(list(d.iter_views())) for d in __import__(
      "kubelab.views.core.desk", fromlist=["x"]).list_desks()),
})"""


def left_behind(notebook: Notebook) -> dict[str, int]:
    """Count the kernel's widgets, comms and views, and the page's listeners and heap size."""
    notebook.python("__import__('gc').collect()")
    page = notebook.page
    tool = page.context.new_cdp_session(page)
    tool.send("Performance.enable")
    for _ in range(3):
        tool.send("HeapProfiler.collectGarbage")
    found = {
        row["name"]: int(row["value"]) for row in tool.send("Performance.getMetrics")["metrics"]
    }
    tool.detach()
    counts: dict[str, int] = json.loads(notebook.python(LEFT))
    return counts | {"listeners": found["JSEventListeners"], "heap": found["JSHeapUsedSize"]}


@pytest.mark.sweep
def test_a_cell_run_twenty_times_leaves_nothing_behind(notebook: Notebook) -> None:
    """Rerunning a cell does not leak views, widgets, comms, listeners or memory."""
    notebook.cell(SMALL)
    cell = notebook.cell("views.cluster(c)")
    # JupyterLab adds about 150 listeners of its own, once, when any cell is first run again.
    for _ in range(20):
        notebook.page.evaluate("() => jupyterapp.commands.execute('notebook:run-cell')")
    notebook.lab.idle(notebook.page)
    # A browser sometimes keeps an element of a closed view. Make it do so every time.
    cell.locator(".kl-bar").evaluate("bar => { window.keptToolbar = bar; }")
    before = left_behind(notebook)
    assert before["widgets"]
    for _ in range(20):
        notebook.page.evaluate("() => jupyterapp.commands.execute('notebook:run-cell')")
    notebook.lab.idle(notebook.page)
    after = left_behind(notebook)
    for _ in range(20):
        if after["listeners"] <= before["listeners"] + 20:
            break
        # JupyterLab releases the toolbar of a replaced output only after a delay.
        notebook.page.wait_for_timeout(500)
        after = left_behind(notebook)
    assert cell.locator(".kl").count() == 1
    for name in ("widgets", "comms", "views"):
        assert after[name] == before[name], name
    assert after["listeners"] <= before["listeners"] + 20
    assert after["heap"] <= before["heap"] + 3_000_000


@pytest.mark.sweep
def test_a_panel_beside_the_notebook(notebook: Notebook) -> None:
    """A docked view opens in its own panel and stays in sync with the view in the notebook."""
    pytest.importorskip("sidecar", reason="no sidecar: pip install sidecar")
    view = notebook.play(SMALL + "views.cluster(c)")
    width = view.evaluate("root => root.offsetWidth")
    notebook.press(view, "Dock beside the notebook")
    docked = notebook.page.locator(".kl").nth(1)
    docked.wait_for()
    notebook.press(view, "Back", 2)
    assert docked.get_attribute("data-event") == view.get_attribute("data-event")
    assert docked.locator("xpath=ancestor::*[contains(@class, 'jp-Notebook')]").count() == 0
    # An open panel would leave the following tests only half of the notebook's width.
    notebook.cell(
        "from kubelab.views.core.desk import get_desk\nget_desk(c).docked.pop().live.close()"
    )
    notebook.page.evaluate(CLOSE_PANELS)
    docked.wait_for(state="detached")
    notebook.page.wait_for_function(
        f"root => root.offsetWidth >= {width}", arg=view.element_handle()
    )


def restored(page: Any, count: int) -> None:
    """Wait until the page has restored `count` views.

    JupyterLab waits only two seconds for a widget's model. If the page is still restoring models by
    then, it wrongly reports "model not found". In that case, reload the page and try again.
    """
    missed = "document.body.textContent.includes('Error displaying widget: model not found')"
    shown = f"document.querySelectorAll('.kl[data-event]').length === {count}"
    for _ in range(RELOADS):
        page.wait_for_function(f"() => {shown} || {missed}", timeout=1000 * START_SECONDS)
        if page.evaluate(shown):
            return
        page.reload()
    pytest.fail("the widgets of the notebook are not found")


@pytest.mark.sweep
def test_two_browsers_see_one_cluster(notebook: Notebook) -> None:
    """A step in either browser updates every view in the other."""
    # A page restores all of its kernel's widgets, including those from earlier tests.
    notebook.cell("__import__('ipywidgets').Widget.close_all()")
    store = notebook.play(SMALL + "views.etcd(c)")
    whole = notebook.play("views.cluster(c, by='decision')")
    notebook.page.evaluate("() => jupyterapp.commands.execute('docmanager:save')")
    lab = notebook.lab
    context = lab.context.browser.new_context(viewport={"width": 1280, "height": 900})
    try:
        other: Any = context.new_page()
        twins = [other.locator(f".kl[data-view={kind}]") for kind in ("etcd", "cluster")]
        other.goto(f"{lab.url}/lab/tree/scenes.ipynb?reset&token={lab.token}")
        other.wait_for_function(READY, timeout=1000 * START_SECONDS)
        restored(other, len(twins))
        notebook.press(whole, "Back", 2)
        event = whole.get_attribute("data-event")
        same = (
            "event => [...document.querySelectorAll('.kl')].every(v => v.dataset.event === event)"
        )
        other.wait_for_function(same, arg=event)
        twins[0].get_by_role("button", name="Back", exact=True).click()
        notebook.page.wait_for_function(f"event => !({same})(event)", arg=event)
        lab.idle(notebook.page)
        event = twins[0].get_attribute("data-event")
        assert store.get_attribute("data-event") == whole.get_attribute("data-event") == event
        drawn = "svg => svg.innerHTML.replace(/ tabindex=\"-?\\d\"/g, '')"
        for mine, twin in zip((store, whole), twins, strict=True):
            assert mine.locator("svg").evaluate(drawn) == twin.locator("svg").evaluate(drawn)
    finally:
        context.close()


@pytest.mark.sweep
def test_a_kernel_that_is_gone_is_said(notebook: Notebook) -> None:
    """After the kernel dies, clicking in the view tells the user to run the cell again."""
    view = notebook.play(SMALL + "views.cluster(c)")
    notebook.page.evaluate("""async () => {
      const context = jupyterapp.shell.currentWidget.context.sessionContext;
      await context.session.kernel.requestExecute({code: 'import os; os._exit(1)'}).done
        .catch(() => {});
    }""")
    dialog = notebook.page.locator(".jp-Dialog button")
    dialog.last.wait_for()
    dialog.last.click()
    assert "run the cell again" in view.locator(".kl-alert").inner_text()
    view.get_by_role("button", name="Back", exact=True).first.click()
    notice = view.locator(".kl-kernel-notice")
    notice.get_by_text("run the cell again").wait_for(timeout=25_000)
    # The kernel has restarted, so repeat the setup for the following tests.
    notebook.page.wait_for_function(IDLE)
    notebook.clear()
    notebook.cell(SETUP)
