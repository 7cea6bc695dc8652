"""How often a Job may fail: `backoffLimit` and `backoffLimitPerIndex`.

A Job fails when more pods have failed than `backoffLimit` allows. With `restartPolicy: OnFailure`
the kubelet restarts containers in place, so their restarts count against the limit too. With
`backoffLimitPerIndex` each index has its own count, which a pod passes to its replacement in
annotations. The delay between attempts is in `retry_delay.py`.

Upstream: pastBackoffLimitOnFailure in pkg/controller/job/job_controller.go, and
indexed_job_utils.go.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from kubelab.api.objects import NOTHING, Obj, annotations_of, get
from kubelab.control_plane.controllers.job.pod_failure_policy import (
    is_failure_counted,
    match_pod_failure_policy,
)
from kubelab.control_plane.controllers.util.pods import get_pod_phase

if TYPE_CHECKING:
    from kubelab.control_plane.controllers.job.completion import PodTally

FAILURES = "batch.kubernetes.io/job-index-failure-count"
IGNORED = "batch.kubernetes.io/job-index-ignored-failure-count"
DEFAULT_BACKOFF_LIMIT = 6


def exceeds_backoff_limit(job: Obj, tally: PodTally) -> bool:
    """Return whether the Job has had more failures or restarts than `backoffLimit` allows."""
    limit = job["spec"].get("backoffLimit", DEFAULT_BACKOFF_LIMIT)
    return tally.failed > limit or _past_backoff_limit_on_failure(job, tally.pods, limit)


def has_backoff_limit_per_index(job: Obj) -> bool:
    """Return whether the Job counts failures for each index separately."""
    spec = job["spec"]
    return spec.get("completionMode") == "Indexed" and spec.get("backoffLimitPerIndex") is not None


def _past_backoff_limit_on_failure(job: Obj, pods: Iterable[Obj], limit: int) -> bool:
    """Check whether in-place container restarts have reached the limit."""
    if get(job, "spec", "template", "spec", "restartPolicy") != "OnFailure":
        return False
    restarts = sum(
        item.get("restartCount", 0)
        for pod in pods
        if get_pod_phase(pod) in ("Running", "Pending")
        for field in ("initContainerStatuses", "containerStatuses")
        for item in get(pod, "status", field, default=NOTHING)
    )
    return bool(restarts > 0 if limit == 0 else restarts >= limit)


def is_last_attempt(job: Obj, pod: Obj) -> bool:
    """Check whether a failed pod was the last permitted attempt for its index."""
    rule = match_pod_failure_policy(job, pod)
    if rule is not None and rule[1]["action"] == "FailIndex":
        return True
    return (
        is_failure_counted(job, pod)
        and parse_count_annotation(pod, FAILURES) >= job["spec"]["backoffLimitPerIndex"]
    )


def parse_count_annotation(pod: Obj | None, annotation: str) -> int:
    text = annotations_of(pod).get(annotation, "0") if pod is not None else "-1"
    return int(text) if text.lstrip("-").isdigit() else 0


def get_index_failure_count(pod: Obj | None) -> int:
    """Return how often an index failed before this pod, from its annotations, or -1 for None."""
    return parse_count_annotation(pod, FAILURES) + (
        parse_count_annotation(pod, IGNORED) if pod is not None else 0
    )


def get_replacement_annotations(job: Obj, before: Obj | None) -> dict[str, str]:
    """Return the annotations that pass an index's failure counts to a replacement pod."""
    if before is None:
        return {FAILURES: "0"}
    counted = is_failure_counted(job, before)
    ignored = parse_count_annotation(before, IGNORED) + (not counted)
    annotations = {FAILURES: str(parse_count_annotation(before, FAILURES) + counted)}
    return {**annotations, IGNORED: str(ignored)} if ignored else annotations
