"""A node's files before and after it joins: packages, the kubelet's unit and its credentials.

Upstream: the Debian packages at pkgs.k8s.io (cmd/krel/templates in kubernetes/release), and the
files written by `kubeadm join` and the kubelet's TLS bootstrap.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Mapping
from datetime import datetime, timedelta

from kubelab.api.credentials import x509
from kubelab.api.formats import yamltext
from kubelab.api.objects import freeze
from kubelab.api.release import PREVIOUS, SERIES
from kubelab.node.kubeadm import certificates, objects
from kubelab.node.kubeadm.certificates import KUBELET_CLIENT_CERT
from kubelab.node.kubeadm.manifests import KUBERNETES_DIR, PKI
from kubelab.node.runtime.filesystem.modes import with_permissions

DPKG, SOURCES = "/var/lib/dpkg/status", "/etc/apt/sources.list.d/kubernetes.list"
REPOSITORY = "https://pkgs.k8s.io/core:/stable:/v{}/deb/"
# The package index that `apt-get update` downloads from a repository.
LISTS = "/var/lib/apt/lists/pkgs.k8s.io_core:_stable:_v{}_deb_Packages"
KEYRING = "/etc/apt/keyrings/kubernetes-apt-keyring.gpg"
# The releases in each minor version's repository, oldest first.
RELEASES = {series.name: series.releases for series in SERIES}
REVISION = "1.1"
# The packages and their descriptions.
KUBERNETES_PACKAGES = {
    "kubeadm": "Command-line utility for administering a Kubernetes cluster",
    "kubectl": "Command-line utility for interacting with a Kubernetes cluster",
    "kubelet": "Node agent for Kubernetes clusters",
}
DEPENDENCY_PACKAGES = {
    "containerd.io": ("2.1.4-1~debian.13~trixie", "An open and reliable container runtime"),
    "cri-tools": (f"{PREVIOUS.name}.0-{REVISION}", "Command-line utility for a container runtime"),
    "kubernetes-cni": ("1.8.0-1.1", "Binaries required to provision networking"),
}
PROGRAMS = ("kubeadm", "kubectl", "kubelet", "containerd", "crictl")
EMPTY_DIRECTORIES = (
    "/etc/apt/keyrings",
    "/etc/containerd",
    "/etc/modprobe.d",
    "/etc/modules-load.d",
    "/etc/sysctl.d",
    "/etc/systemd/system",
    "/usr/share/keyrings",
)

CONFIG, INSTANCE = "/var/lib/kubelet/config.yaml", "/var/lib/kubelet/instance-config.yaml"
FLAGS = "/var/lib/kubelet/kubeadm-flags.env"
KUBELET_KUBECONFIG, BOOTSTRAP_KUBECONFIG = (
    f"{KUBERNETES_DIR}/kubelet.conf",
    f"{KUBERNETES_DIR}/bootstrap-kubelet.conf",
)
UNIT = "/usr/lib/systemd/system/kubelet.service"
DROP_IN = f"{UNIT}.d/10-kubeadm.conf"
SERVICE = """\
[Unit]
Description=kubelet: The Kubernetes Node Agent
Documentation=https://kubernetes.io/docs/
Wants=network-online.target
After=network-online.target

[Service]
ExecStart=/usr/bin/kubelet
Restart=always
StartLimitInterval=0
RestartSec=10

[Install]
WantedBy=multi-user.target
"""
DROP_IN_CONTENTS = f"""\
[Service]
Environment="KUBELET_KUBECONFIG_ARGS=--bootstrap-kubeconfig={BOOTSTRAP_KUBECONFIG} --kubeconfig={KUBELET_KUBECONFIG}"
Environment="KUBELET_CONFIG_ARGS=--config={CONFIG}"
# kubeadm writes this file when it sets up the machine.
EnvironmentFile=-{FLAGS}
# Administrators can set additional flags in this file.
EnvironmentFile=-/etc/default/kubelet
ExecStart=
ExecStart=/usr/bin/kubelet $KUBELET_KUBECONFIG_ARGS $KUBELET_CONFIG_ARGS $KUBELET_KUBEADM_ARGS \
$KUBELET_EXTRA_ARGS
"""  # noqa: E501


class Package(dict[str, str]):
    """An installed package, as the fields of its dpkg entry."""

    @property
    def release(self) -> str:
        """The upstream version, without the Debian revision."""
        return self["Version"].partition("-")[0]


def parse_dpkg_status(status: str) -> dict[str, Package]:
    """Parse dpkg's status file into packages by name."""
    packages = {}
    for entry in status.split("\n\n"):
        fields = Package(re.findall(r"^([\w-]+): (.*)$", entry, re.MULTILINE))
        if "Package" in fields and "Version" in fields:
            packages[fields["Package"]] = fields
    return packages


