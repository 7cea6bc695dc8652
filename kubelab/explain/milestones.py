"""Pick the events that a story is told from: meaningful writes, and a few that write nothing."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, freeze, get, namespace_of
from kubelab.control_plane.controllers.deployment.rolling import REVISION
from kubelab.control_plane.controllers.podautoscaler.horizontal import HorizontalController
from kubelab.explain import transitions
from kubelab.explain.actions import REJECTION_CODES, is_direct_etcd_write, is_user_action
from kubelab.explain.idle import RAFT_TIMERS
from kubelab.explain.past import read_key_at
from kubelab.explain.transitions import NETWORK, USER, Transition
from kubelab.explain.writers import iter_causes
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.templates import format_subject
from kubelab.sim.trace import Trace

HEARTBEAT_KEYS = ("/registry/leases/", "/registry/events/", "/registry/masterleases/", "compact_")
# These only accompany other objects, unless the user writes them.
BOOKKEEPING_KINDS = ("Endpoints", "ControllerRevision", "IPAddress", "CSINode", "RangeAllocation")
BOOKKEEPING_OBJECTS = (("ConfigMap", "kube-root-ca.crt"), ("ServiceAccount", "default"))
# A cycle does not produce these, so a change to one never repeats the change to another.
UNIQUE_KINDS = ("Pod", "Deployment", "StatefulSet", "DaemonSet")
# A new cluster starts its own workloads within this time.
BOOT_NS = 10 * SECOND
# etcd may have compacted older revisions, in which case reading one replays the simulation.
UNCOMPACTED_NS = 300 * SECOND
NODE_COMMAND_VERBS = ("shell", "login", "login_input")
# A fault calls the first replica of these "the scheduler", as if there were no other.
REPLICATED_COMPONENTS = {
    "apiserver": "API server",
    "controller-manager": "controller manager",
    "scheduler": "scheduler",
}
ACTION_LABELS = {"halt": "Stop", "begin": "Start", "curl": "Request", "resolve": "Lookup"}


class Milestone(NamedTuple):
    """A transition of one subject. `group` names its workload, and `kind` may be empty."""

    event: int
    ns: int
    transition: Transition
    kind: str = ""
    name: str = ""
    group: str = ""

    @property
    def key(self) -> tuple[str, str, str]:
        """What milestones must have in common to be told in one clause."""
        return self.kind.removeprefix("old "), self.transition.label, self.transition.text

    @property
    def subject(self) -> tuple[str, str]:
        return self.kind.removeprefix("old "), self.name

    @property
    def series(self) -> str:
        """What the subjects of the rounds of one cycle have in common."""
        return self.group or (self.name if self.kind.endswith(UNIQUE_KINDS) else "")


def is_action(event: Event) -> bool:
    """Check whether an event is something that the user did, and so can begin a story."""
    if event.actor != "you":
        return False
    if event.target == "load" or event.verb in ("join", "operate"):
        return event.cause is None
    if event.verb in NODE_COMMAND_VERBS:
        return event.detail.get("command") not in (None, "", "exit")
    is_question = str(event.detail.get("path", "")).endswith("reviews")
    return (is_user_action(event) and not is_question) or is_direct_etcd_write(event)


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
    return Milestone(event.id, event.ns, Transition(label, "{notes}", text.rstrip("."), USER))


class MilestoneReader:
    """Reads the events of one story, in order."""

    def __init__(self, boot_ends_ns: int) -> None:
        self.boot_ends_ns = boot_ends_ns
        self.revision = 0
        # The pods that the story has created, as opposed to those that it found.
        self.new_pods: set[str] = set()
        self.growing_workloads: set[str] = set()
        # The priority of each pod that is nominated for a node, by UID.
        self.nominated: dict[str, int] = {}
        self.has_fault = False

    def read(self, cluster: ClusterLike, event: Event) -> list[Milestone]:
        """Return the milestones in an event. Most events have none."""
        detail = event.detail
        if "change" in detail and "revision" in detail:
            writes = (*detail.get("earlier", ()), detail)
            return [one for write in writes for one in self._read_write(cluster, event, write)]
        if is_action(event) and event.verb not in ("act", "ask", "call", "relay"):
            self.has_fault |= event.target == "faults"
            return [describe_action(cluster, event)]
        milestone = _read_other_event(cluster, event) if detail else None
        if milestone and milestone.transition.label == "Election" and self.has_fault:
            # An election's causes lead back to the boot, even if it replaces a stopped leader.
            return [milestone]
        if milestone is None or self._is_boot(cluster.trace, event):
            return []
        # Opening a saved cluster is its first action, after which its components boot again.
        if event.ns < self.boot_ends_ns and getattr(cluster.world, "is_reopened", False):
            return [milestone] if cluster.trace.get_causal_chain(event.id)[0] > 1 else []
        return [milestone]

    def _is_boot(self, trace: Trace, event: Event) -> bool:
        if event.ns >= self.boot_ends_ns:
            return False
        return not is_action(trace[trace.get_causal_chain(event.id)[0] - 1])

    def _read_write(self, cluster: ClusterLike, event: Event, write: Obj) -> Iterator[Milestone]:
        # Every etcd member applies the same write, but only the first one counts.
        revision, trace = int(write["revision"]), cluster.trace
        if revision <= self.revision:
            return
        self.revision = revision
        for key in write.get("keys") or [str(write.get("key"))]:
            if key.startswith(HEARTBEAT_KEYS) or _is_old_node_report(cluster, event, key):
                continue
            is_system = "/kube-" in key or key.count("/") < 4 or key.endswith("/kubernetes")
            is_system |= "/apiservices/" in key
            if is_system and self._is_boot(trace, event):
                continue
            try:
                old, new = (read_object(cluster, at, key) for at in (revision - 1, revision))
            except ValueError:
                # A member that catches up applies revisions that the history has discarded.
                continue
            request = _find_request(trace, event)
            if obj := new or old:
                subject = self._identify(cluster, revision, obj, is_new=old is None)
                self._track_nomination(obj, is_deleted=new is None)
                for transition in _list_transitions(obj, old, new, request):
                    yield Milestone(event.id, event.ns, self._qualify(transition, obj), *subject)
            elif write.get("expired"):
                expiry = Transition("Expired", "{who} expire{s} with the lease")
                yield Milestone(event.id, event.ns, expiry, "Key", key)
            elif request.actor.startswith("you") and "/ranges/" not in key:
                verb = str(write["change"])
                edit = Transition(verb.title(), f"You {verb} {{who}}", topic=USER)
                yield Milestone(event.id, event.ns, edit, "Key", key)

    def _track_nomination(self, obj: Obj, *, is_deleted: bool) -> None:
        uid = str(obj["metadata"].get("uid"))
        self.nominated.pop(uid, None)
        if obj["kind"] == "Pod" and get(obj, "status", "nominatedNodeName"):
            if not (is_deleted or get(obj, "spec", "nodeName")):
                self.nominated[uid] = _get_priority(obj)

    def _qualify(self, transition: Transition, obj: Obj) -> Transition:
        """Mention a nomination, which takes up room on a node where no picture shows a pod."""
        if transition.label == "No node":
            if any(priority > _get_priority(obj) for priority in self.nominated.values()):
                text = f"{transition.text}, counting the room reserved for higher-priority pods"
                return transition._replace(text=text)
        return transition

    def _identify(
        self, cluster: ClusterLike, revision: int, obj: Obj, *, is_new: bool
    ) -> tuple[str, str, str]:
        """Return the kind, name and workload under which an object appears in titles."""
        kind, name = str(obj["kind"]), str(obj["metadata"].get("name"))
        if kind == "EndpointSlice":
            service = get(obj, "metadata", "labels", "kubernetes.io/service-name")
            return "Service", service or name, ""
        if kind != "Pod":
            return kind, name, ""
        uid = str(obj["metadata"].get("uid"))
        workload = get_workload(obj)
        if is_new:
            self.new_pods.add(uid)
            self.growing_workloads.add(workload)
        if uid in self.new_pods:
            return "new Pod", name, workload
        is_old = workload in self.growing_workloads and _is_outdated(cluster, revision, obj)
        return "old Pod" if is_old else "Pod", name, workload


def _get_priority(pod: Obj) -> int:
    priority = get(pod, "spec", "priority")
    return priority if isinstance(priority, int) else 0


def _is_outdated(cluster: ClusterLike, revision: int, pod: Obj) -> bool:
    """Check whether a pod belongs to an earlier revision of a Deployment."""
    numbers = []
    obj: Obj | None = pod
    for kind in ("ReplicaSet", "Deployment"):
        owners = get(obj, "metadata", "ownerReferences")
        if not owners or owners[0].get("kind") != kind:
            return False
        key = f"/registry/{kind.lower()}s/{namespace_of(pod)}/{owners[0].get('name')}"
        obj = read_object(cluster, revision, key)
        numbers.append(str(get(obj, "metadata", "annotations", REVISION)))
    return all(map(str.isdecimal, numbers)) and int(numbers[0]) < int(numbers[1])


def _list_transitions(
    obj: Obj, old: Obj | None, new: Obj | None, request: Event
) -> list[Transition]:
    kind = str(obj["kind"])
    if request.actor.startswith("you") and request.detail.get("kind", kind) == kind:
        own = transitions.describe_user_write(old, new, request.detail.get("subresource", ""))
        return [own] if own else []
    if kind in BOOKKEEPING_KINDS or (kind, obj["metadata"].get("name")) in BOOKKEEPING_OBJECTS:
        return []
    group = str(obj.get("apiVersion")).rpartition("/")[0]
    is_custom = "." in group and not group.endswith(".k8s.io")
    # The fields of a custom resource can have any shape, so only their differences are read.
    if is_custom and old and new:
        return [transitions.describe_edit(old, new)]
    results = list(transitions.iter_transitions(kind, old, new))
    if str(request.detail.get("user")).endswith(f":{HorizontalController.account}"):
        return [
            one._replace(text=f"{one.text} by its autoscaler")
            if request.detail.get("subresource") == "scale"
            else one
            for one in results
        ]
    if not request.actor.startswith(("operator/", "outside/")):
        return results
    if not results and old and new:
        results = [transitions.describe_edit(old, new)]
    name = request.actor.partition("/")[2].replace("{", "{{").replace("}", "}}")
    name = f"controller {name}" if request.actor.startswith("operator/") else name
    return [one._replace(text=f"{one.text} by {name}", topic="") for one in results]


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


def _find_request(trace: Trace, write: Event) -> Event:
    """Return the request that a write fulfills, or the write itself if there was none."""
    for cause in iter_causes(trace, write):
        if cause.verb == "request" or cause.actor == "you/etcd":
            return cause
        # A write that waited for a new leader is not the work of the request before that election.
        if cause.verb in ("watch_response", *RAFT_TIMERS):
            break
    return write


def _is_old_node_report(cluster: ClusterLike, event: Event, key: str) -> bool:
    """Recognize a node's periodic status report without reading a compacted revision."""
    if not key.startswith("/registry/minions/") or cluster.world.now - event.ns < UNCOMPACTED_NS:
        return False
    report = cluster.trace[(_find_request(cluster.trace, event).cause or event.id) - 1]
    return report.verb in ("report_node", "report_nodes") and "event" not in report.detail


