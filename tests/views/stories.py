"""Actions whose stories the chapters must tell, with phrases that must appear in this order."""

from __future__ import annotations

from functools import cache

from kubelab import Cluster
from tests.browser.cast import deployment


@cache
def _build(replicas):
    cluster = Cluster(nodes=3)
    cluster.kubectl(f"create deployment web --image=nginx --replicas={replicas}")
    cluster.kubectl("expose deployment web --port=80")
    cluster.run(70)
    return cluster


def build_cluster(replicas=3):
    return _build(replicas).fork()


def run(*commands):
    return lambda c, n: [c.kubectl(line.replace("$N", str(n))) for line in commands]


def workload(kind="Deployment", pod=None, spec=None, **container):
    def apply(cluster, replicas):
        obj = deployment("app", replicas) | {"kind": kind}
        obj["spec"]["template"]["spec"]["containers"][0] |= container
        obj["spec"]["template"]["spec"] |= pod or {}
        obj["spec"] |= spec or {}
        cluster.apply(obj)

    return apply


def job(command, **spec):
    container = {"name": "work", "image": "busybox", "command": command}
    spec["template"] = {"spec": {"restartPolicy": "Never", "containers": [container]}}
    head = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "work"}}
    return lambda c, n: c.apply(head | {"spec": spec | {"completions": n, "parallelism": n // 2}})


def restart_scheduler(cluster, replicas):
    cluster.faults.stop("scheduler")
    cluster.kubectl(f"scale deployment web --replicas={2 * replicas}")
    cluster.run(20)
    cluster.faults.start("scheduler")


def delete_namespace(cluster, replicas):
    create = "create deployment nap -n shop --image=busybox --replicas=$N -- sleep 9999"
    run("create namespace shop", create)(cluster, replicas)
    cluster.run(10)
    cluster.kubectl("delete namespace shop --wait=false")


class Notes:
    kinds = ("Deployment", "ConfigMap")

    def reconcile(self, api, key):
        owner = api.get("Deployment", key)
        if owner is not None and not api.list("ConfigMap", owner=owner):
            note = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "notes"}}
            api.create(note, owner=owner)


CLAIM = {
    "metadata": {"name": "data"},
    "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
}
SECRET = {"volumes": [{"name": "keys", "secret": {"secretName": "keys"}}]}
STORIES = {
    "create": (
        run("create deployment shop --image=redis --replicas=$N"),
        "You create Deployment shop|ReplicaSet|created|scheduled|pull redis|Ready|Done",
    ),
    "scale down": (run("scale deployment web --replicas=1"), "web to 1|terminating|removed|Done"),
    "rollout": (
        run("set image deployment web nginx=nginx:1.27"),
        "to nginx:1.27|created|scheduled|Ready|more old pods of web are removed|Done",
    ),
    "bad rollout": (
        run("set image deployment web nginx=nginx:nope"),
        "to pull nginx:nope|ImagePullBackOff|tries again|Stuck|cannot be pulled",
    ),
    "drain": (run("drain node-2 --ignore-daemonsets"), "cordon node-2|evict|Ready|is cordoned"),
    "crash loop": (
        workload(image="busybox", command=["false"]),
        "code 1|restarted|tries again|Stuck|exited with code 1",
    ),
    "hourly CronJob": (
        run("create cronjob tick --image=busybox --schedule='0 * * * *' -- true"),
        "waits 58 min|Job tick|completion|is complete|Settled",
    ),
    "power cut": (
        lambda c, n: c.faults.stop_node("node-2"),
        "power off node-2|heartbeat|NotReady|300 s|evicted|Ready|Stuck|Terminating",
    ),
    "too big": (
        workload(resources={"requests": {"cpu": "3"}}, spec={"replicas": 41}),
        "No node fits|Stuck|Insufficient cpu",
    ),
    "quota": (
        run("create quota small --hard=pods=$N", "scale deployment web --replicas=50"),
        "ResourceQuota small|exceeded quota|Stuck|cannot create pods",
    ),
    "StatefulSet": (
        workload(
            "StatefulSet",
            image="nginx",
            spec={"volumeClaimTemplates": [CLAIM]},
            readinessProbe={"tcpSocket": {"port": 80}, "initialDelaySeconds": 10},
        ),
        "app-0|Bound|probes|Ready|repeat|Done",
    ),
    "Job with a TTL": (
        job(["sleep", "20"], ttlSecondsAfterFinished=100),
        "program runs|is complete|TTL|removed|Done",
    ),
    "failing Job": (job(["false"], backoffLimit=2), "exit code 1|BackoffLimitExceeded"),
    "liveness": (
        workload(livenessProbe={"tcpSocket": {"port": 81}}),
        "Ready|liveness probe|restarted|Stuck",
    ),
    "missing Secret": (
        workload(pod=SECRET, volumeMounts=[{"name": "keys", "mountPath": "/keys"}]),
        'cannot start|Stuck|"keys" not found',
    ),
    "full disk": (lambda c, n: c.faults.fill_disk("node-2"), "fill the disk|DiskPressure"),
    "own controller": (
        lambda c, n: c.add_operator("notes", Notes),
        "Notes|ConfigMap|created by controller notes|Done",
    ),
    "etcd stops": (
        lambda c, n: c.faults.stop("etcd-1"),
        "You stop|lose the leader Lease|is stopped",
    ),
    "scheduler returns": (restart_scheduler, "You start|Lease to expire|acquires|scheduled|Done"),
    "namespace": (
        delete_namespace,
        "You delete Namespace|terminating|grace period|shop is removed",
    ),
}
