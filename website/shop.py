"""The front page's cluster: the demo shop under traffic, and a commentary on node failures.

Recovery from a power failure takes about six minutes, most of which are spent waiting for two
timeouts. The commentary reads those from the cluster, and the page fast-forwards through them.
"""

from __future__ import annotations

from datetime import datetime
from typing import Any, NamedTuple

import kubelab
from kubelab import Cluster, views
from kubelab.api.objects import Obj, get, name_of
from kubelab.api.status_conditions import get_condition
from kubelab.control_plane.controllers.nodelifecycle.node_lifecycle_controller import (
    GRACE_SECONDS,
    MONITOR_PERIOD_SECONDS,
)
from kubelab.explain.outages import list_stopped_components
from kubelab.learn.playground import worker
from kubelab.sim.plurals import join_names
from kubelab.views.core.controls.journal import get_journal

REQUESTS_PER_SECOND = 20
# How long the shop has been serving requests when the page opens.
HISTORY_SECONDS = 40
UNREACHABLE = "node.kubernetes.io/unreachable"
# Simulated seconds per real second in each phase of a failure.
DETECTION_SPEED, EVICTION_SPEED, STARTUP_SPEED = 8, 40, 2


class Phase(NamedTuple):
    """What the cluster is doing. If it is waiting for a timeout, `total` is the length of it."""

    name: str
    headline: str
    detail: str
    speed: int = 1
    left: float = 0
    total: float = 0


class FrontPage(worker.Page):
    """Handles the requests of the front page."""

    def on_open(self, width: float = 0) -> dict[str, Any]:
        """Open the map."""
        get_journal(self.cluster).has_command_line = False
        return self.display(views.architecture(self.cluster), width)

    def on_tick(self, seconds: float = 0) -> dict[str, Any]:
        """Let some real seconds pass, and describe the shop."""
        advance(self.cluster, seconds)
        self.show_present()
        return describe(self.cluster)

    def on_power(self, node: str, on: bool) -> dict[str, Any]:
        """Turn a node on or off, and describe the shop."""
        faults = self.cluster.faults
        (faults.start_node if on else faults.stop_node)(node)
        return self.on_tick()


def start() -> None:
    """Make this worker serve the front page."""
    worker.page = FrontPage(open_shop(worker.create_cluster()))


def open_shop(cluster: Cluster) -> Cluster:
    """Deploy the demo shop to a cluster, start sending requests to it, and return the cluster."""
    cluster.apply(kubelab.DEMO_SHOP)
    cluster.run_until("deployment/api condition=Available")
    cluster.settle()
    cluster.load.start("http://frontend/", rps=REQUESTS_PER_SECOND)
    cluster.run(HISTORY_SECONDS)
    return cluster


def advance(cluster: Cluster, real_seconds: float) -> None:
    """Run the cluster at the speed of its phase, without racing past the end of a timeout."""
    phase = find_phase(cluster)
    seconds = real_seconds * phase.speed
    cluster.run(min(seconds, phase.left + 1) if phase.total else seconds)


def describe(cluster: Cluster) -> dict[str, Any]:
    """Return each node's power and pods, the results of recent requests and the current phase."""
    seconds = cluster.load.stats(last=HISTORY_SECONDS).history
    off = _list_powered_off(cluster)
    pods: dict[str, list[tuple[str, bool]]] = {name: [] for name in cluster.machines}
    for pod in cluster.moment().list("Pod"):
        app, node = get(pod, "metadata", "labels", "app"), pod["spec"].get("nodeName")
        if app and node in pods and not get(pod, "metadata", "deletionTimestamp"):
            pods[node].append((app, get_condition(pod, "Ready").get("status") == "True"))
    return {
        "power": {name: name not in off for name in cluster.machines},
        "pods": pods,
        "seconds": [[second.time, second.requests, second.errors] for second in seconds],
        "phase": find_phase(cluster)._asdict(),
    }


