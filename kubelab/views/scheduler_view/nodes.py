"""Describe a node as the scheduler saw it: its labels, its pods and why a filter rejected it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from copy import copy
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.amounts import format_amount, format_resource
from kubelab.api.helpers.podresources import get_pod_requests, parse_amounts, to_node_units
from kubelab.api.objects import Obj, get, key_of, labels_of
from kubelab.control_plane.controllers.nodelifecycle.condition_taints import CORDONED
from kubelab.control_plane.scheduler.backend.cache import ZONE_LABELS
from kubelab.explain.cut import Cut
from kubelab.explain.readers.affinity import AffinityReader
from kubelab.explain.readers.rejections import (
    MAX_PEERS,
    describe_fault,
    format_node_terms,
    format_reasons,
    format_selector,
    name_domain,
    name_namespaces,
    shorten_key,
)
from kubelab.explain.scheduling.attempts import find_attempt
from kubelab.explain.scheduling.scene import RESOURCES, SchedulingScene
from kubelab.sim.interface.plurals import get_natural_sort_key, join_names
from kubelab.views.core.drawing.evidence import Fact, cite_object, compute, constant, read_field
from kubelab.views.core.frames.words import plural
from kubelab.views.core.spoilers import hides_drawings
from kubelab.views.scheduler_view.record import DecisionRecord
from kubelab.views.scheduler_view.replicas import name_app
from kubelab.views.scheduler_view.requirements import Requirements, read_requirements


class Scene(SchedulingScene):
    """A scene with what the picture needs besides: the pod's requirements, budgets and drafts."""

    def __init__(self, cluster: ClusterLike, event: int, pod: str, cut: Cut | None = None) -> None:
        store = cut.read_store(cluster) if cut else None
        super().__init__(cluster, event, pod, store)
        moment = store or self.moment
        self.hides_drawings = hides_drawings(cluster)
        self.names = sorted(self.nodes, key=get_natural_sort_key)
        self.requirements = read_requirements(moment, self.pod, event)
        self.budgets: list[Obj] = moment.list("PodDisruptionBudget")
        # The results of `describe_usage`, which all steps of a decision share.
        self.usage: dict[tuple[str, str], dict[str, Any]] = {}
        # The keys of the pods that exist only in a preview.
        self.drafts: set[str] = set()

    def with_pod(self, pod: Obj, earlier: Sequence[tuple[str, Obj]] = ()) -> Scene:
        """Return the same nodes with a draft of the pod, and its earlier replicas on them."""
        scene = copy(self)
        scene.pod, scene.usage = pod, {}
        scene.pods, scene.drafts = dict(self.pods), {key_of(one) for _, one in earlier}
        for node, replica in earlier:
            scene.pods[node] = [*scene.pods.get(node, ()), replica]
        scene.requirements = read_requirements(self.moment, pod, self.event)
        for need in scene.requirements.summary:
            need["facts"] = [constant(need["text"])]
        return scene

    def has_decision(self, pod: Obj) -> bool:
        """Check whether one of the user's pods got its node in a recorded attempt."""
        cluster, key = self._cluster, key_of(pod)
        if key in self.drafts or key.startswith("kube-system/"):
            return False
        return find_attempt(cluster, key, self.event) is not None

    def complete(self, record: DecisionRecord) -> Mapping[str, Any]:
        """Return a decision's detail, with the pods and namespaces behind its affinity rules."""
        if self.pod is None or not record.get("refused", "InterPodAffinity"):
            return record.detail
        if record.completed is None:
            reader = AffinityReader(self.moment, self.pod, self.locate_pods())
            record.completed = reader.complete_decision(record.detail)
        return record.completed

    def cite(self, obj: Obj, *path: str | int) -> Fact:
        """Cite a field of one of the scene's nodes or pods."""
        if self.drafts and key_of(obj) in self.drafts:
            return constant(read_field(obj, path))
        kind = "Pod" if "namespace" in obj["metadata"] else "Node"
        return cite_object(obj, *path, event=self.event, kind=kind)


