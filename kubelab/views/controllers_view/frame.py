"""Collect the rows of a picture, and the messages of the controller that acts."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import TypedDict

from kubelab.api.clusterlike import ClusterLike
from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.explain.chapters.chapter import ACTION
from kubelab.explain.health.controllers import get_outage
from kubelab.explain.records.writers import get_request
from kubelab.explain.story import get_story
from kubelab.sim.trace import Trace
from kubelab.views.controllers_view import chapters, wording
from kubelab.views.controllers_view.cast import follow_story
from kubelab.views.controllers_view.gauges import Slot
from kubelab.views.controllers_view.rows import Part, Row, build_row
from kubelab.views.controllers_view.work import (
    Work,
    find_watch_event,
)
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing.evidence import Fact, cite, count_events

MAX_ROWS, MAX_COMMANDS = 5, 2


class Message(TypedDict):
    """The arrows between the API server and the lit rows, which share one label."""

    text: str
    rows: list[str]
    event: int
    sender: Fact
    receiver: Fact
    is_refused: bool
    facts: list[Fact]


class Frame(TypedDict):
    """One picture.

    Attributes:
        controller: The only controller that is shown, if there is one.
        outage: Why no built-in controller runs, if that is so.
        command: The request of the user's that the step tells.
        capacity: The number of rows that the story is known to need.
        hidden: The number of rows that have no room.
        others: The number of built-in controllers without a row.
    """

    revision: int
    controller: str
    stopped: bool
    outage: str
    api_stopped: bool
    command: str
    rows: list[Row]
    capacity: int
    hidden: int
    others: int
    watch: Message | None
    request: Message | None


def build_frame(cluster: ClusterLike, cursor: Cursor, options: Mapping[str, object]) -> Frame:
    start = options.get("story_start")
    story = get_story(cluster, start if isinstance(start, int) else cursor.event)
    scenes = chapters.list_scenes(cluster, story)
    parts = follow_story(cluster, story, scenes, cursor, options)
    # Rows are shared from the start if the chapters that are already known will need the room.
    coming = (slot for scene in scenes for slot in scene.list_slots())
    slots = [
        *(one for one in coming if chapters.is_shown(one, options)),
        *(one.slot for one in parts),
    ]
    counts = _count_rows(slots)
    groups = _group_by_row(parts, counts)
    shown, outage = _choose_rows(groups), get_outage(cluster, cursor.event)
    rows = [
        build_row(cluster, key, own, is_stopped=outage.affects(own[0].slot.actor))
        for key, own in shown.items()
    ]
    lit = {key: [one for part in own for one in part.lit] for key, own in shown.items()}
    lit = {key: work for key, work in lit.items() if work}
    state = "has lost its leader Lease" if outage.is_leaderless else "is stopped"
    is_stopped = outage.is_stopped or outage.is_leaderless
    return {
        "revision": cursor.read_store(cluster).revision,
        "controller": str(options.get("controller") or ""),
        "stopped": is_stopped,
        "outage": f"The controller manager {state}." if is_stopped else "",
        "api_stopped": outage.is_api_stopped,
        "command": _describe_command(cluster.trace, cursor),
        "rows": rows,
        "capacity": min(counts.total(), MAX_ROWS),
        "hidden": len(groups) - len(shown),
        "others": len(ACTORS.keys() - {one.slot.actor for one in parts}),
        "watch": _build_watch(cluster.trace, lit),
        "request": _build_request(lit),
    }


def _count_rows(slots: Sequence[Slot]) -> Counter[str]:
    """Count each controller's rows. Without room, those with the most objects get only one."""
    counts = Counter(slot.actor for slot in dict.fromkeys(slots))
    for actor, _ in counts.most_common():
        if counts.total() > MAX_ROWS:
            counts[actor] = 1
    return counts


def _group_by_row(parts: Sequence[Part], counts: Counter[str]) -> dict[str, list[Part]]:
    groups: dict[str, list[Part]] = {}
    taken: Counter[str] = Counter()
    for part in parts:
        actor = part.slot.actor
        taken[actor] += 1
        suffix = f"/{taken[actor]}" if taken[actor] > 1 and counts[actor] > 1 else ""
        groups.setdefault(f"loop/{actor}{suffix}", []).append(part)
    return groups


def _choose_rows(groups: dict[str, list[Part]]) -> dict[str, list[Part]]:
    """If there are more controllers than rows, leave out idle ones, whose places others take."""

    def rank(key: str) -> tuple[bool, bool, bool, int]:
        parts = groups[key]
        latest = max((one.event.id for part in parts for one in part.work), default=0)
        is_open = any(one.has_gap or one.hold for one in parts)
        return any(one.is_lit for one in parts), is_open, parts[0].is_measured, latest

    kept = sorted(groups, key=rank, reverse=True)[:MAX_ROWS]
    first, later = list(groups)[:MAX_ROWS], list(groups)[MAX_ROWS:]
    successors = (key for key in later if key in kept)
    order = [key if key in kept else next(successors) for key in first]
    return {key: groups[key] for key in order}


def _describe_command(trace: Trace, cursor: Cursor) -> str:
    chapter = cursor.chapter
    if chapter is None or chapter.kind != ACTION:
        return ""
    requests = (get_request(trace, trace[one - 1]) for one in chapter.events)
    names = list(wording.group_requests([one for one in requests if one]))
    return ", ".join(names[:MAX_COMMANDS]) + (" and others" if names[MAX_COMMANDS:] else "")


def _build_watch(trace: Trace, lit: Mapping[str, Sequence[Work]]) -> Message | None:
    # A refusal comes after the controller has woken, which an earlier step may have shown.
    events = {
        key: event
        for key, work in lit.items()
        if not work[0].refusal and (event := find_watch_event(trace, work[0]))
    }
    if not events:
        return None
    first = next(iter(events.values()))
    return {
        "text": wording.describe_watch(first),
        "rows": list(events),
        "event": first.id,
        "sender": cite(first, "actor"),
        "receiver": cite(first, "target"),
        "is_refused": False,
        "facts": [],
    }


def _build_request(lit: Mapping[str, Sequence[Work]]) -> Message | None:
    work = [one for own in lit.values() for one in own]
    requests = [request for one in work for request in one.requests]
    if not requests:
        return None
    batches, is_refused = wording.list_batches(work), any(one.refusal for one in work)
    text = wording.describe_requests(requests)
    text += wording.describe_batches(batches, wording.count_pods(work))
    counted = [*wording.group_requests(requests).values(), *batches]
    return {
        "text": f"{text}: refused" if is_refused else text,
        "rows": [key for key, own in lit.items() if any(one.requests for one in own)],
        "event": requests[0].id,
        "sender": cite(requests[0], "actor"),
        "receiver": cite(requests[0], "target"),
        "is_refused": is_refused,
        "facts": [count_events(one.id for one in group) for group in counted],
    }


def build_frame_before_step(frame: Frame) -> Frame | None:
    """Return the frame to show while the watch event travels, before the controller has acted."""
    if not (frame["watch"] or frame["request"]):
        return None
    rows: list[Row] = [{**row, "action": ""} if row["is_lit"] else row for row in frame["rows"]]
    return {**frame, "rows": rows, "watch": None, "request": None}
