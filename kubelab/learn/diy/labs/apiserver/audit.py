"""What an API server must do for each request, judged by its effect on the store.

The audit does not care which calls a student's method made. It compares the record that each write
replaced with the record that it left behind, and the response with both.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import NamedTuple

from kubelab.api.differences import FieldDifference, iter_differences
from kubelab.api.objects import Obj, merge_fields, name_of
from kubelab.control_plane.apiserver.handlers.pending import ConditionalWrite
from kubelab.control_plane.apiserver.storage.etcd_keys import with_revision, without_revision
from kubelab.control_plane.apiserver.storage.watch_cache import WatchCacheEvent, Watcher
from kubelab.control_plane.etcd.records import RangeRequest
from kubelab.learn.diy.labs.apiserver import hints

# The topics of the audit, in the order in which the lab teaches them.
BASICS, CONCURRENCY, DELETION, WATCH = "basics", "concurrency", "deletion", "watch"
EVENT_HINTS = {
    "ADDED": hints.ADDED,
    "MODIFIED": hints.MODIFIED,
    "DELETED": hints.DELETED,
    None: hints.NO_EVENT,
}
# The fields that a deletion may change when it marks an object.
MARKS = ("deletionTimestamp", "deletionGracePeriodSeconds", "generation")


class Record(NamedTuple):
    key: str
    value: Obj
    revision: int


class StoreCall(NamedTuple):
    """A call to the store. Once it is answered, `records` holds what it read or replaced."""

    method: str
    key: str
    value: Obj | None = None
    expected: int | None = None
    records: tuple[Record, ...] = ()
    # The revision that the call created, or None if it wrote nothing.
    revision: int | None = None


class Finding(NamedTuple):
    topic: str
    sentence: str
    subject: str
    believed: str
    actual: str
    hint: str


@dataclass
class Operation:
    """One request that a student's method is handling.

    Attributes:
        model: The object to write or, for a deletion, the object that was admitted.
        write: What the built-in server would have written.
        read: What the built-in server would have read.
        is_stale: Whether the client is known to have sent an old resourceVersion.
        calls: The calls to the store that have been answered.
        next_call: The call that is waiting for etcd.
        store_revision: The store's revision in its latest answer.
    """

    method: str
    key: str
    model: Obj | None = None
    write: ConditionalWrite | None = None
    read: RangeRequest | None = None
    is_stale: bool = False
    grace_seconds: int = 0
    deadline: str = ""
    lease: int = 0
    calls: list[StoreCall] = field(default_factory=list)
    next_call: StoreCall | None = None
    store_revision: int = 0

    def find_last_record(self) -> Record | None:
        """Return the key's record as the latest call found it, unless that call replaced it."""
        last = self.calls[-1] if self.calls else None
        return last.records[0] if last and last.records and last.revision is None else None


def describe_record(record: Record | None) -> str:
    return "does not exist" if record is None else f"version {record.revision}"


def describe_objects(objects: list[Obj]) -> str:
    names = [f"{name_of(obj)} at version {obj['metadata']['resourceVersion']}" for obj in objects]
    return ", ".join(names[:4]) + (" and more" if names[4:] else "") or "nothing"


def find_difference(believed: object, actual: object) -> tuple[str, str, str]:
    """Return the path of the first field in which two unequal objects differ, and its values."""
    # A field that is null in only one of the objects is no difference of its own.
    one = next(iter_differences(actual, believed), FieldDifference((), actual, believed))
    first, second = ("missing" if item is None else f"{item!r:.60}" for item in (one.new, one.old))
    return one.path or "the object", first, second


def compare_objects(key: str, returned: list[Obj], stored: list[Obj]) -> tuple[str, str, str]:
    """Return a subject on which a response and the store disagree, and what each of them says."""
    if list(map(name_of, returned)) != list(map(name_of, stored)):
        return key, describe_objects(returned), describe_objects(stored)
    return find_difference(*next(p for p in zip(returned, stored, strict=True) if p[0] != p[1]))


def is_finished(obj: Obj) -> bool:
    metadata = obj["metadata"]
    waiting = metadata.get("finalizers") or metadata.get("deletionGracePeriodSeconds")
    return "deletionTimestamp" in metadata and not waiting


def describe_waits(obj: Obj, grace_seconds: int) -> str:
    """Name what an object's removal must wait for, or return an empty string."""
    waits = [f"the finalizer {name}" for name in obj["metadata"].get("finalizers") or ()]
    return " and ".join(
        [*waits, f"a grace period of {grace_seconds} s"] if grace_seconds else waits
    )


