"""The record of a broken link: what was wanted, the nearest candidate, and the differing field."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from enum import IntEnum, StrEnum, auto
from typing import NamedTuple, Self

from kubelab.api.objects import EMPTY, Obj, get, with_

type FieldPath = tuple[str | int, ...]
# The operations of a JSON patch.
type Patch = tuple[Mapping[str, object], ...]


class Grade(IntEnum):
    """How sure it is that the candidate was meant, beginning with the surest."""

    # One slip explains the difference.
    LIKELY = auto()
    # These are the two ends, but they may be meant to differ.
    FACT = auto()
    # The candidate is only the one that nothing else uses.
    WEAK = auto()


class Link(StrEnum):
    """What the two ends have to agree on."""

    NAME = auto()
    NAMESPACE = auto()
    KEY = auto()
    NODE_LABEL = auto()
    POD_LABEL = auto()
    POD_NAMESPACE = auto()
    TAINT = auto()
    VOLUME = auto()
    PORT_NAME = auto()
    LISTENER = auto()
    SERVICE_PORT = auto()
    WORKLOAD = auto()
    SUBDOMAIN = auto()
    ROUTE = auto()
    FIELD = auto()
    PEER = auto()
    POLICY_PORT = auto()
    SUBJECT = auto()
    RULE = auto()


class End(NamedTuple):
    """One end of a link. It never has a value from the data of a Secret or a ConfigMap.

    Attributes:
        holder: The object that has the field, or the name of something else, such as a request.
        path: The field.
        value: What is compared, or None if the field is absent.
        phrase: The value as a sentence gives it, such as `disk=ssd`, if that says more.
        beside: The fields next to it that a reader needs, such as the port of a protocol.
        key_of: If the key at the end of the path is what is compared, the text that follows it.
        is_default: Whether the value is the one that the field gets if it is left out.
        patch: What would make the holder agree with the other end, if anything should.
    """

    holder: Obj | str
    path: FieldPath
    value: object
    phrase: str = ""
    beside: Mapping[str, object] = EMPTY
    key_of: str | None = None
    is_default: bool = False
    patch: Patch = ()

    @property
    def obj(self) -> Obj | None:
        return None if isinstance(self.holder, str) else self.holder

    def with_patch_to(self, value: object) -> Self:
        """Add the patch that puts a value in this field. None removes the field."""
        return self._replace(patch=set_field(self.obj, self.path, value) if self.obj else ())

    def without_patch(self) -> Self:
        return self._replace(patch=())


class Miss(NamedTuple):
    """Two values that should agree and do not. Either of them may be the wrong one.

    Attributes:
        noun: The kind of object or of value that is wanted, such as `ConfigMap` or `class`.
        others: The further values that the candidate, or others like it, have to offer.
    """

    link: Link
    wanted: End
    found: End
    grade: Grade
    noun: str = ""
    others: tuple[str, ...] = ()

    def as_fact(self) -> Self:
        """Keep both values, but no patch, because each of them may be meant."""
        wanted, found = self.wanted.without_patch(), self.found.without_patch()
        return self._replace(wanted=wanted, found=found, grade=Grade.FACT)


def choose_nearest(misses: Iterable[Miss | None]) -> Miss | None:
    """Return the first of the misses that have the surest grade."""
    return min(filter(None, misses), key=lambda one: one.grade, default=None)


def format_pointer(path: FieldPath) -> str:
    return "".join(f"/{str(step).replace('~', '~0').replace('/', '~1')}" for step in path)


def set_field(obj: Obj, path: FieldPath, value: object) -> Patch:
    """Return the patch that sets a field and creates its parents, or that removes it for None."""
    if value is None:
        return ({"op": "remove", "path": format_pointer(path)},)
    for depth in range(1, len(path) + 1):
        if get(obj, *path[:depth]) is None:
            nested = with_(None, path[depth:], value)
            return ({"op": "add", "path": format_pointer(path[:depth]), "value": nested},)
    return ({"op": "replace", "path": format_pointer(path), "value": value},)


def rename_key(path: FieldPath, key: str, *, keeps_old: bool = False) -> Patch:
    """Return the patch that gives a value another key, without spelling the value out."""
    source, target = format_pointer(path), format_pointer((*path[:-1], key))
    return ({"op": "copy" if keeps_old else "move", "from": source, "path": target},)
