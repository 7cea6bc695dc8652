"""Build the frames of the scheduler view.

A decision is a single event, but the view reveals it in steps: the scheduler takes the pod, each
filter runs, the remaining nodes are scored, and pods are preempted if necessary. All steps show
the nodes as they were when the decision was made.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.helpers.origins import was_bound_before_history
from kubelab.api.objects import EMPTY, Obj, get, key_of, name_of, namespace_of, uid_of
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo, parse_pod
from kubelab.explain.chapters.subjects import list_pods
from kubelab.explain.index import MAX_SCANNED_EVENTS, index_of
from kubelab.explain.past import find_object
from kubelab.explain.readers.rejections import format_resource
from kubelab.explain.story import find_story_span
from kubelab.explain.wording.scheduling import describe_failure, describe_filtering, explain_pass
from kubelab.sim.interface.plurals import get_natural_sort_key
from kubelab.sim.kernel import Event
from kubelab.sim.records.reasons import get_reason
from kubelab.sim.templates import format_subject
from kubelab.views.core.arguments import find_similar_pods
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing.evidence import Fact, compute, constant
from kubelab.views.core.drawing.stand_ins import get_stand_in_name
from kubelab.views.core.drawing.workload_colors import get_workload_colors
from kubelab.views.core.inspection.topic import Topic, get_app
from kubelab.views.core.stepping.position import get_subject
from kubelab.views.core.stepping.stop_filter import StatefulFilter
from kubelab.views.scheduler_view import draft, needs, preview, queue, replicas, rollout
from kubelab.views.scheduler_view.arithmetic import name_fit_strategy
from kubelab.views.scheduler_view.bars import Frame
from kubelab.views.scheduler_view.nodes import (
    RESOURCES,
    Scene,
    describe_group,
    describe_node,
    describe_usage,
    explain_rejection,
)
from kubelab.views.scheduler_view.other_apps import list_other_apps
from kubelab.views.scheduler_view.preemption import (
    describe_preemption,
    describe_story_preemption,
    summarize_preemptions,
)
from kubelab.views.scheduler_view.record import (
    ATTEMPTS,
    DecisionRecord,
    find_attempt,
    find_decision,
    find_preemptions,
    get_event_pod,
    is_decision,
    load_record,
)
from kubelab.views.scheduler_view.rows import MAX_ROWS, NodeGroup, choose_rows, group_nodes
from kubelab.views.scheduler_view.subject import find_app

# The column heading of each filter, and the question that it asks about a node.
FILTERS = {
    "NodeUnschedulable": ("Cordon", "Is the node schedulable?"),
    "NodeName": ("Name", "Is it the node that the pod names?"),
    "TaintToleration": ("Taints", "Does the pod tolerate the node's taints?"),
    "NodeAffinity": ("Labels", "Do the node's labels match?"),
    "NodePorts": ("Ports", "Are the host ports free?"),
    "NodeResourcesFit": ("Resources", "Do the pod's requests fit?"),
    "VolumeRestrictions": ("Access", "Is the volume available to this pod?"),
    "NodeVolumeLimits": ("Attach", "Can the node attach more volumes?"),
    "VolumeBinding": ("Volume", "Can the volumes be used on this node?"),
    "VolumeZone": ("Zone", "Is the node in the volume's zone?"),
    "PodTopologySpread": ("Spread", "Would the pods stay evenly spread?"),
    "InterPodAffinity": ("Affinity", "Are the affinity rules between pods met?"),
    "DynamicResources": ("Devices", "Are the devices available?"),
}
MIN_FILTERS_SHOWN = 3
# If more Score plugins differ between the nodes, the last column adds up the rest.
MAX_SCORE_COLUMNS = 3
# The bars show CPU, unless a pod's share of a node's memory is this many times larger.
MEMORY_BIAS = 2


@dataclass
class _FilterState:
    leader: str = "scheduler"


def select_stops(cluster: ClusterLike, by: str, options: dict[str, Any]) -> Callable[[Event], bool]:
    """Stop at decisions and, when stepping by message, also when a pod arrives or is bound."""

    def is_stop(event: Event, state: _FilterState) -> bool:
        if event.target.startswith("scheduler") and "/" not in event.target:
            if event.verb in ATTEMPTS or get_reason(event.detail) == "lead":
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


def _load_decision(
    cluster: ClusterLike, event: Event, shown: int, pod: Obj | None, options: dict[str, Any]
) -> tuple[DecisionRecord, Scene]:
    """Load a decision and its nodes. A draft is decided anew."""
    key = event.detail["pod"]
    changes = draft.read_changes(options, key)
    if "spec" in changes and pod and not get_stand_in_name(cluster, "scheduler", shown):
        # A scheduler that is cut off does not know the present, so it repeats its last decision.
        changes["at"] = 0 if queue.find_obstacle(cluster, shown, pod) else shown
    record = preview.load_decision(cluster, event.id, changes)
    record.scene = record.scene or Scene(cluster, event.id, key)
    return record, record.scene


def _choose_filters(record: DecisionRecord) -> list[str]:
    """Choose the filters that get a column: those that reject a node, and a few common ones."""
    ran = record.get("ran") or ()
    shown = {*(record.get("refused") or ()), needs.RESOURCES_PLUGIN}
    for plugin in ("NodeUnschedulable", "TaintToleration"):
        if len(shown) < MIN_FILTERS_SHOWN:
            shown.add(plugin)
    return [plugin for plugin in ran if plugin in shown]


def _list_steps(record: DecisionRecord) -> list[tuple[str, str]]:
    filters = [("filter", plugin) for plugin in _choose_filters(record)]
    preempt = [("preempt", "")] if record.get("victims") else []
    return [("take", ""), *filters, ("end", ""), *preempt]


def count_steps(cluster: ClusterLike, event: Event, options: dict[str, Any]) -> int:
    """Return the number of steps in which an event is shown."""
    if not (get_event_pod(event) and is_decision(event)):
        return 1
    return len(_list_steps(load_record(cluster, event.id)))


def find_subject(cluster: ClusterLike, cursor: Cursor) -> tuple[str, str]:
    """Return a pod of the app that a chapter is about, if it has one, and the app's name."""
    store = cursor.read_store(cluster)
    topic = Topic(cluster, cursor)
    apps = topic.list_apps(subject) if (subject := get_subject(cursor)) else []
    app = next(iter(apps or topic.apps or topic.services), "")
    if not app:
        return cursor.pod, ""
    namespace, _, name = app.partition("/")
    if cursor.chapter and cursor.pod in list_pods(cursor.chapter):
        # The chapter that removes a pod is still about that pod.
        return cursor.pod, name
    keys = [key_of(pod) for pod in store.list("Pod", namespace) if get_app(pod) == app]
    return cursor.pod if cursor.pod in keys else next(iter(keys), ""), name


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    """Describe the pod, the nodes and as much of the decision as the cursor reveals."""
    moment = cursor.read_store(cluster)
    focus = cluster.trace[cursor.focus - 1] if cursor.focus else None
    pod = options.get("pod") or (get_event_pod(focus) if focus else cursor.pod)
    subject = ""
    is_told = cursor.chapter and not (focus or options.get("pod"))
    if is_told:
        pod, subject = find_subject(cluster, cursor)
    event = find_decision(cluster, pod, cursor.focus or cursor.event) if pod else None
    if event and not focus and not cursor.get_cut().includes(event.id):
        event = None
    # An earlier story's decision would put the nodes of that time under today's headline.
    is_earlier = bool(event and is_told and event.id < find_story_span(cluster, cursor.event)[0])
    event = None if is_earlier else event
    obj = find_object(moment, "Pod", pod) if pod else None
    record = None
    if event is not None:
        record, scene = _load_decision(cluster, event, cursor.event, obj, options)
    else:
        scene = Scene(cluster, cursor.event, pod, cursor.cut)
    # The pods that wait in a cut have not left the queue, although they have by its last event.
    queued_at = cursor.focus if cursor.cut else cursor.event
    requested, colors = scene.requirements.pod, get_workload_colors(cluster, cursor.event)
    experiment = get_desk(cluster).experiment
    is_announced = experiment and experiment.subject.get("pod") == pod and not (obj or record)
    if experiment and is_announced and experiment.announced_pod:
        # Its requests get no blocks in the nodes' bars, which would show where it fits.
        scene = scene.with_pod(experiment.announced_pod)
    data: dict[str, Any] = {
        "revision": moment.revision,
        "pod": pod,
        "subject": subject,
        "wanted": options.get("pod") or "",
        "exists": obj is not None,
        # A question's commands are about to create the pod.
        **({"is_announced": True} if is_announced else {}),
        "alike": [] if obj is not None else find_similar_pods(moment, pod),
        "bound": get(obj, "spec", "nodeName", default=""),
        "waiting": queue.list_pending_pods(cluster.trace, queued_at, moment, pod),
        "nodes": len(scene.names),
        "names": scene.names,
        "needs": scene.requirements.summary,
        **({"is_earlier": True} if is_earlier else {}),
        "decided": record is not None,
        "done": False,
        "step": ("", ""),
        "resource": "cpu",
        "request": scene.requirements.pod.requests.cpu if scene.requirements.pod else 0,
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
        "tone": colors.find("Pod", pod) or colors.get_next(),
        "nomination": get(obj, "status", "nominatedNodeName", default=""),
        "is_confirmation": bool(focus and focus.detail.get("bound") == pod),
    }
    if record is None:
        data |= _describe_stand_in(cluster, cursor, pod)
        if data["bound"]:
            data["predates"] = was_bound_before_history(cluster.world, obj)
            is_cut = cluster.trace.begins or len(cluster.trace) > MAX_SCANNED_EVENTS
            if is_cut and not index_of(cluster, "scheduling", get_event_pod).find_last(
                pod, cursor.event
            ):
                data["is_history_cut"] = True
            data |= _describe_other_binder(cluster, cursor, obj or EMPTY)
        for entry in data["waiting"][:1]:
            pending = (
                find_object(moment, "Pod", entry["name"]) if pod in ("", entry["name"]) else None
            )
            if pending and (obstacle := queue.find_obstacle(cluster, cursor.event, pending)):
                data["obstacle"] = data["sentence"] = obstacle
                entry["state"] = "unattended"
    queue.mark_unattended(cluster, cursor.event, moment, data["waiting"], pod)
    if record is None and scene.pod is not None:
        spec = constant(scene.pod["spec"]) if is_announced else scene.cite(scene.pod, "spec")
        requests = {
            "cpu": compute("CPU requests", spec),
            "memory": compute("memory requests", spec),
        }
        data["needs"] = [_summarize_requests(requests), *data["needs"]]
    if record is not None:
        part = cursor.part if record.event.id == cursor.focus else None
        if record.changes:
            part = None if cursor.part + 1 >= count_steps(cluster, record.event, {}) else part
            data |= _describe_draft(cluster, cursor, record)
        data |= _describe_decision(scene, record, part)
        data["woken_by"] = "" if record.changes else queue.explain_retry(cluster, record.event)
        if data["done"] and data["exists"] and cursor.event != record.event.id:
            data["changed_nodes"] = preview.list_changed_nodes(cluster, record.event, moment)
            if not record.changes and (gone := _count_deleted_pods(scene, moment)):
                data["deleted"] = gone
                data["earlier_number"] = _find_earlier_number(cluster, scene)
        earlier = find_preemptions(cluster, pod, record.event.id - 1)
        data["preempted"] = None if record.changes else summarize_preemptions(earlier)
        if obj and data["done"] and not (record.changes or data["node"] or data["victims"]):
            data["stall"] = rollout.find_stall(cluster, cursor.event, moment, obj)
        if not record.changes:
            data["eviction"] = describe_story_preemption(cluster, record.event)
    data |= _describe_replicas(cluster, cursor, moment, scene, data)
    ran = [gate["plugin"] for gate in data["gates"] if gate["ran"]]
    search = options.get("find") or ""
    groups = group_nodes(scene, record, ran, data["done"])
    data["rows"] = [_describe_row(scene, record, *row, data) for row in choose_rows(groups, search)]
    if record is not None:
        data |= _describe_outcome(cluster, scene, record, data, search)
    # A preview is about one app, and the others might get other nodes in it.
    data["chips"] = [] if data.get("what_if") else list_other_apps(cluster, cursor, options, pod)
    data["labels"] = {key: colors.get_label(key) for key in (pod, *_list_drawn_pods(data))}
    return data


