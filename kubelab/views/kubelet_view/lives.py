"""List the progress of all pods from their status, and choose the most interesting one."""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import SnapshotLike
from kubelab.api.objects import Obj, get, key_of
from kubelab.explain.records.outages import Outages
from kubelab.views.architecture_view.facts.pod_rows import get_pod_state
from kubelab.views.core.drawing.evidence import Fact, cite_object, compute, constant
from kubelab.views.core.frames.words import Table, Words, plural

# The states of a pod, from the most interesting to the least.
INTEREST = {"failed": 0, "unknown": 1, "unreported": 1, "leaving": 2, "ready": 5, "stopped": 5}


def rank_pods(moment: SnapshotLike, outages: Outages) -> list[str]:
    """List the user's pods before the system's, those in trouble first, and then the newest."""

    def rank(pod: Obj) -> tuple[bool, int]:
        node = get(pod, "spec", "nodeName", default="")
        state, _ = outages.correct_pod(key_of(pod), node, *get_pod_state(pod))
        interest = INTEREST.get(state, 3)
        if any(one.get("restartCount") for one in get(pod, "status", "containerStatuses") or ()):
            interest = min(interest, 4)
        if not outages.stopped.isdisjoint((f"kubelet/{node}", f"runtime/{node}")):
            interest = min(interest, 2)
        return key_of(pod).startswith("kube-system/"), interest

    pods = list(moment.list("Pod"))
    pods.sort(key=lambda pod: pod["metadata"].get("creationTimestamp", ""), reverse=True)
    return [key_of(pod) for pod in sorted(pods, key=rank)]


def read_progress(moment: Any, now_ns: int, event: int = 0) -> list[dict[str, Any]]:
    """Return each pod's progress at the time of an event, sorted by how long it has been stuck."""
    out = []
    for pod in moment.list("Pod"):
        metadata = pod["metadata"]
        state, word = get_pod_state(pod)
        true = {
            item.get("type"): item
            for item in get(pod, "status", "conditions") or ()
            if item.get("status") == "True"
        }
        states = [item.get("state") or {} for item in get(pod, "status", "containerStatuses") or ()]
        reasons = [get(item, "waiting", "reason", default="") for item in states]
        started = any("running" in item or "terminated" in item for item in states)
        started = started or "CrashLoopBackOff" in reasons
        pulled = started or (
            bool(reasons)
            and not any(r.startswith(("Err", "Image", "InvalidImage")) for r in reasons)
        )
        passed = (
            bool(get(pod, "spec", "nodeName")),
            "PodReadyToStartContainers" in true or started,
            pulled and ("PodReadyToStartContainers" in true or started),
            started,
            "Ready" in true,
        )
        age = _cite_age(pod, {"value": now_ns, "event": event, "field": ["ns"]})
        seconds = age[0]["value"] if age else 0
        done = state in ("ready", "stopped")
        out.append(
            {
                "name": f"{metadata.get('namespace', '')}/{metadata['name']}",
                "state": state,
                "word": word,
                "passed": list(passed),
                "stuck": 0 if done else int(seconds),
                "node": get(pod, "spec", "nodeName", default=""),
                "done": done,
                "facts": [] if done else age,
            }
        )
    out.sort(key=lambda row: (row["done"], -row["stuck"], row["name"]))
    return out


def _cite_age(pod: Any, now: Fact) -> list[Fact]:
    """Cite how long a pod has had its current readiness, in seconds and in minutes."""
    since = cite_object(pod, "metadata", "creationTimestamp", kind="Pod")
    for index, condition in enumerate(get(pod, "status", "conditions") or ()):
        if condition.get("type") == "Ready" and condition.get("lastTransitionTime"):
            since = cite_object(
                pod, "status", "conditions", index, "lastTransitionTime", kind="Pod"
            )
    # The age of a pod's readiness does not tell how long it has been Terminating.
    if not since["value"] or get(pod, "metadata", "deletionTimestamp"):
        return []
    seconds = compute("age", since, now)
    return [seconds, compute("whole quotient", seconds, constant(60))]


def _format_duration(seconds: int) -> str:
    return f"{seconds} s" if seconds < 120 else f"{seconds // 60} min"


def describe_frame(data: dict[str, Any]) -> Words:
    """Return the alt text and a table of the pods."""
    pods = data["pods"]
    stuck = [row for row in pods if not row["done"]]
    alt = f"{plural(len(pods), 'pod')}, {len(stuck)} not ready."
    if stuck and stuck[0]["stuck"]:
        alt += f" Not ready for the longest time: {stuck[0]['name']}, {stuck[0]['word']}."
    lines = tuple(
        (
            row["name"],
            row["word"],
            row["node"] or "none",
            _format_duration(row["stuck"]) if row["stuck"] else "",
        )
        for row in pods
    )
    heads = ("pod", "status", "node", "stuck for")
    return Words(alt=alt, tables=(Table("Pods", heads, lines),) if lines else ())
