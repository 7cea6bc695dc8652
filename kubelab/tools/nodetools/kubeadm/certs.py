"""`kubeadm certs`, which lists and renews the certificates of a control plane node.

Upstream: cmd/kubeadm/app/cmd/certs.go and phases/certs/renewal.
"""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime
from typing import Any

from kubelab.api.command_line import Options
from kubelab.api.credentials import x509
from kubelab.api.objects import EMPTY
from kubelab.node.kubeadm import certificates
from kubelab.node.kubeadm.certificates import AUTHORITIES, CERTIFICATE_SPECS, USERS
from kubelab.node.kubeadm.manifests import KUBERNETES_DIR, PKI, ControlPlaneNode
from kubelab.sim.kernel import to_datetime
from kubelab.tools.kubectl.printers import tabwriter
from kubelab.tools.nodetools.kubeadm import common, configuration
from kubelab.tools.nodetools.kubeadm.common import build_exit_error
from kubelab.tools.nodetools.requests import ProgramExit, ProgramRun

CONFIGS = {f"{name}.conf": name for name in USERS if name != "kubelet"}
# kubeadm's display names for the certificates.
DISPLAY_NAMES = {
    "etcd/healthcheck-client": "etcd-healthcheck-client",
    "etcd/peer": "etcd-peer",
    "etcd/server": "etcd-server",
    "etcd/ca": "etcd-ca",
}
# The description of each certificate that is printed when it is renewed.
IN_FILE = "embedded in the kubeconfig file for the"
DESCRIPTIONS = {
    "admin.conf": f"{IN_FILE} admin to use and for kubeadm itself",
    "apiserver": "for serving the Kubernetes API",
    "apiserver-etcd-client": "the apiserver uses to access etcd",
    "apiserver-kubelet-client": "for the API server to connect to kubelet",
    "controller-manager.conf": f"{IN_FILE} controller manager to use",
    "etcd/healthcheck-client": "for liveness probes to healthcheck etcd",
    "etcd/peer": "for etcd nodes to communicate with each other",
    "etcd/server": "for serving etcd",
    "front-proxy-client": "for the front proxy client",
    "scheduler.conf": f"{IN_FILE} scheduler manager to use",
    "super-admin.conf": f"{IN_FILE} super-admin",
}
FALLBACK_MESSAGE = (
    "Error reading configuration from the Cluster. Falling back to default configuration\n"
)


def check_expiration(run: ProgramRun, args: list[str]) -> int:
    """kubeadm certs check-expiration"""
    options = common.parse_flags(args, "")
    output = common.format_reading_config_message("check-expiration")
    try:
        common.fetch_cluster_configuration(common.connect_as_admin(run, options))
    except ProgramExit:
        output += f"[check-expiration] {FALLBACK_MESSAGE}"
    run.script.write(f"{output}\n{_format_expiration_tables(run.script)}")
    return 0


def renew(run: ProgramRun, args: list[str]) -> int:
    """kubeadm certs renew NAME"""
    options = common.parse_flags(args, "", operands=1)
    if not options.operands:
        raise build_exit_error("subcommand is required")
    return _renew_certificates(run, describe_control_plane_node(run), options.operands[0])


def describe_control_plane_node(
    run: ProgramRun, config: Mapping[str, object] = EMPTY
) -> ControlPlaneNode:
    """Describe this node, given a ClusterConfiguration. Raises ProgramExit on a worker."""
    if not run.script.process.runtime.control_plane_slot:
        raise build_exit_error("this command must be run on a control plane node")
    return configuration.resolve(run, Options(), config)


def _get_certificate_path(name: str) -> str:
    return f"{KUBERNETES_DIR}/{name}" if name in CONFIGS else f"{PKI}/{name}.crt"


def _load_certificate(script: Any, name: str) -> x509.Certificate | None:
    """Load a certificate by name, extracting it from a kubeconfig if necessary."""
    text = script.files.text(_get_certificate_path(name))
    if text and name in CONFIGS:
        text = certificates.extract_client_certificate(text)
    try:
        return x509.parse_certificate(text or "")
    except ValueError:
        return None


