"""Shell commands for timing and control flow, such as sleep, exit and trap.

A command is a function that takes the script and its arguments and returns an exit code. A command
that takes time returns WAIT instead, and a timer or a network response completes it later.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any

from kubelab.runtime.shell.lexer import ShellSyntaxError
from kubelab.runtime.shell.options import NotSimulated, Syntax
from kubelab.runtime.shell.parser import compile_script
from kubelab.sim.kernel import SECOND

if TYPE_CHECKING:
    from kubelab.runtime.shell.shell import Script


class WAIT:
    """Returned by a command that has not finished yet."""


class READ:
    """Returned by a command that needs more input."""


class AGAIN:
    """Returned by a command that has sent a request and must be called again with the response."""


FOREVER_SECONDS = 100 * 365 * 86400.0
SIGNAL_NAMES = {
    "0": "0", "1": "HUP", "2": "INT", "3": "QUIT", "6": "ABRT", "9": "KILL", "10": "USR1",
    "11": "SEGV", "12": "USR2", "13": "PIPE", "14": "ALRM", "15": "TERM",
}  # fmt: skip


def parse_seconds(text: str) -> float | None:
    """Parse a duration as `sleep` does, or return None if it is invalid."""
    if text in ("inf", "infinity"):
        return FOREVER_SECONDS
    match = re.fullmatch(r"(\d+(?:\.\d+)?|\.\d+)([smhd]?)", text)
    if match is None:
        return None
    return float(match[1]) * {"": 1, "s": 1, "m": 60, "h": 3600, "d": 86400}[match[2]]


def sleep(script: Script, args: list[str]) -> Any:
    """Run `sleep N`."""
    total = 0.0
    for word in args:
        seconds = parse_seconds(word)
        if seconds is None:
            script.error(f"sleep: invalid number '{word}'")
            return 1
        total += seconds
    if not args:
        script.error("BusyBox v1.38.0 multi-call binary.\n\nUsage: sleep [N]...")
        return 1
    return suspend_script(script, total)


def suspend_script(script: Script, seconds: float) -> type[WAIT]:
    """Suspend the script for the given number of seconds, or until its `timeout` expires."""
    if script.deadline is not None:
        remaining = max(0, script.deadline[0] - script.process.now) / SECOND
        seconds, script.expires = min(seconds, remaining), remaining < seconds
    script.process.after(seconds, script.key, background=True if script.periodic else None)
    return WAIT


def exit_(script: Script, args: list[str]) -> int:
    """Run `exit [N]`."""
    code = script.status
    if args:
        if not args[0].lstrip("-").isdigit():
            script.error(f"sh: exit: Illegal number: {args[0]}")
            code = 2
        else:
            code = int(args[0]) & 255
    script.leave(code)
    return code


def true(script: Script, args: list[str]) -> int:
    """Run `true` or `:`."""
    return 0


def false(script: Script, args: list[str]) -> int:
    """Run `false`."""
    return 1


def trap(script: Script, args: list[str]) -> int:
    """Run `trap 'COMMANDS' SIGNAL…`."""
    args = Syntax(stops_after=1).parse(args).operands
    if not args and script.traps:
        raise NotSimulated("listing the traps")
    if len(args) < 2:
        args = ["-", *args]
    try:
        code = compile_script(args[0], "trap:")
    except ShellSyntaxError as problem:
        script.error(f"sh: {problem}")
        return 2
    for name in args[1:]:
        signal = {**SIGNAL_NAMES, "0": "EXIT"}.get(name, name.upper().removeprefix("SIG"))
        if signal in ("DEBUG", "RETURN"):
            raise NotSimulated(f"the {signal} trap")
        if args[0] == "-":
            script.traps.pop(signal, None)
        else:
            script.traps[signal] = code
    return 0


COMMANDS: dict[str, Any] = {
    "sleep": sleep,
    "exit": exit_,
    "true": true,
    ":": true,
    "false": false,
    "trap": trap,
}
