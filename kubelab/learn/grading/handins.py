"""Decide how each of a student's files is graded, and against which items.

See also: `docs/reference/grading.md`.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Container, Mapping, Sequence
from contextlib import suppress
from functools import cache
from pathlib import Path, PurePosixPath
from typing import Literal, NamedTuple

from kubelab.api.formats import manifests
from kubelab.learn.exercises import lab
from kubelab.learn.grading import view_work
from kubelab.learn.grading.assignment import GradedItem, is_mentioned
from kubelab.learn.grading.results import Mark, Outcome, flag_item
from kubelab.learn.grading.submissions import Files
from kubelab.learn.packs import course, packs
from kubelab.learn.packs.results import progress
from kubelab.learn.packs.results.progress_entries import Entries
from kubelab.learn.saved_work.answer_names import is_named_after
from kubelab.learn.tasks import attempts, unrestored
from kubelab.learn.tasks.attempts import Attempt
from kubelab.learn.workspace import course_files
from kubelab.sim.host.storage import NewerVersionError

MAX_HAND_INS = 200
NO_WORK = "The work file has no work on this assignment."
COURSE = course_files.SOURCE / "notebooks"
Format = Literal["notebook", "script", "manifest", "links", "attempts", "unrestored"]
FORMATS: dict[str, Format] = {
    ".ipynb": "notebook",
    ".py": "script",
    ".yaml": "manifest",
    ".yml": "manifest",
    ".txt": "links",
    ".html": "links",
    ".url": "links",
    ".webloc": "links",
    ".link": "links",
}
PACK_ITEM = re.compile(r"(?m)^kind: *(?:Task|Question|Incident)\s*$")
COURSE_SUBFOLDER = re.compile(r"(?:^|/)(?:manifests|apps|figures|teaching)/")
SUPPORT_FILE = re.compile(r"^(?:docs|manifests|apps|figures|teaching)/|\.md$")
NOTE_SUFFIXES = (".txt", ".md", ".html")
# Code that may answer an exercise, and a link or a shell command that may answer a task.
POSSIBLE_ANSWER = re.compile(r"\b(?:def|lambda|apiVersion|kubectl)\b")
LINK_OR_COMMAND = re.compile(r"://|\.html#|(?:^|[>$`]) *(?:k|ssh|sudo|helm|answer) ", re.M)


class HandIn(NamedTuple):
    """Files that are graded together in one process, against some of the assignment's items."""

    format: Format
    files: tuple[str, ...]
    items: tuple[GradedItem, ...]
    # The work in views to repeat between the cells of a notebook.
    attempts: tuple[Attempt, ...] = ()
    # The share of an item that makes this hand-in unnecessary for it.
    enough: float = 1

    @property
    def is_code(self) -> bool:
        return self.format in ("notebook", "script")

    def keep_items(self, items: Sequence[GradedItem]) -> HandIn:
        """Return the hand-in with only these items, and only their work in views."""
        ids = {item.id for item in items}
        work = tuple(attempt for attempt in self.attempts if attempt.item in ids)
        return self._replace(items=tuple(items), attempts=work)


