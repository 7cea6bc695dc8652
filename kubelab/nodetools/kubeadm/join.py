"""`kubeadm join`, which discovers a cluster and adds the machine to it as a node.

A bootstrap token establishes trust in both directions. Its secret signs the public `cluster-info`
ConfigMap, and it authenticates the node until the kubelet has its own certificate.

Upstream: cmd/kubeadm/app/cmd/join.go, phases/join and discovery/token.
"""

from __future__ import annotations

import base64
import json
import re
from typing import Any

from kubelab.api import bootstraptokens as tokens
from kubelab.api import manifests, yamltext
from kubelab.api.objects import freeze
from kubelab.api.status_conditions import is_ready
from kubelab.client.kubeconfig import access
from kubelab.kubeadm import packages
from kubelab.kubeadm.manifests import KUBERNETES_DIR, PKI
from kubelab.kubeadm.objects import RUNTIME
from kubelab.nodetools import api_client
from kubelab.nodetools.kubeadm import common
from kubelab.nodetools.kubeadm.common import build_exit_error
from kubelab.nodetools.kubeadm.tokens import compute_ca_cert_hash
from kubelab.nodetools.requests import ProgramExit, ProgramRun
from kubelab.runtime.shell.options import Options

FLAGS = (
    "control-plane discovery-token= discovery-token-ca-cert-hash= node-name= token= "
    "discovery-token-unsafe-skip-ca-verification tls-bootstrap-token="
)
# These matter only on a control plane node, which cannot join.
CONTROL_PLANE_FLAGS = "apiserver-advertise-address= apiserver-bind-port= certificate-key="
CLUSTER_INFO_PATH = "/api/v1/namespaces/kube-public/configmaps/cluster-info"
# Timeouts for discovery, the kubelet's health check and the TLS bootstrap.
DISCOVERY_SECONDS, KUBELET_SECONDS, TLS_BOOTSTRAP_SECONDS = 300.0, 240.0, 300.0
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
UNHEALTHY_MESSAGE = """[kubelet-check] The kubelet is not healthy after 4m0s

Unfortunately, an error has occurred, likely caused by:
	- The kubelet is not running
	- The kubelet is unhealthy due to a misconfiguration of the node in some way (required cgroups \
disabled)

If you are on a systemd-powered system, you can try to troubleshoot the error with the following \
commands:
	- 'systemctl status kubelet'
	- 'journalctl -xeu kubelet'

"""
NO_ENDPOINT = """
One or more conditions for hosting a new control plane instance is not satisfied.

unable to add a new control plane instance to a cluster that doesn't have a stable \
controlPlaneEndpoint address

Please ensure that:
* The cluster has a stable controlPlaneEndpoint address.
* The certificates that must be shared among control plane instances are provided.

"""


def join(run: ProgramRun, args: list[str]) -> int:
    """kubeadm join ENDPOINT --token TOKEN --discovery-token-ca-cert-hash HASH"""
    options = common.parse_flags(args, FLAGS, CONTROL_PLANE_FLAGS)
    endpoint, discovery_token, bootstrap_token = _parse_join_arguments(options)
    node = run.script.process.runtime.node
    if options.get("node-name", node) != node:
        raise build_exit_error(
            f"a simulated node cannot be renamed; omit the flag or use --node-name={node}"
        )
    output = "[preflight] Running pre-flight checks\n"
    common.enforce_preflight(run, _run_preflight_checks(run), options, output)
    try:
        info, authority = _discover_cluster(run, endpoint, discovery_token, options)
        server = _make_client(run, f"https://{endpoint}", authority, bootstrap_token)
        output += common.format_reading_config_message("preflight")
        prefix = f"{PHASE}unable to fetch the kubeadm-config ConfigMap: "
        configuration = common.fetch_cluster_configuration(server, prefix)
        if "control-plane" in options:
            _reject_control_plane_join(configuration)
        output += _start_kubelet(run, server, info, bootstrap_token)
        output += _await_kubelet(run)
    except ProgramExit:
        run.script.write(output)
        raise
    run.script.write(f"{output}{JOINED_MESSAGE}")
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


def _run_preflight_checks(run: ProgramRun) -> list[tuple[str, str]]:
    """Run the preflight checks and return the failures."""
    script = run.script

    def list_failures() -> tuple[tuple[str, str], ...]:
        failures = []
        for path in (
            f"{KUBERNETES_DIR}/kubelet.conf",
            f"{KUBERNETES_DIR}/bootstrap-kubelet.conf",
            f"{PKI}/ca.crt",
        ):
            if script.files.is_file(path):
                name = f"FileAvailable-{path.replace('/', '-')}"
                failures.append((name, f"{path} already exists"))
        if _get_systemd(run).running:
            failures.insert(len(failures) - 1, ("Port-10250", "Port 10250 is in use"))
        return tuple(failures)

    return list(run.call_once(list_failures))


