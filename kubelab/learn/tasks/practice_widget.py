"""Practice packs in a notebook: a task with a cluster, buttons and a terminal.

    p = practice("cka/refused")       show the task, with Check, Hint and Next buttons
    c = p.cluster                     get its cluster, to look at it in any view
    p.watch()                         show the timeline when you are done

The packs and checks are the same as for `kubelab practice` in a terminal, where you use the real
kubectl instead of the simulated shell. Time advances only when the learner does something.
Typed commands and work in views are saved, and are replayed when the learner opens the task again.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from typing import Any, Protocol

from kubelab.learn.packs import packs
from kubelab.learn.packs.items import QUESTION
from kubelab.learn.packs.loading.source import PackError
from kubelab.learn.packs.playing.feedback import format_results, list_goals
from kubelab.learn.packs.playing.stage import SetupError
from kubelab.learn.packs.results.rendering import Note, Renderable, is_static
from kubelab.learn.packs.selection import select_items
from kubelab.learn.packs.session import PracticeSession
from kubelab.learn.predictions import page
from kubelab.learn.tasks import attempts, diagnosis, earlier_results, saved_notebooks
from kubelab.learn.tasks.journal import format_task_key
from kubelab.learn.tasks.rules import IMMEDIATE_COMMANDS, SESSION_COMMANDS
from kubelab.learn.tasks.session import TaskSession
from kubelab.learn.workspace import latest
from kubelab.tools.terminal.session import END_OF_INPUT, INTERRUPT, make_printable
from kubelab.views.core.controls.pauses import TYPING_SECONDS as TYPING_SECONDS
from kubelab.views.core.widgets.editing import close_editor
from kubelab.views.terminal_view.view import KEYBOARD_INPUTS

CONTROL_KEYS = {INTERRUPT: "interrupt", END_OF_INPUT: "end_input"}
# The most recently started session for each item.
_SESSIONS: dict[str, OpenSession] = {}


class OpenSession(Protocol):
    """A practice session or a challenge in a notebook."""

    sitting: PracticeSession

    def record(self, is_solved: bool) -> None:
        """Save the work on the current item, and whether it has passed a check."""

    def hint(self) -> Renderable:
        """Give the next hint."""

    def show_restored_work(self) -> None:
        """Continue with the work that Restore has brought."""


def update_sessions(items: Iterable[str]) -> None:
    """Let this kernel's open tasks follow the work that has been restored for some items."""
    for session in dict.fromkeys(_SESSIONS[item] for item in items if item in _SESSIONS):
        session.show_restored_work()


def register_session(session: OpenSession) -> None:
    """Make a session the one that `check` uses for its current item."""
    _SESSIONS[session.sitting.item.id] = session
    latest.remember(session.sitting.item.id)


def find_session(id: str) -> OpenSession | None:
    """Return the session whose current item has this ID, if there is one."""
    session = _SESSIONS.get(id)
    return session if session is not None and session.sitting.item.id == id else None


def practice(
    what: Any = "", seed: int = 0, *, minutes: int = 0, domain: str = "", resume: bool = True
) -> Renderable:
    """Start a practice task, or a session with several tasks from a pack.

    Args:
        what: A task such as `cka/refused`, a pack such as `cka`, or the path of your own pack. Omit
            it to list the packs.
        seed: A seed that varies the names and the order of the tasks.
        minutes: Choose tasks that fit into this many minutes. The seed alone then selects them.
            A notebook has no timer.
        domain: Choose tasks from this domain only.
        resume: Replay the commands that you typed the last time you opened a task with this seed.
            A session also keeps its points, and opens at its first unfinished task.

    Returns:
        The session, for display. An invalid argument produces a note that explains the problem.

    Example:
        >>> packs = learn.practice()
    """
    if not what:
        choices = ", ".join(
            f"{name} ({packs.load_pack(name).title})" for name in packs.list_pack_names()
        )
        return Note(f"the available packs are {choices}", 'start one with practice("cka")')
    if not isinstance(what, (str, os.PathLike)):
        return Note(f"{what!r} is not a task", 'pass a task ID, as in practice("cka/refused")')
    if type(seed) is not int:
        return Note(f"the seed must be an integer, got {seed!r}", "omit it, or use seed=7")
    try:
        pack, name = packs.resolve_location(what)
        chosen = [(pack, name)] if name else select_items(pack, seed, minutes, domain)
        if not chosen:
            return Note(
                f"the pack {pack.name} has no items", "add a file with `kind: Task` and a `title`"
            )
        problem = saved_notebooks.adopt_saved_work()
        sitting = PracticeSession(chosen, seed)
        if minutes and not name:
            sitting.closing_note = f"For other tasks, pass another seed, such as seed={seed + 1}."
        task = Practice(sitting, resume)
        task.alert = f"{problem} {task.alert}".strip()
        return task
    except (PackError, SetupError, packs.NotFoundError) as error:
        return Note(str(error), "run practice() to list the packs")


