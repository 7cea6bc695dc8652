"""Recognize a story that goes in circles without ever coming to rest."""

from __future__ import annotations

from collections import Counter

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.milestone_kinds import NETWORK, MilestoneKind
from kubelab.explain.milestones import NEW, Milestone
from kubelab.explain.problems import Problems
from kubelab.explain.sentences import to_lower
from kubelab.explain.titles import write_title

# The same thing happens to the same object this often, with nothing new in between.
MAX_ROUNDS = 6


def _is_round(milestone: Milestone) -> bool:
    """Check for a change that counts as a round. Retries do not, because they slow down."""
    return milestone.row.topic != NETWORK and not milestone.row.is_minor


class CycleDetector:
    """Counts the repeats in a story. `began` is the latest event that brought something new."""

    def __init__(self) -> None:
        self.began = 0
        self._known: set[object] = set()
        self._rounds: Counter[object] = Counter()
        self._repeated: Milestone | None = None
        self._failed_pods = 0
        # The workloads are checked again when this many pods have failed.
        self._next_check = MAX_ROUNDS

    def add(self, milestone: Milestone) -> None:
        self._failed_pods += (milestone.age, milestone.kind) == (NEW, MilestoneKind.POD_FAILED)
        rule = milestone.hold and (milestone.hold.reason, milestone.hold.on)
        key = milestone.subject, milestone.case, milestone.note, rule
        if key not in self._known or milestone.is_user:
            self._known.add(key)
            self._rounds.clear()
            self.began, self._repeated = milestone.event, None
        elif _is_round(milestone):
            self._rounds[key] += 1
            if self._rounds[key] >= MAX_ROUNDS:
                self._repeated = self._repeated or milestone

    def is_cycling(self, cluster: ClusterLike) -> bool:
        """Check for a repeating change, or for pods that fail as fast as they are replaced."""
        if self._repeated or self._failed_pods < self._next_check:
            return self._repeated is not None
        for problem in Problems(cluster).list_all():
            if problem.reason in ("degraded", "rollout") and problem.root.reason == "failed":
                return True
        self._next_check = 2 * self._failed_pods
        return False

    def describe(self) -> str:
        """Tell the change that repeats, unless it is the replacement of failed pods."""
        return to_lower(write_title([self._repeated])) if self._repeated else ""