def check_operation(operation: Operation, code: int, objects: list[Obj]) -> Finding | None:
    """Return what is wrong with the outcome of a request, if anything."""
    request, key = f"The request to {operation.method} {operation.key}", operation.key
    if not operation.calls:
        text = (
            f"{request} got {code} without a call to the store, which is the only source of truth."
        )
        return Finding(
            BASICS,
            text,
            "calls to the store",
            "none are needed",
            "it may have changed",
            hint=hints.STORE,
        )
    writes = [call for call in operation.calls if call.revision is not None]
    if operation.method in ("get", "list"):
        stored = [
            with_revision(record.value, record.revision) for record in operation.calls[-1].records
        ]
        if writes:
            text = f"{request} wrote to the store, although it should only read."
            return Finding(BASICS, text, key, "unchanged", "written", hint=hints.READ)
        if objects == stored:
            return None
        text = f"{request} did not return exactly what is stored, with its revision as the version."
        return Finding(BASICS, text, *compare_objects(key, objects, stored), hint=hints.READ)
    if not writes:
        return _check_refusal(operation, code, request) or _check_version(
            operation, objects, request
        )
    first, last = writes[0], writes[-1]
    before = first.records[0] if first.records else None
    check = {"create": _check_create, "update": _check_update, "delete": _check_delete}
    if finding := check[operation.method](operation, before, last.value, request):
        return finding
    if code >= 400:
        return Finding(
            BASICS,
            f"{request} got {code}, but it took effect.",
            key,
            "unchanged",
            "written",
            hint=hints.STATUS,
        )
    if last.value is not None and objects != [
        written := with_revision(last.value, last.revision or 0)
    ]:
        text = f"{request} did not return the object that it stored, with its new version."
        return Finding(BASICS, text, *compare_objects(key, objects, [written]), hint=hints.RESPONSE)
    return _check_version(operation, objects, request)


def _check_version(operation: Operation, objects: list[Obj], request: str) -> Finding | None:
    """Check that a response has a revision that the store reported, even if nothing was stored."""
    revisions = [record.revision for call in operation.calls for record in call.records]
    revisions += [call.revision for call in operation.calls if call.revision]
    if not objects or int(version := objects[0]["metadata"]["resourceVersion"]) in revisions:
        return None
    text = f"{request} returned a version that the object has never had."
    return Finding(BASICS, text, "resourceVersion", version, str(max(revisions)), hints.RESPONSE)


def _check_refusal(operation: Operation, code: int, request: str) -> Finding | None:
    """Check a request that wrote nothing."""
    record, model, topic = operation.find_last_record(), operation.model, BASICS
    assert model is not None
    if operation.method == "create":
        # A Service can also collide on its IP address.
        may_collide = operation.write is not None and bool(operation.write.extra)
        is_right = code == 409 and (record is not None or may_collide)
    elif operation.method == "update":
        is_current = record and str(record.revision) == model["metadata"]["resourceVersion"]
        is_right = not is_current and (code == 409 or (code == 404 and record is None))
        topic = BASICS if is_current else CONCURRENCY
    elif record is None:
        is_right = code == 404
    else:
        # An object that is already marked needs no write, unless its grace period gets shorter.
        metadata, topic = record.value["metadata"], DELETION
        grace = metadata.get("deletionGracePeriodSeconds", 0)
        is_right = (
            code == 200 and "deletionTimestamp" in metadata and grace <= operation.grace_seconds
        )
    if is_right:
        return None
    text = f"{request} got {code} and changed nothing."
    hint = {"create": hints.CREATE, "update": hints.UPDATE}.get(
        operation.method, hints.MARK if record else hints.NOT_FOUND
    )
    has_conflict = record is not None and operation.calls[-1].method in ("put", "delete")
    if operation.method == "delete" and record and (code == 409 or has_conflict):
        text += " The client named no version, so the server must try again after a conflict."
        hint = hints.RETRY
    return Finding(
        topic, text, operation.key, f"the answer is {code}", describe_record(record), hint=hint
    )


def _check_create(
    operation: Operation, before: Record | None, after: Obj | None, request: str
) -> Finding | None:
    if before is not None:
        # If the method looked first, the object appeared between its read and its write.
        has_raced = operation.calls[0].method == "get" and not operation.calls[0].records
        text = f"{request} overwrote an existing object, instead of getting 409."
        topic = CONCURRENCY if has_raced else BASICS
        return Finding(
            topic, text, operation.key, "does not exist", describe_record(before), hint=hints.CREATE
        )
    return _check_stored(operation, after, request)


