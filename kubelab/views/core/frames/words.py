"""The text form of a picture: a sentence, alt text and tables.

Everything that a drawing shows should also be available as text, for readers who cannot see it.
"""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from kubelab.explain.captions import Caption
from kubelab.sim.interface.plurals import format_count


@dataclass(frozen=True)
class Table:
    """A table of text. `changed` lists the (row, column) cells that the current step changed."""

    caption: str
    columns: tuple[str, ...]
    rows: tuple[tuple[str, ...], ...]
    changed: tuple[tuple[int, int], ...] = ()

    def to_json(self) -> dict[str, Any]:
        """Return the table's data for the page, with "(changed)" appended to each changed cell."""
        marked = set(self.changed)
        rows = [
            [f"{cell} (changed)" if (r, c) in marked else cell for c, cell in enumerate(row)]
            for r, row in enumerate(self.rows)
        ]
        return {"caption": self.caption, "columns": list(self.columns), "rows": rows}


def mark_changed_cells(before: tuple[Table, ...], after: tuple[Table, ...]) -> tuple[Table, ...]:
    """Return the tables in `after`, marking the cells that differ from `before`.

    Rows are matched by their first cell. In a new row, only that cell is marked. Nothing is marked
    in a new table.
    """
    old_tables = {table.caption: _index_rows(table) for table in before}
    out = []
    for table in after:
        old = old_tables.get(table.caption)
        marks = []
        for r, (head, row) in enumerate(_index_rows(table).items() if old is not None else ()):
            previous = (old or {}).get(head, row)
            marks += [(r, c) for c, cell in enumerate(row) if cell != previous[c]]
            marks += [(r, 0)] if head not in (old or {}) else []
        out.append(replace(table, changed=tuple(marks)))
    return tuple(out)


def _index_rows(table: Table) -> dict[tuple[str, int], tuple[str, ...]]:
    """Index rows by their first cell and by the number of earlier rows with the same first cell."""
    seen: dict[str, int] = {}
    out = {}
    for row in table.rows:
        seen[row[0]] = seen.get(row[0], -1) + 1
        out[row[0], seen[row[0]]] = row
    return out


class Narration(NamedTuple):
    """A view's own sentence for a step, with the `actor` and `who` for its `Words`."""

    text: str
    actor: str = ""
    who: str = ""


@dataclass(frozen=True)
class Words:
    """The text of one frame. If `sentence` is empty, the event's own description is used.

    `why` is appended to the reason that the sentence gives. `actor` and `who` set the actor's color
    and name if the actor is not the component that handled the event. `result` sums up the stage
    that ends with this step. It replaces an empty `sentence`, and any other in a step by chapter.
    `result_who` names its actor, if that differs from the step's.
    """

    alt: str
    sentence: str = ""
    why: str = ""
    actor: str = ""
    who: str = ""
    tables: tuple[Table, ...] = field(default=())
    result: Caption | None = None
    result_who: str = ""
    # What the picture shows, in one clause that gives no cause.
    summary: str = ""
    # Whether `result` or `why` also explains the story's chapter, and not only a step.
    explains_story: bool = False
    # Whether the picture has moved on since the step, so that the headline gives the step's age.
    tells_age: bool = False
    # Whether the picture shows what the user has clicked, entered or stepped to.
    is_chosen: bool = False
    # Whether the picture shows the state at the cursor, however old the cursor's step is.
    shows_state: bool = False
    # What the user can do with the picture, to follow a healthy ending or a task's symptom.
    hint: str = ""


plural = format_count