def _format_residual_time(until: datetime, now: datetime) -> str:
    """Format the remaining validity period as kubeadm does."""
    days = (until - now).days
    if days < 0:
        return "<invalid>"
    return f"{days // 365}y" if days >= 730 else f"{days}d" if days else "<1d"


def _format_expiration_tables(script: Any) -> str:
    """Format the two tables of `certs check-expiration`."""
    now = to_datetime(script.process.now)
    when, who = ("EXPIRES", "RESIDUAL TIME"), ("CERTIFICATE AUTHORITY", "EXTERNALLY MANAGED")
    first, second = [["CERTIFICATE", *when, *who]], [[who[0], *when, who[1]]]
    for name in sorted(
        [*CERTIFICATE_SPECS, *CONFIGS], key=lambda item: DISPLAY_NAMES.get(item, item)
    ):
        certificate, label = _load_certificate(script, name), DISPLAY_NAMES.get(name, name)
        authority = CERTIFICATE_SPECS[name].authority if name in CERTIFICATE_SPECS else "ca"
        if certificate is None:
            first.append([f"!MISSING! {label}", "", "", "", ""])
        else:
            first.append(
                [
                    label,
                    f"{certificate.ends:%b %d, %Y %H:%M} UTC",
                    _format_residual_time(certificate.ends, now),
                    DISPLAY_NAMES.get(authority, authority),
                    "no",
                ]
            )
    for name in sorted(AUTHORITIES, key=lambda item: DISPLAY_NAMES.get(item, item)):
        certificate, label = _load_certificate(script, name), DISPLAY_NAMES.get(name, name)
        if certificate is None:
            second.append([f"!MISSING! {label}", "", "", ""])
        else:
            until = f"{certificate.ends:%b %d, %Y %H:%M} UTC"
            second.append([label, until, _format_residual_time(certificate.ends, now), "no"])
    for row in (*first[1:], *second[1:]):
        row[-1] = row[-1].ljust(8)
    return f"{tabwriter.format_rows(first)}\n{tabwriter.format_rows(second)}"


def _renew_certificates(run: ProgramRun, machine: ControlPlaneNode, wanted: str) -> int:
    """Renew certificates. Components load the new ones when they next start."""
    script = run.script
    named = {DISPLAY_NAMES.get(name, name): name for name in (*CERTIFICATE_SPECS, *CONFIGS)}
    chosen = [named[name] for name in sorted(named)] if wanted == "all" else [named.get(wanted, "")]
    if not chosen[0]:
        raise build_exit_error(f'unknown command "{wanted}" for "kubeadm certs renew"')
    output = common.format_reading_config_message("renew")
    try:
        common.fetch_cluster_configuration(common.connect_as_admin(run, common.parse_flags([], "")))
    except ProgramExit:
        output += f"[renew] {FALLBACK_MESSAGE}"
    script.write(f"{output}\n")
    for name in chosen:
        authority = CERTIFICATE_SPECS[name].authority if name in CERTIFICATE_SPECS else "ca"
        if not script.files.is_file(f"{PKI}/{authority}.crt"):
            script.write(f"MISSING! certificate {DESCRIPTIONS[name]}\n")
            continue
        renew_certificate(script, machine, name)
        script.write(f"certificate {DESCRIPTIONS[name]} renewed\n")
    if wanted == "all":
        who = "kube-apiserver, kube-controller-manager, kube-scheduler and etcd"
        text = f"You must restart the {who}, so that they can use the new certificates."
        script.write(f"\nDone renewing certificates. {text}\n")
    return 0


def renew_certificate(script: Any, machine: ControlPlaneNode, name: str) -> None:
    """Renew a single certificate."""
    now, seed = to_datetime(script.process.now), script.process.runtime.world.pki_seed
    machine = certificates.keep_names(machine, script.files.text)
    if name in CONFIGS:
        text = certificates.create_kubeconfig(CONFIGS[name], machine, now, seed)
    else:
        text = certificates.issue_certificate(name, machine, now, seed)
    script.files.write(_get_certificate_path(name), text)
