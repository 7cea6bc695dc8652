"""The laws of an app's picture, on generated apps with one fault each."""

import json
import re
from base64 import b64decode
from functools import cache
from html import unescape
from itertools import combinations

import pytest

from kubelab import views
from kubelab.explain.checkup.slowness import SLOWDOWN
from kubelab.views.app_view.view import draw_graph
from tests.support.tiers import mark_others
from tests.views.app_view import apps

pytestmark = pytest.mark.slow

ALL = [(seed, fault) for seed in range(1, 7) for fault in apps.FAULTS]
CASES = mark_others(ALL, "sweep", keep=[(1, "policy"), (1, "cpu"), (1, "host"), (1, "none")])
SECONDS = 20


@cache
def run_case(seed, fault):
    start, calls = apps.start_app(seed)
    victim, c = list(calls)[1 + seed * len(fault) % (len(calls) - 1)], start.fork()
    apps.plant(c, fault, victim, calls)
    c.run(SECONDS)
    return c, calls, victim, c.diagnose()


def get_name(subject):
    return subject.key.removeprefix("default/")


def read_texts(html):
    """Return the text of a page, and that of its images."""
    images = [b64decode(one).decode() for one in re.findall(r"base64,([^\"]+)", html)]
    return unescape(" ".join([html, *images]))


@pytest.mark.parametrize(("seed", "fault"), CASES)
def test_a_solid_arrow_stands_for_recorded_requests(seed, fault):
    c, calls, _, answer = run_case(seed, fault)
    history = c.load.stats().history
    senders = {
        client.partition("/")[2].split("-")[0] for one in history for (client, _), _ in one.edges
    }
    drawn = {(get_name(one.source), get_name(one.target)): one for one in answer.graph.arrows}
    for (source, target), arrow in drawn.items():
        if arrow.was_sent and arrow.source.kind == "Deployment":
            assert source in senders
            assert target in calls[source] or (fault, target) == ("host", "elsewhere")
    assert not any(one.was_sent for ends, one in drawn.items() if ends[0] == "worker")
    if fault == "none":
        assert all(drawn[name, one].was_sent for name in calls for one in calls[name])
        assert [ends[1] for ends in drawn if ends[0] == "worker"] == [list(calls)[-1]]


@pytest.mark.parametrize(("seed", "fault"), CASES)
def test_a_red_arrow_fails_in_a_fork(seed, fault):
    c, _, _, answer = run_case(seed, fault)
    red = [one for one in answer.graph.arrows if one.failure]
    fork = c.fork()
    fork.run(8)
    errors = fork.load.stats(last=8).errors
    # A load whose client is on the stopped node is the only one that has nothing to show.
    assert red or not errors or fault == "node"
    for arrow in red:
        if arrow.source.kind != "Deployment":
            assert errors
            continue
        fork, url = c.fork(), f"http://{get_name(arrow.target)}/"
        if fault == "node":
            assert errors or not arrow.was_sent
            continue
        replies = (fork.curl(f"deploy/{get_name(arrow.source)}", url) for _ in range(30))
        assert any(one.status != 200 for one in replies), arrow


@pytest.mark.parametrize(("seed", "fault"), CASES)
def test_only_the_harmed_workload_is_marked(seed, fault):
    c, _, victim, answer = run_case(seed, fault)
    usual = apps.start_app(seed)[0].load.stats().p50
    marked = {get_name(one.subject) for one in answer.graph.boxes if one.mark}
    origins = {get_name(one.target) for one in answer.graph.arrows if one.is_origin}
    if fault in ("none", "node"):
        assert not marked
    elif fault == "cpu" and c.load.stats(last=3).p50 < SLOWDOWN * usual:
        # In a long chain of calls, one slow app is too little for a finding.
        assert not marked | origins
    elif fault == "host":
        assert origins == {"elsewhere"}
    else:
        assert marked | origins == {victim}


@pytest.mark.parametrize(("seed", "fault"), CASES)
def test_loads_that_differ_clearly_are_never_called_the_same(seed, fault):
    c, calls, victim, _ = run_case(seed, fault)
    start = apps.start_app(seed)[0]
    unchanged = run_case(seed, "none")[0]
    a, b = unchanged.load.stats(last=10), c.load.stats(last=10)
    view = views.side_by_side(unchanged, c)
    sentence = view.state()["head"]["sentence"]["text"]
    outcome = start.what_if(lambda fork: apps.plant(fork, fault, victim, calls), SECONDS).text()
    for text in (sentence, outcome):
        if b.error_rate > 0.1:
            assert re.search(r"requests to \S+ (have )?fail", text), text
        elif b.p50 > 1.6 * a.p50:
            assert re.search(r"requests to \S+ .*instead of", text), text
        elif fault == "none":
            assert "fare alike" in text
    assert {piece.key[:5] for piece in view.picture().pieces} >= {"0/box", "1/box"}


@pytest.mark.parametrize(("seed", "fault"), CASES)
def test_a_task_gets_no_marks(seed, fault):
    c = run_case(seed, fault)[0].fork()
    c.history.hides_causes = True
    graph = c.diagnose().graph
    assert graph.arrows and not graph.doubts
    assert not any(one.failure for one in graph.arrows)
    assert not any(one.mark or one.subject.kind == "host" for one in graph.boxes)


@pytest.mark.parametrize(("seed", "fault"), CASES)
def test_the_picture_is_whole_and_has_no_password(seed, fault):
    answer = run_case(seed, fault)[3]
    assert apps.PASSWORD not in read_texts(answer._repr_html_()) + answer.text()
    json.dumps(answer.graph)
    for width in (260, 800):
        picture = draw_graph(answer.graph, answer.tones, width, 330)
        boxes = [one for one in picture.pieces if one.key.startswith("box/")]
        assert len(boxes) == len(answer.graph.boxes) and "…" not in picture.svg()
        assert all(one.x >= 0 and one.x + one.w <= width + 0.1 for one in boxes)
        for a, b in combinations(boxes, 2):
            assert a.x + a.w <= b.x or b.x + b.w <= a.x or a.y + a.h <= b.y or b.y + b.h <= a.y
