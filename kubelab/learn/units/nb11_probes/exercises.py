"""Exercises for notebook 11: probes."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import checks, worlds
from kubelab.learn.checks import CannotGradeError, CheckFailedError, require
from kubelab.learn.units.setups import apply_or_refuse


def make_probe(path: str = "/healthz", **more: Any) -> dict[str, Any]:
    """Return an HTTP probe that runs every ten seconds."""
    return {"httpGet": {"path": path, "port": 8080}, "periodSeconds": 10, **more}


def check_probes(thing: Any, seed: int) -> str:
    """Test the probes on an app that takes up to 40 s to start and fails at a random time."""
    pods = checks.require_manifest(thing)
    if len(pods) != 1 or pods[0].get("kind") != "Pod":
        raise CannotGradeError("expected exactly one Pod", "write one manifest of kind Pod")
    for case in (seed * 3 + 1, seed * 3 + 2):
        chance = worlds.make_rng(case, "ill")
        delay = 40 - chance.randbelow(6)
        ill = delay + 40 + chance.randbelow(30)
        c = worlds.build_hidden_cluster(1, case)
        apply_or_refuse(c, [_with_env(pods[0], START_DELAY=delay, FAIL_AFTER=ill)])
        c.run_until(lambda c: _get_start_time(c) is not None, timeout=30)
        c.run(ill - 1)
        require(
            _count_restarts(c) == 0,
            f"an app that takes {delay} s to start and is healthy until {ill} s",
            f"{_count_restarts(c)} restarts while it was starting or healthy",
            "none",
        )
        c.run(22)
        require(
            _count_restarts(c) + _count_pending_restart(c) == 1,
            f"the same app, 21 s after it started returning 500 (at {ill} s)",
            "it was not restarted",
            "a restart within 20 s",
        )
    return "The app had enough time to start, and each failure was detected within 20 s."


def _with_env(pod: Any, **env: int) -> dict[str, Any]:
    first = pod["spec"]["containers"][0]
    variables = [one for one in first.get("env", ()) if one.get("name") not in env]
    variables += [{"name": key, "value": str(value)} for key, value in env.items()]
    container = {**first, "image": "kubelab/http:1", "env": variables}
    return {
        **pod,
        "metadata": {"name": "app"},
        "spec": {**pod["spec"], "containers": [container]},
    }


def _get_status(c: Cluster) -> Any:
    pod = worlds.find_object(c, "Pod", "app")
    return get(pod, "status", "containerStatuses", default=({},))[0] if pod else {}


def _get_start_time(c: Cluster) -> Any:
    return get(_get_status(c), "state", "running", "startedAt", default=None)


def _count_restarts(c: Cluster) -> int:
    return int(_get_status(c).get("restartCount", 0))


def _count_pending_restart(c: Cluster) -> int:
    """Return 1 if the container has stopped but its restart is not counted yet, and otherwise 0."""
    return int(get(_get_status(c), "state", "running", default=None) is None)


def check_zero_downtime(thing: Any, seed: int) -> str:
    """Restart the Deployment under load and check that no request fails."""
    objects = checks.require_manifest(thing)
    names = [str(get(obj, "metadata", "name")) for obj in objects]
    if names != ["web"] or objects[0].get("kind") != "Deployment":
        raise CannotGradeError(
            f"expected exactly one Deployment named web, got {names}",
            "remove any other objects from the manifest",
        )
    spec = objects[0]["spec"]["template"]["spec"]
    first = spec["containers"][0]
    variables = [one for one in first.get("env", ()) if one.get("name") != "START_DELAY"]
    late = {"name": "START_DELAY", "value": str(8 + worlds.make_rng(seed, "late").randbelow(8))}
    spec = {**spec, "containers": [{**first, "env": [*variables, late]}]}
    template = {**objects[0]["spec"]["template"], "spec": spec}
    app = {**objects[0], "spec": {**objects[0]["spec"], "replicas": 3, "template": template}}
    c = worlds.build_hidden_cluster(3, seed + 1)
    apply_or_refuse(c, [app, worlds.build_service("web"), worlds.build_client_pod()])
    c.run(60)
    before = {name_of(pod) for pod in worlds.list_ready_pods(c, "app=web")}
    require(len(before) == 3, "web, a minute after it was applied", f"{len(before)} ready", "3")
    c.kubectl("rollout restart deployment web")
    for number in range(240):
        c.run(0.5)
        answer = c.curl("default/client", "http://web/")
        if answer.status != 200:
            raise CheckFailedError(
                f"request {number + 1} of 240, {number / 2:g} s into the replacement",
                answer.error or f"status {answer.status}",
                "200 for every request",
            )
    after = {name_of(pod) for pod in worlds.list_ready_pods(c, "app=web")}
    require(
        len(after) == 3 and not before & after,
        "web, two minutes after rollout restart",
        f"{len(after - before)} new pods ready",
        "3 new pods",
    )
    return "All pods were replaced, and all 240 requests succeeded in the meantime."
