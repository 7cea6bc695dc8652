"""A realistic app: a Helm release of ten services and a database, on nodes with a cloud's names.

The names share a prefix, and most share a suffix, so cutting them one at a time makes them alike.
"""

from functools import cache

from kubelab import Cluster

RELEASE = "campus-portal"
NODES = tuple(
    f"ip-192-168-{address}.eu-central-1.compute.internal"
    for address in ("101-214", "110-214", "110-241")
)
REPLICAS = {
    f"{RELEASE}-web-frontend": 3,
    f"{RELEASE}-api-gateway": 2,
    f"{RELEASE}-authentication-service": 1,
    f"{RELEASE}-authorization-service": 1,
    f"{RELEASE}-course-catalog-service": 2,
    f"{RELEASE}-course-enrollment-service": 1,
    f"{RELEASE}-grading-service": 1,
    f"{RELEASE}-notification-service": 1,
    f"{RELEASE}-payment-service": 1,
    f"{RELEASE}-timetable-and-room-reservation-service": 1,
}
# Each of these names is both a Deployment and its Service, on port 80.
SERVICES = tuple(REPLICAS)
FRONTEND, GATEWAY = SERVICES[:2]
DATABASE = f"{RELEASE}-postgresql"
SETTINGS, CREDENTIALS = f"{RELEASE}-settings", f"{DATABASE}-credentials"
RBAC = "rbac.authorization.k8s.io"


def build_nodes(names=NODES):
    return [_build_node(name, "abc"[at % 3]) for at, name in enumerate(names)]


def build_manifests():
    """Return the objects in the order in which Helm installs them, with the workloads last."""
    rule = {"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get", "list", "watch"]}
    reader = f"{RELEASE}-settings-reader"
    binding = {
        "roleRef": {"apiGroup": RBAC, "kind": "Role", "name": reader},
        "subjects": [{"kind": "ServiceAccount", "name": RELEASE, "namespace": "default"}],
    }
    return [
        _build("v1", "ServiceAccount", RELEASE),
        _build("v1", "Secret", CREDENTIALS, stringData={"POSTGRES_PASSWORD": "example"}),
        _build("v1", "ConfigMap", SETTINGS, data={"DATABASE_HOST": DATABASE, "TERM": "autumn"}),
        _build(f"{RBAC}/v1", "Role", reader, rules=[rule]),
        _build(f"{RBAC}/v1", "RoleBinding", reader, **binding),
        *(_build_service(name, 80) for name in SERVICES),
        _build_service(DATABASE, 5432, clusterIP="None"),
        *(_build_deployment(name, replicas) for name, replicas in REPLICAS.items()),
        _build_database(),
    ]


def fork_empty():
    """Return a settled cluster with the cloud's nodes, to which you can apply the manifests."""
    return _boot().fork()


def fork_deployed():
    """Return a settled cluster in which every pod of the app is Ready."""
    return _deploy().fork()


def find_pod(cluster, workload=FRONTEND):
    """Return the name of a workload's first pod."""
    selector = ",".join(map("=".join, _select(workload).items()))
    return cluster.list("Pod", selector=selector)[0]["metadata"]["name"]


@cache
def _boot():
    cluster = Cluster(nodes=build_nodes())
    cluster.settle()
    return cluster


@cache
def _deploy():
    cluster = fork_empty()
    cluster.apply(build_manifests())
    cluster.run(20)
    cluster.settle()
    return cluster


def _build(version, kind, name, **fields):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}


def _build_node(name, zone):
    resources = {"cpu": "4", "memory": "16Gi", "pods": "110"}
    node = _build("v1", "Node", name, status={"capacity": resources, "allocatable": resources})
    node["metadata"]["labels"] = {
        "kubernetes.io/hostname": name,
        "topology.kubernetes.io/zone": f"eu-central-1{zone}",
        "eks.amazonaws.com/nodegroup": f"campus-production-{zone}-general-purpose",
    }
    return node


def _select(name):
    return {
        "app.kubernetes.io/instance": RELEASE,
        "app.kubernetes.io/name": name.removeprefix(f"{RELEASE}-"),
    }


def _build_service(name, port, **spec):
    spec |= {"selector": _select(name), "ports": [{"port": port}]}
    return _build("v1", "Service", name, spec=spec)


def _build_workload(kind, name, container, **spec):
    container["resources"] = {"requests": {"cpu": "200m", "memory": "256Mi"}}
    pod = {"serviceAccountName": RELEASE, "containers": [container]}
    spec["selector"] = {"matchLabels": _select(name)}
    spec["template"] = {"metadata": {"labels": _select(name)}, "spec": pod}
    return _build("apps/v1", kind, name, spec=spec)


def _build_deployment(name, replicas):
    container = {
        "name": "server",
        "image": "nginx:1.27",
        "envFrom": [{"configMapRef": {"name": SETTINGS}}],
        "readinessProbe": {"httpGet": {"path": "/", "port": 80}},
    }
    return _build_workload("Deployment", name, container, replicas=replicas)


def _build_database():
    container = {
        "name": "postgresql",
        "image": "postgres:16",
        "envFrom": [{"secretRef": {"name": CREDENTIALS}}],
        "volumeMounts": [{"name": "data", "mountPath": "/var/lib/postgresql/data"}],
    }
    disk = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "8Gi"}}}
    claims = [{"metadata": {"name": "data"}, "spec": disk}]
    return _build_workload(
        "StatefulSet", DATABASE, container, serviceName=DATABASE, volumeClaimTemplates=claims
    )
