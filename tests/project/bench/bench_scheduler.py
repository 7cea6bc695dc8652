"""Scheduler throughput in pods per second, on the workloads of Kubernetes' own benchmarks.

Like upstream's setup, this one has etcd, an API server and a scheduler, but no kubelets or
controllers, so nodes are only API objects. The timing covers all three components, from the request
that creates the first measured pod to the response that binds the last one. The targets are
upstream's minimum throughput at 5,000 nodes. For the basic workload at 1,000 nodes, the target is
the throughput of the real scheduler on two cores.

Upstream: test/integration/scheduler_perf, without the workloads that fill etcd to its full size.
"""

from __future__ import annotations

from functools import partial
from typing import Any

from kubelab.api import kinds
from kubelab.api.client.client import Client
from kubelab.api.objects import Obj, freeze
from kubelab.api.rest import Response, build_url
from kubelab.control_plane.apiserver.server import APIServer
from kubelab.control_plane.etcd.server.member import Member
from kubelab.control_plane.scheduler.scheduler import Scheduler
from kubelab.sim.kernel import SECOND, World
from tests.project.bench.harness import Benchmark, Result, digest, stopwatch

HOSTNAME = "kubernetes.io/hostname"
ZONE = "topology.kubernetes.io/zone"
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"
REQUESTS = {"cpu": "100m", "memory": "500Mi"}
# The capacity of a node that can hold all of the measured pods.
ROOMY = {"cpu": "9000", "memory": "90000Gi", "pods": "90000"}
AMOUNTS = {"cpu": "4", "memory": "32Gi", "pods": "110"}

Spec = dict[str, Any]
# The labels and additional spec fields of a workload's pods.
Shape = tuple[dict[str, str], Spec]


class Creator(Client):
    """A client that creates objects and counts the outstanding requests."""

    def start(self) -> None:
        super().start()
        self.left = 0

    def create(self, objects: tuple[Obj, ...]) -> None:
        for obj in objects:
            meta, kind = obj["metadata"], kinds.get_by_kind(obj["apiVersion"], obj["kind"])
            path = build_url(kind, meta.get("namespace", ""))
            self.request("POST", path, body=obj, reply="created")
            self.left += 1

    def delete_all(self, *named: tuple[str, str, str]) -> None:
        """Delete objects, each given as a kind, a namespace and a name."""
        for kind, namespace, name in named:
            self.delete(kind, namespace, name, reply="created")
            self.left += 1

    def untaint(self, names: tuple[str, ...]) -> None:
        """Remove the taint that every new node gets, because no controller is running to do it."""
        for name in names:
            self.patch("v1/Node", "", name, {"spec": {"taints": None}}, reply="created")
            self.left += 1

    def created(self, response: Response) -> None:
        assert response.ok, response.message
        self.left -= 1


def plain(kind: str, name: str, namespace: str = "") -> Obj:
    """Build an object that has no spec."""
    meta = {"name": name, **({"namespace": namespace} if namespace else {})}
    made: Obj = freeze({"apiVersion": "v1", "kind": kind, "metadata": meta})
    return made


def node(number: int, zones: int, amounts: dict[str, str]) -> Obj:
    """Build a node in one of `zones` zones, or without a zone label if `zones` is zero."""
    labels = {HOSTNAME: f"node-{number}"}
    if zones:
        labels[ZONE] = f"zone{number % zones + 1}"
    made: Obj = freeze(
        {
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": {"name": f"node-{number}", "labels": labels},
            "status": {"capacity": amounts, "allocatable": amounts},
        }
    )
    return made


def pod(name: str, shape: Shape, namespace: str) -> Obj:
    """Build a pod with one container and small resource requests."""
    labels, spec = shape
    container = {
        "name": "pause",
        "image": "registry.k8s.io/pause:3.10",
        "ports": [{"containerPort": 80}],
        "resources": {"requests": REQUESTS, "limits": REQUESTS},
    }
    made: Obj = freeze(
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": name, "namespace": namespace, "labels": labels},
            "spec": {"containers": [container], **spec},
        }
    )
    return made


class Bed:
    """A test bed with etcd, an API server, a scheduler and Node objects."""

    def __init__(self, nodes: int, zones: int = 0, *, roomy: bool = False) -> None:
        self.world = World(1)
        self.world.add(Member("etcd-1", members=("etcd-1",)))
        self.world.add(APIServer("apiserver-1", etcd=("etcd-1",)))
        self.scheduler = Scheduler("scheduler")
        self.world.add(self.scheduler)
        self.creator = Creator("creator", servers=("apiserver-1",))
        self.world.add(self.creator)
        self.run(2)
        names = ("before", "measured")
        self.create([plain("Namespace", name) for name in names])
        self.create([plain("ServiceAccount", "default", name) for name in names])
        made = [
            node(number, zones, ROOMY if roomy and not number else AMOUNTS)
            for number in range(nodes)
        ]
        self.create(made)
        self.act("untaint", tuple(obj["metadata"]["name"] for obj in made))
        self.run(1)

    def run(self, seconds: float) -> None:
        end = self.world.now + round(seconds * SECOND)
        while (due := self.world.next_time()) is not None and due <= end:
            self.world.step()

    def create(self, objects: list[Obj]) -> None:
        """Create objects and wait until all of them exist."""
        self.act("create", tuple(objects))

    def act(self, verb: str, argument: tuple[Any, ...]) -> None:
        """Send a message to the creator and run until all of its requests have completed."""
        arguments = argument if verb == "delete_all" else (argument,)
        self.world.inject("creator", verb, arguments)
        self.world.step()
        while self.creator.left:
            self.world.step()

    def bind(self, pods: list[Obj], bound: int) -> None:
        """Create pods and wait until a total of `bound` pods are bound."""
        self.create(pods)
        scheduler = self.scheduler
        end = self.world.now + 3600 * SECOND
        while len(scheduler.cache.pods) < bound or scheduler.binder.in_progress:
            self.world.step()
            assert self.world.now < end, "the pods are not all bound in time"

    def placed(self) -> list[tuple[str, str]]:
        """Return the key and the node of each pod."""
        return sorted((key, info.node) for key, info in self.scheduler.cache.pods.items())


