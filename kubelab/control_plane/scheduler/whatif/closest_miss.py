"""Describe the smallest change that would let a rejected node pass a filter.

The description is derived from the values in that filter's status, so it covers only that filter. A
later filter may still reject the node.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kubelab.api.helpers.amounts import format_amount
from kubelab.control_plane.scheduler.framework.interface import Status
from kubelab.control_plane.scheduler.whatif.node_states import NODE_STATES


def describe_closest_miss(status: Status) -> str:
    """Describe what must change for a filter to pass, or return "" if that is unknown."""
    describe = DESCRIBERS.get(status.plugin)
    return describe(status.detail) if describe else ""


def needs_larger_node(status: Status) -> bool:
    """Check whether a pod requests more than the node would have if it were empty."""
    shortages = status.detail.get("short", {}) if status.plugin == "NodeResourcesFit" else {}
    return any(numbers["asks"] > numbers["of"] for numbers in shortages.values())


def _describe_resources(detail: Any) -> str:
    parts = []
    for name, numbers in detail.get("short", {}).items():
        if numbers["asks"] > numbers["of"]:
            parts.append(f"a node of {format_amount(name, numbers['asks'])} {name}")
        else:
            lacking = numbers["asks"] - numbers["free"]
            parts.append(f"{format_amount(name, lacking)} more free {name}")
    return " and ".join(parts)


def _describe_taint(detail: Any) -> str:
    taint = detail["taint"]
    if state := NODE_STATES.get(taint["key"]):
        # A toleration would only send the pod to a node that cannot run it.
        return state.goal
    value = f"={taint['value']}" if taint["value"] else ""
    return f"a toleration of {taint['key']}{value}:{taint['effect']}"


def _describe_node_affinity(detail: Any) -> str:
    if "key" not in detail:
        return "labels that the required node affinity matches"
    return f"the node label {detail['key']}={detail['wants']}"


def _describe_spread(detail: Any) -> str:
    if "lacks" in detail:
        return f"a node label {detail['lacks']}"
    most = detail["maxSkew"] + detail["lowest"] - detail["itself"]
    fewer = detail["count"] - most
    pods = "1 pod" if fewer == 1 else f"{fewer} pods"
    return f"{pods} fewer where {detail['key']} is {detail['value']}"


def _describe_pod_affinity(detail: Any) -> str:
    if "place" not in detail:
        return "a pod nearby that the required affinity matches"
    return f"no such pod where {detail['place']}"


def _describe_zone(detail: Any) -> str:
    places = " or ".join(detail["wants"].split("__"))
    return f"the node label {detail['key']}={places}"


def _describe_volume_limit(detail: Any) -> str:
    most = detail["has"] + detail["adds"]
    return f"a limit of {most} volumes of {detail['driver']} instead of {detail['limit']}"


def _describe_volume_conflict(detail: Any) -> str:
    if "claim" in detail:
        return f"no other pod that uses the claim {detail['claim']}"
    return f"a disk that {detail['used_by']} does not use"


def _describe_volume_binding(detail: Any) -> str:
    if "claim" not in detail:
        return f"a volume {detail['volume']} that may be used on this node"
    size = format_amount("memory", detail["size"])
    return f"a free volume of {size} for the claim {detail['claim']}"


def _describe_devices(detail: Any) -> str:
    if "asks" not in detail:
        return f"the devices of the claim {detail['claim']}"
    lacking = detail["asks"] - detail["free"]
    more = "1 more free device" if lacking == 1 else f"{lacking} more free devices"
    return f"{more} of the class {detail['device_class']}"


DESCRIBERS: dict[str, Callable[[Any], str]] = {
    "NodeResourcesFit": _describe_resources,
    "TaintToleration": _describe_taint,
    "NodeUnschedulable": lambda detail: "the node uncordoned",
    "NodeAffinity": _describe_node_affinity,
    "NodePorts": lambda detail: f"host port {detail['port']} free",
    "PodTopologySpread": _describe_spread,
    "InterPodAffinity": _describe_pod_affinity,
    "VolumeZone": _describe_zone,
    "NodeVolumeLimits": _describe_volume_limit,
    "VolumeRestrictions": _describe_volume_conflict,
    "VolumeBinding": _describe_volume_binding,
    "DynamicResources": _describe_devices,
}
