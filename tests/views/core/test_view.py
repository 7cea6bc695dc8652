"""Stepping behavior that all views share."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from kubelab import Cluster, views
from kubelab.views.core.view import View
from tests.views.stand_in import StandIn, pod, story


def drawing(view: View) -> str:
    """Return the view's picture as SVG."""
    return view.picture().svg()


def every_view(cluster: StandIn) -> list[View]:
    """Return one view of each kind that works with the fake cluster."""
    return [views.scheduler(cluster, "web"), views.etcd(cluster), views.cluster(cluster)]


@pytest.mark.parametrize(("number", "steps"), [(0, 8), (1, 3), (2, 2)])
def test_back_is_exact(number: int, steps: int) -> None:
    """Pressing Back as many times as Step restores the drawing without undoing any events."""
    cluster = story(fits=True, cpu="1")
    cluster.step(9)
    view = every_view(cluster)[number]
    first = drawing(view)
    view.step(steps)
    size = len(cluster.trace)
    assert drawing(view) != first
    view.back(steps)
    assert drawing(view) == first
    assert len(cluster.trace) == size
    assert view.state()["head"]["mode"] == "past"


@given(st.lists(st.sampled_from(["step", "back", "first", "now"]), max_size=25))
@pytest.mark.sweep
def test_any_way_to_a_moment_gives_the_same_drawing(moves: list[str]) -> None:
    """However a viewer came to a cursor, the picture there is the one that a fresh view draws."""
    cluster = story(fits=True, cpu="1")
    for view in every_view(cluster):
        for move in moves:
            getattr(view, move)()
        direct = View(cluster, view.kind, view.options, by=view.by)
        direct.cursor = view.cursor
        assert drawing(view) == drawing(direct)
        assert 0 <= view.cursor.focus <= view.cursor.event <= len(cluster.trace)


def test_step_moves_the_cluster_only_at_the_present() -> None:
    """In the past, Step moves along the trace. At the present, it advances the cluster."""
    cluster = story()
    view = views.etcd(cluster)
    view.step(3)
    size = len(cluster.trace)
    view.first()
    assert view.cursor.event == 1
    view.step(2)
    assert len(cluster.trace) == size
    view.step()
    assert len(cluster.trace) > size


def test_step_says_when_nothing_is_left() -> None:
    cluster = story()
    cluster.settle()
    view = views.etcd(cluster)
    size = len(cluster.trace)
    view.step()
    assert len(cluster.trace) == size
    assert "The cluster has settled" in view.alert


def test_views_of_a_cluster_share_the_cursor_and_the_selection() -> None:
    cluster = story()
    one, other = views.etcd(cluster), views.cluster(cluster)
    one.step(6)
    one.back(2)
    assert other.cursor.event == one.cursor.event
    other.select("Pod", "default/old-1")
    selected = one.state()["head"]["selected"]
    assert selected["title"] == "Pod old-1"
    assert selected["has_yaml"]


def test_views_of_two_clusters_share_nothing() -> None:
    first, second = story(), story()
    one, other = views.etcd(first), views.etcd(second)
    one.step(3)
    assert other.cursor.event == 0
    assert one.desk is not other.desk


def test_a_view_follows_a_cluster_that_a_cell_moved() -> None:
    """A view at the present stays at the present when other code advances the cluster."""
    cluster = story()
    view = views.etcd(cluster)
    cluster.step(5)
    assert view.is_stale
    assert view.state()["head"]["event"] == 5
    assert view.state()["head"]["mode"] == "now"


def test_a_rewound_cluster_is_seen_anew() -> None:
    """After a rewind, the view forgets the steps that were discarded."""
    cluster = story()
    view = views.etcd(cluster)
    cluster.settle()
    before = list(view.stops.ids)
    cluster.trace = cluster.trace.copy_prefix(2)
    cluster.writes = cluster.writes[:2]
    assert view.stops.ids == before[:2]
    assert view.now().state()["head"]["event"] == 2


def test_the_chain_of_causes_begins_with_the_user() -> None:
    """A decision's causal chain leads back to the request that created the pod."""
    cluster = story()
    cluster.settle()
    view = views.scheduler(cluster, "web")
    chain = view.state()["head"]["chain"]
    assert [link["actor"] for link in chain] == ["api", "etcd", "api", "scheduler", "scheduler"]
    assert view.story().startswith("1. t+00:00.007")
    assert len(view.story().splitlines()) == len(chain)


def test_unknown_rungs_are_refused_in_words() -> None:
    """An invalid `by` lists the valid values, and an unknown event is rejected."""
    with pytest.raises(ValueError, match="message, decision, outcome"):
        views.etcd(story(), by="second")
    with pytest.raises(ValueError, match="there is no event 99"):
        views.etcd(story()).jump(99)


def test_names_that_hold_markup_show_as_text() -> None:
    """A name with tags or quotes is escaped in the drawing and in the static HTML."""
    cluster = story()
    evil = '<script>alert("x")</script>'
    cluster.writes_object(f"/registry/pods/default/{evil}", pod(evil))
    cluster.settle()
    for view in every_view(cluster):
        data = view._repr_mimebundle_()
        assert "<script" not in view.picture().svg() + data["text/html"]


def test_a_step_is_told_with_its_own_time() -> None:
    """A step keeps its own timestamp, even after the cluster has been idle for a while."""
    cluster = Cluster(1, dns=False)
    cluster.settle()
    before = views.controllers(cluster, by="decision").told
    cluster.run(30)
    assert views.controllers(cluster, by="decision").told == before


def test_a_new_view_shows_what_a_cell_has_done() -> None:
    """A new view joins the others in the past, unless a cell has since advanced the cluster.

    In that case, all views move to the present.
    """
    cluster = story()
    cluster.step(8)
    old = views.cluster(cluster, by="message").back(2)
    assert views.etcd(cluster).is_past
    cluster.step(1)
    new = views.etcd(cluster)
    assert (new.is_past, old.is_past) == (False, False)
