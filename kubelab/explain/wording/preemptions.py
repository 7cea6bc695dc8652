"""Sum up the preemptions of a story, from the decisions that the scheduler recorded."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from kubelab.explain.past import split_name
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import Milestone
from kubelab.sim.interface.plurals import format_count, join_names

MAX_NAMED_APPS = 2


class Preemption(NamedTuple):
    """The deletions of the victims, and the names of the apps that got their room."""

    victims: tuple[Milestone, ...]
    preemptors: tuple[str, ...]

    @property
    def apps(self) -> set[str]:
        return {*self.preemptors, *(one.workload or one.name for one in self.victims)}

    def describe(self) -> str:
        counts = Counter(one.workload or one.name for one in self.victims)
        single = {one.name for one in self.victims}
        names = [
            app if app in single else f"{format_count(count, 'pod')} of {app}"
            for app, count in counts.items()
        ]
        victims = join_names(names)
        if len(names) > MAX_NAMED_APPS:
            victims = format_count(len(self.victims), "pod")
        preemptors = join_names(self.preemptors, MAX_NAMED_APPS)
        return f"The scheduler has preempted {victims} to make room for {preemptors}"


def find_preemption(milestones: Sequence[Milestone]) -> Preemption | None:
    """Return the preemptions among some milestones, if there are any."""
    victims = tuple(one for one in milestones if one.kind is MilestoneKind.PREEMPTED)
    pods = [one.decision.subject for one in victims if one.decision]
    if not pods:
        return None
    workloads = {one.subject: one.workload for one in milestones}
    names = (workloads.get(pod) or split_name(pod.key)[1] for pod in pods)
    return Preemption(victims, tuple(dict.fromkeys(names)))
