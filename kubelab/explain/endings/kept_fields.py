"""Find the fields that an apply has left alone: a user has set them, and the manifest lacks them.

Everything is read from the stored object, whose `managedFields` list what each client has set. The
manifest is in the last-applied annotation or, after a server-side apply, in the applier's entry.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from contextlib import suppress
from itertools import islice
from typing import NamedTuple

from kubelab.api.client.user import CLIENT_SIDE_APPLY
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, freeze, get
from kubelab.explain.captions import Caption
from kubelab.explain.past import read_key_at
from kubelab.explain.readers.milestones import read_object
from kubelab.explain.records.actions import MAX_COMMAND_EVENTS, USER_CLIENTS
from kubelab.explain.records.passages import Passage, read_passage
from kubelab.explain.records.versions import Record, find_write_event, list_versions
from kubelab.explain.records.writers import get_author
from kubelab.explain.sentences import shorten_note
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.sim.kernel import Event

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
# Only the last objects of a long manifest are examined.
MAX_APPLIES = 20
MAX_NAME_LENGTH = 40
CLIENT_SIDE_RULE = "Apply removes only what the previous manifest had."
SERVER_SIDE_RULE = "Server-side apply removes only what no other manager owns."

# The steps of `fieldsV1`: `f:NAME` for a field, and `k:KEYS` or `v:VALUE` for an item of a list.
type Steps = tuple[str, ...]


class Apply(NamedTuple):
    """The last request with which the user has applied a manifest to one object."""

    request: Passage
    manager: str


class KeptField(NamedTuple):
    """A stored field that the manifest lacks. `revision` is when it was set, or else 0."""

    steps: Steps
    manager: str
    revision: int

    @property
    def path(self) -> str:
        return "".join(map(_format_step, self.steps)).removeprefix(".")

    @property
    def name(self) -> str:
        """The end of the path, such as `env[DEBUG]` or `labels.tier`."""
        steps = self.steps[-2:] if self.steps[-2:][0].startswith("f:") else self.steps[-3:]
        return shorten_note(self._replace(steps=steps).path, MAX_NAME_LENGTH)


def list_applies(cluster: ClusterLike, since: int, until: int) -> list[Apply]:
    """List the successful applies between two events. One that finds no difference only reads."""
    trace, latest = cluster.trace, dict[str, Event]()
    for one in reversed(cluster.history.inputs):
        if one.position + 1 < max(since, trace.begins + 1) or len(latest) == MAX_APPLIES:
            break
        if one.verb == "ask" and one.position < until:
            ask = trace[one.position]
            if "applier" in ask.detail:
                latest.setdefault(ask.detail["path"].partition("?")[0], ask)
    applies = []
    for ask in reversed(latest.values()):
        later = islice(trace.iter_from(ask.id), min(max(until - ask.id, 0), MAX_COMMAND_EVENTS))
        sent = next((one for one in later if one.verb == "request" and one.cause == ask.id), None)
        request = read_passage(cluster, sent.id, until) if sent else None
        if request and request.name and request.code == 200 and not request.is_dry_run:
            applies.append(Apply(request, ask.detail["applier"]))
    return applies


def list_kept_fields(cluster: ClusterLike, apply: Apply, key: str, until: int) -> list[KeptField]:
    """List what an apply has left in a key, as far as it is still stored. A task does not say."""
    moment = cluster.at(event=until)
    obj = read_object(cluster, moment.revision, key)
    manifest = _read_manifest(obj, apply.manager) if obj else None
    if obj is None or manifest is None or cluster.history.hides_causes:
        return []
    managers: dict[Steps, str] = {}
    for entry in get(obj, "metadata", "managedFields") or ():
        fields = get(entry, "fieldsV1") or {} if get(entry, "subresource") != "status" else {}
        for steps in _iter_absent(fields, obj, manifest, ()):
            if not _is_applier(entry, apply.manager):
                managers.setdefault(steps, entry["manager"])
            elif get(fields, *steps[:-1]) == {}:
                # The applier has taken over a whole map, with the keys that another client has set.
                managers.setdefault(steps, "")
    # A client owns an empty map that it has sent, but not what another one has put into it.
    maps = {
        one[:at] for one in managers for at in range(1, len(one)) if one[at - 1].startswith("f:")
    }
    managers = {steps: name for steps, name in managers.items() if steps not in maps}
    record = read_key_at(cluster, moment.revision, key)
    versions = list_versions(cluster, key, record) if managers else []
    kept = []
    for steps, known in managers.items():
        origin = _find_origin(cluster, key, versions, steps)
        write = find_write_event(cluster, key, origin.mod_revision)
        manager = known or _find_manager(read_object(cluster, origin.mod_revision, key), steps[:-1])
        # The write may be older than the trace, as in a cluster that was saved and opened.
        is_users = (
            get_author(write).startswith(USER_CLIENTS) if write else manager.startswith("kubectl")
        )
        is_earlier = write is None or write.id < apply.request.events[0]
        if is_users and is_earlier and not _is_default(cluster, key, origin, steps):
            kept.append(KeptField(steps, manager, origin.mod_revision if write else 0))
    # A field inside a kept item is no news of its own.
    items = {one.steps for one in kept}
    kept = [it for it in kept if not any(it.steps[:at] in items for at in range(len(it.steps)))]
    return sorted(kept, key=lambda one: (-one.revision, one.steps))


def _find_manager(obj: Obj | None, steps: Steps) -> str:
    entries = get(obj, "metadata", "managedFields") or ()
    owners = (one for one in entries if get(one, "fieldsV1", *steps) is not None)
    return str(next((one["manager"] for one in owners), "another client"))


def _is_applier(entry: Obj, manager: str) -> bool:
    operation = "Update" if manager == CLIENT_SIDE_APPLY else "Apply"
    return (get(entry, "manager"), get(entry, "operation")) == (manager, operation)


class _Manifest(NamedTuple):
    """A part of what was applied, either with its values or as a set of fields."""

    tree: object
    has_values: bool

    def descend(self, step: str) -> _Manifest | None:
        tree = _descend(self.tree, step) if self.has_values else get(self.tree, step)
        return None if tree is None else _Manifest(tree, self.has_values)


def _read_manifest(obj: Obj, manager: str) -> _Manifest | None:
    tree, prefix = None, ""
    if manager == CLIENT_SIDE_APPLY:
        # A user can write anything into the annotation.
        with suppress(TypeError, ValueError):
            tree = json.loads(get(obj, "metadata", "annotations", LAST_APPLIED))
    else:
        entries = get(obj, "metadata", "managedFields") or ()
        own = (get(one, "fieldsV1") for one in entries if _is_applier(one, manager))
        # A manifest with nothing but a name owns no field, and so has no entry.
        tree, prefix = next(own, {}), "f:"
    if not isinstance(tree, dict):
        return None
    if isinstance(plain := tree.get(f"{prefix}stringData"), dict) and obj["kind"] == "Secret":
        # The API server stores these values under `data`.
        tree = {**tree, f"{prefix}data": {**(tree.get(f"{prefix}data") or {}), **plain}}
    return _Manifest(tree, not prefix)


def _iter_absent(
    fields: Mapping[str, Obj], value: object, manifest: _Manifest | None, at: Steps
) -> Iterator[Steps]:
    """Yield the stored values and list items that a manager has set, and that a manifest lacks."""
    for step, inner in fields.items():
        stored = _descend(value, step)
        if stored in (None, {}, []) or step == f"f:{LAST_APPLIED}":
            continue
        part = manifest.descend(step) if manifest else None
        if part is None and (not inner or (not step.startswith("f:") and "." in inner)):
            yield (*at, step)
        elif inner:
            yield from _iter_absent(inner, stored, part, (*at, step))
        elif part and part.has_values and isinstance(stored, dict):
            # A map such as a selector has a single owner, but the client's patch still merges it.
            names = {f"f:{name}": Obj() for name in stored}
            yield from _iter_absent(names, stored, part, (*at, step))


def _descend(value: object, step: str) -> object:
    """Return the field or the item that a step names, or None."""
    kind, _, text = step.partition(":")
    if kind == "f":
        return value.get(text) if isinstance(value, dict) else None
    if kind not in ("k", "v") or not isinstance(value, list):
        return None
    wanted = json.loads(text)
    if kind == "v":
        return wanted if wanted in value else None
    # A manifest can leave out a key that has a default, such as a port's protocol.
    items = (one for one in value if isinstance(one, dict) and not wanted.keys().isdisjoint(one))
    return next((one for one in items if all(one.get(k, v) == v for k, v in wanted.items())), None)


def _read(value: object, steps: Steps) -> object:
    for step in steps:
        value = _descend(value, step)
    return value


def _find_origin(cluster: ClusterLike, key: str, versions: list[Record], steps: Steps) -> Record:
    """Return the version since which a field has had its value, or an item has existed."""

    def read(record: Record) -> object:
        value = _read(read_object(cluster, record.mod_revision, key), steps)
        return value if steps[-1].startswith("f:") else value is not None

    origin, value = versions[-1], read(versions[-1])
    for record in reversed(versions):
        if read(record) != value:
            break
        origin = record
    return origin


def _is_default(cluster: ClusterLike, key: str, origin: Record, steps: Steps) -> bool:
    """Check whether the API server would have filled in the same value when it was written.

    A client also owns the defaults of its request. Those can depend on other fields, as the pull
    policy does on the image.
    """
    obj = read_object(cluster, origin.mod_revision, key)
    if obj is None:
        return False
    filled = cluster.at(revision=origin.mod_revision).fill_defaults(freeze(_remove(obj, steps)))
    return _read(filled, steps) == _read(obj, steps)


def _remove(value: object, steps: Steps) -> object:
    child, rest = _descend(value, steps[0]), steps[1:]
    if isinstance(value, dict):
        others = {name: one for name, one in value.items() if name != steps[0][2:]}
        return {**others, steps[0][2:]: _remove(child, rest)} if rest else others
    assert isinstance(value, list)
    if rest:
        return [_remove(one, rest) if one is child else one for one in value]
    return [one for one in value if one != child]


def _format_step(step: str) -> str:
    kind, _, text = step.partition(":")
    if kind == "f":
        return f".{text}"
    value = json.loads(text)
    return f"[{'/'.join(map(str, value.values())) if isinstance(value, dict) else value}]"


def describe_kept_fields(apply: Apply, kept: list[KeptField], others: int) -> Caption:
    """Name what an apply has kept in an object. `others` counts the fields in further ones."""
    names, request = join_names((one.name for one in kept), 2), apply.request
    title = f"Your apply has left {names} in {request.kind} {request.name}"
    authors = join_names(dict.fromkeys(one.manager for one in kept), 2)
    it, revisions = "them" if kept[1:] else "it", {one.revision for one in kept}
    when = f" at revision {min(revisions)}" if len(revisions) == 1 and 0 not in revisions else ""
    rule = CLIENT_SIDE_RULE if apply.manager == CLIENT_SIDE_APPLY else SERVER_SIDE_RULE
    more = f" Other objects keep {format_count(others, 'such field')}." if others else ""
    return Caption(title, f"You set {it} with {authors}{when}. {rule}{more}")
