"""Collect the data for one frame of the cluster view: nodes, pods, objects and messages.

Objects are read both before and after the step, so that changes can be highlighted. The set of
stopped components is derived from the faults that were injected up to that point.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get
from kubelab.api.podstatus import PodSummary, is_true
from kubelab.api.status_conditions import get_condition
from kubelab.explain.actions import is_user_action
from kubelab.explain.outages import Outages, list_stopped_components
from kubelab.explain.past import find_object
from kubelab.explain.writers import get_request
from kubelab.sim.kernel import Event
from kubelab.sim.links import get_role
from kubelab.sim.plurals import get_natural_sort_key
from kubelab.sim.tree import VIEW_CACHE_LIMIT, memoize_by_identity
from kubelab.views.capacity import Allocation, format_amount, get_node_allocations, get_node_usage
from kubelab.views.cluster_view import board, mosaic, search, shown, sources, story
from kubelab.views.cluster_view.nodes import UNLISTED
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.decisions import describe_action, is_decision, is_refusal
from kubelab.views.core.evidence import Fact, cite, cite_fields, cite_revision, cite_state
from kubelab.views.core.landing import NODE_GROUPING_WINDOW_NS, are_alike
from kubelab.views.core.palette import get_actor, get_label
from kubelab.views.core.stand_ins import get_stand_in_names
from kubelab.views.core.workload_colors import get_workload_colors

# The view never stops at heartbeats, Events or reads.
NOISE = ("/registry/leases/", "/registry/events/", "compact_rev_key", "/registry/masterleases/")
NOISY_KINDS = ("Lease", "Event")
READS = ("GET", "")
# Suffixes of the kubectl statuses that indicate a failing container.
FAILURE_SUFFIXES = ("BackOff", "Error", "Killed", "CannotRun")
ZONE = "topology.kubernetes.io/zone"
# The maximum number of events to search for similar decisions.
MAX_SIMILAR_EVENTS = 400


def is_stop(event: Event, by: str, options: dict[str, Any]) -> bool:
    """Check whether the view stops at an event.

    It always stops at decisions and user actions. With `by="message"`, it also stops at the
    requests, writes and watch events that carry them out.
    """
    if is_decision(event) or is_user_action(event):
        return True
    if by != "message":
        return False
    detail, verb = event.detail, event.verb
    if event.target.startswith("etcd"):
        return verb in ("txn", "put", "delete_range") and _is_change(event)
    if verb == "request":
        return detail.get("method") not in READS and detail.get("kind") not in NOISY_KINDS
    if verb == "watched":
        return detail.get("kind") not in NOISY_KINDS and detail.get("type") not in (
            "BOOKMARK",
            None,
        )
    return verb == "create_container"


def _is_change(event: Event) -> bool:
    detail = event.detail
    return bool(detail.get("change")) and not str(detail.get("key", "")).startswith(NOISE)


def _is_for_stopped_kubelet(cluster: ClusterLike, event: Event) -> bool:
    """Check for news of a pod that reaches only the cache that a large cluster's kubelets share."""
    detail = event.detail
    if (event.target, event.verb, detail.get("kind")) != ("kubelets", "watched", "Pod"):
        return False
    if not (stopped := list_stopped_components(cluster, event.id)):
        return False
    key = f"{detail.get('namespace')}/{detail.get('name')}"
    pod = find_object(cluster.at(event=event.id), "Pod", key)
    return f"kubelet/{get(pod, 'spec', 'nodeName')}" in stopped


