"""Exercises for notebook 24: configuring an app and its HorizontalPodAutoscaler."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get
from kubelab.cluster import Cluster
from kubelab.learn import checks, worlds
from kubelab.learn.checks import CannotGradeError, require
from kubelab.learn.units.setups import apply_or_refuse

URL = "http://web/"
REQUEST_COST = {"kubelab.io/cpu-per-request": "20ms"}
MAX_IDLE_PODS = 5
MAX_ERROR_RATE = 0.01


def build_web(replicas: int = 2, **container: Any) -> dict[str, Any]:
    """Return the lesson's Deployment. Keyword arguments replace fields of its container."""
    defaults = {
        "env": {"START_DELAY": 10},
        "resources": {"requests": {"cpu": "500m"}, "limits": {"cpu": "500m"}},
        "readinessProbe": {"periodSeconds": 2, "tcpSocket": {"port": 8080}},
    }
    app = worlds.build_deployment("web", replicas, **(defaults | container))
    app["spec"]["template"]["metadata"]["annotations"] = dict(REQUEST_COST)
    return app


def build_autoscaler(
    minimum: int = 2, maximum: int = 12, target: int = 50, **spec: Any
) -> dict[str, Any]:
    """Return a HorizontalPodAutoscaler for the Deployment web, with a CPU target in percent."""
    utilization = {"type": "Utilization", "averageUtilization": target}
    return {
        "apiVersion": "autoscaling/v2",
        "kind": "HorizontalPodAutoscaler",
        "metadata": {"name": "web"},
        "spec": {
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
            "minReplicas": minimum,
            "maxReplicas": maximum,
            "metrics": [{"type": "Resource", "resource": {"name": "cpu", "target": utilization}}],
            **spec,
        },
    }


def _start_cluster(thing: Any, kind: str, seed: int) -> Cluster:
    """Run the lesson's app and autoscaler, with the learner's object in place of one of them."""
    objects = checks.require_manifest(thing)
    if [(one.get("kind"), get(one, "metadata", "name")) for one in objects] != [(kind, "web")]:
        raise CannotGradeError(
            f"expected exactly one {kind}, named web", "remove any other objects from the manifest"
        )
    c = worlds.build_hidden_cluster(3, seed + 1)
    apply_or_refuse(c, objects)
    c.apply(
        [worlds.build_service("web"), build_autoscaler() if kind == "Deployment" else build_web()]
    )
    return c


def _get_replicas(c: Cluster) -> int:
    app = worlds.find_object(c, "Deployment", "web")
    require(
        app is not None, "the Deployment web", "it is missing", "it is in the default namespace"
    )
    return int(app["spec"]["replicas"])


def check_scalable_app(thing: Any, seed: int) -> str:
    """Check that the lesson's autoscaler scales the learner's Deployment to a sensible size."""
    c = _start_cluster(thing, "Deployment", seed)
    require(_get_replicas(c) == 2, "replicas in your manifest", _get_replicas(c), "2, unchanged")
    app = worlds.find_object(c, "Deployment", "web")
    cost = get(app, "spec", "template", "metadata", "annotations", default={})
    require(
        dict(cost) == REQUEST_COST,
        "the annotations in the pod template",
        checks.truncate_value(dict(cost)),
        "only kubelab.io/cpu-per-request: 20ms, unchanged",
    )
    c.run(20)
    c.load.start(URL, rps=50, timeout=2)
    c.run(120)
    autoscaler = worlds.find_object(c, "HorizontalPodAutoscaler", "web")
    metrics: Any = get(autoscaler, "status", "currentMetrics", default=()) or ({},)
    utilization = get(metrics[0], "resource", "current", "averageUtilization")
    require(utilization is not None, "the HPA's CPU utilization", "<unknown>", "a percentage")
    replicas = _get_replicas(c)
    require(4 <= replicas <= 8, "replicas after two minutes of load", replicas, "4 to 8")
    errors = c.load.stats(last=30).errors
    require(not errors, "failed requests in the last 30 s", errors, "none")
    return f"The HPA scaled your Deployment to {replicas} pods, at {utilization}% utilization."


def check_spike(thing: Any, seed: int) -> str:
    """Check that the learner's autoscaler is small when idle and survives a spike and a ramp."""
    c = _start_cluster(thing, "HorizontalPodAutoscaler", seed)
    c.run(20)
    c.load.start(URL, rps=20, timeout=2)
    c.run(75 + worlds.make_rng(seed, "spike").randbelow(15))
    idle = _get_replicas(c)
    require(idle <= MAX_IDLE_PODS, "replicas at 20 requests per second", idle, "at most 5")
    for phase, rate in (("the jump to 90", 90), ("the jump from 90 to 160", 160)):
        c.load.set_rate(rate)
        c.run(75)
        stats = c.load.stats(last=75)
        require(
            stats.error_rate < MAX_ERROR_RATE,
            f"the 75 s after {phase} requests per second",
            f"{stats.errors} of {stats.requests} requests failed",
            "fewer than 1% fail",
        )
    return f"The app used {idle} pods when traffic was light, and it survived both jumps."
