"""The command line of `kubelab grade`."""

from __future__ import annotations

import argparse
import os
import signal
import sys
import tempfile
import threading
import unicodedata
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from kubelab.learn.grading import feedback, lms, reports, shared_work, submissions
from kubelab.learn.grading.assignment import (
    EXAMPLES,
    Assignment,
    GradingError,
    choose_namesakes,
    load_assignment,
)
from kubelab.learn.grading.gradebook import Gradebook
from kubelab.learn.grading.renamed_tasks import describe_unanswered, list_unanswered
from kubelab.learn.grading.results import StudentResult
from kubelab.learn.grading.roster import ROSTER_NAME, Roster, strip_copy_marks
from kubelab.learn.grading.shared_work import SharedWork
from kubelab.learn.grading.students import Student, match_students
from kubelab.learn.grading.teachers_work import HOW_TO_COUNT
from kubelab.sim.host import storage
from kubelab.sim.interface.escaping import escape_controls
from kubelab.sim.interface.plurals import format_count

GRADEBOOK = "gradebook.csv"
REPORTS = ("grades.csv", "junit.xml", "overview.html")
# The outputs that a teacher may edit or upload, which a later run neither replaces nor leaves.
KEPT = ("grades.csv", GRADEBOOK, feedback.FOLDER, feedback.ARCHIVE)
TABLE_SUFFIXES = (".csv", ".csv.txt", ".tsv", ".xlsx", ".xls", ".ods", ".numbers")
DETAILS = """\
An assignment can have these IDs:

- `scheduler`, `your-app`, `app-jobs`: The task of a lesson.
- `core`, `apps`, `ops`: The tasks of the nine core lessons, the six lessons of
  part two, or the three lessons of part three.
- `project`, `project/service`: All parts of the project, or one. A part earns
  nothing if the student got its solution from Use a working copy… before
  solving it.
- `07`: All exercises of a lesson in `more/`. A number never means a core
  lesson, so `5` is lesson `05`, on Raft.
- `07.2`: One exercise.
- `07/pending`, `07/challenges`: One challenge, or all challenges of a lesson.
  `07` alone does not include them.
- `quotas`, `quotas/count`: The folder of your own lesson, for all of its
  exercises and challenges, or one of them.
- `incident 3`: An incident from `more/troubleshooting.ipynb`, with partial
  credit for the repair and the root cause.
- `ckad/cron-job`, `ckad`: A practice task, or all tasks of a pack. Every check
  must pass. For an incident in a pack, only the repair counts, and not the
  root cause. The path to your own pack also works.
- `build/scheduler`, `build`: A lab of Build your own Kubernetes, or all ten.
  Each stage that passes earns an equal share.

A roster's columns are found by their headings, in any order. Besides `seed`, a
roster needs `student`, `name`, `first name` and `last name`, `username`,
`email` or `id`, and a hand-in can be named after any of them. A file without
headings has the name first and the seed second. Title rows, semicolons, tabs
and UTF-16 are all accepted. A table that is not Unicode is read as
Windows-1252 with a warning, and `gradebook.csv` keeps its encoding.

Without an exact match of a student's or group's name, the grader ignores case,
accents, punctuation and the order of first and last names. A duplicate
download such as `Ada Lovelace (1).ipynb` matches too. `--dry-run` shows the
matches without grading. A roster that repeats a name is refused, unless the
rows have a username, an email address or an ID.

The output has these files:

- `grades.csv`: A row for each student, with the points for each item, the
  reasons for lost points, and the items to review.
- `junit.xml`: A test suite for each student, for CI systems and autograders.
- `overview.html`: What needs your review, shared work, and the class's most
  common mistakes and wrong first predictions. Predictions come from Hand in…
  or a progress file.
- `feedback/`: A text file for each student, with their points and the reasons.
- `gradebook.csv`, `feedback.zip`: The marks and the feedback to upload to
  Canvas or Moodle.

Limits:

- One cell or check: 60 seconds (`--time-limit`).
- One hand-in: five times that, plus 10 seconds.
- Memory (not enforced on macOS): 2,048 MB (`--memory-limit`).
- Students in parallel: 2 (`--jobs`).
- One file: 20 MB, or 50 MB for an unpacked archive.
- One student: 200 MB, 5,000 files, 200 hand-ins and two levels of archives.
- The zip file of a class (unpack a larger one first): 500 MB and 50,000 files.
"""


