"""Benchmarks for importing a dump of a real cluster and working with the result.

Each node has 30 pods, which belong to DaemonSets and to Deployments with various requests, spread
constraints, affinities, sidecars and volumes. About one pod in 1,000 is pending. The design goal is
to import 1,000 nodes and explain every pending pod in five seconds.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterator
from typing import Any

from kubelab import Cluster
from kubelab.tools.oncall import changes
from tests.project.bench.harness import Result, sizes, stopwatch, trace_digest

TIME = "2026-03-01T10:00:00Z"
SAID = (
    "0/{0} nodes are available: {0} node(s) didn't match Pod's node affinity/selector. no new "
    "claims to deallocate, preemption: 0/{0} nodes are available: {0} Preemption is not helpful "
    "for scheduling."
)
DAEMONS = 3
REPLICAS = 90


def _metadata(name: str, version: int, **more: Any) -> dict[str, Any]:
    digest = hashlib.md5(f"{name}{more.get('namespace')}".encode()).hexdigest()
    uid = f"{digest[:8]}-{digest[8:12]}-{digest[12:16]}-{digest[16:20]}-{digest[20:]}"
    return {
        "name": name,
        "uid": uid,
        "resourceVersion": str(version),
        "creationTimestamp": TIME,
        **more,
    }


def _owner(kind: str, owner: dict[str, Any]) -> list[dict[str, Any]]:
    metadata = owner["metadata"]
    return [
        {
            "apiVersion": "apps/v1",
            "kind": kind,
            "name": metadata["name"],
            "uid": metadata["uid"],
            "controller": True,
            "blockOwnerDeletion": True,
        }
    ]


def _container(name: str, number: int) -> dict[str, Any]:
    return {
        "name": name,
        "image": f"registry.example.com/team-{number % 17}/{name}:1.{number}",
        "ports": [{"containerPort": 8080, "name": "http", "protocol": "TCP"}],
        "env": [{"name": f"SETTING_{at}"} for at in range(number % 12)],
        "resources": {
            "requests": {"cpu": f"{20 + number % 9 * 10}m", "memory": "64Mi"},
            "limits": {"memory": "256Mi"},
        },
        "readinessProbe": {
            "httpGet": {"path": "/ready", "port": 8080, "scheme": "HTTP"},
            "periodSeconds": 10,
            "failureThreshold": 3,
            "successThreshold": 1,
            "timeoutSeconds": 1,
        },
        "terminationMessagePath": "/dev/termination-log",
        "terminationMessagePolicy": "File",
        "imagePullPolicy": "IfNotPresent",
    }


def _spec(number: int, app: str) -> dict[str, Any]:
    """Build a pod spec whose features vary with `number`."""
    selector = {"matchLabels": {"app": app}}
    spec: dict[str, Any] = {
        "containers": [_container(app, number)],
        "restartPolicy": "Always",
        "terminationGracePeriodSeconds": 30,
        "dnsPolicy": "ClusterFirst",
        "securityContext": {},
        "schedulerName": "default-scheduler",
        "serviceAccountName": "default",
        "serviceAccount": "default",
        "enableServiceLinks": True,
        "priority": 0,
        "preemptionPolicy": "PreemptLowerPriority",
    }
    if number % 3 == 0:
        spec["containers"].append(_container("proxy", 0))
    if number % 4 == 1:
        spec["topologySpreadConstraints"] = [
            {
                "maxSkew": 1,
                "topologyKey": "topology.kubernetes.io/zone",
                "whenUnsatisfiable": "ScheduleAnyway",
                "labelSelector": selector,
            }
        ]
    if number % 4 == 2:
        term = {"topologyKey": "kubernetes.io/hostname", "labelSelector": selector}
        spec["affinity"] = {
            "podAntiAffinity": {
                "preferredDuringSchedulingIgnoredDuringExecution": [
                    {"weight": 50, "podAffinityTerm": term}
                ]
            }
        }
    return spec


def _pod(
    owner: dict[str, Any], kind: str, at: int, version: int, node: str, said: str = ""
) -> dict[str, Any]:
    """Build a pod as the API server returns it.

    A pod without a node is pending, and `said` is the scheduler's message for it.
    """
    template, space = owner["spec"]["template"], owner["metadata"]["namespace"]
    stem = f"{owner['metadata']['name']}-"
    name = f"{stem}{hashlib.md5(str(at).encode()).hexdigest()[:9]}"
    token = f"kube-api-access-{name[-5:]}"
    mount = {
        "name": token,
        "readOnly": True,
        "mountPath": "/var/run/secrets/kubernetes.io/serviceaccount",
    }
    containers = [{**item, "volumeMounts": [mount]} for item in template["spec"]["containers"]]
    tolerations = [
        {
            "key": f"node.kubernetes.io/{why}",
            "operator": "Exists",
            "effect": "NoExecute",
            "tolerationSeconds": 300,
        }
        for why in ("not-ready", "unreachable")
    ]
    sources = [
        {"serviceAccountToken": {"expirationSeconds": 3607, "path": "token"}},
        {"configMap": {"name": "kube-root-ca.crt", "items": [{"key": "ca.crt", "path": "ca.crt"}]}},
        {
            "downwardAPI": {
                "items": [
                    {
                        "path": "namespace",
                        "fieldRef": {"apiVersion": "v1", "fieldPath": "metadata.namespace"},
                    }
                ]
            }
        },
    ]
    volumes = [{"name": token, "projected": {"sources": sources, "defaultMode": 420}}]
    spec = {
        **template["spec"],
        "containers": containers,
        "tolerations": tolerations,
        "volumes": volumes,
    }
    labels = {**template["metadata"]["labels"]}
    metadata = _metadata(
        name,
        version,
        namespace=space,
        generateName=stem,
        labels=labels,
        ownerReferences=_owner(kind, owner),
    )
    if not node:
        row = {
            "type": "PodScheduled",
            "status": "False",
            "reason": "Unschedulable",
            "lastProbeTime": None,
            "lastTransitionTime": TIME,
            "message": said,
        }
        status = {"phase": "Pending", "qosClass": "Burstable", "conditions": [row]}
        return {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": metadata,
            "spec": spec,
            "status": status,
        }
    ip = f"10.{at // 62500 % 200}.{at // 250 % 250}.{at % 250 + 2}"
    rows = ("PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled")
    digest = hashlib.sha256(name.encode()).hexdigest()
    status = {
        "phase": "Running",
        "startTime": TIME,
        "hostIP": "172.16.0.9",
        "podIP": ip,
        "hostIPs": [{"ip": "172.16.0.9"}],
        "podIPs": [{"ip": ip}],
        "qosClass": "Burstable",
        "conditions": [
            {"type": type_, "status": "True", "lastProbeTime": None, "lastTransitionTime": TIME}
            for type_ in rows
        ],
        "containerStatuses": [
            {
                "name": item["name"],
                "image": item["image"],
                "imageID": f"{item['image']}@sha256:1",
                "containerID": f"containerd://{digest}",
                "restartCount": 0,
                "ready": True,
                "started": True,
                "lastState": {},
                "state": {"running": {"startedAt": TIME}},
            }
            for item in containers
        ],
    }
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": metadata,
        "spec": {**spec, "nodeName": node},
        "status": status,
    }


def _nodes(count: int) -> Iterator[dict[str, Any]]:
    size = {"cpu": "16", "memory": "64Gi", "pods": "110", "ephemeral-storage": "100Gi"}
    for number in range(count):
        name = f"node-{number:04}"
        labels = {
            "kubernetes.io/hostname": name,
            "kubernetes.io/os": "linux",
            "topology.kubernetes.io/zone": f"zone-{number % 3}",
        }
        ready = {
            "type": "Ready",
            "status": "True",
            "lastHeartbeatTime": TIME,
            "lastTransitionTime": TIME,
            "reason": "KubeletReady",
        }
        address = f"172.16.{number // 250}.{number % 250 + 1}"
        yield {
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": _metadata(name, number + 2, labels=labels),
            "spec": {"podCIDR": f"10.{200 + number // 250}.{number % 250}.0/24"},
            "status": {
                "capacity": size,
                "allocatable": size,
                "conditions": [ready],
                "addresses": [{"type": "InternalIP", "address": address}],
            },
        }


def dump(nodes: int) -> dict[str, Any]:
    """Build a dump of a cluster with 30 pods on each node."""
    items = list(_nodes(nodes))
    names = [node["metadata"]["name"] for node in items]
    version, at = nodes + 2, 0
    for number in range(DAEMONS + nodes * (30 - DAEMONS) // REPLICAS):
        daemon = number < DAEMONS
        kind, app = ("DaemonSet" if daemon else "ReplicaSet"), f"app-{number}"
        mark = {"controller-revision-hash" if daemon else "pod-template-hash": f"{number:09x}"}
        labels, space = {"app": app}, f"team-{number % 20}"
        own = labels if daemon else {**labels, **mark}
        template = {"metadata": {"labels": own}, "spec": _spec(number, app)}
        count = nodes if daemon else REPLICAS
        name = app if daemon else f"{app}-{number:09x}"
        spec: dict[str, Any] = {"selector": {"matchLabels": own}, "template": template}
        status = {
            "replicas": count,
            "readyReplicas": count,
            "availableReplicas": count,
            "fullyLabeledReplicas": count,
            "observedGeneration": 1,
        }
        if daemon:
            spec["updateStrategy"] = {
                "type": "RollingUpdate",
                "rollingUpdate": {"maxUnavailable": 1, "maxSurge": 0},
            }
            status = {
                "currentNumberScheduled": count,
                "desiredNumberScheduled": count,
                "numberAvailable": count,
                "numberReady": count,
                "numberMisscheduled": 0,
                "updatedNumberScheduled": count,
                "observedGeneration": 1,
            }
        else:
            spec["replicas"] = count + (number % 3 == 1)
            if number % 3 == 1:
                status |= {"replicas": count + 1, "fullyLabeledReplicas": count + 1}
        owner = {
            "apiVersion": "apps/v1",
            "kind": kind,
            "spec": spec,
            "status": status,
            "metadata": _metadata(name, version, namespace=space, generation=1, labels=own),
        }
        items.append(owner)
        for place in range(count):
            version, at = version + 1, at + 1
            node = names[place if daemon else at % nodes]
            made = _pod(owner, kind, at, version, node)
            made["metadata"]["labels"] = {**labels, **mark}
            items.append(made)
        if not daemon and number % 3 == 1:
            version, at = version + 1, at + 1
            waits = _pod(owner, kind, at, version, "", SAID.format(nodes))
            waits["spec"]["nodeSelector"] = {"disk": "none"}
            items.append(waits)
    return {
        "apiVersion": "v1",
        "kind": "List",
        "metadata": {"resourceVersion": str(version)},
        "items": items,
    }


@sizes("nodes", small=10, usual=(100, 1000), marks={1000: 5.0})
def bench_import(nodes: int) -> Result:
    """From a dump's text until each pod that waits has its verdict."""
    text = json.dumps(dump(nodes)).encode()
    with stopwatch() as watch:
        cluster = Cluster.from_dump(text)
        cluster.settle()
    pods = cluster.moment().list("Pod")
    waiting = [pod for pod in pods if not pod["spec"].get("nodeName")]
    decisions = cluster.world.components["scheduler"].decisions
    assert len(decisions) == len(waiting), f"{len(decisions)} of {len(waiting)} have a verdict"
    return Result(len(pods), "pods", watch.seconds, trace_digest(cluster.trace))


