"""A large cluster reaches the same state as a small one, using fewer events.

The threshold for a large cluster is lowered so that five nodes are enough.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any

import pytest

from kubelab import Cluster
from kubelab.cluster import nodes as machines
from kubelab.sim import fork
from kubelab.sim.kernel import Event

pytestmark = pytest.mark.slow

AGENT = """
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: agent}
spec:
  selector: {matchLabels: {app: agent}}
  template:
    metadata: {labels: {app: agent}}
    spec:
      containers:
      - name: agent
        image: nginx
        readinessProbe: {httpGet: {port: 80}, initialDelaySeconds: 3}
"""
KINDS = (
    "nodes",
    "pods",
    "deployments",
    "replicasets",
    "daemonsets",
    "jobs",
    "endpointslices",
    "services",
    "leases",
    "events",
)
# Fields that are random or depend on the number of writes to the store.
DRAWN = (
    "uid",
    "resourceVersion",
    "managedFields",
    "containerID",
    "clusterIP",
    "clusterIPs",
    "controller-uid",
    "batch.kubernetes.io/controller-uid",
    "generation",
    "observedGeneration",
)
ENDING = re.compile(r"-[bcdfghjklmnpqrstvwxz2456789]{5}\b|\.[0-9a-f]{16}\b")


@pytest.fixture
def large(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Treat a five-node cluster as large."""
    monkeypatch.setattr(machines, "LARGE", 4)
    yield


def story(cluster: Cluster) -> Cluster:
    """Run three kinds of workloads, delete some objects and take a node down temporarily."""
    cluster.settle()
    cluster.kubectl("create deployment web --image=nginx --replicas=6")
    cluster.kubectl("expose deployment web --port=80")
    cluster.kubectl("create job once --image=busybox -- sleep 5")
    cluster.apply(AGENT)
    cluster.settle()
    cluster.kubectl("set image deployment/web nginx=nginx:1.28")
    cluster.settle()
    cluster.kubectl("scale deployment web --replicas=3")
    cluster.run(60)
    cluster.faults.stop_node("node-2")
    cluster.run(400)
    cluster.faults.start_node("node-2")
    cluster.run(120)
    return cluster


def plain(value: Any) -> Any:
    """Return a copy of a value without its random fields."""
    if isinstance(value, dict):
        return {key: plain(item) for key, item in value.items() if key not in DRAWN}
    if isinstance(value, (list, tuple)):
        return [plain(item) for item in value]
    return ENDING.sub("-*", value) if isinstance(value, str) else value


def objects(cluster: Cluster, kind: str) -> list[str]:
    """Return all objects of a kind, in an order that does not depend on random names."""
    return sorted(json.dumps(plain(obj), sort_keys=True) for obj in cluster.list(kind))


def heard(events: list[Event], target: str, verb: str) -> int:
    """Count the events with a verb whose target starts with `target`."""
    return sum(event.verb == verb and event.target.startswith(target) for event in events)


