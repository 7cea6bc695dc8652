"""Find the milestone in an event that writes nothing, such as an image pull or a refusal."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable

from kubelab.api.client.reasons import REASONS
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.errors import ETCD_TIMEOUT
from kubelab.api.objects import Obj, get
from kubelab.explain.narration import describe_fault_event
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import NO_SUBJECT, OWN_CONTROLLERS, SYSTEM, Milestone
from kubelab.explain.records.actions import (
    FORBIDDEN,
    NODE_COMMAND_VERBS,
    REJECTION_CODES,
    find_prompt_effect,
    is_own_request,
)
from kubelab.explain.records.holds import find_subject
from kubelab.explain.records.origins import explain_refusal
from kubelab.explain.records.outages import Outages
from kubelab.explain.records.passages import read_latest_run
from kubelab.explain.records.permissions import read_access
from kubelab.explain.records.writers import find_request_start, get_decision, iter_causes
from kubelab.node.runtime.process_table import PROCESSES_KEY
from kubelab.sim.kernel import Event
from kubelab.sim.records.reason_names import DecisionReason
from kubelab.sim.records.reasons import DECISION_KEY, Decision, Subject

# The user's actions that are told by what they write, if they write anything.
WRITING_VERBS = ("act", "ask", "call", "relay")
# The details that tell one request, lookup or exception from another.
DISTINCTIONS = ("pod", "url", "name", "status", "error", "answered_by", "why", "mistake")
# The decisions that have a kind of their own, so that several subjects can share a chapter.
DECISION_KINDS = {
    "lead": MilestoneKind.LEASE_ACQUIRED,
    DecisionReason.STOP_LEADING: MilestoneKind.LEASE_LOST,
    DecisionReason.SIGNAL_AFTER_HOOK: MilestoneKind.SIGNALED,
    DecisionReason.SIGNAL_AFTER_FAILED_HOOK: MilestoneKind.SIGNALED,
    DecisionReason.SIGNAL_DURING_HOOK: MilestoneKind.SIGNALED,
    DecisionReason.TERMINATE_POD: MilestoneKind.STOPPED,
}
# A fault calls the first replica of these "the scheduler", as if there were no other.
REPLICATED_ROLES = ("apiserver", "controller-manager", "scheduler")
GATEWAY_TIMEOUT = 504

Reader = Callable[[ClusterLike, Event], Milestone | None]


def read_action(cluster: ClusterLike, event: Event) -> Milestone:
    """Return the milestone for an action that is not told by what it writes."""
    verb, has_node = event.verb, bool(event.detail.get("node"))
    replicated = [role for role in REPLICATED_ROLES if f"{role}-2" in cluster.world.components]
    values = Obj(
        {verb: True},
        verb=verb.replace("_", " ").capitalize(),
        cuts_power=verb == "halt" and has_node,
        restores_power=verb == "begin" and has_node,
        stops_load=(event.target, verb) == ("load", "end"),
        is_request=verb in WRITING_VERBS,
        is_fault=event.target == "faults",
        action=describe_fault_event(event, has_result=False) if event.target == "faults" else "",
        is_command=verb in (*NODE_COMMAND_VERBS, "write", "login_reply"),
        may_repair=verb in ("begin", "heal", "write_file", *NODE_COMMAND_VERBS),
        pod=find_target_pod(event),
        effect_event=find_prompt_effect(cluster, event) if "runs" in event.detail else 0,
        replicated=replicated if event.target == "faults" else (),
    )
    is_tool = event.target.startswith("tools/")
    note = "" if verb == "join" else _distinguish(event, DISTINCTIONS if is_tool else event.detail)
    milestone = Milestone(event.id, event.ns, MilestoneKind.ACTION, note, values, actor="you")
    return milestone._replace(narration=cluster.tell(event))


def find_target_pod(action: Event) -> str:
    """Return the pod that a fault or a command is applied to, if any."""
    if match := re.search(
        "/namespaces/(.*?)/pods/(.*?)/(exec|attach)", str(action.detail.get("path"))
    ):
        return f"{match[1]}/{match[2]}"
    return str(action.detail.get("pod", "")) if action.target == "faults" else ""


def read_event(cluster: ClusterLike, event: Event) -> Milestone | None:
    """Return the milestone in a component's event. Most events have none."""
    reader = VERB_READERS.get(event.verb)
    if reader and (milestone := reader(cluster, event)):
        return milestone
    for name, reader in DETAIL_READERS.items():
        if name in event.detail and (milestone := reader(cluster, event)):
            return milestone
    return None


