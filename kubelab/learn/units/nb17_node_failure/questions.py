"""Questions for notebook 17: missed heartbeats, eviction and partitioned nodes."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import traces, worlds
from kubelab.learn.catalog import ELSE
from kubelab.learn.rendering import join_names
from kubelab.learn.units.setups import SHOP, build_settled


def build_cluster(seed: int) -> Cluster:
    """Build a three-node cluster with three web pods, their Service and a client."""
    return build_settled(SHOP, seed)


def victim(c: Cluster) -> str:
    """Return a node that runs a web pod but not the client."""
    client = worlds.find_object(c, "Pod", "client")["spec"]["nodeName"]
    pods = [p["spec"]["nodeName"] for p in worlds.list_ready_pods(c, "app=web")]
    return next(str(node) for node in pods if node != client)


def find_power_failure(c: Cluster) -> tuple[int, str]:
    """Return the event and the node of the last power failure."""
    event = traces.find_last(
        c, lambda e: e.target == "faults" and e.verb == "halt" and bool(e.detail.get("node"))
    )
    return (event, str(c.trace[event - 1].detail["node"])) if event else (0, "")


def find_not_ready(c: Cluster) -> int:
    """Return the ID of the event that marked the failed node NotReady, or 0."""
    off, node = find_power_failure(c)
    if not off:
        return 0
    event = traces.find_first(
        c,
        off,
        lambda e: (
            e.verb == "request"
            and e.actor.startswith("controller-manager")
            and e.detail.get("kind") == "Node"
            and e.detail.get("name") == node
            and e.detail.get("subresource") == "status"
        ),
    )
    return event.id if event is not None else 0


def list_evictions(c: Cluster, since: int) -> dict[int, str]:
    """Map each taint eviction after an event to the name of the evicted pod."""
    results = {}
    for event in traces.list_writes(c, since, "Pod", "DELETE"):
        sync = traces.find_nearest(c, event.id, "sync")
        if sync and c.trace[sync[0] - 1].detail.get("controller") == "taint-eviction":
            results[event.id] = str(event.detail["name"])
    return results


def find_replacement(c: Cluster) -> int:
    """Return the ID of the event that created a replacement for a pod on the failed node, or 0."""
    off, _ = find_power_failure(c)
    evicted = set(list_evictions(c, off)) if off else set()
    for event, _ in traces.list_created_pods(c, off) if evicted else ():
        if evicted & set(traces.list_ancestors(c, event)):
            return event
    return 0


def answer_not_ready_delay(c: Cluster) -> str | None:
    """Determine how long the node took to become NotReady."""
    off, _ = find_power_failure(c)
    event_id = find_not_ready(c)
    if not event_id:
        return None
    return "grace" if 40 <= traces.get_seconds_between(c, off, event_id) <= 55.5 else ELSE


def explain_not_ready_delay(c: Cluster) -> str:
    """Report the delay and explain it."""
    off, node = find_power_failure(c)
    return (
        f"{node} became NotReady {traces.get_seconds_between(c, off, find_not_ready(c)):.0f} s "
        "after "
        "it lost "
        "power. Its kubelet had been renewing its Lease every 10 s, and the node controller "
        "waits until the last heartbeat is 50 s old."
    )


def find_not_ready_delay_cause(c: Cluster) -> tuple[int, ...]:
    """Find the node controller's check that found the heartbeat too old."""
    event_id = find_not_ready(c)
    cause = c.trace[event_id - 1].cause if event_id else None
    return (cause, event_id) if cause else ()


def make_power_failure_stage(seconds: float) -> Any:
    """Return a function that builds a cluster in which a node lost power `seconds` ago."""

    def stage(seed: int) -> Cluster:
        c = build_cluster(seed)
        c.faults.stop_node(victim(c))
        c.run(seconds)
        return c

    return stage


def answer_replacement_delay(c: Cluster) -> str | None:
    """Determine when the replacement pod was created."""
    off, _ = find_power_failure(c)
    event_id = find_replacement(c)
    if not event_id:
        if not off or traces.get_seconds_between(c, off, len(c.trace)) <= 390:
            return None
        stays = [
            pod for pod in list_stranded_pods(c) if not get(pod, "metadata", "deletionTimestamp")
        ]
        return "never" if stays else ELSE
    waited = traces.get_seconds_between(c, find_not_ready(c), event_id)
    return "late" if 290 < waited < 320 else "notready" if waited < 5 else ELSE


def list_stranded_pods(c: Cluster) -> list[Any]:
    """List the user's pods that were on the failed node and still exist."""
    off, node = find_power_failure(c)
    pods = [
        pod
        for pod in c.at(event=off).list("Pod")
        if pod["spec"].get("nodeName") == node
        and traces.is_user_namespace(pod["metadata"]["namespace"])
    ]
    had = [pod["metadata"]["uid"] for pod in pods]
    return [pod for pod in c.moment().list("Pod") if pod["metadata"]["uid"] in had]


def explain_replacement_delay(c: Cluster) -> str:
    """Report when the replacement was created, and the state of the old pod."""
    off, node = find_power_failure(c)
    event_id = find_replacement(c)
    if not event_id:
        passed = traces.get_seconds_between(c, off, len(c.trace))
        kept = (
            f" These pods are still there: {join_names(map(name_of, list_stranded_pods(c)))}."
            if list_stranded_pods(c)
            else ""
        )
        return f"After {passed:.0f} s, no pod on {node} has been replaced.{kept}"
    old = [
        name_of(p)
        for p in c.moment().list("Pod", "default", "app=web")
        if get(p, "spec", "nodeName") == node and get(p, "metadata", "deletionTimestamp")
    ]
    waited = traces.get_seconds_between(c, find_not_ready(c), event_id)
    left = f" {join_names(old)} will stay Terminating until {node} is back." if old else ""
    return (
        f"The new pod was created {traces.get_seconds_between(c, off, event_id):.0f} s after the "
        "power "
        f"failure. That is {waited:.0f} s after the node got its taint, which is how long the "
        f"pod tolerates it.{left}"
    )