def measure(
    nodes: int,
    before: int,
    measured: int,
    shape: Shape,
    *,
    zones: int = 0,
    plain: bool = False,
    roomy: bool = False,
) -> Result:
    """Bind the initial pods, then time the binding of the measured pods."""
    bed = Bed(nodes, zones, roomy=roomy)
    old = ({}, {}) if plain else shape
    bed.bind([pod(f"b{n}", old, "before") for n in range(before)], before)
    bed.run(1)  # Write their Events before the measurement starts.
    fresh = [pod(f"m{n}", shape, "measured") for n in range(measured)]
    with stopwatch() as watch:
        bed.bind(fresh, before + measured)
    return Result(measured, "pods", watch.seconds, digest(bed.placed()))


def near(color: str, key: str) -> dict[str, Any]:
    """Build an affinity term that selects the pods of one color in both namespaces."""
    return {
        "labelSelector": {"matchLabels": {"color": color}},
        "topologyKey": key,
        "namespaces": ["before", "measured"],
    }


def coloured(color: str, kind: str, key: str, *, required: bool) -> Shape:
    """Return the shape of pods with affinity or anti-affinity to their own color."""
    term = near(color, key)
    terms = (
        {REQUIRED: [term]} if required else {PREFERRED: [{"weight": 1, "podAffinityTerm": term}]}
    )
    return {"color": color}, {"affinity": {kind: terms}}


def spread(when: str) -> Shape:
    """Return the shape of pods that are spread across zones."""
    selector = {"matchLabels": {"color": "blue"}}
    constraint = {
        "maxSkew": 5,
        "topologyKey": ZONE,
        "whenUnsatisfiable": when,
        "labelSelector": selector,
    }
    return {"color": "blue"}, {"topologySpreadConstraints": [constraint]}


def in_zones() -> Shape:
    """Return the shape of pods that require one of two zones."""
    expression = {"key": ZONE, "operator": "In", "values": ["zone1", "zone2"]}
    terms = {"nodeSelectorTerms": [{"matchExpressions": [expression]}]}
    return {}, {"affinity": {"nodeAffinity": {REQUIRED: terms}}}


def to_one_node() -> Shape:
    """Return the shape of pods that require one specific node."""
    field = {"key": "metadata.name", "operator": "In", "values": ["node-0"]}
    terms = {"nodeSelectorTerms": [{"matchFields": [field]}]}
    return {}, {"affinity": {"nodeAffinity": {REQUIRED: terms}}}


PLAIN: Shape = ({}, {})
# For each workload: the number of initial pods, the number of measured pods (a tenth of upstream's
# at 5,000 nodes), their shape, the number of zones, whether the initial pods are plain, and
# upstream's minimum throughput in pods per second.
WORKLOADS: dict[str, tuple[int, int, Shape, int, bool, int]] = {
    "SchedulingBasic": (100, 1000, PLAIN, 0, True, 680),
    "SchedulingNodeAffinity": (500, 1000, in_zones(), 1, False, 220),
    "SchedulingPodAffinity": (
        500,
        500,
        coloured("blue", "podAffinity", ZONE, required=True),
        1,
        False,
        35,
    ),
    "SchedulingPodAntiAffinity": (
        100,
        200,
        coloured("green", "podAntiAffinity", HOSTNAME, required=True),
        0,
        False,
        60,
    ),
    "SchedulingPreferredPodAffinity": (
        500,
        500,
        coloured("red", "podAffinity", HOSTNAME, required=False),
        0,
        False,
        90,
    ),
    "SchedulingPreferredPodAntiAffinity": (
        500,
        500,
        coloured("yellow", "podAntiAffinity", HOSTNAME, required=False),
        0,
        False,
        90,
    ),
    "TopologySpreading": (500, 500, spread("DoNotSchedule"), 3, True, 460),
    "PreferredTopologySpreading": (500, 500, spread("ScheduleAnyway"), 3, True, 340),
    "SchedulingDaemonset": (0, 500, to_one_node(), 0, True, 1100),
}
GATED_NODES = 5000
REAL_PODS_A_SECOND = 245


def workload(nodes: int, name: str) -> Result:
    """Run one workload. Small clusters use fewer pods."""
    before, measured, shape, zones, plain_before, _ = WORKLOADS[name]
    few = max(1, min(nodes, 500) // 5) if nodes < 500 else 0
    return measure(
        nodes,
        few or before,
        few or measured,
        shape,
        zones=zones,
        plain=plain_before,
        roomy=name == "SchedulingDaemonset",
    )


def make(name: str) -> Benchmark:
    """Turn a workload into a benchmark, converting its minimum throughput to a target time."""
    _, measured, _, _, _, gate = WORKLOADS[name]
    marks = {GATED_NODES: measured / gate}
    usual: tuple[int, ...] = (500,)
    if name == "SchedulingBasic":
        usual = (500, 1000)
        marks[1000] = measured / REAL_PODS_A_SECOND
    run = partial(workload, name=name)
    return Benchmark(f"scheduler {name}", run, "nodes", 10, usual, (GATED_NODES,), marks)


for workload_name in WORKLOADS:
    globals()[f"bench_{workload_name}"] = make(workload_name)
