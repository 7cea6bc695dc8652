"""Every tab of the workbench fits a cell, with few controls and no small text."""

from __future__ import annotations

from dataclasses import replace

import pytest

from kubelab import Cluster, views
from kubelab.views.core.drawing.picture import HEIGHT, MIN_FONT_SIZE, Picture, draw_text
from tests.views.browser.notebook import write
from tests.views.browser.stage import Stage, find_layout_problems
from tests.views.stories import build_cluster

pytestmark = [pytest.mark.browser, pytest.mark.slow]

TABS = ("map", "scheduler", "etcd", "dns", "node")
MAX_HEIGHT, MAX_CONTROLS = 590, 20
MAX_MENU_ENTRIES = 14
MENU_ENTRIES = ".kl-own > .kl-entries > *, .kl-menu > :is(details, button)"
SHOP = ("frontend", "cart", "checkout", "product-catalog", "recommendations", "payment", "email")
SHOP += ("shipping", "currency", "ads", "redis-cart", "load-generator")
END = "Skip to the end of the story"

CONTROLS = """root => [...root.querySelectorAll("button, summary, select, input, textarea, a")]
  .filter(one => one.checkVisibility({visibilityProperty: true}) && !one.closest(".kl-track"))
  .map(one => one.ariaLabel || one.textContent)"""
SMALL_TEXT = """(root, least) => [...root.querySelectorAll("*:not(svg, g, text, tspan, title)")]
  .filter(one => one.checkVisibility() && parseFloat(getComputedStyle(one).fontSize) < least)
  .filter(one => one.value || [...one.childNodes].some(node => node.data?.trim()))
  .map(one => one.outerHTML.slice(0, 80))"""
IN_SIGHT = """root => {
  const [view, pane] = [root, root.closest(".jp-WindowedPanel-outer")]
    .map(one => one.getBoundingClientRect());
  return view.top >= pane.top - 1 && view.bottom <= pane.bottom + 1;
}"""


def build(nodes, apps, replicas):
    c = Cluster(nodes=nodes)
    for app in apps:
        c.kubectl(f"create deployment {app} --image=nginx --replicas={replicas}")
        c.kubectl(f"expose deployment {app} --port=80")
    c.settle()
    c.run(1)
    c.kubectl(f"scale deployment {apps[0]} --replicas={replicas + 1}")
    return c


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("nodes", "apps", "replicas"),
    [(3, ("web",), 3), (6, SHOP, 2), (53, ("web", "api"), 30)],
)
def test_every_tab_fits_with_few_controls_and_no_small_text(stage, nodes, apps, replicas):
    stage.show(views.dashboard(build(nodes, apps, replicas)), "bench")
    problems = []
    for tab in TABS:
        stage.root.locator(f"[data-tab={tab}]").click()
        stage.wait()
        for button in ("Step", END):
            stage.press(button)
            faults = find_layout_problems(stage.root, MAX_HEIGHT)
            faults += stage.root.evaluate(SMALL_TEXT, MIN_FONT_SIZE)
            if len(controls := stage.root.evaluate(CONTROLS)) > MAX_CONTROLS:
                faults.append(f"{len(controls)} controls: {controls}")
            if (height := stage.root.locator(".kl-drawing").bounding_box()["height"]) != HEIGHT:
                faults.append(f"the picture is {height} px high")
            problems += [f"{tab}, after {button}: {fault}" for fault in faults]
        if len(entries := stage.root.locator(MENU_ENTRIES).all()) > MAX_MENU_ENTRIES:
            problems.append(f"{tab}: {len(entries)} entries in the menu")
    assert problems == []


def test_a_wide_window_enlarges_the_picture_and_the_headline_but_not_the_buttons(stage):
    view, heights = views.architecture(build_cluster()), []
    for screen in ("cell", "wide"):
        parts = stage.show(view, screen).root.locator(".kl-headline, .kl-drawing, .kl-main")
        heights.append(parts.evaluate_all("parts => parts.map(part => part.offsetHeight)"))
        assert stage.layout_problems() == []
    headline, picture, button = (large / small for small, large in zip(*heights, strict=True))
    assert min(headline, picture) > 1.3 and button == 1


@pytest.mark.parametrize("motion", [True, False])
def test_pieces_travel_and_fade_unless_motion_is_reduced(browser, motion):
    pieces = {"moves": 0, "leaves": 100}

    def draw(data, width):
        picture = Picture(HEIGHT, width=width)
        for key, x in pieces.items():
            picture.add(key, x, 20, draw_text(0, 0, key), glides=True)
        return picture

    view = views.owners(build_cluster())
    view.kind = replace(view.kind, draw=draw)
    spy = """() => { window.seen = []; const {animate} = Element.prototype;
      Element.prototype.animate = function (frames, timing) {
        seen.push(`${this.textContent} ${Object.values(frames)}`);
        return animate.call(this, frames, timing); }; }"""
    with Stage(browser=browser, motion=motion) as stage:
        stage.show(view).page.evaluate(spy)
        pieces = {"moves": 300, "comes": 100}
        stage.press("Back")
        animations = [
            "leaves 1,0",
            "comes 0,1",
            "moves translate(0px, 20px),translate(300px, 20px)",
        ]
        assert sorted(stage.page.evaluate("seen")) == sorted(animations * motion)
        assert stage.root.locator(".kl-drawing text").all_text_contents() == ["moves", "comes"]


@pytest.mark.sweep
def test_shift_enter_brings_a_view_into_sight_and_run_all_does_not(lab):
    filler = "print('line\\n' * 25)"
    cell = "from kubelab import Cluster\nc = Cluster()\nc.kubectl('run a --image=nginx')\nc.show()"
    write(lab.folder / "sight.ipynb", "1" + "\n" * 12 + "2", cell, filler, filler)
    page = lab.open("sight.ipynb", run=False)
    page.set_viewport_size({"width": 1280, "height": 720})
    page.locator(".jp-Cell .cm-content").nth(1).click()
    page.keyboard.press("Shift+Enter")
    view = page.locator(".kl")
    view.wait_for()
    lab.idle(page)
    # Let JupyterLab finish its own scrolling, which could hide the view again.
    page.wait_for_timeout(1500)
    page.wait_for_function(IN_SIGHT, arg=view.element_handle())
    page.evaluate(
        "() => { window.scrolled = []; const {scrollIntoView} = Element.prototype;"
        "Element.prototype.scrollIntoView = function (how) {"
        "scrolled.push(this.matches('.kl')); scrollIntoView.call(this, how); }; }"
    )
    lab.run_all(page)
    page.wait_for_timeout(300)
    assert not any(page.evaluate("scrolled"))
