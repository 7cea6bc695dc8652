"""Hands a command line to the stand-in that it names."""

from __future__ import annotations

from kubelab.tools.standins import docker, k3d, kind, minikube
from kubelab.tools.standins.invocation import Invocation, Result
from kubelab.tools.standins.workstation import Workstation

_TOOLS = {tool.name: tool for tool in (minikube.TOOL, kind.TOOL, k3d.TOOL, docker.TOOL)}
COMMANDS = tuple(_TOOLS)


def run(workstation: Workstation, invocation: Invocation) -> Result:
    """Run a command line whose first word is one of `COMMANDS`."""
    return _TOOLS[invocation.argv[0]].run(workstation, invocation)
