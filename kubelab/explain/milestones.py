"""A milestone is one fact of a story: who did what to which object, and why."""

from __future__ import annotations

import json
import re
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, freeze, get
from kubelab.explain.actions import NODE_COMMAND_VERBS
from kubelab.explain.past import read_key_at
from kubelab.explain.transitions import USER, Transition
from kubelab.sim.kernel import SECOND, Event

# A cycle does not produce these, so a change to one never repeats the change to another.
UNIQUE_KINDS = ("Pod", "Deployment", "StatefulSet", "DaemonSet", "Service")
# Each node has one of these, and they can share a chapter.
NODE_ROLES = ("kubelet", "kube-proxy")
# A new cluster starts its own workloads within this time.
BOOT_NS = 10 * SECOND
# The label of a restart that the kubelet cannot report.
UNREPORTED = "Restarted"
# A fault calls the first replica of these "the scheduler", as if there were no other.
REPLICATED_COMPONENTS = {
    "apiserver": "API server",
    "controller-manager": "controller manager",
    "scheduler": "scheduler",
}
# The holds that shape a story however briefly they last. Others are told if they outlast a wave.
ORDER_RULES = ("maxUnavailable", "Recreate", "ordered", "ordered removal", "budget")
# Milestones that are further apart than this never compete for a place in the same chapter.
MAX_WAVE_NS = 5 * SECOND
# The topic of a hold's milestone is this prefix and the hold's reason.
HOLD = "hold/"
ACTION_LABELS = {"halt": "Stop", "begin": "Start", "curl": "Request", "resolve": "Lookup"}


class Milestone(NamedTuple):
    """A transition of one subject.

    Attributes:
        event: The event after which a picture shows it.
        kind: The subject's kind. It is empty for a component and for an action without an object.
        group: The subject's workload.
        actor: The component or controller that brought it about.
        decided: The event in which it was requested, if that is an earlier one.
        cause: The event of the nearest milestone among its causes, or 0.
        source: The kind and name of the object that its actor was looking at.
        is_system: Whether the subject is one of the cluster's own, in kube-system.
        reason: The reason that its actor recorded, if any.
    """

    event: int
    ns: int
    transition: Transition
    kind: str = ""
    name: str = ""
    group: str = ""
    actor: str = ""
    decided: int = 0
    cause: int = 0
    source: tuple[str, str] | None = None
    is_system: bool = False
    reason: str = ""

    @property
    def key(self) -> tuple[str, str, str, str]:
        """What milestones must have in common to be told in one clause."""
        text = self.transition.text
        role = self.actor.partition("/")[0]
        note = "" if "{notes}" in text or "{total}" in text else self.transition.note
        # The same verb can take objects of several kinds, but pods have chapters of their own.
        noun = "Pod" if self.subject[0] == "Pod" else ""
        return role if role in NODE_ROLES else self.actor, text, noun, note

    @property
    def subject(self) -> tuple[str, str]:
        return self.kind.rpartition(" ")[2], self.name

    @property
    def step(self) -> tuple[str, ...]:
        """What a milestone has in common with the same step in another round of a cycle."""
        label, note = self.transition.label, self.key[-1]
        # Each round of scaling reaches another size, but another image is news.
        note = self.transition.note if label == "Image pull" else note
        series = self.group or (self.name if self.subject[0] in UNIQUE_KINDS else "")
        return *self.key[:2], self.subject[0], "" if label.startswith("Scaled") else note, series


def get_workload(pod: Obj) -> str:
    """Name the workload of a pod as the user knows it, or return an empty string."""
    owners = get(pod, "metadata", "ownerReferences")
    if not owners or owners[0].get("kind") == "Node":
        return ""
    name = str(owners[0].get("name"))
    stem, _, suffix = name.rpartition("-")
    is_scheduled = owners[0].get("kind") == "Job" and suffix.isdigit() and len(suffix) >= 8
    is_revision = suffix == get(pod, "metadata", "labels", "pod-template-hash")
    return stem if is_scheduled or is_revision else name


def describe_action(cluster: ClusterLike, event: Event) -> Milestone:
    """Return the milestone for an action that is not told by what it writes."""
    label = ACTION_LABELS.get(event.verb, event.verb.replace("_", " ").capitalize())
    if event.verb in ("halt", "begin") and event.detail.get("node"):
        label = "Power cut" if event.verb == "halt" else "Power on"
    elif event.verb in ("act", "ask", "call", "relay"):
        label = "Your action"
    elif event.target == "load" and event.verb == "end":
        label = "Load stopped"
    elif event.verb in NODE_COMMAND_VERBS:
        label = "Command"
    text = "You enlarge the cluster" if event.verb == "join" else cluster.tell(event)
    if event.target == "faults":
        for role, name in REPLICATED_COMPONENTS.items():
            if f"{role}-2" in cluster.world.components:
                text = text.replace(f"the {name}", f"{name} 1")
    text = re.sub("`(.*?)`", r"“\1”", text).rstrip(".")
    return Milestone(event.id, event.ns, Transition(label, "{note}", text, USER))


def read_object(cluster: ClusterLike, revision: int, key: str) -> Obj | None:
    entry = read_key_at(cluster, revision, key) if key.startswith("/registry/") else None
    value = entry and entry.value
    if isinstance(value, bytes):
        try:
            value = freeze(json.loads(value))
        except (ValueError, RecursionError):
            return None
    return value if isinstance(value, Obj) and is_well_formed(value) else None


def is_well_formed(obj: Obj) -> bool:
    """Check the outline of an object, because a direct write to etcd can store anything."""
    has_parts = all(isinstance(obj.get(part, {}), dict) for part in ("metadata", "spec", "status"))
    return has_parts and bool(obj.get("kind") and get(obj, "metadata", "name"))
