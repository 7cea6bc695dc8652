"""Line up the members' logs as columns, and fold the entries that tell nothing new."""

from __future__ import annotations

from itertools import groupby
from typing import Any, NamedTuple, TypedDict

from kubelab.views.core.drawing.evidence import Fact, cite_state, compute, constant
from kubelab.views.core.frames.words import plural

RENEWAL_KEYS = (b"/registry/leases/", b"/registry/masterleases/")
MAX_COLUMNS = 10


class Log(NamedTuple):
    """A member's log, which holds the entries after the index `start`, just after an event."""

    member: str
    event: int
    start: int
    commit: int
    entries: tuple[Any, ...]

    def get_entry(self, index: int) -> Any:
        position = index - self.start - 1
        return self.entries[position] if 0 <= position < len(self.entries) else None

    def cite(self, index: int, field: str) -> Fact:
        value, position = getattr(self.get_entry(index), field), index - self.start - 1
        return cite_state(self.event, self.member, value, "raft", "log", "entries", position, field)


class Cell(TypedDict):
    """The entries that one member has in a column. The term is 0 if only a snapshot has them."""

    text: str
    term: int
    committed: bool
    is_own: bool
    facts: list[Fact]


class Column(TypedDict):
    """A range of indexes. If not all columns fit, those with the highest `rank` are drawn."""

    first: int
    last: int
    rank: int
    cells: dict[str, Cell]
    facts: list[Fact]


def summarize_entry(entry: Any) -> str:
    """Describe the content of a log entry, for example as `color=blue` or `add etcd-2`."""
    if entry is None:
        return "new leader"
    if hasattr(entry, "kind"):
        return f"{entry.kind.partition('_')[0]} {entry.member}"
    return str(entry.summarize())


def _is_background(entry: Any) -> bool:
    return not getattr(entry, "is_from_user", True)


def build_columns(logs: list[Log], struck: list[int]) -> list[Column]:
    """Return the most important columns, in the order of their indexes.

    `struck` has the indexes at which a write of the user was overwritten.
    """

    def describe_index(index: int) -> object:
        entries = [log.get_entry(index) for log in logs]
        if index in struck or any(one and not _is_background(one.entry) for one in entries):
            return index
        return [
            (one and one.term, index <= log.commit) for one, log in zip(entries, logs, strict=True)
        ]

    # Term 1 only lists the first members, which is of no interest once there has been a leader.
    term = min(max((log.entries[-1].term for log in logs if log.entries), default=1), 2)
    indexes = sorted({entry.index for log in logs for entry in log.entries if entry.term >= term})
    columns = [_build_column(logs, list(run)) for _, run in groupby(indexes, describe_index)]
    ends = {log.start + len(log.entries) for log in logs}
    own = [one for one in columns if any(cell["is_own"] for cell in one["cells"].values())]
    split = next((at for at, one in enumerate(columns) if _is_split(one, len(logs))), len(columns))
    for at, column in enumerate(columns):
        is_pending = any(one["is_own"] and not one["committed"] for one in column["cells"].values())
        column["rank"] = max(
            6 * (column is columns[-1]),
            5 * (is_pending or column["first"] in struck),
            4 * (at == split),
            3 * (column["last"] in ends),
            2 * (bool(own) and column is own[-1]),
            at == split - 1 or column["last"] + 1 in struck,
        )
    return select_columns(columns, MAX_COLUMNS)


def select_columns(columns: list[Column], count: int) -> list[Column]:
    """Keep the columns with the highest ranks, and among those the latest."""
    chosen = sorted(columns, key=lambda column: (column["rank"], column["first"]))[-count:]
    return sorted(chosen, key=lambda column: column["first"])


def _is_split(column: Column, members: int) -> bool:
    terms = {cell["term"] for cell in column["cells"].values()} - {0}
    return len(terms) > 1 or len(column["cells"]) < members


def _build_column(logs: list[Log], indexes: list[int]) -> Column:
    first, last = indexes[0], indexes[-1]
    cells, facts = {}, []
    for log in logs:
        if last <= log.start:
            cells[log.member] = Cell(
                text="snapshot", term=0, committed=True, is_own=False, facts=[]
            )
        elif entry := log.get_entry(first):
            facts = [log.cite(first, "index"), log.cite(last, "index")]
            count = compute("difference", facts[1], facts[0], constant(-1))
            text = _summarize_entries([log.get_entry(index).entry for index in indexes])
            cells[log.member] = Cell(
                text=text,
                term=entry.term,
                committed=last <= log.commit,
                is_own=getattr(entry.entry, "is_from_user", False),
                facts=[log.cite(first, "term"), count if text[0].isdigit() else constant(text)],
            )
    return Column(first=first, last=last, rank=0, cells=cells, facts=facts)


def _summarize_entries(entries: list[Any]) -> str:
    if not _is_background(entries[0]):
        return summarize_entry(entries[0])
    keys = (getattr(entry.get_first_write(), "key", b"") for entry in entries)
    are_renewals = all(key.startswith(RENEWAL_KEYS) for key in keys)
    noun = "other write" if len(entries) < 100 else "write"
    return plural(len(entries), "renewal" if are_renewals else noun)
