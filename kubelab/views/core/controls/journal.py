"""Run the commands of a cluster's views in its terminal, record them, and undo and redo them.

Before each action, the journal forks the cluster. Undo, and the rollback of a refused action, put
that fork's state back into the same `Cluster` object. Undo first forks the present, for Redo.

A line that is interrupted in a task's terminal is rolled back in the same way (`rolling_back`).

A command is an action if it writes to etcd, changes a file, sends a signal, causes a fault or a
load, or waits. Undo restores the terminal too, and Redo is offered until the next action.

The Drain button gives up after 60 seconds and leaves its node cordoned, as in a real cluster. On a
served cluster, a failed action is not rolled back, because real clients may have seen the result.
"""

from __future__ import annotations

import json
import shlex
from collections import deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple
from weakref import ref

from kubelab.api import etcdctl_lines
from kubelab.api.client import verbs
from kubelab.api.clusterlike import ClusterLike, TerminalLike
from kubelab.api.credentials.private_files import RefusedKeyError
from kubelab.explain.chapters.chapter import Chapter
from kubelab.explain.records.actions import has_actions, has_changes
from kubelab.sim.kernel import Event
from kubelab.sim.running import time_skip
from kubelab.sim.running.history import ExternalInput
from kubelab.sim.running.interrupts import SignalShield
from kubelab.views.core.controls import manifest_files
from kubelab.views.core.controls.control import Refused, join_command
from kubelab.views.core.controls.pauses import (
    JOB_START_SECONDS,
    PAUSE,
    TYPING_SECONDS,
    awaits_command,
    format_seconds,
    pace_line,
    parse_seconds,
)
from kubelab.views.core.desk import Click, get_desk
from kubelab.views.core.stepping import budgets

if TYPE_CHECKING:
    from kubelab.views.core.view import View

MAX_UNDO_STEPS = 50
MAX_SCREEN_LENGTH = 30_000
# What a command line can send, named after the methods of the terminal session.
KEYBOARD_INPUTS = ("feed", "interrupt", "end_input", "close_editor")
# The kind of an entry that stands for the later effects of an earlier input.
CONTINUED = "continued"
# What Start over has as the index of its first entry, because it leaves none.
NO_ENTRY = -1
# The kind of an entry that copies files from the notebook's folder. Its text has them as JSON.
FILES = "files"
# The same for a task's own folder.
TASK_FILES = "task files"
ROLLED_BACK = "kubelab: this input did not finish, so its changes to the cluster were undone\n"
SERVED = "Real clients may already have seen the result, so this cluster cannot go back."
CHANGED = "A cell, a terminal or another view has changed the cluster or your files since {}."
FORK_OFFERS = {"undo": ("Go back in a fork", "copy"), "redo": ("Redo in a fork", "copy")}
# Set for a page that must not reach the host's files. Every cluster that it uses, including forks,
# gets a separate journal, with a session from this function.
OPEN_REMOTE_TERMINAL: ContextVar[Callable[[ClusterLike], TerminalLike]] = ContextVar("terminal")

RestoreView = Callable[[], object] | None


class Mark(NamedTuple):
    """A point in a session. Comparing two of them shows whether anything has changed in between."""

    ns: int
    events: int
    last_event: Event | None
    # The number of the cluster's own inputs, and of the events that its history has discarded.
    inputs: int
    discarded: int
    # The kubeconfig and the terminal's state, which change without an input to the cluster.
    client_state: tuple[object, object]
    # The time in the cluster that kubectl uses, if that is another one.
    other_ns: int = 0


# The point at which a cluster has just been created, apart from its time.
NEW = Mark(0, 0, None, 0, 0, (None, None))


