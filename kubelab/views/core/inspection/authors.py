"""Find who wrote each value of a key, by walking back through its versions.

`lineage.py` finds the write that last changed a value, and `credits.py` who set it within that
write. If a controller has copied the value from a template, the search goes on in the owner.
"""

from __future__ import annotations

from itertools import pairwise
from typing import cast

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get
from kubelab.explain.past import read_key_at
from kubelab.explain.readers.milestones import is_well_formed
from kubelab.explain.readers.stored_fields import BOOKKEEPING, decode_value, diff_fields
from kubelab.explain.records.versions import Record, list_versions
from kubelab.explain.records.writers import get_decision
from kubelab.sim.records.passages import FieldPath
from kubelab.sim.records.reason_names import DecisionReason
from kubelab.sim.records.reasons import Subject
from kubelab.views.core.inspection.credits import (
    THE_SERVER,
    UNKNOWN,
    Act,
    Credit,
    Group,
    Write,
    find_write,
)
from kubelab.views.core.inspection.etcd_journal import get_journal, get_key_of
from kubelab.views.core.inspection.lineage import Lineage, get_schema
from kubelab.views.core.inspection.templates import (
    COPYING_KINDS,
    POD_TEMPLATE,
    RESOURCE_TEMPLATE,
    find_copies,
)

# The fields of a workload in which its controller reports on an earlier change.
REPORTS = ("status", "metadata.annotations.deployment.kubernetes.io/")
RESOURCE_VERSION = ("metadata", "resourceVersion")


def read_value(record: Record) -> object:
    """Return a stored object without its managedFields, or any other value as text."""
    value = decode_value(record)
    if isinstance(value, dict) and isinstance(value.get("metadata"), dict):
        return drop_managed_fields(value)
    raw = record.value
    return raw.decode("utf-8", "replace") if isinstance(raw, bytes) else raw


def read_object(record: Record | None) -> Obj | None:
    """Return a stored object, or None if the key is absent or holds something else."""
    value = cast(Obj, read_value(record)) if record else None
    return value if isinstance(value, dict) and is_well_formed(value) else None


def drop_managed_fields(obj: dict[str, object]) -> dict[str, object]:
    metadata = dict(cast(Obj, obj["metadata"]))
    metadata.pop("managedFields", None)
    return {**obj, "metadata": metadata}


class Authors:
    """The authors of the values in one version of a key, as far as known after the event `until`.

    `served` is the object as the API server returns it. If it is given, paths refer to it.
    """

    def __init__(
        self, cluster: ClusterLike, record: Record, until: int, served: object = None
    ) -> None:
        self._cluster, self._until = cluster, until
        self._key = record.key.decode("utf-8", "replace")
        self._records = list_versions(cluster, self._key, record)
        self._values = [read_value(one) for one in self._records]
        versions = self._values if served is None else [*self._values, served]
        self._lineage = Lineage(versions, get_schema(versions[-1]))
        self._writes: dict[int, Write | None] = {}
        self._template: _Template | None = None

    def find(self, path: FieldPath) -> Credit:
        """Return the author of the value at a path."""
        version, place, _ = self._lineage.find(path)
        if version == len(self._records):
            return self._credit_served(place)
        write = self._get_write(version)
        if write is None:
            return UNKNOWN
        credit = write.credit(place)
        is_controllers = credit.group in (Group.CONTROLLERS, Group.PROGRAMS)
        if not (write.is_creation and is_controllers):
            return credit
        self._template = self._template or _Template(self._cluster, write)
        return self._template.pass_on(credit)

    def _credit_served(self, path: FieldPath) -> Credit:
        if path != RESOURCE_VERSION:
            return Credit(Act.SERVED, Group.SERVER, THE_SERVER)
        write = find_write(self._cluster, self._key, self._records[-1].mod_revision, self._until)
        if write is None:
            return UNKNOWN
        if self._cluster.history.followed:
            # The number is that of kubelab's copy, and not the real cluster's.
            return Credit(Act.SERVED, Group.SERVER, THE_SERVER)
        return Credit(Act.NUMBERED, Group.SERVER, THE_SERVER, True, write.id, self._key, path)

    def _get_write(self, version: int) -> Write | None:
        if version not in self._writes:
            record, value = self._records[version], self._values[version]
            is_creation = record.version == 1
            # The oldest known version of an older object may have inherited any of its values.
            is_known = is_creation or version > 0
            event = is_known and find_write(
                self._cluster, self._key, record.mod_revision, self._until
            )
            self._writes[version] = (
                Write(self._cluster, event, self._key, value, is_creation=is_creation)
                if event
                else None
            )
        return self._writes[version]


