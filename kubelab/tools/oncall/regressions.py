"""Find what a change has made unhealthy, deleted or scaled down, compared with an unchanged fork.

New pods and Jobs have other names in each fork, so they are compared by owner and count.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator
from functools import cached_property
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.errors import ApiError
from kubelab.api.objects import Obj, controller_of, get, key_of, name_of, namespace_of, uid_of
from kubelab.explain.checkup.findings import list_keys, list_new_names, run_checkup, subtract
from kubelab.explain.checkup.graph.loads import compare_loads, get_loads
from kubelab.explain.checkup.record import Concern, Harm
from kubelab.explain.health import inference, summary
from kubelab.explain.health.faults import COMPONENT
from kubelab.explain.health.links.walk import can_tell
from kubelab.explain.health.problems import WORKLOADS, Problem, Problems
from kubelab.explain.records.holds import find_subject
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject
from kubelab.tools.oncall.answer import Answer
from kubelab.tools.oncall.case import format_about
from kubelab.tools.oncall.diagnosis import open_case
from kubelab.tools.oncall.templates import belongs_to_node, get_desired_pod_count

# These are among the faults of a cluster, but need not do any harm.
HARMLESS_FAULTS = (Reason.CORDONED, Reason.IMPAIRED)
# These come and go by themselves.
IGNORED_PREFIXES = ("/registry/events/", "/registry/leases/", "/registry/masterleases/")
# These have no owner reference, but only follow a Service.
SERVICE_PARTS = ("Endpoints", "IPAddress")
# Deleted objects of these kinds are named first, and even if their whole namespace is deleted.
MAIN_KINDS = ("Namespace", *WORKLOADS, "CronJob", "Service", "PersistentVolumeClaim")
TEST_WRITE_PATH = "/api/v1/namespaces/kube-public/configmaps"
TEST_WRITE = Obj(apiVersion="v1", kind="ConfigMap", metadata=Obj(generateName="kubelab-what-if-"))


class ScaleDown(NamedTuple):
    """A workload that wants fewer pods than it would without the change."""

    owner: str
    before: int
    after: int


class Shortfall(NamedTuple):
    """How many of an owner's pods are missing or do not work, and the object to diagnose."""

    pods: int
    obj: Obj
    problem: Problem


