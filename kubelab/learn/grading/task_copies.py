"""Compare a teacher's task with the student's copy, to tell why a replay fails.

A teacher may change a task after handing it out. The student's copy is parsed but never run, so it
can only turn a flag into a zero, or a zero into a flag.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path, PurePosixPath

from kubelab.api.formats.manifests import decode_text
from kubelab.learn.grading.assignment import GradedItem
from kubelab.learn.grading.checks import doubt_failure
from kubelab.learn.grading.handins import PACK_ITEM
from kubelab.learn.grading.lessons import copy_files
from kubelab.learn.grading.results import Mark
from kubelab.learn.grading.roster import fold_name
from kubelab.learn.grading.submissions import Files
from kubelab.learn.packs import course
from kubelab.learn.packs.items import Check, Item, Script
from kubelab.learn.packs.loading import parser, paths
from kubelab.learn.packs.loading.source import PackError
from kubelab.learn.packs.playing.checks import iter_checks
from kubelab.learn.packs.playing.stage import Stage

ADDED_CHECK = "The work fails a check that the student's copy of the task did not have."
CHANGED_SETUP = "The student's copy of the task has a different setup, so the replay may be wrong."
MAX_COPIES = 3
# A setup that reads its whole folder, as with `-k .`, does not depend on the student's work.
STUDENT_FILE = re.compile(r"\.ipynb$|\.zip$|(?:^|/)(?:kubelab-|\.|__pycache__)")


def extract(files: Files, items: Sequence[GradedItem], target: Path) -> dict[str, list[str]]:
    """Write the student's copies of the teacher's tasks to a folder, and return their paths."""
    copies: dict[str, list[str]] = {}
    for item in items:
        # A task that kubelab ships changes with a release, which is not the teacher's decision.
        if item.kind != "task" or Path(item.location).is_relative_to(course.PACKAGE):
            continue
        wanted = fold_name(Path(item.location).name)
        names = [
            name
            for name, path in files.items()
            if fold_name(PurePosixPath(name).name) == wanted and _is_pack_item(path)
        ]
        if names:
            copies[item.id] = [str(target / name) for name in names[:MAX_COPIES]]
    folders = {Path(path).parent for names in copies.values() for path in names}
    needed = {name: path for name, path in files.items() if folders & {*(target / name).parents}}
    copy_files(needed, target)
    return copies


def doubt_changed_setup(item: GradedItem, mark: Mark, stage: Stage, copies: Sequence[str]) -> Mark:
    """Flag a failure if the student's work may have started from another cluster or other files."""
    if mark.share < 1 and not mark.needs_review:
        if any(_has_other_setup(copy, stage.item) for copy in _parse_copies(copies, stage)):
            return doubt_failure(item, mark, CHANGED_SETUP)
    return mark


def fails_only_added_checks(stage: Stage, copies: Sequence[str]) -> bool:
    """Check whether the teacher has only added checks, and failed work passes all the others."""
    own = list(map(_strip_wording, stage.item.checks))
    for copy in _parse_copies(copies, stage):
        known = list(map(_strip_wording, copy.checks))
        kept = tuple(check for check in own if check in known)
        is_extended = len(kept) < len(own) and all(check in own for check in known)
        # A file that was not handed in may have differed.
        has_same_files = _read_setup_files(copy) == _read_setup_files(stage.item)
        if is_extended and has_same_files and not _has_other_setup(copy, stage.item):
            runner = stage.runner.copy_for(stage.cluster)
            runner.item = replace(stage.item, checks=kept)
            if all(one.holds for one in iter_checks(runner, stage.before, explains=False)):
                return True
    return False


def is_revision(item: Item, other: Item) -> bool:
    """Check whether two tasks have the same setup or checks, so that one may replace the other."""
    own, others = (list(map(_strip_wording, one.checks)) for one in (item, other))
    fewer, more = sorted((own, others), key=len)
    if fewer and all(check in more for check in fewer):
        return True
    if _has_other_setup(other, item):
        return False
    start = item.start
    if start.apply or start.script.steps or item.broken.steps or item.files:
        return True
    # Many unrelated tasks begin with an empty cluster.
    subjects = [check.look.what for check in others]
    return item.title == other.title or any(check.look.what in subjects for check in own)


def _is_pack_item(path: Path) -> bool:
    return bool(PACK_ITEM.search(decode_text(path.read_bytes())))


def _parse_copies(copies: Sequence[str], stage: Stage) -> Iterator[Item]:
    for path in copies:
        # A copy that is damaged or incomplete says nothing about the teacher's changes.
        with suppress(PackError):
            yield parser.parse_item(Path(path), stage.item.id, stage.seed)


def _has_other_setup(copy: Item, original: Item) -> bool:
    if _describe_setup(copy) != _describe_setup(original):
        return True
    copied, originals = _read_setup_files(copy), _read_setup_files(original)
    return any(copied[name] != originals[name] for name in copied.keys() & originals.keys())


def _describe_setup(item: Item) -> object:
    """Return what determines the cluster and the files with which the student begins."""
    start = replace(item.start, script=_strip_layout(item.start.script))
    scripts = _strip_layout(item.broken), _strip_layout(item.since)
    previous = item.previous and _describe_setup(item.previous)
    return start, scripts, item.files, item.manifests, previous


def _read_setup_files(item: Item) -> dict[str, list[str]]:
    """Return the lines of each file that a task hands out, or that its setup names."""
    steps = (*item.start.script.steps, *item.broken.steps, *item.since.steps)
    words = [word for step in steps for word in re.findall(r"[\w./-]+", step.rest)]
    files = {}
    for word in dict.fromkeys((*item.files, *item.start.apply, *words)):
        # Most words do not name a file.
        with suppress(ValueError, OSError):
            for _, path in paths.walk(item.folder, [word]):
                name = path.relative_to(item.folder.resolve()).as_posix()
                if path.is_file() and not (STUDENT_FILE.search(name) or _is_pack_item(path)):
                    text = parser.substitute_variables(decode_text(path.read_bytes()), item.names)
                    files[name] = text.rstrip().splitlines()
    return files


def _strip_wording(check: Check) -> Check:
    """Return the part of a check that decides whether it holds."""
    return Check("", check.look, _strip_layout(check.after), check.lasts, each=check.each)


def _strip_layout(script: Script) -> Script:
    steps = tuple(replace(step, line=0) for step in script.steps)
    return Script("", steps)