def describe_usage(
    scene: Scene, record: DecisionRecord | None, name: str, resource: str
) -> dict[str, Any]:
    """Describe a node's capacity for one resource, and its pods by their requests for it."""
    if (name, resource) in scene.usage:
        return scene.usage[name, resource]
    node, pods = scene.nodes.get(name), scene.pods.get(name, [])
    blocks = [
        {
            "pod": key_of(pod),
            "amount": to_node_units(get_pod_requests({"spec": pod["spec"]})).get(resource, 0),
            "priority": pod["spec"].get("priority", 0),
            "peer": scene.requirements.is_peer(pod),
            "terminating": bool(pod["metadata"].get("deletionTimestamp")),
            "has_decision": scene.has_decision(pod),
        }
        for pod in pods
    ]
    capacity, free = 0, None
    if record is not None and record.get("usage", name):
        index = 2 * RESOURCES[resource]
        requested, allocatable = (record.cite("usage", name, index + n) for n in (0, 1))
        capacity, free = allocatable["value"], compute("difference", allocatable, requested)
        if requested["value"] != sum(block["amount"] for block in blocks):
            # The scheduler's cache differed from the store, so it is unclear which pods it counted.
            blocks = [{"pod": "", "amount": requested["value"], "priority": 0, "peer": False}]
    elif node is not None:
        allocatable = scene.cite(node, "status", "allocatable")
        capacity = to_node_units(parse_amounts(allocatable["value"])).get(resource, 0)
        free = compute(f"free {resource}", allocatable, *(scene.cite(pod, "spec") for pod in pods))
    scene.usage[name, resource] = {"capacity": capacity, "free": free, "blocks": blocks}
    return scene.usage[name, resource]


def describe_node(
    scene: Scene, record: DecisionRecord | None, name: str, resource: str
) -> dict[str, Any]:
    """Describe a node's labels, its peers and its usage of one resource."""
    node = scene.nodes.get(name)
    peers = list(filter(scene.requirements.is_peer, scene.pods.get(name, ())))
    apps = sorted(set(map(name_app, peers)))
    # A count of peers reads as one of replicas, so the pods of other apps are named instead.
    has_others = scene.pod is not None and not all(_is_replica(one, scene.pod) for one in peers)
    return {
        **({"peer_apps": apps} if has_others and not scene.hides_drawings else {}),
        "name": name,
        "labels": _describe_labels(node, scene.requirements) if node else [],
        **describe_usage(scene, record, name, resource),
        "peers": compute("count", *(scene.cite(pod, "metadata", "name") for pod in peers)),
        "facts": [scene.cite(node, "metadata", "labels"), scene.cite(node, "spec", "taints")]
        if node
        else [],
    }


def describe_group(scene: Scene, names: list[str]) -> dict[str, Any]:
    """Describe what all nodes of a group have in common: their labels, and having peers."""
    nodes = [scene.nodes[name] for name in names if name in scene.nodes]
    if not nodes:
        return {"labels": [], "facts": []}
    labels = _describe_labels(nodes[0], scene.requirements)
    for node in nodes[1:]:
        if not labels:
            break
        labels = [one for one in _describe_labels(node, scene.requirements) if one in labels]
    if all(any(map(scene.requirements.is_peer, scene.pods.get(name, ()))) for name in names):
        labels.insert(0, "all have peers")
    facts = [scene.cite(nodes[0], "metadata", "labels"), scene.cite(nodes[0], "spec", "taints")]
    return {"labels": labels, "facts": facts}


def _describe_labels(node: Obj, requirements: Requirements) -> list[str]:
    """List the labels that matter to the pod, the node's taints, its zone and custom labels."""
    labels = node["metadata"].get("labels") or {}
    keys = [key for key in requirements.label_keys if key in labels]
    parts = [f"{shorten_key(key)}={labels[key]}".rstrip("=") for key in keys]
    if get(node, "spec", "unschedulable"):
        parts.append("cordoned")
    taints = [taint["key"] for taint in get(node, "spec", "taints") or ()]
    parts += [f"taint {shorten_key(key)}" for key in taints if key != CORDONED]
    parts += [f"zone={labels[key]}" for key in ZONE_LABELS[:1] if key in labels]
    parts += [f"{key}={value}".rstrip("=") for key, value in labels.items() if "/" not in key]
    return list(dict.fromkeys(parts))


