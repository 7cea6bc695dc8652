"""Decide which lesson a user means, in the same way for every command."""

from __future__ import annotations

import re
from pathlib import Path
from typing import NamedTuple

from kubelab.learn.packs import course, packs


class Choice(NamedTuple):
    """A lesson that a user has named.

    `folder` holds its `lesson.yaml`, and is None for the numbered lessons that have no questions.
    `is_own` says that it is a teacher's lesson. A command prints `notice` unless it is empty.
    """

    id: str
    folder: Path | None
    is_own: bool = False
    notice: str = ""

    def find_notebook(self) -> Path:
        """Return the lesson's notebook. Raises PackError if a teacher's lesson has none."""
        own = packs.find_lesson(str(self.folder)) if self.is_own else None
        return own.find_notebook() if own else course.NOTEBOOKS / course.NOTEBOOK_FILES[self.id]


def choose_lesson(text: str) -> Choice:
    """Return the lesson with an ID, a number or a notebook's name. Raises NotFoundError.

    A teacher's lesson, named by its folder or its ID, comes before a core lesson. A number always
    means a lesson in `more/`, even though the core notebooks' file names begin with 1 to 9.
    """
    if not text.isdecimal() and (own := packs.find_lesson(text)):
        return Choice(own.id, own.folder, is_own=True)
    files = course.NOTEBOOK_FILES
    by_file = {file.removesuffix(".ipynb"): key for key, file in files.items()}
    by_file |= {Path(files[key]).stem: key for key in course.FOLDER_LESSONS}
    name = by_file.get(text.removesuffix(".ipynb"), text)
    if name in (*course.NAMED_LESSONS, course.LECTURE):
        return Choice(name, course.CORE_FOLDER / name)
    notice = ""
    if re.fullmatch("[1-9]", text):
        name, core = f"0{text}", course.CORE_LESSONS[int(text) - 1]
        notice = f"{text} means lesson {name}, {files[name]}. For {files[core]}, write `{core}`."
    if name not in files:
        raise packs.NotFoundError(
            f"there is no lesson {text!r}; choose one of {', '.join(course.MAIN_LESSONS)}, "
            f"{course.LECTURE}, or the number of a lesson in more/, "
            f"from 00 to {max(course.NUMBERED_LESSONS)}"
        )
    return Choice(name, course.list_lesson_folders().get(name), notice=notice)
