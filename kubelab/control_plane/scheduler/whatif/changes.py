"""Enumerate the individual changes to a pod or to nodes that might make the pod schedulable.

Each change has a cost, which is used to find the cheapest one that works. A small edit to the
manifest costs least. Next come overriding deliberate rules such as a taint, a selector or a cordon,
then evicting pods, and finally adding a node. `trial.py` tests whether a change works.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

from kubelab.api.helpers.nodeaffinity import PREFERRED, REQUIRED, pod_matches_node
from kubelab.api.helpers.tolerations import NO_EXECUTE, NO_SCHEDULE, Taint, find_untolerated_taint
from kubelab.api.objects import Obj, controller_of, get, labels_of, name_of, with_
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo, parse_pod
from kubelab.control_plane.scheduler.plugins.nodeunschedulable import CORDON
from kubelab.control_plane.scheduler.whatif.claim_changes import claim_changes
from kubelab.control_plane.scheduler.whatif.node_states import find_node_state
from kubelab.control_plane.scheduler.whatif.trial import (
    Change,
    NewNode,
    Spec,
    Trial,
    get_pod_priority,
)

SOFTEN_COST, TOLERATE, DROP, PORT = 1.5, 2.0, 2.2, 2.0
UNCORDON, REPAIR, LABEL, RELABEL, EVICT, ADD_NODE_COST = 2.5, 2.8, 2.6, 4.0, 3.5, 4.5
# The prefixes of the taints that the control plane puts on unhealthy nodes.
UNHEALTHY_TAINT_PREFIXES = ("node.kubernetes.io/", "node.cloudprovider.kubernetes.io/")
CONTROL_PLANE = "node-role.kubernetes.io/control-plane"
# The prefixes of labels that describe a node's identity, which must not be added to others.
RESERVED_LABEL_PREFIXES = (
    "kubernetes.io/",
    "topology.kubernetes.io/",
    "node.kubernetes.io/",
    "beta.",
)
# Only this many of the most common taints and node types are tried.
MAX_VARIANTS = 12
# The name suffix of a hypothetical node.
NEW_NODE_SUFFIX = "-twin"


def generate_pod_changes(trial: Trial, classes: list[Obj]) -> Iterator[Change]:
    """Generate the possible changes to the pod, other than lowering its requests."""
    spec = trial.pod["spec"]
    gates = [gate["name"] for gate in spec.get("schedulingGates") or ()]
    if gates:
        description = f"remove the scheduling gate{'s' if gates[1:] else ''} {' and '.join(gates)}"
        yield Change(description, 1, lambda s: s.pop("schedulingGates"))
    yield from _generate_toleration_changes(trial)
    for key, value in (spec.get("nodeSelector") or {}).items():
        yield Change(
            f"remove the node selector {key}={value}", DROP, partial(_remove_node_selector, key)
        )
    for kind, description in KINDS_OF_AFFINITY.items():
        terms = get(spec, "affinity", kind, REQUIRED)
        if terms and not is_daemon(parse_pod(trial.pod)):
            change = f"change the {description} from required to preferred"
            yield Change(change, SOFTEN_COST, partial(_make_affinity_preferred, kind))
    for item in spec.get("topologySpreadConstraints") or ():
        if item.get("whenUnsatisfiable", "DoNotSchedule") == "DoNotSchedule":
            key = item["topologyKey"]
            description = f"set the topology spread constraint on {key} to ScheduleAnyway"
            yield Change(description, SOFTEN_COST, partial(_set_schedule_anyway, key))
    if not spec.get("hostNetwork"):
        ports = [
            port["hostPort"]
            for c in _get_all_containers(spec)
            for port in c.get("ports") or ()
            if port.get("hostPort")
        ]
        for number in dict.fromkeys(ports):
            yield Change(f"remove the host port {number}", PORT, partial(_remove_host_port, number))
    yield from claim_changes(trial)
    yield from _generate_priority_changes(trial, classes)


def generate_node_changes(trial: Trial) -> Iterator[Change]:
    """Generate the possible changes to nodes. Each lists all the nodes that it could apply to."""
    nodes = trial.cache.list_nodes()
    cordoned = [node.name for node in nodes if node.unschedulable]
    if cordoned:
        yield Change("uncordon {}", UNCORDON, on=tuple(cordoned), node=uncordon_node)
    unhealthy: dict[str, list[str]] = {}
    for node in nodes:
        if repair := _describe_repair(node):
            unhealthy.setdefault(repair, []).append(node.name)
    for repair, names in unhealthy.items():
        yield Change(repair, REPAIR, on=tuple(names), node=recover_node)
    required = _get_required_labels(trial.pod["spec"])
    if required and not any(key.startswith(RESERVED_LABEL_PREFIXES) for key in required):
        lacking = [node for node in nodes if not _has_labels(node, required)]
        labels = " ".join(
            f"{key}={value}" if value else f"{key}=" for key, value in required.items()
        )
        if free := [node.name for node in lacking if not _takes_label(node, required)]:
            cost = RELABEL if len(lacking) < len(nodes) else LABEL
            label = partial(get_label_node, required)
            yield Change(f"label {{}} with {labels}", cost, on=tuple(free), node=label)
    shapes = _get_distinct_node_types(nodes)
    if shapes:
        yield Change("add a node like {}", ADD_NODE_COST, new=tuple(map(clone_node, shapes)))


KINDS_OF_AFFINITY = {
    "nodeAffinity": "node affinity",
    "podAffinity": "pod affinity",
    "podAntiAffinity": "pod anti-affinity",
}


def _get_all_containers(spec: Any) -> list[Any]:
    return [*(spec.get("containers") or ()), *(spec.get("initContainers") or ())]


def _generate_toleration_changes(trial: Trial) -> Iterator[Change]:
    """Generate a toleration for each blocking taint, covering all effects of the same key."""
    tolerations = parse_pod(trial.pod).tolerations
    counts: dict[tuple[str, str], dict[str, int]] = {}
    for node in trial.cache.list_nodes():
        for taint in node.taints:
            if (
                _is_unhealthy_taint(taint)
                or taint == CORDON
                or find_untolerated_taint(tolerations, [taint]) is None
            ):
                continue
            effects = counts.setdefault((taint.key, taint.value), {})
            effects[taint.effect] = effects.get(taint.effect, 0) + 1
    common = sorted(counts, key=lambda pair: -max(counts[pair].values()))[:MAX_VARIANTS]
    for key, value in common:
        effects = counts[key, value]
        entry = {"key": key, "operator": "Equal" if value else "Exists", "value": value}
        entry = {name: part for name, part in entry.items() if part}
        if len(effects) == 1:
            entry["effect"] = next(iter(effects))
        description = f"tolerate {key}{'=' + value if value else ''}:{'/'.join(effects)}"
        cost = TOLERATE + 2 * (key == CONTROL_PLANE)
        yield Change(description, cost, partial(_add_toleration, entry))


def _add_toleration(entry: dict[str, str], spec: Spec) -> None:
    spec["tolerations"] = [*(spec.get("tolerations") or ()), entry]


def _remove_node_selector(key: str, spec: Spec) -> None:
    (spec.get("nodeSelector") or {}).pop(key, None)


def _make_affinity_preferred(kind: str, spec: Spec) -> None:
    affinity = (spec.get("affinity") or {}).get(kind) or {}
    terms = affinity.pop(REQUIRED, None)
    if not terms:
        return
    if kind == "nodeAffinity":
        new = [{"weight": 100, "preference": term} for term in terms["nodeSelectorTerms"]]
    else:
        new = [{"weight": 100, "podAffinityTerm": term} for term in terms]
    affinity[PREFERRED] = [*(affinity.get(PREFERRED) or ()), *new]


def _set_schedule_anyway(key: str, spec: Spec) -> None:
    for item in spec.get("topologySpreadConstraints") or ():
        if item["topologyKey"] == key:
            item["whenUnsatisfiable"] = "ScheduleAnyway"


def _remove_host_port(number: int, spec: Spec) -> None:
    for container in _get_all_containers(spec):
        for port in container.get("ports") or ():
            if port.get("hostPort") == number:
                del port["hostPort"]


def _generate_priority_changes(trial: Trial, classes: list[Obj]) -> Iterator[Change]:
    """Generate changes to the two lowest preempting priority classes above the pod's priority."""
    pod_priority = get_pod_priority(trial.pod)
    higher = [
        item
        for item in classes
        if item["value"] > pod_priority
        and item.get("preemptionPolicy") != "Never"
        and not item["metadata"]["name"].startswith("system-")
    ]
    for priority_class in sorted(higher, key=lambda item: item["value"])[:2]:
        name = priority_class["metadata"]["name"]
        edit = partial(_set_priority, name, priority_class["value"])
        yield Change(f"use the priority class {name}", EVICT, edit, evicts=True)


