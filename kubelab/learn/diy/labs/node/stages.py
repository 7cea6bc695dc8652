"""The stages of the node controller lab."""

from __future__ import annotations

from kubelab.api.helpers.tolerations import Taint
from kubelab.api.objects import Obj, name_of, namespace_of
from kubelab.cluster import Cluster
from kubelab.control_plane.controllers.nodelifecycle.condition_taints import (
    NOT_READY,
    UNREACHABLE,
    get_current_no_execute_key,
    get_ready_status,
)
from kubelab.control_plane.controllers.nodelifecycle.node_lifecycle_controller import (
    LEASE_NAMESPACE,
    MONITOR_PERIOD_SECONDS,
)
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.learn.diy.cluster_trial import API_SERVER, ClusterTrial, Lister
from kubelab.learn.diy.controller_host import ReplaceControllers
from kubelab.learn.diy.lab import Lab
from kubelab.learn.diy.labs.manifests import build_pod, create_bare_cluster
from kubelab.learn.diy.labs.node import hints
from kubelab.learn.diy.labs.node.host import NodeController, NodeLoop
from kubelab.learn.diy.labs.taints import (
    Toleration,
    describe_tolerations,
    format_taint,
    list_matches,
    list_near_misses,
)
from kubelab.learn.diy.objects import tolerates
from kubelab.learn.diy.search import Failure, Stage, Step, Violation, draw_subset
from kubelab.sim.kernel import SECOND, format_timestamp, parse_timestamp
from kubelab.sim.rng import Rng

NODES = ("node-1", "node-2", "node-3")
# A node must be silent for at least this long before it is marked as unreachable.
GRACE_SECONDS = 40
# It must be marked by the first call of `monitor` after it has been silent for this long.
MAX_SILENCE_SECONDS = 60
# Each pod's node and tolerationSeconds. None means that it tolerates the taint forever.
PODS = {
    "web-1": ("node-1", 40),
    "db-1": ("node-1", 60),
    "agent-1": ("node-1", None),
    "web-2": ("node-2", 40),
    "web-3": ("node-3", 40),
}
# Allows for timestamps that are rounded to seconds, and for requests that are still in flight.
SLACK_SECONDS = 1.5
# How late an eviction may be: one call to see the taint, and one to act on the deadline.
MAX_EVICTION_DELAY = 2 * (MONITOR_PERIOD_SECONDS + SLACK_SECONDS)
TAINT = Taint(UNREACHABLE, "", "NoExecute")


def tolerate(seconds: int | None, key: str | None = UNREACHABLE) -> Toleration:
    return Toleration(key, None, "NoExecute", seconds)


