"""Cite the objects behind the numbers of the cluster view.

A step hides the writes of later decisions (see `shown.py`), so some objects are read from before
those writes. A frame's `read_at` lists these events, and has the default under the empty key.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from kubelab.api.objects import get
from kubelab.explain.past import find_object
from kubelab.views.cluster_view.story import FIELDS, get_full_name
from kubelab.views.core.evidence import Fact, cite_name, cite_object, compute

ReadAt = Mapping[str, int]

# The desired and the achieved count of the kinds that do not simply have replicas.
COUNT_FIELDS = {
    "Job": (("spec", "completions"), ("status", "succeeded")),
    "DaemonSet": (("status", "desiredNumberScheduled"), ("status", "numberReady")),
}
REPLICA_FIELDS = (("spec", "replicas"), ("status", "readyReplicas"))


def get_read_event(read_at: ReadAt, kind: str, name: str) -> int:
    """Return the event after which the view read an object."""
    return read_at.get(f"{kind} {name}", read_at[""])


def count_objects(read_at: ReadAt, kind: str, rows: Iterable[Mapping[str, Any]]) -> Fact:
    """Count the objects that some rows of a frame represent."""
    names = (row["name"] for row in rows)
    return compute("count", *(cite_name(kind, n, get_read_event(read_at, kind, n)) for n in names))


def cite_summary(obj: Any, kind: str, event: int) -> list[Fact]:
    """Cite the numbers that summarize an object, such as its desired and ready replicas."""

    def read(*path: str) -> Fact:
        return cite_object(obj, *path, event=event, kind=kind)

    if kind == "EndpointSlice":
        return [compute(name, read("endpoints")) for name in ("length", "ready endpoints")]
    if kind in COUNT_FIELDS or get(obj, "spec", "replicas") is not None:
        # The API omits counts that are zero.
        return [compute("or zero", read(*path)) for path in COUNT_FIELDS.get(kind, REPLICA_FIELDS)]
    return [read(*path) for _, path in FIELDS.get(kind, ())]


def cite_cpu(moment: Any, read_at: ReadAt, names: Iterable[str]) -> dict[str, list[Fact]]:
    """Cite the requested and the allocatable CPU of some nodes."""
    specs: dict[str, list[Fact]] = {name: [] for name in names}
    for pod in moment.list("Pod"):
        node = pod["spec"].get("nodeName")
        if node in specs and get(pod, "status", "phase") not in ("Succeeded", "Failed"):
            event = get_read_event(read_at, "Pod", get_full_name(pod))
            specs[node].append(cite_object(pod, "spec", event=event, kind="Pod"))
    facts = {}
    for name, requests in specs.items():
        node, event = find_object(moment, "Node", name), get_read_event(read_at, "Node", name)
        if node is not None:
            cpu = cite_object(node, "status", "allocatable", "cpu", event=event, kind="Node")
            facts[name] = [compute("CPU requests", *requests), compute("millicores", cpu)]
    return facts
