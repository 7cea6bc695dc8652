"""The commands that each display of a task had until kubelab 0.4.0."""

from __future__ import annotations

import shlex
from dataclasses import replace

from kubelab.learn.packs.loading import scripts
from kubelab.learn.packs.loading.source import PackError
from kubelab.learn.packs.playing.runner import Runner
from kubelab.learn.packs.session import ACTS, COMMANDS
from kubelab.learn.tasks.rules import RunCommand, list_allowed, set_commands
from kubelab.tools.terminal.session import TerminalSession

WORDS = tuple(word for word in COMMANDS if word != "ssh")


def apply_challenge_rules(terminal: TerminalSession, runner: Runner) -> None:
    """Leave `answer` as the task's only own command."""

    def set_answer(word: str, args: list[str], stdin: str) -> tuple[str, int]:
        runner.answer = " ".join(args)
        return "", 0

    set_commands(terminal, list_allowed(runner.item), ["answer"], set_answer)


def apply_practice_rules(terminal: TerminalSession, runner: Runner, run: RunCommand) -> None:
    """Refuse traffic, and run the repairs and waits as a pack's script does."""

    def run_word(word: str, args: list[str], stdin: str) -> tuple[str, int]:
        if word not in ACTS:
            return run(word, args, stdin)
        try:
            (step,) = scripts.parse(shlex.join([word, *args])).steps
        except PackError as error:
            return f"error: {error.text}", 1
        result = runner.step(replace(step, stdin=stdin))
        return result.out + result.err, result.status

    set_commands(terminal, (*ACTS, *runner.item.allowed), WORDS, run_word)


def apply_playground_rules(
    terminal: TerminalSession, controls: TerminalSession, run: RunCommand
) -> None:
    """Ignore the task's `allow`, and let only the controls look up names and send requests."""
    set_commands(terminal, ACTS, WORDS, run, has_stand_ins=True)
    set_commands(controls, (*ACTS, "resolve", "send_requests"), (), run, has_stand_ins=True)
