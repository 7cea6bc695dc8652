"""The stages of the node controller lab."""

from __future__ import annotations

from kubelab.api.objects import Obj, name_of, namespace_of
from kubelab.cluster import Cluster
from kubelab.controllers.nodelifecycle.condition_taints import (
    NOT_READY,
    UNREACHABLE,
    get_current_no_execute_key,
    get_ready_status,
)
from kubelab.controllers.nodelifecycle.node_lifecycle_controller import (
    LEASE_NAMESPACE,
    MONITOR_PERIOD_SECONDS,
)
from kubelab.controllers.util.pods import is_terminating
from kubelab.diy.cluster_trial import API_SERVER, ClusterTrial, Lister, draw_steps
from kubelab.diy.controller_host import ReplaceControllers
from kubelab.diy.lab import Lab
from kubelab.diy.labs.manifests import build_pod, create_bare_cluster
from kubelab.diy.labs.node.host import NodeController, NodeLoop
from kubelab.diy.search import Stage, Step, Violation
from kubelab.sim.kernel import SECOND, format_timestamp, parse_timestamp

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


def build_toleration(seconds: int | None, key: str = UNREACHABLE) -> dict[str, object]:
    return {"key": key, "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": seconds}


# Pods that a story can add to node-1: their tolerations, how long those let them stay on an
# unreachable node, and a description.
EXTRA_PODS: dict[str, tuple[list[dict[str, object]], int | None, str]] = {
    "cache-1": ([build_toleration(0)], 0, "tolerationSeconds: 0"),
    "logger-1": (
        [{"operator": "Exists"}],
        None,
        "a toleration that has no key and matches every taint",
    ),
    "queue-1": (
        [build_toleration(10, NOT_READY), build_toleration(200)],
        200,
        "tolerations of 10 s for the not-ready taint and 200 s for the unreachable taint",
    ),
    # Admission adds a default toleration unless the pod has one with this key and effect.
    "batch-1": (
        [{"key": UNREACHABLE, "operator": "Equal", "value": "other", "effect": "NoExecute"}],
        0,
        "no toleration that matches the unreachable taint",
    ),
}


class DetectionTrial(ClusterTrial):
    """Starts with three healthy nodes, and checks their Ready conditions."""

    lab = "node"
    warm_up_seconds = 1.0
    goal_seconds = 70.0
    stable_seconds = 6.0
    checks_deadline = True
    checks_taints = checks_evictions = False

    @staticmethod
    def create_cluster() -> Cluster:
        cluster = create_bare_cluster(len(NODES))
        for name, (node, seconds) in PODS.items():
            cluster.apply(build_pod(name, nodeName=node, tolerations=[build_toleration(seconds)]))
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

    def create_pod(self, name: str) -> str:
        tolerations, seconds, description = EXTRA_PODS[name]
        self.narrate(f"Create pod {name} on node-1, with {description}.")
        pod = build_pod(name, nodeName="node-1", tolerations=tolerations)
        self.send("POST", "/api/v1/namespaces/default/pods", pod)
        self.pods[name] = "node-1", seconds
        return self.current_sentence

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
        if silence >= GRACE_SECONDS - SLACK_SECONDS:
            self.overdue_at[name] = now
        is_overdue = self._is_recent(self.overdue_at, name)
        when = f"{silence:.0f} s after {'its last heartbeat' if lease else 'it registered'}"
        is_marked = get_ready_status(node) == "Unknown"
        if is_marked and not self.marked.get(name):
            if not is_overdue:
                raise Violation(
                    f"Your controller marked {name} as unreachable only {when}, but the grace "
                    f"period is {GRACE_SECONDS} s."
                )
            limit = MAX_SILENCE_SECONDS + MONITOR_PERIOD_SECONDS + SLACK_SECONDS
            # A returning kubelet may report Ready just before it renews its Lease.
            is_repeat = name in self.marked_at and now - self.marked_at[name] < silence
            if self.checks_deadline and silence > limit and not is_repeat:
                raise Violation(
                    f"Your controller did not mark {name} as unreachable until {when}, but it "
                    f"should take at most {MAX_SILENCE_SECONDS} s."
                )
        if is_marked or self.marked.get(name):
            self.marked_at[name] = now
        self.marked[name] = is_marked
        has_taint = bool(get_current_no_execute_key(node))
        if has_taint and not self.has_taint.get(name):
            if self.checks_taints and not (is_overdue or self._is_recent(self.marked_at, name)):
                raise Violation(
                    f"Your controller tainted {name} {when}, although it is not unreachable."
                )
            self.tainted[name] = now, now
        elif has_taint:
            self.tainted[name] = self.tainted[name][0], now
        self.has_taint[name] = has_taint

    def check(self) -> None:
        leases = self._map_leases(self.list_objects)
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
        if node not in self.has_failed:
            why = "only the network had failed" if self.was_partitioned else f"{node} is healthy"
        elif seconds is None:
            why = "it tolerates an unreachable node forever"
        elif seconds == 0 and self._is_recent(self.overdue_at, node):
            # If one call requests both the taint and the eviction, the eviction can arrive first.
            return
        elif self.seconds - last_seen > 2 * SLACK_SECONDS:
            why = f"{node} does not have the NoExecute taint"
        elif self.seconds - since < seconds - SLACK_SECONDS:
            why = f"only {self.seconds - since:.0f} s of its {seconds} s toleration had passed"
        else:
            return
        raise Violation(f"Your controller evicted pod {pod}, although {why}.")

    def check_goal(self) -> None:
        if self.marked.get("node-4") is False:
            raise Violation("node-4 never creates a Lease, but it is never marked as unreachable.")
        for name in NODES:
            is_off = name in self.powered_off
            if is_off and not self.marked[name]:
                raise Violation(f"{name} has no power, but it is never marked as unreachable.")
            if not is_off and self.marked[name]:
                raise Violation(f"{name} is healthy, but it stays marked as unreachable.")
            if self.checks_taints and is_off and not self.has_taint[name]:
                raise Violation(f"{name} is unreachable, but it never gets the NoExecute taint.")
            if self.checks_taints and not is_off and self.has_taint[name]:
                raise Violation(f"{name} is healthy, but it keeps the NoExecute taint.")
        for pod, (node, seconds) in self.pods.items() if self.checks_evictions else ():
            if node in self.powered_off and seconds is not None and pod not in self.evicted:
                rule = (
                    f"tolerates an unreachable node for only {seconds} s"
                    if seconds
                    else "must leave an unreachable node at once"
                )
                raise Violation(f"Pod {pod} {rule}, but it is never evicted from {node}.")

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


