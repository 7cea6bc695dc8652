"""Export a view as an HTML page that steps by itself, or as a printable sheet of frames.

The page contains the recorded pictures, each as a difference from the previous one, and the same
JavaScript that draws in a notebook. It makes no network requests. Exporting moves neither the view
nor the cluster.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from html import escape
from pathlib import Path
from typing import Any

from kubelab.explain.records.actions import has_actions
from kubelab.sim.host import storage
from kubelab.sim.interface.results import Text
from kubelab.sim.interface.tables import Printer
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.controls.plain import PLAIN_CONTROL
from kubelab.views.core.desk import lock_of
from kubelab.views.core.drawing.picture import WIDTH, Picture, diff_pieces
from kubelab.views.core.experiment import get_open_experiment
from kubelab.views.core.exports import still
from kubelab.views.core.inspection.causes import NO_CAUSES
from kubelab.views.core.kind import BY_CHAPTER
from kubelab.views.core.stepping import cursors, moves
from kubelab.views.core.stepping.results import Arrival
from kubelab.views.core.view import View
from kubelab.views.core.widgets import page as files

DEFAULT_STEPS, DEFAULT_FRAMES = 200, 8
# A question whose story never reaches a verdict is cut off here.
MAX_QUESTION_STEPS = 60

# A page is recorded at each of these widths. It shows the widest that fits, and only scales up.
WIDTHS = (340, WIDTH)

# Printed frames are drawn at the width of the page, so that the smallest text stays readable.
PRINT_WIDTH = WIDTH


def iter_states(view: View, steps: int | None) -> Iterator[dict[str, Any]]:
    """Yield the view's state for its most recent steps, or for all, and then restore its cursor."""
    with lock_of(view.cluster):
        player = view.player
        player.catch_up()
        before, pin = player.arrival, player.pinned_position
        places, is_tour = _list_places(view, steps), player.tour.covers_view()
        # An unpinned view that follows the present would jump back to it for every picture.
        view.pinned = True
        if is_tour:
            view.position.reset()
        try:
            for place in places or [before]:
                player.arrival = place
                yield _capture(view)
        finally:
            player.arrival, player.pinned_position = before, pin


def _list_places(view: View, count: int | None) -> list[Arrival]:
    recent = slice(-count if count else None, None)
    if view.by == BY_CHAPTER:
        steps = moves.list_steps(view)
        return [steps.find(index) for index in range(len(steps.chapters))[recent]]
    return [
        Arrival(cursors.at_stop(view, stop)._replace(part=part))
        for stop in view.stops.ids[recent]
        for part in range(view.parts(stop) if view.by == "message" else 1)
    ][recent]


@contextmanager
def choosing_steps(
    view: View, count: int | None, limit: int, count_recent: Callable[[View], int] | None = None
) -> Iterator[tuple[View, int | None]]:
    """Provide the arguments of `iter_states`. Without a count, the steps are the buttons'."""
    shown = view.open_tab
    with shown.player.reading(shown.player.button_size):
        # Without an action there is no story, and the messages are all there is to step through.
        has_story = shown.kind.stepper.has_one_request or has_actions(view.cluster, 0)
        if count is None and shown.by == BY_CHAPTER and has_story:
            yield shown, None
            return
    with view.player.reading(view.player.python_size):
        if count is None:
            count = count_recent(view) if count_recent else limit
        yield view, count


def _list_states(view: View, steps: int | None, width: float) -> list[dict[str, Any]]:
    own_width, view.width = view.width, width
    try:
        return list(iter_states(view, steps))
    finally:
        view.width = own_width


def _capture(view: View) -> dict[str, Any]:
    state, start = view.state(), view.before_step()
    if start is not None:
        start.pieces += [p for p in state["picture"].pieces if p.kind == PLAIN_CONTROL]
    return state | {"before": start}


def play_question(view: View, widths: Sequence[int] = WIDTHS) -> dict[int, list[dict[str, Any]]]:
    """Step a view from its open What if… question to the verdict, which advances its cluster.

    Return the states at each width, for `record_states`. The header of the first state has the
    question as `experiment`. That of the last has `verdicts`: one for the letter of each option,
    and one for "", which stands for no prediction.
    """
    experiment = get_open_experiment(view)
    if experiment is None:
        raise Misuse("this view has no open question; create one with learn.what_if")
    states: dict[int, list[dict[str, Any]]] = {width: [] for width in widths}
    own_width = view.width
    for _ in range(MAX_QUESTION_STEPS):
        for width in widths:
            view.width = width
            states[width].append(_capture(view))
        if "answer" in experiment.describe(view) or view.step().alert:
            break
    view.width = own_width
    verdicts = {}
    for letter in (*states[widths[0]][0]["head"]["experiment"]["options"], ""):
        experiment.choice = letter
        verdicts[letter] = experiment.describe(view)
    for first, *rest in states.values():
        # The chapters before the question belong to its setup.
        first["head"]["chapters"] = None
        (rest or [first])[-1]["head"]["verdicts"] = verdicts
    return states


