"""List the fields in which two versions of an object differ."""

from __future__ import annotations

from kubelab.api.objects import Arr, Obj
from kubelab.control_plane.apiserver.recording.redaction import MAX_DEPTH
from kubelab.sim.records.passages import ADDED, CHANGED, DROPPED, FieldPath

# The fields of a `Change`.
Row = tuple[FieldPath, str, object, object]
# The server removes and restores these fields along the way. Only etcd changes the version.
IGNORED = (("metadata", "managedFields"), ("metadata", "resourceVersion"))


def list_changes(old: Obj, new: Obj) -> list[Row]:
    """Return the changes that turn one object into another when they are applied in order."""
    rows: list[Row] = []
    _compare(old, new, (), rows)
    return [row for row in rows if row[0][:2] not in IGNORED]


def _compare(old: object, new: object, path: FieldPath, rows: list[Row]) -> None:
    if old == new:
        return
    if path[MAX_DEPTH:]:
        rows.append((path, CHANGED, old, new))
    elif type(old) is Obj and type(new) is Obj:
        for key in {**old, **new}:
            if key not in old:
                rows.append(((*path, key), ADDED, None, new[key]))
            elif key not in new:
                rows.append(((*path, key), DROPPED, old[key], None))
            elif old[key] is not new[key]:
                _compare(old[key], new[key], (*path, key), rows)
    elif type(old) is Arr and type(new) is Arr:
        _compare_lists(old, new, path, rows)
    else:
        rows.append((path, CHANGED, old, new))


def _compare_lists(old: Arr, new: Arr, path: FieldPath, rows: list[Row]) -> None:
    if len(old) == len(new) and not any(map(_has_other_name, old, new)):
        for at, item in enumerate(new):
            _compare(old[at], item, (*path, at), rows)
        return
    # Match the items up, so that a container that is inserted first does not change all others.
    places = {_identify(item): at for at, item in enumerate(new)}
    at = 0
    for item in old:
        place = places.get(_identify(item), -1)
        if place < at:
            rows.append(((*path, at), DROPPED, item, None))
            continue
        rows += [((*path, added), ADDED, None, new[added]) for added in range(at, place)]
        _compare(item, new[place], (*path, place), rows)
        at = place + 1
    rows += [((*path, added), ADDED, None, new[added]) for added in range(at, len(new))]


def _has_other_name(old: object, new: object) -> bool:
    """Check whether an item has taken another one's place, as one container that of another."""
    if type(old) is not Obj or type(new) is not Obj:
        return False
    return "name" in old and "name" in new and old["name"] != new["name"]


def _identify(item: object) -> str:
    return repr(item.get("name", item) if isinstance(item, dict) else item)
