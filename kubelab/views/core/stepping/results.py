"""What the search for a step returns."""

from __future__ import annotations

from collections.abc import Generator
from typing import NamedTuple

from kubelab.views.core.cursor import Cursor

THE_END = "This is the end of the story. Change something to begin another, or press Replay."
RAN_TO_END = "The story has now run to its end, with no further step for this view."


class Arrival(NamedTuple):
    """The result of a step.

    Attributes:
        cursor: What the view shows.
        shared: The position in the story, if the view shows it through a step of its own.
        notice: Why there was no further step.
        is_over: Whether none can follow. The player then offers Replay instead of the notice.
        is_animated: Whether the step's messages travel.
    """

    cursor: Cursor
    shared: Cursor | None = None
    notice: str = ""
    is_over: bool = False
    is_animated: bool = True


# A step yields while it runs the cluster, so that the page can show its progress.
Stepping = Generator[None, None, Arrival]


def halt(cursor: Cursor, notice: str) -> Arrival:
    return Arrival(cursor, notice=notice, is_animated=False)


def stay_at_end(cursor: Cursor, shared: Cursor | None = None, notice: str = THE_END) -> Arrival:
    return Arrival(cursor, shared, notice, is_over=True, is_animated=False)
