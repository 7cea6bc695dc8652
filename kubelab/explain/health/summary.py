"""Say how a cluster stands at a moment: what runs, what does not, and why."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.podstatus import PodSummary
from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.explain.health.inference import get_subject, is_deleted, is_ready
from kubelab.explain.health.problems import WORKLOADS, Problem, Problems
from kubelab.explain.readers import transitions
from kubelab.explain.readers.milestones import get_workload
from kubelab.explain.records.namesakes import find_homes, get_qualifier
from kubelab.sim.interface.plurals import format_count
from kubelab.sim.records.reason_names import Reason

MAX_PROBLEMS = 2


class Summary(NamedTuple):
    """The counts of what runs, the objects that are held up, and the faults that are in force."""

    counts: str
    problems: list[str]
    faults: list[str]
    # Whether there are problems, and all of them are beside the caller's subject.
    is_aside: bool = False

    def describe_troubles(self, most: int = MAX_PROBLEMS) -> str:
        shown = self.problems[:most]
        faults = [one for one in self.faults if not any(text.endswith(one) for text in shown)]
        troubles = [*shown, *faults[:most]]
        rest = len(self.problems) + len(faults) - len(troubles)
        return "; ".join(troubles) + (f"; and {format_count(rest, 'more problem')}" if rest else "")


def summarize(
    cluster: ClusterLike, event: int, is_aside: Callable[[Problem], bool] = lambda _: False
) -> Summary:
    """Summarize the state just after an event. The problems that are aside come last."""
    problems = Problems(cluster, event)
    troubles = [one for one in list_troubles(problems) if one.reason != Reason.LEFT_OVER]
    troubles.sort(key=lambda one: (is_aside(one), one.subject.key.startswith("kube-system/")))
    texts, faults = [one.text for one in troubles], [one.text for one in problems.faults]
    if troubles and (outage := problems.find_outage()) and _is_static(problems, troubles[0]):
        # As in an ending, the outage outranks the pods of the control plane that show it.
        faults = [one.text for one in problems.faults if not _is_part_of(one, outage)]
        return Summary(describe_counts(problems), [explain(outage), *texts], faults)
    return Summary(describe_counts(problems), texts, faults, any(map(is_aside, troubles[:1])))


def _is_static(problems: Problems, problem: Problem) -> bool:
    return problem.subject in {one.subject for one in problems.static_pod_problems.values()}


def _is_part_of(fault: Problem, outage: Problem) -> bool:
    return fault.text == outage.text or bool({*fault.names} & {*outage.names})


def describe_counts(problems: Problems) -> str:
    stored = problems.stored
    if not problems.has_api:
        return f"etcd is at revision {stored.moment.revision}"
    if not (nodes := stored.list_kind("Node")):
        return "the cluster has no nodes" + (" yet" if problems.outages.unstarted else "")
    own = [pod for pod in stored.list_kind("Pod") if namespace_of(pod) != "kube-system"]
    pods = [pod for pod in own if get(pod, "status", "phase") not in ("Succeeded", "Failed")]
    counts = f"{sum(map(is_ready, nodes)):,} of {format_count(len(nodes), 'node')}"
    if pods:
        counts += f" and {sum(map(is_ready, pods)):,} of "
        counts += format_count(len(pods), "application pod")
    counts += " are" if nodes[1:] or pods else " is"
    counts += " reported Ready" if problems.faults else " Ready"
    completed = sum(get(pod, "status", "phase") == "Succeeded" for pod in own)
    if completed:
        counts += f", and {format_count(completed, 'pod')} completed"
    if failed := len(own) - len(pods) - completed:
        counts += (
            f"; {format_count(failed, 'failed pod')} {'are' if failed > 1 else 'is'} still listed"
        )
    return counts if own else f"{counts}, and there are no application pods"


def explain(problem: Problem, text: str = "") -> str:
    """Add the root cause to a problem's text, or to other words for it."""
    root = problem.root
    if text:
        return text if root is problem and problem.is_passing else f"{text}, because {root.brief}"
    if root is problem or root.brief in problem.text:
        return problem.text
    if root.reason in (Reason.MISSING, Reason.FIRST_CONSUMER) and root is problem.cause:
        # The error only says once more that the object is missing, or not bound.
        symptom = problem.text.removesuffix(f": {problem.values.get('message')}")
        return f"{symptom}, because {root.brief}"
    return f"{problem.state or problem.text}, because {root.brief}"


