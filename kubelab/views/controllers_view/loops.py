"""Read a controller's work queue, requeues and recent reconciliations.

Adding a key to a queue schedules a `sync` event. The queue at any point therefore consists of the
`sync` events that have been caused but not yet handled. For a point in the past they are later in
the trace, and for the present they are still pending in the simulator. A stopped controller manager
has no queues, because it kept them in memory.

Upstream: the `workqueue_depth` and `workqueue_retries_total` metrics, and the controller manager's
log.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.client.reasons import IDLE
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get
from kubelab.explain.health.controllers import MANAGER, OPERATOR
from kubelab.explain.index import index_of
from kubelab.explain.past import find_object
from kubelab.sim.kernel import Event
from kubelab.views.core.inspection.causes import format_elapsed

# How many events to look ahead for queued keys, and how many reconciliations to list.
MAX_LOOKAHEAD_EVENTS, MAX_RECONCILIATIONS = 1_000, 20


def runs_controllers(component: str) -> bool:
    """Check whether a component is the controller manager or an operator."""
    return component.startswith((MANAGER, OPERATOR))


def get_reconciling_controller(event: Event) -> str:
    """Return the controller that reconciles in an event, or an empty string."""
    if event.verb not in ("sync", "response") or not runs_controllers(event.target):
        return ""
    detail = event.detail
    if event.verb == "response":
        # Some decisions wait for a response, such as the metrics. Slow start only continues one.
        has_decided = detail.get("act", IDLE) != IDLE or "proposed" in detail
        if not has_decided or "created" in detail or "key" not in detail:
            return ""
    return str(detail.get("controller") or "")


def get_acting_controller(event: Event) -> str:
    """Return the controller that takes an action in an event, or an empty string."""
    return get_reconciling_controller(event) if event.detail.get("act", IDLE) != IDLE else ""


def read_queues(cluster: ClusterLike, event: int) -> dict[str, list[str]]:
    """Return the keys in each controller's queue after an event, in processing order."""
    queues: dict[str, dict[str, None]] = {}
    trace = cluster.trace
    for index in range(event, min(event + MAX_LOOKAHEAD_EVENTS, len(trace))):
        item = trace[index]
        if item.verb == "sync" and runs_controllers(item.target) and (item.cause or 0) <= event:
            queue = queues.setdefault(str(item.detail.get("controller")), {})
            queue[str(item.detail.get("key"))] = None
    if event + MAX_LOOKAHEAD_EVENTS >= len(trace):
        for args, cause, _ in list_pending_timers(cluster, "sync"):
            if cause <= event:
                queues.setdefault(args[0], {})[args[1]] = None
    return {name: list(keys) for name, keys in queues.items()}


def list_pending_timers(cluster: ClusterLike, verb: str) -> list[tuple[tuple[Any, ...], int, int]]:
    """Return the arguments, cause and due time of each pending controller timer with this verb."""
    world = cluster.world
    entries = [*getattr(world, "work", ()), *getattr(world, "periodic", ())]
    return [
        (args, cause or 0, time)
        for time, seq, _, target, what, args, cause, _ in sorted(entries, key=lambda e: e[:2])
        if runs_controllers(target) and what == verb and seq not in world.cancelled
    ]


def describe_controller(cluster: ClusterLike, event: int, name: str) -> list[list[str]]:
    """Return the side panel's rows: watches, queue, requeues, lease and recent reconciliations."""
    trace = cluster.trace
    parts = cluster.world.components
    last = index_of(cluster, "turns", get_reconciling_controller).find_last(name, event)
    part = parts.get(f"{OPERATOR}{name}") or parts.get(trace[last - 1].target if last else MANAGER)
    loop = getattr(part, "controllers", {}).get(name)
    rows = []
    if loop is not None:
        watched = dict.fromkeys(informer.kind.kind for informer in loop.needs)
        rows.append(["watches", ", ".join(watched) or "nothing; it runs periodically"])
    rows.append(["queue", ", ".join(read_queues(cluster, event).get(name, ())) or "empty"])
    if event >= len(trace):
        now = cluster.world.now
        requeues = [
            f"{args[1]} in {(time - now) / 1e9:.0f} s"
            for args, _, time in list_pending_timers(cluster, "requeue")
            if args[0] == name
        ]
        rows.append(["next sync", ", ".join(requeues[:4]) or "when something changes"])
    lease = find_object(cluster.at(event=event), "Lease", "kube-system/kube-controller-manager")
    if lease is not None:
        rows.append(["lease holder", str(get(lease, "spec", "holderIdentity", default="none"))])
    reconciliations: list[list[str]] = []
    for number in reversed(
        index_of(cluster, "turns", get_reconciling_controller).list_until(name, event)[
            -MAX_RECONCILIATIONS:
        ]
    ):
        item = trace[number - 1]
        act = str(item.detail.get("act", IDLE))
        action = "nothing to do" if act == IDLE else act
        reconciliations.append(
            [format_elapsed(item.ns - trace[0].ns), f"{item.detail.get('key')}: {action}"]
        )
    return [*rows, *reconciliations]
