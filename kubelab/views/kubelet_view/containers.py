"""Describe a pod's containers, along with those that the story has replaced."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TypedDict

from kubelab.api import quantity
from kubelab.api.objects import Obj, get
from kubelab.node.kubelet.pod.container_actions import is_sidecar
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Hold
from kubelab.sim.tree import EMPTY
from kubelab.views.core.drawing.evidence import Fact, constant
from kubelab.views.core.drawing.marks import CHANGED, GONE, NEW
from kubelab.views.kubelet_view.inside import Inside, InsideReader
from kubelab.views.kubelet_view.life import ContainerRow, PodLifecycle, build_container_row

# The lists of containers in a pod's spec, with the noun and the list of statuses for each.
FIELDS = {
    "initContainers": ("init container", "initContainerStatuses"),
    "containers": ("container", "containerStatuses"),
    "ephemeralContainers": ("debug container", "ephemeralContainerStatuses"),
}


class Container(TypedDict):
    """One container. Its state is `absent`, `working`, `ready`, `stopped` or `failed`."""

    name: str
    role: str
    state: str
    text: str
    # What has ended it, if that was not its own program.
    cause: str
    mark: str
    image: str
    # What the story has changed in its spec, as "old → new".
    change: str
    memory: str
    # The part of its memory limit that it uses, if both are known.
    share: float | None
    facts: list[Fact]
    inside: Inside


def list_specs(pod: Obj) -> list[tuple[str, Obj]]:
    """List a pod's containers in the order of their start, each with the field that has it."""
    return [(field, spec) for field in FIELDS for spec in get(pod, "spec", field) or ()]


def iter_containers(
    life: PodLifecycle,
    reader: InsideReader,
    pod: Obj,
    earlier: Obj | None,
    holds: Sequence[Hold],
    start: int,
) -> Iterator[Container]:
    """Yield each container. `earlier` is the same pod before the event `start`, if it existed."""
    old_specs = {spec["name"]: spec for _, spec in list_specs(earlier or EMPTY)}
    pulling = [hold.values.get("container") for hold in holds if hold.reason == Reason.PULLING]
    for field, spec in list_specs(pod):
        name = spec["name"]
        row = life.containers.get(name) or build_container_row(name)
        is_new = (row["created"] or 0) >= start
        if is_new and name in life.replaced:
            inside = reader.describe(life.replaced[name], spec, is_replaced=True)
            old = _describe(life.replaced[name], pod, field, spec, inside)
            old["mark"], old["text"] = GONE, life.replaced[name]["exit"] or "ended"
            old["cause"] = life.replaced[name]["cause"]
            if old["state"] != "failed":
                stop_container(old, old["text"])
            yield old
        container = _describe(row, pod, field, spec, reader.describe(row, spec))
        if container["state"] == "absent" and name in pulling and life.is_pulling:
            container["text"] = "waits for its image"
        if container["state"] == "ready" and reader.is_stand_in(name):
            # The heading stays visible when there is no room for the processes.
            container["cause"] = "stand-in"
        container["change"] = _describe_change(old_specs.get(name, spec), spec)
        container["facts"].append(constant(container["change"]))
        if is_new and (earlier or row["restarts"]):
            container["mark"] = NEW
        elif container["change"]:
            container["mark"] = CHANGED
        yield container


def stop_container(container: Container, text: str) -> None:
    """Show that a container has ended, although no event has recorded its exit."""
    container.update({"state": "stopped", "text": text, "memory": "", "share": None})
    container["inside"].update({"processes": [], "contacts": []})


def _describe(row: ContainerRow, pod: Obj, field: str, spec: Obj, inside: Inside) -> Container:
    role, statuses = FIELDS[field]
    # During a resize, only the status has the limit that is in force.
    own = (one for one in get(pod, "status", statuses) or () if one["name"] == spec["name"])
    resources = next(own, EMPTY).get("resources") or spec.get("resources")
    limit = get(resources, "limits", "memory", default="")
    state, text, cause = _describe_state(row)
    memory, share = _describe_memory(row, str(limit))
    return Container(
        name=row["name"],
        role="sidecar" if field == "initContainers" and is_sidecar(spec) else role,
        state=state,
        text=text,
        cause=cause,
        mark="",
        image=(row["image"] or spec.get("image", "")).rpartition("/")[2],
        change="",
        memory=memory,
        share=share,
        facts=[*row["facts"].values(), constant(limit)],
        inside=inside,
    )


def _describe_state(row: ContainerRow) -> tuple[str, str, str]:
    reason = row["word"].rpartition(": ")[2]
    if row["state"] == "failed" and row["word"].startswith("waiting"):
        return "failed", reason, row["cause"] or row["exit"]
    if row["state"] in ("failed", "stopped", "waiting") and row["exit"]:
        return "stopped" if row["state"] == "stopped" else "failed", row["exit"], row["cause"]
    if row["state"] == "waiting":
        return "absent", "not created", ""
    return "working" if row["state"] == "leaving" else row["state"], reason, row["cause"]


def _describe_memory(row: ContainerRow, limit: str) -> tuple[str, float | None]:
    limit_bytes = quantity.to_whole_units(limit) if limit else 0
    if row["is_oom"] and limit_bytes:
        return f"memory over {limit}", 1
    if row["memory"] is None or row["state"] not in ("ready", "leaving"):
        return f"memory limit {limit}" if limit_bytes else "", None
    if not limit_bytes:
        return f"memory {row['memory']}Mi, no limit", None
    return f"memory {row['memory']}Mi of {limit}", (row["memory"] << 20) / limit_bytes


def _describe_change(old: Obj, new: Obj) -> str:
    if old.get("image") != new.get("image"):
        return " → ".join(one.get("image", "").rpartition("/")[2] for one in (old, new))
    for group in ("limits", "requests"):
        for name in ("memory", "cpu"):
            before, after = (get(one, "resources", group, name) or "none" for one in (old, new))
            if before != after:
                return f"{name} {group[:-1]} {before} → {after}"
    return ""
