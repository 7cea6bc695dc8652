"""The scenes from which an experiment with the scheduler can start, as commands."""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.controls.control import apply_manifest
from kubelab.views.scheduler_view.nodes import Scene, describe_usage
from kubelab.views.scheduler_view.rules import DOMAINS, SCENE_LABEL

MIN_NODES, MAX_NODES = 3, 200
# Each pod fills its node up to this many eighths of the CPU and of the memory.
UNEVEN = (("catalog", 3, 1), ("db", 1, 5), ("checkout", 4, 3))
FULL = (("batch", 7, 2), ("backup", 7, 3), ("render", 7, 4))
PRIORITIES = {"batch": 400, "backup": 200, "render": 600}


def build_pod(
    name: str, cpu: str = "500m", memory: str = "512Mi", **spec: str
) -> dict[str, object]:
    resources = {"requests": {"cpu": cpu, "memory": memory}}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "name": name,
            "namespace": "default",
            "labels": {"app": name, SCENE_LABEL: "scheduler"},
        },
        "spec": {"containers": [{"name": "app", "image": "nginx", "resources": resources}], **spec},
    }


def _prepare_nodes(cluster: ClusterLike) -> tuple[list[str], Scene, list[str]]:
    """Rehearse the commands that clear the last scene and provide enough untainted nodes."""
    twin: Any = cluster.fork()
    commands: list[str] = []

    def rehearse(*lines: str) -> tuple[list[str], Scene, list[str]]:
        for line in (*lines, "settle"):
            commands.append(line)
            twin.terminal(line, pause=0)
        scene = Scene(twin, len(twin.trace), "")
        return (
            commands,
            scene,
            [name for name in scene.names if not scene.nodes[name]["spec"].get("taints")],
        )

    clear = f"kubectl delete deployments,pods -l {SCENE_LABEL}=scheduler -n default --force"
    result = rehearse(*[clear] * bool(twin.moment().list("Pod", "default")))
    missing = MIN_NODES - len(result[2])
    return rehearse(*["add_node"] * missing) if missing > 0 else result


def _fill_nodes(
    cluster: ClusterLike, loads: tuple[tuple[str, int, int], ...], cpu: str
) -> list[str]:
    commands, scene, nodes = _prepare_nodes(cluster)
    if len(nodes) > MAX_NODES:
        raise Misuse(f"this scene fills at most {MAX_NODES} nodes; add a new pod instead")

    def top_up(node: str, resource: str, eighths: int) -> int:
        usage = describe_usage(scene, None, node, resource)
        return int(max(usage["free"]["value"] - usage["capacity"] * (8 - eighths) // 8, 0))

    header = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass"}
    classes = {name: f"priority-{PRIORITIES[name]}" for name, *_ in loads if name in PRIORITIES}
    for name, class_name in classes.items():
        commands.append(
            apply_manifest({**header, "metadata": {"name": class_name}, "value": PRIORITIES[name]})
        )
    pods = []
    for index, node in enumerate(nodes):
        name, cpu_share, memory_share = loads[index % len(loads)]
        spec = {"priorityClassName": classes[name]} if classes else {}
        name += f"-{index // len(loads) + 1}" if index >= len(loads) else ""
        requests = (
            f"{top_up(node, 'cpu', cpu_share)}m",
            f"{top_up(node, 'memory', memory_share) >> 20}Mi",
        )
        pods.append(build_pod(name, *requests, nodeName=node, **spec))
    for manifest in (pods, build_pod("report", cpu)):
        commands += [apply_manifest(manifest, "create"), "settle"]
    return commands


def fill_unevenly(cluster: ClusterLike) -> list[str]:
    return _fill_nodes(cluster, UNEVEN, "500m")


def fill_completely(cluster: ClusterLike) -> list[str]:
    return _fill_nodes(cluster, FULL, "2")


def divide_into_zones(cluster: ClusterLike) -> list[str]:
    commands, _, names = _prepare_nodes(cluster)
    split = len(names) * 2 // 3
    for zone, members in (("a", names[:split]), ("b", names[split:])):
        commands.append(
            f"kubectl label node {' '.join(members)} {DOMAINS['zone']}={zone} --overwrite"
        )
    labels = {"app": "store"}
    spec = {
        "replicas": 4,
        # In a rolling update, the old pods would count toward the spread of the new ones.
        "strategy": {"type": "Recreate"},
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": build_pod("store")["spec"]},
    }
    deployment = build_pod("store") | {"apiVersion": "apps/v1", "kind": "Deployment", "spec": spec}
    return [*commands, apply_manifest(deployment, "create"), "settle"]


SCENES = {
    "uneven": ("Unevenly loaded nodes", fill_unevenly),
    "full": ("A full cluster", fill_completely),
    "zones": ("Replicas in two zones", divide_into_zones),
}
