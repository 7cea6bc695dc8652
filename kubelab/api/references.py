"""Parse the strings that the Python API uses to refer to objects.

pod/web         a kind and a name, as in kubectl; the namespace is a separate argument
pod/shop/web    a kind, a namespace and a name
shop/web        a pod in a namespace
web             a pod
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from kubelab.api import selectors
from kubelab.api.errors import ApiError
from kubelab.api.kinds import Kind
from kubelab.api.objects import get, labels_of, name_of
from kubelab.sim import arguments

if TYPE_CHECKING:
    from kubelab.api.clusterlike import SnapshotLike

SELECTING_KINDS = (
    "DaemonSet",
    "Deployment",
    "Job",
    "ReplicaSet",
    "ReplicationController",
    "Service",
    "StatefulSet",
)


class ObjectReference(NamedTuple):
    """The identity of an object. The namespace is empty for a cluster-scoped kind."""

    kind: Kind
    namespace: str
    name: str


def parse(
    snapshot: SnapshotLike, text: str, namespace: str | None = None, *, pod: bool = False
) -> ObjectReference:
    """Parse a reference. The object does not have to exist.

    The first part of `a/b` can be a kind or a namespace. A kind takes precedence, unless `pod` is
    set because the caller expects a pod.
    """
    reference = _parse_any_kind(snapshot, text, namespace, pod=pod)
    if pod and reference.kind.kind != "Pod":
        raise ValueError(
            f"expected a pod such as 'pod/web', got the {reference.kind.kind} {text!r}"
        )
    return reference


def choose_pod(snapshot: SnapshotLike, text: str, namespace: str | None = None) -> str:
    """Replace a reference to a workload or a Service with one to a pod that it selects."""
    kind, namespace, name = _parse_any_kind(snapshot, text, namespace, pod=True)
    if kind.kind not in SELECTING_KINDS:
        return text
    labels = get(snapshot.get(kind.kind, name, namespace), "spec", "selector")
    is_plain = kind.kind in ("Service", "ReplicationController")
    selector = (selectors.selector_from_set if is_plain else selectors.compile_selector)(
        labels or {}
    )
    for pod in snapshot.list("Pod", namespace) if labels else ():
        is_running = get(pod, "status", "phase") == "Running"
        is_deleted = get(pod, "metadata", "deletionTimestamp")
        if is_running and not is_deleted and selector.matches(labels_of(pod)):
            return f"pod/{namespace}/{name_of(pod)}"
    raise ValueError(f"{text!r} has no running pod; call c.settle() first, or check its pods")


def _parse_any_kind(
    snapshot: SnapshotLike, text: str, namespace: str | None, *, pod: bool
) -> ObjectReference:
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
