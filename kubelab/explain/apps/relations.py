"""How the objects of a cluster belong together, by their owners, references and selectors."""

from __future__ import annotations

from collections import defaultdict
from contextlib import suppress

from kubelab.api.clusterlike import SnapshotLike
from kubelab.api.errors import ApiError
from kubelab.api.helpers.links import table
from kubelab.api.objects import Obj, get, labels_of, main_owner_of, namespace_of
from kubelab.api.selectors import compile_selector
from kubelab.explain.apps.autoscalers import AUTOSCALER, get_target
from kubelab.explain.health.inference import Stored, get_subject, is_active
from kubelab.explain.readers.milestones import WORKLOAD_KINDS
from kubelab.network.addresses import is_address
from kubelab.sim.records.reasons import Subject

CLAIM, VOLUME, BUDGET = "PersistentVolumeClaim", "PersistentVolume", "PodDisruptionBudget"
# Objects of these kinds can go on changing long after the action that began it.
CHANGING_KINDS = (
    *WORKLOAD_KINDS,
    *("Service", "Ingress", AUTOSCALER, BUDGET, CLAIM, VOLUME, "VolumeAttachment"),
    *("Node", "Namespace"),
)
# A story follows the references to these kinds. The others have rules of their own in `reach.py`.
REFERENCED_KINDS = (
    *("ConfigMap", "Secret", "Service", "ServiceAccount", CLAIM, VOLUME),
    *("PriorityClass", "RuntimeClass", "StorageClass"),
)


def any_of(kind: str) -> Subject:
    """Return the subject that stands for any object of a kind."""
    return Subject(kind, "")


def get_owner(obj: Obj) -> Subject | None:
    """Return the owner of an object. A static pod is no part of the Node that owns its mirror."""
    reference = main_owner_of(obj)
    if not reference or get(reference, "kind") == "Node":
        return None
    key = f"{namespace_of(obj)}/{get(reference, 'name')}".lstrip("/")
    return Subject(str(get(reference, "kind")), key)


def list_references(obj: Obj) -> list[Subject]:
    """Return the objects that the spec of an object needs."""
    return [
        Subject(one.kind, one.key)
        for one in table.list_references(obj)
        # A StatefulSet works without its Service, whose selector already ties the two together.
        if one.kind in REFERENCED_KINDS
        and one.end.path[0] == "spec"
        and one.end.path[1] != "serviceName"
    ]


class Relations:
    """The objects that can change by themselves, at one moment."""

    def __init__(self, moment: SnapshotLike) -> None:
        stored = Stored(moment, 0)
        self.objects = [obj for kind in CHANGING_KINDS for obj in stored.list_kind(kind)]
        self.pods = stored.list_kind("Pod")
        routes = list(stored.list_kind("Ingress"))
        # This kind exists only where the Gateway API is installed.
        with suppress(ApiError):
            routes += stored.list_kind("HTTPRoute")
        self.backends = [one for route in routes for one in list_references(route)]
        # A workload without pods is selected by the labels of its template.
        self._labeled: dict[str, list[tuple[Subject, Obj]]] = defaultdict(list)
        self._addresses: dict[str, Subject] = {}
        for obj in self.objects:
            if obj["kind"] == "Pod":
                labels, address = labels_of(obj), is_active(obj) and get(obj, "status", "podIP")
            else:
                labels = get(obj, "spec", "template", "metadata", "labels")
                address = get(obj, "spec", "clusterIP")
            if isinstance(labels, dict):
                self._labeled[namespace_of(obj)].append((get_subject(obj), labels))
            if address:
                self._addresses[str(address)] = get_subject(obj)

    def fork(self) -> Relations:
        return self

    def list_targets(self, obj: Obj) -> list[Subject]:
        """Return what an object refers to, selects or scales."""
        kind, selector = obj["kind"], get(obj, "spec", "selector")
        if kind == AUTOSCALER:
            return [get_target(obj)]
        if kind == "Service" and (alias := get(obj, "spec", "externalName")):
            return self.list_destinations(str(alias), namespace_of(obj))
        if kind == "Service":
            selector = Obj(matchLabels=selector) if selector else None
        elif kind == "NetworkPolicy":
            selector = get(obj, "spec", "podSelector") or Obj()
        elif kind != BUDGET:
            return list_references(obj)
        try:
            matches = compile_selector(selector).matches
            return [one for one, labels in self._labeled[namespace_of(obj)] if matches(labels)]
        except (AttributeError, KeyError, TypeError):
            # A direct write to etcd can store anything as a selector.
            return []

    def list_destinations(self, host: str, namespace: str) -> list[Subject]:
        """Return what a client in a namespace may mean by a host, whether or not that exists."""
        if is_address(host):
            return [self._addresses.get(host) or any_of("Service")]
        labels = host.lower().removesuffix(".").partition(".svc")[0].split(".")
        keys = [f"{namespace}/{labels[-1]}"]
        if len(labels) > 1:
            keys.append(f"{labels[-1]}/{labels[-2]}")
        return [Subject("Service", key) for key in keys]