def _set_priority(name: str, value: int, spec: Spec) -> None:
    spec["priorityClassName"], spec["priority"] = name, value
    spec["preemptionPolicy"] = "PreemptLowerPriority"


def _is_unhealthy_taint(taint: Taint) -> bool:
    hard = taint.effect in (NO_SCHEDULE, NO_EXECUTE)
    return hard and taint.key.startswith(UNHEALTHY_TAINT_PREFIXES) and taint.key != CORDON.key


def _describe_repair(node: NodeInfo) -> str:
    """Say what would take the taints of an unhealthy node away, with `{0}` for its name."""
    repairs = []
    for taint in filter(_is_unhealthy_taint, node.taints):
        state = find_node_state(node.obj, taint.key)
        repairs.append(state.repair if state else f"remove the taint {taint.key} from {{0}}")
    return " and ".join(dict.fromkeys(repairs))


def _without_taints(node: Obj, gone: Callable[[Any], bool]) -> Obj:
    remaining = [taint for taint in get(node, "spec", "taints", default=()) if not gone(taint)]
    result: Obj = with_(node, ("spec", "taints"), remaining)
    return result


def uncordon_node(node: Obj) -> Obj:
    """Return an uncordoned copy of a node."""
    node = _without_taints(node, lambda taint: taint["key"] == CORDON.key)
    result: Obj = with_(node, ("spec", "unschedulable"), False)
    return result


