"""Validation of pods and pod templates.

Upstream: ValidatePodSpec in pkg/apis/core/validation/validation.go.
"""

from __future__ import annotations

import re
from typing import Any

from kubelab.api.fielderrors import duplicate, invalid_value, not_allowed, required, unsupported
from kubelab.api.helpers.podspecs import make_empty_check
from kubelab.control_plane.apiserver.validation import formats, placement, security
from kubelab.control_plane.apiserver.validation.containers import (
    validate_containers,
    validate_ephemeral_containers,
    validate_image_whitespace,
    validate_init_containers,
)
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    validate_annotations,
    validate_labels,
)
from kubelab.control_plane.apiserver.validation.resources import (
    validate_pod_resources,
    validate_resource_requirements,
)
from kubelab.control_plane.apiserver.validation.volumes import validate_volumes
from kubelab.sim.tree import EMPTY, Obj

RESTART_POLICIES = ("Always", "OnFailure", "Never")
DNS_POLICIES = ("ClusterFirstWithHostNet", "ClusterFirst", "Default", "None")
PREEMPTION_POLICIES = ("PreemptLowerPriority", "Never")
DELETION_COST = "controller.kubernetes.io/pod-deletion-cost"
_CLAIM_NAMES = ("resourceClaimName", "resourceClaimTemplateName")
_CLAIMED = Obj({"persistentVolumeClaim": EMPTY})


def validate_pod_create(obj: Obj) -> Errors:
    """Validate a new Pod."""
    spec = obj.get("spec") or EMPTY
    yield from validate_pod_metadata_and_spec(obj)
    if spec.get("ephemeralContainers"):
        yield not_allowed("spec.ephemeralContainers", "cannot be set on create")
    if spec.get("nodeName") and spec.get("schedulingGates"):
        message = "cannot be set until all schedulingGates have been cleared"
        yield not_allowed("spec.nodeName", message)


def validate_pod_metadata_and_spec(obj: Obj) -> Errors:
    """Validate a pod's annotations and spec. These rules apply on both create and update."""
    spec, meta = obj.get("spec") or EMPTY, obj.get("metadata") or EMPTY
    if meta.get("annotations"):
        yield from validate_pod_annotations(meta["annotations"], "metadata.annotations")
    own = [volume for volume in spec.get("volumes") or () if "ephemeral" in volume]
    if own or spec.get("nodeName") or not _is_valid(spec):
        yield from _validate_spec_of_pod(spec, meta.get("name") or "")


def _validate_spec_of_pod(spec: Any, pod_name: str = "") -> Errors:
    """Validate a pod's spec. The pod's name is needed only to name its ephemeral volume claims."""
    yield from validate_pod_spec(spec, "spec", pod_name, is_pod=True)
    for key in ("containers", "initContainers"):
        for index, container in enumerate(spec.get(key) or ()):
            yield from validate_image_whitespace(container, f"spec.{key}[{index}]")


_is_valid = make_empty_check(_validate_spec_of_pod)


def validate_pod_annotations(held: Any, field: str) -> Errors:
    """Validate the pod annotations that Kubernetes interprets."""
    cost = held.get(DELETION_COST)
    good = cost is None or re.fullmatch(r"0|-?[1-9][0-9]{0,9}", cost)
    if not good or abs(int(cost or 0)) > formats.MAX_INT32:
        yield invalid_value(f"{field}[{DELETION_COST}]", cost, "must be a 32bit integer")


def validate_pod_template_spec(held: Any, field: str) -> Errors:
    """Validate a PodTemplateSpec."""
    meta = held.get("metadata") or EMPTY
    yield from validate_labels(meta.get("labels"), f"{field}.labels")
    yield from validate_annotations(meta.get("annotations"), f"{field}.annotations")
    yield from validate_pod_annotations(meta.get("annotations") or EMPTY, f"{field}.annotations")
    spec = held.get("spec") or EMPTY
    yield from validate_pod_spec(spec, f"{field}.spec")
    if spec.get("ephemeralContainers"):
        message = "ephemeral containers not allowed in pod template"
        yield not_allowed(f"{field}.spec.ephemeralContainers", message)


