"""Keep Secrets' values, tokens and very large values out of the records."""

from __future__ import annotations

import base64
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from itertools import islice

from kubelab.api.objects import Arr, Obj
from kubelab.sim.records.passages import HIDDEN, FieldPath

MAX_TEXT = 300
MAX_MESSAGE = 4000
MAX_ITEMS = 100
MAX_DEPTH = 40
SECRET_KINDS = ("Secret", "TokenReview")
# All other fields of these kinds are hidden, because a value can also be under a misspelled key.
PUBLIC_FIELDS = ("apiVersion", "kind", "type", "immutable", "propagationPolicy")
PUBLIC_METADATA = (
    *("name", "generateName", "namespace", "labels", "uid", "resourceVersion", "finalizers"),
    *("ownerReferences", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds"),
)
PUBLIC_PATCH_FIELDS = ("op", "path", "from")
# The endings of the decoder's errors that quote no values.
PUBLIC_ERROR = re.compile(
    r'(strict decoding error: ((unknown|duplicate) field "[^"]*"(, )?)+'
    r"|illegal base64 data at input byte \d+"
    r"|json: cannot unmarshal \w+ into Go struct field \S+ of type \S+)$"
)


def redact(value: object, path: FieldPath = (), is_secret: bool = False) -> object:
    """Return the value at a path of an object or patch, as a record may contain it."""
    if value is None:
        return None
    if not isinstance(value, (dict, list, tuple)):
        if is_secret and not _is_public(path):
            return HIDDEN
        return shorten(value, MAX_TEXT) if type(value) is str and value[MAX_TEXT:] else value
    if path[MAX_DEPTH:]:
        return "…"
    # Most changes add a few short fields, which the record can share with the object.
    if not is_secret and path[1:] and len(repr(value)) <= MAX_TEXT:
        return value
    rest = [f"… ({len(value) - MAX_ITEMS:,} more)"] if len(value) > MAX_ITEMS else []
    if not isinstance(value, dict):
        items = enumerate(value[:MAX_ITEMS])
        return Arr([redact(item, (*path, at), is_secret) for at, item in items] + [*rest])
    fields = {
        key: redact(item, (*path, key), is_secret)
        for key, item in islice(value.items(), MAX_ITEMS)
        if (*path, key) != ("metadata", "managedFields")
    }
    return Obj(fields, **dict.fromkeys(rest, "…"))


def shorten(text: str, length: int) -> str:
    return text if len(text) <= length else f"{text[:length]}… ({len(text):,} characters)"


def _is_public(path: FieldPath) -> bool:
    first, second, *_ = *path, "", ""
    if isinstance(first, int):
        return second in PUBLIC_PATCH_FIELDS
    return second in PUBLIC_METADATA if first == "metadata" else first in PUBLIC_FIELDS


def hide_quoted_body(message: str) -> str:
    """Reduce a decoder's error, which can quote a body as text or in hex, to its safe part."""
    ending = PUBLIC_ERROR.search(message)
    return ending[0] if ending else f"the body cannot be decoded: {HIDDEN}"


def hide_values(message: str, objects: Iterable[object]) -> str:
    """Hide the objects' secret values in a message that a webhook or a policy has written."""
    values = {text.strip() for obj in objects for text in _iter_secret_values(obj, ())}
    for text in sorted(values, key=lambda text: (-len(text), text)):
        if text and text in message:
            message = re.sub(rf"(?<![^\W_]){re.escape(text)}(?![^\W_])", HIDDEN, message)
    return message


def _iter_secret_values(value: object, path: FieldPath) -> Iterator[str]:
    if isinstance(value, dict) and len(path) < MAX_DEPTH:
        for key, item in value.items():
            yield from _iter_secret_values(item, (*path, key))
    elif isinstance(value, str) and not _is_public(path):
        yield value
        with suppress(ValueError):
            yield base64.b64decode(value, validate=True).decode()
