"""Pods that the real API server refused to create, and how the copy keeps refusing them.

The copy calls no webhooks and may lack the quota or policy that rejects a pod. Left alone, its
controllers would create pods that the real cluster does not have. The real error is recorded in
the workload's ReplicaFailure condition or in a FailedCreate event, so the copy gets a placeholder
ValidatingAdmissionPolicy that denies the workload's pods with that error.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from typing import Any, NamedTuple

from kubelab.api.objects import EMPTY, Obj, controller_of, get, name_of, namespace_of, uid_of

WORKLOADS = ("Deployment", "ReplicaSet", "ReplicationController", "StatefulSet", "DaemonSet", "Job")
API_VERSION = "admissionregistration.k8s.io/v1"
POLICY_PREFIX = "kubelab-imported-rejection-"
MISSING_ACCOUNT = re.compile(r'serviceaccount "([^"]+)" not found')
POLICY_DENIAL = re.compile(rf"ValidatingAdmissionPolicy '{POLICY_PREFIX}.*? denied request: (.*)")
# Errors that the copy produces by itself, provided that objects of the given kind were read.
REPRODUCED_BY = {
    "exceeded quota": "ResourceQuota",
    "failed quota": "ResourceQuota",
    "usage per": "LimitRange",
    "violates PodSecurity": "Namespace",
    "no PriorityClass with name": "PriorityClass",
}


class RejectedWorkload(NamedTuple):
    """A workload that is short of pods, and the error its controller last got."""

    workload: Obj
    message: str


def find_rejections(objects: Iterable[Obj]) -> list[RejectedWorkload]:
    """Return the workloads whose pods the real API server is currently rejecting."""
    workloads: dict[str, Obj] = {}
    events: dict[str, tuple[str, str]] = {}
    for obj in objects:
        if obj["kind"] in WORKLOADS:
            workloads[uid_of(obj)] = obj
        elif obj["kind"] == "Event" and obj.get("reason") in ("FailedCreate", "SuccessfulCreate"):
            uid = get(obj, "involvedObject", "uid") or get(obj, "regarding", "uid", default="")
            time = str(obj.get("lastTimestamp") or obj.get("eventTime") or "")
            message = str(obj.get("message") or obj.get("note") or "")
            if obj["reason"] == "FailedCreate":
                events[uid] = max(events.get(uid, ("", "")), (time, message))
            elif not message.startswith("create Claim"):
                # A pod that was created later means that the failure is over.
                events[uid] = max(events.get(uid, ("", "")), (time, ""))
    rejections: dict[str, RejectedWorkload] = {}
    for uid, workload in workloads.items():
        message = get_replica_failure(workload)
        if not message and _is_short_of_pods(workload):
            message = events.get(uid, ("", ""))[1]
        if message:
            owner = workloads.get((controller_of(workload) or EMPTY).get("uid", ""), workload)
            message = " ".join(message.removeprefix("Error creating: ").split())
            rejections[uid_of(owner)] = RejectedWorkload(owner, message)
    return list(rejections.values())


def get_replica_failure(workload: Obj) -> str:
    """Return the error in a workload's ReplicaFailure condition, if pod creation is failing."""
    for row in get(workload, "status", "conditions", default=()):
        if row.get("type") == "ReplicaFailure" and row.get("status") == "True":
            return str(row.get("message") or "") if row.get("reason") == "FailedCreate" else ""
    return ""


def _is_short_of_pods(workload: Obj) -> bool:
    spec, status = workload.get("spec") or EMPTY, workload.get("status") or EMPTY
    if workload["kind"] == "DaemonSet":
        desired = status.get("desiredNumberScheduled", 0)
        return bool(status.get("currentNumberScheduled", 0) < desired)
    if workload["kind"] == "Job":
        finished = any(row.get("status") == "True" for row in status.get("conditions") or ())
        return not finished and bool(status.get("active", 0) < spec.get("parallelism", 1))
    return bool(status.get("replicas", 0) < spec.get("replicas", 1))


def iter_missing_accounts(rejections: Iterable[RejectedWorkload]) -> Iterator[tuple[str, str]]:
    """Yield the namespace and name of each ServiceAccount that is known not to exist."""
    for workload, message in rejections:
        if match := MISSING_ACCOUNT.search(message):
            yield namespace_of(workload), match[1]


def build_stand_in_policies(
    rejections: Iterable[RejectedWorkload], kinds_read: Collection[str]
) -> Iterator[tuple[tuple[str, str, str], dict[str, Any]]]:
    """Yield a policy and a binding for each rejection that the copy cannot reproduce."""
    for workload, message in rejections:
        causes = [kind for text, kind in REPRODUCED_BY.items() if text in message]
        selector = get(workload, "spec", "selector")
        if MISSING_ACCOUNT.search(message) or set(causes) & set(kinds_read) or not selector:
            continue
        if workload["kind"] == "ReplicationController":
            selector = {"matchLabels": selector}
        namespace = namespace_of(workload)
        name = f"{POLICY_PREFIX}{namespace}.{workload['kind'].lower()}.{name_of(workload)}"
        rule = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "scope": "*"}
        policy = {
            "failurePolicy": "Fail",
            "matchConstraints": {
                "matchPolicy": "Equivalent",
                "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}},
                "objectSelector": selector,
                "resourceRules": [{**rule, "operations": ["CREATE"]}],
            },
            "validations": [{"expression": "false", "message": message, "reason": "Forbidden"}],
        }
        binding = {"policyName": name, "validationActions": ["Deny"]}
        yield (f"{API_VERSION}/ValidatingAdmissionPolicy", "", name), {"spec": policy}
        yield (f"{API_VERSION}/ValidatingAdmissionPolicyBinding", "", name), {"spec": binding}


def build_original_error(message: str) -> str:
    """Return the real cluster's error if a placeholder policy produced this message."""
    match = POLICY_DENIAL.search(message)
    return match[1] if match else ""
