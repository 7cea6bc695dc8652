"""Find the milestones in a write to etcd."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from kubelab.api.client.reasons import REASONS
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.revisions import get_revision
from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import Obj, controller_of, get, key_of, namespace_of
from kubelab.control_plane.controllers.podautoscaler.reading import READING_KEY
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.explain.past import find_object
from kubelab.explain.readers import transitions
from kubelab.explain.readers.affinity import AffinityReader
from kubelab.explain.readers.event_reader import is_kill
from kubelab.explain.readers.milestone_kinds import USER, MilestoneKind
from kubelab.explain.readers.milestones import (
    NEW,
    OLD,
    OWN_CONTROLLERS,
    SYSTEM,
    Milestone,
    Transition,
    distinguish_container,
    get_workload,
    has_own_name,
    read_object,
)
from kubelab.explain.readers.pod_transitions import explain_exit, iter_pod_transitions
from kubelab.explain.readers.rejections import describe_no_fit, lacks_only_resources
from kubelab.explain.readers.user_transitions import find_server_effects, find_user_transition
from kubelab.explain.records.origins import describe_dropped_fields
from kubelab.explain.records.outages import list_unstarted_components
from kubelab.explain.records.passages import read_latest_run
from kubelab.explain.records.permissions import read_access
from kubelab.explain.records.secrets import mask_secrets
from kubelab.explain.records.settings import is_static
from kubelab.explain.records.writers import get_author, get_decision, list_messages
from kubelab.node.runtime.filesystem.refusals import is_limit
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.records.reason_names import DecisionReason
from kubelab.sim.records.reasons import Decision, Subject, get_reason
from kubelab.sim.tree import EMPTY

HEARTBEAT_KEYS = ("/registry/leases/", "/registry/events/", "/registry/masterleases/", "compact_")
# These only accompany other objects, unless the user writes them.
BOOKKEEPING_KINDS = ("Endpoints", "ControllerRevision", "IPAddress", "CSINode", "RangeAllocation")
BOOKKEEPING_OBJECTS = (("ConfigMap", "kube-root-ca.crt"), ("ServiceAccount", "default"))
# etcd may have compacted older revisions, which are packed and slower to read.
UNCOMPACTED_NS = 300 * SECOND
KEY_CHANGES = {
    "create": MilestoneKind.USER_CREATED,
    "update": MilestoneKind.USER_UPDATED,
    "delete": MilestoneKind.USER_DELETED,
}
UPDATE_READERS = {"Pod": iter_pod_transitions, "Node": transitions.iter_node_transitions}


class Write(NamedTuple):
    """The write of one object. `obj` is its latest version, even if the write removes it."""

    event: Event
    request: Event
    revision: int
    obj: Obj
    old: Obj | None
    new: Obj | None

    @property
    def is_users_own(self) -> bool:
        """Whether the user asked for this write, and not for one that has it as a side effect."""
        kind = self.obj["kind"]
        return get_author(self.event) == "you" and self.request.detail.get("kind", kind) == kind


class WriteReader:
    """Reads the writes of one story, and remembers which pods it has created."""

    def __init__(self) -> None:
        self.new_pods: set[str] = set()
        self._growing_workloads: set[str] = set()
        # The scheduler's decisions that a claim has told, before the pod is bound.
        self._early_choices: set[int] = set()
        self._exits: dict[tuple[str, str], Obj] = {}

    def read(self, cluster: ClusterLike, event: Event, record: Obj, key: str) -> list[Milestone]:
        """Return the milestones for one key in etcd's record of a write."""
        revision, trace = int(record["revision"]), cluster.trace
        if _is_old_node_report(cluster, event, key):
            return []
        try:
            old, new = read_object(cluster, revision - 1, key), read_object(cluster, revision, key)
        except ValueError:
            # A member that catches up applies revisions that the history has discarded.
            return []
        obj = new or old
        is_put = record.get("key") == key and record.get("change") == "update"
        if obj is None or (is_put and not (old and new)):
            return _read_plain_key(event, record, key)
        if new and is_static(new) and list_unstarted_components(cluster, event.id):
            # While a cluster is being assembled, the static pod's own start is the news.
            return []
        number = event.detail.get("request_event", 0)
        request = trace[number - 1] if number > trace.begins else event
        write = Write(event, request, revision, obj, old, new)
        if old is None and obj["kind"] == "Pod":
            self.new_pods.add(obj["metadata"].get("uid"))
            self._growing_workloads.add(get_workload(obj))
        return [self._build_milestone(cluster, write, one) for one in _list_transitions(write)]

    def _build_milestone(
        self, cluster: ClusterLike, write: Write, transition: Transition
    ) -> Milestone:
        event, obj, decision = write.event, write.obj, get_decision(write.event)
        return Milestone(
            event.id,
            event.ns,
            transition.kind,
            transition.note,
            Obj(transition.values | self._read_records(cluster, write, transition)),
            subject=_get_subject(obj, transition),
            actor=_get_actor(write, decision),
            workload=get_workload(obj) if obj["kind"] in ("Pod", "ReplicaSet") else "",
            age=self._get_age(cluster, write),
            decided=write.request.cause or 0,
            source=decision.subject if decision else None,
            is_system=namespace_of(obj) == SYSTEM,
            decision=decision,
            effects=_get_effects(cluster, write),
            container=distinguish_container(obj, transition.values.get("container", "")),
            has_own_name=has_own_name(obj),
        )

    def _read_records(self, cluster: ClusterLike, write: Write, transition: Transition) -> Obj:
        """Return the values that explain a pod's transition, beyond those that have changed."""
        pod, decision = write.obj, get_decision(write.event)
        if transition.kind in (MilestoneKind.EXITED, MilestoneKind.CANNOT_START):
            # A status can quote a command line or a hook's output.
            message = transition.values.get("message")
            values = Obj(message=message and mask_secrets(cluster, pod, message))
            if transition.kind is MilestoneKind.CANNOT_START:
                return values
            container = transition.values["container"]
            record = self._exits.get((key_of(pod), container), EMPTY)
            refusal = record.get("refusal")
            if is_limit(refusal) or (refusal and not cluster.history.hides_causes):
                values = Obj(values, refusal=refusal, refused_pod=pod)
            return Obj(values | explain_exit(record))
        if transition.kind is MilestoneKind.NO_NODE:
            record = decision.values if decision else EMPTY
            reader = AffinityReader(cluster.at(event=write.event.id), pod)
            return Obj(
                faults=describe_no_fit(cluster, pod, record, reader),
                lacks_only_resources=lacks_only_resources(record),
            )
        if transition.kind is MilestoneKind.SCHEDULED and decision:
            is_told = decision.event in self._early_choices
            earlier = get_condition(write.old or EMPTY, "PodScheduled").get("reason")
            return Obj(
                _read_attempt(cluster, decision),
                is_decision_told=is_told,
                was_unschedulable=earlier == "Unschedulable",
            )
        if transition.kind is MilestoneKind.NODE_SELECTED and decision:
            self._early_choices.add(decision.event)
            return _read_attempt(cluster, decision)
        if (
            transition.kind is MilestoneKind.SCALED
            and decision
            and decision.event > cluster.trace.begins
        ):
            detail = cluster.trace[decision.event - 1].detail
            return Obj(reads_usage=get(detail, READING_KEY, "metric") in ("cpu", "memory"))
        if pod["kind"] == "Pod" and write.old is None and not is_static(pod):
            return Obj(has_node=bool(get(pod, "spec", "nodeName")))
        return EMPTY

    def remember_exits(self, event: Event) -> None:
        """Keep the runtime's records, because a status does not say what ended a container."""
        for record in event.detail["exits"]:
            self._exits[record["pod"], record["container"]] = record

    def _get_age(self, cluster: ClusterLike, write: Write) -> str:
        obj = write.obj
        if obj["kind"] == "Pod" and obj["metadata"].get("uid") in self.new_pods:
            return NEW
        is_replaced = obj["kind"] == "Pod" and get_workload(obj) in self._growing_workloads
        may_be_old = is_replaced or obj["kind"] == "ReplicaSet"
        return OLD if may_be_old and _is_outdated(cluster, write.revision, obj) else ""


