"""The concept inventory: fifteen questions in two parallel forms, for before and after the course.

Each question rewords a question from the course and uses the same option keys, so its correct
answer also comes from a running cluster. A wrong answer identifies a misconception. The result
includes the normalized gain of R. Hake (1998), which is (after − before) ÷ (1 − before). Answers
are stored only in the learner's progress file.
"""

from __future__ import annotations

from functools import cache
from typing import Any, NamedTuple

from kubelab.learn.catalog import LETTERS, PredictionQuestion
from kubelab.learn.checks import truncate_value
from kubelab.learn.exercises import lookup
from kubelab.learn.exercises.progress import get_progress_store
from kubelab.learn.packs.course import get_notebook_title
from kubelab.learn.predictions.misconceptions import get_correction
from kubelab.learn.rendering import Note, Renderable
from kubelab.learn.tables.loading import load_table

FORMS = ("before", "after")


class Question(NamedTuple):
    """The ID of the course question, the wording in each form, and the options by key."""

    moment: str
    asks: tuple[str, str]
    options: dict[str, str]

    def order_options(self, form: str) -> list[tuple[str, str]]:
        """Return (key, text) pairs. The forms differ in order, so memorizing letters does not
        help.
        """
        rows = list(self.options.items())
        return rows if form == FORMS[0] else rows[::-1]


@cache
def load_questions() -> tuple[Question, ...]:
    """Return the questions in `tables/concepts.yaml`."""
    return tuple(
        Question(name, (one["before"], one["after"]), one["options"])
        for name, one in load_table("concepts").items()
    )


@cache
def find_correct_key(moment: str, seed: int = 0) -> str:
    """Stage a question in a new cluster and return the key of its correct option."""
    asked = lookup.find_by_id(moment)
    assert isinstance(asked, PredictionQuestion)
    return str(asked.answer(asked.stage(seed)))


class ConceptInventory(Renderable):
    """One form of the inventory. It shows the questions or, once they are answered, the result."""

    def __init__(self, form: str, remark: str = "") -> None:
        self.form, self.remark = form, remark
        self.answers = str(get_progress_store().get_entry(f"inventory {form}").get("answers", ""))

    def plain(self) -> str:
        """Return the questions with their options, or the result."""
        if self.answers:
            return "\n".join(line for line in (self.remark, *self._format_result()) if line)
        lines = [f"Fifteen questions to answer {self.form} the course. If you are not sure, guess."]
        for number, one in enumerate(load_questions(), 1):
            lines.append(f"{number}. {one.asks[FORMS.index(self.form)]}")
            pairs = zip(LETTERS, one.order_options(self.form), strict=False)
            lines += [f"   {letter}) {text}" for letter, (_, text) in pairs]
        lines.append(
            f'Submit one letter per question, as in inventory("{self.form}", "abcab dacab …")'
        )
        return "\n".join([*lines, self.remark] if self.remark else lines)

    def find_mistakes(self) -> dict[str, str]:
        """Map the ID of each incorrectly answered question to its misconception."""
        results = {}
        for letter, one in zip(self.answers, load_questions(), strict=True):
            key = one.order_options(self.form)[LETTERS.index(letter)][0]
            if key != find_correct_key(one.moment):
                moment = lookup.find_by_id(one.moment)
                assert isinstance(moment, PredictionQuestion)
                results[one.moment] = moment.get_option(key).misconception
        return results

    def _format_result(self) -> list[str]:
        wrong = self.find_mistakes()
        count = len(load_questions())
        score = count - len(wrong)
        lines = [f"{self.form}: {score} of {count} correct"]
        first = ConceptInventory("before")
        if self.form == "after" and first.answers:
            before = count - len(first.find_mistakes())
            room = count - before
            gain = (score - before) / room if room else 0.0
            lines.append(
                f"before: {before}; normalized gain {gain:.2f} (a good course achieves 0.45)"
            )
        for moment, doubt in wrong.items():
            place = get_notebook_title(moment.partition(".")[0])
            lines.append(f"{place}: {get_correction(doubt) if doubt else 'work through it again'}")
        return lines


def inventory(form: str = "before", answers: Any = None) -> Renderable:
    """Show the self-assessment, or record your answers to it.

    Args:
        form: `before` or `after` the course.
        answers: A string with one letter for each question. Omit it to show the questions.

    Returns:
        The questions or your results, for display. An invalid argument produces a note that
        explains the problem.

    Example:
        >>> questions = learn.inventory("before")
    """
    if form not in FORMS:
        return Note(f"there is no form {truncate_value(repr(form), 40)}", 'use "before" or "after"')
    if answers is None:
        return ConceptInventory(form)
    letters = "".join(str(answers).lower().split())
    for number, one in enumerate(load_questions()):
        fit = LETTERS[: len(one.options)]
        if len(letters) <= number or letters[number] not in fit:
            actual = repr(letters[number]) if len(letters) > number else "no answer"
            return Note(
                f"question {number + 1} has {actual}", f"answer it with one of {', '.join(fit)}"
            )
    count = len(load_questions())
    if len(letters) > count:
        return Note(f"got {len(letters)} letters", f"enter {count} letters, one for each question")
    get_progress_store().get_entry(f"inventory {form}")["answers"] = letters
    get_progress_store().save()
    return ConceptInventory(form)
