"""Measure desired against current state in the stored objects, as each controller would.

A controller records what it compares only when it runs. The view needs the same numbers before
that, and while the controller manager is stopped.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from functools import cached_property
from typing import NamedTuple

from kubelab.api.clusterlike import SnapshotLike
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import (
    Obj,
    controller_of,
    get,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    uid_of,
)
from kubelab.api.selectors import compile_selector
from kubelab.control_plane.controllers.daemon.node_predicates import (
    get_target_node_name,
    node_should_run_daemon_pod,
)
from kubelab.control_plane.controllers.deployment import rolling
from kubelab.control_plane.controllers.endpoint.service_pods import get_endpoint_fields
from kubelab.control_plane.controllers.job.completion import (
    get_desired_pods,
    is_finished,
    tally_pods,
)
from kubelab.control_plane.controllers.util import controller_history
from kubelab.control_plane.controllers.util.pods import is_active, is_terminating
from kubelab.explain.readers.milestones import SYSTEM, is_well_formed
from kubelab.explain.readers.transitions import get_replica_failure
from kubelab.sim.records.reasons import Subject
from kubelab.views.core.drawing.evidence import Fact, cite_object, compute, count_rest

COLLECTOR, AUTOSCALER = "garbage-collector", "horizontalpodautoscaler"
# The kind of object that each measured controller reconciles.
KINDS = {
    AUTOSCALER: "HorizontalPodAutoscaler",
    "deployment": "Deployment",
    "replicaset": "ReplicaSet",
    "replication": "ReplicationController",
    "statefulset": "StatefulSet",
    "daemonset": "DaemonSet",
    "job": "Job",
    "endpointslice": "Service",
}
OWNER_KINDS = (
    *("Deployment", "ReplicaSet", "ReplicationController"),
    *("StatefulSet", "DaemonSet", "CronJob", "Job"),
)


class Slot(NamedTuple):
    """What one row is about: a controller, and an object or a kind if it has a row for each."""

    actor: str
    kind: str = ""
    key: str = ""


class Amount(NamedTuple):
    """A number, and the objects whose `path` it sums. Without a path, it counts them."""

    value: int
    objects: Sequence[Obj] = ()
    path: tuple[str, ...] = ()

    def cite(self, event: int = 0) -> Fact:
        path = self.path or ("metadata", "name")
        facts = [cite_object(one, *path, event=event) for one in self.objects]
        if not self.path:
            return compute("count", *facts)
        if self.path == ("endpoints",):
            return compute("ready endpoints", *facts)
        total = compute("sum", *(compute("or zero", one) for one in facts))
        # A Job wants fewer pods than its parallelism when little work is left, and its status
        # counts a success a moment late.
        rest = total["value"] - self.value
        return count_rest(total, rest) if rest else total


NOTHING = Amount(0)


class Gauge(NamedTuple):
    """One comparison.

    Attributes:
        old: What still has an earlier pod template, and so is not part of `current`.
        is_due: Whether the controller has work to do that the numbers do not show.
        refusal: Why the API server rejected the controller's last attempt.
        deployment: For a ReplicaSet, the UID of its Deployment.
        is_outdated: Whether that Deployment has another pod template by now.
        succeeded: For a Job, its successful pods.
        completions: How many of those the Job needs, if it says so.
    """

    desired: Amount
    current: Amount
    old: Amount = NOTHING
    is_due: bool = False
    refusal: str = ""
    deployment: str = ""
    is_outdated: bool = False
    succeeded: Amount | None = None
    completions: Amount | None = None

    @property
    def reading(self) -> tuple[int, int, int, bool]:
        return self.desired.value, self.current.value, self.old.value, self.is_due

    @property
    def has_gap(self) -> bool:
        return self.desired.value != self.current.value or bool(self.old.value) or self.is_due


Gauges = dict[Slot, Gauge]


class Objects:
    """The objects of a snapshot, or of one of its namespaces, with the indexes that gauges need."""

    def __init__(self, snapshot: SnapshotLike, namespace: str | None, *, has_system: bool) -> None:
        self._snapshot, self._namespace, self._has_system = snapshot, namespace, has_system
        self._kinds: dict[str, list[Obj]] = {}
        self._owned: dict[str, dict[str, list[Obj]]] = {}

    def list_kind(self, kind: str) -> list[Obj]:
        if kind not in self._kinds:
            stored = self._snapshot.list(kind, None if kind == "Node" else self._namespace)
            # A direct write to etcd can store anything, such as a workload without a template.
            needs_template = kind in OWNER_KINDS and kind != "CronJob"
            self._kinds[kind] = [
                one
                for one in stored
                if is_well_formed(one) and (self._has_system or namespace_of(one) != SYSTEM)
                if not needs_template or isinstance(get(one, "spec", "template"), dict)
            ]
        return self._kinds[kind]

    def list_owned(self, kind: str, owner: Obj) -> list[Obj]:
        if kind not in self._owned:
            self._owned[kind] = defaultdict(list)
            for one in self.list_kind(kind):
                if reference := controller_of(one):
                    self._owned[kind][reference["uid"]].append(one)
        return self._owned[kind].get(uid_of(owner), [])

    def list_labeled(self, kind: str, namespace: str, labels: dict[str, str]) -> list[Obj]:
        candidates = self._labeled.get((kind, namespace, *next(iter(labels.items()))), [])
        return [one for one in candidates if labels.items() <= labels_of(one).items()]

    def find_deployment(self, replica_set: Obj) -> Obj | None:
        return self._deployments.get(get(controller_of(replica_set), "uid"))

    @cached_property
    def _deployments(self) -> dict[str, Obj]:
        return {uid_of(one): one for one in self.list_kind("Deployment")}

    @cached_property
    def _labeled(self) -> dict[tuple[str, ...], list[Obj]]:
        index: dict[tuple[str, ...], list[Obj]] = defaultdict(list)
        for kind in ("Pod", "EndpointSlice"):
            for one in self.list_kind(kind):
                for name, value in labels_of(one).items():
                    index[kind, namespace_of(one), name, value].append(one)
        return index


def measure_all(snapshot: SnapshotLike, *, has_system: bool) -> Gauges:
    """Return every gauge, in the order in which the controllers pass their work on."""
    objects, gauges = Objects(snapshot, None, has_system=has_system), Gauges()
    for actor, kind in KINDS.items():
        for owner in objects.list_kind(kind):
            if gauge := _measure(objects, actor, owner):
                gauges[Slot(actor, kind, key_of(owner))] = gauge
    return dict(_iter_garbage(objects)) | gauges


def measure_one(snapshot: SnapshotLike, actor: str, subject: Subject) -> Gauge | None:
    """Return the gauge of one object, or None if its controller has nothing to compare."""
    objects = Objects(snapshot, subject.key.partition("/")[0], has_system=True)
    owners = (one for one in objects.list_kind(KINDS[actor]) if key_of(one) == subject.key)
    return _measure(objects, actor, owner) if (owner := next(owners, None)) else None


def _measure(objects: Objects, actor: str, owner: Obj) -> Gauge | None:
    # An object that is being deleted no longer wants anything.
    return None if is_terminating(owner) else MEASURES[actor](objects, owner)


def _count(objects: Sequence[Obj]) -> Amount:
    return Amount(len(objects), objects)


def _sum_replicas(*owners: Obj) -> Amount:
    total = sum(int(get(one, "spec", "replicas", default=1)) for one in owners)
    return Amount(total, owners, ("spec", "replicas"))


def _measure_deployment(objects: Objects, deployment: Obj) -> Gauge:
    sets = objects.list_owned("ReplicaSet", deployment)
    new = rolling.find_new_replica_set(deployment, sets)
    current = _sum_replicas(*(one for one in sets if one is new))
    old = _sum_replicas(*(one for one in sets if one is not new))
    return Gauge(_sum_replicas(deployment), current, old)


def _measure_replica_set(objects: Objects, owner: Obj) -> Gauge:
    pods = [one for one in objects.list_owned("Pod", owner) if is_active(one)]
    if owner["kind"] == "ReplicaSet":
        # A pod stops counting when its labels change, although its owner reference stays a moment.
        selector = compile_selector(owner["spec"].get("selector"))
        pods = [one for one in pods if selector.matches(labels_of(one))]
    gauge = Gauge(_sum_replicas(owner), _count(pods), refusal=get_replica_failure(owner))
    if deployment := objects.find_deployment(owner):
        is_outdated = rolling.find_new_replica_set(deployment, [owner]) is None
        return gauge._replace(deployment=uid_of(deployment), is_outdated=is_outdated)
    return gauge


def _measure_stateful_set(objects: Objects, owner: Obj) -> Gauge:
    # A terminating pod still counts, because its replacement needs its name.
    pods = objects.list_owned("Pod", owner)
    return Gauge(_sum_replicas(owner), *_split_by_revision(objects, owner, pods))


def _measure_daemon_set(objects: Objects, owner: Obj) -> Gauge:
    spec = get(owner, "spec", "template", "spec", default={})
    verdicts = [(one, node_should_run_daemon_pod(spec, one)) for one in objects.list_kind("Node")]
    nodes = [node for node, verdict in verdicts if verdict.run]
    # A NoSchedule taint makes a node ineligible but lets its pod stay, so that pod is no gap.
    tainted = {name_of(node) for node, verdict in verdicts if verdict.stay and not verdict.run}
    pods = [one for one in objects.list_owned("Pod", owner) if is_active(one)]
    pods = [one for one in pods if get_target_node_name(one) not in tainted]
    return Gauge(_count(nodes), *_split_by_revision(objects, owner, pods))


def _split_by_revision(objects: Objects, owner: Obj, pods: list[Obj]) -> tuple[Amount, Amount]:
    """Count the pods that a controller keeps, and those that it will replace."""
    strategy = get(owner, "spec", "updateStrategy", default={})
    if strategy.get("type") == "OnDelete" or get(strategy, "rollingUpdate", "partition"):
        # The user decides when the old pods go, so they are no gap.
        return _count(pods), NOTHING
    revision = controller_history.find_equal_revision(
        objects.list_owned("ControllerRevision", owner),
        controller_history.build_revision_patch(owner),
    )
    # A StatefulSet labels its pods with the revision's name, and a DaemonSet with its hash.
    label = controller_history.HASH
    names = (revision["metadata"]["name"], labels_of(revision).get(label)) if revision else ()
    new = [one for one in pods if labels_of(one).get(label) in names]
    return _count(new), _count([one for one in pods if labels_of(one).get(label) not in names])


def _measure_job(objects: Objects, job: Obj) -> Gauge:
    tally = tally_pods(job, objects.list_owned("Pod", job))
    is_over = is_finished(job) or bool(job["spec"].get("suspend"))
    desired = 0 if is_over else get_desired_pods(job, tally)
    is_due = not (is_over or desired or tally.active) and bool(tally.succeeded)
    amount = Amount(desired, (job,), ("spec", "parallelism"))
    needed = job["spec"].get("completions")
    return Gauge(
        amount,
        _count(tally.active),
        is_due=is_due,
        succeeded=Amount(tally.succeeded, (job,), ("status", "succeeded")),
        completions=Amount(needed, (job,), ("spec", "completions")) if needed else None,
    )


def _measure_service(objects: Objects, service: Obj) -> Gauge | None:
    spec, namespace = service.get("spec", {}), namespace_of(service)
    if not spec.get("selector") or spec.get("type") == "ExternalName":
        return None
    selected = filter(get_endpoint_fields, objects.list_labeled("Pod", namespace, spec["selector"]))
    takes_all = spec.get("publishNotReadyAddresses")
    pods = [one for one in selected if takes_all or (is_ready(one) and not is_terminating(one))]
    labels = {
        "kubernetes.io/service-name": service["metadata"]["name"],
        "endpointslice.kubernetes.io/managed-by": "endpointslice-controller.k8s.io",
    }
    # A dual-stack Service lists each pod once for each IP family.
    family = (spec.get("ipFamilies") or ["IPv4"])[0]
    slices = objects.list_labeled("EndpointSlice", namespace, labels)
    slices = [one for one in slices if one.get("addressType") == family]
    listed = [
        get(endpoint, "targetRef", "uid")
        for one in slices
        for endpoint in one.get("endpoints") or ()
        if get(endpoint, "conditions", "ready") is not False
    ]
    is_swapped = len(listed) == len(pods) and set(listed) != set(map(uid_of, pods))
    return Gauge(_count(pods), Amount(len(listed), slices, ("endpoints",)), is_due=is_swapped)


def _measure_autoscaler(objects: Objects, scaler: Obj) -> Gauge | None:
    reference = get(scaler, "spec", "scaleTargetRef", default={})
    desired = get(scaler, "status", "desiredReplicas")
    if not desired or reference.get("kind") not in OWNER_KINDS:
        return None
    key = f"{namespace_of(scaler)}/{reference.get('name')}"
    targets = [one for one in objects.list_kind(reference["kind"]) if key_of(one) == key]
    if not targets:
        return None
    return Gauge(Amount(desired, (scaler,), ("status", "desiredReplicas")), _sum_replicas(*targets))


def _iter_garbage(objects: Objects) -> Iterator[tuple[Slot, Gauge]]:
    """Yield a gauge for each kind of workload that has objects whose owners are all gone."""
    owners = {uid_of(one) for kind in OWNER_KINDS for one in objects.list_kind(kind)}
    for kind in ("ReplicaSet", "Job", "Pod"):
        garbage = [
            one
            for one in objects.list_kind(kind)
            if (references := one["metadata"].get("ownerReferences")) and not is_terminating(one)
            if all(ref["kind"] in OWNER_KINDS and ref["uid"] not in owners for ref in references)
        ]
        if garbage:
            yield Slot(COLLECTOR, kind), Gauge(NOTHING, _count(garbage))


MEASURES: dict[str, Callable[[Objects, Obj], Gauge | None]] = {
    AUTOSCALER: _measure_autoscaler,
    "deployment": _measure_deployment,
    "replicaset": _measure_replica_set,
    "replication": _measure_replica_set,
    "statefulset": _measure_stateful_set,
    "daemonset": _measure_daemon_set,
    "job": _measure_job,
    "endpointslice": _measure_service,
}