def make_stop_filter(
    cluster: ClusterLike, by: str, options: dict[str, Any]
) -> Callable[[Event], bool]:
    """Return the predicate for stops. Similar decisions made at the same time form one stop."""
    recent: list[Event] = []
    reported: dict[str, Any] = {}

    def is_filtered_stop(event: Event) -> bool:
        if not is_stop(event, by, options) or _is_for_stopped_kubelet(cluster, event):
            return False
        if by != "message":
            status, pod = event.detail.get("status"), str(event.detail.get("pod"))
            if event.target.startswith("kubelet/") and status:
                # Skip a status report that repeats the previous one, as in a crash loop.
                known, reported[pod] = reported.get(pod), status
                if known == status:
                    return False
            recent[:] = [
                other for other in recent if event.ns - other.ns <= NODE_GROUPING_WINDOW_NS
            ]
            if any(are_alike(cluster.trace, other, event) for other in recent):
                return False
            recent.append(event)
        return True

    return is_filtered_stop


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    """Return the state of the cluster at the cursor, and what the step changed."""
    moment = shown.get_snapshot_for_step(cluster, cursor.event, cursor.focus)
    now = _read_nodes(cluster, moment, cursor.event)
    event = cluster.trace[cursor.focus - 1] if cursor.focus else None
    before = shown.get_snapshot_for_step(cluster, cursor.since, cursor.told) if event else moment
    previous = _read_nodes(cluster, before, cursor.since) if event else now
    rows = now["nodes"]
    stand_ins = get_stand_in_names(cluster, cursor.event)
    read_at = now["read_at"], previous["read_at"]
    unscheduled = [row["name"] for row in now["tray"]]
    data = {
        "revision": moment.revision,
        "was_revision": before.revision,
        **now,
        "was": previous,
        "focus": cursor.focus,
        "components": _list_control_plane(cluster, now["down"], cursor.event, stand_ins),
        **({"stand_ins": stand_ins} if stand_ins else {}),
        "touched": get_subject(event) if event else "",
        "message": _describe_message(event) if event else None,
        "found": search.found(rows, str(options.get("find") or "")),
        "lens": search.get_selected_node(cluster, rows),
        "apart": search.list_isolated(cluster) if cursor.event >= len(cluster.trace) else [],
        **_read_step(cluster, cursor, moment, before, read_at, unscheduled),
    }
    for record in data["records"]:
        record["tone"] = get_workload_colors(cluster).get_tone(record["kind"], record["name"])
    # Only the nodes that get a card show numbers, so only those are cited.
    earlier = board.build_frame_before_step(data)
    for target, snapshot, drawn in ((data, moment, data), (previous, before, earlier)):
        is_mosaic = len(drawn["nodes"]) > board.MAX_DETAILED_NODES
        cards = mosaic.choose_detailed_nodes(drawn) if is_mosaic else drawn["nodes"]
        target["cpu"] = sources.cite_cpu(snapshot, drawn["read_at"], (n["name"] for n in cards))
    return data


def _read_nodes(cluster: ClusterLike, moment: Any, event: int) -> dict[str, Any]:
    """Return the nodes, their pods and the stopped components after an event."""
    nodes, pods = moment.list("Node"), moment.list("Pod")
    place = get_node_allocations(nodes, pods)
    outages, colors = Outages(cluster, event), get_workload_colors(cluster)
    down = outages.stopped
    drawn = [build_pod_row(pod) for pod in pods]
    for row in drawn:
        row["tone"] = colors.get_tone("Pod", row["name"])
        row["state"], row["word"] = outages.correct_pod(
            row["name"], row["node"], row["state"], row["word"]
        )
    for key, node in outages.list_unlisted_pods(pods):
        row = {"name": key, "short": key.partition("/")[2], "node": node, "owner": "", "ip": ""}
        row |= {"state": "unreported", "word": UNLISTED, "restarts": 0}
        drawn.append(row | {"tone": colors.get_tone("Pod", key)})
    # Find CoreDNS processes that were stopped without the API server knowing yet.
    servers = [
        row
        for row in drawn
        if f"coredns/{row['short']}" in down and f"kubelet/{row['node']}" not in down
    ]
    for row in servers:
        row["state"] = row["word"] = "stopped"
    pods_by_node: dict[str, list[dict[str, Any]]] = {}
    for row in drawn:
        pods_by_node.setdefault(row["node"], []).append(row)
    use = get_node_usage(pods)
    rows = [
        build_node_row(node, place, pods_by_node.get(node["metadata"]["name"], []), down, use)
        for node in nodes
    ]
    rows.sort(key=lambda row: get_natural_sort_key(row["name"]))
    known = {row["name"] for row in rows}
    # The controllers move to another replica when the first controller manager stops.
    names = cluster.world.components if "controller-manager" in down else ()
    standby = next((n for n in names if n.startswith("controller-manager-") and n not in down), "")
    return {
        "nodes": rows,
        "tray": [row for row in drawn if row["node"] not in known],
        "servers": [f"coredns/{row['short']}" for row in servers],
        "down": sorted(down),
        **({"manager": standby} if standby else {}),
        "read_at": {"": event, **getattr(moment, "held_at", {})},
        "revision_fact": cite_revision(event, moment.revision),
    }


