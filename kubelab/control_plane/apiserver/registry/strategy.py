"""Kind-specific behavior for creating, updating and deleting objects.

All kinds share the code path in `store.py`. This module defines the differences: which fields
clients cannot set, which values the server generates (such as a Job's selector or a pod's initial
status), when the generation increases, and which kinds have a deletion grace period.

Upstream: pkg/registry/*/*/strategy.go and k8s.io/apiserver/pkg/registry/rest.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from typing import Any

from kubelab.api.helpers import qos
from kubelab.api.kinds import CustomKind, Kind
from kubelab.api.objects import (
    EMPTY,
    NOTHING,
    Obj,
    freeze,
    get,
    merge_fields,
    name_of,
    uid_of,
    with_,
    without,
)
from kubelab.control_plane.apiserver.crd import discovery
from kubelab.control_plane.apiserver.registry import (
    certificates,
    match_label_keys,
    pod_resize,
    service_allocator,
)

# Kinds that do not track metadata.generation.
KINDS_WITHOUT_GENERATION = frozenset((
    "ConfigMap", "Secret", "Event", "Lease", "Endpoints", "ServiceAccount", "Namespace", "Node",
    "PersistentVolume", "PersistentVolumeClaim", "ResourceQuota", "LimitRange", "Service",
    "StorageClass", "CSINode", "CSIDriver", "CSIStorageCapacity", "VolumeAttachment",
    "RuntimeClass", "Role", "ClusterRole", "RoleBinding", "ClusterRoleBinding",
    "ControllerRevision", "CertificateSigningRequest", "ServiceCIDR",
    "IPAddress", "VolumeAttributesClass", "APIService", "ResourceClaim", "ResourceClaimTemplate",
    "ClusterTrustBundle", "PodCertificateRequest", "StorageVersionMigration",
))  # fmt: skip
# Kinds without a spec that still get a generation when they are created.
COUNTED_AT_CREATION = ("EndpointSlice", "PriorityClass", "PodTemplate")
# Kinds that keep the status that the client sends on creation.
STATUS_AT_CREATION = ("Node", "Namespace")
# Metadata fields that clients cannot change.
SYSTEM_METADATA_FIELDS = (
    "creationTimestamp",
    "selfLink",
    "generation",
    "uid",
    "deletionTimestamp",
    "deletionGracePeriodSeconds",
)
# Kinds for which a PUT creates the object if it does not exist.
ALLOW_CREATE_ON_UPDATE = (
    "ClusterRole",
    "ClusterRoleBinding",
    "Endpoints",
    "Event",
    "Lease",
    "LeaseCandidate",
    "LimitRange",
    "Role",
    "RoleBinding",
    "RuntimeClass",
    "Service",
)
# Kinds whose status subresource ignores all metadata changes, then those that ignore one field.
STATUS_ONLY_KINDS = (
    "APIService",
    "DeviceTaintRule",
    "FlowSchema",
    "PodCertificateRequest",
    "PriorityLevelConfiguration",
    "ResourceClaim",
    "ServiceCIDR",
    "StorageVersionMigration",
    "ValidatingAdmissionPolicy",
    "VolumeAttachment",
)
STATUS_WITHOUT = {"Deployment": "labels", "Pod": "ownerReferences"}
# Kinds that require a resourceVersion in every update.
REQUIRES_RESOURCE_VERSION = frozenset((
    "APIService", "CSIDriver", "CSINode", "CSIStorageCapacity", "ClusterTrustBundle",
    "CustomResourceDefinition", "Lease", "LeaseCandidate", "MutatingAdmissionPolicy",
    "MutatingAdmissionPolicyBinding", "MutatingWebhookConfiguration", "PodCertificateRequest",
    "PodDisruptionBudget", "RuntimeClass", "StorageVersionMigration", "ValidatingAdmissionPolicy",
    "ValidatingAdmissionPolicyBinding", "ValidatingWebhookConfiguration", "VolumeAttachment",
))  # fmt: skip
# Kinds whose default deletion propagation policy is Orphan.
ORPHANING = (("batch", "Job"), ("", "ReplicationController"))


def prepare_create(kind: Kind, obj: Obj, who: Obj) -> Obj:
    """Set the initial status and generated fields of a new object before validation."""
    if isinstance(kind, CustomKind):
        obj = without(obj, ("status",)) if kind.has_status else obj
        return with_(obj, ("metadata", "generation"), 1)  # type: ignore[no-any-return]
    status = FIRST_STATUS.get((kind.group, kind.kind))
    if status is None and (
        "status" not in kind.subresources or kind.built_in_name in STATUS_AT_CREATION
    ):
        status = obj.get("status")
    generation = 1 if counts_generation(kind) or kind.built_in_name in COUNTED_AT_CREATION else None
    obj = merge_fields(
        obj, status=status, metadata=merge_fields(obj["metadata"], generation=generation)
    )
    hook = CREATE.get((kind.group, kind.kind))
    return hook(obj, who) if hook else obj


def prepare_update(kind: Kind, old: Obj, new: Obj, subresource: str, now: str = "") -> Obj:
    """Restore the fields that a client cannot change from `old` before validation."""
    metadata, before = new["metadata"], old["metadata"]
    if metadata is not before:
        kept = {field: before.get(field) for field in SYSTEM_METADATA_FIELDS}
        # Keep a UID from the request so that validation can check it. Default to the old one.
        kept["uid"] = metadata.get("uid") or kept["uid"]
        new = merge_fields(new, metadata=merge_fields(metadata, **kept))
    if isinstance(kind, CustomKind):
        return discovery.prepare_update(kind, old, new, subresource)
    if subresource == "approval":
        status: Any = certificates.prepare_approval(old, new, now)
        new = merge_fields(old, metadata=new["metadata"], status=status)
    elif subresource == "resize":
        new = pod_resize.prepare_resize(old, new)
    elif subresource == "status":
        status = new.get("status")
        if kind.built_in_name == "CertificateSigningRequest":
            status = certificates.prepare_status(old, new, now)
        new = merge_fields(old, metadata=get_status_metadata(kind, old, new), status=status)
    elif "status" in kind.subresources:
        new = merge_fields(new, status=old.get("status"))
    hook = UPDATE.get((kind.group, kind.kind))
    if hook and not subresource:
        new = hook(old, new)
    if kind.built_in_name == "DeviceTaintRule":
        new = _set_time_added(new, now, old)
    counts = counts_generation(kind) or kind.built_in_name == "EndpointSlice"
    # Adding ephemeral containers through their subresource also changes the spec.
    if (
        counts
        and subresource in ("", "ephemeralcontainers")
        and _get_desired_state(kind, old) != _get_desired_state(kind, new)
    ):
        generation = get(old, "metadata", "generation", default=0) + 1
        new = with_(new, ("metadata", "generation"), generation)
    return new


def get_status_mutable_metadata(kind: Kind) -> tuple[str, ...]:
    """Return the metadata fields that a status update may change.

    A Deployment's status update cannot change labels, but it can change annotations, where the
    controller records the revision.
    """
    if isinstance(kind, CustomKind) or kind.kind in STATUS_ONLY_KINDS:
        return ()
    kept = STATUS_WITHOUT.get(kind.built_in_name)
    fields = ("annotations", "finalizers", "labels", "ownerReferences")
    return tuple(field for field in fields if field != kept)


def get_status_metadata(kind: Kind, old: Obj, new: Obj) -> Obj:
    """Return the metadata that results from a status update."""
    if new["metadata"] is old["metadata"]:
        return old["metadata"]  # type: ignore[no-any-return]
    fields = ("managedFields", "resourceVersion", *get_status_mutable_metadata(kind))
    return merge_fields(old["metadata"], **{field: new["metadata"].get(field) for field in fields})


def requires_resource_version(kind: Kind) -> bool:
    """Check whether updates of a kind must specify a resourceVersion."""
    return isinstance(kind, CustomKind) or kind.kind in REQUIRES_RESOURCE_VERSION


def counts_generation(kind: Kind) -> bool:
    """Check whether metadata.generation increases when the desired state changes."""
    return (
        kind.built_in_name not in KINDS_WITHOUT_GENERATION
        and kind.built_in_name not in COUNTED_AT_CREATION
    )


def _get_desired_state(kind: Kind, obj: Obj) -> Any:
    """Return the part of an object whose changes increment the generation."""
    if kind.built_in_name == "Deployment":
        return obj.get("spec"), get(obj, "metadata", "annotations", default=EMPTY)
    if kind.built_in_name == "EndpointSlice":
        return obj.get("endpoints"), obj.get("ports"), get(obj, "metadata", "labels")
    if "spec" in obj:
        return obj["spec"]
    return without(without(obj, ("metadata",)), ("status",))


def get_grace_seconds(kind: Kind, obj: Obj, asked: int | None) -> int:
    """Return the deletion grace period in seconds. Only scheduled, unfinished pods have one."""
    if kind.built_in_name != "Pod":
        return 0
    if asked is None:
        asked = get(obj, "spec", "terminationGracePeriodSeconds", default=30)
    is_finished = get(obj, "status", "phase") in ("Succeeded", "Failed")
    if not get(obj, "spec", "nodeName") or is_finished:
        return 0
    return max(asked, 1) if asked < 0 else asked


# Pods.


def _create_pod(obj: Obj, who: Obj) -> Obj:
    obj = match_label_keys.apply_match_label_keys(obj)
    status = _build_pending_status(qos.compute_pod_qos(obj.get("spec") or EMPTY))
    if get(obj, "spec", "schedulingGates"):
        conditions = [
            {
                "type": "PodScheduled",
                "status": "False",
                "reason": "SchedulingGated",
                "lastProbeTime": None,
                "lastTransitionTime": obj["metadata"]["creationTimestamp"],
                "message": "Scheduling is blocked due to non-empty scheduling gates",
            }
        ]
        status = merge_fields(status, conditions=conditions)
    return Obj(obj, status=status)


@cache
def _build_pending_status(qos_class: str) -> Obj:
    return Obj(phase="Pending", qosClass=qos_class)


def _update_pod(old: Obj, new: Obj) -> Obj:
    """Keep the priority that admission set at creation if an update omits it."""
    before, after = old.get("spec") or EMPTY, new.get("spec")
    if not after:
        return new
    kept = {
        field: before[field]
        for field in ("priority", "preemptionPolicy")
        if field in before and after.get(field) is None
    }
    return merge_fields(new, spec=merge_fields(after, **kept)) if kept else new


def _create_namespace(obj: Obj, who: Obj) -> Obj:
    obj = with_(obj, ("metadata", "labels", "kubernetes.io/metadata.name"), name_of(obj))
    finalizers = list(get(obj, "spec", "finalizers", default=NOTHING))
    if "kubernetes" not in finalizers:
        obj = with_(obj, ("spec", "finalizers"), [*finalizers, "kubernetes"])
    return merge_fields(obj, status={"phase": "Active"})


def _update_namespace(old: Obj, new: Obj) -> Obj:
    new = with_(new, ("metadata", "labels", "kubernetes.io/metadata.name"), name_of(old))
    new = with_(new, ("spec", "finalizers"), get(old, "spec", "finalizers", default=NOTHING))
    return merge_fields(new, status=old.get("status"))


def _create_job(obj: Obj, who: Obj) -> Obj:
    """Generate a Job's selector and template labels from its UID."""
    if get(obj, "spec", "manualSelector"):
        return obj
    uid, name = uid_of(obj), name_of(obj)
    labels = {
        "batch.kubernetes.io/controller-uid": uid,
        "batch.kubernetes.io/job-name": name,
        "controller-uid": uid,
        "job-name": name,
    }
    template = ("spec", "template", "metadata", "labels")
    before = get(obj, *template, default=EMPTY)
    # Keep conflicting user labels, so that validation rejects them.
    obj = with_(obj, template, {**labels, **before})
    # A Job without labels was defaulted to the same map as its template, so compare identity.
    if get(obj, "metadata", "labels", default=EMPTY) is before:
        obj = with_(obj, ("metadata", "labels"), {**labels, **before})
    selector = ("spec", "selector", "matchLabels")
    own = {"batch.kubernetes.io/controller-uid": uid}
    selected = {**own, **get(obj, *selector, default=EMPTY)}
    result: Obj = with_(obj, selector, dict(sorted(selected.items())))
    return result