class Practice(Renderable):
    """A practice session in a notebook."""

    def __init__(self, sitting: PracticeSession, resume: bool = True) -> None:
        self.sitting = sitting
        self.id = sitting.item.id
        self.said, self._shows_files = "", False
        # The picture that takes the terminal's place after a diagnosis, while it is shown.
        self._map: dict[str, str] | None = None
        self._resume = resume and not is_static()
        self._tasks: dict[str, TaskSession] = {}
        # What a typed command has said last, which the terminal already shows.
        self._printed = ""
        # The reply to the terminal's last message. The count makes equal replies reach the page.
        self._reply: dict[str, object] = {}
        self._message_count = 0
        self._redraw: Callable[[], None] = lambda: None
        if self._resume:
            self._continue_sitting()
        else:
            self._open_task()

    @property
    def session(self) -> TaskSession:
        """The work on the current item."""
        if self.sitting.item.id not in self._tasks:
            self._open_task()
        return self._tasks[self.sitting.item.id]

    @property
    def alert(self) -> str:
        """What the learner should know about the last action."""
        return self.session.alert

    @alert.setter
    def alert(self, text: str) -> None:
        self.session.alert = text

    @property
    def lines(self) -> list[str]:
        """The commands typed in the current item, and their output."""
        return self.session.journal.transcript.splitlines()

    @property
    def cluster(self) -> Any:
        """The cluster of the current item."""
        return self.sitting.stage.cluster

    def check(self) -> Renderable:
        """Run the current item's checks and return the results."""
        self.alert = ""
        result = self.session.run_command("check")
        self._redraw()
        return attempts.attach_record(result, self.sitting.item.id)

    def hint(self) -> Renderable:
        """Return the next hint."""
        return self.session.run_command("hint")

    def next(self) -> Practice | Renderable:
        """Move to the next item. `.cluster` then refers to that item's cluster."""
        before = self.sitting.at
        message = self.sitting.next()
        has_moved = self.sitting.at != before
        self.said = "" if has_moved else message.plain()
        self._open_task()
        return self if has_moved else message

    def again(self) -> Practice:
        """Reset the cluster of the current item, and keep its files."""
        self.said, self._map = "", None
        self.session.start_over()
        return self

    def answer(self, word: str) -> Renderable:
        """Submit the answer to a question, or the value that a task asks for."""
        reply = self.sitting.answer(str(word))
        self._redraw()
        return reply

    def solution(self) -> Renderable:
        """Return a sample solution."""
        solution = self.session.show_solution()
        self._redraw()
        return solution

    def score(self) -> Renderable:
        """Return the score and the topics to review."""
        return self.sitting.score()

    def watch(self) -> Any:
        """Show an interactive timeline of your actions and their effects."""
        from kubelab import views

        return views.timeline(self.cluster)

    # Display.

    def plain(self) -> str:
        """Return the task and instructions for continuing."""
        task = self.sitting.task().plain()
        return f"{task}\nRun this cell in a notebook to get the terminal and the Check button."

    def _repr_mimebundle_(self, **_: Any) -> dict[str, Any]:
        data: dict[str, Any] = {"text/plain": self.plain(), "text/html": self.html()}
        if is_static():
            return data
        items = [entry.item.id for entry in self.sitting.entries]
        return data | page.build_widget_bundle(
            self,
            record=lambda: attempts.build_output(items),
            script="tasks/task.js",
            subscribe=self._set_redraw,
        )

    def _set_redraw(self, redraw: Callable[[], None]) -> None:
        self._redraw = redraw

    def get_state(self) -> dict[str, Any]:
        """Return the state that the widget displays."""
        item, sitting = self.sitting.item, self.sitting
        question, terminal = item.kind == QUESTION, self.session.journal.terminal
        results, labels = self.session.results, self.session.labels
        hides_goals = question or sitting.exam
        goals = [] if hides_goals else list_goals(item, results, labels, opens_forks=False)
        missed = (one for entry in sitting.entries for one in sitting.list_lessons(entry))
        remark = "" if self.said in (self._printed, "\n".join(sitting.verdict)) else self.said
        return {
            "kind": "task",
            "id": self.id,
            "head": sitting.format_header(),
            "text": item.text,
            "options": [[letter, one.says] for letter, one in item.lettered.items()],
            "answered": sitting.stage.runner.answer if question else "",
            "last": sitting.at + 1 == len(sitting.entries),
            "said": self.said,
            "has_only_terminal": item.has_only_terminal,
            "verdict": list(sitting.verdict),
            "lessons": diagnosis.list_lessons(item.notebooks if sitting.verdict else ()),
            "review": diagnosis.list_lessons(missed if sitting.over else ()),
            "map": self._map if sitting.verdict else None,
            "goals": [goal._asdict() for goal in goals],
            # The page draws the checklist itself, and needs only what follows it.
            "remark": remark.removeprefix("\n".join(format_results(results, labels))).strip(),
            "has_warned": bool(self.session.solution_warning),
            "lines": self.lines[-200:],
            "terminal": {
                "output": self.session.journal.transcript,
                "clear": True,
                "prompt": terminal.prompt and make_printable(terminal.prompt),
                "task_key": format_task_key(sitting),
                "editor": terminal.editor and terminal.editor._asdict(),
                "history": terminal.history[-100:],
                "clock": f"{self.cluster.now:%H:%M:%S}",
                **self._reply,
            },
            "alert": self.alert,
            "has_files": self.session.has_files,
            "files": self.session.describe_files() if self._shows_files else None,
            "count": self._message_count,
        }

    def on_command(self, command: dict[str, Any]) -> None:
        """Handle a button click or a typed command."""
        self.alert, self._reply = "", {}
        self._message_count += 1
        do = str(command.get("do"))
        # The page is drawn once, when the reply is complete.
        redraw, self._redraw = self._redraw, lambda: None
        try:
            if do == "type":
                self.run_commands(str(command.get("line", "")))
            elif do == "terminal":
                self._handle_terminal(command)
            elif do == "answer":
                self.run_commands(f"answer {command.get('word', '')}")
            elif do == "map" and self.sitting.verdict:
                self._map = None if self._map else diagnosis.draw_map(self.sitting.stage)
            elif do == "files":
                self._shows_files = not self._shows_files
            elif do == "version":
                self._shows_files = False
                self.session.restore_version(str(command.get("key")))
            elif do in SESSION_COMMANDS:
                self._run_session_command(do)
        finally:
            self._redraw = redraw

    def _run_session_command(self, word: str, rest: str = "") -> None:
        if word in ("next", "again"):
            getattr(self, word)()
        elif word in ("back", "task"):
            reply = self.sitting.run_command(word, rest)
            # The page shows the task itself, so only a refusal needs to be said.
            self.said = reply.plain() if isinstance(reply, Note) else ""
            self._open_task()
        else:
            self.said, self._printed = self.session.run_command(word).plain(), ""

    def _on_request(self, word: str, rest: str) -> None:
        if word in IMMEDIATE_COMMANDS:
            self.said = self._printed = self.session.output.plain()
        else:
            self._run_typed_command(word, rest)
        self._redraw()

    def _run_typed_command(self, word: str, rest: str = "") -> None:
        """Run a session command, and answer in the terminal, where the learner is looking."""
        session, self.said = self.session, ""
        self._run_session_command(word, rest)
        # Another task has a terminal of its own.
        if self.said and self.session is session:
            session.journal.transcript += f"{self.said}\n"
            self._printed = self.said

    def _handle_terminal(self, message: Mapping[str, object]) -> None:
        """Handle a message from `terminal.js`."""
        kind, text = str(message.get("type")), str(message.get("text", ""))
        journal = self.session.journal
        terminal, journal.page = journal.terminal, None
        reply: dict[str, object] = {"to": kind}
        self._reply = reply
        if kind == "check":
            reply["checked"] = {"text": text, "errors": terminal.check_manifest(text)}
        elif kind == "complete":
            # Lookups are not recorded, so they must leave no events in the cluster.
            reply |= terminal.copy_for(self.cluster, self.cluster.fork()).complete(text)._asdict()
        elif kind == "page":
            urls = reply["urls"] = terminal.copy_for(self.cluster, self.cluster.fork()).list_urls()
            if url := text or next(iter(urls), ""):
                journal.enter("page", url)
        elif kind == "line":
            self.run_commands(text)
        elif kind in ("save", "quit"):
            saved = text if kind == "save" else None
            reply |= close_editor(terminal, message, lambda: journal.enter("close_editor", saved))
        else:
            journal.enter(KEYBOARD_INPUTS[kind], None)
        reply["page"] = journal.page and journal.page._asdict()

    def run_commands(self, text: str) -> None:
        """Run typed commands as a terminal would, and record them and their output."""
        journal, word = self.session.journal, text.strip()
        has_prompt = journal.terminal.prompt not in (None, "", "> ")
        sets_status = word in IMMEDIATE_COMMANDS and journal.terminal.is_idle
        if word in SESSION_COMMANDS and has_prompt and not sets_status:
            journal.transcript += f"{journal.terminal.prompt}{word}\n"
            self._run_typed_command(word)
            self._redraw()
        elif text in CONTROL_KEYS:
            journal.enter(CONTROL_KEYS[text], None)
        else:
            journal.enter("feed", text)

    # The session's calls.

    def _continue_sitting(self) -> None:
        """Give each task the points of its saved work, and open the first unfinished one."""
        sitting, unfinished = self.sitting, []
        results = [earlier_results.read_result(one.item, sitting.seed) for one in sitting.entries]
        for position, (entry, result) in enumerate(zip(sitting.entries, results, strict=True)):
            entry.begun |= result.has_commands or result.has_passed
            entry.share = result.share
            if result.share < 1 and result.has_commands and result.is_graded:
                # Only a replay tells the points. It may need a program that this computer lacks.
                with suppress(SetupError):
                    sitting.switch_to(position)
                    self._open_task()
            is_done = entry.share == 1 or (entry.item.kind == QUESTION and entry.tries)
            # Cells that solve a task from Python run again, and expect to find it open.
            if not (is_done and result.has_commands):
                unfinished.append(position)
        with suppress(SetupError):
            sitting.switch_to(min(unfinished, default=len(results) - 1))
        self._open_task()
        # As on the start page, a repaired incident counts even if its cause was not named.
        pairs = zip(sitting.entries, results, strict=True)
        solved = sum(entry.share == 1 or result.has_passed for entry, result in pairs)
        if solved and len(sitting.entries) > 1:
            notice = self.session.labels.fill("solved_so_far", solved=solved, total=len(results))
            self.alert = f"{self.alert} {notice}".strip()

    def _show_earlier_result(self, session: TaskSession) -> None:
        """Grade the work that a task has replayed. Replaying a question's answer has done that."""
        result = earlier_results.read_result(session.item, self.sitting.seed)
        if session.item.kind == QUESTION or not (result.has_commands and result.is_graded):
            return
        results = self.sitting.regrade()
        # A hand-in counts only a pressed Check, so the goals must not suggest that it was pressed.
        if result.has_passed and all(one.holds for one in results):
            session.results = results

    def _open_task(self) -> None:
        """Register the current item and open its saved work, which Restore may have replaced."""
        register_session(self)
        self._map = None
        if self.sitting.item.id not in self._tasks:
            session = TaskSession(self.sitting, in_workbench=False)
            self._tasks[session.item.id] = session
            session.open(resume=self._resume)
            if self._resume:
                self._show_earlier_result(session)
            session.on_change, session.on_request = self._on_action, self._on_request
            self._on_action()
        elif self._resume and not self.sitting.over:
            self.show_restored_work()

    def show_restored_work(self) -> None:
        """Continue with the work that Restore has brought."""
        if self.session.reopen():
            self.said = ""
            self._show_earlier_result(self.session)
        self._redraw()

    def _on_action(self) -> None:
        journal = self.session.journal
        self.said, journal.reply = journal.reply or self.said, ""
        self._redraw()

    def record(self, is_solved: bool) -> None:
        """Save the work on the current item, and whether it has passed a check."""
        self.session.record(is_solved)
        self._redraw()