def _list_drawn_pods(data: dict[str, Any]) -> list[str]:
    """Return the keys of the pods that have a block in a node's bars."""
    rows = [*data["rows"], *(data["preemption"] or {}).get("rows", ())]
    usages = [*rows, *(row["other"] for row in rows if row.get("other"))]
    return [block["pod"] for usage in usages for block in usage.get("blocks", ())]


def _count_deleted_pods(scene: Scene, moment: SnapshotLike) -> int:
    return len(scene.locate_pods().keys() - map(key_of, moment.list("Pod")))


def _find_earlier_number(cluster: ClusterLike, scene: Scene) -> int | None:
    """Return the pod's number at the time of its decision, which is the one on the track."""
    if scene.pod is None:
        return None
    pods = replicas.list_replicas(cluster, scene.moment, scene.pod)
    return replicas.get_number(scene.pod, pods.index(scene.pod))


def _describe_draft(
    cluster: ClusterLike, cursor: Cursor, record: DecisionRecord
) -> dict[str, object]:
    fork = preview.get_fork(cluster, record.event, record.changes)
    moment = cursor.read_store(cluster)
    placed = preview.get_preview(cluster, record.event, record.changes)
    classes = moment.list("PriorityClass")
    label, commands = draft.build_commands(fork.pod, record.changes, classes, fork.count)
    # Without edits, the pod is only decided again, on nodes whose changes are real.
    is_edited = draft.is_edited(record.changes)
    if placed.stall:
        fork = fork.today or fork
    return {
        "apply": (label, commands),
        "is_edited": is_edited,
        "is_today": not fork.is_repeat,
        "preview": is_edited and " && ".join(commands),
        "obstacle": queue.find_obstacle(cluster, cursor.event, fork.pod),
        "nomination": "",
        "original_winner": (fork.unchanged.record.detail if is_edited else record.event.detail)[
            "node"
        ],
        # If all replicas are placed again, the nodes that they get without the draft.
        "unchanged": [one["node"] for one in fork.unchanged.replicas] if fork.count else [],
        "replicas": placed.replicas,
        "preempts": placed.preempts,
        "stall": placed.stall,
        "ends_elsewhere": placed.ends_elsewhere,
        "newer": fork.count_newer_pods(moment) if fork.is_repeat else 0,
        # A previewed pod does not pass through admission.
        "ignored": [
            f"{kind} {name_of(one)}"
            for kind in ("ResourceQuota", "LimitRange")
            for one in moment.list(kind, namespace_of(fork.pod))
        ],
    }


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
        pods = replicas.list_replicas(cluster, moment, pod)
        until = cursor.focus if cursor.cut else cursor.event
        rows = replicas.describe_replicas(cluster, pods, scene.locate_pods(), data["pod"], until)
    shown = next(one for one in rows if one["is_shown"])
    if data["decided"] or data["winner"]:
        shown["node"], shown["requests"] = data["winner"] or "", data["requests"]
        has_failed = data["done"] and not data["victims"]
        shown["state"] = "placed" if shown["node"] else "unschedulable" if has_failed else "waiting"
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


