"""The interface that each type of view implements.

A kind has three pure functions. `frame(cluster, cursor, options)` collects plain data,
`draw(frame, width)` turns it into a picture, and `words(frame)` turns it into a sentence, alt text
and tables. `matters(cluster, by, options)` returns the test for the events at which the view stops.

Its `component` says what happened in that part of the cluster (see `frames/account.py`), and
its `stepper` says which steps the buttons take.

Everything else is optional. For example, `before(frame)` returns the state that the page shows
while a step's messages are still traveling.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.sim.kernel import Event
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing.picture import Picture
from kubelab.views.core.frames.words import Words

if TYPE_CHECKING:
    from kubelab.api.clusterlike import ClusterLike
    from kubelab.explain.chapters.chapter import Chapter
    from kubelab.explain.story import Story
    from kubelab.views.core.controls.control import Control
    from kubelab.views.core.drawing.sweep import Sweep
    from kubelab.views.core.frames.account import Component
    from kubelab.views.core.quiz import Quiz
    from kubelab.views.core.stepping.episodes import Episode
    from kubelab.views.core.stepping.stages import Stages
    from kubelab.views.core.stepping.steppers import StoryStepper
    from kubelab.views.core.view import View

DETAIL_LEVELS = ("message", "decision", "outcome")
# An extra level above the others, which compares outcomes while one parameter varies.
SWEEP = "sweep"
BY_CHAPTER = "chapter"

# A function that reports which side of a line drawn across the picture a point is on.
Side = Callable[[float, float], bool]


class Size(NamedTuple):
    """The size of a step. Without `by`, the buttons are *plain*: they keep to the story."""

    by: str
    is_plain: bool = False


@dataclass(frozen=True)
class Kind:
    """The definition of one type of view. The module docstring describes the required functions."""

    name: str
    title: Callable[[dict[str, Any]], str]
    frame: Callable[[Any, Cursor, dict[str, Any]], dict[str, Any]]
    draw: Callable[..., Picture]
    words: Callable[[dict[str, Any]], Words]
    matters: Callable[[Any, str, dict[str, Any]], Callable[[Event], bool]]
    # Whom the headline speaks for. It has no default, and is None for a view of the whole cluster.
    component: Component | None = field(kw_only=True)
    # How the view goes through chapters (see `stepping/steppers.py`).
    stepper: type[StoryStepper] = field(kw_only=True)
    parts: Callable[[Any, Event, dict[str, Any]], int] | None = None
    # A button specific to this view: its label, and the function that it runs on the cluster.
    action: tuple[str, Callable[[Any, dict[str, Any]], object]] | None = None
    # `controls` lists a frame's controls. `use` applies one that runs no command, and returns the
    # view to show. `selection_controls` adapts the standard controls of a selected kind and name.
    controls: Callable[[View, dict[str, Any]], list[Control]] | None = None
    selection_controls: Callable[[View, str, str, list[Control]], list[Control]] | None = None
    use: Callable[[View, str, str], View] | None = None
    # Handles a click on an item, in addition to selecting it. Returns True if it moved the view.
    pick: Callable[[View, str, str], bool] | None = None
    play: Quiz | None = None
    sweep: Sweep | None = None
    # Returns the two groups of components on either side of a line drawn across the picture.
    cut: Callable[[dict[str, Any], Picture, Side], tuple[list[str], list[str]]] | None = None
    # For a picture with a time axis, returns the first and last event between two x coordinates.
    span: Callable[[View, float, float], tuple[int, int]] | None = None
    # Returns the side panel's label and value rows for an item that is not an API object.
    details: Callable[[Any, Cursor, dict[str, Any], str, str], list[list[str]]] | None = None
    # For a type of item that only this view has, returns the whole side panel of a named item.
    panels: Mapping[str, Callable[[ClusterLike, int, str], dict[str, Any]]] = field(
        default_factory=dict, hash=False
    )
    # Returns whether periodic timers count as stops, in which case Step waits for them.
    routine: Callable[[Any, str, dict[str, Any]], bool] | None = None
    # Returns the frame before the step, with the actor highlighted, or None if no message travels.
    before: Callable[[dict[str, Any]], dict[str, Any] | None] | None = None
    # How long a step waits, in virtual time, for the requests that its decision sent.
    lands_ns: int = 0
    # Returns whether a later decision belongs to the same step as an earlier one.
    alike: Callable[[Any, Event, Event], bool] | None = None
    # Returns the kind and name of the item at a point inside a piece that contains many items.
    at: Callable[[dict[str, Any], Picture, str, float, float], tuple[str, str]] | None = None
    # The view that shows the inside of a selected item: its name, and a function that opens it.
    related: Callable[[View, str, str], tuple[str, Callable[[], View]] | None] | None = None
    # Returns the event to describe when Step finds no further stop, or 0 to keep the last stop.
    conclusion: Callable[[Any, Cursor], int] | None = None
    # Returns why no further stop can occur, given the options. Step then leaves the clock alone.
    explain_end: Callable[[Any, dict[str, Any]], str] | None = None
    # Assigns a stop to the view's own chapters. By default, the view tells the cluster's story.
    # While the view steps by these chapters, `frame` gets the option `by_stage`.
    stages: Callable[[Any, Event, dict[str, Any]], Stages] | None = None
    # Returns whether the options leave the subject open, so that the view can follow the story.
    is_general: Callable[[Mapping[str, object]], bool] | None = None
    # Returns the chapters of the cluster's story, for a view that shows only a part of the cluster.
    retell: Callable[[ClusterLike, Story, Mapping[str, object]], list[Chapter]] | None = None
    # Returns how many simulated seconds Play covers per second, for a frame. Play then does not
    # pause at each step, so the picture should show what is in flight at the cursor's time.
    pace: Callable[[dict[str, Any]], float] | None = None
    # Returns the cursor with which the view shows a position in the story, instead of a stop's.
    open_at: Callable[[View, Cursor], Cursor] | None = None
    # Returns the stop that describes a moment after the latest stop, if another does so better.
    find_result: Callable[[View, Cursor], int] | None = None
    # Whether a plain view opens on a fresh message only if that is part of an unfinished story.
    opens_on_result: bool = False
    # Returns whether a tab passes over a stop, unless it steps by message. While steps pass over
    # such stops, `frame` gets the option `folds`.
    folds: Callable[[ClusterLike, Event, Mapping[str, object]], bool] | None = None
    # Draws a frame in the little room beside a task's file.
    draw_small: Callable[[dict[str, object], float], Picture] | None = None
    # Lists what an output's steps cover, given its last picture and whether to include its chips.
    list_episodes: Callable[[View, Cursor, bool], Sequence[Episode | Story]] | None = None


def get_detail_levels(kind: Kind) -> tuple[str, ...]:
    """Return the levels of detail that a type of view supports."""
    levels = (*DETAIL_LEVELS, BY_CHAPTER) if kind.stepper.has_chapters else DETAIL_LEVELS
    return (*levels, SWEEP) if kind.sweep is not None else levels