def validate_pod_spec(spec: Any, field: str, pod_name: str = "", is_pod: bool = False) -> Errors:
    """Validate a PodSpec, reporting errors in the same order as upstream."""
    good, errors = validate_volumes(spec.get("volumes") or (), f"{field}.volumes", pod_name)
    yield from errors
    # Containers can mount a StatefulSet's claim template as a volume of the same name.
    for claim in spec.get("volumeClaimTemplates") or ():
        good[(claim.get("metadata") or EMPTY).get("name") or ""] = _CLAIMED
    yield from _validate_pod_resource_claims(
        spec.get("resourceClaims") or (), f"{field}.resourceClaims"
    )
    for key, validator in (
        ("containers", validate_containers),
        ("initContainers", validate_init_containers),
        ("ephemeralContainers", validate_ephemeral_containers),
    ):
        yield from validator(spec.get(key) or (), spec, good, f"{field}.{key}")
    yield from validate_pod_resources(spec, f"{field}.resources")
    yield from _validate_host_network_ports(spec, f"{field}.containers", is_pod)
    policy, dns = spec.get("restartPolicy") or "", spec.get("dnsPolicy") or ""
    # Defaulting sets these, so they are empty only if the entire spec is missing.
    if policy and policy not in RESTART_POLICIES:
        yield unsupported(f"{field}.restartPolicy", policy, RESTART_POLICIES)
    if dns and dns not in DNS_POLICIES:
        yield unsupported(f"{field}.dnsPolicy", dns, DNS_POLICIES)
    yield from validate_labels(spec.get("nodeSelector"), f"{field}.nodeSelector")
    yield from security.validate_pod_security_context(spec, field)
    yield from placement.validate_affinity(spec.get("affinity"), f"{field}.affinity")
    yield from _validate_pod_dns_config(dns, spec.get("dnsConfig"), f"{field}.dnsConfig")
    for index, gate in enumerate(spec.get("readinessGates") or ()):
        kind, path = (
            gate.get("conditionType") or "",
            f"{field}.readinessGates[{index}].conditionType",
        )
        yield from iter_invalid_errors(path, kind, formats.validate_qualified_name(kind))
    gates = spec.get("schedulingGates") or ()
    yield from placement.validate_scheduling_gates(gates, f"{field}.schedulingGates")
    spread = spec.get("topologySpreadConstraints") or ()
    yield from placement.validate_topology_spread_constraints(
        spread, f"{field}.topologySpreadConstraints"
    )
    yield from _validate_host_users(spec, field)
    yield from _validate_remaining_fields(spec, field)


def _validate_pod_resource_claims(claims: Any, field: str) -> Errors:
    """Validate a pod's resource claims, whose names must be unique."""
    names: list[str] = []
    for index, claim in enumerate(claims):
        path, name = f"{field}[{index}]", claim.get("name") or ""
        if not name:
            yield required(f"{path}.name")
        elif name in names:
            yield duplicate(f"{path}.name", name)
        else:
            yield from iter_invalid_errors(
                f"{path}.name", name, formats.validate_dns1123_label(name)
            )
        names.append(name)
        specified = [key for key in _CLAIM_NAMES if claim.get(key) is not None]
        if len(specified) == 2:
            message = (
                "at most one of `resourceClaimName` or `resourceClaimTemplateName` may be specified"
            )
            yield invalid_value(path, claim, message)
        elif not specified:
            message = "must specify one of: `resourceClaimName`, `resourceClaimTemplateName`"
            yield invalid_value(path, claim, message)
        for key in specified:
            yield from iter_invalid_errors(
                f"{path}.{key}", claim[key], formats.validate_dns1123_subdomain(claim[key])
            )


def _validate_host_network_ports(spec: Any, field: str, is_pod: bool) -> Errors:
    """With hostNetwork, require hostPort to equal containerPort. A template may omit it."""
    for index, container in enumerate(
        spec.get("containers") or () if spec.get("hostNetwork") else ()
    ):
        for place, port in enumerate(container.get("ports") or ()):
            host, own = port.get("hostPort") or 0, port.get("containerPort") or 0
            if (is_pod or host) and host != own:
                message = "must match `containerPort` when `hostNetwork` is true"
                yield invalid_value(f"{field}[{index}].ports[{place}].hostPort", host, message)


