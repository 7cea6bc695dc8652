"""Collect the most recent reconciliation of each controller.

A step is one reconciliation that takes an action, and it ends when the requests have been sent.
Controllers that have not acted recently are only counted. The view also compares desired and
current replicas itself, so that mismatches remain visible while the controller manager is stopped.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kubelab.api.client.reasons import IDLE
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get
from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.explain.chapters.chapter import CHAPTER, STEP
from kubelab.explain.index import index_of
from kubelab.explain.readers.transitions import get_replica_failure
from kubelab.explain.records.actions import REJECTION_CODES
from kubelab.explain.records.outages import list_stopped_components
from kubelab.explain.story import get_story
from kubelab.sim.kernel import SECOND, Event
from kubelab.views.controllers_view import lanes, loops
from kubelab.views.controllers_view.loops import (
    MANAGER,
    OPERATOR,
    get_acting_controller,
    get_reconciling_controller,
    runs_controllers,
)
from kubelab.views.core.arguments import Misuse, require_cluster
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing.evidence import (
    Fact,
    cite,
    cite_fields,
    cite_name,
    cite_object,
    compute,
    count_events,
)
from kubelab.views.core.drawing.workload_colors import get_workload_tone
from kubelab.views.core.frames.words import Table, Words, plural
from kubelab.views.core.inspection.decisions import describe_action
from kubelab.views.core.view import Kind, View

# The maximum number of controllers in a frame.
MAX_CONTROLLERS = 9
# The time and the number of events within which a reconciliation sends its requests.
LANDS_NS, MAX_REQUEST_EVENTS = 3_000_000, 400
# A reconciliation that is older than this is marked as an earlier one.
RECENT_NS = SECOND // 2
# This controller counts heartbeats. It has no desired number of nodes, and creates none.
NODE_CONTROLLER = "node-lifecycle"
# Kinds that specify a number of pods. A Deployment owns its pods through ReplicaSets.
REPLICATED_KINDS = ("Deployment", "ReplicaSet", "StatefulSet", "ReplicationController")


def controllers(
    cluster: ClusterLike,
    controller: str | None = None,
    *,
    by: str | None = None,
    play: bool = False,
    projector: bool = False,
) -> View:
    """Show the reconciliation loops of the controller manager and of your own operators.

    Args:
        cluster: The cluster.
        controller: Show only this controller.
        by: The size of a step: `message`, `decision`, `chapter` or `outcome`. By default, the
            buttons step by chapter, and `step` by decision.
        play: Whether to ask you to predict each step before showing it.
        projector: Whether to use larger text for presenting.

    Returns:
        The interactive view. Make it the last expression of a notebook cell to display it.

    Raises:
        ValueError: An argument is invalid.

    Example:
        >>> view = views.controllers(c).back()
    """
    parts = require_cluster(cluster).world.components
    own = [name[len(OPERATOR) :] for name in parts if name.startswith(OPERATOR)]
    known = sorted([*ACTORS, *own])
    if controller is not None and controller not in known:
        raise Misuse(f"unknown controller {controller!r}; expected one of {', '.join(known)}")
    return View(
        cluster,
        KIND,
        {"controller": controller},
        by=by,
        python_by="decision",
        play=play,
        projector=projector,
    )


def is_reconciliation(event: Event, options: dict[str, Any]) -> bool:
    """Check whether an event is a reconciliation by a controller that this view shows."""
    name = get_reconciling_controller(event)
    return bool(name) and options.get("controller") in (None, name)


def is_stop(event: Event, by: str, options: dict[str, Any]) -> bool:
    """Check whether the view stops at an event.

    It stops at reconciliations that take an action, at rejected requests, and when a controller is
    stopped or started. With `by="message"`, it stops at every reconciliation.
    """
    if event.target == "faults" and event.verb in ("halt", "begin"):
        named = [*(event.detail.get("stopped") or ()), *(event.detail.get("started") or ())]
        return any(map(runs_controllers, named))
    if event.verb == "response" and event.detail.get("code") in REJECTION_CODES:
        return runs_controllers(event.target) and not options.get("controller")
    if not is_reconciliation(event, options):
        return False
    return by == "message" or event.detail.get("act", IDLE) != IDLE


def make_stop_filter(
    cluster: ClusterLike, by: str, options: dict[str, Any]
) -> Callable[[Event], bool]:
    return lambda event: is_stop(event, by, options)


def stops_at_timers(cluster: ClusterLike, by: str, options: dict[str, Any]) -> bool:
    """Check whether periodic reconciliations count as steps."""
    return by == "message"


def find_concluding_reconciliation(cluster: ClusterLike, cursor: Cursor) -> int:
    """Return the latest reconciliation of the object that the last step acted on, or 0.

    It is not a step, because it has nothing to do, but it shows that the action worked.
    """
    if not cursor.focus:
        return 0
    trace = cluster.trace
    action = trace[cursor.focus - 1]
    turns = index_of(cluster, "turns", get_reconciling_controller)
    for number in reversed(turns.list_until(get_reconciling_controller(action), cursor.event)):
        if number <= action.id:
            break
        if trace[number - 1].detail.get("key") == action.detail.get("key"):
            return number
    return 0


def _get_leadership_act(event: Event) -> str:
    is_change = event.target.startswith(MANAGER) and "leader" in event.detail
    return str(event.detail.get("act", "")) if is_change else ""


def _has_lost_lease(cluster: ClusterLike, event: int) -> bool:
    """Check whether the controller manager that was elected last has stopped leading."""
    index, trace = index_of(cluster, "manager leadership", _get_leadership_act), cluster.trace
    won, lost = index.find_last("lead", event), index.find_last("stop leading", event)
    return lost > won and (not won or trace[won - 1].target == trace[lost - 1].target)


def _belongs_to_chapter(cluster: ClusterLike, cursor: Cursor, action: Event) -> bool:
    """Check whether a recent action sent its requests during the chapter that is shown."""
    trace = cluster.trace
    if cursor.shows != CHAPTER or trace[cursor.event - 1].ns - action.ns > RECENT_NS:
        return False
    chapters = get_story(cluster, cursor.event).outline.chapters
    start = next((one.start for one in chapters if one.end >= cursor.event), cursor.event)
    return action.ns + LANDS_NS >= trace[start - 1].ns


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    """Return each controller's last reconciliation, and the replica mismatches."""
    trace = cluster.trace
    moment = cursor.read_store(cluster)
    latest = _get_last_reconciliations(cluster, cursor.event, options.get("controller"))
    if cursor.shows == CHAPTER:
        # Finding nothing to do for another object must not hide the action behind the chapter.
        for row in latest.values():
            action = trace[row["acted"] - 1] if row["acted"] else None
            if action and action.detail.get("key") != row["key"]:
                if _belongs_to_chapter(cluster, cursor, action):
                    row.update(_describe_reconciliation(action), acted=action.id)
    focus = trace[cursor.focus - 1] if cursor.focus else None
    shown = cursor.focus
    if focus is not None and is_reconciliation(focus, options):
        name = focus.detail["controller"]
        if cursor.shows == STEP or _belongs_to_chapter(cluster, cursor, focus):
            latest[name] = {
                **_describe_reconciliation(focus),
                "acted": latest.get(name, {}).get("acted", 0),
            }
        elif latest[name]["event"] != focus.id:
            # The controller has compared again since that step, which is therefore out of date.
            focus, shown = None, latest[name]["event"]
    chosen = sorted(latest.values(), key=lambda row: (-row["acted"], -row["event"]))
    chosen = [row for row in chosen if row["acted"] or row["event"] == shown][:MAX_CONTROLLERS]
    order, down = list(ACTORS), list_stopped_components(cluster, cursor.event)
    managers = [name for name in cluster.world.components if name.startswith(MANAGER)]
    servers = [name for name in cluster.world.components if name.startswith("apiserver-")]
    stopped = MANAGER in down and down.issuperset(managers)
    is_leaderless = not stopped and _has_lost_lease(cluster, cursor.event)
    stopped |= is_leaderless
    for row in chosen:
        process = row.pop("process")
        row["stopped"] = process in down or (is_leaderless and process in managers)
        if trace[cursor.event - 1].ns - trace[row["event"] - 1].ns > RECENT_NS:
            row["is_old"] = True
    chosen.sort(key=lambda row: order.index(row["name"]) if row["name"] in order else len(order))
    queues = {} if stopped else loops.read_queue_causes(cluster, cursor.event)
    return {
        "revision": moment.revision,
        "focus": shown,
        "controller": options.get("controller") or "",
        "stopped": stopped,
        **({"leaderless": True} if is_leaderless else {}),
        **({"api_stopped": True} if servers and down.issuperset(servers) else {}),
        "lanes": chosen,
        "idle": len(ACTORS) - sum(row["name"] in ACTORS for row in chosen),
        "gaps": [
            row | {"tone": get_workload_tone(cluster, row["name"], kind=row["kind"])}
            for row in _find_mismatches(moment)
        ],
        "queues": {name: list(keys) for name, keys in queues.items()},
        "queue_lengths": {name: count_events(keys.values()) for name, keys in queues.items()},
        "sends": build_messages(trace, focus, cursor.event) if focus is not None else [],
    }


