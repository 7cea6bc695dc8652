"""Describe what is inside a pod, and what the story has done to it.

What the kubelet did comes from the pod's lifecycle, and what it waits for comes from its holds.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypedDict

from kubelab.api.clusterlike import SnapshotLike
from kubelab.api.objects import Obj, get
from kubelab.explain.records.holds import describe_hold, format_duration, get_reason, name_subject
from kubelab.explain.sentences import to_upper
from kubelab.sim.records.reasons import Hold, Subject
from kubelab.views.core.drawing.marks import GONE, NEW, REFUSED
from kubelab.views.kubelet_view.containers import Container, iter_containers
from kubelab.views.kubelet_view.life import PodLifecycle
from kubelab.views.kubelet_view.volumes import Volume, VolumeReader

# The holds that the picture puts into words. A retry, too, means that something has failed.
FAILURES = ("network", "attached elsewhere", "no runtime")
WAITS = ("hook", "probe delay", "readiness gates", "grace period")


class Interior(TypedDict):
    """The parts of a pod. `note` says what holds it up, or why it ends."""

    mark: str
    has_sandbox: bool
    sandbox: str
    containers: list[Container]
    volumes: list[Volume]
    images: list[str]
    note: str
    has_failed: bool


def describe_interior(
    life: PodLifecycle,
    pod: Obj,
    store: SnapshotLike,
    holds: Sequence[Hold],
    supplied: Sequence[Subject],
    *,
    earlier: Obj | None,
    start: int,
    now_ns: int,
) -> Interior:
    """Describe a pod. `earlier` is the same pod before the event `start`, if it existed.

    `supplied` has the objects that the pod waits for, and that have changed since its last try.
    """
    mark = NEW if pod.get("status") and earlier is None else ""
    if life.station == "gone":
        mark = GONE
    elif life.rejection:
        mark = REFUSED
    note, has_failed = _write_note(life, holds, supplied, now_ns)
    if life.ending and not life.rejection and (message := get(pod, "status", "message")):
        note += f". {message.partition('. ')[0]}"
    return Interior(
        mark=mark,
        has_sandbox=life.has_sandbox,
        sandbox=_describe_sandbox(life, pod, earlier),
        containers=list(iter_containers(life, pod, earlier, holds, start)),
        volumes=VolumeReader(life, pod, store, holds, supplied, start).list_volumes()
        if pod
        else [],
        images=_describe_images(life, holds, is_new=mark == NEW),
        note=to_upper(note),
        has_failed=has_failed,
    )


def _describe_sandbox(life: PodLifecycle, pod: Obj, earlier: Obj | None) -> str:
    if not life.has_sandbox:
        return "sandbox stopped" if "sandbox, address" in life.done else "no sandbox"
    if get(pod, "spec", "hostNetwork"):
        return "sandbox · the node's network"
    old = get(earlier, "status", "podIP")
    if old and old != life.address:
        return f"new sandbox · {old} → {life.address}"
    return f"sandbox · {life.address}" if life.address else "sandbox"


def _describe_images(life: PodLifecycle, holds: Sequence[Hold], *, is_new: bool) -> list[str]:
    """Return up to two lines about the images that the runtime has for the pod."""
    images = dict.fromkeys(row["image"] for row in life.containers.values() if row["created"])
    names = [image.rpartition("/")[2] for image in images | life.pulled]
    lines = [f"has {name}" for name in names]
    if lines and is_new and not (life.pulled or life.is_restored or life.is_pulling):
        lines.append("pull not needed")
    for hold in holds:
        if hold.reason == "pull failed" or (hold.reason == "pulling" and life.is_pulling):
            verb = "pulls" if hold.reason == "pulling" else "cannot pull"
            lines += [verb, hold.values["image"].rpartition("/")[2]]
    return lines[-2:]


def _write_note(
    life: PodLifecycle, holds: Sequence[Hold], supplied: Sequence[Subject], now_ns: int
) -> tuple[str, bool]:
    if life.rejection:
        return f"the kubelet refused the pod. {life.rejection}", True
    for hold in holds if life.node else ():
        if hold.on and hold.on in supplied:
            delay = (
                f", in {format_duration(hold.until_ns - now_ns)}" if hold.until_ns > now_ns else ""
            )
            return f"the kubelet reads {name_subject(hold.on)} at its next try{delay}", False
        if hold.reason in FAILURES or get_reason(hold).is_retry:
            return _describe_hold(hold, now_ns), True
    for hold in holds:
        if hold.reason in WAITS:
            return _describe_hold(hold, now_ns), False
    if life.ending:
        if life.station == "gone":
            return f"the kubelet removed the pod, because {life.ending}", False
        if "stopping" in life.done:
            return f"the kubelet stopped the pod, because {life.ending}", life.phase == "Failed"
        grace = "".join(f" within {fact['value']:g} s" for fact in life.grace_facts)
        return f"the kubelet stops the pod{grace}, because {life.ending}", False
    # A cluster that was imported, or a kubelet that the user wrote, records no holds.
    return ("", False) if holds else (life.waits, bool(life.waits))


def _describe_hold(hold: Hold, now_ns: int) -> str:
    if hold.reason == "pull failed":
        # The runtime wraps the registry's answer in several prefixes, which the details show.
        answer = str(hold.values["message"]).rpartition(": ")[2]
        hold = hold._replace(values=Obj({**hold.values, "message": answer}))
    text, pod = describe_hold(hold, now_ns), name_subject(hold.subject)
    return text.replace(f" of {pod}", "", 1).replace(f"{pod} ", "the pod ", 1)
