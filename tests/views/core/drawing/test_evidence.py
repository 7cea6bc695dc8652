"""The audit accepts a true picture, and finds each kind of false one."""

from __future__ import annotations

from dataclasses import replace

import pytest

from kubelab import views
from kubelab.views.core.drawing.evidence import cite
from kubelab.views.core.drawing.picture import draw_text
from tests.views.browser.cast import deployment
from tests.views.truth import Audit, find_problems

MANIFEST = [deployment("web", 1)]
ARROW = "arrow/2/apiserver-1/scheduler"


@pytest.fixture
def view(cluster):
    decision = [event for event in cluster.trace if event.verb == "schedule_one"][-1]
    return views.architecture(cluster).jump(decision.id)


def problems_after(view, key, change):
    picture = view.picture()
    picture.pieces = [replace(p, **change(p)) if p.key == key else p for p in picture.pieces]
    return " ".join(find_problems(view.cluster, picture, view.cursor.event))


@pytest.mark.parametrize(
    ("key", "change", "problem"),
    [
        (ARROW, lambda p: {"facts": p.facts[::-1]}, "does not stand for"),
        (ARROW, lambda p: {"facts": ()}, "does not cite"),
        (ARROW, lambda p: {"way": "M0 400L9 400"}, "does not touch"),
        ("etcd-1", lambda p: {"body": draw_text(0, 0, "revision 98765")}, "no fact supports"),
        ("etcd-1", lambda p: {"facts": ({**p.facts[0], "value": 3},)}, "not 3"),
        ("scheduler", lambda p: {"stands_for": ("kubelet/*",)}, "it is highlighted"),
        ("you", lambda p: {"body": p.body.replace('font-size="13"', 'font-size="9"')}, "only 9 px"),
    ],
)
def test_a_false_piece_is_found(view, key, change, problem):
    assert problems_after(view, key, lambda piece: {}) == ""
    assert problem in problems_after(view, key, change)


def test_a_fact_from_the_future_is_found(view):
    future = cite(view.cluster.trace[-1], "actor")
    assert "has not happened yet" in problems_after(view, "you", lambda p: {"facts": (future,)})


def test_a_piece_names_its_source(view):
    arrow = view.picture().piece(ARROW)
    assert arrow.source == f"event {arrow.event}: actor; event {arrow.event}: target"


def test_types_of_events_that_never_occurred_are_reported(view):
    audit = Audit()
    audit.check(view, since=view.cursor.event - 1)
    audit.assert_true({"schedule_one"})
    with pytest.raises(AssertionError, match=r"never occurred: \['compact'\]"):
        audit.assert_true({"schedule_one", "compact"})
