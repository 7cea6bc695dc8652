"""A question in a view: its prediction, its commands and its verdict.

The commands run in the packs' sandbox. The checks decide the answer on a fork, so that the learner
can step through the story before seeing it.
"""

from __future__ import annotations

import re
from contextlib import suppress
from dataclasses import replace

from kubelab import views
from kubelab.explain.chapter import ENDING, STATE
from kubelab.explain.story import get_story
from kubelab.learn.packs.items import QUESTION, Item, Script
from kubelab.learn.packs.runner import CommandFailedError, Runner
from kubelab.learn.packs.stage import SetupError, Stage, find_true_options
from kubelab.learn.packs.verdicts import fork_cluster
from kubelab.tools.terminal.session import TerminalSession
from kubelab.views.core import by_chapter
from kubelab.views.core.arguments import Misuse, require_one_of
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.cursor import Cursor, get_time_ns
from kubelab.views.core.desk import get_desk
from kubelab.views.core.kind import BY_CHAPTER
from kubelab.views.core.view import View
from kubelab.views.dashboard_view.tabs import open_tab


def open_question(item: Item, seed: int, *, tabs: bool) -> View:
    """Set up a question's cluster, and show it. Raises ValueError if that fails."""
    if item.kind != QUESTION:
        raise Misuse(f"{item.id} is not a question; open it with challenge({item.id!r})")
    try:
        stage = Stage(item, seed)
        experiment = QuestionExperiment(stage)
        session = get_journal(stage.cluster).get_session()
        if item.files and isinstance(session, TerminalSession):
            session.copy_files(stage.read_handouts())
    except (SetupError, CommandFailedError) as error:
        raise Misuse(str(error)) from None
    cluster = stage.cluster
    get_desk(cluster).experiment = experiment
    if tabs:
        return views.dashboard(cluster).select("tab", item.view)
    return open_tab(cluster, item.view, Cursor(stage.since, 0))


def _format_commands(runner: Runner) -> str:
    """Return a question's commands with their members and objects filled in."""
    lines = []
    for step in runner.fill_roles(runner.item.broken):
        if step.word == "kubectl":
            # An object that an earlier command creates cannot be looked up yet.
            with suppress(ValueError):
                step = replace(step, rest=runner.substitute_commands(step.rest))
        if not step.is_wait:
            lines.append(f"{step.shown} <<EOF\n{step.stdin}EOF" if step.stdin else step.shown)
    return "\n".join(lines)


class QuestionExperiment:
    """The state of one question. Its cluster's desk holds it, so it must not hold that cluster."""

    def __init__(self, stage: Stage) -> None:
        self.item, self.before = stage.item, stage.before
        self.tab, self.subject = stage.item.view, stage.item.subject
        self.commands = _format_commands(stage.fork())
        self.choice = self.answer = ""
        # The number of the cluster's inputs at the start, and after the commands.
        self.start = len(stage.cluster.history.inputs)
        self.end: int | None = None
        self.decided_ns = 0

    def is_open(self, view: View) -> bool:
        has_run = self.end is not None and len(view.cluster.history.inputs) >= self.end
        return not has_run and not get_journal(view.cluster).has_changes(self.start)

    def run(self, view: View, choice: str = "") -> None:
        self.choice = choice and require_one_of(choice, list(self.item.lettered), "the answer")
        cluster, steps = view.cluster, list(self.item.broken.steps)
        # Step crosses the last wait, so that a control still acts at the moment that is shown.
        while steps and steps[-1].is_wait and not view.kind.stages:
            steps.pop()
        rehearsal = Runner(fork_cluster(cluster), self.item)
        try:
            self.answer = find_true_options(rehearsal, self.before)
        except CommandFailedError as error:
            raise Misuse(f"{self.item.id} cannot be run: {error}") from None
        self.decided_ns = rehearsal.cluster.world.now
        start, runner = view.now().cursor, Runner(cluster, self.item)
        view.desk.readings.action_starts.append(len(cluster.trace))
        runner.run(Script("", tuple(steps)))
        cluster.history.end = float("inf")
        self.end = len(cluster.history.inputs)
        output = "".join(done.out + done.err for done in runner.done)
        get_journal(cluster).show_command(self.commands, output)
        by_chapter.reveal(view, start._replace(shows=STATE, ns=0), has_advanced=True)
        view.step()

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
        is_changed = get_journal(view.cluster).has_changes(self.end or self.start)
        if is_changed or len(self.answer) != 1 or not self._is_at_ending(view):
            return {}
        options = self.item.lettered
        return {
            "answer": options[self.answer].says,
            "choice": self.choice and options[self.choice].says,
            "because": options[self.choice or self.answer].because,
            "suggestion": self.item.suggestion,
        }

    def _is_at_ending(self, view: View) -> bool:
        cursor = view.cursor
        if view.kind.stages:
            is_last_part = cursor.part + 1 >= view.parts(cursor.focus)
            return is_last_part and view.stops.next(view.find_last_shown()) is None
        if view.by != BY_CHAPTER and get_time_ns(view.cluster.trace, cursor) >= self.decided_ns:
            # Small steps may never run out, as when a member keeps asking for votes.
            return True
        chapters, index = by_chapter.locate(view)
        is_ending = cursor.shows == STATE and [one.kind for one in chapters[index:]] == [ENDING]
        return is_ending and get_story(view.cluster, cursor.event).is_latest
