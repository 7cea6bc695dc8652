"""Build the frames of the scheduler view, for a pod that is waiting, decided or previewed."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.objects import get, key_of
from kubelab.explain.past import find_object
from kubelab.explain.scheduling.attempts import ATTEMPTS, get_event_pod
from kubelab.explain.scheduling.scene import RESOURCES, get_owner, is_old_revision
from kubelab.sim.kernel import Event
from kubelab.sim.records.reason_names import DecisionReason
from kubelab.sim.records.reasons import get_reason
from kubelab.views.core.arguments import find_similar_pods
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing.workload_colors import get_workload_colors
from kubelab.views.core.stepping.stop_filter import StatefulFilter
from kubelab.views.scheduler_view import preview, queue, replicas
from kubelab.views.scheduler_view.bars import Frame
from kubelab.views.scheduler_view.decided import describe_decided, describe_outcome, describe_row
from kubelab.views.scheduler_view.nodes import Scene
from kubelab.views.scheduler_view.other_apps import list_other_apps
from kubelab.views.scheduler_view.previewed import describe_previewed
from kubelab.views.scheduler_view.rows import choose_rows, group_nodes
from kubelab.views.scheduler_view.shown import Shown, choose_shown
from kubelab.views.scheduler_view.subject import find_app
from kubelab.views.scheduler_view.waiting import describe_waiting


@dataclass
class _FilterState:
    leader: str = "scheduler"


def select_stops(cluster: ClusterLike, by: str, options: dict[str, Any]) -> Callable[[Event], bool]:
    """Stop at decisions and, when stepping by message, also when a pod arrives or is bound."""

    def is_stop(event: Event, state: _FilterState) -> bool:
        if event.target.startswith("scheduler") and "/" not in event.target:
            if event.verb in ATTEMPTS or get_reason(event.detail) == DecisionReason.LEAD:
                state.leader = event.target
        pod = get_event_pod(event) if event.target == state.leader else ""
        if not pod or pod != (options.get("pod") or pod):
            return False
        app = None if options.get("pod") else options.get("app")
        if app and find_app(cluster, pod, event.id) != app:
            return False
        return by == "message" or event.verb in ATTEMPTS

    return StatefulFilter(is_stop, _FilterState())


def explain_end(cluster: ClusterLike, options: dict[str, Any]) -> str:
    """Say why no decision can follow, so that Step does not run through unrelated waits."""
    moment = cluster.at(event=len(cluster.trace))
    pod = find_object(moment, "Pod", options["pod"]) if options.get("pod") else None
    # Until the kubelet has reported, the response to the binding may still be on its way.
    if not get(pod, "spec", "nodeName") or not get(pod, "status", "startTime"):
        return ""
    # Any other pod can be replaced by one of the same name.
    owners = get(pod, "metadata", "ownerReferences") or ()
    if any(owner["kind"] not in ("ReplicaSet", "Job", "DaemonSet") for owner in owners):
        return ""
    return "This pod has a node, and a pod is scheduled only once. Press Back for earlier steps."


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    """Describe the pod, the nodes and as much of the decision as the cursor reveals."""
    shown = choose_shown(cluster, cursor, options)
    pod, moment, scene, record = shown.key, shown.moment, shown.scene, shown.record
    data = _start_frame(cluster, cursor, shown, options)
    if record is None:
        data |= describe_waiting(cluster, cursor, shown, data["waiting"])
    elif record.changes:
        data |= describe_previewed(cluster, cursor, shown, record)
    else:
        data |= describe_decided(cluster, cursor, shown, record)
    queue.mark_unattended(cluster, cursor.event, moment, data["waiting"], pod)
    data |= _describe_replicas(cluster, cursor, moment, scene, data)
    ran = [gate["plugin"] for gate in data["gates"] if gate["ran"]]
    search = options.get("find") or ""
    groups = group_nodes(scene, record, ran, data["done"])
    data["rows"] = [describe_row(scene, record, *row, data) for row in choose_rows(groups, search)]
    if record is not None:
        data |= describe_outcome(cluster, cursor, scene, record, data, search)
    # A preview is about one app, and the others might get other nodes in it.
    data["chips"] = [] if data.get("what_if") else list_other_apps(cluster, cursor, options, pod)
    colors = get_workload_colors(cluster, cursor.event)
    data["labels"] = {key: colors.get_label(key) for key in (pod, *_list_drawn_pods(data))}
    data["old"] = _list_old_pods(scene, data)
    data["labels"] |= dict.fromkeys(data["old"], f"old {data['app']}")
    return data


def _list_old_pods(scene: Scene, data: Frame) -> list[str]:
    """Return the keys of the pods that a rollout has yet to replace."""
    if data["stall"]:
        return list(data["stall"]["old"])
    if not (scene.pod and get_owner(scene.pod)) or data.get("what_if"):
        return []
    drawn = (pod for row in data["rows"] for pod in scene.pods.get(row["name"], ()))
    return [key_of(pod) for pod in drawn if is_old_revision(pod, scene.pod)]


def _start_frame(
    cluster: ClusterLike, cursor: Cursor, shown: Shown, options: dict[str, Any]
) -> Frame:
    """Return the fields that every frame has, as they are before any decision."""
    pod, obj, moment, scene = shown.key, shown.pod, shown.moment, shown.scene
    focus = cluster.trace[cursor.focus - 1] if cursor.focus else None
    # The pods that wait in a cut have not left the queue, although they have by its last event.
    queued_at = cursor.focus if cursor.cut else cursor.event
    requested, colors = scene.requirements.pod, get_workload_colors(cluster, cursor.event)
    return {
        "revision": moment.revision,
        "pod": pod,
        "subject": shown.app,
        "wanted": options.get("pod") or "",
        "exists": obj is not None,
        "alike": [] if obj is not None else find_similar_pods(moment, pod),
        "bound": get(obj, "spec", "nodeName", default=""),
        "waiting": queue.list_pending_pods(cluster.trace, queued_at, moment, pod),
        "nodes": len(scene.names),
        "names": scene.names,
        "needs": scene.requirements.summary,
        "decided": shown.record is not None,
        "done": False,
        "step": ("", ""),
        "resource": "cpu",
        "request": requested.requests.cpu if requested else 0,
        "requests": {
            name: requested.requests.get_quantity(name) if requested else 0 for name in RESOURCES
        },
        "priority": get(scene.pod, "spec", "priority"),
        "gates": [],
        "winner": None,
        "scale": [],
        "points": None,
        "preemption": None,
        "preempted": None,
        "fix": None,
        "is_edited": False,
        "changed_nodes": [],
        "unchanged": [],
        "stall": None,
        "eviction": "",
        "cause": None,
        "surprise": None,
        "woken_by": "",
        "tone": colors.find("Pod", pod) or colors.get_next(),
        "nomination": get(obj, "status", "nominatedNodeName", default=""),
        "is_confirmation": bool(focus and focus.detail.get("bound") == pod),
    }


def _list_drawn_pods(data: dict[str, Any]) -> list[str]:
    """Return the keys of the pods that have a block in a node's bars."""
    rows = [*data["rows"], *(data["preemption"] or {}).get("rows", ())]
    usages = [*rows, *(row["other"] for row in rows if row.get("other"))]
    return [block["pod"] for usage in usages for block in usage.get("blocks", ())]


