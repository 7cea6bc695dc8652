"""`kubeadm join`, which discovers a cluster and adds the machine to it as a node.

A bootstrap token establishes trust in both directions. Its secret signs the public `cluster-info`
ConfigMap, and it authenticates the node until the kubelet has its own certificate.

Upstream: cmd/kubeadm/app/cmd/join.go, phases/join and discovery/token.
"""

from __future__ import annotations

import base64
import re
from functools import partial
from typing import Any

from kubelab.api.command_line import Options
from kubelab.api.credentials import bootstraptokens as tokens
from kubelab.api.formats import manifests, yamltext
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import freeze
from kubelab.node.kubeadm import packages
from kubelab.node.kubeadm.manifests import PKI
from kubelab.tools.kubeconfig import access
from kubelab.tools.nodetools import api_client
from kubelab.tools.nodetools.kubeadm import (
    api_phases,
    common,
    configuration,
    etcd_members,
    file_phases,
    node_phases,
    shared_certs,
)
from kubelab.tools.nodetools.kubeadm.common import build_exit_error
from kubelab.tools.nodetools.kubeadm.tokens import compute_ca_cert_hash, upgrade_pins
from kubelab.tools.nodetools.kubeadm.workflow import Phase, Setup, run_once, run_phases
from kubelab.tools.nodetools.kubelet_startup import get_server_url
from kubelab.tools.nodetools.requests import ProgramRun

FLAGS = (
    "control-plane discovery-token= discovery-token-ca-cert-hash= node-name= token= "
    "discovery-token-unsafe-skip-ca-verification tls-bootstrap-token="
)
CONTROL_PLANE_FLAGS = "apiserver-advertise-address= apiserver-bind-port= certificate-key="
CLUSTER_INFO_PATH = "/api/v1/namespaces/kube-public/configmaps/cluster-info"
DISCOVERY_SECONDS = TLS_BOOTSTRAP_SECONDS = 300.0
PHASE = "error execution phase preflight: "
UNSAFE = (
    'discovery.bootstrapToken.caCertHashes: Invalid value: "": using token-based discovery without '
    "caCertHashes can be unsafe. Set unsafeSkipCAVerification as true in your kubeadm config file "
    "or pass --discovery-token-unsafe-skip-ca-verification flag to continue"
)
JOINED_MESSAGE = """
This node has joined the cluster:
* Certificate signing request was sent to apiserver and a response was received.
* The Kubelet was informed of the new secure connection details.

Run 'kubectl get nodes' on the control-plane to see this node join the cluster.

"""
CONTROL_PLANE_MESSAGE = """
This node has joined the cluster and a new control plane instance was created:

* Certificate signing request was sent to apiserver and approval was received.
* The Kubelet was informed of the new secure connection details.
* Control plane label and taint were applied to the new node.
* The Kubernetes control plane instances scaled up.
* A new etcd member was added to the local/stacked etcd cluster.

Run 'kubectl get nodes' to see this node join the cluster.

"""
UNMET_CONDITIONS = """
One or more conditions for hosting a new control plane instance is not satisfied.

{}

Please ensure that:
* The cluster has a stable controlPlaneEndpoint address.
* The certificates that must be shared among control plane instances are provided.

"""
NO_ENDPOINT = (
    "unable to add a new control plane instance to a cluster that doesn't have a stable "
    "controlPlaneEndpoint address"
)
INIT_ONLY_PHASES = ("kubeconfig/super-admin", "kubeconfig/kubelet", "etcd/local")


