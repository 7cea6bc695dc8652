"""The scheduling queue, which decides which pod is tried next and when to retry a failed one.

*Active* pods are waiting for a scheduling cycle, in the order given by the QueueSort plugin.
*Unschedulable* pods were rejected or are gated, and wait for a cluster event that one of the
rejecting plugins has registered for, or for five minutes to pass. The *backoff* queue holds pods
that were woken before their backoff expired. The backoff is 1 second after the first failure, then
2, 4, 8 and at most 10, and its end is rounded down to a whole second. When no pod is active, a pod
is taken from the backoff queue early, unless its last attempt ended in an error.

A scheduling cycle is a single event in the simulation, so no cluster event can arrive during one.
Unlike the real queue, this one therefore does not track in-flight events.

Upstream: pkg/scheduler/backend/queue.
"""

from __future__ import annotations

from heapq import heappop, heappush
from typing import Any

from kubelab.control_plane.scheduler.backend.cluster_events import ClusterEvent
from kubelab.control_plane.scheduler.framework.interface import Handle, Plugin
from kubelab.control_plane.scheduler.framework.plugin_errors import (
    PluginError,
    call_plugin,
    warn_plugin_error,
)
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.framework.profile import Profile
from kubelab.sim.kernel import SECOND

ACTIVE = "active"
BACKOFF = "backoff"
UNSCHEDULABLE = "unschedulable"

# The PreEnqueue plugins to recheck when a pod is updated, and the one that also depends on other
# objects.
OPENED_BY_UPDATE = ("SchedulingGates", "DynamicResources")
WAITS_FOR_CLAIMS = "DynamicResources"

# Used in place of a plugin name for a pod that no plugin rejected, so any event may wake it.
ANY_PLUGIN = ""

# An unschedulable pod is retried after this long, which is checked every FLUSH_SECONDS.
MAX_UNSCHEDULABLE_NS = 300 * SECOND
FLUSH_SECONDS = 30


class QueuedPodInfo:
    """A pod that is queued or being scheduled, with the history of its attempts."""

    __slots__ = (
        "attempts",
        "backoff_ns",
        "cause",
        "errors",
        "gate",
        "heard_by",
        "number",
        "pod",
        "refusals",
        "refused_by",
        "since_ns",
        "where",
    )

    def __init__(self, pod: PodInfo, now: int) -> None:
        self.pod = pod
        self.since_ns = now
        self.attempts = 0
        # Rejections by plugins and consecutive errors are counted separately for the backoff.
        self.refusals = 0
        self.errors = 0
        self.backoff_ns = 0
        self.refused_by: tuple[str, ...] = ()
        # The PreEnqueue plugin that is gating the pod.
        self.gate = ""
        # The plugins whose events the pod is waiting for.
        self.heard_by: tuple[str, ...] = ()
        self.where = ""
        self.number = 0
        # The event that queued the pod. It is only used in the trace.
        self.cause: int | None = None


