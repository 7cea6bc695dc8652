"""Validate the flags of the control plane programs and apply them to the components.

In addition to the required files and addresses, these flags take effect:

- API server: `--allow-privileged`, `--anonymous-auth`, `--authorization-mode`,
  `--enable-admission-plugins`, `--disable-admission-plugins`, `--enable-bootstrap-token-auth`,
  `--service-cluster-ip-range`, `--service-node-port-range`, `--service-account-issuer`,
  `--secure-port`, `--default-not-ready-toleration-seconds` and
  `--default-unreachable-toleration-seconds`.
- Controller manager: `--controllers`, `--allocate-node-cidrs`, `--cluster-cidr` and
  `--node-monitor-grace-period`.
- Scheduler: `--config`.

For any other flag that kubeadm does not set itself, the container logs that it has no effect.

Upstream: pkg/kubeapiserver/options and cmd/kube-controller-manager/app/options.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import cache
from ipaddress import ip_network
from typing import Any

from kubelab.api.ignored_settings import describe_ignored_setting, find_ignored_settings
from kubelab.api.manifests import load_configuration
from kubelab.node.kubeadm import flags, manifests
from kubelab.node.runtime.process import Process

TRUE_VALUES = ("true", "1", "t", "T", "TRUE", "True")
MODES = ("Node", "RBAC", "ABAC", "Webhook", "AlwaysAllow", "AlwaysDeny")
EXTRA_SUPPORTED_FLAGS = (
    "default-not-ready-toleration-seconds",
    "default-unreachable-toleration-seconds",
    "disable-admission-plugins",
    "anonymous-auth",
    "service-node-port-range",
    "config",
    "node-monitor-grace-period",
    "cert-dir",
)
# The fields of the scheduler's configuration that take effect, and the values that it assumes.
SCHEDULER_FIELDS = (
    "apiVersion",
    "kind",
    "profiles",
    "percentageOfNodesToScore",
    "podInitialBackoffSeconds",
    "podMaxBackoffSeconds",
)
SCHEDULER_DEFAULTS = {
    "clientConnection": {"kubeconfig": "/etc/kubernetes/scheduler.conf"},
    "leaderElection": {"leaderElect": True},
}
# The API server's error messages for missing files, where they add context.
MISSING_FILE_ERRORS = {
    "audit-policy-file": "loading audit policy file: failed to read file path {0}: {1}",
    "encryption-provider-config": "error while parsing file: error while loading file: error "
    "reading encryption provider configuration file {0}: {1}",
    "admission-control-config-file": "failed to apply admission: failed to read plugin config: "
    "unable to read admission control configuration from {0} [{1}]",
    "authentication-config": "failed to load authentication configuration from file {0}: {1}",
    "token-auth-file": "{1}",
}
UNITS = {"ms": 0.001, "s": 1.0, "m": 60.0, "h": 3600.0}
NO_FILE = "authorization-mode {}'s authorization {} file not passed"


def validate_flags(part: Any, given: Mapping[str, str], process: Process) -> str:
    """Return the error for invalid flag values, escaped as in the log, or an empty string."""
    modes = [mode for mode in given.get("authorization-mode", "").split(",") if mode]
    for mode in modes:
        if mode not in MODES:
            return f'authorization-mode \\"{mode}\\" is not a valid mode'
    if len(set(modes)) < len(modes):
        named = " ".join(f'\\"{mode}\\"' for mode in modes)
        return f"authorization-mode [{named}] has mode specified more than once"
    if "ABAC" in modes and not given.get("authorization-policy-file"):
        return NO_FILE.format("ABAC", "policy")
    if "Webhook" in modes and not given.get("authorization-webhook-config-file"):
        return NO_FILE.format("Webhook", "config")
    port = int(given.get("secure-port", "6443"))
    if not 0 < port < 65536:
        limits = "must be between 1 and 65535, inclusive. It cannot be turned off with 0"
        return f"--secure-port {port} {limits}"
    for index, cidr in enumerate(given.get("service-cluster-ip-range", "").split(",")):
        if "service-cluster-ip-range" in given and not _is_cidr(cidr):
            return f"service-cluster-ip-range[{index}] is not a valid cidr"
    for name, text in MISSING_FILE_ERRORS.items():
        path = given.get(name, "")
        if path and not process.files.is_file(path):
            why = f"open {path}: no such file or directory"
            return text.format(f'\\"{path}\\"', why)
    try:
        if hasattr(part, "choose_plugins"):
            part.choose_plugins(
                _parse_plugin_list(given, "enable"), _parse_plugin_list(given, "disable")
            )
    except ValueError as error:
        return str(error).replace('"', '\\"')
    return ""


def _is_cidr(text: str) -> bool:
    try:
        return ip_network(text, strict=False).num_addresses > 1
    except ValueError:
        return False


def _parse_plugin_list(flag_values: Mapping[str, str], verb: str) -> list[str]:
    return [name for name in flag_values.get(f"{verb}-admission-plugins", "").split(",") if name]


def parse_seconds(text: str) -> float:
    """Convert a Go duration string to seconds."""
    return sum(float(n) * UNITS.get(unit, 0) for n, unit in re.findall(r"([\d.]+)([a-z]+)", text))


def configure_api_server(server: Any, given: Mapping[str, str], process: Process) -> list[str]:
    """Apply the API server's flags, and return the requested plugins that are not simulated."""
    server.allow_privileged = given.get("allow-privileged") in TRUE_VALUES
    server.image_tag = process.config.image.rpartition(":")[2]
    server.bootstrap_tokens = given.get("enable-bootstrap-token-auth") in TRUE_VALUES
    server.anonymous_auth = given.get("anonymous-auth", "true") in TRUE_VALUES
    modes = tuple(mode for mode in given.get("authorization-mode", "").split(",") if mode)
    server.authorizers = modes or ("AlwaysAllow",)
    server.left_out, server.added, ignored = server.choose_plugins(
        _parse_plugin_list(given, "enable"), _parse_plugin_list(given, "disable")
    )
    ports = given.get("service-node-port-range")
    server.node_ports = flags.parse_port_range(ports) if ports else type(server).node_ports
    server.toleration_seconds = tuple(
        int(given.get(f"default-{what}-toleration-seconds", "300"))
        for what in ("not-ready", "unreachable")
    )
    if "service-account-issuer" in given:
        server.issuer = given["service-account-issuer"]
    if "service-cluster-ip-range" in given:
        server.service_cidrs = tuple(given["service-cluster-ip-range"].split(","))
    return sorted(ignored)


