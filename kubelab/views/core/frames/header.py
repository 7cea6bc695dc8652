"""The data that accompanies every picture: time, sentence, causes, selection and controls."""

from __future__ import annotations

from collections.abc import Mapping, Sized
from typing import TYPE_CHECKING, Any

from kubelab.explain.chapters.chapter import ENDING, STATE
from kubelab.views.core.frames import headline
from kubelab.views.core.frames.choice import choose_headline
from kubelab.views.core.frames.words import Words
from kubelab.views.core.inspection import causes
from kubelab.views.core.inspection.facts import describe_selection
from kubelab.views.core.kind import BY_CHAPTER, SWEEP, get_detail_levels
from kubelab.views.core.stepping import moves
from kubelab.views.core.stepping.position import get_subject
from kubelab.views.core.stepping.results import RAN_TO_END

if TYPE_CHECKING:
    from kubelab.views.core.view import View


def build_header(
    view: View,
    frame: dict[str, Any],
    words: Words,
    question: Mapping[str, object],
    *,
    has_causes: bool,
) -> dict[str, Any]:
    """Build the header for a view at its current cursor."""
    cluster, cursor, stops, kind = view.cluster, view.cursor, view.stops, view.kind
    size, subject = len(cluster.trace), get_subject(cursor)
    before = stops.previous(cursor.focus) if cursor.focus else None
    between = cursor.focus - (before or cursor.focus) - 1
    swept = view.by == SWEEP
    chosen = choose_headline(view, frame, words, question)
    out: dict[str, Any] = {
        "kind": kind.name,
        "title": f"{kind.name} · sweep" if swept else kind.title(frame),
        "clock": causes.format_clock(cluster, cursor),
        "revision": frame.get("revision"),
        "event": cursor.event,
        "focus": cursor.focus,
        "subject": subject.key if subject else cursor.pod,
        "total": size,
        "mode": "now" if view.is_present else "past",
        "part": cursor.part + 1,
        "parts": 1 if view.by == BY_CHAPTER else view.parts(cursor.focus),
        "position": stops.count_stops_until(cursor.focus),
        "stops": len(stops.ids),
        "chapters": headline.build_track(view) if kind.stepper.has_chapters else None,
        "summary": cursor.shows == STATE,
        "between_steps": view.player.is_between_steps,
        "by": view.player.button_size.by,
        "rungs": list(get_detail_levels(kind)),
        "between": max(between, 0),
        "sentence": chosen.to_sentence(),
        "headline": chosen.to_spans(),
        "alt": words.alt,
        **(causes.describe_why(cluster, cursor) if has_causes else causes.NO_CAUSES),
        "alert": view.alert,
        "searching": view.player.pending is not None,
        "tables": [table.to_json() for table in words.tables],
        "action": kind.action[0] if kind.action else "",
        "selected": _build_side_panel(view, frame),
        "strokes": (kind.cut or kind.span) is not None and not swept,
        "desk": view.desk.number,
        "pinned": view.pinned,
        "projector": view.projector,
        "seed": str(getattr(cluster.world, "seed", "")),
    }
    if swept:
        # A sweep is hypothetical, so it shows no event of the trace.
        out |= {"parts": 1, "part": 1, "between": 0}
    out |= _describe_end(view) | _describe_buttons(view, out["chapters"])
    game = view.game.to_json() if view.game is not None else {}
    return {**out, "question": None, "verdict": None, "score": "", **game}


def _describe_end(view: View) -> dict[str, object]:
    """At the end of a story, the player offers Replay, and no notice covers the reason."""
    if not moves.is_over(view) or all(one.kind == ENDING for one in moves.locate(view)[0]):
        return {"is_over": False}
    is_end_notice = view.player.arrival.is_over and view.alert == view.player.arrival.notice
    is_redundant = is_end_notice and view.alert != RAN_TO_END
    return {"is_over": True, "alert": "" if is_redundant else view.alert}


def _describe_buttons(view: View, track: dict[str, Sized] | None) -> dict[str, bool]:
    """Tell the page whether the output can start over, and whether Step has anything left to do."""
    can_start_over = view.by != SWEEP and moves.can_start_over(view)
    has_steps = track is not None and len(track["items"]) > 1
    if view.player.stepper.is_bystander and not has_steps:
        # A tab without a step of its own replays the story, as the other tabs do.
        has_steps = len(moves.list_steps(view).chapters) > 1
    # A single step is nothing to step through, but a press still has to show that it is the last.
    can_replay = can_start_over and (has_steps or view.player.has_moved)
    is_finished = can_replay and moves.shows_outcome(view)
    is_at_end = is_finished or (can_replay and moves.opens_on_answer(view))
    is_at_end = is_at_end or moves.opens_midway(view)
    return {
        "leads_back": view.player.detour is not None and view.player.detour.is_at_end,
        "can_start_over": can_start_over,
        "is_at_end": is_at_end,
        "can_continue": moves.can_continue(view) if is_finished else is_at_end,
    }


def _build_side_panel(view: View, frame: dict[str, Any]) -> dict[str, Any] | None:
    """Build the side panel. For items other than API objects, the view can supply the rows."""
    cursor, selection = view.cursor, view.desk.selection
    if view.by == SWEEP:
        return None
    if selection is not None and (describe := view.kind.panels.get(selection[0])):
        return describe(view.cluster, cursor.event, selection[1])
    panel = describe_selection(view.cluster, cursor, selection)
    if panel is None or selection is None or panel["rows"] or "has_yaml" in panel:
        return panel
    details = view.kind.details
    rows = details(view.cluster, cursor, frame, *selection) if details is not None else []
    return {**panel, "rows": rows}
