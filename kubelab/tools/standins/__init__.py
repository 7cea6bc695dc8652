"""Stand-ins for the `minikube`, `kind`, `k3d` and `docker` commands that lab sheets use.

A `Workstation` represents the learner's computer: its clusters, its Docker images and the ports
that it can reach. `run` applies one command line to it. Nothing here starts a real program or opens
a socket, so the same code serves `kubelab shell` and the terminal in a browser. The parts that need
a real computer are in `kubelab.cli.background`.

See also: `docs/reference/lab-sheets.md`.
"""

from kubelab.tools.standins.dispatch import COMMANDS, run
from kubelab.tools.standins.invocation import (
    Files,
    Invocation,
    OpenNodeShell,
    OpenUrl,
    Result,
    RunKubectl,
)
from kubelab.tools.standins.local_cluster import LocalCluster
from kubelab.tools.standins.routes import Destination
from kubelab.tools.standins.workstation import Workstation

__all__ = [
    "COMMANDS",
    "Destination",
    "Files",
    "Invocation",
    "LocalCluster",
    "OpenNodeShell",
    "OpenUrl",
    "Result",
    "RunKubectl",
    "Workstation",
    "run",
]
