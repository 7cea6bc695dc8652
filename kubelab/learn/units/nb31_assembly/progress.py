"""Assembles the lesson's cluster, and measures how far an app gets on an incomplete one."""

from __future__ import annotations

from contextlib import suppress

from kubelab.api.errors import ApiError
from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import worlds

PHASE, CIDR = "kubeadm init phase", "--pod-network-cidr=10.244.0.0/16"
# The commands of each step, by the start of the name of the component that it adds.
STEPS = {
    "etcd-1": f"{PHASE} certs all; {PHASE} kubeconfig all; {PHASE} kubelet-start; "
    f"{PHASE} etcd local",
    "apiserver-1": f"{PHASE} control-plane apiserver",
    "controller-manager": f"{PHASE} control-plane controller-manager {CIDR}",
    "scheduler": f"{PHASE} mark-control-plane; {PHASE} control-plane scheduler",
    "kubelet/node-": f"{PHASE} upload-config all; {PHASE} bootstrap-token; "
    'ssh node-1 "$(kubeadm token create --print-join-command)"',
    "kube-network-policies/": "kubectl --kubeconfig /etc/kubernetes/admin.conf apply -f "
    "pod-network.yaml",
    "kube-proxy/": f"{PHASE} addon kube-proxy {CIDR}",
    "coredns/": f"{PHASE} addon coredns",
}
OUTCOMES = {
    "refused": "the Deployment cannot be stored",
    "stored": "the Deployment is stored, but it has no pods",
    "pending": "the pods exist, but they are not assigned to a node",
    "assigned": "the pods are assigned to a node, but they cannot be reached",
    "pod": "a request works by pod IP only",
    "service": "a request works by pod IP and by ClusterIP, but not by name",
    "name": "a request works by pod IP, by ClusterIP and by name",
}
STARTUP_SECONDS = 15


@worlds.cache_clusters
def build_cluster(steps: int, seed: int) -> Cluster:
    """Return the lesson's cluster after a number of steps."""
    if not steps:
        return Cluster(1, control_plane="manual", seed=seed)
    c = build_cluster(steps - 1, seed)
    c.shell("control-plane", list(STEPS.values())[steps - 1])
    c.run(STARTUP_SECONDS)
    return c


def measure_progress(cluster: Cluster) -> str:
    """Deploy and request the app on a fork, and return the key of the outcome."""
    c = cluster.fork()
    app = (worlds.build_deployment("web"), worlds.build_service("web"), worlds.build_client_pod())
    for obj in app:
        with suppress(ApiError, TimeoutError):
            if worlds.find_object(c, obj["kind"], name_of(obj)) is None:
                c.apply(obj)
    c.run(STARTUP_SECONDS)
    pods = c.moment().list("Pod", "default", "app=web")
    if not pods:
        return "stored" if worlds.find_object(c, "Deployment", "web") else "refused"
    if not any(get(pod, "spec", "nodeName") for pod in pods):
        return "pending"
    ready, reached = worlds.list_ready_pods(c, "app=web"), "assigned"
    if not ready or not get(worlds.find_object(c, "Pod", "client"), "status", "podIP"):
        return reached
    for outcome, host in (
        ("pod", f"{ready[0]['status']['podIP']}:8080"),
        ("service", get(worlds.find_object(c, "Service", "web"), "spec", "clusterIP")),
        ("name", "web"),
    ):
        if c.curl("client", f"http://{host}/").status != 200:
            break
        reached = outcome
    return reached
