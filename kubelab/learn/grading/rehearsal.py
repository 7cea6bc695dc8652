"""Test a lesson folder by running its notebook as a student would, and then its solutions."""

from __future__ import annotations

import io
import os
import re
import sys
import traceback
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from contextvars import copy_context
from pathlib import Path
from urllib.parse import unquote

from kubelab.api.formats.manifests import decode_text
from kubelab.learn import catalog
from kubelab.learn.catalog import Exercise, PredictionQuestion
from kubelab.learn.decks.execution import read_cells
from kubelab.learn.decks.frames import record_experiment
from kubelab.learn.decks.records import EXPERIMENT_CELL, Cell
from kubelab.learn.exercises import lookup, session
from kubelab.learn.exercises.causes import SEEN
from kubelab.learn.grading.checks import describe_exception
from kubelab.learn.grading.limits import TimeLimitExceeded, limit_time
from kubelab.learn.grading.notebooks import make_cell_runner
from kubelab.learn.lessons.loading import load_lesson, refuse_to_stage
from kubelab.learn.lessons.modules import NOT_UTF8
from kubelab.learn.lessons.scaffold import ALL_LABELS
from kubelab.learn.lessons.solutions import CHECK_CALL, Solution
from kubelab.learn.packs import packs
from kubelab.learn.packs.hooks import grading_hook
from kubelab.learn.packs.loading import lesson_file, scripts
from kubelab.learn.packs.loading.lesson_file import LessonFile
from kubelab.learn.packs.playing.stage import Stage
from kubelab.learn.packs.results import progress
from kubelab.learn.packs.results.labels import PLACEHOLDER, RETIRED_LABELS
from kubelab.learn.packs.results.rendering import Note, Renderable, Verdict
from kubelab.learn.tasks import attempts, selftest
from kubelab.learn.tasks.selftest import SelfTestResult
from kubelab.learn.whatif.cell import open_cell

MAX_CELL_SECONDS = 300
CALL = re.compile(r"""(?m)^[^#\n]*\b(predict|check|hint|challenge)\(\s*["']([^"']+)["']""")
LOCAL_IMAGE = re.compile(r"!\[[^\]]*\]\((?!\w+:)([^) ]+)")