def recover_node(node: Obj) -> Obj:
    """Return a copy of a node without the taints that mark it as unhealthy."""
    return _without_taints(
        node,
        lambda taint: (
            taint["key"] != CORDON.key and taint["key"].startswith(UNHEALTHY_TAINT_PREFIXES)
        ),
    )


def get_label_node(labels: dict[str, str], node: Obj) -> Obj:
    """Return a copy of a node with labels added."""
    result: Obj = with_(
        node, ("metadata", "labels"), {**get(node, "metadata", "labels", default={}), **labels}
    )
    return result


def _get_required_labels(spec: Obj) -> dict[str, str]:
    """Return the labels required by the pod's node selector and its first node affinity term."""
    required = dict(spec.get("nodeSelector") or {})
    terms = get(spec, "affinity", "nodeAffinity", REQUIRED, "nodeSelectorTerms", default=())
    for entry in (terms[0].get("matchExpressions") or ()) if terms else ():
        if entry["operator"] == "In":
            required.setdefault(entry["key"], entry["values"][0])
        elif entry["operator"] == "Exists":
            required.setdefault(entry["key"], "")
    return required


def _has_labels(node: NodeInfo, required: dict[str, str]) -> bool:
    return all(key in node.labels and node.labels[key] == required[key] for key in required)


def _takes_label(node: NodeInfo, required: dict[str, str]) -> bool:
    """Check whether some new labels would replace one for which a pod is on the node."""
    labels = {**node.labels, **required}
    return any(
        pod_matches_node(pod.obj["spec"], node.labels, node.name)
        and not pod_matches_node(pod.obj["spec"], labels, node.name)
        for pod in node.pods
    )


def _get_distinct_node_types(nodes: list[NodeInfo]) -> list[NodeInfo]:
    """Return one healthy node of each type, where a type is a size, taints and shared labels."""
    examples: dict[Any, NodeInfo] = {}
    counts: dict[Any, int] = {}
    for node in nodes:
        if node.unschedulable or any(_is_unhealthy_taint(taint) for taint in node.taints):
            continue
        label_values = tuple(value for key, value in node.labels.items() if value != node.name)
        kind = (node.allocatable, node.max_pods, node.taints, label_values)
        counts[kind] = counts.get(kind, 0) + 1
        examples.setdefault(kind, node)
    common = sorted(examples, key=lambda kind: -counts[kind])[:MAX_VARIANTS]
    return [examples[kind] for kind in common]


def clone_node(node: NodeInfo, name: str = "") -> NewNode:
    """Build a new node modeled on an existing one, including its DaemonSet pods."""
    assert node.obj is not None
    model = NewNode(node.obj, tuple(filter(is_daemon, node.pods)))
    return _rename_node(model, name or f"{node.name}{NEW_NODE_SUFFIX}")


def replicate_node(new: NewNode, count: int) -> tuple[NewNode, ...]:
    """Return `count` new nodes like this one, with unique names."""
    first = name_of(new.obj)
    return (new, *(_rename_node(new, f"{first}-{number}") for number in range(2, count + 1)))


def _rename_node(model: NewNode, name: str) -> NewNode:
    old = name_of(model.obj)
    labels = {key: name if value == old else value for key, value in labels_of(model.obj).items()}
    obj = with_(with_(model.obj, ("metadata", "name"), name), ("metadata", "labels"), labels)
    pods = [
        pod._replace(key=f"{pod.key}-{name}", uid=f"{pod.uid}-{name}", node=name)
        for pod in model.pods
    ]
    return NewNode(obj, tuple(pods))


def is_daemon(pod: PodInfo) -> bool:
    """Check whether a pod belongs to a DaemonSet."""
    owner = controller_of(pod.obj)
    return owner is not None and owner["kind"] == "DaemonSet"
