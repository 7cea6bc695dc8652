"""The static pod manifests that kubeadm writes on a control plane node.

Upstream: cmd/kubeadm/app/phases/controlplane and phases/etcd.
"""

from __future__ import annotations

from functools import lru_cache
from typing import Any, NamedTuple

from kubelab.api.formats import yamltext
from kubelab.api.objects import freeze
from kubelab.api.release import PREVIOUS, get_series
from kubelab.network.addresses import get_indexed_ip

KUBERNETES_DIR, PKI = "/etc/kubernetes", "/etc/kubernetes/pki"
PRIORITY = {"priority": 2000001000, "priorityClassName": "system-node-critical"}
# Directories in which Linux distributions store CA certificates.
CA_CERT_DIRS = {
    "ca-certs": "/etc/ssl/certs",
    "etc-ca-certificates": "/etc/ca-certificates",
    "usr-local-share-ca-certificates": "/usr/local/share/ca-certificates",
    "usr-share-ca-certificates": "/usr/share/ca-certificates",
}
# Where minikube mounts etcd's certificates a second time.
MINIKUBE_CERTS = "/var/lib/minikube/certs/etcd"
FLEXVOLUME_DIR = "/usr/libexec/kubernetes/kubelet-plugins/volume/exec"


class ControlPlaneNode(NamedTuple):
    """A control plane node. `members` lists the name and address of every etcd member.

    Attributes:
        endpoint: The address that all API servers share, if they have one.
        extra_names: Further names for the API server's certificate.
        extra_args: Further flags, each as a program, a name and a value.
    """

    name: str
    address: str
    members: tuple[tuple[str, str], ...]
    pod_cidr: str = "10.244.0.0/16"
    service_cidr: str = "10.96.0.0/12"
    version: str = PREVIOUS.version
    endpoint: str = ""
    extra_names: tuple[str, ...] = ()
    extra_args: tuple[tuple[str, str, str], ...] = ()

    @property
    def local_url(self) -> str:
        return f"https://{self.address}:6443"

    @property
    def url(self) -> str:
        """The URL at which other machines reach the control plane."""
        return f"https://{self.endpoint.partition(':')[0] or self.address}:6443"

    @property
    def dns_address(self) -> str:
        return get_indexed_ip(self.service_cidr, 10)

    def get_extra_args(self, program: str) -> dict[str, str]:
        return {name: value for owner, name, value in self.extra_args if owner == program}


class HealthEndpoints(NamedTuple):
    """A component's health endpoints."""

    host: str
    port: int
    scheme: str
    live: str = "/livez"
    ready: str = "/readyz"


def _build_probes(probe: HealthEndpoints) -> dict[str, Any]:
    def build_http_probe(path: str, failures: int, **more: int) -> dict[str, Any]:
        action = {"host": probe.host, "path": path, "port": "probe-port", "scheme": probe.scheme}
        return {"failureThreshold": failures, "httpGet": action, "timeoutSeconds": 15, **more}

    timing = {"initialDelaySeconds": 10, "periodSeconds": 10}
    # etcd's startup probe uses its readiness endpoint.
    first = probe.ready if probe.port == 2381 else probe.live
    probes = {
        "livenessProbe": build_http_probe(probe.live, 8, **timing),
        "startupProbe": build_http_probe(first, 24, **timing),
    }
    if probe.ready:
        probes["readinessProbe"] = build_http_probe(probe.ready, 3, periodSeconds=1)
    return probes


def _build_manifest(
    name: str,
    flags: dict[str, str],
    probe: HealthEndpoints,
    requests: dict[str, str],
    mounts: dict[str, str],
    image: str,
    *,
    annotations: dict[str, str] | None = None,
    writes: bool = False,
) -> str:
    """Build a static pod manifest. Mounted paths that end in `.conf` are files."""
    container = {
        "command": [name, *(f"--{flag}={value}" for flag, value in sorted(flags.items()))],
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        "name": name,
        **_build_probes(probe),
        "ports": [{"containerPort": probe.port, "name": "probe-port", "protocol": "TCP"}],
        "resources": {"requests": requests},
        "volumeMounts": [
            {"mountPath": path, "name": volume, **({} if writes else {"readOnly": True})}
            for volume, path in mounts.items()
        ],
    }
    if "flexvolume-dir" in mounts:
        index = list(mounts).index("flexvolume-dir")
        del container["volumeMounts"][index]["readOnly"]
    volumes = [
        {
            "hostPath": {
                "path": path,
                "type": "FileOrCreate" if path.endswith(".conf") else "DirectoryOrCreate",
            },
            "name": volume,
        }
        for volume, path in sorted(mounts.items())
    ]
    metadata: dict[str, Any] = {
        "labels": {"component": name, "tier": "control-plane"},
        "name": name,
        "namespace": "kube-system",
    }
    if annotations:
        metadata["annotations"] = annotations
    return yamltext.to_yaml(
        freeze(
            {
                "apiVersion": "v1",
                "kind": "Pod",
                "metadata": metadata,
                "spec": {
                    "containers": [container],
                    "hostNetwork": True,
                    **PRIORITY,
                    "securityContext": {"seccompProfile": {"type": "RuntimeDefault"}},
                    "volumes": volumes,
                },
                "status": {},
            }
        )
    )


