"""`kubeadm upgrade apply` and `kubeadm upgrade node`.

An upgrade writes manifests with the new images, records the new version in the cluster's
configuration, and rolls out kube-proxy. kubelab still behaves like the simulated release, whichever
version the components report.

Upstream: cmd/kubeadm/app/cmd/upgrade and phases/upgrade. Upgrading etcd and CoreDNS and rolling
back a failed component are not simulated.
"""

from __future__ import annotations

from kubelab.api.formats import manifests as documents
from kubelab.api.formats import yamltext
from kubelab.api.objects import freeze
from kubelab.node.kubeadm import packages
from kubelab.node.kubeadm.manifests import KUBERNETES_DIR
from kubelab.tools.nodetools import api_client
from kubelab.tools.nodetools.kubeadm import certs, common, static_pods
from kubelab.tools.nodetools.kubeadm.common import build_exit_error
from kubelab.tools.nodetools.kubeadm.static_pods import back_up_and_replace
from kubelab.tools.nodetools.kubeadm.upgrade_plan import FLAGS, create_client, note_kept_versions
from kubelab.tools.nodetools.kubeadm.versions import Release, get_installed_release, parse_release
from kubelab.tools.nodetools.requests import ProgramExit, ProgramRun

PROXY = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy"
BOOTSTRAP_TOKEN_MESSAGES = """[upgrade/bootstrap-token] Configuring bootstrap token and cluster-info RBAC rules
[bootstrap-token] Configured RBAC rules to allow Node Bootstrap tokens to get nodes
[bootstrap-token] Configured RBAC rules to allow Node Bootstrap tokens to post CSRs in order for \
nodes to get long term certificate credentials
[bootstrap-token] Configured RBAC rules to allow the csrapprover controller automatically approve \
CSRs from a Node Bootstrap Token
[bootstrap-token] Configured RBAC rules to allow certificate rotation for all node client \
certificates in the cluster
"""  # noqa: E501
ADDON_MESSAGES = """[addons] Applied essential addon: CoreDNS
[addons] Applied essential addon: kube-proxy
"""
PULL_MESSAGES = """[upgrade/preflight] Pulling images required for setting up a Kubernetes cluster
[upgrade/preflight] This might take a minute or two, depending on the speed of your internet \
connection
[upgrade/preflight] You can also perform this action beforehand using 'kubeadm config images pull'
"""


def apply(run: ProgramRun, args: list[str]) -> int:
    """kubeadm upgrade apply VERSION"""
    options, script = common.parse_flags(args, FLAGS, operands=1), run.script
    if not options.operands:
        raise build_exit_error(
            "missing one or more required arguments. Required arguments: [version]"
        )
    server = create_client(run, options)
    config = common.fetch_cluster_configuration(server)
    machine = certs.describe_control_plane_node(run, config)
    current = parse_release(str(config["kubernetesVersion"])) or get_installed_release(run)
    wanted = parse_release(options.operands[0])
    output = common.format_reading_config_message("upgrade")
    output += (
        "[upgrade/preflight] Running preflight checks\n[upgrade] Running cluster health checks\n"
    )
    try:
        if wanted is None:
            raise build_exit_error(f'couldn\'t parse Kubernetes version "{options.operands[0]}"')
        if "yes" not in options and "force" not in options:
            run.call_once(script.write, output)
            output = ""
            common.confirm(run, "upgrade", "-y")
        output += (
            f'[upgrade/preflight] You have chosen to upgrade the cluster version to "{wanted}"\n'
        )
        output += f"[upgrade/versions] Cluster version: {current}\n"
        output += f"[upgrade/versions] kubeadm version: {get_installed_release(run)}\n"
        _enforce_version_policy(current, wanted, get_installed_release(run), "force" in options)
        output += PULL_MESSAGES
        output += (
            "[upgrade/control-plane] Upgrading your static Pod-hosted control plane to version "
        )
        output += f'"{wanted}" (timeout: 5m0s)...\n'
        output += static_pods.upgrade_control_plane(
            run, server, machine._replace(version=str(wanted))
        )
    except ProgramExit:
        script.write(output)
        raise
    text = yamltext.to_yaml(freeze({**config, "kubernetesVersion": str(wanted)}))
    body = {"data": {"ClusterConfiguration": text}}
    common.request_or_fail(server, "PATCH", f"{common.CONFIG_MAPS}/kubeadm-config", body)
    output += (
        '[upload-config] Storing the configuration used in ConfigMap "kubeadm-config" in the '
        '"kube-system" Namespace\n[kubelet] Creating a ConfigMap "kubelet-config" in namespace '
        "kube-system with the configuration for the kubelets in the cluster\n"
    )
    output += (
        _write_kubelet_config(run, server, first=True)
        + BOOTSTRAP_TOKEN_MESSAGES
        + _upgrade_kube_proxy(server, wanted)
    )
    script.write(
        f"{output}\n[upgrade] SUCCESS! A control plane node of your cluster was upgraded to "
        f'"{wanted}".\n\n[upgrade] Now please proceed with upgrading the rest of the nodes by '
        "following the right order.\n"
    )
    note_kept_versions(run, current, wanted)
    return 0