def _validate_host_users(spec: Any, field: str) -> Errors:
    if spec.get("hostUsers") is not False:
        return
    for key, field_name in (
        ("hostNetwork", "hostNetwork"),
        ("hostPID", "HostPID"),
        ("hostIPC", "HostIPC"),
    ):
        if spec.get(key):
            yield not_allowed(f"{field}.{field_name}", "when `pod.Spec.HostUsers` is false")


def _validate_remaining_fields(spec: Any, field: str) -> Errors:
    """Validate the remaining spec fields, such as names, deadlines, tolerations and aliases."""
    for key, form in (
        ("serviceAccountName", formats.validate_dns1123_subdomain),
        ("nodeName", formats.validate_dns1123_subdomain),
    ):
        if spec.get(key):
            yield from iter_invalid_errors(f"{field}.{key}", spec[key], form(spec[key]))
    deadline = spec.get("activeDeadlineSeconds")
    if deadline is not None and not 1 <= deadline <= formats.MAX_INT32:
        message = formats.build_inclusive_range_error(1, formats.MAX_INT32)
        yield invalid_value(f"{field}.activeDeadlineSeconds", deadline, message)
    for key in ("hostname", "subdomain"):
        if spec.get(key):
            yield from iter_invalid_errors(
                f"{field}.{key}", spec[key], formats.validate_dns1123_label(spec[key])
            )
    tolerations = spec.get("tolerations") or ()
    yield from placement.validate_tolerations(tolerations, f"{field}.tolerations")
    for index, alias in enumerate(spec.get("hostAliases") or ()):
        path, address = f"{field}.hostAliases[{index}]", alias.get("ip") or ""
        yield from iter_invalid_errors(f"{path}.ip", address, formats.check_ip_address(address))
        for place, name in enumerate(alias.get("hostnames") or ()):
            yield from iter_invalid_errors(
                f"{path}.hostnames[{place}]", name, formats.validate_dns1123_subdomain(name)
            )
    for key in ("priorityClassName", "runtimeClassName"):
        name = spec.get(key)
        if name or (name == "" and key == "runtimeClassName"):
            yield from iter_invalid_errors(
                f"{field}.{key}", name, formats.validate_dns1123_subdomain(name)
            )
    preemption = spec.get("preemptionPolicy")
    if preemption not in (None, *PREEMPTION_POLICIES):
        yield unsupported(f"{field}.preemptionPolicy", preemption, PREEMPTION_POLICIES)
    if spec.get("overhead"):
        yield from validate_resource_requirements(
            Obj({"limits": spec["overhead"]}), f"{field}.overhead"
        )
    system = spec.get("os")
    if system is not None and not system.get("name"):
        yield required(f"{field}.os.name", "cannot be empty")
    elif system is not None and system["name"] not in ("linux", "windows"):
        yield unsupported(f"{field}.os", system["name"], ["linux", "windows"])


def _validate_pod_dns_config(policy: str, config: Any, field: str) -> Errors:
    if policy == "None":
        if config is None:
            yield required(field, "must provide `dnsConfig` when `dnsPolicy` is None")
            return
        if not config.get("nameservers"):
            message = "must provide at least one DNS nameserver when `dnsPolicy` is None"
            yield required(f"{field}.nameservers", message)
            return
    dns_config = config or EMPTY
    servers, searches = dns_config.get("nameservers") or (), dns_config.get("searches") or ()
    if len(servers) > 3:
        yield invalid_value(
            f"{field}.nameservers", servers, "must not have more than 3 nameservers"
        )
    for index, server in enumerate(servers):
        yield from iter_invalid_errors(
            f"{field}.nameservers[{index}]", server, formats.check_ip_address(server)
        )
    if len(searches) > 32:
        yield invalid_value(
            f"{field}.searches", searches, "must not have more than 32 search paths"
        )
    if len(" ".join(searches)) > 2048:
        message = "must not have more than 2048 characters (including spaces) in the search list"
        yield invalid_value(f"{field}.searches", searches, message)
    for index, domain in enumerate(searches):
        if domain != ".":
            plain = domain.removesuffix(".")
            yield from iter_invalid_errors(
                f"{field}.searches[{index}]", plain, formats.check_search_domain(plain)
            )
    for index, option in enumerate(dns_config.get("options") or ()):
        if not option.get("name"):
            yield required(f"{field}.options[{index}]", "must not be empty")
