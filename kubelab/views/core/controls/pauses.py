"""The simulated time that passes while a person types, where no clock runs by itself.

A journal records each pause with its length, so these numbers do not affect a replay.

Background jobs run during a pause. There is none before a control, `skip` or `settle`, while the
user steps through a story, or while a question waits for its verdict. Python, magics and a pack's
scripts have their own timing.

In a task without a player, a change is followed at once by the pause of the next command, so that
the picture shows its effect. The two commands are as far apart as anywhere else.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager

from kubelab.api.client import verbs
from kubelab.api.clusterlike import TerminalLike
from kubelab.sim.kernel import SECOND

# The kind of an entry in which time passes for the cluster and the terminal's jobs. Its text has
# the seconds.
PAUSE = "pause"
TYPING_SECONDS = 5
# The time that a new background job gets to print its first output.
JOB_START_SECONDS = 0.2
MAX_PAUSE_SECONDS = 60
STEPPING = "(Time is paused while you step. Press End to let the cluster finish.)\n"
UNANSWERED = "(Time is paused for the question. Choose an answer to go on.)\n"
UNDECIDED = "(Time is paused until the verdict. Press Step or End to go on.)\n"


def parse_seconds(text: str | None) -> float:
    """Return the length of a recorded pause. Raises ValueError if it is damaged."""
    is_number = (text or "").replace(".", "", 1).isdecimal()
    if not is_number or float(text or "") > MAX_PAUSE_SECONDS:
        raise ValueError("the recorded actions are damaged")
    return float(text or "")


def format_seconds(ns: int) -> str:
    """Return a length of time in seconds, without losing a nanosecond."""
    return f"{ns // SECOND}.{ns % SECOND:09}".rstrip("0").rstrip(".")


def awaits_command(session: TerminalLike) -> bool:
    """Check whether the next line begins a command, in the terminal's shell or a remote one."""
    return session.prompt not in (None, "> ")


@contextmanager
def pace_line(
    session: TerminalLike, line: str, pause: Callable[[float], None], *, stops_clock: bool
) -> Iterator[None]:
    """Let time pass before the block types a line, and afterward for the jobs that it starts."""
    # `skip 10s` takes exactly ten seconds.
    is_wait = line.strip().partition(" ")[0] in verbs.TIME_USAGE
    if awaits_command(session) and not (is_wait or stops_clock):
        pause(TYPING_SECONDS)
    jobs = session.list_jobs()
    yield
    if any(job not in jobs for job in session.list_jobs()):
        pause(JOB_START_SECONDS)
