"""Find the fields that a write changed, with their old and new values.

`managedFields` is omitted, and fields that change with every write are listed last.
"""

from __future__ import annotations

import json
from typing import Any, NamedTuple

from kubelab.api.objects import Obj

# These fields are omitted for a new object, because they add nothing to its key.
IDENTITY_FIELDS = ("apiVersion", "kind", "metadata.name", "metadata.namespace", "metadata.uid")

# Suffixes of the fields that change with almost every write.
BOOKKEEPING = ("Time", "observedGeneration", "generation", "resourceVersion")


class Change(NamedTuple):
    """A change to one field. An empty string means that the field is absent."""

    path: str
    old: str
    new: str


def diff_fields(before: Any, after: Any) -> list[Change]:
    """Return the fields that differ between two values of a key, most significant first."""
    old, new = map(_flatten, _drop_shared(decode_value(before), decode_value(after)))
    paths = [
        path for path in [*new, *(p for p in old if p not in new)] if old.get(path) != new.get(path)
    ]
    if before is None:
        paths = [path for path in paths if path not in IDENTITY_FIELDS]
    paths.sort(key=lambda path: (_rank_field(path), path))
    return [Change(path, old.get(path, ""), new.get(path, "")) for path in paths]


def diff_keys(before: Any, after: Any, skip: tuple[str, ...] = ()) -> list[dict[str, str]]:
    """Compare two states of the store, and list the keys that were created, changed or deleted.

    `before` and `after` are the stored key-value pairs. A changed key also gets a summary of its
    changed fields. Keys that start with a prefix in `skip` are omitted.
    """
    old, new = ({kv.key: kv for kv in pairs} for pairs in (before, after))
    rows = []
    for key in sorted({**old, **new}):
        previous, now = old.get(key), new.get(key)
        name = key.decode("utf-8", "replace")
        if name.startswith(skip) or (
            previous and now and previous.mod_revision == now.mod_revision
        ):
            continue
        what = "deleted" if now is None else "created" if previous is None else "changed"
        pairs = diff_fields(previous, now) if previous and now else []
        summaries = [f"{row.path}: {row.old or 'none'} → {row.new or 'none'}" for row in pairs[:2]]
        more = f" and {len(pairs) - 2} more" if len(pairs) > 2 else ""
        rows.append({"key": name, "what": what, "fields": "; ".join(summaries) + more})
    return rows


# Field prefixes, most significant first. Details such as a condition's message sort after them.
FIELD_ORDER = (
    "metadata.deletion", "spec.nodeName", "spec.replicas", "spec.unschedulable", "spec.taints",
    "status.phase", "status.podIP", "status.readyReplicas", "status.availableReplicas",
    "status.replicas", "endpoints", "data", "spec.selector", "spec.clusterIP", "spec.type", "spec",
    "status",
)  # fmt: skip
MINOR_FIELDS = ("message", "reason", "imagePullPolicy", "terminationMessagePath", "hostIP")


def _rank_field(path: str) -> int:
    if path.endswith(BOOKKEEPING):
        return 99
    if path.endswith(MINOR_FIELDS) or "allocatedResources" in path:
        return 60
    return next(
        (at for at, head in enumerate(FIELD_ORDER) if path.startswith(head)), len(FIELD_ORDER)
    )


def decode_value(kv: object) -> object:
    """Return the value of a stored record. Bytes are parsed if they are JSON."""
    value = getattr(kv, "value", None)
    try:
        return json.loads(value) if isinstance(value, bytes) else value
    except ValueError:
        return value


def flatten_value(kv: Any) -> dict[str, str]:
    """Flatten a stored value into a mapping from field paths to strings."""
    return _flatten(decode_value(kv))


def align_items(old: list[object], new: list[object]) -> tuple[list[object], list[object]]:
    """Leave gaps in a list that has only gained or lost items, so that the others do not move."""
    if len(old) == len(new):
        return old, new
    short, long = sorted((old, new), key=len)
    rest, aligned = short[::-1], list[object]()
    for item in long:
        aligned.append(rest.pop() if rest and rest[-1] == item else None)
    if rest:
        return old, new
    return (aligned, new) if short is old else (old, aligned)


def _drop_shared(old: object, new: object) -> tuple[object, object]:
    """Leave out the parts that two versions share, which is most of an object."""
    if isinstance(old, list) and isinstance(new, list):
        return align_items(old, new)
    if not (isinstance(old, dict) and isinstance(new, dict)):
        return old, new
    before, after = {}, {}
    for name in {**old, **new}:
        if old.get(name) is not new.get(name):
            before[name], after[name] = _drop_shared(old.get(name), new.get(name))
    return before, after


def _flatten(value: object) -> dict[str, str]:
    if isinstance(value, bytes):
        return {"value": value.decode("utf-8", "replace")}
    out: dict[str, str] = {}
    _collect_fields(value, "", out)
    return out


def name_item(item: object) -> object:
    """Identify a list item, so that it does not seem to change when it only moves."""
    if not isinstance(item, dict):
        return None
    target, names = item.get("targetRef"), item.get("names")
    pod = isinstance(target, dict) and target.get("name")
    if "sizeBytes" in item and isinstance(names, list) and names:
        return str(names[-1]).removeprefix("docker.io/library/")
    return item.get("type") or item.get("name") or pod


def _collect_fields(value: Any, path: str, out: dict[str, str]) -> None:
    if isinstance(value, (dict, Obj)):
        for key, item in value.items():
            if key != "managedFields":
                _collect_fields(item, f"{path}.{key}" if path else str(key), out)
    elif isinstance(value, list):
        for number, item in enumerate(value):
            _collect_fields(item, f"{path}[{name_item(item) or number}]", out)
    elif value is not None:
        out[path] = value if isinstance(value, str) else json.dumps(value)
