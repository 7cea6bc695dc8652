"""Repeat the work that a student did in views, in its place between the cells of their notebook."""

from __future__ import annotations

import json
from collections import deque
from collections.abc import Sequence
from dataclasses import replace
from itertools import zip_longest
from typing import cast

from kubelab.api.clusterlike import ClusterLike
from kubelab.learn.exercises import lab
from kubelab.learn.grading.assignment import GradedItem
from kubelab.learn.grading.tasks import AssignedTasks
from kubelab.learn.predictions import experiments
from kubelab.learn.tasks import actions, practice_widget
from kubelab.learn.tasks.attempts import Attempt, limit_commands
from kubelab.learn.tasks.journal import TaskJournal
from kubelab.views.core.controls.journal import get_journal

# The number of solved attempts at one item that are tried.
MAX_ATTEMPTS = 3
# More changes than any notebook makes.
NEVER = 10**9


def list_runs(
    recorded: Sequence[Attempt], items: Sequence[GradedItem]
) -> list[tuple[Attempt, ...]]:
    """Choose the attempts for each run of a notebook. A run has at most one for each item."""
    by_id, tasks = {item.id: item for item in items}, AssignedTasks(items)
    solved: dict[str, list[Attempt]] = {}
    for attempt in dict.fromkeys(recorded):
        item = by_id.get(attempt.item) or tasks.find_item(attempt.item)
        if item is None or not attempt.is_unaided_pass:
            continue
        # A task that no cell has changed is replayed without its notebook.
        if attempt.commands and (attempt.is_partial or item.kind != "task"):
            current = attempt.upgrade() if item.kind == "task" else attempt
            solved.setdefault(item.id, []).append(replace(current, item=item.id))
    # Work can also depend on a cell that does not change the cluster, but writes a file.
    tries = [[*own[:MAX_ATTEMPTS], _postpone(own[0])] for own in solved.values()]
    return [tuple(filter(None, run)) for run in zip_longest(*tries)]


def _postpone(attempt: Attempt) -> Attempt:
    """Return an attempt whose work comes after the last cell."""
    wait = json.dumps(["cells", NEVER])
    return replace(attempt, commands=limit_commands((wait, *attempt.commands)))


class ViewWork:
    """The recorded work on one item, and how far it has been repeated."""

    def __init__(self, item: GradedItem, attempt: Attempt) -> None:
        self.item, self.attempt = item, attempt
        self.cluster: ClusterLike | None = None
        self.pending: deque[str] = deque()

    def follow(self, candidate: object = None) -> None:
        """Begin again if the item has a new cluster. An exercise may only have a `candidate`."""
        cluster = self._find_cluster(candidate)
        if not hasattr(cluster, "journal") or cluster is self.cluster:
            return
        self.cluster, self.pending = cast(ClusterLike, cluster), deque(self.attempt.commands)
        if isinstance(journal := self.cluster.journal, TaskJournal):
            # The record has the student's files.
            journal.folder = None

    def _find_cluster(self, candidate: object) -> object:
        item, attempt = self.item, self.attempt
        if item.kind == "incident":
            incident = lab.find_incident(int(item.location))
            return incident.cluster if incident and incident.seed == attempt.seed else None
        if item.kind == "task":
            task = practice_widget.find_session(item.id)
            if task is None or task.sitting.seed != attempt.seed:
                return None
            cluster = task.sitting.stage.cluster
            is_challenge = cluster.journal.in_workbench
            return cluster if is_challenge == attempt.in_workbench else None
        own = experiments.find_experiment(item.id) if experiments.has_begun(item.id) else None
        if own and (candidate is None or experiments.is_provided(candidate)):
            return own.cluster
        return candidate

    def advance(self, *, to_end: bool = False) -> None:
        """Repeat the actions until one needs a later cell. Raises ValueError if it cannot."""
        if self.cluster is None:
            return
        journal = get_journal(self.cluster)
        while self.pending:
            count = self._get_cell_count(self.pending[0])
            if count and not to_end and count > len(actions.list_cell_changes(journal)):
                return
            actions.repeat_actions(journal, [self.pending.popleft()])

    def _get_cell_count(self, command: str) -> int:
        """Return the number of changes that a `cells` action waits for, or 0 for other commands."""
        match json.loads(command):
            case ["cells", int(count)]:
                return count
        return 0