class DetectionTrial(ClusterTrial):
    """Starts with three healthy nodes, and checks their Ready conditions."""

    lab = "node"
    # The controller sees a heartbeat from every node, so that its grace period can be measured.
    warm_up_seconds = 16.0
    goal_seconds = 70.0
    stable_seconds = 6.0
    checks_deadline = True
    checks_taints = checks_evictions = False

    @staticmethod
    def create_cluster() -> Cluster:
        cluster = create_bare_cluster(len(NODES))
        for name, (node, seconds) in PODS.items():
            cluster.apply(build_pod(name, nodeName=node, tolerations=[tolerate(seconds).build()]))
        # Restarting the kubelets at different times spreads out their heartbeats.
        for node in NODES:
            cluster.faults.stop(f"kubelet/{node}")
            cluster.run(3)
            cluster.faults.start(f"kubelet/{node}")
        return cluster

    def __init__(self, base: Cluster) -> None:
        super().__init__(base)
        self.pods = dict(PODS)
        self.powered_off: dict[str, None] = {}
        self.has_failed: dict[str, None] = {}
        self.was_partitioned = False
        self.marked: dict[str, bool] = {}
        self.evicted: dict[str, None] = {}
        # When each node was last seen to have been silent for the whole grace period.
        self.overdue_at: dict[str, float] = {}
        # When each node was last seen to be marked as unreachable.
        self.marked_at: dict[str, float] = {}
        # When each node's taint was added, and when it was last seen.
        self.tainted: dict[str, tuple[float, float]] = {}
        self.has_taint: dict[str, bool] = {}
        self.created_at: dict[str, float] = {}
        # For how long every node has been silent.
        self.outage_seconds = 0.0

    def power_off(self, node: str) -> str | None:
        if node in self.powered_off:
            return None
        self.powered_off[node] = self.has_failed[node] = None
        self.cluster.faults.stop_node(node)
        return f"Cut the power to {node}."

    def power_on(self, node: str) -> str | None:
        if self.powered_off.pop(node, True):
            return None
        self.cluster.faults.start_node(node)
        return f"Switch {node} on again."

    def isolate_nodes(self) -> str | None:
        if self.cluster.world.links.groups:
            return None
        self.was_partitioned = True
        self.cluster.faults.partition(NODES, [API_SERVER])
        return "Cut all nodes off from the API server, while their pods keep running."

    def reconnect_first_node(self) -> str | None:
        if self.reconnect() is None:
            return None
        self.narrate("Repair the network, and wait only until the first node renews its Lease.")
        leases, deadline = self._map_leases(self.list_objects), self.seconds + GRACE_SECONDS
        while self._map_leases(self.list_objects) == leases and self.seconds < deadline:
            self.wait(0.25)
        return self.current_sentence

    def register_node(self) -> str:
        self.narrate("Register node-4, whose kubelet has not created its Lease yet.")
        now = format_timestamp(self.cluster.world.now)
        times = {"lastHeartbeatTime": now, "lastTransitionTime": now}
        conditions = self.list_objects("Node")[0]["status"]["conditions"]
        status = {"conditions": [{**condition, **times} for condition in conditions]}
        node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "node-4"}}
        self.send("POST", "/api/v1/nodes", {**node, "status": status})
        return self.current_sentence

    def delete_node(self) -> str | None:
        if not self.send("DELETE", "/api/v1/nodes/node-4"):
            return None
        self.marked.pop("node-4", None)
        return "Delete node-4."

    def taint(self, node: str, taints: list[Taint]) -> str | None:
        """Give a node taints of its own. This comes before any failure in a story."""
        if not taints:
            return None
        added = {"timeAdded": format_timestamp(self.cluster.world.now)}
        rows = [
            taint._asdict() | (added if taint.effect == "NoExecute" else {}) for taint in taints
        ]
        self.send("PATCH", f"/api/v1/nodes/{node}", {"spec": {"taints": rows}})
        return f"Taint {node} with {', '.join(map(format_taint, taints))}."

    def create_pod(
        self, name: str, tolerations: list[Toleration], node: str = "node-1"
    ) -> str | None:
        if not tolerations or name in self.pods:
            return None
        self.narrate(f"Create pod {name} on {node}, with {describe_tolerations(tolerations)}.")
        pod = build_pod(name, nodeName=node, tolerations=[item.build() for item in tolerations])
        self.send("POST", "/api/v1/namespaces/default/pods", pod)
        # Admission may have added a toleration. The stories never let more than one match.
        admitted = self.cluster.moment().get("Pod", name, "default")["spec"]["tolerations"]
        limits = (
            row.get("tolerationSeconds") for row in admitted if tolerates(row, TAINT._asdict())
        )
        self.pods[name], self.created_at[name] = (node, next(limits, 0)), self.seconds
        return self.current_sentence

    def delete_pod(self, name: str) -> str | None:
        if self.pods.pop(name, None) is None:
            return None
        self.evicted.pop(name, None)
        self.send("DELETE", f"/api/v1/namespaces/default/pods/{name}?gracePeriodSeconds=0")
        return f"Force-delete pod {name}."

    def _map_leases(self, list_objects: Lister) -> dict[str, Obj]:
        leases = list_objects("Lease")
        return {name_of(item): item for item in leases if namespace_of(item) == LEASE_NAMESPACE}

    def _measure_silence(self, node: Obj, lease: Obj | None, now_ns: int) -> float:
        last = lease["spec"]["renewTime"] if lease else node["metadata"]["creationTimestamp"]
        return (now_ns - parse_timestamp(last)) / SECOND

    def _is_recent(self, times: dict[str, float], name: str) -> bool:
        return name in times and self.seconds - times[name] <= 2 * SLACK_SECONDS

    def _check_node(self, node: Obj, lease: Obj | None) -> None:
        name, now = name_of(node), self.seconds
        silence = self._measure_silence(node, lease, self.cluster.world.now)
        self.outage_seconds = min(self.outage_seconds, silence)
        if silence >= GRACE_SECONDS - SLACK_SECONDS:
            self.overdue_at[name] = now
        is_overdue = self._is_recent(self.overdue_at, name)
        when = f"{silence:.0f} s after {'its last heartbeat' if lease else 'it registered'}"
        is_marked = get_ready_status(node) == "Unknown"
        if is_marked and not self.marked.get(name):
            if not is_overdue:
                raise Violation(
                    f"Your controller marked {name} as unreachable only {when}, but the grace "
                    f"period is {GRACE_SECONDS} s.",
                    hint=hints.GRACE if lease else hints.NO_LEASE,
                )
            limit = MAX_SILENCE_SECONDS + MONITOR_PERIOD_SECONDS + SLACK_SECONDS
            # A returning kubelet may report Ready just before it renews its Lease.
            is_repeat = name in self.marked_at and now - self.marked_at[name] < silence
            if self.checks_deadline and silence > limit and not is_repeat:
                raise Violation(
                    f"Your controller did not mark {name} as unreachable until {when}, but it "
                    f"should take at most {MAX_SILENCE_SECONDS} s.",
                    hint=hints.DETECT if lease else hints.NO_LEASE,
                )
        if is_marked or self.marked.get(name):
            self.marked_at[name] = now
        self.marked[name] = is_marked
        has_taint = bool(get_current_no_execute_key(node))
        if has_taint and not self.has_taint.get(name):
            if self.checks_taints and not (is_overdue or self._is_recent(self.marked_at, name)):
                raise Violation(
                    f"Your controller tainted {name} {when}, although it is not unreachable.",
                    hint=hints.TAINT,
                )
            self.tainted[name] = now, now
        elif has_taint:
            self.tainted[name] = self.tainted[name][0], now
        self.has_taint[name] = has_taint

    def check(self) -> None:
        leases = self._map_leases(self.list_objects)
        self.outage_seconds = float("inf")
        for node in self.list_objects("Node"):
            self._check_node(node, leases.get(name_of(node)))
        if not self.checks_evictions:
            return
        remaining = [name_of(pod) for pod in self.list_objects("Pod") if not is_terminating(pod)]
        for name in self.pods:
            if name not in remaining and name not in self.evicted:
                self.evicted[name] = None
                self._check_eviction(name)

    def _check_eviction(self, pod: str) -> None:
        node, seconds = self.pods[pod]
        since, last_seen = self.tainted.get(node, (0.0, 0.0))
        if self.outage_seconds > MAX_SILENCE_SECONDS + MAX_EVICTION_DELAY:
            has_failed = node in self.has_failed
            why = "all nodes were silent" if has_failed else "only the network had failed"
            hint = hints.OUTAGE
        elif node not in self.has_failed and self.was_partitioned:
            why = "only the network had failed"
            hint = hints.OUTAGE if self.outage_seconds >= GRACE_SECONDS else hints.RECOVERY
        elif node not in self.has_failed:
            why, hint = f"{node} is healthy", hints.OWN_NODE
        elif seconds is None:
            why, hint = "it tolerates an unreachable node forever", hints.FOREVER
        elif seconds == 0 and not self.has_taint[node] and self._is_recent(self.overdue_at, node):
            # If one call requests both the taint and the eviction, the eviction can arrive first.
            return
        elif self.seconds - last_seen > 2 * SLACK_SECONDS:
            why, hint = f"{node} does not have the NoExecute taint", hints.OWN_NODE
        elif self.seconds - since < seconds - SLACK_SECONDS:
            why = f"only {self.seconds - since:.0f} s of its {seconds} s toleration had passed"
            hint = hints.TOLERATION
        else:
            # A controller may start to count again after a restart, and hold back after an outage.
            due = max(max(since, self.restarted_at) + seconds, self.created_at.get(pod, 0))
            if self.seconds > due + MAX_EVICTION_DELAY and not self.was_partitioned:
                raise Violation(
                    f"Your controller did not evict pod {pod} until {self.seconds - since:.0f} s "
                    f"after {node} was tainted, but it tolerates that for only {seconds} s. An "
                    f"eviction may be at most {MAX_EVICTION_DELAY:.0f} s late.",
                    hint=hints.TOLERATION if seconds else hints.AT_ONCE,
                )
            return
        raise Violation(f"Your controller evicted pod {pod}, although {why}.", hint=hint)

    def check_goal(self) -> None:
        if self.marked.get("node-4") is False:
            raise Violation(
                "node-4 never creates a Lease, but it is never marked as unreachable.",
                hint=hints.NO_LEASE,
            )
        for name in NODES:
            is_off = name in self.powered_off
            if is_off and not self.marked[name]:
                raise Violation(
                    f"{name} has no power, but it is never marked as unreachable.",
                    hint=hints.DETECT,
                )
            if not is_off and self.marked[name]:
                raise Violation(
                    f"{name} is healthy, but it stays marked as unreachable.", hint=hints.GRACE
                )
            if self.checks_taints and is_off and not self.has_taint[name]:
                raise Violation(
                    f"{name} is unreachable, but it never gets the NoExecute taint.",
                    hint=hints.TAINT,
                )
            if self.checks_taints and not is_off and self.has_taint[name]:
                raise Violation(
                    f"{name} is healthy, but it keeps the NoExecute taint.", hint=hints.UNTAINT
                )
        for pod, (node, seconds) in self.pods.items() if self.checks_evictions else ():
            # The story does not wait for a long toleration to end.
            is_due = seconds is not None and (
                seconds <= 60
                or self.seconds
                > max(self.tainted.get(node, (0, 0))[0], self.restarted_at) + seconds
            )
            if node in self.powered_off and is_due and pod not in self.evicted:
                rule = (
                    f"tolerates an unreachable node for only {seconds} s"
                    if seconds
                    else "must leave an unreachable node at once"
                )
                raise Violation(
                    f"Pod {pod} {rule}, but it is never evicted from {node}.",
                    hint=hints.TOLERATION if seconds else hints.AT_ONCE,
                )

    def choose_hint(self, failure: Failure) -> str:
        hint = super().choose_hint(failure)
        names = [*PODS, *(step.args[0] for step in failure.steps if step.action == "create_pod")]
        is_reused = len(set(names)) < len(names)
        return hints.NAMESAKE if is_reused and hint in (hints.TOLERATION, hints.AT_ONCE) else hint

    def describe_state(self, list_objects: Lister) -> dict[str, str]:
        state = {}
        leases = self._map_leases(list_objects)
        for node in list_objects("Node"):
            name = name_of(node)
            silence = self._measure_silence(node, leases.get(name), self.compared_at_ns)
            taint = ", tainted" if get_current_no_execute_key(node) else ""
            state[name] = f"Ready={get_ready_status(node)}{taint}, silent for {silence:.0f} s"
        for pod in list_objects("Pod"):
            verb = "evicted from" if is_terminating(pod) else "on"
            state[f"Pod {name_of(pod)}"] = f"{verb} {pod['spec']['nodeName']}"
        return state


