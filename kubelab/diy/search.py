"""The search for a failing story, and the shrinking of that story.

A story is a short list of steps, such as "scale to 5" or "crash the controller". A `Trial` plays
one story in a fresh world and raises `Violation` as soon as an invariant breaks. A `Stage` says
which stories to try. Nothing here depends on what the world is: it can be a cluster (see
`cluster_trial.py`), a single key-value store or a few Raft members.

The approach is that of property-based testing (QuickCheck) and of deterministic simulation testing.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from itertools import combinations
from typing import Any, NamedTuple

from kubelab.sim.mistakes import Mistake
from kubelab.sim.rng import Rng

# The most stories that are played to shrink one failure.
MAX_SHRINK_RUNS = 60


class Step:
    """A call to the trial's method `action`, after which `pause` simulated seconds pass.

    The method returns a sentence that describes what it did. Shrinking removes arbitrary steps, so
    a step must work in any state: if it does not apply, it does nothing and returns None.
    """

    def __init__(self, action: str, *args: object, pause: float = 0.0) -> None:
        self.action, self.args, self.pause = action, args, pause

    def __repr__(self) -> str:
        return f"Step({', '.join(map(repr, (self.action, *self.args)))}, pause={self.pause})"


class Belief(NamedTuple):
    """What the component believed about one subject, next to what was true."""

    subject: str
    believed: str
    actual: str


class Violation(Exception):
    """An invariant is broken. The message states it in one sentence."""

    def __init__(self, sentence: str, beliefs: Sequence[Belief] = ()) -> None:
        super().__init__(sentence)
        self.beliefs = tuple(beliefs)


class Trial:
    """One run of one story. Subclasses add a method for each kind of step."""

    # The column headings for `Belief.believed` and `Belief.actual`.
    headings = ("What your component believed", "What was true")
    # The description of the step in progress, if it has called `narrate`.
    current_sentence = ""
    # Whether the story has injected a fault.
    has_faults = False

    @classmethod
    def prepare(cls, program: type) -> Any:
        """Do the setup that all runs of a stage share, and return the constructor's argument."""
        return program

    def __init__(self, base: Any) -> None:
        """Create a fresh world from the result of `prepare`, without modifying that result."""

    def narrate(self, sentence: str) -> None:
        """Describe the step in progress, in case an invariant breaks before it returns."""
        self.current_sentence = sentence

    def wait(self, seconds: float) -> None:
        """Let simulated time pass. Check the invariants meanwhile, if they can break."""

    def check(self) -> None:
        """Raise Violation if an invariant is broken. This is called after every step."""

    def finish(self) -> None:
        """Repair all faults, and raise Violation unless the world reaches the right state."""

    def list_beliefs(self) -> Sequence[Belief]:
        """Explain a failure whose Violation has no beliefs. Only the final story is explained."""
        return ()

    def list_log(self) -> Sequence[str]:
        """Return the lines that the student's code printed."""
        return ()

    def show(self, violation: str) -> object:
        """Return a view that opens at the mistake, or None if the result's table is all there
        is.
        """
        return None


@dataclass(frozen=True)
class Stage:
    """One stage of a lab.

    Attributes:
        title: What the stage demands, such as "Cope with a stale cache".
        trial: The class that plays the stories.
        draw: A function that draws a random story.
        runs: How many random stories to play by default.
        examples: Stories that are always played first, whatever the seed.
        hint: What to think about when the stage fails.
    """

    title: str
    trial: type[Trial]
    draw: Callable[[Rng], Sequence[Step]]
    runs: int = 10
    examples: Sequence[Sequence[Step]] = ()
    hint: str = ""

    def generate_stories(self, seed: int | str, runs: int | None) -> Iterator[Sequence[Step]]:
        """Yield the examples and then the random stories."""
        yield from self.examples
        for number in range(self.runs if runs is None else runs):
            yield self.draw(Rng(seed, f"{self.title}/{number}"))


@dataclass(frozen=True)
class Failure:
    """A story that ended in a violation or a mistake.

    Attributes:
        steps: The steps that were played and had an effect.
        story: A sentence for each of those steps.
        error: What went wrong.
        trial: The trial, stopped at that moment.
        is_after_repair: Whether the story had ended, and its faults were being repaired.
    """

    steps: tuple[Step, ...]
    story: tuple[str, ...]
    error: Violation | Mistake
    trial: Trial
    is_after_repair: bool = False


def play_story(trial: Trial, steps: Sequence[Step]) -> Failure | None:
    """Play a story to its end, and return the failure if there is one."""
    played: list[Step] = []
    story: list[str] = []
    is_after_repair = False
    try:
        trial.check()
        for step in steps:
            # If the step itself raises, this description remains.
            played.append(step)
            story.append(_describe_call(step))
            trial.narrate(story[-1])
            try:
                sentence = getattr(trial, step.action)(*step.args)
            finally:
                story[-1] = trial.current_sentence
            if sentence is None:
                del played[-1], story[-1]
                continue
            story[-1] = sentence
            trial.check()
            trial.wait(step.pause)
            if step.pause >= 1:
                story[-1] = f"{sentence.removesuffix('.')}, then wait {step.pause:g} s."
        is_after_repair = trial.has_faults
        trial.finish()
    except (Violation, Mistake) as error:
        return Failure(tuple(played), tuple(story), error, trial, is_after_repair)
    return None


def _describe_call(step: Step) -> str:
    words = (step.action.replace("_", " ").capitalize(), *map(str, step.args))
    return " ".join(words) + "."


def shrink_failure(failure: Failure, play: Callable[[Sequence[Step]], Failure | None]) -> Failure:
    """Remove steps, one or two at a time, for as long as the story still fails."""
    remaining = MAX_SHRINK_RUNS
    while True:
        positions = range(len(failure.steps))
        for removed in (*combinations(positions, 1), *combinations(positions, 2)):
            if remaining == 0:
                return failure
            remaining -= 1
            shorter = play([step for i, step in enumerate(failure.steps) if i not in removed])
            if shorter is not None:
                failure = shorter
                break
        else:
            return failure