def _describe_replicas(
    cluster: ClusterLike, cursor: Cursor, moment: SnapshotLike, scene: Scene, data: Frame
) -> dict[str, object]:
    """Describe the pod and its replicas, each on its node or waiting for one."""
    pod = find_object(moment, "Pod", data["pod"]) if data["exists"] else scene.pod
    if pod is None or data.get("is_announced"):
        return {"replicas": [], "shown": None, "app": "", "movable": 0, "uncreated": 0}
    if data["unchanged"]:
        rows: list[replicas.Replica] = [one.copy() for one in data["replicas"]]
    else:
        until = cursor.focus if cursor.cut else cursor.event
        rows = replicas.describe_replicas(cluster, moment, pod, scene.locate_pods(), until)
        # With a cut, the position is a chapter of the story, which tells of all its pods at once.
        if data["decided"] and not cursor.cut:
            replicas.hold_back(cluster, rows, cursor.event)
    shown = next(one for one in rows if one["is_shown"])
    if data["decided"] or data["winner"]:
        shown["node"], shown["requests"] = data["winner"] or "", data["requests"]
        has_failed = data["done"] and not data["victims"]
        is_placed = shown["node"] and not data.get("volume")
        shown["state"] = (
            "placed"
            if is_placed
            else "unschedulable"
            if has_failed and not shown["node"]
            else "waiting"
        )
    workload = replicas.read_workload(moment, pod)
    wanted = get(workload, "spec", "replicas", default=0)
    if data["unchanged"]:
        wanted = data["changes"].get("replicas", wanted) if data["stall"] else 0
    return {
        "replicas": rows,
        "shown": shown,
        "app": replicas.name_app(pod),
        "movable": preview.count_movable(pod, workload) if data["exists"] else 0,
        "uncreated": max(wanted - len(rows), 0),
    }
