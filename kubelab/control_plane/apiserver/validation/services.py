"""Validation of Services.

Upstream: ValidateService and ValidateServiceUpdate in pkg/apis/core/validation.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from kubelab.api.fielderrors import duplicate, invalid_value, not_allowed, required, unsupported
from kubelab.control_plane.apiserver.registry import ip_families
from kubelab.control_plane.apiserver.validation import formats
from kubelab.control_plane.apiserver.validation.containers import PROTOCOLS
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    validate_labels,
)
from kubelab.sim.tree import EMPTY, Arr, Obj

TYPES = ("ClusterIP", "ExternalName", "LoadBalancer", "NodePort")
FAMILIES = ("IPv4", "IPv6")
FAMILY_POLICIES = ("PreferDualStack", "RequireDualStack", "SingleStack")
TRAFFIC_POLICIES = ("Cluster", "Local")
DISTRIBUTIONS = ("PreferClose", "PreferSameZone", "PreferSameNode")
MODES = ("Proxy", "VIP")
MAX_AFFINITY_SECONDS = 86400


def validate_service(obj: Obj) -> Errors:
    """Validate a Service."""
    spec = obj.get("spec") or EMPTY
    kind, ports = spec.get("type"), spec.get("ports") or ()
    headless = list(spec.get("clusterIPs") or ()) == ["None"]
    if not ports and not headless and kind != "ExternalName":
        yield required("spec.ports")
    if kind in ("LoadBalancer", "NodePort") and headless:
        message = f"may not be set to 'None' for {kind} services"
        yield invalid_value("spec.clusterIPs[0]", "None", message)
    if kind == "ExternalName":
        yield from _validate_external_name(spec)
    yield from _validate_service_ports(ports)
    yield from validate_labels(spec.get("selector"), "spec.selector")
    yield from _validate_session_affinity(spec)
    if kind != "ExternalName":
        yield from _validate_cluster_ips(spec)
    for index, address in enumerate(spec.get("externalIPs") or ()):
        problems = formats.check_ip_address(address) or formats.check_non_special_ip(address)
        yield from iter_invalid_errors(f"spec.externalIPs[{index}]", address, problems)
    if kind not in TYPES:
        yield unsupported("spec.type", kind or "", TYPES)
    yield from _validate_port_conflicts(ports, kind)
    yield from _validate_load_balancer_fields(spec)
    yield from _validate_traffic_policies(spec)


def _validate_external_name(spec: Any) -> Errors:
    """Validate an ExternalName Service, which cannot have ClusterIPs or IP families."""
    for key in ("clusterIPs", "ipFamilies", "ipFamilyPolicy"):
        if spec.get(key):
            yield not_allowed(f"spec.{key}", "may not be set for ExternalName services")
    name = (spec.get("externalName") or "").removesuffix(".")
    if name:
        yield from iter_invalid_errors(
            "spec.externalName", name, formats.validate_dns1123_subdomain(name)
        )
    else:
        yield required("spec.externalName")


def _validate_session_affinity(spec: Any) -> Errors:
    affinity, path = spec.get("sessionAffinity") or "", "spec.sessionAffinityConfig"
    if affinity not in ("ClientIP", "None"):
        yield unsupported("spec.sessionAffinity", affinity, ["ClientIP", "None"])
    config = (spec.get("sessionAffinityConfig") or EMPTY).get("clientIP") or EMPTY
    seconds = config.get("timeoutSeconds")
    if affinity == "ClientIP" and seconds is not None and not 0 < seconds <= MAX_AFFINITY_SECONDS:
        message = f"must be greater than 0 and less than {MAX_AFFINITY_SECONDS}"
        yield invalid_value(f"{path}.clientIP.timeoutSeconds", seconds, message)


def _validate_cluster_ips(spec: Any) -> Errors:
    """Validate the requested ClusterIPs and IP families. Missing ones are allocated later."""
    first, addresses = spec.get("clusterIP") or "", Arr(spec.get("clusterIPs") or ())
    if first and addresses[:1] != [first]:
        yield invalid_value("spec.clusterIPs", addresses, "first value must match `clusterIP`")
    elif addresses and not first:
        yield invalid_value(
            "spec.clusterIPs", addresses, "must be empty when `clusterIP` is not specified"
        )
    seen: list[str] = []
    for index, family in enumerate(spec.get("ipFamilies") or ()):
        if family not in FAMILIES:
            yield unsupported(f"spec.ipFamilies[{index}]", family, FAMILIES)
        if family in seen:
            yield duplicate(f"spec.ipFamilies[{index}]", family)
        seen.append(family)
    policy = spec.get("ipFamilyPolicy")
    if policy is not None and policy not in FAMILY_POLICIES:
        yield unsupported("spec.ipFamilyPolicy", policy, FAMILY_POLICIES)
    wellformed = True
    for index, address in enumerate(addresses):
        if address != "None" or index:
            field = f"spec.clusterIPs[{index}]"
            problems = formats.check_ip_address(address)
            wellformed = wellformed and not problems
            yield from iter_invalid_errors(field, address, problems)
    if len(addresses) > 2:
        yield invalid_value("spec.clusterIPs", addresses, "may only hold up to 2 values")
    if wellformed and len(addresses) > 1 and len({":" in text for text in addresses}) == 1:
        message = "may specify no more than one IP for each IP family"
        yield invalid_value("spec.clusterIPs", addresses, message)


def _validate_load_balancer_fields(spec: Any) -> Errors:
    """Validate the fields that apply only to LoadBalancer Services."""
    is_load_balancer, only = spec.get("type") == "LoadBalancer", "may only be used when `type` is"
    ranges, field = spec.get("loadBalancerSourceRanges") or (), "spec.LoadBalancerSourceRanges"
    if ranges and not is_load_balancer:
        yield not_allowed(field, f"{only} 'LoadBalancer'")
    for index, text in enumerate(ranges):
        yield from iter_invalid_errors(
            f"{field}[{index}]", text.strip(), formats.check_cidr(text.strip())
        )
    if spec.get("allocateLoadBalancerNodePorts") is not None and not is_load_balancer:
        yield not_allowed("spec.allocateLoadBalancerNodePorts", f"{only} 'LoadBalancer'")
    name = spec.get("loadBalancerClass")
    if name is not None and not is_load_balancer:
        yield not_allowed("spec.loadBalancerClass", f"{only} 'LoadBalancer'")
    elif name is not None:
        yield from iter_invalid_errors(
            "spec.loadBalancerClass", name, formats.validate_qualified_name(name)
        )


def _validate_traffic_policies(spec: Any) -> Errors:
    """Validate the traffic policies, health check node port and traffic distribution."""
    kind, policy = spec.get("type"), spec.get("externalTrafficPolicy") or ""
    outside = kind in ("LoadBalancer", "NodePort")
    if not outside and not (kind == "ClusterIP" and spec.get("externalIPs")):
        if policy:
            message = "may only be set for externally-accessible services"
            yield invalid_value("spec.externalTrafficPolicy", policy, message)
    elif policy not in TRAFFIC_POLICIES:
        yield unsupported("spec.externalTrafficPolicy", policy, TRAFFIC_POLICIES)
    port = spec.get("healthCheckNodePort") or 0
    if port and not (kind == "LoadBalancer" and policy == "Local"):
        message = (
            "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'"
        )
        yield invalid_value("spec.healthCheckNodePort", port, message)
    elif port:
        yield from iter_invalid_errors(
            "spec.healthCheckNodePort", port, formats.check_port_number(port)
        )
    inner, distribution = spec.get("internalTrafficPolicy"), spec.get("trafficDistribution")
    if inner is not None and inner not in TRAFFIC_POLICIES:
        yield unsupported("spec.internalTrafficPolicy", inner, TRAFFIC_POLICIES)
    if distribution is not None and distribution not in DISTRIBUTIONS:
        yield unsupported("spec.trafficDistribution", distribution, DISTRIBUTIONS)


def _validate_service_ports(ports: Sequence[Any]) -> Errors:
    names: list[str] = []
    for index, port in enumerate(ports):
        path = f"spec.ports[{index}]"
        name, number = port.get("name") or "", port.get("port") or 0
        if not name and len(ports) > 1:
            yield required(f"{path}.name")
        elif name:
            yield from iter_invalid_errors(
                f"{path}.name", name, formats.validate_dns1123_label(name)
            )
            if name in names:
                yield duplicate(f"{path}.name", name)
            names.append(name)
        yield from iter_invalid_errors(f"{path}.port", number, formats.check_port_number(number))
        protocol = port.get("protocol") or "TCP"
        if protocol not in PROTOCOLS:
            yield unsupported(f"{path}.protocol", protocol, PROTOCOLS)
        target = port.get("targetPort", number)
        yield from iter_invalid_errors(f"{path}.targetPort", target, formats.check_port(target))
        if port.get("appProtocol") is not None:
            problems = formats.validate_qualified_name(port["appProtocol"])
            yield from iter_invalid_errors(f"{path}.appProtocol", port["appProtocol"], problems)


def _validate_port_conflicts(ports: Sequence[Any], kind: Any) -> Errors:
    """Reject duplicate ports, and node ports on a ClusterIP Service."""
    if kind == "ClusterIP":
        for index, port in enumerate(ports):
            if port.get("nodePort"):
                message = "may not be used when `type` is 'ClusterIP'"
                yield not_allowed(f"spec.ports[{index}].nodePort", message)
    node_ports: list[tuple[str, int]] = []
    for index, port in enumerate(ports):
        if not port.get("nodePort"):
            continue
        key = (port.get("protocol") or "TCP", port["nodePort"])
        if key in node_ports:
            yield duplicate(f"spec.ports[{index}].nodePort", key[1])
        node_ports.append(key)
    seen: list[tuple[str, int]] = []
    for index, port in enumerate(ports):
        key = (port.get("protocol") or "TCP", port.get("port") or 0)
        if key in seen:
            yield duplicate(f"spec.ports[{index}]", _build_internal_port(*key))
        seen.append(key)


def _build_internal_port(protocol: str, port: int) -> Obj:
    """Build a service port with its internal field names, for error messages."""
    return Obj(
        {
            "Name": "",
            "Protocol": protocol,
            "AppProtocol": None,
            "Port": port,
            "TargetPort": 0,
            "NodePort": 0,
        }
    )


def validate_load_balancer_status(new: Obj) -> Errors:
    """Validate the load balancer status of a Service or Ingress."""
    ingresses = (((new.get("status") or EMPTY).get("loadBalancer")) or EMPTY).get("ingress") or ()
    if ingresses and new.get("kind") == "Service" and new["spec"].get("type") != "LoadBalancer":
        message = "may only be used when `spec.type` is 'LoadBalancer'"
        yield not_allowed("status.loadBalancer.ingress", message)
        return
    for index, ingress in enumerate(ingresses):
        path, address = f"status.loadBalancer.ingress[{index}]", ingress.get("ip") or ""
        name, mode = ingress.get("hostname") or "", ingress.get("ipMode")
        if address:
            yield from iter_invalid_errors(f"{path}.ip", address, formats.check_ip_address(address))
        if mode is not None and not address:
            yield not_allowed(f"{path}.ipMode", "may not be specified when `ip` is not set")
        elif mode is not None and mode not in MODES:
            yield unsupported(f"{path}.ipMode", mode, MODES)
        if name:
            yield from iter_invalid_errors(
                f"{path}.hostname", name, formats.validate_dns1123_subdomain(name)
            )
            if not formats.check_ip_address(name):
                yield invalid_value(
                    f"{path}.hostname", name, "must be a DNS name, not an IP address"
                )


def validate_service_update(old: Obj, new: Obj) -> Errors:
    """Validate a Service update. The primary ClusterIP cannot change while the Service has one."""
    before, after = old.get("spec") or EMPTY, new.get("spec") or EMPTY
    if before is after:
        return
    yield from ip_families.validate_ip_family_update(before, after)
    kinds, classes = [
        [spec.get(key) for spec in (before, after)] for key in ("type", "loadBalancerClass")
    ]
    if kinds == ["LoadBalancer"] * 2 and classes[0] != classes[1]:
        yield invalid_value("spec.loadBalancerClass", classes[1], "may not change once set")
    ports = [spec.get("healthCheckNodePort") for spec in (before, after)]
    if all(ports) and ports[0] != ports[1]:
        yield not_allowed("spec.healthCheckNodePort", formats.IMMUTABLE)
    yield from validate_service(new)


CREATE: dict[tuple[str, str], Callable[[Obj], Errors]] = {("", "Service"): validate_service}
UPDATE: dict[tuple[str, str], Callable[[Obj, Obj], Errors]] = {
    ("", "Service"): validate_service_update
}
