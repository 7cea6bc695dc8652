"""Run the commands of a cluster's views in its terminal, record them, and undo them.

Before each action, the journal forks the cluster. Undo, and the rollback of a refused action, put
that fork's state back into the same `Cluster` object.
"""

from __future__ import annotations

import shlex
from bisect import bisect_left
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path
from typing import Any, NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.client import verbs
from kubelab.sim import time_skip
from kubelab.sim.kernel import Event
from kubelab.views.core.controls.control import Refused
from kubelab.views.core.desk import get_desk

MAX_UNDO_STEPS = 50
MAX_SCREEN_LENGTH = 30_000
# What a command line can send, named after the methods of the terminal session.
KEYBOARD_INPUTS = ("feed", "interrupt", "end_input", "close_editor")
SERVED = "Real clients may already have seen the result, so this cluster cannot go back."
# Set for a page that must not reach the host's files. Every cluster that it uses, including forks,
# gets a separate journal, with a session from this function.
OPEN_REMOTE_TERMINAL: ContextVar[Callable[[ClusterLike], object]] = ContextVar("open_terminal")


class Entry(NamedTuple):
    """An input at a time, with the number of the cluster's own inputs before and after it."""

    ns: int
    kind: str
    text: str | None
    end_ns: int = 0
    inputs: tuple[int, int] = (0, 0)
    last_event: Event | None = None
    # Whether the input was a whole command, which a script could also have run.
    is_whole: bool = True


class Checkpoint(NamedTuple):
    """The state before an action. `restore_view` also puts the view back."""

    label: str
    cluster: Any
    session: Any
    entries: int
    restore_view: Callable[[], object] | None


