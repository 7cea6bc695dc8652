"""Diagnose a scheduled pod from its problem, and test the requests that its program makes."""

from __future__ import annotations

from kubelab.api.objects import Obj, get, key_of, name_of, namespace_of
from kubelab.explain.health import inference
from kubelab.explain.health.clues import (
    EXITS,
    find_container,
    find_container_refusal,
    find_source,
)
from kubelab.explain.health.problems import IN_PROGRAM, Problem, blame_setting
from kubelab.explain.readers import transitions
from kubelab.explain.records.logs import read_errors
from kubelab.explain.records.secrets import mask_secrets
from kubelab.explain.records.settings import get_pod_component
from kubelab.explain.traffic.own_requests import list_recent_calls
from kubelab.explain.traffic.probes import explain_search_exit
from kubelab.node.runtime.filesystem.refusals import is_limit
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.sim.records.reason_names import Reason
from kubelab.tools.oncall import clients, services, volumes
from kubelab.tools.oncall.answer import ALL_CLEAR, LIKELY, Answer, format_age, format_count
from kubelab.tools.oncall.case import Case, format_about
from kubelab.tools.oncall.evidence import MAX_LOG_LINES

# The kubelet considers a container stable, and resets its back-off, after it has run this long.
RECENT_RESTART_SECONDS = 600
PULL_ADVICE = "Check the image name and tag. A private registry also needs imagePullSecrets."
OUTDATED_ADVICE = "Its StatefulSet's template has changed since, so delete the pod:"
DESCRIBE_ADVICE = {
    "no log": "The container never started, so it has no log. Check its Last State",
    "status": "Check the container's Last State",
    "events": "Check the Events",
}
NEVER_PULL_ADVICE = (
    "Load the image onto the node with `minikube image load`, "
    "`kind load docker-image` or `c.build_image(..., load=True)`."
)


def diagnose_scheduled_pod(case: Case, pod: Obj) -> Answer:
    """Diagnose a pod that has been scheduled."""
    about, name, node = format_about(pod), key_of(pod), pod["spec"]["nodeName"]
    problem = case.problems.find_for(pod)
    if problem is None and get(pod, "status", "phase") == "Succeeded":
        headline = f"{name} has completed: all containers exited successfully."
        return Answer(about, "Succeeded", headline)
    if problem is None:
        ago = format_age(get(pod, "status", "startTime"), case.stored.now_ns)
        headline = f"{name} has been running on {node} for {ago} and is ready."
        return check_ready_pods(case, Answer(about, "Healthy", headline), [pod])
    state = _get_state(pod, problem)
    answer = case.explain(about, state, problem)
    if problem.reason == Reason.PULL_FAILED:
        if _has_outdated_image(case, pod):
            command = f"kubectl delete pod {name_of(pod)} -n {namespace_of(pod)}"
            return answer._replace(advice=(f"{OUTDATED_ADVICE} {command}",))
        advice = NEVER_PULL_ADVICE if state == "ErrImageNeverPull" else PULL_ADVICE
        return answer._replace(advice=(advice,))
    source, target = (
        find_source(case.cluster, problem, pod),
        f"{name_of(pod)} -n {namespace_of(pod)}",
    )
    refusal = find_container_refusal(case.cluster, problem, pod)
    is_refused = refusal is not None and not is_limit(refusal)
    if (
        problem.reason == Reason.PROBE_ERROR
        or (source != "log" and is_refused)
        or (source == "no log" and problem.reason in EXITS)
    ):
        hint = f"{DESCRIBE_ADVICE[source]}: kubectl describe pod {target}"
        return answer._replace(advice=(*answer.advice, hint))
    if problem.reason not in IN_PROGRAM or not (container := find_container(pod, problem)):
        return answer
    # Once the cause is known, a request that fails would only distract from it.
    failures, parts = ((), ()) if is_refused else clients.replay_requests(case, pod)
    for call in () if failures or is_refused else list_recent_calls(case.cluster, pod)[:1]:
        failures = tuple(filter(None, [explain_search_exit(case.cluster, call)]))
    flags = f"-c {container['name']}" + " --previous" * (state == "CrashLoopBackOff")
    hint = f"Check the logs: kubectl logs {target} {flags}"
    # A request that fails may be unrelated to the problem.
    sure = LIKELY if failures and not is_limit(refusal) else answer.sure
    return answer._replace(
        reasons=answer.reasons + failures, advice=(*answer.advice, hint), parts=parts, sure=sure
    )


def _has_outdated_image(case: Case, pod: Obj) -> bool:
    """Check whether a StatefulSet would pull the images of this pod's replacement differently."""
    revision = get(pod, "metadata", "labels", "controller-revision-hash")
    for reference in get(pod, "metadata", "ownerReferences", default=()):
        if reference["kind"] != "StatefulSet":
            continue
        owner = case.find("StatefulSet", f"{namespace_of(pod)}/{reference['name']}")
        if owner and revision != get(owner, "status", "updateRevision"):
            return _list_pull_settings(pod) != _list_pull_settings(owner["spec"]["template"])
    return False


