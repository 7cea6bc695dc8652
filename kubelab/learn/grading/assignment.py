"""Assignments: the list of exercises, incidents, practice tasks and labs to grade."""

from __future__ import annotations

import math
import os
import re
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Literal, NamedTuple

from kubelab.api.formats import manifests
from kubelab.learn import catalog, diy
from kubelab.learn.exercises import lab, lookup
from kubelab.learn.grading.lessons import import_lesson
from kubelab.learn.packs import course, packs
from kubelab.learn.packs.items import QUESTION
from kubelab.learn.packs.lesson_choice import choose_lesson
from kubelab.learn.packs.loading import source
from kubelab.learn.packs.loading.lesson_file import read_lesson_file
from kubelab.learn.packs.loading.source import PackError

LAB_PREFIX = "build"
TROUBLESHOOTING_LESSON = "21"
EXAMPLES = "such as scheduler, project, 07, 07.2, 'incident 3', cka/refused or build/scheduler"


class GradingError(Exception):
    """Raised when the assignment, the roster or the folder of hand-ins cannot be used."""


class GradedItem(NamedTuple):
    """One thing to grade. `location` identifies it within its kind, such as a task's file."""

    id: str
    kind: Literal["exercise", "incident", "task", "lab"]
    location: str
    points: float = 1
    takes_manifest: bool = False
    # The lab that the teacher may have meant instead, because it has the name of this lesson.
    namesake: str = ""

    @property
    def is_core(self) -> bool:
        """Whether this is a task of a core lesson or of the project, which need no Python."""
        return Path(self.location).is_relative_to(course.CORE_FOLDER)

    @property
    def is_personal(self) -> bool:
        """Whether only a replayed attempt with the roster's seed earns a mark."""
        return Path(self.location).parent == course.CORE_FOLDER / course.PROJECT


class Assignment(NamedTuple):
    """A title and the items to grade."""

    title: str
    items: tuple[GradedItem, ...]


def is_mentioned(item: GradedItem, code: str) -> bool:
    """Check whether some code names an item, its pack or the base class of its lab."""
    words = [diy.get_lab(item.location).base.__name__] if item.kind == "lab" else item.id.split("/")
    return any(re.search(rf"(?<!\w){re.escape(word)}(?!\w)", code) for word in words)


def load_assignment(argument: str) -> Assignment:
    """Load an assignment from a YAML file, or from IDs separated by commas.

    Raises:
        GradingError: The file is invalid, or an ID is unknown.
    """
    path = Path(argument)
    document = _read_yaml(path) if path.suffix.lower() in (".yaml", ".yml") else None
    if isinstance(document, dict) and "kind" not in document:
        title, entries = document.get("title", ""), document.get("items")
        has_valid_types = isinstance(title, str) and isinstance(entries, list)
        if not has_valid_types or not document.keys() <= {"title", "items"}:
            raise GradingError(f"{path}: expected a `title` and a list of `items`, {EXAMPLES}")
        title, items = title.strip() or path.stem, _parse_entries(document["items"], path)
    elif lesson_title := _read_lesson_title(argument):
        title, items = lesson_title, _resolve(argument, Path())
    else:
        title = argument
        items = [item for name in argument.split(",") for item in _resolve(name.strip(), Path())]
    if not items:
        raise GradingError(f"{title} has nothing to grade; name some exercises, {EXAMPLES}")
    unique: dict[str, GradedItem] = {}
    for item in items:
        if (first := unique.setdefault(item.id, item)).location != item.location:
            raise GradingError(
                f"{first.location} and {item.location} have the same ID, {item.id}; rename one"
            )
    return Assignment(title, tuple(unique.values()))


def choose_namesakes(assignment: Assignment, means_lab: Callable[[str], bool]) -> Assignment:
    """Replace each core lesson whose name turns out to mean a lab, and say which was chosen."""
    listed = {item.id for item in assignment.items}
    items: list[GradedItem] = []
    for item in assignment.items:
        name, lab_id = item.namesake, f"{LAB_PREFIX}/{item.namesake}"
        if not name or lab_id in listed:
            items.append(item)
        elif means_lab(name):
            _notify_lab(name)
            items += _resolve_labs(name)
        else:
            _notify(f"{name} means the core lesson. For the lab, write `{lab_id}`.")
            items.append(item)
    return assignment._replace(items=tuple(items))


def _notify_lab(name: str) -> None:
    _notify(f"{name} means the lab here. For the lesson, write {course.NOTEBOOK_FILES[name]}.")


