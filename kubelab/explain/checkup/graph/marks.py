"""Put each finding of the checkup on the box in which its cause lies."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator

from kubelab.api.helpers.podstatus import PodSummary
from kubelab.explain.checkup.graph.boxes import Boxes
from kubelab.explain.checkup.graph.record import ROUTE_KINDS
from kubelab.explain.checkup.record import Concern, Harm, Key, find_app
from kubelab.explain.health.inference import get_subject, is_active, is_ready
from kubelab.sim.records.reasons import Subject

WORDS = {Harm.LOST_DATA: "data problem", Harm.DENIED: "forbidden"}


def mark_boxes(
    boxes: Boxes,
    concerns: Iterable[Concern],
    locked_out: Collection[Subject],
    cut_off: Collection[Subject],
) -> None:
    """Give each box the words for the worst finding whose cause it holds.

    The cause of a refused login lies on the arrow from an app that is `locked_out`. An app that is
    `cut_off` has a call that fails, so its own box need not be why it exits with code 1.
    """
    for concern in concerns:
        links = (link for one in concern.parts if one.problem for link in one.problem.chain)
        exits = (link.subject for link in links if link.values.get("exit_code") == 1)
        exiting = {find_app(boxes.stored, one) for one in exits}
        for cause, key in _iter_causes(concern):
            if key.harm is Harm.DENIED and key.app in locked_out:
                break
            if (app := find_app(boxes.stored, cause)) in exiting and app in cut_off:
                continue
            homes = boxes.homes.get(cause) or boxes.homes.get(app, [])
            for box in (boxes.boxes[one] for one in homes):
                mark = box.mark or _choose_words(boxes, box.subject, cause, key)
                boxes.boxes[box.subject] = box._replace(mark=mark)
            if homes:
                break


def _iter_causes(concern: Concern) -> Iterator[tuple[Subject, Key]]:
    """Yield the objects behind a finding, from its root cause toward its symptom."""
    if concern.harm is Harm.FAULT or any(one.harm is Harm.FAULT for one in concern.merged):
        return
    if concern.problem and concern.problem.root.is_fault:
        return
    key = concern.root if isinstance(concern.root, Key) else concern.key
    for part in sorted(concern.parts, key=lambda one: one.harm is Harm.REQUESTS_FAIL):
        # A rule without effect breaks nothing, and a slow load may have no known cause.
        if part.harm is Harm.IDLE_RULE or (part.harm is Harm.SLOW and part.subject.kind != "Pod"):
            continue
        if part.problem:
            yield from ((link.subject, part.key) for link in reversed(part.problem.chain))
        if part.miss:
            ends = (part.miss.wanted.obj, part.miss.found.obj)
            # A policy lies on an arrow, and not in the app whose label it misses.
            if any(one and one["kind"] == "NetworkPolicy" for one in ends):
                continue
            yield from ((get_subject(one), part.key) for one in ends if one)
        if part.harm is not Harm.REQUESTS_FAIL:
            yield part.subject, part.key
    if key.harm is not Harm.REQUESTS_FAIL and concern.harm is Harm.REQUESTS_FAIL:
        yield key.app, key


def _choose_words(boxes: Boxes, box: Subject, cause: Subject, key: Key) -> str:
    if key.harm in WORDS:
        return WORDS[key.harm]
    if key.harm is Harm.SLOW:
        return "short of CPU" if key.reason.startswith("cpu") else "requests wait"
    if box.kind in ROUTE_KINDS:
        return "cannot serve"
    if box not in boxes.workloads:
        return boxes.boxes[box].status
    pods = boxes.stored.list_pods(boxes.workloads[box])
    words = [PodSummary(one).word for one in pods if is_active(one) and not is_ready(one)]
    if words:
        return next((one for one in words if one != "Running"), "not Ready")
    if cause.kind == "Service" and pods:
        return "unreachable"
    return "has a problem" if pods else boxes.boxes[box].status