def _get_image(name: str, machine: ControlPlaneNode) -> str:
    return f"registry.k8s.io/{name}:{machine.version}"


@lru_cache(maxsize=64)
def build_etcd_manifest(machine: ControlPlaneNode) -> str:
    """Return the manifest for etcd."""
    clients, peers = (f"https://{machine.address}:{port}" for port in (2379, 2380))
    certificates, data = f"{PKI}/etcd", "/var/lib/etcd"
    flags = {
        "advertise-client-urls": clients,
        "cert-file": f"{certificates}/server.crt",
        "client-cert-auth": "true",
        "data-dir": data,
        "feature-gates": "InitialCorruptCheck=true",
        "initial-advertise-peer-urls": peers,
        "initial-cluster": ",".join(f"{name}=https://{ip}:2380" for name, ip in machine.members),
        "key-file": f"{certificates}/server.key",
        "listen-client-urls": f"https://127.0.0.1:2379,{clients}",
        "listen-metrics-urls": "http://127.0.0.1:2381",
        "listen-peer-urls": peers,
        "name": machine.name,
        "peer-cert-file": f"{certificates}/peer.crt",
        "peer-client-cert-auth": "true",
        "peer-key-file": f"{certificates}/peer.key",
        "peer-trusted-ca-file": f"{certificates}/ca.crt",
        "snapshot-count": "10000",
        "trusted-ca-file": f"{certificates}/ca.crt",
        "watch-progress-notify-interval": "5s",
    }
    return _build_manifest(
        "etcd",
        flags | machine.get_extra_args("etcd"),
        HealthEndpoints("127.0.0.1", 2381, "HTTP"),
        {"cpu": "100m", "memory": "100Mi"},
        {"etcd-data": data, "etcd-certs": certificates},
        get_series(machine.version).etcd_image,
        writes=True,
        annotations={"kubeadm.kubernetes.io/etcd.advertise-client-urls": clients},
    )


@lru_cache(maxsize=64)
def build_api_server_manifest(machine: ControlPlaneNode) -> str:
    """Return the manifest for the API server."""
    flags = {
        "advertise-address": machine.address,
        "allow-privileged": "true",
        "authorization-mode": "Node,RBAC",
        "client-ca-file": f"{PKI}/ca.crt",
        "enable-admission-plugins": "NodeRestriction",
        "enable-bootstrap-token-auth": "true",
        "etcd-cafile": f"{PKI}/etcd/ca.crt",
        "etcd-certfile": f"{PKI}/apiserver-etcd-client.crt",
        "etcd-keyfile": f"{PKI}/apiserver-etcd-client.key",
        "etcd-servers": "https://127.0.0.1:2379",
        "kubelet-client-certificate": f"{PKI}/apiserver-kubelet-client.crt",
        "kubelet-client-key": f"{PKI}/apiserver-kubelet-client.key",
        "kubelet-preferred-address-types": "InternalIP,ExternalIP,Hostname",
        "proxy-client-cert-file": f"{PKI}/front-proxy-client.crt",
        "proxy-client-key-file": f"{PKI}/front-proxy-client.key",
        "requestheader-allowed-names": "front-proxy-client",
        "requestheader-client-ca-file": f"{PKI}/front-proxy-ca.crt",
        "requestheader-extra-headers-prefix": "X-Remote-Extra-",
        "requestheader-group-headers": "X-Remote-Group",
        "requestheader-username-headers": "X-Remote-User",
        "secure-port": "6443",
        "service-account-issuer": "https://kubernetes.default.svc.cluster.local",
        "service-account-key-file": f"{PKI}/sa.pub",
        "service-account-signing-key-file": f"{PKI}/sa.key",
        "service-cluster-ip-range": machine.service_cidr,
        "tls-cert-file": f"{PKI}/apiserver.crt",
        "tls-private-key-file": f"{PKI}/apiserver.key",
    }
    endpoint = f"{machine.address}:6443"
    return _build_manifest(
        "kube-apiserver",
        flags | machine.get_extra_args("kube-apiserver"),
        HealthEndpoints(machine.address, 6443, "HTTPS"),
        {"cpu": "250m"},
        _sort_mounts({"k8s-certs": PKI, **CA_CERT_DIRS}),
        _get_image("kube-apiserver", machine),
        annotations={"kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint": endpoint},
    )