def list_troubles(problems: Problems) -> list[Problem]:
    """List the problems with their root causes in their texts, and with similar pods as one.

    A workload or a Service is left out if one of its pods tells the same.
    """
    pods = {get_subject(pod): pod for pod in problems.stored.list_kind("Pod") if problems.has_api}
    groups: dict[tuple[bool, str, str, str], list[Problem]] = defaultdict(list)
    others, found = [], problems.list_all()
    homes = find_homes(problems.stored.moment) if found else {}
    for problem in found:
        if problem.subject.kind == "Pod" and problem.subject in pods:
            pod = pods[problem.subject]
            name = get_workload(pod) or name_of(pod)
            name = get_qualifier(homes, namespace_of(pod), name) + name
            status = _describe_status(problems, pod, problem)
            root = problem.root
            place = root.subject.key if root.subject.kind == "Node" else root.reason
            groups[namespace_of(pod) == "kube-system", name, status, place].append(problem)
        elif (
            problem.subject.kind not in (*WORKLOADS, "Service")
            or problem.reason == Reason.JOB_FAILED
        ):
            others.append(problem)
        elif all(one.subject.kind != "Pod" for one in problem.chain):
            others.append(problem)
    troubles = []
    for (_, name, status, _), group in sorted(groups.items()):
        first, pod = problems.join_faults(group[0], group), pods[group[0].subject]
        if problems.hides_causes and first.root.is_fault:
            # A task names only one fault, which does not account for the pods of other nodes.
            group[:] = [one for one in group if one.root.text == first.root.text]
        who = f"{format_count(len(group), 'pod')} of {name}" if get_workload(pod) else f"pod {name}"
        verb = "are" if group[1:] else "is"
        if first.reason == Reason.FAILED and get_workload(pod) and not is_deleted(pod):
            label = PodSummary(pod).label
            text = f"{who.replace(' pod', ' failed pod', 1)} {verb} still listed ({label})"
            troubles.append(first._replace(text=text, state="", reason=Reason.LEFT_OVER))
        else:
            counted = (
                {"pods": len(group), "app": name, "status": status} if get_workload(pod) else {}
            )
            text = explain(first, f"{who} {verb} {status}")
            troubles.append(first._replace(text=text, state="", values={**first.values, **counted}))
    return troubles + [one._replace(text=explain(one)) for one in others]


def _describe_status(problems: Problems, pod: Obj, problem: Problem) -> str:
    status, node = PodSummary(pod).label, get(pod, "spec", "nodeName", default="")
    if status in ("Pending", "Terminating", *transitions.STARTING_REASONS):
        key = get_subject(pod).key
        if problems.outages.correct_pod(key, node, "working", status)[0] == "unreported":
            is_leaving = status == "Terminating"
            return (
                "Terminating but still running"
                if is_leaving
                else f"running, but still reported as {status}"
            )
    if status == "Running" and problem.reason == Reason.NOT_CACHED:
        return "stored as Running but down" if problems.outages.is_down(pod) else "out of date"
    if status == "Running" and is_ready(pod):
        return "down" if problem.reason == Reason.NODE_LOST else "being restarted repeatedly"
    if status == "Running":
        return "not Ready"
    if status.removeprefix("Init:") in ("Completed", "Error", "OOMKilled"):
        # kubectl shows how the container has ended, even for a pod that is about to be removed.
        return "Terminating" if problem.reason == Reason.TERMINATING else f"listed as {status}"
    is_adjective = (
        status.startswith(("Pending", "Terminat")) or get(pod, "status", "phase") == "Failed"
    )
    return status if is_adjective else f"in {status}"
