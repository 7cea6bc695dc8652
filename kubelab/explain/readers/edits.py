"""The record of what the user's commands have changed, and of where each new value came from.

The values are those of the stored versions. The API server's record of the request tells what the
user sent from what the server filled in. A value that replaces one which an import has hidden may
be the same value, so it is no edit.
"""

from __future__ import annotations

import json
from bisect import bisect_right
from collections.abc import Iterable, Iterator
from contextlib import suppress
from enum import Enum, auto
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.etcd_events import changes_keys
from kubelab.api.helpers.links.record import FieldPath
from kubelab.api.helpers.marks import may_be_equal, replace_marks
from kubelab.api.helpers.revisions import get_revision
from kubelab.api.objects import (
    Obj,
    controller_of,
    get,
    key_of,
    namespace_of,
    uid_of,
    walk_leaves,
    without,
)
from kubelab.explain.readers.edited_fields import (
    EditedField,
    Item,
    Steps,
    list_edited_fields,
    read_field,
)
from kubelab.explain.readers.milestones import read_object
from kubelab.explain.records.actions import get_action_log
from kubelab.explain.records.origins import LAST_APPLIED
from kubelab.explain.records.passages import Passage, apply_steps, read_passage
from kubelab.explain.records.secrets import is_password_name, mask_passwords
from kubelab.explain.records.versions import list_written_keys
from kubelab.explain.records.writers import get_request
from kubelab.node.runtime.secret_values import iter_secret_values
from kubelab.sim.kernel import Event
from kubelab.sim.records.passages import HIDDEN, Stage
from kubelab.sim.records.reasons import Subject

RESTARTED_AT = "kubectl.kubernetes.io/restartedAt"
TEMPLATE_HASH = ("metadata", "labels", "pod-template-hash")
# The fields into which a user may copy the value of a Secret.
FREE_TEXTS = frozenset(("env", "args", "command", "data", "annotations", "httpGet"))
# Only the user's latest writes are read.
MAX_WRITES = 200


class Origin(Enum):
    """Where the new value of a field came from."""

    # A command such as `patch`, `edit`, `set` or `delete`.
    COMMAND = auto()
    MANIFEST = auto()
    # An apply has removed it, because the previous manifest had it and the new one does not.
    DROPPED = auto()
    # The request lacked the field, so the API server filled in its default.
    DEFAULT = auto()
    # `rollout undo` has copied it from a revision.
    UNDO = auto()
    # Admission or the registry has replaced what the user sent.
    SERVER = auto()
    # The change is known only from a Deployment's revisions, which do not say who made it.
    REVISION = auto()


class Edit(NamedTuple):
    """A change to one field, or the creation or deletion of an object, whose `path` is empty.

    Attributes:
        steps: The way to the field in any version, for `read_field` and `write_field`.
        path: The way to it in `after`. A removed item has its position in `before`.
        old: The stored value, or None. Show only `shown`, which has both values without passwords
            and without the marks of an import.
        before: The whole object before the write, or None if it is new. `after` is its opposite.
        event: The event in which etcd stored the write, or 0 if that is not known.
        request: The event in which the user's client sent the request.
        is_applied: Whether that request applied a manifest.
        revision: The revision that `rollout undo` chose, or the one that has the new value.
    """

    subject: Subject
    steps: Steps
    path: FieldPath
    old: object
    new: object
    shown: tuple[object, object]
    origin: Origin
    before: Obj | None
    after: Obj | None
    event: int = 0
    request: int = 0
    is_applied: bool = False
    revision: int = 0

    @property
    def field(self) -> tuple[Subject, Steps]:
        """What all edits of the same field have in common. It is not hashable."""
        return self.subject, self.steps

    @property
    def is_secret(self) -> bool:
        return self.shown != (self.old, self.new)

    @property
    def is_in_template(self) -> bool:
        return self.path[:2] == ("spec", "template")

    @property
    def is_restart(self) -> bool:
        """Whether it only has pods replaced, without changing what they should be."""
        is_owned = self.subject.kind == "Pod" and bool(self.before and controller_of(self.before))
        return self.path[-1:] == (RESTARTED_AT,) or (is_owned and self.after is None)


def list_edits(cluster: ClusterLike, after: int = 0, until: int | None = None) -> list[Edit]:
    """List what the user has changed between two events, oldest first.

    A set-up's changes are never listed. A task has none at all, because an old value could be what
    the learner has to find.
    """
    history, trace = cluster.history, cluster.trace
    if history.hides_causes or "apiserver-1" not in cluster.world.components:
        return []
    after = max(after, history.setup_end, history.hidden_until, history.created_at, trace.begins)
    effects = get_action_log(cluster).effects
    first, end = (bisect_right(effects, at) for at in (after, until or len(trace)))
    events = (trace[one - 1] for one in effects[first:end][-MAX_WRITES:])
    # Each member of etcd applies the same write.
    writes: dict[object, Event] = {}
    for event in events:
        if changes_keys(event.detail) and event.detail.get("request_event", 0) > trace.begins:
            writes.setdefault((event.detail["request_event"], event.detail["revision"]), event)
    return [edit for write in writes.values() for edit in _read_write(cluster, write)]