def _enforce_version_policy(current: Release, wanted: Release, own: Release, force: bool) -> None:
    """Enforce the version skew policy for an upgrade. Raises ProgramExit."""
    phase, prefix = (
        "error execution phase preflight: ",
        "the version argument is invalid due to these",
    )
    lowest = Release(1, own.minor - 1, 0)
    if wanted < lowest:
        supports = "this version of kubeadm only supports deploying clusters with the control plane"
        asks = f"version >= {str(lowest)[1:]}. Current version: {wanted}"
        raise build_exit_error(f"{phase}{supports} {asks}")
    asked, fatal, skippable = f'Specified version to upgrade to "{wanted}" is', [], []
    if wanted.minor > current.minor + 1:
        fatal.append(f"{asked} too high; kubeadm can upgrade only 1 minor version at a time")
    if wanted.minor > own.minor:
        higher = f"({wanted.minor} > {own.minor}). Such an upgrade is not supported"
        than = "at least one minor release higher than the kubeadm minor release"
        fatal.append(f"{asked} {than} {higher}")
    elif wanted > own:
        how = "Upgrade kubeadm first using the tool you used to install kubeadm"
        skippable.append(f"{asked} higher than the kubeadm version {own}. {how}")
    if wanted.minor < own.minor:
        fits = f"can only be used to upgrade to Kubernetes version 1.{own.minor}"
        skippable.append(f"Kubeadm version {own} {fits}")
    if fatal:
        rows = "".join(f"\t- {row}\n" for row in fatal)
        please = "Please fix the misalignments highlighted above and try upgrading again"
        raise build_exit_error(f"{phase}{prefix} fatal errors:\n\n{rows}\n{please}")
    if skippable and not force:
        rows = "".join(f"\t- {row}\n" for row in skippable)
        raise build_exit_error(
            f"{phase}{prefix} errors:\n\n{rows}\nCan be bypassed if you pass the --force flag"
        )


def _write_kubelet_config(run: ProgramRun, server: api_client.Server, *, first: bool) -> str:
    """Rewrite the kubelet's configuration file."""
    text = common.fetch_config_map_key(
        server, "kubelet-config", "kubelet", "error execution phase kubelet-config: "
    )
    settings = {
        **documents.load_configuration(text),
        "containerRuntimeEndpoint": _get_runtime_endpoint(run),
    }
    backup = f"{KUBERNETES_DIR}/tmp/kubeadm-kubelet-config{run.now % 10**10}/config.yaml"
    run.call_once(
        back_up_and_replace, run.script, packages.CONFIG, backup, yamltext.to_yaml(freeze(settings))
    )
    files = "[upgrade/kubeconfig] The kubeconfig files for this node were successfully upgraded!\n"
    return (
        f"{files if first else ''}[upgrade] Backing up kubelet config file to {backup}\n"
        '[patches] Applied patch of type "application/strategic-merge-patch+json" to target '
        '"kubeletconfiguration"\n'
        f'[kubelet-start] Writing kubelet configuration to file "{packages.CONFIG}"\n'
        "[upgrade/kubelet-config] The kubelet configuration for this node was successfully "
        "upgraded!\n"
    )


def _get_runtime_endpoint(run: ProgramRun) -> str:
    """Return the runtime endpoint from the node's instance configuration."""
    text = run.call_once(lambda: run.script.files.text(packages.INSTANCE) or "")
    return str(documents.load_configuration(text).get("containerRuntimeEndpoint", ""))


def _upgrade_kube_proxy(server: api_client.Server, wanted: Release) -> str:
    """Update kube-proxy to the new version."""
    container = {"name": "kube-proxy", "image": f"registry.k8s.io/kube-proxy:{wanted}"}
    body = {"spec": {"template": {"spec": {"containers": [container]}}}}
    common.request_or_fail(server, "PATCH", PROXY, body)
    return ADDON_MESSAGES


def upgrade_kubelet_config(run: ProgramRun, args: list[str]) -> int:
    """kubeadm upgrade node phase kubelet-config"""
    return upgrade_node(run, args, only_kubelet=True)


def upgrade_node(run: ProgramRun, args: list[str], *, only_kubelet: bool = False) -> int:
    """kubeadm upgrade node"""
    options, script = common.parse_flags(args, FLAGS), run.script
    is_control_plane = run.call_once(
        lambda: script.files.is_file(f"{KUBERNETES_DIR}/manifests/kube-apiserver.yaml")
    )
    path = options.get(
        "kubeconfig", common.ADMIN if is_control_plane else packages.KUBELET_KUBECONFIG
    )
    server = common.connect_as_admin(run, options, path)
    prefix = "unable to fetch the kubeadm-config ConfigMap: "
    output, config = (
        common.format_reading_config_message("upgrade"),
        common.fetch_cluster_configuration(server, prefix),
    )
    if only_kubelet:
        script.write(output + _write_kubelet_config(run, server, first=False))
        return 0
    if not is_control_plane:
        skips = "Skipping phase. Not a control plane node."
        output += f"[upgrade/control-plane] {skips}\n[upgrade/kubeconfig] {skips}\n"
        output += _write_kubelet_config(run, server, first=False)
        for name in ("coredns", "kube-proxy"):
            output += (
                f"[upgrade/addon] Skipping the addon/{name} phase. Not a control plane node.\n"
            )
        script.write(output)
        return 0
    wanted = str(config["kubernetesVersion"])
    output += f"[upgrade/preflight] Running pre-flight checks\n{PULL_MESSAGES}"
    output += "[upgrade/control-plane] Upgrading your Static Pod-hosted control plane instance to "
    output += f'version "{wanted}"...\n'
    output += static_pods.upgrade_control_plane(
        run, server, certs.describe_control_plane_node(run, config)
    )
    script.write(output + _write_kubelet_config(run, server, first=True) + ADDON_MESSAGES)
    return 0