def _check_stored(operation: Operation, after: Obj | None, request: str) -> Finding | None:
    assert operation.model is not None
    expected = without_revision(operation.model)
    if after == expected:
        return None
    text = f"{request} did not store the client's object."
    return Finding(BASICS, text, *find_difference(after, expected), hint=hints.WRITE)


def _check_update(
    operation: Operation, before: Record | None, after: Obj | None, request: str
) -> Finding | None:
    model, key = operation.model, operation.key
    assert model is not None
    based_on = f"version {model['metadata']['resourceVersion']}"
    if describe_record(before) != based_on:
        effect = "overwrote a newer change" if before else "brought a deleted object back"
        text = f"{request} was based on {based_on}, and {effect} instead of getting 409."
        return Finding(CONCURRENCY, text, key, based_on, describe_record(before), hint=hints.UPDATE)
    if is_finished(model):
        text = (
            f"{request} removed the last thing that its deletion waited for, but it still exists."
        )
        return (
            None
            if after is None
            else Finding(DELETION, text, key, "must stay", "must be removed", hint=hints.REMOVE)
        )
    if after is None and "deletionTimestamp" in model["metadata"]:
        waits = describe_waits(model, model["metadata"].get("deletionGracePeriodSeconds", 0))
        text = f"{request} removed the object, although it must wait for {waits}."
        return Finding(DELETION, text, key, "can be removed", f"waits for {waits}", hint=hints.WAIT)
    return _check_stored(operation, after, request)


def _check_delete(
    operation: Operation, before: Record | None, after: Obj | None, request: str
) -> Finding | None:
    key = operation.key
    if before is None:
        text = f"{request} brought a deleted object back."
        return Finding(DELETION, text, key, "exists", "does not exist", hint=hints.CONDITION)
    metadata = before.value["metadata"]
    grace = min(operation.grace_seconds, metadata.get("deletionGracePeriodSeconds", 2**63))
    waits = describe_waits(before.value, grace)
    has_raced = operation.calls[0].records != (before,)
    if after is None:
        text = f"{request} removed the object, although it must wait for {waits}."
        return (
            Finding(
                DELETION,
                text,
                key,
                "can be removed",
                f"waits for {waits}",
                hint=hints.CONDITION if has_raced else hints.WAIT,
            )
            if waits
            else None
        )
    if _strip_marks(after) != _strip_marks(before.value):
        text = f"{request} overwrote a change that was made after the object was read."
        return Finding(
            DELETION,
            text,
            key,
            "unchanged since the read",
            describe_record(before),
            hint=hints.CONDITION,
        )
    if not waits:
        text = f"{request} left the object in place, although it has nothing to wait for."
        topic = DELETION if "deletionTimestamp" in metadata else BASICS
        return Finding(topic, text, key, "must stay", "must be removed", hint=hints.REMOVE)
    deadline = min(operation.deadline, metadata.get("deletionTimestamp", operation.deadline))
    for name, expected in zip(MARKS, (deadline, grace), strict=False):
        if after["metadata"].get(name) != expected:
            text = f"{request} set the wrong {name}."
            if name in metadata:
                text += " Deleting again can only shorten the wait."
            return Finding(
                DELETION,
                text,
                name,
                repr(after["metadata"].get(name)),
                repr(expected),
                hint=hints.MARK,
            )
    return None


def _strip_marks(obj: Obj) -> Obj:
    return Obj(obj, metadata=merge_fields(obj["metadata"], **dict.fromkeys(MARKS)))


def check_event(change: WatchCacheEvent, watcher: Watcher, type_: str | None) -> Finding | None:
    """Return what is wrong with the event that a watcher gets for a change, if anything."""
    event = watcher.build_event(change)
    expected = event[0] if event else None
    if type_ == expected:
        return None
    states = [
        "did not exist" if obj is None else "matched" if watcher.matches(obj) else "did not match"
        for obj in (change.old, change.new)
    ]
    subject = f"{watcher.kind.kind} {name_of(change.new or change.old)}"
    text = (
        f"A watcher got {type_ or 'no event'} for {subject}, which {states[0]} before the change "
        f"and {states[1]} after it."
    )
    return Finding(
        WATCH, text, f"event for {subject}", str(type_), str(expected), hint=EVENT_HINTS[expected]
    )
