"""The contents of the panel that describes the selected item.

The panel lists a few facts in kubectl's terms, and the kubectl command that shows them on a real
cluster. Objects are read from a snapshot of the moment shown, without sending a request.
"""

from __future__ import annotations

import json
from typing import Any

import yaml

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.helpers.amounts import format_amount
from kubelab.api.objects import Obj, get
from kubelab.explain.cut import Cut
from kubelab.explain.past import find_object, split_name
from kubelab.explain.readers.transitions import get_replica_failure
from kubelab.views.capacity import measure_usage
from kubelab.views.core.controls.control import Control
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing.palette import get_label
from kubelab.views.core.inspection.authors import find_last_edit
from kubelab.views.core.inspection.descriptions import describe_component

HEAL = Control("heal", "Heal all links", run="heal")


# The titles of the items whose names mean nothing to the user.
TITLES = {"failure": "Why the request failed", "check": "The autoscaler's calculation"}
# Selectable items that are neither API objects nor components.
NON_OBJECT_KINDS = (
    "load",
    "key",
    "hop",
    "failure",
    "check",
    "revision",
    "query",
    "lookup",
    "column",
    "log",
    "quorum",
    "loop",
    "station",
    "call",
    "container",
    "file",
    "answer",
    "outcome",
    "verdict",
    "score",
    "rule",
    "group",
    "folder",
    "difference",
)


def _describe_event(cluster: ClusterLike, number: int) -> dict[str, Any]:
    """Describe an event in the trace."""
    event = cluster.trace[number - 1]
    return {
        "kind": "event",
        "name": str(number),
        "title": f"event {number}",
        "rows": [["component", get_label(event.target)], ["action", cluster.tell(event)]],
        "kubectl": "",
        "event": number,
    }


def _describe_link(cluster: ClusterLike, name: str) -> dict[str, Any]:
    """Describe the link that a message traveled on."""
    start, _, end = name.partition(">")
    return {
        "kind": "message",
        "name": name,
        "title": f"from {start} to {end}",
        "kubectl": "",
        "event": 0,
        "rows": [["from", get_label(start)], ["to", get_label(end)]],
    }


def list_other_owners(moment: SnapshotLike, objects: list[Obj]) -> list[Obj]:
    """Find the owners that are missing from a list of objects, such as custom resources."""
    known, queue = {obj["metadata"].get("uid") for obj in objects}, list(objects)
    for obj in queue:
        for reference in obj["metadata"].get("ownerReferences") or ():
            if reference.get("uid") not in known:
                known.add(reference.get("uid"))
                name = f"{obj['metadata'].get('namespace', '')}/{reference.get('name')}"
                owner = find_object(moment, reference.get("kind"), name)
                # A node owns its static pods, but is drawn elsewhere.
                if (
                    owner
                    and owner["kind"] != "Node"
                    and owner["metadata"].get("uid") == reference.get("uid")
                ):
                    queue.append(owner)
    return queue[len(objects) :]


def describe_selection(
    cluster: ClusterLike, cursor: Cursor, selection: tuple[str, str] | None
) -> dict[str, Any] | None:
    """Return the title, rows, kubectl command and last change of the selected item.

    An object's YAML is left to `yaml_panel.py`, because it is needed only while the panel is open.
    """
    if selection is None:
        return None
    kind, name = selection
    event = cursor.event
    if kind == "component":
        return _describe_component(cluster, event, name)
    if kind == "event":
        return _describe_event(cluster, int(name))
    if kind == "message":
        return _describe_link(cluster, name)
    if kind in NON_OBJECT_KINDS:
        title = TITLES.get(kind, name)
        return {"kind": kind, "name": name, "title": title, "rows": [], "kubectl": "", "event": 0}
    obj = find_object(cursor.read_store(cluster), kind, name)
    namespace, short = split_name(name)
    scope = f" -n {namespace}" if namespace and namespace != "default" else ""
    out: dict[str, Any] = {
        "kind": kind,
        "name": name,
        "title": f"{kind} {short}",
        "kubectl": f"kubectl describe {kind.lower()} {short}{scope}",
        "event": 0,
        "rows": [],
    }
    if obj is None:
        out["rows"] = [["exists", "not at this point in time"]]
        return out
    out["rows"] = [[label, value] for label, value in _build_rows(obj)]
    # Usage is not stored in etcd, so it is only known for the present.
    if kind == "Node" and event >= len(cluster.trace):
        used = measure_usage(cluster.world, name)
        out["rows"][:0] = [] if used is None else [["cpu used", format_amount("cpu", used["cpu"])]]
    out["has_yaml"] = True
    out["event"], key = _find_last_change(cluster, cursor.get_cut(), kind, name)
    if key and get(obj, "spec", "template"):
        # A workload's latest write is usually its controller's report on an earlier change.
        out["event"] = find_last_edit(cluster, event, key) or out["event"]
    return out


