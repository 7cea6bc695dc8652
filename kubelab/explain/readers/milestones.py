"""A milestone is one fact of a story: who did what to which object, and why."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, controller_of, get
from kubelab.explain.past import split_name
from kubelab.explain.readers.milestone_kinds import (
    DECISION,
    USER,
    MilestoneKind,
    Row,
    choose_case,
)
from kubelab.node.kubelet.pod.container_actions import is_sidecar
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reasons import Decision, Hold, Subject
from kubelab.sim.tree import EMPTY

WORKLOAD_KINDS = ("Pod", "ReplicaSet", "Deployment", "StatefulSet", "DaemonSet", "Job", "CronJob")
# A cycle does not produce these, so a change to one never repeats the change to another.
UNIQUE_KINDS = ("Pod", "Deployment", "StatefulSet", "DaemonSet", "Service")
# Each node has one of these, and they can share a chapter.
NODE_ROLES = ("kubelet", "kube-proxy")
# The names of users' own controllers begin with these.
OWN_CONTROLLERS = ("operator/", "outside/")
SYSTEM = "kube-system"
# A new cluster starts its own workloads within this time.
BOOT_NS = 10 * SECOND
# Milestones that are further apart than this never compete for a place in the same chapter.
MAX_WAVE_NS = 5 * SECOND
NO_SUBJECT = Subject("", "")
# A pod is new if the story has created it, and old if the story is replacing its revision.
NEW, OLD = "new", "old"


class Transition(NamedTuple):
    """What a write does to an object. These become the same fields of a `Milestone`."""

    kind: MilestoneKind
    note: str = ""
    values: Obj = EMPTY


class Milestone(NamedTuple):
    """One fact of a story. `titles.py` puts it into words.

    Attributes:
        event: The event after which a picture shows it.
        note: The value that tells it from others of its kind, such as an image or a node.
        values: The other values that its row refers to.
        subject: An object, a key in etcd (of the kind `Key`), or a component (without a kind).
        actor: The component or controller that brought it about.
        workload: The name of the subject's workload.
        age: `NEW`, `OLD` or nothing.
        decided: The event in which it was requested, if that is an earlier one.
        cause: The event of the nearest milestone among its causes, or 0.
        source: The object that its actor was looking at, or that its hold waits on.
        is_system: Whether the subject is one of the cluster's own, in kube-system.
        decision: The decision that its actor recorded, if any.
        hold: The hold that it tells, if any.
        effects: What the API server added to the request, by the keys of `SERVER_EFFECTS`.
        qualifier: The namespace and a slash, if the subject's app has a namesake in another one.
        narration: What `c.tell` says about the event, for a row that has no text of its own.
        stand_in: The name of the user's class, if one has replaced the actor.
        container: The container that it is about, if its pod has others.
        has_own_name: Whether the subject is a pod that the user named, and a workload has adopted.
    """

    event: int
    ns: int
    kind: MilestoneKind
    note: str = ""
    values: Obj = EMPTY
    subject: Subject = NO_SUBJECT
    actor: str = ""
    workload: str = ""
    age: str = ""
    decided: int = 0
    cause: int = 0
    source: Subject | None = None
    is_system: bool = False
    decision: Decision | None = None
    hold: Hold | None = None
    effects: Obj = EMPTY
    narration: str = ""
    qualifier: str = ""
    stand_in: str = ""
    container: str = ""
    has_own_name: bool = False

    @property
    def row(self) -> Row:
        return self.kind.row

    @property
    def name(self) -> str:
        """The subject's name without its namespace."""
        kind, key = self.subject
        return key if kind in ("", "Key") else split_name(key)[1]

    @property
    def qualified_name(self) -> str:
        """The subject's name, with its namespace if that tells it from a namesake."""
        return self.qualifier + self.name

    @property
    def target(self) -> Subject:
        """The pod that an image pull or an action is for, or else the subject."""
        return Subject("Pod", self.values["pod"]) if self.values.get("pod") else self.subject

    @property
    def end(self) -> int:
        """The first event that its chapter can be drawn at. A command has to reach its pod."""
        return max(self.event, int(self.values.get("effect_event", 0)))

    @property
    def is_user(self) -> bool:
        return self.row.topic == USER

    @property
    def is_built_in(self) -> bool:
        """Whether the actor is known to decide as Kubernetes does."""
        if self.stand_in or self.actor == "cluster":
            return False
        return self.actor.startswith("outside/kube-") or not self.actor.startswith(OWN_CONTROLLERS)

    @property
    def names_actor(self) -> bool:
        """Whether its title says who acts. That of a container's exit, for example, does not."""
        text = self.row.text
        template = text if isinstance(text, str) else text[choose_case(text, self.values)]
        has_name = "{actor}" in template or "{request}" in template
        return has_name or self.is_user or self.kind is MilestoneKind.RULES

    @property
    def is_passive(self) -> bool:
        """Whether it is about a wait or a container, of which a component only keeps a record."""
        kinds = (MilestoneKind.HOLD, MilestoneKind.EXITED, MilestoneKind.INIT_DONE)
        return self.kind in kinds and not self.names_actor

    @property
    def is_pod(self) -> bool:
        return self.subject.kind == "Pod"

    @property
    def is_failure(self) -> bool:
        return self.row.is_failure and not self.values.get("is_success")

    @property
    def importance(self) -> int:
        if self.values.get("was_unschedulable"):
            # A binding is routine, unless it ends the wait of a pod that had fit nowhere.
            return DECISION
        return self.row.importance_for.get(self.subject.kind, self.row.importance)

    @property
    def role(self) -> str:
        """The actor without its node, or the rule behind a hold."""
        if self.hold:
            return self.hold.reason
        role = self.actor.partition("/")[0]
        return role if role in NODE_ROLES else self.actor

    @property
    def case(self) -> tuple[MilestoneKind, str]:
        """The kind and the case of its title, such as endpoints that are added or removed."""
        return self.kind, choose_case(self.row.text, self.values)

    @property
    def key(self) -> tuple[object, ...]:
        """What milestones must have in common to be told in one clause."""
        # The same verb can take objects of several kinds, but pods have chapters of their own.
        actor = get(self.values, "access", "user") or self.stand_in or self.role
        note = "" if self.row.lists_notes else self.note
        return actor, self.case, self.is_pod, self.container, note

    @property
    def step(self) -> tuple[object, ...]:
        """What a milestone has in common with the same step in another round of a cycle."""
        note = self.note if self.row.note_is_news else ""
        name = self.name if self.subject.kind in UNIQUE_KINDS else ""
        return (
            self.role,
            self.case,
            self.subject.kind,
            self.container,
            note,
            self.qualifier + (self.workload or name),
        )

    @property
    def occurrence(self) -> tuple[object, ...]:
        """What a milestone has in common with the same step for the same object."""
        # A static pod starts before the API has an object for it, so only the note names it.
        return self.step, self.note if self.kind is MilestoneKind.STATIC_POD else self.subject