def export_page(view: View, path: str | Path | None = None, *, steps: int | None = None) -> str:
    """Export a view as a self-contained HTML page that steps through its history without Python.

    Args:
        view: The view to export.
        path: The file to write. By default, nothing is written.
        steps: The number of recent steps to keep, of the size that `view.step()` takes. By default,
            the page has the story that the buttons step through, or else the last 200 steps.

    Returns:
        The HTML.

    Raises:
        OSError: The file cannot be written.

    Example:
        >>> views.export(views.cluster(c), steps=2)[:15]
        '<!DOCTYPE html>'
    """
    records = record_view(view, steps=steps)
    title = escape(records[0]["steps"][-1][1]["head"]["title"])
    css = files.load_stylesheet()
    data = json.dumps(records, separators=(",", ":")).replace("<", "\\u003c")
    text = (
        f'<!DOCTYPE html>\n<html lang="en"><head><meta charset="utf-8"><title>{title}</title>'
        f'<meta name="viewport" content="width=device-width"><style>{css}</style></head><body>'
        f'<div id="view"></div><script type="application/json" id="record">{data}</script>'
        f'<script type="module">{files.load_player()}</script>'
        "</body></html>\n"
    )
    return _write_if_requested(text, path)


def record_view(view: View, *, steps: int | None = None) -> list[dict[str, Any]]:
    """Record a view's steps at each of the supported page widths."""
    with choosing_steps(_require_view(view), steps, DEFAULT_STEPS) as (shown, count):
        return [
            {"width": width, "steps": record_states(_list_states(shown, count, width), shown.by)}
            for width in WIDTHS
        ]


def record_states(states: list[dict[str, Any]], by: str) -> list[list[Any]]:
    """Record the pictures before and after each of a view's states, as incremental updates."""
    record: list[list[Any]] = []
    sent: dict[str, Any] = {}
    number = 0

    def update(picture: Picture, head: dict[str, Any]) -> dict[str, Any]:
        nonlocal sent, number
        pieces = {piece.key: replace(piece, body=piece.still_body) for piece in picture.pieces}
        changed, sent, number = diff_pieces(sent, pieces), pieces, number + 1
        return {
            "number": number,
            "base": number - 1,
            "width": picture.width,
            "height": picture.height,
            "order": list(pieces),
            "head": head,
            "changed": changed,
        }

    for place, state in enumerate(states, 1):
        head = state["head"] | {
            "mode": "past" if place < len(states) else "now",
            "position": place,
            "stops": len(states),
            "action": "",
            "selected": None,
            "strokes": False,
            "question": None,
            "by": by,
            "rungs": [by],
            "between": 0,
            "pinned": False,
            "controls": {},
            "console": None,
            "searching": False,
            "hint": "",
            "is_recording": True,
            # Other recordings begin in the middle of a story, so they get a slider.
            "chapters": state["head"]["chapters"] if by == BY_CHAPTER else None,
        }
        before = state["before"] if place > 1 else None
        record.append(
            [None if before is None else update(before, {}), update(state["picture"], head)]
        )
    return record


def sheet(view: View, path: str | Path | None = None, *, frames: int | None = None) -> str:
    """Export a view as a printable HTML page of numbered frames with captions.

    Args:
        view: The view to export.
        path: The file to write. By default, nothing is written.
        frames: The number of recent steps to keep, of the size that `view.step()` takes. By
            default, there is a frame for each chapter that the buttons step through, or else for
            each of the last 8 steps.

    Returns:
        The HTML.

    Raises:
        OSError: The file cannot be written.

    Example:
        >>> views.sheet(views.cluster(c), frames=2)[:15]
        '<!DOCTYPE html>'
    """
    with choosing_steps(_require_view(view), frames, DEFAULT_FRAMES) as (shown, count):
        states = _list_states(shown, count, PRINT_WIDTH)
    # A list of causes cannot be unfolded on paper.
    items = [
        f"<li><b>{number}.</b>{still.render_html(state | {'head': state['head'] | NO_CAUSES}, '')}"
        for number, state in enumerate(states, 1)
    ]
    css = "ol{list-style:none;padding:0;display:grid;gap:14px 28px;"
    css += "grid-template-columns:repeat(auto-fit,minmax(min(100%,760px),1fr))}"
    css += "li{break-inside:avoid;font:15px sans-serif}"
    text = (
        '<!DOCTYPE html>\n<html lang="en"><head><meta charset="utf-8"><title>Frames</title>'
        f"<style>{css}</style></head><body><ol>{''.join(items)}</ol></body></html>\n"
    )
    return _write_if_requested(text, path)


def _require_view(given: Any) -> View:
    """Return the argument if it is a view, or raise `Misuse`."""
    if not isinstance(given, View):
        raise Misuse("expected a view, as in views.export(views.cluster(c), 'page.html')")
    return given.get_content()


class _Page(Text):
    """The source of a page, which is too long to display."""

    __slots__ = ()

    def _repr_pretty_(self, printer: Printer, cycle: bool) -> None:
        printer.text(f"<an HTML page, as a string of {len(self):,} characters>")


def _write_if_requested(text: str, path: str | Path | None) -> str:
    if path is not None:
        storage.save_file(path, text, b"<!DOCTYPE html>")
    return _Page(text)