def build_messages(trace: Any, focus: Event, until: int) -> list[list[dict[str, Any]]]:
    """Return the watch event that triggered a reconciliation, followed by the requests it sent."""
    if not get_reconciling_controller(focus):
        return []
    watch_events, requests = [], []
    cause = trace[focus.cause - 1] if focus.cause else None
    if cause is not None and cause.verb == "watched":
        what = {"ADDED": "new", "DELETED": "deleted"}.get(cause.detail["type"], "changed")
        watch_events.append(
            {
                "source": "api",
                "target": "",
                "text": f"{cause.detail['kind']} {what}",
                "watch": True,
                "event": cause.id,
                "sender": cite(cause, "actor"),
                "receiver": cite(cause, "target"),
            }
        )
    for number in range(focus.id + 1, min(until, focus.id + MAX_REQUEST_EVENTS) + 1):
        item = trace[number - 1]
        if item.cause == focus.id and item.verb == "request":
            label = f"{item.detail.get('verb', item.detail.get('method'))} {item.detail['kind']}"
            requests.append(
                {
                    "source": "",
                    "target": "api",
                    "text": label,
                    "actor": "controllers",
                    "event": item.id,
                    "sender": cite(item, "actor"),
                    "receiver": cite(item, "target"),
                }
            )
    return [beat for beat in (watch_events, requests) if beat]


