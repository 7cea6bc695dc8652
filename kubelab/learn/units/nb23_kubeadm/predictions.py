"""Questions for notebook 23: a missing static pod and a restored snapshot."""

from __future__ import annotations

from kubelab.api.objects import name_of
from kubelab.cluster import Cluster
from kubelab.learn import traces, worlds
from kubelab.learn.catalog import ELSE
from kubelab.learn.rendering import pluralize

MACHINE = "control-plane"
MANIFESTS = "/etc/kubernetes/manifests"
PKI = "/etc/kubernetes/pki/etcd"


def build_cluster(seed: int) -> Cluster:
    c = worlds.build_cluster(1, seed, control_plane="kubeadm")
    c.kubectl("create deployment web --image=nginx --replicas=2")
    c.settle()
    return c


def answer_no_scheduler(c: Cluster) -> str | None:
    pods = c.moment().list("Pod", "default", "app=late")
    if not pods or worlds.find_object(c, "Pod", f"kube-scheduler-{MACHINE}", "kube-system"):
        return None
    is_waiting = not any(pod["spec"].get("nodeName") for pod in pods)
    return "pending" if is_waiting and worlds.list_ready_pods(c, "app=web") else ELSE


def explain_no_scheduler(c: Cluster) -> str:
    ready = pluralize(len(worlds.list_ready_pods(c, "app=web")), "ready pod")
    pod = c.moment().list("Pod", "default", "app=late")[0]
    node = pod["spec"].get("nodeName", "no node")
    return f"web has {ready}. {name_of(pod)} is {pod['status']['phase']} and assigned to {node}."


def stage_no_scheduler(seed: int) -> Cluster:
    c = build_cluster(seed)
    c.shell(MACHINE, f"mv {MANIFESTS}/kube-scheduler.yaml /root/")
    c.run(40)
    c.kubectl("create deployment late --image=nginx")
    c.run(20)
    return c


def save_snapshot(c: Cluster) -> None:
    flags = f"--cacert={PKI}/ca.crt --cert={PKI}/server.crt --key={PKI}/server.key"
    c.shell(
        MACHINE, f"etcdctl --endpoints=https://127.0.0.1:2379 {flags} snapshot save /opt/backup.db"
    )


def restore_snapshot(c: Cluster) -> None:
    for command in (
        f"mv {MANIFESTS}/kube-*.yaml /root/",
        "etcdutl snapshot restore /opt/backup.db --data-dir /var/lib/etcd-new && "
        f"sed -i 's#path: /var/lib/etcd$#path: /var/lib/etcd-new#' {MANIFESTS}/etcd.yaml",
        f"mv /root/kube-*.yaml {MANIFESTS}/",
    ):
        c.shell(MACHINE, command)
        c.run(40)


def _find_survivors(c: Cluster) -> tuple[bool, bool]:
    """Return whether the namespace shop and the Deployment newer exist."""
    has_shop = "shop" in map(name_of, c.moment().list("Namespace"))
    return has_shop, worlds.find_object(c, "Deployment", "newer") is not None


def answer_restore(c: Cluster) -> str | None:
    if not traces.find_last(c, lambda e: "snapshot restore" in str(e.detail.get("command"))):
        return None
    # Until etcd uses the restored directory, only newer exists.
    keys = {(True, True): "both", (True, False): "shop", (False, False): "neither"}
    return keys.get(_find_survivors(c))


def explain_restore(c: Cluster) -> str:
    shop, newer = ("exists" if exists else "does not exist" for exists in _find_survivors(c))
    return f"After the restore, the namespace shop {shop}, and the Deployment newer {newer}."


def stage_restore(seed: int) -> Cluster:
    c = build_cluster(seed)
    c.kubectl("create namespace shop")
    save_snapshot(c)
    c.kubectl("create deployment newer --image=nginx")
    c.kubectl("delete namespace shop")
    restore_snapshot(c)
    return c
