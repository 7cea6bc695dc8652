"""Actions whose stories the chapters must tell, with phrases that must appear in this order."""

from __future__ import annotations

from functools import cache

from kubelab import Cluster
from tests.views.browser.cast import deployment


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
        "You create Deployment shop|Deployment controller creates ReplicaSet|"
        "ReplicaSet controller creates|scheduler|pull redis|Ready|Done",
    ),
    "scale down": (
        run("scale deployment web --replicas=1"),
        "web to 1|controller deletes|kubelet|remove|Done",
    ),
    "rollout": (
        run("set image deployment web nginx=nginx:1.27"),
        "to nginx:1.27|creates|scheduler|Ready|more old pods of web|Done",
    ),
    "bad rollout": (
        run("set image deployment web nginx=nginx:nope"),
        "to pull nginx:nope|ImagePullBackOff|tries again|Stuck|cannot be pulled",
    ),
    "drain": (run("drain node-2 --ignore-daemonsets"), "cordon node-2|evict|Ready|is cordoned"),
    "crash loop": (
        workload(image="busybox", command=["false"]),
        "code 1|restart|tries again|Stuck|keeps exiting with code 1",
    ),
    "hourly CronJob": (
        run("create cronjob tick --image=busybox --schedule='0 * * * *' -- true"),
        "waits 58 min|Job tick|Completed|as Complete|Settled",
    ),
    "power cut": (
        lambda c, n: c.faults.stop_node("node-2"),
        "power off node-2|heartbeat|NotReady|300 s|evicts|Ready|Settled|is back to|Terminating",
    ),
    "too big": (
        workload(resources={"requests": {"cpu": "3"}}, spec={"replicas": 41}),
        "finds no node|Stuck|no room for the requested 3 CPU",
    ),
    "quota": (
        run("create quota small --hard=pods=$N", "scale deployment web --replicas=50"),
        "ResourceQuota small|Exceeded quota|Stuck|refuses: exceeded quota",
    ),
    "StatefulSet": (
        workload(
            "StatefulSet",
            image="nginx",
            spec={"volumeClaimTemplates": [CLAIM]},
            readinessProbe={"tcpSocket": {"port": 80}, "initialDelaySeconds": 10},
        ),
        "app-0|in order|binds claim|initialDelaySeconds|Ready|repeat|Done",
    ),
    "Job with a TTL": (
        job(["sleep", "20"], ttlSecondsAfterFinished=100),
        "the program to finish|as Complete|TTL|removes|Done",
    ),
    "failing Job": (job(["false"], backoffLimit=2), "exit code 1|BackoffLimitExceeded"),
    "liveness": (
        workload(livenessProbe={"tcpSocket": {"port": 81}}),
        "Ready|liveness probe|kill|3 times in a row|restart|Stuck",
    ),
    "missing Secret": (
        workload(pod=SECRET, volumeMounts=[{"name": "keys", "mountPath": "/keys"}]),
        "cannot start|Stuck|Secret keys does not exist",
    ),
    "full disk": (lambda c, n: c.faults.fill_disk("node-2"), "fill the disk|DiskPressure"),
    "own controller": (
        lambda c, n: c.add_operator("notes", Notes),
        "Notes|Controller notes creates|ConfigMap|Done",
    ),
    "etcd stops": (
        lambda c, n: c.faults.stop("etcd-1"),
        "You stop|lose their leader Leases|is stopped",
    ),
    "scheduler returns": (
        restart_scheduler,
        "You start|Lease to expire|acquires|scheduler spreads|Done",
    ),
    "namespace": (
        delete_namespace,
        "You delete Namespace|deletes|grace period|removes Namespace shop",
    ),
}


def resource(api, kind, name, **fields):
    return {"apiVersion": api, "kind": kind, "metadata": {"name": name}, **fields}


def manifest(name, n, kind="Deployment", image="nginx", pod=None, spec=None, **container):
    template = {
        "metadata": {"labels": {"app": name}},
        "spec": {"containers": [{"name": "main", "image": image, **container}], **(pod or {})},
    }
    return resource(
        "apps/v1",
        kind,
        name,
        spec={
            "replicas": n,
            "selector": {"matchLabels": {"app": name}},
            "template": template,
            **(spec or {}),
        },
    )


def service(name, port=80):
    return resource(
        "v1", "Service", name, spec={"selector": {"app": name}, "ports": [{"port": port}]}
    )


def prepare(*objects, **options):
    c = Cluster(**options)
    c.settle()
    for obj in objects:
        c.apply(obj)
    c.settle()
    c.run(20)
    return c


def two_tiers(n):
    c = prepare()
    wait = {
        "name": "wait",
        "image": "busybox",
        "command": ["sh", "-c", "until nc -z db 6379; do sleep 5; done"],
    }
    for obj in (
        resource("v1", "Secret", "login", stringData={"a": "b"}),
        service("db", 6379),
        manifest("db", 1, "StatefulSet", "redis"),
        service("web"),
        manifest("web", n, pod={"initContainers": [wait]}),
    ):
        c.apply(obj)
    return c


class Tenants:
    kinds = ("Tenant", "Deployment", "Service")

    def reconcile(self, api, key):
        tenant = api.get("Tenant", key)
        if tenant is None:
            return
        name = tenant["metadata"]["name"]
        for obj in (manifest(name, tenant["spec"]["size"]), service(name)):
            if not api.list(obj["kind"], owner=tenant):
                api.create(obj, owner=tenant)