def build_frame_before_step(data: dict[str, Any]) -> dict[str, Any] | None:
    """Return the frame to show while the watch event travels, before the controller has acted."""
    if not data["sends"]:
        return None
    lanes = [
        {**row, "act": None} if row["event"] == data["focus"] else row for row in data["lanes"]
    ]
    return {**data, "lanes": lanes, "still": True}


def _get_last_reconciliations(
    cluster: ClusterLike, event: int, wanted: str | None
) -> dict[str, dict[str, Any]]:
    """Return each controller's last reconciliation, and the ID of its last action."""
    turns, acts = (
        index_of(cluster, "turns", get_reconciling_controller),
        index_of(cluster, "acts", get_acting_controller),
    )
    out = {}
    for name in turns.ids if wanted is None else [wanted]:
        taken = turns.list_until(name, event)
        if taken:
            acted = acts.list_until(name, event)
            row = _describe_reconciliation(cluster.trace[taken[-1] - 1])
            out[name] = {**row, "acted": acted[-1] if acted else 0}
    return out


def _describe_reconciliation(event: Event) -> dict[str, Any]:
    detail = event.detail
    desired, current = detail.get("desired"), detail.get("current")
    act = str(detail.get("act", IDLE))
    does = " ".join(describe_action(event)).strip()
    if detail["controller"] == NODE_CONTROLLER and "removed" in detail:
        act = does
    if detail["controller"] == NODE_CONTROLLER and "taints" in act:
        # Taints follow the node's conditions and its cordon, and not its heartbeats.
        desired = current = None
    total, captions = (
        "",
        lanes.COMPARISON_CAPTIONS.get(detail["controller"], ("desired", "current")),
    )
    if detail["controller"] == NODE_CONTROLLER and isinstance(desired, int):
        captions = ("nodes", "with a recent heartbeat")
    elif (
        isinstance(desired, int)
        and isinstance(current, int)
        and _matches_difference(desired - current, act)
    ):
        total = f"{desired} − {current} = {desired - current}"
    return {
        "name": detail["controller"],
        "label": ACTORS.get(detail["controller"], detail["controller"]),
        "key": str(detail.get("key", "")),
        "desired": _format_state(desired),
        "current": _format_state(current),
        "sum": total,
        "captions": list(captions),
        "facts": cite_fields(event, "desired", "current", "act", "key"),
        "act": "" if act == IDLE else act,
        "does": "" if act == IDLE else does,
        "event": event.id,
        "process": event.target,
        "acted": 0,
    }