class _Template:
    """What a controller's write has copied from the object that the controller works for."""

    def __init__(self, cluster: ClusterLike, write: Write) -> None:
        self._owner, self._copies = _find_owner(write), dict[FieldPath, FieldPath]()
        self._authors: Authors | None = None
        if self._owner is None:
            return
        key, obj = get_key_of(*self._owner), cast(Obj, write.value)
        record = read_key_at(cluster, int(write.event.detail["revision"]), key)
        if record is None:
            return
        records = [record]
        if (self._owner.kind, obj["kind"]) == ("StatefulSet", "Pod"):
            # During a rollout, a StatefulSet re-creates some pods from an earlier template.
            records = _list_template_versions(cluster, key, record)
        best = -1
        for one in records:
            owner = read_object(one)
            copies = find_copies(owner, obj) if owner else {}
            if len(copies) >= best:
                best, record, self._copies = len(copies), one, copies
        self._authors = Authors(cluster, record, write.event.id)

    def pass_on(self, credit: Credit) -> Credit:
        """Give the credit for a copied value to the author of its original."""
        if self._owner is None:
            return credit
        if self._authors is None:
            # The owner was already gone, so the value may or may not have been in its template.
            return credit._replace(act=Act.STORED)
        if credit.path not in self._copies:
            return credit
        original = self._authors.find(self._copies[credit.path])
        return original._replace(owner=original.owner or self._owner)


def _find_owner(write: Write) -> Subject | None:
    """Return the object from whose template a new one was made, if its kind has templates."""
    obj = cast(Obj, write.value)
    if not (isinstance(obj, dict) and is_well_formed(obj)):
        return None
    namespace = obj["metadata"].get("namespace", "")
    candidates = [
        Subject(one.get("kind"), f"{namespace}/{one.get('name')}")
        for one in obj["metadata"].get("ownerReferences") or ()
        if one.get("controller")
    ]
    # A StatefulSet's claims outlive it, so they have no reference to it.
    if decision := get_decision(write.event):
        candidates.append(decision.subject)
        # A pod owns its ResourceClaim, but the template is an object of its own.
        if decision.reason == DecisionReason.CREATE_RESOURCE_CLAIM:
            template = f"{namespace}/{decision.values['template']}"
            candidates.append(Subject(RESOURCE_TEMPLATE, template))
    return next((one for one in candidates if (one.kind, obj["kind"]) in COPYING_KINDS), None)


def _list_template_versions(cluster: ClusterLike, key: str, record: Record) -> list[Record]:
    """List the last version of a workload with each of its templates, oldest first."""
    records: list[Record] = []
    previous = None
    for one in list_versions(cluster, key, record):
        template = get(read_value(one), *POD_TEMPLATE)
        if records and template == previous:
            records.pop()
        records.append(one)
        previous = template
    return records


def find_last_edit(cluster: ClusterLike, event: int, key: str) -> int:
    """Return the last write up to an event that was more than a controller's report, or 0."""
    record = read_key_at(cluster, cluster.at(event=event).revision, key)
    if record is None:
        return 0
    records = list_versions(cluster, key, record)
    edits = (new for new, old in pairwise(reversed(records)) if _is_edit(old, new))
    edit = next(edits, records[0] if records[0].version == 1 else None)
    entry = get_journal(cluster).by_revision.get(edit.mod_revision) if edit else None
    return entry.event if entry else 0


def _is_edit(old: Record, new: Record) -> bool:
    paths = (change.path for change in diff_fields(old, new))
    return any(not (path.startswith(REPORTS) or path.endswith(BOOKKEEPING)) for path in paths)
