"""Validate the arguments of views, and report a mistake in one sentence without a traceback.

A pod can be given as `web`, `shop/web`, `pod/web`, `deploy/web` or as the object itself.
"""

from __future__ import annotations

from contextlib import suppress
from typing import Any

from kubelab.api import references
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.errors import ApiError
from kubelab.api.moments import resolve_moment
from kubelab.sim.interface.plurals import join_names

POD_RESOURCE_NAMES = ("pod", "pods", "po")


class Misuse(ValueError):
    """An invalid argument or command for a view. The message explains what was expected."""

    def _render_traceback_(self) -> list[str]:
        """Make IPython show only the message, without a traceback."""
        return [f"{self}."]


def require_cluster(given: Any, kind: str = "") -> Any:
    """Return the argument if it is a cluster that the view supports, or raise `Misuse`.

    A view that cannot show a standalone etcd cluster passes its name as `kind`.
    """
    if not hasattr(given, "world") or not hasattr(given, "trace") or isinstance(given, type):
        advice = "create one with c = Cluster(), then call views.cluster(c)"
        raise Misuse(f"expected a cluster, got {_format_value(given)}; {advice}")
    if kind and "apiserver-1" not in given.world.components:
        raise Misuse(
            f"views.{kind} needs a Cluster; use views.raft or views.etcd for an EtcdCluster"
        )
    return given


def resolve_pod_name(
    cluster: ClusterLike,
    given: references.NameOrObject,
    namespace: str | None = None,
    *,
    running: bool = False,
) -> str:
    """Return the full name of a pod, which need not exist, or of one that a workload selects."""
    try:
        text = references.to_text(given)
        if isinstance(text, str) and "/" in text and hasattr(require_cluster(cluster), "moment"):
            # If there is no such workload, the text can still name a namespace and a future pod.
            with suppress(ApiError):
                text = references.choose_pod(cluster.moment(), text, namespace, running=running)
    except ValueError as error:
        raise Misuse(str(error)) from None
    return parse_pod_name(text, namespace)


def require_moment(cluster: ClusterLike, event: object, revision: int | None, keyword: str) -> int:
    """Return the event ID for an event or a revision, or raise `Misuse`."""
    try:
        return resolve_moment(cluster, event, revision, keyword)
    except ValueError as error:
        raise Misuse(str(error)) from None


def parse_pod_name(given: Any, namespace: str | None = None) -> str:
    """Return a pod's full name in the form `namespace/name`."""
    parts = require_string(given, "a pod").split("/")
    if len(parts) > 1 and parts[0] in POD_RESOURCE_NAMES:
        parts = parts[1:]
    if len(parts) > 2 or not all(parts):
        raise Misuse(
            f"{given!r} is not a pod name; use 'web', or 'shop/web' to include the namespace"
        )
    if namespace and len(parts) == 2 and parts[0] != namespace:
        raise Misuse(f"{given!r} is in namespace {parts[0]!r}, but namespace={namespace!r}")
    return "/".join(parts if len(parts) == 2 else [namespace or "default", *parts])


def require_string(given: Any, what: str) -> str:
    """Return the argument if it is a string, or raise `Misuse`."""
    if not isinstance(given, str):
        raise Misuse(f"expected {what} as a string, got {_format_value(given)}")
    return given


def require_integer(given: Any) -> int:
    """Return the argument if it is an integer, or raise `Misuse`."""
    if not isinstance(given, int):
        raise Misuse(f"expected an integer, got {_format_value(given)}")
    return given


def require_one_of(given: Any, known: tuple[str, ...] | list[str], what: str) -> Any:
    """Return the argument if it is one of the allowed values, or raise `Misuse`."""
    if given not in known:
        raise Misuse(f"{what} must be one of {', '.join(known)}, got {given!r}")
    return given


def format_missing_pod(name: str, pods: list[str], remedy: str) -> str:
    """Build the message for a missing pod, suggesting similar pods if there are any."""
    if pods:
        remedy = f"Choose {join_names(pods[:3]).replace(' and ', ' or ')}"
    return f"There is no pod {name} at this moment. {remedy}."


def find_similar_pods(moment: Any, name: str) -> list[str]:
    """Return the pods that the user may have named by their owner, or without a namespace."""
    namespace, _, short = name.rpartition("/")
    similar = [
        pod["metadata"]
        for pod in moment.list("Pod")
        if f"{pod['metadata']['name']}-".startswith(f"{short}-")
    ]
    nearby = [pod["name"] for pod in similar if pod["namespace"] == namespace]
    # A `deploy/web` that was not found arrives here with `deploy` as its namespace.
    existing = [obj["metadata"]["name"] for obj in moment.list("Namespace")]
    is_chosen = namespace != "default" and namespace in existing
    if nearby or is_chosen:
        return nearby
    return [f"{pod['namespace']}/{pod['name']}" for pod in similar]


def _format_value(given: Any) -> str:
    words = repr(given)
    return words if len(words) <= 60 else f"a {type(given).__name__}"