class Entry(NamedTuple):
    """An input to the terminal."""

    kind: str
    text: str | None
    start: Mark
    end: Mark
    # Whether the input was a whole command, which a script could also have run.
    is_whole: bool
    # Whether it let time pass on purpose. A look takes time too, even a long one if it times out.
    has_waited: bool = False
    # Only a task fills in the rest: the name of the input's rules, and whether it changed a file.
    mode: str = ""
    has_written: bool = False
    # The terminal before the input, what the cluster received, and whether a rewind cut that short.
    terminal: TerminalLike | None = None
    sent: tuple[ExternalInput, ...] = ()
    is_cut: bool = False
    # The time after which the user interrupted the line, or a busy cluster ended its watch early.
    watch_ns: int | None = None
    # The output and the exit status of each of a task's own commands, such as `check`.
    replies: tuple[tuple[str, int], ...] = ()


class Checkpoint(NamedTuple):
    """A state that Undo or Redo can return to. `restore_view` also puts the view back."""

    label: str
    cluster: ClusterLike
    session: TerminalLike | None
    entries: tuple[Entry, ...]
    prompt: str
    editor: tuple[str, str] | None
    restore_view: RestoreView
    observed: tuple[Entry, ...] = ()
    click: Click = Click()


class Action(NamedTuple):
    """An action that can be undone or redone."""

    checkpoint: Checkpoint
    # The index of the action's first entry, and the point just before that.
    first: int
    start: Mark
    author: ref[View] | None


