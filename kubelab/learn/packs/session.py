"""A practice session: the selected items, the current one and the score.

Terminals, notebooks and tests all use this interface. Each learner command is a method that returns
something to display, and time comes from the caller's clock. An exam withholds results until the
end. A drill shows them immediately, and hints are free.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime

from kubelab.api.errors import ApiError
from kubelab.learn.packs import course, packs
from kubelab.learn.packs.hooks import grading_hook
from kubelab.learn.packs.items import INCIDENT, QUESTION, Check, Item, Pack, ScriptCommand
from kubelab.learn.packs.loading import scripts
from kubelab.learn.packs.playing.checks import CheckResult
from kubelab.learn.packs.playing.feedback import describe_unmet_goal, format_results
from kubelab.learn.packs.playing.stage import SetupError, Stage
from kubelab.learn.packs.results.labels import load_labels
from kubelab.learn.packs.results.progress import get_progress_store
from kubelab.learn.packs.results.rendering import Note, Renderable
from kubelab.sim.interface.escaping import escape_controls

# Naming the root cause of an incident earns this share of its points.
ROOT_CAUSE_SHARE = 0.2
ASK_FOR_CAUSE = (
    f"For {ROOT_CAUSE_SHARE:.0%} of the points, also name the object or component that was the "
    "root cause, as in: cause deployment/NAME"
)
# The script commands, other than kubectl, that are available in the learner's shell.
ACTS = ("skip", "settle", "ssh", "write_file", *scripts.REPAIR_VERBS)
COMMANDS = (
    "task",
    "check",
    "hint",
    "next",
    "back",
    "again",
    "solution",
    "score",
    "story",
    "answer",
    "cause",
    *ACTS,
)


@dataclass(frozen=True)
class Hint:
    """A hint, with its number among the item's `hints`. A check's own hint has no number."""

    text: str
    number: int | None = None


@dataclass
class SessionEntry:
    """An item in a session and its result. An item is worth one point per minute."""

    pack: Pack
    name: str
    item: Item
    share: float = 0.0
    tries: int = 0
    # How often Hint has answered, which includes repeating a check's hint.
    hints: int = 0
    begun: bool = False
    shown: bool = False
    late: bool = False
    missing: list[str] = field(default_factory=list)
    # An incident's root causes, if the answer that counts has named none of them.
    missed_causes: tuple[str, ...] = ()
    # The sentence with which the latest hint began.
    hinted_goal: str = ""
    hinted_advice: str = ""
    # The check that was failing then, and the hints so far, of which the latest comes last.
    hinted_check: Check | None = None
    given_hints: list[Hint] = field(default_factory=list)
    # Whether the latest Check has passed, and no hint has followed it.
    are_hints_spent: bool = False
    # The lines that explain the latest answer to a diagnosis.
    verdict: tuple[str, ...] = ()

    @property
    def hides_title(self) -> bool:
        """Whether this is a case of the drill, whose number would give it away in a later round."""
        return self.item.is_diagnosis and self.pack.name == course.DRILL

    def list_remaining_hints(self) -> list[Hint]:
        """Return those of the item's `hints` that have not been given."""
        hints = (Hint(text, number) for number, text in enumerate(self.item.hints, 1))
        return [hint for hint in hints if hint not in self.given_hints]

    def list_shown_hints(self) -> list[Hint]:
        """Return the hints so far, without those of goals that no longer come first."""
        if self.are_hints_spent:
            return []
        current = self.hinted_check.hint if self.hinted_check else ""
        return [hint for hint in self.given_hints if hint.number or hint.text == current]

    @property
    def has_more_hints(self) -> bool:
        """Whether Hint may still answer. A check's hint is given whenever its goal fails."""
        return self.item.has_check_hints or bool(self.list_remaining_hints())

    def choose_hint(self, unmet: Check | None, *, is_untouched: bool = False) -> Hint | None:
        """Choose between the failing check's own hint and the item's next one.

        A check's hint states a repair, so it comes first only after the learner has tried one.
        """
        nudge = next(iter(self.list_remaining_hints()), None)
        if unmet is None or not unmet.hint:
            return nudge
        repair = Hint(unmet.hint)
        # It is repeated for a learner who returns to this goal, or who has seen all the others.
        is_known = unmet == self.hinted_check and repair in self.given_hints
        return nudge if nudge and (is_untouched or is_known) else repair

    @property
    def points(self) -> float:
        """The points earned."""
        return self.share * self.item.minutes