TEMPLATE_GENERATION = "deprecated.daemonset.template.generation"


def _create_daemonset(obj: Obj, who: Obj) -> Obj:
    result: Obj = with_(obj, ("metadata", "annotations", TEMPLATE_GENERATION), "1")
    return result


def _update_daemonset(old: Obj, new: Obj) -> Obj:
    """Increment the template generation when the template changes, ignoring the client's value."""
    count = int(get(old, "metadata", "annotations", TEMPLATE_GENERATION, default="1"))
    if get(old, "spec", "template") != get(new, "spec", "template"):
        count += 1
    result: Obj = with_(new, ("metadata", "annotations", TEMPLATE_GENERATION), str(count))
    return result


def _create_volume(obj: Obj, who: Obj) -> Obj:
    moment = obj["metadata"]["creationTimestamp"]
    return with_(obj, ("status", "lastPhaseTransitionTime"), moment)  # type: ignore[no-any-return]


def _create_taint_rule(obj: Obj, who: Obj) -> Obj:
    return _set_time_added(obj, obj["metadata"]["creationTimestamp"])


def _set_time_added(rule: Obj, now: str, old: Obj = EMPTY) -> Obj:
    """Date a DeviceTaintRule's taint if it has no time, or a new effect with the old time."""
    taint, before = (get(one, "spec", "taint", default=EMPTY) for one in (rule, old))
    added = taint.get("timeAdded")
    is_outdated = added == before.get("timeAdded") and taint.get("effect") != before.get("effect")
    result: Obj = with_(rule, ("spec", "taint", "timeAdded"), now)
    return result if is_outdated or not added else rule


