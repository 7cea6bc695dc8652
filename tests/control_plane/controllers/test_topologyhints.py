"""Topology-aware routing distributes the endpoints of a Service among zones."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster
from kubelab.control_plane.controllers.endpoint.topology_hints import (
    AllocationError,
    assign_zones,
    is_overloaded,
)

ZONE = "topology.kubernetes.io/zone"


@pytest.mark.parametrize(
    ("parts", "zones", "served"),
    [
        ({"a": 0.5, "b": 0.5}, "aabb", "aabb"),
        ({"a": 0.5, "b": 0.5}, "aaab", "baab"),
        ({"a": 0.5, "b": 0.5}, "aaaa", "bbaa"),
        ({"a": 0.5, "b": 0.5}, "aabbbb", "aaabbb"),
        ({"a": 0.75, "b": 0.25}, "aabb", "aaab"),
        ({"a": 0.4, "b": 0.3, "c": 0.3}, "aaaaabbbbb", "caaaaccbbb"),
    ],
)
def test_endpoints_are_allocated_to_zones_proportionally(
    parts: dict[str, float], zones: str, served: str
) -> None:
    assert "".join(assign_zones(parts, list(zones))) == served


@pytest.mark.parametrize(
    ("parts", "zones", "why"),
    [
        (
            {},
            "ab",
            "Insufficient Node information: allocatable CPU or zone not specified on one or "
            "more nodes",
        ),
        ({"a": 0.5, "b": 0.5}, "a", "Insufficient number of endpoints (1 endpoints, 2 zones)"),
        (
            {"a": 0.4, "b": 0.3, "c": 0.3},
            "abc",
            "Unable to allocate minimum required endpoints to "
            "each zone without exceeding overload threshold (3 endpoints, 3 zones)",
        ),
        (
            {"a": 0.5, "b": 0.5},
            ["a", "", "b", "b"],
            "One or more endpoints do not have a zone specified",
        ),
    ],
)
def test_impossible_allocation_reports_its_reason(
    parts: dict[str, float], zones: Any, why: str
) -> None:
    with pytest.raises(AllocationError) as caught:
        assign_zones(parts, list(zones))
    assert str(caught.value) == why


def test_zone_overload_is_tolerated_up_to_twenty_percent() -> None:
    served = {"a": 3, "b": 3}
    assert not is_overloaded(served, {"a": 0.6, "b": 0.4})
    assert is_overloaded(served, {"a": 0.7, "b": 0.3})
    assert is_overloaded(served, {"a": 0.4, "b": 0.4, "c": 0.2})


def test_topology_annotation_enables_hints() -> None:
    nodes = [
        {"metadata": {"name": name, "labels": {ZONE: zone}}}
        for name, zone in (("one", "a"), ("two", "b"))
    ]
    c = Cluster(nodes=[{"apiVersion": "v1", "kind": "Node", **node} for node in nodes], dns=False)
    web = {"app": "web"}
    pods = [("w", "one"), ("x", "one"), ("y", "two"), ("z", "two"), ("client", "two")]
    c.apply(
        [
            {
                "apiVersion": "v1",
                "kind": "Pod",
                "metadata": {"name": name, "labels": web if name != "client" else {}},
                "spec": {"nodeName": node, "containers": [{"name": "c", "image": "nginx"}]},
            }
            for name, node in pods
        ]
    )
    mode = {"service.kubernetes.io/topology-mode": "Auto"}
    c.apply(
        {
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": {"name": "web", "annotations": mode},
            "spec": {"selector": web, "ports": [{"port": 80}]},
        }
    )
    c.settle()

    def hints() -> dict[str, Any]:
        (item,) = [one for one in c.list("EndpointSlice") if "web" in one["metadata"]["name"]]
        return {row["targetRef"]["name"]: row.get("hints") for row in item["endpoints"]}

    a, b = ({"forZones": [{"name": zone}]} for zone in "ab")
    assert hints() == {"w": a, "x": a, "y": b, "z": b}
    address = c.get("Service", "web")["spec"]["clusterIP"]
    found = {c.curl("default/client", f"http://{address}/").pod for _ in range(20)}
    assert found == {"default/y", "default/z"}
    c.kubectl("annotate svc web service.kubernetes.io/topology-mode-")
    c.settle()
    assert set(hints().values()) == {None}
    told = [(event["type"], event["message"]) for event in c.list("Event")]
    assert ("Normal", "Topology Aware Hints has been enabled, addressType: IPv4") in told
    assert ("Warning", "Topology Aware Hints has been disabled, addressType: IPv4") in told