def _read_attempt(cluster: ClusterLike, decision: Decision) -> Obj:
    """Return the built-in scheduler's record of the filters and scores behind a binding."""
    if decision.reason == DecisionReason.BIND_TO_NAMED_NODE:
        return Obj(is_pinned=True)
    trace = cluster.trace
    detail = trace[decision.event - 1].detail if decision.event > trace.begins else EMPTY
    if "InterPodAffinity" in detail.get("refused", ()):
        moment = cluster.at(event=decision.event)
        if pod := find_object(moment, "Pod", detail["pod"]):
            return Obj(attempt=AffinityReader(moment, pod).complete_decision(detail))
    return Obj(attempt=detail) if "looked" in detail else EMPTY


def _read_plain_key(event: Event, record: Obj, key: str) -> list[Milestone]:
    subject = Subject("Key", key)
    if record.get("expired"):
        return [Milestone(event.id, event.ns, MilestoneKind.KEY_EXPIRED, subject=subject)]
    if get_author(event) != "you" or "/ranges/" in key:
        return []
    kind = KEY_CHANGES[record["change"]]
    return [Milestone(event.id, event.ns, kind, subject=subject, actor="you")]


def _list_transitions(write: Write) -> list[Transition]:
    kind, old, new = write.obj["kind"], write.old, write.new
    if write.is_users_own:
        own = find_user_transition(old, new, write.request)
        return [own._replace(values=Obj(own.values | read_access(write.request)))] if own else []
    if kind in BOOKKEEPING_KINDS or (kind, write.obj["metadata"]["name"]) in BOOKKEEPING_OBJECTS:
        return []
    # The fields of a custom resource can have any shape, so only their differences are read.
    if old and new and _is_custom(new):
        return [transitions.read_update(old, new)]
    results = list(_iter_known_transitions(write))
    if not results and old and new and get_author(write.event).startswith(OWN_CONTROLLERS):
        # A ReplicaSet's status only counts its pods, whose own steps it would crowd out.
        if kind == "ReplicaSet" and old.get("status") != new.get("status"):
            return []
        return [transitions.read_update(old, new)]
    return results


