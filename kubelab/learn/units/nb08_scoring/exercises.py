"""Exercises for notebook 08: the scheduler's scoring."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import checks, worlds
from kubelab.learn.checks import CannotGradeError, require
from kubelab.learn.units.nb07_filtering.exercises import make_node
from kubelab.learn.units.setups import apply_or_refuse

HOST, ZONE = "kubernetes.io/hostname", "topology.kubernetes.io/zone"


def make_anti_affinity(app: str, key: str = HOST) -> dict[str, Any]:
    """Return pod spec fields for required anti-affinity to an app, by node or by zone."""
    term = {"labelSelector": {"matchLabels": {"app": app}}, "topologyKey": key}
    return {
        "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    }


def require_deployments(thing: Any, *names: str) -> list[dict[str, Any]]:
    """Return a manifest's objects if they are exactly these Deployments, or raise
    `CannotGradeError`.
    """
    objects = checks.require_manifest(thing)
    result = sorted(str(get(obj, "metadata", "name")) for obj in objects)
    if result != sorted(names) or any(obj.get("kind") != "Deployment" for obj in objects):
        raise CannotGradeError(
            (
                f"expected {len(names)} Deployment{'s' if len(names) > 1 else ''} "
                f"({', '.join(names)}), got {result}"
            ),
            "include only the expected objects",
        )
    return objects


def apply_and_scale(c: Cluster, objects: list[dict[str, Any]], **replicas: int) -> None:
    """Apply objects, scale them and wait. Raise `CannotGradeError` if the API server rejects
    them.
    """
    apply_or_refuse(c, objects)
    for name, count in replicas.items():
        c.kubectl(f"scale deployment {name} --replicas={count}")
    c.settle()


def map_pods_to_nodes(c: Cluster, name: str) -> dict[str, str]:
    """Map each ready pod of a Deployment to its node."""
    return {
        name_of(pod): pod["spec"]["nodeName"]
        for pod in c.list("Pod", "default")
        if name_of(pod).startswith(f"{name}-") and checks.is_ready_and_active(pod)
    }


def draw_zoned_nodes(seed: int) -> list[dict[str, Any]]:
    """Return the nodes of three zones that have three, two and one node, in random order."""
    letters = worlds.make_rng(seed, "zones").shuffled("abc")
    return [
        make_node(f"{letter}-{number + 1}", {ZONE: f"zone-{letter}"}, [])
        for letter, count in zip(letters, (3, 2, 1), strict=True)
        for number in range(count)
    ]


def check_zone_spread(thing: Any, seed: int) -> str:
    """Check that the zones differ by at most one pod after scaling and after a node failure."""
    objects = require_deployments(thing, "web")
    nodes = draw_zoned_nodes(seed)
    c = worlds.build_hidden_cluster(nodes, seed, dns=False)
    apply_and_scale(c, objects, web=7)
    _require_even_zones(c, 7, "scaled to 7")
    lost = nodes[0]["metadata"]["name"]
    c.faults.stop_node(lost)
    c.run(420)
    _require_even_zones(c, 7, f"seven minutes after {lost} lost power")
    c.kubectl("scale deployment web --replicas=9")
    c.run(20)
    _require_even_zones(c, 9, "scaled to 9")
    return (
        "On six nodes in three zones, the pod counts of the zones never differed by more than one."
    )


def _require_even_zones(c: Cluster, count: int, when: str) -> None:
    pods = map_pods_to_nodes(c, "web")
    require(len(pods) == count, f"web, {when}", f"{len(pods)} ready", f"{count} ready")
    shares = {f"zone-{letter}": 0 for letter in "abc"}
    for where in pods.values():
        shares[f"zone-{where[0]}"] += 1
    gap = max(shares.values()) - min(shares.values())
    require(gap <= 1, f"web's pods by zone, {when}", str(shares), "a difference of at most 1")


def check_colocation(thing: Any, seed: int) -> str:
    """Check that each web pod shares a node with a cache pod, and that cache pods never share
    one.
    """
    objects = require_deployments(thing, "cache", "web")
    c = worlds.build_hidden_cluster(5, seed)
    apply_and_scale(c, objects, cache=3, web=6)
    caches, webs = map_pods_to_nodes(c, "cache"), map_pods_to_nodes(c, "web")
    require(len(caches) == 3, "cache, scaled to 3 on 5 nodes", f"{len(caches)} ready", "3 ready")
    require(len(webs) == 6, "web, scaled to 6 on 5 nodes", f"{len(webs)} ready", "6 ready")
    _require_separate_nodes(caches)
    lonely = [name for name, where in webs.items() if where not in caches.values()]
    require(
        not lonely,
        "web's pods on 5 nodes",
        f"{len(lonely)} of 6 with no cache on their node",
        "each on a node with a cache",
    )
    small = worlds.build_hidden_cluster(2, seed + 1)
    apply_and_scale(small, objects, cache=3)
    few = map_pods_to_nodes(small, "cache")
    require(
        len(few) == 2, "cache, scaled to 3 on 2 nodes", f"{len(few)} ready", "2 ready and 1 Pending"
    )
    _require_separate_nodes(few)
    return "Every web pod had a cache pod on its node, and no two cache pods shared a node."


def _require_separate_nodes(caches: dict[str, str]) -> None:
    homes = list(caches.values())
    double = sorted({one for one in homes if homes.count(one) > 1})
    require(not double, "the cache pods", f"two on {double}", "at most one per node")


def check_bin_packing(thing: Any, seed: int) -> str:
    """Check that the configuration packs pods of random sizes onto as few nodes as possible."""
    result = checks.require_manifest(thing)
    if len(result) != 1 or result[0].get("kind") != "KubeSchedulerConfiguration":
        raise CannotGradeError(
            "expected exactly one KubeSchedulerConfiguration",
            "start the manifest with apiVersion and kind: KubeSchedulerConfiguration",
        )
    for case in (seed * 2 + 1, seed * 2 + 2):
        chance = worlds.make_rng(case, "sizes")
        try:
            c = worlds.build_hidden_cluster(5, case, dns=False, scheduler_config=result[0])
        except Exception as error:
            message = checks.truncate_value(str(error))
            raise CannotGradeError(
                f"the scheduler cannot start with this configuration: {message}",
                "fix the configuration",
            ) from error
        sizes = [200 + 100 * chance.randbelow(5) for _ in range(12)]
        for number, size in enumerate(sizes):
            c.apply(worlds.build_pod(f"job-{number}", cpu=f"{size}m"))
            c.settle()
        homes = set(map_pods_to_nodes(c, "job").values())
        ready = len(map_pods_to_nodes(c, "job"))
        require(ready == 12, "12 pods created one at a time on 5 nodes", f"{ready} ready", "12")
        least = -(-sum(sizes) // 4000)
        require(
            len(homes) <= least + 1,
            (
                f"12 pods that request {sum(sizes) / 1000:g} CPUs in total, on nodes with 4 CPUs "
                "each"
            ),
            f"{len(homes)} nodes used",
            f"{least}, or one more",
        )
    return "In both tests, 12 pods were packed onto at most one node more than the minimum."
