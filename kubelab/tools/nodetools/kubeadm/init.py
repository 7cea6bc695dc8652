"""`kubeadm init`, which turns a machine into the first control plane node, whole or by phase.

Upstream: cmd/kubeadm/app/cmd/init.go.
"""

from __future__ import annotations

from dataclasses import replace

from kubelab.api.command_line import NotSimulated, Options
from kubelab.network import hosts, load_balancer
from kubelab.node.kubeadm.processes import FIRST_NODE
from kubelab.node.kubelet.static_pods import DIRECTORY as MANIFESTS
from kubelab.tools.nodetools.kubeadm import (
    api_phases,
    common,
    configuration,
    file_phases,
    node_phases,
    shared_certs,
    tokens,
)
from kubelab.tools.nodetools.kubeadm.common import build_exit_error
from kubelab.tools.nodetools.kubeadm.versions import get_installed_release, parse_release
from kubelab.tools.nodetools.kubeadm.workflow import Phase, Setup, run_phases
from kubelab.tools.nodetools.requests import ProgramRun

INIT = replace(
    common.KUBEADM.extend(
        "config= token= token-ttl= upload-certs skip-token-print skip-certificate-key-print "
        + " ".join(f"{flag}=" for flag in configuration.FIELD_FLAGS.values()),
        refused={
            "dry-run": "Run the command on c.fork() instead.",
            "patches=": "Use extraArgs in --config, or edit the manifests afterward.",
        },
    ),
    ignored="image-repository= feature-gates=",
)
SUCCESS_MESSAGE = """
Your Kubernetes control-plane has initialized successfully!

To start using your cluster, you need to run the following as a regular user:

  mkdir -p $HOME/.kube
  sudo cp -i /etc/kubernetes/admin.conf $HOME/.kube/config
  sudo chown $(id -u):$(id -g) $HOME/.kube/config

Alternatively, if you are the root user, you can run:

  export KUBECONFIG=/etc/kubernetes/admin.conf
"""


def run_preflight(setup: Setup) -> None:
    setup.print("[preflight] Running pre-flight checks")
    failures = [*node_phases.check_control_plane(setup), *node_phases.check_services(setup)]
    installed, wanted = get_installed_release(setup.run), parse_release(setup.machine.version)
    if wanted and installed.minor > wanted.minor:
        why = "the kubelet version is higher than the control plane version"
        failures.append(("KubeletVersion", why))
    common.enforce_preflight(setup.run, failures, setup.options, "")
    _check_first_node(setup)
    node_phases.pull_images(setup)


def _check_first_node(setup: Setup) -> None:
    """Refuse to create a second cluster, or one whose endpoint leads nowhere."""
    parts = setup.runtime.world.components
    if setup.runtime.control_plane_slot != FIRST_NODE or any(
        name.startswith("etcd-") and name != "etcd-1" and not part.stopped
        for name, part in parts.peek_items()
    ):
        raise NotSimulated("a second cluster", "Use `kubeadm join` on this machine.")
    host = setup.machine.endpoint.partition(":")[0]
    names = {
        setup.machine.name: setup.machine.address,
        **hosts.parse(setup.read("/etc/hosts") or ""),
    }
    if host and f"door/{names.get(host, host)}" not in parts:
        address = load_balancer.ADDRESS if load_balancer.NAME in parts else setup.machine.address
        raise NotSimulated(
            f"a load balancer at {host}",
            f"Use the endpoint {address}:6443, or a name that /etc/hosts maps to that address.",
        )


def wait_for_control_plane(setup: Setup) -> None:
    setup.print(
        "[wait-control-plane] Waiting for the kubelet to boot up the control plane as static Pods "
        f'from directory "{MANIFESTS}"'
    )
    node_phases.wait_for_kubelet(setup)
    node_phases.wait_for_components(setup)


def finalize_kubelet(setup: Setup) -> None:
    """Do nothing, because kubelet.conf refers to the rotated certificate from the start."""


