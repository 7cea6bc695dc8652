"""Find the component's write that has undone one of the user's, and say what to change instead.

The endings and the views share this decision. It compares the versions of the written key, so it
also applies in the middle of a story.
"""

from __future__ import annotations

import re
from bisect import bisect_left
from collections.abc import Sequence
from enum import Enum, auto
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.objects import Obj, controller_of, get, name_of, namespace_of, uid_of
from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.health.inference import get_subject, is_active, is_deleted
from kubelab.explain.past import find_object, read_key_at
from kubelab.explain.readers.milestones import read_object
from kubelab.explain.readers.stored_fields import BOOKKEEPING, Change, diff_fields, flatten_value
from kubelab.explain.records.versions import Record, find_write_event, list_versions
from kubelab.explain.records.writers import get_author, get_decision, get_request
from kubelab.explain.sentences import shorten_note, to_upper
from kubelab.explain.wording.decisions import describe_actor, describe_decision
from kubelab.sim.interface.plurals import format_count, pluralize
from kubelab.sim.kernel import Event

# `kubectl replace` drops the revision, and the controller puts it back. The other annotation only
# repeats the manifest.
MINOR_FIELDS = (*BOOKKEEPING, "io/revision", "io/last-applied-configuration")
MAX_VALUE_LENGTH = 30
# Owners can refer to each other in a circle.
MAX_OWNERS = 5
SCALABLE = ("Deployment", "StatefulSet", "ReplicaSet", "ReplicationController")
# What the other owners of a pod want, and how to change that.
POD_ADVICE = {
    "DaemonSet": "still wants a pod on that node, so change its node selector or delete it instead",
    "Job": "wants a pod until it is complete, so suspend or delete it instead",
    "Node": "runs it from a manifest file, so remove that file instead",
}


class Reply(Enum):
    """What a component has done about the user's write."""

    # A deleted object is back under its name, or under another one.
    RECREATED = auto()
    REPLACED = auto()
    DELETED = auto()
    # The fields are as they were before the write, or have a third value.
    REVERTED = auto()
    OVERWRITTEN = auto()


class Undoing(NamedTuple):
    """A write of the user's, and the `answer` that has undone it.

    Attributes:
        obj: The object that the user wrote or deleted.
        result: The object that is stored in its place now, if any.
        lost: The update's changes that are no longer stored.
        value: What the first of those fields has now.
        is_partial: Whether some of the update's changes remain.
    """

    reply: Reply
    write: Event
    answer: Event
    obj: Obj
    result: Obj | None = None
    lost: Sequence[Change] = ()
    value: str = ""
    is_partial: bool = False


def find_undoing(cluster: ClusterLike, write: Event, key: str, until: int) -> Undoing | None:
    """Compare the user's last write to a key with what is stored after the event `until`."""
    revision, now = int(write.detail["revision"]), cluster.at(event=until).revision
    # After a restore, the revision belongs to another write.
    if revision >= now or find_write_event(cluster, key, revision) != write:
        return None
    before, written = (read_object(cluster, at, key) for at in (revision - 1, revision))
    if written is None or is_deleted(written):
        if marking := _find_marking(cluster, write, key):
            return find_undoing(cluster, marking, key, until)
        deleted = before or written
        return _find_return(cluster, write, key, deleted, now) if deleted else None
    current = read_object(cluster, now, key)
    if current is None:
        return _find_deletion(cluster, write, key, written, now)
    if before is None or is_deleted(current) or uid_of(current) != uid_of(written):
        return None
    return _find_overwrite(cluster, write, key, current, now)


def _find_marking(cluster: ClusterLike, write: Event, key: str) -> Event | None:
    """Return the earlier write of the same request. A forced deletion first marks its pod."""
    record = read_key_at(cluster, int(write.detail["revision"]) - 1, key)
    earlier = find_write_event(cluster, key, record.mod_revision) if record else None
    request = write.detail.get("request_event")
    return (
        earlier if earlier and request and earlier.detail.get("request_event") == request else None
    )


