"""Say what did not count in a decision, if a learner would expect it to have counted."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.nodeaffinity import term_matches
from kubelab.api.helpers.tolerations import Taint, is_tolerated
from kubelab.api.objects import get, key_of, labels_of, namespace_of
from kubelab.control_plane.controllers.util import controller_history
from kubelab.control_plane.scheduler.decision import NOMINATED
from kubelab.control_plane.scheduler.framework.pod_info import parse_pod
from kubelab.control_plane.scheduler.framework.selectors import selector_matches
from kubelab.control_plane.scheduler.plugins.default_selector import build_default_selector
from kubelab.control_plane.scheduler.plugins.interpodaffinity import (
    count_matching_pods,
    matches_all,
    resolve_namespaces,
)
from kubelab.control_plane.scheduler.plugins.podtopologyspread import (
    list_matching_pods,
    matches_node_inclusion_policies,
)
from kubelab.explain.health.idle_rules import describe_idle_placement
from kubelab.explain.readers.rejections import NODE_STATE, format_selector, name_domain
from kubelab.explain.scheduling.admissions import describe_missing_rule
from kubelab.explain.scheduling.scene import MAX_SEARCHED_NODES, is_old_revision
from kubelab.sim.interface.plurals import get_natural_sort_key
from kubelab.views.capacity import measure_usage
from kubelab.views.core.frames.words import plural
from kubelab.views.scheduler_view.bars import Frame
from kubelab.views.scheduler_view.nodes import Scene
from kubelab.views.scheduler_view.record import DecisionRecord
from kubelab.views.scheduler_view.replicas import is_active
from kubelab.views.scheduler_view.shown import Shown
from kubelab.views.scheduler_view.table import describe_plugin

# A node is much busier if it uses this share of a resource, and this much more than the runner-up.
BUSY_SHARE, BUSIER_BY = 0.5, 0.3


def find_surprise(
    cluster: ClusterLike, shown: Shown, record: DecisionRecord, data: Frame
) -> Frame | None:
    """Return the `kind` and the `text` of the one line that a placed pod gets, if any."""
    scene, points = shown.scene, data["points"]
    if scene.hides_drawings or scene.pod is None:
        return None
    if data["total"] > MAX_SEARCHED_NODES:
        # Only this line needs nothing but the record and the nodes' labels.
        text = _describe_lost_preference(scene, record, data)
        return {"kind": "preference", "text": text} if text else None
    if text := _describe_later_fit(cluster, shown, record, data):
        return {"kind": "later", "text": text}
    if record.surprise is None:
        record.surprise = {}
        text = _describe_lost_preference(scene, record, data)
        if slip := describe_idle_placement(cluster, scene.moment, scene.pod):
            record.surprise = {"kind": "rule", "text": slip}
        elif text := text or _describe_unavoidable_peer(scene, record):
            record.surprise = {"kind": "preference", "text": text}
        elif text := _describe_idle_rule(scene, record):
            record.surprise = {"kind": "rule", "text": text}
        elif points and (text := _describe_pile(scene, record, points)):
            record.surprise = {"kind": "pile", "text": text}
        elif points and (text := _describe_toleration(scene, record)):
            record.surprise = {"kind": "toleration", "text": text}
        elif text := describe_missing_rule(scene):
            record.surprise = {"kind": "rule", "text": text}
    if record.surprise.get("kind") != "preference" and points:
        if text := _describe_usage(cluster, scene, points):
            return {"kind": "usage", "text": text}
    return record.surprise or None


def _describe_later_fit(
    cluster: ClusterLike, shown: Shown, record: DecisionRecord, data: Frame
) -> str:
    """Name a node that would pass the filters today, but did not exist or pass them then."""
    pod, scene = shown.pod, shown.scene
    is_news = data.get("changed_nodes") or data.get("is_old")
    if not (is_news and pod and is_active(pod) and get(pod, "spec", "nodeName") == data["node"]):
        return ""
    rejected = record.get("rejected") or ()
    names = [node["metadata"]["name"] for node in shown.moment.list("Node")]
    names = [name for name in names if name in rejected or name not in scene.nodes]
    if not names or len(names) > MAX_SEARCHED_NODES:
        return ""
    refusals = cluster.scheduler.refusals(shown.moment, pod, names, cluster.world.now)
    node = min((one for one in refusals if not refusals[one]), key=get_natural_sort_key, default="")
    then = "then" if node in rejected else "exist then"
    return node and f"{node} fits now, but did not {then}. The scheduler never moves a pod."


def _describe_usage(cluster: ClusterLike, scene: Scene, points: Frame) -> str:
    best, rival = points["best"], points["rival"]
    shares = []
    for node in (best, rival):
        # The pods that came later had no part in the decision.
        used = measure_usage(cluster.world, node, set(map(key_of, scene.pods.get(node, ()))))
        if used is None:
            return ""
        size = scene.get_allocatable(node)
        shares.append({name: used[name] / max(size.get(name, 0), 1) for name in used})
    own, other = shares
    name = max(own, key=lambda one: own[one] - other[one])
    if own[name] < BUSY_SHARE or own[name] - other[name] < BUSIER_BY:
        return ""
    return (
        f"Scoring counts requests, not usage: the earlier pods on {best} now use {own[name]:.0%} "
        f"of its {name.replace('cpu', 'CPU')}, against {other[name]:.0%} on {rival}."
    )


def _describe_lost_preference(scene: Scene, record: DecisionRecord, data: Frame) -> str:
    pod, winner, points = scene.requirements.pod, record.get("node"), data["points"]
    assert pod is not None
    scores = record.get("scores") or {}
    rules = {
        "NodeAffinity": "The preferred node affinity" if pod.preferred_nodes else "",
        "InterPodAffinity": "The preferred pod affinity" if pod.preferred_affinity else "",
        "PodTopologySpread": "The ScheduleAnyway constraint" if pod.constraints else "",
        "TaintToleration": f"The PreferNoSchedule taint of {winner}",
    }
    if pod.preferred_anti_affinity:
        rules["InterPodAffinity"] = "The preferred anti-affinity"
        if pod.preferred_affinity:
            rules["InterPodAffinity"] += " and affinity rule"
    for plugin, rule in rules.items():
        column = scores.get(plugin) or {}
        better = [node for node in column if column[node][1] > column[winner][1]]
        if points and rule and better:
            node = max(better, key=lambda one: (column[one][1], record.get("totals", one)))
            gaps = {
                name: (one[winner][1] - one[node][1]) * one[node][2] for name, one in scores.items()
            }
            other = describe_plugin(points, max(gaps, key=gaps.__getitem__))[0]
            return f"{rule} favors {node}, but it is only one score, and {node} lost on {other}."
    for _, term in pod.preferred_nodes:
        matches = [
            name for name in scene.names if term_matches(term, labels_of(scene.nodes[name]), name)
        ]
        selector = format_selector(term.expressions + term.fields)
        if all(record.get("rejected", name) for name in matches):
            rest = "the filters rejected every such node" if matches else "no node matches"
            return f"The pod prefers {selector}, but {rest}."
        if record.get("unchecked") == NOMINATED and winner not in matches and data["preempted"]:
            return f"The pod prefers {selector}, but preemption ignores preferences."
        scored = record.get("totals") or ()
        # The record of an old decision may have dropped some of the nodes that were scored.
        is_cut_short = len(scored) == record.get("feasible") and data["all"] < data["total"]
        if is_cut_short and not (record.get("unchecked") or any(one in scored for one in matches)):
            return (
                f"The pod prefers {selector}, but the search stopped at {len(scored)} nodes that "
                "fit, before it found such a node."
            )
    return ""


def _describe_unavoidable_peer(scene: Scene, record: DecisionRecord) -> str:
    """Say so if every node that fits is in a domain that the pod would rather avoid."""
    pod, passed = scene.requirements.pod, record.get("totals") or [record.get("node")]
    if not (pod and pod.preferred_anti_affinity):
        return ""
    if record.get("unchecked") or len(passed) != record.get("feasible"):
        return ""
    cycle = scene.build_cycle(record.detail)
    for term in resolve_namespaces(cycle.handle, cycle.pod.preferred_anti_affinity):
        domains = {node.name: node.labels.get(term.topology_key) for node in cycle.nodes}
        taken = {domains[node.name] for node in cycle.nodes if count_matching_pods(term, node.pods)}
        if all(domains.get(name) in taken - {None} for name in passed):
            domain, selector = name_domain(term.topology_key), format_selector(term.selector)
            return (
                f"The anti-affinity is only preferred, and every {domain} that fits "
                f"already had a pod with {selector}."
            )
    return ""


def _describe_idle_rule(scene: Scene, record: DecisionRecord) -> str:
    """Say why a rule of the pod has not had the effect that its author intends."""
    pod, subject = scene.requirements.pod, scene.pod
    assert pod is not None and subject is not None
    if not (pod.affinity or pod.constraints):
        return ""
    cycle = scene.build_cycle(record.detail)
    others = [one for node in cycle.nodes for one in node.pods]
    terms = resolve_namespaces(cycle.handle, pod.affinity)
    if matches_all(terms, pod) and not any(matches_all(terms, one) for one in others):
        return "The pod affinity matches only the pod itself, so the pod needs no neighbor."
    is_scored = record.get("scores", "PodTopologySpread")
    for rule in (one for one in pod.constraints if one.hard or is_scored):
        counted = [
            one
            for node in cycle.nodes
            if rule.topology_key in node.labels and matches_node_inclusion_policies(pod, rule, node)
            for one in list_matching_pods(pod.namespace, rule, node)
        ]
        if count := sum(is_old_revision(one.obj, subject) for one in counted):
            key = (
                "pod-template-hash"
                if "pod-template-hash" in pod.labels
                else controller_history.HASH
            )
            return (
                f"The spread constraint also counted {plural(count, 'old pod')}. "
                f"To count only new pods, add {key} to its matchLabelKeys."
            )
    return ""


def _describe_toleration(scene: Scene, record: DecisionRecord) -> str:
    """Say so if the pod names a taint in a toleration, but went to a node without it."""
    pod = scene.requirements.pod
    assert pod is not None
    named = [one for one in pod.tolerations if one.key and not one.key.startswith(NODE_STATE)]
    tainted = [
        name
        for name in (record.get("totals") if named else ())
        for taint in get(scene.nodes.get(name), "spec", "taints") or ()
        if is_tolerated(named, Taint(taint["key"], taint.get("value", ""), taint["effect"]))
    ]
    if not tainted or record.get("node") in tainted:
        return ""
    return f"A toleration only allows the pod on {tainted[0]}, and does not draw it there."


def _describe_pile(scene: Scene, record: DecisionRecord, points: Frame) -> str:
    pod = scene.pod
    assert pod is not None
    info = parse_pod(pod)
    if info.has_affinity or not info.labels:
        return ""
    counts = {
        node: sum(
            labels_of(one) == info.labels and namespace_of(one) == info.namespace
            for one in scene.pods.get(node, ())
        )
        for node in record.get("totals")
    }
    count = counts[points["best"]]
    if count == min(counts.values()):
        return ""
    pile = f"{points['best']} already has {plural(count, 'pod')} with the same labels."
    if info.constraints:
        if any(selector_matches(one.selector, info.labels) for one in info.constraints):
            return ""
        return f"{pile} The spread constraint's labelSelector does not match them."
    is_spread = record.get("scores", "PodTopologySpread")
    # A configuration can also turn the default constraints off.
    if is_spread or build_default_selector(scene.build_cycle(record.detail).handle.lister, info):
        return ""
    return f"{pile} Default spreading needs a Service, a ReplicaSet or a StatefulSet."