def is_kill(decision: Decision | None) -> bool:
    """Check whether a kubelet has decided to kill a container."""
    return decision is not None and decision.reason.startswith("kill-")


def _build(
    event: Event,
    kind: MilestoneKind,
    subject: Subject = NO_SUBJECT,
    note: str = "",
    **values: object,
) -> Milestone:
    actor = event.target.replace("runtime/", "kubelet/")
    pod = subject if subject.kind == "Pod" else _get_pod(event)
    is_system = pod.key.startswith(f"{SYSTEM}/")
    return Milestone(
        event.id, event.ns, kind, note, Obj(values), subject, actor, is_system=is_system
    )


def _narrate(
    cluster: ClusterLike, event: Event, kind: MilestoneKind, **values: object
) -> Milestone:
    milestone = _build(event, kind, NO_SUBJECT, _distinguish(event, DISTINCTIONS), **values)
    return milestone._replace(narration=cluster.tell(event))


def _distinguish(event: Event, names: Iterable[str]) -> str:
    # The PIDs differ each time that the same action is repeated.
    names = (name for name in names if name != PROCESSES_KEY)
    return repr([event.target, event.verb, *map(event.detail.get, names)])


def _get_pod(event: Event) -> Subject:
    return Subject("Pod", str(event.detail.get("pod")))


def _get_node(event: Event) -> str:
    return event.target.partition("/")[2]


def _get_cause(cluster: ClusterLike, event: Event) -> Event:
    return cluster.trace[(event.cause or event.id) - 1]


def _get_report(event: Event) -> str:
    """Return the message of the Kubernetes Event that a component has just reported."""
    return str(event.detail.get("event", "")).partition(": ")[2]


def _read_pull(cluster: ClusterLike, event: Event) -> Milestone | None:
    if "image" not in event.detail or "error" in event.detail:
        return None
    check = _get_cause(cluster, event).detail
    is_cached = check.get("present") and check.get("policy") == "Always"
    node, image = Subject("Node", _get_node(event)), event.detail["image"].rpartition("/")[2]
    # The runtime does not know which pod an image is for.
    pods = (one.detail["pod"] for one in iter_causes(cluster.trace, event) if "pod" in one.detail)
    pod = next(pods, "")
    milestone = _build(event, MilestoneKind.IMAGE_PULL, node, image, is_cached=is_cached, pod=pod)
    return milestone._replace(is_system=pod.startswith(f"{SYSTEM}/"))


def _read_rate_jump(cluster: ClusterLike, event: Event) -> Milestone:
    earlier, rate = event.detail["rate_jump"]
    return _build(event, MilestoneKind.RATE_JUMP, rate=f"{rate:g}", is_up=rate > earlier)


def _read_static_pod(cluster: ClusterLike, event: Event) -> Milestone | None:
    pod = _get_pod(event).key
    if not (pod.startswith(SYSTEM) and pod.endswith(f"-{_get_node(event)}")):
        return None
    milestone = _build(event, MilestoneKind.STATIC_POD, note=event.detail["container"])
    return milestone._replace(is_system=False)


def _read_manifest_change(cluster: ClusterLike, event: Event) -> Milestone:
    change, path = event.detail["manifest_change"], event.detail["manifest"]
    milestone = _build(
        event,
        MilestoneKind.STATIC_POD_STOPPED,
        _get_pod(event),
        change,
        manifest=path,
        is_invalid=change == "invalid",
    )
    return milestone._replace(is_system=False)


def _read_unreported_restart(cluster: ClusterLike, event: Event) -> Milestone | None:
    pod, container = _get_pod(event), event.detail.get("container", "")
    milestone = _build(event, MilestoneKind.RESTARTED, pod, is_unreported=True, container=container)
    if milestone.is_system or not event.detail.get("attempt"):
        return None
    outages = Outages(cluster, event.id)
    return milestone if outages.members and not outages.can_write(milestone.actor) else None


def _read_sigkill(cluster: ClusterLike, event: Event) -> Milestone | None:
    if "signal" not in event.detail:
        return None
    subject = _get_pod(event)
    pod = find_subject(cluster.at(event=event.id), subject)
    if pod is None or get(pod, "metadata", "deletionTimestamp"):
        return _build(event, MilestoneKind.SIGKILL, subject)
    container = event.detail["container"]
    return _build(event, MilestoneKind.SIGKILL, subject, pod_stays=True, container=container)


