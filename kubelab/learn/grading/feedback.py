"""Write a feedback file for each student, and the zip file that returns them through an LMS."""

from __future__ import annotations

import io
import json
import re
import zipfile
from collections.abc import Mapping, Sequence

from kubelab.learn.grading.assignment import Assignment
from kubelab.learn.grading.reports import format_points
from kubelab.learn.grading.results import NEEDS_REVIEW, StudentResult, group_by_reason
from kubelab.learn.grading.roster import fold_name
from kubelab.learn.grading.students import Student
from kubelab.sim.interface.escaping import escape_controls

FOLDER = "feedback"
ARCHIVE = "feedback.zip"
PENDING = "to be reviewed by your teacher"


def build_files(
    assignment: Assignment, students: Sequence[Student], results: Sequence[StudentResult]
) -> dict[str, bytes]:
    """Return the feedback files by their path in the output folder."""
    files, uploads, taken = {}, {}, set()
    for student, result in zip(students, results, strict=True):
        text = _format_feedback(assignment, result)
        stem = re.sub(r'[\\/:*?"<>|\s]+', " ", escape_controls(student.name))[:50].strip(". ")
        name, number = stem or "student", 1
        while fold_name(name) in taken:
            number += 1
            name = f"{stem}-{number}"
        taken.add(fold_name(name))
        files[f"{FOLDER}/{name}.txt"] = text.encode()
        for submission in student.submissions:
            if path := submission.feedback_path:
                uploads[escape_controls(path)] = _convert(text, path)
    return files | ({ARCHIVE: _build_zip(uploads)} if uploads else {})


def _format_feedback(assignment: Assignment, result: StudentResult) -> str:
    items = assignment.items
    possible = format_points(sum(item.points for item in items))
    total = f"{format_points(result.sum_points(items))} of {possible}"
    lines = [assignment.title, result.name, f"Points: {PENDING if result.needs_review else total}"]
    worth, groups = {item.id: item.points for item in items}, group_by_reason(result.marks)
    tasks = {item.id for item in items if item.kind == "task"}
    for reason, marks in groups.items():
        lines.append("")
        for mark in marks:
            maximum = worth[mark.item]
            points = f"{format_points(mark.share * maximum)} of {format_points(maximum)}"
            lines.append(f"{mark.item}: {PENDING if mark.needs_review else points}")
            if mark.item in tasks and mark.mistake not in (reason, NEEDS_REVIEW):
                # The reason is a command and its output, so the checks come first in plain words.
                lines.append(f"  {mark.mistake}")
        lines += [f"  {line}" for line in reason.splitlines()]
    if notes := [f"  {note}" for note in result.notes if note not in groups]:
        lines += ["", "Notes:", *notes]
    return escape_controls("\n".join(lines)) + "\n"


def _convert(text: str, path: str) -> bytes:
    """Match the type of the student's file, because Canvas gives the feedback that file's name."""
    if path.lower().endswith(".zip"):
        return _build_zip({"feedback.txt": text.encode()})
    if path.lower().endswith(".ipynb"):
        cell = {"cell_type": "raw", "metadata": {}, "source": text}
        text = json.dumps({"cells": [cell], "metadata": {}, "nbformat": 4, "nbformat_minor": 4})
    return text.encode()


def _build_zip(files: Mapping[str, bytes]) -> bytes:
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as archive:
        for name, data in files.items():
            # Without a date, the same feedback always gives the same file.
            archive.writestr(zipfile.ZipInfo(name), data, zipfile.ZIP_DEFLATED)
    return buffer.getvalue()
