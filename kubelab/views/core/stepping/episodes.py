"""Turn the subjects of a picture into chapters, and fold them if there are too many."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from itertools import groupby
from typing import NamedTuple

from kubelab.explain.chapters.chapter import Chapter
from kubelab.explain.readers.milestone_kinds import REPEATS
from kubelab.views.core.frames.words import plural


class Episode(NamedTuple):
    """One lookup, decision or write that an output's steps cover, or several that share a step.

    Attributes:
        stops: The view's stops about it.
        noun: What to call it when several are counted.
        name: Its label on the track if it takes one step. The default is that of its last stage.
        is_brief: Whether it takes one step, which shows its result.
        is_repeat: Whether it only does again what an earlier one did, so that it is folded first.
        size: The number of lookups, decisions or writes that it stands for.
        skips: The last stop and part of each chapter that an earlier episode has already told.
    """

    stops: Sequence[int]
    noun: str
    name: str = ""
    is_brief: bool = False
    is_repeat: bool = False
    size: int = 1
    skips: Sequence[tuple[int, int]] = ()


# Returns the chapters that some stops form.
ReadChapters = Callable[[Sequence[int]], list[Chapter]]


def list_chapters(episode: Episode, read: ReadChapters) -> list[Chapter]:
    if not episode.is_brief:
        return [one for one in read(episode.stops) if (one.end, one.part) not in episode.skips]
    last = read(episode.stops[-1:])[-1]
    last = last._replace(start=episode.stops[0])
    if episode.name:
        last = last._replace(label=episode.name, title=episode.name)
    return [last._replace(importance=REPEATS) if episode.is_repeat else last]


def fold(episodes: list[Episode], read: ReadChapters, limit: int) -> list[Episode]:
    """Shorten episodes until their chapters fit a limit. The first stages always stay."""
    for shorter in _iter_shorter(episodes):
        # Counting stages means reading them, which too many episodes are not worth.
        if len(shorter) > limit:
            continue
        if sum(1 if one.is_brief else len(list_chapters(one, read)) for one in shorter) <= limit:
            break
    return shorter


def _iter_shorter(episodes: list[Episode]) -> Iterator[list[Episode]]:
    """Yield ever shorter ways to tell some episodes, beginning with the whole."""
    yield episodes
    episodes = _join_runs(episodes, lambda one: one.is_repeat)
    yield episodes
    detailed = [index for index, one in enumerate(episodes) if not one.is_brief]
    # The first one teaches the stages, and the last one is usually in the picture.
    for index in detailed[1:-1]:
        episodes[index] = episodes[index]._replace(is_brief=True)
        yield episodes
    yield _join_runs(episodes, lambda one: one.is_brief)
    if len(detailed) > 1:
        episodes[detailed[-1]] = episodes[detailed[-1]]._replace(is_brief=True)
        yield _join_runs(episodes, lambda one: one.is_brief)


def _join_runs(episodes: list[Episode], can_join: Callable[[Episode], bool]) -> list[Episode]:
    """Make one step of each run of episodes, apart from its first and its last."""
    result: list[Episode] = []
    for is_joined, group in groupby(episodes, can_join):
        run = list(group)
        middle = run[1:-1]
        if is_joined and len(middle) > 1:
            size, noun = sum(one.size for one in middle), run[0].noun
            stops = middle[0].stops[0], middle[-1].stops[-1]
            run[1:-1] = [
                Episode(stops, noun, plural(size, noun), is_brief=True, is_repeat=True, size=size)
            ]
        result += run
    return result
