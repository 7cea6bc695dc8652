"""kubectl version: print the client and server versions.

Upstream: k8s.io/kubectl/pkg/cmd/version.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.release import CURRENT, KUBECTL_BUILD, KUSTOMIZE, get_minor
from kubelab.tools.kubectl.errors import make_command_error
from kubelab.tools.kubectl.printers import output
from kubelab.tools.kubectl.session import Session

CLIENT = {
    "major": "1",
    "minor": str(CURRENT.number),
    "gitVersion": CURRENT.version,
    **KUBECTL_BUILD,
    "compiler": "gc",
    "platform": "linux/amd64",
}


def version(session: Session, args: list[str]) -> None:
    """Run `kubectl version`."""
    flags = session.flags
    server = None if flags.on("client") else session.call("GET", "/version")
    form = flags.get_string("output")
    # On a simulated machine, the version comes from the installed package.
    own = getattr(session.cluster, "client_version", CURRENT.version)
    if form in ("yaml", "json"):
        client = {**CLIENT, "minor": str(get_minor(own)), "gitVersion": own}
        body: dict[str, Any] = {"clientVersion": client, "kustomizeVersion": KUSTOMIZE}
        if server:
            body["serverVersion"] = server
        text = output.to_yaml(body) if form == "yaml" else output.format_json_as_sent(body, 2)
        session.out.append(text + "\n")
        return
    if form:
        raise make_command_error("--output must be 'yaml' or 'json'")
    session.print(f"Client Version: {own}")
    session.print(f"Kustomize Version: {KUSTOMIZE}")
    if server:
        session.print(f"Server Version: {server['gitVersion']}")
