"""An adapter that gives kubelab the same interface as the real control plane."""

from __future__ import annotations

import os
from typing import Any

from kubelab import Cluster
from kubelab.sim.tree import thaw
from kubelab.tools.kubectl.commands import execute
from tests.stories.realplane.kubelets import NODES, node


class Lab:
    """A simulated cluster with the same nodes, the built-in kubectl and virtual time."""

    calm = 4.0

    def __init__(self) -> None:
        self.cluster = Cluster(nodes=[node(name) for name in NODES], dns=False)
        self.sleep = self.cluster.run
        self.stop_node = self.cluster.faults.stop_node
        self.start_node = self.cluster.faults.start_node
        self.sleep(5)

    def send(
        self, method: str, path: str, body: Any = None, headers: dict[str, str] | None = None
    ) -> tuple[int, Any, list[str]]:
        """Return the status code, body and warnings. A watch returns a list of events."""
        response = self.cluster.request(
            method, path, body, {"User-Agent": "story/1", **(headers or {})}
        )
        warnings = response.headers.get("Warning", "").splitlines()
        if "watch=true" in path and response.ok:
            self.sleep(3)
            return response.status, [thaw(event) for event in response.body.events], warnings
        return response.status, thaw(response.body), warnings

    def kubectl(self, words: list[str], folder: str) -> tuple[int, str, str]:
        """Run the built-in kubectl and return its exit code, stdout and stderr."""
        before = os.getcwd()
        os.chdir(folder)
        try:
            code, text, errors = execute(self.cluster, words)
            return code, text, errors.rstrip("\n") if code else errors
        finally:
            os.chdir(before)

    def close(self) -> None:
        """Do nothing, because there are no processes to stop."""
