"""Give each workload one color, which its pods have in every view.

Colors follow the order in which workloads were first created, so the first twelve all differ, and a
color survives a rollout, a fork and the deletion of another workload. Objects are matched by name,
because views also draw pods that no longer exist, or that do not exist yet.
"""

from __future__ import annotations

import re
import weakref
from collections.abc import Callable
from copy import copy
from functools import lru_cache, partial
from itertools import islice

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get
from kubelab.explain.index import MAX_SCANNED_EVENTS
from kubelab.explain.writers import get_decision
from kubelab.sim.kernel import Event
from kubelab.sim.trace import Trace
from kubelab.views.core.drawing.palette import SYSTEM_TONE, WORKLOAD_TONES

TOP_LEVEL_KEYS = tuple(
    f"/registry/{resource}/"
    for resource in ("deployments", "statefulsets", "daemonsets", "cronjobs")
)
KEYS = (*TOP_LEVEL_KEYS, "/registry/replicasets/", "/registry/jobs/", "/registry/pods/")
KINDS = ("Pod", "ReplicaSet", "Deployment", "StatefulSet", "DaemonSet", "Job", "CronJob", "Service")
# What a controller appends to its owner's name: an ordinal, a time, a hash or a random suffix.
SUFFIX = re.compile(r"-(\d+|[b-df-hj-np-tv-z2-9]{5,10})$")

_COLORS: weakref.WeakKeyDictionary[ClusterLike, WorkloadColors] = weakref.WeakKeyDictionary()


@lru_cache(maxsize=16384)
def _get_owner_name(name: str) -> str:
    suffix = SUFFIX.search(name)
    return name[: suffix.start()] if suffix else ""


def _get_stored_owner(obj: object) -> str:
    for owner in get(obj, "metadata", "ownerReferences") or ():
        if get(owner, "kind") not in (*KINDS, "Node"):
            return f"{get(obj, 'metadata', 'namespace')}/{get(owner, 'name')}"
    return ""


def _find_reconciled_key(write: Event) -> str:
    """Name the object for which an operator made a write. etcd may have compacted the value."""
    decision = get_decision(write)
    return decision.subject.key if decision and decision.actor.startswith("operator/") else ""


class WorkloadColors:
    """The color of each workload that was created up to the event `seen`."""

    def __init__(self) -> None:
        self.tones: dict[str, str] = {}
        # The colors of objects that are not named after their owner, such as an operator's pods.
        self.inherited: dict[str, str] = {}
        # The event in which the two tables first had each pair of sizes.
        self.counts: dict[tuple[int, int], int] = {}
        self.trace, self.seen = Trace(), 0

    def find(self, name: str) -> str:
        """Return the color of a workload or of an object that it owns, or an empty string."""
        if name.startswith("kube-system/"):
            return "dns" if name.startswith("kube-system/coredns") else SYSTEM_TONE
        while name not in self.tones:
            if name in self.inherited:
                return self.inherited[name]
            if not (name := _get_owner_name(name)):
                return ""
        return self.tones[name]

    def get_tone(self, kind: str, name: str) -> str:
        """Return the color of any object. A Service has that of the workload with its name."""
        return (self.find(name) if kind in KINDS else "") or SYSTEM_TONE

    def get_next(self) -> str:
        return WORKLOAD_TONES[len(self.tones) % len(WORKLOAD_TONES)]

    def add(self, key: str, find_owner: Callable[[], str]) -> None:
        name = key.split("/", 3)[3]
        tone = self.find(name)
        if not tone and not key.startswith(TOP_LEVEL_KEYS) and (owner := find_owner()):
            self.inherited[name] = self.find(owner) or self.tones.setdefault(owner, self.get_next())
        elif not tone or (tone in WORKLOAD_TONES and key.startswith(TOP_LEVEL_KEYS)):
            self.tones.setdefault(name, self.get_next())

    def update(self, cluster: ClusterLike) -> None:
        trace = cluster.trace
        if trace is not self.trace:
            self._go_back(trace)
        seen = self.seen
        if seen == len(trace):
            return
        start = max(seen, trace.begins, len(trace) - MAX_SCANNED_EVENTS)
        if start > seen or (not seen and cluster.world.is_reopened):
            # These workloads may be older than the trace.
            moment = cluster.moment()
            stored = [kv for prefix in KEYS for kv in moment.keys(prefix)]
            for kv in sorted(stored, key=lambda kv: kv.create_revision):
                self.add(kv.key.decode("utf-8", "replace"), partial(_get_stored_owner, kv.value))
            self._date_colors(len(trace))
        for event in trace.iter_from(start):
            if event.detail.get("change") == "create":
                if (key := str(event.detail.get("key"))).startswith(KEYS):
                    self.add(key, partial(_find_reconciled_key, event))
                    self._date_colors(event.id)
        self.seen = len(trace)

    def _date_colors(self, event: int) -> None:
        self.counts.setdefault((len(self.tones), len(self.inherited)), event)

    def _go_back(self, trace: Trace) -> None:
        """Drop the colors that were given out in events which a rewind has removed."""
        self.trace, self.seen = trace, min(self.seen, trace.count_shared(self.trace))
        self.counts = {counts: at for counts, at in self.counts.items() if at <= self.seen}
        self.seen = self.seen if self.counts else 0
        tones, inherited = max(self.counts, default=(0, 0))
        self.tones = dict(islice(self.tones.items(), tones))
        self.inherited = dict(islice(self.inherited.items(), inherited))


def get_workload_colors(cluster: ClusterLike) -> WorkloadColors:
    colors = _COLORS.get(cluster) or _COLORS.setdefault(cluster, WorkloadColors())
    colors.update(cluster)
    return colors


def inherit_colors(fork: ClusterLike, original: ClusterLike) -> None:
    """Give a fork the colors of its original, so that it need not scan the shared trace again."""
    _COLORS[fork] = copy(get_workload_colors(original))


def get_workload_tone(cluster: ClusterLike, name: str, default: str = "") -> str:
    """Return the color role of a workload, ReplicaSet, Job or pod, given as `namespace/name`.

    An unknown name gets `default`, or else the color that it would have if it were created now.
    """
    colors = get_workload_colors(cluster)
    return colors.find(name if "/" in name else f"default/{name}") or default or colors.get_next()