def build_parser() -> argparse.ArgumentParser:
    """Build the argument parser for `kubelab grade`."""
    parser = argparse.ArgumentParser(
        prog="kubelab grade",
        description="Grade a class's hand-ins by running the checks again.",
        epilog=DETAILS,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument(
        "assignment",
        metavar="ASSIGNMENT",
        help=f"an assignment file in YAML, or IDs separated by commas, {EXAMPLES}",
    )
    parser.add_argument(
        "folder",
        metavar="FOLDER",
        type=Path,
        help="a zip file from Canvas, Moodle, Blackboard or Brightspace, or a folder with an "
        "entry for each student",
    )
    parser.add_argument(
        "-o",
        "--output",
        type=Path,
        default=Path("grades"),
        help="the folder for the reports, the gradebook and the feedback (default: grades)",
    )
    parser.add_argument(
        "--roster",
        type=Path,
        help=f"a CSV file with the columns student and seed (default: FOLDER/{ROSTER_NAME})",
    )
    parser.add_argument(
        "--gradebook",
        type=Path,
        help="a Canvas gradebook or Moodle grading worksheet in CSV, to copy with the marks added",
    )
    parser.add_argument(
        "--column", help="the gradebook's column for the marks, if it has several assignments"
    )
    parser.add_argument(
        "--dry-run",
        action="store_true",
        help="only show how the files match the students and their seeds",
    )
    code = parser.add_mutually_exclusive_group()
    code.add_argument(
        "--run-code",
        action="store_true",
        help="run the students' Python where an answer needs it, with your permissions and "
        "without a sandbox; otherwise such answers go to review",
    )
    code.add_argument(
        "--replay-only", action="store_true", help="run no student's code (the default)"
    )
    parser.add_argument(
        "--count-own-passes",
        action="store_true",
        help="count the passes that were made on your own account, as in a trial; otherwise they "
        "go to review",
    )
    parser.add_argument(
        "--time-limit",
        metavar="SECONDS",
        type=_make_integer_parser(1, 3600),
        default=60,
        help="the limit for one cell or check; a hand-in gets five times as long (default: 60)",
    )
    parser.add_argument(
        "--memory-limit",
        metavar="MB",
        type=_make_integer_parser(512, 1_000_000),
        default=2048,
        help="the memory limit for one hand-in (default: 2048)",
    )
    parser.add_argument(
        "--jobs",
        type=_make_integer_parser(1, 64),
        default=2,
        help="the number of students to grade in parallel (default: 2)",
    )
    return parser


def _make_integer_parser(minimum: int, maximum: int) -> Callable[[str], int]:
    def parse(text: str) -> int:
        if not text.isdecimal() or not minimum <= int(text) <= maximum:
            message = f"expected an integer from {minimum} to {maximum}, got {text!r}"
            raise argparse.ArgumentTypeError(message)
        return int(text)

    return parse


def main(argv: Sequence[str]) -> int:
    """Run the command. The exit status is 0 if the reports were written, whatever the marks."""
    arguments = build_parser().parse_args(argv)
    try:
        if os.name != "posix":
            raise GradingError("grading needs Linux or macOS; on Windows, use WSL or a container")
        with _exit_on_signals(), tempfile.TemporaryDirectory(prefix="kubelab-hand-ins-") as scratch:
            _run(arguments, Path(scratch))
    except GradingError as error:
        sys.stderr.write(escape_controls(f"error: {error}\n"))
        return 1
    except OSError as error:
        if isinstance(error, BrokenPipeError):
            raise
        where = f"{error.filename}: " if error.filename else ""
        sys.stderr.write(escape_controls(f"error: {where}{error.strerror}\n"))
        return 1
    return 0


@contextmanager
def _exit_on_signals() -> Iterator[None]:
    """Unwind on SIGTERM and SIGHUP, which do not reach the workers' own process groups."""
    is_main = threading.current_thread() is threading.main_thread()
    fatal = [
        number
        for number in (signal.SIGTERM, signal.SIGHUP)
        if is_main and signal.getsignal(number) == signal.SIG_DFL
    ]
    for number in fatal:
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    try:
        yield
    finally:
        for number in fatal:
            signal.signal(number, signal.SIG_DFL)


def _run(arguments: argparse.Namespace, scratch: Path) -> None:
    # This module needs POSIX, so it is imported only after that has been checked.
    from kubelab.learn.grading import namesakes

    assignment = load_assignment(arguments.assignment)
    files = submissions.list_files(
        arguments.folder, scratch, _list_own_files(arguments, assignment)
    )
    included = _take_rosters(files)
    if not arguments.roster and len({path.read_bytes() for path in included.values()}) > 1:
        raise GradingError(f"{' and '.join(included)} differ; choose one with --roster")
    path = arguments.roster or next(iter(included.values()), None)
    roster = seeds = _read_roster(path) if path else None
    if arguments.gradebook:
        roster = _read_roster(arguments.gradebook)
    grouped = submissions.group_files(
        files, scratch, lambda name: bool(roster and roster.find_exactly(name))
    )
    assignment = choose_namesakes(assignment, partial(namesakes.means_lab, grouped))
    gradebook = None
    if roster and (arguments.gradebook or arguments.column or roster.lms):
        gradebook = Gradebook(roster, assignment, arguments.column)
        _print(gradebook.describe())
        if seeds is None or seeds is roster:
            seeds = roster if roster.has_seeds else None
    elif arguments.column:
        raise GradingError("--column needs a gradebook; name its file with --gradebook")
    students = match_students(grouped, roster, seeds)
    if not students:
        raise GradingError(f"{arguments.folder} is empty; add a file or folder for each student")
    _report_matches(students, arguments.dry_run)
    if not arguments.dry_run:
        _prepare_output(arguments.output)
        results, shared = _grade_class(assignment, students, arguments)
        _report_findings(students, results, shared)
        outputs = _build_outputs(assignment, students, results, shared, gradebook)
        _write_outputs(outputs, arguments.output)
        if count := sum(result.needs_review for result in results):
            _print(f"Review {format_count(count, 'student')} by hand; see overview.html for why.")
        if count := sum(any(m.has_other_release for m in result.marks) for result in results):
            _print(
                f"It lists the work from another release apart ({format_count(count, 'student')})."
            )


def _take_rosters(files: submissions.Files) -> submissions.Files:
    """Remove the roster and its copies from a class's files, and return them."""
    tables = [name for name in files if "/" not in name and name.lower().endswith(TABLE_SUFFIXES)]
    rosters = {}
    for name in tables:
        if strip_copy_marks(name.partition(".")[0]).lower() == Path(ROSTER_NAME).stem:
            rosters[name] = files.pop(name)
        elif not lms.parse_name(name, False):
            _warn(f"{name} is taken for a hand-in; if it is the roster, name it with --roster.")
    # A workbook is usually kept next to the CSV file that was saved from it.
    return {name: path for name, path in rosters.items() if ".csv" in name.lower()} or rosters


def _read_roster(path: Path) -> Roster:
    roster = Roster(path)
    if roster.sheet.is_legacy:
        _warn(
            f"{path} is not in UTF-8, so Windows-1252 was assumed, and names may be garbled. "
            'Save it as "CSV UTF-8".'
        )
    return roster


def _list_own_files(arguments: argparse.Namespace, assignment: Assignment) -> list[Path]:
    """Return the teacher's files and folders, which may be among the hand-ins."""
    outputs = ("", *REPORTS, GRADEBOOK, feedback.FOLDER, feedback.ARCHIVE)
    return [
        *filter(None, [arguments.roster, arguments.gradebook, Path(arguments.assignment)]),
        *(arguments.output / name for name in outputs),
        *(path for name in KEPT for path in arguments.output.glob(f"{Path(name).stem}.previous*")),
        *(Path(item.location).parent for item in assignment.items if os.path.isabs(item.location)),
    ]


def _report_matches(students: list[Student], is_verbose: bool) -> None:
    for student in students:
        for warning in student.warnings if student.submissions else ["Nothing was handed in."]:
            _warn(f"{student.name}: {warning}")
        for one in student.submissions if is_verbose else ():
            seed = "no seed" if student.seed is None else f"seed {student.seed}"
            files = f"{format_count(len(one.files), 'file')} from {one.name}"
            _print(" ".join([f"{student.name}: {seed}, {files}.", *one.problems]))


def _report_findings(
    students: list[Student], results: list[StudentResult], shared: list[SharedWork]
) -> None:
    """Print what grading has found, besides the marks and the warnings about the roster."""
    for student, result in zip(students, results, strict=True):
        for warning in result.warnings:
            if warning not in student.warnings:
                _print(f"{student.name}: {warning}")
    if shared:
        _print(shared_work.EXPLANATION)
    for group in shared:
        _print(f"  {group.describe()}")
        for line in group.origins:
            _print(f"    {line}")


def _build_outputs(
    assignment: Assignment,
    students: list[Student],
    results: list[StudentResult],
    shared: list[SharedWork],
    gradebook: Gradebook | None,
) -> dict[str, bytes]:
    outputs = {
        # Excel needs the byte order mark to recognize UTF-8.
        "grades.csv": reports.format_csv(assignment, results).encode("utf-8-sig"),
        "junit.xml": reports.format_junit(assignment, results).encode(),
        "overview.html": reports.format_overview(assignment, results, shared).encode(),
    }
    if gradebook is not None:
        points = {
            student.member: result.sum_points(assignment.items)
            for student, result in zip(students, results, strict=True)
            if student.member and student.submissions and not result.needs_review
        }
        outputs[GRADEBOOK] = gradebook.fill_in(points)
    return outputs | feedback.build_files(assignment, students, results)


def _prepare_output(folder: Path) -> None:
    """Make sure that the reports can be written, before any time is spent on grading."""
    try:
        folder.mkdir(parents=True, exist_ok=True)
        tempfile.TemporaryFile(dir=folder).close()
    except OSError as error:
        raise GradingError(
            f"cannot write to {folder}: {error.strerror}; choose another folder with --output"
        ) from None


def _write_outputs(outputs: dict[str, bytes], folder: Path) -> None:
    """Write the reports, and set aside each earlier one that differs or is not written again."""
    files = {folder / submissions.encode_file_name(name): data for name, data in outputs.items()}
    for path in (folder / name for name in KEPT):
        inner = path.rglob("[!.]*") if path.is_dir() else [path]
        old = {file: file.read_bytes() for file in inner if file.is_file()}
        if any(files.get(file) != data for file, data in old.items()):
            copy = path.replace(storage.choose_free_name(path, "previous", old.get(path, b"")))
            _print(f"Kept the previous {path.name} as {copy.name}")
    (folder / feedback.FOLDER).mkdir(exist_ok=True)
    for path, data in files.items():
        storage.write_file(path, data)
    names = dict.fromkeys("".join(name.partition("/")[:2]) for name in outputs)
    _print(f"Wrote {', '.join(names)} to {folder}")


def _grade_class(
    assignment: Assignment, students: list[Student], arguments: argparse.Namespace
) -> tuple[list[StudentResult], list[SharedWork]]:
    # This module needs POSIX, so it is imported only after that has been checked.
    from kubelab.learn.grading.process import Grader

    grader = Grader(
        assignment.items,
        arguments.time_limit,
        arguments.memory_limit << 20,
        runs_code=arguments.run_code,
        counts_own_passes=arguments.count_own_passes,
    )
    possible = reports.format_points(sum(item.points for item in assignment.items))
    width = max(_count_columns(student.name) for student in students)
    results: list[StudentResult] = []

    def print_result(result: StudentResult) -> None:
        points = reports.format_total(result, assignment.items) or "?"
        flags = [f"Needs review: {m.reason}" for m in result.marks if m.needs_review]
        note = (*flags, *result.notes, "")[0]
        if result.own_shares:
            note = _describe_own_passes(result, assignment)
        padding = " " * (width - _count_columns(result.name))
        _print(f"{result.name}{padding}  {points:>5} of {possible}  {note}".rstrip())

    # A mark that depends on the classmates' work holds back its line, and the lines after it. So
    # does a task without any answer so far, because the teacher must read about that first.
    waiting: list[int] = []
    with ThreadPoolExecutor(arguments.jobs) as pool:
        try:
            for result in pool.map(partial(grader.grade, classmates=students), students):
                waiting.append(len(results))
                results.append(result)
                if not list_unanswered(assignment.items, results):
                    while waiting and not shared_work.list_abandoned(results[waiting[0]]):
                        print_result(results[waiting.pop(0)])
        finally:
            grader.cancel()
    changes = [result.change_ids for result in results]
    shared = shared_work.find_shared_work(assignment.items, students, changes)
    shared = shared_work.add_origins(shared, students, results)
    results = shared_work.flag_abandoned_passes(shared, students, results)
    if unanswered := describe_unanswered(assignment.items, results):
        _print(unanswered)
    for row in waiting:
        print_result(results[row])
    return results, shared


def _describe_own_passes(result: StudentResult, assignment: Assignment) -> str:
    """Give the total that a teacher who tests the assignment wants to see."""
    items, shares = assignment.items, result.own_shares
    points = result.sum_points(items) + sum(shares.get(one.id, 0) * one.points for one in items)
    others = sum(mark.needs_review and mark.item not in shares for mark in result.marks)
    rest = f", without {format_count(others, 'other item')} to review" if others else ""
    return (
        "Needs review: The work passed on the account that is grading, as in a trial or a demo. "
        f"It earns {reports.format_points(points)}{rest}. {HOW_TO_COUNT}"
    )


def _count_columns(text: str) -> int:
    """Return the width of text in a terminal, where a CJK character takes two columns."""
    return sum(
        2 if unicodedata.east_asian_width(character) in ("W", "F") else 1
        for character in text
        if not unicodedata.combining(character)
    )


def _warn(text: str) -> None:
    sys.stderr.write(escape_controls(f"warning: {text}\n"))


def _print(line: str) -> None:
    sys.stdout.write(escape_controls(line).replace("\n", " ") + "\n")
    sys.stdout.flush()
