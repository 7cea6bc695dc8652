"""Elastic tab stops, which align kubectl's tables and the blocks of `describe`.

A column is a run of adjacent lines that all have a tab-terminated cell at that position, and each
run has its own width. The last cell of a line is not part of any column.

Upstream: Go's text/tabwriter, as configured in k8s.io/cli-runtime/pkg/printers and describe.go.
"""

from __future__ import annotations

from collections.abc import Sequence


def align_columns(text: str, *, least: int = 0, padding: int = 2) -> str:
    """Replace tabs with enough spaces to align the columns."""
    lines = [line.split("\t") for line in text.split("\n")]
    out: list[str] = []
    _format_columns(lines, 0, len(lines), [], least, padding, out)
    return "\n".join(out)


def escape_terminal(text: str) -> str:
    """Escape the characters that could move the cursor or change the terminal's colors."""
    return text.replace("\x1b", "^[").replace("\r", "\\r")


def format_rows(table: Sequence[Sequence[str]], *, least: int = 6, padding: int = 3) -> str:
    """Format rows of cells as `kubectl get` does."""
    text = "\n".join("\t".join(map(escape_terminal, row)) for row in table)
    return align_columns(text, least=least, padding=padding) + "\n" if table else ""


def _format_columns(
    lines: list[list[str]],
    first: int,
    end: int,
    widths: list[int],
    least: int,
    padding: int,
    out: list[str],
) -> None:
    column, at = len(widths), first
    while at < end:
        if column >= len(lines[at]) - 1:
            at += 1
            continue
        _write(lines[first:at], widths, out)
        first, width = at, least
        while at < end and column < len(lines[at]) - 1:
            width = max(width, len(lines[at][column]) + padding)
            at += 1
        _format_columns(lines, first, at, [*widths, width], least, padding, out)
        first = at
        at += 1
    _write(lines[first:end], widths, out)


def _write(lines: list[list[str]], widths: list[int], out: list[str]) -> None:
    for line in lines:
        cells = [
            cell.ljust(widths[at]) if at < len(widths) else cell for at, cell in enumerate(line)
        ]
        out.append("".join(cells))