@lru_cache(maxsize=64)
def build_controller_manager_manifest(machine: ControlPlaneNode) -> str:
    """Return the manifest for the controller manager."""
    kubeconfig = f"{KUBERNETES_DIR}/controller-manager.conf"
    flags = {
        "allocate-node-cidrs": "true",
        "authentication-kubeconfig": kubeconfig,
        "authorization-kubeconfig": kubeconfig,
        "bind-address": "127.0.0.1",
        "client-ca-file": f"{PKI}/ca.crt",
        "cluster-cidr": machine.pod_cidr,
        "cluster-name": "kubernetes",
        "cluster-signing-cert-file": f"{PKI}/ca.crt",
        "cluster-signing-key-file": f"{PKI}/ca.key",
        "controllers": "*,bootstrapsigner,tokencleaner",
        "kubeconfig": kubeconfig,
        "leader-elect": "true",
        "requestheader-client-ca-file": f"{PKI}/front-proxy-ca.crt",
        "root-ca-file": f"{PKI}/ca.crt",
        "service-account-private-key-file": f"{PKI}/sa.key",
        "service-cluster-ip-range": machine.service_cidr,
        "use-service-account-credentials": "true",
    }
    if not machine.pod_cidr:
        del flags["allocate-node-cidrs"], flags["cluster-cidr"], flags["service-cluster-ip-range"]
    flags |= machine.get_extra_args("kube-controller-manager")
    mounts = {
        "k8s-certs": PKI,
        "kubeconfig": kubeconfig,
        "flexvolume-dir": FLEXVOLUME_DIR,
        **CA_CERT_DIRS,
    }
    probe = HealthEndpoints("127.0.0.1", 10257, "HTTPS", "/healthz", "")
    image = _get_image("kube-controller-manager", machine)
    return _build_manifest(
        "kube-controller-manager", flags, probe, {"cpu": "200m"}, _sort_mounts(mounts), image
    )


@lru_cache(maxsize=64)
def build_scheduler_manifest(machine: ControlPlaneNode) -> str:
    """Return the manifest for the scheduler."""
    kubeconfig = f"{KUBERNETES_DIR}/scheduler.conf"
    flags = {
        "authentication-kubeconfig": kubeconfig,
        "authorization-kubeconfig": kubeconfig,
        "bind-address": "127.0.0.1",
        "kubeconfig": kubeconfig,
        "leader-elect": "true",
    }
    flags |= machine.get_extra_args("kube-scheduler")
    probe = HealthEndpoints("127.0.0.1", 10259, "HTTPS")
    image, mounts = _get_image("kube-scheduler", machine), {"kubeconfig": kubeconfig}
    return _build_manifest("kube-scheduler", flags, probe, {"cpu": "100m"}, mounts, image)


def _sort_mounts(mounts: dict[str, str]) -> dict[str, str]:
    return dict(sorted(mounts.items()))


def list_images(version: str = PREVIOUS.version) -> list[str]:
    """Return the images that kubeadm pulls before it starts anything."""
    names = ("kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy")
    return [
        get_series(version).etcd_image,
        *(f"registry.k8s.io/{name}:{version}" for name in names),
    ]


BUILDERS = {
    "etcd": build_etcd_manifest,
    "kube-apiserver": build_api_server_manifest,
    "kube-controller-manager": build_controller_manager_manifest,
    "kube-scheduler": build_scheduler_manifest,
}


def create_manifests(machine: ControlPlaneNode) -> dict[str, str]:
    """Return all of a node's manifests by file name."""
    return {f"{program}.yaml": build(machine) for program, build in BUILDERS.items()}