class Journal:
    """The actions taken in one cluster's views.

    Attributes:
        session: The terminal session to use instead of the cluster's own, such as a task's.
        observed: The inputs of terminal widgets, which are recorded but are not actions to undo.
        author: The view that the user has last acted in.
        undo_refusal: Why the cluster cannot go back, if it cannot.
        has_command_line: Whether the user can type commands into a view.
        downloads: Whether Save sends the file to the browser instead of writing it.
        is_handed_in: Whether inputs, or the files that they write, become part of a task's work.
        is_task: Whether the cluster belongs to a task, whose workbench has no start screen.
        task_folder: The folder of that task's manifests, which the editor applies together.
        task_key: That task and its seed, under which the browser keeps the editor's drafts.
        is_false_lead: Checks for a failure that is no symptom on the tab that the task is about.
        input_start: Where `current_cluster` stood at the last input, after its pause.
        was_look: Whether the last input changed nothing, did not wait, and began no story.
    """

    def __init__(self, cluster: ClusterLike) -> None:
        self.cluster: Any = cluster
        self.session: TerminalLike | None = None
        self.entries: list[Entry] = []
        self.observed: list[Entry] = []
        self.done: deque[Action] = deque(maxlen=MAX_UNDO_STEPS)
        self.undone: list[Action] = []
        self.author: ref[View] | None = None
        self.on_change: Callable[[], object] = lambda: None
        self.undo_refusal = ""
        self.has_command_line = cluster.has_terminal
        self.downloads = self.is_task = self.is_handed_in = False
        self.task_folder = self.task_key = ""
        self.is_false_lead: Callable[[Chapter | None], bool] | None = None
        self.screen = self.last_command = self.last_output = self.last_error = ""
        self.prompt, self.saved_as = "$ ", ""
        # The path and the text of the file that a typed command wants to edit.
        self.editor: tuple[str, str] | None = None
        self.start = self.input_start = NEW
        self.was_look = False
        # Why the latest line's pause or watch has ended early, until that has been printed.
        self._busy_note = ""
        # The action that may yet end as a look, and what could be undone and redone before it.
        self._undecided: tuple[Action, Sequence[Action], Sequence[Action]] | None = None

    def get_session(self) -> TerminalLike | None:
        """Return the terminal session, or None for a standalone etcd."""
        return self.session or get_terminal(self.cluster)

    @property
    def current_cluster(self) -> ClusterLike:
        """The cluster that kubectl uses. A command such as `minikube start` changes it."""
        cluster: ClusterLike = self.cluster
        if self.is_task or not cluster.has_terminal:
            return cluster
        # Asking for the session would create it.
        is_in_use = self.entries or self.session or self.cluster.get_terminal_state()
        session = self.get_session() if is_in_use else None
        return session.cluster if session else cluster

    def adopt_current_cluster(self) -> ClusterLike:
        """Return the cluster that kubectl uses, whose views have this journal while it does."""
        cluster = self.current_cluster
        if cluster is not self.cluster:
            cluster.caches.of(_OtherJournals).host = ref(self)
        return cluster

    def install(self) -> None:
        """Make this the journal that the cluster's views use."""
        self.cluster.journal = self

    def prepare_fork(self, fork: ClusterLike) -> None:
        """Set up a fork that is about to be opened in a view. It has a journal of its own."""
        get_journal(fork).downloads = self.downloads

    def save_cluster(self, path: Path) -> Any:
        """Write the file that Save downloads, and return the report of `Cluster.save`."""
        cluster: Any = self.current_cluster
        return cluster.save(path)

    def mark_start(self) -> None:
        """Remember the point at which a view was opened."""
        if not self.entries and hasattr(self.cluster.world, "work"):
            self.start = self._mark(None)

    def mark(self) -> Mark:
        """Return the present point."""
        return self._mark(self.session)

    def _mark(self, session: TerminalLike | None) -> Mark:
        cluster, trace = self.cluster, self.cluster.trace
        state: tuple[object, object] = (None, None)
        if cluster.has_terminal:
            terminal = session.get_state() if session else cluster.get_terminal_state()
            state = cluster.kubeconfig, terminal
        if self.entries and state == self.entries[-1].end.client_state:
            # Share the state, which lists every file.
            state = self.entries[-1].end.client_state
        last_event = trace[len(trace) - 1] if len(trace) else None
        inputs = len(cluster.history.inputs)
        mark = Mark(cluster.world.now, len(trace), last_event, inputs, trace.begins, state)
        current = self.current_cluster
        return mark if current is cluster else mark._replace(other_ns=current.world.now)

    def run(
        self,
        commands: Sequence[str],
        *,
        keeps_failure: bool = False,
        restore_view: RestoreView = None,
    ) -> str:
        """Run commands as one action. Return the output of a failure that is kept, if any."""
        session, author = self.get_session(), self.author and self.author()
        if session and session.cluster not in (self.cluster, author and author.cluster):
            raise Refused(
                "The terminal now uses another cluster. Switch back with "
                "`kubectl config use-context`, and try again."
            )
        commands = manifest_files.expand(commands, session)
        # Waiting is worth showing only if the action does nothing else.
        shown = [one for one in commands if one.partition(" ")[0] not in verbs.TIME_USAGE]
        shown = [one for one in shown if not manifest_files.find_saved_path(one)]
        shown, outputs = shown or list(commands), []
        line = "\n".join(shown)
        with self._record_action(line, restore_view):
            for command in commands:
                user_waits = self.cluster.history.user_waits
                output, status = self.perform("run", command)
                if command not in shown:
                    # The control waits for its own result, and not for the other apps.
                    self.cluster.history.user_waits = user_waits
                if status:
                    error = output.strip() or f"The command exited with status {status}."
                    if keeps_failure:
                        return error
                    raise Refused(error)
                if output and command in shown:
                    outputs.append(output)
            self.last_command, self.last_output = line, "\n".join(outputs)
        return ""

    def type(
        self,
        kind: str,
        text: str | None,
        *,
        in_notebook: bool = False,
        stops_clock: bool = False,
        pauses_after: bool = False,
    ) -> None:
        """Handle a key or a line from the command line, which in a notebook can name its files.

        Time passes before a line, unless the caller `stops_clock`. With `pauses_after`, a change is
        followed by the next line's pause, as part of the same action.
        """
        session = self.get_session()
        if kind not in KEYBOARD_INPUTS or not self.has_command_line or session is None:
            raise Refused("This view does not accept typed commands.")

        def enter_input() -> None:
            if kind == "feed":
                skips_pause = stops_clock or self._has_paused_ahead()
                with pace_line(session, text or "", self.pause, stops_clock=skips_pause):
                    self._copy_named_files(session, text if in_notebook else None)
                    self._perform_within_budget(kind, text)
            else:
                self.perform(kind, text)
            is_complete = pauses_after and awaits_command(session)
            if is_complete and has_changes(self.current_cluster, self.input_start.events):
                self.pause(TYPING_SECONDS)
            if note := self._take_busy_note():
                self.print_output(note)

        if kind == "feed" and session.is_idle and (text or "").strip():
            with self._record_action(text or "", None):
                enter_input()
            return
        with self.rolling_back():
            enter_input()
            self._forget_look()

    def _has_paused_ahead(self) -> bool:
        """Check whether the next line's pause has already passed, after a change.

        The entries tell, so the answer is also right after Undo and in resumed work.
        """
        ns = self.cluster.world.now
        for entry in reversed(self.entries):
            if entry.end.ns != ns:
                # A button has run the cluster since, which has absorbed the pause.
                return False
            if entry.kind == PAUSE:
                return parse_seconds(entry.text) > JOB_START_SECONDS
            # A `skip` has no pause of its own, so it leaves this one to the command after it.
            is_skip = (entry.text or "").strip().partition(" ")[0] == "skip"
            if entry.kind != TASK_FILES and (not is_skip or self.has_sent(entry.start)):
                return False
            ns = entry.start.ns
        return False

    @property
    def has_changed_cluster(self) -> bool:
        """Whether any input has changed the cluster, including those of resumed work."""
        return any(self.has_changes(one.start.inputs, one.end.inputs) for one in self.entries)

    @property
    def has_running_clock(self) -> bool:
        """Whether the cluster's time follows the real time, so that it needs no pauses."""
        return bool(self.cluster.history.is_served or self.cluster.history.followed)

    def pause(self, seconds: float, mode: str = "") -> None:
        """Let time pass for the cluster and the terminal's jobs. This is not an action."""
        if not self.has_running_clock:
            self._perform_within_budget(PAUSE, str(seconds), mode)

    def _perform_within_budget(self, kind: str, text: str | None, mode: str = "") -> None:
        """Perform an input for a user who waits, so that a pause or a watch may end early."""
        cluster, session = self.current_cluster, self.get_session()

        def is_watching() -> bool:
            return kind == PAUSE or (session is not None and session.is_watching)

        budget = budgets.create_line_budget(cluster, is_watching)
        with cluster.history.limit_waits(budget):
            self.perform(kind, text, mode)
        if budget.ends_ns is not None:
            self._busy_note = budgets.explain_short_wait(cluster)

    def _take_busy_note(self) -> str:
        note, self._busy_note = self._busy_note, ""
        return note

    def _record_early_end(self, entry: Entry) -> Entry:
        """Return an entry that says where its pause or watch has ended, if that was early."""
        budget = self.current_cluster.history.wait_budget
        if budget is None or budget.ends_ns is None:
            return entry
        ns = budget.ends_ns - budget.starts_ns
        if entry.kind == PAUSE:
            return entry._replace(text=format_seconds(ns))
        return entry._replace(watch_ns=ns, is_whole=False) if entry.kind == "feed" else entry

    def _perform_pause(self, session: TerminalLike, text: str | None) -> None:
        start = self.mark()
        is_whole = session.acts_like_script and session.cluster is self.cluster
        session.advance(parse_seconds(text))
        entry = Entry(PAUSE, text, start, self.mark(), is_whole)
        self.entries.append(self._record_early_end(entry))
        if not is_whole:
            self.print_output(session.poll().output)

    def run_requests(self) -> None:
        """Finish a task's own commands in the last line, which may move the view."""

    def _copy_named_files(self, session: TerminalLike, line: str | None) -> None:
        try:
            copies = {} if line is None else self.read_named_files(session, line)
        except RefusedKeyError as error:
            raise Refused(str(error)) from None
        if copies:
            self.perform(FILES, json.dumps(copies))

    def read_named_files(self, session: TerminalLike, line: str) -> Mapping[str, str | None]:
        """Read the files beside the notebook that a line needs, and that this record may hold."""
        return session.read_notebook_files(line)

    def perform(self, kind: str, text: str | None, mode: str = "") -> tuple[str, int]:
        """Apply and record one input, and return its output and exit status."""
        session = self.get_session()
        if kind == PAUSE and session is not None:
            self._perform_pause(session, text)
            return "", 0
        start, current = self.mark(), self.current_cluster
        self.input_start = start._replace(ns=current.world.now, events=len(current.trace))
        waited_ns = session.waited_ns if session else 0
        if kind == "run":
            output, status = run_command(self.cluster, session, text or "")
            self.prompt, self.editor = "$ ", None
            self.show_command(text or "", output, session.last_error if session else "")
            is_whole = True
        elif kind in KEYBOARD_INPUTS and session is not None:
            # A script would lose the indentation that all its lines share.
            is_command = kind == "feed" and session.is_idle and not (text or "")[:1].isspace()
            output, status = self._press(session, kind, text)
            is_whole = is_command and session.acts_like_script
        elif kind == FILES and session is not None:
            session.receive_files(json.loads(text or ""))
            output, status, is_whole = "", 0, False
        else:
            raise ValueError(f"unknown kind of input {kind!r}")
        end = self.mark()
        if session:
            has_waited = session.waited_ns > waited_ns
        else:
            has_waited = start.ns < end.ns and not self.has_sent(start)
        entry = Entry(kind, text, start, end, is_whole, has_waited, mode)
        self.entries.append(self._record_early_end(entry))
        events = self.input_start.events
        if has_waited and current is self.cluster and not self.has_sent(start):
            current.history.note_wait(events)
        self.was_look = not (
            has_waited or has_actions(current, events) or has_changes(current, events)
        )
        return output, status

    def begin_wait(self, command: str, label: str, restore_view: RestoreView) -> None:
        """Run the command that opens a wait, whose time the caller will let pass."""
        screen = self.screen
        self.run([command], restore_view=restore_view)
        self.screen, self.was_look = screen, False
        session = self.get_session()
        if session and session.history[-1:] == [command]:
            # The terminal recalls what was typed.
            session.history[-1] = label
        self.show_command(label, "")
        self.undone.clear()
        if self.done:
            action = self.done.pop()
            self.done.append(action._replace(checkpoint=action.checkpoint._replace(label=label)))

    def show_command(self, command: str, output: str, error: str = "") -> None:
        """Show a command that has run and its output, of which `error` is a part."""
        self.last_command, self.last_output, self.last_error = command, output, error
        self._print(f"$ {command}\n{output}")

    def observe(self, kind: str, text: str | None, start: Mark) -> None:
        """Record an input that a terminal widget has applied since `start`."""
        self.observed.append(self._record_early_end(Entry(kind, text, start, self.mark(), False)))

    def observe_interrupt(self, ns: int, waiting: int) -> None:
        """Record that Ctrl-C stops a widget's line after `ns`, and drops the `waiting` ones.

        A replay waits for each line, so it would otherwise run them all to their end.
        """
        for index, entry in reversed(list(enumerate(self.observed))):
            if entry.kind != "feed" or entry.mode:
                continue
            lines = (entry.text or "").removesuffix("\n").split("\n")
            if waiting >= len(lines):
                waiting -= len(lines)
                del self.observed[index]
                continue
            *earlier, last = lines[: len(lines) - waiting]
            # The line may have been stopped before any time had passed.
            stopped = entry._replace(text=last, watch_ns=max(ns, 1))
            self.observed[index] = stopped._replace(start=entry.end) if earlier else stopped
            if earlier:
                self.observed.insert(index, entry._replace(text="\n".join([*earlier, ""])))
            return

    def _press(self, session: TerminalLike, kind: str, text: str | None) -> tuple[str, int]:
        if kind == "feed":
            session.type_and_wait(text or "")
        else:
            getattr(session, kind)(*([text] if kind == "close_editor" else []))
            session.wait_for_input()
        update = session.poll()
        self.prompt = "$ " if session.is_idle else update.prompt or ""
        self.editor, self.last_command = update.editor, (text or "") if kind == "feed" else ""
        # The terminal echoes a line before its output.
        self.last_output = update.output.partition("\n")[2] if kind == "feed" else update.output
        self.last_error = session.last_error
        self.screen = "" if update.clear else self.screen
        self._print(update.output)
        if update.page is not None:
            command = join_command("curl", update.page.url)
            notice = f"kubelab: this command line has no browser. To read the page: {command}\n"
            self.print_output(notice)
        return update.output, update.status

    def print_output(self, text: str) -> None:
        """Add to the output of the last command."""
        self.last_output += text
        self._print(text)

    def _print(self, text: str) -> None:
        ending = "" if text[-1:] in ("", "\n") else "\n"
        self.screen = f"{self.screen}{text}{ending}"[-MAX_SCREEN_LENGTH:]

    @contextmanager
    def rolling_back(
        self, label: str = "", restore_view: RestoreView = None
    ) -> Iterator[Checkpoint | None]:
        """Undo the block's inputs if it is refused or interrupted, and then call `on_change`.

        Half a line cannot be recorded, because a replay would run all of it. The block gets the
        state from before, unless the cluster cannot be copied.
        """
        self.forget_rewound()
        checkpoint = None
        try:
            checkpoint = self._take_checkpoint(label.split("\n")[0], restore_view)
        except (ValueError, TypeError) as error:
            self.undo_refusal = f"Undo is not available, because {error}."
            self.forget_actions()
        try:
            yield checkpoint
        except BaseException as error:
            # A served cluster is locked during an action, so no client has seen a canceled one.
            is_canceled = isinstance(error, KeyboardInterrupt) and not self.undo_refusal
            if checkpoint is not None and (is_canceled or not self._get_refusal()):
                self.roll_back(checkpoint)
            raise
        finally:
            with SignalShield():
                self.on_change()

    def roll_back(self, checkpoint: Checkpoint) -> None:
        """Return to the state before an input that has not finished."""
        with SignalShield():
            self._restore(checkpoint)

    @contextmanager
    def _record_action(self, label: str, restore_view: RestoreView) -> Iterator[None]:
        with self.rolling_back(label, restore_view) as checkpoint:
            first = len(self.entries)
            self.current_cluster.history.note_action_start()
            yield
            if checkpoint and self.entries[first:]:
                action = Action(checkpoint, first, self.entries[first].start, self.author)
                self._undecided = action, tuple(self.done), tuple(self.undone)
                if self._get_refusal():
                    self.done.clear()
                self.undone.clear()
                self.done.append(action)
                self._forget_look()

    @contextmanager
    def deferring_changes(self) -> Iterator[None]:
        """Call `on_change` only once, after the block."""
        on_change, self.on_change = self.on_change, lambda: None
        try:
            yield
        finally:
            self.on_change = on_change
            on_change()

    def _forget_look(self) -> None:
        """Once a command has ended as a look, let Undo and Redo mean the last change again.

        A command can take several inputs, as a login to a node does.
        """
        session = self.get_session()
        if self._undecided is None or (session and not session.is_idle):
            return
        (action, done, undone), self._undecided = self._undecided, None
        if not self.done or self.done[-1] is not action:
            return
        entries = self.entries[action.first :]
        has_waited = any(entry.has_waited for entry in entries)
        if has_waited or self.has_acted(action.start, entries[-1].end):
            return
        self.undone[:] = undone
        # Undo takes back any control, and stored links rely on that.
        if entries[-1].kind in (*KEYBOARD_INPUTS, PAUSE):
            self.done = deque(done, MAX_UNDO_STEPS)

    def has_sent(self, since: Mark) -> bool:
        """Check whether anything has been sent to the cluster, even a look."""
        inputs = self.cluster.history.inputs[since.inputs :]
        return any(one.target != time_skip.NAME for one in inputs)

    def _take_checkpoint(self, label: str, restore_view: RestoreView) -> Checkpoint:
        cluster, session = self.cluster, self.get_session()
        copies = cluster.fork(), session and session.copy_for(cluster, cluster)
        entries = tuple(self.entries)
        checkpoint = Checkpoint(label, *copies, entries, self.prompt, self.editor, restore_view)
        return checkpoint._replace(observed=tuple(self.observed), click=get_desk(cluster).click)

    def _get_refusal(self) -> str:
        return self.undo_refusal or (SERVED if self.cluster.history.is_served else "")

    def has_changes(self, first: int, end: int | None = None) -> bool:
        """Check whether a range of the cluster's inputs has changed it."""
        inputs = self.cluster.history.inputs
        until = None if end is None or end >= len(inputs) else inputs[end].position
        return first < len(inputs) and has_changes(self.cluster, inputs[first].position, until)

    def differ(self, earlier: Mark, later: Mark) -> bool:
        """Check whether the cluster or the terminal was changed between two points."""
        return (
            earlier.client_state != later.client_state
            or earlier.discarded != later.discarded
            or self.has_changes(earlier.inputs, later.inputs)
        )

    def has_acted(self, earlier: Mark, later: Mark) -> bool:
        """Like `differ`, but leave out what background jobs have done during pauses."""
        if not self.differ(earlier, later):
            return False
        pauses = [one for one in self.entries if one.kind == PAUSE]
        pauses = [one for one in pauses if earlier.ns <= one.start.ns < later.ns]
        starts = [earlier, *(one.end for one in pauses)]
        ends = [*(one.start for one in pauses), later]
        return any(map(self.differ, starts, ends))

    def forget_actions(self) -> None:
        """Leave nothing to undo or redo."""
        self.done.clear()
        self.undone.clear()

    def forget_rewound(self) -> None:
        """Drop the actions that a rewind has removed from the cluster's history."""
        rewound = self._take_rewound(self.entries)
        while self.done and self.done[-1].first >= len(self.entries):
            self.done.pop()
        if rewound := rewound + self._take_rewound(self.observed):
            self._forget_entries(rewound)
        if self.undone and self._is_rewound(self.undone[-1].start):
            self.undone.clear()

    def _take_rewound(self, entries: list[Entry]) -> list[Entry]:
        rewound = []
        while entries and self._is_rewound(entries[-1].end):
            rewound.append(entries.pop())
        return rewound[::-1]

    def _forget_entries(self, entries: list[Entry]) -> None:
        if any(entry.kind == FILES for entry in entries) and (session := self.get_session()):
            session.expire_copies()

    def _is_rewound(self, mark: Mark) -> bool:
        # A command can take time without causing an event.
        if mark.ns > self.cluster.world.now:
            return True
        trace, event = self.cluster.trace, mark.last_event
        if event is None or event.id <= trace.begins:
            return False
        return event.id > len(trace) or trace[event.id - 1] != event

    def undo(self, *, force: bool = False, restore_view: RestoreView = None) -> None:
        """Return the cluster to the moment before the last action. Raises Refused."""
        action = self._get_latest(self.done, "undo")
        if not force:
            self._check_undo(action)
        present = self._take_checkpoint(action.checkpoint.label, restore_view)
        self.undone.append(self.done.pop()._replace(checkpoint=present))
        self._return_to(action.checkpoint, "undone")

    def _check_undo(self, action: Action) -> None:
        """Raise Refused with a question if Undo would discard work that was done elsewhere."""
        # Any change between the action's entries, or after them, is not the action's own.
        entries = self.entries[max(action.first, 0) :]
        starts = [*(entry.start for entry in entries[1:]), self.mark()]
        if any(map(self.differ, (entry.end for entry in entries), starts)):
            offers = ("Undo those changes too", "now"), FORK_OFFERS["undo"]
            raise Refused(CHANGED.format("that action"), *offers)
        other = action.author() if action.author and action.author != self.author else None
        own = self.author and self.author()
        # A workbench shares its widget with the one that stands in for it.
        if other and other.live not in (None, own and own.live) and not other.live.left:
            question = f"The last action was taken in another view:\n{action.checkpoint.label}"
            raise Refused(question, ("Undo it", "now"), FORK_OFFERS["undo"])

    def redo(self, *, force: bool = False, restore_view: RestoreView = None) -> None:
        """Return the cluster to the moment before the last Undo. Raises Refused."""
        action = self._get_latest(self.undone, "redo")
        if not force and self.has_acted(action.start, self.mark()):
            offers = ("Redo without those changes", "now"), FORK_OFFERS["redo"]
            raise Refused(CHANGED.format("Undo"), *offers)
        present = self._take_checkpoint(action.checkpoint.label, restore_view)
        self.done.append(self.undone.pop()._replace(checkpoint=present))
        self._return_to(action.checkpoint, "redone")

    def _get_latest(self, actions: Sequence[Action], verb: str) -> Action:
        self.forget_rewound()
        if not actions:
            raise Refused(self._get_refusal() or f"There is nothing to {verb}.")
        if refusal := self._get_refusal():
            raise Refused(refusal, FORK_OFFERS[verb])
        return actions[-1]

    def _return_to(self, checkpoint: Checkpoint, outcome: str) -> None:
        with SignalShield():
            self._restore(checkpoint)
            self.last_command, self.last_output = f"# {outcome}: {checkpoint.label}", ""
            self._print(self.last_command)
            self.on_change()

    def _restore(self, checkpoint: Checkpoint) -> None:
        self.cluster.restore(checkpoint.cluster)
        if checkpoint.session and (session := self.get_session()):
            session.restore(checkpoint.session)
        self.entries[:], self.observed[:] = checkpoint.entries, checkpoint.observed
        self.prompt, self.editor = checkpoint.prompt, checkpoint.editor
        desk = get_desk(self.cluster)
        desk.click = checkpoint.click
        desk.forget_trace()
        if checkpoint.restore_view is not None:
            checkpoint.restore_view()

    def start_from(self, twin: ClusterLike, restore_view: RestoreView = None) -> None:
        """Take over the state of a fork and drop every entry, as an action that can be undone."""
        self.forget_rewound()
        self.undone.clear()
        try:
            checkpoint = self._take_checkpoint("Start over", restore_view)
        except (ValueError, TypeError):
            self.done.clear()
        else:
            has_inputs = any(entry.kind != TASK_FILES for entry in self.entries)
            if has_inputs or self.cluster.world.now != twin.world.now:
                self.done.append(Action(checkpoint, NO_ENTRY, self.mark(), self.author))
        self._restore(Checkpoint("", twin, None, (), "$ ", None, None))

    @property
    def is_at_start(self) -> bool:
        """Whether no action has been taken since the view was opened, or since Start over."""
        return not self.done or self.done[-1].first == NO_ENTRY


