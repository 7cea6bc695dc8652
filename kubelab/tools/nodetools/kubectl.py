"""Run kubectl on a node or in a pod, using the kubeconfig or the service account that it finds.

Upstream: the kubectl package that is installed alongside kubeadm and the kubelet.
"""

from __future__ import annotations

import contextlib
import re
from typing import Any

from kubelab.node.kubeadm import packages
from kubelab.node.runtime.process import TOKEN_PATH
from kubelab.tools.kubeconfig import access
from kubelab.tools.kubeconfig.loader import ConfigError, Kubeconfig
from kubelab.tools.kubectl import commands, filesystem, identity
from kubelab.tools.nodetools import api_client
from kubelab.tools.nodetools.kubectl_host import KubectlCall, run_kubectl
from kubelab.tools.nodetools.requests import ProgramRun

# The server that kubectl tries if no kubeconfig specifies one.
DEFAULT_CLUSTER = access.Cluster("http://localhost:8080")


def kubectl(script: Any, args: list[str]) -> Any:
    """Run `kubectl COMMAND …`."""
    return run_kubectl(script, args, _run)


def _run(run: ProgramRun, call: KubectlCall) -> int:
    script, machine, namespace = run.script, api_client.NodeEnvironment(run.script), ""
    args, words, command, stdin = call
    overrides = identity.parse_overrides(words)
    try:
        config = api_client.load_kubeconfig(machine, overrides.kubeconfig)
        server = api_client.Server(run, DEFAULT_CLUSTER, access.User(), config)
        if command not in identity.LOCAL:
            server, namespace = _select_server(run, machine, config, overrides)
        server.client_version = packages.get_installed_version(
            machine.read_text(packages.DPKG), "kubectl"
        )
        if version := re.match(r"v?(1\.\d+\.\d+)", script.process.image.tag):
            server.client_version = f"v{version[1]}"
        with filesystem.on_machine(machine):
            code, out, err = commands.execute(server, args, stdin, namespace)
    except (ConfigError, api_client.UnreachableError) as error:
        text = str(error)
        script.error(
            text if isinstance(error, OSError) else f"error: {text.removeprefix('error: ')}"
        )
        return 1
    script.write(out)
    if err:
        script.error(err.removesuffix("\n"))
    if command == "delete" and {"-i", "--interactive"} & set(words) and script.reads_terminal:
        script.error("kubelab: kubectl cannot wait for your answer here. Run it again without -i.")
    return code


def _select_server(
    run: ProgramRun,
    machine: api_client.NodeEnvironment,
    config: Kubeconfig,
    overrides: identity.Overrides,
) -> tuple[api_client.Server, str]:
    """Return the server and namespace selected by the flags and kubeconfig. Raises ConfigError."""
    with contextlib.suppress(LookupError):
        return api_client.connect(run, config, overrides)
    env = run.script.process.env
    host, port = env.get("KUBERNETES_SERVICE_HOST"), env.get("KUBERNETES_SERVICE_PORT", "443")
    mounted = machine.read_text(TOKEN_PATH)
    if not host or mounted is None:
        return api_client.Server(run, DEFAULT_CLUSTER, access.User(), config), ""
    # The CA certificate that pods receive is a placeholder, so it cannot verify the server.
    url = f"https://{f'[{host}]' if ':' in host else host}:{port}"
    cluster = {"server": url, "insecure-skip-tls-verify": True}
    user = overrides.user
    if "user" not in overrides.names and "client-certificate" not in user:
        user = {"token": mounted.strip(), **user}
    server, _ = api_client.connect(run, config, overrides._replace(cluster=cluster, user=user))
    namespace = machine.read_text(TOKEN_PATH.replace("/token", "/namespace")) or ""
    return server, namespace.strip()
