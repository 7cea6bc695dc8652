"""Device allocation: which nodes can satisfy a pod's claims, and which devices are chosen."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.api.objects import Obj, freeze
from kubelab.control_plane.scheduler.dra.allocator import Allocator
from tests.control_plane.scheduler.lab import Lab, node, pod

NONE = ("DynamicResources", "cannot allocate all claims")
GPU = {"deviceClassName": "gpu", "count": 1, "allocationMode": "ExactCount"}


def obj(kind: str, name: str, spec: Any, namespace: str = "", **status: Any) -> Obj:
    """Build a resource.k8s.io object, optionally in a namespace."""
    metadata = {"name": name, "uid": f"uid-{name}"}
    if namespace:
        metadata["namespace"] = namespace
    return freeze(
        {
            "apiVersion": "resource.k8s.io/v1",
            "kind": kind,
            "metadata": metadata,
            "spec": spec,
            "status": status,
        }
    )


def gpus(on: str, *models: str, **more: Any) -> Obj:
    """Build a ResourceSlice with one GPU per model, named `gpu-0`, `gpu-1` and so on."""
    spec = {
        "driver": "gpu.io",
        "nodeName": on,
        "pool": {"name": on, "generation": 1, "resourceSliceCount": 1},
        "devices": [
            {"name": f"gpu-{number}", "attributes": {"model": {"string": model}}}
            for number, model in enumerate(models)
        ],
    }
    return obj("ResourceSlice", on, {**spec, **more})


def claim(name: str, *requests: Any, **devices: Any) -> Obj:
    """Build a ResourceClaim. Each request is either exact or a list of alternatives."""
    rows = [
        {
            "name": f"r{number}",
            **(
                {"firstAvailable": asked}
                if isinstance(asked, list)
                else {"exactly": {**GPU, **asked}}
            ),
        }
        for number, asked in enumerate(requests)
    ]
    status = devices.pop("status", {})
    return obj(
        "ResourceClaim", name, {"devices": {"requests": rows, **devices}}, "default", **status
    )


def like(expression: str) -> dict[str, Any]:
    """Build a CEL device selector."""
    return {"selectors": [{"cel": {"expression": expression}}]}


def model(name: str) -> dict[str, Any]:
    """Build a selector for a GPU model."""
    return like(f"device.attributes['gpu.io'].model == '{name}'")


def lab(*objects: Obj) -> Lab:
    """Build a `Lab` with two nodes, a DeviceClass and the given objects."""
    device_class = obj(
        "DeviceClass", "gpu", {"selectors": like("device.driver == 'gpu.io'")["selectors"]}
    )
    return Lab([node("node-1"), node("node-2")], objects=[device_class, *objects])


def user(*claims: str) -> Obj:
    """Build a pod that uses the given claims."""
    return pod("p", resourceClaims=[{"name": name, "resourceClaimName": name} for name in claims])


def chosen(found: Lab, *claims: Obj, on: str = "node-1") -> list[list[str]] | None:
    """Return the devices allocated to each claim on a node."""
    results = Allocator(found.handle, found.info(on), claims).run()
    return results and [[row["device"] for row in one["devices"]["results"]] for one in results]


MIXED = ("old", "new", "old", "new")


@pytest.mark.parametrize(
    ("asked", "more", "devices"),
    [
        ([{}], {}, ["gpu-0"]),
        ([{"count": 2}, {}], {}, ["gpu-0", "gpu-1", "gpu-2"]),
        ([{"allocationMode": "All"}], {}, ["gpu-0", "gpu-1", "gpu-2", "gpu-3"]),
        ([{"allocationMode": "All", **model("new")}, {}], {}, ["gpu-1", "gpu-3", "gpu-0"]),
        ([model("new")], {}, ["gpu-1"]),
        ([{"count": 3, **model("new")}], {}, None),
        ([{"count": 5}], {}, None),
        # The first request's allocation must leave enough devices for the second.
        ([{}, {"count": 2, **model("old")}], {}, ["gpu-1", "gpu-0", "gpu-2"]),
        ([{}, {}], {"constraints": [{"matchAttribute": "gpu.io/model"}]}, ["gpu-0", "gpu-2"]),
        ([{}, {}], {"constraints": [{"distinctAttribute": "gpu.io/model"}]}, ["gpu-0", "gpu-1"]),
        ([{"count": 3}], {"constraints": [{"matchAttribute": "gpu.io/model"}]}, None),
        ([{}], {"constraints": [{"matchAttribute": "gpu.io/nothing"}]}, None),
        # A constraint can apply to only some of the requests.
        (
            [{}, {}, {}],
            {"constraints": [{"matchAttribute": "gpu.io/model", "requests": ["r0", "r2"]}]},
            ["gpu-0", "gpu-1", "gpu-2"],
        ),
    ],
)
def test_allocation_backtracks_until_all_requests_are_satisfied(asked, more, devices):
    found = chosen(lab(gpus("node-1", *MIXED)), claim("c", *asked, **more))
    assert found == (None if devices is None else [devices])


def test_first_satisfiable_subrequest_is_allocated():
    ways = [
        {"name": "huge", **GPU, "count": 9},
        {"name": "new", **GPU, **model("new")},
        {"name": "any", **GPU},
    ]
    here = lab(gpus("node-1", *MIXED), gpus("node-2", "old"))
    asked = claim("c", ways)
    for on, way, device in (("node-1", "r0/new", "gpu-1"), ("node-2", "r0/any", "gpu-0")):
        (result,) = Allocator(here.handle, here.info(on), [asked]).run() or [None]
        (row,) = result["devices"]["results"]
        assert (row["request"], row["device"]) == (way, device)


def test_node_with_an_earlier_subrequest_scores_higher():
    ways = [{"name": "new", **GPU, **model("new")}, {"name": "any", **GPU}]
    here = lab(gpus("node-1", "old"), gpus("node-2", "new"), claim("c", ways))
    assert here.scores(user("c"), "DynamicResources", raw=True) == {"node-1": 7, "node-2": 8}


def test_impossible_allocation_fails_without_trying_every_order():
    here = lab(gpus("node-1", *["old"] * 8))
    asked = claim("c", *[{}] * 9)
    search = Allocator(here.handle, here.info("node-1"), [asked])
    assert search.run() is None
    assert search.steps < 3_000


FIRST = {"request": "r0", "driver": "gpu.io", "pool": "node-1", "device": "gpu-0"}
TAKEN = {
    "allocation": {
        "devices": {"results": [FIRST]},
        "nodeSelector": {
            "nodeSelectorTerms": [
                {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["node-1"]}]}
            ]
        },
    }
}


def test_allocated_device_is_exclusive_except_for_admin_access():
    here = lab(gpus("node-1", "old"), claim("held", {}, status=TAKEN))
    assert chosen(here, claim("c", {})) is None
    assert chosen(here, claim("c", {"adminAccess": True, "allocationMode": "All"})) == [["gpu-0"]]


def test_pods_sharing_a_claim_go_to_the_node_with_its_devices():
    here = lab(gpus("node-1", "old"), gpus("node-2", "old"), claim("held", {}, status=TAKEN))
    elsewhere = ("DynamicResources", "resourceclaim not available on the node")
    assert here.reasons(user("held")) == {"node-1": None, "node-2": elsewhere}


def test_device_taints_and_shared_counters_limit_allocation():
    taint = {"key": "broken", "effect": "NoSchedule"}
    part = [{"counterSet": "card", "counters": {"memory": {"value": "40Gi"}}}]
    devices = [
        {"name": "ill", "taints": [taint]},
        *({"name": f"part-{number}", "consumesCounters": part} for number in range(3)),
    ]
    counters = [{"name": "card", "counters": {"memory": {"value": "80Gi"}}}]
    pool = {"name": "node-1", "generation": 1, "resourceSliceCount": 2}
    here = lab(
        gpus("node-1", devices=devices, pool=pool),
        obj(
            "ResourceSlice",
            "counters",
            {
                "driver": "gpu.io",
                "nodeName": "node-1",
                "pool": pool,
                "sharedCounters": counters,
            },
        ),
    )
    assert chosen(here, claim("c", {"count": 2})) == [["part-0", "part-1"]]
    assert chosen(here, claim("c", {"count": 3})) is None
    borne = {"tolerations": [{"key": "broken", "operator": "Exists"}]}
    assert chosen(here, claim("c", {**borne, "count": 3})) == [["ill", "part-0", "part-1"]]


def test_incomplete_pool_is_not_allocated_from():
    half = {"name": "node-1", "generation": 2, "resourceSliceCount": 2}
    older = gpus("node-1", "old")
    here = lab(older, obj("ResourceSlice", "new", {**gpus("node-1", "new")["spec"], "pool": half}))
    assert chosen(here, claim("c", {})) is None


def test_rejection_records_the_device_counts():
    here = lab(gpus("node-1", "old"), claim("c", {"count": 3}))
    outcome = here.decide(user("c"))
    status = outcome.get_node_statuses()["node-1"]
    assert (status.plugin, *status.reasons) == NONE
    assert (status.detail["asks"], status.detail["free"]) == (3, 1)
    assert "3 cannot allocate" not in outcome.format_fit_error()
    assert outcome.format_fit_error() == "0/2 nodes are available: 2 cannot allocate all claims."
