"""Decide what an action has reached, for chapters, waits, endings, cards and etcd's rows.

An app stays out of a story until the action, or something that it caused, touches the app or what
the app depends on. A story also follows what the action's object selects, routes to or waits for.
Whatever cannot be attributed to an app is told.

An action that could affect any app, such as stopping the API server or a command on a node, reaches
them all. However, an earlier crash loop, failing pull or CronJob would fill the story with its
rounds, so it joins only if the user changes that workload or something that it uses.

An app also joins if it changes during a typed `skip`, `sleep` or `settle`, whereas `c.run()` and
`c.settle()` only advance the clock. An app outside the story is still drawn as it is.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from urllib.parse import urlsplit

from kubelab.api import kinds
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get
from kubelab.explain.apps.autoscalers import AUTOSCALER
from kubelab.explain.apps.dependencies import (
    ADD_ONS,
    ADMISSION,
    ANY_OBJECT,
    PERMISSIONS,
    QUOTA,
    REPAIR,
    RESERVED,
    ROOM,
    ROUTING,
    SCHEDULER,
    Dependencies,
    affects_reserved_room,
    find_host_pod,
    list_shared_files,
)
from kubelab.explain.apps.relations import (
    BUDGET,
    CHANGING_KINDS,
    REFERENCED_KINDS,
    any_of,
    get_owner,
)
from kubelab.explain.past import split_name
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import OWN_CONTROLLERS, Milestone, is_well_formed
from kubelab.explain.records.holds import find_subject
from kubelab.explain.records.writers import find_request_start
from kubelab.explain.traffic.own_requests import identify_call
from kubelab.explain.traffic.probes import DNS_SERVICE
from kubelab.sim.kernel import Event
from kubelab.sim.records.reason_names import DecisionReason, Reason
from kubelab.sim.records.reasons import Hold, Subject

# What a write of each kind changes for apps that do not refer to the object.
SIDE_EFFECTS = {
    **dict.fromkeys(("Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding"), PERMISSIONS),
    **dict.fromkeys(("NetworkPolicy", "Endpoints", "EndpointSlice"), ROUTING),
    **dict.fromkeys(("Ingress", "IngressClass", "Gateway", "HTTPRoute"), ROUTING),
    **dict.fromkeys(("ResourceQuota", "LimitRange", "CustomResourceDefinition"), ADMISSION),
}
# A write of any other built-in kind, such as a webhook, may affect every app.
UNTRACED_KINDS = {"Key", *(one.kind for one in kinds.ALL)}.difference(
    CHANGING_KINDS, REFERENCED_KINDS, SIDE_EFFECTS
)
ENDS_RETRIES = (MilestoneKind.CREATED, MilestoneKind.RUNNING)
ENDS_POD = (
    MilestoneKind.USER_DELETED,
    MilestoneKind.EVICTED,
    MilestoneKind.POD_COMPLETED,
    MilestoneKind.POD_FAILED,
    MilestoneKind.POD_REMOVED,
    MilestoneKind.REMOVED,
)


class ActionReach:
    """What one story tells. Without an action or an API server, that is everything."""

    def includes(self, subject: Subject, event: int = 0) -> bool:
        """Check whether an object belongs to the story, by now or by an event."""
        return True

    def is_caused(self, subject: Subject) -> bool:
        """Check whether the action affects an object, rather than only follows it."""
        return True

    def is_loaded(self, subject: Subject) -> bool:
        """Check whether the requests of a load that the action has set depend on an app."""
        return False

    def is_endless(self, subject: Subject) -> bool:
        """Check whether an object's app was going in circles when the action came."""
        return False

    def is_long_run(self, hold: Hold) -> bool:
        """Check for the timer of a program with long to run, whose app the user has not changed."""
        return False

    def get_workload(self, subject: Subject) -> Subject:
        """Return the topmost owner of an object, or else the object itself."""
        return subject

    def read(self, cluster: ClusterLike, event: Event, holds: Sequence[Hold] = ()) -> None:
        """Note the dependencies that an event and its new holds reveal."""

    def admit(self, cluster: ClusterLike, milestone: Milestone) -> bool:
        """Check whether the next milestone belongs to the story, and note what it reaches."""
        return True

    def follow_earlier_work(self, subject: Subject | None = None) -> None:
        """Include one app from now on, or all of them, unless they would never come to rest."""