def _list_pull_settings(pod: Obj) -> list[object]:
    containers = (*pod["spec"].get("initContainers", ()), *pod["spec"]["containers"])
    images = [(one.get("image"), one.get("imagePullPolicy")) for one in containers]
    return [*images, *pod["spec"].get("imagePullSecrets", ())]


def _get_state(pod: Obj, problem: Problem) -> str:
    """Return the machine-readable state of a pod that has a problem."""
    phase = get(pod, "status", "phase", default="Pending")
    if inference.is_deleted(pod):
        return "Terminating"
    if problem.reason == Reason.NODE_LOST:
        return "NodeLost"
    if phase == "Failed":
        return str(get(pod, "status", "reason") or "Failed")
    for status in transitions.list_container_statuses(pod):
        waiting = get(status, "state", "waiting", "reason")
        if waiting and waiting not in transitions.STARTING_REASONS:
            return str(waiting)
        if get(status, "state", "terminated", "exitCode"):
            return "Error"
    if phase == "Pending":
        is_normal = problem.is_passing or problem.reason == Reason.INIT_CONTAINER
        return "Starting" if is_normal else "ContainerCreating"
    if inference.is_ready(pod):
        return "Degraded"
    return "ReadinessGates" if problem.reason == Reason.READINESS_GATES else "NotReady"


def check_ready_pods(case: Case, answer: Answer, pods: list[Obj]) -> Answer:
    """Complete the answer for ready pods with what their status does not show."""
    pods = [pod for pod in pods if inference.is_ready(pod)]
    for node in dict.fromkeys(pod["spec"]["nodeName"] for pod in pods):
        if outage := case.problems.find_node_outage(node):
            found = case.explain(answer.about, "Degraded", outage)
            return found._replace(says=f"{answer.says} That may be out of date: {found.says}")
    for component in filter(None, map(get_pod_component, pods)):
        if setting := case.problems.settings.find_failure(component):
            found = case.explain(answer.about, "Degraded", blame_setting(setting))
            return found._replace(says=f"{answer.says} However, {found.says}")
    doubts, checked = [*answer.reasons, *_list_recent_restarts(case, pods)], "the stored status"
    if pods and case.facts is None:
        doubts += volumes.list_data_doubts(case, pods)
        pod, checked = pods[0], "the status, the nodes, the control plane, and one pod's traffic"
        failures, parts = clients.replay_requests(case, pod, test_dns=True)
        parts += case.follow_unhealthy(*services.list_services_for(case, pod))
        if failures or parts:
            says = f"{answer.says} However, not all requests succeed."
            return answer._replace(
                state="Degraded", says=says, reasons=(*doubts, *failures), parts=parts, sure=LIKELY
            )
        if pod["spec"].get("dnsPolicy") == "Default" and namespace_of(pod) != "kube-system":
            doubts.append("its dnsPolicy is Default, so it does not use the cluster's DNS")
        for container in pod["spec"]["containers"]:
            errors = read_errors(case.cluster, pod, container, MAX_LOG_LINES)
            doubts += [f"{name_of(pod)} logs: {line}" for line in errors[-1:]]
    note = f"Checked: {checked}. Not checked: whether the application does its job."
    says = f"{answer.says} However:" if doubts else answer.says
    if not (doubts or case.outages or case.problems.failed_settings):
        says += ALL_CLEAR
    return answer._replace(
        says=says,
        reasons=tuple(doubts),
        notes=(*answer.notes, note),
        sure=LIKELY if doubts or case.facts else answer.sure,
    )


def _list_recent_restarts(case: Case, pods: list[Obj]) -> list[str]:
    now = case.stored.now_ns
    restarts = [
        (ended["finishedAt"], pod, status["name"], ended)
        for pod in pods
        for status in get(pod, "status", "containerStatuses", default=())
        if (ended := get(status, "lastState", "terminated", default={})).get("finishedAt")
        and now - parse_timestamp(ended["finishedAt"]) < RECENT_RESTART_SECONDS * SECOND
    ]
    if not restarts:
        return []
    finished, pod, container, ended = max(restarts, key=lambda restart: restart[0])
    lines = [
        f"{format_count(len(restarts), 'container')} restarted in the last 10 minutes",
        f"container {container} of {name_of(pod)} exited with {transitions.describe_exit(ended)}, "
        f"{format_age(finished, now)} ago",
    ]
    events = [case.stored.find_event(pod, (reason,)) for reason in ("Killing", "Unhealthy")]
    messages = (
        mask_secrets(case.cluster, pod, inference.get_message(one)) for one in events if one
    )
    return lines + [f"the kubelet reported: {message}" for message in messages]