def _find_return(
    cluster: ClusterLike, write: Event, key: str, deleted: Obj, now: int
) -> Undoing | None:
    revision, record = int(write.detail["revision"]), read_key_at(cluster, now, key)
    reply = Reply.RECREATED
    if not (record and record.create_revision > revision):
        reply, record = Reply.REPLACED, _find_successor(cluster, write, key, deleted, now)
    if record is None:
        return None
    key = record.key.decode("utf-8", "replace")
    answer = find_write_event(cluster, key, record.create_revision)
    result = read_object(cluster, now, key)
    return Undoing(reply, write, answer, deleted, result) if answer and result else None


def _find_successor(
    cluster: ClusterLike, write: Event, key: str, deleted: Obj, now: int
) -> Record | None:
    """Return the first object that the same owner has got since, under another generated name."""
    prefix, owner = get(deleted, "metadata", "generateName"), controller_of(deleted)
    # An eviction is meant to be made up for, and a pod that has ended leaves no gap.
    is_missed = not _is_eviction(cluster, write) and (
        deleted["kind"] != "Pod" or is_active(deleted)
    )
    if not (prefix and owner and is_missed):
        return None
    records = cluster.at(revision=now).keys(f"{key.rpartition('/')[0]}/")
    later = (one for one in records if one.create_revision > int(write.detail["revision"]))
    for record in sorted(later, key=lambda one: one.create_revision):
        obj = read_object(cluster, now, record.key.decode("utf-8", "replace"))
        # A DaemonSet's pod has an affinity for its node, and one for another node is no substitute.
        is_elsewhere = owner.get("kind") == "DaemonSet" and (
            get(obj, "spec", "affinity") != get(deleted, "spec", "affinity")
        )
        if obj and controller_of(obj) == owner and not (is_deleted(obj) or is_elsewhere):
            successor: Record = record
            return successor
    return None


def _is_eviction(cluster: ClusterLike, write: Event) -> bool:
    request = get_request(cluster.trace, write)
    return request is not None and request.detail.get("subresource") == "eviction"


def _find_deletion(
    cluster: ClusterLike, write: Event, key: str, written: Obj, now: int
) -> Undoing | None:
    """Find the write that began the deletion, which a kubelet or a finalizer only completes."""

    def is_going(revision: int) -> bool:
        obj = read_object(cluster, revision, key)
        return obj is None or is_deleted(obj) or uid_of(obj) != uid_of(written)

    revision = bisect_left(range(now), True, int(write.detail["revision"]), key=is_going)
    answer = find_write_event(cluster, key, revision)
    return answer and Undoing(Reply.DELETED, write, answer, written)


def _find_overwrite(
    cluster: ClusterLike, write: Event, key: str, current: Obj, now: int
) -> Undoing | None:
    revision = int(write.detail["revision"])
    before, written, last = (read_key_at(cluster, at, key) for at in (revision - 1, revision, now))
    if last.mod_revision == revision:
        return None
    old, new, values = map(flatten_value, (before, written, last))
    edits = [one for one in diff_fields(before, written) if not one.path.endswith(MINOR_FIELDS)]
    lost = [one for one in edits if values.get(one.path) != new.get(one.path)]
    if not lost:
        return None
    path, versions = lost[0].path, list_versions(cluster, key, last, revision)
    first = next(one for one in versions if flatten_value(one).get(path) != new.get(path))
    answer = find_write_event(cluster, key, first.mod_revision)
    is_undone = all(values.get(one.path) == old.get(one.path) for one in lost)
    reply, is_partial = Reply.REVERTED if is_undone else Reply.OVERWRITTEN, len(lost) < len(edits)
    value = values.get(path, "")
    return answer and Undoing(reply, write, answer, current, current, lost, value, is_partial)