def list_leading(milestones: Sequence[Milestone]) -> list[Milestone]:
    """Return those of a chapter's milestones that its words begin with."""
    key = milestones[0].key if milestones else None
    return [one for one in milestones if one.key == key]


def get_workload(pod: Obj) -> str:
    """Name the workload of a pod as the user knows it, or return an empty string."""
    owner = controller_of(pod)
    if not owner or owner.get("kind") == "Node":
        return ""
    name = str(owner.get("name"))
    if owner.get("kind") == "Job":
        return strip_schedule_time(name)
    stem, _, suffix = name.rpartition("-")
    return stem if suffix == get(pod, "metadata", "labels", "pod-template-hash") else name


def has_own_name(obj: Obj) -> bool:
    """Check for a pod whose name does not come from the workload that owns it."""
    if obj.get("kind") != "Pod" or get(obj, "metadata", "generateName") or not get_workload(obj):
        return False
    owner = controller_of(obj) or Obj()
    is_derived = obj["metadata"]["name"].startswith(f"{owner.get('name')}-")
    return owner.get("kind") in WORKLOAD_KINDS and not is_derived


def distinguish_container(pod: Obj, name: str) -> str:
    """Return a container's name, unless it is the only one that its pod keeps running."""
    sidecars = filter(is_sidecar, get(pod, "spec", "initContainers") or ())
    names = [one.get("name") for one in (*(get(pod, "spec", "containers") or ()), *sidecars)]
    return "" if names in ([], [name]) else name


def strip_schedule_time(job: str) -> str:
    """Return the name of the CronJob that has named a Job, or else the Job's own name."""
    stem, _, suffix = job.rpartition("-")
    return stem if suffix.isdigit() and len(suffix) >= 8 else job


def read_object(cluster: ClusterLike, revision: int, key: str) -> Obj | None:
    is_object = key.startswith("/registry/") and "apiserver-1" in cluster.world.components
    obj = cluster.at(revision=revision).decode_key(key) if is_object else None
    return obj if obj and is_well_formed(obj) else None


def is_well_formed(obj: Obj) -> bool:
    """Check the outline of an object, because a direct write to etcd can store anything."""
    has_parts = all(isinstance(obj.get(part, {}), dict) for part in ("metadata", "spec", "status"))
    return has_parts and bool(obj.get("kind") and get(obj, "metadata", "name"))
