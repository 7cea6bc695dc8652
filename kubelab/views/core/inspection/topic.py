"""What a picture is about. Each action sets the subject, and a later click changes it.

The story's subject is read from the trace, so it is also right after Undo or a change from Python.
"""

from __future__ import annotations

from functools import cached_property

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.objects import Obj, get, key_of, name_of, namespace_of
from kubelab.explain.apps.autoscalers import AUTOSCALER, get_target
from kubelab.explain.endings.comparison import is_system
from kubelab.explain.health.inference import Stored, is_active
from kubelab.explain.past import find_object, split_name
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import (
    WORKLOAD_KINDS,
    Milestone,
    get_workload,
    is_well_formed,
    strip_schedule_time,
)
from kubelab.explain.story import get_story
from kubelab.explain.traffic.loads import list_loaded_services
from kubelab.sim.records.reasons import Subject
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.stepping.position import get_subject


def get_app(obj: Obj) -> str:
    """Return `namespace/name` of the workload that an object is part of, or else of the object."""
    return f"{namespace_of(obj)}/{get_workload(obj) or name_of(obj)}"


class Topic:
    """The subject at a cursor, with the apps, the Services and the pod that belong to it.

    Attributes:
        clicked: The item that the user has selected since the latest action, if any.
    """

    def __init__(self, cluster: ClusterLike, cursor: Cursor) -> None:
        self.cluster, self.cursor = cluster, cursor
        self.clicked = get_desk(cluster).clicked

    @property
    def subject(self) -> Subject | None:
        """The clicked item, or else what the chapter is about, or else what the action changed."""
        return next(iter(self._subjects), None)

    @cached_property
    def apps(self) -> list[str]:
        """The apps of the click, of the chapter and of the story so far, in that order."""
        return list(dict.fromkeys(app for one in self._subjects for app in self.list_apps(one)))

    @cached_property
    def services(self) -> list[str]:
        """The keys of the Services that are subjects or select their apps, in the same order."""
        selecting: dict[str, list[str]] = {}
        namespaces = {app.partition("/")[0] for app in self.apps}
        for service in self._stored.list_kind("Service") if self.apps else ():
            if namespace_of(service) not in namespaces:
                continue
            for app in self.list_apps(Subject("Service", key_of(service))):
                selecting.setdefault(app, []).append(key_of(service))
        keys: list[str] = []
        for one in self._subjects:
            if one.kind == "Service":
                keys.append(one.key)
            else:
                keys += [key for app in self.list_apps(one) for key in selecting.get(app, ())]
        return list(dict.fromkeys(keys))

    @property
    def pod(self) -> str:
        """The key of the pod for a picture that has room for only one, or an empty string."""
        return self.clicked_pod or self.story_pod

    @property
    def story_pod(self) -> str:
        """Like `pod`, but regardless of a click. A chapter about another app has its own pod."""
        subject, followed = get_subject(self.cursor), self.cursor.pod
        apps = self.list_apps(subject) if subject else []
        if followed and (not apps or self.list_apps(Subject("Pod", followed))[0] in apps):
            return followed
        subjects = [subject] if subject and apps else self._told
        return next(filter(None, map(self._find_pod, subjects)), "")

    @property
    def clicked_pod(self) -> str:
        """The key of the clicked pod, or of a pod of the clicked workload, Service or node."""
        return self._find_pod(self.clicked) if self.clicked else ""

    def find_pod_on(self, node: str) -> str:
        """Return the key of the pod that matters most on a node, or an empty string."""
        return self._find_pod(Subject("Node", node))

    def list_apps(self, subject: Subject) -> list[str]:
        """Return the app that an object is part of, or the apps that a Service selects."""
        if subject.kind == "Service":
            return list(dict.fromkeys(map(get_app, self._list_pods(subject))))
        if subject.kind == AUTOSCALER and (scaler := self._find(subject)):
            return [get_target(scaler).key]
        if subject.kind not in WORKLOAD_KINDS:
            return []
        if workload := self._workloads.get(subject):
            return [f"{split_name(subject.key)[0]}/{workload}"]
        if subject.kind == "Job":
            return [strip_schedule_time(subject.key)]
        obj = self._find(subject) if subject.kind in ("Pod", "ReplicaSet") else None
        return [get_app(obj) if obj else subject.key]

    @property
    def moment(self) -> SnapshotLike:
        """The stored objects at the cursor."""
        return self._stored.moment

    @cached_property
    def _stored(self) -> Stored:
        return Stored(self.cursor.read_store(self.cluster), 0)

    @cached_property
    def _milestones(self) -> list[Milestone]:
        if not self.cursor.event:
            return []
        story, cut = get_story(self.cluster, self.cursor.event), self.cursor.get_cut()
        # The steps that set up an incident would give its cause away.
        if story.start <= self.cluster.history.hidden_until:
            return []
        return [one for one in story.milestones if cut.includes(one.event)]

    @cached_property
    def _workloads(self) -> dict[Subject, str]:
        return {one.target: one.workload for one in self._milestones if one.workload}

    @cached_property
    def _told(self) -> list[Subject]:
        told = sorted(self._milestones, key=lambda one: (not one.is_user, is_system(one.target)))
        subjects = [get_subject(self.cursor), *(one.target for one in told)]
        for one in told:
            if one.kind is MilestoneKind.ACTION:
                action = self.cluster.trace[one.event - 1]
                subjects += list_loaded_services(self.cluster, action, self.moment)
        return list(dict.fromkeys(one for one in subjects if one and one.kind))

    @property
    def _subjects(self) -> list[Subject]:
        return [self.clicked, *self._told] if self.clicked else self._told

    def _find(self, subject: Subject) -> Obj | None:
        obj = find_object(self._stored.moment, *subject)
        return obj if obj and is_well_formed(obj) else None

    def _list_pods(self, subject: Subject) -> list[Obj]:
        if subject.kind in ("Node", "component"):
            node, pods = split_name(subject.key)[1], self._stored.list_kind("Pod")
            return [pod for pod in pods if get(pod, "spec", "nodeName") == node]
        if subject.kind == "Service":
            return self._list_selected(self._find(subject)) or self._list_once_selected(subject)
        if subject.kind not in WORKLOAD_KINDS:
            return []
        obj, apps = self._find(subject), self.list_apps(subject)
        owned = self._stored.list_pods(obj) if obj else []
        return owned or [pod for pod in self._stored.list_kind("Pod") if get_app(pod) in apps]

    def _list_selected(self, service: Obj | None) -> list[Obj]:
        return (
            self._stored.list_pods(service) if service and get(service, "spec", "selector") else []
        )

    def _list_once_selected(self, service: Subject) -> list[Obj]:
        """Return the pods of a Service as it was before the user changed or deleted it."""
        if not any(one.is_user and one.subject == service for one in self._milestones):
            return []
        before = self.cluster.at(event=get_story(self.cluster, self.cursor.event).start - 1)
        return self._list_selected(find_object(before, *service))

    def _find_pod(self, subject: Subject) -> str:
        if subject.kind == "Pod":
            return subject.key

        # A node has the pods of many apps, and the chapter says which of them matter now.
        chapter = self.cursor.chapter if subject.kind in ("Node", "component") else None
        told = {one.target for one in chapter.milestones} if chapter else set()

        def rank(pod: Obj) -> tuple[bool, ...]:
            is_told, is_followed = ("Pod", key_of(pod)) in told, key_of(pod) == self.cursor.pod
            is_system = namespace_of(pod) == "kube-system"
            return not is_told, not is_followed, is_system, not is_active(pod)

        pods = self._list_pods(subject)
        return key_of(min(pods, key=rank)) if pods else ""