def show_join_command(setup: Setup) -> None:
    options, withheld = setup.options, "<value withheld>"
    token = withheld if "skip-token-print" in options else options.get("token")
    command = tokens.join_command(common.connect_as_admin(setup.run, options), token)
    command = command.replace(" --discovery", " \\\n\t--discovery")
    setup.print(SUCCESS_MESSAGE)
    if load_balancer.is_manual(setup.runtime.world):
        from kubelab.network.plugin_manifests import POD_NETWORK_PATH

        setup.print(
            "You should now deploy a pod network to the cluster.",
            f'kubelab: run "kubectl apply -f {POD_NETWORK_PATH}", or apply the usual URL of '
            "Flannel or Calico.\n",
        )
    if setup.machine.endpoint:
        key = (
            withheld if "skip-certificate-key-print" in options else options.get("certificate-key")
        )
        how, flags = "", f"--control-plane --certificate-key {key}"
        if "upload-certs" not in options:
            how = "by copying certificate authorities\n"
            how += "and service account keys on each node and then "
            flags = "--control-plane"
        setup.print(
            f"You can now join any number of control-plane nodes {how}running the following "
            f"command on each as root:\n\n  {command} \\\n\t{flags}\n"
        )
    setup.print(
        "Then you can join any number of worker nodes by running the following on each as root:",
        f"\n{command} ",
    )


PHASES: dict[str, Phase] = {
    "preflight": run_preflight,
    **file_phases.PHASES,
    "kubelet-start": node_phases.start_kubelet,
    "wait-control-plane": wait_for_control_plane,
    "upload-config/kubeadm": api_phases.upload_cluster_configuration,
    "upload-config/kubelet": api_phases.upload_kubelet_configuration,
    "upload-certs": shared_certs.upload,
    "mark-control-plane": api_phases.mark_control_plane,
    "bootstrap-token": api_phases.create_bootstrap_token,
    "kubelet-finalize/enable-client-cert-rotation": finalize_kubelet,
    "addon/coredns": api_phases.install_coredns,
    "addon/kube-proxy": api_phases.install_kube_proxy,
    "addon/kubelab": api_phases.install_kubelab_addons,
    "show-join-command": show_join_command,
}


def _select(name: str) -> list[str]:
    """Return a phase with its subphases."""
    return [one for one in PHASES if name in (one, one.partition("/")[0])]


def _prepare(run: ProgramRun, options: Options) -> Setup:
    common.require_kubeadm_machine(run)
    config = run.call_once(configuration.load_file, run, options)
    setup = Setup(run, options, configuration.resolve(run, options, config.fields), config)
    if not setup.runtime.control_plane_slot:
        raise NotSimulated(
            f"creating a cluster on {setup.machine.name}",
            "Run `kubeadm init` on the first control plane machine, and `kubeadm join` here.",
        )
    INIT.report_ignored(options, "kubeadm", setup.warn)
    options.add("token", options.get("token") or tokens.generate_token(run))
    options.add("certificate-key", options.get("certificate-key") or shared_certs.generate_key(run))
    return setup


def init(run: ProgramRun, args: list[str]) -> int:
    """kubeadm init [--pod-network-cidr CIDR] [--control-plane-endpoint HOST] [--config FILE]"""
    options = INIT.parse(args)
    if options.operands:
        raise build_exit_error(f'unknown command "{options.operands[0]}" for "kubeadm init"')
    setup, skipped = _prepare(run, options), []
    for name in options.get_list("skip-phases"):
        if not _select(name):
            raise build_exit_error(f"invalid phase name: {name}")
        skipped += _select(name)
    setup.print(f"[init] Using Kubernetes version: {setup.machine.version}")
    run_phases(setup, {name: phase for name, phase in PHASES.items() if name not in skipped})
    return 0


def init_phase(run: ProgramRun, args: list[str]) -> int:
    """kubeadm init phase PHASE [SUBPHASE|all]"""
    options = INIT.parse(args)
    name = "/".join(options.operands)
    names = _select(name.removesuffix("/all"))
    if not names or (names != [name] and not name.endswith("/all")):
        group = _select(name.partition("/")[0])
        choices = [one.partition("/")[2] for one in group if "/" in one]
        choices = ["all", *choices] if choices else [one.partition("/")[0] for one in PHASES]
        what = (
            "subcommand is required"
            if names or not name
            else f'invalid subcommand "{options.operands[-1]}"'
        )
        raise build_exit_error(f"{what}; use one of: {', '.join(dict.fromkeys(choices))}")
    run_phases(_prepare(run, options), {one: PHASES[one] for one in names})
    return 0