def _read_probe(cluster: ClusterLike, event: Event) -> Milestone | None:
    if event.detail.get("outcome") != "failure" or event.detail["in_a_row"] != 1:
        return None
    probe, output = event.detail["probe"], _get_report(event).partition(" failed: ")[2]
    return _build(event, MilestoneKind.PROBE_FAILED, _get_pod(event), probe, output=output)


def _read_blocked_pod(cluster: ClusterLike, event: Event) -> Milestone | None:
    needs = event.detail["waits_for"]
    if not needs or not event.target.startswith("kubelet"):
        return None
    need = needs if isinstance(needs, str) else f"the volume {needs[0]}"
    return _build(
        event, MilestoneKind.BLOCKED, _get_pod(event), message=_get_report(event), need=need
    )


def _read_rules(cluster: ClusterLike, event: Event) -> Milestone | None:
    if not (event.detail.get("changed") and event.target.startswith("kube-proxy")):
        return None
    # Hollow nodes have no kube-proxy of their own, so a list of nodes would leave them out.
    node = "" if "kubelets" in cluster.world.components else _get_node(event)
    return _build(event, MilestoneKind.RULES, note=node)


def _read_power_off(cluster: ClusterLike, event: Event) -> Milestone | None:
    if event.actor != "faults" or not event.detail.get("node"):
        return None
    return _build(event, MilestoneKind.POWERED_OFF, Subject("Node", event.detail["node"]))


def _read_election(cluster: ClusterLike, event: Event) -> Milestone | None:
    return _build(event, MilestoneKind.ELECTED) if event.detail.get("role") == "leader" else None


def _read_reload(cluster: ClusterLike, event: Event) -> Milestone | None:
    role, _, name = event.target.partition("/")
    server = cluster.world.components.get(event.target)
    if role != "coredns" or not getattr(server, "is_addon", False):
        return None
    milestone = _build(event, MilestoneKind.RELOADED, Subject("Pod", f"{SYSTEM}/{name}"))
    return milestone._replace(actor="", is_system=False)


def _read_mistake(cluster: ClusterLike, event: Event) -> Milestone:
    return _narrate(cluster, event, MilestoneKind.MISTAKE)


def _read_refusal(cluster: ClusterLike, event: Event) -> Milestone | None:
    if not _is_refusal(event):
        return None
    detail, source = event.detail, _get_cause(cluster, event)
    resource = str(detail.get("path")).partition("?")[0].rpartition("/")[2]
    is_create = detail.get("method") == "POST" and resource.isalpha() and resource.endswith("s")
    created = resource if is_create else ""
    access = read_access(source, hides_causes=cluster.history.hides_causes)
    milestone = _build(
        event,
        MilestoneKind.REFUSED,
        subject=NO_SUBJECT,
        note=f"{detail['code']} {created}".strip(),
        code=detail["code"],
        # The server's own note of the message quotes no values of a Secret.
        message=str(source.detail.get("message") or detail.get("message") or detail["code"]),
        creates=created,
        mirror=detail.get("mirror") if is_create else None,
        is_eviction=resource == "eviction",
        is_timeout=event.target == "you" and _is_timeout(event),
        origin=explain_refusal(cluster, read_latest_run(cluster, source)),
        **_read_budget(detail, source),
        **({} if "authorized_by" in source.detail else access),
    )
    decision = get_decision(source)
    if decision is None or event.target.startswith((*OWN_CONTROLLERS, "you")):
        return milestone
    return milestone._replace(actor=decision.actor, source=decision.subject)


def _is_timeout(response: Event) -> bool:
    # As upstream, the API server passes etcd's error on as an internal error.
    is_from_etcd = str(response.detail.get("message")).endswith(ETCD_TIMEOUT)
    return is_from_etcd or response.detail["code"] == GATEWAY_TIMEOUT


def _read_lost_write(cluster: ClusterLike, event: Event) -> Milestone | None:
    """Return the user's write to an API server that never responded, and may have received it."""
    detail = event.detail
    if event.target != "you" or detail["why"] == "refused" or detail["tried"][0] == "GET":
        return None
    message = "The API server does not respond"
    values = {"message": message, "is_eviction": False, "is_timeout": True, "is_lost": True}
    return _build(event, MilestoneKind.REFUSED, NO_SUBJECT, "timeout", **values)


def _read_budget(response: Obj, decision: Event) -> dict[str, object]:
    """Return the budget that has refused an eviction, and how many healthy pods it requires."""
    if "budget" not in decision.detail:
        return {}
    namespace = response["path"].partition("/namespaces/")[2].partition("/")[0]
    budget = Subject("PodDisruptionBudget", f"{namespace}/{decision.detail['budget']}")
    return {"budget": budget, "least": get(decision.detail, "status", "desiredHealthy", default=0)}


