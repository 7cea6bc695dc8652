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
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Hold, Subject
from kubelab.views.core.drawing.marks import GONE, NEW, REFUSED
from kubelab.views.kubelet_view.containers import Container, iter_containers
from kubelab.views.kubelet_view.inside import InsideReader
from kubelab.views.kubelet_view.life import PodLifecycle
from kubelab.views.kubelet_view.volumes import Volume, VolumeReader

# The holds that the picture puts into words. A retry, too, means that something has failed.
FAILURES = (Reason.NETWORK, Reason.ATTACHED_ELSEWHERE, Reason.NO_RUNTIME)
WAITS = (Reason.HOOK, Reason.PROBE_DELAY, Reason.READINESS_GATES, Reason.GRACE_PERIOD)
PULLING, CANNOT_PULL, CACHED = "pulling…", "cannot pull", "pull not needed"


class Interior(TypedDict):
    """The parts of a pod. `note` says what holds it up, or why it ends."""

    mark: str
    has_sandbox: bool
    sandbox: str
    containers: list[Container]
    volumes: list[Volume]
    # How the runtime has got each image, by its short name.
    pulls: dict[str, str]
    note: str
    has_failed: bool


def describe_interior(
    life: PodLifecycle,
    reader: InsideReader,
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
    note = next(filter(None, (reader.describe_limit(hold, pod) for hold in holds)), note)
    containers = list(iter_containers(life, reader, pod, earlier, holds, start))
    volumes = VolumeReader(life, pod, store, holds, supplied, start).list_volumes() if pod else []
    for container in containers if mark != GONE else ():
        if container["mark"] != GONE and (blame := container["inside"]["blame"]):
            _blame_volume(volumes, *blame)
    return Interior(
        mark=mark,
        has_sandbox=life.has_sandbox,
        sandbox=_describe_sandbox(life, pod, earlier),
        containers=containers,
        volumes=volumes,
        pulls=_describe_pulls(life, holds, containers, is_new=mark == NEW),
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


def _blame_volume(volumes: Sequence[Volume], path: str, words: str) -> None:
    """Mark the volume at a path as the cause of a container's failure."""
    for volume in volumes:
        if path in (one.rstrip("/") for one in volume["paths"]):
            volume["state"], volume["text"] = "failed", f"at {path} {words}"


def _describe_pulls(
    life: PodLifecycle, holds: Sequence[Hold], containers: Sequence[Container], *, is_new: bool
) -> dict[str, str]:
    """Say what the runtime has done to get each of the pod's images, if that is known."""
    is_cached = is_new and not life.is_restored
    pulls = {one["image"]: CACHED for one in containers if is_cached and one["inside"]["image"]}
    pulls |= {image.rpartition("/")[2]: "pulled" for image in life.pulled}
    for hold in holds:
        if hold.reason == Reason.PULL_FAILED or (hold.reason == Reason.PULLING and life.is_pulling):
            name = hold.values["image"].rpartition("/")[2]
            pulls[name] = PULLING if hold.reason == Reason.PULLING else CANNOT_PULL
    return pulls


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
    return ("", False) if holds else (life.waits and life.waits + life.retry, bool(life.waits))


def _describe_hold(hold: Hold, now_ns: int) -> str:
    if hold.reason == Reason.PULL_FAILED:
        # The runtime wraps the registry's answer in several prefixes, which the details show.
        answer = str(hold.values["message"]).rpartition(": ")[2]
        hold = hold._replace(values=Obj({**hold.values, "message": answer}))
    text, pod = describe_hold(hold, now_ns), name_subject(hold.subject)
    return text.replace(f" of {pod}", "", 1).replace(f"{pod} ", "the pod ", 1)