def format_dpkg_status(packages: Mapping[str, Mapping[str, str]]) -> str:
    """Format packages as dpkg's status file."""
    entries = (
        "".join(f"{name}: {value}\n" for name, value in packages[package].items())
        for package in sorted(packages)
    )
    return "\n".join(entries)


def _make_package(name: str, version: str, description: str, is_held: bool) -> Package:
    state = "hold" if is_held else "install"
    return Package(
        {
            "Package": name,
            "Status": f"{state} ok installed",
            "Architecture": "amd64",
            "Version": version,
            "Description": description,
        }
    )


def build_package_files(release: str = PREVIOUS.version) -> dict[str, str]:
    """Return the packaged files by path. Kubernetes packages are held, as its documentation
    advises.
    """
    number = release.removeprefix("v")
    minor = number.rpartition(".")[0]
    packages = {
        name: _make_package(name, f"{number}-{REVISION}", description, True)
        for name, description in KUBERNETES_PACKAGES.items()
    }
    packages |= {
        name: _make_package(name, version, description, False)
        for name, (version, description) in DEPENDENCY_PACKAGES.items()
    }
    return {
        **{f"/usr/bin/{name}": with_permissions("", 0o755) for name in PROGRAMS},
        DPKG: format_dpkg_status(packages),
        LISTS.format(minor): "",
        SOURCES: f"deb [signed-by={KEYRING}] {REPOSITORY.format(minor)} /\n",
        UNIT: SERVICE,
        DROP_IN: DROP_IN_CONTENTS,
        "/etc/fstab": "/dev/sda1 / ext4 defaults 0 1\n",
        "/etc/default/kubelet": "KUBELET_EXTRA_ARGS=\n",
        "/etc/crictl.yaml": f"runtime-endpoint: {objects.RUNTIME}\n",
    }


def apply_file_mode(path: str, text: str) -> str:
    """Give a file the mode that kubeadm uses. Only root can read credentials and manifests."""
    is_private = path.startswith(KUBERNETES_DIR) and not path.endswith(".crt")
    return with_permissions(text, 0o600) if is_private or path == KUBELET_CLIENT_CERT else text


def get_installed_version(status: str | None, package: str = "kubelet") -> str:
    """Return a package's installed version as programs print it, with a leading `v`."""
    entry = parse_dpkg_status(status or "").get(package)
    return f"v{entry.release}" if entry is not None else PREVIOUS.version


def create_kubelet_credentials(node: str, now: datetime, seed: object) -> str:
    """Return a kubelet's client certificate and private key in PEM."""
    subject = (("O", "system:nodes"), ("CN", f"system:node:{node}"))
    begins, ends = now - certificates.BACKDATE, now + timedelta(certificates.VALIDITY_DAYS)
    certificate = x509.Certificate(subject, "kubernetes", begins, ends, client=True)
    key = certificates.derive_private_key(f"kubelet/{node}", seed)
    return x509.encode_certificate(
        certificate, key, certificates.derive_private_key("ca", seed)
    ) + x509.encode_private_key(key)


def create_kubelet_kubeconfig(server: str, authority: str) -> str:
    """Return the kubeconfig that a kubelet writes after it receives its certificate."""
    data = base64.b64encode(authority.encode()).decode()
    user = {"client-certificate": KUBELET_CLIENT_CERT, "client-key": KUBELET_CLIENT_CERT}
    return yamltext.to_yaml(
        freeze(
            {
                "apiVersion": "v1",
                "kind": "Config",
                "preferences": {},
                "clusters": [
                    {
                        "name": "default-cluster",
                        "cluster": {"certificate-authority-data": data, "server": server},
                    }
                ],
                "contexts": [
                    {
                        "name": "default-context",
                        "context": {
                            "cluster": "default-cluster",
                            "namespace": "default",
                            "user": "default-auth",
                        },
                    }
                ],
                "current-context": "default-context",
                "users": [{"name": "default-auth", "user": user}],
            }
        )
    )


def build_joined_node_files(node: str, server: str, now: datetime, seed: object) -> dict[str, str]:
    """Return the files of a node that has joined, by path."""
    authority = certificates.create_ca("ca", now, seed)
    return {
        **build_kubelet_config_files(),
        f"{PKI}/ca.crt": authority,
        KUBELET_CLIENT_CERT: create_kubelet_credentials(node, now, seed),
        KUBELET_KUBECONFIG: create_kubelet_kubeconfig(server, authority),
    }


def build_kubelet_config_files() -> dict[str, str]:
    """Return the configuration files that kubeadm writes for a kubelet."""
    instance = {
        "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "kind": "KubeletConfiguration",
        "containerRuntimeEndpoint": objects.RUNTIME,
    }
    return {
        CONFIG: objects.format_kubelet_file(),
        INSTANCE: yamltext.to_yaml(freeze(instance)),
        FLAGS: 'KUBELET_KUBEADM_ARGS=""\n',
    }