class AppReach(ActionReach):
    """The reach of an action among the apps of a cluster."""

    def __init__(self, cluster: ClusterLike, action: Milestone) -> None:
        self._apps = Dependencies(cluster, action.event)
        self._event = action.event
        # The event in which each app joined the story.
        self._joined: dict[Subject, int] = {}
        self._touched: set[Subject] = set()
        self._loaded: set[Subject] = set()
        # The milestones that can bring another app in, and the events of those that were left out.
        self._causes: dict[int, Milestone] = {}
        self._omitted: set[int] = set()
        self._tells_rules, self._follows_all = True, False
        self._read_action(cluster, action)

    def includes(self, subject: Subject, event: int = 0) -> bool:
        app, workload = self._apps.get_app(subject), self._apps.get_workload(subject)
        joined = self._joined.get(app) or self._joined.get(workload)
        if joined is None:
            return workload not in self._apps.needs and app not in self._apps.needs
        return not event or joined <= event

    def is_caused(self, subject: Subject) -> bool:
        workload = self.get_workload(subject)
        return workload in self._touched or workload not in self._apps.needs

    def is_loaded(self, subject: Subject) -> bool:
        return subject in self._loaded

    def is_endless(self, subject: Subject) -> bool:
        app = self.get_workload(subject)
        if app.kind == "Service" and app not in self._touched:
            # Its endpoints come and go with the rounds of the app that it selects.
            return not self._apps.endless.isdisjoint(self._apps.needs.get(app, ()))
        return app in self._apps.endless

    def is_long_run(self, hold: Hold) -> bool:
        is_run = hold.reason in (Reason.PROGRAM, Reason.JOB_DEADLINE, Reason.POD_DEADLINE)
        return is_run and self._apps.get_app(hold.subject) in self._apps.long_runs

    def get_workload(self, subject: Subject) -> Subject:
        return self._apps.get_workload(subject)

    def follow_earlier_work(self, subject: Subject | None = None) -> None:
        self._follows_all |= subject is None
        for app in [self._apps.get_app(subject)] if subject else self._apps.needs:
            if not self.is_endless(app):
                self._joined.setdefault(app, self._event)

    def read(self, cluster: ClusterLike, event: Event, holds: Sequence[Hold] = ()) -> None:
        self._event = event.id
        for hold in holds:
            self._apps.add_hold(cluster, hold)
            self._update(self._apps.get_app(hold.subject))
        if call := identify_call(event):
            self._update(self._apps.add_call(call))

    def admit(self, cluster: ClusterLike, milestone: Milestone) -> bool:
        subject = _find_concerned(cluster, milestone)
        if subject.kind and subject not in self._apps.owners:
            self._add_object(cluster, subject, milestone)
        app = self._apps.get_app(subject)
        if milestone.kind is MilestoneKind.ACTION:
            self._read_action(cluster, milestone)
        elif milestone.is_user:
            self._read_write(cluster, milestone)
        elif subject.kind and app not in self._touched:
            if self._follows_from_story(cluster, milestone):
                self._touch(app)
            elif not self._touched.isdisjoint(self._list_explanations(app, milestone)):
                self._touch(app, self.get_workload(app))
        if app in self._apps.retrying and milestone.kind in ENDS_RETRIES and not self.includes(app):
            # An earlier action has removed the obstacle.
            self._apps.endless.discard(app)
            if self._follows_all:
                self.follow_earlier_work(app)
        is_told = self.includes(app)
        if milestone.kind is MilestoneKind.RULES:
            is_told = milestone.cause in self._causes or self._tells_rules
        elif subject.kind == "Service":
            # kube-proxy batches its updates, so their causes are not always recorded.
            self._tells_rules = is_told
        if not is_told:
            self._omitted.add(milestone.event)
        elif app in self._touched or self.is_caused(app):
            self._spread(cluster, app, milestone)
        return is_told

    # The two directions.

    def _touch(self, *subjects: Subject) -> None:
        """Include some subjects, and everything that depends on them."""
        pending = list(map(self._apps.get_app, subjects))
        while pending:
            app = pending.pop()
            if app not in self._touched:
                self._touched.add(app)
                self._joined.setdefault(app, self._event)
                pending.append(any_of(app.kind))
                pending += [one for one in self._apps.users.get(app, ()) if not self._is_run(one)]

    def _list_needed(self, subjects: Iterable[Subject]) -> set[Subject]:
        """Return the apps of some subjects, with everything that they depend on."""
        needed: set[Subject] = set()
        pending = list(map(self._apps.get_app, subjects))
        while pending:
            app = pending.pop()
            if app not in needed:
                needed.add(app)
                pending += [*self._apps.needs.get(app, ()), *self._apps.nodes.get(app, ())]
                if not app.key:
                    pending += [one for one in self._apps.needs if one.kind == app.kind]
        return needed

    def _follow(self, subjects: Iterable[Subject]) -> None:
        for app in self._list_needed(subjects):
            self._joined.setdefault(app, self._event)

    def _update(self, app: Subject) -> None:
        """Take account of an app's new dependencies."""
        needs = self._apps.needs.get(app, set())
        if app in self._touched:
            self._follow(one for one in needs if one not in self._joined)
        elif not (self._is_run(app) or self._touched.isdisjoint(needs)):
            self._touch(app)

    def _is_run(self, app: Subject) -> bool:
        """Check for a CronJob's Job. What it uses brings it into a story only if it fails."""
        return self.get_workload(app) != app

    # What the user does.

    def _read_write(self, cluster: ClusterLike, write: Milestone) -> None:
        subject = write.subject
        self._touch(subject, ANY_OBJECT, SIDE_EFFECTS.get(subject.kind, subject))
        if write.kind is MilestoneKind.USER_EVICTED:
            # A drain evicts whatever it finds, and so is about none of those pods.
            return
        self._apps.long_runs.discard(self._apps.get_app(subject))
        if write.is_system:
            self._touch(ADD_ONS)
        if subject.kind in UNTRACED_KINDS:
            self._touch_cluster()
            self._touch(ADMISSION, REPAIR)
        obj = _find_written(cluster, subject, write.event)
        targets = self._apps.relations.list_targets(obj) if obj else []
        self._apps.add(subject, targets)
        self._follow([subject])
        if subject.kind == AUTOSCALER:
            self._touch(*targets)

    def _read_action(self, cluster: ClusterLike, action: Milestone) -> None:
        event = cluster.trace[action.event - 1]
        if action.target.kind == "Pod":
            self._touch(action.target)
            self._follow([action.target])
        elif call := identify_call(event):
            pod, _, host = call.partition(" ")
            destinations = self._apps.list_destinations(host, split_name(pod)[0])
            self._follow([DNS_SERVICE, *destinations])
        elif event.target == "load":
            self._read_load(cluster, event)
        elif event.target == "faults":
            self._read_fault(cluster, event.detail)
        elif event.verb in ("join", "offer"):
            self._touch(any_of("Node"), ROOM)
        elif not action.values["is_request"]:
            self._touch_cluster()
        elif str(event.detail.get("path")).endswith("/eviction"):
            self._follow([any_of(BUDGET)])
        if action.values["may_repair"]:
            self._touch(REPAIR)

    def _read_load(self, cluster: ClusterLike, event: Event) -> None:
        loads = cluster.world.components["load"].loads
        names = event.detail.get("loads") or [event.detail.get("load")]
        for spec in (loads[name].spec for name in names if name in loads):
            url = event.detail.get("url") or spec.url
            host = urlsplit(url if "//" in url else f"//{url}").hostname or ""
            namespace = split_name(spec.source)[0] or spec.namespace
            destinations = self._apps.list_destinations(host, namespace)
            known = [one for one in destinations if one in self._apps.owners]
            needed = self._list_needed(known or [any_of("Service")])
            self._touch(*(one for one in needed if one in self._apps.nodes))
            if known and event.verb == "begin":
                self._loaded |= needed
        # Most of a load's requests leave no trace, so any autoscaled app may be serving them.
        self._touch(*(one for one in self._apps.needs if one.kind == AUTOSCALER))

    def _read_fault(self, cluster: ClusterLike, detail: Obj) -> None:
        """Touch what depends on the components that a fault stops, starts or cuts off."""
        sides = detail.get("groups") or [detail.get("stopped") or detail.get("started") or ()]
        names = next((side for side in sides if all("/" in one for one in side)), sides[0])
        if "grace_seconds" in detail or (names and detail.get("node")):
            # The node stands for its pods' components, but not for those of the control plane.
            names = [f"kubelet/{detail['node']}", *(one for one in names if "/" not in one)]
        for name in names or [detail.get("runtime", "")]:
            role, _, node = name.partition("/")
            if role.startswith("scheduler"):
                self._touch(SCHEDULER, ADD_ONS)
            elif role == "kube-proxy":
                self._touch(ROUTING)
            elif Subject("Node", node) in self._apps.needs:
                self._touch_node(Subject("Node", node))
            elif node and (pod := find_host_pod(cluster, name)):
                self._touch(pod)
            else:
                self._touch_cluster()

    def _touch_node(self, node: Subject) -> None:
        hosted = [app for app, nodes in self._apps.nodes.items() if node in nodes]
        self._touch(node, ROOM, *(app for app in hosted if not self.is_endless(app)))

    def _touch_cluster(self) -> None:
        """Include every app in doubt, except those that would fill the story with their rounds."""
        apps = [
            app for app in self._apps.needs if app.kind == "Service" or not self.is_endless(app)
        ]
        self._touched.update([*apps, ROOM, RESERVED, ROUTING])
        self._touched.difference_update(one for one in apps if one.kind == "Namespace")
        self.follow_earlier_work()

    # What the components do.

    def _add_object(self, cluster: ClusterLike, subject: Subject, milestone: Milestone) -> None:
        """Attribute an object to its owner, or else to the one for which it was written."""
        obj = _find_written(cluster, subject, milestone.event)
        self._apps.owners[subject] = get_owner(obj) if obj else None
        if obj and subject.kind == "Pod" and self.is_caused(subject):
            self._touch(*list_shared_files(obj))
        source = milestone.source
        if milestone.is_user or self._apps.get_app(subject) != subject:
            return
        is_late = (
            milestone.decision and milestone.decision.reason == DecisionReason.START_LATEST_JOB
        )
        if is_late and REPAIR in self._touched:
            # A run that makes up for an outage shows its repair, but the regular ones stay out.
            self._touch(subject)
            self._apps.long_runs.add(subject)
        elif source and not self.includes(source):
            self._apps.add(subject, [source])
        elif milestone.cause in self._omitted and subject.kind != "Node":
            self._apps.add(subject, [])

    def _follows_from_story(self, cluster: ClusterLike, milestone: Milestone) -> bool:
        if milestone.actor.startswith(OWN_CONTROLLERS):
            # What a user's own controller depends on is unknown.
            return True
        if milestone.source and self._apps.get_app(milestone.source) in self._touched:
            return True
        if milestone.kind is MilestoneKind.ADDRESS:
            pod = find_host_pod(cluster, milestone.actor)
            if pod and self.is_caused(pod):
                return True
        cause = self._causes.get(milestone.cause)
        if cause is None:
            return False
        # A scheduler or a kubelet turns to the next pod when it has finished with the last.
        is_queued = milestone.role.startswith(("scheduler", "kubelet"))
        return not (is_queued and cause.target.kind == milestone.target.kind == "Pod")

    def _list_explanations(self, app: Subject, milestone: Milestone) -> list[Subject]:
        """Return what a milestone shows its app to depend on."""
        kind, values = milestone.kind, milestone.values
        if kind is MilestoneKind.CREATED and milestone.is_pod:
            return [SCHEDULER]
        if kind is MilestoneKind.SCHEDULED:
            was_pending = any_of("Node") in self._apps.nodes.get(app, ())
            return [ROOM] if was_pending else []
        if kind in ENDS_POD and milestone.is_pod and milestone.role != "kubelet":
            # A controller ends the pods of a failed node at its next periodic check.
            return [] if self._is_run(app) else list(self._apps.nodes.get(app, ()))
        if values.get("lacks_only_resources"):
            # Not every pod competes with this one, as it would for the limit on pods.
            return [RESERVED, any_of("Node")]
        is_crowded = kind in (MilestoneKind.NO_NODE, MilestoneKind.PREEMPTED)
        is_crowded |= kind in (MilestoneKind.PRESSURE, MilestoneKind.PRESSURE_ENDED)
        is_crowded |= bool(values.get("is_oom") and not values.get("memory_limit"))
        if is_crowded or values.get("is_evicted"):
            return [ROOM]
        return list(self._apps.needs.get(app, ())) if milestone.is_failure else []

    def _spread(self, cluster: ClusterLike, app: Subject, milestone: Milestone) -> None:
        self._causes[milestone.event] = milestone
        if app.kind:
            self._touch(app)
        if milestone.is_pod or app.kind == "Node":
            self._touch(ROOM)
        if RESERVED not in self._touched and _may_reserve_room(cluster, milestone):
            self._touch(RESERVED)
        if milestone.is_pod and milestone.kind in ENDS_POD:
            self._touch(Subject(QUOTA, split_name(milestone.subject.key)[0]))
        if milestone.kind is MilestoneKind.SCHEDULED:
            self._follow([Subject("Node", milestone.note)])


