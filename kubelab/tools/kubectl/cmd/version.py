"""kubectl version: print the client and server versions.

Upstream: k8s.io/kubectl/pkg/cmd/version.
"""

from __future__ import annotations

from typing import Any

from kubelab.tools.kubectl.errors import make_command_error
from kubelab.tools.kubectl.printers import output
from kubelab.tools.kubectl.session import Session

CLIENT_VERSION = "v1.37.1"
CLIENT = {
    "major": "1",
    "minor": "37",
    "gitVersion": CLIENT_VERSION,
    "gitCommit": "f78e722310e50bcaca9276be22276d9e91d91308",
    "gitTreeState": "clean",
    "buildDate": "2026-09-23T17:10:04Z",
    "goVersion": "go1.26.8",
    "compiler": "gc",
    "platform": "linux/amd64",
}
KUSTOMIZE_VERSION = "v5.8.1"


def version(session: Session, args: list[str]) -> None:
    """Run `kubectl version`."""
    flags = session.flags
    server = None if flags.on("client") else session.call("GET", "/version")
    form = flags.get_string("output")
    if form in ("yaml", "json"):
        body: dict[str, Any] = {"clientVersion": CLIENT, "kustomizeVersion": KUSTOMIZE_VERSION}
        if server:
            body["serverVersion"] = server
        text = output.to_yaml(body) if form == "yaml" else output.format_json_as_sent(body, 2)
        session.out.append(text + "\n")
        return
    if form:
        raise make_command_error("--output must be 'yaml' or 'json'")
    # On a simulated machine, the version comes from the installed package.
    session.print(f"Client Version: {getattr(session.cluster, 'client_version', CLIENT_VERSION)}")
    session.print(f"Kustomize Version: {KUSTOMIZE_VERSION}")
    if server:
        session.print(f"Server Version: {server['gitVersion']}")