def describe_rejection(scene: Scene, record: DecisionRecord, node: str) -> dict[str, Any]:
    """Describe why a filter rejected a node, with the facts behind the words."""
    rejection = scene.complete(record)["rejected"][node]
    (reason, has_subject), facts = _explain(rejection), record.cite_all("rejected", node)
    if "peers" in rejection or "terms" in rejection:
        facts.append(constant(reason))
    reserved = {}
    for name in rejection.get("short", ()):
        amounts = (record.cite("rejected", node, "short", name, one) for one in ("of", "free"))
        counted = compute("difference", *amounts)
        facts.append(counted)
        if name in RESOURCES and record.get("usage", node):
            # Unlike the node's usage, the filter also counts the pods that are nominated for it.
            requested = record.cite("usage", node, 2 * RESOURCES[name])
            if counted["value"] > requested["value"]:
                reserved[name] = compute("difference", counted, requested)
    result = {"plugin": rejection["plugin"], "reason": reason, "reason_facts": facts}
    result["has_subject"] = has_subject
    if rejection["plugin"] == "NodeAffinity" and rejection.get("has"):
        # A cut would join the start of the wanted value to the end of the node's own.
        result["brief_reason"] = explain_rejection({**rejection, "has": ""})
    if reserved:
        names = scene.list_nominees(node)
        who = f"the nominated pod {names[0]}" if len(names) == 1 else "nominated pods"
        kept = " and ".join(format_resource(name, one["value"]) for name, one in reserved.items())
        asks = (format_resource(name, one["asks"]) for name, one in rejection["short"].items())
        result["reason"] = f"has no room for {' and '.join(asks)}: {kept} is kept for {who}"
        result["reserved"] = {name: one["value"] for name, one in reserved.items()}
        facts += [*reserved.values(), constant(who)]
    return result


def explain_rejection(rejection: Mapping[str, Any]) -> str:
    """Explain a filter's verdict with the values that it compared, or else in its own words."""
    return _explain(rejection)[0]


def _explain(rejection: Mapping[str, Any]) -> tuple[str, bool]:
    """Return the words, and whether they stand alone. Otherwise, their subject is the node."""
    plugin, has = rejection["plugin"], rejection.__contains__
    if plugin in ("NodeUnschedulable", "TaintToleration", "NodePorts") or has("lacks"):
        return describe_fault(rejection, 1), False
    if plugin == "NodeResourcesFit" and has("short"):
        return "; ".join(_explain_shortage(*entry) for entry in rejection["short"].items()), False
    if plugin in ("NodeAffinity", "VolumeZone") and has("wants"):
        label = f"{shorten_key(rejection['key'])}={rejection['wants'].replace('__', '|')}"
        if plugin == "VolumeZone":
            return f"the volume is in {label}", True
        actual = f", has {rejection['has']}" if rejection.get("has") else ""
        return f"needs the label {label}{actual}", False
    if plugin == "PodTopologySpread" and has("count"):
        return (
            f"{shorten_key(rejection['key'])}={rejection['value']} has "
            f"{plural(rejection['count'], 'peer')} and the emptiest has {rejection['lowest']}, "
            f"so the skew would exceed {rejection['maxSkew']}"
        ), True
    if plugin == "InterPodAffinity" and has("place"):
        key, _, value = rejection["place"].partition("=")
        if peers := rejection.get("peers"):
            owners = join_names(peers, MAX_PEERS)
            return f"the anti-affinity of {owners} keeps the pod off this {name_domain(key)}", True
        return f"anti-affinity with a pod in {shorten_key(key)}={value}", True
    if plugin == "InterPodAffinity" and (terms := rejection.get("terms")):
        selectors = " and ".join(dict.fromkeys(format_selector(one.selector) for one in terms))
        searched = name_namespaces(terms, "only ")
        return f"the affinity searches {searched}, and finds no {selectors} here", True
    if has("volume_affinity"):
        return f"the volume is in {format_node_terms(rejection['volume_affinity'])}", True
    if plugin == "DynamicResources" and has("asks"):
        devices = plural(rejection["asks"], "device")
        return (
            f"needs {devices} of class {rejection['device_class']}, has {rejection['free']} free",
            False,
        )
    return format_reasons(rejection["reasons"]), True


def _explain_shortage(resource: str, numbers: Mapping[str, int]) -> str:
    if resource == "pods":
        return f"is at its limit of {plural(numbers['of'], 'pod')}"
    if not numbers["of"]:
        return f"has no {resource}"
    requested = format_amount(resource, numbers["of"] - numbers["free"])
    capacity, wanted = format_resource(resource, numbers["of"]), numbers["asks"]
    return f"has {requested} of {capacity} requested, no room for {format_amount(resource, wanted)}"


def _is_replica(pod: Obj, other: Obj) -> bool:
    """Check whether two pods belong to one app. Pods without a workload have only their labels."""
    return name_app(pod) == name_app(other) or labels_of(pod) == labels_of(other)
