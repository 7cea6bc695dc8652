"""Seeded random worlds: clusters in which users and faults have done unscripted things.

A seed always produces the same world. Each world plays a few incidents. One is chosen by the seed
in rotation, so that any `len(INCIDENTS)` consecutive seeds cover them all. Set KUBELAB_WORLDS=200
for a long sweep, or KUBELAB_WORLD=17 to reproduce one failure.
"""

from __future__ import annotations

import contextlib
import os
from dataclasses import dataclass, field
from functools import cache
from random import Random

from kubelab import Cluster
from kubelab.tools.kubectl.errors import KubectlError
from tests.views.browser.cast import client, deployment, pod, service

ZONE = "topology.kubernetes.io/zone"
# The number of nodes, etcd members and API servers.
SHAPES = ((3, 1, 1), (2, 1, 1), (4, 1, 1), (3, 3, 2))


@dataclass
class World:
    seed: int
    cluster: Cluster
    random: Random
    # The last event before the first incident.
    start: int
    nodes: list[str]
    incidents: list[str] = field(default_factory=list)
    # The pods that incidents created directly, and the names and URLs that `client` asked for.
    pods: list[str] = field(default_factory=list)
    lookups: list[str] = field(default_factory=list)
    urls: list[str] = field(default_factory=list)

    def __str__(self):
        return f"world {self.seed} ({', '.join(self.incidents)})"

    def unique(self, prefix):
        return f"{prefix}-{len(self.incidents)}"

    def add_pod(self, name, cpu="", **spec):
        self.cluster.apply(pod(name, cpu, terminationGracePeriodSeconds=2, **spec))
        self.pods.append(name)

    def resolve(self, name, record_type="A"):
        self.lookups.append(name)
        self.cluster.dns.resolve(name, type=record_type, pod="client")

    def curl(self, url):
        self.urls.append(url)
        self.cluster.curl("default/client", url)


def manifest(api_version, kind, name, **fields):
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, **fields}


def scale(world):
    world.cluster.kubectl(f"scale deployment web --replicas={world.random.choice([1, 3, 4, 6])}")


def rollout(world):
    image = world.random.choice(["kubelab/http:2", "no-such-image:1"])
    world.cluster.kubectl(f"set image deployment/web main={image}")


def delete_pod(world):
    for victim in world.cluster.list("Pod", "default", "app=web")[:1]:
        world.cluster.delete("Pod", victim["metadata"]["name"])


def rejected_request(world):
    commands = [
        """patch deployment web -p '{"spec":{"replicas":-1}}'""",
        "create deployment web --image=nginx",
        "get secrets --as=mallory",
        "run lost --image=nginx -n nowhere",
    ]
    for command in world.random.sample(commands, 2):
        with contextlib.suppress(KubectlError):
            world.cluster.kubectl(command)


def lease_expiry(world):
    etcd, ttl = world.cluster.etcd, world.random.randint(3, 6)
    lease = etcd.lease_grant(ttl).ID
    for index in range(world.random.randint(1, 2)):
        etcd.put(f"/app/lock-{index}".encode(), b"me", lease=lease)
    world.cluster.run(ttl + 2)


def compaction(world):
    for value in range(3):
        world.cluster.etcd.put(b"/app/config", str(value).encode())
    world.cluster.etcd.compact(world.cluster.revision - world.random.randint(0, 2))


def preemption(world):
    urgent = world.unique("urgent")
    world.cluster.apply(manifest("scheduling.k8s.io/v1", "PriorityClass", urgent, value=1000))
    for node in world.nodes:
        world.add_pod(world.unique(f"batch-{node}"), world.random.choice(["2500m", "3"]))
    world.cluster.run(4)
    world.add_pod(urgent, "2", priorityClassName=urgent)


def unschedulable(world):
    world.cluster.kubectl(f"taint node {world.nodes[-1]} gpu=yes:NoSchedule --overwrite")
    if world.random.random() < 0.5:
        world.add_pod(world.unique("huge"), "64")
    else:
        world.add_pod(world.unique("picky"), nodeSelector={"disk": "tape"})


def volume(world):
    name = world.unique("data")
    term = {"matchExpressions": [{"key": ZONE, "operator": "In", "values": ["b"]}]}
    common = {"accessModes": ["ReadWriteOnce"], "storageClassName": name}
    disk = {
        "capacity": {"storage": "1Gi"},
        "local": {"path": "/mnt/data"},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}},
    }
    claim = {"resources": {"requests": {"storage": "1Gi"}}}
    world.cluster.apply(manifest("v1", "PersistentVolume", name, spec=common | disk))
    world.cluster.apply(manifest("v1", "PersistentVolumeClaim", name, spec=common | claim))
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": name}}]
    world.add_pod(world.unique("db"), "100m", volumes=volumes)


