"""Find the pods and namespaces behind the rejections of the InterPodAffinity filter.

Like upstream's, the filter only counts pods by topology domain, so its record names the kind of
rule and the domain, but no pod. The names come from applying its terms to the stored pods.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from functools import cached_property
from typing import Any

from kubelab.api.clusterlike import SnapshotLike
from kubelab.api.objects import EMPTY, Obj, get, labels_of
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo, parse_pod
from kubelab.control_plane.scheduler.plugins.interpodaffinity import (
    REASON_AFFINITY,
    REASON_EXISTING,
    InterPodAffinity,
    term_selects_pod,
)
from kubelab.explain.past import find_object
from kubelab.explain.readers.milestones import get_workload

# The detail of a `schedule_one` event, or one of the rejections in it.
Record = Mapping[str, Any]


class AffinityReader:
    """Completes the rejections of one pod. `assumed` has the nodes of pods that are being bound."""

    def __init__(self, moment: SnapshotLike, pod: Obj, assumed: Mapping[str, str] = EMPTY) -> None:
        self._moment, self._obj, self._assumed = moment, pod, assumed

    def complete(self, rejection: Record) -> Record:
        """Add an affinity's `terms`, or the `peers` that keep the pod away and their `apps`."""
        if rejection["plugin"] != InterPodAffinity.name:
            return rejection
        if REASON_AFFINITY in rejection["reasons"]:
            return {**rejection, "terms": self._pod.affinity}
        if REASON_EXISTING not in rejection["reasons"]:
            return rejection
        peers = self._repelling.get(rejection["place"], [])
        if rejection.get("node_count", 1) > 1:
            # A row of a tally has the domain of only its first node.
            peers = [one for pods in self._repelling.values() for one in pods]
        names = {self._qualify(one, one.name) for one in peers}
        apps = {self._qualify(one, get_workload(one.obj) or one.name) for one in peers}
        return {**rejection, "peers": sorted(names), "apps": sorted(apps)}

    def complete_tally(self, tally: Iterable[Record]) -> list[Record]:
        return [self.complete(group) for group in tally]

    def complete_decision(self, decision: Record) -> Record:
        if InterPodAffinity.name not in decision.get("refused", ()):
            return decision
        rejected = {node: self.complete(one) for node, one in decision["rejected"].items()}
        return {**decision, "rejected": rejected}

    @cached_property
    def _pod(self) -> PodInfo:
        return parse_pod(self._obj)

    @cached_property
    def _repelling(self) -> dict[str, list[PodInfo]]:
        """The pods whose anti-affinity selects the pod, by domain."""
        namespace = find_object(self._moment, "Namespace", self._pod.namespace)
        labels = labels_of(namespace) if namespace else EMPTY
        places: dict[str, list[PodInfo]] = {}
        for obj in self._moment.list("Pod"):
            has_rule = get(obj, "spec", "affinity", "podAntiAffinity")
            if not has_rule or get(obj, "status", "phase") in ("Succeeded", "Failed"):
                continue
            other = parse_pod(obj)
            node = other.node or self._assumed.get(other.key)
            if not node or other.key == self._pod.key:
                continue
            for term in other.anti_affinity:
                if term_selects_pod(term, self._pod, labels):
                    stored, key = find_object(self._moment, "Node", node), term.topology_key
                    if (value := get(stored, "metadata", "labels", key)) is not None:
                        places.setdefault(f"{key}={value}", []).append(other)
        return places

    def _qualify(self, other: PodInfo, name: str) -> str:
        return name if other.namespace == self._pod.namespace else f"{other.namespace}/{name}"
