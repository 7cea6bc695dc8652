"""Draw the apps of two futures, one above the other."""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.explain.checkup.graph.record import AppGraph
from kubelab.views.app_view.drawing import LEGEND_HEIGHT, AppDrawing, Tones, draw_legend
from kubelab.views.core.drawing.diagram import draw_label
from kubelab.views.core.drawing.evidence import constant
from kubelab.views.core.drawing.picture import HEIGHT, STACK_BELOW, Picture

TITLE_HEIGHT = 20
ROOM = (HEIGHT - LEGEND_HEIGHT) / 2 - TITLE_HEIGHT - 2
MIN_BOXES, MAX_BOXES, MAX_STACKED_BOXES = 3, 14, 6


def _choose_parts(graphs: Sequence[AppGraph], width: float) -> list[AppGraph]:
    """Keep as many boxes as fit, and the same on both sides, beginning with those that differ."""
    differing = {one.subject for one in set(graphs[0].boxes) ^ set(graphs[1].boxes)}
    arrows = set(graphs[0].arrows) ^ set(graphs[1].arrows)
    differing |= {end for one in arrows if one.failure for end in (one.source, one.target)}
    rankings = [graph.rank_boxes(differing) for graph in graphs[::-1]]
    ranked = list(dict.fromkeys(one for own in rankings for one in own))
    ranked.sort(key=lambda one: one not in differing)
    if width < STACK_BELOW:
        return [graph.keep(ranked[:MAX_STACKED_BOXES]) for graph in graphs]
    # Columns are easier to read than cards, as long as they have everything that differs.
    tests = (AppDrawing.fits_columns, len(differing)), (AppDrawing.fits_cards, 0)
    for fits, least in tests:
        for count in range(min(len(ranked), MAX_BOXES), max(least - 1, MIN_BOXES), -1):
            parts = [graph.keep(ranked[:count]) for graph in graphs]
            if all(fits(AppDrawing(Picture(0, width=width), one, {}), ROOM) for one in parts):
                return parts
    return [graph.keep(ranked[:MIN_BOXES]) for graph in graphs]


def draw_apps(
    names: Sequence[str], graphs: Sequence[AppGraph], tones: Sequence[Tones], width: float
) -> Picture:
    picture, y, parts = Picture(HEIGHT, width=width), 0.0, _choose_parts(graphs, width)
    for side, (name, graph) in enumerate(zip(names, parts, strict=True)):
        title = draw_label(0, 15, name, width, size=14, bold=True)
        picture.add(f"title/{side}", 0, y, title, facts=(constant(name),))
        # Selecting looks an item up in the fork, so only that side can be clicked.
        drawing = AppDrawing(picture, graph, tones[side], f"{side}/", is_clickable=bool(side))
        bottom = drawing.draw(y + TITLE_HEIGHT, ROOM)
        y = min(bottom + TITLE_HEIGHT, max(bottom, y + TITLE_HEIGHT + ROOM) + 2)
    both = parts[1]._replace(arrows=parts[0].arrows + parts[1].arrows)
    draw_legend(picture, both, bottom)
    return picture
