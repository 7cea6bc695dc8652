"""Say where a refused value came from, and which fields the API server has dropped."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import islice
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, key_of
from kubelab.explain.index import index_of
from kubelab.explain.records.passages import (
    Passage,
    Refusal,
    apply_steps,
    locate_changes,
    read_latest_run,
    read_passage,
)
from kubelab.explain.records.writers import iter_causes
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import Event
from kubelab.sim.records.passages import (
    DECODER,
    DEFAULT,
    DROPPED,
    PASSAGES_KEY,
    REGISTRY,
    SCHEMA,
    Actor,
    FieldPath,
    Outcome,
    format_field,
    is_own_request,
)
from kubelab.sim.records.reasons import Hold, Subject

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
MAX_EARLIER_WRITES = 20
MAX_VALUE_LENGTH = 40


class ValueOrigin(NamedTuple):
    """A field that the sender did not write. `is_earlier` means that an earlier request set it."""

    actor: Actor
    path: FieldPath
    value: object
    is_earlier: bool = False


def find_refused_request(cluster: ClusterLike, hold: Hold) -> Passage | None:
    """Return the request whose refusal a controller has recorded, unless history has lost it."""
    trace = cluster.trace
    if hold.event <= trace.begins:
        return None
    causes = iter_causes(trace, trace[hold.event - 1])
    verdict = next((one for one in causes if "refused_in" in one.detail), None)
    return read_latest_run(cluster, verdict) if verdict else None


def explain_refusal(cluster: ClusterLike, passage: Passage | None) -> str:
    """Say in a clause what the server itself did to the field that it refuses, if anything."""
    if passage is None or cluster.history.hides_causes:
        return ""
    origin = find_origin(cluster, passage)
    return describe_origin(origin) if origin else describe_dropped_fields(passage)


def find_origin(cluster: ClusterLike, passage: Passage) -> ValueOrigin | None:
    """Return the value behind a refusal, if the server has set it now or in an earlier write."""
    refusal = passage.refusal
    if refusal is None or passage.submitted is None:
        return None
    fields, values = {cause.field for cause in refusal.causes}, list(_iter_set_values(passage))
    named = (one for one in values if format_field(one.path) in fields)
    compared = (one for one in values if not one.actor.is_routine and _is_compared(one, refusal))
    origin = next(named, None) or next(compared, None)
    if origin or not (passage.old and fields):
        return origin
    earlier = _iter_kept_values(cluster, passage)
    return next((one for one in earlier if format_field(one.path) in fields), None)


def _iter_set_values(passage: Passage) -> Iterator[ValueOrigin]:
    """Yield the fields that defaults and admission have set, and that kept their value."""
    if passage.submitted is None:
        return
    result = apply_steps(passage.submitted, passage.steps)
    for step, change in locate_changes(passage.steps):
        if change.action != DROPPED and step.actor not in (DECODER, REGISTRY):
            for path, value in _walk(change.path, change.new):
                if value != {} and get(result, *path) == value:
                    yield ValueOrigin(step.actor, path, value)


def _walk(path: FieldPath, value: object) -> Iterator[tuple[FieldPath, object]]:
    yield path, value
    if isinstance(value, (dict, list)):
        for key, item in value.items() if isinstance(value, dict) else enumerate(value):
            yield from _walk((*path, key), item)


def _is_compared(origin: ValueOrigin, refusal: Refusal) -> bool:
    """Check whether a refusal rests on a value without naming its field, as with a limit."""
    part, resource = _split_resource(origin.path)
    if refusal.quota:
        # In a quota, `cpu` is short for `requests.cpu`.
        names = {name for row in refusal.quota for name in (row[0], f"requests.{row[0]}")}
        return f"{part}.{resource}" in names
    if not (isinstance(origin.value, str) and origin.value):
        return False
    # The API's errors name only one field of a comparison, and quote the other one's value.
    field, quoted = format_field(origin.path), rf"(?<![\w./-]){re.escape(origin.value)}(?![\w/-])"
    return any(
        field.startswith(name.rpartition(".")[0]) and resource in text and re.search(quoted, text)
        for name, text in refusal.causes or [("", refusal.message)]
    )


def _split_resource(path: FieldPath) -> tuple[str, str]:
    """Return a pair such as `limits` and `cpu`, or two empty strings for any other field."""
    if path[-3:-1] in (("resources", "limits"), ("resources", "requests")):
        return str(path[-2]), str(path[-1])
    return "", ""


def _iter_kept_values(cluster: ClusterLike, passage: Passage) -> Iterator[ValueOrigin]:
    """Yield what the server set in earlier writes, and no request has changed since."""
    subject = Subject(passage.kind, f"{passage.namespace}/{passage.name}".lstrip("/"))
    edited = [change.path for change in passage.requested]
    for earlier in iter_writes(cluster, subject, passage.events[0] - 1):
        if earlier.outcome != Outcome.STORED:
            continue
        for one in _iter_set_values(earlier):
            if get(passage.submitted, *one.path) == one.value and not _overlaps(one.path, edited):
                yield one._replace(is_earlier=True)
        if earlier.old is None:
            # Any write before the creation was to another object of the same name.
            return
        edited += [change.path for change in earlier.requested]


def is_default(cluster: ClusterLike, obj: Obj, path: FieldPath) -> bool:
    """Check that the server has filled in a field's value, and that the user never wrote it."""
    # A later apply may have spelled out the same value, which then changed only this annotation.
    with suppress(TypeError, ValueError):
        if get(json.loads(get(obj, "metadata", "annotations", LAST_APPLIED)), *path) is not None:
            return False
    value = get(obj, *path)
    for write in iter_writes(cluster, Subject(obj["kind"], key_of(obj)), len(cluster.trace)):
        if write.outcome != Outcome.STORED:
            continue
        for one in _iter_set_values(write):
            if one.path == path:
                return one.actor.part == DEFAULT.part and one.value == value
        if write.old is None or _overlaps(path, [change.path for change in write.requested]):
            return False
    return False


