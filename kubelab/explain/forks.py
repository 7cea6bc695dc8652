"""The copies of a cluster on which an ending or the checkup tries things out.

Unlike `diagnose`, an ending experiments without being asked. Its experiments are therefore small,
and never run code that the user wrote, which could be slow or have effects outside the cluster.
"""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.etcd_events import has_real_etcd
from kubelab.control_plane.scheduler.framework.profile import REGISTRY
from kubelab.control_plane.scheduler.scheduler import Scheduler
from kubelab.explain.index import get_readings
from kubelab.network.dns.resolver import PORT
from kubelab.node.runtime.custom_images.store import added_images
from kubelab.sim.user_code.extension import is_built_in

# The most events to simulate on one fork. A default cluster boots in about 1,700.
MAX_EVENTS = 1200


def find_obstacle(cluster: ClusterLike) -> str:
    """Return the row of `endings/texts.py` that says why no copy can be tried, if that is so."""
    if cluster.followed or cluster.imported is not None:
        return "untested import"
    if has_real_etcd(cluster.world):
        return "untested store"
    if "kubelets" in cluster.world.components:
        return "untested size"
    if cluster.world.replacements or (has_own_code(cluster) and _has_own_name_server(cluster)):
        return "untested code"
    return ""


def can_run(cluster: ClusterLike) -> bool:
    """Check whether a whole copy may run on, without a real etcd or any of the user's code."""
    world = cluster.world
    if not hasattr(world, "work") or cluster.history.followed:
        return False
    if has_real_etcd(world):
        return False
    if "apiserver-1" not in world.components:
        return not world.replacements
    return not (find_obstacle(cluster) or has_own_code(cluster))


def has_own_code(cluster: ClusterLike) -> bool:
    """Check whether running a copy could run a user's app, controller, plugin or rate function."""
    world = cluster.world
    loads = getattr(world.components.get("load"), "loads", {})
    return (
        any(image.runs_python for image in added_images(world).values())
        or not all(map(is_built_in, world.components["you"].programs.values()))
        or any(name.startswith("operator/") for name in world.components)
        or _has_own_plugin(cluster)
        or any(callable(load.spec.rps) for load in loads.values())
    )


def _has_own_plugin(cluster: ClusterLike) -> bool:
    return any(
        isinstance(one, Scheduler) and one.settings.registry.keys() - REGISTRY.keys()
        for _, one in cluster.world.components.peek_items()
    )


def _has_own_name_server(cluster: ClusterLike) -> bool:
    return any(
        port == PORT and listener.owner.startswith("runtime/")
        for name, kernel in cluster.world.components.peek_items()
        if name.startswith("kernel/")
        for (_, _, port), listener in getattr(kernel, "listeners", {}).items()
    )


def count_replayed_events(cluster: ClusterLike, event: int) -> int:
    """Return how many events a fork from an earlier event has to simulate again."""
    return event - max(
        (shot[0] for shot in cluster.history.snapshots if shot[0] <= event), default=0
    )


def fork_disposable(cluster: ClusterLike, event: int | None = None) -> ClusterLike:
    """Return a copy that takes no snapshots, and need not read the shared past again."""
    twin = cluster.fork(event)
    twin.history.stop_snapshots()
    readings = get_readings(twin)
    readings.origin, readings.actions = cluster, get_readings(cluster).actions[:]
    return twin


def fork_frozen(cluster: ClusterLike, event: int | None = None) -> ClusterLike:
    """Return a copy in which only the probes move, so that waiting for a timeout costs nothing."""
    twin = fork_disposable(cluster, event)
    twin.world.drop_pending_events()
    return twin
