"""Classify events as decisions, and summarize a decision in a few words.

Most events only carry something out, such as a request, a response or a watch event. In a decision,
a component compares states and acts. Views stop at these events when `by="decision"`.
"""

from __future__ import annotations

from kubelab.api.client.reasons import IDLE, REASONS, fill_decision
from kubelab.explain.records.actions import REJECTION_CODES
from kubelab.explain.records.writers import get_decision
from kubelab.sim.kernel import Event
from kubelab.sim.links import get_role
from kubelab.sim.records.reason_names import DecisionReason
from kubelab.sim.records.reasons import get_reason

# The actions of a container runtime and of a program in a pod. Their other verbs are replies.
RUNTIME_CALLS = ("run_pod_sandbox", "pull_image", "start_container", "stop_container", "kill")
PROGRAM_VERBS = ("curl", "connect", "resolve")
RUNTIME_WORDS = {
    "run_pod_sandbox": "makes a sandbox",
    "pull_image": "pulls",
    "create_container": "creates",
    "start_container": "starts",
    "stop_container": "stops",
    "kill": "kills",
}
# The reasons for which a container waits or ends without having failed.
ROUTINE_REASONS = ("", "ContainerCreating", "PodInitializing", "Completed")
METHOD_VERBS = {"POST": "create", "PUT": "change", "PATCH": "change", "DELETE": "delete"}
# These controllers share their reasons, but count different objects.
COUNTED_NOUNS = {
    "endpointslice": "slice",
    "endpoints": "object",
    "root-ca-certificate-publisher": "ConfigMap",
    "serviceaccount": "account",
}


def is_refusal(event: Event) -> bool:
    """Check whether the API server rejects a request because of validation, RBAC or a quota."""
    if event.detail.get("code") not in REJECTION_CODES or not event.target.startswith("apiserver-"):
        return False
    # A restarted API server tries to create its built-in Service, which already exists.
    message = str(event.detail.get("message"))
    is_restart = message.startswith('Service "kubernetes" ') and "already allocated" in message
    return event.verb != "response" and not is_restart


def is_decision(event: Event) -> bool:
    """Check whether a component decides or acts in an event, rather than just handling a
    message.
    """
    detail, verb, target = event.detail, event.verb, event.target
    if event.actor == "cluster":
        # For a cluster that runs elsewhere, only the results of its decisions can be observed.
        return not detail.get("report")
    role = get_role(target)
    if "stand_in" in detail:
        # An API server acts on every request, even a heartbeat, so only its refusals are decisions.
        acts = is_refusal(event) if role == "apiserver" else detail.get("act", IDLE) != IDLE
        return acts or "mistake" in detail
    if role in ("you", "faults"):
        return verb == "act" or (role == "faults" and verb != "start")
    if role == "scheduler":
        return verb == "schedule_one" and bool(detail.get("pod")) and not detail.get("skipped")
    if role in ("controller-manager", "operator"):
        if get_reason(detail) in (
            DecisionReason.COMPLETE_JOB,
            DecisionReason.COMPLETE_EMPTY_JOB,
            DecisionReason.FAIL_JOB,
        ):
            # It ends a Job only once its pods' finalizers are gone, and so upon a response.
            return True
        # The Endpoints controller only duplicates the EndpointSlices for older clients.
        idle = detail.get("act", IDLE) == IDLE or verb == "response"
        return not idle and detail.get("controller") != "endpoints"
    if role == "outside":
        routine = {"leases", "events", "status"}.intersection(detail.get("path", "").split("/"))
        return verb == "ask" and detail.get("method") != "GET" and not routine
    if role == "kubelet":
        return bool(detail.get("status"))
    if role == "runtime":
        return verb in RUNTIME_CALLS
    if role == "kube-proxy":
        return verb == "sync" and bool(detail.get("changed"))
    if role == "apiserver":
        return is_refusal(event)
    if role == "tools":
        return verb in PROGRAM_VERBS or bool(detail.get("answered_by") or detail.get("error"))
    return False


