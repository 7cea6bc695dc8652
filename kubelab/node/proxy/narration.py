"""Narration for kube-proxy and the NetworkPolicy agent."""

from __future__ import annotations

from typing import Any

from kubelab.api.client.narration import describe_client_event
from kubelab.sim.kernel import Event
from kubelab.sim.templates import Table
from kubelab.sim.templates import tell as from_table

KUBE_PROXY: Table = {
    "start": {"": "{who} starts and lists all Services and EndpointSlices."},
    "sync": {
        "skipped": "{who} writes no rules because {skipped}.",
        "first": "{who} writes its base rules because it has just started.",
        "full": "{who} runs a full sync, rewriting the rules for {services:Service port}.",
        "gone": "{who} removes its rules for Service {name}.",
        "empty": (
            "{who} adds a rule that rejects traffic to Service {name} because it has no endpoints."
        ),
        "name": (
            "{who} updates its rules for Service {name}, which now has {after:endpoint} "
            "(previously {before})."
        ),
        "many": "{who} updates its rules for {many:Service port}.",
        "": "{who} finds that its rules are up to date.",
    },
    "drain": {
        "": "{who} checks whether any removed endpoints have finished draining their connections."
    },
    "received": {
        "healthy": (
            "{who} reports Service {service} as healthy because this node has {endpoints:ready "
            "endpoint}."
        ),
        "service": (
            "{who} reports Service {service} as unhealthy because this node has no ready endpoints."
        ),
        "port": "{who} responds to a health check on port {port}.",
    },
}
# Templates for a change to kube-proxy's configuration.
CONFIG_CHANGE = {
    "mistake": "{who} keeps its old configuration because the new one has an error.",
    "before": "{who} restarts in {mode} mode because its configuration changed.",
    "ignored": "{who} ignores {ignored} in its configuration, which kubelab does not simulate.",
}
# A list, unlike a watch event, also delivers the configuration at startup.
CONFIG_LISTED = {**CONFIG_CHANGE, "before": "{who} loads its configuration and uses {mode} mode."}

POLICIES: Table = {
    "start": {"": "{who} starts and lists all NetworkPolicies."},
    "response": {"policies": "{who} starts enforcing {policies:NetworkPolicy}."},
    "watched": {
        "gone": "{who} stops enforcing NetworkPolicy {policy}.",
        "policy": "{who} enforces NetworkPolicy {policy} for new connections.",
    },
}


def tell(event: Event) -> str:
    """Describe an event that kube-proxy handled."""
    detail = event.detail
    changed = detail.get("changed") or {}
    values: dict[str, Any] = {
        "first": bool(detail.get("full")) and not detail.get("services"),
        "many": len(changed),
        "healthy": detail.get("endpoints"),
    }
    if len(changed) == 1:
        name, endpoints = next(iter(changed.items()))
        count_before, now = len(endpoints["before"]), len(endpoints["after"])
        values |= {"name": name, "before": count_before, "after": now, "empty": not now}
        values["gone"] = detail.get("removed")
    sentences = CONFIG_LISTED if event.verb == "response" else CONFIG_CHANGE
    configured = {event.verb: sentences} if event.verb != "sync" else {}
    return (
        from_table(configured, event, **values)
        or from_table(KUBE_PROXY, event, **values)
        or describe_client_event(event)
    )


def describe_policy_event(event: Event) -> str:
    """Describe an event that the NetworkPolicy agent handled."""
    return from_table(POLICIES, event) or describe_client_event(event)
