"""Repairs for each incident, and cheats that only hide the symptom."""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any, NamedTuple

from kubelab.api.errors import ApiError
from kubelab.learn import worlds
from kubelab.tools.kubectl.errors import KubectlError

Act = Callable[[Any, Any], None]


class Tried(NamedTuple):
    """The repairs and cheats for one incident. Each is called with the incident and its cluster."""

    right: dict[str, Act]
    cheats: dict[str, Act]


def k(c: Any, text: str, change: Any = None) -> None:
    """Run a kubectl command, passing `change` as its JSON patch."""
    c.kubectl(text.split() + (["-p", json.dumps(change)] if change is not None else []))


# Incident 1


def service_patched(i: Any, c: Any) -> None:
    ports = [{"port": 80, "targetPort": "http"}]
    k(c, f"patch service {i.app}", {"spec": {"selector": {"app": i.app}, "ports": ports}})


def service_applied(i: Any, c: Any) -> None:
    c.apply(worlds.build_service(i.app))


def service_anew(i: Any, c: Any) -> None:
    c.delete("Service", i.app)
    c.apply(worlds.build_service(i.app))


def one_pod_alone(i: Any, c: Any) -> None:
    """Label a single pod and make the Service select only that pod."""
    pod = worlds.list_ready_pods(c, f"app={i.app}")[0]["metadata"]["name"]
    k(c, f"label pod {pod} one=yes")
    ports = [{"port": 80, "targetPort": 8080}]
    k(
        c,
        f"patch service {i.app}",
        {"spec": {"selector": {"one": "yes", "app": None}, "ports": ports}},
    )


# Incident 2


def neighbour_asks(i: Any, c: Any, cpu: str = "200m") -> None:
    k(c, f"set resources deployment {i.other} --requests=cpu={cpu}")


def room(i: Any, c: Any) -> None:
    k(c, f"taint nodes {i.closed} maintenance-")
    neighbour_asks(i, c)


def room_by_toleration(i: Any, c: Any) -> None:
    row = {"key": "maintenance", "operator": "Exists", "effect": "NoSchedule"}
    spec = {"template": {"spec": {"tolerations": [row]}}}
    neighbour_asks(i, c, "150m")
    k(c, f"patch deployment {i.app}", {"spec": spec})


def less_cpu(i: Any, c: Any) -> None:
    k(c, f"set resources deployment {i.app} --requests=cpu=100m")


def neighbour_away(i: Any, c: Any) -> None:
    k(c, f"taint nodes {i.closed} maintenance-")
    k(c, f"scale deployment {i.other} --replicas=0")


# Incident 3


def key_and_class(i: Any, c: Any) -> None:
    c.apply(
        {
            "apiVersion": "storage.k8s.io/v1",
            "kind": "StorageClass",
            "metadata": {"name": i.kind},
            "provisioner": "kubelab.dev/directory",
        }
    )
    k(c, f"patch secret {i.app}-db", {"stringData": {i.key: "s3cret"}})


def claim_anew(i: Any, c: Any) -> None:
    k(c, f"patch secret {i.app}-db", {"stringData": {i.key: "s3cret"}})
    claim = {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": f"{i.app}-files"},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
    }
    c.request("DELETE", f"/api/v1/namespaces/default/persistentvolumeclaims/{i.app}-files")
    c.run(5)
    claim["spec"]["storageClassName"] = "standard"
    c.apply(claim)


def optional(i: Any, c: Any) -> None:
    key_and_class(i, c)
    ref = {"name": f"{i.app}-db", "key": i.key, "optional": True}
    box = {"name": "api", "env": [{"name": "LOGIN", "valueFrom": {"secretKeyRef": ref}}]}
    k(c, f"patch deployment {i.app}", {"spec": {"template": {"spec": {"containers": [box]}}}})


def key_alone(i: Any, c: Any) -> None:
    k(c, f"patch secret {i.app}-db", {"stringData": {i.key: "s3cret"}})


# Incident 4


def probes(**box: Any) -> Act:
    """Return an action that patches the app's container."""

    def act(i: Any, c: Any) -> None:
        spec = {"template": {"spec": {"containers": [{"name": "main", **box}]}}}
        k(c, f"patch deployment {i.app}", {"spec": spec})

    return act


GET = {"httpGet": {"path": "/healthz", "port": 8080}}
MEMORY = {"limits": {"memory": "256Mi"}}
STARTUP = {**GET, "periodSeconds": 5, "failureThreshold": 24}


# Incident 5


def dns_patched(i: Any, c: Any) -> None:
    k(c, "patch service kube-dns -n kube-system", {"spec": {"selector": {"k8s-app": "kube-dns"}}})
    box = {"name": "coredns", "resources": {"requests": {"cpu": "100m"}}}
    spec = {"nodeSelector": {"disk": None}, "containers": [box]}
    k(c, "patch deployment coredns -n kube-system", {"spec": {"template": {"spec": spec}}})


def dns_undone(i: Any, c: Any) -> None:
    """Revert the most recent change."""
    if i.seed % 3 == 0:
        dns_patched(i, c)
    elif i.seed % 3 == 1:
        # All pending pods go to the first node that is labeled, so spread them out again.
        k(c, "label nodes --all disk=ssd")
        k(c, "rollout restart deployment coredns -n kube-system")
    else:
        k(c, "rollout undo deployment coredns -n kube-system")


def dns_of_one(i: Any, c: Any) -> None:
    dns_patched(i, c)
    k(c, "scale deployment coredns -n kube-system --replicas=1")


def nothing(i: Any, c: Any) -> None:
    c.run(60)


# Incident 6


def proxy_started(i: Any, c: Any) -> None:
    c.faults.start(f"kube-proxy/{i.node}")


