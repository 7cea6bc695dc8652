"""Read static pods from their nodes, because a mirror pod is stale or missing when it matters."""

from __future__ import annotations

from enum import StrEnum
from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.api.objects import Obj, get, key_of, uid_of
from kubelab.node.kubelet.prober.prober_manager import READINESS, STARTUP
from kubelab.node.runtime.cri.api import EXITED, RUNNING
from kubelab.sim.kernel import World

if TYPE_CHECKING:
    from kubelab.node.kubelet.kubelet import Kubelet
    from kubelab.node.runtime.cri.runtime_service import Runtime


class StaticState(StrEnum):
    STARTING = "starting"
    NO_CONTAINER = "no container"
    RUNNING = "running"
    NOT_READY = "not ready"
    STOPPING = "stopping"
    EXITED = "exited"


class StaticPod(NamedTuple):
    """A static pod's main container. `path` is empty once no valid manifest defines the pod."""

    path: str
    image: str
    state: StaticState


class NodeManifests(NamedTuple):
    """A node's static pods by key, and the paths of the manifests that are not valid."""

    pods: dict[str, StaticPod]
    invalid: tuple[str, ...]


def read_static_pods(world: World) -> dict[str, NodeManifests]:
    """Return the manifests of each node that has any."""
    # Peeking copies nothing in a fork, but then a kubelet cannot look up its runtime itself.
    components: dict[str, Any] = dict(world.components.peek_items())
    return {
        name.partition("/")[2]: _read_node(kubelet, components[kubelet.runtime_name])
        for name, kubelet in components.items()
        if name.startswith("kubelet/") and hasattr(kubelet, "static")
        if (kubelet.static.files or kubelet.static.mirrors) and kubelet.runtime_name in components
    }


def _read_node(kubelet: Kubelet, runtime: Runtime) -> NodeManifests:
    static = kubelet.static
    # Of several files that define the same pod, the kubelet runs the last.
    paths = {key_of(static.pods[path]): path for path in sorted(static.pods)}
    pods = {}
    for key in dict.fromkeys([*paths, *static.mirrors]):
        worker, path = static.find_worker(key), paths.get(key, "")
        if worker:
            is_ending = worker.ending.begun
            state = StaticState.STOPPING if is_ending else _read_state(kubelet, runtime, worker.pod)
            pods[key] = StaticPod(path, _get_image(worker.pod), state)
        elif path:
            pods[key] = StaticPod(path, _get_image(static.pods[path]), StaticState.NO_CONTAINER)
    return NodeManifests(pods, tuple(static.errors))


def _get_image(pod: Obj) -> str:
    return str(get(pod, "spec", "containers", 0, "image", default=""))


def _read_state(kubelet: Kubelet, runtime: Runtime, pod: Obj) -> StaticState:
    uid, name = uid_of(pod), get(pod, "spec", "containers", 0, "name")
    statuses = (one.status for one in runtime.containers.values())
    own = [one for one in statuses if (one.pod_uid, one.name) == (uid, name)]
    last = max(own, key=lambda one: one.attempt, default=None)
    if last is None or last.state not in (RUNNING, EXITED):
        return StaticState.NO_CONTAINER
    if last.state == EXITED:
        return StaticState.EXITED
    for kind, state in ((STARTUP, StaticState.STARTING), (READINESS, StaticState.NOT_READY)):
        probe = kubelet.prober.probes.get((uid, name, kind))
        if probe and not probe.result:
            return state
    return StaticState.RUNNING