def _matches_difference(difference: int, act: str) -> bool:
    """Check whether an action is exactly the difference between desired and current replicas."""
    if act == IDLE:
        return not difference
    verb, _, count = act.partition(" ")
    return (verb, count) == ("create" if difference > 0 else "delete", str(abs(difference)))


def _format_state(value: Any) -> str:
    """Format a desired or current state, which may be a mapping such as `{"pods": 2}`."""
    if isinstance(value, dict):
        return ", ".join(f"{key} {each}" for key, each in value.items())
    return "" if value is None else str(value)


def _find_mismatches(moment: Any) -> list[dict[str, Any]]:
    """Find the objects whose pod count differs from their desired replicas."""
    pods: dict[str, list[str]] = {}
    for pod in moment.list("Pod"):
        metadata = pod["metadata"]
        has_ended = get(pod, "status", "phase") in ("Failed", "Succeeded")
        if has_ended or metadata.get("deletionTimestamp"):
            continue
        for owner in metadata.get("ownerReferences") or ():
            if owner.get("controller"):
                name = f"{metadata.get('namespace', '')}/{metadata['name']}"
                pods.setdefault(owner["uid"], []).append(name)
    for child in moment.list("ReplicaSet"):
        for owner in child["metadata"].get("ownerReferences") or ():
            if owner.get("controller"):
                below = pods.get(child["metadata"].get("uid", ""), [])
                pods.setdefault(owner["uid"], []).extend(below)
    out = []
    for kind in REPLICATED_KINDS:
        for obj in moment.list(kind):
            metadata = obj["metadata"]
            desired = int(get(obj, "spec", "replicas", default=1))
            owned = pods.get(metadata.get("uid", ""), [])
            current = len(owned)
            # An object that is being deleted no longer wants its replicas.
            if desired != current and not metadata.get("deletionTimestamp"):
                facts: list[Fact] = [
                    cite_object(obj, "spec", "replicas", kind=kind),
                    compute("count", *(cite_name("Pod", pod) for pod in owned)),
                ]
                if get_replica_failure(obj):
                    facts.append(cite_object(obj, "status", "conditions", kind=kind))
                name = f"{metadata.get('namespace', '')}/{metadata['name']}"
                out.append(
                    {
                        "kind": kind,
                        "name": name,
                        "desired": desired,
                        "current": current,
                        "refused": get_replica_failure(obj),
                        "facts": facts,
                    }
                )
    return out


def describe_frame(data: dict[str, Any]) -> Words:
    """Return the alt text and the tables."""
    alt = f"The latest work of {plural(len(data['lanes']), 'controller')}."
    if data.get("api_stopped"):
        alt += " The API server is stopped."
    if data["stopped"]:
        alt += f" {lanes.describe_outage(data)}."
    for row in data["gaps"][:3]:
        alt += f" {row['kind']} {row['name']}: desired {row['desired']}, current {row['current']}"
        alt += (
            f", because the last attempt was rejected: {row['refused']}." if row["refused"] else "."
        )
    turns = tuple(
        (
            row["label"],
            "stopped"
            if row["stopped"]
            else ", ".join(data["queues"].get(row["name"], ())) or "empty",
            row["key"],
            row["desired"],
            row["current"],
            lanes.mark_age(row, row["act"] or "nothing to do"),
        )
        for row in data["lanes"]
    )
    gaps = tuple(
        (f"{row['kind']} {row['name']}", str(row["desired"]), str(row["current"]), row["refused"])
        for row in data["gaps"]
    )
    tables = (
        Table(
            "Latest work of each controller",
            ("controller", "queue", "object", "desired", "current", "action"),
            turns,
        ),
        Table("Replica mismatches", ("object", "desired", "current", "refused"), gaps),
    )
    return Words(alt=alt, tables=tuple(table for table in tables if table.rows))


def describe_selection(
    cluster: ClusterLike, cursor: Cursor, data: dict[str, Any], kind: str, name: str
) -> list[list[str]]:
    """Return the side panel's rows for the selected controller."""
    return loops.describe_controller(cluster, cursor.event, name) if kind == "loop" else []


def format_title(data: dict[str, Any]) -> str:
    return f"controllers · {ACTORS.get(data['controller'], 'all controllers')}"


KIND = Kind(
    "controllers",
    format_title,
    build_frame,
    lanes.draw,
    describe_frame,
    make_stop_filter,
    routine=stops_at_timers,
    details=describe_selection,
    before=build_frame_before_step,
    lands_ns=LANDS_NS,
    conclusion=find_concluding_reconciliation,
)
