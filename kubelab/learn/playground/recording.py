"""Record what the workbench does to the playground's cluster as actions of a link, and repeat them.

A control is recorded as the commands that it ran, so a link does not depend on how a view looks.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any

from kubelab.api.errors import ApiError
from kubelab.cluster import Cluster
from kubelab.learn.playground.old_links import LinkRefusedError
from kubelab.learn.tasks.actions import step_to
from kubelab.sim.kernel import EPOCH_NS
from kubelab.sim.running import time_skip
from kubelab.tools.terminal.computer import HOME
from kubelab.tools.terminal.session import TerminalSession
from kubelab.views.core.controls import manifest_files
from kubelab.views.core.controls.control import Refused
from kubelab.views.core.controls.journal import Journal, RestoreView
from kubelab.views.core.view import View
from kubelab.views.request_parts.lookups import start_lookup
from kubelab.views.traffic_view.view import start_request

if TYPE_CHECKING:
    from kubelab.cluster.saving.clusters import SaveReport

# What the Ask and Send buttons start, by the name of their view.
PROBES = {"dns": start_lookup, "traffic": start_request}


class RecordingJournal(Journal):
    """The journal of a cluster in the playground.

    Controls get a shell of their own. In the visitor's terminal, they would interrupt a running
    command, and Undo would discard edited files.
    """

    session: TerminalSession

    def __init__(self, cluster: Cluster, get_terminal: Callable[[], TerminalSession]) -> None:
        super().__init__(cluster)
        self.session, self._get_terminal = TerminalSession(cluster), get_terminal
        self.has_command_line, self.downloads = False, True
        # The path of the last manifest that a control has saved.
        self.added_file = ""
        self.start_recording()

    def get_moment(self) -> tuple[int, int]:
        """Return the number of events so far, and the time."""
        return len(self.cluster.trace), self.cluster.world.now - EPOCH_NS

    def start_recording(self, *actions: list[object]) -> None:
        """Record from this moment, which the given actions have led to."""
        self._actions = list(actions)
        self._moment, self._inputs = self.get_moment(), len(self.cluster.history.inputs)

    def finish_recording(self, view: View) -> list[list[object]]:
        """Return the actions that repeat what a view has done since `start_recording`."""
        actions = self._actions
        if self.get_moment() < self._moment or len(self.cluster.history.inputs) < self._inputs:
            return [*actions, ["rewind", len(self.cluster.trace)]]
        for entry in self.cluster.history.inputs[self._inputs :]:
            actions.append(["step", entry.position, entry.now - EPOCH_NS])
            if entry.target == time_skip.NAME:
                # Step skips heartbeats while it crosses a long wait.
                actions.append(["skip", entry.verb, *map(str, entry.args)])
            elif view.kind.name in PROBES:
                actions.append(["probe", view.kind.name, get_plain_options(view)])
        if self.get_moment() != self._moment:
            actions.append(["step", *self.get_moment()])
        return actions

    def run(
        self,
        commands: Sequence[str],
        *,
        keeps_failure: bool = False,
        restore_view: RestoreView = None,
    ) -> str:
        terminal = self._get_terminal()
        commands = manifest_files.expand(commands, terminal)
        error = super().run(commands, keeps_failure=keeps_failure, restore_view=restore_view)
        for path in filter(None, map(manifest_files.find_saved_path, commands)):
            self.added_file = path
            # The action has succeeded, even if the visitor's terminal has no room for its file.
            with suppress(OSError):
                terminal.write_file(path, self.session.read_file(path))
        self.start_recording(*self._actions, ["control", list(commands), keeps_failure])
        return error

    def undo(self, *, force: bool = False, restore_view: RestoreView = None) -> None:
        with self._get_terminal().expect_rewind():
            super().undo(force=force, restore_view=restore_view)
        self.start_recording(*self._actions, ["undo"])

    def redo(self, *, force: bool = False, restore_view: RestoreView = None) -> None:
        with self._get_terminal().expect_rewind():
            super().redo(force=force, restore_view=restore_view)
        self.start_recording(*self._actions, ["redo"])

    def repeat(self, kind: str, *arguments: Any) -> None:
        """Repeat a recorded action. Raises LinkRefusedError if it is unknown."""
        # Another release may refuse a command, and the link then reports that it differs.
        with suppress(Refused):
            match kind, *arguments:
                case "control", list(commands), bool(keeps_failure):
                    if not all(isinstance(command, str) for command in commands):
                        raise LinkRefusedError("it is damaged")
                    self.run(commands, keeps_failure=keeps_failure)
                case ("undo",):
                    self.undo(force=True)
                case ("redo",):
                    self.redo(force=True)
                case "probe", name, dict(options):
                    with suppress(ApiError, ValueError):
                        PROBES[name](self.cluster, options)
                case "step", events, time:
                    step_to(self.cluster, int(events), int(time))
                case "skip", "lapse" | "skip_heartbeats" as verb, *times:
                    self.cluster.history.inject(time_skip.NAME, verb, *map(int, times))
                case "rewind", event:
                    self.cluster.rewind(int(event))
                    self.forget_rewound()
                case _:
                    raise LinkRefusedError(f"this version does not support the action {kind!r}")

    def save_cluster(self, path: Path) -> SaveReport:
        """Save the cluster with the visitor's files."""
        terminal = self._get_terminal()
        twin: Cluster = self.cluster.fork()
        # The kubeconfig can name other clusters, which the file does not hold.
        names = [name for name in terminal.list_files() if name != ".kube/config"]
        twin.terminal_session.copy_files({n: terminal.read_file(f"{HOME}/{n}") for n in names})
        return twin.save(path)


def get_plain_options(view: View) -> dict[str, str | int | None]:
    """Return the options of a view that a link can hold."""
    options = view.options.items()
    return {name: value for name, value in options if isinstance(value, str | int | None)}