POWER = [_off(1, 20), _off(1, 65), _off(2, 7), _on(1, 12), _on(1, 12), _on(2, 3)]
CRASH = Step("crash", pause=7)
OUTAGES = [Step("isolate_nodes", pause=seconds) for seconds in (47, 75, 120)]
RECONNECT = Step("reconnect", pause=30)

STAGES = (
    Stage(
        "Detect a silent node",
        DetectionTrial,
        lambda rng: draw_steps(rng, POWER, 2, 3),
        runs=1,
        examples=[[_off(1)], [_off(2, 22), _on(2, 25)], [Step("register_node", pause=12)]],
        hint="Mark a node once its Lease has not been renewed for 40 seconds, and within a minute. "
        "A new node that has no Lease yet gets the same grace period.",
    ),
    Stage(
        "Taint it, and remove the taint when it returns",
        TaintTrial,
        lambda rng: draw_steps(rng, [*POWER, CRASH], 2, 4),
        runs=1,
        examples=[[_off(1)], [_off(1, 65), _on(1)], [_off(1, 65), Step("stop"), _on(1, 12)]],
        hint="Taint a node only while it is unreachable. Remove the taint from every other node, "
        "even if you do not remember adding it, because your memory can be lost.",
    ),
    Stage(
        "Evict pods when their toleration ends",
        EvictionTrial,
        lambda rng: draw_steps(rng, [*POWER, CRASH], 2, 4),
        runs=1,
        examples=[
            [_off(1), _off(2)],
            [_off(2, 60), _on(2, 20), _off(2)],
            [Step("create_pod", "cache-1"), Step("create_pod", "batch-1"), _off(1)],
            # This outlasts the default toleration of 300 seconds.
            [Step("create_pod", "logger-1"), Step("create_pod", "queue-1"), _off(1, 370)],
        ],
        hint="Check each pod against the NoExecute taint of its own node, and count from the "
        "moment that this taint was added. A pod with no matching toleration must leave at once, "
        "and a matching toleration without tolerationSeconds means forever. If several nodes "
        "fail while another is healthy, empty all of the failed nodes.",
    ),
    Stage(
        "Stay calm when every node is silent",
        EvictionTrial,
        lambda rng: [rng.choice(OUTAGES), *draw_steps(rng, [RECONNECT, CRASH, *POWER[:4]], 1, 2)],
        runs=2,
        examples=[
            [OUTAGES[2], RECONNECT],
            [OUTAGES[1], RECONNECT, _off(2)],
            [OUTAGES[2], Step("stop"), Step("reconnect_first_node")],
        ],
        hint="If no node is reachable, suspect the network. Remove the taints, so that the "
        "tolerations start afresh when the nodes come back one at a time, even if your controller "
        "restarts just then. After the outage, evict pods as usual.",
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