def _get_bound_pod(event: Event) -> str:
    detail = event.detail
    return f"{detail.get('namespace')}/{detail.get('name')}" if "binds" in detail else ""


def _describe_other_binder(cluster: ClusterLike, cursor: Cursor, pod: Obj) -> dict[str, str]:
    """Say who bound a pod, if it was a real program or a client instead of a scheduler."""
    number = index_of(cluster, "bindings", _get_bound_pod).find_last(key_of(pod), cursor.event)
    if not number:
        return {}
    request, node = cluster.trace[number - 1], pod["spec"]["nodeName"]
    role, _, name = request.actor.partition("/")
    waiting = find_object(cluster.at(event=number), "Pod", key_of(pod))
    if role.startswith("scheduler") or get(waiting, "metadata", "uid") != uid_of(pod):
        return {}
    if role == "outside":
        why = "It runs outside the simulation, so its filters and scores cannot be shown."
        return {
            "binder": f"{name} bound this pod to {node}. {why}",
            "sentence": f"{name} bound this pod.",
        }
    wanted = pod["spec"].get("schedulerName") or "default-scheduler"
    wait = "a scheduler" if wanted == "default-scheduler" else f"its own scheduler, {wanted}"
    text = f"A client bound this pod to {node}: the pod was waiting for {wait}."
    return {"binder": text, "sentence": text}