def plan_hand_ins(
    files: Files,
    items: Sequence[GradedItem],
    saved: Container[Path] = (),
    inner_progress: Container[Path] = (),
) -> tuple[list[HandIn], Outcome]:
    """Return what to grade, and the flags and notes for the files that cannot be graded.

    `saved` has the members of work files, whose notebooks may hold another person's records.
    So may `inner_progress`, which has the progress files of other folders inside those.
    """
    tasks = tuple(item for item in items if item.kind == "task")
    replayable = tuple(item for item in items if item.kind in ("task", "incident"))
    recorded: list[Attempt] = []
    manifest_items = [item for item in items if item.takes_manifest]
    hand_ins: list[HandIn] = []
    rest = Outcome([], [])
    unplanned: defaultdict[str, list[str]] = defaultdict(list)
    # A lesson's web page hands in only a progress file, which is all that a core task needs.
    is_progress_enough = False
    for name, path in files.items():
        data = path.read_bytes()
        text = manifests.decode_text(data)
        if _is_course_material(name, text):
            continue
        format_ = detect_format(name, text)
        is_unrestored = PurePosixPath(name).name == unrestored.FILE or path in inner_progress
        has_records = attempts.MIME_TYPE in text and format_ != "attempts"
        may_be_others = is_unrestored or (has_records and (path in saved or '"unrestored"' in text))
        if may_be_others and replayable:
            hand_ins.append(HandIn("unrestored", (name,), replayable))
        if is_unrestored:
            continue
        if format_ == "attempts" or (has_records and path not in saved):
            hand_ins[:0] = [HandIn("attempts", (name,), replayable)] if replayable else []
            # A damaged record is reported by its replay, or by the result that it fails to back.
            with suppress(ValueError):
                recorded += attempts.read_file(name, text)
        if _is_progress(name, text):
            rest.marks.extend(_flag_unrecorded_tasks(data, tasks))
        if not text.strip():
            unplanned["empty"].append(name)
        elif format_ == "notebook" or format_ == "script":
            if is_other_lesson(name, text, items):
                unplanned["other lesson"].append(name)
            else:
                hand_ins.append(HandIn(format_, (name,), tuple(items)))
        elif len(files) > 1 and _is_note(name, text):
            rest.notes.append(f"{name} was not graded, because it has no link or code.")
            rest.marks.extend(
                flag_item(item, f"{name} may have an answer in words.", is_fallback=True)
                for item in items
                if is_named_after(name, item.id) or item.id in text
            )
        elif format_ == "links" and tasks:
            hand_ins.append(HandIn("links", (name,), tuple(items)))
        elif format_ == "manifest":
            unplanned["manifest"].append(name)
        elif not _is_progress(name, text):
            unplanned["unknown"].append(name)
        elif len(files) == 1 and format_ != "attempts":
            is_progress_enough = all(item.is_core for item in items) and bool(_read_entries(data))
            if not is_progress_enough:
                rest.notes.append(f"{name} has stored results, which are never trusted.")
    work = view_work.list_runs(recorded, items)
    hand_ins = [run for hand_in in hand_ins for run in _add_view_work(hand_in, work)]
    hand_ins += [
        HandIn("manifest", names, (item,))
        for item in manifest_items
        if (names := _choose_manifests(unplanned["manifest"], item, manifest_items))
    ]
    problems = [f"{name} is empty." for name in unplanned["empty"][:3]]
    if unplanned["other lesson"] and not hand_ins:
        others = _list(unplanned["other lesson"])
        problems.append(f"These notebooks are not part of this assignment: {others}.")
    if files and not hand_ins and not problems and not is_progress_enough:
        is_idle = any(path in saved for path in files.values()) and not any(unplanned.values())
        misfit = f"No file has a format that fits this assignment: {_list([*files])}."
        problems.append(NO_WORK if is_idle else misfit)
    elif unplanned["unknown"]:
        problems.append(f"These files could not be graded: {_list(unplanned['unknown'])}.")
    if problems:
        rest.marks.extend(flag_item(item, " ".join(problems), is_fallback=True) for item in items)
    for skipped in hand_ins[MAX_HAND_INS:]:
        reason = f"Only the first {MAX_HAND_INS} hand-ins were graded."
        rest.marks.extend(flag_item(item, reason) for item in skipped.items)
    return hand_ins[:MAX_HAND_INS], rest


def _add_view_work(hand_in: HandIn, runs: list[tuple[Attempt, ...]]) -> list[HandIn]:
    """Run code with the work in views. If that fails, try it in other ways, and last without."""
    if not runs or not hand_in.is_code:
        return [hand_in]
    recorded = tuple(item for item in hand_in.items if item.id in {one.item for one in runs[0]})
    # An incident has this share once it is repaired.
    retry = hand_in._replace(items=recorded, enough=lab.REPAIRED / 100)
    retries = [retry._replace(attempts=run) for run in [*runs[1:], ()]]
    return [hand_in._replace(attempts=runs[0]), *retries]


def _read_entries(data: bytes) -> Entries:
    """Return the entries of a progress file, or none if it cannot be read."""
    try:
        return progress.parse_entries(data)
    except (ValueError, NewerVersionError):
        return {}


