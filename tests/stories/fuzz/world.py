"""Apply random manifests, scaling, deletions and faults to a cluster, and then let it recover.

An oracle checks the whole cluster's invariants during the run. After all faults end, the cluster
must settle in its desired state. The seed determines the whole run, so `python -m
tests.stories.fuzz.world SEED` reproduces a failure. A second number runs a range of seeds,
excluding its end.
"""

from __future__ import annotations

import contextlib
import sys
from typing import Any

from kubelab import ApiError, Cluster
from kubelab.api import quantity
from kubelab.api.objects import get, name_of, namespace_of
from kubelab.sim.kernel import parse_timestamp
from kubelab.sim.rng import Rng
from tests.stories.fuzz.follower import Follower

NODES = 3
# A Deployment has at most six replicas, and a rollout may add 25%.
MOST, SURGE = 6, 2
# The pod quota of one namespace, and the number of `db` pods that the disruption budget protects.
QUOTA, KEPT = 4, 2
PARTS = ("scheduler", "controller-manager", "apiserver-1", "kube-proxy/node-1", "kubelet/node-2")
# Every third seed runs a second instance of each, with leader election.
SECOND = ("scheduler-2", "controller-manager-2")
SURROUNDINGS = (
    {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "small"}},
    {
        "apiVersion": "v1",
        "kind": "ResourceQuota",
        "metadata": {"name": "few", "namespace": "small"},
        "spec": {"hard": {"pods": str(QUOTA)}},
    },
    {
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": {"name": "db"},
        "spec": {"minAvailable": KEPT, "selector": {"matchLabels": {"app": "db"}}},
    },
)


def deployment(name: str, replicas: int, image: str, cpu: str) -> dict[str, Any]:
    """Return a Deployment of simple pods."""
    container = {"name": "c", "image": image, "resources": {"requests": {"cpu": cpu}}}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": name},
        "spec": {
            "replicas": replicas,
            "selector": {"matchLabels": {"app": name}},
            "template": {
                "metadata": {"labels": {"app": name}},
                "spec": {"containers": [container]},
            },
        },
    }


def service(name: str) -> dict[str, Any]:
    """Return a Service for the pods with that name."""
    return {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": name},
        "spec": {"selector": {"app": name}, "ports": [{"port": 80, "targetPort": 8080}]},
    }


def stateful_set(name: str, replicas: int) -> dict[str, Any]:
    """Return a StatefulSet of simple pods that start in parallel."""
    made = deployment(name, replicas, "kubelab/http:1", "50m")
    spec = {**made["spec"], "serviceName": name, "podManagementPolicy": "Parallel"}
    return {**made, "kind": "StatefulSet", "spec": spec}


