"""The chapters of a scheduling decision: queue, filter, score and bind."""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.sim.kernel import Event
from kubelab.views.core.stages import Stages
from kubelab.views.scheduler_view.model import count_steps
from kubelab.views.scheduler_view.record import get_event_pod


def get_stages(cluster: ClusterLike, event: Event, options: dict[str, Any]) -> Stages:
    detail, count = event.detail, count_steps(cluster, event, options)
    if count > 1:
        # The scheduler does not score a single candidate.
        choice = "Choose" if detail.get("feasible") == 1 else "Score"
        last = [choice if detail.get("node") else "No node"]
        last += ["Preempt"] if detail.get("victims") else []
        labels = ["Queue", *["Filter"] * (count - 1 - len(last)), *last]
    elif event.verb == "schedule_one":
        labels = ["Decide"]
    else:
        labels = ["Bind" if detail.get("bound") else "Queue"]
    pod = options.get("pod") or get_event_pod(event)
    return Stages(pod, labels, lambda other: get_event_pod(other) == pod)
