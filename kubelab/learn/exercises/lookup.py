"""Look up the course's units, questions and exercises by ID. Each unit is loaded on first use."""

from __future__ import annotations

import difflib
import pkgutil
from functools import cache

from kubelab.learn import units
from kubelab.learn.catalog import REVIEW_SUFFIX, Exercise, PredictionQuestion, Unit, UnknownIdError
from kubelab.learn.packs import course


def list_numbers() -> list[str]:
    """Return the numbers of all units."""
    return list(_load_numbers())


@cache
def _load_numbers() -> tuple[str, ...]:
    packages = {one.name for one in pkgutil.iter_modules(units.__path__) if one.ispkg}
    folders = course.list_lesson_folders()
    return tuple(sorted(number for number in folders if folders[number].name in packages))


def load_unit(number: str) -> Unit:
    """Return the unit with a number such as `01`. Raise `UnknownIdError` if there is none."""
    if number not in list_numbers():
        raise UnknownIdError(
            f"there is no notebook {number!r}; the notebooks are {', '.join(list_numbers())}"
        )
    return _load_built_in(number)


@cache
def _load_built_in(number: str) -> Unit:
    from kubelab.learn.lessons.loading import load_lesson

    return load_lesson(course.list_lesson_folders()[number])


def find_by_id(what: object) -> PredictionQuestion | Exercise:
    """Look up an ID such as `01.a`, `01.1` or `cka/refused`. Raise `UnknownIdError` if there is
    none.
    """
    text = str(what).strip()
    if "/" in text:
        from kubelab.learn.exercises.pack_items import find_item

        return find_item(text)
    if text.endswith(REVIEW_SUFFIX):
        from kubelab.learn.exercises.variants import again

        return again(text.removesuffix(REVIEW_SUFFIX))
    number, _, _ = text.partition(".")
    choices: list[str] = []
    for one in [number] if number in list_numbers() else list_numbers():
        result = load_unit(one)
        items: list[PredictionQuestion | Exercise] = [
            *result.moments,
            *result.exercises,
            *result.former,
        ]
        for item in items:
            if item.id == text:
                return item
            choices.append(item.id)
    # A missing leading zero, as in "1.1", is more likely than any other missing digit.
    wanted = f"0{text}" if f"0{text}" in choices else text
    near = difflib.get_close_matches(wanted, choices, n=1, cutoff=0) or choices[:1]
    raise UnknownIdError(f"there is no question {text!r}; did you mean {near[0]!r}?")


def load_units() -> list[Unit]:
    """Return all units in order."""
    return [load_unit(number) for number in list_numbers()]