def _may_reserve_room(cluster: ClusterLike, milestone: Milestone) -> bool:
    """Check whether a milestone creates, places or edits a pod that affects reserved room."""
    is_arrival = milestone.kind in (MilestoneKind.CREATED, MilestoneKind.SCHEDULED)
    if not (milestone.is_pod and (is_arrival or milestone.is_user)):
        return False
    pod = _find_written(cluster, milestone.subject, milestone.event)
    return pod is not None and affects_reserved_room(pod)


def _find_concerned(cluster: ClusterLike, milestone: Milestone) -> Subject:
    """Return the object that a milestone is about, or a subject without a kind."""
    if milestone.target.kind:
        return milestone.target
    if milestone.kind is MilestoneKind.DROPPED:
        request = find_request_start(cluster.trace, cluster.trace[milestone.event - 1])
        if request and get(request.detail, "pod"):
            return Subject("Pod", request.detail["pod"])
    if milestone.kind is MilestoneKind.RULES or milestone.is_user:
        return milestone.subject
    if milestone.decision:
        return milestone.decision.subject
    return milestone.source or find_host_pod(cluster, milestone.actor) or milestone.subject


def _find_written(cluster: ClusterLike, subject: Subject, event: int) -> Obj | None:
    """Return an object just after an event or, if the event has removed it, just before."""
    obj = find_subject(cluster.at(event=event), subject)
    obj = obj or find_subject(cluster.at(event=event - 1), subject)
    return obj if obj and is_well_formed(obj) else None