class Fuzz:
    """One cluster, and the random number generator that chooses what happens to it."""

    def __init__(self, seed: int) -> None:
        self.dice = Rng(seed, "fuzz")
        count = 1 + (seed % 3 == 0)
        self.cluster = Cluster(
            nodes=NODES, seed=seed, dns=False, controller_managers=count, schedulers=count
        )
        self.parts = (*PARTS, *SECOND) if count > 1 else PARTS
        self.stream = Follower(self.cluster)
        self.desired: dict[str, int] = {}
        self.stopped: list[str] = []
        self.dark: list[str] = []

    def play(self, moves: int = 25) -> None:
        """Perform a series of actions, each followed by checks and a pause, and then recover."""
        self.cluster.settle()
        limited = deployment("limited", 3, "kubelab/sleep:1", "50m")
        limited["metadata"]["namespace"] = "small"
        self.cluster.apply([*SURROUNDINGS, stateful_set("db", 3), service("db"), limited])
        self.desired["db"] = 3
        for _ in range(moves):
            self.move()
            self.cluster.run(self.dice.randbelow(20) + self.dice.random())
            check(self.cluster)
            self.stream.look()
        self.peace()

    def move(self) -> None:
        """Perform one random user action or fault."""
        kind = self.dice.choice(
            (
                "apply",
                "apply",
                "scale",
                "kill",
                "delete",
                "stop",
                "start",
                "power",
                "cut",
                "evict",
                "crowd",
            )
        )
        # The API server may be unavailable, in which case the user tries again later.
        with contextlib.suppress(ApiError, TimeoutError):
            getattr(self, kind)()

    def apply(self) -> None:
        name = f"app-{self.dice.randbelow(4)}"
        replicas = self.dice.randbelow(6)
        image = self.dice.choice(("kubelab/http:1", "kubelab/sleep:1", "nginx:1.27"))
        cpu = self.dice.choice(("50m", "200m", "500m"))
        self.cluster.apply([deployment(name, replicas, image, cpu), service(name)])
        self.desired[name] = replicas

    def scale(self) -> None:
        name, replicas = self.dice.choice(list(self.desired)), self.dice.randbelow(7)
        plural = "statefulsets" if name == "db" else "deployments"
        path = f"/apis/apps/v1/namespaces/default/{plural}/{name}/scale"
        headers = {"Content-Type": "application/merge-patch+json"}
        body = {"spec": {"replicas": replicas}}
        if self.cluster.request("PATCH", path, body, headers).status == 200:
            self.desired[name] = replicas

    def kill(self) -> None:
        pods = self.cluster.moment().list("Pod", "default")
        if pods:
            self.cluster.delete("pod", name_of(self.dice.choice(pods)))

    def delete(self) -> None:
        names = [name for name in self.desired if name != "db"]
        if names and self.dice.randbelow(3) == 0:
            name = self.dice.choice(names)
            self.cluster.delete("deployment", name)
            self.desired.pop(name)

    def evict(self) -> None:
        """Try to evict a `db` pod. The budget denies this if too few others are healthy."""
        pods = self.cluster.list("Pod", "default", {"app": "db"})
        if not pods:
            return
        name = name_of(self.dice.choice(pods))
        body = {
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": {"name": name, "namespace": "default"},
        }
        pods = self.cluster.moment().list("Pod", "default")
        healthy = [name_of(pod) for pod in pods if name_of(pod).startswith("db-") and is_ready(pod)]
        budget = self.cluster.get("PodDisruptionBudget", "db")
        known = leaders(self.cluster, "controller-manager") == 1 and budget["status"].get(
            "currentHealthy"
        ) == len(healthy)
        answer = self.cluster.request(
            "POST", f"/api/v1/namespaces/default/pods/{name}/eviction", body
        )
        # If no controller is counting the healthy pods, the budget's last count still applies.
        if answer.status == 201 and name in healthy and known:
            assert len(healthy) > KEPT, f"{name} was let go though only {healthy} are healthy"

    def crowd(self) -> None:
        """Scale the Deployment that has a quota to a size above or below that quota."""
        path = "/apis/apps/v1/namespaces/small/deployments/limited/scale"
        headers = {"Content-Type": "application/merge-patch+json"}
        body = {"spec": {"replicas": self.dice.randbelow(9)}}
        self.cluster.request("PATCH", path, body, headers)

    def stop(self) -> None:
        part = self.dice.choice(self.parts)
        if part not in self.stopped:
            self.cluster.faults.stop(part)
            self.stopped.append(part)

    def start(self) -> None:
        if self.stopped:
            part = self.stopped.pop()
            # Nothing can start on a machine that is off. Powering it on starts all its components.
            if part.partition("/")[2] not in self.dark:
                self.cluster.faults.start(part)

    def power(self) -> None:
        node = f"node-{1 + self.dice.randbelow(NODES)}"
        if node in self.dark:
            self.cluster.faults.start_node(node)
            self.dark.remove(node)
        elif not self.dark:
            self.cluster.faults.stop_node(node)
            self.dark.append(node)

    def cut(self) -> None:
        if self.dice.randbelow(2):
            self.cluster.faults.partition(["node-1"], ["apiserver-1", "scheduler"])
        else:
            self.cluster.faults.heal()

    def peace(self) -> None:
        """End all faults, and check that the cluster reaches its desired state."""
        self.cluster.faults.heal()
        for node in self.dark:
            self.cluster.faults.start_node(node)
        for part in self.stopped:
            self.cluster.faults.start(part)
        self.cluster.run(900, quick=True)
        self.cluster.settle(600)
        check(self.cluster)
        check_orphans(self.cluster)
        self.stream.look(final=True)
        for name, replicas in self.desired.items():
            ready = [
                name_of(pod)
                for pod in self.cluster.list("Pod", "default", {"app": name})
                if is_ready(pod)
            ]
            assert len(ready) == replicas, f"{name}: desired {replicas}, ready {ready}"
            slices = self.cluster.list(
                "EndpointSlice", "default", {"kubernetes.io/service-name": name}
            )
            rows = [
                row
                for s in slices
                for row in s.get("endpoints") or ()
                if row["conditions"]["ready"]
            ]
            assert len(rows) == replicas, f"{name}: {len(rows)} ready endpoints for {replicas}"


def leaders(cluster: Cluster, stem: str) -> int:
    """Count the instances of a component that are acting as leader."""
    parts: Any = cluster.world.components.items()
    return sum(part.leading and not part.stopped for n, part in parts if n.startswith(stem))


def is_ready(pod: Any) -> bool:
    """Check whether a pod is ready and not terminating."""
    conditions = get(pod, "status", "conditions", default=())
    ready = any(c["type"] == "Ready" and c["status"] == "True" for c in conditions)
    return ready and not pod["metadata"].get("deletionTimestamp")


