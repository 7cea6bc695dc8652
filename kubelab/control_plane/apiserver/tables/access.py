"""Table rows for RBAC, certificate, admission, policy and flow control kinds.

Upstream: pkg/printers/internalversion/printers.go, and kube-aggregator for APIService.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.formats.durations import human_duration
from kubelab.api.objects import Obj, get, name_of
from kubelab.control_plane.apiserver.tables.cells import NONE, UNSET, format_age
from kubelab.sim.kernel import SECOND


def _get_spec_field(obj: Obj, *path: str, default: Any = "") -> Any:
    return get(obj, "spec", *path, default=default)


def _print_role_binding(obj: Obj, now_ns: int) -> list[Any]:
    subjects = obj.get("subjects") or ()

    def join_subject_names(kind: str) -> str:
        return ", ".join(s["name"] for s in subjects if s["kind"] == kind)

    accounts = [
        f"{subject.get('namespace', '')}/{subject['name']}"
        for subject in subjects
        if subject["kind"] == "ServiceAccount"
    ]
    role = obj.get("roleRef") or {}
    return [
        name_of(obj),
        f"{role.get('kind')}/{role.get('name')}",
        format_age(obj, now_ns),
        join_subject_names("User"),
        join_subject_names("Group"),
        ", ".join(accounts),
    ]


def format_csr_status(obj: Obj) -> str:
    """Summarize a CertificateSigningRequest's state, such as `Approved,Issued`."""
    types = [c["type"] for c in get(obj, "status", "conditions", default=())]
    words = [type_ for type_ in ("Denied", "Approved") if type_ in types][:1] or ["Pending"]
    if "Failed" in types:
        words.append("Failed")
    if get(obj, "status", "certificate"):
        words.append("Issued")
    return ",".join(words)


def _print_csr(obj: Obj, now_ns: int) -> list[Any]:
    seconds = _get_spec_field(obj, "expirationSeconds", default=None)
    return [
        name_of(obj),
        format_age(obj, now_ns),
        _get_spec_field(obj, "signerName", default=NONE),
        _get_spec_field(obj, "username"),
        NONE if seconds is None else human_duration(seconds * SECOND),
        format_csr_status(obj),
    ]


def _print_pod_disruption_budget(obj: Obj, now_ns: int) -> list[Any]:
    return [
        name_of(obj),
        str(_get_spec_field(obj, "minAvailable", default="N/A")),
        str(_get_spec_field(obj, "maxUnavailable", default="N/A")),
        get(obj, "status", "disruptionsAllowed", default=0),
        format_age(obj, now_ns),
    ]


def _print_webhook_configuration(obj: Obj, now_ns: int) -> list[Any]:
    return [name_of(obj), len(obj.get("webhooks") or ()), format_age(obj, now_ns)]


def _format_param_kind(obj: Obj) -> str:
    kind = _get_spec_field(obj, "paramKind", default=None)
    return f"{kind['apiVersion']}/{kind['kind']}" if kind else UNSET


def _print_validating_policy(obj: Obj, now_ns: int) -> list[Any]:
    count = len(_get_spec_field(obj, "validations") or ())
    return [name_of(obj), count, _format_param_kind(obj), format_age(obj, now_ns)]


def _print_mutating_policy(obj: Obj, now_ns: int) -> list[Any]:
    count = len(_get_spec_field(obj, "mutations") or ())
    return [name_of(obj), count, _format_param_kind(obj), format_age(obj, now_ns)]


def _print_policy_binding(obj: Obj, now_ns: int) -> list[Any]:
    ref = _get_spec_field(obj, "paramRef", default=None)
    text = UNSET
    if ref:
        name = ref.get("name") or "*"
        text = f"{ref['namespace']}/{name}" if ref.get("namespace") else f"*/{name}"
    return [name_of(obj), _get_spec_field(obj, "policyName"), text, format_age(obj, now_ns)]


def _print_api_service(obj: Obj, now_ns: int) -> list[Any]:
    service = _get_spec_field(obj, "service", default=None)
    available = "Unknown"
    for condition in get(obj, "status", "conditions", default=()):
        if condition["type"] == "Available":
            reason = f" ({condition.get('reason')})" if condition["status"] != "True" else ""
            available = condition["status"] + reason
    return [
        name_of(obj),
        f"{service['namespace']}/{service['name']}" if service else "Local",
        available,
        format_age(obj, now_ns),
    ]