def _read_step(
    cluster: ClusterLike,
    cursor: Cursor,
    moment: Any,
    before: Any,
    read_at: tuple[sources.ReadAt, sources.ReadAt],
    unscheduled: list[str],
) -> dict[str, Any]:
    """Return the objects that a step involves and the messages that were sent during it."""
    if not cursor.focus:
        workloads = [
            (kind, story.get_full_name(obj))
            for kind in ("Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Job", "Pod")
            for obj in moment.list(kind)
            if obj["metadata"].get("namespace") != "kube-system"
            and not obj["metadata"].get("ownerReferences")
        ]
        return {
            **_read_records(moment, before, workloads, None, read_at, unscheduled),
            "sent": [],
            "heard": [],
            "acts": "",
            "also": [],
            "same": [],
            "doing": {},
            "doing_facts": [],
            "hands": [],
            "refused": "",
            "rejection": [],
            "ends": {},
        }
    trace = cluster.trace
    event = trace[cursor.focus - 1]
    written, own_writes = shown.get_writes_of_step(cluster, cursor)
    acts = story.get_actor_name(trace, event)
    notifications: list[list[Any]] = []
    same = [event, *_find_similar_decisions(trace, event, cursor.event)]
    for other in same:
        notification = story.describe_watch_event(trace, other)
        if notification is not None:
            notifications.append([*notification, story.get_actor_name(trace, other), other.id])
    # List the subject of the decision first, followed by the other objects that were written.
    kind, _, name = get_subject(event).partition(" ")
    about = [(kind, name)] if name else []
    actions = story.describe_pod_actions(trace, same, {write.name for write in written})
    about += [("Pod", pod) for pod in actions]
    about += [(row[0], row[1]) for row in notifications]
    visible_writes = story.filter_visible_writes(moment, before, written)
    about += [(write.kind, write.name) for write in visible_writes]
    own = next(
        ((write.kind, write.name) for write in visible_writes if write.event in own_writes), None
    )
    return {
        **_read_records(moment, before, about, own, read_at, unscheduled),
        "sent": [_describe_write(moment, before, write) for write in written],
        "heard": notifications,
        "acts": acts,
        "also": [story.get_actor_name(trace, other) for other in same[1:]],
        "same": [
            story.name_decision_subject(other)
            for other in same[1:]
            if "key" not in other.detail or other.detail["key"] != event.detail.get("key")
        ],
        "doing": actions,
        "doing_facts": cite_fields(event, "status") if event.target.startswith("tools/") else [],
        "hands": story.list_fault_targets(event),
        **_describe_rejection(trace, event),
        "ends": _cite_arrows(trace, same, written),
    }


def _read_records(
    moment: Any,
    before: Any,
    about: list[tuple[str, str]],
    own: tuple[str, str] | None,
    read_at: tuple[sources.ReadAt, sources.ReadAt],
    unscheduled: list[str],
) -> dict[str, Any]:
    """Describe as many of the objects as fit inside the API server, and count the others."""
    kept, left = story.choose_objects(moment, before, about, own, unscheduled)
    records: list[dict[str, Any]] = []
    for kind, name, obj in kept:
        now, previous = find_object(moment, kind, name), find_object(before, kind, name)
        row = story.describe_object(now if now is not None else obj, kind)
        row["was"] = (
            None if previous is None else dict(story.describe_object(previous, kind)["fields"])
        )
        row |= {"gone": now is None, "slot": len(records), "maker": story.controller_of(obj, kind)}
        row["facts"] = [
            fact
            for version, events in zip((now, previous), read_at, strict=True)
            if version is not None
            for fact in sources.cite_summary(
                version, kind, sources.get_read_event(events, kind, name)
            )
        ]
        records.append(row)
    deleted = {
        f"{kind} {name}": sources.get_read_event(read_at[1], kind, name)
        for kind, name in about
        if left and find_object(moment, kind, name) is None
    }
    return {
        "records": records,
        "others": story.summarize_objects(left, {**read_at[0], **deleted}),
    }


def _describe_rejection(trace: Any, event: Event) -> dict[str, Any]:
    """Describe the request that the API server rejects in an event, if there is one."""
    if not is_refusal(event):
        return {"refused": "", "rejection": []}
    request = (get_request(trace, event) or event).detail
    # An eviction or a binding is created, not the pod that it names.
    part = request.get("subresource") if request.get("verb") == "create" else ""
    subject = part or request.get("kind") or ""
    action = f"{request.get('verb') or ''} {subject}".strip()
    return {
        "refused": action or "request",
        "rejection": [cite(event, field) for field in ("code", "reason", "message")],
    }


