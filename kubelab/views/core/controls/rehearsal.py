"""Press Apply and End in a fork, to learn what some commands would lead to.

The previews of a Corefile, of a container's command and of a remedy all use this module, so none
of them decides for itself how long to wait. The scheduler's sliders have a quicker preview.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.captions import Caption
from kubelab.explain.story import get_story
from kubelab.sim.kernel import SECOND
from kubelab.sim.running import time_skip
from kubelab.sim.running.budget import BudgetSpent
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.drawing.workload_colors import inherit_colors
from kubelab.views.core.stepping import budgets, search

# The rollout of an app with more pods than this takes over a second to rehearse.
MAX_REHEARSED_PODS = 20


class Rehearsal(NamedTuple):
    """A fork at the end of the story that some commands began after the event `start`.

    `seconds` is how long the fork has run since the commands returned.
    """

    fork: ClusterLike
    start: int
    seconds: float

    def describe_ending(self) -> Caption:
        """Return how the story has ended, or say that the fork has paused before that."""
        if not search.has_ended(self.fork):
            return Caption("The story is not over yet", "It is too long to preview to its end.")
        ending = get_story(self.fork, len(self.fork.trace)).list_chapters(self.fork)[-1]
        return Caption(ending.title, ending.why, ending.is_failure)


def rehearse(cluster: ClusterLike, commands: Sequence[str], max_events: int = 0) -> Rehearsal:
    """Run commands on a fork as a control does, and then End. Raises Refused if one fails.

    `max_events` makes End pause earlier than it usually would.
    """
    fork = cluster.fork()
    inherit_colors(fork, cluster)
    start = len(fork.trace)
    get_journal(fork).run(commands)
    applied_ns = fork.world.now
    run_to_end(fork, max_events)
    return Rehearsal(fork, start, (fork.world.now - applied_ns) / SECOND)


def run_to_end(fork: ClusterLike, max_events: int = 0) -> None:
    """Advance a fork as far as one click on End would."""
    try:
        with search.batch(fork), fork.history.enforce(budgets.create_budget(fork, max_events)):
            search.complete(search.run_story(fork, lambda: search.has_ended(fork)))
    except BudgetSpent:
        time_skip.stop_skipping(fork.history)