def _read_other_event(cluster: ClusterLike, event: Event) -> Milestone | None:
    detail, verb = event.detail, event.verb
    kind = name = ""
    if verb == "pull_image" and "image" in detail and "error" not in detail:
        kind, name = "Node", event.target.partition("/")[2]
        image = detail["image"].rpartition("/")[2]
        result = Transition("Image pull", "{who} pull{s} {notes}", image, is_minor=True)
    elif verb == "sync" and detail.get("changed") and event.target.startswith("kube-proxy"):
        node = event.target.partition("/")[2]
        # Hollow nodes have no kube-proxy of their own, so a list of nodes would leave them out.
        where = "" if "kubelets" in cluster.world.components else " on {notes}"
        result = Transition("Rules", f"kube-proxy updates its rules{where}", node, NETWORK, True)
    elif verb == "halt" and event.actor == "faults" and detail.get("node"):
        kind, name = "Node", detail["node"]
        result = Transition("Power off", "{who} power{s} off")
    elif verb == "vote_result" and detail.get("role") == "leader":
        note = f"{event.target} is elected as the etcd leader"
        result = Transition("Election", "{note}", note)
    elif "leader" in detail and detail.get("act") in ("lead", "stop leading"):
        name = format_subject(event.target)
        if detail["act"] == "lead":
            result = Transition("New leader", "{who} acquire{s} the leader Lease")
        else:
            result = Transition("Lease lost", "{who} lose{s} the leader Lease and stop{s} working")
    elif verb == "response" and _is_refusal(event):
        name, source = format_subject(event.target), cluster.trace[(event.cause or event.id) - 1]
        message = str(detail.get("message") or source.detail.get("message") or detail["code"])
        note = message.rpartition(" is forbidden: ")[2].rstrip(".")
        resource = str(detail.get("path")).partition("?")[0].rpartition("/")[2]
        is_create = detail.get("method") == "POST" and resource.isalpha() and resource.endswith("s")
        purpose = f" to create {resource}" if is_create else ""
        text = f"A request from {{who}}{purpose} fails ({{note}})"
        result = Transition("Refused", text, note, is_minor=True)
    elif detail.get("outcome") == "failure" and detail.get("in_a_row") == detail.get("threshold"):
        kind, name = "Pod", str(detail.get("pod")).rpartition("/")[2]
        # With the probe in the text, a liveness failure is no repeat of a readiness failure.
        text = f"{{who}} fail{{s}} the {detail.get('probe')} probe"
        result = Transition("Probe fails", text, is_minor=True)
    elif detail.get("waits_for") and event.target.startswith("kubelet"):
        kind, name = "Pod", str(detail.get("pod")).rpartition("/")[2]
        reasons = detail["waits_for"]
        reason = reasons if isinstance(reasons, str) else reasons[0]
        note = str(detail.get("event", "")).partition(": ")[2] or f"waiting for {reason}"
        result = Transition("Blocked", "{who} cannot start yet ({note})", note, is_minor=True)
    elif "mistake" in detail:
        result = Transition("Error", "{note}", cluster.tell(event).rstrip("."), is_minor=True)
    elif event.target.startswith("tools/") and verb in ("answered", "resolved"):
        if _find_user_tool(cluster.trace, event) != event.target:
            return None
        label = "Response" if verb == "answered" else "DNS"
        result = Transition(label, "{note}", cluster.tell(event).rstrip("."))
    elif verb in ("packet", "transmit") and detail.get("why") and detail.get("verdict") != "late":
        if not _find_user_tool(cluster.trace, event):
            return None
        # Without the source address, the title has room for the reason.
        note = re.sub(r"packet \S+ > ", "a packet to ", cluster.tell(event)).rstrip(".")
        result = Transition("Not delivered", "{note}", note, is_minor=True)
    else:
        return None
    return Milestone(event.id, event.ns, result, kind, name)


def _find_user_tool(trace: Trace, event: Event) -> str:
    """Return the component that runs the user's request or lookup behind an event, if any."""
    actions = filter(is_action, iter_causes(trace, event))
    return next((one.target for one in actions if one.target.startswith("tools/")), "")


def _is_refusal(response: Event) -> bool:
    code = response.detail.get("code") or 0
    if response.target == "you":
        return code >= 400 and response.detail.get("method") != "GET"
    if response.actor == response.target:
        # A restarted API server tries to create its built-in objects, which already exist.
        return False
    return code in REJECTION_CODES and "/events" not in response.detail.get("path", "")
