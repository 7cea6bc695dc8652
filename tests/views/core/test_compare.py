"""Comparing two points in time across all views, and two revisions in the etcd view."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster, views
from kubelab.views.core.controls.control import iter_controls
from kubelab.views.core.frames.words import Table, mark_changed_cells
from kubelab.views.core.widgets.widget import LiveView
from tests.views.browser.cast import deployment, service
from tests.views.core.widgets.test_stage import Page
from tests.views.stand_in import story


@pytest.fixture(scope="module")
def built() -> Any:
    """A settled Deployment in which one pod has been deleted and replaced."""
    cluster = Cluster(nodes=2, dns=False)
    cluster.settle()
    cluster.apply([deployment("web", 2), service("web")])
    cluster.settle()
    cluster.before = len(cluster.trace)
    cluster.delete("Pod", cluster.list("Pod", "default")[0]["metadata"]["name"])
    cluster.settle()
    return cluster


def test_all_views_mark_what_differs_from_a_moment(built: Any) -> None:
    """A comparison started in one view applies to the others until it is cleared.

    The cluster view marks the new pod and names the deleted one, and the etcd view lists both keys.
    """
    cluster = built.fork()
    whole, store = views.cluster(cluster), views.etcd(cluster, "/registry/pods/")
    size = len(cluster.trace)
    store.compare(built.before)
    new, old = (
        {p["metadata"]["name"] for p in moment.list("Pod", "default")}
        for moment in (cluster.moment(), cluster.at(event=built.before))
    )
    (fresh,), (lost,) = new - old, old - new
    head = whole.state()["head"]
    assert f"pod/default/{fresh}" in head["differs"]
    assert lost in head["since"]
    rows = {row["key"].rpartition("/")[2]: row["what"] for row in store.frame["since"]["rows"]}
    assert (rows[fresh], rows[lost]) == ("created", "deleted")
    assert store.frame["since"]["from"] < store.frame["since"]["to"]
    store.compare()
    assert "since" not in whole.state()["head"]
    assert store.frame["since"] is None
    assert len(cluster.trace) == size


@pytest.mark.slow
def test_a_revision_is_chosen_to_compare_with(built: Any) -> None:
    """The etcd view's dropdown starts and clears a comparison."""
    view = views.etcd(built.fork())
    revision = str(view.frame["ribbon"][0]["revision"])
    view.use("since", revision)
    controls = iter_controls(view.kind.controls(view, view.frame))
    chosen = next(one for form in controls for one in form.list_fields() if one.name == "since")
    assert chosen.value == revision
    assert view.frame["since"]["rows"]
    assert view.use("since", "nothing").frame["since"] is None


def test_a_stretch_of_the_timeline_shows_its_start_and_end(built: Any) -> None:
    """Dragging across events moves all views to the last one and highlights what changed."""
    cluster = built.fork()
    page = Page()
    line, whole = views.timeline(cluster), views.cluster(cluster)
    line.live = LiveView(line, page)
    marks = [piece for piece in line.picture().pieces if piece.kind == "event"]
    first, last = marks[len(marks) // 3], marks[-2]
    page.press("stroke", line=[last.x + 1, 60, first.x - 1, 60])
    assert whole.cursor.event == line.cursor.event == max(p.event for p in marks if p.x <= last.x)
    assert whole.desk.since == min(p.event for p in marks if p.x >= first.x) - 1
    assert "Since t+" in whole.state()["head"]["since"]
    assert (
        "no events between" in page.press("stroke", line=[2, 5, 4, 90])["update"]["head"]["alert"]
    )


def test_changed_cells_are_marked_in_words() -> None:
    """An existing row marks its changed cells, and a new row marks its first cell."""
    before = Table("Pods", ("pod", "node"), (("a", ""), ("b", "node-1")))
    after = Table("Pods", ("pod", "node"), (("a", "node-2"), ("b", "node-1"), ("c", "")))
    (marked,) = mark_changed_cells((before,), (after,))
    assert marked.to_json()["rows"] == [
        ["a", "node-2 (changed)"],
        ["b", "node-1"],
        ["c (changed)", ""],
    ]


def test_what_is_long_is_sent_only_while_it_is_open() -> None:
    """Tables, causes and skipped events are sent only while their panel is open."""
    page, view = Page(), views.etcd(story())
    view.live = LiveView(view, page)
    for _ in range(7):
        head = page.press("step")["update"]["head"]
    assert head["tables"] == [] and "passed" not in head and head["between"] > 0
    head = page.press("open", name="passed", open=True)["update"]["head"]
    assert len(head["passed"]) == head["between"]
    head = page.press("open", name="tables", open=True)["update"]["head"]
    assert head["tables"]
    assert page.press("open", name="tables")["update"]["head"]["tables"] == []
    assert not head["chain"] and "<summary>Why?" in view.live.render_still()["text/html"]
    head = page.press("open", name="why", open=True)["update"]["head"]
    assert head["chain"][-1]["event"] == head["crumbs"][-1]["event"] == head["focus"]
