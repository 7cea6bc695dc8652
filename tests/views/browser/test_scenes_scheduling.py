"""Browser tests for the scheduler view: filtering, changing weights and predictions."""

from __future__ import annotations

import re
from typing import Any

import pytest

from tests.support.tiers import mark_others
from tests.views.browser.bench import Bench
from tests.views.browser.notebook import Notebook

pytestmark = [pytest.mark.browser, pytest.mark.slow]

FULL = """
c = Cluster(nodes=3, seed=0, dns=False)
c.settle()
c.apply([pod(f"old-{n}", "2", nodeSelector={"kubernetes.io/hostname": f"node-{n}"})
         for n in (1, 2, 3)])
c.settle()
c.apply(pod("big", "3"))
"""


@pytest.mark.sweep
def test_a_filter_drops_the_nodes_with_their_numbers(notebook: Notebook) -> None:
    """A pod requests 3 CPUs, but each node has only 2 free.

    NodeResourcesFit rejects every node, and the view ends with the scheduler's own message.
    """
    view = notebook.play(FULL + 'views.scheduler(c, "big", by="message")')
    for _ in range(8):
        notebook.press(view, "Step")
        failed = notebook.thing(view, kind="Node", state="failed").count()
        if failed:
            break
    assert failed == 3
    assert "rules out 3 nodes with the NodeResourcesFit" in notebook.said(view)
    assert notebook.drawn(view).count("has 2 of 4 CPU requested, no room for 3") >= 3
    for _ in range(4):
        if notebook.thing(view, kind="answer").count():
            break
        notebook.press(view, "Step")
    message = notebook.python('c.scheduler.explain("big").message')
    assert message.startswith("0/3 nodes are available: 3 Insufficient cpu.")
    rows = notebook.thing(view, kind="answer").locator("text").all_text_contents()
    assert " ".join(rows) == "FailedScheduling: 0/3 nodes are available: 3 Insufficient cpu."
    assert "undefined" not in notebook.thing(view, kind="answer").get_attribute("aria-label")


def test_a_pending_pod_is_explained_from_needs_attention(notebook: Notebook) -> None:
    view = notebook.play(FULL + "c.settle()\nc.show()")
    Bench(view).use("problems")
    notebook.lab.idle(notebook.page)
    Bench(view).use("problem-0")
    notebook.lab.idle(notebook.page)
    words = notebook.drawn(view)
    assert "Smallest change" in words
    assert words.count("has 2 of 4 CPU requested, no room for 3") == 3


AFFINE = """
c = Cluster(nodes=3, seed=0, dns=False)
c.settle()
c.kubectl("taint nodes node-3 slow=yes:PreferNoSchedule")
c.settle()
preferred = {"key": "kubernetes.io/hostname", "operator": "In", "values": ["node-3"]}
soft = [{"weight": 1, "preference": {"matchExpressions": [preferred]}}]
c.apply(pod("pick", "1", affinity={
    "nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": soft}}))
"""


@pytest.mark.sweep
def test_a_weight_moved_on_a_fork_moves_the_winner(notebook: Notebook) -> None:
    """Changing a weight previews a different winner in place, and keeps the original decision.

    The scores in the drawing match the scheduler's totals.
    """
    view = notebook.play(AFFINE + 'views.scheduler(c, "pick", by="decision").step()')
    before = notebook.thing(view, kind="Node", state="ready").get_attribute("data-name")
    assert before != "node-3"
    Bench(view).select("score", before).use("selected-plugin", "NodeAffinity")
    Bench(view).drag("selected-weight", 20)
    winner = notebook.thing(view, kind="Node", state="ready")
    assert winner.get_attribute("data-name") == "node-3"
    assert notebook.python('c.scheduler.explain("pick").node') == before
    totals = notebook.python(
        'c.scheduler.what_if("pick", weights={"NodeAffinity": 20}).after.to_dict()["totals"]'
    )
    drawn = notebook.thing(view, kind="score").evaluate_all(
        "all => all.map(g => [...g.querySelectorAll('text')].at(-1).textContent)"
    )
    # The drawing leaves out the points that all nodes get.
    real = sorted(map(int, re.findall(r": (\d+)", totals)))
    pairs = zip(real, sorted(map(int, drawn)), strict=True)
    assert len({total - number for total, number in pairs}) == 1
    assert len(drawn) == 3
    Bench(view).use("reset")
    assert winner.get_attribute("data-name") == before


@pytest.mark.parametrize("seed", mark_others([0, 3], "sweep", keep=1))
def test_a_guess_is_judged_by_this_cluster(notebook: Notebook, seed: int) -> None:
    """The prediction is compared with the node that the scheduler picks for this seed."""
    source = f"""
c = Cluster(nodes=3, seed={seed}, dns=False)
c.settle()
c.apply(pod("any"))
views.scheduler(c, "any", by="decision", play=True)
"""
    view = notebook.play(source)
    notebook.press(view, "Step")
    assert "Predict what happens next" in view.locator(".kl-alert").inner_text()
    view.get_by_label("node-1", exact=True).check()
    notebook.press(view, "Submit")
    notebook.press(view, "Step")
    verdict = view.locator(".kl-quiz-verdict")
    node = notebook.python('c.scheduler.explain("any").node')
    assert "Your prediction: node-1" in verdict.inner_text()
    assert f"Result: {node}" in verdict.inner_text()
    assert (node == "node-1") == (seed == 3)
    assert verdict.get_attribute("data-right") == str(seed == 3).lower()


@pytest.mark.sweep
def test_the_sweep_descends_to_a_run(notebook: Notebook) -> None:
    """The sweep shows one outcome for each weight, and clicking an outcome opens it as a fork."""
    view = notebook.play(AFFINE + 'views.scheduler(c, "pick", by="decision").step()')
    notebook.choose(view, "Weight of", "NodeAffinity")
    notebook.choose(view, "Step size", "sweep")
    view.locator(".kl-more > summary").click()
    panels: Any = notebook.thing(view, kind="outcome")
    assert panels.count() >= 6
    assert "goes to node-3" in notebook.drawn(view)
    notebook.click(view, kind="outcome", name="50")
    notebook.page.wait_for_selector(".kl[data-mode=fork]")
    other = notebook.page.locator(".kl[data-mode=fork]")
    assert notebook.thing(other, kind="Node", name="node-3", state="ready").count() == 1