def _cite_arrows(
    trace: Any, decisions: list[Event], written: list[story.Write]
) -> dict[str, list[Fact]]:
    """Cite the sender and the receiver of each arrow of a step."""
    ends = {f"write/{w.event}": story.cite_request(trace, trace[w.event - 1]) for w in written}
    for event in decisions:
        watched = story.watch_event(trace, event)
        if watched is not None:
            receiver = cite(event, "controller" if event.detail.get("controller") else "target")
            ends[f"watch/{event.id}"] = [cite(watched, "actor"), receiver]
    focus = decisions[0]
    if is_refusal(focus):
        ends["rejection"] = story.cite_request(trace, focus)
    for key, _ in story.list_fault_targets(focus):
        ends[key] = story.cite_fault_target(focus, key.removeprefix("actor/"))
    return ends


def _describe_write(moment: Any, before: Any, write: story.Write) -> list[Any]:
    """Convert a write to a list, labeling a binding with its node and a pod update with its
    status.
    """
    if write.kind == "Pod" and write.text in ("status", "update"):
        previous, now = (find_object(at, write.kind, write.name) for at in (before, moment))
        if previous is not None and now is not None:
            old, new = (
                dict(story.get_summary_fields(obj, "Pod"))["status"] for obj in (previous, now)
            )
            write = write._replace(
                text=story.label_status_change(old, new) if new != old else write.text
            )
    if write.text == "binding":
        node = get(
            find_object(moment, write.kind, write.name) or {}, "spec", "nodeName", default=""
        )
        write = write._replace(text=str(node) or write.text)
    return list(write)


def _find_similar_decisions(trace: Any, event: Event, until: int) -> list[Event]:
    """Find similar decisions made at the same time, for example by the kubelets of several
    nodes.
    """
    out = []
    for index in range(event.id, min(until, event.id + MAX_SIMILAR_EVENTS)):
        item = trace[index]
        if item.ns - event.ns > NODE_GROUPING_WINDOW_NS:
            break
        if is_decision(item) and are_alike(trace, event, item):
            out.append(item)
    return out


def _list_control_plane(
    cluster: ClusterLike, down: set[str], event: int, stand_ins: dict[str, str]
) -> list[dict[str, Any]]:
    names = [
        name
        for name in cluster.world.components
        if name == "you"
        or get_role(name) in ("controller-manager", "scheduler")
        or name.startswith(("apiserver-", "etcd-", "operator/", "outside/"))
    ]
    order = ("you", "apiserver", "etcd", "controller-manager", "operator", "scheduler", "outside")
    names.sort(
        key=lambda name: (next(i for i, head in enumerate(order) if name.startswith(head)), name)
    )
    return [
        {
            "name": name,
            "label": stand_ins.get(get_role(name)) or _get_display_name(name, cluster),
            "actor": get_actor(name),
            "stopped": name in down,
            "fact": cite_state(event, name, name in down, "stopped"),
        }
        for name in names
    ]


def _get_display_name(name: str, cluster: ClusterLike) -> str:
    """Return a component's display name, which is numbered if there are several instances."""
    role = get_role(name)
    if f"{role}-2" not in cluster.world.components:
        return get_label(name)
    first = role if role in ("controller-manager", "scheduler") else f"{role}-1"
    return f"{get_label(first)} {name[len(role) + 1 :] or 1}"


def build_pod_row(pod: Any) -> dict[str, Any]:
    """Return the data that is drawn for a pod, including its node and its kubectl status."""
    return _row(pod).copy()


def _build_row(pod: Any) -> dict[str, Any]:
    metadata = pod["metadata"]
    tally = PodSummary(pod)
    state, word = _get_state(pod, tally.label)
    owner = next((ref.get("name") for ref in metadata.get("ownerReferences") or ()), "")
    return {
        "name": f"{metadata.get('namespace', '')}/{metadata['name']}",
        "short": metadata["name"],
        "node": get(pod, "spec", "nodeName", default=""),
        "state": state,
        "word": word,
        "owner": owner,
        "ip": get(pod, "status", "podIP", default=""),
        "restarts": tally.restarts,
    }


_row = memoize_by_identity(_build_row, VIEW_CACHE_LIMIT)


def get_pod_state(pod: Any) -> tuple[str, str]:
    """Return a pod's state for drawing, and its status in one word."""
    row = _row(pod)
    return row["state"], row["word"]


