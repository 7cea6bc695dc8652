"""The state of a single probe: its spec, its schedule and its results so far.

Upstream: the worker in pkg/kubelet/prober/worker.go.
"""

from __future__ import annotations

from kubelab.api.objects import Obj
from kubelab.node.kubelet.prober.targets import ProbeTarget
from kubelab.node.runtime.cpu import CpuShare
from kubelab.sim.kernel import SECOND


class Probe:
    """One probe of one container, which persists across the container's restarts."""

    def __init__(self, spec: Obj, base_ns: int) -> None:
        self.spec = spec
        self.period_ns = int(spec.get("periodSeconds") or 10) * SECOND
        self.base_ns = base_ns
        self.container_id = ""
        self.result: bool | None = None
        self.run = 0
        self.last: str = ""
        # The output of the last failure.
        self.message = ""
        # The share of the CPU for which the latest request waits longer than its timeout, and the
        # same for the last one that failed.
        self.awaited_cpu: CpuShare | None = None
        self.failed_for_cpu: CpuShare | None = None
        # Why the last attempt could not run, if another one would fare no better.
        self.obstacle = ""
        # Whether the current container has been probed yet.
        self.asked = False
        self.on_hold = False
        self.timer: int | None = None
        self.deadline: int | None = None
        self.number = 0
        self.in_flight = False
        # Where the latest request went, and when the timeout for it and its redirects ends.
        self.target: ProbeTarget | None = None
        self.expires_ns = 0
        self.triggered = False
        # Whether settling should wait for the first result.
        self.awaited = True
        # Whether the probe passes in the real cluster and has not yet run in the simulation.
        self.trusted = False

    @property
    def output(self) -> str:
        """What the last failure reported, in a form that can end a sentence."""
        return self.message.strip() or "its command exited with an error"

    def reset(self, container_id: str, initial: bool | None) -> None:
        """Reset the result for a new container. The count of consecutive outcomes is kept."""
        self.container_id, self.result = container_id, initial
        self.on_hold = self.in_flight = self.triggered = self.asked = self.trusted = False
        self.obstacle = ""
        self.number += 1

    def get_threshold(self, outcome: str) -> int:
        """Return the number of consecutive outcomes needed to change the result."""
        name = "successThreshold" if outcome == "success" else "failureThreshold"
        return int(self.spec.get(name) or (1 if outcome == "success" else 3))

    def count(self, outcome: str) -> int:
        """Count a success or failure, and return the threshold for that outcome."""
        self.run = self.run + 1 if self.last == outcome else 1
        self.last, self.asked = outcome, True
        return self.get_threshold(outcome)
