"""The objects and scenes that the DNS view's controls create."""

from __future__ import annotations

from functools import lru_cache

from kubelab.api.clusterlike import SnapshotLike
from kubelab.api.objects import freeze, key_of
from kubelab.explain.past import find_object
from kubelab.views.core.controls.control import apply_manifest

Manifest = dict[str, object]
CLIENT_IMAGE = "registry.k8s.io/e2e-test-images/jessie-dnsutils:1.3"
# A scene's pods fail their readiness probe while this file exists.
UNREADY_FILE = "/tmp/unready"
READINESS_COMMAND = ["test", "!", "-e", UNREADY_FILE]
POLICIES: dict[str, Manifest] = {
    "deny-egress": {},
    "allow-dns": {"egress": [{"ports": [{"port": 53, "protocol": one} for one in ("UDP", "TCP")]}]},
}


def _build(
    kind: str, name: str, namespace: str, version: str = "v1", /, **spec: object
) -> Manifest:
    metadata = {"name": name, "namespace": namespace}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec}


@lru_cache(maxsize=16)
def add_policy(name: str, namespace: str) -> str:
    spec = {"podSelector": {}, "policyTypes": ["Egress"], **POLICIES[name]}
    return apply_manifest(_build("NetworkPolicy", name, namespace, "networking.k8s.io/v1", **spec))


def add_client(namespace: str, name: str = "client") -> list[str]:
    """Return the commands that start a pod with DNS tools, and its namespace if necessary."""
    container = {"name": "tools", "image": CLIENT_IMAGE, "command": ["sleep", "infinity"]}
    pod = _build("Pod", name, namespace, containers=[container], terminationGracePeriodSeconds=1)
    space = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}
    first = [] if namespace == "default" else [apply_manifest(space)]
    return [*first, "settle", apply_manifest(pod)]


def _build_service(name: str, namespace: str, app: str, **spec: object) -> Manifest:
    ports = [{"name": "http", "port": 80}]
    return _build("Service", name, namespace, selector={"app": app}, ports=ports, **spec)


def _build_app(kind: str, name: str, namespace: str, **spec: object) -> list[Manifest]:
    probe = {"exec": {"command": READINESS_COMMAND}, "periodSeconds": 2, "failureThreshold": 1}
    labels, container = {"app": name}, {"name": "app", "image": "nginx", "readinessProbe": probe}
    spec["template"] = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    workload = _build(kind, name, namespace, "apps/v1", selector={"matchLabels": labels}, **spec)
    return [workload, _build_service(name, namespace, name)]


def build_scene(name: str, moment: SnapshotLike) -> list[str]:
    """Return the commands that create those objects of a scene that do not exist yet."""
    objects, namespaces = [], ["default"]
    if name == "namespaces":
        objects, namespaces = (
            _build_app("Deployment", "api", "default", replicas=2),
            ["default", "shop"],
        )
    elif name == "headless":
        objects = _build_app("StatefulSet", "kv", "default", replicas=3, serviceName="kv-headless")
        objects.append(_build_service("kv-headless", "default", "kv", clusterIP="None"))
    commands = []
    for namespace in namespaces:
        commands += (
            [] if find_object(moment, "Pod", f"{namespace}/client") else add_client(namespace)
        )
    missing = [
        one for one in map(freeze, objects) if not find_object(moment, one["kind"], key_of(one))
    ]
    return [*commands, *(apply_manifest(one, "create") for one in missing), "settle"]


# The label of each scene, and the name that it looks up.
SCENES = {
    "namespaces": ("Two namespaces", "api"),
    "outside": ("An outside name", "www.example.com"),
    "headless": ("A headless Service", "kv-headless"),
}
