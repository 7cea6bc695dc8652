"""Try a problem's remedy on a fork, so that an ending offers only advice that helps."""

from __future__ import annotations

__lazy_modules__ = [
    "kubelab.explain.checkup.losses",
    "kubelab.explain.checkup.restores",
    "kubelab.explain.checkup.trials",
]

from collections.abc import Callable, Mapping
from functools import partial

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get
from kubelab.api.rest import build_url
from kubelab.explain import forks
from kubelab.explain.checkup.blame import suspects
from kubelab.explain.checkup.losses import group_ready_pods
from kubelab.explain.checkup.record import find_app
from kubelab.explain.checkup.restores import find_edit_restore
from kubelab.explain.checkup.trials import Verdict, read_stored, try_change
from kubelab.explain.endings.comparison import Comparison
from kubelab.explain.endings.record import Ending
from kubelab.explain.health.links.mends import Mend
from kubelab.explain.health.problems import Problem, Problems
from kubelab.explain.records.holds import find_subject
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

# The fork is checked after each of these times. Together they outlast a Lease and a resync.
CHECK_SECONDS = (2, 4, 12, 12)
MERGE_PATCH = {"Content-Type": "application/merge-patch+json"}


def find_restore(story: Comparison, ending: Ending) -> Mend | None:
    """Return the way back, if a harm follows from a single edit. It is tried when it is opened."""
    changes = ending.suspects
    if changes is None or changes.symptom is None:
        return None
    if changes.verdict not in (suspects.Verdict.ONLY_CHANGE, suspects.Verdict.BLAMED):
        return None
    app, stored = changes.symptom.subject, story.now.problems.stored
    concern = next((one for one in ending.concerns if one.key.app == app), None)
    return find_edit_restore(stored, concern, changes.edits[0]) if concern else None


def is_helpful(cluster: ClusterLike, problem: Problem) -> bool:
    """Check whether a problem ends, or is on its way to ending, once its remedy is applied."""
    link = next((one for one in reversed(problem.chain) if one.own_remedy), None)
    if link is None or link.reason not in REMEDIES:
        return False
    if not forks.can_run(cluster):
        return False
    if link.reason not in REPAIRS and Problems(cluster).find_outage():
        return False

    def apply(twin: ClusterLike) -> None:
        REMEDIES[link.reason](twin, link, problem.subject)

    stored = read_stored(cluster)
    # A repair takes nothing, but may show that pods which were reported as Ready are not.
    is_repair = link.reason in REPAIRS
    spared = list(group_ready_pods(stored)) if is_repair else [find_app(stored, problem.subject)]
    goal = partial(_ends, problem, len(cluster.trace) + forks.MAX_EVENTS)
    return try_change(cluster, apply, goal, spared=spared).verdict is Verdict.FIX


def _ends(problem: Problem, last_event: int, twin: ClusterLike) -> bool:
    """Run a fork until a problem stops being a lasting one, which needs no whole rollout."""
    for seconds in CHECK_SECONDS:
        is_spent = twin.run_until(lambda _: len(twin.trace) >= last_event, seconds)
        remaining = Problems(twin).find(problem.subject)
        if remaining is None or remaining.reason == Reason.MISSING or not remaining.is_lasting:
            return True
        if is_spent:
            break
    return False


def _get_url(twin: ClusterLike, subject: Subject) -> str:
    namespace, _, name = subject.key.rpartition("/")
    return build_url(twin.row_of(subject.kind), namespace, name)


def _patch(twin: ClusterLike, subject: Subject, patch: Mapping[str, object]) -> None:
    twin.request("PATCH", _get_url(twin, subject), patch, MERGE_PATCH)


def _create(twin: ClusterLike, kind: str, name: str, fields: Mapping[str, object]) -> None:
    row = twin.row_of(kind)
    obj = {**fields, "apiVersion": row.api_version, "kind": kind, "metadata": {"name": name}}
    twin.request("POST", build_url(row), obj)


def _start(twin: ClusterLike, link: Problem, _: Subject) -> None:
    for name in link.names:
        twin.faults.start(name)


def _power_on(twin: ClusterLike, link: Problem, _: Subject) -> None:
    for name in link.names:
        twin.faults.start_node(name)


def _heal(twin: ClusterLike, link: Problem, _: Subject) -> None:
    twin.faults.heal()


def _allow_one_unavailable(twin: ClusterLike, _: Problem, workload: Subject) -> None:
    _patch(twin, workload, {"spec": {"strategy": {"rollingUpdate": {"maxUnavailable": 1}}}})


def _create_class(twin: ClusterLike, link: Problem, _: Subject) -> None:
    claim = find_subject(twin.moment(), link.subject)
    for model in twin.moment().list("StorageClass")[:1]:
        _create(twin, "StorageClass", get(claim, "spec", "storageClassName"), model)


def _create_volume(twin: ClusterLike, link: Problem, _: Subject) -> None:
    wanted = get(find_subject(twin.moment(), link.subject), "spec")
    spec = {key: get(wanted, key) for key in ("accessModes", "storageClassName", "volumeMode")}
    spec |= {"capacity": get(wanted, "resources", "requests"), "hostPath": {"path": "/mnt"}}
    _create(twin, "PersistentVolume", "kubelab-remedy", {"spec": spec})


def _delete_awaited(twin: ClusterLike, link: Problem, _: Subject) -> None:
    if link.hold and link.hold.on:
        twin.request("DELETE", _get_url(twin, link.hold.on))


Remedy = Callable[[ClusterLike, Problem, Subject], None]


def _remove_field(part: str, field: str) -> Remedy:
    return lambda twin, link, _: _patch(twin, link.subject, {part: {field: None}})


# How to do what each reason's remedy says, given the fork, the problem and what it holds up.
REPAIRS: dict[str, Remedy] = {
    Reason.STOPPED: _start,
    Reason.NO_QUORUM: _start,
    Reason.POWERED_OFF: _power_on,
    Reason.PARTITIONED: _heal,
}
# The others need an API server that can store a change.
REMEDIES: dict[str, Remedy] = {
    **REPAIRS,
    Reason.OWN_POD: _allow_one_unavailable,
    Reason.NO_CLASS: _create_class,
    Reason.NO_VOLUME: _create_volume,
    Reason.NO_MATCH: _create_volume,
    Reason.DISCOVERY: _delete_awaited,
    Reason.CORDONED: _remove_field("spec", "unschedulable"),
    Reason.PAUSED: _remove_field("spec", "paused"),
    Reason.SCHEDULING_GATES: _remove_field("spec", "schedulingGates"),
    Reason.FINALIZERS: _remove_field("metadata", "finalizers"),
}
