"""The chapters of a view that follows one thing, such as a lookup or a scheduling decision.

The view assigns each of its steps to a stage. Consecutive steps in the same stage are a chapter.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable
from itertools import takewhile
from typing import NamedTuple

from kubelab.explain.chapters.chapter import CHANGE, Chapter
from kubelab.explain.chapters.shortening import MAX_CHAPTERS
from kubelab.explain.readers.milestone_kinds import REPEATS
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
    # Names the subject of an event that shares the track with this one, as replicas do.
    series: Callable[[Event], str] | None = None
    # How long Step waits for the rest of the stage, if that can include a timeout.
    timeout_ns: int = 0
    # Whether the last part is an answer to the caller, which needs no further work.
    is_answer: bool = False


def _list_track_stops(
    trace: Trace, stops: Stops, at: int, read: Callable[[int], Stages]
) -> list[int]:
    """List the stops on the same track as the last of the first `at`, one subject after another."""
    stages = read(stops.ids[at - 1])
    subject, includes, series = stages.subject, stages.includes, stages.series
    first, last = max(at - MAX_STOPS, 0), at + MAX_STOPS
    if series:
        groups: dict[Hashable, list[int]] = {}
        for stop in stops.ids[first:last]:
            if name := series(trace[stop - 1]):
                groups.setdefault(name, []).append(stop)
        # Each subject has at least one chapter, so those that are further away need not be read.
        own = list(groups).index(subject)
        first = max(min(own - MAX_CHAPTERS // 2, len(groups) - MAX_CHAPTERS), 0)
        nearest = list(groups.values())[first : first + MAX_CHAPTERS]
        return [stop for group in nearest for stop in group]
    if includes:
        return [stop for stop in stops.ids[first:last] if includes(trace[stop - 1])]
    before, after = (
        list(takewhile(lambda stop: read(stop).subject == subject, side))
        for side in (stops.ids[first:at][::-1], stops.ids[at:last])
    )
    return [*reversed(before), *after]


def list_stage_chapters(
    trace: Trace, stops: Stops, focus: int, read: Callable[[int], Stages]
) -> list[Chapter]:
    """Return the chapters around a stop. Their titles are left for the view to write."""
    at = stops.count_stops_until(focus)
    if not at:
        return []
    track, stop = _list_track_stops(trace, stops, at, read), stops.ids[at - 1]
    chapters = [
        one if read(one.end).subject == read(track[0]).subject else one._replace(importance=REPEATS)
        for one in join_stages(trace, track, read)
    ]
    later = track[track.index(stop) :] if stop in track else track
    current = next((index for index, one in enumerate(chapters) if one.end in later), 0)
    first = max(min(current - MAX_CHAPTERS // 2, len(chapters) - MAX_CHAPTERS), 0)
    return chapters[first : first + MAX_CHAPTERS]


def join_stages(trace: Trace, stops: Iterable[int], read: Callable[[int], Stages]) -> list[Chapter]:
    """Return a chapter for each run of steps in the same stage."""
    chapters: list[Chapter] = []
    for stop in stops:
        for part, label in enumerate(read(stop).labels):
            start = chapters.pop().start if chapters and chapters[-1].label == label else stop
            chapters.append(
                Chapter(label, label, CHANGE, start, stop, trace[stop - 1].ns, part=part)
            )
    return chapters
