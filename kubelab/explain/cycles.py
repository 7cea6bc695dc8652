"""Recognize a story that goes in circles without ever coming to rest."""

from __future__ import annotations

from collections import Counter

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.milestones import HOLD, Milestone
from kubelab.explain.problems import Problems
from kubelab.explain.sentences import to_lower
from kubelab.explain.titles import write_title
from kubelab.explain.transitions import NETWORK, USER

# The same thing happens to the same object this often, with nothing new in between.
MAX_ROUNDS = 6
# A wave this large may come from a workload whose pods fail as fast as it replaces them.
BUSY_WAVE = 30


class CycleDetector:
    """Counts the repeats in a story. `began` is the latest event that brought something new."""

    def __init__(self) -> None:
        self.began = 0
        self._known: set[object] = set()
        self._rounds: Counter[object] = Counter()
        self._repeated: Milestone | None = None
        self._sizes: Counter[int] = Counter()
        # The wave in which the workloads were last checked, and whether one kept failing.
        self._churn = 0, False

    def add(self, milestone: Milestone, wave: int) -> None:
        self._sizes[wave] += 1
        key = milestone.subject, milestone.transition.label, milestone.transition.note
        if key not in self._known or milestone.transition.topic == USER:
            self._known.add(key)
            self._rounds.clear()
            self.began, self._repeated = milestone.event, None
        elif milestone.transition.topic != NETWORK and not milestone.transition.topic.startswith(
            HOLD
        ):
            self._rounds[key] += 1
            if self._rounds[key] >= MAX_ROUNDS:
                self._repeated = self._repeated or milestone

    def is_cycling(self, cluster: ClusterLike) -> bool:
        wave = len(self._sizes)
        if self._repeated or self._sizes[wave - 1] < BUSY_WAVE:
            return self._repeated is not None
        if self._churn[0] != wave:
            problems = Problems(cluster).list_all()
            short = (one for one in problems if one.reason in ("degraded", "rollout"))
            self._churn = wave, any(one.root.reason == "failed" for one in short)
        return self._churn[1]

    def describe(self) -> str:
        """Tell the change that repeats, unless it is the replacement of failed pods."""
        return to_lower(write_title([self._repeated])) if self._repeated else ""
