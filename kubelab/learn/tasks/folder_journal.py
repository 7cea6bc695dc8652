"""Keep a terminal's home directory and a task's folder the same.

The folder is the original. Before each input, whatever differs is copied into the terminal and
recorded, so a replay needs no folder. Afterward, only what that input has changed is written back.
Undo and Rewind change the terminal without an input, and so never reach the folder. Only Stop takes
back a write, because it undoes the whole line that has made it.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from posixpath import basename

from kubelab.api.clusterlike import ClusterLike, TerminalLike
from kubelab.learn.tasks.disk import FOREIGN_KEY
from kubelab.learn.tasks.folder import KEY_NOT_READ, NOT_SAVED, TaskFolder
from kubelab.sim.running.interrupts import SignalShield
from kubelab.tools.terminal.computer import HOME
from kubelab.tools.terminal.session import TerminalSession
from kubelab.views.core.controls.journal import TASK_FILES, Checkpoint, Entry, Journal, RestoreView

# A record stores a binary file at five times its size, so a few screenshots would make the progress
# file too large to grade. One of medium size enters the terminal only when a command names it.
MAX_UNNAMED_BINARY_LENGTH, MAX_BINARY_LENGTH = 10_000, 100_000
NOT_LOADED = "The terminal sees a binary file only once a command names it: {names}."
NEVER_LOADED = (
    "The terminal does not see large binary files, but your saved work has them: {names}."
)


def find_changes(old: Mapping[str, str], new: Mapping[str, str]) -> dict[str, str | None]:
    """Return the new text of each file that differs, which is None if it is gone."""
    return {name: new.get(name) for name in sorted({*old, *new}) if old.get(name) != new.get(name)}


class FolderJournal(Journal):
    """The journal of a task's cluster or of a fork of it. All of them share the task's files.

    Attributes:
        folder: The task's files. It is None during a replay, which reads and writes nothing.
        files: What the folder held when it was last used.
        on_write: Called when an input has changed a file.
    """

    def __init__(self, cluster: ClusterLike, terminal: TerminalSession) -> None:
        super().__init__(cluster)
        self.terminal, self.is_handed_in = terminal, True
        self.folder: TaskFolder | None = None
        self.files: dict[str, str] = {}
        self.on_write: Callable[[], object] = lambda: None
        # Every file that the task has had. A cell can write others into a fork's terminal.
        self._names: set[str] = set()
        # The earlier text of each file that the current line has changed, or None if it is new.
        self._replaced: dict[str, str | None] = {}
        terminal.keep_task_files()
        self.install()

    def read_files(self) -> dict[str, str]:
        """Return the task's files as the terminal has them."""
        return self.terminal.read_task_files(self.files)

    def read_named_files(self, session: TerminalLike, line: str) -> Mapping[str, str | None]:
        if self.folder is None:
            return {}
        return session.read_notebook_files(line, is_refused=self.folder.is_foreign_key)

    def load_files(self, command: str = "") -> None:
        """Bring the terminal up to date with the folder, for the command that comes next."""
        self.forget_rewound()
        if self.folder is None:
            return
        # An interrupt must not come between a change to the terminal and its entry.
        with SignalShield():
            self._load_changes(self.folder, command)

    def _load_changes(self, folder: TaskFolder, command: str) -> None:
        self.files = folder.read()
        for name in folder.foreign_keys:
            if name not in self.files and basename(name) in command:
                folder.notify(KEY_NOT_READ, name, FOREIGN_KEY)
        new_names = self.files.keys() - self._names
        self._names.update(self.files, folder.starting)
        own = {name: text for name, text in self.read_files().items() if name in self._names}
        changes = find_changes(own, self.files)
        for name, text in list(changes.items()):
            if text is None or "\0" not in text or name in folder.unsaved:
                continue
            is_needed = name in own or basename(name) in command
            if len(text) <= (MAX_BINARY_LENGTH if is_needed else MAX_UNNAMED_BINARY_LENGTH):
                continue
            if name in own:
                # The terminal's text is out of date.
                changes[name] = None
            else:
                del changes[name]
            if is_needed or name in new_names:
                notice = NEVER_LOADED if len(text) > MAX_BINARY_LENGTH else NOT_LOADED
                folder.notify(notice, name)
        if changes:
            self.perform(TASK_FILES, json.dumps(changes))

    def run(
        self,
        commands: Sequence[str],
        *,
        keeps_failure: bool = False,
        restore_view: RestoreView = None,
    ) -> str:
        self.load_files("\n".join(commands))
        return super().run(commands, keeps_failure=keeps_failure, restore_view=restore_view)

    def type(
        self,
        kind: str,
        text: str | None,
        *,
        in_notebook: bool = False,
        stops_clock: bool = False,
        pauses_after: bool = False,
    ) -> None:
        self.load_files(text or "")
        super().type(
            kind, text, in_notebook=in_notebook, stops_clock=stops_clock, pauses_after=pauses_after
        )

    def perform(self, kind: str, text: str | None, mode: str = "") -> tuple[str, int]:
        if kind == TASK_FILES:
            start, changes = self.mark(), json.loads(text or "")
            self.terminal.store_task_files(changes)
            self._names.update(changes)
            self.entries.append(Entry(kind, text, start, self.mark(), False))
            self._show_editor()
            return "", 0
        with self._save_files(self.entries):
            result = super().perform(kind, text, mode)
        if notices := self._take_notices():
            self.print_output(notices)
        return result

    def _show_editor(self) -> None:
        if self.get_session() is self.terminal:
            self.editor = self.terminal.editor

    def _take_notices(self) -> str:
        notices = self.folder.take_notices() if self.folder else []
        return "".join(f"kubelab: {notice}\n" for notice in notices)

    @contextmanager
    def _save_files(self, entries: list[Entry]) -> Iterator[None]:
        """Write what an input changes to the folder. The block adds that input to `entries`."""
        before, edited = self.read_files(), self.terminal.edited_path
        outside_before = self.terminal.read_outside_files()
        yield
        outside = find_changes(outside_before, self.terminal.read_outside_files())
        changes = find_changes(before, self.read_files())
        self._names.update(changes)
        entries[-1] = entries[-1]._replace(has_written=bool(changes or outside))
        if self.folder is None:
            return
        for path in outside:
            # `kubectl edit` removes its temporary file again, so no work is lost with it.
            is_temporary = "/kubectl-edit-" in path
            if path not in outside_before and self.folder.location and not is_temporary:
                self.folder.notify(NOT_SAVED, path, "it is outside the home directory")
        if changes:
            with SignalShield():
                # A text from the editor or from a control stays, whatever happens next.
                if entries[-1].kind == "feed":
                    self._replaced = {n: self.files.get(n) for n in changes} | self._replaced
                self.folder.write(changes)
                self.files = self.folder.read()
            self.on_write()
        if edited and edited.removeprefix(f"{HOME}/") in self.folder.unsaved:
            self.terminal.is_save_in_memory = True

    def _take_checkpoint(self, label: str, restore_view: RestoreView) -> Checkpoint:
        self._replaced = {}
        return super()._take_checkpoint(label, restore_view)

    def roll_back(self, checkpoint: Checkpoint) -> None:
        with SignalShield():
            super().roll_back(checkpoint)
            replaced, self._replaced = self._replaced, {}
            if replaced and self.folder:
                self.folder.write(replaced)
                self.files = self.folder.read()
                self.on_write()

    def prepare_fork(self, fork: ClusterLike) -> None:
        """Let a fork work on the same files. Its own terminal allows every fault."""
        terminal = fork.terminal_session
        if self.get_session() is self.terminal and isinstance(terminal, TerminalSession):
            journal = FolderJournal(fork, terminal)
            journal.folder, journal.task_key = self.folder, self.task_key
            journal.on_write, journal._names = self._on_write_in_fork, self._names
            terminal.take_files_from(self.terminal)
        super().prepare_fork(fork)

    def _on_write_in_fork(self) -> None:
        self.on_write()
        self.on_change()
