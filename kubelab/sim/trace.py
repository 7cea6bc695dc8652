"""The trace: every event of a simulation, stored in about twenty bytes each.

Recent events are kept as objects. Older ones are pickled in columns and compressed, one chunk at a
time, which works well because their details are repetitive. Reading an old event unpacks its chunk
into a cache. Causes are stored uncompressed, so following a causal chain unpacks nothing.

A long-running cluster discards its oldest events (see `History.discard_before`). The others keep
their IDs, and reading a discarded event returns a placeholder, at which its causal chain ends.
"""

from __future__ import annotations

from array import array
from collections.abc import Callable, Iterable, Iterator
from datetime import datetime
from functools import partial, singledispatch
from typing import NamedTuple, overload
from weakref import ref

from kubelab.sim.interface.results import ResultList
from kubelab.sim.interface.tables import Convertible, Printer, Table, Tabular, format_printable
from kubelab.sim.log import AppendOnlyLog
from kubelab.sim.packing import pack_value, unpack_value
from kubelab.sim.times import to_datetime
from kubelab.sim.tree import EMPTY, Obj

# The number of recent chunks that stay unpacked.
UNPACKED_CHUNKS = 16
# The cache of older ones has room for all the events that views scan (see `scans.py`). With less,
# each scan would evict the chunks that the next one needs first.
MAX_CACHED_CHUNKS = 400
# Causal chains can be thousands of events long, so `Trace.get_root_cause_id` caches its result for
# the
# requested event and for every `STRIDE`th event on the chain.
MAX_CACHED_ROOTS, STRIDE = 4096, 4
PREVIEW_EVENTS = 10
# The verb of the placeholder for a discarded event.
DISCARDED = "discarded"


class Event(NamedTuple):
    """One step of the simulation: a component handled a message.

    Printing an event, or displaying it in a notebook, shows a sentence. `repr` shows all fields.

    Attributes:
        id: The position in the trace, starting at 1.
        ns: The simulated time, in nanoseconds since 1970.
        actor: The component that sent the message.
        verb: The type of the message.
        target: The component that handled the message.
        detail: The facts that the handler recorded to explain its decision.
        cause: The ID of the event that sent the message, or None if it came from outside.

    Example:
        >>> event = c.why("pod/client")[-1]
        >>> event.actor, event.target, event.detail["key"]
        ('apiserver-1', 'etcd-1', '/registry/pods/default/client')
    """

    id: int
    ns: int
    actor: str
    verb: str
    target: str
    detail: Obj
    cause: int | None

    @property
    def time(self) -> datetime:
        """The simulated time of the event, in UTC.

        Example:
            >>> c.trace[0].time.year
            2026
        """
        return to_datetime(self.ns)

    def __str__(self) -> str:
        return f"{self.id}  {_format_event_time(self)}  {format_printable(describe_event(self))}"

    def _repr_pretty_(self, printer: Printer, cycle: bool) -> None:
        printer.text(str(self))

    def _repr_html_(self) -> str:
        return Events([self])._repr_html_()


def format_time_of_day(time: datetime) -> str:
    """Format a time of day with millisecond precision."""
    return time.strftime("%H:%M:%S.%f")[:-3]


def _format_event_time(event: Event) -> str:
    return "earlier" if event.verb == DISCARDED else format_time_of_day(event.time)


@singledispatch
def describe_event(event: Event) -> str:
    """Describe an event in one sentence.

    This layer knows nothing about Kubernetes. The cluster package registers a better description.
    """
    return f"{event.target} handles {event.verb!r} from {event.actor}."


class Events(Tabular, ResultList[Event]):
    """A list of events that displays as a table with one sentence per event.

    Example:
        >>> print(c.why("pod/client"))
        event  time          what happened
        ...You ...
    """

    _columns = ("id", "time", "actor", "verb", "target", "cause", "text")

    def __init__(
        self, events: Iterable[Event] = (), tell: Callable[[Event], str] = describe_event
    ) -> None:
        super().__init__(events)
        self._tell = tell

    def __reduce__(self) -> tuple[type[Events], tuple[list[Event]]]:
        # `_tell` can be a method of a whole cluster, which should not be pickled with the list.
        return Events, (list(self),)

    def _build_table(self) -> Table:
        rows = [(event.id, _format_event_time(event), self._tell(event)) for event in self]
        return Table(("event", "time", "what happened"), rows, () if rows else ("No events.",))

    def to_records(self) -> list[dict[str, object]]:
        return [
            {
                "id": event.id,
                "time": event.time,
                "actor": str(event.actor),
                "verb": event.verb,
                "target": event.target,
                "cause": event.cause,
                "text": self._tell(event),
            }
            for event in self
        ]


