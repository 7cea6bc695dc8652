"""Figures of measured numbers and of graphs."""

from __future__ import annotations

import sys
from itertools import combinations, pairwise

import pytest

from kubelab.views.plotting import plots
from tests.support.tiers import mark_others

networkx = pytest.importorskip("networkx")


def test_without_matplotlib_the_data_is_a_table(monkeypatch):
    monkeypatch.setitem(sys.modules, "matplotlib", None)
    assert plots.plot({"a": {1: 2}, "b": {3: 4.5}}).to_records()[1] == {"": 3, "a": "", "b": "4.5"}
    table = plots.draw_graph(networkx.DiGraph([("a", "b")]))
    assert table.to_records() == [{"from": "a", "edge": "→", "to": "b"}]
    assert plots.NO_MATPLOTLIB in table._repr_html_()


@pytest.mark.parametrize("wrong", [None, {}, {"a": [1]}, {"a": {}}, {"a": {1: "x"}}])
def test_other_data_is_refused(wrong):
    for draw in (plots.plot, plots.draw_graph):
        with pytest.raises(ValueError, match="must"):
            draw(wrong)


@pytest.mark.parametrize("edges", ["ab bc ca", "ab bc dc de", "ab bc cd de ef fg", "$^ xy"])
def test_a_graph_has_every_arrow_and_no_overlapping_boxes(edges):
    pytest.importorskip("matplotlib")
    graph = networkx.DiGraph([tuple(edge) for edge in edges.split()])
    figure = plots.draw_graph(graph, title="$^$")
    assert figure._repr_png_()[0].startswith(b"\x89PNG")
    texts = figure.axes[0].texts
    boxes = [text.get_window_extent() for text in texts if text.get_text()]
    assert (len(boxes), len(texts) - len(boxes)) == (len(graph), len(graph.edges))
    assert not any(a.overlaps(b) for a, b in combinations(boxes, 2))


LABELS = [(count, length) for length in (1, 4, 30) for count in (2, 5, 12, 70)]


@pytest.mark.slow
@pytest.mark.parametrize(("count", "length"), mark_others(LABELS, "sweep", [(5, 4), (12, 30)]))
def test_the_labels_of_bars_never_overlap(count, length):
    pytest.importorskip("matplotlib")
    bars = {f"{'web/7d-' * length}{number}": number for number in range(count)}
    figure = plots.plot({"a": bars, "b": bars}, bars=True)
    figure.draw_without_rendering()
    labels = figure.axes[0].get_xticklabels()
    boxes = [label.get_window_extent() for label in labels]
    assert all(left.x1 < right.x0 for left, right in pairwise(boxes))
    assert all(box.y0 >= 0 for box in boxes) and figure.axes[0].bbox.height > 200
    assert len({label.get_text() for label in labels}) == len(labels) >= min(count, 20)
