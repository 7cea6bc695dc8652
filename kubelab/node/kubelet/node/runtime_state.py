"""The health of the container runtime, as the kubelet sees it.

The kubelet checks the runtime's status every 5 seconds and relists its containers every second (the
PLEG). After 30 seconds without a status, the runtime is considered down and the node is not ready.
After three minutes without a relist, the PLEG is reported as unhealthy too. Containers may keep
running during the outage and are rediscovered afterward. No pods are synced until then, and once
the runtime is down, pod updates are queued as well.

Upstream: pkg/kubelet/runtime.go, and syncLoop and StartGarbageCollection in kubelet.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.api.formats import durations
from kubelab.api.objects import Obj
from kubelab.node.runtime.cri.api import CONNECTION_LOST, CallResult
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import Reason

if TYPE_CHECKING:
    from kubelab.node.kubelet.kubelet import Kubelet

CHECK_NS = 5 * SECOND
RUNTIME_TIMEOUT_NS = 30 * SECOND
RELIST_NS = SECOND
RELIST_THRESHOLD_NS = 180 * SECOND
DOWN = "container runtime is down"
# The periods of container and image garbage collection, keyed by the failure Event's reason.
GC_PERIODS_NS = {"ContainerGCFailed": 60 * SECOND, "ImageGCFailed": 300 * SECOND}


class RuntimeState:
    """Tracks the health of one node's container runtime."""

    def __init__(self, kubelet: Kubelet) -> None:
        self.kubelet = kubelet
        self.begun_ns = self.looked_ns = kubelet.now
        # Pod updates received while the runtime was down, as pairs of old and new objects.
        self.deferred_updates: list[tuple[Obj | None, Obj | None]] = []

    def _count_periods(self, ns: int, period_ns: int) -> int:
        """Return the number of whole periods between kubelet startup and `ns`."""
        return max(0, ns - self.begun_ns) // period_ns

    def _get_ns_since_success(self, period_ns: int) -> int:
        """Return the time since a periodic check last succeeded, or 0 if the runtime is up."""
        kubelet = self.kubelet
        if not kubelet.runtime.stopped:
            return 0
        last = self._count_periods(kubelet.runtime.left_ns, period_ns)
        return kubelet.now - self.begun_ns - last * period_ns

    def find_deadline(self, stopped_ns: int) -> int:
        """Return when a runtime that stopped at `stopped_ns` is considered down."""
        last = self._count_periods(stopped_ns, CHECK_NS)
        return self.begun_ns + last * CHECK_NS + RUNTIME_TIMEOUT_NS

    @property
    def down(self) -> bool:
        """Whether the runtime has been unreachable long enough to be considered down."""
        runtime = self.kubelet.runtime
        return runtime.stopped and self.kubelet.now >= self.find_deadline(runtime.left_ns)

    def get_runtime_errors(self) -> tuple[str, ...]:
        """Return the runtime errors that make the node not ready."""
        errors = (DOWN,) if self.down else ()
        silent = self._get_ns_since_success(RELIST_NS)
        if silent <= RELIST_THRESHOLD_NS:
            return errors
        seconds, rest = divmod(silent, SECOND)
        ago = durations.format_go(seconds).removesuffix("s") + f".{rest:09d}".rstrip("0").rstrip(
            "."
        )
        return (
            *errors,
            f"PLEG is not healthy: pleg was last seen active {ago}s ago; "
            f"threshold is {durations.format_go(RELIST_THRESHOLD_NS // SECOND)}",
        )

    def record_gc_failures(self) -> None:
        """Record Events for garbage collection runs that have failed since the last check."""
        kubelet, before = self.kubelet, self.looked_ns
        self.looked_ns = kubelet.now
        if not kubelet.runtime.stopped:
            return
        since = max(before, kubelet.runtime.left_ns)
        node = kubelet.node
        for reason, period in GC_PERIODS_NS.items():
            turns = self._count_periods(kubelet.now, period)
            # Image garbage collection reports only from its second consecutive failure.
            first = self._count_periods(kubelet.runtime.left_ns, period) + (
                reason == "ImageGCFailed"
            )
            if turns > max(first, self._count_periods(since, period)):
                text = kubelet.runtime.unavailable()
                node.recorder.event(node.reference, "Warning", reason, text)

    def defer_update(self, old: Obj | None, new: Obj | None) -> bool:
        """Queue a pod update if the runtime is down, and return whether it was queued."""
        if self.deferred_updates or self.down:
            self.deferred_updates.append((old, new))
            return True
        return False

    # The connection to the runtime.

    def update_hold(self) -> None:
        """Record which status report will say that a stopped runtime is down."""
        kubelet = self.kubelet
        if kubelet.runtime.stopped and not self.down:
            until_ns = kubelet.find_next_report(self.find_deadline(kubelet.runtime.left_ns))
            kubelet.hold(kubelet.subject, Reason.RUNTIME, until_ns=until_ns)
        else:
            kubelet.release(kubelet.subject, "runtime")

    def on_disconnected(self) -> None:
        """Fail all pending calls because the runtime closed the connection."""
        self.update_hold()
        for call_id in list(self.kubelet.cri_calls):
            self.kubelet.cri_answered(call_id, CallResult(False, None, CONNECTION_LOST))

    def schedule_resume(self) -> None:
        """Schedule pod syncing to resume at the next check of the runtime."""
        kubelet = self.kubelet
        kubelet.release(kubelet.subject, "runtime")
        away = kubelet.now - max(kubelet.runtime.left_ns, self.begun_ns)
        period = CHECK_NS if away >= RUNTIME_TIMEOUT_NS else RELIST_NS
        due = self.begun_ns + (self._count_periods(kubelet.now, period) + 1) * period
        kubelet.after((due - kubelet.now) / SECOND, "resume")

    def resume(self) -> None:
        """Apply the queued pod updates, then sync all pods."""
        kubelet = self.kubelet
        updates, self.deferred_updates = self.deferred_updates, []
        for old, new in updates:
            kubelet.on_pod(old, new)
        workers = list(kubelet.workers.values())
        kubelet.note(pods=[worker.key for worker in workers])
        for worker in workers:
            worker.stopping.retry()
            worker.sync()
