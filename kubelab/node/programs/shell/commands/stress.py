"""Commands that keep the CPU busy: `stress`, `stress-ng`, and commands that never run out of input.

A busy command does no work here. It tells its process how many threads it keeps busy, and then
waits for its timeout, if it has one. `runtime/cpu.py` decides how much CPU those threads get.

Kubernetes has no equivalent.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from kubelab.api.command_line import Syntax
from kubelab.node.programs.shell.language import control

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

MAX_WORKERS = 4096
FILL_BYTES_PER_SECOND = 512 << 20
UNIT_SECONDS = {"": 1, "s": 1, "m": 60, "h": 3600, "d": 86400, "y": 365 * 86400}
# The memory that `--vm-bytes` asks for is derived from the container's command line.
STRESS = Syntax(
    "cpu|c= io|i= vm|m= hdd|d= timeout|t= vm-bytes= vm-hang= cpu-load|l= q|quiet",
    harmless="v|verbose vm-keep vm-stride= vm-method= cpu-method= backoff= temp-path=",
    ignored="metrics metrics-brief times hdd-bytes=",
)


def fill_memory(script: Script) -> type[control.WAIT]:
    """Buffer an endless line, as `tail /dev/zero` does, until the script is killed."""
    script.process.runtime.start_leak(script.process, FILL_BYTES_PER_SECOND, script.key)
    return control.keep_busy(script)


def stress(script: Script, args: list[str]) -> int | type[control.WAIT]:
    """Run `stress [--cpu N] [--vm N] [--timeout TIME]`, or `stress-ng` with the same options."""
    options = STRESS.parse(args)
    STRESS.report_ignored(options, "stress", script.error)
    values = dict(options.sequence)
    workers = dict.fromkeys(("cpu", "io", "vm", "hdd"), 0)
    for kind in workers:
        if kind in values:
            count = values[kind]
            if not re.fullmatch(r"[0-9]{1,4}", count) or int(count) > MAX_WORKERS:
                script.error(
                    f"stress: FAIL: --{kind} must be from 0 to {MAX_WORKERS}, got '{count}'"
                )
                return 1
            # To stress-ng, zero means one worker for each core.
            workers[kind] = int(count) or round(script.process.config.cpu.node_cores)
    if not any(workers.values()):
        script.error("Usage: stress [--cpu N] [--io N] [--vm N] [--hdd N] [--timeout N]")
        return 1
    seconds = control.FOREVER_SECONDS
    if (timeout := values.get("timeout")) is not None:
        match = re.fullmatch(r"([0-9]{1,9})([smhdy]?)", timeout)
        if match is None:
            script.error(f"stress: FAIL: the timeout must be a time such as 60s, got '{timeout}'")
            return 1
        seconds = min(seconds, int(match[1]) * UNIT_SECONDS[match[2]] or seconds)
    hogs = ", ".join(f"{count} {kind}" for kind, count in workers.items())
    if "q" not in options:
        script.write(f"stress: info: [1] dispatching hogs: {hogs}\n")
    # A memory worker rewrites its memory in a loop, unless it is told to sleep.
    spinning = workers["cpu"] + (0 if "vm-hang" in values else workers["vm"])
    load = values.get("cpu-load", "100")
    percent = min(100, int(load)) if re.fullmatch(r"[0-9]{1,3}", load) else 100
    return control.keep_busy(script, spinning * percent / 100, seconds)


COMMANDS = {"stress": stress, "stress-ng": stress}
