"""The objects that the map shows inside etcd: the one that a step is about, and its relatives."""

from __future__ import annotations

import json
from typing import TypedDict

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.objects import Obj, get
from kubelab.sim.kernel import Event
from kubelab.sim.trace import Trace
from kubelab.views.architecture_view.steps import get_step_messages, is_write, iter_causes
from kubelab.views.cluster_view.frame import get_pod_state
from kubelab.views.core.evidence import Fact, cite, cite_object, compute
from kubelab.views.core.facts import find_object
from kubelab.views.core.words import plural

MAX_ROWS = 5
# Pods are listed separately, because the nodes need them too.
KINDS = ("Deployment", "StatefulSet", "DaemonSet", "CronJob", "Job", "ReplicaSet", "Service")
KINDS_BY_CONTROLLER = {kind.lower(): kind for kind in KINDS} | {"endpointslice": "Service"}

# The kind, namespace and name of an object.
Identity = tuple[str, str, str]


class Row(TypedDict):
    kind: str
    name: str
    title: str
    status: str
    depth: int
    highlighted: bool
    deleted: bool
    facts: list[Fact]


class Hidden(TypedDict):
    """The caption for the objects that do not fit, and their number."""

    text: str
    count: Fact


def get_identity(obj: Obj) -> Identity:
    return obj["kind"], obj["metadata"].get("namespace", ""), obj["metadata"]["name"]


def find_subject(cluster: ClusterLike, event: Event) -> tuple[Identity | None, Obj | None]:
    """Return which object an event is about, and the object itself if the event wrote it."""
    detail = event.detail
    key = str(detail.get("key", ""))
    if is_write(event) and key.startswith("/registry/"):
        revision = min(int(detail["revision"]), cluster.moment().revision)
        stored = cluster.at(revision=revision - (detail["change"] == "delete")).keys(key)
        obj = _decode_object(stored[0].value) if stored and stored[0].key == key.encode() else None
        return (get_identity(obj), obj) if obj else (None, None)
    if detail.get("pod"):
        namespace, _, name = str(detail["pod"]).rpartition("/")
        return ("Pod", namespace or "default", name), None
    if detail.get("controller") in KINDS_BY_CONTROLLER:
        namespace, _, name = key.rpartition("/")
        return (KINDS_BY_CONTROLLER[detail["controller"]], namespace, name), None
    if detail.get("kind") and detail.get("name"):
        return (detail["kind"], detail.get("namespace") or "", detail["name"]), None
    return None, None


def _decode_object(value: object) -> Obj | None:
    """Return a stored value as an API object, or None if it is anything else."""
    if isinstance(value, bytes):
        try:
            value = json.loads(value)
        except (ValueError, RecursionError):
            return None
    if not isinstance(value, dict) or not isinstance(value.get("metadata"), dict):
        return None
    is_named = isinstance(value.get("kind"), str) and isinstance(value["metadata"].get("name"), str)
    return Obj(value) if is_named else None


def list_rows(
    snapshot: SnapshotLike, pods: list[Obj], subject: Identity | None, written: Obj | None
) -> list[Row]:
    """Choose up to `MAX_ROWS` objects, as a tree of owners.

    If `written` is no longer stored, it is listed as deleted.
    """
    objects = _collect_objects(snapshot, pods)
    deleted = None
    if written is not None and subject is not None and subject not in objects:
        stored = find_object(snapshot, subject[0], f"{subject[1]}/{subject[2]}")
        objects[subject], deleted = stored or written, None if stored else subject

    owners = {identity: _get_owner(obj) for identity, obj in objects.items()}
    children: dict[Identity | None, list[Identity]] = {}
    for identity in sorted(objects, key=lambda one: _get_creation_time(objects[one])):
        owner = owners[identity]
        children.setdefault(owner if owner in objects else None, []).append(identity)

    lineage: list[Identity] = []
    while subject in objects and subject not in lineage:
        lineage.insert(0, subject)
        subject = owners[subject]
    # The subject's family comes first, then the user's newest objects, then the system's.
    roots = children.get(None, [])[::-1]
    roots.sort(key=lambda one: (one not in lineage, _is_system_object(one)))
    tree: list[tuple[Identity, int]] = []

    def visit(identity: Identity, depth: int) -> None:
        tree.append((identity, depth))
        for child in children.get(identity, ()):
            visit(child, depth + 1)

    for root in roots:
        if len(tree) < MAX_ROWS:
            visit(root, 0)
    spare = MAX_ROWS - len(lineage)
    rows = []
    for identity, depth in tree:
        if identity in lineage or spare > 0:
            spare -= identity not in lineage
            highlighted = lineage[-1:] == [identity]
            rows.append(_build_row(objects[identity], depth, highlighted, identity == deleted))
    return rows[-MAX_ROWS:]


