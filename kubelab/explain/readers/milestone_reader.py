"""Pick the events that a story is told from: meaningful writes, holds, and a few other events."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.etcd_events import changes_keys
from kubelab.api.objects import Obj, get
from kubelab.explain.past import find_object, split_name
from kubelab.explain.readers.event_reader import WRITING_VERBS, read_action, read_event
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import (
    MAX_WAVE_NS,
    NEW,
    SYSTEM,
    Milestone,
    distinguish_container,
    get_workload,
    has_own_name,
)
from kubelab.explain.readers.write_reader import HEARTBEAT_KEYS, WriteReader
from kubelab.explain.records.actions import get_action_log, is_action
from kubelab.explain.records.corefile import COREFILE
from kubelab.explain.records.hold_reasons import Telling
from kubelab.explain.records.holds import get_reason
from kubelab.explain.records.namesakes import Homes, find_homes, get_qualifier
from kubelab.explain.records.outages import list_unstarted_components
from kubelab.explain.records.waits import MIN_WAIT_NS
from kubelab.explain.records.writers import iter_causes
from kubelab.sim.kernel import Event
from kubelab.sim.links import get_role
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Hold, Subject
from kubelab.sim.trace import Trace
from kubelab.sim.tree import EMPTY

DEFAULT_ACCOUNT_KEY = "/registry/serviceaccounts/default/default"
# A class that replaces a controller runs under its own name, but these keep the component's.
REPLACEABLE_ROLES = ("scheduler", "kubelet")


class MilestoneReader:
    """Reads the events of one story, in order."""

    def __init__(self, boot_ends_ns: int) -> None:
        self.boot_ends_ns = boot_ends_ns
        self.revision = 0
        self.has_fault = self.has_load = self.may_drop = self.is_retrying = False
        # The last milestone in each event, and the first event that applied each revision.
        self.events: dict[int, Milestone] = {}
        self.writes: dict[int, int] = {}
        self._write_reader = WriteReader()
        self._written: set[Subject] = set()
        self._homes: Homes | None = None

    def read(
        self, cluster: ClusterLike, event: Event, holds: Sequence[Hold] = ()
    ) -> list[Milestone]:
        """Return the milestones in an event and in the holds that it begins. Most have none."""
        if "exits" in event.detail:
            self._write_reader.remember_exits(event)
        found = self._read_event(cluster, event)
        for pod, source in event.detail.get("refreshed_files", ()):
            found += self._read_refresh(cluster, event, pod, source)
        for hold in holds:
            found += self._read_hold(cluster, event, hold)
        if not found:
            return found
        cause = self._find_cause(cluster.trace, event)
        self.events[event.id] = found[-1]
        self._written.update(one.subject for one in found if one.is_user)
        self.may_drop |= any(map(_may_cause_drops, found))
        return [
            one._replace(
                cause=cause,
                qualifier=self._qualify(cluster, one),
                stand_in=_find_stand_in(cluster, one),
            )
            for one in found
        ]

    def _qualify(self, cluster: ClusterLike, milestone: Milestone) -> str:
        if milestone.kind is MilestoneKind.USER_CREATED:
            self._homes = None
        namespace = split_name(milestone.subject.key)[0]
        # Most stories never leave these namespaces, and so need not read the others.
        if milestone.subject.kind in ("", "Key") or namespace in ("", "default", SYSTEM):
            return ""
        if self._homes is None:
            self._homes = find_homes(cluster.at(event=milestone.event))
        return get_qualifier(self._homes, namespace, milestone.workload or milestone.name)

    def _find_cause(self, trace: Trace, event: Event) -> int:
        """Return the nearest recent milestone among the causes of an event, or 0."""
        earliest_ns = event.ns - MAX_WAVE_NS
        # etcd stores writes in batches, so only its record leads to the right request.
        while (number := event.detail.get("request_event") or event.cause or 0) > trace.begins:
            if number >= event.id:
                break
            event = trace[number - 1]
            if changes_keys(event.detail):
                number = self.writes.get(event.detail.get("revision", 0), number)
            if number in self.events:
                return int(number)
            if event.ns < earliest_ns:
                break
        return 0

    def _read_event(self, cluster: ClusterLike, event: Event) -> list[Milestone]:
        detail = event.detail
        if changes_keys(detail):
            records = (*detail.get("earlier", ()), detail)
            return [one for record in records for one in self._read_write(cluster, event, record)]
        if is_action(cluster, event) and event.verb not in WRITING_VERBS:
            self.has_fault |= event.target == "faults"
            self.has_load |= event.target == "load"
            return [read_action(cluster, event)]
        milestone = read_event(cluster, event) if detail else None
        if milestone is None or not self._is_news(cluster, event, milestone.kind):
            return []
        self.may_drop &= milestone.kind is not MilestoneKind.DROPPED
        self.is_retrying |= event.target == "you" and detail.get("code") == 429
        return [self._identify_pod(cluster, milestone)]

    def _is_news(self, cluster: ClusterLike, event: Event, kind: MilestoneKind) -> bool:
        if kind is MilestoneKind.ELECTED and self.has_fault:
            # An election's causes lead back to the boot, even if it replaces a stopped leader.
            return True
        if self._is_boot(cluster, event):
            return False
        if kind is MilestoneKind.RATE_JUMP:
            # An earlier load goes on by itself, and matters only to a change of its autoscaler.
            return self.has_load or any(
                one.kind == "HorizontalPodAutoscaler" for one in self._written
            )
        if kind is MilestoneKind.DROPPED:
            # Drops can go on forever, so only the first after a relevant change is news.
            return self.may_drop
        # Opening a saved cluster is its first action, after which its components boot again.
        if event.ns < self.boot_ends_ns and cluster.world.is_reopened:
            return cluster.trace.get_causal_chain(event.id)[0] > 1
        return True

    def _is_boot(self, cluster: ClusterLike, event: Event) -> bool:
        if event.ns >= self.boot_ends_ns:
            return False
        return not get_action_log(cluster).has_story(cluster.trace.get_root_cause_id(event.id))

    def is_boot_write(self, cluster: ClusterLike, event: Event, key: str) -> bool:
        """Check whether a new cluster would also have written a key without any action."""
        return _is_system_key(key) and self._is_boot(cluster, event)

    def is_boot_step(self, cluster: ClusterLike, event: Event) -> bool:
        """Check whether an event only serves to start a new cluster's own objects."""
        if not self._is_boot(cluster, event):
            return False
        # A component that is busy with the boot turns to the user's objects next.
        keys = map(_get_handled_key, iter_causes(cluster.trace, event))
        key = next(filter(None, keys), "")
        if key.startswith("/registry/"):
            return _is_system_key(key)
        is_node = f"kubelet/{key}" in cluster.world.components
        return is_node or f"/{SYSTEM}/" in f"/{key}" or key.endswith("/kubernetes")

    def _read_write(self, cluster: ClusterLike, event: Event, record: Obj) -> Iterator[Milestone]:
        # Every etcd member applies the same write, but only the first one counts.
        revision = int(record["revision"])
        if revision <= self.revision:
            return
        self.revision, self.writes[revision] = revision, event.id
        for key in record.get("keys") or [str(record.get("key"))]:
            if key.startswith(HEARTBEAT_KEYS):
                continue
            if not self.is_boot_write(cluster, event, key):
                yield from self._write_reader.read(cluster, event, record, key)

    def _read_refresh(
        self, cluster: ClusterLike, event: Event, pod: str, title: str
    ) -> list[Milestone]:
        """Tell of new files in a pod of the user or of CoreDNS, if this story changed them."""
        namespace, (kind, _, name) = split_name(pod)[0], title.partition(" ")
        source = Subject(kind, f"{namespace}/{name}")
        if source not in self._written or (namespace == SYSTEM and source != COREFILE):
            return []
        milestone = Milestone(event.id, event.ns, MilestoneKind.REFRESHED, title, source=source)
        milestone = milestone._replace(subject=Subject("Pod", pod), actor=event.target)
        return [self._identify_pod(cluster, milestone)]

    def _read_hold(self, cluster: ClusterLike, event: Event, hold: Hold) -> list[Milestone]:
        if not self._is_rule(hold, event.ns) or self._is_boot(cluster, event):
            return []
        if hold.reason == Reason.ALL_NODES_DOWN and list_unstarted_components(cluster, event.id):
            # The nodes have not failed. They are waiting for the rest of the cluster.
            return []
        namespace, name = split_name(hold.subject.key)
        milestone = Milestone(
            event.id,
            event.ns,
            MilestoneKind.HOLD,
            subject=hold.subject,
            actor=hold.holder,
            workload=name,
            source=hold.on,
            is_system=namespace == SYSTEM,
            hold=hold,
        )
        return [self._identify_pod(cluster, milestone)]

    def _is_rule(self, hold: Hold, now_ns: int) -> bool:
        """Check whether a hold is told as a change. A long timer gets a countdown instead."""
        row = get_reason(hold)
        if row.telling is Telling.IF_OPEN:
            return row.blocks and not hold.until_ns
        if row.telling is Telling.IF_SHORT:
            # While a drain repeats its eviction, no pause is long enough for a countdown.
            return self.is_retrying or hold.until_ns - now_ns < MIN_WAIT_NS
        return row.telling is not Telling.NEVER

    def _identify_pod(self, cluster: ClusterLike, milestone: Milestone) -> Milestone:
        """Add what a pod says about its name and age, for a milestone that has not read the pod."""
        if not milestone.is_pod or "apiserver-1" not in cluster.world.components:
            return milestone
        pod = find_object(cluster.at(event=milestone.event), "Pod", milestone.subject.key) or EMPTY
        is_new = get(pod, "metadata", "uid") in self._write_reader.new_pods
        return milestone._replace(
            workload=get_workload(pod),
            age=NEW if is_new else "",
            container=distinguish_container(pod, milestone.values.get("container", "")),
            has_own_name=has_own_name(pod),
        )