@pytest.mark.sweep
def test_objects_and_timestamps_match_a_small_cluster(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    small = story(Cluster(nodes=5, seed=3))
    monkeypatch.setattr(machines, "LARGE", 4)
    large = story(Cluster(nodes=5, seed=3))
    for kind in KINDS:
        assert objects(small, kind) == objects(large, kind), kind
    assert len(large.world.trace) < len(small.world.trace)


def changes(cluster: Cluster) -> Cluster:
    """Run a rollout, change a pod's image, delete one node and drain another."""
    cluster.run(5)
    cluster.kubectl("create deployment web --image=nginx:1.27 --replicas=8")
    cluster.kubectl("run one --image=nginx:1.27")
    cluster.run(20)
    cluster.kubectl("set image deployment/web nginx=nginx:1.28")
    cluster.run(20)
    cluster.kubectl("set image pod/one one=nginx:1.28")
    cluster.kubectl("drain node-3 --force")
    cluster.kubectl("delete node node-4")
    cluster.run(400)
    return cluster


@pytest.mark.sweep
def test_changes_have_the_same_effect_on_hollow_nodes(monkeypatch: pytest.MonkeyPatch) -> None:
    small = changes(Cluster(nodes=5, seed=3, dns=False))
    monkeypatch.setattr(machines, "LARGE", 4)
    large = changes(Cluster(nodes=5, seed=3, dns=False))
    assert 0 < len(whole(large)) < 5
    for kind in ("nodes", "pods", "deployments", "replicasets", "leases"):
        assert objects(small, kind) == objects(large, kind), kind


@pytest.mark.usefixtures("large")
def test_forks_and_rewinds_produce_the_same_trace() -> None:
    cluster = Cluster(nodes=5, seed=3)
    cluster.settle()
    cluster.kubectl("create deployment web --image=nginx --replicas=6")
    place = len(cluster.world.trace)
    twin = cluster.fork()
    cluster.run(30)
    twin.run(30)
    events = list(cluster.world.trace)
    assert list(twin.world.trace) == events
    cluster.kubectl("get events")
    cluster.rewind(place)
    cluster.run(30)
    assert list(cluster.world.trace) == events


def whole(cluster: Cluster) -> list[str]:
    """Return the nodes that have their own kubelet."""
    return sorted(name[8:] for name in cluster.world.components if name.startswith("kubelet/"))


@pytest.mark.usefixtures("large")
def test_hollow_node_is_materialized_without_visible_changes() -> None:
    cluster = Cluster(nodes=5, seed=3, dns=False)
    cluster.kubectl("create deployment web --image=nginx --replicas=10")
    cluster.kubectl("expose deployment web --port=80")
    cluster.settle()
    cluster.run(20)
    assert whole(cluster) == []
    assert "10Mi" in cluster.kubectl("top pods")
    pods = {pod["spec"]["nodeName"]: pod for pod in cluster.list("pods")}
    before = cluster.list("pods"), cluster.list("nodes")
    name = pods["node-3"]["metadata"]["name"]
    assert cluster.kubectl(f"exec {name} -- hostname").strip() == name
    assert whole(cluster) == ["node-3"]
    said = cluster.kubectl(f"logs {pods['node-4']['metadata']['name']} --timestamps")
    assert said.startswith(pods["node-4"]["status"]["startTime"][:16])
    address = cluster.get("service", "web")["spec"]["clusterIP"]
    assert cluster.curl(f"default/{name}", f"http://{address}").status == 200
    assert cluster.shell("node-5", "crictl ps").count("web-") == 2
    cluster.run(1)
    assert (cluster.list("pods"), cluster.list("nodes")) == before
    cluster.kubectl("delete deployment web")
    cluster.run(5)
    assert cluster.list("pods") == []
    for runtime in (
        part for name, part in cluster.world.components.peek_items() if "runtime/" in name
    ):
        assert runtime.containers == {}


@pytest.mark.usefixtures("large")
def test_pod_that_needs_a_kubelet_materializes_its_node() -> None:
    cluster = Cluster(nodes=5, seed=3, dns=False)
    cluster.kubectl("run box --image=busybox -- sleep 1000")
    cluster.settle()
    (node,) = whole(cluster)
    assert cluster.get("pod", "box")["spec"]["nodeName"] == node
    verbs = [
        event.verb
        for event in cluster.world.trace
        if event.target == f"kubelet/{node}" and "box" in str(event.detail)
    ]
    assert verbs[0] == "watched"


@pytest.mark.usefixtures("large")
def test_materializing_a_node_does_not_delay_starting_pods() -> None:
    times = []
    for looks in (False, True):
        cluster = Cluster(nodes=5, seed=3, dns=False)
        cluster.kubectl("create deployment web --image=nginx --replicas=10")
        cluster.run(1)
        for node in cluster.machines if looks else ():
            cluster.make_whole(node)
        cluster.settle()
        assert whole(cluster) == (cluster.machines if looks else [])
        times.append(objects(cluster, "pods"))
    assert times[0] == times[1]


@pytest.mark.usefixtures("large")
def test_starting_pod_waits_while_its_node_is_powered_off() -> None:
    cluster = Cluster(nodes=5, seed=3, dns=False)
    cluster.settle()
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "late"}}
    spec = {"nodeName": "node-2", "containers": [{"name": "late", "image": "nginx"}]}
    cluster.apply({**pod, "spec": spec})
    cluster.run(1)
    cluster.faults.stop_node("node-2")
    cluster.run(10)
    assert cluster.get("pod", "late")["status"]["phase"] == "Pending"
    cluster.faults.start_node("node-2")
    assert cluster.run_until("pod/late condition=Ready")


@pytest.mark.usefixtures("large")
def test_events_per_node_and_pod_do_not_grow_with_the_cluster() -> None:
    traces = []
    for nodes, pods in ((5, 10), (25, 10), (25, 40)):
        cluster = Cluster(nodes=nodes, seed=3, dns=False)
        cluster.settle()
        traces.append(len(cluster.world.trace))
        cluster.kubectl(f"create deployment web --image=nginx --replicas={pods}")
        cluster.settle()
        traces.append(len(cluster.world.trace) - traces[-1])
    assert traces[2] - traces[0] < 20, "twenty nodes"
    assert (traces[5] - traces[3]) / 30 < 40, "a pod"
    assert traces[3] - traces[1] < 50, "the same pods among more nodes"


