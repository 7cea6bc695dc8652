"""Run the commands of an `%%experiment` cell in the terminal of its view's command line."""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import NamedTuple

from kubelab.learn.packs.items import ScriptCommand
from kubelab.learn.packs.loading.parser import substitute_variables
from kubelab.learn.packs.playing.runner import MAX_EVENTS, ROLE, Runner
from kubelab.learn.packs.results.verdicts import truncate_value
from kubelab.learn.whatif.cell_text import CellCommand
from kubelab.learn.workspace.errors import CellError
from kubelab.sim.running.history import EventLimitReached
from kubelab.tools.terminal.command_text import tokenize
from kubelab.tools.terminal.notebook_folder import is_hidden
from kubelab.tools.terminal.session import INTERRUPTED
from kubelab.views.core.controls.journal import FILES, get_journal
from kubelab.views.core.desk import get_desk

# The commands of the packs' language that the terminal lacks.
PACK_COMMANDS = ("helm", "answer", "cause")
MAX_ALERT_LENGTH = 170


class CellResult(NamedTuple):
    """A cell's output, the errors in it, and a sentence about its first problem."""

    output: str
    errors: str
    problem: str


def _run_with_files(runner: Runner, text: str) -> tuple[str, int]:
    """Run a command with the notebook's files, in which the question's `vary` values are filled."""
    session, journal = runner.cluster.terminal_session, get_journal(runner.cluster)
    copies, loans = session.read_cell_files(text)
    names = runner.item.names
    if filled := {name: one and substitute_variables(one, names) for name, one in copies.items()}:
        journal.perform(FILES, json.dumps(filled))
    if any(is_hidden(Path.cwd(), name) for name in loans):
        get_desk(runner.cluster).has_read_hidden_file = True
    loans = {name: substitute_variables(one, names) for name, one in loans.items()}
    with session.lend_files(loans):
        return journal.perform("run", text)


def find_roles(runner: Runner, commands: Sequence[CellCommand]) -> dict[str, str]:
    """Return the etcd member for each variable such as `$leader`. Raises CellError."""
    text = "\n".join(command.text for command in commands)
    members = runner.find_roles() if re.search(r"(?<!\\)\$\{?(leader|follower)", text) else {}
    for command in commands:
        parts = (part for token in tokenize(command.text) for part in token.word)
        for name in (part.text for part in parts if part.kind == "variable"):
            is_missing = ROLE.fullmatch(f"${name}") and name not in members
            if is_missing and not re.search(rf"\b{name}(=| in )", text):
                raise CellError(command.line, f"etcd has no {name}")
    return members


def format_commands(runner: Runner, commands: Sequence[CellCommand]) -> str:
    """Return a cell's commands without its waits, and with the etcd members filled in."""
    roles = find_roles(runner, commands)
    text = "\n".join(one.shown for one in commands if not one.is_wait)
    return ROLE.sub(lambda role: roles.get(role[1], role[0]), text)


def run_commands(runner: Runner, commands: Sequence[CellCommand]) -> CellResult:
    """Run and record a cell's commands. As in a script, it continues after one that fails."""
    cluster, session = runner.cluster, runner.cluster.terminal_session
    journal, results = get_journal(cluster), []
    if roles := find_roles(runner, commands):
        journal.perform("run", " ".join(f"{role}={name}" for role, name in roles.items()))
    own = Runner(cluster, replace(runner.item, folder=Path.cwd()))
    runner.limit_events()
    with session.run_as_cell({word: partial(_run_step, own, word) for word in PACK_COMMANDS}):
        for command in commands:
            try:
                results.append(_run_command(runner, command))
            except EventLimitReached:
                error = f"the cell was stopped because it took more than {MAX_EVENTS:,} events"
                output = f"{session.poll().output}{error}\n"
                results.append(CellResult(output, error, _describe_problem(command, error)))
                cluster.history.end = float("inf")
                break
            if session.has_exited:
                break
    return CellResult(
        "".join(one.output for one in results),
        "\n".join(one.errors for one in results if one.errors),
        next((one.problem for one in results if one.problem), ""),
    )


def _run_command(runner: Runner, command: CellCommand) -> CellResult:
    session = runner.cluster.terminal_session
    output, status = _run_with_files(runner, command.text)
    reason = " ".join(session.last_hints)
    if not reason and not command.fails:
        reason = session.last_error
        # A command such as `kubectl get -w` ends with a Ctrl-C, which its output explains.
        if not reason and status not in (0, INTERRUPTED):
            reason = f"the command exited with status {status}"
            # These commands print their errors as ordinary output.
            if command.words[0] in PACK_COMMANDS:
                reason = output or reason
    return CellResult(output, session.last_error, reason and _describe_problem(command, reason))


def _describe_problem(command: CellCommand, reason: str) -> str:
    reason = " ".join(reason.removeprefix("kubelab: ").split())
    return f"✗ {CellError(command.line, truncate_value(reason, MAX_ALERT_LENGTH))}"


def _run_step(runner: Runner, word: str, args: list[str], stdin: str) -> tuple[str, int]:
    done = runner.step(ScriptCommand(0, word, shlex.join(args), stdin))
    return done.out + done.err, done.status