def _create_definition(obj: Obj, who: Obj) -> Obj:
    versions = get(obj, "spec", "versions", default=())
    stored = [v.get("name", "") for v in versions if v.get("storage")]
    return with_(obj, ("status", "storedVersions"), stored[:1])  # type: ignore[no-any-return]


def _update_definition(old: Obj, new: Obj) -> Obj:
    """Add a new storage version to `status.storedVersions`."""
    finalizers = list(get(new, "status", "storedVersions", default=NOTHING))
    versions = get(new, "spec", "versions", default=())
    fresh = [v.get("name", "") for v in versions if v.get("storage")]
    more = [name for name in fresh if name not in finalizers]
    if not more:
        return new
    return with_(new, ("status", "storedVersions"), [*finalizers, *more])  # type: ignore[no-any-return]


_ADDRESS = freeze({"loadBalancer": {}})
# The initial status of each kind, which replaces any status that the client sends.
FIRST_STATUS: dict[tuple[str, str], Obj] = {
    ("", "Service"): _ADDRESS,
    ("networking.k8s.io", "Ingress"): _ADDRESS,
    ("", "ReplicationController"): Obj(replicas=0),
    ("", "ResourceQuota"): EMPTY,
    ("", "PersistentVolume"): Obj(phase="Pending"),
    ("", "PersistentVolumeClaim"): Obj(phase="Pending"),
    ("apps", "Deployment"): EMPTY,
    ("apps", "ReplicaSet"): Obj(replicas=0),
    ("apps", "StatefulSet"): Obj(replicas=0, availableReplicas=0),
    ("apps", "DaemonSet"): Obj(
        currentNumberScheduled=0, numberMisscheduled=0, desiredNumberScheduled=0, numberReady=0
    ),
    ("batch", "Job"): EMPTY,
    ("batch", "CronJob"): EMPTY,
    ("autoscaling", "HorizontalPodAutoscaler"): Obj(desiredReplicas=0, currentMetrics=None),
    ("policy", "PodDisruptionBudget"): Obj(
        currentHealthy=0, desiredHealthy=0, disruptionsAllowed=0, expectedPods=0
    ),
    ("storage.k8s.io", "CSINode"): EMPTY,
    ("storage.k8s.io", "VolumeAttachment"): Obj(attached=False),
    ("apiextensions.k8s.io", "CustomResourceDefinition"): freeze(
        {"conditions": None, "acceptedNames": {"plural": "", "kind": ""}, "storedVersions": []}
    ),
    ("apiregistration.k8s.io", "APIService"): EMPTY,
    ("admissionregistration.k8s.io", "ValidatingAdmissionPolicy"): EMPTY,
    ("certificates.k8s.io", "CertificateSigningRequest"): EMPTY,
    ("flowcontrol.apiserver.k8s.io", "FlowSchema"): EMPTY,
    ("flowcontrol.apiserver.k8s.io", "PriorityLevelConfiguration"): EMPTY,
    ("resource.k8s.io", "ResourceClaim"): EMPTY,
    ("networking.k8s.io", "ServiceCIDR"): EMPTY,
    ("certificates.k8s.io", "PodCertificateRequest"): EMPTY,
    ("resource.k8s.io", "DeviceTaintRule"): EMPTY,
    ("storagemigration.k8s.io", "StorageVersionMigration"): EMPTY,
}
CREATE: dict[tuple[str, str], Callable[[Obj, Obj], Obj]] = {
    ("", "Pod"): _create_pod,
    ("", "Namespace"): _create_namespace,
    ("", "PersistentVolume"): _create_volume,
    ("", "Service"): service_allocator.prepare_for_create,
    ("apps", "DaemonSet"): _create_daemonset,
    ("batch", "Job"): _create_job,
    ("resource.k8s.io", "DeviceTaintRule"): _create_taint_rule,
    ("certificates.k8s.io", "CertificateSigningRequest"): certificates.prepare_for_create,
    ("apiextensions.k8s.io", "CustomResourceDefinition"): _create_definition,
}
UPDATE: dict[tuple[str, str], Callable[[Obj, Obj], Obj]] = {
    ("", "Pod"): _update_pod,
    ("", "Namespace"): _update_namespace,
    ("", "Service"): service_allocator.prepare_for_update,
    ("apiextensions.k8s.io", "CustomResourceDefinition"): _update_definition,
    ("certificates.k8s.io", "CertificateSigningRequest"): certificates.prepare_for_update,
    ("apps", "DaemonSet"): _update_daemonset,
}
