"""Describe what a terminal holds, so that Undo can tell whether a command has changed it."""

from __future__ import annotations

from kubelab.explain.records.actions import get_action_log
from kubelab.node.programs.shell.language.script import SCOPE_TABLES
from kubelab.node.runtime.filesystem import modes
from kubelab.sim import fork
from kubelab.tools.terminal.computer import HOME, Computer
from kubelab.tools.terminal.kubeconfig import DEFAULT_PATH
from kubelab.tools.terminal.task_files import is_task_path

# The variables that every command, or the front end, sets.
AUTOMATIC_VARIABLES = ("_", "PIPESTATUS", "COLUMNS")


def describe_state(computer: Computer) -> tuple[object, ...]:
    """Return a value to compare. Commands that only read, such as `ls`, do not change it."""
    shell, process = computer.shell, computer.process
    files = {
        path: (text, modes.get_mode(text), modes.get_owner(text), modes.get_size(text))
        for path, text in process.files.own.items()
        # Reading a file of the notebook's folder copies it, but changes nothing for the user.
        if computer.copied_files.get(path) != text
        if not (computer.keeps_task_files and is_task_path(path))
    }
    # The terminal writes its kubeconfig by itself, before the first command.
    files.pop(f"{HOME}/.kube/", None)
    if process.files.own.get(DEFAULT_PATH) == computer.synced_kubeconfig[0]:
        del files[DEFAULT_PATH]
    tables = [
        {name: fork.copy(value) for name, value in table.items() if name not in AUTOMATIC_VARIABLES}
        for table in (getattr(shell, name) for name in SCOPE_TABLES)
    ]
    return (
        (files, dict(process.files.links)),
        (tables, shell.directory, shell.umask),
        (shell.paused, list(process.jobs), dict(process.timers)),
        (computer.kubeconfig, computer.stand_in_runs),
        (computer.chance.state, process.files.draws),
        [len(get_action_log(cluster).changes) for cluster in computer.list_other_clusters()],
    )
