"""The dashboard in JupyterLab: explaining a pending pod and forking from the past."""

from __future__ import annotations

from typing import Any

import pytest

from tests.views.browser.bench import Bench
from tests.views.browser.lab import Lab
from tests.views.browser.notebook import Notebook

pytestmark = [pytest.mark.browser, pytest.mark.slow]

PROBLEM = (
    "pod big is Pending, because no node fits: "
    "3 nodes have no room for the requested 30 CPU (at most 4 allocatable)"
)
SOURCE = """
from tests.views.dashboard_view import test_dashboard
from tests.views.owners_view import test_owners
c = Cluster(nodes=3, seed=0)
c.apply([*test_owners.web(), test_dashboard.pod("big", "30")])
c.settle()
c.show()
"""


@pytest.fixture
def page(notebook: Notebook) -> Any:
    """A page that shows the dashboard of a new cluster."""
    notebook.play(SOURCE)
    return notebook.page


@pytest.mark.sweep
def test_attention_leads_to_the_reasons(lab: Lab, page: Any) -> None:
    """Choosing a pending pod in the list shows what each node lacks."""
    view = page.locator(".kl[data-view=dashboard]")
    Bench(view).press("Needs attention: 1").press(PROBLEM)
    assert "no node fits" in Bench(view).sentence.lower()
    lacks = [words.partition(",")[0] for words in drawn(view) if "no room for 30" in words]
    assert sorted(lacks) == ["has 0 of 4 CPU requested", *["has 0.1 of 4 CPU requested"] * 2]


def drawn(view: Any) -> list[str]:
    """Return the text in a view's drawing."""
    return list(view.locator(".kl-drawing text").all_text_contents())


@pytest.mark.sweep
def test_a_tab_shows_its_part_of_what_is_selected(lab: Lab, page: Any) -> None:
    view = page.locator(".kl[data-view=dashboard]")
    tabs = view.locator(".kl-tabs > button")
    assert tabs.all_text_contents() == ["Map", "Scheduler", "etcd", "DNS", "Node"]
    Bench(view).press("Needs attention: 1").press(PROBLEM)
    shown = {
        "scheduler": "no room for 30",
        "etcd": "big",
        "map": "API server",
        "why": "no room for 30",
    }
    for name, words in shown.items():
        Bench(view).use("why" if name == "why" else f"tab-{name}")
        assert words in " ".join(drawn(view))
        assert (name == "map") == bool(view.locator("g[data-key='kube-proxy/node-1']").count())
        assert "Pod big" in view.locator(".kl-side h4").first.inner_text()


@pytest.mark.sweep
def test_a_what_if_appears_in_place_and_marks_what_differs(lab: Lab, page: Any) -> None:
    """Stopping a node in a fork marks that node as different and leaves the original unchanged."""
    view = page.locator(".kl[data-view=dashboard]").first
    lab.press(page, view, "Back", 2)
    before = view.get_attribute("data-event")
    stops = view.get_attribute("data-stops")
    lab.press(page, view, "Fork the cluster from here")
    page.wait_for_selector(".kl[data-mode=fork]")
    other = page.locator(".kl[data-mode=fork]")
    other.locator("g[data-kind=Node][data-name=node-1] text").first.click()
    lab.idle(page)
    other.get_by_role("button", name="Cut its power", exact=True).click()
    lab.idle(page)
    for _ in range(6):
        lab.press(page, other, "Run for 10 s")
    differing = other.locator("g[data-differs=true][data-key^='node/']")
    assert differing.evaluate_all("all => all.map(g => g.dataset.name)") == ["node-1"]
    lab.press(page, view, "Leave the fork")
    assert view.get_attribute("data-mode") == "past"
    assert view.get_attribute("data-event") == before
    assert view.get_attribute("data-stops") == stops
