"""`kubeadm upgrade plan` and `kubeadm upgrade diff`, which preview an upgrade.

Upstream: plan.go and diff.go in cmd/kubeadm/app/cmd/upgrade, and phases/upgrade/compute.go.
"""

from __future__ import annotations

import difflib
from typing import Any

from kubelab.api.command_line import Options
from kubelab.api.objects import get, name_of
from kubelab.api.release import CURRENT, PREVIOUS, get_series
from kubelab.node.kubeadm import manifests
from kubelab.node.kubeadm.manifests import KUBERNETES_DIR
from kubelab.tools.kubectl.printers import tabwriter
from kubelab.tools.nodetools import api_client
from kubelab.tools.nodetools.kubeadm import certs, common
from kubelab.tools.nodetools.kubeadm.common import build_exit_error
from kubelab.tools.nodetools.kubeadm.versions import (
    Release,
    get_latest_patch_release,
    parse_release,
)
from kubelab.tools.nodetools.kubeadm.versions import get_installed_release as own_release
from kubelab.tools.nodetools.requests import ProgramExit, ProgramRun

FLAGS = "allow-experimental-upgrades allow-release-candidate-upgrades force|f yes|y"
# The components in upgrade order, each with its certificates.
PROGRAMS = {
    "kube-apiserver": (
        "apiserver",
        "apiserver-kubelet-client",
        "front-proxy-client",
        "apiserver-etcd-client",
    ),
    "kube-controller-manager": ("controller-manager.conf",),
    "kube-scheduler": ("scheduler.conf",),
}
PODS = "/api/v1/namespaces/kube-system/pods"
LINE = "_" * 69
MANUAL = f"""{LINE}


The table below shows the current state of component configs as understood by this version of \
kubeadm.
Configs that have a "yes" mark in the "MANUAL UPGRADE REQUIRED" column require manual config \
upgrade or
resetting to kubeadm defaults before a successful upgrade can be performed. The version to manually
upgrade to is denoted in the "PREFERRED VERSION" column.

API GROUP                 CURRENT VERSION   PREFERRED VERSION   MANUAL UPGRADE REQUIRED
kubeproxy.config.k8s.io   v1alpha1          v1alpha1            no
kubelet.config.k8s.io     v1beta1           v1beta1             no
{LINE}

"""


def plan(run: ProgramRun, args: list[str]) -> int:
    """kubeadm upgrade plan [VERSION]"""
    options = common.parse_flags(args, FLAGS, operands=1)
    server = create_client(run, options)
    output = (
        "[preflight] Running pre-flight "
        f"checks.\n{common.format_reading_config_message('upgrade/config')}"
    )
    own = own_release(run)
    current = (
        parse_release(str(common.fetch_cluster_configuration(server)["kubernetesVersion"])) or own
    )
    wanted = (
        parse_release(options.operands[0])
        if options.operands
        else get_latest_patch_release(own.minor)
    )
    series = wanted if options.operands else get_latest_patch_release(current.minor)
    output += "[upgrade] Running cluster health checks\n[upgrade] Fetching available versions to "
    output += f"upgrade to\n[upgrade/versions] Cluster version: {str(current)[1:]}\n"
    output += f"[upgrade/versions] kubeadm version: {own}\n"
    if wanted is not None:
        output += (
            f"[upgrade/versions] Target version: {wanted}\n[upgrade/versions] Latest version in "
        )
        output += f"the v1.{current.minor} series: {series}\n"
    output += "\n"
    upgrades = []
    if series is not None and series > current:
        upgrades.append((f"version in the v1.{current.minor} series", series))
    if wanted is not None and wanted > current and wanted != series:
        upgrades.append(("stable version", wanted))
    if upgrades:
        nodes = common.request_or_fail(server, "GET", "/api/v1/nodes")["items"]
        pods = common.request_or_fail(server, "GET", f"{PODS}?labelSelector=tier%3Dcontrol-plane")[
            "items"
        ]
        output += "".join(
            _format_plan(nodes, pods, about, target, current, own) for about, target in upgrades
        )
        output += MANUAL
    run.script.write(output)
    if upgrades:
        note_kept_versions(run, current, upgrades[-1][1])
    return 0


