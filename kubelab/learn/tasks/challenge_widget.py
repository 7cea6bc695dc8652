"""Challenges: tasks in the pack format that are solved in the workbench, without Python."""

from __future__ import annotations

import base64
import os
import re
import shlex
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import cached_property, partial
from html import escape

from kubelab.cluster.cluster import Cluster
from kubelab.learn.packs import packs
from kubelab.learn.packs.items import TASK, Check, Item, Script
from kubelab.learn.packs.loading.source import PackError
from kubelab.learn.packs.playing import loads, namespaces
from kubelab.learn.packs.playing.checks import (
    SETTLE_SECONDS,
    CheckResult,
    fill_each,
    list_words,
)
from kubelab.learn.packs.playing.feedback import format_results, list_goals
from kubelab.learn.packs.playing.stage import SetupError
from kubelab.learn.packs.results.progress import get_progress_store
from kubelab.learn.packs.results.rendering import BOX, Note, Renderable, is_static
from kubelab.learn.packs.session import PracticeSession, TextOutput
from kubelab.learn.tasks import (
    attempts,
    file_tabs,
    practice_widget,
    previews,
    saved_notebooks,
    unrestored,
)
from kubelab.learn.tasks.rules import IMMEDIATE_COMMANDS
from kubelab.learn.tasks.session import TaskSession
from kubelab.learn.workspace import latest, student
from kubelab.sim.interface.escaping import escape_controls
from kubelab.views.core.controls.dispatch import open_journal, remember_place, show_action
from kubelab.views.core.controls.journal import Action
from kubelab.views.core.stepping import outcome
from kubelab.views.core.view import View
from kubelab.views.core.widgets.task_pane import TaskPane
from kubelab.views.core.widgets.widget import get_widget_class

# The label and the action of each button, by its name.
Offers = dict[str, tuple[str, Callable[[], None]]]
PAGE_LABELS = (
    "check", "check_again", "check_outdated", "test", "hint", "again", "files", "your_answer",
    "more", "edit_files", "step_through", "whole_workbench", "new_file", "file_name", "create_file",
    "no_files", "file_saved", "file_unsaved", "file_unapplied", "apply", "leave_fork",
    "typing_in_fork", "back_to_task", "still_changing", "continue_running", "wait_for_timer",
)  # fmt: skip


def challenge(id: str | os.PathLike[str], *, tab: str = "", resume: bool = True) -> Renderable:
    """Show a task together with the workbench in which you solve it.

    Args:
        id: The ID shown in the notebook, or that of any task in a practice pack.
        tab: The tab of the workbench to show beside the task's text, such as `scheduler`. In an
            output that is narrower than 940 pixels, a button opens it. A task that has only a
            terminal has no tabs.
        resume: Repeat what you did the last time that you opened this challenge.

    Returns:
        The challenge, for display. It has a `cluster` of its own, and the methods `check`, `hint`
        and `again`. An invalid argument produces a note that explains the problem.

    Example:
        >>> task = learn.challenge("cka/node-port")
    """
    return open_challenge(id, tab, resume=resume, labels={})


def open_challenge(
    id: str | os.PathLike[str], tab: str, *, resume: bool, labels: Mapping[str, str]
) -> Renderable:
    """Like `challenge`, but for a host that has some labels of its own."""
    from kubelab.views.dashboard_view.tabs import TABS

    todo = "use the ID exactly as the notebook shows it"
    if not isinstance(id, str | os.PathLike):
        return Note(f"{id!r} is not the ID of a challenge", todo)
    if tab and tab not in list(TABS):
        return Note(f"there is no tab {tab!r}", f"choose one of {', '.join(TABS)}")
    try:
        pack, name = packs.resolve_location(id)
        item = packs.load_item(pack, name) if name else None
        if item is None or item.kind != TASK:
            return Note(f"{id} is not a single task", f'open it with practice("{id}")')
        problem = saved_notebooks.adopt_saved_work()
        seed = previews.choose_seed(item.id)
        sitting = PracticeSession([(pack, name)], seed, in_workbench=True)
        task = Challenge(sitting, tab, resume, labels)
        task.session.has_notebooks_seed = seed != student.get_seed()
        task.alert = f"{problem} {task.alert}".strip()
        return task
    except packs.NotFoundError as error:
        return Note(str(error), todo)
    except (PackError, SetupError) as error:
        return Note(f"this challenge cannot be opened: {error}")


