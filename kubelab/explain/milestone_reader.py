"""Pick the events that a story is told from: meaningful writes, holds, and a few other events."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, namespace_of
from kubelab.control_plane.controllers.deployment.rolling import REVISION
from kubelab.explain import transitions
from kubelab.explain.actions import REJECTION_CODES, get_action_log, is_action
from kubelab.explain.decisions import describe_decision
from kubelab.explain.holds import describe_hold, fill_hold_text, get_reason
from kubelab.explain.milestones import (
    HOLD,
    MAX_WAVE_NS,
    ORDER_RULES,
    UNREPORTED,
    Milestone,
    describe_action,
    get_workload,
    read_object,
)
from kubelab.explain.outages import Outages, list_unstarted_components
from kubelab.explain.past import find_object, split_name
from kubelab.explain.sentences import join_sentences, shorten_message
from kubelab.explain.transitions import DROPPED, NETWORK, USER, Transition
from kubelab.explain.waits import MIN_WAIT_NS
from kubelab.explain.writers import get_author, get_decision, iter_causes, list_messages
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.plurals import join_names
from kubelab.sim.reasons import Decision, Hold
from kubelab.sim.templates import format_subject
from kubelab.sim.trace import Trace

HEARTBEAT_KEYS = ("/registry/leases/", "/registry/events/", "/registry/masterleases/", "compact_")
# These only accompany other objects, unless the user writes them.
BOOKKEEPING_KINDS = ("Endpoints", "ControllerRevision", "IPAddress", "CSINode", "RangeAllocation")
BOOKKEEPING_OBJECTS = (("ConfigMap", "kube-root-ca.crt"), ("ServiceAccount", "default"))
# etcd may have compacted older revisions, in which case reading one replays the simulation.
UNCOMPACTED_NS = 300 * SECOND
# A pod's status or a rejected request already tells these, or they only restate another hold.
RESTATED_HOLDS = (
    "unschedulable", "probe fails", "pulling", "pull failed", "cannot start", "crash back-off",
    "refused", "retry", "no metrics", "mount", "volume binding",
)  # fmt: skip
SYSTEM = "kube-system"
# The decision behind a write is about something else than these, or says less than they do.
SIDE_EFFECTS = (
    "Endpoints", "No node", "Exit", "Init done", "Restart", "Running", "Ready", "Completed",
    "Pull fails", "Cannot start", "Metrics", "Bound", *transitions.BACK_OFFS,
)  # fmt: skip
# The prefix of the decisions in which a kubelet kills a container.
KILL = "kill-"
# A kubelet's decision to stop a pod. No write tells of it if a new list simply lacks the pod.
VANISHED = "terminate-pod"
ALWAYS_PULLS = "The node has the image, but imagePullPolicy Always asks the registry again"
RESERVED = ", counting the room reserved for higher-priority pods"
OWN_CONTROLLERS = ("operator/", "outside/")
# The decisions that are told although they write nothing. `{note}` is the decision's action.
ANNOUNCEMENTS = {
    "lead": Transition(
        "New leader",
        "{who} acquire{s} the leader Lease",
        why="The Lease was free or had expired, and only its holder may act",
    ),
    "stop-leading": Transition(
        "Lease lost",
        "{who} lose{s} the leader Lease",
        why="A leader that cannot renew its Lease must stop working",
    ),
    "signal-after-hook": Transition("Signal", "{actor} tell{v} {who} to stop"),
    VANISHED: Transition("Stopped", "{actor} stop{v} {who}"),
    "add-nodes": Transition("Scale-up", "{actor} {note}"),
    KILL: Transition("Killed", "{actor} kill{v} the container in {who}"),
}


class MilestoneReader:
    """Reads the events of one story, in order."""

    def __init__(self, boot_ends_ns: int) -> None:
        self.boot_ends_ns = boot_ends_ns
        self.revision = 0
        # The pods that the story has created, as opposed to those that it found.
        self.new_pods: set[str] = set()
        self.growing_workloads: set[str] = set()
        self.has_fault = self.may_drop = self.is_retrying = False
        # The last milestone in each event, and the first event that applied each revision.
        self.events: dict[int, Milestone] = {}
        self.writes: dict[int, int] = {}

    def read(
        self, cluster: ClusterLike, event: Event, holds: Sequence[Hold] = ()
    ) -> list[Milestone]:
        """Return the milestones in an event and in the holds that it begins. Most have none."""
        found = self._read_event(cluster, event)
        for hold in holds:
            found += self._read_hold(cluster, event, hold)
        if not found:
            return found
        cause = self._find_cause(cluster.trace, event)
        if found[0].transition.label == "Image pull" and cause:
            # The runtime does not know which pod an image is for.
            found[0] = found[0]._replace(is_system=self.events[cause].is_system)
        self.events[event.id] = found[-1]
        return [one._replace(cause=cause) for one in found]

    def _find_cause(self, trace: Trace, event: Event) -> int:
        """Return the nearest recent milestone among the causes of an event, or 0."""
        earliest_ns = event.ns - MAX_WAVE_NS
        # etcd stores writes in batches, so only its record leads to the right request.
        while (number := event.detail.get("request_event") or event.cause or 0) > trace.begins:
            if number >= event.id:
                break
            event = trace[number - 1]
            if "change" in event.detail:
                number = self.writes.get(event.detail.get("revision", 0), number)
            if number in self.events:
                return int(number)
            if event.ns < earliest_ns:
                break
        return 0

    def _read_hold(self, cluster: ClusterLike, event: Event, hold: Hold) -> list[Milestone]:
        """Tell a rule that holds something up. A long timer gets a countdown instead."""
        row = get_reason(hold)
        # While a drain repeats its eviction, no pause is long enough for a countdown.
        is_short = self.is_retrying or hold.until_ns - event.ns < MIN_WAIT_NS
        is_short_delay = hold.reason == "probe delay" and is_short
        is_open = not hold.until_ns or hold.reason == "hook"
        is_rule = row.blocks and is_open and hold.reason not in RESTATED_HOLDS
        if not (is_rule or is_short_delay or hold.reason in ORDER_RULES):
            return []
        if self._is_boot(cluster, event):
            return []
        if hold.reason == "all nodes down" and list_unstarted_components(cluster, event.id):
            # The nodes have not failed. They are waiting for the rest of the cluster.
            return []
        what, _, why = re.sub(", because ", "\n", describe_hold(hold), count=1).partition("\n")
        why = join_sentences([why, fill_hold_text(row.rule, hold) * (not is_short_delay)])
        transition = Transition(row.label, "{notes}", what, HOLD + hold.reason, True, why)
        namespace, name = split_name(hold.subject.key)
        subject = hold.subject.kind, name, "" if hold.subject.kind == "Pod" else name
        if hold.subject.kind == "Pod":
            subject = self._identify_pod(cluster, event, hold.subject.key)
        source = (hold.on.kind, split_name(hold.on.key)[1]) if hold.on else None
        milestone = Milestone(event.id, event.ns, transition, *subject, hold.reason, source=source)
        return [milestone._replace(is_system=namespace == SYSTEM)]

    def _identify_pod(self, cluster: ClusterLike, event: Event, key: str) -> tuple[str, str, str]:
        has_store = "apiserver-1" in cluster.world.components
        pod = find_object(cluster.at(event=event.id), "Pod", key) if has_store else None
        is_new = pod and pod["metadata"].get("uid") in self.new_pods
        return "new Pod" if is_new else "Pod", split_name(key)[1], get_workload(pod or Obj())

    def _read_event(self, cluster: ClusterLike, event: Event) -> list[Milestone]:
        detail = event.detail
        if "change" in detail and "revision" in detail:
            writes = (*detail.get("earlier", ()), detail)
            return [one for write in writes for one in self._read_write(cluster, event, write)]
        if is_action(cluster, event) and event.verb not in ("act", "ask", "call", "relay"):
            self.has_fault |= event.target == "faults"
            return [describe_action(cluster, event)]
        milestone = _read_other_event(cluster, event) if detail else None
        if milestone and milestone.transition.label == "Election" and self.has_fault:
            # An election's causes lead back to the boot, even if it replaces a stopped leader.
            return [milestone]
        if milestone is None or self._is_boot(cluster, event):
            return []
        if milestone.transition.label == DROPPED:
            # Drops can go on forever, so only the first after a relevant change is news.
            is_news, self.may_drop = self.may_drop, False
            return [milestone] if is_news else []
        self.is_retrying |= event.target == "you" and detail.get("code") == 429
        if milestone.kind == "Pod":
            kind, name, group = self._identify_pod(cluster, event, milestone.name)
            milestone = milestone._replace(kind=kind, name=name, group=group)
        # Opening a saved cluster is its first action, after which its components boot again.
        if event.ns < self.boot_ends_ns and cluster.world.is_reopened:
            return [milestone] if cluster.trace.get_causal_chain(event.id)[0] > 1 else []
        return [milestone]

    def _is_boot(self, cluster: ClusterLike, event: Event) -> bool:
        if event.ns >= self.boot_ends_ns:
            return False
        return not get_action_log(cluster).has_story(cluster.trace.get_root_cause_id(event.id))

    def _read_write(self, cluster: ClusterLike, event: Event, write: Obj) -> Iterator[Milestone]:
        # Every etcd member applies the same write, but only the first one counts.
        revision, trace = int(write["revision"]), cluster.trace
        if revision <= self.revision:
            return
        self.revision, self.writes[revision] = revision, event.id
        author, decision = get_author(event), get_decision(event)
        request = event.detail.get("request_event", 0)
        request = trace[request - 1] if request > trace.begins else event
        actor = decision.actor if decision and not author.startswith(OWN_CONTROLLERS) else author
        # The API server's gateway only passes on the request of a program on a node or in a pod.
        actor = "an API client" if actor.startswith("door/") else actor
        source = decision and (decision.subject.kind, split_name(decision.subject.key)[1])
        for key in write.get("keys") or [str(write.get("key"))]:
            if key.startswith(HEARTBEAT_KEYS) or _is_old_node_report(cluster, event, key):
                continue
            is_system = "/kube-" in key or key.count("/") < 4 or key.endswith("/kubernetes")
            is_system |= "/apiservices/" in key
            if is_system and self._is_boot(cluster, event):
                continue
            try:
                old, new = (read_object(cluster, at, key) for at in (revision - 1, revision))
            except ValueError:
                # A member that catches up applies revisions that the history has discarded.
                continue
            if _is_mirror_pod(new) and list_unstarted_components(cluster, event.id):
                # While a cluster is being assembled, the static pod's own start is the news.
                continue
            if obj := new or old:
                subject = self._identify(cluster, revision, obj, is_new=old is None)
                self.may_drop |= obj["kind"] == "NetworkPolicy" or (
                    obj["kind"] == "Pod" and (old is None or author == "you")
                )
                mutations = event.detail.get("mutations", Obj())
                is_told = new and (author == "you" or old is None)
                effects = list(
                    transitions.iter_server_effects(old, obj, mutations) if is_told else ()
                )
                decided, is_system = request.cause or 0, namespace_of(obj) == SYSTEM
                for one in _list_transitions(obj, old, new, author, request):
                    # The kill has been told, and the exit is no further news.
                    if not (one.label == "Exit" and decision and decision.reason.startswith(KILL)):
                        reason = _get_reason(decision, one)
                        reason = join_sentences([reason, *effects]) if effects else reason
                        fact = Milestone(event.id, event.ns, one, *subject, actor, decided)
                        yield fact._replace(source=source, is_system=is_system, reason=reason)
            elif write.get("expired"):
                expiry = Transition("Expired", "{who} expire{s} with the lease")
                yield Milestone(event.id, event.ns, expiry, "Key", key)
            elif author == "you" and "/ranges/" not in key:
                verb = str(write["change"])
                edit = Transition(verb.title(), f"You {verb} {{who}}", topic=USER)
                yield Milestone(event.id, event.ns, edit, "Key", key)

    def _identify(
        self, cluster: ClusterLike, revision: int, obj: Obj, *, is_new: bool
    ) -> tuple[str, str, str]:
        """Return the kind, name and workload under which an object appears in titles."""
        kind, name = str(obj["kind"]), str(obj["metadata"].get("name"))
        if kind == "EndpointSlice":
            service = get(obj, "metadata", "labels", "kubernetes.io/service-name")
            return "Service", service or name, ""
        if kind == "ReplicaSet":
            is_old = _is_outdated(cluster, revision, obj)
            return "old ReplicaSet" if is_old else kind, name, get_workload(obj)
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


def _get_reason(decision: Decision | None, transition: Transition) -> str:
    """Return what a write's decision says about one of its transitions."""
    if transition.label == "No node" and decision:
        # A nomination takes up room on a node where no picture shows a pod.
        why = transition.why + RESERVED * bool(decision.values.get("is_reserved"))
        taints = decision.values.get("taints")
        return f"{why}. The pod has no toleration for {join_names(taints)}" if taints else why
    if decision is None or transition.topic == USER or transition.label in SIDE_EFFECTS:
        return ""
    if transition.label == "Pods unready" and decision.subject.kind != "Pod":
        return ""
    text = describe_decision(decision)
    if transition.label == "Scheduled" and text.reason.startswith("it "):
        return f"{transition.note} {text.reason.removeprefix('it ')}"
    if text.reason or transition.why or decision.reason.startswith("report-"):
        return text.reason
    return f"It {text.action}"


