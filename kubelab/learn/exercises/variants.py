"""Review questions: course questions with a new scenario, new wording and reordered options.

`recall` asks them a few notebooks later, and the changes keep learners from relying on a remembered
letter. The option keys must match those of the original question, because its staged cluster
provides the correct answer. A prediction is stored separately from the original, under an ID such
as `06.a again`. The texts are in `tables/variants.yaml`.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any

from kubelab.learn.catalog import REVIEW_SUFFIX, PredictionQuestion, UnknownIdError
from kubelab.learn.exercises import lookup
from kubelab.learn.exercises.concepts import load_questions
from kubelab.learn.packs.course import get_notebook_title
from kubelab.learn.tables.loading import load_table

Text = tuple[str, dict[str, str]]


def collect_texts() -> dict[str, Text]:
    """Return the text of every review question, including those from the concept inventory."""
    texts = {one.moment: (one.asks[0], one.options) for one in load_questions()}
    variants = load_table("variants")
    return texts | {name: (one["ask"], one["options"]) for name, one in variants.items()}


def again(id: str) -> PredictionQuestion:
    """Return the review variant of a question. Raise `UnknownIdError` if it has none."""
    first = lookup.find_by_id(id)
    if not isinstance(first, PredictionQuestion) or id not in collect_texts():
        raise UnknownIdError(
            f"there is no question {id + REVIEW_SUFFIX!r}; did you mean {first.id!r}?"
        )
    asks, words = collect_texts()[id]
    options = tuple(replace(first.get_option(key), text=text) for key, text in words.items())
    return replace(
        first, id=id + REVIEW_SUFFIX, asks=asks, options=options, tells=_with_cluster_note(first)
    )


def _with_cluster_note(first: PredictionQuestion) -> Callable[[Any], str]:
    """Prefix a question's explanation with a note about which cluster it describes."""
    notebook = get_notebook_title(first.id.partition(".")[0])
    return lambda c: f"In a cluster like the one in {notebook}: {first.tells(c)}"


def list_variants(number: str) -> list[PredictionQuestion]:
    """Return the review variants of a notebook's questions, in order."""
    asked = [moment.id for moment in lookup.load_unit(number).moments]
    return [again(name) for name in asked if name in collect_texts()]
