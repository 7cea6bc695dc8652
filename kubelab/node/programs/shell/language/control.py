"""How a command waits for time to pass, for input or for a response."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from kubelab.sim.kernel import SECOND

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script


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


def suspend_script(script: Script, seconds: float) -> type[WAIT]:
    """Suspend the script for the given number of seconds, or until its `timeout` expires."""
    if script.deadline is not None:
        remaining = max(0, script.deadline[0] - script.process.now) / SECOND
        seconds, script.expires = min(seconds, remaining), remaining < seconds
    script.process.after(seconds, script.key, background=True if script.periodic else None)
    return WAIT


def keep_busy(script: Script, threads: float = 1, seconds: float = FOREVER_SECONDS) -> type[WAIT]:
    """Keep threads busy until a time has passed or the script is killed."""
    suspend_script(script, seconds)
    script.process.busy[script.key] = threads
    script.process.note_effect("load")
    script.process.update_cpu_usage(if_threads_changed=True)
    return WAIT