def _is_mirror_pod(obj: Obj | None) -> bool:
    return bool(get(obj, "metadata", "annotations", "kubernetes.io/config.mirror"))


def _is_outdated(cluster: ClusterLike, revision: int, part: Obj) -> bool:
    """Check whether a pod or a ReplicaSet belongs to an earlier revision of a Deployment."""
    is_pod = part["kind"] == "Pod"
    numbers = [] if is_pod else [str(get(part, "metadata", "annotations", REVISION))]
    obj: Obj | None = part
    for kind in ("ReplicaSet", "Deployment") if is_pod else ("Deployment",):
        owners = get(obj, "metadata", "ownerReferences")
        if not owners or owners[0].get("kind") != kind:
            return False
        key = f"/registry/{kind.lower()}s/{namespace_of(part)}/{owners[0].get('name')}"
        obj = read_object(cluster, revision, key)
        numbers.append(str(get(obj, "metadata", "annotations", REVISION)))
    return all(map(str.isdecimal, numbers)) and int(numbers[0]) < int(numbers[1])


def _list_transitions(
    obj: Obj, old: Obj | None, new: Obj | None, author: str, request: Event
) -> list[Transition]:
    kind = str(obj["kind"])
    if author == "you" and request.detail.get("kind", kind) == kind:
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
    if not results and old and new and author.startswith(OWN_CONTROLLERS):
        return [transitions.describe_edit(old, new)]
    if author == "you":
        # These are side effects of a request about another object.
        return [
            one._replace(text=one.text.replace("{actor}", "The API server").replace("{v}", "s"))
            for one in results
        ]
    return results


