"""Say why the cluster autoscaler keeps a node or adds none, from what its last scan recorded."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from kubelab.addons.autoscaler.findings import FINDINGS_KEY, Cause, GroupSize, Obstacle
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, key_of
from kubelab.explain.index import index_of
from kubelab.explain.records.actions import has_changes
from kubelab.explain.records.holds import format_duration
from kubelab.explain.records.outages import list_stopped_components
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import Event
from kubelab.sim.templates import fill_template

AUTOSCALER = "cluster-autoscaler"
MAX_NAMED_GROUPS = 2
# It is no surprise that a node stays for one of these reasons.
IN_USE = (Obstacle.UTILIZED, Obstacle.DESTINATION)


class Wording(NamedTuple):
    """A clause to follow "because", and labels for a picture from longest to shortest."""

    clause: str
    labels: tuple[str, ...]


def _block(clause: str, label: str) -> Wording:
    """Word an obstacle that lies with one pod."""
    return Wording(
        f"pod {{pod}} {clause}", (f"stays: {{pod}} {label}", "kept by {pod}", "kept by a pod")
    )


def _wait(clause: str, label: str) -> Wording:
    """Word an obstacle that ends by itself."""
    return Wording(f"{clause} ({{left}} left)", (f"{label}: {{left}} left", "{left} left"))


WORDINGS = {
    Obstacle.DISABLED: Wording(
        "it has the annotation scale-down-disabled", ("stays: scale-down disabled", "disabled")
    ),
    Obstacle.UTILIZED: Wording(
        "its pods request {percent}% of its {resource}, which is more than 50%",
        ("stays: {percent}% of {resource} requested", "{percent}% requested", "{percent}%"),
    ),
    Obstacle.DESTINATION: Wording(
        "it is needed for pods that are pending or have to leave another node",
        ("stays: needed for other pods", "needed"),
    ),
    Obstacle.NO_ROOM: _block("would find no room on the remaining nodes", "cannot move"),
    Obstacle.NOT_REPLICATED: _block("has no {controller} to replace it", "is not replicated"),
    Obstacle.SYSTEM_POD: _block(
        "is a system pod without a PodDisruptionBudget, and less than an hour old", "is too new"
    ),
    Obstacle.NOT_SAFE: _block("has the annotation safe-to-evict=false", "is not safe to evict"),
    Obstacle.LOCAL_STORAGE: _block("would lose its {kind} volume {volume}", "uses {kind}"),
    Obstacle.BUDGET: Wording(
        "PodDisruptionBudget {budget} allows no eviction of pod {pod}",
        ("stays: PDB {budget} allows no eviction", "kept by PDB {budget}", "kept by a PDB"),
    ),
    Obstacle.DRAIN_FAILED: _wait("it waits 5 minutes after a drain has failed", "drain failed"),
    Obstacle.RECHECK: _wait(
        "it checks a node only every 5 minutes once a pod has kept it", "next check"
    ),
    Obstacle.MINIMUM: Wording(
        "node group {group} is at its minimum of {count:node}",
        ("stays: {group} is at its minimum", "at minimum"),
    ),
    Obstacle.UNNEEDED: _wait("a node must be unneeded for {minutes} minutes", "unneeded"),
    Obstacle.COOLDOWN: _wait(
        "no node is removed for {minutes} minutes after a scale-up", "recent scale-up"
    ),
    Obstacle.QUEUED: Wording(
        "other nodes are being removed first", ("unneeded: waits its turn", "unneeded")
    ),
    Obstacle.MAXIMUM: Wording(
        "node group {group} is at its maximum of {count:node}",
        ("{group}: at its maximum of {count}", "{group}: at max {count}", "at max {count}"),
    ),
    Obstacle.MISFIT: Wording(
        "the pod would not fit on a new node of {group} ({reasons})",
        ("{group}: pod would not fit", "pod would not fit", "no fit"),
    ),
    Obstacle.EXPENDABLE: Wording(
        "the pod's priority is below -10", ("priority is too low", "low priority")
    ),
}


class Scan(NamedTuple):
    """The event in which the autoscaler last recorded its findings."""

    event: Event

    @property
    def findings(self) -> Obj:
        findings: Obj = self.event.detail[FINDINGS_KEY]
        return findings

    @property
    def groups(self) -> list[GroupSize]:
        return [GroupSize(**one) for one in self.findings["groups"]]

    def get_group(self, node: str) -> str:
        """Return the name of a node's group, or "" if it has none."""
        return str(self.findings["members"].get(node, ""))

    def find_node_cause(self, node: str) -> Cause | None:
        record = self.findings["nodes"].get(node)
        return Cause.from_record(record) if record else None

    def list_pod_causes(self, pod: Obj) -> list[Cause]:
        """Return why no node is added for a pod that is still pending. A full group comes first."""
        records = () if get(pod, "spec", "nodeName") else self.findings["pods"].get(key_of(pod), ())
        causes = map(Cause.from_record, records)
        return sorted(causes, key=lambda one: one.obstacle is not Obstacle.MAXIMUM)

    def list_current(
        self, cluster: ClusterLike, moment: int, pods: Iterable[Obj]
    ) -> dict[str, Cause]:
        """Return why each node stays, unless the user or its pods have changed since the scan."""
        if has_changes(cluster, self.event.id, moment):
            return {}
        hosted = group_by_node(pods)
        return {
            name: Cause.from_record(record)
            for name, record in self.findings["nodes"].items()
            if hosted.get(name, set()) == set(record["pods"])
        }


