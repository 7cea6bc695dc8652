"""Run a long `skip` in slices, so that the page can show its progress and stop it.

The slices handle exactly the events that the command would, so a finished wait is recorded as that
command. Until then the journal has an empty wait, after which time passes as it does for Step.
"""

from __future__ import annotations

from kubelab.api.client.verbs import parse_duration
from kubelab.sim.kernel import SECOND
from kubelab.sim.running import time_skip
from kubelab.views.core.controls.journal import Journal, RestoreView

EMPTY_WAIT = "skip 0s"
MIN_SECONDS = 60
# Most waits end within the first slice, and so need no progress.
FIRST_SLICE_EVENTS, SLICE_EVENTS = 20_000, 5_000


def parse_long_wait(journal: Journal, line: str) -> int:
    """Return the seconds of a line that is nothing but a long wait, and otherwise 0."""
    verb, _, duration = line.strip().partition(" ")
    session, cluster = journal.get_session(), journal.cluster
    if verb != "skip" or cluster.history.is_served:
        return 0
    if session and not (session.acts_like_script and session.cluster is cluster):
        return 0
    try:
        seconds = parse_duration(duration)
    except ValueError:
        return 0
    return seconds if seconds >= MIN_SECONDS else 0


class LongWait:
    """A wait that has begun. It is one action to undo, however far it gets."""

    def __init__(self, journal: Journal, line: str, restore_view: RestoreView = None) -> None:
        self.journal, self.line = journal, line.strip()
        self.seconds, self.start_ns = parse_long_wait(journal, line), journal.cluster.world.now
        journal.begin_wait(EMPTY_WAIT, self.line, restore_view)
        deadline = self.start_ns + self.seconds * SECOND
        self._slices = journal.cluster.history.iter_run_to(deadline, quick=True)
        self._world, self._mark = journal.cluster.world, journal.mark()
        self._entry_count = len(journal.entries)

    def advance(self, events: int) -> bool:
        """Handle about this many events, and return whether the wait goes on."""
        journal, cluster = self.journal, self.journal.cluster
        has_new_entry = len(journal.entries) != self._entry_count
        if has_new_entry or cluster.world is not self._world or journal.mark() != self._mark:
            # A cell or another view has taken over.
            self.stop()
            return False
        size = len(cluster.trace)
        with cluster.history.batch_run():
            for _ in self._slices:
                if len(cluster.trace) >= size + events:
                    cluster.history.note_wait(size)
                    self._mark = journal.mark()
                    journal.last_output = f"Waiting: {self._describe_progress()}"
                    return True
        cluster.history.note_wait(size)
        journal.entries[-1] = journal.entries[-1]._replace(text=self.line, end=journal.mark())
        journal.last_output = ""
        journal.on_change()
        return False

    def stop(self) -> None:
        """Keep the time that has passed, and drop the rest."""
        journal = self.journal
        time_skip.stop_skipping(journal.cluster.history)
        if journal.last_command == self.line:
            journal.last_output = f"Stopped after {self._describe_progress()}"
        journal.on_change()

    def _describe_progress(self) -> str:
        return f"{(self._mark.ns - self.start_ns) // SECOND:,} of {self.seconds:,} s"
