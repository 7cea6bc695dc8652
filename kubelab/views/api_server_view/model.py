"""The data from which the API server view is drawn."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal, NamedTuple, TypedDict

from kubelab.explain.captions import Caption
from kubelab.sim.records.passages import Stage
from kubelab.views.core.drawing.evidence import Fact

REQUEST, WATCHES, RESPONSE = "request", "watches", "response"
ROWS = {
    Stage.AUTHENTICATION: "Authentication",
    Stage.AUTHORIZATION: "Authorization",
    Stage.DEFAULTS: "Defaults",
    Stage.MUTATING: "Mutating admission",
    Stage.VALIDATION: "Validation",
    Stage.VALIDATING: "Validating admission",
    Stage.STORAGE: "etcd",
    WATCHES: "Watches",
}

State = Literal["", "passed", "failed", "waiting"]


class Line(TypedDict):
    """A line of YAML. If there is too little room, the lines with the highest `rank` are left out.

    Attributes:
        sign: `+`, `~` or `−` where a field was added, changed or dropped.
        tag: Who did that.
        is_brief: Whether the line is cut off, rather than wrapped, if it is too long.
    """

    text: str
    tone: str
    sign: str
    tag: str
    rank: int
    is_brief: bool


class Entry(TypedDict):
    """A row of a table, which may be a check that has passed or failed."""

    cells: list[str]
    state: State


class Panel(TypedDict):
    """The evidence for a step: a table or an object, followed by sentences.

    Attributes:
        omitted: The number of the object's lines that are not in `lines`.
        error: The server's own words for a refusal.
    """

    title: str
    columns: list[str]
    entries: list[Entry]
    lines: list[Line]
    omitted: int
    error: str
    note: str


class Scene(NamedTuple):
    """What one step shows. `note` stays in the stage's row during the later steps."""

    caption: Caption
    panel: Panel
    note: str = ""
    state: State = "passed"


class Row(TypedDict):
    stage: str
    label: str
    note: str
    state: State


class Frame(TypedDict):
    """One step. Without a request, `method` is empty. `changes` has every field changed so far."""

    sender: str
    server: str
    method: str
    path: str
    status: str
    is_refused: bool
    stage: str
    rows: list[Row]
    panel: Panel
    changes: list[list[str]]
    title: str
    why: str
    is_failure: bool
    facts: list[Fact]


def make_entry(*cells: str, state: State = "") -> Entry:
    return Entry(cells=list(cells), state=state)


def make_panel(
    title: str, *entries: Entry, columns: Sequence[str] = (), error: str = "", note: str = ""
) -> Panel:
    return Panel(
        title=title,
        columns=list(columns),
        entries=list(entries),
        lines=[],
        omitted=0,
        error=error,
        note=note,
    )
