"""The settings of `kubeadm init`, from its flags and its configuration file.

Upstream: cmd/kubeadm/app/util/config and app/apis/kubeadm/validation.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from ipaddress import IPv4Network, ip_address
from typing import NamedTuple

from kubelab.api.command_line import NotSimulated, Options
from kubelab.api.credentials import bootstraptokens
from kubelab.api.formats import manifests, yamltext
from kubelab.api.objects import EMPTY, Obj, freeze, get
from kubelab.api.release import CURRENT, PREVIOUS, get_series
from kubelab.network import load_balancer
from kubelab.node.kubeadm import objects, packages
from kubelab.node.kubeadm.manifests import PKI, ControlPlaneNode
from kubelab.sim.records.differences import compare_settings, list_notices
from kubelab.tools.nodetools.api_client import NodeEnvironment
from kubelab.tools.nodetools.kubeadm import common, tokens
from kubelab.tools.nodetools.kubeadm.common import build_exit_error
from kubelab.tools.nodetools.kubeadm.versions import get_installed_release
from kubelab.tools.nodetools.requests import ProgramRun

# The flag that each field of a ClusterConfiguration or an InitConfiguration corresponds to.
FIELD_FLAGS = {
    "apiServer.certSANs": "apiserver-cert-extra-sans",
    "certificatesDir": "cert-dir",
    "controlPlaneEndpoint": "control-plane-endpoint",
    "kubernetesVersion": "kubernetes-version",
    "networking.dnsDomain": "service-dns-domain",
    "networking.podSubnet": "pod-network-cidr",
    "networking.serviceSubnet": "service-cidr",
    "certificateKey": "certificate-key",
    "localAPIEndpoint.advertiseAddress": "apiserver-advertise-address",
    "localAPIEndpoint.bindPort": "apiserver-bind-port",
    "nodeRegistration.criSocket": "cri-socket",
    "nodeRegistration.ignorePreflightErrors": "ignore-preflight-errors",
    "nodeRegistration.name": "node-name",
    "skipPhases": "skip-phases",
}
FLAGS_WITH_CONFIG = ("cri-socket", "ignore-preflight-errors", "node-name", "skip-phases")
SIMULATED_FIELDS = (
    *FIELD_FLAGS,
    *(".".join((*section, "extraArgs")) for section in objects.SECTIONS.values()),
    *("apiVersion", "kind", "bootstrapTokens"),
)
OWN_KINDS = ("InitConfiguration", "ClusterConfiguration")
COMPONENT_KINDS = ("KubeletConfiguration", "KubeProxyConfiguration")
DNS_NAME = r"[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?"


class ConfigFile(NamedTuple):
    """A configuration file. `fields` combines its InitConfiguration and ClusterConfiguration."""

    fields: Obj = EMPTY
    kubelet: Obj = EMPTY
    proxy: Obj = EMPTY


def describe_machine(run: ProgramRun) -> ControlPlaneNode:
    """Describe this machine with the default settings."""
    process = run.script.process
    member = (process.runtime.node, process.ip)
    machine = ControlPlaneNode(*member, (member,))
    # The built-in pod network does not work without pod CIDRs.
    is_manual = load_balancer.is_manual(process.runtime.world)
    return machine._replace(pod_cidr="") if is_manual else machine


def load_file(run: ProgramRun, options: Options) -> ConfigFile:
    """Read the file of `--config`, and report the fields that have no effect."""
    if "config" not in options:
        return ConfigFile()
    flags = sorted([*FIELD_FLAGS.values(), "token", "token-ttl"])
    if mixed := [flag for flag in flags if flag in options and flag not in FLAGS_WITH_CONFIG]:
        raise build_exit_error(f"can not mix '--config' with arguments [{' '.join(mixed)}]")
    path = options.get("config")
    text = NodeEnvironment(run.script).read_text(path)
    if text is None:
        raise build_exit_error(
            f'unable to read config from "{path}" : open {path}: no such file or directory'
        )
    try:
        documents = {str(get(one, "kind")): one for one in manifests.load_documents(text) if one}
    except manifests.ManifestError as error:
        raise build_exit_error(f"{path}: {error}") from None
    fields: dict[str, object] = {}
    for kind, document in documents.items():
        if kind in OWN_KINDS:
            _check_api_version(run, path, kind, document.get("apiVersion"))
            fields |= document
        elif kind not in COMPONENT_KINDS:
            run.script.error(f"[config] WARNING: Ignored configuration document with Kind={kind}")
    if not fields:
        raise build_exit_error(
            "no InitConfiguration or ClusterConfiguration kind was found in the configuration file"
        )
    defaults = objects.build_cluster_configuration(describe_machine(run))
    defaults |= {"localAPIEndpoint": {}, "nodeRegistration": {"imagePullPolicy": "IfNotPresent"}}
    if get(fields, "etcd", "external") is not None:
        raise NotSimulated("an external etcd", "Remove etcd.external to run it as a static pod.")
    differences = compare_settings("kubeadm", "", path, defaults, fields, SIMULATED_FIELDS)
    for notice in list_notices(one for one in differences if one.actual):
        run.script.error(notice)
    return ConfigFile(
        freeze(fields), *(freeze(documents.get(kind, {})) for kind in COMPONENT_KINDS)
    )


def _check_api_version(run: ProgramRun, path: str, kind: str, api_version: object) -> None:
    installed = packages.get_installed_version(run.script.files.text(packages.DPKG), "kubeadm")
    supported, earlier = (
        [f"kubeadm.k8s.io/{version}" for version in series.kubeadm_apis]
        for series in (get_series(installed), PREVIOUS)
    )
    if api_version in supported:
        return
    if api_version in earlier:
        raise build_exit_error(
            f'your configuration file uses an old API spec: "{api_version}" (kind: "{kind}"). '
            f"Please use kubeadm v{PREVIOUS.name} instead and run 'kubeadm config migrate "
            "--old-config old-config-file --new-config new-config-file', which will write the "
            "new, similar spec using a newer API version."
        )
    raise build_exit_error(f"{path}: the apiVersion of {kind} must be {supported[0]}")


def resolve(run: ProgramRun, options: Options, fields: Mapping[str, object]) -> ControlPlaneNode:
    """Add a configuration's fields to the options as flags, and describe the machine with both.

    Raises:
        ProgramExit: A setting is invalid.
        NotSimulated: A setting has a value that kubelab cannot apply.
    """
    values = {flag: get(fields, *path.split(".")) for path, flag in FIELD_FLAGS.items()}
    values["token"] = get(fields, "bootstrapTokens", 0, "token")
    values["token-ttl"] = get(fields, "bootstrapTokens", 0, "ttl")
    for flag, value in values.items():
        if value and flag not in options:
            items = value if isinstance(value, (list, tuple)) else [value]
            options.add(flag, ",".join(map(str, items)))
    machine = describe_machine(run)
    _check_flags(options, machine)
    pods = options.get("pod-network-cidr") or machine.pod_cidr
    services = options.get("service-cidr", machine.service_cidr)
    return machine._replace(
        pod_cidr=pods and _parse_subnet(pods, "podSubnet", 24),
        service_cidr=_parse_subnet(services, "serviceSubnet", 28),
        version=_resolve_version(run, options.get("kubernetes-version", "stable-1")),
        endpoint=options.get("control-plane-endpoint"),
        extra_names=tuple(options.get_list("apiserver-cert-extra-sans")),
        extra_args=tuple(_iter_extra_args(fields)),
    )


def _check_flags(options: Options, machine: ControlPlaneNode) -> None:
    for flag, choices in (
        ("apiserver-advertise-address", (machine.address, "0.0.0.0")),
        ("apiserver-bind-port", ("6443",)),
        ("cert-dir", (PKI,)),
        ("node-name", (machine.name,)),
        ("service-dns-domain", ("cluster.local",)),
    ):
        options.get_choice(flag, choices)
    if endpoint := options.get("control-plane-endpoint"):
        host, _, port = endpoint.partition(":")
        if not re.fullmatch(DNS_NAME, host):
            raise build_exit_error(
                f"hostport {endpoint}: host '{host}' must be a valid IP address or a valid "
                "RFC-1123 DNS subdomain"
            )
        if port not in ("", "6443"):
            raise NotSimulated(f"the endpoint {endpoint}", "Use HOST or HOST:6443.")
    for name in options.get_list("apiserver-cert-extra-sans"):
        try:
            _ = re.fullmatch(rf"(\*\.)?{DNS_NAME}", name) or ip_address(name)
        except ValueError:
            raise build_exit_error(
                f'apiServer.certSANs: Invalid value: "{name}": altname is not a valid IP address, '
                "DNS label or a DNS label with subdomain wildcards"
            ) from None
    if (token := options.get("token")) and not bootstraptokens.TOKEN_PATTERN.fullmatch(token):
        raise build_exit_error(
            f'the bootstrap token "{token}" was not of the form "{tokens.TOKEN}"'
        )
    common.parse_duration(options.get("token-ttl", tokens.DEFAULT_TTL), "token-ttl")
    if not re.fullmatch(r"([0-9a-fA-F]{64})?", key := options.get("certificate-key")):
        raise build_exit_error(
            f'certificateKey: Invalid value: "{key}": the key must be 32 bytes, encoded in hex'
        )


def _parse_subnet(text: str, field: str, max_prefix: int) -> str:
    if ":" in text:
        raise NotSimulated("an IPv6 range", "Use an IPv4 range.")
    prefix = f'networking.{field}: Invalid value: "{text}"'
    try:
        network = IPv4Network(text if "/" in text else "", strict=False)
    except ValueError:
        raise build_exit_error(f"{prefix}: couldn't parse subnet") from None
    if not max_prefix - 16 <= network.prefixlen <= max_prefix:
        raise build_exit_error(f"{prefix}: the mask must be from {max_prefix - 16} to {max_prefix}")
    if field == "serviceSubnet" and ip_address(load_balancer.ADDRESS) in network:
        raise NotSimulated("a Service range that contains the machines", "Use 10.96.0.0/12.")
    return str(network)


def _resolve_version(run: ProgramRun, text: str) -> str:
    installed = get_installed_release(run)
    if text in ("stable", "stable-1", f"stable-1.{installed.minor}"):
        return str(installed)
    # kubeadm can also deploy the minor version before its own.
    minors = "|".join(map(str, range(PREVIOUS.number - 1, CURRENT.number + 1)))
    if not re.fullmatch(rf"v?1\.({minors})\.[0-9]{{1,2}}", text):
        raise NotSimulated(f"Kubernetes {text}", f"This machine has the packages of {installed}.")
    return f"v{text.removeprefix('v')}"


def _iter_extra_args(fields: Mapping[str, object]) -> Iterator[tuple[str, str, str]]:
    for program, section in objects.SECTIONS.items():
        args = get(fields, *section, "extraArgs", default=())
        if isinstance(args, Mapping):
            args = [{"name": name, "value": value} for name, value in args.items()]
        for arg in args if isinstance(args, (list, tuple)) else [args]:
            name, value = get(arg, "name"), get(arg, "value", default="")
            if not (isinstance(name, str) and isinstance(value, str)):
                raise build_exit_error(
                    f"{'.'.join(section)}.extraArgs: each name and value must be a string"
                )
            yield program, name, value


def print_defaults(run: ProgramRun, args: list[str]) -> int:
    """kubeadm config print init-defaults"""
    machine = resolve(run, common.parse_flags(args, ""), EMPTY)
    cluster = objects.build_cluster_configuration(machine)
    init = {
        "apiVersion": cluster["apiVersion"],
        "kind": "InitConfiguration",
        "localAPIEndpoint": {"advertiseAddress": machine.address, "bindPort": 6443},
        "nodeRegistration": {"criSocket": objects.RUNTIME, "name": machine.name},
    }
    documents = (init, cluster)
    run.script.write("---\n".join(yamltext.to_yaml(freeze(one)) for one in documents))
    return 0