def _describe_stand_in(cluster: ClusterLike, cursor: Cursor, pod: str) -> dict[str, Any]:
    """Describe the user's own scheduler and its choice. It records no filters or scores."""
    attempt = find_attempt(cluster, pod, cursor.focus or cursor.event) if pod else None
    choice = attempt.detail if attempt else EMPTY
    name = choice.get("stand_in") or get_stand_in_name(cluster, "scheduler", cursor.event)
    if not name:
        return {}
    node, sentence = choice.get("node"), ""
    if cursor.focus:
        focus, subject = cluster.trace[cursor.focus - 1], format_subject("scheduler")
        if node and focus.verb == "response" and focus.detail.get("code") == 201:
            sentence = f"{name} has bound {pod.rpartition('/')[2]} to {node}."
        elif get_stand_in_name(cluster, "scheduler", focus.id) == name:
            text = cluster.tell(focus)
            sentence = name + text.removeprefix(subject) if text.startswith(subject) else ""
    return {
        "stand_in": name,
        "sentence": sentence,
        "winner": node,
        "is_attempt": attempt is not None and attempt.id == cursor.focus,
    }


def _summarize_requests(requests: dict[str, Fact]) -> dict[str, Any]:
    requests = {name: fact for name, fact in requests.items() if fact["value"]}
    amounts = [format_resource(name, fact["value"]) for name, fact in requests.items()]
    text = f"requests {', '.join(amounts) or 'no CPU or memory'}"
    return {"text": text, "field": "containers", "facts": list(requests.values())}