class SchedulingQueue:
    """The pending pods. Methods report which pods became ready, and the caller manages timers."""

    def __init__(
        self, profiles: dict[str, Profile], handle: Handle, initial_seconds: int, max_seconds: int
    ) -> None:
        self.profiles = profiles
        self.handle = handle
        self.initial_seconds = initial_seconds
        self.max_seconds = max_seconds
        self.pods: dict[str, QueuedPodInfo] = {}
        self.unschedulable: dict[str, None] = {}
        # The unschedulable pods that an event may wake, by the plugin that must receive the event.
        self.listening: dict[str, dict[str, None]] = {}
        # Heaps of (order, number, key). An entry is valid only while its pod still has that number.
        self.active: list[tuple[Any, int, str]] = []
        self.backoff: list[tuple[Any, int, str]] = []
        self.last_number = 0
        first = next(iter(profiles.values()))
        self.sorter: Any = first.get_plugins("queueSort")[0][0]

    # Adding and removing pods.

    def add(self, pod: PodInfo, now: int) -> bool:
        """Add a new pod, and return whether it is ready to be scheduled."""
        queued = self.pods[pod.key] = QueuedPodInfo(pod, now)
        return self._activate(queued)

    def update(self, pod: PodInfo, events: list[ClusterEvent], now: int) -> bool:
        """Update a pending pod, whose changes `events` describes, and return whether it is
        ready.
        """
        queued = self.pods.get(pod.key)
        if queued is None:
            return self.add(pod, now)
        queued.pod = pod
        if queued.where != UNSCHEDULABLE:
            return False
        if queued.gate in OPENED_BY_UPDATE:
            return self._activate(queued)
        if any(self._wakes(queued, event) for event in events):
            return self._requeue(queued, now)
        return False

    def requeue_if_helped(self, key: str, events: list[ClusterEvent], now: int) -> bool:
        """Requeue a pod that was rejected during binding, if an event since its cycle may help
        it.
        """
        queued = self.pods.get(key)
        if queued is None or queued.where != UNSCHEDULABLE or queued.gate:
            return False
        return any(self._wakes(queued, event) for event in events) and self._requeue(queued, now)

    def remove(self, key: str) -> None:
        """Remove a pod that has been deleted or bound."""
        queued = self.pods.pop(key, None)
        if queued is not None:
            self._detach(queued)

    def pop(self) -> QueuedPodInfo | None:
        """Return the next pod to schedule. It stays tracked until `remove` or `add_unschedulable`
        is called.
        """
        queued = self._pop_from(self.active, ACTIVE, errors=True)
        if queued is None:
            queued = self._pop_from(self.backoff, BACKOFF, errors=False)
        if queued is not None:
            queued.where = ""
            queued.attempts += 1
        return queued

    def add_unschedulable(
        self, queued: QueuedPodInfo, refused_by: tuple[str, ...], now: int
    ) -> None:
        """Requeue a pod after a failed cycle. An empty `refused_by` means that an error
        occurred.
        """
        queued.refused_by = refused_by
        queued.since_ns = now
        if refused_by:
            queued.refusals += 1
            queued.errors = 0
            self.pods[queued.pod.key] = queued
            queued.backoff_ns = self._compute_backoff_end(queued.refusals, now)
            self._mark_unschedulable(queued)
        else:
            queued.errors += 1
            self.pods[queued.pod.key] = queued
            queued.backoff_ns = self._compute_backoff_end(queued.errors, now)
            self._push(queued, BACKOFF)

    # Waking pods.

    def requeue_for_event(
        self, event: ClusterEvent, now: int, highest: int | None = None
    ) -> list[str]:
        """Requeue the pods that an event may help, and return the keys of those that can be tried.

        If `highest` is given, pods with a higher priority are left where they are.
        """
        woken: list[str] = []
        if not self.listening:
            return woken
        interested = {
            name: profile.get_plugins_for_event((event.resource, event.action))
            for name, profile in self.profiles.items()
        }
        if not any(interested.values()):
            return woken
        for queued in self._find_waiting_pods(interested):
            if highest is not None and queued.pod.priority > highest:
                continue
            if self._wakes(queued, event, interested):
                self._requeue(queued, now)
                if queued.where in (ACTIVE, BACKOFF):
                    woken.append(queued.pod.key)
        return woken

    def _find_waiting_pods(self, interested: dict[str, tuple[str, ...]]) -> list[QueuedPodInfo]:
        """Return the pods rejected by these plugins or by none in particular, oldest first."""
        names = dict.fromkeys(name for plugins in interested.values() for name in plugins)
        keys = [key for name in (ANY_PLUGIN, *names) for key in self.listening.get(name, ())]
        pods = [self.pods[key] for key in dict.fromkeys(keys)]
        return sorted(pods, key=lambda queued: queued.number)

    def activate(self, key: str, now: int) -> bool:
        """Activate an unschedulable pod, regardless of the events it is waiting for."""
        queued = self.pods.get(key)
        return queued is not None and queued.where == UNSCHEDULABLE and self._activate(queued)

    def flush(self, now: int) -> int:
        """Requeue the pods whose backoff has expired or that have been unschedulable too long."""
        count = 0
        while (queued := self._peek_backoff()) is not None:
            if self.is_backing_off(queued, now):
                break
            heappop(self.backoff)
            count += self._activate(queued)
        for key in list(self.unschedulable):
            queued = self.pods[key]
            if not queued.gate and now - queued.since_ns > MAX_UNSCHEDULABLE_NS:
                self._requeue(queued, now)
                count += queued.where in (ACTIVE, BACKOFF)
        return count

    def next_backoff_ns(self) -> int | None:
        """Return the start of the second after the one in which the earliest backoff ends."""
        queued = self._peek_backoff()
        return queued.backoff_ns + SECOND if queued is not None else None

    def _peek_backoff(self) -> QueuedPodInfo | None:
        """Return the pod at the head of the backoff heap, discarding stale entries."""
        while self.backoff:
            _, number, key = self.backoff[0]
            queued = self.pods.get(key)
            if queued is not None and queued.number == number and queued.where == BACKOFF:
                return queued
            heappop(self.backoff)
        return None

    def is_backing_off(self, queued: QueuedPodInfo, now: int) -> bool:
        """Check whether a pod is backing off, including the whole second in which that ends."""
        return queued.backoff_ns >= now // SECOND * SECOND

    # Internals.

    def _compute_backoff_end(self, count: int, now: int) -> int:
        doublings = min(count - 1, 32)
        seconds = min(self.initial_seconds << doublings, self.max_seconds)
        return (now + seconds * SECOND) // SECOND * SECOND

    def _wakes(
        self,
        queued: QueuedPodInfo,
        event: ClusterEvent,
        interested: dict[str, tuple[str, ...]] | None = None,
    ) -> bool:
        profile = self.profiles[queued.pod.scheduler_name]
        kind = (event.resource, event.action)
        names = interested[profile.name] if interested else profile.get_plugins_for_event(kind)
        # A gated pod waits for the gating plugin, regardless of which plugins rejected it earlier.
        plugin_names = (queued.gate,) if queued.gate == WAITS_FOR_CLAIMS else queued.refused_by
        for name in plugin_names:
            if name in names and _run_queueing_hint(profile, name, self.handle, queued.pod, event):
                return True
        return not plugin_names

    def _requeue(self, queued: QueuedPodInfo, now: int) -> bool:
        """Move an unschedulable pod to the backoff queue, or to the active queue if that is
        over.
        """
        if not self.is_backing_off(queued, now):
            return self._activate(queued)
        if self._run_pre_enqueue(queued):
            return False
        self._push(queued, BACKOFF)
        return True

    def _activate(self, queued: QueuedPodInfo) -> bool:
        if self._run_pre_enqueue(queued):
            return False
        self._push(queued, ACTIVE)
        return True

    def _run_pre_enqueue(self, queued: QueuedPodInfo) -> bool:
        """Run the PreEnqueue plugins, and mark the pod as unschedulable if one of them gates it."""
        queued.gate = ""
        for plugin, _ in self.profiles[queued.pod.scheduler_name].get_plugins("preEnqueue"):
            if _is_gated_by(plugin, self.handle, queued.pod):
                queued.gate = plugin.name
                self._mark_unschedulable(queued)
                return True
        return False

    def _mark_unschedulable(self, queued: QueuedPodInfo) -> None:
        self._detach(queued)
        key = queued.pod.key
        queued.where = UNSCHEDULABLE
        self.last_number += 1
        queued.number = self.last_number
        self.unschedulable[key] = None
        if queued.gate == WAITS_FOR_CLAIMS:
            queued.heard_by = (queued.gate,)
            self.listening.setdefault(queued.gate, {})[key] = None
        elif queued.gate not in OPENED_BY_UPDATE:
            queued.heard_by = tuple(dict.fromkeys(queued.refused_by)) or (ANY_PLUGIN,)
            for name in queued.heard_by:
                self.listening.setdefault(name, {})[key] = None

    def _push(self, queued: QueuedPodInfo, where: str) -> None:
        self._detach(queued)
        self.last_number += 1
        queued.where, queued.number = where, self.last_number
        order = self.sorter.sort_key(queued.pod, queued.since_ns)
        if where == ACTIVE:
            heappush(self.active, (order, queued.number, queued.pod.key))
        else:
            heappush(self.backoff, ((queued.backoff_ns, order), queued.number, queued.pod.key))

    def _detach(self, queued: QueuedPodInfo) -> None:
        key = queued.pod.key
        self.unschedulable.pop(key, None)
        for name in queued.heard_by:
            waiting = self.listening[name]
            waiting.pop(key, None)
            if not waiting:
                del self.listening[name]
        queued.heard_by = ()
        queued.where = ""

    def _pop_from(
        self, heap: list[tuple[Any, int, str]], where: str, *, errors: bool
    ) -> QueuedPodInfo | None:
        skipped = []
        selected = None
        while heap and selected is None:
            entry = heappop(heap)
            queued = self.pods.get(entry[2])
            if queued is None or queued.number != entry[1] or queued.where != where:
                continue
            if not errors and not queued.refused_by:
                skipped.append(entry)
                continue
            selected = queued
        for entry in skipped:
            heappush(heap, entry)
        return selected


def _run_queueing_hint(
    profile: Profile, name: str, handle: Handle, pod: PodInfo, event: ClusterEvent
) -> bool:
    """Ask a plugin whether an event may help a pod. Unregistered events always count."""
    plugin: Plugin = profile.plugins[name]
    if (event.resource, event.action) not in plugin.events:
        return True
    try:
        return bool(call_plugin(plugin, "hint", handle, pod, event))
    except PluginError as error:
        # As in kube-scheduler, a failing hint must not leave the pod waiting forever.
        warn_plugin_error(error)
        return True


def _is_gated_by(plugin: Plugin, handle: Handle, pod: PodInfo) -> bool:
    """Check whether a PreEnqueue plugin rejects a pod. An error counts as a rejection."""
    if plugin.built_in:
        return plugin.pre_enqueue(handle, pod) is not None  # type: ignore[attr-defined]
    try:
        return call_plugin(plugin, "pre_enqueue", handle, pod) is not None
    except PluginError as error:
        warn_plugin_error(error)
        return True