def _iter_known_transitions(write: Write) -> Iterator[Transition]:
    kind, old, new = write.obj["kind"], write.old, write.new
    if kind == "EndpointSlice":
        yield from transitions.iter_endpoint_transitions(old, new, get_reason(write.event.detail))
    elif transition := transitions.find_lifecycle_transition(kind, old, new):
        decision = get_decision(write.event)
        if decision and decision.reason in REASONS and (name := REASONS[decision.reason].news):
            transition = transition._replace(note=str(decision.values[name]))
        yield transition
    elif old and new and not is_terminating(new):
        for one in UPDATE_READERS.get(kind, transitions.iter_other_transitions)(old, new):
            # After a kill has been told, the exit is no further news.
            if one.kind is not MilestoneKind.EXITED or not is_kill(get_decision(write.event)):
                yield one


def _get_subject(obj: Obj, transition: Transition) -> Subject:
    if obj["kind"] != "EndpointSlice" or transition.kind.row.topic == USER:
        return Subject(str(obj["kind"]), key_of(obj))
    service = get(obj, "metadata", "labels", "kubernetes.io/service-name")
    return Subject("Service", f"{namespace_of(obj)}/{service}" if service else key_of(obj))


def _get_actor(write: Write, decision: Decision | None) -> str:
    author = get_author(write.event)
    if author == "you":
        return author if write.is_users_own else "apiserver-1"
    return decision.actor if decision and not author.startswith(OWN_CONTROLLERS) else author


def _get_effects(cluster: ClusterLike, write: Write) -> Obj:
    if write.new is None or (write.old and get_author(write.event) != "you"):
        return EMPTY
    mutations = write.event.detail.get("mutations", EMPTY)
    effects = mutations | find_server_effects(write.old, write.new)
    if write.is_users_own and not cluster.history.hides_causes:
        if dropped := describe_dropped_fields(read_latest_run(cluster, write.request)):
            return Obj(dropped=dropped, **effects)
    return Obj(effects)


def _is_custom(obj: Obj) -> bool:
    group = str(obj.get("apiVersion")).rpartition("/")[0]
    return "." in group and not group.endswith(".k8s.io")


def _is_outdated(cluster: ClusterLike, revision: int, part: Obj) -> bool:
    """Check whether a pod or a ReplicaSet belongs to an earlier revision of a Deployment."""
    is_pod = part["kind"] == "Pod"
    numbers = [] if is_pod else [get_revision(part)]
    obj = part
    for kind in ("ReplicaSet", "Deployment") if is_pod else ("Deployment",):
        owner = controller_of(obj)
        if not owner or owner.get("kind") != kind:
            return False
        key = f"/registry/{kind.lower()}s/{namespace_of(part)}/{owner.get('name')}"
        obj = read_object(cluster, revision, key) or EMPTY
        numbers.append(get_revision(obj))
    return 0 < numbers[0] < numbers[1]


def _is_old_node_report(cluster: ClusterLike, event: Event, key: str) -> bool:
    """Recognize a node's periodic status report without reading a compacted revision."""
    if not key.startswith("/registry/minions/") or cluster.world.now - event.ns < UNCOMPACTED_NS:
        return False
    request = next(iter(list_messages(cluster.trace, event)), event)
    report = cluster.trace[(request.cause or event.id) - 1]
    return report.verb in ("report_node", "report_nodes") and "event" not in report.detail
