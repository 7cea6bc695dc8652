"""The events at which the cluster view stops: decisions, with similar ones as a single step."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.etcd_events import changes_keys
from kubelab.api.objects import get
from kubelab.explain.past import find_object
from kubelab.explain.records.actions import is_user_action
from kubelab.explain.records.outages import list_stopped_components
from kubelab.sim.kernel import Event
from kubelab.views.core.inspection.decisions import is_decision
from kubelab.views.core.stepping.landing import NODE_GROUPING_WINDOW_NS, are_alike
from kubelab.views.core.stepping.stop_filter import StatefulFilter

# The view never stops at heartbeats, Events or reads.
NOISE = ("/registry/leases/", "/registry/events/", "compact_rev_key", "/registry/masterleases/")
NOISY_KINDS = ("Lease", "Event")
READS = ("GET", "")
# The time within which a decision's writes reach etcd, allowing for a few round trips.
LANDS_NS = 60_000_000


def is_stop(event: Event, by: str) -> bool:
    """Check whether the view stops at an event.

    It always stops at decisions and user actions. With `by="message"`, it also stops at the
    requests, writes and watch events that carry them out.
    """
    if is_decision(event) or is_user_action(event):
        return True
    if by != "message":
        return False
    detail, verb = event.detail, event.verb
    if event.target.startswith("etcd"):
        return verb in ("txn", "put", "delete_range") and _is_change(event)
    if verb == "request":
        return detail.get("method") not in READS and detail.get("kind") not in NOISY_KINDS
    if verb == "watched":
        return detail.get("kind") not in NOISY_KINDS and detail.get("type") not in (
            "BOOKMARK",
            None,
        )
    return verb == "create_container"


def _is_change(event: Event) -> bool:
    detail = event.detail
    return changes_keys(detail) and not str(detail.get("key", "")).startswith(NOISE)


def _is_for_stopped_kubelet(cluster: ClusterLike, event: Event) -> bool:
    """Check for news of a pod that reaches only the cache that a large cluster's kubelets share."""
    detail = event.detail
    if (event.target, event.verb, detail.get("kind")) != ("kubelets", "watched", "Pod"):
        return False
    if not (stopped := list_stopped_components(cluster, event.id)):
        return False
    key = f"{detail.get('namespace')}/{detail.get('name')}"
    pod = find_object(cluster.at(event=event.id), "Pod", key)
    return f"kubelet/{get(pod, 'spec', 'nodeName')}" in stopped


@dataclass
class _FilterState:
    recent: list[Event] = field(default_factory=list)
    reported: dict[str, object] = field(default_factory=dict)


def make_stop_filter(
    cluster: ClusterLike, by: str, options: dict[str, Any]
) -> Callable[[Event], bool]:
    """Return the predicate for stops. Similar decisions made at the same time form one stop."""

    def is_filtered_stop(event: Event, state: _FilterState) -> bool:
        if not is_stop(event, by) or _is_for_stopped_kubelet(cluster, event):
            return False
        if by != "message":
            status, pod = event.detail.get("status"), str(event.detail.get("pod"))
            if event.target.startswith("kubelet/") and status:
                # Skip a status report that repeats the previous one, as in a crash loop.
                known, state.reported[pod] = state.reported.get(pod), status
                if known == status:
                    return False
            state.recent[:] = [
                other for other in state.recent if event.ns - other.ns <= NODE_GROUPING_WINDOW_NS
            ]
            if any(are_alike(cluster.trace, other, event) for other in state.recent):
                return False
            state.recent.append(event)
        return True

    return StatefulFilter(is_filtered_stop, _FilterState())
