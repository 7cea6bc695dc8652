"""Crash loop backoff: decide whether an exited container can restart now or must wait.

Only exits observed at the start of a pass count. A container that the pass itself killed restarts
immediately, unless an earlier instance is still in backoff. While a container waits, the worker
syncs at least once a minute and records a BackOff Event each time.

Upstream: doBackOff in pkg/kubelet/kuberuntime/kuberuntime_manager.go, and completeWork in
pkg/kubelet/pod_workers.go.
"""

from __future__ import annotations

import json
from typing import TYPE_CHECKING

from kubelab.api.formats import durations
from kubelab.api.objects import EMPTY, NOTHING, Obj, get, name_of, namespace_of
from kubelab.node.kubelet.pod import container_actions
from kubelab.node.runtime.cri.api import EXITED, ContainerStatus
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import Reason

if TYPE_CHECKING:
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

MAX_SLEEP_NS = 60 * SECOND


class ContainerRestarter:
    """Restarts the containers of one pod, with backoff."""

    def __init__(self, worker: PodWorker) -> None:
        self.worker = worker
        # The containers that had exited at the start of the pass, by name.
        self.ended: dict[str, ContainerStatus] = {}
        # For each name, the ID of the exited container in backoff and the time of the last Event.
        self.told: dict[str, tuple[str, int]] = {}
        # The values of the hold for each container whose last start has failed to get its image.
        self.pull_failures: dict[str, Obj] = {}

    @property
    def bounded(self) -> bool:
        """Whether restarts will eventually stop, because the pod's Job has a backoff limit."""
        owners = get(self.worker.pod, "metadata", "ownerReferences", default=NOTHING)
        return bool(self.told) and any(owner["kind"] == "Job" for owner in owners)

    def record_exits(self) -> None:
        """Record which containers have exited, at the start of a pass."""
        self.ended = {r.name: r for r in self.worker.get_container_statuses() if r.state == EXITED}
        self.worker.stopping.forget_earlier_kills()

    def begin(self, name: str) -> None:
        """Start a container unless it is in backoff."""
        worker, kubelet = self.worker, self.worker.kubelet
        key, before = self._get_backoff_key(name), self.ended.get(name)
        if before is not None:
            left = kubelet.restarts.get_remaining_ns(key, before.finished_ns, kubelet.now)
            if left:
                self._back_off(name, before, left)
                return
            kubelet.restarts.bump(key, before.finished_ns, kubelet.now)
        sandbox, newest = worker.sandbox, worker.get_latest_containers().get(name)
        again = newest is not None and sandbox is not None and newest.sandbox_id == sandbox.id
        if kubelet.runtime.immutable_pods and again and sandbox is not None:
            self.ended = {}
            worker.sandboxing.recreate_sandbox(sandbox, name)
        else:
            worker.starting.begin(name)

    def _get_backoff_key(self, name: str) -> str:
        """Return the backoff key. Changing the image or resources resets the backoff."""
        entry = container_actions.find_container(self.worker.pod, name)
        container = entry[0] if entry else EMPTY
        size = json.dumps(container.get("resources") or {}, sort_keys=True)
        return f"{self.worker.uid}/{name}/{container.get('image', '')}/{size}"

    def _hold(self, name: str, before: ContainerStatus, seconds: float, until_ns: int) -> None:
        """Record what the backoff is for. A restart that cannot pull its image also counts."""
        worker, slot = self.worker, f"start/{name}"
        entry = container_actions.find_container(worker.pod, name)
        failure = self.pull_failures.get(name)
        if entry and failure and failure["image"] == entry[0].get("image"):
            worker.hold(Reason.PULL_FAILED, slot, until_ns=until_ns, container=name, **failure)
            return
        worker.hold(
            Reason.CRASH_BACK_OFF,
            slot,
            until_ns=until_ns,
            container=name,
            exit_code=before.exit_code,
            exit_reason=before.reason,
            seconds=seconds,
            **worker.stopping.get_kill_values(name),
        )

    def _back_off(self, name: str, before: ContainerStatus, left_ns: int) -> None:
        """Delay a restart, record an Event, and report CrashLoopBackOff from the next pass on."""
        worker, now = self.worker, self.worker.kubelet.now
        wait = worker.kubelet.restarts.wait_seconds(self._get_backoff_key(name))
        pod_id = f"{name_of(worker.pod)}_{namespace_of(worker.pod)}({worker.uid})"
        reported_id, reported_ns = self.told.get(name, ("", 0))
        if reported_id != before.id or now - reported_ns >= MAX_SLEEP_NS:
            self.told[name] = (before.id, now)
            message = f"Back-off restarting failed container {name} in pod {pod_id}"
            entry = container_actions.find_container(worker.pod, name)
            worker.record_event("Warning", "BackOff", message, entry[1] if entry else "")
        text = (
            f"back-off {durations.format_go(wait)} restarting failed container={name} pod={pod_id}"
        )
        # If this pass has killed a later instance, the next pass counts the delay from that exit.
        was_killed = worker.get_latest_containers().get(name, before).id != before.id
        left_seconds = wait if was_killed else left_ns / SECOND
        worker.kubelet.note(container=name, waits_seconds=wait, left_seconds=left_seconds)
        self._hold(name, before, wait, now + round(left_seconds * SECOND))
        if worker.waiting.get(name) != ("CrashLoopBackOff", text):
            worker.waiting[name] = ("CrashLoopBackOff", text)
            left_ns = min(left_ns, SECOND)
        elif reported_id == before.id:
            left_ns = min(left_ns, reported_ns + MAX_SLEEP_NS - now)
        worker.skip_container(name, left_ns)
        worker.advance()
