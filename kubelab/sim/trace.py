"""What has happened: the events of a world, in some twenty bytes each.

The newest events stand as they are. Older ones are packed, a chunk at a time: columns, pickled and
compressed, because details repeat each other. Whoever reads one has its chunk unpacked, and the
last chunks read are kept, because who looks back looks at neighbours. Causes stay numbers, so that
the way to an event is found without reading all that lies between.
"""

from __future__ import annotations

from array import array
from datetime import datetime
from typing import NamedTuple

from kubelab.sim.log import Log
from kubelab.sim.packing import packed, unpacked
from kubelab.sim.times import to_datetime
from kubelab.sim.tree import Obj

# So many full chunks are not packed yet, and so many are kept of those that were read.
NEWEST = 16
READ = 32
# Of so many events it is remembered where the way to them began: of those that were asked for,
# and of some on the way to them. Ways can be thousands of events long.
ASKED, STRIDE = 4096, 4


class Event(NamedTuple):
    """Something that happened: `actor` sent `verb` to `target`, which has handled it.

    `detail` holds the numbers and names that the handler noted; `cause` is the id of the event
    during which the message was sent, or None for what came from outside. `ns` is nanoseconds since
    1970 in virtual time.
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
        """The virtual time of the event, UTC."""
        return to_datetime(self.ns)


class Packed(NamedTuple):
    """A full chunk of older events."""

    # By their places; 0 for none.
    causes: array[int]
    # All else but their ids, which are their places too.
    rest: bytes


class Trace(Log[Event]):
    """All events so far."""

    CHUNK = 512
    __slots__ = ("firsts", "read")

    def __init__(self) -> None:
        super().__init__()
        # The packed chunks that were read last, by number.
        self.read: dict[int, list[Event]] = {}
        # With which event the way to another began, for those that were asked for lately.
        self.firsts: dict[int, int] = {}

    def append(self, item: Event) -> None:
        self.open.append(item)
        self.size += 1
        if self.size % self.CHUNK:
            return
        self.chunks.append(self.open)
        self.open = []
        if len(self.chunks) > NEWEST:
            number = len(self.chunks) - NEWEST - 1
            if type(self.chunks[number]) is list:
                self.chunks[number] = pack(self.chunks[number])

    def chunk(self, number: int) -> list[Event]:
        chunk = self.chunks[number]
        if type(chunk) is list:
            return chunk
        events = self.read.get(number)
        if events is None:
            while len(self.read) >= READ:
                self.read.pop(next(iter(self.read)), None)
            events = self.read[number] = _unpack(chunk, number * self.CHUNK + 1)
        return events

    def cause(self, number: int) -> int:
        """The id of the event that caused one; 0 for what came from outside."""
        at, offset = divmod(number - 1, self.CHUNK)
        if at < len(self.chunks):
            chunk = self.chunks[at]
            return int(chunk.causes[offset] if type(chunk) is Packed else chunk[offset].cause or 0)
        return self.open[offset].cause or 0

    def way(self, number: int) -> list[int]:
        """The ids of the events that led to an event, and its own: the first cause comes first."""
        found = []
        while number:
            found.append(number)
            number = self.cause(number)
        return found[::-1]

    def first(self, number: int) -> int:
        """The id of the event with which the way to an event began."""
        at, known, marks, passed = number, self.firsts, [number], 0
        newest, before = self.open, self.size - len(self.open) + 1
        while at not in known:
            cause = newest[at - before].cause if at >= before else self.cause(at)
            if not cause:
                break
            at, passed = cause, passed + 1
            if not passed % STRIDE:
                marks.append(at)
        found = known.get(at, at)
        if len(known) + len(marks) > ASKED:
            known.clear()
        # Later events mostly follow from these.
        known.update(dict.fromkeys(marks[:ASKED], found))
        return found


def pack(events: list[Event]) -> Packed:
    """Events without their ids."""
    _, *columns, details, causes = zip(*events, strict=True)
    rest = packed((columns, list(map(dict, details))))
    return Packed(array("I", [cause or 0 for cause in causes]), rest)


def _unpack(chunk: Packed, first: int) -> list[Event]:
    """The events that were packed, of which the first has that id."""
    columns, details = unpacked(chunk.rest)
    rows = enumerate(zip(*columns, details, chunk.causes, strict=True), first)
    return [
        Event(number, ns, actor, verb, target, Obj(detail), cause or None)
        for number, (ns, actor, verb, target, detail, cause) in rows
    ]
