"""An append-only list whose storage is shared between forks.

The trace and the store's history only ever grow. Full chunks are immutable, so a fork shares them
and copies only the last, partial chunk. This keeps forking cheap no matter how long the log is.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, Generic, TypeVar, overload

T = TypeVar("T")
Same = TypeVar("Same", bound="AppendOnlyLog[Any]")


class AppendOnlyLog(Generic[T]):
    """An append-only sequence that supports indexing, slicing, `len` and iteration."""

    CHUNK = 4096
    __slots__ = ("chunks", "open", "size")

    def __init__(self, items: list[T] | None = None) -> None:
        # The full chunks. A subclass can store them in another format by overriding `get_chunk`.
        self.chunks: list[Any] = []
        self.open: list[T] = []
        self.size = 0
        for item in items or ():
            self.append(item)

    def append(self, item: T) -> None:
        self.open.append(item)
        self.size += 1
        if not self.size % self.CHUNK:
            self.chunks.append(self.open)
            self.open = []

    def fork(self: Same) -> Same:
        """Return a log that shares the existing items but grows independently."""
        twin = type(self)()
        twin.chunks = self.chunks.copy()
        twin.open = self.open.copy()
        twin.size = self.size
        return twin

    def copy_prefix(self: Same, size: int) -> Same:
        """Return a log that contains only the first `size` items."""
        twin = self.fork()
        number, rest = divmod(size, self.CHUNK)
        if (later := self.size // self.CHUNK - number) > 0:
            twin.open = self.get_chunk(number)
            del twin.chunks[-later:]
        twin.open = twin.open[:rest]
        twin.size = min(size, self.size)
        return twin

    def get_chunk(self, number: int) -> list[T]:
        """Return a full chunk. Do not modify it, because forks may share it."""
        items: list[T] = self.chunks[number]
        return items

    def replace_chunk(self, number: int, items: list[T]) -> None:
        """Replace a full chunk with the same number of items. Forks are not affected."""
        assert len(items) == self.CHUNK
        self.chunks[number] = items

    def drop_chunks(self, chunks: int) -> None:
        """Remove the first chunks, which shifts the indexes of all remaining items."""
        del self.chunks[:chunks]
        self.size -= chunks * self.CHUNK

    def __len__(self) -> int:
        return self.size

    @overload
    def __getitem__(self, index: int) -> T: ...
    @overload
    def __getitem__(self, index: slice) -> list[T]: ...
    def __getitem__(self, index: int | slice) -> T | list[T]:
        size = self.size
        if type(index) is int and 0 <= index < size:
            number, offset = divmod(index, self.CHUNK)
            return (self.open if number == size // self.CHUNK else self.get_chunk(number))[offset]
        if isinstance(index, slice):
            return [self[i] for i in range(*index.indices(size))]
        if index < 0:
            index += size
        if not 0 <= index < size:
            raise IndexError(f"index {index} is out of range: the log has {size} items")
        number, offset = divmod(index, self.CHUNK)
        return (self.open if number == size // self.CHUNK else self.get_chunk(number))[offset]

    def __iter__(self) -> Iterator[T]:
        return self.iter_from(0)

    def iter_from(self, start: int) -> Iterator[T]:
        """Yield the items from index `start` onward."""
        number, skip = divmod(start, self.CHUNK)
        while number < self.size // self.CHUNK:
            yield from self.get_chunk(number)[skip:]
            number, skip = number + 1, 0
        yield from self.open[skip:]

    def __reversed__(self) -> Iterator[T]:
        yield from self.open[::-1]
        for number in reversed(range(len(self.chunks))):
            yield from reversed(self.get_chunk(number))

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, (AppendOnlyLog, list)):
            return NotImplemented
        return len(self) == len(other) and all(a == b for a, b in zip(self, other, strict=True))

    __hash__ = None  # type: ignore[assignment]

    def __repr__(self) -> str:
        return f"<{len(self)} items>"
