"""A question in a view: its prediction, its commands and its verdict.

The commands run in the packs' sandbox. The checks decide the answer on a fork, so that the learner
can step through the story before seeing it. The verdict comes at the later of the story's ending
and the question's last wait, with evidence from the cluster in the picture. If the answer would no
longer be true at a later ending, the story ends with the waits.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from copy import copy
from dataclasses import replace

from kubelab import views
from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.captions import Caption
from kubelab.explain.chapters.chapter import ENDING, REPEAT, STATE, STEP, Chapter
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.records.actions import has_actions, has_changes
from kubelab.explain.records.waits import format_duration
from kubelab.explain.story import get_story
from kubelab.learn.packs.course import CORE_FOLDER
from kubelab.learn.packs.items import Evidence, Item, Script
from kubelab.learn.packs.loading.evidence import narrow_table
from kubelab.learn.packs.loading.scripts import split_steps
from kubelab.learn.packs.playing.runner import CommandFailedError, CommandResult, Runner
from kubelab.learn.packs.playing.stage import SetupError, Stage, check_options, find_true_options
from kubelab.learn.packs.results.predictions import record_choice, record_result
from kubelab.learn.packs.results.progress import get_progress_store
from kubelab.learn.packs.results.verdicts import fork_cluster
from kubelab.learn.whatif import cell_script, setup_code
from kubelab.learn.whatif.advice import Advice, list_moves
from kubelab.learn.whatif.cell_text import CellCommand
from kubelab.learn.whatif.files import is_question, read_files, read_script_files
from kubelab.learn.whatif.subject import Options, choose_subject, rehearse_pod, rehearse_service
from kubelab.learn.workspace import latest
from kubelab.sim.kernel import SECOND
from kubelab.sim.running.history import EventLimitReached
from kubelab.tools.terminal.session import TerminalSession
from kubelab.views.core.arguments import Misuse, require_one_of
from kubelab.views.core.controls.cell import Passage
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.cursor import Cursor, get_time_ns
from kubelab.views.core.desk import get_desk
from kubelab.views.core.kind import BY_CHAPTER
from kubelab.views.core.stepping import by_stage, by_story, moves, search
from kubelab.views.core.stepping.results import Stepping
from kubelab.views.core.view import View
from kubelab.views.dashboard_view.tabs import open_tab

MAX_CACHED_STARTS = 8
ANSWERS = (MilestoneKind.RESOLVED, MilestoneKind.RESPONSE)
EDITED_NOTE = "The cell differs from the question, so there is no verdict."
CHANGED_NOTE = "There is no verdict, because you changed the cluster that the question is about."
UNDECIDED_NOTE = "There is no verdict, because no single option is true of this cluster now."
NO_CHANGE = Caption("Nothing changed", "The picture shows the result of the earlier commands.")
_starts: dict[str, Stage] = {}


def open_question(
    item: Item, seed: int, *, tabs: bool, cell: Sequence[CellCommand] | None = None
) -> View:
    """Set up a question's cluster, and show it. Raises ValueError if that fails.

    `cell` has the commands of a notebook cell. If they are not the question's, they run at once.
    """
    if item.is_diagnosis:
        raise Misuse(
            f"{item.id} has `view: terminal`, so it has no story to show; "
            f'open it with practice("{item.id}")'
        )
    try:
        stage = _fork_start(item, seed)
        text = "\n".join(command.text for command in cell or ())
        copies, loans = stage.cluster.terminal_session.read_cell_files(text) if text else ({}, {})
        copies = {**copies, **loans}
        handouts = stage.read_handouts() if item.files else {}
        is_edited = cell is not None and not is_question(cell, {**handouts, **copies}, item)
        if files := {name: one for name, one in handouts.items() if name not in copies}:
            session = get_journal(stage.cluster).get_session()
            assert isinstance(session, TerminalSession)
            session.copy_files(files)
        experiment = QuestionExperiment(stage, cell, is_edited=is_edited)
    except (SetupError, CommandFailedError) as error:
        raise Misuse(str(error)) from None
    cluster = stage.cluster
    get_desk(cluster).experiment = experiment
    if not is_edited:
        get_desk(cluster).readings.question_event = stage.last
    latest.remember(item.id, cluster)
    if tabs:
        return views.dashboard(cluster).select("tab", item.view)
    view = open_tab(cluster, item.view, Cursor(stage.since, 0))
    if is_edited:
        view = experiment.begin(view)
        view.alert = experiment.problem or EDITED_NOTE
    return view


def _fork_start(item: Item, seed: int) -> Stage:
    """Return a stage on a fork of a question's starting cluster, which is built only once."""
    files = [read_files(name, item) for name in item.start.apply]
    key = repr((seed, item.start, files, read_script_files(item.start.script, item)))
    # The most recently used start comes last.
    _starts[key] = _starts.pop(key) if key in _starts else Stage(item, seed)
    if len(_starts) > MAX_CACHED_STARTS:
        del _starts[next(iter(_starts))]
    stage = copy(_starts[key])
    stage.item = item
    stage.reset()
    return stage


