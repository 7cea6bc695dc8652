"""The view of a failing story: what the component believed, next to what was true.

It opens at the mistake. Stepping back shows how the two came to differ.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from kubelab.explain.records.actions import is_user_action
from kubelab.sim.kernel import Event
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing import diagram
from kubelab.views.core.drawing.diagram import get_deep_shade, get_tint
from kubelab.views.core.drawing.picture import HEIGHT, STACK_BELOW, Picture, draw_rect
from kubelab.views.core.frames.words import Table, Words
from kubelab.views.core.inspection.decisions import is_decision
from kubelab.views.core.kind import Kind
from kubelab.views.core.stepping.steppers import StoryStepper
from kubelab.views.core.view import View

if TYPE_CHECKING:
    from kubelab.learn.diy.cluster_trial import ClusterTrial

Frame = dict[str, Any]
BANNER_HEIGHT, HEADING_HEIGHT, ROW_HEIGHT, MAX_ROWS = 58, 28, 28, 11


def open_view(trial: ClusterTrial, violation: str) -> View:
    """Return a view of a trial's cluster, positioned at the mistake."""
    mistake = trial.find_mistake().id
    options = {"trial": trial, "mistake": mistake, "violation": violation.partition("\n")[0]}
    return View(trial.cluster, KIND, options, by="decision").jump(mistake)


def build_frame(cluster: Any, cursor: Cursor, options: dict[str, Any]) -> Frame:
    trial: ClusterTrial = options["trial"]
    # The beliefs are known only for the story itself, not for a fork of it or the time before it.
    is_known = cluster is trial.cluster and cursor.event >= trial.first_event
    return {
        "rows": [list(row) for row in trial.compare_beliefs(cursor.event)] if is_known else [],
        "headings": list(trial.headings),
        "violation": options["violation"],
        "is_timeout": trial.broken_at is None,
        "position": (cursor.event > options["mistake"]) - (cursor.event < options["mistake"]),
    }


def draw(frame: Frame, width: float) -> Picture:
    picture, is_narrow = Picture(HEIGHT, width=width), width < STACK_BELOW
    title = ("This is the mistake", "After the mistake", "Before the mistake")[frame["position"]]
    text, height = diagram.draw_paragraph(10, 34, frame["violation"], width - 20, max_lines=5)
    top = max(BANNER_HEIGHT, height + 28)
    banner = diagram.draw_panel(width, top, title, tone="" if frame["position"] else "alarm") + text
    picture.put("violation", 0, 0, width, top, banner)

    # On a narrow page, each subject gets a line of its own above its two values.
    left = 10 if is_narrow else width * 0.26
    room, row_height = (width - left) / 2, ROW_HEIGHT + 16 * is_narrow
    headings = "".join(
        diagram.draw_heading(left + column * room, 20, words, room - 10)
        for column, words in enumerate(frame["headings"])
    )
    picture.put("headings", 0, top, width, HEADING_HEIGHT, headings)
    y = top + HEADING_HEIGHT
    rows = frame["rows"]
    if len(rows) > MAX_ROWS:
        rows = sorted(rows, key=lambda row: row[1] == row[2])[: MAX_ROWS - 1]
        rows.append([f"and {len(frame['rows']) - len(rows)} more", "", ""])
    for subject, believed, actual in rows:
        differs = believed != actual
        body = draw_rect(
            0, 0, width, row_height - 3, radius=4, fill=get_tint("alarm" if differs else "")
        )
        body += diagram.draw_label(10, 17, subject, (width if is_narrow else left) - 20, bold=True)
        for column, value in enumerate((believed, actual)):
            fill = get_deep_shade("alarm") if differs and not column else "ink"
            x = left + column * room
            body += diagram.draw_label(
                x, row_height - 11, value, room - 10, fill=fill, bold=differs
            )
        picture.put(f"row/{subject}", 0, y, width, row_height - 3, body)
        y += row_height
    return picture


def describe_frame(frame: Frame) -> Words:
    differing = [row[0] for row in frame["rows"] if row[1] != row[2]]
    alt = f"The two columns differ for {', '.join(differing)}." if differing else "They agree."
    rows = tuple(tuple(row) for row in frame["rows"])
    table = Table("Belief and truth", ("Subject", *frame["headings"]), rows)
    # If a goal was missed, the last event is not to blame, so it is not described.
    is_end = frame["is_timeout"] and not frame["position"]
    sentence = "The story ends, and the cluster has not reached the right state." if is_end else ""
    alt = f"{' and '.join(frame['headings']).capitalize()}. {alt}"
    return Words(alt, sentence, tables=(table,))


def build_step_filter(cluster: Any, by: str, options: dict[str, Any]) -> Callable[[Event], bool]:
    trial: ClusterTrial = options["trial"]
    names = trial.list_components()

    def is_stop(event: Event) -> bool:
        if event.id == options["mistake"]:
            return True
        if event.id <= trial.first_event:
            return False
        is_own = event.target in names and (by == "message" or is_decision(event))
        return is_own or is_user_action(event)

    return is_stop


KIND = Kind(
    "mistake",
    lambda frame: "mistake",
    build_frame,
    draw,
    describe_frame,
    build_step_filter,
    stepper=StoryStepper,
    component=None,
)
