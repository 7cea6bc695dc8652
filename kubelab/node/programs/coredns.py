"""The container in which the CoreDNS component runs."""

from __future__ import annotations

from typing import Any

from kubelab.node.runtime.hosted import HostedProgram
from kubelab.node.runtime.process import Process


class CoreDns(HostedProgram):
    """The CoreDNS container, which can keep serving for a while after SIGTERM."""

    def signal(self, process: Process, name: str) -> None:
        """On SIGTERM, keep serving for the lameduck period set in the Corefile."""
        server: Any = process.runtime.world.components.get(self.component)
        seconds = getattr(server, "lameduck_seconds", 0.0)
        if name != "SIGTERM" or "lameduck" in process.timers:
            return
        process.log("[INFO] SIGTERM: Shutting down servers then terminating")
        if not seconds:
            process.exit(0)
            return
        process.log(f"[INFO] plugin/health: Going into lameduck mode for {seconds:g}s")
        process.after(seconds, "lameduck", goal="shut down")

    def timer(self, process: Process, name: str) -> None:
        process.exit(0)