@pytest.mark.usefixtures("large")
def test_informers_are_shared_and_proxies_start_on_demand() -> None:
    cluster = Cluster(nodes=5, seed=3, dns=False)
    cluster.settle()
    assert not heard(list(cluster.world.trace), "kube-proxy", "start")
    assert not [
        event
        for event in cluster.world.trace
        if event.actor.startswith("kubelet/") and "watch=" in str(event.detail.get("path"))
    ]
    cluster.kubectl("create deployment web --image=nginx --replicas=2")
    cluster.kubectl("expose deployment web --port=80")
    cluster.kubectl("run box --image=busybox -- sleep 1000")
    cluster.settle()
    address = cluster.get("service", "web")["spec"]["clusterIP"]
    cluster.faults.stop("apiserver-1")
    assert cluster.curl("default/box", f"http://{address}").status == 200
    writers = [n for n, p in cluster.world.components.peek_items() if n.startswith("kube-proxy/")]
    awake = [name for name in writers if not cluster.world.components[name].starting]
    assert 0 < len(awake) < 5


@pytest.mark.usefixtures("large")
def test_stopped_proxy_leaves_stale_rules() -> None:
    cluster = Cluster(nodes=5, seed=3, dns=False)
    cluster.kubectl("create deployment web --image=nginx")
    cluster.kubectl("expose deployment web --port=80")
    cluster.kubectl("run box --image=busybox -- sleep 1000")
    cluster.settle()
    node = cluster.get("pod", "box")["spec"]["nodeName"]
    cluster.faults.stop(f"kube-proxy/{node}")
    cluster.kubectl("expose deployment web --port=80 --name=late")
    cluster.run(5)
    old, new = (cluster.get("service", name)["spec"]["clusterIP"] for name in ("web", "late"))
    assert cluster.curl("default/box", f"http://{old}").status == 200
    assert cluster.curl("default/box", f"http://{new}").error


@pytest.mark.usefixtures("large")
def test_partitioned_kubelet_gets_no_updates_from_shared_informers() -> None:
    cluster = Cluster(nodes=5, seed=3, dns=False)
    cluster.settle()
    cluster.faults.partition(["kubelet/node-2"], ["apiserver-1"])
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "late"}}
    spec = {"nodeName": "node-2", "containers": [{"name": "late", "image": "nginx"}]}
    cluster.apply({**pod, "spec": spec})
    cluster.run(20)
    assert cluster.get("pod", "late")["status"]["phase"] == "Pending"
    cluster.faults.heal()
    assert cluster.run_until("pod/late condition=Ready")


@pytest.mark.usefixtures("large")
def test_events_are_written_on_demand() -> None:
    cluster = Cluster(nodes=5, seed=3, dns=False)
    cluster.kubectl("create deployment web --image=nginx --replicas=2")
    cluster.settle()
    assert cluster.moment().list("Event") == []
    name = cluster.list("pods")[0]["metadata"]["name"]
    assert "Successfully assigned" in cluster.kubectl(f"describe pod {name}")
    about = {event["involvedObject"]["name"] for event in cluster.moment().list("Event")}
    assert about == {name}
    watch = cluster.request("GET", "/api/v1/events?watch=true").body
    before = len(watch.events)
    cluster.kubectl("scale deployment web --replicas=3")
    cluster.settle()
    assert len(watch.events) - before >= 5


@pytest.mark.usefixtures("large")
def test_heartbeats_are_skipped_until_the_end_of_a_run() -> None:
    cluster = Cluster(nodes=5, seed=3, dns=False)
    cluster.settle()
    cluster.run(120)
    place = len(cluster.world.trace)
    cluster.run(60)
    events = cluster.world.trace[place:]
    leases = [
        event.detail["key"]
        for event in events
        if event.verb == "txn" and "/kube-node-lease/" in str(event.detail.get("key"))
    ]
    assert len(leases) == len(set(leases)) == 5


@pytest.mark.parametrize("limit", [4, 100])
def test_preloaded_running_pods_are_adopted_unchanged(
    monkeypatch: pytest.MonkeyPatch, limit: int
) -> None:
    monkeypatch.setattr(machines, "LARGE", limit)
    first = Cluster(nodes=5, seed=3)
    first.kubectl("create deployment web --image=nginx --replicas=6")
    first.kubectl("expose deployment web --port=80")
    first.kubectl("run box --image=busybox -- sleep 10000")
    first.settle()
    second = Cluster(nodes=5, seed=9, epoch=first.now)
    filled = fork.copy(first.world.components["etcd-1"].store)
    second.world.components["etcd-1"].store = filled
    second.run(60)
    assert second.list("pods") == first.list("pods")
    assert second.curl("default/box", "http://web").status == 200
    second.kubectl("delete deployment web --wait=false")
    second.run(60)
    assert [pod["metadata"]["name"] for pod in second.list("pods", "default")] == ["box"]
