"""Count a class's first predictions, for the overview. They never affect a mark."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from kubelab.learn.exercises import lookup
from kubelab.learn.grading import lessons
from kubelab.learn.grading.assignment import GradedItem
from kubelab.learn.grading.results import StudentResult
from kubelab.learn.grading.submissions import Files
from kubelab.learn.packs import course, packs
from kubelab.learn.packs.items import QUESTION
from kubelab.learn.packs.results import progress
from kubelab.learn.packs.results.predictions import FirstPrediction, get_first


class MissedQuestion(NamedTuple):
    """A question, how many students answered it, and how many chose each wrong option."""

    id: str
    text: str
    answers: int
    mistakes: Counter[str]


def read_predictions(files: Files) -> dict[str, FirstPrediction]:
    """Return the first predictions in a student's progress files, by question."""
    predictions: dict[str, FirstPrediction] = {}
    for name, path in files.items():
        if name.lower().endswith(".json"):
            with suppress(ValueError):
                for question, entry in progress.parse_entries(path.read_bytes()).items():
                    if first := get_first(entry):
                        predictions.setdefault(question, first)
    return predictions


def list_missed(
    items: Sequence[GradedItem], results: Sequence[StudentResult]
) -> list[MissedQuestion]:
    """Return the missed questions of the assigned lessons, the most often missed first."""
    if not any(result.predictions for result in results):
        return []
    missed = []
    for name, text, options in _iter_questions(items):
        made = [result.predictions[name] for result in results if name in result.predictions]
        valid = [one for one in made if one.key in options]
        if mistakes := Counter(options[one.key] for one in valid if not one.is_right):
            missed.append(MissedQuestion(name, text, len(valid), mistakes))
    return sorted(missed, key=lambda one: -one.mistakes.total())


def _iter_questions(items: Sequence[GradedItem]) -> Iterator[tuple[str, str, dict[str, str]]]:
    """Yield IDs, texts and options from the teacher's files. A hand-in's IDs are never opened."""
    folders = {
        item.id.rpartition("/")[0]: Path(item.location).parent
        for item in items
        if Path(item.location).is_absolute()
    }
    for pack_name, folder in folders.items():
        pack = packs.read_pack(folder, pack_name)
        for name in pack.files:
            # An error in an item that was not assigned must not cost the teacher the reports.
            with suppress(packs.PackError):
                item = packs.load_item(pack, name)
                if item.kind == QUESTION:
                    yield item.id, item.text, {key: one.says for key, one in item.lettered.items()}
    prefixes = {item.id.replace("/", ".").partition(".")[0] for item in items}
    units = [lookup.load_unit(one) for one in course.list_lesson_folders() if one in prefixes]
    units += map(lessons.import_lesson, lessons.list_lesson_folders(one.location for one in items))
    for unit in units:
        for question in (*unit.moments, *unit.former):
            yield question.id, question.asks, {one.key: one.text for one in question.options}
