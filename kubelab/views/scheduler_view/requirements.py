"""Summarize what a pod asks of a node: resources, labels, volumes, affinity and priority."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import Any

from kubelab.api.objects import Obj, controller_of, get, namespace_of
from kubelab.api.selectors import Requirement, parse_requirements
from kubelab.control_plane.scheduler.backend.cache import ZONE_LABELS
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo, parse_pod
from kubelab.control_plane.scheduler.framework.selectors import Selector, selector_matches
from kubelab.explain.past import find_object
from kubelab.explain.readers.rejections import HOSTNAME, format_selector, name_domain, shorten_key
from kubelab.views.core.drawing.evidence import Fact, cite_object

# Admission adds these tolerations to every pod.
SPREAD_KINDS = ("ReplicaSet", "ReplicationController", "StatefulSet")
DEFAULT_TOLERATIONS = ("node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable")


@dataclass
class Requirements:
    """A pod's constraints other than CPU and memory."""

    pod: PodInfo | None = None
    # A short description of each constraint, with the facts behind it.
    summary: list[dict[str, Any]] = field(default_factory=list)
    # The node labels that the constraints refer to.
    label_keys: dict[str, None] = field(default_factory=dict)
    # The selectors of the pod's affinity terms and spread constraints.
    peer_selectors: list[Selector] = field(default_factory=list)
    # The entries of the summary that are required anti-affinity terms.
    repelling: list[dict[str, Any]] = field(default_factory=list)

    def add(self, text: str, *facts: Fact, brief: str = "") -> None:
        """Add a constraint to the summary. Its first fact cites the field of the pod's spec.

        A chip that has no room for the text shows `brief` instead.
        """
        source = facts[0]["field"][1] if facts else ""
        self.summary.append({"text": text, "field": source, "facts": list(facts)})
        if brief:
            self.summary[-1]["brief"] = brief

    def is_peer(self, other: Obj) -> bool:
        """Return whether the pod seeks or avoids another pod. By default, replicas are spread."""
        if self.pod is None or namespace_of(other) != self.pod.namespace:
            return False
        # Affinity still counts a terminating pod, but spreading does not.
        has_affinity = len(self.peer_selectors) > len(self.pod.constraints)
        if other["metadata"].get("deletionTimestamp") and not has_affinity:
            return False
        if self.peer_selectors:
            labels = other["metadata"].get("labels") or {}
            return any(selector_matches(selector, labels) for selector in self.peer_selectors)
        owner = controller_of(self.pod.obj)
        return owner is not None and owner["kind"] in SPREAD_KINDS and owner == controller_of(other)


def read_requirements(moment: Any, obj: Obj | None, event: int) -> Requirements:
    """Read the constraints of a pod as it was stored after an event."""
    if obj is None:
        return Requirements()
    pod, spec = parse_pod(obj), obj["spec"]
    result = Requirements(pod)

    def cite(*path: str | int) -> Fact:
        return cite_object(obj, "spec", *path, event=event, kind="Pod")

    def add_node_rule(verb: str, terms: Iterable[Iterable[Requirement]], source: str) -> None:
        terms = [tuple(term) for term in terms]
        result.label_keys |= dict.fromkeys(rule.key for term in terms for rule in term)
        result.add(f"{verb} {' or '.join(map(format_selector, terms))}", cite(source))

    for resource, amount in pod.requests.other:
        for index, container in enumerate(spec["containers"]):
            if get(container, "resources", "requests", resource) == str(amount):
                fact = cite("containers", index, "resources", "requests", resource)
                result.add(f"requests {amount} {resource}", fact)
                break
        else:
            result.add(f"requests {resource}")
    if pod.node_selector:
        rules = [Requirement(key, "In", (value,)) for key, value in pod.node_selector]
        add_node_rule("requires", [rules], "nodeSelector")
    if pod.node_terms:
        add_node_rule("requires", [t.expressions + t.fields for t in pod.node_terms], "affinity")
    for _, term in pod.preferred_nodes:
        add_node_rule("prefers", [term.expressions + term.fields], "affinity")
    for claim, volume in _find_volumes(moment, obj):
        _add_volume(result, claim, volume, event, cite("volumes"))
    for verb, terms in (
        ("must share a {} with", pod.affinity),
        ("must not share a {} with", pod.anti_affinity),
        ("prefers a {} with", pod.preferred_affinity),
        ("prefers a {} without", pod.preferred_anti_affinity),
    ):
        for peer in terms:
            rule = verb.format(name_domain(peer.topology_key))
            result.add(f"{rule} {format_selector(peer.selector)}", cite("affinity"))
            result.label_keys[peer.topology_key] = None
            result.peer_selectors.append(peer.selector)
            if terms is pod.anti_affinity:
                result.repelling.append(result.summary[-1])
    for spread in pod.constraints:
        rule = "must spread" if spread.hard else "prefers to spread"
        text = f"{rule} by {name_domain(spread.topology_key)}, maxSkew {spread.max_skew}"
        result.add(text, cite("topologySpreadConstraints"))
        result.label_keys[spread.topology_key] = None
        result.peer_selectors.append(spread.selector)
    for _, _, port in pod.ports:
        result.add(f"host port {port}", cite("containers"))
    for claim_entry in spec.get("resourceClaims") or ():
        result.add(f"device claim {claim_entry['name']}", cite("resourceClaims"))
    keys = [entry.get("key") or "every taint" for entry in spec.get("tolerations") or ()]
    if keys := [shorten_key(key) for key in keys if key not in DEFAULT_TOLERATIONS]:
        result.add(f"tolerates {', '.join(dict.fromkeys(keys))}", cite("tolerations"))
    if "priority" in spec:
        result.add(f"priority {spec['priority']}", cite("priority"))
    result.label_keys.pop(HOSTNAME, None)
    result.label_keys.pop("metadata.name", None)
    return result


def _find_volumes(moment: Any, pod: Obj) -> Iterator[tuple[str, Obj | None]]:
    """Yield the name of each of the pod's claims, with its PersistentVolume if it is bound."""
    for entry in pod["spec"].get("volumes") or ():
        if name := get(entry, "persistentVolumeClaim", "claimName"):
            claim = find_object(moment, "PersistentVolumeClaim", f"{namespace_of(pod)}/{name}")
            volume = get(claim, "spec", "volumeName")
            yield name, find_object(moment, "PersistentVolume", volume) if volume else None


def _add_volume(
    result: Requirements, claim: str, volume: Obj | None, event: int, source: Fact
) -> None:
    if volume is None:
        result.add(f"claim {claim}, unbound before scheduling", source, brief=f"claim {claim}")
        return
    path: tuple[str, ...] = ("spec", "nodeAffinity", "required", "nodeSelectorTerms")
    terms = [parse_requirements(term.get("matchExpressions")) for term in get(volume, *path) or ()]
    if not terms:
        path = ("metadata", "labels")
        labels = get(volume, *path) or {}
        zones = [key for key in ZONE_LABELS if key in labels]
        terms = [(Requirement(key, "In", tuple(labels[key].split("__"))),) for key in zones]
    location = " or ".join(map(format_selector, terms))
    result.label_keys |= dict.fromkeys(rule.key for term in terms for rule in term)
    fact = cite_object(volume, *path, event=event, kind="PersistentVolume")
    if location:
        result.add(f"volume {claim} in {location}", source, fact, brief=f"volume in {location}")
    else:
        result.add(f"volume {claim}", source, fact)