def _get_systemd(run: ProgramRun) -> Any:
    """Return the node's systemd component."""
    runtime = run.script.process.runtime
    return runtime.world.components[f"systemd/{runtime.node}"]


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


def _reject_control_plane_join(configuration: Any) -> None:
    """Reject an attempt to join as a control plane node by raising ProgramExit."""
    if not configuration.get("controlPlaneEndpoint"):
        raise build_exit_error(f"{PHASE}{NO_ENDPOINT}")
    raise build_exit_error(
        f"{PHASE}adding control plane nodes is not simulated; use Cluster(etcd=3) to start "
        "with three"
    )


def _start_kubelet(run: ProgramRun, server: api_client.Server, info: Any, token: str) -> str:
    """Write the kubelet's files and start it."""
    script, phase = run.script, "error execution phase kubelet-start: "
    node = script.process.runtime.node
    existing = common.send_request(server, "GET", f"/api/v1/nodes/{node}", None, phase)
    if not existing.ok and existing.status != 404:
        raise build_exit_error(f'{phase}cannot get Node "{node}": {existing.message}')
    if existing.ok and is_ready(existing.body):
        raise build_exit_error(
            f'{phase}a Node with name "{node}" and status "Ready" already exists in the '
            "cluster. You must delete the existing Node or change the name of this new joining "
            "Node"
        )
    text = common.fetch_config_map_key(server, "kubelet-config", "kubelet", phase)
    settings = {**manifests.load_configuration(text), "containerRuntimeEndpoint": RUNTIME}
    files = {
        **packages.build_kubelet_config_files(),
        packages.CONFIG: yamltext.to_yaml(freeze(settings)),
        packages.BOOTSTRAP_KUBECONFIG: _build_bootstrap_kubeconfig(
            server.url, _extract_ca(info), token
        ),
        f"{PKI}/ca.crt": _extract_ca(info),
    }

    def begin() -> None:
        systemd = _get_systemd(run)
        systemd.stop_kubelet()
        for path, contents in files.items():
            script.files.make_directory(path.rpartition("/")[0])
            script.files.write(path, contents)
        systemd.start_kubelet()

    run.call_once(begin)
    return (
        f'[kubelet-start] Writing kubelet configuration to file "{packages.INSTANCE}"\n'
        '[patches] Applied patch of type "application/strategic-merge-patch+json" to target '
        '"kubeletconfiguration"\n'
        f'[kubelet-start] Writing kubelet configuration to file "{packages.CONFIG}"\n'
        "[kubelet-start] Writing kubelet environment file with flags to file "
        f'"{packages.FLAGS}"\n[kubelet-start] Starting the kubelet\n'
        "[kubelet-check] Waiting for a healthy kubelet at http://127.0.0.1:10248/healthz. This can "
        "take up to 4m0s\n"
    )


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


def _await_kubelet(run: ProgramRun) -> str:
    """Wait until the kubelet is healthy and has its own certificate. Raises ProgramExit."""
    script, phase = run.script, "error execution phase kubelet-start: "
    began = run.now
    # The kubelet starts listening after half a second.
    run.sleep(0.5)
    if not run.poll_until(
        lambda: run.call_once(lambda: _get_systemd(run).running), KUBELET_SECONDS
    ):
        script.write(UNHEALTHY_MESSAGE)
        url = "http://127.0.0.1:10248/healthz"
        why = f'Get "{url}": dial tcp 127.0.0.1:10248: connect: connection refused'
        raise build_exit_error(
            f"{phase}the HTTP call equal to 'curl -sSL {url}' returned error: {why}"
        )
    healthy = (run.now - began) / 1e6

    def is_registered() -> bool:
        return bool(run.call_once(lambda: script.files.is_file(packages.KUBELET_KUBECONFIG)))

    if not run.poll_until(is_registered, TLS_BOOTSTRAP_SECONDS):
        raise build_exit_error(f"{phase}context deadline exceeded")
    run.call_once(lambda: script.files.remove(packages.BOOTSTRAP_KUBECONFIG) and None)
    return (
        f"[kubelet-check] The kubelet is healthy after {json.dumps(round(healthy, 6))}ms\n"
        "[kubelet-start] Waiting for the kubelet to perform the TLS Bootstrap\n"
    )