def _get_state(pod: Any, word: str) -> tuple[str, str]:
    phase = get(pod, "status", "phase", default="Pending")
    if pod["metadata"].get("deletionTimestamp"):
        return ("unknown" if word == "Unknown" else "leaving"), word
    if not get(pod, "spec", "nodeName"):
        return "waiting", word
    if phase == "Succeeded":
        return "stopped", word
    reason = word.removeprefix("Init:")
    if phase == "Failed" or reason.endswith(FAILURE_SUFFIXES) or reason.startswith(("Err", "Inv")):
        return "failed", word
    return ("ready" if is_true(pod.get("status"), "Ready") else "working"), word


def build_node_row(
    node: Any,
    place: Any,
    pods: list[dict[str, Any]],
    down: set[str],
    use: dict[str, dict[str, int]],
) -> dict[str, Any]:
    """Return the data that is drawn for a node. `pods` holds the rows of its pods."""
    name = node["metadata"]["name"]
    ready = get_condition(node, "Ready").get("status", "False")
    state = {"True": "ready", "Unknown": "unknown"}.get(str(ready), "failed")
    word = "Ready" if ready == "True" else "NotReady"
    if get(node, "spec", "unschedulable"):
        word += ",SchedulingDisabled"
    room, used_here = place.get(name, {}), use.get(name, {})
    node_pods = pods
    if state == "unknown":
        # The kubelet has stopped reporting, so the last known state of these pods may be wrong.
        node_pods = [
            row if row["state"] == "unreported" else {**row, "state": "unknown"} for row in pods
        ]
    return {
        "name": name,
        "state": state,
        "word": word,
        "taints": [taint.get("key", "") for taint in get(node, "spec", "taints") or ()],
        "zone": str((node["metadata"].get("labels") or {}).get(ZONE, "")),
        "bars": [
            {
                "resource": res,
                "share": round(room[res].share, 4),
                "text": _format_requested(res, room[res]),
                "used": round(used_here.get(res, 0) / (room[res].total or 1), 4),
                "uses": format_amount(res, used_here.get(res, 0)),
            }
            for res in ("cpu", "memory")
            if res in room
        ],
        "pods": node_pods,
        "parts": [
            {
                "name": f"{part}/{name}",
                "label": part,
                "actor": get_actor(part),
                "stopped": f"{part}/{name}" in down,
            }
            for part in ("kubelet", "kube-proxy")
        ],
    }


def _format_requested(resource: str, room: Allocation) -> str:
    return f"{format_amount(resource, room.asked)} of {format_amount(resource, room.total)}"


def get_subject(event: Event) -> str:
    """Return the subject of an event as `Kind namespace/name`, or an empty string."""
    detail = event.detail
    key = str(detail.get("key", ""))
    if key.startswith("/registry/pods/"):
        return f"Pod {key[15:]}"
    if key.startswith("/registry/minions/"):
        return f"Node {key[18:]}"
    if detail.get("pod"):
        pod = str(detail["pod"])
        return f"Pod {pod if '/' in pod else 'default/' + pod}"
    kind, name = detail.get("kind"), detail.get("name")
    if kind in ("Pod", "Node") and name:
        return f"Pod {detail.get('namespace')}/{name}" if kind == "Pod" else f"Node {name}"
    return ""


def _describe_message(event: Event) -> dict[str, Any]:
    """Summarize an event as a message. For a decision, the receiver is the affected component."""
    detail = event.detail
    start, end = event.actor, event.target
    role = get_role(end)
    if event.verb == "schedule_one":
        start, end = event.target, f"node/{detail.get('node')}"
    elif role == "faults":
        parts = detail.get("stopped") or detail.get("started") or ()
        node = detail.get("node")
        start, end = "you", f"node/{node}" if node else str(next(iter(parts), end))
    elif role in ("controller-manager", "operator") and detail.get("act"):
        start, end = event.target, "apiserver-1"
    elif role == "kubelet" and detail.get("status"):
        start, end = event.target, "apiserver-1"
    elif role == "runtime":
        end = f"pod/{detail.get('pod')}"
    verb, about = describe_action(event)
    return {
        "from": start,
        "to": end,
        "verb": "reports" if event.verb == "watched" else verb,
        "about": about,
        "actor": get_actor(event.target if start == event.target else start),
        "event": event.id,
        "dashed": event.verb in ("watched", "watch_response"),
    }