def apply_flags(program: str, part: Any, given: Mapping[str, str], process: Process) -> list[str]:
    """Apply a program's flags, and return the flags and plugins that have no effect."""
    plugins: list[str] = []
    if program == "kube-apiserver":
        plugins = configure_api_server(part, given, process)
    elif program == "kube-controller-manager":
        part.select_controllers(given.get("controllers", "*").split(","))
        allocates = given.get("allocate-node-cidrs") in TRUE_VALUES
        part.allocate_node_cidrs(given.get("cluster-cidr", "").split(",")[0] if allocates else "")
        part.node_grace = parse_seconds(given.get("node-monitor-grace-period", ""))
    elif program == "kube-scheduler" and "config" in given:
        text = process.files.text(given["config"]) or ""
        part.configure(text)
        for name in find_ignored_settings(
            load_configuration(text), SCHEDULER_DEFAULTS, SCHEDULER_FIELDS
        ):
            process.log(describe_ignored_setting(name, given["config"]))
    ignored = [
        name
        for name in given
        if name not in EXTRA_SUPPORTED_FLAGS and name not in _get_default_flags(program)
    ]
    return [f"--{name}" for name in ignored] + plugins


@cache
def _get_default_flags(program: str) -> frozenset[str]:
    """Return the flags that kubeadm sets by default."""
    writers = {
        "etcd": manifests.build_etcd_manifest,
        "kube-apiserver": manifests.build_api_server_manifest,
        "kube-controller-manager": manifests.build_controller_manager_manifest,
        "kube-scheduler": manifests.build_scheduler_manifest,
    }
    text = writers[program](manifests.ControlPlaneNode("control-plane", "10.0.0.1", ()))
    return frozenset(re.findall(r"--([a-z-]+)=", text))
