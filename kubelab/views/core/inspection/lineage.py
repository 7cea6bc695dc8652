"""Follow each value of an object through its versions, to the one in which it last changed.

A value is a scalar, an empty map or an empty list. A list's item keeps its identity when other
items are inserted or removed, so a value's path can differ from one version to the next.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from kubelab.api.schema import openapi
from kubelab.api.schema.openapi import NO_SCHEMA, Schema
from kubelab.explain.readers.stored_fields import name_item
from kubelab.sim.records.passages import FieldPath

ABSENT = object()


class Source(NamedTuple):
    """The version that introduced a value or a whole block, and its path in that version.

    Attributes:
        version: The index of the version.
        replaced: What the version before it had in that place, or `ABSENT`.
    """

    version: int
    path: FieldPath
    replaced: object = ABSENT


# The shape of the last version, in which a `Source` stands for everything below it.
Sources = Source | dict[str, "Sources"] | list["Sources"]


class Lineage:
    """The sources of all values in the last of some versions, which are given oldest first."""

    def __init__(self, versions: Sequence[object], schema: Schema) -> None:
        self._sources: Sources = Source(0, ())
        for number in range(1, len(versions)):
            old, new = versions[number - 1], versions[number]
            self._sources = _follow(old, self._sources, new, Source(number, ()), schema)

    def find(self, path: FieldPath) -> Source:
        """Return the source of the value at a path of the last version."""
        sources = self._sources
        for depth, key in enumerate(path):
            if isinstance(sources, Source):
                return Source(sources.version, sources.path + path[depth:])
            sources = _descend(sources, key)
        assert isinstance(sources, Source), path
        return sources

    def iter_blocks(self) -> Iterator[Source]:
        """Yield the sources of the largest parts that have a single one."""
        pending = [self._sources]
        while pending:
            sources = pending.pop()
            if isinstance(sources, Source):
                yield sources
            else:
                pending += reversed([*sources.values()] if isinstance(sources, dict) else sources)


def get_schema(obj: object) -> Schema:
    """Return the schema of a built-in object, or an empty one for anything else."""
    if not isinstance(obj, dict):
        return NO_SCHEMA
    return openapi.get_definition(str(obj.get("apiVersion")), str(obj.get("kind"))) or NO_SCHEMA


def get_value(tree: object, path: FieldPath) -> object:
    """Return the value or the block at a path, or `ABSENT`."""
    for key in path:
        if isinstance(tree, dict):
            tree = tree.get(key, ABSENT)
        elif isinstance(tree, list) and isinstance(key, int) and key < len(tree):
            tree = tree[key]
        else:
            return ABSENT
    return tree


def iter_paths(tree: object, at: FieldPath = ()) -> Iterator[FieldPath]:
    """Yield the path of each value."""
    if not (isinstance(tree, dict | list) and tree):
        yield at
        return
    for key, child in tree.items() if isinstance(tree, dict) else enumerate(tree):
        yield from iter_paths(child, (*at, key))


def _descend(sources: Sources, key: str | int) -> Sources:
    if isinstance(sources, Source):
        return Source(sources.version, (*sources.path, key))
    return sources[str(key)] if isinstance(sources, dict) else sources[int(key)]


def _follow(old: object, sources: Sources, new: object, here: Source, schema: Schema) -> Sources:
    """Return the sources of `new`, given those of `old`. What has changed comes from `here`."""
    if old is new or old == new:
        return sources
    number, path, _ = here
    if isinstance(old, dict) and isinstance(new, dict) and new:
        fields: dict[str, Sources] = {}
        for key, value in new.items():
            if key not in old:
                fields[key] = Source(number, (*path, key))
            elif old[key] == value:
                # This is the usual case, which needs no schema.
                fields[key] = sources[key] if type(sources) is dict else _descend(sources, key)
            else:
                place, inner = Source(number, (*path, key)), openapi.get_field_schema(schema, key)
                fields[key] = _follow(old[key], _descend(sources, key), value, place, inner)
        return fields
    if isinstance(old, list) and isinstance(new, list) and new:
        pairs, inner = _pair_items(old, new, schema), openapi.get_item_schema(schema)
        items: list[Sources] = []
        for at, item in enumerate(new):
            place = Source(number, (*path, at))
            if at in pairs:
                earlier = pairs[at]
                items.append(_follow(old[earlier], _descend(sources, earlier), item, place, inner))
            else:
                items.append(place)
        return items
    return Source(number, path, old)


def _pair_items(old: Sequence[object], new: Sequence[object], schema: Schema) -> dict[int, int]:
    """Map the index of each item in `new` to that of the same item in `old`, if it has one."""
    keys = openapi.map_keys(schema) or tuple(filter(None, [openapi.merge_key(schema)]))

    def identify_by_schema(item: object, at: int) -> object:
        return [item.get(key) for key in keys] if keys and isinstance(item, dict) else item

    def identify_by_name(item: object, at: int) -> object:
        # Most lists without a merge key, such as taints and endpoints, still name their items.
        # An item without any name, such as a port whose number was edited, is known by its place.
        return (isinstance(item, dict) and (name_item(item) or item.get("key"))) or at

    pairs = {at: at for at, (one, other) in enumerate(zip(old, new, strict=False)) if one == other}
    tests: tuple[Callable[[object, int], object], ...] = (identify_by_schema, identify_by_name)
    for identify in tests:
        taken = set(pairs.values())
        free: dict[str, list[int]] = {}
        for at, item in enumerate(old):
            if at not in taken:
                free.setdefault(repr(identify(item, at)), []).append(at)
        for at, item in enumerate(new):
            if at not in pairs and (candidates := free.get(repr(identify(item, at)))):
                pairs[at] = candidates.pop(0)
    return pairs
