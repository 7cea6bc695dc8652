"""Put a frame into words, for readers who cannot see the picture."""

from __future__ import annotations

from kubelab.sim.interface.plurals import format_count
from kubelab.views.controllers_view.frame import Frame
from kubelab.views.controllers_view.rows import Comparison, Row
from kubelab.views.core.frames.words import Table, Words


def format_current(comparison: Comparison) -> str:
    current, old = comparison["current"], comparison["old"]
    return f"{current} new, {old} old" if old else current


def _name_subject(row: Row) -> str:
    return f"{row['subject']} ({row['note']})" if row["note"] else row["subject"]


def describe_row(row: Row) -> str:
    """Put a row into one line."""
    state = row["saw"]
    if comparison := row["comparison"]:
        desired, current = comparison["captions"]
        state = f"{desired} {comparison['desired']}, {current} {format_current(comparison)}"
    clauses = filter(None, (_name_subject(row), state, row["action"], row["refusal"]))
    return f"{row['label']}: {', '.join(clauses)}"


def describe_frame(frame: Frame) -> Words:
    """Return the alt text and the table."""
    rows = frame["rows"]
    count = format_count(len({row["name"] for row in rows}), "controller")
    absence = (
        "This controller has not acted." if frame["controller"] else "No controller has acted."
    )
    sentences = [
        f"The desired and the current state of {count}." if rows else absence,
        "The API server is stopped." if frame["api_stopped"] else "",
        frame["outage"],
        *(f"{describe_row(row)}." for row in rows if _is_news(row)),
    ]
    cells = tuple(
        (
            row["label"],
            _name_subject(row),
            row["comparison"]["desired"] if row["comparison"] else "",
            format_current(row["comparison"]) if row["comparison"] else row["saw"],
            row["action"],
        )
        for row in rows
    )
    table = Table("Controllers", ("controller", "object", "desired", "current", "action"), cells)
    alt = " ".join(filter(None, sentences))
    return Words(alt=alt, tables=(table,) if rows else (), tells_age=True)


def _is_news(row: Row) -> bool:
    differs = bool(row["comparison"] and row["comparison"]["differs"])
    return differs or row["state"] not in ("idle", "stopped")