def _choose_resource(record: DecisionRecord) -> str:
    """Choose the resource that most nodes lack, that the draft changes, or that fills them."""
    rejections = (record.get("rejected") or {}).values()
    short = Counter(name for rejection in rejections for name in rejection.get("short", ()))
    cpu, memory = record.get("requests") or (0, 0)
    _, all_cpu, _, all_memory = next(iter((record.get("usage") or {}).values()), (0, 1, 0, 1))
    fuller = "memory" if memory * all_cpu > MEMORY_BIAS * cpu * all_memory else "cpu"
    return max(RESOURCES, key=lambda name: (short[name], name in record.changes, name == fuller))


def _describe_decision(scene: Scene, record: DecisionRecord, part: int | None) -> dict[str, Any]:
    """Describe a decision up to one of its steps, or all of it if `part` is None."""
    steps = _list_steps(record)
    shown = steps if part is None else steps[: part + 1]
    done = ("end", "") in shown
    gates, remaining = [], record.get("looked")
    for plugin in _choose_filters(record):
        title, question = FILTERS.get(plugin, (plugin, "Does the plugin accept the node?"))
        ran = ("filter", plugin) in shown
        lost = (record.get("refused", plugin) or 0) if ran else 0
        remaining -= lost
        gates.append({"plugin": plugin, "title": title, "ask": question, "ran": ran, "lost": lost})
    requests = {name: record.cite("requests", index) for name, index in RESOURCES.items()}
    resource = _choose_resource(record)
    following = steps[len(shown)] if len(shown) < len(steps) else ("", "")
    stage = None
    if shown[-1][0] == "filter" and following == ("end", ""):
        stage = describe_filtering(record.detail)
    elif shown[-1][0] == "end" and not (record.get("feasible") or record.get("victims")):
        is_filtered = record.get("refused") and record.get("ran") and not record.changes
        stage = describe_failure(record.detail) if is_filtered and part is not None else None
    return {
        "event": record.event.id,
        "stage": list(stage) if stage else None,
        "passed_because": explain_pass(record.detail, shown[-1][1]),
        "needs": [_summarize_requests(requests), *scene.requirements.summary],
        "done": done,
        "step": ("", "") if part is None else shown[-1],
        "next": following,
        "gates": gates,
        "all": record.get("looked"),
        "total": record.get("total"),
        "remaining": remaining,
        "resource": resource,
        "request": requests[resource]["value"] or 0,
        "requests": {name: fact["value"] or 0 for name, fact in requests.items()},
        "cpu": requests["cpu"]["value"] or 0,
        "largest_cpu": max([usage[1] for usage in (record.get("usage") or {}).values()] + [0]),
        "largest_memory": max([usage[3] for usage in (record.get("usage") or {}).values()] + [0]),
        "node": record.get("node"),
        "is_held": bool(record.get("waits_for") or record.get("failed")),
        "winner": record.get("node") if done else None,
        "message": (record.get("message") or "") if done else "",
        "message_source": record.cite("message") if done else None,
        "victims": list(record.get("victims") or ()),
        "nominated": record.get("nominated") or "",
        "changes": record.changes,
        "what_if": bool(record.changes),
        "recomputed": bool(record.event.detail.get("recomputed")),
        "kept": sorted(
            record.get("totals") or filter(None, [record.get("node")]), key=get_natural_sort_key
        ),
        "points": _compare_scores(record) if done and record.get("totals") else None,
    }


