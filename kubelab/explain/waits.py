"""Name the timers that a story waits for.

A wait that is still running is read from the world's queues, so it is also known in a cluster that
has no trace. One that is over is read from the causes of whatever ended it. Both use `TIMERS`.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import takewhile
from math import ceil
from typing import Any, NamedTuple

from kubelab.api.client import leaderelection
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get
from kubelab.api.podstatus import is_true
from kubelab.api.status_conditions import get_condition
from kubelab.control_plane.controllers import podgc
from kubelab.control_plane.controllers.deployment import progress
from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.control_plane.controllers.narrator import format_controller_subject
from kubelab.control_plane.controllers.nodelifecycle.node_lifecycle_controller import (
    MONITOR_KEY,
    MONITOR_PERIOD_SECONDS,
)
from kubelab.control_plane.controllers.podautoscaler import horizontal
from kubelab.explain.outages import list_stopped_components
from kubelab.explain.past import find_object
from kubelab.explain.transitions import PRESSURES
from kubelab.explain.writers import iter_causes
from kubelab.node.kubelet.node import runtime_state
from kubelab.sim.kernel import SECOND, Event, World
from kubelab.sim.templates import format_subject
from kubelab.sim.trace import Trace

# A shorter pause is not worth a chapter.
MIN_WAIT_NS = 7 * SECOND
# A timer this short only batches or paces work.
BRIEF_NS = 2 * SECOND
# How often a kubelet checks its node for pressure.
NODE_CHECK_SECONDS = 10


class Timer(NamedTuple):
    """A type of timer. One that `recurs` can be set again forever, so a story can end on it."""

    label: str
    purpose: str
    why: str = ""
    recurs: bool = False


RETRY = Timer("Back-off", "before it tries again", "Repeated failures are retried slowly.", True)
HEARTBEAT = Timer(
    "No heartbeat",
    "for a heartbeat from the silent node",
    "Until its grace period ends, the node still counts as Ready.",
)
LEASE = Timer("Lease", "for the previous leader's Lease to expire", "Only the leader may act.")
RENEWAL = Timer(
    "Renewal", "for a renewal of its Lease to succeed", "Without a renewal, it must stop."
)
DEADLINE = Timer("Deadline", "for the rollout's progress deadline", recurs=True)
REQUEUE = Timer("Requeue", "before it reconciles again", recurs=True)
MIN_READY = Timer("minReadySeconds", "for new pods to stay Ready (minReadySeconds)")
POWER_OFF = Timer("Power-off", "for the shutdown's grace period to end")
GRACE = Timer(
    "Grace period", "for the grace period to end", "A container that still runs is then killed."
)
HOOK = Timer("Hook", "for a lifecycle hook to finish")
STABILIZATION = Timer(
    "Autoscaler",
    "before it scales",
    "It checks every 15 s, and scales down only after a stable period.",
)
FIRST_CHECK = Timer("Autoscaler", "before it first checks the metrics")
METRICS_CHECK = Timer("Autoscaler", "before it checks the metrics")
TAINT = Timer("Taint", "before it updates a node's taints")
POD_GC = Timer("Pod GC", "before it deletes the pods that a node has left behind")
UNTAINT = Timer("Node check", "before it removes the taint from a node that is Ready again")
SCHEDULE = Timer("Schedule", "for the next scheduled time", recurs=True)
EVICTION = Timer(
    "Eviction", "for its next eviction check", "It evicts at most one pod in each check.", True
)
PRESSURE = Timer(
    "Pressure",
    "before it clears the pressure condition",
    "The evictionPressureTransitionPeriod keeps the condition from flapping.",
)
RUNTIME = Timer(
    "No runtime",
    "for the container runtime to respond",
    "After 30 s without a response, its next status report says that the node is NotReady.",
)
REPORT = Timer("Status report", "for its next report of the node's status")
UNNAMED = Timer("Pause", "")
# The timers by the name of their controller, or else by their verb.
TIMERS = {
    "node-lifecycle": HEARTBEAT,
    "taint-eviction": Timer(
        "Toleration",
        "for the pods' toleration of the taint to expire",
        "Until then, a replica is replaced only if it is reported as ended or is deleted.",
    ),
    "pod-garbage-collector": POD_GC,
    "cronjob": SCHEDULE,
    "job": Timer("Job timer", "for the Job's back-off or deadline"),
    "ttl-after-finished": Timer("TTL", "for the finished Job's TTL to expire"),
    "deployment": DEADLINE,
    **dict.fromkeys(("replicaset", "replication", "statefulset", "daemonset"), MIN_READY),
    "namespace": Timer("Cleanup", "before it checks the namespace again", recurs=True),
    "service": Timer("Cloud", "for the cloud's load balancer", recurs=True),
    "horizontalpodautoscaler": STABILIZATION,
    "wake": RETRY,
    "deadline": Timer("Pod deadline", "for the pod's activeDeadlineSeconds"),
    "probe": Timer(
        "Probe",
        "for its probes to reach a success or failure threshold",
        "Probes run at fixed intervals.",
    ),
    "hook_over": HOOK,
    "kill_now": GRACE,
    "end": GRACE,
    "end_critical": Timer(
        "Shutdown",
        "before it terminates any critical pods",
        "The first part of a graceful shutdown is reserved for regular pods.",
    ),
    "halt": POWER_OFF,
    "pulled": Timer("Download", "for an image to download"),
    "program_timer": Timer("Program", "for the container's program"),
    "deliver": Timer("Provisioning", "for the cloud to start a node"),
    "scan": Timer("Autoscaler", "before it resizes the cluster"),
    "expire": Timer("Lease TTL", "for a lease to expire"),
}
# The Events with which a kubelet clears a pressure condition, or one that was Unknown.
RELIEFS = ("NodeHasNoDiskPressure", "NodeHasSufficient")
# The kinds that must still exist for a controller's timer to have any effect.
SUBJECTS = {
    "cronjob": "cronjobs",
    "job": "jobs",
    "ttl-after-finished": "jobs",
    "deployment": "deployments",
}


class Wait(NamedTuple):
    """A timer that a component holds, with the event that set it, if that is known."""

    timer: Timer
    holder: str
    controller: str
    since_ns: int
    until_ns: int
    cause: int = 0

    def describe(self, now_ns: int = 0) -> str:
        """Say who waits for what: for how long in all or, given a time, for how much longer."""
        length = format_duration(self.until_ns - (now_ns or self.since_ns))
        if self.timer is UNNAMED:
            return f"Nothing changes for {'another ' if now_ns else ''}{length}"
        is_built_in = self.controller in ACTORS and not self.holder.startswith("operator/")
        who = (
            format_controller_subject(self.controller)
            if is_built_in
            else format_subject(self.holder)
        )
        return f"{who} waits {'another ' if now_ns else ''}{length} {self.timer.purpose}"

    def to_json(self, now_ns: int) -> dict[str, str | float]:
        """Return the countdown at a time, for the picture and the strip."""
        left = max(self.until_ns - now_ns, 0)
        return {
            "holder": self.holder,
            "label": self.timer.label,
            "text": format_duration(left),
            "left": left / SECOND,
            "total": max(self.until_ns - self.since_ns, left, 1) / SECOND,
        }


def format_duration(ns: int) -> str:
    """Format a duration in seconds or, if it is long, in its two largest units."""
    seconds = max(round(ns / SECOND), int(ns > 0))
    for size, unit, small_size, small_unit in (
        (86400, "d", 3600, "h"),
        (3600, "h", 60, "min"),
        (60, "min", 1, "s"),
    ):
        if seconds >= max(size, 1000):
            rest = seconds % size // small_size
            return f"{seconds // size} {unit}" + (f" {rest} {small_unit}" if rest else "")
    return f"{seconds} s"


def _reports_runtime_down(cluster: ClusterLike, report: Event) -> bool:
    if not str(report.detail.get("event")).startswith("NodeNotReady"):
        return False
    return f"runtime/{report.detail.get('node')}" in list_stopped_components(cluster, report.id)


def _had_condition(cluster: ClusterLike, event: Event, node: str, *conditions: str) -> bool:
    """Check whether any of a node's conditions was stored as True before an event."""
    stored = find_object(cluster.at(event=event.id - 1), "Node", node)
    return any(is_true(get(stored, "status"), condition) for condition in conditions)