def merge_edits(edits: Iterable[Edit]) -> list[Edit]:
    """Return one edit for each field that ends up changed, with the removals first.

    Restarts are left out, and so are the fields of an object that is new or gone.
    """
    merged: dict[str, Edit] = {}
    for one in (one for one in edits if not one.is_restart):
        whole = repr((one.subject, ()))
        if one.path and whole in merged:
            continue
        if not one.path:
            merged = {k: it for k, it in merged.items() if it.subject != one.subject or not it.path}
        first = merged.get(repr(one.field), one)
        merged[repr(one.field)] = one if first is one else _join(first, one)
    changed = [one for one in merged.values() if not may_be_equal(one.old, one.new)]
    return sorted(changed, key=lambda one: (not _is_removal(one), one.old is None))


def _join(first: Edit, last: Edit) -> Edit:
    """Make one edit of two. No single command has gone from the first value to the last."""
    return last._replace(
        old=first.old,
        before=first.before,
        shown=(first.shown[0], last.shown[1]),
        origin=last.origin if last.origin in (Origin.DEFAULT, Origin.SERVER) else Origin.COMMAND,
        is_applied=False,
    )


def _is_removal(edit: Edit) -> bool:
    return edit.new is None or edit.origin is Origin.DEFAULT


def find_last_edit(cluster: ClusterLike, obj: Obj, path: FieldPath) -> Edit | None:
    """Return the user's edit that gave a field its present value, or that removed it."""
    subject = Subject(obj["kind"], key_of(obj))
    for one in reversed(list_edits(cluster)):
        if one.subject == subject and one.path == path:
            is_same = one.after is not None and uid_of(one.after) == uid_of(obj)
            return one if is_same and read_field(obj, one.steps) == one.new else None
    return None


def list_revision_edits(moment: SnapshotLike, deployment: Obj) -> Iterator[tuple[Obj, list[Edit]]]:
    """Yield a Deployment's later ReplicaSets, each with how it differs from the one before.

    A cluster that was reopened or imported has no other record of changes.
    """
    subject, sets = Subject("Deployment", key_of(deployment)), _list_revisions(moment, deployment)
    versions = [Obj(deployment, spec=Obj(template=_get_template(one))) for one in sets]
    for old, new, replica_set in zip(versions, versions[1:], sets[1:], strict=False):
        base = Edit(subject, (), (), old, new, (None, None), Origin.REVISION, old, new)
        base = base._replace(revision=get_revision(replica_set))
        yield replica_set, [_fill(moment, base, one) for one in _list_known_changes(old, new)]


def _list_revisions(moment: SnapshotLike, workload: Obj) -> list[Obj]:
    kind = "ReplicaSet" if workload["kind"] == "Deployment" else "ControllerRevision"
    objects = moment.list(kind, namespace_of(workload))
    owned = [one for one in objects if get(controller_of(one), "uid") == uid_of(workload)]
    return sorted(owned, key=get_revision)


def _get_template(revision: Obj) -> Obj:
    template = get(revision.get("data") or revision, "spec", "template") or Obj()
    return Obj(without(without(template, TEMPLATE_HASH), ("$patch",)))


class _Cache:
    """The edits of the latest writes, because every frame of a view asks for them."""

    def __init__(self) -> None:
        self.rows: dict[int, tuple[Event, list[Edit]]] = {}


def _read_write(cluster: ClusterLike, write: Event) -> list[Edit]:
    rows = cluster.caches.of(_Cache).rows
    # After a rewind, the same ID belongs to another event.
    if write.id not in rows or rows[write.id][0] != write:
        try:
            rows[write.id] = write, list(_iter_edits(cluster, write))
        except ValueError:
            # The history no longer has that revision.
            return []
        if len(rows) > 2 * MAX_WRITES:
            del rows[next(iter(rows))]
    return rows[write.id][1]