def _cite_points(record: DecisionRecord, plugin: str, node: str) -> Fact:
    """Cite a plugin's normalized score for a node, multiplied by the plugin's weight."""
    return compute("product", *(record.cite("scores", plugin, node, index) for index in (1, 2)))


def _compare_scores(record: DecisionRecord) -> dict[str, Any]:
    """Find the plugins whose scores differ between any of the nodes, and explain the lead."""
    scores, totals = record.get("scores"), record.get("totals")
    ranking = sorted(totals, key=lambda name: (name != record.get("node"), -totals[name]))
    best, rival = ranking[0], ranking[min(1, len(ranking) - 1)]
    tied = [name for name in ranking[1:] if totals[name] == totals[best]]
    ranges = {}
    for plugin, column in scores.items():
        points = [normalized * weight for _, normalized, weight in column.values()]
        ranges[plugin] = max(points) - min(points)
    gaps = {
        plugin: compute("difference", *(_cite_points(record, plugin, n) for n in (best, rival)))
        for plugin in scores
    }
    differing = sorted(filter(ranges.__getitem__, scores), key=lambda plugin: -ranges[plugin])
    # If all nodes are alike, show the plugins that usually decide.
    differing = differing or [plugin for plugin in scores if plugin.startswith("NodeResources")]
    columns = [[plugin] for plugin in differing]
    if len(columns) > MAX_SCORE_COLUMNS:
        columns[MAX_SCORE_COLUMNS - 1 :] = [differing[MAX_SCORE_COLUMNS - 1 :]]
    # The order is the same for every replica and for every position of a slider.
    columns.sort(
        key=lambda one: (len(one), one[0].startswith("NodeResources"), list(scores).index(one[0]))
    )
    equal = [_cite_points(record, plugin, best) for plugin in scores if plugin not in differing]
    return {
        "columns": [
            {"plugins": plugins, "weight": record.cite("scores", plugins[0], best, 2)}
            for plugins in columns
        ],
        "equal": compute("sum", *equal),
        "fit_rewards": name_fit_strategy(record, [best, rival]),
        "best": best,
        "rival": rival,
        "tied": compute("count", *(record.cite("totals", name) for name in tied)),
        # An old decision in a large cluster lists only its best nodes.
        "more_may_tie": len(tied) + 1 == len(totals) < record.get("feasible"),
        "lead": compute("difference", record.cite("totals", best), record.cite("totals", rival)),
        "gaps": {plugin: gaps[plugin] for plugin in differing if gaps[plugin]["value"]},
    }


