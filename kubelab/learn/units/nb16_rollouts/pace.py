"""The question about how a rollout's limits affect its duration."""

from __future__ import annotations

import json
from collections.abc import Iterable
from itertools import pairwise

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import traces, worlds
from kubelab.learn.catalog import ELSE

LIMITS = {(1, 1): "both", (1, 0): "careful", (0, 1): "frugal", (4, 0): "surge"}


def measure_rollouts(c: Cluster) -> dict[tuple[int, int], float]:
    """Return the seconds that each finished rollout of web took, by its two limits."""
    versions = [
        (write.id, app)
        for write in traces.list_etcd_writes(c, 0, "/registry/deployments/default/web")
        for app in c.at(event=write.id).list("Deployment", "default")
        if name_of(app) == "web"
    ]
    seconds, start = {}, 0
    for (_, before), (event, app) in pairwise(versions):
        spec, status = app["spec"], app.get("status", {})
        if spec["template"] != before["spec"]["template"]:
            start = event
        counts = {status.get(key) for key in ("replicas", "updatedReplicas", "availableReplicas")}
        is_current = status.get("observedGeneration") == app["metadata"]["generation"]
        if start and is_current and counts == {spec["replicas"]}:
            if limits := get(spec, "strategy", "rollingUpdate"):
                took = traces.get_seconds_between(c, start, event)
                seconds[limits["maxSurge"], limits["maxUnavailable"]] = took
            start = 0
    return seconds


def answer_fastest(c: Cluster) -> str | None:
    """Determine which limits were the fastest by more than a probe's period."""
    seconds = measure_rollouts(c)
    if len(seconds) < 2:
        return None
    first, second, *_ = sorted(seconds, key=seconds.__getitem__)
    is_clear = seconds.keys() >= LIMITS.keys() and seconds[second] - seconds[first] > 2
    return LIMITS.get(first, ELSE) if is_clear else ELSE


def explain_fastest(c: Cluster) -> str:
    """Report the duration of each rollout."""
    rows = (f"{took:.0f} s with {a} and {b}" for (a, b), took in measure_rollouts(c).items())
    return f"By maxSurge and maxUnavailable, the rollouts took {', '.join(rows)}."


def run_rollouts(c: Cluster, limits: Iterable[tuple[int, int]], replicas: int = 4) -> Cluster:
    """Create an app that starts slowly, and restart it once with each pair of limits."""
    probe = {"tcpSocket": {"port": 8080}, "periodSeconds": 2}
    c.apply(worlds.build_deployment("web", replicas, env={"START_DELAY": 5}, readinessProbe=probe))
    c.run(20)
    for surge, unavailable in limits:
        strategy = {"rollingUpdate": {"maxSurge": surge, "maxUnavailable": unavailable}}
        c.kubectl(["patch", "deployment/web", "-p", json.dumps({"spec": {"strategy": strategy}})])
        c.kubectl("rollout restart deployment web")
        c.kubectl("rollout status deployment web")
    return c


def stage_fastest(seed: int) -> Cluster:
    """Run a rollout with each of the four pairs of limits."""
    return run_rollouts(worlds.build_cluster(3, seed), LIMITS)