class Rehearsal:
    """Tests one lesson. As a `GradingHook`, it receives the notebook's calls to `check`."""

    def __init__(self, lesson: LessonFile, seeds: int) -> None:
        """Read the whole lesson. Raises ValueError, such as PackError, if a file is invalid."""
        self.lesson, self.seeds = lesson, range(seeds)
        self.notebook = lesson.find_notebook()
        self.cells = read_cells(self.notebook)
        self.unit, self.pack = load_lesson(lesson.folder), packs.read_pack(lesson.folder)
        self.questions, self.exercises = packs.list_ids(lesson)
        self.problems: defaultdict[str, list[str]] = defaultdict(list)
        # The function and the ID of each call in the notebook.
        self.calls: set[tuple[str, str]] = set()
        # The key of the option that came true in the notebook, by question.
        self.outcomes: dict[str, str] = {}
        self.solved: set[str] = set()
        self.is_solving = False

    def iter_results(self) -> Iterator[SelfTestResult]:
        """Yield a result for the settings, for the notebook and for each item."""
        yield SelfTestResult(lesson_file.NAME, list(self._iter_setting_problems()))
        with _work_in(self.lesson.folder):
            with redirect_stdout(io.StringIO()), redirect_stderr(io.StringIO()):
                copy_context().run(self._run_notebook)
            result = SelfTestResult(self.notebook.name, self.problems[self.notebook.name])
            saved = attempts.read_notebook(decode_text(self.notebook.read_bytes()))
            if any(attempt.commands for attempt in saved) or os.path.exists(progress.FILE):
                result.remarks.append(
                    f"before you share the lesson, clear its outputs and delete {progress.FILE}, "
                    "or your own answers will count for every student"
                )
            yield result
            for name in (*self.questions, *self.exercises):
                yield self._test_item(name)

    def _iter_setting_problems(self) -> Iterator[str]:
        for path in sorted(self.lesson.folder.glob("[!.]*")):
            if path.suffix.lower() in (".yaml", ".yml", ".md") and path.is_file():
                before, unreadable, _ = decode_text(path.read_bytes()).partition("\ufffd")
                if unreadable:
                    yield f"{path.name}:{len((before + unreadable).splitlines())}: {NOT_UTF8}"
        for key, text in self.lesson.labels.items():
            if key in RETIRED_LABELS:
                continue
            if key not in ALL_LABELS:
                yield f"`{key}` is not a label{scripts.suggest(key, list(ALL_LABELS))}"
            elif not {*PLACEHOLDER.findall(text)} <= {*PLACEHOLDER.findall(ALL_LABELS[key])}:
                yield f"the label `{key}` can only use the placeholders in “{ALL_LABELS[key]}”"
        names = [*self.questions, *self.exercises]
        for name in sorted({name for name in names if names.count(name) > 1}):
            yield f"{name} is defined both here and in a file; rename one of them"

    @contextmanager
    def _report_errors(self, subject: str, what: str) -> Iterator[None]:
        try:
            with limit_time(MAX_CELL_SECONDS):
                yield
        except TimeLimitExceeded:
            self.problems[subject].append(f"{what} ran for more than {MAX_CELL_SECONDS} seconds")
        except (Exception, SystemExit) as error:
            self.problems[subject].append(f"{what} raised {self._describe_error(error)}")

    def _describe_error(self, error: BaseException) -> str:
        frames = traceback.extract_tb(error.__traceback__)
        own = [one for one in frames if Path(one.filename).parent == self.lesson.folder]
        place = f" ({Path(own[-1].filename).name}:{own[-1].lineno})" if own else ""
        return describe_exception(error) + place

    def _describe_verdict(self, verdict: Verdict) -> str:
        if verdict.error is not None:
            return f"the check raised {self._describe_error(verdict.error)}"
        return verdict.plain().partition("  ")[2]

    # The notebook.

    def _run_notebook(self) -> None:
        grading_hook.set(self)
        run_cell, call = make_cell_runner({"__name__": "__main__"}), None
        for number, cell in enumerate(self.cells, 1):
            problems = self.problems[self.notebook.name]
            problems += [f"cell {number}: {text}" for text in self._iter_cell_problems(cell)]
            self.is_solving = "solution" in cell.tags
            if cell.is_code and (experiment := EXPERIMENT_CELL.match(cell.source)):
                self._run_experiment(number, experiment[1].strip(), experiment[2])
            elif cell.is_code and not self.is_solving:
                call = CHECK_CALL.search(cell.source) or call
                subject = "" if "raises-exception" in cell.tags else self.notebook.name
                with self._report_errors(subject, f"cell {number}"):
                    run_cell(cell.source)
            elif self.is_solving and call and call[1] in self.exercises:
                solution = Solution.from_markdown(cell.source)
                answer = "answer" if solution.assigns_answer else call[2]
                if solution.code:
                    self.solved.add(call[1])
                    with self._report_errors(call[1], f"the solution in cell {number}"):
                        run_cell(solution.code)
                        run_cell(f"from kubelab.learn import check\ncheck({call[1]!r}, {answer})")
                call = None

    def _run_experiment(self, number: int, id: str, commands: str) -> None:
        self.calls.add(("opened", id))
        with self._report_errors(self.notebook.name, f"cell {number}"):
            try:
                record_experiment(open_cell(id, commands), id)
            except (ValueError, packs.NotFoundError) as error:
                self.problems[self.notebook.name].append(f"cell {number}: {error}")

    def _iter_cell_problems(self, cell: Cell) -> Iterator[str]:
        if not cell.is_code:
            for path in LOCAL_IMAGE.findall(cell.source):
                if not os.path.isfile(unquote(path)):
                    yield f"there is no image {path}"
            return
        if "solution" in cell.tags:
            yield "a solution must be a Markdown cell, or it would run for every student"
        for function, name in CALL.findall(cell.source):
            self.calls.add((function, name))
            if name not in (*self.questions, *self.exercises) and not name.startswith("incident"):
                try:
                    lookup.find_by_id(name)
                except catalog.UnknownIdError as error:
                    yield str(error)

    def resolve_location(self, location: str) -> None:
        """Leave every ID as it is."""

    def on_task_started(self, stage: Stage) -> None:
        self.calls.add(("opened", stage.item.id))

    def on_task_checked(self, stage: Stage) -> None:
        """Do nothing, because a task is tested with its own solution."""

    def on_check(self, id: str, thing: object) -> Renderable:
        self.calls.add(("checked", id))
        if id in self.questions and not isinstance(thing, int):
            question = lookup.find_by_id(id)
            assert isinstance(question, PredictionQuestion)
            self._check_question(question, thing)
        for exercise in self.unit.exercises:
            if exercise.id == id:
                self._check_exercise(exercise, thing)
        return Note("tested")

    def _check_question(self, question: PredictionQuestion, cluster: object) -> None:
        SEEN.pop(question.id, None)
        verdict, problems = session.check_prediction(question, cluster), self.problems[question.id]
        if verdict.state == "open":
            has_file = question.id.rpartition("/")[2] in self.pack.files
            problems.append(
                "the experiment has not finished when the notebook checks it; "
                + (
                    "its cells must do what `start` and `then` do, and let as much time pass"
                    if has_file
                    else "the `answer` function returns None"
                )
            )
        elif (outcome := SEEN.get(question.id)) is None:
            problems.append(self._describe_verdict(verdict))
        elif outcome.key not in [option.key for option in question.options]:
            problems.append(f"no single option is true in the notebook's cluster: {outcome.tells}")
        else:
            self.outcomes[question.id] = outcome.key

    def _check_exercise(self, exercise: Exercise, answer: object) -> None:
        for seed in self.seeds if self.is_solving else [0]:
            verdict = session.check_exercise(exercise, answer, seed)
            if self.is_solving and not verdict:
                problem = f"seed {seed}: the solution fails: {self._describe_verdict(verdict)}"
            elif not self.is_solving and verdict:
                problem = "the exercise passes before the student has changed its cell"
            elif verdict.error is not None:
                problem = f"with the unchanged cell, {self._describe_verdict(verdict)}"
            else:
                continue
            self.problems[exercise.id].append(problem)
            break

    # The items.

    def _test_item(self, id: str) -> SelfTestResult:
        name = id.rpartition("/")[2]
        has_file = name in self.pack.files
        result = (
            selftest.check_item(self.pack, name, self.seeds) if has_file else SelfTestResult(id)
        )
        if id in self.outcomes and result.holds:
            with self._report_errors(id, "staging the question"):
                result.problems += self._iter_outcome_problems(id, has_file)
        result.problems += self.problems[id]
        # A task that cannot start has been reported already, and the notebook is not to blame.
        if ("opened", id) in self.calls or (("challenge", id) in self.calls and result.problems):
            return result
        if has_file and id in self.exercises:
            result.problems.append(f'the notebook never opens it with challenge("{id}")')
        elif has_file and not {("checked", id), ("predict", id)} & self.calls:
            result.problems.append(f"the notebook has no cell that begins with %%experiment {id}")
        elif ("checked", id) not in self.calls:
            result.problems.append(f'the notebook never reaches check("{id}", …)')
        elif id in self.questions and ("predict", id) not in self.calls:
            result.problems.append(f'the notebook never asks it with predict("{id}")')
        elif id in self.exercises and id not in self.solved:
            result.problems.append(
                "it has no solution; below its cell, add a Markdown cell that has the tag "
                "`solution` and a ```python block"
            )
        return result

    def _iter_outcome_problems(self, id: str, has_file: bool) -> Iterator[str]:
        question, key = lookup.find_by_id(id), self.outcomes[id]
        assert isinstance(question, PredictionQuestion)
        option = question.get_option(key)
        for seed in self.seeds if question.stage is not refuse_to_stage else ():
            if (staged := question.answer(question.stage(seed))) != key:
                source = "`then`" if has_file else "`stage`"
                yield f"seed {seed}: the notebook gives option {key}, but {source} gives {staged}"
                return
        if option.feedback:
            yield f"option {key} is true, but `because` is for wrong ones; move it to `reason`"


@contextmanager
def _work_in(folder: Path) -> Iterator[None]:
    """Run in a lesson's folder, without widgets, windows or saved progress."""
    directory, environment = Path.cwd(), dict(os.environ)
    os.environ.update(KUBELAB_STILL="1", MPLBACKEND="Agg")
    os.chdir(folder)
    sys.path.append(str(folder))
    try:
        yield
    finally:
        sys.path.remove(str(folder))
        os.chdir(directory)
        os.environ.clear()
        os.environ.update(environment)
