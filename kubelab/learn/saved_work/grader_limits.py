"""The limits on one student's hand-in, which the grader enforces and Save warns about."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass

from kubelab.api.links import DownloadError
from kubelab.learn.packs.loading import archives
from kubelab.learn.saved_work.work_file import MANIFEST, SIZE_LIMIT, Work, format_progress
from kubelab.learn.tasks.attempts import MAX_COMMANDS, Attempt
from kubelab.learn.tasks.marker import find_task_files

MAX_STUDENT_BYTES, MAX_STUDENT_FILES = 200_000_000, 5_000
MAX_FILE_BYTES = 20_000_000
MAX_ARCHIVE_DEPTH = 2
ARCHIVE_LIMITS = archives.UNPACKED_BYTES, MAX_STUDENT_FILES


@dataclass
class Quota:
    """How much the grader has read of one student's files."""

    size: int = 0
    count: int = 0

    def admit(self, name: str, size: int, depth: int) -> None:
        """Count a file that is inside `depth` archives. Raises ValueError if it is refused."""
        if size > MAX_FILE_BYTES and not archives.is_archive(name):
            raise ValueError(f"{name} exceeds the limit of {MAX_FILE_BYTES:,} bytes")
        self.size += size
        self.count += 1
        if self.size > MAX_STUDENT_BYTES or self.count > MAX_STUDENT_FILES:
            raise ValueError(
                f"Only {MAX_STUDENT_FILES:,} files and {MAX_STUDENT_BYTES // 10**6} MB were read"
            )
        if archives.is_archive(name) and depth == MAX_ARCHIVE_DEPTH:
            raise ValueError(f"{name} is nested in too many archives")


def list_warnings(work: Work, size: int) -> list[str]:
    """Return a sentence for each part of a work file of `size` bytes that the grader refuses."""
    members = work.files | work.task_records
    members |= {MANIFEST: b"", **format_progress(work)}
    if sum(map(len, members.values())) > archives.UNPACKED_BYTES:
        return [f"The grader will refuse all of this work: {SIZE_LIMIT}."]
    reasons = [*_find_refused(members, Quota(size, count=1), "", 1), *_find_cut_off(work)]
    return [f"The grader will refuse part of this work: {one}." for one in dict.fromkeys(reasons)]


def _find_refused(members: archives.Files, quota: Quota, prefix: str, depth: int) -> Iterator[str]:
    in_tasks = find_task_files(members)
    for member, data in sorted(members.items()):
        if member in in_tasks or archives.CLUTTER.search(member):
            continue
        name = prefix + member
        try:
            quota.admit(name, len(data), depth)
            if archives.is_archive(name):
                inner = archives.read_files(name, data, "archive", ARCHIVE_LIMITS)
                yield from _find_refused(inner, quota, f"{name}/", depth + 1)
        except (DownloadError, ValueError) as error:
            yield str(error)


def _find_cut_off(work: Work) -> Iterator[str]:
    """Name the tasks whose solutions were all too long to be recorded."""
    for name, entry in work.entries.items():
        attempts = []
        for stored in entry.get("attempts", {}).values():
            with suppress(ValueError):
                attempts.append(Attempt.from_json(stored))
        solved = [attempt for attempt in attempts if attempt.claims_solved]
        if solved and all(one.is_partial and one.is_full for one in solved):
            yield f"{name} took more than {MAX_COMMANDS:,} commands; start over and solve it again"
