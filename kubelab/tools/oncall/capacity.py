"""Count how many more copies of a pod fit, by scheduling them until one is unschedulable.

No pods are created. Quotas may allow fewer, which is computed from their remaining headroom.

Upstream: sigs.k8s.io/cluster-capacity.
"""

from __future__ import annotations

from collections import Counter
from typing import Any

from kubelab.api import kinds, quantity
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.errors import ApiError
from kubelab.api.helpers import quotas
from kubelab.api.objects import Obj, get, key_of, name_of, namespace_of, with_
from kubelab.api.rest import build_url, resolve_kind
from kubelab.control_plane.scheduler.framework.pod_info import parse_pod
from kubelab.explain.readers.affinity import AffinityReader
from kubelab.tools.oncall import coverage
from kubelab.tools.oncall.answer import format_count
from kubelab.tools.oncall.dry_run import DryRunResult, assume_pod
from kubelab.tools.oncall.owners import KINDS
from kubelab.tools.oncall.steps import DRY, strip_server_fields
from kubelab.tools.oncall.templates import claim_template_names, list_workload_pods, next_pod
from kubelab.tools.oncall.waiting import summarize_rejections

# Stop counting after this many pods.
MAX_PLACED_PODS = 20_000
# Kinds that can have more pods. A DaemonSet's count is set by the number of nodes.
SCALED = ("Pod", "CronJob", *(kind for kind in KINDS if kind != "DaemonSet"))


def estimate_capacity(cluster: ClusterLike, kind: str, obj: Obj) -> DryRunResult:
    """Count how many more copies of a pod, or of a workload's pods, would fit.

    `cluster` must be a copy, because its scheduler cache is modified. Raises ValueError for an
    unsupported object, and ApiError if the pod would be rejected.
    """
    about = key_of(obj)
    if kind not in SCALED:
        raise ValueError(
            f"{about} is a {kind}; expected a pod or a scalable workload such as deploy/web"
        )
    pod = _choose_sample_pod(cluster, kind, obj)
    # The sample's dry run may take a snapshot, which would invalidate an earlier reference.
    scheduler = cluster.scheduler.component()
    claims = claim_template_names(obj)
    info = parse_pod(_without_volumes(pod, claims))._replace(node="", gates=())
    if info.scheduler_name not in scheduler.profiles:
        raise ValueError(
            f"{about} uses the scheduler {info.scheduler_name}, which is not simulated"
        )
    nodes, why = Counter[str](), None
    for number in range(MAX_PLACED_PODS):
        name = f"fit-{number}"
        one = info._replace(key=f"{info.namespace}/{name}", uid=name, name=name)
        node, why = assume_pod(scheduler, one)
        if not node:
            break
        nodes[node] += 1
    count = nodes.total()
    lines = [f"There is no room for another pod of {about}."]
    if count:
        many = f"{'at least ' if why is None else ''}{format_count(count, 'more pod')}"
        lines = [f"There is room for {many} of {about}, on {format_count(len(nodes), 'node')}."]
    affinity = AffinityReader(cluster.moment(), pod)
    reasons = summarize_rejections(why, affinity=affinity) if why is not None else ()
    if reasons:
        lines += ["The next pod would not fit:", *(f"  {reason}" for reason in reasons)]
    allowed, quota, resource = min([(count, "", ""), *_get_quota_headroom(cluster.moment(), pod)])
    if quota:
        lines.append(
            f"However, the quota {quota} allows only {allowed:,} more, limited by {resource}."
        )
    facts = coverage.get_import_facts(cluster)
    unknown = ["Not checked: whether their new volumes can be provisioned."] if claims else []
    if reason := coverage.explain_why_refused(facts, "ResourceQuota", namespace_of(pod)):
        unknown.append(f"Not checked: whether a quota allows them, because {reason}.")
    if reason := coverage.explain_why_unschedulable_is_unknown(facts, info.obj):
        unknown.append(f"This count may be wrong, because {reason}.")
    lines += [f"Confidence: {'likely' if unknown else 'certain'}.", *unknown]
    numbers = {"fit": count, "allowed": allowed, "nodes": dict(nodes), "then": list(reasons)}
    numbers["unsure"] = unknown
    return DryRunResult(tuple(lines), numbers)


def _choose_sample_pod(cluster: ClusterLike, kind: str, obj: Obj) -> Obj:
    """Return the pod to copy: the workload's newest, or the result of a dry-run create."""
    if kind == "Pod":
        return obj
    if pods := list_workload_pods(cluster.moment(), obj):
        return max(pods, key=lambda pod: get(pod, "metadata", "creationTimestamp", default=""))
    answer = cluster.request(
        "POST", build_url(resolve_kind("Pod"), namespace_of(obj)) + DRY, next_pod(obj)
    )
    if answer.status >= 400:
        raise ApiError(answer.body)
    return strip_server_fields(answer.body)


def _without_volumes(pod: Obj, names: list[str]) -> Obj:
    """Remove the per-pod volumes, because each additional pod would get its own."""
    kept = [one for one in get(pod, "spec", "volumes", default=()) if one["name"] not in names]
    result: Obj = with_(pod, ("spec", "volumes"), kept) if names else pod
    return result


def _get_quota_headroom(moment: Any, pod: Obj) -> list[tuple[int, str, str]]:
    """Return how many more pods each quota allows, with the quota and resource names."""
    headroom, kind = [], kinds.get_by_qualified_name("v1/Pod")
    for quota in moment.list("ResourceQuota", namespace_of(pod)):
        used = get(quota, "status", "used", default={})
        for resource, hard in get(quota, "spec", "hard", default={}).items():
            counts = quotas.is_counted(kind, resource) and quotas.matches_scopes(kind, pod, quota)
            if counts and (each := quotas.get_pod_usage(pod, resource)):
                left = quantity.parse(hard) - quantity.parse(used.get(resource, "0"))
                headroom.append((max(0, left // each), name_of(quota), resource))
    return headroom