def check(cluster: Cluster) -> None:
    """Check the invariants that must hold at all times."""
    moment = cluster.moment()
    pods = moment.list("Pod")
    addresses: dict[str, str] = {}
    asked: dict[str, Any] = {}
    for pod in pods:
        phase = get(pod, "status", "phase")
        node = get(pod, "spec", "nodeName")
        if node and phase not in ("Succeeded", "Failed"):
            for container in pod["spec"]["containers"]:
                cpu = get(container, "resources", "requests", "cpu", default="0")
                asked[node] = asked.get(node, 0) + quantity.parse(cpu)
    now = cluster.world.now
    small = [pod for pod in pods if namespace_of(pod) == "small" and counts(pod, now)]
    assert len(small) <= QUOTA, f"{len(small)} pods under a quota of {QUOTA}"
    for stem in ("controller-manager", "scheduler"):
        assert leaders(cluster, stem) <= 1, f"two of {stem} lead"
    check_names(cluster)
    check_owners(moment)
    check_rollouts(moment)
    for node, cpu in asked.items():
        assert cpu <= 4, f"{node} is asked for {cpu} cpu"
    for name, component in cluster.world.components.items():
        if not name.startswith("kernel/node-"):
            continue
        for address, pod in component.pods.items():  # type: ignore[attr-defined]
            assert address not in addresses, f"{address} is {pod}'s and {addresses[address]}'s"
            addresses[address] = pod
    server: Any = cluster.world.components["apiserver-1"]
    store: Any = cluster.world.components["etcd-1"].store  # type: ignore[attr-defined]
    if not server.stopped:
        for prefix, cache in server.caches.items():
            if cache.filled and cache.revision == store.revision:
                held = {(namespace_of(o), name_of(o)) for o in cache.objects.values()}
                start = moment.keys(prefix)
                assert len(held) == len(start), f"the cache of {prefix} differs from the store"
    broken = [event.detail["panic"] for event in cluster.trace[-2000:] if "panic" in event.detail]
    assert broken == []


def check_names(cluster: Cluster) -> None:
    """Check that no two nodes run a StatefulSet pod with the same name."""
    where: dict[str, str] = {}
    for name, component in cluster.world.components.items():
        if not name.startswith("runtime/") or (component.stopped and not component.orphaned):
            continue
        for container in component.containers.values():  # type: ignore[attr-defined]
            pod = container.pod
            if container.running and pod.startswith("default/db-"):
                assert where.setdefault(pod, name) == name, f"{pod} runs on {where[pod]} and {name}"


def check_owners(moment: Any) -> None:
    """Check that no ReplicaSet has more active pods than its largest requested size."""
    for replicaset in moment.list("ReplicaSet"):
        uid = replicaset["metadata"]["uid"]
        mine = [
            pod
            for pod in moment.list("Pod")
            if any(ref["uid"] == uid for ref in pod["metadata"].get("ownerReferences") or ())
            and not pod["metadata"].get("deletionTimestamp")
            and get(pod, "status", "phase") not in ("Succeeded", "Failed")
        ]
        assert len(mine) <= MOST, f"{name_of(replicaset)} has {len(mine)} pods"


def counts(pod: Any, now: int) -> bool:
    """Check whether a pod counts toward a quota.

    A pod that remains on a dead node long after its grace period does not count.
    """
    gone = pod["metadata"].get("deletionTimestamp")
    grace = pod["metadata"].get("deletionGracePeriodSeconds") or 0
    late = bool(gone) and now > parse_timestamp(gone) + grace * 10**9
    return not is_over(pod) and not late


def is_over(pod: Any) -> bool:
    return get(pod, "status", "phase") in ("Succeeded", "Failed")


def check_rollouts(moment: Any) -> None:
    """Check that a Deployment's ReplicaSets never want more than its replicas plus the surge."""
    desired: dict[str, int] = {}
    for replicaset in moment.list("ReplicaSet", "default"):
        for ref in replicaset["metadata"].get("ownerReferences") or ():
            desired[ref["uid"]] = desired.get(ref["uid"], 0) + replicaset["spec"]["replicas"]
    for uid, total in desired.items():
        assert total <= MOST + SURGE, f"the ReplicaSets of {uid} have {total} desired replicas"


def check_orphans(cluster: Cluster) -> None:
    """Check that no pod remains after its ReplicaSet or StatefulSet is deleted."""
    uids = {
        item["metadata"]["uid"]
        for kind in ("ReplicaSet", "StatefulSet")
        for item in cluster.list(kind, "default")
    }
    for pod in cluster.list("Pod", "default"):
        for ref in pod["metadata"].get("ownerReferences") or ():
            assert ref["uid"] in uids, f"{name_of(pod)} has lost its owner {ref['name']}"


def main(words: list[str]) -> None:
    """Run one seed, or a range of seeds that excludes its end."""
    first = int(words[0])
    last = int(words[1]) if len(words) > 1 else first + 1
    for seed in range(first, last):
        try:
            Fuzz(seed).play()
        except Exception as error:
            sys.stdout.write(f"{seed} failed: {type(error).__name__}: {error}\n")
            if last == first + 1:
                raise
        else:
            sys.stdout.write(f"{seed} held\n")
        sys.stdout.flush()


if __name__ == "__main__":
    main(sys.argv[1:])