class TaintTrial(DetectionTrial):
    # A controller that has been restarted may need a whole new grace period.
    checks_deadline = False
    checks_taints = True
    goal_seconds = 90.0


class EvictionTrial(TaintTrial):
    checks_evictions = True
    goal_seconds = 160.0


def _off(node: int, pause: float = 0) -> Step:
    return Step("power_off", f"node-{node}", pause=pause)


def _on(node: int, pause: float = 0) -> Step:
    return Step("power_on", f"node-{node}", pause=pause)


CRASH = Step("crash", pause=7)
OUTAGES = [Step("isolate_nodes", pause=seconds) for seconds in (47, 75, 120)]
RECONNECT = Step("reconnect", pause=30)
HARMLESS_TAINTS = [Taint("gpu", "", "NoSchedule"), Taint("spot", "", "PreferNoSchedule")]
# This taint evicts pods from a healthy node, so it suits only the stages that ignore evictions.
MAINTENANCE = Taint("maintenance", "", "NoExecute")
# Admission adds a default toleration unless the pod has one with this key and effect.
WRONG_VALUE = Toleration(UNREACHABLE, "other", "NoExecute")


def draw_failures(rng: Rng, faults: list[Step]) -> list[Step]:
    first, second, _ = rng.shuffled([1, 2, 3])
    later = [_off(second, 5 + rng.randbelow(20)), _on(first, 12 + rng.randbelow(10)), *faults]
    taints = Step("taint", f"node-{first}", draw_subset(rng, HARMLESS_TAINTS))
    return [taints, _off(first, 15 + rng.randbelow(55)), *draw_subset(rng, later, 1)]