class TextOutput(Renderable):
    """The output of a command, which is truthy if the command succeeded."""

    def __init__(self, *lines: str, good: bool = True) -> None:
        self.lines, self.good = tuple(map(escape_controls, lines)), good

    def plain(self) -> str:
        """Return the message as plain text."""
        return "\n".join(self.lines)

    def __bool__(self) -> bool:
        return self.good


class PracticeSession:
    """One learner's session with a sequence of items."""

    def __init__(
        self,
        chosen: Sequence[tuple[Pack, str]],
        seed: int = 0,
        *,
        exam: bool = False,
        minutes: int = 0,
        clock: Callable[[], datetime] | None = None,
        changed: Callable[[Stage], None] = lambda _: None,
        in_workbench: bool = False,
    ) -> None:
        self.entries = [
            SessionEntry(pack, name, packs.load_item(pack, name, seed)) for pack, name in chosen
        ]
        for entry in self.entries:
            if entry.item.manifests and not in_workbench:
                raise SetupError(
                    f"{entry.item.id} keeps a folder of manifests, which needs the workbench; "
                    f'open it in a notebook with challenge("{entry.item.id}")'
                )
        self.seed, self.exam, self.minutes, self.clock = seed, exam, minutes, clock
        # Called whenever the current cluster changes.
        self.changed = changed
        self.began = clock() if clock is not None else None
        self.at = 0
        self.over = False
        # What follows the final score, such as how to get other tasks.
        self.closing_note = ""
        self._has_announced_deadline = False
        # This is false during a replay, whose answers were counted when they were first given.
        self.saves_progress = True
        # While this is true, the results of checks wait for `save_scores`.
        self.defers_scores = False
        # The item, the share and whether it has passed, for each of those.
        self.unsaved_scores: list[tuple[str, float, bool]] = []
        # The tasks that the learner has opened, by position, so that they can return to them.
        self._stages: dict[int, Stage] = {}
        self.stage = self._begin()

    # Navigation.

    @property
    def entry(self) -> SessionEntry:
        """The entry for the current item."""
        return self.entries[self.at]

    @property
    def item(self) -> Item:
        """The current item."""
        return self.entry.item

    def _begin(self) -> Stage:
        until = self.clock() if self.clock else None
        stage = Stage(self.item, self.seed, until, in_exam=self.exam)
        self.changed(stage)
        self.entry.begun = True
        self._stages[self.at] = stage
        if hook := grading_hook.get():
            hook.on_task_started(stage)
        return stage

    def switch_to(self, position: int) -> None:
        """Make another item the current one, as the learner left it. Raises SetupError."""
        previous, self.at = self.at, position
        stage = self._stages.get(position)
        if stage is None:
            try:
                self.stage = self._begin()
            except SetupError:
                self.at = previous
                raise
            return
        if self.clock is not None:
            # The cluster was paused in the meantime, and kubectl computes ages from the real time.
            behind = int((self.clock() - stage.cluster.now).total_seconds())
            if behind > 0:
                stage.runner.run_typed_command(ScriptCommand(0, "skip", str(behind)))
        self.changed(stage)
        self.stage = stage

    def get_seconds_remaining(self) -> int | None:
        """Return the seconds remaining, or None if there is no timer."""
        if not self.minutes or self.clock is None or self.began is None:
            return None
        return self.minutes * 60 - int((self.clock() - self.began).total_seconds())

    def format_header(self) -> str:
        """Return a header with the item's position, title, domain, duration and the time left."""
        item, left = self.item, self.get_seconds_remaining()
        title = self.entry.pack.title if self.entry.hides_title else item.title
        parts = [title, *([item.area] if item.area else []), f"{item.minutes} min"]
        if len(self.entries) > 1:
            parts.insert(0, f"{self.at + 1} of {len(self.entries)}")
        if left is not None and not (self.exam and self.over):
            parts.append(f"{left // 60}:{left % 60:02} left" if left > 0 else "time is up")
        return " · ".join(parts)

    # Learner commands.

    def task(self) -> TextOutput:
        """Show the current task."""
        item = self.item
        lines = [self.format_header(), *item.text.splitlines()]
        if item.kind == QUESTION:
            lines += [f"  {letter}) {option.says}" for letter, option in item.lettered.items()]
            lines.append("You can inspect the cluster first. To choose an option, type: answer a")
        if item.kind == INCIDENT and self.exam:
            # Otherwise, `check` asks for it once the repair is done.
            lines.append(ASK_FOR_CAUSE)
        if item.files:
            lines.append(f"Files in your working directory: {', '.join(item.files)}")
        return TextOutput(*lines)

    def check(self, run_checks: Callable[[], list[CheckResult]] | None = None) -> Renderable:
        """Run the checks, by default without recording the work, and show which ones pass."""
        if self.exam and not self.over:
            return TextOutput("In an exam, results are shown at the end. Type `next` to continue.")
        if self.item.kind == QUESTION:
            return Note(
                "this is a multiple-choice question", "choose an option, for example `answer a`"
            )
        results = (run_checks or self.run_checks)()
        lines = format_results(results, load_labels(self.item.folder))
        good = all(result.holds for result in results)
        if good:
            lines.append(self._format_solved_message())
        return TextOutput(*lines, good=good)

    def run_checks(self) -> list[CheckResult]:
        """Grade the current task, and count that as a try."""
        if hook := grading_hook.get():
            hook.on_task_checked(self.stage)
        self.entry.tries += 1
        return self._grade()

    def regrade(self) -> list[CheckResult]:
        """Grade work that has been replayed, whose tries were counted when it was done."""
        saves_progress, self.saves_progress = self.saves_progress, False
        try:
            return self._grade()
        finally:
            self.saves_progress = saves_progress

    def _format_solved_message(self) -> str:
        # An exam can be checked only once it is over, when no more points can be earned.
        if self.item.kind == INCIDENT and self.entry.share < 1 and not self.exam:
            return (
                f"Repaired. What was the root cause? Name it for {ROOT_CAUSE_SHARE:.0%} of the "
                "points, "
                "for example: cause service/web"
            )
        solved = load_labels(self.item.folder)["solved"]
        return solved + (" Type `next` to continue." if self.at + 1 < len(self.entries) else "")

    def _grade(self) -> list[CheckResult]:
        """Grade the cluster and record the result."""
        results = self.stage.run_checks()
        unmet = next((one.hinted_check for one in results if not one.holds), None)
        self.entry.are_hints_spent = unmet is None
        if unmet != self.entry.hinted_check:
            self.entry.hinted_check = None
        share = sum(r.check.points for r in results if r.holds) / sum(
            r.check.points for r in results
        )
        if share < 1 and not self.stage.has_progress(results):
            share = 0.0
        causes: tuple[str, ...] = ()
        if self.item.kind == INCIDENT:
            named = bool(self.stage.runner.cause) and self.stage.is_root_cause(
                self.stage.runner.cause
            )
            share = share * (1 - ROOT_CAUSE_SHARE) + ROOT_CAUSE_SHARE * named
            causes = () if named else tuple(dict.fromkeys(c.shown for c in self.stage.culprits))
        missing = (self._describe_failure(one.check) for one in results if not one.holds)
        self._record_score(share, list(dict.fromkeys(missing)), causes)
        return results

    def _describe_failure(self, check: Check) -> str:
        if check.look.kind == "answer" and not self.stage.runner.answer:
            return "not answered"
        return f"failed check: {check.that}"

    def _record_score(self, share: float, missing: list[str], causes: tuple[str, ...] = ()) -> None:
        entry, left = self.entry, self.get_seconds_remaining()
        # A drill keeps the best attempt. In an exam, the state at its end counts.
        is_counted = not self.over if self.exam else share >= entry.share
        if is_counted:
            entry.late = entry.late or (left is not None and left < 0 and share > entry.share)
            entry.share, entry.missing, entry.missed_causes = share, missing, causes
        if not self.saves_progress:
            return
        has_passed = share == 1 or (self.item.kind == INCIDENT and not missing)
        self.unsaved_scores.append((self.item.id, share, has_passed))
        if not self.defers_scores:
            self.save_scores()

    def save_scores(self) -> None:
        """Write the results of the latest checks to the progress file."""
        while self.unsaved_scores:
            item, share, has_passed = self.unsaved_scores.pop(0)
            kept = get_progress_store().get_entry(item)
            kept.update(
                score=max(round(100 * share), kept.get("score", 0)), tries=kept.get("tries", 0) + 1
            )
            if has_passed:
                kept["passed"] = True
            get_progress_store().save()

    def hint(self) -> Renderable:
        """Show the first unmet goal, and its own hint or the item's next one."""
        entry = self.entry
        if self.exam:
            return Note("there are no hints in an exam", "type `next` to continue")
        # Finding the goal runs the checks, which is wasted if no hint could follow.
        unmet = self._find_unmet_check() if entry.has_more_hints else None
        hint = entry.choose_hint(
            unmet, is_untouched=unmet is not None and self.stage.is_untouched()
        )
        if hint is None:
            return self._report_no_hints()
        is_exhausted = hint in entry.given_hints and unmet == entry.hinted_check
        entry.hints, entry.are_hints_spent = entry.hints + 1, False
        entry.given_hints = [*(one for one in entry.given_hints if one != hint), hint]
        kept = get_progress_store().get_entry(self.item.id)
        kept["hints"] = max(len(entry.given_hints), kept.get("hints", 0))
        get_progress_store().save()
        entry.hinted_check, entry.hinted_goal = unmet, self._describe_goal(unmet)
        # A check's hint is about the cluster, so it misses a file that has not reached it.
        entry.hinted_advice = self.stage.advise_on_files() if unmet and unmet.hint else ""
        entry.hinted_goal = f"{entry.hinted_goal} {entry.hinted_advice}".rstrip()
        title = f"Hint {hint.number} of {len(self.item.hints)}" if hint.number else "Hint"
        note = self._report_no_hints().plain() if is_exhausted else ""
        lines = filter(None, [entry.hinted_goal, f"{title}: {hint.text}", note])
        return TextOutput(*lines, good=not is_exhausted)

    def _report_no_hints(self) -> Note:
        has_hints = self.item.hints or self.item.has_check_hints
        word = "no more hints" if has_hints else "no hints for this task"
        if not self.has_solution:
            return Note(f"there are {word}")
        return Note(
            f"there are {word}",
            "type `solution` to see a solution, but a hand-in that uses it earns no points",
        )

    def describe_unmet_goal(self) -> str:
        """Say which goal fails now, without counting a try. Exams and graders get nothing."""
        return self._describe_goal(self._find_unmet_check())

    def _find_unmet_check(self) -> Check | None:
        return None if self.exam or grading_hook.get() else self.stage.find_unmet_check()

    def _describe_goal(self, check: Check | None) -> str:
        return describe_unmet_goal(check.that, load_labels(self.item.folder)) if check else ""

    @property
    def has_solution(self) -> bool:
        """Whether the current item has a solution that a learner may see."""
        item = self.item
        if not item.solution_files:
            return bool(item.solution.steps)
        # An old handout has a working copy's files, and a later part's solve the earlier ones.
        is_public = bool(item.solution.steps) or item.folder.is_relative_to(course.PACKAGE)
        return self.entry.share == 1 or (is_public and item.previous is None)

    @property
    def solution_text(self) -> str:
        """The commands that write and apply the solution's files, and then its script."""
        item = self.item
        lines = [
            f"cat > {path} <<'END_OF_FILE'\n{text.rstrip()}\nEND_OF_FILE"
            for path, text in item.solution_files.items()
        ]
        lines += [f"kubectl apply -f {item.manifests}/"] if lines else []
        return "\n".join([*lines, item.solution.text])

    def solution(self) -> Renderable:
        """Show a solution that can be pasted into the shell."""
        if self.exam and not self.over:
            return Note("solutions are not shown during an exam", "type `next` to continue")
        if self.item.kind == QUESTION:
            return Note(
                "a question has no stored solution", "choose an option to see what the cluster does"
            )
        if not self.has_solution and self.item.solution_files:
            return Note(
                "this task shows its solution once Check has passed", "type `hint` for help"
            )
        if not self.has_solution:
            return Note("this task has no solution to show", "type `hint` for help")
        self.entry.shown = True
        return TextOutput(*self.solution_text.splitlines())

    def again(self) -> TextOutput:
        """Restart the current item."""
        if self.exam and not self.over:
            # The state at the end counts, and a question is not graded again when it is left.
            self.entry.share, self.entry.missing, self.entry.tries = 0.0, [], 0
            self.entry.missed_causes = ()
        if self.clock is None:
            self.stage.reset()
            self.changed(self.stage)
        else:
            # Rebuild the cluster, so that its clock matches the real time.
            self.stage = self._begin()
        return TextOutput("The cluster was reset to the start of the task.", *self.task().lines)

    def next(self) -> TextOutput:
        """Move to the next item, or show the score after the last one."""
        if self.is_time_up() and not self.over:
            return self.finish()
        self._leave_item()
        skipped = []
        for position in range(self.at + 1, len(self.entries)):
            # After the end, `next` leads from an earlier task through the opened ones.
            if self.over and not self.entries[position].begun:
                continue
            try:
                self.switch_to(position)
            except SetupError as error:
                skipped.append(f"{error}.")
            else:
                return TextOutput(*skipped, *self.task().lines)
        self.over = True
        return TextOutput(*skipped, *self.score().lines)

    def back(self, number: str = "") -> Renderable:
        """Return to a task that was opened earlier, with its cluster as the learner left it.

        After an exam, this lets the learner study a task, and no longer changes its points.

        Args:
            number: The task's number, counting from 1. The default is the previous task.
        """
        if self.is_time_up() and not self.over:
            return self.finish()
        opened = {str(at + 1): at for at, entry in enumerate(self.entries) if entry.begun}
        earlier = [name for name, position in opened.items() if position < self.at]
        if not number and not earlier:
            return Note("there is no earlier task", "type `next` to continue")
        position = opened.get(str(number) or earlier[-1])
        if position is None:
            return Note(f"you have not opened task {number}", f"choose one of {', '.join(opened)}")
        self._leave_item()
        try:
            self.switch_to(position)
        except SetupError as error:
            # A task that was begun on another computer may need a program that this one lacks.
            return Note(str(error), "choose another task")
        return self.task()

    def is_time_up(self) -> bool:
        """Check whether this is an exam whose time has run out."""
        left = self.get_seconds_remaining()
        return self.exam and left is not None and left <= 0

    @property
    def is_deadline_due(self) -> bool:
        """Whether the time has run out, and the learner has yet to be told."""
        left = self.get_seconds_remaining()
        return left is not None and left <= 0 and not (self.over or self._has_announced_deadline)

    def announce_deadline(self) -> TextOutput:
        """Say that the time is up. An exam is graded as it stands."""
        self._has_announced_deadline = True
        if not self.exam:
            return TextOutput(
                "Time is up. You can go on, but the score will mark that work as late."
            )
        # Grading takes a moment, which must not make the work late.
        was_late = self.entry.late
        self.finish()
        self.entry.late = was_late
        return TextOutput("Time is up, and your work has been graded. Type `score` or `exit`.")

    def _leave_item(self) -> None:
        """Grade the current item before leaving it, if its points can still change."""
        can_change = not self.over if self.exam else self.entry.share < 1
        if self.entry.begun and self.item.kind != QUESTION and can_change:
            self._grade()

    def finish(self) -> TextOutput:
        """Grade the current item, end the session and show the score."""
        if not self.over:
            self._leave_item()
            self.over = True
        return self.score()

    def answer(self, word: str) -> Renderable:
        """Answer a question, or give the value that a task asks for."""
        if not word:
            return Note(
                "the answer is missing", "type it after the command, for example `answer web-1`"
            )
        if self.item.kind != QUESTION:
            self.stage.runner.answer = word
            return TextOutput(
                f"Your answer is {word}." + ("" if self.exam else " Type `check` to grade it.")
            )
        if self.exam and self.over:
            return Note("the exam is over", "type `score` to see your result")
        letter = word.strip(").").lower()
        if letter not in self.item.lettered:
            known = ", ".join(self.item.lettered)
            return Note(f"there is no option {word!r}", f"choose one of {known}")
        if self.stage.runner.answer and not self.exam:
            return Note(
                "you have already answered this question",
                "type `next` to continue or `again` to retry",
            )
        self.stage.runner.answer = letter
        true = self.stage.find_true_options()
        self.entry.tries += 1
        self._record_score(float(letter == true), [])
        if self.exam:
            return TextOutput(f"Your answer is {letter}. Type `next` to continue.")
        if self.item.is_diagnosis:
            return self._explain_diagnosis(letter, true)
        return self._reveal_answer(letter, true)

    def _explain_diagnosis(self, letter: str, true: str) -> TextOutput:
        """Say whether the answer is right, and how the learner could have found the cause."""
        options, labels = self.item.lettered, load_labels(self.item.folder)
        chosen, is_right = options[letter], letter == true
        lines = [f"{'✓' if is_right else '✗'} {letter}) {chosen.says}", chosen.because]
        if not is_right:
            answers = [f"{one}) {options[one].says}" for one in true]
            lines += [labels.fill("correct_answer", option=answer) for answer in answers]
        output = TextOutput(*filter(None, [*lines, self.item.conclusion]), good=is_right)
        self.entry.verdict = output.lines
        self.stage.cluster.history.hides_causes = False
        return output

    @property
    def verdict(self) -> tuple[str, ...]:
        """The explanation of the current diagnosis, from its answer until Start over."""
        return self.entry.verdict if self.stage.runner.answer else ()

    @property
    def hides_workbench(self) -> bool:
        """Whether a picture of the cluster would still give the current item away."""
        if not self.item.has_only_terminal:
            return False
        if self.exam:
            return not self.over
        return not self.verdict if self.item.is_diagnosis else self.entry.share < 1

    def _reveal_answer(self, letter: str, true: str) -> TextOutput:
        """Compare the answer with what really happens, and play that out in the learner's
        cluster.
        """
        options = self.item.lettered
        self.stage.runner.run(self.item.broken, strict=False)
        self.stage.cluster.history.end = float("inf")
        lines = [f"✓ {letter}) {options[letter].says}"]
        if letter != true:
            lines = [f"✗ {letter}) {options[letter].says}"]
            lines += [options[letter].because] if options[letter].because else []
            lines += [f"What actually happened: {one}) {options[one].says}" for one in true]
        elif options[letter].because:
            lines.append(options[letter].because)
        return TextOutput(
            *lines,
            "This has now happened in your cluster, so you can inspect the result.",
            good=letter == true,
        )

    def cause(self, what: str) -> Renderable:
        """Name the root cause of an incident."""
        if self.item.kind != INCIDENT:
            return Note(
                "only incidents have a root cause to name", "type `check` to grade this task"
            )
        try:
            right = self.stage.is_root_cause(what)
        except ApiError as error:
            return Note(
                str(error), "name an object or a component, for example `cause service/web`"
            )
        self.stage.runner.cause = what
        if self.exam:
            return TextOutput(f"You named {what} as the root cause.")
        if right:
            self._grade()
            return TextOutput(f"✓ {what} is the root cause.")
        return TextOutput(f"✗ {what} is not the root cause.", good=False)

    def run_command(self, word: str, rest: str, stdin: str = "") -> Renderable:
        """Run one of the commands of `kubelab practice`, and return its output."""
        if not hasattr(self, word):
            return self.act(word, rest, stdin)
        command: Callable[..., Renderable] = getattr(self, word)
        return command(rest) if word in ("answer", "cause", "back") else command()

    def act(self, word: str, rest: str = "", stdin: str = "") -> TextOutput:
        """Run one of the script commands that are available to learners."""
        (step,) = scripts.parse(f"{word} {rest}".strip(), "you").steps
        done = self.stage.runner.run_typed_command(replace(step, stdin=stdin))
        if done.status or done.out:
            return TextOutput(f"{done.out}{done.err}".strip(), good=not done.status)
        now = f"{self.stage.cluster.now:%H:%M:%S}"
        return TextOutput(
            f"The cluster time is now {now}." if word in ("skip", "settle") else "Done."
        )

    # Results.

    def story(self) -> TextOutput:
        """Show what the learner did and how the cluster reacted."""
        from kubelab import views

        cluster, since = self.stage.cluster, self.stage.since
        return TextOutput(*views.story(cluster, lines=4, since_event=since).splitlines())

    def score(self) -> TextOutput:
        """Show the points by domain, the hints used and the lessons to review."""
        if self.exam and not self.over:
            done = sum(entry.begun for entry in self.entries)
            return TextOutput(
                f"{done} of {len(self.entries)} tasks started. The score is shown at the end."
            )
        areas: dict[str, list[SessionEntry]] = {}
        for entry in self.entries:
            areas.setdefault(entry.item.area or entry.pack.title, []).append(entry)
        parts = [f"{area} {_format_points(area_entries)}" for area, area_entries in areas.items()]
        lines = [" · ".join(parts)]
        if self.over and len(self.entries) > 1:
            lines.append(
                f"{_format_points(self.entries)} points in total (each task is worth one point "
                "per minute)"
            )
        for number, entry in enumerate(self.entries, 1):
            if entry.begun:
                lines += _build_remarks(entry, number, self.explain_loss(entry), self.exam)
            if lessons := self.list_lessons(entry):
                lines.append(f"    Review: {', '.join(map(course.get_notebook_title, lessons))}")
        is_in_course = (course.find_work_folder() / course.START_PAGE).exists()
        if any(map(self.list_lessons, self.entries)) and not is_in_course:
            lines.append("To open the course, run `kubelab lab`.")
        if self.over and self.closing_note:
            lines.append(self.closing_note)
        return TextOutput(*lines)

    def list_lessons(self, entry: SessionEntry) -> tuple[str, ...]:
        """Return the lessons that teach an item, if the learner has left it unsolved."""
        if not entry.begun or entry.share == 1 or (entry is self.entry and not self.over):
            return ()
        if entry.item.is_diagnosis and not (entry.tries or entry.shown):
            # The lesson's name would give away the answer.
            return ()
        domain = entry.pack.domains.get(entry.item.area)
        return entry.item.notebooks or (domain.notebooks if domain else ())

    def explain_loss(self, entry: SessionEntry) -> list[str]:
        """Say why an item has lost points. The root cause stays hidden until the session ends."""
        if entry.share == 1:
            return []
        if not entry.begun:
            return ["not opened"]
        if entry.item.kind == QUESTION:
            return ["wrong answer" if entry.tries else "not answered"]
        reasons = list(entry.missing)
        if entry.missed_causes and (self.over or not reasons):
            repaired = "" if reasons else "repaired, but "
            answer = f" ({', '.join(entry.missed_causes)})" if self.over else ""
            reasons.append(f"{repaired}the root cause was not identified{answer}")
        return reasons or ["not solved"]


def _format_points(entries: list[SessionEntry]) -> str:
    started = [entry for entry in entries if entry.begun]
    if not started:
        return "not started"
    earned, most = sum(e.points for e in started), sum(e.item.minutes for e in entries)
    return f"{round(earned, 1):g} of {most}"


def _build_remarks(entry: SessionEntry, number: int, losses: list[str], is_exam: bool) -> list[str]:
    """Return the report's remarks for an item, such as failed checks and hints used."""
    remarks = list(losses)
    if count := len(entry.given_hints):
        remarks.append(f"{count} hint{'s' if count > 1 else ''}")
    # An exam shows a solution only after its end, which is no part of its result.
    if entry.shown and not is_exam:
        remarks.append("solution shown")
    if entry.late:
        remarks.append("finished after the time limit")
    title = f"Question {number}" if entry.hides_title else entry.item.title
    return [f"  {title}: {'; '.join(remarks)}"] if remarks else []