def _is_old_node_report(cluster: ClusterLike, event: Event, key: str) -> bool:
    """Recognize a node's periodic status report without reading a compacted revision."""
    if not key.startswith("/registry/minions/") or cluster.world.now - event.ns < UNCOMPACTED_NS:
        return False
    request = next(iter(list_messages(cluster.trace, event)), event)
    report = cluster.trace[(request.cause or event.id) - 1]
    return report.verb in ("report_node", "report_nodes") and "event" not in report.detail


def _read_other_event(cluster: ClusterLike, event: Event) -> Milestone | None:
    detail, verb = event.detail, event.verb
    kind = name = ""
    actor, pod = event.target.replace("runtime/", "kubelet/"), str(detail.get("pod"))
    node = event.target.partition("/")[2]
    # The message of the Kubernetes Event that the component has just reported.
    reported = str(detail.get("event", "")).partition(": ")[2]
    if verb == "pull_image" and "image" in detail and "error" not in detail:
        kind, name = "Node", node
        image = detail["image"].rpartition("/")[2]
        check = cluster.trace[(event.cause or event.id) - 1].detail
        is_cached = check.get("present") and check.get("policy") == "Always"
        why = ALWAYS_PULLS if is_cached else "The node has no copy of the image that it can use"
        result = Transition("Image pull", "{actor} pull{v} {notes}", image, "", True, why)
    elif verb == "start_container" and pod.startswith(SYSTEM) and pod.endswith(f"-{node}"):
        text = "{actor} start{v} {notes} from its manifest"
        why = "A static pod comes from a file on the node, so it needs no API server or scheduler"
        return Milestone(
            event.id,
            event.ns,
            Transition("Static pod", text, detail["container"], why=why),
            actor=actor,
        )
    elif verb == "create_container" and detail.get("attempt") and not pod.startswith(SYSTEM):
        outages = Outages(cluster, event.id)
        if not outages.members or outages.can_write(actor):
            # The pod's status tells of the restart.
            return None
        kind, name = "Pod", pod
        why = "It needs no control plane for that, but it cannot report the restart yet"
        result = Transition(UNREPORTED, "{actor} restart{v} the container in {who}", why=why)
    elif verb == "sync" and detail.get("changed") and event.target.startswith("kube-proxy"):
        # Hollow nodes have no kube-proxy of their own, so a list of nodes would leave them out.
        where = "" if "kubelets" in cluster.world.components else " on {notes}"
        text, why = (
            f"kube-proxy updates its rules{where}",
            "These rules send the packets for each Service's address to its endpoints",
        )
        result = Transition("Rules", text, node if where else "", NETWORK, True, why)
    elif verb == "halt" and event.actor == "faults" and detail.get("node"):
        kind, name = "Node", detail["node"]
        result = Transition("Power off", "{who} power{s} off", why="The shutdown is over")
    elif verb == "vote_result" and detail.get("role") == "leader":
        text, why = "{actor} is elected as the etcd leader", "A majority has voted for it"
        result = Transition("Election", text, why=why)
    elif verb == "response" and _is_refusal(event):
        source = cluster.trace[(event.cause or event.id) - 1]
        message = str(detail.get("message") or source.detail.get("message") or detail["code"])
        if decision := get_decision(source):
            actor = actor if actor.startswith((*OWN_CONTROLLERS, "you")) else decision.actor
        resource = str(detail.get("path")).partition("?")[0].rpartition("/")[2]
        is_create = detail.get("method") == "POST" and resource.isalpha() and resource.endswith("s")
        purpose = f" to create {resource}" if is_create else ""
        purpose = " to evict a pod" if resource == "eviction" else purpose
        whose = "your request" if actor == "you" else "a request from {actor}"
        why = shorten_message(message)
        text = f"The API server refuses {whose}{purpose}"
        result = Transition("Refused", text, str(detail["code"]), "", True, why)
    elif (decision := get_decision(event)) and (news := _announce(decision, event)):
        result = news
        if decision.subject.kind == "Pod":
            kind, name = decision.subject
            pod = name
        elif "{who}" in result.text:
            name, actor = format_subject(event.target), ""
    elif verb == "kill_now" and "signal" in detail:
        kind, name, why = "Pod", pod, "Its grace period is over, and it is still running"
        result = Transition("SIGKILL", "{actor} kill{v} {who} with SIGKILL", why=why)
    elif detail.get("outcome") == "failure" and detail.get("in_a_row") == 1:
        kind, name, why = "Pod", pod, reported.partition(" failed: ")[2]
        text = f"{{actor}} find{{v}} that {{who}} fail{{s}} the {detail['probe']} probe"
        result = Transition("Probe fails", text, is_minor=True, why=why and f"The result: {why}")
    elif detail.get("waits_for") and event.target.startswith("kubelet"):
        kind, name = "Pod", pod
        reasons = detail["waits_for"]
        why = reported or f"It waits for {reasons if isinstance(reasons, str) else reasons[0]}"
        result = Transition("Blocked", "{actor} cannot start {who} yet", is_minor=True, why=why)
    elif "mistake" in detail:
        result = Transition("Error", "{note}", cluster.tell(event).rstrip("."), is_minor=True)
    elif event.target.startswith("tools/") and verb in ("answered", "resolved"):
        if _find_user_tool(cluster, event) != event.target:
            return None
        label = "Response" if verb == "answered" else "DNS"
        result = Transition(label, "{note}", cluster.tell(event).rstrip("."))
    elif verb in ("packet", "transmit") and detail.get("why") and detail.get("verdict") != "late":
        if _find_user_tool(cluster, event):
            # Without the source address, the title has room for the reason.
            note = re.sub(r"packet \S+ > ", "a packet to ", cluster.tell(event)).rstrip(".")
            result = Transition("Not delivered", "{note}", note, is_minor=True)
        elif detail.get("verdict") == "dropped" and detail["rules"][-1][0] == "NetworkPolicy":
            why = detail["why"].replace("default/", "")
            result = Transition(DROPPED, "A NetworkPolicy drops a connection", why=why)
        else:
            return None
    else:
        return None
    is_system = pod.startswith(f"{SYSTEM}/")
    return Milestone(event.id, event.ns, result, kind, name, "", actor, is_system=is_system)


def _announce(decision: Decision, event: Event) -> Transition | None:
    row = ANNOUNCEMENTS.get(KILL if decision.reason.startswith(KILL) else decision.reason)
    # The requests that follow a decision repeat its record.
    if row is None or decision.event != event.id:
        return None
    if decision.reason == VANISHED and event.detail.get("method") != "GET":
        return None
    _, action, why = describe_decision(decision)
    return row._replace(note=action if "{note}" in row.text else "", why=row.why or why)


def _find_user_tool(cluster: ClusterLike, event: Event) -> str:
    """Return the component that runs the user's request or lookup behind an event, if any."""
    actions = (one for one in iter_causes(cluster.trace, event) if is_action(cluster, one))
    return next((one.target for one in actions if one.target.startswith("tools/")), "")


def _is_refusal(response: Event) -> bool:
    code = response.detail.get("code") or 0
    if response.target == "you":
        return code >= 400 and response.detail.get("method") != "GET"
    if response.actor == response.target:
        # A restarted API server tries to create its built-in objects, which already exist.
        return False
    return code in REJECTION_CODES and "/events" not in response.detail.get("path", "")