def join(run: ProgramRun, args: list[str]) -> int:
    """kubeadm join ENDPOINT --token TOKEN --discovery-token-ca-cert-hash HASH [--control-plane]"""
    options = common.parse_flags(args, f"{FLAGS} {CONTROL_PLANE_FLAGS}", operands=len(args))
    endpoint, discovery_token, bootstrap_token = _parse_join_arguments(options)
    common.require_kubeadm_machine(run)
    setup = Setup(run, options, configuration.describe_machine(run))
    if options.get("node-name", node := setup.machine.name) != node:
        raise build_exit_error(
            f"a simulated node cannot be renamed; omit the flag or use --node-name={node}"
        )
    run_phases(setup, {"preflight": _run_preflight_checks})
    info, authority = run_once(
        run, lambda: _discover_cluster(run, endpoint, discovery_token, options)
    )
    url = get_server_url(info[tokens.KUBECONFIG_KEY])
    server = _make_client(run, url, authority, bootstrap_token)
    setup.print(common.format_reading_config_message("preflight").rstrip())
    prefix = f"{PHASE}unable to fetch the kubeadm-config ConfigMap: "
    config = run_once(run, lambda: freeze(common.fetch_cluster_configuration(server, prefix)))
    phases: dict[str, Phase] = {
        "kubelet-start": partial(_start_kubelet, server, authority, bootstrap_token),
        "kubelet-wait-bootstrap": _await_kubelet,
    }
    if "control-plane" in options:
        setup.machine = configuration.resolve(run, options, config)
        phases = {
            "preflight": _prepare_control_plane,
            "control-plane-prepare/download-certs": partial(shared_certs.download, server),
            **{
                f"control-plane-prepare/{name}": phase
                for name, phase in file_phases.PHASES.items()
                if name not in INIT_ONLY_PHASES
            },
            "check-etcd": etcd_members.check_health,
            **phases,
            "etcd-join": etcd_members.add_member,
            "control-plane-join/mark-control-plane": api_phases.mark_control_plane,
            "wait-control-plane": node_phases.wait_for_components,
        }
    run_phases(setup, phases)
    run.script.write(CONTROL_PLANE_MESSAGE if "control-plane" in options else JOINED_MESSAGE)
    return 0


def _parse_join_arguments(options: Options) -> tuple[str, str, str]:
    """Return the endpoint, the discovery token and the TLS bootstrap token. Raises ProgramExit."""
    if not options.operands:
        raise build_exit_error('discovery: Invalid value: "": bootstrapToken or file must be set')
    both = options.get("token")
    discovery_token = options.get("discovery-token", both)
    bootstrap_token = options.get("tls-bootstrap-token", both)
    errors = []
    if not options.get_list("discovery-token-ca-cert-hash") and (
        "discovery-token-unsafe-skip-ca-verification" not in options
    ):
        errors.append(UNSAFE)
    for name, token in (
        ("bootstrapToken.token", discovery_token),
        ("tlsBootstrapToken", bootstrap_token),
    ):
        if not tokens.TOKEN_PATTERN.fullmatch(token):
            prefix = f'discovery.{name}: Invalid value: "{token}"'
            errors.append(f"{prefix}: the bootstrap token is invalid")
    if errors:
        raise build_exit_error(errors[0] if len(errors) == 1 else f"[{', '.join(errors)}]")
    return options.operands[0].removeprefix("https://"), discovery_token, bootstrap_token


def _run_preflight_checks(setup: Setup) -> None:
    setup.print("[preflight] Running pre-flight checks")
    failures = [
        *node_phases.check_files(setup, packages.KUBELET_KUBECONFIG, packages.BOOTSTRAP_KUBECONFIG),
        *node_phases.check_services(setup),
    ]
    if "control-plane" in setup.options:
        failures += node_phases.check_control_plane(setup)
    else:
        failures += node_phases.check_files(setup, f"{PKI}/ca.crt")
    common.enforce_preflight(setup.run, failures, setup.options, "")


def _make_client(run: ProgramRun, url: str, authority: str, token: str = "") -> api_client.Server:
    """Create an API client. Without a CA certificate, the server is not verified."""
    where = access.Cluster(url, authority.encode() or None, insecure=not authority)
    return api_client.Server(run, where, access.User(token))


def _discover_cluster(
    run: ProgramRun, endpoint: str, token: str, options: Options
) -> tuple[Any, str]:
    """Fetch and verify `cluster-info`, and return its data and the CA certificate. Raises
    ProgramExit.
    """
    server, why = _make_client(run, f"https://{endpoint}", ""), [""]
    pins = options.get_list("discovery-token-ca-cert-hash")
    pins = upgrade_pins(pins, run.script.process.runtime.world.pki_seed)
    prefix = f"{PHASE}couldn't validate the identity of the API Server: "
    for pin in pins:
        kind, colon, _ = pin.partition(":")
        if kind != "sha256" or not colon:
            what = f'unknown hash format "{kind}". Known format(s) are: sha256'
            raise build_exit_error(f"{prefix}invalid discovery token CA certificate hash: {what}")

    def fetch_cluster_info() -> Any:
        try:
            response = server.request(
                "GET", CLUSTER_INFO_PATH, None, {"Accept": "application/json"}
            )
        except api_client.UnreachableError as error:
            request = f'Get "https://{endpoint}{CLUSTER_INFO_PATH}?timeout=10s": {error.reason}'
            why[0] = f"failed to request the cluster-info ConfigMap: {request}"
            return None
        if not response.ok:
            why[0] = f"failed to request the cluster-info ConfigMap: {response.message}"
            return None
        data = response.body.get("data") or {}
        why[0] = _verify_cluster_info(data, token, pins)
        return None if why[0] else data

    data = run.poll_until(fetch_cluster_info, DISCOVERY_SECONDS, 5.0)
    if data is None:
        raise build_exit_error(f"{prefix}{why[0]}")
    return data, _extract_ca(data)


