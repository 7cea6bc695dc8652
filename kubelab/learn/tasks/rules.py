"""What a learner may type in a task, wherever the task is shown."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import partial

from kubelab.learn.packs.items import Item
from kubelab.learn.packs.loading import scripts
from kubelab.learn.packs.session import ACTS
from kubelab.tools.terminal.commands import STAND_INS
from kubelab.tools.terminal.session import TerminalSession

# The commands behind the controls that look up names and send traffic.
TRAFFIC_VERBS = ("resolve", "send_requests", "load", "set_rate", "stop_load")
ANSWER_COMMANDS = ("answer", "cause")
# The commands that act on the session and not on its cluster.
SESSION_COMMANDS = ("task", "check", "hint", "next", "back", "again", "solution", "score", "story")
# Those that run within a line. The others can replace the cluster, or wait for the line's effects.
IMMEDIATE_COMMANDS = ("check", "hint", "solution")

# Runs one of a task's own commands, given its name, its arguments and stdin.
RunCommand = Callable[[str, list[str], str], tuple[str, int]]


def list_allowed(item: Item) -> tuple[str, ...]:
    """Return the commands of pack scripts, besides kubectl and helm, that a learner may use."""
    return (*ACTS, *TRAFFIC_VERBS, *item.allowed)


def list_forbidden_verbs(allowed: tuple[str, ...]) -> list[str]:
    """Return the faults and other commands for authors that are not among the allowed ones."""
    return [verb for verb in scripts.VERBS if verb not in allowed]


def apply_rules(
    terminal: TerminalSession, item: Item, run: RunCommand, *, has_stand_ins: bool = False
) -> None:
    """Give a terminal the commands of a task. Only a browser's sandbox may have the stand-ins."""
    words = (*SESSION_COMMANDS, *ANSWER_COMMANDS)
    set_commands(terminal, list_allowed(item), words, run, has_stand_ins=has_stand_ins)


def set_commands(
    terminal: TerminalSession,
    allowed: tuple[str, ...],
    words: Iterable[str],
    run: RunCommand,
    *,
    has_stand_ins: bool = False,
) -> None:
    """Replace a terminal's permissions, and make `words` its extra commands."""
    terminal.reset_commands()
    terminal.commands.update({word: partial(run, word) for word in words})
    terminal.disable_commands(list_forbidden_verbs(allowed), "is not allowed in this task")
    tools = [tool for tool in ("etcdctl", "etcdutl") if tool not in allowed]
    terminal.disable_commands(tools, "runs on a node, after `ssh NODE`")
    # A cell can serve the notebook's cluster to Helm, but not a task's.
    terminal.disable_commands(
        ["helm"], "needs a real shell. Start the task with `kubelab practice`."
    )
    if not has_stand_ins:
        # A built image can run Python, which replaying a hand-in must never do.
        terminal.disable_commands(STAND_INS, "is not available in a task")
