"""The chapters of a view that follows one thing, such as a lookup or a scheduling decision.

The view assigns each of its steps to a stage. Consecutive steps in the same stage are a chapter.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable
from itertools import takewhile
from typing import NamedTuple

from kubelab.explain.chapter import CHANGE, Chapter
from kubelab.explain.outline import MAX_CHAPTERS
from kubelab.sim.kernel import Event
from kubelab.sim.trace import Trace
from kubelab.views.core.cursor import Stops

# The number of stops to read on either side of the current one.
MAX_STOPS = 80


class Stages(NamedTuple):
    """What an event belongs to, such as a pod or a request, and the stage of each of its parts."""

    subject: Hashable
    labels: list[str]
    # Recognizes the subject's other events, if those of other subjects can come between them.
    includes: Callable[[Event], bool] | None = None
    # The pod that the other tabs show at this stage.
    pod: str = ""


def list_stage_chapters(
    trace: Trace, stops: Stops, focus: int, read: Callable[[int], Stages]
) -> list[Chapter]:
    """Return the chapters around a stop. Their titles are left for the view to write."""
    at = stops.count_stops_until(focus)
    if not at:
        return []
    subject, _, includes, _ = read(stops.ids[at - 1])
    before, after = (
        [stop for stop in side if includes(trace[stop - 1])]
        if includes
        else list(takewhile(lambda stop: read(stop).subject == subject, side))
        for side in (stops.ids[max(at - MAX_STOPS, 0) : at][::-1], stops.ids[at : at + MAX_STOPS])
    )
    chapters: list[Chapter] = []
    for stop in (*reversed(before), *after):
        for part, label in enumerate(read(stop).labels):
            start = chapters.pop().start if chapters and chapters[-1].label == label else stop
            chapters.append(
                Chapter(label, label, CHANGE, start, stop, trace[stop - 1].ns, part=part)
            )
    current = sum(chapter.end < focus for chapter in chapters)
    first = max(min(current - MAX_CHAPTERS // 2, len(chapters) - MAX_CHAPTERS), 0)
    return chapters[first : first + MAX_CHAPTERS]
