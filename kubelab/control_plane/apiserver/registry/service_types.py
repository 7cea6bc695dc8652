"""Drop the fields that no longer apply when a Service changes type.

The server sets most of these fields itself, so users do not have to clear them. For example, a
NodePort Service that becomes a ClusterIP Service releases its node ports. If the same request also
changes such a field, the field is kept and validation rejects it.

Upstream: dropTypeDependentFields in pkg/registry/core/service/strategy.go.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kubelab.api.objects import EMPTY, NOTHING, Obj, merge_fields

Rule = Callable[[Any], bool]


def is_externally_accessible(spec: Any) -> bool:
    """Check whether a Service is reachable from outside the cluster."""
    return spec.get("type") in ("LoadBalancer", "NodePort") or bool(spec.get("externalIPs"))


def _needs_cluster_ip(spec: Any) -> bool:
    return bool(spec.get("type") != "ExternalName")


def _is_load_balancer(spec: Any) -> bool:
    return bool(spec.get("type") == "LoadBalancer")


def needs_health_check_node_port(spec: Any) -> bool:
    """Check whether a Service needs a health check node port for its load balancer."""
    return _is_load_balancer(spec) and bool(spec.get("externalTrafficPolicy") == "Local")


def _needs_node_port(spec: Any) -> bool:
    return spec.get("type") in ("LoadBalancer", "NodePort")


# Each group of fields, with a predicate for the Services that it applies to.
FIELDS: tuple[tuple[Rule, tuple[str, ...]], ...] = (
    (_needs_cluster_ip, ("clusterIP", "clusterIPs")),
    (_needs_cluster_ip, ("ipFamilies",)),
    (_needs_cluster_ip, ("ipFamilyPolicy",)),
    (needs_health_check_node_port, ("healthCheckNodePort",)),
    (_is_load_balancer, ("allocateLoadBalancerNodePorts",)),
    (_is_load_balancer, ("loadBalancerClass",)),
    (is_externally_accessible, ("externalTrafficPolicy",)),
)


def drop_type_dependent_fields(old: Obj, new: Obj) -> Obj:
    """Return an updated Service without the fields that only its previous type needed."""
    before, after = old.get("spec") or EMPTY, new.get("spec") or EMPTY
    gone: dict[str, Any] = {}
    for belongs, fields in FIELDS:
        same = all(before.get(field) == after.get(field) for field in fields)
        if same and belongs(before) and not belongs(after):
            gone |= {field: None for field in fields if field in after}
    ports = after.get("ports") or NOTHING
    if (
        _needs_node_port(before)
        and not _needs_node_port(after)
        and _collect_node_ports(after) <= _collect_node_ports(before)
    ):
        gone["ports"] = [merge_fields(port, nodePort=None) for port in ports] or None
    new = merge_fields(new, spec=merge_fields(after, **gone)) if gone else new
    if not _is_load_balancer(after) and (new.get("status") or EMPTY).get("loadBalancer"):
        new = merge_fields(new, status=merge_fields(new["status"], loadBalancer=EMPTY))
    return new


def _collect_node_ports(spec: Any) -> frozenset[int]:
    ports = spec.get("ports") or NOTHING
    return frozenset(port["nodePort"] for port in ports if port.get("nodePort"))