def note_kept_versions(run: ProgramRun, current: Release, target: Release) -> None:
    """Name the changes that the real kubeadm would also make in an upgrade to a new series."""
    series = get_series(str(target))
    if series != get_series(str(current)):
        run.script.error(
            f"kubelab does not simulate the upgrade of etcd to {series.etcd}, of CoreDNS to "
            f"{series.coredns}, or of kube-proxy's ConfigMap."
        )


def create_client(run: ProgramRun, given: Options) -> api_client.Server:
    """Connect to the API server. Raises ProgramExit."""
    try:
        return common.connect_as_admin(run, given)
    except ProgramExit as end:
        why = str(end).removeprefix("error: ").partition("\n")[0]
        path = given.get("kubeconfig", common.ADMIN)
        raise build_exit_error(
            f'couldn\'t create a Kubernetes client from file "{path}": {why}'
        ) from None


def _format_plan(
    nodes: Any, pods: Any, about: str, target: Release, current: Release, own: Release
) -> str:
    """Describe the changes that one upgrade would make."""
    head = ("COMPONENT", "NODE", "CURRENT", "TARGET")
    kubelets = [
        ("kubelet", name_of(node), get(node, "status", "nodeInfo", "kubeletVersion"), str(target))
        for node in nodes
    ]
    rows = [head]
    for program in PROGRAMS:
        for pod in pods:
            if get(pod, "metadata", "labels", "component") == program:
                image = pod["spec"]["containers"][0]["image"]
                rows.append((program, pod["spec"]["nodeName"], _get_image_tag(image), str(target)))
    members = {
        pod["spec"]["nodeName"]: _get_image_tag(pod["spec"]["containers"][0]["image"])
        for pod in pods
        if get(pod, "metadata", "labels", "component") == "etcd"
    }
    # An upgrade keeps both etcd and CoreDNS, so they are from the same release.
    dns = (CURRENT if CURRENT.etcd in members.values() else PREVIOUS).coredns
    rows.append(("kube-proxy", "", str(current)[1:], str(target)))
    rows.append(("CoreDNS", "", dns, dns))
    rows += [("etcd", node, version, version) for node, version in members.items()]
    note = ""
    if own < target:
        note = "Note: Before you can perform this upgrade, you have to update kubeadm to "
        note += f"{target}.\n\n"
    return (
        "Components that must be upgraded manually after you have upgraded the control plane with "
        f"'kubeadm upgrade apply':\n{tabwriter.format_rows([head, *kubelets])}\n"
        f"Upgrade to the latest {about}:\n\n{tabwriter.format_rows(rows)}\n"
        "You can now apply the upgrade by executing the following command:\n\n"
        f"\tkubeadm upgrade apply {target}\n\n{note}"
    )


def _get_image_tag(image: str) -> str:
    return image.rpartition(":")[2]


def diff(run: ProgramRun, args: list[str]) -> int:
    """kubeadm upgrade diff VERSION"""
    options = common.parse_flags(args, FLAGS, operands=1)
    server = create_client(run, options)
    config = common.fetch_cluster_configuration(server)
    machine = certs.describe_control_plane_node(run, config)
    wanted = parse_release((options.operands or [str(config["kubernetesVersion"])])[0])
    if wanted is None:
        raise build_exit_error(f'couldn\'t parse Kubernetes version "{options.operands[0]}"')
    upgraded = manifests.create_manifests(machine._replace(version=str(wanted)))
    run.script.write(common.format_reading_config_message("upgrade/diff"))
    for program in PROGRAMS:
        path = f"{KUBERNETES_DIR}/manifests/{program}.yaml"
        old = (run.script.files.text(path) or "").splitlines(keepends=True)
        new = upgraded[f"{program}.yaml"].splitlines(keepends=True)
        run.script.write("".join(difflib.unified_diff(old, new, path, "new manifest", n=0)))
    return 0
