"""Describe a decision of the scheduler, as far as a step has revealed it.

A decision is a single event, but the view reveals it in steps: the scheduler takes the pod, each
filter runs, the remaining nodes are scored, and pods are preempted if necessary. All steps show
the nodes as they were when the decision was made.
"""

from __future__ import annotations

from collections import Counter
from functools import partial
from typing import Any

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.helpers.amounts import format_resource
from kubelab.api.objects import Obj, get, key_of
from kubelab.control_plane.scheduler.decision import NOMINATED
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo, parse_pod
from kubelab.control_plane.scheduler.plugins.interpodaffinity import REASON_ANTI_AFFINITY
from kubelab.explain.health.placement import describe_blocker
from kubelab.explain.index import index_of
from kubelab.explain.scheduling.admissions import explain_admissions
from kubelab.explain.scheduling.attempts import get_event_pod, is_decision
from kubelab.explain.scheduling.leads import DEFAULT_REQUESTS, measure_lead
from kubelab.explain.scheduling.outcome import explain_outcome
from kubelab.explain.scheduling.scene import RESOURCES, is_old_revision
from kubelab.explain.scheduling.victims import explain_missing_victims, explain_victims
from kubelab.explain.story import find_story_span
from kubelab.explain.wording.scheduling import describe_failure, describe_filtering, explain_pass
from kubelab.sim.interface.plurals import get_natural_sort_key
from kubelab.sim.kernel import SECOND, Event
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing.evidence import Fact, compute
from kubelab.views.scheduler_view import needs, preview, queue, replicas, rollout
from kubelab.views.scheduler_view.arithmetic import name_fit_strategy
from kubelab.views.scheduler_view.bars import Frame
from kubelab.views.scheduler_view.nodes import (
    Scene,
    describe_group,
    describe_node,
    describe_rejection,
    describe_usage,
)
from kubelab.views.scheduler_view.preemption import (
    describe_preemption,
    find_story_preemption,
    summarize_preemptions,
)
from kubelab.views.scheduler_view.record import (
    DecisionRecord,
    describe_removal,
    find_preemptions,
    load_record,
)
from kubelab.views.scheduler_view.rows import MAX_ROWS, NodeGroup
from kubelab.views.scheduler_view.shown import Shown
from kubelab.views.scheduler_view.surprises import find_surprise
from kubelab.views.scheduler_view.table import name_score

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


def describe_decided(
    cluster: ClusterLike, cursor: Cursor, shown: Shown, record: DecisionRecord
) -> Frame:
    """Describe a real decision, what has led to it, and what has changed since."""
    scene, moment, event = shown.scene, shown.moment, record.event
    data = describe_decision(scene, record, cursor.part if event.id == cursor.focus else None)
    data["is_at_step"] = cursor.event == cursor.focus
    data["woken_by"] = queue.explain_retry(cluster, event)
    data["preempted"] = summarize_preemptions(find_preemptions(cluster, shown.key, event.id - 1))
    data["eviction"], eviction = find_story_preemption(cluster, event)
    if data["step"][0] == "take" and not data["woken_by"]:
        data["replaces"] = queue.explain_replacement(cluster, event)
    if not data["done"]:
        return data
    if record.cause is None:
        cause = explain_outcome(scene, record.detail, partial(name_score, data["points"]))
        factors = [one._asdict() for one in cause.factors] if cause else []
        record.cause = {**cause._asdict(), "factors": factors} if cause else {}
    data["cause"] = record.cause or None
    data |= _describe_preemption_cause(cluster, record, eviction, data)
    if not shown.pod or shown.pod["metadata"].get("deletionTimestamp"):
        removal = describe_removal(cluster, event, cursor.event)
        data["removal"] = "marked for deletion" if shown.pod and removal == "deleted" else removal
    if not shown.pod:
        return data
    data |= _describe_waits(cluster, cursor, shown.pod, record, data)
    data["is_old"] = event.id < find_story_span(cluster, cursor.event)[0]
    is_confirmed = cursor.focus and cluster.trace[cursor.focus - 1].detail.get("bound")
    if is_confirmed and not cursor.is_brief:
        pods = replicas.list_replicas(cluster, moment, shown.pod)
        data["is_binding"] = not replicas.follows_another(cluster, pods, shown.key, cursor.focus)
    if cursor.event != event.id:
        latest = index_of(cluster, "scheduling", get_event_pod).find_last(shown.key, cursor.event)
        if data["node"] and latest == event.id and not (cursor.cut or data["recomputed"]):
            # The binding may be stored already, but its response is the step that tells so.
            data["is_unconfirmed"] = True
        data["changed_nodes"] = preview.list_changed_nodes(cluster, event, moment)
        if gone := _count_deleted_pods(scene, moment):
            data["deleted"] = gone
    if not (data["node"] or data["victims"]):
        data["stall"] = rollout.find_stall(cluster, cursor.event, moment, shown.pod)
        if data["is_old"] and record.get("wakes") and not data.get("removal"):
            data |= queue.describe_rest(cluster, cursor.event, shown.pod, event)
    if data["node"]:
        data["surprise"] = find_surprise(cluster, shown, record, data)
    return data


