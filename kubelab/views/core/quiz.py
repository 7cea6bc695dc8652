"""Ask the learner to predict the next step, and compare the prediction with the result.

The question is based on the current picture, and the answer is read from the picture after the
step, so no answers are stored. Step waits until the question is answered. Going back asks the
question again without scoring it.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.views.core.arguments import Misuse
from kubelab.views.core.drawing.palette import get_label

if TYPE_CHECKING:
    from kubelab.views.core.view import View

HINT = "You will be asked to predict each decision. Press Step to continue, or Back to try again."
CHOOSE = "Predict what happens next and press Submit. Then press Step to see the result."


class Question(NamedTuple):
    """A question for the learner. If `free` is true, the answer is typed instead of chosen."""

    key: str
    text: str
    options: tuple[str, ...]
    free: bool = False


@dataclass(frozen=True)
class Quiz:
    """A view's quiz: one function asks the next question, and one reads the answer once it is
    visible.
    """

    ask: Callable[[View], Question | None]
    answer: Callable[[View, Question], str | None]


class QuizSession:
    """The state of one view's quiz: the current question, the guess and the score."""

    def __init__(self, play: Quiz) -> None:
        self.play = play
        self.question: Question | None = None
        self.guess = ""
        self.sure = 1
        self.verdict: dict[str, Any] | None = None
        self.right = self.asked = 0

    def commit(self, guess: str, sure: int) -> None:
        """Record the learner's guess. Raises ValueError if there is no question."""
        if self.question is None:
            raise Misuse("there is no question at this step; press Step")
        self.guess, self.sure = guess.strip(), min(max(sure, 1), 3)

    def is_open(self) -> bool:
        """Check whether the learner must make a guess before the next step."""
        return self.question is not None and not self.guess

    def begin(self, view: View) -> None:
        """Ask the question for a new position, and discard any earlier guess."""
        self.question, self.guess, self.verdict = self.play.ask(view), "", None

    def on_step(self, view: View) -> None:
        """After a step, score the guess if the answer is now visible, and ask the next question."""
        question = self.question
        if question is not None:
            outcome = self.play.answer(view, question)
            if outcome is None:
                self.verdict = None
                return
            right = is_correct(self.guess, outcome)
            self.verdict = {
                "guess": self.guess,
                "outcome": outcome,
                "right": right,
                "sure": self.sure,
                "question": question.text,
            }
            self.asked += 1
            self.right += right
        self.guess = ""
        self.question = self.play.ask(view)

    def to_json(self) -> dict[str, Any]:
        """Return the quiz data that the page shows."""
        question = self.question
        return {
            "question": None
            if question is None
            else {
                "text": question.text,
                "options": list(question.options),
                "free": question.free,
                "guess": self.guess,
            },
            "verdict": self.verdict,
            "hint": HINT if question is None and self.verdict is None else "",
            "score": f"{self.right} of {self.asked} right" if self.asked else "",
        }


def is_correct(guess: str, outcome: str) -> bool:
    """Check whether a guess matches the outcome, ignoring case and a trailing dot."""
    return guess.strip().rstrip(".").lower() == outcome.strip().rstrip(".").lower()


ACTORS = (
    "You",
    "API server",
    "etcd",
    "Controller manager",
    "Scheduler",
    "Kubelet",
    "Container runtime",
    "kube-proxy",
    "Network",
    "DNS",
    "Nobody",
)


def get_actor_choice(component: str) -> str:
    """Return the entry in `ACTORS` that a component belongs to."""
    head = component.partition("/")[0]
    named = {
        "kernel": "Network",
        "runtime": "Container runtime",
        "tools": "Network",
        "coredns": "DNS",
        "resolver": "DNS",
        "faults": "You",
        "kubelet": "Kubelet",
        "kube-network-policies": "kube-proxy",
        "kubeadm": "You",
    }
    word = named.get(head) or get_label(head)
    return next((actor for actor in ACTORS if word.startswith(actor)), "You")


def _ask_next_actor(view: View) -> Question | None:
    key = f"{view.cursor.event}/{view.cursor.part}"
    return Question(key, "Which component acts next?", ACTORS)


def _read_next_actor(view: View, question: Question) -> str | None:
    cursor = view.cursor
    if view.alert:
        return "Nobody"
    return get_actor_choice(view.cluster.trace[cursor.focus - 1].target) if cursor.focus else None


# The default quiz, for views that do not define one, asks which component acts next.
NEXT_ACTOR_QUIZ = Quiz(_ask_next_actor, _read_next_actor)