def _format_commands(runner: Runner, script: Script) -> str:
    """Return a question's commands with their members and objects filled in."""
    lines = []
    for step in runner.fill_roles(script):
        if step.word == "kubectl":
            # An object that an earlier command creates cannot be looked up yet.
            with suppress(ValueError):
                step = replace(step, rest=runner.substitute_commands(step.rest))
        if not step.is_wait:
            lines.append(f"{step.shown} <<EOF\n{step.stdin}EOF" if step.stdin else step.shown)
    return "\n".join(lines)


def _format_evidence(evidence: Evidence, age_ns: int) -> dict[str, str]:
    """Return evidence for the page. If it is not from the picture's moment, a comment says so."""
    command = evidence.command
    if abs(age_ns) >= SECOND and not evidence.is_result:
        command += f"  # {format_duration(abs(age_ns))} {'earlier' if age_ns > 0 else 'later'}"
    return {"command": command, "output": narrow_table(evidence.output)}


def _shows_earlier_ending(view: View, start: int) -> bool:
    """Check whether a view is at the ending of a story that was over before an event."""
    cluster = view.cluster
    if not view.cursor.is_ending or has_actions(cluster, start) or has_changes(cluster, start):
        return False
    return all(wave.milestones[-1].event <= start for wave in view.position.story.waves)


def _has_only_grown(shown: Chapter | None, chapter: Chapter | None) -> bool:
    """Check whether a chapter is the one that is shown, with more rounds of the same steps."""
    if not (shown and chapter) or (chapter.kind, chapter.start) != (REPEAT, shown.start):
        return False
    known = {(one.step, one.subject) for one in shown.milestones}
    return all((one.step, one.subject) in known for one in chapter.milestones)