def _read_lesson_title(argument: str) -> str:
    """Return the title of the lesson whose folder or notebook is named, or an empty string."""
    path = Path(argument)
    is_notebook = path.suffix == ".ipynb" and os.path.isfile(path)
    try:
        lesson = read_lesson_file(path.parent if is_notebook else path) if argument else None
    except PackError as error:
        raise GradingError(f"{argument}: {error}") from None
    return lesson.title if lesson else ""


def _read_yaml(path: Path) -> object:
    """Read a file whose scalars all stay text, because an ID such as 07 or 01.10 is no number."""
    try:
        text = re.sub(r"\r\n?", "\n", manifests.read_file(path))
        document = source.parse_source(text, str(path))
        if isinstance(document, dict) and "kind" not in document:
            if len(list(filter(None, manifests.iter_documents(text)))) > 1:
                raise GradingError(f"{path} has several documents; join them, and remove `---`")
        return document
    except OSError as error:
        raise GradingError(f"cannot read {path}: {error.strerror}") from None
    except PackError as error:
        raise GradingError(str(error)) from None
    except manifests.ManifestError as error:
        raise GradingError(f"{path}: {error}") from None


def _parse_entries(entries: list[object], file: Path) -> list[GradedItem]:
    """Return the items of a file. The points of one item override those of its lesson or pack."""
    items: list[GradedItem] = []
    for_item: dict[str, set[float]] = {}
    for_group: dict[str, set[float]] = {}
    for entry in entries:
        name, points = _parse_entry(entry, file)
        resolved = _resolve(name, file.parent, is_stored=True)
        items += resolved
        if points is not None:
            stated = for_item if len(resolved) == 1 else for_group
            for item in resolved:
                stated.setdefault(item.id, set()).add(points)
    stated = for_group | for_item
    for name, values in stated.items():
        if len(values) > 1:
            conflict = f"{min(values)} and {max(values)} points"
            raise GradingError(f"{file}: {name} is worth both {conflict}; remove one entry")
    return [item._replace(points=min(stated.get(item.id, [item.points]))) for item in items]


def _parse_entry(entry: object, file: Path) -> tuple[str, float | None]:
    """Return the ID and the points of an entry, which is an ID or a mapping with these fields."""
    fields = dict(entry) if isinstance(entry, dict) else {"id": entry}
    merged = fields.pop("<<", None)
    if isinstance(merged, dict):
        fields = merged | fields
    name, points = fields.get("id"), source.to_python(fields.get("points"))
    if not (name and isinstance(name, str) and fields.keys() <= {"id", "points"}):
        raise GradingError(f"{file}: an item has the fields `id` and `points`, got {entry!r}")
    if "points" in fields and (type(points) not in (int, float) or not 0 < points < math.inf):
        raise GradingError(f"{file}: points must be a positive number, got {points!r}")
    return name.strip(), points


def _resolve(name: str, folder: Path, *, is_stored: bool = False) -> list[GradedItem]:
    """Return the items that an ID stands for. Paths to packs are relative to `folder`.

    Three labs are named like core lessons. In a stored assignment, such a name means the lab.
    """
    is_lab = name in [one.name for one in diy.LABS]
    try:
        if (items := _resolve_lesson(folder / name) if name else None) is not None:
            return items
    except PackError as error:
        raise GradingError(f"{name}: {error}") from None
    if lesson_id := course.find_lesson_id(Path(name).name):
        name = lesson_id
    elif lesson := re.fullmatch(r"(?:.*/)?(\d+)-[^/]*\.ipynb", name):
        if Path(name).parent.name == LAB_PREFIX:
            return _resolve_labs("")[int(lesson[1]) - 1 : int(lesson[1])] or _resolve_labs("")
        name = lesson[1]
    if name == TROUBLESHOOTING_LESSON:
        return [_make_incident_item(number) for number in lab.INCIDENTS]
    if (number := lab.parse_number(name)) is not None:
        if not number:
            raise GradingError(f"there is no {name}; choose from 1 to {max(lab.INCIDENTS)}")
        return [_make_incident_item(number)]
    prefix, _, lab_name = name.partition("/")
    if is_lab and is_stored and name in course.CORE_LESSONS:
        _notify_lab(name)
    elif items := _resolve_core_lesson(name, folder):
        return [item._replace(namesake=name) for item in items] if is_lab else items
    if prefix == LAB_PREFIX or is_lab:
        return _resolve_labs(lab_name if prefix == LAB_PREFIX else name)
    try:
        if re.fullmatch(r"\d+(\.\w+)?", name):
            return _resolve_exercises(name)
        if prefix in course.list_lesson_folders() and lab_name == "challenges":
            return _resolve_tasks(prefix)
        is_local = bool(prefix) and os.path.exists(folder / prefix)
        return _resolve_tasks(str(folder / name) if is_local else name)
    except (catalog.UnknownIdError, packs.NotFoundError, PackError) as error:
        raise GradingError(f"{error} (an assignment lists IDs {EXAMPLES})") from None


