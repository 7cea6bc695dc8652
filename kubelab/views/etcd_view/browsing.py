"""Remember what the user has opened in the history. None of it moves the view in time."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.story import get_story
from kubelab.views.core.cursor import Cursor

ROUTINE, VALUE, BACK = "routine writes", "whole value", "story"
# The fold that shows the writes of all writers to one key, also from before the story.
KEY_HISTORY = "key history"


class Browsing(NamedTuple):
    """The open `folds` last for a story, and everything else until the next step.

    Attributes:
        write: The name of the write that the user has clicked, on the row of `key`.
        writer: If set, the history opens this writer's cell with `write`, or `KEY_HISTORY`.
        last_column: The index of the column up to which the user has paged.
        shows_contents: Whether the user has asked for the keys by kind, or else for the writes.
    """

    story: int
    step: tuple[int, ...]
    folds: tuple[str, ...] = ()
    write: str = ""
    key: str = ""
    writer: str = ""
    last_column: int | None = None
    shows_value: bool = False
    shows_contents: bool | None = None

    def toggle(self, fold: str) -> Browsing:
        """Open a fold, or close it if it is open."""
        if fold == VALUE:
            return self._replace(shows_value=not self.shows_value)
        if fold == BACK:
            return self._replace(writer="", write="", last_column=None)
        others = tuple(one for one in self.folds if one != fold)
        folds = others if fold in self.folds else (*others, fold)
        return Browsing(self.story, self.step, folds, shows_contents=self.shows_contents)


def get_browsing(cluster: ClusterLike, cursor: Cursor, options: Mapping[str, object]) -> Browsing:
    """Return what is still open at a cursor."""
    step = (cursor.focus, *cursor.order)
    story, last = get_story(cluster, cursor.event).start, options.get("browsing")
    if not isinstance(last, Browsing) or last.story != story:
        return Browsing(story, step)
    # The present of a served cluster moves on by itself, so only another focus is another step.
    is_same = last.step == step or (cluster.history.is_served and last.step[0] == cursor.focus)
    return last if is_same else Browsing(story, step, last.folds)
