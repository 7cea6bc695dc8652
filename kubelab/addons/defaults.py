"""The default add-ons of a new cluster: a StorageClass, the metrics API and DNS.

CoreDNS gets no special treatment. It is a Deployment of ordinary pods behind an ordinary Service,
and it is scheduled, probed and restarted like any other workload. Cluster DNS consists entirely of
these manifests, which the `kubeadm` component applies once.

Upstream: cmd/kubeadm/app/phases/addons/dns.
"""

from __future__ import annotations

from typing import Any

from kubelab.api import kinds
from kubelab.api.client.client import Client
from kubelab.api.helpers import provisioners
from kubelab.api.objects import Obj, freeze, key_of, namespace_of
from kubelab.api.rest import Response, build_url
from kubelab.network.dns.corefile import DEFAULT_COREFILE as COREFILE
from kubelab.network.resolvconf import DNS_IMAGE
from kubelab.node.proxy.config import render as proxy_configuration
from kubelab.sim.records.reasons import Subject

DNS_ADDRESS = "10.96.0.10"
LABELS = {"k8s-app": "kube-dns"}


def _build_coredns_container(image: str) -> dict[str, Any]:
    return {
        "name": "coredns",
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        "args": ["-conf", "/etc/coredns/Corefile"],
        "resources": {
            "limits": {"memory": "170Mi"},
            "requests": {"cpu": "100m", "memory": "70Mi"},
        },
        "volumeMounts": [{"name": "config-volume", "mountPath": "/etc/coredns", "readOnly": True}],
        "ports": [
            {"containerPort": 53, "name": "dns", "protocol": "UDP"},
            {"containerPort": 53, "name": "dns-tcp", "protocol": "TCP"},
            {"containerPort": 9153, "name": "metrics", "protocol": "TCP"},
            {"containerPort": 8080, "name": "liveness-probe", "protocol": "TCP"},
            {"containerPort": 8181, "name": "readiness-probe", "protocol": "TCP"},
        ],
        "livenessProbe": {
            "httpGet": {"path": "/health", "port": "liveness-probe", "scheme": "HTTP"},
            "initialDelaySeconds": 60,
            "timeoutSeconds": 5,
            "successThreshold": 1,
            "failureThreshold": 5,
        },
        "readinessProbe": {
            "httpGet": {"path": "/ready", "port": "readiness-probe", "scheme": "HTTP"},
        },
        "securityContext": {
            "allowPrivilegeEscalation": False,
            "readOnlyRootFilesystem": True,
            "capabilities": {"add": ["NET_BIND_SERVICE"], "drop": ["ALL"]},
        },
    }


def _build_coredns_pod_spec(image: str) -> dict[str, Any]:
    term = {
        "weight": 100,
        "podAffinityTerm": {
            "labelSelector": {
                "matchExpressions": [
                    {"key": "k8s-app", "operator": "In", "values": ["kube-dns"]},
                ]
            },
            "topologyKey": "kubernetes.io/hostname",
        },
    }
    items = [{"key": "Corefile", "path": "Corefile"}]
    return {
        "priorityClassName": "system-cluster-critical",
        "serviceAccountName": "coredns",
        "affinity": {
            "podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [term]}
        },
        "tolerations": [
            {"key": "CriticalAddonsOnly", "operator": "Exists"},
            {"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"},
        ],
        "nodeSelector": {"kubernetes.io/os": "linux"},
        "containers": [_build_coredns_container(image)],
        "dnsPolicy": "Default",
        "volumes": [{"name": "config-volume", "configMap": {"name": "coredns", "items": items}}],
    }


def build_storage_objects() -> list[Obj]:
    """Return the default StorageClass. Its provisioner runs in the controller manager."""
    return [
        freeze(
            {
                "apiVersion": "storage.k8s.io/v1",
                "kind": "StorageClass",
                "metadata": {
                    "name": "standard",
                    "annotations": {"storageclass.kubernetes.io/is-default-class": "true"},
                },
                "provisioner": provisioners.DIRECTORY,
                "reclaimPolicy": "Delete",
                "volumeBindingMode": "WaitForFirstConsumer",
            }
        )
    ]


def build_kube_proxy_objects(cluster_cidr: str, mode: str = "") -> list[Obj]:
    """Return the kube-proxy ConfigMap. By default, kube-proxy itself runs as part of each node."""
    return [
        freeze(
            {
                "apiVersion": "v1",
                "kind": "ConfigMap",
                "metadata": {
                    "name": "kube-proxy",
                    "namespace": "kube-system",
                    "labels": {"app": "kube-proxy"},
                },
                "data": {"config.conf": proxy_configuration(mode, cluster_cidr)},
            }
        )
    ]