def _is_refusal(response: Event) -> bool:
    code = response.detail.get("code") or 0
    if "is_ignored" in response.detail:
        return False
    if response.target == "you":
        return code == FORBIDDEN or (code >= 400 and response.detail.get("method") != "GET")
    if response.actor == response.target:
        # A restarted API server tries to create its built-in objects, which already exist.
        return False
    if "mirror" in response.detail and (response.detail.get("method"), code) == ("POST", 404):
        # The namespace of a static pod does not exist.
        return True
    return code in REJECTION_CODES and "/events" not in response.detail.get("path", "")


def _read_decision(cluster: ClusterLike, event: Event) -> Milestone | None:
    """Return a decision that is told although it writes nothing."""
    record = event.detail[DECISION_KEY]
    # The requests that follow a decision repeat its record.
    if record["event"] != event.id:
        return None
    decision = Decision.from_record(record)
    kind = _classify_decision(decision)
    # A write tells of a pod's deletion, unless a new list simply lacks the pod.
    if kind is None or (kind is MilestoneKind.STOPPED and event.detail.get("method") != "GET"):
        return None
    if kind is MilestoneKind.STOPPED and "arrives" in event.detail:
        # A kubelet that finds a Terminating pod as it starts may have nothing left to stop.
        if find_subject(cluster.at(event=event.id), decision.subject):
            return None
    if kind is MilestoneKind.DECIDED:
        note = repr([decision.reason, decision.subject, decision.values])
        milestone = _build(event, kind, decision.subject, note)._replace(actor=decision.actor)
    elif kind is MilestoneKind.KILLED:
        milestone = _build(event, kind, decision.subject, container=decision.values["container"])
    elif decision.subject.kind == "Pod":
        milestone = _build(event, kind, decision.subject)
    else:
        milestone = _build(event, kind, Subject("", event.target))._replace(actor="")
    return milestone._replace(decision=decision)


def _classify_decision(decision: Decision) -> MilestoneKind | None:
    if is_kill(decision):
        return MilestoneKind.KILLED
    if decision.reason in REASONS and REASONS[decision.reason].label is not None:
        return MilestoneKind.DECIDED
    return DECISION_KINDS.get(decision.reason)


def _read_answer(cluster: ClusterLike, event: Event) -> Milestone | None:
    """Return the result of the user's own request or lookup."""
    if not event.target.startswith("tools/") or not _is_typed(cluster, event):
        return None
    kind = MilestoneKind.RESPONSE if event.verb == "answered" else MilestoneKind.RESOLVED
    return _narrate(cluster, event, kind, is_success=not event.detail.get("error"))


def _read_packet(cluster: ClusterLike, event: Event) -> Milestone | None:
    detail = event.detail
    if not detail.get("why") or detail.get("verdict") == "late":
        return None
    if _is_typed(cluster, event):
        return _narrate(cluster, event, MilestoneKind.NOT_DELIVERED)
    if detail.get("verdict") == "dropped" and detail["rules"][-1][0] == "NetworkPolicy":
        destination, why = (
            detail["packet"].partition(" > ")[2],
            detail["why"].replace("default/", ""),
        )
        is_dns = destination.endswith(":53")
        return _build(
            event, MilestoneKind.DROPPED, message=why, destination=destination, is_dns=is_dns
        )
    return None


def _is_typed(cluster: ClusterLike, event: Event) -> bool:
    """Check whether an event is part of the user's own request or lookup."""
    start = find_request_start(cluster.trace, event)
    return start is not None and is_own_request(cluster, start)


VERB_READERS: dict[str, Reader] = {
    "pull_image": _read_pull,
    "start_container": _read_static_pod,
    "create_container": _read_unreported_restart,
    "kill_now": _read_sigkill,
    "sync": _read_rules,
    "halt": _read_power_off,
    "vote_result": _read_election,
    # The only voter needs no other vote.
    "election_timeout": _read_election,
    "response": _read_refusal,
    "answered": _read_answer,
    "resolved": _read_answer,
    "packet": _read_packet,
    "transmit": _read_packet,
}
# These read an event with any verb, if its detail has the key.
DETAIL_READERS: dict[str, Reader] = {
    "rate_jump": _read_rate_jump,
    "manifest_change": _read_manifest_change,
    DECISION_KEY: _read_decision,
    "in_a_row": _read_probe,
    "waits_for": _read_blocked_pod,
    "mistake": _read_mistake,
    "reloaded": _read_reload,
    "tried": _read_lost_write,
}