@sizes("nodes", small=10, usual=(1000,))
def bench_import_goes_on(nodes: int) -> Result:
    """A minute of an imported cluster in which nothing happens."""
    cluster = Cluster.from_dump(json.dumps(dump(nodes)))
    cluster.settle()
    before = len(cluster.trace)
    with stopwatch() as watch:
        cluster.run(60)
    return Result(len(cluster.trace) - before, "events", watch.seconds, trace_digest(cluster.trace))


@sizes("nodes", small=10, usual=(200,))
def bench_remedies(nodes: int) -> Result:
    """What would help each pod that waits, tried one after the other."""
    cluster = Cluster.from_dump(json.dumps(dump(nodes)))
    cluster.settle()
    pods = [pod for pod in cluster.moment().list("Pod") if not pod["spec"].get("nodeName")]
    keys = [f"{pod['metadata']['namespace']}/{pod['metadata']['name']}" for pod in pods]
    with stopwatch() as watch:
        said = [[remedy.words for remedy in cluster.scheduler.remedies(key)] for key in keys]
    assert all(said)
    digest = hashlib.sha256(repr(said).encode()).hexdigest()[:12]
    return Result(len(keys), "pods", watch.seconds, digest)


@sizes("nodes", small=6, usual=(60,))
def bench_zone_lost(nodes: int) -> Result:
    """What comes of it when a third of the nodes is lost: until the last of their pods moves."""
    cluster = Cluster.from_dump(json.dumps(dump(nodes)))
    cluster.settle()
    with stopwatch() as watch:
        outcome = changes.simulate_change(cluster, "lose", ["zone=zone-1"])
    moved = sum(outcome.moved.values())
    assert moved
    return Result(moved, "pods", watch.seconds, trace_digest(outcome.cluster.trace))