def describe_undoing(
    cluster: ClusterLike, undoing: Undoing, until: int, *, is_plural: bool
) -> Caption:
    """Say who has undone a write and why. `is_plural` says that it is one of like deletions."""
    decision, obj = get_decision(undoing.answer), undoing.obj
    who = to_upper(describe_actor(decision.actor if decision else get_author(undoing.answer)))
    name = _name(obj)
    written, answered = (one.detail["revision"] for one in (undoing.write, undoing.answer))
    reason = describe_decision(decision).reason if decision else ""
    reason = reason and f"{to_upper(reason)}."
    if undoing.reply is Reply.DELETED:
        story = f"You wrote it at revision {written}, and {answered} is its deletion."
        return Caption(f"{who} has deleted {name}", join_sentences(story, reason))
    # In a task, finding the object to change is the learner's job.
    is_advised = not (cluster.history.hides_causes or _is_eviction(cluster, undoing.write))
    moment = cluster.at(event=until)
    owner = _find_top_owner(moment, undoing.result or obj) if is_advised else None
    if undoing.lost:
        verb = "undone" if undoing.reply is Reply.REVERTED else "overwritten"
        part = "a part of your change" if undoing.is_partial else "your change"
        story = f"You wrote revision {written}, but {_describe_lost_field(undoing)}."
        # Another controller, such as an autoscaler, does not follow the owner.
        is_owned = owner and decision and decision.subject == get_subject(owner)
        advice = f"Change {_name(owner)} instead." if owner and is_owned else ""
        return Caption(f"{who} has {verb} {part} to {name}", join_sentences(story, reason, advice))
    advice = _advise(moment, owner, obj) if owner else reason
    if is_plural:
        nouns = "pods" if obj["kind"] == "Pod" else pluralize(obj["kind"])
        return Caption(f"{who} has replaced the {nouns} that you deleted", advice)
    if undoing.reply is Reply.REPLACED:
        return Caption(f"{who} has replaced {name}", advice)
    # The advice matters more than the revisions, and there is no room for both.
    story = (
        "" if owner else f"You deleted it at revision {written}, and {answered} is a new object."
    )
    return Caption(f"{who} has created {name} again", join_sentences(story, advice))


def _name(obj: Obj) -> str:
    return f"{obj['kind']} {name_of(obj)}"


def _find_top_owner(moment: SnapshotLike, obj: Obj) -> Obj | None:
    """Return the last of an object's controlling owners, below the CronJob that only starts it."""
    owner = None
    for _ in range(MAX_OWNERS):
        reference = controller_of(owner or obj)
        if not reference or reference.get("kind") == "CronJob":
            break
        found = find_object(moment, reference["kind"], f"{namespace_of(obj)}/{reference['name']}")
        if found is None or uid_of(found) != reference.get("uid"):
            break
        owner = found
    return owner


def _advise(moment: SnapshotLike, owner: Obj, deleted: Obj) -> str:
    """Say which object still wants a deleted one, and what to change instead."""
    kind, name = owner["kind"], _name(owner)
    if deleted["kind"] != "Pod" or kind not in (*SCALABLE, *POD_ADVICE):
        return f"{name} still needs it, so change or delete that instead."
    if kind in POD_ADVICE:
        return f"{name} {POD_ADVICE[kind]}."
    wants = f"{name} still wants {format_count(get(owner, 'spec', 'replicas', default=1), 'pod')}"
    for autoscaler in moment.list("HorizontalPodAutoscaler", namespace_of(owner)):
        target = get(autoscaler, "spec", "scaleTargetRef")
        if (get(target, "kind"), get(target, "name")) == (kind, name_of(owner)):
            # Scaling it by hand would be undone as well.
            return f"{wants}, so change its autoscaler {name_of(autoscaler)} instead."
    return f"{wants}, so scale or delete it instead."


def _describe_lost_field(undoing: Undoing) -> str:
    (path, old, _), value = undoing.lost[0], undoing.value
    if position := re.search(r"\[\d+\]", path):
        # A position says little, and can belong to another item by now.
        state = "is as it was before" if undoing.reply is Reply.REVERTED else "has been replaced"
        return f"the list {shorten_note(path[: position.start()], 60)} {state}"
    result = f"is {'back at ' * (value == old)}{value}" if value else "is gone again"
    if len(value) > MAX_VALUE_LENGTH or undoing.obj["kind"] == "Secret":
        result = "has its old value again" if value == old else "has another value"
    return f"{shorten_note(path, 60)} {result}"
