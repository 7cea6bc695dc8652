"""Run every detector on one moment of a cluster, and compare the findings of two clusters.

for concern in run_checkup(Problems(cluster)):
    concern.text  # 1 pod of web is in ImagePullBackOff, because ngnix cannot be pulled
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Sequence
from enum import Flag, auto

from kubelab.explain.checkup import (
    calls,
    data,
    databases,
    evictions,
    loads,
    permissions,
    refusals,
    rules,
    services,
    slowness,
    troubles,
)
from kubelab.explain.checkup.record import Concern, Key
from kubelab.explain.health.links.walk import can_tell
from kubelab.explain.health.problems import Problems


class Needs(Flag):
    """What has to be true of a cluster before a detector may run."""

    NOTHING = 0
    # It has an API server, and belongs to no task, incident or exam.
    OPEN = auto()
    # The moment is the present. Kernels and programs do not remember their earlier states.
    PRESENT = auto()
    # It is no copy of a real cluster, which lacks some objects and runs no programs.
    SIMULATED = auto()


type Detector = Callable[[Problems], Iterable[Concern]]

# To add a detector, write a generator that yields `build_concern(...)`, and list it here.
DETECTORS: tuple[tuple[Detector, Needs], ...] = (
    (troubles.iter_faults, Needs.NOTHING),
    (troubles.iter_bad_settings, Needs.NOTHING),
    (calls.iter_troubles, Needs.NOTHING),
    (troubles.iter_dead_routes, Needs.OPEN | Needs.SIMULATED),
    (services.iter_service_doubts, Needs.OPEN | Needs.PRESENT),
    (loads.iter_failing_loads, Needs.OPEN),
    (refusals.iter_failed_requests, Needs.OPEN | Needs.PRESENT | Needs.SIMULATED),
    (permissions.iter_refused_programs, Needs.OPEN | Needs.SIMULATED),
    (refusals.iter_denials, Needs.OPEN | Needs.SIMULATED),
    (data.iter_lost_data, Needs.OPEN | Needs.SIMULATED),
    (databases.iter_database_faults, Needs.OPEN | Needs.PRESENT | Needs.SIMULATED),
    (evictions.iter_repeated_evictions, Needs.OPEN | Needs.SIMULATED),
    (slowness.iter_slow_loads, Needs.OPEN),
    (slowness.iter_starved_probes, Needs.OPEN | Needs.PRESENT),
    (rules.iter_idle_rules, Needs.OPEN),
)


def run_checkup(problems: Problems) -> list[Concern]:
    """Return what is wrong at a moment, with one finding for each root cause, the worst first."""
    cluster, given = problems.cluster, Needs.NOTHING
    if can_tell(problems):
        given |= Needs.OPEN
    if problems.event >= len(cluster.trace):
        given |= Needs.PRESENT
    if cluster.imported is None and not cluster.history.followed:
        given |= Needs.SIMULATED
    return merge(one for detect, needs in DETECTORS if needs in given for one in detect(problems))


def merge(concerns: Iterable[Concern]) -> list[Concern]:
    """Rank some findings, and let the worst one of each root cause stand for the others."""
    groups: dict[Hashable, list[Concern]] = {}
    for one in sorted(concerns, key=lambda one: (one.is_quiet, one.harm)):
        groups.setdefault(one.root, []).append(one)
    return [
        first._replace(about=first.about.union(*(one.about for one in rest)), merged=tuple(rest))
        for first, *rest in groups.values()
    ]


def list_keys(concerns: Iterable[Concern]) -> set[Key]:
    """Return the keys of some findings, including those that were merged into another."""
    return {key for one in concerns for part in one.parts for key in part.own_keys}


def list_new_names(fault: Concern, others: Iterable[Concern]) -> list[str]:
    """Return the nodes or components of a fault that do not have it in another checkup."""
    new = {key.app.key for key in fault.own_keys - list_keys(others)}
    return [name for name in fault.problem.names if name in new] if fault.problem else []


def subtract(concerns: Sequence[Concern], others: Sequence[Concern]) -> list[Concern]:
    """Return what one checkup has found and another, such as that of a fork, has not."""
    known = list_keys(others)
    return merge(part for one in concerns for part in one.parts if part.own_keys - known)