def _runs_hook(trace: Trace, number: int) -> bool:
    """Check whether an event starts the command of a lifecycle hook."""
    event = trace[number - 1]
    return event.verb == "exec_sync" and "hook" in trace[(event.cause or number) - 1].detail


def _get_daemon_set_timer(daemon_set: Obj | None) -> Timer:
    """Name a DaemonSet's timer. Its controller also backs off before it replaces a failed pod."""
    return MIN_READY if get(daemon_set, "spec", "minReadySeconds") else RETRY


def find_past_wait(cluster: ClusterLike, since_ns: int, ended_by: Event) -> Wait:
    """Find the timer that ended a pause, among the causes of the first milestone after it."""
    trace = cluster.trace
    causes = list(
        takewhile(lambda one: one.ns - since_ns >= MIN_WAIT_NS // 2, iter_causes(trace, ended_by))
    )
    # In a shutdown, a critical pod's own delay only follows the kubelet's much longer one.
    for event in sorted(causes, key=lambda one: one.verb != "end_critical"):
        detail, controller = event.detail, str(event.detail.get("controller", ""))
        set_ns = trace[event.cause - 1].ns if event.cause else event.ns
        timer = {"take over": LEASE, "stop leading": RENEWAL}.get(str(detail.get("act")))
        if timer is LEASE and event.ns - since_ns > 2 * leaderelection.LEASE_SECONDS * SECOND:
            # The Lease expired long before, so something else held up the candidate.
            break
        if "short_of" in detail and set_ns - since_ns <= BRIEF_NS:
            timer = EVICTION
        elif event.verb == "report_node" and any(
            one in str(detail.get("event")) for one in RELIEFS
        ):
            had_pressure = _had_condition(cluster, event, str(detail.get("node")), *PRESSURES)
            timer = PRESSURE if had_pressure else REPORT
        elif event.verb == "report_node" and _reports_runtime_down(cluster, event):
            timer = RUNTIME
        if timer is None and event.actor == event.target and event.ns - set_ns > BRIEF_NS:
            name = "deadline" if detail.get("why") == "deadline" else controller or event.verb
            timer = REQUEUE if event.target.startswith("operator/") else TIMERS.get(name)
            setter = trace[(event.cause or 1) - 1].detail
            if controller and ((setter.get("code") or 0) >= 400 or "mistake" in setter):
                timer = RETRY
            elif name == "program_timer" and _runs_hook(trace, event.cause or event.id):
                timer = HOOK
            elif timer is HEARTBEAT and str(detail.get("act")).startswith("set taints"):
                timer = TAINT
            elif timer is STABILIZATION and not any(
                one.detail.get("subresource") == "scale" and one.detail.get("method") != "GET"
                for one in causes
            ):
                timer = METRICS_CHECK
            elif timer is MIN_READY and controller == "daemonset":
                moment, key = cluster.at(event=event.id), str(detail.get("key"))
                timer = _get_daemon_set_timer(find_object(moment, "DaemonSet", key))
            if (
                timer is HEARTBEAT and detail.get("key") != MONITOR_KEY and "current" not in detail
            ) or (name == "expire" and not event.target.startswith("etcd")):
                timer = None
            elif timer is HEARTBEAT:
                act = str(detail.get("act")).removeprefix("mark ").removesuffix(" unreachable")
                node = act.partition(", ")[0] if act != detail.get("act") else detail.get("key")
                if node != MONITOR_KEY and not _had_condition(cluster, event, str(node), "Ready"):
                    timer = HEARTBEAT._replace(why="")
        if timer is not None:
            holder = f"kernel/{detail['node']}" if timer is POWER_OFF else event.target
            return Wait(timer, holder, controller, since_ns, event.ns)
    return Wait(UNNAMED, "", "", since_ns, ended_by.ns)


def list_pending_waits(world: World) -> list[Wait]:
    """Return the running timers that will change something, earliest first."""
    waits = []
    components = dict(world.components.peek_items()) if hasattr(world, "work") else {}
    for heap in (world.work, world.periodic) if components else ():
        for due, seq, _, target, verb, args, cause, life in heap:
            if life is None or not (verb in TIMERS or verb in ("requeue", "elect", "report_node")):
                continue
            if seq in world.cancelled or target not in components:
                continue
            holder, controller = components[target], args[0] if verb == "requeue" else ""
            if verb == "elect":
                timers = _iter_lease_timers(world, holder, due)
            elif verb == "requeue":
                timers = _iter_controller_timers(world, holder, controller, args[1], due)
            else:
                timers = _iter_other_timers(world, holder, verb, args, due, heap is world.work)
            for timer, until in timers:
                if verb == "wake" and cause:
                    # The kubelet also wakes up during an image's back-off, only to find it running.
                    setter = world.trace[cause - 1]
                    until = max(
                        until, setter.ns + round(setter.detail.get("left_seconds", 0) * SECOND)
                    )
                # The deadlines that a periodic check enforces are not set by any one event.
                is_polled = (
                    timer
                    in (
                        HEARTBEAT,
                        LEASE,
                        RENEWAL,
                        STABILIZATION,
                        EVICTION,
                        PRESSURE,
                        RUNTIME,
                        POD_GC,
                        UNTAINT,
                    )
                    or verb == "scan"
                )
                if verb == "program_timer" and cause and _runs_hook(world.trace, cause):
                    timer = HOOK
                origin = 0 if is_polled else cause or 0
                if origin and until - world.trace[origin - 1].ns <= BRIEF_NS:
                    continue
                # A fault's timer stands for the operating system of the node that shuts down.
                name = f"kernel/{args[1]}" if timer is POWER_OFF else target
                waits.append(Wait(timer, name, controller, world.now, until, origin))
    return sorted(waits, key=lambda wait: (wait.until_ns, wait.holder))


def _find_tick(due: int, seconds: float, deadline: int) -> int:
    """Return the first tick of a periodic timer at or after a deadline."""
    period = round(seconds * SECOND)
    return due + max(ceil((deadline - due) / period), 0) * period


def _iter_lease_timers(world: World, candidate: Any, due: int) -> Iterator[tuple[Timer, int]]:
    period = leaderelection.RETRY_SECONDS
    if candidate.leading:
        if world.now - candidate.renewed_ns > (period + 1) * SECOND:
            deadline = candidate.renewed_ns + leaderelection.RENEW_DEADLINE_SECONDS * SECOND
            yield RENEWAL, _find_tick(due, period, deadline)
    elif candidate.lease is not None:
        deadline = candidate.changed_ns + leaderelection.LEASE_SECONDS * SECOND
        is_stale = candidate.alone or world.now - candidate.changed_ns > 2 * period * SECOND
        if is_stale and due < deadline + period * SECOND:
            yield LEASE, _find_tick(due, period, deadline)


def _iter_controller_timers(
    world: World, manager: Any, name: str, key: str, due: int
) -> Iterator[tuple[Timer, int]]:
    controller = manager.controllers.get(name)
    if controller is None:
        return
    if key in controller.queue.failures:
        yield RETRY, due
    elif manager.name.startswith("operator/") or not type(controller).__module__.startswith(
        "kubelab.control_plane.controllers"
    ):
        yield REQUEUE, due
    elif name == "node-lifecycle":
        if key == MONITOR_KEY and controller.no_execute_keys.keys() - controller.unready.keys():
            yield UNTAINT, due
        for node, seen in controller.seen.items() if key == MONITOR_KEY else ():
            # A heartbeat counts from its arrival, although only the next check records it.
            heard_ns = world.now if node in controller.heard else seen
            if node not in controller.unready and _is_silent(
                world, node, heard_ns, manager.servers
            ):
                deadline = (due if node in controller.heard else seen) + round(
                    controller.grace * SECOND
                )
                # The last check may just have found the node, and its write is still on the way.
                last_check = due - MONITOR_PERIOD_SECONDS * SECOND
                until = _find_tick(last_check, MONITOR_PERIOD_SECONDS, deadline)
                if until > world.now - SECOND // 10:
                    yield HEARTBEAT, until
    elif name == "horizontalpodautoscaler":
        if deadline := _find_end_of_stabilization(controller, key):
            yield STABILIZATION, _find_tick(due, horizontal.PERIOD_SECONDS, deadline)
        elif (scaler := controller.scalers.get(key)) and not get(scaler, "status", "conditions"):
            yield FIRST_CHECK, due
    elif name == "pod-garbage-collector":
        for node, deleted_ns in controller.deleted_nodes.items() if key == podgc.GC_KEY else ():
            if controller.pods.get_by_index("node", node) and not controller.pending_deletions:
                deadline = deleted_ns + podgc.QUARANTINE_SECONDS * SECOND
                yield POD_GC, _find_tick(due, podgc.GC_PERIOD_SECONDS, deadline)
    elif name == "daemonset":
        if daemon_set := manager.informers["daemonsets"].get(key):
            yield _get_daemon_set_timer(daemon_set), due
    elif name == "deployment" and _is_effective(manager, name, key):
        # Progress postpones the deadline, but the queue keeps its earlier timer.
        deployment = manager.informers["deployments"].get(key)
        seconds = progress.get_seconds_until_deadline(deployment, deployment["status"], world.now)
        is_postponed = seconds is not None and not progress.is_timed_out(deployment, due)
        yield DEADLINE, world.now + round((seconds or 0) * SECOND) if is_postponed else due
    elif name in TIMERS and _is_effective(manager, name, key):
        yield TIMERS[name], due


def _is_silent(world: World, node: str, seen_ns: int, servers: list[str]) -> bool:
    name = f"kubelet/{node}"
    if node in world.silent or getattr(world.components.get(name), "stopped", False):
        return True
    if world.links.groups and all(world.links.is_partitioned(name, one) for one in servers):
        return True
    return world.now - seen_ns > 4 * MONITOR_PERIOD_SECONDS * SECOND


def _find_end_of_stabilization(controller: Any, key: str) -> int:
    """Return when the last recommendation that holds an autoscaler back expires, or 0."""
    scaler = controller.scalers.get(key)
    if (
        scaler is None
        or get_condition(scaler, "AbleToScale").get("reason") != "ScaleDownStabilized"
    ):
        return 0
    window = get(scaler, "spec", "behavior", "scaleDown", "stabilizationWindowSeconds", default=300)
    current = get(scaler, "status", "currentReplicas", default=0)
    if current <= get(scaler, "spec", "minReplicas", default=1) or key not in controller.steps:
        return 0
    times = [ns for ns, replicas in controller.steps[key].recommended if replicas >= current]
    return int(max(times) + window * SECOND + 1) if times else 0


def _is_effective(manager: Any, name: str, key: str) -> bool:
    """Check whether a delayed key still has work to do. Queues never cancel their timers."""
    if name == "taint-eviction":
        # Evicting a pod that is already being deleted changes nothing.
        is_deleted = get(manager.informers["pods"].get(key), "metadata", "deletionTimestamp")
        return key in manager.controllers[name].planned and not is_deleted
    if name not in SUBJECTS:
        return True
    obj = manager.informers[SUBJECTS[name]].get(key)
    if obj is None or get(obj, "spec", "suspend") or get(obj, "spec", "paused"):
        return False
    if name == "deployment":
        condition = get_condition(obj, "Progressing")
        return condition.get("status") == "True" and condition["reason"] != "NewReplicaSetAvailable"
    return name != "job" or not (get_condition(obj, "Complete") or get_condition(obj, "Failed"))


def _iter_runtime_timers(
    world: World, name: str, state: runtime_state.RuntimeState, due: int
) -> Iterator[tuple[Timer, int]]:
    """Yield the time of the status report in which a kubelet gives up on its stopped runtime."""
    if len(world.switches.get(name, ())) % 2:
        deadline = state.find_deadline(world.components[name].left_ns)
        until = deadline + (due - deadline) % (NODE_CHECK_SECONDS * SECOND)
        # The report may just have been sent, and its write is still on the way.
        if until > world.now - SECOND // 10:
            yield RUNTIME, until


def _iter_other_timers(
    world: World, holder: Any, verb: str, args: tuple[Any, ...], due: int, is_foreground: bool
) -> Iterator[tuple[Timer, int]]:
    if verb == "wake":
        if args[0] in getattr(holder, "workers", ()):
            yield TIMERS.get(args[1], RETRY), due
    elif verb == "report_node":
        manager = getattr(holder, "eviction", None)
        if manager is None:
            return
        yield from _iter_runtime_timers(world, holder.runtime_name, holder.runtime_state, due)
        if manager.has_victim():
            yield EVICTION, due
        for met_ns in () if manager.short else manager.met.values():
            until = _find_tick(
                due - NODE_CHECK_SECONDS * SECOND,
                NODE_CHECK_SECONDS,
                met_ns + manager.transition_ns,
            )
            # The last check may just have cleared it, and its write is still on the way.
            if (
                until > world.now - SECOND // 10
                and until - met_ns < manager.transition_ns + NODE_CHECK_SECONDS * SECOND
            ):
                yield PRESSURE, until
    elif verb == "expire":
        # In a cluster, this timer mostly expires Events.
        if "apiserver-1" not in world.components:
            yield TIMERS[verb], due
    elif verb == "scan" and not is_foreground:
        # A component that is still shared with a fork has no clock, so ask this world's own copy.
        routine = world.components[holder.name].routine(verb, args) if holder.unneeded else None
        if routine and routine.ends_ns:
            yield TIMERS[verb], _find_tick(due, routine.period_ns / SECOND, routine.ends_ns)
    elif is_foreground and verb == "program_timer":
        # A server that merely sleeps is not what anything waits for.
        container = holder.containers.get(args[0])
        if container and (container.config.finite or container.config.one_off or args[1] != "main"):
            yield TIMERS[verb], due
    elif is_foreground or verb == "kill_now":
        # A grace period runs in the background if the kubelet learned of it by reconnecting.
        yield TIMERS[verb], due