def _resolve_lesson(path: Path) -> list[GradedItem] | None:
    """Return the items of a lesson folder, or the one that a path ends with, or else None."""
    whole = read_lesson_file(path)
    lesson = whole or read_lesson_file(path.parent)
    if lesson is None:
        return None
    # The manifests in a student's folder are not answers to a challenge.
    items = [one._replace(takes_manifest=False) for one in _resolve_tasks(str(lesson.folder))]
    for one in import_lesson(lesson.folder).exercises:
        location = f"{lesson.folder}/{one.id.rpartition('/')[2]}"
        items.append(GradedItem(one.id, "exercise", location, one.points, one.takes == "manifest"))
    if whole or (not path.is_dir() and path.name in (lesson.id, "lesson.yaml")):
        return items
    if path.suffix == ".ipynb" and path.is_file():
        return items
    return [one for one in items if one.id == f"{lesson.id}/{path.name}"] or None


def _resolve_core_lesson(name: str, folder: Path) -> list[GradedItem] | None:
    """Return the task of a core lesson, unless a teacher's pack or lesson has the same name."""
    lesson = name.partition("/")[0]
    if lesson not in (*course.PARTS, *course.NAMED_LESSONS, course.LECTURE):
        return None
    if _is_teachers(lesson, folder):
        return None
    if name == course.LECTURE:
        raise GradingError(
            "the lecture has no task, and its predictions are not graded; assign a lesson such as "
            "`tour` or `scheduler`, or `core` for all of part one"
        )
    names = course.PARTS.get(name, (name,))
    items = [item for one in names for item in _resolve_lesson(course.CORE_FOLDER / one) or ()]
    if name == course.PROJECT:
        order = packs.read_pack(course.CORE_FOLDER / name).order
        items.sort(key=lambda item: order.index(Path(item.location).stem))
    return items


def _is_teachers(name: str, folder: Path) -> bool:
    """Check whether a teacher's pack or lesson has the name of one of the course's."""
    if name in packs.list_pack_names() or any(map(packs.is_item, (folder / name).glob("*"))):
        return True
    if name not in ("ops", *course.OPS_LESSONS):
        return False
    # Before the course took these names, an assignment also found them in the working folder.
    return any(map(packs.is_item, Path(name).glob("*"))) or _has_own_lesson(name)


def _has_own_lesson(name: str) -> bool:
    try:
        return packs.find_lesson(name) is not None
    except PackError as error:
        raise GradingError(f"{name}: {error}") from None


def _notify(notice: str) -> None:
    sys.stderr.write(notice and f"{notice}\n")


def _make_incident_item(number: int) -> GradedItem:
    return GradedItem(f"incident {number}", "incident", str(number))


def _resolve_labs(name: str) -> list[GradedItem]:
    try:
        labs = [diy.get_lab(name)] if name else diy.LABS
    except ValueError as error:
        raise GradingError(f"there is no such lab: {error}") from None
    return [GradedItem(f"{LAB_PREFIX}/{one.name}", "lab", one.name) for one in labs]


def _resolve_exercises(name: str) -> list[GradedItem]:
    if "." in name:
        exercise = lookup.find_by_id(name)
        if not isinstance(exercise, catalog.Exercise):
            raise GradingError(f"{name} is a prediction, and predictions are not graded")
        exercises: tuple[catalog.Exercise, ...] = (exercise,)
    else:
        lesson = choose_lesson(name)
        _notify(lesson.notice)
        exercises = lookup.load_unit(lesson.id).exercises
    return [
        GradedItem(one.id, "exercise", one.id, one.points, one.takes == "manifest")
        for one in exercises
    ]


def _resolve_tasks(location: str) -> list[GradedItem]:
    pack, name = packs.resolve_location(location)
    items = []
    for one in [name] if name else pack.files:
        task = packs.load_item(pack, one)
        if task.kind != QUESTION:
            file = str(Path(pack.files[one]).resolve())
            items.append(GradedItem(task.id, "task", file, takes_manifest=True))
    return items