class EndState:
    """The health and the objects of a fork that has run, and of the cluster that it came from."""

    def __init__(self, start: ClusterLike, fork: ClusterLike) -> None:
        self._start, self._end, self._fork = start.moment(), fork.moment(), fork
        self._original, self._case = start, open_case(fork)
        # An outcome lists the findings by themselves.
        self._problems, self._case.tells_findings = self._case.problems, False

    @property
    def is_clear(self) -> bool:
        """Whether there is nothing that an unchanged fork could account for."""
        findings = self._shortfalls, self._faults, self._deleted, self._scaled_down
        if any(findings) or self._refusal or self._concerns:
            return False
        if has_running_load(self._original) or has_running_load(self._fork):
            return False
        # Only an unchanged fork tells whether an earlier finding would have ended anyway.
        return all(one.is_quiet for one in run_checkup(Problems(self._original)))

    # The checkup.

    @cached_property
    def _concerns(self) -> list[Concern]:
        concerns = self._case.concerns if can_tell(self._problems) else []
        return [one for one in concerns if _is_news(one) and _is_lasting(one)]

    def list_findings(self, baseline: EndState) -> tuple[str, ...]:
        """Describe the new findings, unless a fault or the diagnosis of a workload tells them."""
        new = subtract(self._concerns, baseline._case.concerns)
        texts = [one.text for one in new if one.harm is not Harm.FAULT and not _is_shown(one)]
        told = [*new, *self._find_mended(baseline)]
        return (*texts, *compare_loads(baseline._problems, self._problems, told))

    def list_mended(self, baseline: EndState) -> tuple[str, ...]:
        """Describe the findings that only the baseline has."""
        return tuple(one.text for one in self._find_mended(baseline))

    def _find_mended(self, baseline: EndState) -> tuple[Concern, ...]:
        if self._case.facts is not None:
            return ()  # The images of an imported cluster do not run, so no repair is known.
        # An app that has another problem instead, or that is gone, has not been repaired.
        troubled = {part.key.app for one in self._case.concerns for part in one.parts}
        return tuple(
            one
            for one in subtract(baseline._concerns, self._case.concerns)
            if one.key.app not in troubled
            and (one.harm is Harm.FAULT or find_subject(self._end, one.key.app))
        )

    # Workloads and pods.

    @cached_property
    def _shortfalls(self) -> dict[Subject, Shortfall]:
        shortfalls: dict[Subject, Shortfall] = {}
        for obj in self._iter_topmost((*WORKLOADS, "Pod")):
            problem = self._problems.find_for(obj)
            if problem and (count := self._count_failing_pods(obj, problem)):
                owner = inference.get_subject(obj)
                if obj["kind"] in ("Job", "Pod") and (ref := controller_of(obj)):
                    owner = Subject(ref["kind"], f"{namespace_of(obj)}/{ref['name']}")
                count += shortfalls[owner].pods if owner in shortfalls else 0
                shortfalls[owner] = Shortfall(count, obj, problem)
        return shortfalls

    def _iter_topmost(self, kinds: Collection[str]) -> Iterator[Obj]:
        """Yield the objects of some kinds that belong to no workload or node."""
        for kind in kinds:
            for obj in self._case.stored.list_kind(kind):
                is_owned = get(controller_of(obj), "kind") in WORKLOADS
                if not (is_owned or inference.is_deleted(obj) or belongs_to_node(obj)):
                    yield obj

    def _count_failing_pods(self, obj: Obj, problem: Problem) -> int:
        if self._case.facts is not None and problem.root.reason != Reason.REFUSED:
            # The images of an imported cluster do not run, so their readiness says nothing.
            return 0
        if obj["kind"] in ("Job", "Pod"):
            # A Job's back-off ends by itself, but its retries can go on for more than ten minutes.
            return int(problem.is_lasting or _has_failed_pods(obj))
        pods = list(filter(inference.is_active, self._case.stored.list_pods(obj)))
        working = len(pods) if self._case.facts is not None else sum(map(self._is_working, pods))
        missing = inference.count_wanted_pods(obj) - working
        # A rollout can be stuck although all the old pods still work.
        return max(missing, 1, len(pods) - working) if problem.is_lasting else max(missing, 0)

    def _is_working(self, pod: Obj) -> bool:
        problem = self._problems.find_for(pod)
        return inference.is_ready(pod) and not (problem and problem.is_lasting)

    def _has_failing_job(self, like: Obj) -> bool:
        """Check whether an object of another fork is a Job whose pods have failed here too."""
        if like["kind"] != "Job":
            return False
        job = self._end.find(self._end.row_of("Job"), name_of(like), namespace_of(like))
        return job is not None and _has_failed_pods(job)

    def diagnose_worse(
        self, baseline: EndState, explained: Collection[str], most: int
    ) -> tuple[Answer, ...]:
        """Diagnose each workload that has more failing pods than in the baseline.

        A full diagnosis experiments on forks, so there are at most `most` of them. The others, and
        those of the owners that are already `explained`, only follow the recorded causes.
        """
        answers: list[Answer] = []
        for owner, (count, obj, problem) in self._shortfalls.items():
            if owner in baseline._shortfalls and count <= baseline._shortfalls[owner].pods:
                continue
            if not problem.is_lasting and baseline._has_failing_job(obj):
                continue  # The baseline may be in the middle of a retry, which looks healthy.
            about = f"{owner.kind.lower()}/{owner.key}"
            full = self._case.follow(obj) if most and owner.key not in explained else ()
            most -= len(full)
            answer = full[0] if full else self._case.explain(about, "Degraded", problem)
            answers.append(answer._replace(about=about))
        return tuple(answers)

    @cached_property
    def _scaled_down(self) -> dict[Subject, ScaleDown]:
        scaled = {}
        for obj in self._iter_topmost(WORKLOADS):
            kind = self._start.row_of(obj["kind"])
            if old := self._start.find(kind, name_of(obj), namespace_of(obj)):
                before, after = get_desired_pod_count(old), get_desired_pod_count(obj)
                if after < before:
                    scaled[inference.get_subject(obj)] = ScaleDown(key_of(obj), before, after)
        return scaled

    def list_scaled_down(self, baseline: EndState) -> tuple[ScaleDown, ...]:
        """List the workloads that want fewer pods than at the start, and than in the baseline."""
        rows = (
            one._replace(before=other.after) if (other := baseline._scaled_down.get(owner)) else one
            for owner, one in self._scaled_down.items()
        )
        return tuple(one for one in rows if one.after < one.before)

    # Nodes and the control plane.

    @cached_property
    def _faults(self) -> list[Concern]:
        """The findings about nodes and the control plane, which a task reports too."""
        static_pods = {one.subject for one in self._problems.static_pod_problems.values()}
        return [
            part
            for one in self._case.concerns
            for part in one.parts
            if part.problem and part.problem.reason not in HARMLESS_FAULTS
            if part.harm is Harm.FAULT or part.subject in static_pods
        ]

    @cached_property
    def _refusal(self) -> str:
        """Why the cluster does not store a write, or an empty string if it does."""
        if outage := self._problems.find_outage():
            return summary.explain(outage)
        if self._case.facts is not None:
            return ""  # The webhooks and the etcd of an imported cluster are not simulated.
        # No fault names a full database or a webhook that is down.
        try:
            response = self._fork.fork().request("POST", TEST_WRITE_PATH, TEST_WRITE)
        except (TimeoutError, ApiError) as error:
            return str(error)
        # A quota or a policy that forbids this one object says nothing about other writes.
        return str(get(response.body, "message") or "") if response.status >= 500 else ""

    def list_new_faults(self, baseline: EndState) -> tuple[str, ...]:
        """Describe the faults of nodes and components that the baseline does not have."""
        not_ready = {
            key.app.key for key in list_keys(self._faults) if key.reason == Reason.NOT_READY
        }
        new, texts = subtract(self._faults, baseline._faults), []
        for part in (part for one in new for part in one.parts):
            assert part.problem is not None
            fault, names = part.problem, list_new_names(part, baseline._faults)
            if fault.subject.kind == COMPONENT:
                # That a node is NotReady says enough about its own components.
                names = [one for one in names if one.partition("/")[2] not in not_ready]
            if names == fault.names:
                texts.append(part.statement if fault.setting else summary.explain(fault))
            elif names:
                texts.append(summary.explain(self._problems.narrow_fault(fault, names)))
        if self._refusal and not baseline._refusal:
            texts = [text for text in texts if text != self._refusal]
            texts.insert(0, f"the cluster refuses writes: {self._refusal.rstrip('.')}")
        return tuple(texts)

    # Deleted objects.

    @cached_property
    def _deleted(self) -> dict[str, Obj]:
        """The objects of the start that are gone or terminating, by their keys in etcd."""
        revisions = {record.key: record.mod_revision for record in self._end.keys()}  # noqa: SIM118
        deleted = {}
        for record in self._start.keys():  # noqa: SIM118
            key = record.key.decode(errors="replace")
            if revisions.get(record.key) == record.mod_revision or key.startswith(IGNORED_PREFIXES):
                continue
            old, new = self._start.decode_key(key), self._end.decode_key(key)
            if not old or "kind" not in old or inference.is_deleted(old):
                continue
            if old["kind"] == "Pod" and controller_of(old):
                continue  # Its workload has replaced it, wants fewer pods, or is unhealthy.
            if record.key not in revisions or (new and inference.is_deleted(new)):
                deleted[key] = old
        return deleted

    def list_deleted(self, baseline: EndState) -> tuple[str, ...]:
        """Name the objects that the baseline keeps, without those that only follow their owner."""
        objects = [obj for key, obj in self._deleted.items() if key not in baseline._deleted]
        uids = set(map(uid_of, objects))
        namespaces = {name_of(obj) for obj in objects if obj["kind"] == "Namespace"}
        counts: dict[str, Counter[str]] = {}

        def is_reported(obj: Obj) -> bool:
            kind, owners = obj["kind"], _list_owner_uids(obj)
            if kind in SERVICE_PARTS or uids.intersection(owners):
                return False
            if namespace_of(obj) in namespaces and kind not in MAIN_KINDS:
                return False
            if not controller_of(obj):
                return True
            if kind not in counts:
                counts[kind] = _count_by_owner(baseline._end, obj) - _count_by_owner(self._end, obj)
            return any(counts[kind][owner] for owner in owners)

        order = {kind: place for place, kind in enumerate(MAIN_KINDS)}
        reported = sorted(filter(is_reported, objects), key=lambda obj: order.get(obj["kind"], 99))
        return tuple(map(format_about, reported))


