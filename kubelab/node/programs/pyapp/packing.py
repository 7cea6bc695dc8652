"""Compression of the large values of an app that has exited.

The cluster's history still refers to some snapshots of such an app, so that it can be rewound.
Without compression, every restart of a leaking container would add its memory to the host's.
"""

from __future__ import annotations

import marshal
import zlib
from collections.abc import Callable
from typing import Any, NamedTuple

from kubelab.node.programs.pyapp.object_rules import ATTRIBUTES, DICT
from kubelab.node.programs.pyapp.snapshot import Heap

MIN_LENGTH = 4096


class _Packed(NamedTuple):
    kind: type
    data: bytes


def pack(heap: Heap) -> None:
    """Compress the large values in all snapshots, and remove them from the app's objects."""
    # A leak usually repeats one value, which then needs to be compressed only once.
    latest: list[Any] = [None, b""]

    def compress(value: Any) -> object:
        if len(value) < MIN_LENGTH:
            return value
        if type(value) is not type(latest[0]) or value != latest[0]:
            try:
                data = marshal.dumps(value)
            except ValueError:
                return value
            if len(zlib.compress(data[:MIN_LENGTH], 1)) > 0.7 * MIN_LENGTH:
                return value
            latest[:] = value, zlib.compress(data, 1)
        return _Packed(type(value), latest[1])

    for snapshot in heap.snapshots:
        for part, target, _ in snapshot.entries:
            is_container = part is DICT or part is ATTRIBUTES or type(target) is list
            if is_container and part.write and any(map(_is_large, part.read(target))):
                part.write(target, ())
        for key in snapshot.bulk:
            target = snapshot.objects[key]
            try:
                del target[:]
            except BufferError:
                # A memoryview refers to it.
                continue
    _convert_values(heap, (str, bytes), (list, bytearray), compress)


def unpack(heap: Heap) -> None:
    """Make the snapshots usable again."""

    def expand(value: _Packed) -> object:
        return value.kind(marshal.loads(zlib.decompress(value.data)))

    _convert_values(heap, (_Packed,), (_Packed,), expand)


def _is_large(value: Any) -> bool:
    return type(value) in (str, bytes) and len(value) >= MIN_LENGTH


def _convert_values(
    heap: Heap,
    kinds: tuple[type, ...],
    bulk_kinds: tuple[type, ...],
    convert: Callable[[Any], object],
) -> None:
    # Values that were one object remain one object, so that the app's size does not change.
    converted: dict[int, tuple[object, object]] = {}

    def convert_once(value: object) -> object:
        if id(value) not in converted:
            converted[id(value)] = value, convert(value)
        return converted[id(value)][1]

    for snapshot in heap.snapshots:
        snapshot.entries = [
            (part, target, tuple([convert_once(v) if type(v) in kinds else v for v in contents]))
            for part, target, contents in snapshot.entries
        ]
        for bulk in snapshot.bulk.values():
            if type(bulk.data) in bulk_kinds:
                bulk.data = convert(bulk.data)