class PackedChunk(NamedTuple):
    """A compressed chunk of older events."""

    # The cause of each event, or 0 if it has none.
    causes: array[int]
    # The remaining fields. IDs are omitted because they follow from the position.
    rest: bytes


# Recently unpacked chunks, by number and content. Forks share their chunks, so one cache serves
# all of them. The weak reference removes an entry when no trace has its chunk.
_UNPACKED: dict[tuple[int, bytes], tuple[list[Event], ref[array[int]]]] = {}


class Trace(Convertible, AppendOnlyLog[Event]):
    """All events so far."""

    CHUNK = 512
    __slots__ = ("begins", "firsts", "freed", "horizon", "lasting", "start_ns")

    def __init__(self) -> None:
        super().__init__()
        # The root causes of recently requested events.
        self.firsts: dict[int, int] = {}
        # The number of events that have been discarded.
        self.begins = 0
        # The same number as components see it. Only an event changes it, so that a replay sees as
        # much of the past as the original run did.
        self.horizon = 0
        # The number of chunks that were removed from the front, and the time of the first event.
        self.freed = 0
        self.start_ns = 0
        # The events that can still be read after they have been discarded, by ID.
        self.lasting: dict[int, Event] = {}

    def fork(self) -> Trace:
        twin = super().fork()
        twin.begins, twin.horizon = self.begins, self.horizon
        twin.freed, twin.start_ns, twin.lasting = self.freed, self.start_ns, self.lasting
        return twin

    def count_shared(self, other: Trace) -> int:
        """Return how many events two traces have in common before they part, as after a rewind."""
        size = min(self.size, other.size)
        if self is other:
            return size
        if (self.begins, self.freed) != (other.begins, other.freed):
            return 0
        full = size // self.CHUNK
        chunks = range(self.freed, full)
        number = next((at for at in chunks if not self._shares_chunk(other, at)), full)
        start = max(number * self.CHUNK, self.begins)
        pairs = enumerate(zip(self.iter_from(start), other.iter_from(start), strict=False), start)
        return next((at for at, (one, twin) in pairs if one is not twin and one != twin), size)

    def _shares_chunk(self, other: Trace, number: int) -> bool:
        chunk, twin = self.chunks[number - self.freed], other.chunks[number - self.freed]
        return chunk is twin or chunk == twin or self.get_chunk(number) == other.get_chunk(number)

    def discard(self, count: int, unneeded: int, lasting: Iterable[int]) -> None:
        """Discard the first `count` events, and free the `unneeded` ones that no replay reads."""
        self.lasting = {number: self[number - 1] for number in lasting if number}
        self.start_ns, self.begins = self[0].ns, count
        del self.chunks[: unneeded // self.CHUNK - self.freed]
        self.freed = unneeded // self.CHUNK

    def build_placeholder(self, number: int) -> Event:
        """Return a stand-in for a discarded event. It has the time of the very first event."""
        return Event(number, self.start_ns, "clock", DISCARDED, "clock", EMPTY, None)

    @overload
    def __getitem__(self, index: int) -> Event: ...
    @overload
    def __getitem__(self, index: slice) -> list[Event]: ...
    def __getitem__(self, index: int | slice) -> Event | list[Event]:
        if isinstance(index, slice):
            return Events(self[at] for at in range(self.size)[index] if at >= self.begins)
        if self.begins and -self.size <= index < self.size and index % self.size < self.begins:
            number = index % self.size + 1
            return self.lasting.get(number) or self.build_placeholder(number)
        return AppendOnlyLog.__getitem__(self, index)

    def iter_from(self, start: int) -> Iterator[Event]:
        return super().iter_from(max(start, self.begins))

    def __reversed__(self) -> Iterator[Event]:
        return self._iter_back_to(self.begins)

    def iter_recent(self, count: int) -> Iterator[Event]:
        """Yield up to `count` events, newest first. This is how a component may read the trace."""
        return self._iter_back_to(max(self.horizon, self.size - count))

    def _iter_back_to(self, start: int) -> Iterator[Event]:
        return map(super().__getitem__, reversed(range(start, self.size)))

    def append(self, item: Event) -> None:
        self.open.append(item)
        self.size += 1
        if self.size % self.CHUNK:
            return
        self.chunks.append(self.open)
        self.open = []
        if len(self.chunks) > UNPACKED_CHUNKS:
            number = len(self.chunks) - UNPACKED_CHUNKS - 1
            if type(self.chunks[number]) is list:
                self.chunks[number] = pack_chunk(self.chunks[number])

    def to_records(self) -> list[dict[str, object]]:
        return Events(self[:]).to_records()

    def _build_preview(self) -> Table:
        summary = f"{len(self)} events. These are the latest; slice the trace to see others."
        if self.begins:
            summary += f" The first {self.begins} were discarded to save memory."
        return Events(self[-PREVIEW_EVENTS:])._build_table()._replace(above=(summary,))

    def __repr__(self) -> str:
        return self._build_preview().text()

    def _repr_html_(self) -> str:
        return self._build_preview().to_html()

    def get_chunk(self, number: int) -> list[Event]:
        chunk = self.chunks[number - self.freed]
        if type(chunk) is list:
            return chunk
        if entry := _UNPACKED.get((number, chunk.rest)):
            events, causes = entry[0], entry[1]()
            if causes is chunk.causes or causes == chunk.causes:
                return events
        return _unpack_into_cache(chunk, number)

    def cause(self, number: int) -> int:
        """Return the ID of an event's cause, or 0 if it came from outside or is unknown."""
        if number <= self.horizon:
            return 0
        at, offset = divmod(number - 1, self.CHUNK)
        at -= self.freed
        if at < len(self.chunks):
            chunk = self.chunks[at]
            return int(
                chunk.causes[offset] if type(chunk) is PackedChunk else chunk[offset].cause or 0
            )
        return self.open[offset].cause or 0

    def get_causal_chain(self, number: int) -> list[int]:
        """Return the IDs of an event's causal chain, from the root cause to the event itself."""
        chain = []
        while number:
            chain.append(number)
            number = self.cause(number) if number > self.begins else 0
        return chain[::-1]

    def get_root_cause_id(self, number: int) -> int:
        """Return the ID of an event's root cause."""
        at, known, marks, passed = number, self.firsts, [number], 0
        newest, before = self.open, self.size - len(self.open) + 1
        while at not in known:
            cause = newest[at - before].cause if at >= before else self.cause(at)
            if not cause:
                break
            at, passed = cause, passed + 1
            if not passed % STRIDE:
                marks.append(at)
        root = known.get(at, at)
        if len(known) + len(marks) > MAX_CACHED_ROOTS:
            known.clear()
        # Later chains usually pass through these events.
        known.update(dict.fromkeys(marks[:MAX_CACHED_ROOTS], root))
        return root


def pack_chunk(events: list[Event]) -> PackedChunk:
    """Compress a full chunk of events."""
    _, *columns, details, causes = zip(*events, strict=True)
    rest = pack_value((columns, list(map(dict, details))))
    typecode = "I" if events[-1].id < 1 << 32 else "Q"
    return PackedChunk(array(typecode, [cause or 0 for cause in causes]), rest)


def _unpack_into_cache(chunk: PackedChunk, number: int) -> list[Event]:
    cache, key = _UNPACKED, (number, chunk.rest)
    # Another thread or the garbage collector may remove entries too, so work on a copy of the keys.
    for old in list(cache)[: 1 - MAX_CACHED_CHUNKS]:
        cache.pop(old, None)
    events = _unpack_chunk(chunk, number * Trace.CHUNK + 1)
    cache[key] = events, ref(chunk.causes, lambda _: cache.pop(key, None))
    return events


def _unpack_chunk(chunk: PackedChunk, first: int) -> list[Event]:
    """Restore a chunk of events, numbering them from `first`."""
    columns, details = unpack_value(chunk.rest)
    ids = range(first, first + len(details))
    causes = [cause or None for cause in chunk.causes]
    rows = zip(ids, *columns, map(Obj, details), causes, strict=True)
    return list(map(partial(tuple.__new__, Event), rows))