def _list_parts(item: Item | None) -> list[Item]:
    """Return the tasks that a task continues, in order, and then the task itself."""
    return [*_list_parts(item.previous), item] if item else []


def _mark_up(html: str) -> str:
    """Turn Markdown's code and bold text into elements, as `markup.js` does in the widget."""
    return re.sub(
        r"`+([^`]+)`+|\*\*([^\s*][^*]*)\*\*",
        lambda match: f"<code>{match[1]}</code>" if match[1] else f"<b>{_mark_up(match[2])}</b>",
        html,
    )


class Challenge(Renderable):
    """A task, its cluster and the workbench on it."""

    def __init__(
        self,
        sitting: PracticeSession,
        tab: str = "",
        resume: bool = True,
        labels: Mapping[str, str] | None = None,
    ) -> None:
        from kubelab.views.dashboard_view.tabs import FALSE_LEADS

        self.sitting, self.item, self.id = sitting, sitting.item, sitting.item.id
        self.cluster: Cluster = sitting.stage.cluster
        self.session = TaskSession(sitting, in_workbench=True)
        self.labels, self.journal, self._tab = self.session.labels, self.session.journal, tab
        self.labels.update(labels or {})
        # What the answer to the page's current request holds besides the state.
        self._reply: dict[str, object] = {}
        # The buttons that answer the question in the alert.
        self._choices: Offers = {}
        self._shows_files = self._is_solved = False
        self.results: list[str] = []
        # The checklist outlasts `results`, because the learner reads it while fixing a file.
        self._last_check: list[CheckResult] = []
        self.journal.is_false_lead = FALSE_LEADS.get(tab)
        self.session.open(resume=resume and not is_static())
        self._show_opened()
        self.session.on_change, self.session.on_request = self._on_action, self._on_request
        practice_widget.register_session(self)

    def _show_opened(self) -> None:
        self.results, self._last_check, self._is_solved = [], [], False
        self._checked = self._get_last_action(), self.journal.mark(), self.journal.files
        if self.session.attempt.claims_solved:
            self._show_results(self.session.recall_results())

    def show_restored_work(self) -> None:
        """Continue with the work that Restore has brought."""
        with self.cluster.lock:
            if self.session.reopen():
                self._choices = {}
                self._show_opened()
                if "view" in vars(self):
                    self._leave_fork().now()
                    self.show_outcome()
                    self.view.select("", "")
        self._redraw()

    @property
    def alert(self) -> str:
        """What the learner should know about the last action."""
        return self.session.alert

    @alert.setter
    def alert(self, text: str) -> None:
        self.session.alert = text

    @cached_property
    def view(self) -> View:
        """The workbench."""
        view = self.cluster.show()
        view.task_pane = TaskPane(
            self.get_state, self.on_command, self._render_still, self.item.has_only_terminal
        )
        return view.select("tab", self._tab) if self._tab else view

    def check(self) -> Renderable:
        """Check the cluster, record the result and return it."""
        self.alert = ""
        self.session.run_command("check")
        self._show_check()
        self._redraw()
        return attempts.attach_record(TextOutput(*self.results, good=self._is_solved), self.id)

    def _show_check(self) -> None:
        self._shows_files = False
        if not self.session.results:
            self.alert, self._last_check = self.session.output.plain(), []
            self.results, self._is_solved = [self.alert], False
            return
        self._show_results(self.session.results)
        if self.item.previous and self.session.needs_files and not self._is_solved:
            self.results.insert(0, self.labels.fill("bring_first", title=self.item.previous.title))
            self.alert = f"{self.results[0]} {self.alert}".strip()

    def hint(self) -> Renderable:
        """Reveal the next hint, and return all that have been revealed."""
        self.session.run_command("hint")
        self._shows_files = False
        self._redraw()
        return TextOutput(*self._list_hints(self.sitting.entry.hinted_goal))

    def again(self) -> Challenge:
        """Return the cluster to the start, and keep the files. Undo brings the cluster back."""
        view = self._leave_fork()
        open_journal(view)
        self.results, self._last_check, self._is_solved = [], [], False
        self.session.start_over(remember_place(view))
        self.view.select("", "")
        return self

    def _leave_fork(self) -> View:
        """Close any fork or preview, and return the tab that shows the task's cluster."""
        view = self.view
        if view.live is not None:
            view.live.stop_waiting()
        while view.inner is not None and view.inner.cluster is self.cluster:
            view = view.inner
        view.show_inside(None)
        return view.owner

    def _open_fork(self, fork: Cluster) -> View:
        view = self._leave_fork()
        twin = view.open_twin(fork)
        twin.has_acted, twin.alert = True, self.labels["testing"]
        view.show_inside(twin)
        return twin

    def _open_story(self, check: Check) -> None:
        """Prepare a fork as a check does, and show the story of the check's last command."""
        runner = self.sitting.stage.runner.copy_for(self.cluster.fork())
        has_moved = any(one.is_in_learners_namespace for one in self._last_check)
        runner = runner.pin_kubeconfig(self.sitting.stage.before.cluster, follows_learner=has_moved)
        if loads.has_own_load(check, self.sitting.stage.before.cluster):
            loads.reset_loads(runner.cluster, self.sitting.stage.before.cluster)
        runner.cluster.run(SETTLE_SECONDS)
        words = list_words(runner, check)
        failures = (one.failed for one in self._last_check if one.check == check)
        failed = [one.finding.word for one in failures if one and one.finding.word in words]
        steps = fill_each(check, (failed or words)[0]).after.steps
        last = max(number for number, step in enumerate(steps) if not step.is_wait)
        runner.run(Script("", steps[:last]))
        runner.cluster.history.end = float("inf")
        (step,) = runner.fill_roles(Script("", (steps[last],)))
        command = runner.substitute_commands(step.shown)
        if config := runner.kubeconfig or runner.cluster.kubeconfig:
            # Unlike a check, the terminal would act as the user of the learner's context.
            runner.cluster.kubeconfig = namespaces.build_admin_config(
                config, runner.get_namespace()
            )
        if step.stdin:
            command += f" <<< {shlex.quote(step.stdin)}"
        twin, start = self._open_fork(runner.cluster), len(runner.cluster.trace)
        open_journal(twin).run([command], keeps_failure=True, restore_view=remember_place(twin))
        show_action(twin, start)
        twin.alert = self.labels["testing"]

    def _get_last_action(self) -> Action | None:
        return self.journal.done[-1] if self.journal.done else None

    def _list_hints(self, preface: str) -> list[str]:
        """Return the hints so far. The latest has a preface until the learner's work changes."""
        lines = []
        for hint in self.sitting.entry.list_shown_hints():
            position = f" {hint.number}/{len(self.item.hints)}" if hint.number else ""
            lines.append(f"{self.labels.capitalize('hint')}{position}: {hint.text}")
        if lines and preface and self.session.is_hint_current:
            lines[-1] = f"{preface} {lines[-1]}"
        return lines

    def _show_results(self, results: list[CheckResult]) -> None:
        self.results, self._last_check = format_results(results, self.labels), results
        self._checked = self._get_last_action(), self.journal.mark(), self.journal.files
        self._is_solved = all(result.holds for result in results)
        if self._is_solved:
            self.results.append(self.labels["solved"])

    def show_outcome(self) -> None:
        """Take the picture to the result that a passed check has seen by looking ahead."""
        if self._is_solved:
            self._finish_story()

    def _finish_story(self) -> None:
        view = self.view.innermost
        if view.cluster is self.cluster:
            outcome.finish_story(view)

    def _open_failure(self) -> None:
        if failed := next((one for one in self._last_check if not one.holds), None):
            # The usual notice would take the room of the failure that is being read.
            self._open_fork(failed.open_fork()).alert = ""

    def _restore_version(self, key: str) -> None:
        view = self._leave_fork()
        open_journal(view)
        self._shows_files = False
        is_whole = any(one.work for one in self.session.list_versions() if one.key == key)
        self.session.restore_version(key, remember_place(view))
        view.now()
        if is_whole:
            self._show_opened()
            self.show_outcome()

    # Tasks that continue each other.

    def _bring_own_files(self, previous: Item) -> None:
        previews.restore_earlier_parts(self.item, self.sitting.seed)
        if not (files := self.session.read_previous_files(previous)):
            self.alert = self.labels.fill("nothing_to_bring", title=previous.title)
            return
        self._ask_to_bring(files)
        if not self.session.is_solved(previous):
            warning = self.labels.fill("brought_unsolved", title=previous.title)
            self.alert = f"{warning} {self.alert}".strip()

    def _list_unsolved_parts(self) -> list[Item]:
        """Return the earlier tasks whose points a working copy would cost."""
        return [one for one in _list_parts(self.item.previous) if not self.session.is_solved(one)]

    def _offer_working_copy(self, previous: Item) -> None:
        previews.restore_earlier_parts(self.item, self.sitting.seed)
        if titles := ", ".join(f"“{part.title}”" for part in self._list_unsolved_parts()):
            self.alert = self.labels.fill("copy_costs", titles=titles)
            self._choices = {
                "bring": self._list_offers()["bring"],
                "take": (self.labels["take_copy"], partial(self._take_working_copy, previous)),
            }
        else:
            self._take_working_copy(previous)

    def _take_working_copy(self, previous: Item) -> None:
        for part in self._list_unsolved_parts():
            attempt = attempts.load(part.id, self.sitting.seed, in_workbench=True)
            attempts.save(replace(attempt, solution_shown=True), attempt)
            unrestored.note_action(part.id)
            if isinstance(opened := practice_widget.find_session(part.id), Challenge):
                # Its output is the record that a saved notebook holds.
                opened._redraw()
        self._ask_to_bring(previous.solution_files)

    def _ask_to_bring(self, files: Mapping[str, str]) -> None:
        """Bring some files, or ask first if they would replace the learner's own."""
        if not (conflicts := self.session.list_conflicts(files)):
            self._bring(files)
            return
        self.alert = self.labels.fill("would_replace", names=", ".join(conflicts))
        self._choices = {
            "keep": (self.labels["keep_files"], partial(self._bring, files, keeps_own=True)),
            "replace": (self.labels["replace_files"], partial(self._bring, files)),
        }

    def _bring(self, files: Mapping[str, str], *, keeps_own: bool = False) -> None:
        view = self._leave_fork()
        open_journal(view)
        self.session.bring(files, remember_place(view), keeps_own=keeps_own)
        view.has_acted = True
        view.now()

    def _download(self) -> None:
        data = base64.b64encode(self.session.build_archive())
        self._reply["download"] = {"name": f"{self.item.manifests}.zip", "data": data.decode()}

    def _list_offers(self) -> Offers:
        """Return the label and the action of each further button that the task has now."""
        if self._choices:
            return self._choices
        offers: Offers = {}
        labels, previous = self.labels, self.item.previous
        if previous and self.session.can_bring:
            label = labels.fill("bring", title=previous.title)
            offers["bring"] = label, partial(self._bring_own_files, previous)
            if previous.solution_files:
                offers["copy"] = labels["working_copy"], partial(self._offer_working_copy, previous)
        if not self.session.needs_files:
            for number, check in enumerate(self.item.checks, 1):
                if check.story and not self.item.has_only_terminal:
                    offers[f"story-{number}"] = check.story, partial(self._open_story, check)
        if self.item.manifests and self.results:
            offers["download"] = labels["download"], self._download
        return offers

    # The session's calls.

    def _on_action(self) -> None:
        latest.remember(self.id)
        # The results stay while the learner only looks, as they advise.
        action, mark, files = self._checked
        has_acted = action is not self._get_last_action() or files != self.journal.files
        if has_acted or self.journal.has_acted(mark, self.journal.mark()):
            self.results, self._is_solved = [], False
        self._choices = {}
        self._redraw()

    def _on_request(self, word: str, _rest: str) -> None:
        """Follow a command such as `again` that was typed in the command line."""
        if word == "again":
            self.again()
        elif word in ("next", "back"):
            self.journal.print_output("A challenge is a single task. Continue in the notebook.\n")
        elif word == "check":
            self._show_check()
            self.show_outcome()
        elif word not in IMMEDIATE_COMMANDS:
            self.journal.print_output(f"{self.session.run_command(word).plain()}\n")
        self._redraw()

    def record(self, is_solved: bool) -> None:
        """Save the work so far, and whether it has passed a check."""
        self.session.record(is_solved)
        self._redraw()

    # Display.

    def _get_title(self) -> str:
        return self.labels.fill("challenge", title=self.item.title)

    def plain(self) -> str:
        """Return the task and the results of the last check."""
        return self._format_plain(self.results)

    def _format_plain(self, results: list[str]) -> str:
        return "\n".join([self._get_title(), self.item.text, *results])

    def html(self) -> str:
        """Return the same as HTML."""
        return self._format_html(self.results)

    def _format_html(self, lines: list[str]) -> str:
        text = _mark_up(escape(self.item.text))
        results = [_mark_up(escape(line)) for line in lines]
        rows = [f"<b>{escape(self._get_title())}</b>", text, *results]
        body = "".join(f"<div>{row}</div>" for row in rows)
        return f'<div class="tex2jax_ignore mathjax_ignore" style="{BOX}">{body}</div>'

    def _label_tab_link(self) -> str:
        """Return the label of the link to the task's tab, if that is one of the permanent tabs."""
        from kubelab.views.dashboard_view.tabs import HOMES, MAIN_TABS

        name = MAIN_TABS.get(HOMES.get(self._tab, self._tab))
        return self.labels.fill("open_tab", tab=name) if name else ""

    def get_state(self) -> dict[str, object]:
        """Return the state that the widget displays."""
        needs_answer = any(check.look.kind == "answer" for check in self.item.checks)
        problem = get_progress_store().error
        goals = list_goals(self.item, self._last_check, self.labels)
        return {
            "id": self.id,
            "title": self._get_title(),
            "text": self.item.text,
            "labels": {key: self.labels.capitalize(key) for key in PAGE_LABELS},
            "answer": self.sitting.stage.runner.answer if needs_answer else None,
            # The pane lists the goals itself, so its hints do not repeat one.
            "hints": self._list_hints(self.sitting.entry.hinted_advice),
            "hints_given": self.sitting.entry.hints,
            "has_more_hints": self.sitting.entry.has_more_hints,
            "results": self.results,
            "goals": [goal._asdict() for goal in goals],
            "is_outdated": bool(self._last_check) and not self.results,
            "tries": self.sitting.entry.tries,
            "key": self.journal.task_key,
            "folder": self.item.manifests,
            "texts": file_tabs.read_tabs(self.session),
            "in_memory": self.session.folder.unsaved,
            "opens_files": not self._tab,
            "tab": self._tab,
            "tab_link": self._label_tab_link(),
            "has_only_terminal": self.item.has_only_terminal,
            "solved": self.labels["solved"] if self._is_solved else "",
            "alert": f"{self.alert} Warning: {problem}.".lstrip() if problem else self.alert,
            "has_files": self.session.has_files,
            "files": self.session.describe_files() if self._shows_files else None,
            "offers": [
                {"do": do, "label": label} for do, (label, _) in self._list_offers().items()
            ],
        }

    def on_command(self, command: Mapping[str, object]) -> dict[str, object]:
        """Handle a request from the task's pane, and return the fields to add to the reply."""
        action = str(command.get("do"))
        if action == "read":
            self._redraw()
            return {}
        self.alert, self._reply = "", {}
        offers, self._choices = self._list_offers(), {}
        try:
            with self.cluster.lock:
                if action == "check":
                    self.sitting.stage.runner.answer = str(command.get("answer") or "").strip()
                    if not command.get("has_player", True) and not self.journal.is_at_start:
                        self._finish_story()
                    self.check()
                    if self.view.innermost.cluster is not self.cluster:
                        self.alert = self.alert or self.labels["in_fork"]
                    self.show_outcome()
                elif action == "save":
                    self._reply["saved"] = file_tabs.save_tab(self.session, command)
                elif action == "failure":
                    self._open_failure()
                elif action == "files":
                    self._shows_files = not self._shows_files
                elif action == "version":
                    self._restore_version(str(command.get("key")))
                elif action == "test":
                    self._open_fork(self.cluster.fork())
                elif action == "hint":
                    self.hint()
                elif action == "again":
                    self.again()
                elif action in offers:
                    offers[action][1]()
        except Exception as error:
            # A traceback in a message handler would not appear in the notebook.
            self.alert = f"That did not work: {error}"
        self._redraw()
        return self._reply

    def _redraw(self) -> None:
        # The workbench is created only when it is first needed.
        if "view" in vars(self) and self.view.live is not None:
            self.view.live.refresh_task()

    def _render_still(self) -> dict[str, object]:
        # The grader would take the folder's results for a claim about the notebook's work.
        results = self.results if self.session.is_in_output else []
        text, html = escape_controls(self._format_plain(results)), self._format_html(results)
        return {"text/plain": text, "text/html": html, **attempts.build_output([self.id])}

    def _repr_mimebundle_(self, **_: object) -> dict[str, str]:
        if is_static() or get_widget_class() is None:
            return super()._repr_mimebundle_()
        self.show_outcome()
        return self.view._repr_mimebundle_()