def group_by_node(pods: Iterable[Obj]) -> dict[str, set[str]]:
    """Return the keys of the pods that take up room on each node."""
    hosted: dict[str, set[str]] = {}
    for pod in pods:
        if get(pod, "status", "phase") not in ("Succeeded", "Failed"):
            hosted.setdefault(get(pod, "spec", "nodeName", default=""), set()).add(key_of(pod))
    return hosted


def _get_topic(event: Event) -> str:
    return FINDINGS_KEY if event.target == AUTOSCALER and FINDINGS_KEY in event.detail else ""


def find_scan(cluster: ClusterLike, moment: int) -> Scan | None:
    """Return the last scan up to an event, if the cluster has an autoscaler that is running."""
    if AUTOSCALER not in cluster.world.components:
        return None
    number = index_of(cluster, FINDINGS_KEY, _get_topic).find_last(FINDINGS_KEY, moment)
    if not number or AUTOSCALER in list_stopped_components(cluster, moment):
        return None
    return Scan(cluster.trace[number - 1])


def _fill(template: str, cause: Cause, now_ns: int) -> str:
    values = dict(cause.values)
    values["left"] = format_duration(max(values.get("until_ns", 0) - now_ns, 0))
    values["controller"] = "built-in controller" if values.get("owner") else "controller"
    values["resource"] = "CPU" if values.get("resource") == "cpu" else "memory"
    values["reasons"] = ", ".join(values.get("reasons", ()))
    return fill_template(template, values)


def list_labels(cause: Cause, now_ns: int) -> list[str]:
    return [_fill(label, cause, now_ns) for label in WORDINGS[cause.obstacle].labels]


def describe_cause(cause: Cause, now_ns: int = 0) -> str:
    return _fill(WORDINGS[cause.obstacle].clause, cause, now_ns)


def describe_kept_node(node: str, cause: Cause, now_ns: int) -> str:
    return f"The cluster autoscaler keeps {node}, because {describe_cause(cause, now_ns)}"


def describe_no_scale_up(causes: Sequence[Cause]) -> str:
    """Say why no group gets another node. Beyond the first few, the groups are only named."""
    text = ", and ".join(map(describe_cause, causes[:MAX_NAMED_GROUPS]))
    if others := [one.values["group"] for one in causes[MAX_NAMED_GROUPS:]]:
        text += f"; {join_names(others)} cannot help either"
    return f"The cluster autoscaler adds no node, because {text}"