def _iter_edits(cluster: ClusterLike, write: Event) -> Iterator[Edit]:
    revision, request = int(write.detail["revision"]), get_request(cluster.trace, write)
    if request is None or (request.cause or 0) <= cluster.trace.begins:
        return
    sender, moment = cluster.trace[(request.cause or 0) - 1], cluster.at(revision=revision)
    for key in list_written_keys(write):
        old, new = (read_object(cluster, at, key) for at in (revision - 1, revision))
        obj = new or old
        if obj is None or request.detail.get("kind") != obj["kind"] or _is_deleted(old):
            continue
        new = None if _is_deleted(new) else new
        is_applied = "applier" in sender.detail
        origin = Origin.MANIFEST if is_applied else Origin.COMMAND
        subject, shown = Subject(obj["kind"], key_of(obj)), (old and HIDDEN, new and HIDDEN)
        base = Edit(subject, (), (), old, new, shown, origin, old, new, write.id, sender.id)
        if old is None or new is None:
            yield base
            continue
        base = base._replace(is_applied=is_applied)
        # The other rollout commands send strategic merge patches.
        if request.detail.get("json_patch_by") == "kubectl-rollout":
            earlier = _list_revisions(cluster.at(revision=revision - 1), old)
            chosen = (one for one in earlier if _get_template(one) == get(new, "spec", "template"))
            base = base._replace(
                origin=Origin.UNDO, revision=max(map(get_revision, chosen), default=0)
            )
        passage = read_passage(cluster, request.id)
        for field in _list_known_changes(old, new):
            if found := _find_origin(base, field, passage):
                yield _fill(moment, base, field)._replace(origin=found)


def _list_known_changes(old: Obj, new: Obj) -> list[EditedField]:
    return [one for one in list_edited_fields(old, new) if not may_be_equal(one.old, one.new)]


def _is_deleted(obj: Obj | None) -> bool:
    return bool(get(obj, "metadata", "deletionTimestamp"))


def _find_origin(base: Edit, field: EditedField, passage: Passage | None) -> Origin | None:
    """Return where a value came from, or None if the server changed it along with another one."""
    is_item_gone = field.new is None and isinstance(field.steps[-1], Item)
    # The record of a Secret's request has no values to compare.
    if passage and passage.submitted and not is_item_gone and base.subject.kind != "Secret":
        defaults = [one for one in passage.steps if one.stage == Stage.DEFAULTS]
        sent, filled, final = (
            get(apply_steps(passage.submitted, steps), *field.path)
            for steps in ((), defaults, passage.steps)
        )
        if sent == field.old and final != sent:
            return None
        if final != filled:
            return Origin.SERVER
        if sent is None and filled is not None:
            return Origin.DEFAULT
    if field.new is None and base.is_applied and _was_applied(base.before, field.steps):
        return Origin.DROPPED
    return base.origin


def _was_applied(obj: Obj | None, steps: Steps) -> bool:
    # A user can write anything into the annotation.
    with suppress(TypeError, ValueError):
        manifest = json.loads(get(obj, "metadata", "annotations", LAST_APPLIED))
        plain = ("stringData", *steps[1:]) if steps[0] == "data" else steps
        return any(read_field(manifest, one) is not None for one in (steps, plain))
    return False


def _fill(moment: SnapshotLike, base: Edit, field: EditedField) -> Edit:
    """Make the edit of one field from that of its whole object."""
    values = field.old, field.new
    if _is_password(base, field):
        old, new = (one if one is None else HIDDEN for one in values)
        shown: tuple[object, object] = old, new
    elif FREE_TEXTS.isdisjoint((*field.path, *_list_inner_steps(values))):
        # A Secret's value can also be an ordinary word, such as the name of an image.
        is_block = any(isinstance(one, (dict, list)) for one in values)
        shown = (mask_passwords(field.old), mask_passwords(field.new)) if is_block else values
    else:
        stored = moment.list("Secret", base.subject.key.partition("/")[0])
        secrets = tuple(value for one in stored for value in iter_secret_values(one))
        shown = mask_passwords(field.old, secrets), mask_passwords(field.new, secrets)
    # Like a password, a value with a mark is then neither quoted nor restored.
    shown = replace_marks(shown[0], HIDDEN), replace_marks(shown[1], HIDDEN)
    return base._replace(
        steps=field.steps, path=field.path, old=field.old, new=field.new, shown=shown
    )


def _list_inner_steps(values: Iterable[object]) -> list[object]:
    blocks = (one for one in values if isinstance(one, (dict, list)))
    return [step for block in blocks for path, _ in walk_leaves(block) for step in path]


def _is_password(base: Edit, field: EditedField) -> bool:
    *parents, last = field.path
    if base.subject.kind == "Secret":
        return field.path[:2] != ("metadata", "labels") and last != "immutable"
    if last == "value":
        names = (read_field(one, (*field.steps[:-1], "name")) for one in (base.before, base.after))
        return any(map(is_password_name, names))
    is_text = any(isinstance(one, str) for one in (field.old, field.new))
    is_free = parents[-1:] in (["data"], ["binaryData"], ["annotations"]) or last == "password"
    return is_text and is_free and is_password_name(last)
