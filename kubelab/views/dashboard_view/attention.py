"""List the problems that the workbench offers to explain.

They are those of the headline's summary, except that a pod in a transitional state counts only once
that state has lasted too long or the cluster has settled.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get
from kubelab.api.status_conditions import get_condition
from kubelab.explain.idle import is_settled
from kubelab.explain.milestones import is_well_formed
from kubelab.explain.outages import Outages
from kubelab.explain.summary import PARTITIONED, Trouble, summarize
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.views.cluster_view.frame import get_pod_state
from kubelab.views.core.words import plural

# Statuses that a healthy pod passes through.
TRANSITIONAL_STATUSES = ("ContainerCreating", "PodInitializing", "Pending", "Running", "Completed")
# How long a transitional status may last, and how long a restart counts as recent.
STUCK_AFTER_NS, RECENT_NS = 10 * SECOND, 300 * SECOND
# The status that `kubectl get nodes` adds after a cordon or drain.
CORDONED = "SchedulingDisabled"
# The number of restarts from which a pod is reported.
MIN_RESTARTS = 2

# Explanations of kubectl's statuses for beginners.
STATUS_EXPLANATIONS = {
    "CrashLoopBackOff": "a container keeps exiting after it starts",
    "Error": "a container exited with an error",
    "OOMKilled": "a container used more memory than its limit",
    "ImagePullBackOff": "an image cannot be pulled",
    "ErrImagePull": "an image cannot be pulled",
    "InvalidImageName": "an image name is invalid",
    "CreateContainerConfigError": "a container's settings are missing or wrong",
    "ContainerCreating": "its containers have not been created yet",
    "PodInitializing": "an init container has not finished",
    "Running": "but not ready, so it gets no Service traffic",
    "Terminating": "it has not shut down yet",
}


def list_problems(cluster: ClusterLike, event: int) -> list[dict[str, str]]:
    """Return the text of each problem, and the kind and name of the item that it concerns."""
    summary, moment = summarize(cluster, event), cluster.at(event=event)
    troubles = [one for one in (*summary.faults, *summary.problems) if isinstance(one, Trouble)]
    problems = [_make_problem(str(one), *one.subject) for one in troubles]
    if PARTITIONED in summary.faults and (names := Outages(cluster, event).list_isolated()):
        nodes = [name.partition("/")[2] for name in names if name.startswith("kernel/")]
        subject = ("Node", nodes[0]) if nodes else ("component", names[0])
        problems.insert(0, _make_problem(PARTITIONED, *subject))
    now_ns = cluster.trace[event - 1].ns if event else 0
    patience_ns = 0 if event >= len(cluster.trace) and is_settled(cluster) else STUCK_AFTER_NS
    return problems + _find_pod_problems(moment, now_ns, patience_ns) + _find_stuck_rollouts(moment)


def _find_pod_problems(moment: Any, now_ns: int, stuck_after_ns: int) -> list[dict[str, str]]:
    """Report the pods that have a problem, grouped by status."""
    words: dict[str, list[str]] = {}
    restarted, waiting, out = [], [], []
    for pod in filter(is_well_formed, moment.list("Pod")):
        name, (state, word) = _get_full_name(pod), get_pod_state(pod)
        passing = word in TRANSITIONAL_STATUSES or "/" in word
        statuses = get(pod, "status", "containerStatuses") or ()
        if not get(pod, "spec", "nodeName"):
            waiting.append(name)
        elif state == "failed" or (state == "working" and not passing):
            words.setdefault(word, []).append(name)
        elif state in ("working", "leaving"):
            if now_ns - (_get_unready_time(pod) or now_ns) > stuck_after_ns:
                words.setdefault(word, []).append(name)
        elif sum(status.get("restartCount", 0) for status in statuses) >= MIN_RESTARTS:
            if now_ns - (_get_last_termination(pod) or 0) < RECENT_NS:
                restarted.append(name)
    if waiting:
        who = f"{plural(len(waiting), 'pod')} {'are' if waiting[1:] else 'is'}"
        out.append(_make_problem(f"{who} waiting for a node", "Pod", waiting[0]))
    for word, names in words.items():
        # `Init:0/1` shows progress, whereas `Init:Error` contains an ordinary reason.
        meaning = STATUS_EXPLANATIONS.get(
            "PodInitializing" if "/" in word else word.removeprefix("Init:"), ""
        )
        meaning = f" ({meaning})" if meaning else ""
        out.append(_make_problem(f"{plural(len(names), 'pod')}: {word}{meaning}", "Pod", names[0]))
    if restarted:
        message = f"{plural(len(restarted), 'pod')} restarted repeatedly"
        out.append(_make_problem(message, "Pod", restarted[0]))
    return out


def _get_unready_time(pod: Any) -> int | None:
    """Return when a pod became unready or, if it is terminating, its deletion deadline."""
    ends = get(pod, "metadata", "deletionTimestamp")
    since = ends or get(pod, "metadata", "creationTimestamp")
    if not ends:
        since = get_condition(pod, "Ready").get("lastTransitionTime") or since
    return parse_timestamp(since) if since else None


def _get_last_termination(pod: Any) -> int | None:
    """Return when a container of the pod last terminated."""
    ends = [
        get(item, "lastState", "terminated", "finishedAt")
        for item in get(pod, "status", "containerStatuses") or ()
    ]
    return max((parse_timestamp(end) for end in ends if end), default=None)


def _find_stuck_rollouts(moment: Any) -> list[dict[str, str]]:
    out = []
    for obj in moment.list("Deployment"):
        name = _get_full_name(obj)
        for item in get(obj, "status", "conditions") or ():
            if (item.get("type"), item.get("status")) == ("Progressing", "False"):
                message = f"the rollout of {name} is stuck ({item.get('reason')})"
                out.append(_make_problem(message, "Deployment", name))
    return out


def _get_full_name(obj: Any) -> str:
    return f"{obj['metadata'].get('namespace')}/{obj['metadata']['name']}"


def _make_problem(words: str, kind: str, name: str) -> dict[str, str]:
    return {"text": words, "kind": kind, "name": name}


def has_ready_endpoint(moment: Any, service: str) -> bool:
    """Check whether a Service, given as `namespace/name`, has a ready endpoint."""
    return service in _get_services_with_endpoints(moment)


def _get_services_with_endpoints(moment: Any) -> dict[str, None]:
    served: dict[str, None] = {}
    for item in moment.list("EndpointSlice"):
        labels = item["metadata"].get("labels") or {}
        service = labels.get("kubernetes.io/service-name")
        if any(
            get(row, "conditions", "ready", default=True) is not False
            for row in item.get("endpoints") or ()
        ):
            served[f"{item['metadata'].get('namespace')}/{service}"] = None
    return served
