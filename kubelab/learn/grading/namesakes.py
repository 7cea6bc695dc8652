"""Three labs are named like core lessons, so the hand-ins decide which of the two a name means."""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from kubelab.api.formats.manifests import decode_text
from kubelab.learn import diy
from kubelab.learn.grading import handins
from kubelab.learn.grading.assignment import LAB_PREFIX, GradingError
from kubelab.learn.grading.notebooks import parse_cells
from kubelab.learn.grading.submissions import Submission
from kubelab.learn.packs import course, packs
from kubelab.learn.packs.items import QUESTION


def means_lab(submissions: Sequence[Submission], name: str) -> bool:
    """Check whether a class has handed in the lab with this name, rather than the lesson.

    Raises:
        GradingError: There is work on both.
    """
    pack, _ = packs.resolve_location(str(course.CORE_FOLDER / name))
    items = [packs.load_item(pack, one) for one in pack.files]
    tasks = [item.id for item in items if item.kind != QUESTION]
    for_lab, for_lesson = [], []
    for submission in submissions:
        for file, path in submission.files.items():
            if handins.is_as_shipped(file, path, submission.shipped):
                continue
            text = decode_text(path.read_bytes())
            format_ = handins.detect_format(file, text)
            code = _read_code(text) if format_ in ("notebook", "script") else ""
            if _defines_component(code, name):
                for_lab.append(f"{submission.name}'s {Path(file).name}")
            record = text if format_ == "attempts" else code
            if any(task in record for task in tasks):
                for_lesson.append(f"{submission.name}'s {Path(file).name}")
    if for_lab and for_lesson:
        raise GradingError(
            f"{name} is both a lab, as in {for_lab[0]}, and a core lesson, as in {for_lesson[0]}; "
            f"write `{LAB_PREFIX}/{name}` for the lab, or `{course.NOTEBOOK_FILES[name]}` for the "
            "lesson"
        )
    return bool(for_lab)


def _read_code(text: str) -> str:
    with suppress(ValueError):
        return "\n".join(cell.source for cell in parse_cells(text))
    return text


def _defines_component(code: str, lab: str) -> bool:
    """Check for a class in code that names a lab's base class, which it may import by any name."""
    base = diy.get_lab(lab).base.__name__
    return all(re.search(rf"\b{word}\b", code) for word in ("class", "diy", base))