def _overlaps(path: FieldPath, others: Sequence[FieldPath]) -> bool:
    return any(path[: len(other)] == other[: len(path)] for other in others)


def _name_written_object(event: Event) -> str:
    detail = event.detail
    if PASSAGES_KEY not in detail or event.verb != "request" or detail["method"] == "GET":
        return ""
    record = detail[PASSAGES_KEY][0]
    if record["is_dry_run"] or not is_own_request(event.actor, detail.get("user", "")):
        return ""
    key = f"{detail.get('namespace', '')}/{detail.get('name') or record.get('name')}"
    return f"{detail.get('kind')} {key.lstrip('/')}"


def find_last_write(cluster: ClusterLike, subject: Subject, until: int) -> int:
    """Return the event in which the user or a pod last asked to write an object, or 0."""
    index = index_of(cluster, "written objects", _name_written_object)
    return index.find_last(" ".join(subject), until)


def iter_writes(cluster: ClusterLike, subject: Subject, until: int) -> Iterator[Passage]:
    """Yield the latest attempts of the user and of pods to write an object, newest first."""
    index = index_of(cluster, "written objects", _name_written_object)
    for request in islice(index.iter_backward(" ".join(subject), until), MAX_EARLIER_WRITES):
        if passage := read_passage(cluster, request, until):
            yield passage


def describe_origin(origin: ValueOrigin) -> str:
    """Return a clause such as `the cpu limit of 500m comes from LimitRange small`."""
    actor, value = origin.actor, origin.value
    # The error has the whole path.
    what = next(key for key in reversed(origin.path) if isinstance(key, str))
    part, resource = _split_resource(origin.path)
    if part:
        what = f"the {resource} {part[:-1]} of {value}"
    elif type(value) in (str, int) and 0 < len(str(value)) <= MAX_VALUE_LENGTH:
        what = f"the {what} “{value}”"
    else:
        what = f"the field {what}"
    if actor.part == DEFAULT.part:
        source = f"a default in CRD {actor.name}" if actor.kind else "a server default"
    else:
        source = f"{actor.kind} {actor.name}" if actor.kind else f"the API server ({actor.part})"
    if origin.is_earlier:
        return f"{what} was added earlier by {source}"
    return f"{what} comes from {source}"


def describe_dropped_fields(passage: Passage | None) -> str:
    """Say in a clause which unknown fields the server has dropped from a request, if any."""
    if passage is None:
        return ""
    for step in passage.steps:
        if step.actor.part == SCHEMA.part:
            fields = join_names([format_field(change.path) for change in step.changes])
            owner = f"CRD {step.actor.name}" if step.actor.kind else f"the kind {passage.kind}"
            return f"the API server dropped {fields}, which {owner} does not define"
    return ""