def _describe_row(
    scene: Scene, record: DecisionRecord | None, group: NodeGroup, node: str, data: dict[str, Any]
) -> dict[str, Any]:
    result: dict[str, Any] = {
        "name": "",
        "group": group.key,
        "verdict": group.verdict,
        "plugin": group.plugin,
        "reason": group.reason,
        "reason_facts": list(group.facts),
        # Whether the node is also counted in the row of its group.
        "open": bool(node) and data["nodes"] > MAX_ROWS and group.count["value"] > 1,
        "next_page": None,
        "total": None,
    }
    if node:
        result |= describe_node(scene, record, node, data["resource"])
        other = "memory" if data["resource"] == "cpu" else "cpu"
        result["other"] = describe_usage(scene, record, node, other)
        if node == data["nomination"]:
            result["labels"].insert(0, "nominated")
    else:
        result |= {"count": group.count, "expandable": bool(group.names), "members": group.names}
        result |= describe_group(
            scene, group.names if len(group.names) == group.count["value"] else []
        )
    if record is None:
        return result
    if node and group.verdict == "rejected":
        rejection = record.get("rejected", node)
        result["plugin"] = rejection["plugin"]
        result["reason"] = explain_rejection(rejection)
        result["reason_facts"] = record.cite_all("rejected", node)
        for name in rejection.get("short", ()):
            amounts = (record.cite("rejected", node, "short", name, one) for one in ("of", "free"))
            result["reason_facts"].append(compute("difference", *amounts))
        if "volume" in rejection:
            result["reason_facts"] += [fact for need in data["needs"] for fact in need["facts"]]
    elif group.verdict == "scored" and group.reason:
        totals = [record.cite("totals", group.names[index]) for index in (-1, 0)]
        totals = [compute("difference", total, data["points"]["equal"]) for total in totals]
        result["reason"] = f"with scores from {totals[0]['value']} to {totals[1]['value']}"
        result["reason_facts"] = totals
    elif group.verdict == "scored":
        node = node or group.names[0]
        result["total"] = record.cite("totals", node)
        result["parts"] = [
            compute("sum", *(_cite_points(record, plugin, node) for plugin in column["plugins"]))
            for column in data["points"]["columns"]
        ]
    return result


def _describe_outcome(
    cluster: ClusterLike, scene: Scene, record: DecisionRecord, data: dict[str, Any], search: str
) -> dict[str, Any]:
    """Describe the scores of the nodes that are shown, or preemption, or what would help."""
    totals = (record.get("totals") or {}) if data["done"] else {}
    names = [row["name"] or row["group"].removeprefix("like ") for row in data["rows"]]
    names = [name for name in dict.fromkeys(names) if name in totals]
    result: dict[str, Any] = {
        "totals": {name: totals[name] for name in names},
        "misses_near": [],
        "remedies": {},
    }
    if totals:
        result["scale"] = [
            {
                "plugin": plugin,
                "weight": next(iter(column.values()))[2],
                "cells": {name: describe_score(*column[name]) for name in names},
            }
            for plugin, column in record.get("scores").items()
        ]
        # A plugin with a weight of 0 does not run, but you can still raise its weight again.
        disabled = [name for name, n in record.changes.get("weights", {}).items() if not n]
        result["scale"] += [{"plugin": name, "weight": 0, "cells": {}} for name in disabled]
        fits = record.get("scores", "NodeResourcesFit") or {}
        if len({tuple(fits[name]) for name in names if name in fits}) > 1:
            pods = (parse_pod(pod) for name in names for pod in scene.pods.get(name, ()))
            if any(map(_lacks_requests, pods)):
                result["has_default_requests"] = True
    elif data["victims"] and data["next"] == ("", ""):
        result["preemption"] = describe_preemption(scene, record, data["resource"], search)
    elif data["done"] and not data["winner"] and not record.changes:
        if record.remedies is None:
            rejected = list(record.get("rejected") or ())
            rejections = needs.find_rejections(cluster, record.event.id, data["pod"], rejected)
            record.remedies = needs.find_nearest_fits(rejections)
            record.fix = needs.find_smallest_change(cluster, record.event)
        result["misses_near"], result["fix"] = record.remedies, record.fix
        if get_journal(cluster).is_task:
            # The suggestion would solve the task, or break its rules.
            result["fix"] = None
        # The scheduler records a remedy only for the filters that ran on the node.
        facts = {node: record.cite("rejected", node, "miss") for node, _ in record.remedies}
        result["remedies"] = {
            node: facts[node] for node, remedy in record.remedies if facts[node]["value"] == remedy
        }
    return result


def _lacks_requests(pod: PodInfo) -> bool:
    return (pod.nonzero_cpu, pod.nonzero_memory) != (pod.requests.cpu, pod.requests.memory)


def describe_score(raw: int, normalized: int, weight: int) -> dict[str, int]:
    """Name the numbers that the scheduler records for one plugin and node."""
    return {"raw": raw, "normalized": normalized, "weight": weight, "weighted": normalized * weight}
