"""How a command waits for time to pass, for input or for a response."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from kubelab.node.runtime.signals import SIGNAL_NUMBERS
from kubelab.sim.kernel import SECOND

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script


class WAIT:
    """Returned by a command that has not finished yet."""


class READ:
    """Returned by a command that needs more input."""


class AGAIN:
    """Returned by a command that has sent a request and must be called again with the response."""


# The exit status of a command that SIGPIPE has killed.
BROKEN_PIPE = 141
FOREVER_SECONDS = 100 * 365 * 86400.0
SIGNAL_NAMES = {"0": "0", **{str(number): name[3:] for name, number in SIGNAL_NUMBERS.items()}}


def parse_seconds(text: str) -> float | None:
    """Parse a duration as `sleep` does, or return None if it is invalid."""
    if text in ("inf", "infinity"):
        return FOREVER_SECONDS
    match = re.fullmatch(r"(\d+(?:\.\d+)?|\.\d+)([smhd]?)", text)
    if match is None:
        return None
    return float(match[1]) * {"": 1, "s": 1, "m": 60, "h": 3600, "d": 86400}[match[2]]


def suspend_script(script: Script, seconds: float, *, is_awaited: bool | None = None) -> type[WAIT]:
    """Suspend the script for the given number of seconds, or until its `timeout` expires.

    Unless `is_awaited` says otherwise, `settle` does not wait for a script that is periodic.
    """
    if script.deadline is not None:
        remaining = max(0, script.deadline[0] - script.process.now) / SECOND
        seconds, script.expires = min(seconds, remaining), remaining < seconds
    is_awaited = not script.periodic if is_awaited is None else is_awaited
    script.process.after(seconds, script.key, background=None if is_awaited else True)
    script.wake_ns = script.process.now + round(seconds * SECOND)
    return WAIT


def keep_busy(
    script: Script,
    threads: float = 1,
    seconds: float = FOREVER_SECONDS,
    *,
    is_awaited: bool | None = None,
) -> type[WAIT]:
    """Keep threads busy until a time has passed or the script is killed."""
    suspend_script(script, seconds, is_awaited=is_awaited)
    script.process.busy[script.key] = threads
    script.process.note_effect("load")
    script.process.update_cpu_usage(if_threads_changed=True)
    return WAIT