def draw_eviction_story(rng: Rng) -> list[Step]:
    node, steps = 1 + rng.randbelow(3), []
    decoys = [*list_near_misses(TAINT), tolerate(5, NOT_READY), tolerate(500, "gpu")]
    for number, match in enumerate(rng.shuffled(list_matches(TAINT)), 1):
        # Only a toleration with the effect NoExecute can have a limit.
        limited = match._replace(seconds=rng.randbelow(55) if match.effect else None)
        tolerations = rng.shuffled([limited, *draw_subset(rng, decoys, 0, 3)])
        steps.append(Step("create_pod", f"pod-{number}", tolerations, f"node-{node}"))
    later = draw_subset(rng, [CRASH, Step("delete_pod", "pod-1")])
    return [*steps, _off(node, 50 + rng.randbelow(30)), *later]


def draw_outage_story(rng: Rng) -> list[Step]:
    outage = Step("isolate_nodes", pause=45 + rng.randbelow(80))
    return [outage, *draw_subset(rng, [RECONNECT, CRASH, _off(1 + rng.randbelow(3), 20)], 1, 2)]


STAGES = (
    Stage(
        "Detect a silent node",
        DetectionTrial,
        lambda rng: draw_failures(rng, []),
        runs=1,
        examples=[
            [Step("delete_pod", "web-3"), _off(1), _off(3)],
            [_off(2, 22), _on(2, 25), Step("register_node"), _off(2)],
        ],
    ),
    Stage(
        "Taint it, and remove the taint when it returns",
        TaintTrial,
        lambda rng: draw_failures(rng, [CRASH]),
        runs=1,
        examples=[
            [Step("taint", "node-1", HARMLESS_TAINTS), _off(1, 65), CRASH],
            [Step("taint", "node-2", [MAINTENANCE]), _off(2)],
            [_off(1), _off(3, 65), _on(1), _on(3)],
            [_off(1, 65), Step("stop"), _on(1, 12)],
        ],
    ),
    Stage(
        "Evict pods when their toleration ends",
        EvictionTrial,
        draw_eviction_story,
        runs=1,
        examples=[
            [*(Step("taint", node, HARMLESS_TAINTS) for node in NODES[1:]), _off(1), _off(2)],
            [_off(2, 60), _on(2, 20), _off(2)],
            [
                Step("create_pod", "cache-1", [tolerate(0)]),
                Step("create_pod", "batch-1", [WRONG_VALUE]),
                Step("create_pod", "job-1", [tolerate(5)]),
                _off(1, 75),
                Step("delete_pod", "job-1"),
                Step("create_pod", "job-1", [tolerate(25)]),
                CRASH,
            ],
            # A name is reused, without a restart that would make the controller forget it.
            [
                Step("create_pod", "job-1", [tolerate(5)]),
                _off(1, 80),
                Step("delete_pod", "job-1"),
                Step("create_pod", "job-1", [tolerate(50)]),
            ],
            # This outlasts the default toleration of 300 seconds.
            [
                Step("create_pod", "logger-1", [Toleration()]),
                Step(
                    "create_pod",
                    "queue-1",
                    [tolerate(10, NOT_READY), tolerate(315), tolerate(None, "gpu")],
                ),
                _off(1, 370),
            ],
        ],
    ),
    Stage(
        "Stay calm when every node is silent",
        EvictionTrial,
        draw_outage_story,
        runs=1,
        examples=[
            [
                Step("register_node", pause=6),
                Step("delete_node"),
                OUTAGES[1],
                RECONNECT,
                OUTAGES[2],
                RECONNECT,
            ],
            [OUTAGES[1], RECONNECT, _off(2), _off(3)],
            [OUTAGES[2], Step("stop"), Step("reconnect_first_node")],
            # There are more nodes than Leases.
            [Step("register_node"), OUTAGES[2]],
            # A toleration ends in the middle of an outage.
            [Step("create_pod", "queue-1", [tolerate(95)]), _off(1, 55), OUTAGES[2], _on(1)],
        ],
    ),
)

LAB = Lab(
    "node",
    "node controller",
    NodeController,
    ("monitor",),
    ReplaceControllers(("node-lifecycle", "taint-eviction"), NodeLoop),
    STAGES,
)