def _describe_preemption_cause(
    cluster: ClusterLike, record: DecisionRecord, eviction: Event | None, data: Frame
) -> Frame:
    """Explain the preemption that a decision makes, has followed, or has lost its place to."""
    own = find_preemptions(cluster, record.event.detail["pod"], record.event.id)
    if record.get("victims"):
        # Until its own step, the preemption has not happened.
        event = record.event if data["next"] == ("", "") else None
    else:
        event = own[-1] if own and record.get("unchecked") == NOMINATED else eviction
    if event is None:
        return {}
    preemption = load_record(cluster, event.id)
    preemption.scene = preemption.scene or Scene(cluster, event.id, event.detail["pod"])
    return {"victim_cause": explain_victims(preemption.scene, preemption.detail)}


def _describe_waits(
    cluster: ClusterLike, cursor: Cursor, pod: Obj, record: DecisionRecord, data: Frame
) -> Frame:
    """Describe the claims that keep a pod from being bound, or from being given a node at all."""
    is_binding = record.get("claims") and (
        data["step"][0] == "volume" or not (data["step"][0] or pod["spec"].get("nodeName"))
    )
    is_unchecked = not (record.get("node") or record.get("looked"))
    if not (is_binding or is_unchecked):
        return {}
    # At first, every claim lacks its volume, which is no fault.
    is_overdue = cluster.trace[cursor.event - 1].ns - record.event.ns > SECOND
    root = describe_blocker(cluster, cursor.event, pod) if is_unchecked or is_overdue else ""
    if is_unchecked:
        return {"blocker": root}
    claims = [key.rpartition("/")[2] for key in record.get("claims")]
    volume = {"claims": claims, "is_new": record.get("is_provisioned")}
    # The wait is the point of this step, so what decided the node is no longer lit.
    return {"blocker": root, "volume": volume, "cause": None}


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
    volume = [("volume", "")] if record.get("claims") else []
    return [("take", ""), *filters, ("end", ""), *preempt, *volume]


def count_steps(cluster: ClusterLike, event: Event, options: dict[str, Any]) -> int:
    """Return the number of steps in which an event is shown."""
    if not (get_event_pod(event) and is_decision(event)):
        return 1
    return len(_list_steps(load_record(cluster, event.id)))


def _count_deleted_pods(scene: Scene, moment: SnapshotLike) -> int:
    return len(scene.locate_pods().keys() - map(key_of, moment.list("Pod")))


def summarize_requests(requests: dict[str, Fact]) -> dict[str, Any]:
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


def describe_decision(scene: Scene, record: DecisionRecord, part: int | None) -> dict[str, Any]:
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
    stage, admissions = None, explain_admissions(scene, record.detail)
    if shown[-1][0] == "filter" and following == ("end", ""):
        stage = describe_filtering(scene.complete(record), list(admissions.values()))
    elif shown[-1][0] == "end" and not (record.get("feasible") or record.get("victims")):
        is_filtered = record.get("refused") and record.get("ran") and not record.changes
        if is_filtered:
            stage = describe_failure(scene.complete(record))
    no_preemption = explain_missing_victims(scene, record.detail) if done else ""
    data = {
        "event": record.event.id,
        "stage": list(stage) if stage else None,
        "passed_because": admissions.get(shown[-1][1]) or explain_pass(record.detail, shown[-1][1]),
        "needs": [summarize_requests(requests), *_order_rules(scene, record)],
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
        "unchecked": record.get("unchecked") or "",
        "is_held": bool(record.get("waits_for") or record.get("failed")),
        "winner": record.get("node") if done else None,
        "message": (record.get("message") or "") if done else "",
        "message_source": record.cite("message") if done else None,
        "victims": list(record.get("victims") or ()),
        **({"no_preemption": no_preemption} if no_preemption else {}),
        "nominated": record.get("nominated") or "",
        "changes": record.changes,
        "what_if": bool(record.changes),
        "recomputed": bool(record.event.detail.get("recomputed")),
        "kept": sorted(
            record.get("totals") or filter(None, [record.get("node")]), key=get_natural_sort_key
        ),
        "points": _compare_scores(record) if done and record.get("totals") else None,
    }
    if stage and admissions and not record.get("refused"):
        data["question"] = FILTERS[next(iter(admissions))][1]
    return data