class _BlockDumper(yaml.SafeDumper):  # type: ignore[misc]  # PyYAML has no types
    """Writes a text of several lines, such as a Corefile, as a block that can be edited."""

    def represent_scalar(self, tag: str, value: str, style: str | None = None) -> yaml.Node:
        return super().represent_scalar(tag, value, "|" if "\n" in value else style)


def format_yaml(obj: Obj) -> str:
    """Format an object as `kubectl get -o yaml` does, without `managedFields`."""
    plain = json.loads(json.dumps(obj))
    plain.get("metadata", {}).pop("managedFields", None)
    return str(yaml.dump(plain, Dumper=_BlockDumper, sort_keys=False))


def _build_rows(obj: Obj) -> list[tuple[str, str]]:
    """Sum up what is scattered over an object's YAML."""
    if failure := get_replica_failure(obj):
        # The YAML has this at the end of a long message, in a condition that is folded.
        return [("refused", failure)]
    statuses = get(obj, "status", "containerStatuses") if obj["kind"] == "Pod" else None
    return [_describe_container(status) for status in statuses or ()]


def _describe_container(status: Any) -> tuple[str, str]:
    """Describe a container's state in kubectl's terms, including why it last terminated."""
    state, last = status.get("state") or {}, get(status, "lastState", "terminated") or {}
    word = next(iter(state), "waiting")
    ended = state.get("terminated") or last
    reason = str((state.get(word) or {}).get("reason") or word)
    parts = [reason[:1].upper() + reason[1:]]
    if word == "waiting" and get(state, "waiting", "message") and not ended:
        parts.append(str(state["waiting"]["message"]))
    if ended:
        parts.append(f"exited with code {ended.get('exitCode')} ({ended.get('reason')})")
    if status.get("restartCount"):
        parts.append(f"restarts: {status['restartCount']}")
    return f"container {status.get('name')}", "; ".join(parts)


def format_taint(taint: Any) -> str:
    """Format a taint as kubectl does."""
    value = f"={taint['value']}" if taint.get("value") else ""
    return f"{taint.get('key', '')}{value}:{taint.get('effect', '')}"


def _describe_component(cluster: ClusterLike, event: int, name: str) -> dict[str, Any]:
    trace = cluster.trace
    last = next(
        (
            trace[i]
            for i in range(event - 1, max(event - 3000, 0) - 1, -1)
            if trace[i].target == name
        ),
        None,
    )
    rows = [["component", name]]
    if last is not None:
        rows.append(["last action", cluster.tell(last)])
    # The label of the first member is "etcd", which would suggest that Stop stops all of them.
    members = [one for one in cluster.world.components if one.startswith("etcd-")]
    return {
        "kind": "component",
        "name": name,
        "title": name if name in members and len(members) > 1 else get_label(name),
        "description": describe_component(name),
        "rows": rows,
        "kubectl": "etcdctl endpoint status" if name.startswith("etcd") else "",
        "event": last.id if last is not None else 0,
    }


def _find_last_change(cluster: ClusterLike, cut: Cut, kind: str, name: str) -> tuple[int, str]:
    """Return the event that last wrote an object, and its key, according to `Cluster.why`."""
    try:
        chain = cluster.why(f"{kind.lower()}/{name}")
    except Exception:
        return 0, ""
    last = next((item.id for item in reversed(chain) if cut.includes(item.id)), 0)
    return last, str(chain[-1].detail.get("key", "")) if chain else ""