def _extract_ca(data: Any) -> str:
    match = re.search(r"certificate-authority-data: (\S+)", data.get(tokens.KUBECONFIG_KEY, ""))
    return base64.b64decode(match[1]).decode() if match else ""


def _verify_cluster_info(data: Any, token: str, pins: list[str]) -> str:
    """Verify the signature and CA hash of `cluster-info`, and return any error message."""
    token_id, _, token_secret = token.partition(".")
    signed, text = (
        data.get(f"{tokens.SIGNATURE_KEY_PREFIX}{token_id}"),
        data.get(tokens.KUBECONFIG_KEY, ""),
    )
    if not signed:
        lacks = "could not find a JWS signature in the cluster-info ConfigMap for token ID"
        return f'{lacks} "{token_id}"'
    if signed != tokens.compute_detached_signature(text, token_id, token_secret):
        return (
            "failed to verify JWS signature of received cluster info object, can't trust this "
            "API Server"
        )
    pin = compute_ca_cert_hash(_extract_ca(data))
    if pins and pin not in pins:
        prefix = "cluster CA found in cluster-info ConfigMap is invalid: none of the public keys"
        return f'{prefix} "{pin}" are pinned'
    return ""


def _prepare_control_plane(setup: Setup) -> None:
    """Check that the cluster can have another control plane node, and pull its images."""
    if not setup.machine.endpoint:
        raise build_exit_error(UNMET_CONDITIONS.format(NO_ENDPOINT))
    for file in () if setup.options.get("certificate-key") else shared_certs.FILES:
        if not setup.read(path := f"{PKI}/{file}"):
            why = f"failure loading certificate for CA: open {path}: no such file or directory"
            raise build_exit_error(UNMET_CONDITIONS.format(why))
    setup.runtime.control_plane_slot = etcd_members.choose_slot(setup.runtime)
    node_phases.pull_images(setup)


def _start_kubelet(server: api_client.Server, authority: str, token: str, setup: Setup) -> None:
    """Write the kubelet's files and start it."""
    node = setup.machine.name
    existing = common.send_request(server, "GET", f"/api/v1/nodes/{node}")
    if not existing.ok and existing.status != 404:
        raise build_exit_error(f'cannot get Node "{node}": {existing.message}')
    if existing.ok and is_ready(existing.body):
        raise build_exit_error(
            f'a Node with name "{node}" and status "Ready" already exists in the cluster. You '
            "must delete the existing Node or change the name of this new joining Node"
        )
    text = common.fetch_config_map_key(server, "kubelet-config", "kubelet")
    kubeconfig = _build_bootstrap_kubeconfig(server.url, authority, token)
    setup.write({packages.BOOTSTRAP_KUBECONFIG: kubeconfig, f"{PKI}/ca.crt": authority})
    node_phases.start_kubelet(setup, manifests.load_configuration(text))


def _build_bootstrap_kubeconfig(url: str, authority: str, token: str) -> str:
    """Build the kubelet's bootstrap kubeconfig."""
    user, data = "tls-bootstrap-token-user", base64.b64encode(authority.encode()).decode()
    return yamltext.to_yaml(
        freeze(
            {
                "apiVersion": "v1",
                "kind": "Config",
                "current-context": f"{user}@kubernetes",
                "clusters": [
                    {
                        "name": "kubernetes",
                        "cluster": {
                            "certificate-authority-data": data,
                            "server": url,
                        },
                    }
                ],
                "contexts": [
                    {
                        "name": f"{user}@kubernetes",
                        "context": {
                            "cluster": "kubernetes",
                            "user": user,
                        },
                    }
                ],
                "users": [{"name": user, "user": {"token": token}}],
            }
        )
    )


def _await_kubelet(setup: Setup) -> None:
    """Wait until the kubelet is healthy and has its own certificate. Raises ProgramExit."""
    run = setup.run
    node_phases.wait_for_kubelet(setup)
    setup.print("[kubelet-start] Waiting for the kubelet to perform the TLS Bootstrap")
    if not run.poll_until(lambda: setup.read(packages.KUBELET_KUBECONFIG), TLS_BOOTSTRAP_SECONDS):
        raise build_exit_error("context deadline exceeded")
    run.call_once(run.script.files.remove, packages.BOOTSTRAP_KUBECONFIG)
