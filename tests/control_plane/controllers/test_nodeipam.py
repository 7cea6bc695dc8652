"""The node IPAM controller assigns a /24 to each node."""

from __future__ import annotations

from kubelab.control_plane.controllers.nodeipam import BLOCKS, NodeIPAMController, get_ipv4_block
from tests.control_plane.controllers.stub import Scene


def node(scene: Scene, name: str) -> None:
    scene.make({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}, "spec": {}})


def cidrs(scene: Scene) -> dict[str, str]:
    return {obj["metadata"]["name"]: obj["spec"]["podCIDR"] for obj in scene.list("nodes")}


def test_nodes_get_pod_cidrs_in_order() -> None:
    scene = Scene(NodeIPAMController)
    for number in (1, 2, 3):
        node(scene, f"node-{number}")
    scene.run(1)
    assert cidrs(scene) == {f"node-{n}": f"10.244.{n}.0/24" for n in (1, 2, 3)}
    assert scene.get("nodes", "node-2")["spec"]["podCIDRs"] == ["10.244.2.0/24"]


def test_pod_cidr_of_a_deleted_node_is_reused() -> None:
    scene = Scene(NodeIPAMController)
    for number in (1, 2):
        node(scene, f"node-{number}")
    scene.run(1)
    scene.server.remove("nodes", "node-1")
    scene.run(1)
    node(scene, "node-9")
    scene.run(1)
    assert cidrs(scene) == {"node-2": "10.244.2.0/24", "node-9": "10.244.1.0/24"}


def test_no_pod_cidr_is_assigned_twice_after_a_restart() -> None:
    scene = Scene(NodeIPAMController)
    node(scene, "node-1")
    scene.run(1)
    scene.world.stop_component("controller-manager")
    node(scene, "node-2")
    scene.world.begin("controller-manager")
    scene.run(1)
    assert cidrs(scene) == {"node-1": "10.244.1.0/24", "node-2": "10.244.2.0/24"}


def test_five_thousand_nodes_get_distinct_pod_cidrs() -> None:
    assert len({get_ipv4_block(index) for index in range(BLOCKS)}) == BLOCKS > 5000
