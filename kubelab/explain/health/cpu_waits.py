"""Say why a container gets no more of the CPU, from the share that the CPU model has recorded."""

from __future__ import annotations

from kubelab.api.objects import Obj, get, uid_of
from kubelab.explain.health.problems import Problem, Problems
from kubelab.explain.readers.transitions import get_container
from kubelab.explain.records.holds import find_subject
from kubelab.node.runtime.cpu import Constraint, CpuShare
from kubelab.sim.interface.plurals import format_count
from kubelab.sim.records.reason_names import Reason


def describe_share(share: CpuShare, pod: Obj, container: str) -> str:
    """Return a clause such as `container api has a CPU limit of 100m`."""
    who, node = f"container {container}", get(pod, "spec", "nodeName")
    resources = get_container(pod, container).get("resources")
    cores = format_count(round(share.cores), "core")
    match share.constraint:
        case Constraint.LIMIT if limit := get(resources, "limits", "cpu"):
            return f"{who} has a CPU limit of {limit}"
        case Constraint.LIMIT:
            return f"{who} is held to its pod's CPU limit"
        case Constraint.NEIGHBORS:
            request = get(resources, "requests", "cpu")
            weight = f"a CPU request of {request}" if request else "no CPU request"
            return f"other containers keep {node} busy, and {who} has {weight}"
        case Constraint.OWN_WORK:
            return f"a busy loop in {who} competes for it"
        case Constraint.PROGRAM:
            return f"the program in {who} can use only {cores}"
        case Constraint.NODE:
            return f"{node} has only {cores}"


def find_awaited_share(problems: Problems, root: Problem) -> CpuShare | None:
    """Return the share of the CPU for which a failing probe has waited until its timeout."""
    cluster = problems.cluster
    if root.reason not in (Reason.PROBE_FAILS, Reason.PROBE_KILLS) or cluster.history.hides_causes:
        return None
    pod = find_subject(problems.stored.moment, root.subject)
    kubelet = cluster.world.components.get(f"kubelet/{get(pod, 'spec', 'nodeName')}")
    # A kubelet remembers only the latest failure of each probe.
    if pod is None or kubelet is None or problems.event < len(cluster.trace):
        return None
    key = uid_of(pod), root.values.get("container"), root.values.get("probe")
    probe = kubelet.prober.probes.get(key)
    return probe.failed_for_cpu if probe else None


def explain_probe_timeout(problems: Problems, root: Problem, pod: Obj) -> str:
    """Say so if a probe times out because its server lacks the CPU."""
    if (share := find_awaited_share(problems, root)) is None:
        return ""
    cause = describe_share(share, pod, str(root.values["container"]))
    return f"the probe times out behind requests that wait for the CPU, because {cause}"