def _print_flow_schema(obj: Obj, now_ns: int) -> list[Any]:
    missing = "?"
    for condition in get(obj, "status", "conditions", default=()):
        if condition["type"] == "Dangling":
            missing = condition["status"]
    return [
        name_of(obj),
        _get_spec_field(obj, "priorityLevelConfiguration", "name"),
        _get_spec_field(obj, "matchingPrecedence", default=0),
        _get_spec_field(obj, "distinguisherMethod", "type", default=NONE),
        format_age(obj, now_ns),
        missing,
    ]


def _print_priority_level(obj: Obj, now_ns: int) -> list[Any]:
    limited = _get_spec_field(obj, "limited", default=None)
    shares = limited.get("nominalConcurrencyShares", 0) if limited else NONE
    queuing = _get_spec_field(obj, "limited", "limitResponse", "queuing", default={})
    return [
        name_of(obj),
        _get_spec_field(obj, "type"),
        shares,
        *(queuing.get(field, NONE) for field in ("queues", "handSize", "queueLengthLimit")),
        format_age(obj, now_ns),
    ]


def _print_trust_bundle(obj: Obj, now_ns: int) -> list[Any]:
    return [name_of(obj), _get_spec_field(obj, "signerName") or NONE]


def _get_last_true_condition(obj: Obj, types: tuple[str, ...], default: str) -> str:
    conditions = get(obj, "status", "conditions") or ()
    true = [one.get("type") for one in conditions if one.get("status") == "True"]
    return next((str(one) for one in reversed(true) if one in types), default)


def _print_pod_certificate_request(obj: Obj, now_ns: int) -> list[Any]:
    fields = ("podName", "serviceAccountName", "nodeName", "signerName")
    annotations = _get_spec_field(obj, "unverifiedUserAnnotations", default={})
    return [
        name_of(obj),
        *(_get_spec_field(obj, field) for field in fields),
        _get_last_true_condition(obj, ("Issued", "Denied", "Failed"), "Pending"),
        ",".join(f"{key}={value}" for key, value in sorted(annotations.items())) or NONE,
    ]


def _print_migration(obj: Obj, now_ns: int) -> list[Any]:
    parts = (_get_spec_field(obj, "resource", field) for field in ("resource", "group"))
    state = _get_last_true_condition(obj, ("Running", "Failed", "Succeeded"), "Unknown")
    return [name_of(obj), ".".join(filter(None, parts)), state]


BINDING = "Name!, Role, Age, Users+, Groups+, ServiceAccounts+"
POLICY_BINDING = "Name!, PolicyName, ParamRef, Age"
WEBHOOKS = "Name!, Webhooks#, Age"
ROWS: dict[str, tuple[str, Any]] = {
    "RoleBinding": (BINDING, _print_role_binding),
    "ClusterRoleBinding": (BINDING, _print_role_binding),
    "CertificateSigningRequest": (
        "Name!, Age, SignerName, Requestor, RequestedDuration, Condition",
        _print_csr,
    ),
    "ClusterTrustBundle": ("Name!, SignerName", _print_trust_bundle),
    "PodCertificateRequest": (
        "Name!, PodName, ServiceAccountName, NodeName, SignerName, State, "
        "UnverifiedUserAnnotations+",
        _print_pod_certificate_request,
    ),
    "StorageVersionMigration": ("Name, Resource, Status", _print_migration),
    "PodDisruptionBudget": (
        "Name!, Min Available, Max Unavailable, Allowed Disruptions#, Age",
        _print_pod_disruption_budget,
    ),
    "ValidatingWebhookConfiguration": (WEBHOOKS, _print_webhook_configuration),
    "MutatingWebhookConfiguration": (WEBHOOKS, _print_webhook_configuration),
    "ValidatingAdmissionPolicy": ("Name!, Validations#, ParamKind, Age", _print_validating_policy),
    "MutatingAdmissionPolicy": ("Name!, Mutations#, ParamKind, Age", _print_mutating_policy),
    "ValidatingAdmissionPolicyBinding": (POLICY_BINDING, _print_policy_binding),
    "MutatingAdmissionPolicyBinding": (POLICY_BINDING, _print_policy_binding),
    "APIService": ("Name!, Service, Available, Age", _print_api_service),
    "FlowSchema": (
        "Name!, PriorityLevel, MatchingPrecedence, DistinguisherMethod, Age, MissingPL",
        _print_flow_schema,
    ),
    "PriorityLevelConfiguration": (
        "Name!, Type, NominalConcurrencyShares, Queues, HandSize, QueueLengthLimit, Age",
        _print_priority_level,
    ),
}
