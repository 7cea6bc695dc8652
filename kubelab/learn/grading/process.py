"""Grade each hand-in in a process and a temporary folder of its own."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path

from kubelab.api.formats.manifests import decode_text
from kubelab.learn.grading import doubts, lessons, seeds, shared_work, task_copies, whole_folders
from kubelab.learn.grading.assignment import GradedItem
from kubelab.learn.grading.checks import NOT_RUN
from kubelab.learn.grading.claims import flag_lower_marks
from kubelab.learn.grading.handins import (
    COURSE,
    HandIn,
    is_as_shipped,
    is_other_lesson,
    plan_hand_ins,
)
from kubelab.learn.grading.job import Job
from kubelab.learn.grading.lessons import copy_files
from kubelab.learn.grading.notebooks import (
    list_kept_locations,
    list_python_tasks,
    read_without_running,
)
from kubelab.learn.grading.predictions import read_predictions
from kubelab.learn.grading.renamed_tasks import Revisions, flag_renamed_tasks, list_work
from kubelab.learn.grading.results import (
    Mark,
    Outcome,
    StudentResult,
    choose_best_marks,
    explain_with_cells,
    flag_item,
)
from kubelab.learn.grading.students import Student
from kubelab.learn.grading.submissions import Files, add_without_replacing, encode_file_name
from kubelab.learn.grading.tasks import AssignedTasks
from kubelab.learn.grading.teachers_work import LessonNotebooks, flag_own_passes, read_view_passes
from kubelab.learn.tasks import own_states
from kubelab.learn.tasks.attempts import Attempt
from kubelab.learn.workspace.student import SEED_VARIABLE
from kubelab.sim.host.storage import TASKS_FOLDER
from kubelab.sim.records.internal_errors import STRICT_VARIABLE

PACKAGE = Path(__file__).resolve().parents[2]
# A whole hand-in may take this many times as long as one of its cells or checks.
HAND_IN_TIME_FACTOR = 5
STARTUP_SECONDS = 10
ONLY_MATERIAL = "The hand-in has only the files that were handed out, without any answer."
# The teacher's other variables, such as credentials, are not passed on to students' code.
INHERITED_VARIABLES = ("PATH", "LANG", "LC_ALL", "LD_LIBRARY_PATH", STRICT_VARIABLE)
WORKER = "import sys; sys.path[:] = {path!r}; from kubelab.learn.grading.worker import main; main()"


class Grader:
    """Grades students, possibly from several threads at once."""

    def __init__(
        self,
        items: Sequence[GradedItem],
        seconds: float,
        memory_bytes: int,
        runs_code: bool = False,
        counts_own_passes: bool = False,
    ) -> None:
        self.runs_code = runs_code
        self.items, self.seconds, self.memory_bytes = items, seconds, memory_bytes
        self.running: list[subprocess.Popen[bytes]] = []
        self.is_cancelled = False
        self.lesson_folders = lessons.list_lesson_folders(item.location for item in items)
        self.lesson_files = lessons.list_lesson_files(*self.lesson_folders)
        self.tasks = AssignedTasks(items)
        self.revisions = Revisions(self.tasks)
        self.notebooks = LessonNotebooks(self.lesson_folders)
        self.own_states = set() if counts_own_passes else own_states.list_states()

    def grade(self, student: Student, classmates: Sequence[Student]) -> StudentResult:
        """Grade all hand-ins of a student."""
        files: Files = {}
        shipped: dict[str, str] = {}
        for submission in student.submissions:
            shipped |= submission.shipped
            for name, path in submission.files.items():
                add_without_replacing(files, encode_file_name(name), path)
        own = {
            name: path
            for name, path in files.items()
            if not lessons.is_lesson_material(name, path, self.lesson_files, self.lesson_folders)
            and not is_as_shipped(name, path, shipped)
        }
        saved = {path for one in student.submissions for path in one.list_saved_files()}
        inner = {path for one in student.submissions for path in one.list_inner_progress()}
        accompanying = {
            path for one in student.submissions for path in one.list_accompanying_files()
        }
        hand_ins, (marks, notes, *_) = plan_hand_ins(own, self.items, saved, inner)
        doubted: list[tuple[str, Mark]] = []
        # The marks from the files that accompany a progress file, by the name of the file.
        unbacked: dict[str, list[Mark]] = {}
        problems = [problem for one in student.submissions for problem in one.problems]
        if not own and not problems:
            notes.append(ONLY_MATERIAL if files else "Nothing was handed in.")
        if student.may_be_unmatched:
            problems.append("A hand-in that matches no name could belong to this student.")
        marks += [flag_item(item, problem) for problem in problems[:1] for item in self.items]
        seed = student.seed
        # One file can open a task that another one solves.
        in_python = {
            item for one in hand_ins if one.is_code for item in list_python_tasks(one, own)
        }
        # A progress file goes first, so that the files beside it earn only what it lacks.
        records_first = sorted(
            hand_ins, key=lambda one: one.format != "attempts" or own[one.files[0]] in accompanying
        )
        # Likewise, a notebook that is not the lesson's own goes last.
        records_first.sort(key=self._may_be_demo)
        from_demos: dict[str, str] = {}
        replayed: set[str] = set()
        for planned in records_first:
            name = planned.files[0]
            passed = [mark.item for mark in marks if mark.share >= planned.enough]
            wanted = self._choose_items(planned, files, in_python)
            hand_in = planned.keep_items(wanted if self.runs_code or not planned.is_code else ())
            if skipped := [item for item in planned.items if item not in hand_in.items]:
                # Its advice comes before a replay's flag for the same work.
                marks[:0] = read_without_running(planned.keep_items(skipped), files, wanted)
            if any(item.id not in passed for item in hand_in.items):
                outcome = self._grade_hand_in(student, files, hand_in, passed)
                if hand_in.format == "unrestored":
                    doubted += [(name, mark) for mark in outcome.marks]
                    continue
                if hand_in.format in ("attempts", "notebook") and own[name] in accompanying:
                    unbacked.setdefault(name, []).extend(outcome.marks)
                if hand_in.format == "attempts":
                    replayed.update(mark.item for mark in outcome.marks if mark.share)
                elif self._may_be_demo(hand_in):
                    from_demos |= dict.fromkeys(_list_raised(marks, outcome.marks), name)
                if hand_in.is_code:
                    marks = [explain_with_cells(mark, outcome.marks) for mark in marks]
                marks += outcome.marks
                notes += outcome.notes
                seed = outcome.seed if seed is None else seed
        for folder in self.lesson_folders:
            notes += lessons.describe_replaced_files(files, folder)
        notes = list(dict.fromkeys([*notes, *problems]))
        records = {one.files[0]: own[one.files[0]] for one in hand_ins if one.format == "attempts"}
        kept = [task for one in hand_ins if one.is_code for task in list_kept_locations(one, own)]
        work = list_work(records)
        assigned = {one: self.tasks.find_item(one) for one in [*(w.item for w in work), *kept]}
        begun = {item.id for item in assigned.values() if item}
        # Exercises and incidents have no pack in their IDs.
        others = [one for one, item in assigned.items() if item is None and "/" in one]
        all_marks = [*marks, *(mark for _, mark in doubted)]
        answered = begun | {mark.item for mark in all_marks if _is_answer(mark, notes)}
        marks += flag_renamed_tasks(list(assigned), files, self.tasks)
        has_passed = partial(self._has_passed, student, records, work, kept)
        marks += self.revisions.flag(others, begun, has_passed)
        # A work file from a script may have no code that the grader could run.
        if not self.runs_code and any(one.is_code for one in hand_ins):
            marks = [self._offer_code(mark) for mark in marks]
        best = doubts.flag_unrestored(choose_best_marks(marks, self.items), doubted)
        # The student never saw the results in an inner folder as their own.
        seen = {name: path for name, path in files.items() if path not in inner}
        best = flag_lower_marks(best, marks, self.items, seen)
        project = seeds.read_project_attempts(records, self.items)
        best = seeds.flag_working_copies(best, project, student)
        best = seeds.flag_classmates_seeds(best, project, student, classmates)
        own_records = {name: path for name, path in records.items() if path not in accompanying}
        progress_files = {name: path for name, path in own.items() if path not in accompanying}
        best = whole_folders.flag_unbacked_marks(best, unbacked, progress_files, self.items)
        best = self.notebooks.flag_other_notebooks(best, from_demos, files, self.items)
        warnings = *student.warnings, *seeds.describe_classmates_seeds(project, student, classmates)
        result = StudentResult(
            student.name,
            seed or 0,
            best,
            tuple(notes),
            warnings,
            read_predictions({name: path for name, path in own.items() if path not in inner}),
            *shared_work.read_work(own_records, self.tasks),
            answered=frozenset(answered),
            other_tasks=tuple(others),
        )
        all_records = shared_work.read_work(records, self.tasks)[1]
        all_records |= read_view_passes(hand_ins, records, self.items)
        return flag_own_passes(result, all_records, replayed, self.own_states)

    def cancel(self) -> None:
        """Stop all running processes, and start no new ones."""
        self.is_cancelled = True
        for process in list(self.running):
            _kill_group(process)

    def _has_passed(
        self,
        student: Student,
        records: Files,
        work: Sequence[Attempt],
        in_python: Sequence[str],
        item: GradedItem,
    ) -> bool:
        """Check whether a student may have passed a task that is not assigned."""
        find_item = AssignedTasks([item]).find_item
        claimed = [one.item for one in work if one.is_unaided_pass]
        # Code is not run for such a task.
        if any(map(find_item, [*claimed, *in_python])):
            return True
        # The grader also passes right work that was never checked.
        hand_ins = (HandIn("attempts", (name,), (item,)) for name in records)
        outcomes = (self._grade_hand_in(student, records, one, []) for one in hand_ins)
        return any(mark.share or mark.needs_review for one in outcomes for mark in one.marks)

    def _may_be_demo(self, hand_in: HandIn) -> bool:
        is_other = hand_in.format == "notebook" and not self.notebooks.is_own(hand_in.files[0])
        return is_other and bool(self.lesson_folders)

    def _offer_code(self, mark: Mark) -> Mark:
        """Name the option with which the grader would also repeat what cells have done."""
        if mark.lacks_cells and not self.tasks.items[mark.item].is_personal:
            return mark._replace(reason=f"{mark.reason} {NOT_RUN}")
        return mark

    def _choose_items(
        self, hand_in: HandIn, files: Files, in_python: set[GradedItem]
    ) -> Sequence[GradedItem]:
        """Return the items for which a hand-in must be replayed or run, rather than only read."""
        if not hand_in.is_code:
            return hand_in.items
        candidates = [item for item in hand_in.items if not item.is_personal]
        items = [item for item in candidates if not item.is_core or item in in_python]
        name = hand_in.files[0]
        return () if is_other_lesson(name, decode_text(files[name].read_bytes()), items) else items

    def _grade_hand_in(
        self, student: Student, all_files: Files, hand_in: HandIn, passed: list[str]
    ) -> Outcome:
        names = list(hand_in.files)
        with tempfile.TemporaryDirectory(
            prefix="kubelab-grade-", ignore_cleanup_errors=True
        ) as tmp:
            home, work = Path(tmp), Path(tmp, "work")
            is_code = hand_in.is_code
            if is_code:
                # Code runs next to the student's other files, as it did in Jupyter.
                directory, files = (work / names[0]).parent, [Path(names[0]).name]
            else:
                directory, files = work, names
            job = Job(
                hand_in.format,
                files,
                list(hand_in.items),
                student.seed,
                self.seconds,
                self.memory_bytes,
                str(home / "results.jsonl"),
                student.lacks_seed,
                passed,
                [attempt.to_json() for attempt in hand_in.attempts],
                student.is_seed_assigned,
                self.runs_code,
            )
            try:
                if is_code:
                    _copy_course(directory)
                    copy_files(self.lesson_files, directory)
                copy_files(all_files if is_code else {n: all_files[n] for n in names}, work)
                job.task_copies = task_copies.extract(all_files, hand_in.items, home / "copies")
                problem = self._run_worker(job, home, directory)
            except OSError as error:
                problem = f"it could not be graded ({error.strerror or error})"
            return job.read_outcome(problem)

    def _run_worker(self, job: Job, home: Path, directory: Path) -> str:
        """Run a job, and return how its process ended."""
        if self.is_cancelled:
            return "grading was interrupted"
        environment = {name: os.environ[name] for name in INHERITED_VARIABLES if name in os.environ}
        environment |= {
            "HOME": str(home),
            "TMPDIR": str(home),
            "KUBELAB_STILL": "1",
            "MPLBACKEND": "Agg",
            "OPENBLAS_NUM_THREADS": "1",
            "PYTHONHASHSEED": "0",
            SEED_VARIABLE: str(job.seed or 0),
        }
        path = [str(PACKAGE.parent), *(os.path.abspath(entry) for entry in sys.path if entry)]
        timeout = STARTUP_SECONDS + self.seconds * HAND_IN_TIME_FACTOR
        with subprocess.Popen(
            [sys.executable, "-c", WORKER.format(path=path)],
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            cwd=directory,
            env=environment,
            start_new_session=True,
        ) as process:
            self.running.append(process)
            try:
                if self.is_cancelled:
                    # `cancel` ran while the process was starting, and has missed it.
                    _kill_group(process)
                process.communicate(job.to_json().encode(), timeout)
            except subprocess.TimeoutExpired:
                return f"it was stopped, because it ran for more than {timeout:g} seconds in total"
            finally:
                _kill_group(process)
                self.running.remove(process)
        return f"its process ended with status {process.returncode}"


def _is_answer(mark: Mark, notes: Sequence[str]) -> bool:
    """Check whether a mark is for an answer to its item, and not for a problem with a file."""
    return bool(mark.share) or not (mark.is_fallback or mark.reason in notes)


def _list_raised(earlier: Sequence[Mark], added: Sequence[Mark]) -> list[str]:
    """Return the items for which new marks are higher than all earlier ones."""
    return [
        mark.item
        for mark in added
        if mark.share > max((one.share for one in earlier if one.item == mark.item), default=0)
    ]


def _kill_group(process: subprocess.Popen[bytes]) -> None:
    """Kill a process together with any that it has started."""
    with suppress(ProcessLookupError, PermissionError):
        os.killpg(process.pid, signal.SIGKILL)


def _copy_course(directory: Path) -> None:
    """Copy the files that the lessons read."""
    if COURSE.is_dir():
        unneeded = shutil.ignore_patterns(".*", "*.ipynb", "*.json", "figures", TASKS_FOLDER)
        shutil.copytree(COURSE, directory, ignore=unneeded)
        # A lesson in more/ finds its manifests in the parent folder.
        shutil.copytree(COURSE / "manifests", directory.parent / "manifests", dirs_exist_ok=True)