def _order_rules(scene: Scene, record: DecisionRecord) -> list[dict[str, Any]]:
    """Put an anti-affinity that rejects nodes first, because only the first chips may fit."""
    rules, rejections = scene.requirements, (record.get("rejected") or {}).values()
    repels = any(REASON_ANTI_AFFINITY in one.get("reasons", ()) for one in rejections)
    if repels and not scene.hides_drawings:
        return sorted(rules.summary, key=lambda one: one not in rules.repelling)
    return rules.summary


def _cite_points(record: DecisionRecord, plugin: str, node: str) -> Fact:
    """Cite a plugin's normalized score for a node, multiplied by the plugin's weight."""
    return compute("product", *(record.cite("scores", plugin, node, index) for index in (1, 2)))


def _compare_scores(record: DecisionRecord) -> dict[str, Any]:
    """Find the plugins whose scores differ between any of the nodes, and explain the lead."""
    scores, lead = record.get("scores"), measure_lead(record.detail)
    best, rival = lead.best, lead.rival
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
    result: Frame = {
        "columns": [
            {"plugins": plugins, "weight": record.cite("scores", plugins[0], best, 2)}
            for plugins in columns
        ],
        "equal": compute("sum", *equal),
        "fit_rewards": name_fit_strategy(record, [best, rival]),
        "best": best,
        "rival": rival,
        "tied": compute("count", *(record.cite("totals", name) for name in lead.tied)),
        "lead": compute("difference", record.cite("totals", best), record.cite("totals", rival)),
        "gaps": {plugin: gaps[plugin] for plugin in differing if gaps[plugin]["value"]},
        "decisive_plugin": lead.decisive_plugin,
    }
    name = partial(name_score, result)
    return result | {"summary": lead.describe(name), "gap_list": lead.list_gaps(name)}


def describe_row(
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
        result |= describe_rejection(scene, record, node)
        if "volume" in record.get("rejected", node):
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


def describe_outcome(
    cluster: ClusterLike,
    cursor: Cursor,
    scene: Scene,
    record: DecisionRecord,
    data: dict[str, Any],
    search: str,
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
            is_told = DEFAULT_REQUESTS in get(data, "cause", "text", default="")
            if not is_told and any(map(_lacks_requests, pods)):
                result["has_default_requests"] = True
    elif data["victims"] and data["next"] == ("", ""):
        result["preemption"] = describe_preemption(scene, record, data["resource"], search)
    elif data["done"] and not data["winner"] and not record.changes:
        if record.remedies is None:
            rejected = list(record.get("rejected") or ())
            rejections = needs.find_rejections(cluster, record.event.id, data["pod"], rejected)
            record.remedies = needs.find_nearest_fits(rejections)
        result["misses_near"] = record.remedies
        # A suggestion would solve a task or break its rules, and it needs a working scheduler.
        if not (get_journal(cluster).is_task or data.get("obstacle")):
            start, end = find_story_span(cluster, cursor.event)
            if start not in record.fixes:
                record.fixes[start] = needs.find_smallest_change(
                    cluster, record.event, end, _is_behind_old_pod(scene, data)
                )
            result["fix"] = record.fixes[start]
        # The scheduler records a remedy only for the filters that ran on the node.
        facts = {node: record.cite("rejected", node, "miss") for node, _ in record.remedies}
        result["remedies"] = {
            node: facts[node] for node, remedy in record.remedies if facts[node]["value"] == remedy
        }
    return result


def _is_behind_old_pod(scene: Scene, data: Frame) -> bool:
    """Check whether an old pod that is not on its way out holds what the pod needs."""
    holders = {key for one in get(data, "cause", "factors") or () for key in one["pods"]}
    pods = (pod for pods in scene.pods.values() for pod in pods if key_of(pod) in holders)
    return any(
        scene.pod and replicas.is_active(pod) and is_old_revision(pod, scene.pod) for pod in pods
    )


def _lacks_requests(pod: PodInfo) -> bool:
    return (pod.nonzero_cpu, pod.nonzero_memory) != (pod.requests.cpu, pod.requests.memory)


def describe_score(raw: int, normalized: int, weight: int) -> dict[str, int]:
    """Name the numbers that the scheduler records for one plugin and node."""
    return {"raw": raw, "normalized": normalized, "weight": weight, "weighted": normalized * weight}
