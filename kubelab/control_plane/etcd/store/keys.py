"""A sorted index of the store's keys, kept as a list of chunks.

Inserting into one long list would move half of it on average, whereas here an insert moves only
part of one chunk. A chunk that grows beyond twice `CHUNK` is split, and an empty one is dropped.
`firsts` holds the first key of each chunk, so two binary searches locate any key.

Upstream: etcd uses a B-tree (`treeIndex` in server/storage/mvcc/index.go). The chunks correspond to
its leaves.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right, insort

# A `range_end` of a single zero byte means that the range has no upper bound.
NO_END = b"\0"


class SortedKeys:
    """A set of keys that supports ordered range queries."""

    CHUNK = 256
    __slots__ = ("chunks", "firsts", "size")

    def __init__(self, keys: list[bytes] | None = None) -> None:
        ordered = sorted(keys or ())
        step = self.CHUNK
        self.chunks: list[list[bytes]] = [
            ordered[at : at + step] for at in range(0, len(ordered), step)
        ]
        self.firsts: list[bytes] = [chunk[0] for chunk in self.chunks]
        self.size = len(ordered)

    def __len__(self) -> int:
        return self.size

    def add(self, key: bytes) -> None:
        """Add a key that is not yet in the set."""
        self.size += 1
        if not self.chunks:
            self.chunks.append([key])
            self.firsts.append(key)
            return
        index = max(bisect_right(self.firsts, key) - 1, 0)
        chunk = self.chunks[index]
        insort(chunk, key)
        if chunk[0] is key:
            self.firsts[index] = key
        if len(chunk) > 2 * self.CHUNK:
            half = chunk[self.CHUNK :]
            del chunk[self.CHUNK :]
            self.chunks.insert(index + 1, half)
            self.firsts.insert(index + 1, half[0])

    def remove(self, key: bytes) -> None:
        """Remove a key that is in the set."""
        self.size -= 1
        index = bisect_right(self.firsts, key) - 1
        chunk = self.chunks[index]
        del chunk[bisect_left(chunk, key)]
        if not chunk:
            del self.chunks[index], self.firsts[index]
        else:
            self.firsts[index] = chunk[0]

    def list_range(self, start: bytes, end: bytes) -> list[bytes]:
        """Return the keys with start <= key < end, in order. An end of `NO_END` means no bound."""
        if not self.chunks:
            return []
        first = max(bisect_right(self.firsts, start) - 1, 0)
        if end == NO_END:
            last = len(self.chunks) - 1
        elif end <= start:
            return []
        else:
            last = max(bisect_left(self.firsts, end) - 1, 0)
        chunk = self.chunks[first]
        low = bisect_left(chunk, start)
        if first == last:
            return chunk[low:] if end == NO_END else chunk[low : bisect_left(chunk, end)]
        keys = chunk[low:]
        for middle in self.chunks[first + 1 : last]:
            keys += middle
        chunk = self.chunks[last]
        keys += chunk if end == NO_END else chunk[: bisect_left(chunk, end)]
        return keys