def _find_stand_in(cluster: ClusterLike, milestone: Milestone) -> str:
    """Name the user's class that acts in place of the scheduler or a kubelet, if one does."""
    role = get_role(milestone.actor)
    if role not in REPLACEABLE_ROLES:
        return ""
    # The decision's own record still holds after the class has been replaced in turn.
    if milestone.decided > cluster.trace.begins:
        decision = cluster.trace[milestone.decided - 1]
        if decision.target == milestone.actor and "stand_in" in decision.detail:
            return str(decision.detail["stand_in"])
    current = cluster.world.replacements.get(role)
    return current.program.__name__ if current and current.since <= milestone.event else ""


def _get_handled_key(event: Event) -> str:
    """Return the key or the path of the object that an event is about, if it has one."""
    detail = event.detail
    return str(detail.get("pod") or detail.get("key") or detail.get("path") or "")


def _is_system_key(key: str) -> bool:
    is_built_in = "/kube-" in key or "/apiservices/" in key or key.endswith("/kubernetes")
    return is_built_in or key == DEFAULT_ACCOUNT_KEY or key.count("/") < 4


def _may_cause_drops(milestone: Milestone) -> bool:
    if milestone.is_pod:
        return milestone.is_user or milestone.kind is MilestoneKind.CREATED
    return milestone.subject.kind == "NetworkPolicy"
