"""Questions for notebook 24: overload, and how the HorizontalPodAutoscaler responds to it."""

from __future__ import annotations

from itertools import pairwise
from typing import NamedTuple

from kubelab.api.objects import name_of
from kubelab.cluster import Cluster
from kubelab.learn import traces, worlds
from kubelab.learn.catalog import ELSE
from kubelab.learn.rendering import pluralize
from kubelab.learn.units.nb24_autoscaling.exercises import (
    URL,
    build_autoscaler,
    build_web,
)
from kubelab.sim.kernel import Event

# How long after a rate change the queues need to reach their new length.
WARM_UP_SECONDS = 10


class Rescale(NamedTuple):
    """A change of the replica count, and how many seconds after a rate change it was made."""

    before: int
    after: int
    delay: float


def find_rate_change(c: Cluster, *, rising: bool) -> int:
    """Return the ID of the last event that raised or lowered the load's rate, or 0."""
    changes = [e for e in c.trace if e.target == "load" and e.verb in ("begin", "end")]
    for previous, event in reversed(list(pairwise(changes))):
        difference = (event.detail.get("rps") or 0) - (previous.detail.get("rps") or 0)
        if difference and (difference > 0) == rising:
            return event.id
    return 0


def list_load_seconds(c: Cluster, since: int) -> list[Event]:
    """List the events that summarize each second of a load after an event."""
    events = traces.iter_events_after(c, since)
    return [event for event in events if event.target == "load" and "requests" in event.detail]


def find_first_rescale(c: Cluster, since: int) -> Rescale | None:
    """Return the autoscaler's first change to the Deployment web after an event, if any."""
    for request in traces.list_writes(c, since, "Deployment"):
        if not str(request.detail.get("user")).endswith(":horizontal-pod-autoscaler"):
            continue
        writes = traces.list_etcd_writes(c, request.id, "/registry/deployments/default/web")
        if request.detail.get("name") == "web" and writes:
            before, after = _get_replicas_at(c, request.id), _get_replicas_at(c, writes[0].id)
            return Rescale(before, after, traces.get_seconds_between(c, since, request.id))
    return None


def _get_replicas_at(c: Cluster, event: int) -> int:
    apps = c.at(event=event).list("Deployment", "default")
    return next(int(app["spec"]["replicas"]) for app in apps if name_of(app) == "web")


def measure_overload(c: Cluster) -> tuple[float, float, int] | None:
    """Return the successes and failures per second, and the pods in use, after a rate increase."""
    since = find_rate_change(c, rising=True)
    seconds = list_load_seconds(c, since)[WARM_UP_SECONDS:] if since else []
    if len(seconds) < 10:
        return None
    requests = sum(event.detail["requests"] for event in seconds)
    errors = sum(event.detail["errors"] for event in seconds)
    return (requests - errors) / len(seconds), errors / len(seconds), seconds[-1].detail["pods"]


def answer_overload(c: Cluster) -> str | None:
    """Determine what happened to the requests after the rate was raised."""
    result = measure_overload(c)
    if result is None:
        return None
    served, failed, _ = result
    return "timeout" if served and 0.7 <= failed / served <= 1.3 else ELSE


def explain_overload(c: Cluster) -> str:
    """Report the throughput and the failure rate."""
    result = measure_overload(c)
    assert result is not None
    served, failed, pods = result
    return (
        f"With {pluralize(pods, 'pod')} in use, {served:.0f} requests per second succeeded and "
        f"{failed:.0f} per second failed."
    )


def answer_scale_up(c: Cluster) -> str | None:
    """Determine the replica count that the autoscaler chose first after the rate was raised."""
    since = find_rate_change(c, rising=True)
    rescale = find_first_rescale(c, since) if since else None
    if rescale is None:
        return None
    return "four" if (rescale.before, rescale.after) == (2, 4) else ELSE


def explain_scale_up(c: Cluster) -> str:
    """Report the autoscaler's first decision after the rate was raised."""
    return _describe_rescale(c, find_rate_change(c, rising=True))


def answer_scale_down(c: Cluster) -> str | None:
    """Determine when the autoscaler removed pods after the rate was lowered."""
    since = find_rate_change(c, rising=False)
    rescale = find_first_rescale(c, since) if since else None
    if rescale is None:
        return None
    return "five" if rescale.after < rescale.before and 270 <= rescale.delay <= 350 else ELSE


def explain_scale_down(c: Cluster) -> str:
    """Report the autoscaler's first decision after the rate was lowered."""
    return _describe_rescale(c, find_rate_change(c, rising=False))


def _describe_rescale(c: Cluster, since: int) -> str:
    rescale = find_first_rescale(c, since)
    assert rescale is not None
    return (
        f"The HPA changed the replica count from {rescale.before} to {rescale.after}, "
        f"{rescale.delay:.0f} s after the rate changed."
    )


def build_loaded_cluster(seed: int, *, autoscale: bool) -> Cluster:
    """Build a cluster in which two web pods serve 20 requests per second."""
    c = Cluster(3, seed=seed)
    c.apply([build_web(), worlds.build_service("web")])
    c.run(30)
    if autoscale:
        c.apply(build_autoscaler())
    c.load.start(URL, rps=20, timeout=2)
    c.run(30)
    return c


def stage_overload(seed: int) -> Cluster:
    """Send the app twice as many requests as it can serve."""
    c = build_loaded_cluster(seed, autoscale=False)
    c.load.set_rate(100)
    c.run(40)
    return c


def stage_scale_up(seed: int) -> Cluster:
    """Send a spike of traffic to an autoscaled app."""
    c = build_loaded_cluster(seed, autoscale=True)
    c.load.set_rate(90)
    c.run(75)
    return c


def stage_scale_down(seed: int) -> Cluster:
    """End the spike and wait for the autoscaler to remove pods."""
    c = stage_scale_up(seed)
    c.load.set_rate(20)
    c.run(360)
    return c
