"""Short tables for the results of the public API, as plain text and as HTML.

Cells can contain text that a user or a simulated program wrote. Both formats therefore escape
control characters, and the HTML format also escapes markup.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from html import escape
from typing import TYPE_CHECKING, NamedTuple, Protocol

from kubelab.sim.host import optional
from kubelab.sim.interface.escaping import escape_line
from kubelab.sim.interface.notices import Notices

if TYPE_CHECKING:
    import pandas

# A longer table shows only its first and last rows, and a longer cell is cut off.
MAX_ROWS = 60
MAX_CELL_LENGTH = 240
# A result does not know its cluster, so a script gets each note about results only once.
_NOTICES = Notices()


class Printer(Protocol):
    """The part of IPython's pretty printer that `_repr_pretty_` needs."""

    def text(self, text: str, /) -> None: ...
    def pretty(self, value: object, /) -> None: ...


def format_printable(value: object) -> str:
    """Format a value as a single line that contains no control characters."""
    text = "" if value is None else f"{value:.6g}" if isinstance(value, float) else str(value)
    if len(text) > MAX_CELL_LENGTH:
        text = text[: MAX_CELL_LENGTH - 1] + "…"
    return escape_line(text)


class Table(NamedTuple):
    """Rows to display, with optional lines of text above and below them."""

    columns: Sequence[str]
    rows: Sequence[Sequence[object]]
    above: Sequence[str] = ()
    below: Sequence[str] = ()

    def _build_cells(self) -> tuple[list[list[str]], list[str]]:
        """Return the heading and the rows that fit, followed by the lines below the table."""
        rows, below = self.rows, list(self.below)
        if len(rows) > MAX_ROWS:
            half = MAX_ROWS // 2
            below.insert(0, f"{len(rows)} rows, of which the first and last {half} are shown.")
            rows = [*rows[:half], ["…"] * len(self.columns), *rows[-half:]]
        cells = [[format_printable(cell) for cell in row] for row in (self.columns, *rows)]
        return cells if rows else [], below

    def text(self) -> str:
        """Render the table in aligned columns."""
        cells, below = self._build_cells()
        widths = [max(map(len, column)) for column in zip(*cells, strict=True)]
        lines = ["  ".join(map(str.ljust, row, widths)).rstrip() for row in cells]
        return "\n".join(
            [*map(format_printable, self.above), *lines, *map(format_printable, below)]
        )

    def to_html(self) -> str:
        """Render the table as HTML."""
        cells, below = self._build_cells()
        table = ""
        if cells:
            body = "".join(_format_html_row("td", row) for row in cells[1:])
            head = _format_html_row("th", cells[0])
            table = f"<table><thead>{head}</thead><tbody>{body}</tbody></table>"
        # The classes stop MathJax from typesetting text between dollar signs.
        content = _format_html_lines(self.above) + table + _format_html_lines(below)
        return f'<div class="tex2jax_ignore mathjax_ignore">{content}</div>'


def _format_html_row(tag: str, cells: Iterable[str]) -> str:
    content = "".join(f'<{tag} style="text-align:left">{escape(cell)}</{tag}>' for cell in cells)
    return f"<tr>{content}</tr>"


def _format_html_lines(lines: Iterable[str]) -> str:
    return "".join(f"<div>{escape(format_printable(line))}</div>" for line in lines)


def to_dataframe(
    records: Sequence[Mapping[str, object]], columns: Sequence[str] = (), note: str = ""
) -> pandas.DataFrame:
    """Build a DataFrame, which has `columns` if there are no records.

    A DataFrame has no place for a `note` on what the records leave out, so that is printed.
    """
    # pandas is optional, so it is only imported here.
    optional.require("pandas", "to_pandas()", instead="use to_records()")
    import pandas

    if note:
        _NOTICES.show(note, f"Note: {note}")
    return pandas.DataFrame(records, columns=None if records else list(columns) or None)


class Convertible:
    """A result that converts to records or to a DataFrame."""

    __slots__ = ()
    # The columns of a result without rows.
    _columns: tuple[str, ...] = ()
    # What a reader of the rows needs to know about them.
    _note = ""

    def to_records(self) -> list[dict[str, object]]:
        """Convert the result to plain data.

        Returns:
            One dictionary per row, suitable for `csv.DictWriter` or `pandas.DataFrame`.

        Example:
            >>> c.why("pod/client").to_records()[0]["actor"]
            'you'
        """
        raise NotImplementedError

    def to_pandas(self) -> pandas.DataFrame:
        """Convert the result to a pandas DataFrame.

        Returns:
            A DataFrame with the rows of `to_records`.

        Raises:
            ImportError: pandas is not installed.

        Example:
            >>> c.why("pod/client").to_pandas()["actor"][0]
            'you'
        """
        return to_dataframe(self.to_records(), self._columns, self._note)


class TableDisplay(Convertible):
    """A result that a notebook displays as a table. Its `repr` and `str` are not affected."""

    __slots__ = ()

    def _build_table(self) -> Table:
        raise NotImplementedError

    def _repr_pretty_(self, printer: Printer, cycle: bool) -> None:
        printer.text(self._build_table().text())

    def _repr_html_(self) -> str:
        return self._build_table().to_html()


class Tabular(TableDisplay):
    """A result that also prints as a table."""

    __slots__ = ()

    def __repr__(self) -> str:
        return self._build_table().text()
