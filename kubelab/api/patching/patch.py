"""JSON merge patch and JSON patch. Strategic merge patch is in `strategic.py`.

Both take an immutable object and return a new one that shares all unchanged parts with it. A
malformed patch is a 400 error, and a JSON patch that cannot be applied is a 422 error without
causes. Where the library that Kubernetes uses differs from RFC 6902, this module follows the
library: a negative index counts from the end, and `replace` adds a missing key.

Upstream: k8s.io/apiserver/pkg/endpoints/handlers/patch.go and evanphx/json-patch.
"""

from __future__ import annotations

import re
from typing import Any

from kubelab.api import errors
from kubelab.api.patching.strategic import create_three_way_patch as create_three_way_patch
from kubelab.api.patching.strategic import strategic_merge_patch as strategic_merge_patch
from kubelab.sim.tree import Arr, Obj, freeze

MAX_OPERATIONS = 10_000
_INDEX = re.compile(r"-?\d+")


class _OperationError(Exception):
    """Raised when an operation cannot be applied to the object."""


def merge_patch(value: Any, patch: Any) -> Any:
    """Apply an RFC 7386 patch: maps are merged, null deletes, and other values replace."""
    if not isinstance(patch, dict):
        return freeze(patch)
    before = value if isinstance(value, dict) else {}
    out = dict(before)
    changed = not isinstance(value, dict)
    for key, item in patch.items():
        if item is None:
            changed |= out.pop(key, item) is not item or key in before
            continue
        previous = before.get(key)
        new = merge_patch(previous, item)
        if new is not previous or key not in before:
            out[key] = new
            changed |= new != previous or key not in before
    return Obj(out) if changed else value


def apply_json_patch(obj: Obj, operations: Any) -> Obj:
    """Apply an RFC 6902 patch. Raises a 422 ApiError if an operation cannot be applied."""
    if len(operations) > MAX_OPERATIONS:
        raise errors.new_status_error(
            413,
            f"The allowed maximum operations in a JSON patch is {MAX_OPERATIONS}, "
            f"got {len(operations)}",
            "RequestEntityTooLarge",
        )
    document: Any = obj
    try:
        for operation in operations:
            document = _apply_operation(document, operation)
    except (_OperationError, KeyError, TypeError, AttributeError):
        raise errors.new_unprocessable_entity() from None
    if not isinstance(document, dict):
        raise errors.new_unprocessable_entity()
    return document if isinstance(document, Obj) else Obj(document)


def _apply_operation(document: Any, operation: Any) -> Any:
    op, path = operation["op"], _parse_pointer(operation["path"])
    if op == "add":
        return _set_at_path(document, path, freeze(operation.get("value")), insert=True)
    if op == "replace":
        return _set_at_path(document, path, freeze(operation.get("value")), insert=False)
    if op == "remove":
        return _remove(document, path)
    if op == "test":
        if _get_value(document, path, missing_is_null=True) != operation.get("value"):
            raise _OperationError
        return document
    source = _parse_pointer(operation["from"])
    value = _get_value(document, source)
    if op == "copy":
        return _set_at_path(document, path, value, insert=True)
    if op == "move":
        return _set_at_path(_remove(document, source), path, value, insert=True)
    raise _OperationError


def _parse_pointer(text: Any) -> list[str]:
    """Split a JSON pointer into segments, ignoring anything before the first slash."""
    if not isinstance(text, str):
        raise _OperationError
    return [step.replace("~1", "/").replace("~0", "~") for step in text.split("/")[1:]]


def _parse_index(step: str, length: int) -> int:
    if not _INDEX.fullmatch(step):
        raise _OperationError
    at = int(step)
    return at + length if at < 0 else at


def _get_value(value: Any, path: list[str], *, missing_is_null: bool = False) -> Any:
    for place, step in enumerate(path):
        if isinstance(value, dict):
            if step not in value:
                if missing_is_null and place == len(path) - 1:
                    return None
                raise _OperationError
            value = value[step]
        elif isinstance(value, list):
            at = _parse_index(step, len(value))
            if not 0 <= at < len(value):
                raise _OperationError
            value = value[at]
        else:
            raise _OperationError
    return value


def _set_at_path(value: Any, path: list[str], new: Any, *, insert: bool) -> Any:
    """Return a copy with `new` at the path. In a list, `insert` inserts instead of replacing."""
    if not path:
        return new
    step, rest = path[0], path[1:]
    if isinstance(value, dict):
        if rest and step not in value:
            raise _OperationError
        return Obj({**value, step: _set_at_path(value.get(step), rest, new, insert=insert)})
    if not isinstance(value, list):
        raise _OperationError
    out = list(value)
    if rest or not insert:
        at = _parse_index(step, len(out))
        if not 0 <= at < len(out):
            raise _OperationError
        out[at] = _set_at_path(out[at], rest, new, insert=insert)
        return Arr(out)
    at = len(out) if step == "-" else _parse_index(step, len(out) + 1)
    if not 0 <= at <= len(out):
        raise _OperationError
    out.insert(at, new)
    return Arr(out)


def _remove(value: Any, path: list[str]) -> Any:
    if not path:
        raise _OperationError
    step, rest = path[0], path[1:]
    if isinstance(value, dict):
        if step not in value:
            raise _OperationError
        if rest:
            return Obj({**value, step: _remove(value[step], rest)})
        return Obj({key: item for key, item in value.items() if key != step})
    if not isinstance(value, list):
        raise _OperationError
    at = _parse_index(step, len(value))
    if not 0 <= at < len(value):
        raise _OperationError
    out = list(value)
    if rest:
        out[at] = _remove(out[at], rest)
    else:
        del out[at]
    return Arr(out)
