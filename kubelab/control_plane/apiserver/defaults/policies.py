"""Defaults for networking, RBAC, admission, scheduling, flow control, DRA and CRDs.

Upstream:
pkg/apis/{networking,rbac,admissionregistration,scheduling,flowcontrol,resource}/*/defaults.go and
apiextensions-apiserver.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kubelab.control_plane.apiserver.defaults.core import make_object_defaulter, make_spec_defaulter
from kubelab.control_plane.apiserver.defaults.helpers import (
    apply_to_spec,
    fill_unset,
    fill_zero,
    map_field,
    map_items,
    set_field,
)
from kubelab.control_plane.apiserver.defaults.pods import PROTOCOL
from kubelab.sim.tree import EMPTY, Arr, Obj, freeze

RBAC = "rbac.authorization.k8s.io"
RBAC_GROUP = Obj({"apiGroup": RBAC})
WEBHOOK = freeze(
    {
        "failurePolicy": "Fail",
        "matchPolicy": "Equivalent",
        "namespaceSelector": {},
        "objectSelector": {},
        "timeoutSeconds": 10,
    }
)
MATCH = freeze({"namespaceSelector": {}, "objectSelector": {}, "matchPolicy": "Equivalent"})
LIMITED = freeze({"nominalConcurrencyShares": 30, "lendablePercent": 0})
QUEUING = freeze({"queues": 64, "handSize": 8, "queueLengthLimit": 50})
PORT_443 = Obj({"port": 443})
EXACT = freeze({"allocationMode": "ExactCount"})


def set_defaults_ingress(obj: Obj) -> Obj:
    """Apply Ingress defaults. A resource backend always has an apiGroup, which may be null."""
    result: Obj = map_field(
        fill_unset(obj, Obj({"spec": EMPTY})), "spec", _set_defaults_ingress_spec
    )
    return result


def _set_defaults_ingress_spec(spec: Any) -> Any:
    spec = map_field(spec, "defaultBackend", _set_defaults_ingress_backend)
    return map_items(
        spec, "rules", lambda rule: map_field(rule, "http", _set_defaults_ingress_paths)
    )


def _set_defaults_ingress_paths(http: Any) -> Any:
    return map_items(
        http, "paths", lambda path: map_field(path, "backend", _set_defaults_ingress_backend)
    )


def _set_defaults_ingress_backend(backend: Any) -> Any:
    return map_field(backend, "resource", lambda value: fill_unset(value, Obj({"apiGroup": None})))


def set_defaults_network_policy(spec: Any) -> Any:
    """Apply NetworkPolicy defaults. The Egress type is added only if there are egress rules."""
    for field in ("ingress", "egress"):
        spec = map_items(
            spec,
            field,
            lambda rule: map_items(rule, "ports", lambda port: fill_unset(port, PROTOCOL)),
        )
    if not spec.get("policyTypes"):
        types = ["Ingress", "Egress"] if spec.get("egress") else ["Ingress"]
        spec = set_field(spec, "policyTypes", Arr(types))
    return fill_unset(spec, Obj({"podSelector": EMPTY}))


def set_defaults_role_binding(obj: Obj) -> Obj:
    """Default the API groups in a RoleBinding or ClusterRoleBinding."""
    obj = map_field(obj, "roleRef", lambda ref: fill_unset(ref, RBAC_GROUP))
    return map_items(obj, "subjects", _set_defaults_subject)  # type: ignore[no-any-return]


def _set_defaults_subject(subject: Any) -> Any:
    return fill_unset(subject, RBAC_GROUP) if subject.get("kind") in ("User", "Group") else subject


def make_webhook_defaulter(**more: Any) -> Callable[[Obj], Obj]:
    """Return the defaulting function for a webhook configuration."""
    defaults = Obj({**WEBHOOK, **more})

    def set_defaults_webhook(webhook: Any) -> Any:
        webhook = map_items(fill_unset(webhook, defaults), "rules", _set_defaults_rule)
        return map_field(
            webhook,
            "clientConfig",
            lambda client: map_field(client, "service", lambda held: fill_unset(held, PORT_443)),
        )

    return lambda obj: map_items(obj, "webhooks", set_defaults_webhook)


def _set_defaults_rule(rule: Any) -> Any:
    return fill_unset(rule, Obj({"scope": "*"}))


def _set_defaults_match_resources(match: Any) -> Any:
    match = fill_unset(match, MATCH)
    return map_items(
        map_items(match, "resourceRules", _set_defaults_rule),
        "excludeResourceRules",
        _set_defaults_rule,
    )


def set_defaults_admission_policy(spec: Any) -> Any:
    """Apply defaults to the spec of a validating or mutating admission policy."""
    return map_field(
        fill_unset(spec, Obj({"failurePolicy": "Fail"})),
        "matchConstraints",
        _set_defaults_match_resources,
    )


def set_defaults_crd(obj: Obj) -> Obj:
    """Apply CRD defaults, including the initial `status.storedVersions`."""
    obj = map_field(obj, "spec", _set_defaults_crd_spec)
    versions = (obj.get("spec") or EMPTY).get("versions") or ()
    stored = Arr([version.get("name", "") for version in versions if version.get("storage")])
    status = fill_unset(
        obj.get("status") or EMPTY,
        freeze({"conditions": None, "acceptedNames": {"plural": "", "kind": ""}}),
    )
    if not status.get("storedVersions"):
        status = set_field(status, "storedVersions", stored)
    return set_field(obj, "status", status)  # type: ignore[no-any-return]


def _set_defaults_crd_spec(spec: Any) -> Any:
    spec = fill_unset(spec, freeze({"conversion": {"strategy": "None"}}))
    names = spec.get("names") or EMPTY
    kind = str(names.get("kind") or "")
    defaulted_names = fill_unset(names, Obj({"singular": kind.lower(), "listKind": f"{kind}List"}))
    return set_field(spec, "names", defaulted_names)


def set_defaults_priority_level(spec: Any) -> Any:
    """Apply defaults to the spec of a PriorityLevelConfiguration."""
    if spec.get("type") != "Limited":
        return spec
    return map_field(spec, "limited", _set_defaults_limited_priority_level)


def _set_defaults_limited_priority_level(limited: Any) -> Any:
    limited = fill_unset(
        fill_unset(limited, LIMITED), freeze({"limitResponse": {"type": "Reject"}})
    )
    return map_field(
        limited,
        "limitResponse",
        lambda value: map_field(value, "queuing", lambda queuing: fill_zero(queuing, QUEUING)),
    )


def set_defaults_resource_claim_spec(spec: Any) -> Any:
    """Apply ResourceClaim defaults. Each request defaults to exactly one device."""
    return map_field(
        spec,
        "devices",
        lambda devices: map_items(devices, "requests", _set_defaults_device_request),
    )


def _set_defaults_device_request(request: Any) -> Any:
    return map_items(
        map_field(request, "exactly", _set_defaults_exact_device_request),
        "firstAvailable",
        _set_defaults_exact_device_request,
    )


def _set_defaults_exact_device_request(request: Any) -> Any:
    request = fill_unset(request, EXACT)
    return (
        fill_unset(request, Obj({"count": 1}))
        if request["allocationMode"] == "ExactCount"
        else request
    )


def _set_defaults_resource_claim_template(spec: Any) -> Any:
    return map_field(
        fill_unset(spec, Obj({"metadata": EMPTY})), "spec", set_defaults_resource_claim_spec
    )


def _set_defaults_api_service(spec: Any) -> Any:
    return map_field(spec, "service", lambda value: fill_unset(value, PORT_443))


def _set_defaults_ingress_class(spec: Any) -> Any:
    return map_field(spec, "parameters", lambda value: fill_unset(value, Obj({"scope": "Cluster"})))


_ADMISSION = "admissionregistration.k8s.io"
_NETWORK = "networking.k8s.io"
DEFAULTS: dict[tuple[str, str], Callable[[Obj], Obj]] = {
    (_ADMISSION, "MutatingAdmissionPolicy"): apply_to_spec(set_defaults_admission_policy),
    (_ADMISSION, "MutatingAdmissionPolicyBinding"): apply_to_spec(
        lambda spec: map_field(spec, "matchResources", _set_defaults_match_resources)
    ),
    (_ADMISSION, "MutatingWebhookConfiguration"): make_webhook_defaulter(
        reinvocationPolicy="Never"
    ),
    (_ADMISSION, "ValidatingAdmissionPolicy"): apply_to_spec(set_defaults_admission_policy),
    (_ADMISSION, "ValidatingAdmissionPolicyBinding"): apply_to_spec(
        lambda spec: map_field(spec, "matchResources", _set_defaults_match_resources)
    ),
    (_ADMISSION, "ValidatingWebhookConfiguration"): make_webhook_defaulter(),
    (_NETWORK, "Ingress"): set_defaults_ingress,
    (_NETWORK, "IngressClass"): apply_to_spec(_set_defaults_ingress_class),
    (_NETWORK, "NetworkPolicy"): apply_to_spec(set_defaults_network_policy),
    (RBAC, "ClusterRole"): make_object_defaulter(rules=None),
    (RBAC, "ClusterRoleBinding"): set_defaults_role_binding,
    (RBAC, "Role"): make_object_defaulter(rules=None),
    (RBAC, "RoleBinding"): set_defaults_role_binding,
    ("apiextensions.k8s.io", "CustomResourceDefinition"): set_defaults_crd,
    ("apiregistration.k8s.io", "APIService"): apply_to_spec(_set_defaults_api_service),
    ("flowcontrol.apiserver.k8s.io", "FlowSchema"): make_spec_defaulter(matchingPrecedence=1000),
    ("flowcontrol.apiserver.k8s.io", "PriorityLevelConfiguration"): apply_to_spec(
        set_defaults_priority_level
    ),
    ("policy", "PodDisruptionBudget"): make_object_defaulter(spec={}),
    ("resource.k8s.io", "DeviceClass"): make_object_defaulter(spec={}),
    ("resource.k8s.io", "ResourceClaim"): apply_to_spec(set_defaults_resource_claim_spec),
    ("resource.k8s.io", "ResourceClaimTemplate"): apply_to_spec(
        _set_defaults_resource_claim_template
    ),
    ("scheduling.k8s.io", "PriorityClass"): make_object_defaulter(
        preemptionPolicy="PreemptLowerPriority", value=0
    ),
}