def find_replacement_delay_cause(c: Cluster) -> tuple[int, ...]:
    """Find the eviction of the old pod."""
    event_id = find_replacement(c)
    if not event_id:
        return (find_power_failure(c)[0],)
    chain = traces.list_ancestors(c, event_id) if event_id else []
    turns = [n for n in chain if c.trace[n - 1].detail.get("controller") == "taint-eviction"]
    return tuple(turns[:1])


def find_partition(c: Cluster) -> tuple[int, str]:
    """Return the event and the node of the last partition that isolated a kubelet."""

    def holds(e: Any) -> bool:
        groups = e.detail.get("groups", ())
        return e.verb == "partition" and any(
            str(one).startswith("kubelet/") for group in groups for one in group
        )

    event = traces.find_last(c, holds)
    if not event:
        return 0, ""
    names = [str(one) for group in c.trace[event - 1].detail["groups"] for one in group]
    return event, next(one for one in names if one.startswith("kubelet/")).partition("/")[2]


def fork_during_partition(c: Cluster) -> Any:
    """Return a copy of the cluster as it was before the last partition healed."""
    event, _ = find_partition(c)
    healed = traces.find_first(c, event, lambda e: e.target == "faults" and e.verb == "heal")
    return traces.fork_at(c, healed.id - 1) if healed is not None else c.fork()


def answer_partition(c: Cluster) -> str | None:
    """Determine what is running ten minutes after a partition isolated a node."""
    event, node = find_partition(c)
    if not event:
        return None
    then = fork_during_partition(c)
    if traces.get_seconds_between(then, event, len(then.trace)) < 400:
        return None
    on_all = sum(_count_running(then, name_of(one)) for one in then.moment().list("Node"))
    return {4: "both", 3: "old"}.get(on_all, ELSE) if _count_running(then, node) == 1 else ELSE


def _count_running(c: Cluster, node: str) -> int:
    """Count the running web containers on a node, according to its runtime."""
    held = c.world.components[f"runtime/{node}"].containers.values()
    return sum(box.running and box.sandbox.config.name.startswith("web-") for box in held)


def explain_partition(c: Cluster) -> str:
    """Report the pods on both sides of the partition."""
    _, node = find_partition(c)
    then = fork_during_partition(c)
    here = _count_running(then, node)
    others = sum(_count_running(then, name_of(one)) for one in then.moment().list("Node")) - here
    return (
        f"{others} web pods are running on the nodes that the API server can reach. {node}, "
        f"which it cannot reach, is running {here} more, because its kubelet cannot find out "
        "that anything was deleted."
    )


def find_partition_cause(c: Cluster) -> tuple[int, ...]:
    """Find the partition."""
    event, _ = find_partition(c)
    return (event,) if event else ()


def stage_partition(seed: int) -> Cluster:
    """Partition a kubelet from the API server for ten minutes."""
    c = build_cluster(seed)
    c.faults.partition([f"kubelet/{victim(c)}"], ["apiserver-1"])
    c.run(600)
    return c


def find_total_outage(c: Cluster) -> int:
    """Return the ID of the event that stopped the last kubelet, or 0 if any kubelet is running."""
    parts = {name: part for name, part in c.world.components.items() if name[:8] == "kubelet/"}
    if not parts or not all(part.stopped for part in parts.values()):
        return 0
    return max(traces.find_fault(c, "halt", name) for name in parts)


def answer_total_outage(c: Cluster) -> str | None:
    """Determine how many pods were evicted while no node sent heartbeats."""
    since = find_total_outage(c)
    if not since or traces.get_seconds_between(c, since, len(c.trace)) < 400:
        return None
    return ELSE if _count_evictions(c) else "kept"


def _count_evictions(c: Cluster) -> int:
    """Count the pods that were evicted since the first kubelet stopped."""
    names = [name for name in c.world.components if name.startswith("kubelet/")]
    return len(list_evictions(c, min(traces.find_fault(c, "halt", name) for name in names)))


def explain_total_outage(c: Cluster) -> str:
    """Report the number of evictions and explain it."""
    nodes = c.moment().list("Node")
    lost = f"all {len(nodes)} nodes are" if len(nodes) > 1 else "the only node is"
    if count := _count_evictions(c):
        return f"{count} pods were evicted before the last kubelet stopped. Now {lost} NotReady."
    return (
        f"No pods were evicted, even though {lost} NotReady. When every node appears to be "
        "down, the node controller suspects its own connection and evicts nothing."
    )


def find_total_outage_cause(c: Cluster) -> tuple[int, ...]:
    """Find the node controller's check that marked the last node NotReady."""
    event_id = traces.find_last(
        c,
        lambda e: (
            e.verb == "sync"
            and e.detail.get("controller") == "node-lifecycle"
            and str(e.detail.get("act")).startswith("mark")
        ),
    )
    return (event_id,) if event_id else ()


def stage_total_outage(seed: int) -> Cluster:
    """Stop all kubelets for ten minutes."""
    c = build_cluster(seed)
    for number in (1, 2, 3):
        c.faults.stop(f"kubelet/node-{number}")
    c.run(600)
    return c


stage_not_ready_delay = make_power_failure_stage(120)
stage_replacement_delay = make_power_failure_stage(400)
