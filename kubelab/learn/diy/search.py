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
from typing import Any, NamedTuple, TypeVar

from kubelab.sim.rng import Rng
from kubelab.sim.user_code.mistakes import Mistake

# The most stories that are played to shrink one failure.
MAX_SHRINK_RUNS = 100

T = TypeVar("T")


class Step:
    """A call to the trial's method `action`, after which `pause` simulated seconds pass.

    The method returns a sentence that describes what it did. Shrinking removes arbitrary steps, so
    a step must work in any state: if it does not apply, it does nothing and returns None.
    Shrinking also removes items from the lists and dicts in `args`, but never from a tuple.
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
    """An invariant is broken. The message states it in one sentence, and `hint` gives its rule."""

    def __init__(self, sentence: str, beliefs: Sequence[Belief] = (), hint: str = "") -> None:
        super().__init__(sentence)
        self.beliefs, self.hint = tuple(beliefs), hint


class Trial:
    """One run of one story. Subclasses add a method for each kind of step."""

    # The column headings for `Belief.believed` and `Belief.actual`.
    headings = ("What your cache held", "What was true")
    # The description of the step in progress, if it has called `narrate`.
    current_sentence = ""
    # What happened before the first step. It is told only if an invariant was broken by then.
    opening: tuple[str, ...] = ()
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

    def choose_hint(self, failure: Failure) -> str:
        """Return the hint for a shrunk failure, in which every remaining step matters."""
        return failure.error.hint if isinstance(failure.error, Violation) else ""

    def list_beliefs(self) -> Sequence[Belief]:
        """Explain a failure whose Violation has no beliefs. Only the final story is explained."""
        return ()

    def describe_beliefs_moment(self) -> str:
        """Say which moment `list_beliefs` describes, if it comes before the violation."""
        return ""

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
        hint: What to think about after a violation that has no hint of its own.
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
        story: A sentence for each of those steps, and for anything that `finish` did.
        error: What went wrong.
        trial: The trial, stopped at that moment.
        is_after_repair: Whether the story had ended, and its faults were being repaired.
    """

    steps: tuple[Step, ...]
    story: tuple[str, ...]
    error: Violation | Mistake
    trial: Trial
    is_after_repair: bool = False

    def find_step_hint(self, hints: dict[str, str]) -> str:
        """Return the first of some hints, which are keyed by action, that applies to the story."""
        actions = [step.action for step in self.steps]
        return next((hint for action, hint in hints.items() if action in actions), "")


def draw_subset(rng: Rng, items: Sequence[T], least: int = 0, most: int | None = None) -> list[T]:
    """Draw a random number of distinct items, in random order."""
    most = len(items) if most is None else most
    return rng.shuffled(items)[: least + rng.randbelow(most - least + 1)]


def play_story(trial: Trial, steps: Sequence[Step]) -> Failure | None:
    """Play a story to its end, and return the failure if there is one."""
    played: list[Step] = []
    story: list[str] = []
    is_after_repair = False
    try:
        story += trial.opening
        trial.check()
        story.clear()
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
        trial.narrate("")
        try:
            trial.finish()
        finally:
            story += [trial.current_sentence] if trial.current_sentence else []
    except (Violation, Mistake) as error:
        return Failure(tuple(played), tuple(story), error, trial, is_after_repair)
    return None


def _describe_call(step: Step) -> str:
    words = (step.action.replace("_", " ").capitalize(), *map(str, step.args))
    return " ".join(words) + "."


def _simplify(value: object) -> Iterator[object]:
    """Yield the copies of a value in which one list or dict has fewer items."""
    if isinstance(value, dict):
        for removed in value:
            yield {key: item for key, item in value.items() if key != removed}
    if isinstance(value, list):
        if len(value) > 3:
            yield from (value[: len(value) // 2], value[len(value) // 2 :])
        yield from (value[:at] + value[at + 1 :] for at in range(len(value)))
    if isinstance(value, (list, tuple)):
        build = getattr(value, "_make", type(value))
        for at, item in enumerate(value):
            for simpler in _simplify(item):
                yield build([*value[:at], simpler, *value[at + 1 :]])


def _remove_runs(steps: Sequence[Step]) -> Iterator[Sequence[Step]]:
    size = len(steps)
    while size:
        size //= 2
        for at in range(0, len(steps), size or 1):
            yield [*steps[:at], *steps[at + (size or 1) :]]


def _remove_data(steps: Sequence[Step]) -> Iterator[Sequence[Step]]:
    for at, step in enumerate(steps):
        for args in _simplify(step.args):
            assert isinstance(args, tuple)
            yield [*steps[:at], Step(step.action, *args, pause=step.pause), *steps[at + 1 :]]


def _remove_pairs(steps: Sequence[Step]) -> Iterator[Sequence[Step]]:
    for removed in combinations(range(len(steps)), 2):
        yield [step for at, step in enumerate(steps) if at not in removed]


def shrink_failure(failure: Failure, play: Callable[[Sequence[Step]], Failure | None]) -> Failure:
    """Remove steps, and items of their data, for as long as the story still fails."""
    tried: set[str] = set()

    def attempt(steps: Sequence[Step]) -> Failure | None:
        if repr(steps) in tried or len(tried) == MAX_SHRINK_RUNS:
            return None
        tried.add(repr(steps))
        shorter = play(steps)
        # A broken rule says more than an exception that it causes later.
        if shorter and isinstance(shorter.error, Mistake) and isinstance(failure.error, Violation):
            return None
        return shorter

    previous = None
    while failure is not previous:
        previous = failure
        for propose in (_remove_runs, _remove_data, _remove_pairs):
            while shorter := next(filter(None, map(attempt, propose(failure.steps))), None):
                failure = shorter
    return failure