def build_metrics_objects() -> list[Obj]:
    """Return the APIService that routes metrics.k8s.io to metrics-server."""
    return [
        freeze(
            {
                "apiVersion": "apiregistration.k8s.io/v1",
                "kind": "APIService",
                "metadata": {
                    "name": "v1beta1.metrics.k8s.io",
                    "labels": {"k8s-app": "metrics-server"},
                },
                "spec": {
                    "group": "metrics.k8s.io",
                    "version": "v1beta1",
                    "insecureSkipTLSVerify": True,
                    "groupPriorityMinimum": 100,
                    "versionPriority": 100,
                    "service": {"name": "metrics-server", "namespace": "kube-system"},
                },
            }
        )
    ]


def build_dns_rbac_objects(name: str = "coredns") -> list[dict[str, Any]]:
    """Return the ClusterRole for CoreDNS, and its binding to the named ServiceAccount."""
    group, named = "rbac.authorization.k8s.io", {"name": "system:coredns"}
    reads = (
        ("", ["endpoints", "services", "pods", "namespaces"]),
        ("discovery.k8s.io", ["endpointslices"]),
    )
    rules = [
        {"apiGroups": [group_], "resources": resources, "verbs": ["list", "watch"]}
        for group_, resources in reads
    ]
    account = {"kind": "ServiceAccount", "name": name, "namespace": "kube-system"}
    return [
        {
            "apiVersion": f"{group}/v1",
            "kind": "ClusterRole",
            "metadata": named,
            "rules": rules,
        },
        {
            "apiVersion": f"{group}/v1",
            "kind": "ClusterRoleBinding",
            "metadata": named,
            "roleRef": {"apiGroup": group, "kind": "ClusterRole", "name": "system:coredns"},
            "subjects": [account],
        },
    ]


def build_dns_objects(
    replicas: int = 2, address: str = DNS_ADDRESS, image: str = DNS_IMAGE
) -> list[Obj]:
    """Return the objects of the DNS add-on, in creation order."""
    metadata = {"name": "coredns", "namespace": "kube-system"}
    objects: list[dict[str, Any]] = [
        *build_dns_rbac_objects(),
        {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata},
        {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": metadata,
            "data": {"Corefile": COREFILE},
        },
        {
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": {
                "name": "kube-dns",
                "namespace": "kube-system",
                "annotations": {"prometheus.io/port": "9153", "prometheus.io/scrape": "true"},
                "labels": {
                    **LABELS,
                    "kubernetes.io/cluster-service": "true",
                    "kubernetes.io/name": "CoreDNS",
                },
            },
            "spec": {
                "clusterIP": address,
                "selector": LABELS,
                "ports": [
                    {"name": "dns", "port": 53, "protocol": "UDP", "targetPort": 53},
                    {"name": "dns-tcp", "port": 53, "protocol": "TCP", "targetPort": 53},
                    {"name": "metrics", "port": 9153, "protocol": "TCP", "targetPort": 9153},
                ],
            },
        },
        {
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": {**metadata, "labels": LABELS},
            "spec": {
                "replicas": replicas,
                "strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": 1}},
                "selector": {"matchLabels": LABELS},
                "template": {
                    "metadata": {"labels": LABELS},
                    "spec": _build_coredns_pod_spec(image),
                },
            },
        },
    ]
    return [freeze(obj) for obj in objects]


class AddonInstaller(Client):
    """The `kubeadm` component, which creates the add-ons once, in order."""

    def __init__(self, name: str, objects: list[Obj], *, servers: tuple[str, ...]) -> None:
        super().__init__(name, servers=servers, agent="kubeadm", user="kubernetes-admin")
        self.objects = tuple(objects)
        self.next = 0

    def start(self) -> None:
        super().start()
        self.install()

    def install(self) -> None:
        """Create the next object."""
        if self.next < len(self.objects):
            obj = self.objects[self.next]
            kind = kinds.get_by_kind(obj["apiVersion"], obj["kind"])
            self.note(kind=kind.kind, name=obj["metadata"]["name"])
            self.decide(Subject(kind.kind, key_of(obj)), "install")
            if kind.kind == "Node":
                # The kubelet creates the Node, so only its labels and taints are patched in.
                self.patch("v1/Node", "", obj["metadata"]["name"], obj, reply="on_installed")
            else:
                self.request(
                    "POST", build_url(kind, namespace_of(obj)), body=obj, reply="on_installed"
                )

    def on_installed(self, response: Response) -> None:
        """Continue with the next object if this one was created or already exists, and retry
        otherwise.
        """
        if response.ok or response.status == 409:
            self.next += 1
            self.install()
        else:
            self.after(1, "install")