def has_running_load(cluster: ClusterLike) -> bool:
    return any(one.is_running for one in get_loads(Problems(cluster)).values())


def _is_news(concern: Concern) -> bool:
    # Deleted data is quiet only because nothing can bring it back.
    return not concern.is_quiet or concern.harm is Harm.LOST_DATA


def _is_lasting(concern: Concern) -> bool:
    return concern.problem is None or concern.problem.is_lasting


def _is_shown(concern: Concern) -> bool:
    """Check for a workload's or a pod's own problem, which has a diagnosis."""
    is_app = concern.subject.kind in (*WORKLOADS, "Pod")
    return concern.harm is Harm.DOWN and concern.problem is not None and is_app


def _has_failed_pods(job: Obj) -> bool:
    return bool(get(job, "status", "failed"))


def _list_owner_uids(obj: Obj) -> list[str]:
    return [ref.get("uid") for ref in get(obj, "metadata", "ownerReferences", default=())]


def _count_by_owner(moment: SnapshotLike, like: Obj) -> Counter[str]:
    """Count the objects that have the kind of another, by the UIDs of their owners."""
    try:
        objects = moment.list(f"{like['apiVersion']}/{like['kind']}")
    except ApiError:
        return Counter()  # Its CustomResourceDefinition has been deleted too.
    return Counter(
        uid for obj in objects if not inference.is_deleted(obj) for uid in _list_owner_uids(obj)
    )
