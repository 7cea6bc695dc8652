"""Walk through any view by chapter, and check the laws that hold for all of its steps.

`walk` returns the steps and leaves the view on the last one, which is where `check_back` begins.
"""

from itertools import pairwise
from typing import NamedTuple

from kubelab.explain.chapters.chapter import ENDING, WAIT

MAX_STEPS = 120


class Step(NamedTuple):
    """What a view shows once a step has come to rest."""

    label: str
    # The kind of the story's chapter, or an empty string for a stage of the view's own.
    kind: str
    words: str
    # The position and the markup of each piece, by its key.
    picture: dict
    frame: dict
    cursor: tuple


def read_step(view):
    frame, cursor = view.frame, view.cursor
    state = view.state(frame, has_causes=False)
    track, sentence = state["head"]["chapters"], state["head"]["sentence"]
    stops, at = track["items"], track["at"]
    pieces = (one for one in state["picture"].pieces if one.body and not one.passing)
    return Step(
        label=stops[at][0] if at < len(stops) else "",
        kind=cursor.chapter.kind if cursor.chapter else "",
        words=f"{sentence['what']} {sentence['why']}".strip(),
        picture={one.key: (round(one.x, 1), round(one.y, 1), one.body) for one in pieces},
        frame=frame,
        cursor=cursor,
    )


def _locate(cursor):
    """Identify a step. The last stage stays on the screen while the clock goes on to the ending."""
    return cursor.order if cursor.chapter or not cursor.focus else (cursor.focus, cursor.part)


def walk(view):
    """Return the current step of a view that steps by chapter, and all that follow it."""
    steps = [read_step(view)]
    while _locate(view.step().cursor) != _locate(steps[-1].cursor):
        steps.append(read_step(view))
        assert len(steps) < MAX_STEPS, "the steps do not end"
    return steps


def check_each_step_changes_the_picture(steps, is_exempt=lambda step: False):
    """Apart from waits, the ending and exempt steps, no step looks like the one before it."""
    assert steps[1:], "there are no two steps to compare"
    for before, after in pairwise(steps):
        if after.kind not in (WAIT, ENDING) and not is_exempt(after):
            is_same = sorted(before.picture.values()) == sorted(after.picture.values())
            assert not is_same, f"{after.label} changes nothing: {after.words}"


def check_back(view, steps):
    """From the last of some steps, Back shows the picture of each earlier one again."""
    assert steps[1:], "there is no step to go back to"
    for step in reversed(steps[:-1]):
        again = read_step(view.back())
        changed = sorted({key for key, _ in step.picture.items() ^ again.picture.items()})
        assert not changed, f"Step showed {step.words!r}, and Back {again.words!r}: {changed}"