def find_phase(cluster: Cluster) -> Phase:
    """Work out how far the cluster has come in recovering from the failures of its nodes."""
    moment, off = cluster.moment(), _list_powered_off(cluster)
    if len(off) == len(cluster.machines):
        return Phase("dark", "Every node is off.", "Pods have nowhere to run. Turn a node back on.")
    nodes = [node for node in moment.list("Node") if name_of(node) in off]
    leases = {name_of(lease): lease for lease in moment.list("Lease")}
    pods = [pod for pod in moment.list("Pod") if not get(pod, "metadata", "deletionTimestamp")]
    missing = [
        name_of(deployment)
        for deployment in moment.list("Deployment")
        if get(deployment, "spec", "replicas") and not get(deployment, "status", "readyReplicas")
    ]
    waits = [
        _describe_detection(cluster, node, leases.get(name_of(node)))
        if get_condition(node, "Ready").get("status") == "True"
        else _describe_eviction(cluster, node, pods, missing)
        for node in nodes
    ]
    if wait := min(filter(None, waits), key=lambda phase: phase.left, default=None):
        if wait.left > -2 * MONITOR_PERIOD_SECONDS:
            return wait._replace(left=max(wait.left, 0))
        detail = "Is one of its components stopped? Click the component to start it."
        return Phase("stuck", "The control plane is not reacting.", detail)
    if any(get_condition(pod, "Ready").get("status") != "True" for pod in pods):
        detail = "A pod receives requests only after its readiness probe passes."
        return Phase("starting", "Waiting for pods to become ready.", detail, STARTUP_SPEED)
    if failures := cluster.load.stats(last=2).failures:
        return Phase("failing", "Some requests are failing.", failures[0].reason, STARTUP_SPEED)
    if off:
        headline = f"Recovered. The shop runs without {join_names(off)}."
        return Phase("recovered", headline, "Press Back to see each decision that led here.")
    detail = "Turn off a node, and watch Kubernetes recover."
    return Phase("healthy", "The shop is serving every request.", detail)


def _list_powered_off(cluster: Cluster) -> list[str]:
    stopped = list_stopped_components(cluster, len(cluster.trace))
    return [name for name in cluster.machines if f"kernel/{name}" in stopped]


def _seconds_since(cluster: Cluster, timestamp: str) -> float:
    return (cluster.now - datetime.fromisoformat(timestamp.replace("Z", "+00:00"))).total_seconds()


def _describe_detection(cluster: Cluster, node: Obj, lease: Obj | None) -> Phase | None:
    """Describe the wait until the node controller notices the missing heartbeats."""
    if lease is None:
        return None
    return Phase(
        "detection",
        f"{name_of(node)} is off, but Kubernetes does not know yet.",
        f"Its pods still get requests until it has sent no heartbeat for {GRACE_SECONDS} s.",
        DETECTION_SPEED,
        GRACE_SECONDS - _seconds_since(cluster, lease["spec"]["renewTime"]),
        GRACE_SECONDS,
    )


def _describe_eviction(
    cluster: Cluster, node: Obj, pods: list[Obj], missing: list[str]
) -> Phase | None:
    """Describe the wait until a node's pods are evicted, or return None if it has no pods left."""
    tolerated = [
        toleration["tolerationSeconds"]
        for pod in pods
        if pod["spec"].get("nodeName") == name_of(node)
        for toleration in pod["spec"].get("tolerations", ())
        if toleration.get("key") == UNREACHABLE and "tolerationSeconds" in toleration
    ]
    if not tolerated:
        return None
    total = min(tolerated)
    # The taint can follow the condition by a few seconds.
    waited = [
        _seconds_since(cluster, taint["timeAdded"])
        for taint in get(node, "spec", "taints", default=())
        if (taint["key"], taint["effect"]) == (UNREACHABLE, "NoExecute")
    ]
    effect = f"No {join_names(missing)} pod is ready." if missing else "Services now skip its pods."
    return Phase(
        "eviction",
        f"{name_of(node)} is NotReady. {effect}",
        f"Kubernetes waits {total} s for the node to return before it replaces the pods.",
        EVICTION_SPEED if waited else 1,
        total - sum(waited),
        total,
    )