class QuestionExperiment:
    """The state of one question. Its cluster's desk holds it, so it must not hold that cluster."""

    def __init__(
        self, stage: Stage, cell: Sequence[CellCommand] | None, *, is_edited: bool
    ) -> None:
        self.item, self.before = stage.item, stage.before
        # An edited cell runs in the place of the question's commands, and gets no verdict.
        self.cell, self.is_edited = cell or (), is_edited
        self.tab = stage.item.view
        self.subject: Options = stage.item.subject
        runner, script = stage.fork(), stage.item.broken
        self.commands = cell_script.format_commands(runner, self.cell)
        if not is_edited:
            script = Script("", tuple(split_steps(self.commands))) if cell else script
            self.commands = _format_commands(runner, script)
        self.since = stage.since
        self.announced_pod = None if is_edited else rehearse_pod(runner, self.item)
        self.announced_service = "" if is_edited else rehearse_service(runner, self.item)
        self.choice = self.answer = self.problem = ""
        # The number of the cluster's inputs at the start, and after the commands.
        self.start = len(stage.cluster.history.inputs)
        self.end: int | None = None
        self.decided_ns = 0
        self.has_given_verdict, self.was_asked = False, True
        self._verdict_event = 0
        self._advice: Advice | None = None
        self.results: list[CommandResult] = []
        # The evidence and its time. Until the verdict, they are those of the fork that decided.
        self.evidence: list[Evidence] = []
        self.evidence_ns = 0
        # The code of the setup, and that of the question's commands once they have run.
        mark = get_journal(stage.cluster).mark()
        self._setup = Passage(["# The setup", *setup_code.iter_setup(stage)], mark, mark)
        self._executed: Passage | None = None

    def is_open(self, view: View) -> bool:
        has_run = self.end is not None and len(view.cluster.history.inputs) >= self.end
        return not has_run and not get_journal(view.cluster).has_changes(self.start)

    def awaits_verdict(self, view: View) -> bool:
        if self.is_open(view):
            return True
        if self.has_given_verdict or len(self.answer) != 1:
            return False
        return not get_journal(view.cluster).has_changes(self.end or self.start)

    def find_last_event(self, cluster: ClusterLike) -> int:
        size = len(cluster.trace)
        if not self._executed or get_journal(cluster).has_changes(self.end or self.start):
            return size
        has_gone_on = self.has_given_verdict and size > self._verdict_event
        return size if has_gone_on else min(size, self._executed.end.events)

    def hides_output(self, view: View) -> bool:
        if not self._executed or get_journal(view.cluster).last_command != self.commands:
            return False
        shown, end = view.cursor.event, self._executed.end.events
        if shown >= end or not self.awaits_verdict(view):
            return False
        # What a pod's client prints is the answer that a later chapter is about to deliver.
        later = (one for one in view.position.story.milestones if shown < one.event <= end)
        return moves.shows_stage(view) or any(one.kind in ANSWERS for one in later)

    def run(self, view: View, choice: str = "") -> None:
        self.choice = choice and require_one_of(choice, list(self.item.lettered), "the answer")
        self.was_asked = True
        self.begin(view)
        latest.remember(self.item.id, view.cluster)
        if self.choice and len(self.answer) == 1:
            record_choice(self.item.id, self.choice)
            record_result(self.item.id, self.choice == self.answer)
            get_progress_store().save()

    def begin(self, view: View) -> View:
        """Run the commands, and return the view that tells their story."""
        cluster, readings = view.cluster, view.desk.readings
        cluster.history.note_action_start()
        ends_early = False
        if not self.is_edited:
            rehearsal = Runner(fork_cluster(cluster), self.item)
            self._decide(rehearsal)
            ends_early = len(self.answer) == 1 and not self._holds_at_ending(rehearsal)
        start = view.now().cursor
        self._run_commands(view, runs_waits=ends_early or not view.player.stepper.tells_waits)
        readings.closing_event = cluster.trace[len(cluster.trace) - 1] if ends_early else None
        cluster.history.end = float("inf")
        self.end = len(cluster.history.inputs)
        if self.is_edited:
            self.tab, self.subject = choose_subject(cluster, start.event, self.tab, self.subject)
            view.desk.leave(view)
            view = open_tab(cluster, self.tab, start)
            if not has_actions(cluster, start.event):
                return view.now()
        view.player.begin_after(start.event)
        if _shows_earlier_ending(view, start.event):
            view.position.caption = view.player.shared.event, NO_CHANGE
        return view

    def _run_commands(self, view: View, *, runs_waits: bool) -> None:
        runner, journal = Runner(view.cluster, self.item), get_journal(view.cluster)
        steps = self.cell if self.is_edited else self.item.broken.steps
        count = len(steps)
        # Step crosses the last wait, so that a control still acts at the moment that is shown.
        while count and steps[count - 1].is_wait and not runs_waits:
            count -= 1
        if self.is_edited:
            result = cell_script.run_commands(runner, self.cell[:count])
            journal.last_command = self.commands
            journal.last_output, journal.last_error, self.problem = result
            return
        start = journal.mark()
        runner.run(Script("", self.item.broken.steps[:count]), strict=False)
        code = setup_code.format_commands([done.step for done in runner.done], self.item)
        self._executed = Passage(code, start, journal.mark())
        self.results[:count] = runner.done
        output = "".join(done.out + done.err for done in runner.done)
        error = "".join(done.err for done in runner.done[-1:] if done.status)
        journal.show_command(self.commands, output, error.strip())

    def extend(self, view: View, steps: Stepping, move: Callable[[View], Stepping]) -> Stepping:
        cluster, shown = view.cluster, view.cursor.chapter
        arrival = yield from steps
        if not self.decided_ns or get_journal(cluster).has_changes(self.end or self.start):
            return arrival
        is_ending = (arrival.shared or arrival.cursor).is_ending
        if is_ending and cluster.world.now < self.decided_ns and not self.is_open(view):
            cluster.history.run_to(self.decided_ns, quick=True)
            arrival = yield from move(view)
            if _has_only_grown(shown, arrival.cursor.chapter):
                arrival = yield from by_story.step(view, arrival.cursor)
        cursor = arrival.cursor
        is_stage = view.kind.stages and cursor.shows == STEP
        if is_stage and cluster.world.now >= self.decided_ns and by_stage.is_last(view, cursor):
            # The last stage stays on the screen, with its age at the moment of the verdict.
            arrival = arrival._replace(cursor=cursor._replace(ns=cluster.world.now))
        return arrival

    def list_passages(self, view: View) -> list[Passage]:
        trace, now = view.cluster.trace, get_journal(view.cluster).mark()

        def is_in_history(passage: Passage) -> bool:
            count = passage.end.events
            if count <= trace.begins:
                return True
            return count <= len(trace) and trace[count - 1] == passage.end.last_event

        if self.is_open(view) and not self.is_edited:
            steps = Runner(view.cluster, self.item).fill_roles(self.item.broken)
            return [self._setup, Passage(setup_code.format_commands(steps, self.item), now, now)]
        if self._executed and is_in_history(self._executed):
            return [self._setup, self._executed]
        return [self._setup]

    def _decide(self, rehearsal: Runner) -> None:
        try:
            self.answer = find_true_options(rehearsal, self.before)
        except CommandFailedError as error:
            raise Misuse(f"{self.item.id} cannot be run: {error}") from None
        self.decided_ns = self.evidence_ns = rehearsal.cluster.world.now
        self.results, self.evidence = list(rehearsal.done), rehearsal.evidence
        self.has_given_verdict, self._advice = False, None

    def _holds_at_ending(self, rehearsal: Runner) -> bool:
        """Finish the story on the fork that has decided, and check that the answer is the same."""
        cluster = rehearsal.cluster
        with suppress(EventLimitReached):
            search.complete(search.run_story(cluster, lambda: False))
        cluster.history.end = float("inf")
        return cluster.world.now == self.decided_ns or self._shows_answer(rehearsal)

    def _shows_answer(self, runner: Runner) -> bool:
        """Collect the evidence in `runner.evidence`, and check that it leads to the answer."""
        try:
            return check_options(runner, self.before) == self.answer
        except CommandFailedError:
            return False

    def _collect_evidence(self, view: View) -> None:
        runner = Runner(view.cluster, self.item)
        runner.done = self.results
        # A cell may have run the cluster so far that the answer is no longer true.
        if self.item.evidence and self._shows_answer(runner):
            self.evidence, self.evidence_ns = runner.evidence, view.cluster.world.now

    def describe(self, view: View) -> dict[str, object]:
        if self.is_open(view):
            what, *why = re.split(r"(?<=[.?!])\s+", " ".join(self.item.text.split()), maxsplit=1)
            texts = {letter: option.says for letter, option in self.item.lettered.items()}
            return {
                "what": what,
                "why": "".join(why),
                "options": texts,
                "commands": self.commands,
            }
        if self._has_moved_on(view):
            return {}
        journal = get_journal(view.cluster)
        if journal.has_changes(self.end or self.start):
            # An edited cell has no verdict to lose.
            if self.end is not None and not self.decided_ns:
                return {}
            remedy = "Press Undo" if journal.done else "Open it again"
            return {"no_verdict": f"{CHANGED_NOTE} {remedy} to get it back."}
        if not self.decided_ns or not self._is_at_ending(view):
            return {}
        if len(self.answer) != 1:
            return {"no_verdict": UNDECIDED_NOTE}
        if not self.has_given_verdict:
            self._collect_evidence(view)
            self.has_given_verdict, self._verdict_event = True, len(view.cluster.trace)
        options = self.item.lettered
        age_ns = get_time_ns(view.cluster.trace, view.cursor) - self.evidence_ns
        return {
            "evidence": [_format_evidence(one, age_ns) for one in self.evidence],
            "answer": options[self.answer].says,
            "choice": self.choice and options[self.choice].says,
            "because": self._explain(),
            "suggestion": self.item.suggestion,
        }

    def add_advice(
        self, view: View, state: Mapping[str, object], *, is_preview: bool
    ) -> Mapping[str, object]:
        has_verdict = "answer" in state
        if not self.was_asked and "options" not in state:
            state = {}
        if not (has_verdict or self._has_moved_on(view)):
            return state
        labels = [control.label for control in view.drawn_controls.values()]
        self._advice = self._advice or Advice(self.item.suggestion, labels)
        journal = get_journal(view.cluster)
        later = list_moves(journal, self._verdict_event)
        if not later and journal.has_changes(self.end or self.start):
            # A cell has made the change, so the learner is not following the advice.
            return {}
        is_over = has_verdict or moves.is_over(view)
        advice = self._advice.describe(later, labels, is_over=is_over, is_preview=is_preview)
        # The verdict and its evidence are not true of a preview.
        kept = {key: value for key, value in state.items() if key != "suggestion"}
        return advice if is_preview else kept | advice

    def _has_moved_on(self, view: View) -> bool:
        """Check whether the learner has done something after the verdict that the picture shows."""
        if not self.has_given_verdict:
            return False
        journal = get_journal(view.cluster)
        if journal.has_changes(self.end or self.start) or self._shows_later_request(view):
            return True
        return any(move.is_shown for move in list_moves(journal, self._verdict_event))

    def _shows_later_request(self, view: View) -> bool:
        if not (view.kind.stepper.has_one_request and self._executed):
            return False
        return bool(view.stops.next(self._executed.end.events))

    def _explain(self) -> str:
        item = self.item
        because = item.lettered[self.choice or self.answer].because
        # The course's lessons have the conclusion below the cell. Another question may stand alone.
        if because and item.folder.parent == CORE_FOLDER:
            return because
        return " ".join(filter(None, dict.fromkeys([because, item.conclusion])))

    def _is_at_ending(self, view: View) -> bool:
        cursor = view.cursor
        if view.player.pending or view.cluster.world.now < self.decided_ns:
            return False
        if moves.shows_stage(view):
            return by_stage.is_last(view, cursor)
        if view.by != BY_CHAPTER and get_time_ns(view.cluster.trace, cursor) >= self.decided_ns:
            # Small steps may never run out, as when a member keeps asking for votes.
            return True
        chapters, index = moves.locate(view)
        is_ending = cursor.shows == STATE and [one.kind for one in chapters[index:]] == [ENDING]
        return is_ending and get_story(view.cluster, cursor.event).is_latest
