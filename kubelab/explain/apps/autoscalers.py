"""Find the autoscalers that a story is about, and what each of them read at its last check."""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, namespace_of, uid_of
from kubelab.control_plane.controllers.podautoscaler.reading import READING_KEY, Reading
from kubelab.explain.health.inference import get_subject
from kubelab.explain.index import index_of
from kubelab.sim.kernel import Event
from kubelab.sim.records.reasons import Subject

AUTOSCALER = "HorizontalPodAutoscaler"


class Check(NamedTuple):
    """An autoscaler's reading, and the event that recorded it."""

    autoscaler: Subject
    target: Subject
    event: Event
    reading: Reading


def _get_autoscaler_uid(event: Event) -> str:
    return str(event.detail[READING_KEY]["uid"]) if READING_KEY in event.detail else ""


def get_target(scaler: Obj) -> Subject:
    reference = get(scaler, "spec", "scaleTargetRef")
    return Subject(get(reference, "kind"), f"{namespace_of(scaler)}/{get(reference, 'name')}")


def find_last_check(cluster: ClusterLike, scaler: Obj, moment: int) -> Check | None:
    return next(iter_checks_backward(cluster, scaler, moment), None)


def iter_checks_backward(cluster: ClusterLike, scaler: Obj, moment: int) -> Iterator[Check]:
    """Yield an autoscaler's checks up to an event, the latest first."""
    index = index_of(cluster, READING_KEY, _get_autoscaler_uid)
    autoscaler, target = get_subject(scaler), get_target(scaler)
    for number in index.iter_backward(uid_of(scaler), moment):
        event = cluster.trace[number - 1]
        yield Check(autoscaler, target, event, Reading(**event.detail[READING_KEY]))


def describe_failed_check(cluster: ClusterLike, reading: Reading) -> str:
    """Say why a check has failed, unless that is for the learner to find out."""
    if cluster.history.hides_causes:
        return "it could not calculate a number of replicas"
    if reading.unrequested:
        pod, container = reading.unrequested
        return f"container {container} of pod {pod} has no {reading.label} request"
    return reading.error


def list_own_checks(
    cluster: ClusterLike,
    scalers: Iterable[Obj],
    subjects: Container[Subject | None],
    apps: Container[str],
    *,
    start: int,
    end: int,
) -> list[Check]:
    """Return the last checks of the autoscalers that belong to a story's subjects or apps.

    A load names no app, so its story is about the autoscalers whose readings it moves.
    """
    is_load = 0 < start <= end and cluster.trace[start - 1].target == "load"
    checks = []
    for scaler in scalers:
        check = find_last_check(cluster, scaler, end)
        if check is None:
            continue
        if check.autoscaler in subjects or check.target.key in apps:
            checks.append(check)
        elif is_load and _has_moved(find_last_check(cluster, scaler, start), check.reading):
            checks.append(check)
    return checks


def _has_moved(earlier: Check | None, reading: Reading) -> bool:
    difference = abs(reading.usage - (earlier.reading.usage if earlier else 0))
    return difference > reading.target / 10