def _flag_unrecorded_tasks(data: bytes, tasks: Sequence[GradedItem]) -> list[Mark]:
    """Flag the tasks for which a progress file has a score, but no commands to replay."""
    entries = _read_entries(data)
    reason = "The progress file has a score but no commands, as after `kubelab practice`."
    return [
        flag_item(item, reason, is_fallback=True)
        for item in tasks
        if (entry := entries.get(item.id, {})).get("score") and not entry.get("attempts")
    ]


def _list(names: list[str]) -> str:
    return ", ".join(names[:3]) + (f" and {len(names) - 3} more" if len(names) > 3 else "")


def detect_format(name: str, text: str) -> Format | None:
    suffix = PurePosixPath(name).suffix.lower()
    # Browsers and editors append these extensions to files of other types.
    if suffix in (".json", ".txt", ""):
        if text.lstrip().startswith("{") and re.search(r'"cells"\s*:', text):
            return "notebook"
        if _is_progress(name, text):
            return "attempts" if '"attempts"' in text else None
        if re.search(r"""\bapiVersion["']? *:""", text) and ".html#" not in text:
            return "manifest"
    return FORMATS.get(suffix)


def _is_note(name: str, text: str) -> bool:
    """Recognize prose, such as a message to the teacher."""
    return name.lower().endswith(NOTE_SUFFIXES) and not (
        POSSIBLE_ANSWER.search(text) or LINK_OR_COMMAND.search(text)
    )


def _is_progress(name: str, text: str) -> bool:
    return name.lower().endswith(".json") and (
        "kubelab-progress" in name or ('"entries"' in text and '"apiVersion"' not in text)
    )


def _is_course_material(name: str, text: str) -> bool:
    """Recognize what comes along when a student hands in their whole course folder."""
    path = PurePosixPath(name)
    if path.name in (packs.HEAD, "__init__.py"):
        return True
    if FORMATS.get(path.suffix) == "manifest" and PACK_ITEM.search(text):
        return not re.search("(?m)^apiVersion", text)
    # These Python files are apps that run in pods.
    return path.suffix == ".py" and bool(COURSE_SUBFOLDER.search(name))


def is_as_shipped(name: str, path: Path, recorded: Mapping[str, str]) -> bool:
    """Recognize an unchanged file of the course, in whichever folder the student kept that."""
    parts, fingerprints = name.split("/"), _list_course_fingerprints()
    endings = ["/".join(parts[start:]) for start in range(len(parts))]
    known = [value for one in endings for value in fingerprints.get(one, ())]
    known += [recorded[one] for one in endings if one in recorded]
    if name.endswith(".md"):
        # The links in a clone's pages differ from those in a copy that `kubelab lab` made.
        known += filter(None, (course_files.fingerprint_copy(COURSE, one) for one in endings))
    return bool(known) and course_files.fingerprint(name, path.read_bytes()) in known


@cache
def _list_course_fingerprints() -> dict[str, list[str]]:
    course = course_files.read_course()
    if course_files.SOURCE != course_files.PACKAGE:
        # In a clone, the notebooks and the files next to them may be the very work that is graded.
        course = {name: data for name, data in course.items() if SUPPORT_FILE.search(name)}
    return course_files.list_fingerprints(course)


def is_other_lesson(name: str, text: str, items: Sequence[GradedItem]) -> bool:
    """Recognize a complete notebook of the course that has nothing to do with this assignment."""
    file = PurePosixPath(name).name
    if course.is_namesake(file, text):
        return False
    # Most lessons contain some word of a challenge's ID, such as 07 or pending.
    candidates = [item for item in items if item.id in text or not _is_in_course(item)]
    shipped = (*COURSE.rglob("*.ipynb"), *map(PurePosixPath, _list_course_fingerprints()))
    return (
        any(lesson.name == file for lesson in shipped)
        and '"nbformat"' in text
        and not any(is_mentioned(item, text) for item in candidates)
    )


def _is_in_course(item: GradedItem) -> bool:
    return item.id[0].isdecimal() or item.is_core


def _choose_manifests(
    names: list[str], item: GradedItem, items: list[GradedItem]
) -> tuple[str, ...]:
    """Return the manifests that are named after an item, or after none of the items."""
    return tuple(
        name
        for name in names
        if is_named_after(name, item.id)
        or not any(is_named_after(name, other.id) for other in items)
    )