class _OtherJournals:
    """The dashboard's journal, and that of the terminal whose `minikube start` made the cluster."""

    remote: Journal | None = None
    host: ref[Journal] | None = None


def get_journal(cluster: ClusterLike) -> Journal:
    """Return a cluster's journal, creating it on first use."""
    open_terminal = OPEN_REMOTE_TERMINAL.get(None)
    others = cluster.caches.of(_OtherJournals)
    host = others.host() if others.host and open_terminal is None else None
    if host is not None and host.current_cluster is cluster:
        return host
    existing = others.remote if open_terminal else cluster.journal
    if isinstance(existing, Journal):
        return existing
    journal = Journal(cluster)
    if open_terminal is None:
        journal.install()
        return journal
    if cluster.has_terminal:
        journal.session, journal.downloads = open_terminal(cluster), True
    others.remote = journal
    return journal


def get_terminal(cluster: ClusterLike) -> TerminalLike | None:
    """Return a cluster's own terminal, or None for a standalone etcd."""
    return cluster.terminal_session if cluster.has_terminal else None


def run_command(
    cluster: ClusterLike, session: TerminalLike | None, command: str
) -> tuple[str, int]:
    """Run a command without recording it, and return its output and exit status."""
    if session is None:
        return _run_without_terminal(cluster, command)
    output = session.run(command, pause=0)
    if output.status and command == etcdctl_lines.STOP_WATCHES:
        # A watch that a pack's script has left open is not one of the terminal's processes.
        return _run_without_terminal(cluster, command)
    return str(output), output.status


def _run_without_terminal(store: ClusterLike, command: str) -> tuple[str, int]:
    verb, *words = shlex.split(command)
    if verb in ("etcdctl", "pkill"):
        return store.run_etcdctl(command)
    try:
        return verbs.run_verb(store, verb, words), 0
    except ValueError as error:
        return f"{verb}: {error}", 1