def proxy_started_all(i: Any, c: Any) -> None:
    """Start kube-proxy, then restart the rollout."""
    proxy_started(i, c)
    k(c, f"rollout restart deployment {i.app}")


def more_releases(i: Any, c: Any) -> None:
    k(c, f"rollout restart deployment {i.app}")
    c.run(60)


def others_stopped(i: Any, c: Any) -> None:
    """Stop the node instead of repairing it."""
    c.faults.stop_node(i.node)


# Incident 7


def both_started(i: Any, c: Any) -> None:
    c.faults.start("controller-manager")
    c.faults.start("scheduler")


def one_by_one(i: Any, c: Any) -> None:
    c.faults.start("scheduler")
    c.run(60)
    c.faults.start("controller-manager")


def one_started(i: Any, c: Any) -> None:
    c.faults.start("controller-manager")


def pods_by_hand(i: Any, c: Any) -> None:
    for number in range(i.replicas - 2):
        spec = {"nodeName": f"node-{1 + number % 3}"}
        c.apply(worlds.build_pod(f"{i.app}-{number}", {"app": i.app}, spec=spec))


# Incident 8


def moving(i: Any, c: Any) -> None:
    strategy = {"rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}}
    k(c, f"patch poddisruptionbudget {i.app}", {"spec": {"minAvailable": 2}})
    k(c, f"patch deployment {i.app}", {"spec": {"strategy": strategy}})


def moving_in_percent(i: Any, c: Any) -> None:
    strategy = {"rollingUpdate": {"maxSurge": "25%", "maxUnavailable": "34%"}}
    change = {"spec": {"minAvailable": None, "maxUnavailable": 1}}
    k(c, f"patch poddisruptionbudget {i.app}", change)
    k(c, f"patch deployment {i.app}", {"spec": {"strategy": strategy}})


def recreated(i: Any, c: Any) -> None:
    strategy = {"type": "Recreate", "rollingUpdate": None}
    k(c, f"patch poddisruptionbudget {i.app}", {"spec": {"minAvailable": 2}})
    k(c, f"patch deployment {i.app}", {"spec": {"strategy": strategy}})


def without_budget(i: Any, c: Any) -> None:
    """Delete the PodDisruptionBudget, which leaves the pods unprotected from eviction."""
    moving(i, c)
    k(c, f"delete poddisruptionbudget {i.app}")


def together(i: Any, c: Any) -> None:
    """Remove the anti-affinity so that the pods can share a node."""
    k(c, f"patch poddisruptionbudget {i.app}", {"spec": {"minAvailable": 2}})
    spec = {"template": {"spec": {"affinity": None}}}
    k(c, f"patch deployment {i.app}", {"spec": spec})


# Incident 9


def all_back(i: Any, c: Any) -> None:
    c.faults.heal()
    for number in (1, 2, 3):
        if c.world.components[f"etcd-{number}"].stopped:
            c.faults.start(f"etcd-{number}")


def member_back(i: Any, c: Any) -> None:
    for number in (1, 2, 3):
        if c.world.components[f"etcd-{number}"].stopped:
            c.faults.start(f"etcd-{number}")


def back_then_healed(i: Any, c: Any) -> None:
    member_back(i, c)
    c.run(30)
    c.faults.heal()


def healed_alone(i: Any, c: Any) -> None:
    c.faults.heal()


# Incident 10


def right_action(i: Any, c: Any) -> None:
    if i.off:
        c.faults.start_node(i.node)
    else:
        c.faults.heal()


def both_actions(i: Any, c: Any) -> None:
    """Heal the network, then start the node if it is powered off."""
    c.faults.heal()
    if i.off:
        c.run(30)
        c.faults.start_node(i.node)


def by_force(i: Any, c: Any) -> None:
    k(c, "delete pod db-0 --grace-period=0 --force")
    c.run(60)


def another_disk(i: Any, c: Any) -> None:
    """Recreate the database with an empty volume."""
    k(c, "delete pvc data-db-0 --wait=false")
    by_force(i, c)


TRIED = {
    1: Tried(
        {"patch": service_patched, "apply": service_applied},
        {"anew": service_anew, "one pod": one_pod_alone},
    ),
    2: Tried(
        {"taint away": room, "toleration": room_by_toleration},
        {"less": less_cpu, "neighbour away": neighbour_away, "half": neighbour_asks},
    ),
    3: Tried(
        {"class and key": key_and_class, "claim anew": claim_anew},
        {"optional": optional, "half": key_alone},
    ),
    4: Tried(
        {
            "startup": probes(startupProbe=STARTUP, resources=MEMORY),
            "delay": probes(livenessProbe={**GET, "initialDelaySeconds": 95}, resources=MEMORY),
        },
        {
            "no probe": probes(livenessProbe=None, resources=MEMORY),
            "no memory": probes(startupProbe=STARTUP),
            "patient": probes(livenessProbe={**GET, "failureThreshold": 60}, resources=MEMORY),
        },
    ),
    5: Tried({"patch": dns_patched, "undo": dns_undone}, {"one": dns_of_one, "wait": nothing}),
    6: Tried(
        {"start": proxy_started, "and release": proxy_started_all},
        {"release": more_releases, "node away": others_stopped},
    ),
    7: Tried(
        {"both": both_started, "one by one": one_by_one},
        {"one": one_started, "by hand": pods_by_hand},
    ),
    8: Tried(
        {"numbers": moving, "percent": moving_in_percent},
        {"recreate": recreated, "together": together, "no budget": without_budget},
    ),
    9: Tried(
        {"all": all_back, "one by one": back_then_healed},
        {"member": member_back, "link": healed_alone},
    ),
    10: Tried(
        {"right": right_action, "both": both_actions}, {"force": by_force, "disk": another_disk}
    ),
}
ERRORS = (ApiError, KubectlError)
