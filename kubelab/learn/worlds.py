"""Clusters and manifests for hidden test cases, with random names and sizes to deter guessing.

A copy of a lesson freezes the path of every name that it imports. The lessons therefore import a
few names from here that are defined in internal modules.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import lru_cache, wraps
from typing import Any, TypeVar, cast

from kubelab.api.client.operator import validate_controller as validate_controller
from kubelab.api.helpers.podstatus import PodSummary
from kubelab.api.helpers.status_conditions import is_ready as is_ready
from kubelab.api.objects import Obj, name_of
from kubelab.api.rest import resolve_kind as resolve_kind
from kubelab.cluster.cluster import Cluster
from kubelab.control_plane.etcd.server.member import Member as Member
from kubelab.learn.checks import is_ready_and_active
from kubelab.learn.packs.results.verdicts import fork_cluster as fork_cluster
from kubelab.network.load_balancer import is_manual as is_manual
from kubelab.sim.rng import Rng
from kubelab.sim.running import time_skip
from kubelab.sim.user_code.mistakes import hide_mistakes as hide_mistakes
from kubelab.tools.kubectl.errors import KubectlError as KubectlError

Make = TypeVar("Make", bound=Callable[..., Any])
NAMES = ("cart", "shop", "mail", "quote", "search", "ads", "rates", "stock", "bill", "maps")


def make_rng(seed: int, what: str) -> Rng:
    """Return an independent random number generator for a seed and a purpose."""
    return Rng(seed, f"learn/{what}")


def name(seed: int, what: str = "name") -> str:
    """Return a random app name."""
    chance = make_rng(seed, what)
    return f"{chance.choice(NAMES)}-{chance.generate_suffix(3)}"


def build_cluster(nodes: int | list[Any] = 3, seed: int = 0, **more: Any) -> Cluster:
    """Build a cluster and wait for its components to start."""
    new_cluster = Cluster(nodes, seed=seed, **more)
    new_cluster.settle()
    return new_cluster


def build_hidden_cluster(nodes: int | list[Any] = 3, seed: int = 0, **more: Any) -> Cluster:
    """Build a cluster for checks only. It skips heartbeats during idle periods to run faster."""
    new_cluster = Cluster(nodes, seed=seed, **more)
    time_skip.enable_always_skip(new_cluster.world)
    new_cluster.settle()
    return new_cluster


# The size of the cache of hidden clusters.
MAX_CACHED_CLUSTERS = 12


def cache_clusters(make: Make) -> Make:
    """Cache a function that builds hidden clusters, and give each caller its own copies.

    This makes it fast to check an exercise again.
    """

    @wraps(make)
    def build_copy(*args: Any) -> Any:
        return _copy_result(_build_cached(make, args))

    return cast("Make", build_copy)


@lru_cache(maxsize=MAX_CACHED_CLUSTERS)
def _build_cached(make: Callable[..., Any], args: tuple[Any, ...]) -> Any:
    return make(*args)


def _copy_result(result: Any) -> Any:
    if type(result) in (tuple, list):
        return type(result)(map(_copy_result, result))
    if type(result) is dict:
        return dict(result)
    return result.fork() if isinstance(result, Cluster) else result


def build_container(image: str = "kubelab/http:1", **more: Any) -> dict[str, Any]:
    """Return a container named `main`. `env` is a dict, and `cpu` is a request."""
    container: dict[str, Any] = {"name": more.pop("name", "main"), "image": image}
    if "env" in more:
        container["env"] = [{"name": k, "value": str(v)} for k, v in more.pop("env").items()]
    if "cpu" in more:
        container["resources"] = {"requests": {"cpu": str(more.pop("cpu"))}}
    return container | more


def build_pod(name: str, labels: dict[str, str] | None = None, **more: Any) -> dict[str, Any]:
    """Return a bare pod. `spec` adds pod fields, and other keywords go to the container."""
    spec = more.pop("spec", {})
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "labels": labels or {}},
        "spec": {"containers": [build_container(**more)], **spec},
    }


def build_client_pod(name: str = "client") -> dict[str, Any]:
    """Return a pod from which to send requests."""
    return build_pod(name, {"role": "client"}, image="busybox", command=["sleep", "infinity"])


def build_deployment(name: str, replicas: int = 3, **more: Any) -> dict[str, Any]:
    """Return a Deployment whose pods have the label app=NAME."""
    labels = {"app": name, **more.pop("labels", {})}
    spec = more.pop("spec", {})
    extra = more.pop("extra", {})
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": name},
        "spec": {
            "replicas": replicas,
            "selector": {"matchLabels": {"app": name}},
            "template": {
                "metadata": {"labels": labels},
                "spec": {"containers": [build_container(**more)], **spec},
            },
            **extra,
        },
    }


def build_service(name: str, port: int = 80, target: Any = 8080, **more: Any) -> dict[str, Any]:
    """Return a Service for the pods that have the label app=NAME."""
    selector = more.pop("selector", {"app": name})
    spec = {"selector": selector, "ports": [{"port": port, "targetPort": target}], **more}
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec}


def find_object(c: Cluster, kind: str, name: str, namespace: str = "default") -> Any:
    """Return a stored object, or None, without advancing the simulation."""
    return c.moment().find(resolve_kind(kind), name, namespace)


def get_pod_status(pod: Obj) -> str:
    """Return a pod's STATUS column in `kubectl get pods`."""
    return str(PodSummary(pod).word)


def list_ready_pods(c: Cluster, label: str, namespace: str = "default") -> list[Any]:
    """Return the Ready pods that match a selector, sorted by name."""
    pods = [one for one in c.moment().list("Pod", namespace, label) if is_ready_and_active(one)]
    return sorted(pods, key=name_of)


def list_ready_backends(
    c: Cluster, service: str, namespace: str = "default", event: int = 0
) -> list[str]:
    """Return the names of the ready pods in a Service's EndpointSlices, now or at an event."""
    chosen = f"kubernetes.io/service-name={service}"
    moment = c.at(event=event) if event else c.moment()
    rows = [
        end
        for piece in moment.list("EndpointSlice", namespace, chosen)
        for end in piece.get("endpoints") or ()
    ]
    ready_rows = [end for end in rows if end.get("conditions", {}).get("ready", True)]
    return sorted(end["targetRef"]["name"] for end in ready_rows if end.get("targetRef"))