def describe_action(event: Event) -> tuple[str, str]:
    """Return an event's verb and object, such as `("picks", "node-3")`. The object can be empty."""
    detail, role = event.detail, get_role(event.target)
    pod = str(detail.get("pod", "")).rpartition("/")[2]
    if detail.get("refused") is True and event.actor != event.target:
        return "misses a message", ""
    if is_refusal(event):
        return "refuses", str(detail.get("kind") or "")
    if "stand_in" in detail and is_decision(event):
        action = "fails" if "mistake" in detail else str(detail["act"])
        verb, _, rest = action.partition(" ")
        return verb, " ".join(rest.split()[:2]).rstrip(",")
    if event.verb == "schedule_one":
        return "picks", str(detail.get("node") or "no node")
    if event.verb == "act" and detail.get("act"):
        verb, _, rest = str(detail["act"]).partition(" ")
        return verb, " ".join(rest.split()[:2])
    if event.verb == "ask" and detail.get("method") in METHOD_VERBS:
        what = detail.get("what") or str(detail.get("path", "")).rpartition("/")[2]
        return METHOD_VERBS[detail["method"]] + "s" * (role == "outside"), str(what)
    if detail.get("act") == IDLE:
        return "finds nothing to do", ""
    if role == "faults":
        parts = detail.get("stopped") or detail.get("started") or ()
        word = {"halt": "stop", "begin": "start", "slow": "set latency"}.get(event.verb, event.verb)
        if False in (detail.get("full"), detail.get("gone")) or detail.get("fsync_ms") == "":
            word = "repair"
        elif event.verb == "halt" and event.actor == "faults":
            word = "shutdown ends on"
        return word.replace("_", " "), str(detail.get("node") or next(iter(parts), ""))
    if role in ("controller-manager", "operator") and detail.get("act"):
        if get_reason(detail) == DecisionReason.REMOVE_TAINTS:
            # The action lists the taints that remain, which would read as adding them.
            return f"remove taints: {', '.join(detail['removed'])}", ""
        # The only thing that the taint eviction controller plans is an eviction.
        return str(detail["act"]), _get_counted_noun(event)
    if role == "kubelet" and detail.get("status") and event.verb != "start":
        return f"reports {_get_reported_status(event)}".rstrip(), pod
    if event.verb == "show" and detail.get("phase"):
        return f"reports {detail['phase']}", pod
    if role == "kube-proxy" and event.verb == "sync":
        return "writes rules", ""
    if role == "runtime" and event.verb in RUNTIME_WORDS:
        image = str(detail.get("image", "")).rpartition("/")[2]
        return RUNTIME_WORDS[event.verb], image or str(detail.get("container") or pod)
    if detail.get("answered_by"):
        return "gets a response", ""
    about = detail.get("name") or str(detail.get("key", "")).rpartition("/")[2]
    if detail.get("verb") == "create" and detail.get("subresource"):
        # The request creates a binding or a token, not the parent object.
        about = detail["subresource"]
    verb = str(detail.get("verb") or event.verb).replace("_", " ")
    return verb, str(about or detail.get("kind") or "")


def _get_reported_status(event: Event) -> str:
    """Return one word for a kubelet's report. The phase alone would hide a failing container."""
    status = event.detail["status"]
    phase, conditions = str(status.get("phase", "")), status.get("true", ())
    if phase not in ("Pending", "Running"):
        return phase
    ended = status.get("ended", {}).values()
    for reason in (*status.get("waiting", {}).values(), *ended):
        if reason not in ROUTINE_REASONS:
            return str(reason)
    if phase == "Running":
        return phase if "Ready" in conditions else "unready"
    # The phase lags behind a container that completes as soon as it starts.
    return "Completed" if ended and event.detail.get("call") == "start_container" else phase


def _get_counted_noun(event: Event) -> str:
    """Return the noun for a controller's count, such as "pods" for a ReplicaSet's `create 3`."""
    decision = get_decision(event)
    if decision is None:
        return ""
    if noun := REASONS[decision.reason].noun:
        return fill_decision(noun, decision)
    return COUNTED_NOUNS.get(decision.actor, "")
