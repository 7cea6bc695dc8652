"""Describe pods for a drawing: their state, their color and the name to write on them."""

from __future__ import annotations

from collections import Counter
from enum import IntEnum, auto
from typing import Any

from kubelab.api.helpers.podstatus import PodSummary, is_true
from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import Obj, controller_of, get
from kubelab.explain.records.outages import Outages
from kubelab.sim.kernel import World
from kubelab.sim.tree import VIEW_CACHE_LIMIT, memoize_by_identity
from kubelab.views.core.drawing.evidence import cite_object
from kubelab.views.core.drawing.workload_colors import WorkloadColors
from kubelab.views.core.inspection.topic import get_app

PodRow = dict[str, Any]

CONTROL_PLANE = ("controller-manager", "scheduler", "apiserver", "etcd")
# Suffixes of the kubectl statuses that indicate a failing container.
FAILURE_SUFFIXES = ("BackOff", "Error", "Killed", "CannotRun")
UNLISTED = "still running, API says deleted"


class Relevance(IntEnum):
    """How much a pod matters in a picture. When space is short, the later ones fold first."""

    SUBJECT = auto()
    STEP = auto()
    TROUBLED = auto()
    STORY = auto()
    OTHER = auto()


def _build_row(pod: Obj) -> PodRow:
    metadata, summary = pod["metadata"], PodSummary(pod)
    state, word = _get_state(pod, summary.label)
    return {
        "name": f"{metadata.get('namespace', '')}/{metadata['name']}",
        "short": metadata["name"],
        "node": get(pod, "spec", "nodeName", default=""),
        "state": state,
        "word": word,
        "owner": get(controller_of(pod), "name", default=""),
        "app": get_app(pod),
        "ip": get(pod, "status", "podIP", default=""),
        "restarts": summary.restarts,
    }


_get_row = memoize_by_identity(_build_row, VIEW_CACHE_LIMIT)


def build_pod_row(pod: Obj) -> PodRow:
    """Return the data that is drawn for a pod, including its node and its kubectl status."""
    return _get_row(pod).copy()


def get_pod_state(pod: Obj) -> tuple[str, str]:
    """Return a pod's state for drawing, and its status in one word."""
    row = _get_row(pod)
    return row["state"], row["word"]


def _get_state(pod: Obj, word: str) -> tuple[str, str]:
    phase = get(pod, "status", "phase", default="Pending")
    if pod["metadata"].get("deletionTimestamp"):
        return ("unknown" if word == "Unknown" else "leaving"), word
    if not get(pod, "spec", "nodeName"):
        return "waiting", word
    if phase == "Succeeded":
        return "stopped", word
    reason = word.removeprefix("Init:")
    if phase == "Failed" or reason.endswith(FAILURE_SUFFIXES) or reason.startswith(("Err", "Inv")):
        return "failed", word
    return ("ready" if is_true(pod.get("status"), "Ready") else "working"), word


def describe_pods(pods: list[Obj], outages: Outages, colors: WorkloadColors) -> list[PodRow]:
    """Describe the stored pods, oldest first, and those that still run after their deletion."""
    oldest_first = sorted(pods, key=lambda pod: str(pod["metadata"].get("creationTimestamp")))
    rows = [_describe_pod(pod, outages) for pod in oldest_first]
    for key, node in outages.list_unlisted_pods(pods):
        row = {"name": key, "short": key.partition("/")[2], "node": node, "state": "unreported"}
        row |= dict.fromkeys(("owner", "ip", "component", "hosts", "rejection"), "")
        row["reality"] = "still running"
        row["app"] = colors.get_workload("Pod", key).key
        # A StatefulSet's replacement has the same name, and needs a piece of its own.
        rows.append(
            {**row, "key": f"unlisted/{key}", "word": UNLISTED, "status": UNLISTED, "restarts": 0}
        )
    for row in rows:
        row["tone"] = colors.get_tone("Pod", row["name"])
    name_pods(rows, colors)
    return rows


def describe_names(pod: str, colors: WorkloadColors) -> dict[str, str]:
    """Return the parts of a pod's row that `identify_pod` needs."""
    label = colors.get_label(pod)
    names = {"workload": label, "caption": label, "suffix": colors.get_suffix(pod)}
    return names | {"title": pod.partition("/")[2]}


def name_pods(rows: list[PodRow], colors: WorkloadColors) -> None:
    """Give each row its workload's name, with the namespace if several are in use.

    The default namespace is named only if another one has a workload of the same name.
    """
    namespaces = {row["name"].partition("/")[0] for row in rows} - {"kube-system"}
    for row in rows:
        row |= describe_names(row["name"], colors)
    counts = Counter(row["workload"] for row in rows)
    for row in rows:
        row["is_only_replica"] = counts[row["workload"]] == 1
    if len(namespaces) > 1:
        elsewhere = {row["workload"] for row in rows if not row["name"].startswith("default/")}
        for row in rows:
            if row["workload"] in elsewhere:
                row["caption"] = row["name"].removesuffix(row["short"]) + row["workload"]


def _describe_pod(pod: Obj, outages: Outages) -> PodRow:
    row = build_pod_row(pod)
    state, word = row["state"], row["word"]
    if row["node"]:
        _, reality, reported = outages.observe_pod(row["name"], row["node"], state, word)
        row |= {"reality": reality} if reported else {}
        state, word = outages.correct_pod(row["name"], row["node"], state, word)
    is_coredns = get(pod, "metadata", "labels", "k8s-app") == "kube-dns" and bool(row["node"])
    component = f"coredns/{row['short']}" if is_coredns else ""
    hosts = _find_hosted_component(pod, outages.cluster.world) if row["node"] else ""
    if (component or hosts) in outages.stopped and state not in ("unknown", "failed", "leaving"):
        state, word = "failed", "stopped"
    status = "not ready" if (state, word) == ("working", "Running") else word
    if word == "NotReady":
        # kubectl's word for a pod in which some containers have completed and others still run.
        containers = get(pod, "status", "containerStatuses", default=())
        running = sum("running" in (one.get("state") or ()) for one in containers)
        status = f"{running} of {len(containers)} running"
    is_rejected = (
        state == "waiting" and get_condition(pod, "PodScheduled").get("reason") == "Unschedulable"
    )
    return row | {
        "state": state,
        "word": word,
        "status": row["ip"] or word if state == "ready" else status,
        "component": component,
        "hosts": hosts,
        "rejection": cite_object(pod, "metadata", "name") if is_rejected else "",
    }


def _find_hosted_component(pod: Obj, world: World) -> str:
    """Return the component that runs in a pod and is drawn separately, or an empty string."""
    if pod["metadata"]["namespace"] != "kube-system":
        return ""
    node, labels = pod["spec"]["nodeName"], pod["metadata"].get("labels") or {}
    if labels.get("k8s-app") == "kube-proxy" and not get(pod, "metadata", "deletionTimestamp"):
        return f"kube-proxy/{node}"
    if labels.get("tier") != "control-plane":
        return ""
    # Only a cluster that kubeadm set up needs this.
    from kubelab.node.kubeadm.processes import locate_manifest

    slot = getattr(world.components.get(f"runtime/{node}"), "control_plane_slot", "") or node
    manifest = slot, f"{labels.get('component')}.yaml"
    names = (name for name in world.components if name.startswith(CONTROL_PLANE))
    return next((name for name in names if locate_manifest(name) == manifest), "")