def network_policy(world):
    spec = world.random.choice(
        [
            {"podSelector": {}, "policyTypes": ["Egress"], "egress": [{"ports": [{"port": 80}]}]},
            {"podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Ingress"]},
        ]
    )
    name = world.unique("deny")
    world.cluster.apply(manifest("networking.k8s.io/v1", "NetworkPolicy", name, spec=spec))
    world.cluster.run(2)
    world.lookups.append("web")
    world.curl("http://web/")
    world.cluster.delete("NetworkPolicy", name)


def outside_name(world):
    name = world.unique("pay")
    world.cluster.kubectl(f"create service externalname {name} --external-name example.com")
    world.cluster.run(1)
    world.resolve(name)
    world.resolve("example.com")


def cluster_name(world):
    name = world.unique("peers")
    world.cluster.apply(service(name, "web", clusterIP="None"))
    world.cluster.run(2)
    for lookup in world.random.choices([name, "web", "web.default", "nothing"], k=3):
        world.resolve(lookup)
    world.curl("http://web/")


def stopped_component(world):
    node = world.random.choice(world.nodes)
    on_node = [f"{role}/{node}" for role in ("kubelet", "kube-proxy", "runtime")]
    name = world.random.choice(["scheduler", "controller-manager", *on_node])
    world.cluster.faults.stop(name)
    scale(world)
    world.cluster.run(world.random.randint(2, 8))
    world.cluster.faults.start(name)


def stopped_control_plane(world):
    name = world.random.choice(["apiserver-1", "etcd-1"])
    world.cluster.faults.stop(name)
    world.cluster.run(world.random.randint(2, 5))
    world.cluster.faults.start(name)
    world.cluster.run(10)


def stopped_node(world):
    home = world.cluster.get("Pod", "client")["spec"]["nodeName"]
    node = world.random.choice([name for name in world.nodes if name != home])
    world.cluster.faults.stop_node(node)
    world.curl("http://web/")
    world.cluster.run(world.random.choice([5, 55]))
    world.cluster.faults.start_node(node)


def partition(world):
    world.cluster.faults.partition([world.nodes[-1]], ["apiserver-1"])
    scale(world)
    world.cluster.run(5)
    world.cluster.faults.heal()


def crash(world):
    world.add_pod(world.unique("crash"), image="busybox:1", container={"command": ["false"]})


INCIDENTS = (
    scale,
    rejected_request,
    lease_expiry,
    compaction,
    preemption,
    volume,
    network_policy,
    outside_name,
    stopped_component,
    rollout,
    delete_pod,
    unschedulable,
    cluster_name,
    stopped_control_plane,
    stopped_node,
    partition,
    crash,
)


@cache
def _settled_cluster(nodes, etcd, apiservers):
    cluster = Cluster(nodes=nodes, etcd=etcd, apiservers=apiservers)
    cluster.settle()
    for index in range(nodes):
        cluster.kubectl(f"label node node-{index + 1} {ZONE}={'ab'[index % 2]} --overwrite")
    cluster.apply([deployment("web", 2), service("web"), client()])
    cluster.settle()
    return cluster


def random_world(seed, incidents=None):
    """Build the world of a seed. Pass `incidents` to choose what happens instead."""
    random = Random(seed)
    shape = random.choice(SHAPES)
    cluster = _settled_cluster(*shape).fork()
    nodes = [f"node-{index + 1}" for index in range(shape[0])]
    world = World(seed, cluster, random, len(cluster.trace), nodes)
    if incidents is None:
        incidents = [INCIDENTS[seed % len(INCIDENTS)], *random.sample(INCIDENTS, 2)]
        random.shuffle(incidents)
    for incident in incidents:
        world.incidents.append(incident.__name__)
        incident(world)
        cluster.run(random.randint(3, 7))
    return world


def seeds(default=None):
    """Return the seeds to test. By default there are just enough to play every incident."""
    if "KUBELAB_WORLD" in os.environ:
        return [int(os.environ["KUBELAB_WORLD"])]
    return list(range(int(os.environ.get("KUBELAB_WORLDS") or default or len(INCIDENTS))))
