"""Parse the strings that the Python API uses to refer to objects.

pod/web         a kind and a name, as in kubectl; the namespace is a separate argument
pod/shop/web    a kind, a namespace and a name
shop/web        a pod in a namespace
web             a pod

An object stands for itself. Where a pod is expected, a workload stands for one of its pods.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, NamedTuple

from kubelab.api import selectors
from kubelab.api.errors import ApiError
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj, get, key_of, labels_of, name_of, namespace_of
from kubelab.sim.interface import arguments

if TYPE_CHECKING:
    from kubelab.api.clusterlike import SnapshotLike

# One of the strings above, or the object itself.
NameOrObject = str | Mapping[str, object]

SELECTING_KINDS = (
    "DaemonSet",
    "Deployment",
    "Job",
    "ReplicaSet",
    "ReplicationController",
    "Service",
    "StatefulSet",
)
# The name of the pod that does lookups by default.
CLIENT = "client"


class ObjectReference(NamedTuple):
    """The identity of an object. The namespace is empty for a cluster-scoped kind."""

    kind: Kind
    namespace: str
    name: str


def parse(
    snapshot: SnapshotLike, text: NameOrObject, namespace: str | None = None, *, pod: bool = False
) -> ObjectReference:
    """Parse a reference. The object does not have to exist.

    The first part of `a/b` can be a kind or a namespace. A kind takes precedence, unless `pod` is
    set because the caller expects a pod.
    """
    reference = _parse_any_kind(snapshot, text, namespace, pod=pod)
    if pod and reference.kind.kind != "Pod":
        raise ValueError(
            f"expected a pod such as 'pod/web', got the {reference.kind.kind} {to_text(text)!r}"
        )
    return reference


def to_text(reference: NameOrObject) -> str:
    """Write an object as a reference, and return any other value unchanged."""
    if not isinstance(reference, Mapping):
        return reference
    name = get(reference, "metadata", "name")
    if not name:
        raise arguments.WrongType(
            "expected a name such as 'pod/web', or an object with metadata.name"
        )
    # The items of a raw list response have no kind.
    kind = str(reference.get("kind", "Pod")).lower()
    namespace = get(reference, "metadata", "namespace")
    return f"{kind}/{namespace}/{name}" if namespace else f"{kind}/{name}"


def resolve_pod(
    snapshot: SnapshotLike, pod: NameOrObject, namespace: str | None = None, *, running: bool = True
) -> ObjectReference:
    """Resolve an argument that names a pod, directly or through its workload (see `choose_pod`)."""
    return parse(
        snapshot, choose_pod(snapshot, pod, namespace, running=running), namespace, pod=True
    )


def suggest_pod(snapshot: SnapshotLike, namespace: str, name: str) -> str:
    """Return a clause that says what to write for a pod that does not exist, or "" if unknown."""
    path = name if namespace == "default" else f"{namespace}/{name}"
    for kind in SELECTING_KINDS:
        if snapshot.find(snapshot.row_of(kind), name, namespace):
            return f"; for a pod of the {kind}, write '{kind.lower()}/{path}'"
    return ""


def choose_pod(
    snapshot: SnapshotLike,
    text: NameOrObject,
    namespace: str | None = None,
    *,
    running: bool = True,
) -> str:
    """Replace a reference to a workload or a Service with one to a pod that it selects.

    Unless the pod must be running, one that needs explaining comes first: a pod without a node, and
    then one that is not Ready.
    """
    text = to_text(text)
    kind, namespace, name = _parse_any_kind(snapshot, text, namespace, pod=True)
    if kind.kind not in SELECTING_KINDS:
        return text
    labels = get(snapshot.get(kind.kind, name, namespace), "spec", "selector")
    is_plain = kind.kind in ("Service", "ReplicationController")
    selector = (selectors.selector_from_set if is_plain else selectors.compile_selector)(
        labels or {}
    )
    pods = snapshot.list("Pod", namespace) if labels else []
    pods = [pod for pod in pods if selector.matches(labels_of(pod))]
    if running:
        pods = [
            pod for pod in pods if get(pod, "status", "phase") == "Running" and not _is_over(pod)
        ]
    else:
        pods.sort(
            key=lambda pod: (_is_over(pod), bool(get(pod, "spec", "nodeName")), is_ready(pod))
        )
    if not pods:
        wanted = "running pod" if running else "pod"
        raise ValueError(f"{text!r} has no {wanted}; call c.settle() first, or check its pods")
    return f"pod/{namespace}/{name_of(pods[0])}"


def list_clients(pods: list[Obj]) -> dict[str, Obj]:
    """Return the running pods by their keys, with those that are Ready first."""
    return {
        key_of(pod): pod
        for pod in sorted(pods, key=is_ready, reverse=True)
        if get(pod, "status", "phase") == "Running" and not _is_over(pod)
    }


def choose_client(snapshot: SnapshotLike, namespace: str | None = None) -> str:
    """Return the key of the pod that does a lookup if the user names none.

    This is `client`, unless it does not exist and another of the user's pods is running.
    """
    home = namespace or "default"
    if snapshot.find(snapshot.row_of("Pod"), CLIENT, home) is None:
        pods = sorted(snapshot.list("Pod", namespace), key=lambda pod: namespace_of(pod) != home)
        for key, pod in list_clients(pods).items():
            if namespace or namespace_of(pod) != "kube-system":
                return key
    return f"{home}/{CLIENT}"


def _is_over(pod: Obj) -> bool:
    is_deleted = bool(get(pod, "metadata", "deletionTimestamp"))
    return is_deleted or get(pod, "status", "phase") in ("Succeeded", "Failed")


def _parse_any_kind(
    snapshot: SnapshotLike, text: NameOrObject, namespace: str | None, *, pod: bool
) -> ObjectReference:
    text = to_text(text)
    parts = arguments.validate_text(text, "pod" if pod else "what", "pod/web").split("/")
    if len(parts) > 3 or not all(parts):
        raise ValueError(f"invalid object reference {text!r}; expected 'pod/web' or 'pod/shop/web'")
    if namespace not in (None, ""):
        arguments.validate_text(namespace, "namespace", "default")
    if len(parts) == 1:
        parts = ["Pod", "", *parts]
    elif len(parts) == 2:
        parts = (
            ["Pod", *parts]
            if _is_namespace(snapshot, *parts, pod=pod)
            else [parts[0], "", parts[1]]
        )
    word, inline, name = parts
    kind = snapshot.row_of(word)
    if inline and namespace and inline != namespace:
        raise ValueError(f"{text!r} is in namespace {inline!r}, but namespace={namespace!r}")
    return ObjectReference(
        kind, (inline or namespace or "default") if kind.namespaced else "", name
    )


def _is_namespace(snapshot: SnapshotLike, word: str, name: str, *, pod: bool) -> bool:
    if pod and snapshot.find(snapshot.row_of("Pod"), name, word) is not None:
        return True
    exists = snapshot.find(snapshot.row_of("Namespace"), word) is not None
    try:
        kind = snapshot.row_of(word)
    except ApiError:
        if pod or exists:
            return True
        raise
    return pod and exists and kind.kind != "Pod"