def operator_repairs(n):
    version = {
        "name": "v1",
        "served": True,
        "storage": True,
        "schema": {
            "openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
        },
    }
    c = prepare(
        resource(
            "apiextensions.k8s.io/v1",
            "CustomResourceDefinition",
            "tenants.example.com",
            spec={
                "group": "example.com",
                "scope": "Namespaced",
                "names": {"kind": "Tenant", "plural": "tenants"},
                "versions": [version],
            },
        )
    )
    c.add_operator("tenants", Tenants)
    c.apply(resource("example.com/v1", "Tenant", "acme", spec={"size": n}))
    c.run(40)
    c.kubectl("delete deployment acme --wait=false")
    return c


def claims_reclaimed(n):
    spec = {
        "podManagementPolicy": "Parallel",
        "volumeClaimTemplates": [CLAIM],
        "persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"},
    }
    c = prepare(
        manifest(
            "db", n, "StatefulSet", spec=spec, volumeMounts=[{"name": "data", "mountPath": "/data"}]
        )
    )
    c.kubectl("scale statefulset db --replicas=1")
    return c


def quota_blocks_surge(n):
    c = prepare(
        resource("v1", "ResourceQuota", "cap", spec={"hard": {"pods": str(n)}}), manifest("web", n)
    )
    c.kubectl("set image deployment web main=nginx:1.27")
    return c


def readiness_outage(n):
    c = prepare(service("web", 8080))
    env = [{"name": "FAIL_AFTER", "value": "15"}, {"name": "RECOVER_AFTER", "value": "60"}]
    c.apply(
        manifest(
            "web",
            n,
            image="kubelab/http",
            env=env,
            readinessProbe={"httpGet": {"path": "/ready", "port": 8080}, "periodSeconds": 5},
        )
    )
    return c


def idle_scale_down(n):
    c = prepare(manifest("web", n, resources={"requests": {"cpu": "50m"}}))
    c.kubectl("autoscale deployment web --min=1 --max=50 --cpu=50%")
    return c


def node_group_grows(n):
    c = prepare(
        manifest("web", 1, resources={"requests": {"cpu": "3" if n < 10 else "400m"}}), nodes=1
    )
    c.add_node_group("pool", min_nodes=0, max_nodes=6, cpu=4, memory="16Gi")
    c.run(20)
    c.kubectl(f"scale deployment web --replicas={n}")
    return c


def full_disk(n):
    c = prepare(manifest("web", n), service("web"))
    c.faults.fill_disk("node-2")
    return c


def partition_heals(n):
    c = prepare(manifest("web", n), service("web"))
    c.faults.partition(["node-2"], ["apiserver-1"])
    c.run(400)
    c.faults.heal()
    return c


def scale_without_manager(n):
    c = prepare(manifest("web", 1))
    c.faults.stop("controller-manager")
    c.kubectl(f"scale deployment web --replicas={n}")
    return c


def missing_config_arrives(n):
    c = prepare(
        manifest("web", n, envFrom=[{"configMapRef": {"name": "settings"}}]), service("web")
    )
    c.kubectl("create configmap settings --from-literal=a=b")
    return c


def job_gives_up(n):
    c = prepare()
    container = {
        "name": "main",
        "image": "kubelab/job",
        "env": [{"name": "FAIL_INDEX", "value": "1"}, {"name": "DURATION", "value": "10"}],
    }
    c.apply(
        resource(
            "batch/v1",
            "Job",
            "render",
            spec={
                "completions": n,
                "parallelism": max(2, n // 4),
                "completionMode": "Indexed",
                "backoffLimit": 2,
                "template": {"spec": {"restartPolicy": "Never", "containers": [container]}},
            },
        )
    )
    return c


def quota_lifted(n):
    c = prepare(
        resource("v1", "ResourceQuota", "cap", spec={"hard": {"pods": "1"}}), manifest("web", n)
    )
    c.run(100)
    c.kubectl("delete quota cap")
    return c


# Each of these prepares a cluster of its own, and returns it just after the action.
PREPARED_STORIES = {
    two_tiers: (
        "login, 2 Services (db and web), StatefulSet db and|ReplicaSet|creates|init|"
        "to Service web|Done"
    ),
    operator_repairs: "You delete|Controller tenants creates|removes|Ready|adds|Done",
    claims_reclaimed: "db to 1|remove|pods of db|claims|Released|removes|Done",
    quota_blocks_surge: "nginx:1.27|refuses|to create pods. Exceeded quota",
    readiness_outage: "Ready|readiness probe|from Service web|Ready again|to Service web|Done",
    idle_scale_down: ("autoscaler waits|autoscaler scales Deployment web down to 1|remove|Done"),
    node_group_grows: "finds no node|cloud|to the cluster|Ready|Done",
    full_disk: "evicts|Ready|Settled: web is back to|still listed|node-2 is under DiskPressure",
    partition_heals: "You heal|marks node-2 Ready|removes|of web|Done",
    scale_without_manager: "You stop|You scale|Stuck: No controller has acted|is stopped",
    missing_config_arrives: "ConfigMap settings|Ready|Done",
    job_gives_up: "exit code 1|BackoffLimitExceeded|Failed: Job render has failed",
    quota_lifted: "You delete ResourceQuota|tries again|creates|Ready|Done",
}