class Journal:
    """The actions taken in one cluster's views.

    Attributes:
        session: The terminal session to use instead of the cluster's own, such as a task's.
        undo_refusal: Why the cluster cannot go back, if it cannot.
        has_command_line: Whether the user can type commands into a view.
        downloads: Whether Save sends the file to the browser instead of writing it.
    """

    def __init__(self, cluster: ClusterLike) -> None:
        self.cluster: Any = cluster
        self.session: Any = None
        self.entries: list[Entry] = []
        self.checkpoints: deque[Checkpoint] = deque(maxlen=MAX_UNDO_STEPS)
        self.on_change: Callable[[], object] = lambda: None
        self.undo_refusal = ""
        self.has_command_line = hasattr(type(cluster), "terminal_session")
        self.downloads = False
        self.screen = self.last_command = self.last_output = ""
        self.prompt, self.saved_as = "$ ", ""
        # The path and the text of the file that a typed command wants to edit.
        self.editor: tuple[str, str] | None = None
        self.start = 0, 0

    def get_session(self) -> Any:
        """Return the terminal session, or None for a standalone etcd."""
        return self.session or getattr(self.cluster, "terminal_session", None)

    def install(self) -> None:
        """Make this the journal that the cluster's views use."""
        vars(self.cluster)["_journal"] = self

    def save_cluster(self, path: Path) -> Any:
        """Write the file that Save downloads, and return the report of `Cluster.save`."""
        return self.cluster.save(path)

    def mark_start(self) -> None:
        """Remember the time and the number of inputs at which a view was opened."""
        if not self.entries and hasattr(self.cluster.world, "work"):
            self.start = self.cluster.world.now, len(self.cluster.history.inputs)

    def run(
        self,
        commands: Sequence[str],
        *,
        keeps_failure: bool = False,
        restore_view: Callable[[], object] | None = None,
    ) -> str:
        """Run commands as one action. Return the output of a failure that is kept, if any."""
        if (session := self.get_session()) and session.cluster is not self.cluster:
            raise Refused(
                "The terminal now uses another cluster. Switch back with "
                "`kubectl config use-context`, and try again."
            )
        # Waiting is worth showing only if the action does nothing else.
        shown = [one for one in commands if one.partition(" ")[0] not in verbs.TIME_USAGE]
        shown, outputs = shown or list(commands), []
        line = "\n".join(shown)
        with self._record_action(line, restore_view):
            for command in commands:
                output, status = self.perform("run", command)
                if status:
                    error = output.strip() or f"The command exited with status {status}."
                    if keeps_failure:
                        return error
                    raise Refused(error)
                if output and command in shown:
                    outputs.append(output)
            self.last_command, self.last_output = line, "\n".join(outputs)
        return ""

    def type(self, kind: str, text: str | None) -> None:
        """Handle a key or a line from the command line."""
        if kind not in KEYBOARD_INPUTS or not self.has_command_line:
            raise Refused("This view does not accept typed commands.")
        if kind == "feed" and self.get_session().is_idle and (text or "").strip():
            with self._record_action(text or "", None):
                self.perform(kind, text)
                entry = self.entries[-1]
            is_query = entry.inputs[0] < entry.inputs[1] and not self.has_changes(*entry.inputs)
            if is_query and entry.is_whole and self.checkpoints:
                # After a look with `kubectl get`, Undo still means the last change.
                self.checkpoints.pop()
        else:
            self.perform(kind, text)
            self.on_change()

    def perform(self, kind: str, text: str | None) -> tuple[str, int]:
        """Apply and record one input, and return its output and exit status."""
        cluster, session = self.cluster, self.get_session()
        ns, first = cluster.world.now, len(cluster.history.inputs)
        was_idle = session is None or session.is_idle
        if kind == "run":
            output, status = run_command(cluster, session, text or "")
            self.prompt, self.editor = "$ ", None
            self.last_command, self.last_output = text or "", output
            self._print(f"$ {text}\n{output}")
        else:
            output, status = self._press(session, kind, text)
        is_whole = kind == "run" or (kind == "feed" and was_idle and session.is_idle)
        inputs, trace = (first, len(cluster.history.inputs)), cluster.trace
        last_event = trace[len(trace) - 1] if len(trace) else None
        self.entries.append(Entry(ns, kind, text, cluster.world.now, inputs, last_event, is_whole))
        return output, status

    def _press(self, session: Any, kind: str, text: str | None) -> tuple[str, int]:
        if kind not in KEYBOARD_INPUTS:
            raise ValueError(f"unknown kind of input {kind!r}")
        if kind == "feed":
            session.type_and_wait(text or "")
        else:
            getattr(session, kind)(*([text] if kind == "close_editor" else []))
            session.wait_for_input()
        update = session.poll()
        self.prompt = "$ " if session.is_idle else update.prompt or ""
        self.editor, self.last_command, self.last_output = update.editor, "", ""
        self.screen = "" if update.clear else self.screen
        self._print(update.output)
        return update.output, update.status

    def _print(self, text: str) -> None:
        ending = "" if text[-1:] in ("", "\n") else "\n"
        self.screen = f"{self.screen}{text}{ending}"[-MAX_SCREEN_LENGTH:]

    @contextmanager
    def _record_action(
        self, label: str, restore_view: Callable[[], object] | None
    ) -> Iterator[None]:
        self.forget_rewound()
        cluster, session, checkpoint = self.cluster, self.get_session(), None
        try:
            copies = cluster.fork(), session and session.copy_for(cluster, cluster)
            checkpoint = Checkpoint(label.split("\n")[0], *copies, len(self.entries), restore_view)
        except (ValueError, TypeError) as error:
            self.undo_refusal = f"Undo is not available, because {error}."
            self.checkpoints.clear()
        self._forget_later_starts()
        get_desk(cluster).action_starts.append(len(cluster.trace))
        try:
            yield
        except BaseException as error:
            # A served cluster is locked during an action, so no client has seen a canceled one.
            is_canceled = isinstance(error, KeyboardInterrupt) and not self.undo_refusal
            if checkpoint is not None and (is_canceled or not self._get_refusal()):
                self._restore(checkpoint)
            raise
        else:
            if self._get_refusal():
                self.checkpoints.clear()
            self.checkpoints.extend([checkpoint] if checkpoint else [])
        finally:
            self.on_change()

    def _forget_later_starts(self) -> None:
        starts = get_desk(self.cluster).action_starts
        del starts[bisect_left(starts, len(self.cluster.trace)) :]

    def _get_refusal(self) -> str:
        return self.undo_refusal or (SERVED if self.cluster.history.is_served else "")

    def has_changes(self, first: int, end: int | None = None) -> bool:
        """Check whether a range of the cluster's inputs does more than read and let time pass."""
        return any(
            one.target != time_skip.NAME
            and one.verb != "close"
            and not (one.verb == "ask" and one.args[1].method == "GET")
            for one in self.cluster.history.inputs[first:end]
        )

    def forget_rewound(self) -> None:
        """Drop the actions that a rewind has removed from the cluster's history."""
        trace = self.cluster.trace
        while self.entries and (event := self.entries[-1].last_event) and event.id > trace.begins:
            if event.id <= len(trace) and trace[event.id - 1] == event:
                break
            self.entries.pop()
            self._forget_later_starts()
        while self.checkpoints and self.checkpoints[-1].entries >= len(self.entries):
            self.checkpoints.pop()

    def undo(self, *, force: bool = False) -> None:
        """Return the cluster to the moment before the last action. Raises Refused."""
        self.forget_rewound()
        if not self.checkpoints:
            raise Refused(self._get_refusal() or "There is nothing to undo.")
        if refusal := self._get_refusal():
            raise Refused(refusal, ("Go back in a fork", "copy"))
        if not force and self.has_changes(self.entries[-1].inputs[1]):
            raise Refused(
                "A cell or another terminal has changed the cluster since that action.",
                ("Undo those changes too", "now"),
                ("Go back in a fork", "copy"),
            )
        checkpoint = self.checkpoints.pop()
        self._restore(checkpoint)
        self.last_command, self.last_output = f"# undone: {checkpoint.label}", ""
        self._print(self.last_command)
        self.on_change()

    def _restore(self, checkpoint: Checkpoint) -> None:
        if checkpoint.session is None:
            self.cluster.history.restore(checkpoint.cluster.history)
        else:
            self.cluster.restore(checkpoint.cluster)
            vars(self.get_session()).update(vars(checkpoint.session))
        del self.entries[checkpoint.entries :]
        self.prompt, self.editor = "$ ", None
        self._forget_later_starts()
        get_desk(self.cluster).forget_trace()
        if checkpoint.restore_view is not None:
            checkpoint.restore_view()


def get_journal(cluster: ClusterLike) -> Journal:
    """Return a cluster's journal, creating it on first use."""
    open_terminal = OPEN_REMOTE_TERMINAL.get(None)
    key = "_remote_journal" if open_terminal else "_journal"
    # The checkpoints refer to the cluster, so the journal has to be collected together with it.
    journal: Journal | None = vars(cluster).get(key)
    if journal is None:
        journal = Journal(cluster)
        if open_terminal and journal.has_command_line:
            journal.session, journal.downloads = open_terminal(cluster), True
        vars(cluster)[key] = journal
    return journal


def run_command(cluster: ClusterLike, session: Any, command: str) -> tuple[str, int]:
    """Run a command without recording it, and return its output and exit status."""
    if session is None:
        return _run_without_terminal(cluster, command)
    output = session.run(command, pause=0)
    return str(output), output.status


def _run_without_terminal(store: Any, command: str) -> tuple[str, int]:
    verb, *words = shlex.split(command)
    if verb in ("etcdctl", "pkill"):
        from kubelab.etcdctl.standalone import run_line

        return run_line(store.history, command)
    try:
        verbs.run_verb(store, verb, words)
    except ValueError as error:
        return f"{verb}: {error}", 1
    return "", 0
