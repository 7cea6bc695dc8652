"""List the recent changes to an object and its dependencies, newest first.

For each object, `managedFields` gives the last write and its author, and the conditions give the
last status transitions. For a Deployment, the ReplicaSets also show how the template changed.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

from kubelab.api import selectors
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, labels_of, name_of, namespace_of
from kubelab.explain.readers.edits import list_revision_edits
from kubelab.explain.wording.edits import describe_edit
from kubelab.sim.interface.escaping import escape_line
from kubelab.tools.oncall.answer import format_age
from kubelab.tools.oncall.templates import find_template_owner, list_workload_pods

MAX_CHANGES = 12


class ObjectChange(NamedTuple):
    """A single change to an object."""

    time: str
    what: str
    change: str


class RecentChanges(NamedTuple):
    """A list of changes, newest first, with the time at which it was made."""

    rows: tuple[ObjectChange, ...]
    now_ns: int

    def text(self) -> str:
        """Format the changes for a terminal."""
        ages = [f"{format_age(row.time, self.now_ns)} ago" for row in self.rows]
        widths = (
            max(map(len, ages), default=0),
            max((len(row.what) for row in self.rows), default=0),
        )
        return "\n".join(
            escape_line(f"{age:>{widths[0]}}  {row.what:<{widths[1]}}  {row.change}")
            for age, row in zip(ages, self.rows, strict=True)
        )

    def __repr__(self) -> str:
        return self.text()

    def to_dict(self) -> dict[str, Any]:
        """Return the changes as a JSON-serializable dict."""
        return {"changes": [row._asdict() for row in self.rows]}


def find_recent_changes(cluster: ClusterLike, obj: Obj) -> RecentChanges:
    """Return the most recent changes to an object and its dependencies."""
    moment = cluster.moment()
    rows = {row for one in _iter_related_objects(moment, obj) for row in _iter_changes(moment, one)}
    newest = sorted(rows, key=lambda row: (row.time, row.what, row.change), reverse=True)
    return RecentChanges(tuple(newest[:MAX_CHANGES]), cluster.world.now)


def _iter_related_objects(moment: Any, obj: Obj) -> Iterator[Obj]:
    """Yield the object and its owner, node, claims, ConfigMaps and disruption budgets."""
    yield obj
    space = namespace_of(obj)
    pod = obj if obj["kind"] == "Pod" else next(iter(list_workload_pods(moment, obj)), None)
    if pod is None:
        return
    owner = find_template_owner(moment, pod)
    if owner is not None:
        yield owner
    spec, names = pod["spec"], dict[tuple[str, str], None]()
    if spec.get("nodeName"):
        names["Node", spec["nodeName"]] = None
    for volume in spec.get("volumes") or ():
        names["PersistentVolumeClaim", get(volume, "persistentVolumeClaim", "claimName")] = None
        names["ConfigMap", get(volume, "configMap", "name")] = None
    for container in spec["containers"]:
        for source in container.get("envFrom") or ():
            names["ConfigMap", get(source, "configMapRef", "name")] = None
    for kind, name in names:
        related = moment.find(moment.row_of(kind), name, space) if name else None
        if related is not None:
            yield related
    for budget in moment.list("PodDisruptionBudget", space):
        chosen = selectors.compile_selector(get(budget, "spec", "selector"))
        if chosen.matches(labels_of(pod)):
            yield budget


def _iter_changes(moment: Any, obj: Obj) -> Iterator[ObjectChange]:
    """Yield the known changes to one object."""
    meta, what = obj["metadata"], f"{obj['kind'].lower()} {name_of(obj)}"
    created = meta.get("creationTimestamp")
    if created:
        yield ObjectChange(created, what, "created")
    writes = [
        (row["time"], row.get("manager", "an unknown client"))
        for row in meta.get("managedFields") or ()
        if row.get("time") and not row.get("subresource") and row["time"] != created
    ]
    if writes:
        time, writer = max(writes)
        yield ObjectChange(time, what, f"changed by {writer}")
    for row in get(obj, "status", "conditions", default=()):
        if row.get("lastTransitionTime") and row["type"] in ("Ready", "Available", "Progressing"):
            reason = f" ({row['reason']})" if row.get("reason") else ""
            yield ObjectChange(
                row["lastTransitionTime"], what, f"{row['type']} is {row['status']}{reason}"
            )
    if obj["kind"] == "Deployment":
        for replica_set, edits in list_revision_edits(moment, obj):
            time = replica_set["metadata"]["creationTimestamp"]
            for one in edits:
                yield ObjectChange(time, what, describe_edit(one, has_object=False))