def count_hidden(snapshot: SnapshotLike, pods: list[Obj], rows: list[Row]) -> Hidden | None:
    """Count the workloads, Services and pods that did not get a row.

    A system object counts only if one of its owners has a row, which would otherwise look complete.
    """
    shown = {(row["kind"], *row["name"].rpartition("/")[::2]) for row in rows}
    objects = _collect_objects(snapshot, pods)
    owners = shown | {
        identity
        for identity, obj in objects.items()
        if _is_system_object(identity) and _get_owner(obj) in shown
    }
    hidden = [
        obj
        for identity, obj in objects.items()
        if identity not in shown and (not _is_system_object(identity) or _get_owner(obj) in owners)
    ]
    if not hidden:
        return None
    count = compute("count", *(cite_object(obj, "metadata", "name") for obj in hidden))
    kinds = sorted({obj["kind"] for obj in hidden})
    noun = kinds.pop() if len(kinds) == 1 else "object"
    return {"text": f"and {plural(count['value'], f'more {noun}')}", "count": count}


def _collect_objects(snapshot: SnapshotLike, pods: list[Obj]) -> dict[Identity, Obj]:
    objects = {get_identity(obj): obj for kind in KINDS for obj in snapshot.list(kind)}
    return objects | {get_identity(pod): pod for pod in pods}


def _is_system_object(identity: Identity) -> bool:
    return identity[1] == "kube-system" or identity[2] == "kubernetes"


def build_plain_key_row(trace: Trace, event: Event) -> Row:
    """Describe a write to a key that holds no API object."""
    key, change = cite(event, "key"), cite(event, "change")
    expired = not get_step_messages(trace, event) and any(
        cause.verb == "expire" for cause in iter_causes(trace, event)
    )
    return {
        "kind": "",
        "name": str(key["value"]),
        "title": str(key["value"]),
        "status": "lease expired" if expired else f"{change['value']}d",
        "depth": 0,
        "highlighted": True,
        "deleted": change["value"] == "delete",
        "facts": [key, change],
    }


def _get_creation_time(obj: Obj) -> str:
    return str(obj["metadata"].get("creationTimestamp", ""))


def _get_owner(obj: Obj) -> Identity | None:
    for owner in obj["metadata"].get("ownerReferences") or ():
        return owner["kind"], obj["metadata"].get("namespace", ""), owner["name"]
    return None


def _build_row(obj: Obj, depth: int, highlighted: bool, deleted: bool) -> Row:
    kind, namespace, name = get_identity(obj)
    status, facts = ("deleted", []) if deleted else summarize_object(obj)
    return {
        "kind": kind,
        "name": f"{namespace}/{name}".lstrip("/"),
        "title": name,
        "status": status,
        "depth": min(depth, 2),
        "highlighted": highlighted,
        "deleted": deleted,
        "facts": facts,
    }


def summarize_object(obj: Obj) -> tuple[str, list[Fact]]:
    """Return an object's state in a few words, and the facts behind them."""
    kind = obj["kind"]
    if kind == "Pod":
        node = cite_object(obj, "spec", "nodeName")
        state, word = get_pod_state(obj)
        if state == "waiting":
            return "unscheduled", [node]
        if word == "Pending":
            return f"nodeName: {node['value']}", [node]
        facts = [cite_object(obj, "status", "phase")]
        if word == "Running":
            word += ", ready" if state == "ready" else ", not ready"
            facts.append(cite_object(obj, "status", "conditions"))
        return word, facts
    if kind == "Service":
        field = "externalName" if get(obj, "spec", "externalName") else "clusterIP"
        address = cite_object(obj, "spec", field)
        return str(address["value"] or "").replace("None", "headless"), [address]
    if kind == "EndpointSlice":
        count = compute("length", cite_object(obj, "endpoints"))
        return plural(count["value"], "endpoint"), [count]
    if kind == "DaemonSet":
        wanted = cite_object(obj, "status", "desiredNumberScheduled")
        ready = cite_object(obj, "status", "numberReady")
    elif isinstance(get(obj, "spec", "replicas"), int):
        wanted = cite_object(obj, "spec", "replicas")
        ready = cite_object(obj, "status", "readyReplicas")
    else:
        return kind, []
    # The API omits counts that are zero.
    wanted, ready = compute("or zero", wanted), compute("or zero", ready)
    return f"{ready['value']} of {wanted['value']} ready", [ready, wanted]
