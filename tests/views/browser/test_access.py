"""Accessibility of the views: axe checks, forced colors, narrow pages and projector mode."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import learn
from kubelab.views.core.drawing.picture import MIN_FONT_SIZE
from tests.views.browser.notebook import Notebook

pytestmark = [pytest.mark.browser, pytest.mark.slow]

SHOP = """
c = Cluster(nodes=3, seed=0)
c.settle()
c.apply([deployment("web"), service("web"), client()])
c.settle()
name = c.list("Pod", "default", "app=web")[0]["metadata"]["name"]
"""
VIEWS = {
    "api_server": "views.api_server(c)",
    "architecture": "views.architecture(c)",
    "cluster": "views.cluster(c)",
    "scheduler": "views.scheduler(c, name, play=True)",
    "etcd": "views.etcd(c)",
    "raft": "views.raft(c)",
    "controllers": "views.controllers(c)",
    "dns": 'views.dns(c, "web")',
    "traffic": 'views.traffic(c, "client", "http://web/")',
    "kubelet": "views.kubelet(c, name)",
    "timeline": "views.timeline(c)",
    "owners": "views.owners(c)",
    "dashboard": "c.show()",
}
AXE = """async rules => {
  // Of what is right nobody reads where it stands.
  const brief = {resultTypes: ['violations'], selectors: false};
  const only = {runOnly: {type: 'tag', values: rules}, ...brief};
  const found = await axe.run(document.querySelectorAll('.kl'), only);
  const wrong = found.violations.map(v => v.id + ': ' + v.help + ' ' + v.nodes.slice(0, 3)
    .map(n => n.html.slice(0, 160) + ' ' + (n.any[0]?.message ?? '')).join(' | '));
  return {wrong, passed: found.passes.length};
}"""
RULES = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"]


def axe() -> str:
    """Return the source of axe-core."""
    package: Any = pytest.importorskip("axe_playwright_python", reason="no axe")
    from pathlib import Path

    return (Path(package.__file__).parent / "axe.min.js").read_text("utf-8")


@pytest.mark.sweep
def test_axe_finds_nothing(notebook: Notebook) -> None:
    """Check every view in both themes, with its Why? panel and its tables open."""
    page = notebook.page
    page.evaluate(axe())
    notebook.cell(SHOP)
    wrong: dict[str, list[str]] = {}
    themes = ["light", "dark"]
    for kind, source in VIEWS.items():
        view = notebook.play(source)
        notebook.press(view, "Back")
        for tool in ("Why? Show the causes", "Show as a table"):
            notebook.press(view, tool)
        notebook.lab.menu(view)
        if kind == "cluster":
            notebook.click(view, kind="Pod")
        for theme in themes:
            if theme != themes[0]:
                notebook.theme(theme)
            found = page.evaluate(AXE, RULES)
            assert found["passed"] > 10
            if found["wrong"]:
                wrong[f"{kind}, {theme}"] = found["wrong"]
        notebook.clear()
        # Start the next view in the current theme, which saves a switch.
        themes.reverse()
    notebook.theme("light")
    assert wrong == {}


@pytest.mark.sweep
def test_axe_finds_nothing_in_a_question(notebook: Notebook) -> None:
    notebook.page.evaluate(axe())
    notebook.cell('from kubelab.learn import predict\npredict("07.a")')
    notebook.page.wait_for_selector(".klq fieldset")
    for theme in ("dark", "light"):
        notebook.theme(theme)
        found = notebook.page.evaluate(AXE.replace("'.kl'", "'.klq'"), RULES)
        assert found["passed"] > 5 and not found["wrong"]


def test_without_own_colours_shapes_and_words_are_left(notebook: Notebook) -> None:
    """In forced-colors mode, buttons keep their borders and text remains visible."""
    page = notebook.page
    view = notebook.play(SHOP + "views.cluster(c)")
    page.emulate_media(forced_colors="active")
    try:
        edge = view.locator("button.kl-main").evaluate("b => getComputedStyle(b).borderTopWidth")
        assert float(edge.removesuffix("px")) >= 1
        drawing = view.locator(".kl-drawing svg")
        shown = drawing.locator("text[fill='var(--kl-ink)']").first.evaluate(
            "t => getComputedStyle(t).fill"
        )
        ground = drawing.evaluate("s => getComputedStyle(s).backgroundColor")
        assert shown != ground
    finally:
        page.emulate_media(forced_colors="none")


def test_it_flows_into_one_column(notebook: Notebook) -> None:
    """On a narrow page, the drawing fits the width and the details panel moves below it."""
    page = notebook.page
    view = notebook.play(SHOP + "views.cluster(c)")
    notebook.thing(view, kind="Node", name="node-1").locator("text").first.click()
    notebook.lab.idle(page)
    notebook.press(view, "Details and YAML")
    view.evaluate("root => { root.parentElement.style.width = '320px'; }")
    view.locator(".kl-drawing > svg[viewBox^='0 0 340 ']").wait_for()
    drawing = view.locator(".kl-drawing").bounding_box()
    side = view.locator(".kl-side").bounding_box()
    assert drawing is not None
    assert side is not None
    assert side["y"] >= drawing["y"] + drawing["height"] - 1
    assert drawing["width"] <= 320


def test_every_target_is_large_enough(notebook: Notebook) -> None:
    """Buttons, dropdowns and fields are at least 24 pixels high and wide."""
    view = notebook.play(SHOP + "c.show()")
    notebook.lab.menu(view)
    small = view.evaluate(
        """root => [...root.querySelectorAll('button, select, input')]
             .filter(b => b.offsetParent && (b.offsetHeight < 24 || b.offsetWidth < 24))
             .map(b => b.outerHTML.slice(0, 80))"""
    )
    assert small == []


def test_a_projector_has_large_words(notebook: Notebook) -> None:
    """Projector mode enlarges the view and shows the seed.

    The drawing is scaled by 1.4, the narration is at least 24 pixels, and the track and the
    tables are at least 18.
    """
    view = notebook.play(
        "c = Cluster(nodes=3, seed=7, dns=False)\nc.settle()\nviews.cluster(c, projector=True)"
    )
    assert view.evaluate("root => Number(root.style.getPropertyValue('--zoom'))") > 1.1
    notebook.press(view, "Full screen")
    notebook.page.wait_for_selector(".kl[data-projector]:fullscreen")
    notebook.lab.idle(notebook.page)
    sizes = view.evaluate(
        """root => [...root.querySelectorAll('.kl-drawing text')].map(t => {
             const drawn = t.ownerSVGElement, box = drawn.getBoundingClientRect();
             const scale = box.width / drawn.viewBox.baseVal.width;
             return parseFloat(t.getAttribute('font-size')) * scale; })"""
    )
    assert min(sizes) >= MIN_FONT_SIZE * 1.4 - 0.1
    notebook.thing(view, kind="Node", name="node-1").locator("text").first.click()
    notebook.lab.idle(notebook.page)
    notebook.press(view, "Show as a table")
    small = view.evaluate(
        """root => [...root.querySelectorAll(':is(.kl-headline, .kl-track, .kl-tables) *')]
             .filter(e => e.offsetParent)
             .filter(e => [...e.childNodes].some(n => n.nodeType === 3 && n.data.trim()))
             .filter(e => parseFloat(getComputedStyle(e).fontSize) < 17.9)
             .map(e => e.outerHTML.slice(0, 80))"""
    )
    assert small == []
    said = view.locator(".kl-what").evaluate("s => parseFloat(getComputedStyle(s).fontSize)")
    assert said >= 24
    assert "seed 7" in view.locator(".kl-place").inner_text()


def test_a_screen_reader_gets_the_question_with_its_options_and_a_headline_once(stage):
    root = stage.show(learn.what_if("tour/deploy", tabs=False)).root
    question = root.locator(".kl-because").inner_text()
    assert question.endswith("?")
    assert root.get_by_role("group", name=question).locator(".kl-option").count() > 1
    stage.press("Skip")
    headline = root.locator(".kl-what").element_handle()
    for key, is_kept in (("t", True), ("w", True), ("n", False)):
        root.press(key)
        stage.wait()
        assert headline.evaluate("node => node.isConnected") == is_kept, key
