"""Exercises for notebook 18: from apply to the first response."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import checks, traces, worlds
from kubelab.learn.checks import CannotGradeError, require
from kubelab.learn.units.nb18_end_to_end.path import STEPS, list_steps, list_steps_by_pod
from kubelab.learn.units.setups import apply_or_refuse
from kubelab.sim.rng import Rng

# How long the app in exercise 18.3 takes to start listening.
START_SECONDS = 2


def first_answer(c: Cluster, timeout: float = 120) -> float:
    """Poll http://web/ ten times per second. Return the seconds until it responds, or infinity."""
    begin = c.now
    while (seconds := (c.now - begin).total_seconds()) < timeout:
        if c.curl("default/client", "http://web/").status == 200:
            return float(seconds)
        c.run(0.1)
    return float("inf")


# 18.1


def check_story(thing: Any, seed: int) -> str:
    """Test the function on several kinds of pods in hidden clusters."""
    function = checks.require_function(thing, "c", "pod")
    cases = []
    for case in (seed * 2 + 1, seed * 2 + 2):
        c = _build_assorted_pods(case)
        for pod in c.moment().list("Pod", "default"):
            name = name_of(pod)
            chain = [event.actor for event in c.why(f"pod/{name}")]
            expected = list(dict.fromkeys(chain))
            cases.append((f"pod {name} in a hidden cluster (seed {case})", (c, name), expected))
    count = checks.run_test_cases(function, cases, _is_same_actors)
    return f"For all {count} hidden pods, your function named the actors in the right order."


def _is_same_actors(given: Any, own: list[str]) -> bool:
    try:
        return [str(one) for one in given] == own
    except TypeError:
        return False


@worlds.cache_clusters
def _build_assorted_pods(seed: int) -> Cluster:
    """Build a cluster with a bare pod, a Deployment, a Job and an unschedulable pod."""
    c = worlds.build_hidden_cluster(2 + seed % 2, seed, dns=False)
    job = {"restartPolicy": "Never", "containers": [worlds.build_container("kubelab/sleep:1")]}
    c.apply(
        [
            worlds.build_deployment(worlds.name(seed), 1),
            worlds.build_pod(worlds.name(seed, "alone")),
            worlds.build_pod(worlds.name(seed, "late"), spec={"nodeSelector": {"disk": "none"}}),
            {
                "apiVersion": "batch/v1",
                "kind": "Job",
                "metadata": {"name": worlds.name(seed, "job")},
                "spec": {"template": {"spec": job}},
            },
        ]
    )
    c.run(10)
    return c


# 18.2


def lost(name: str = "") -> Cluster:
    """Build a cluster in which `web` has one small fault. The name selects the fault."""
    chance = Rng(0, f"learn/lost/{name}")
    c = worlds.build_cluster(3, chance.randbelow(1000))
    c.apply([*_make_broken_app(chance.randbelow(len(FAULTS))), worlds.build_client_pod()])
    c.run(30)
    c.curl("default/client", "http://web/")
    return c


def _make_broken_app(number: int) -> list[dict[str, Any]]:
    """Return the manifests of an app and its Service, with one fault."""
    what = FAULTS[number]
    secret = {"name": "KEY", "valueFrom": {"secretKeyRef": {"name": "web", "key": "key"}}}
    probe = {"httpGet": {"path": "/redy", "port": 8080}}
    container: dict[str, Any] = {"readinessProbe": probe} if what == "probe" else {}
    if what == "image":
        container["image"] = "kubelab/http:missing"
    app = worlds.build_deployment("web", 2, **container)
    pod = app["spec"]["template"]["spec"]
    if what == "paused":
        app["spec"]["paused"] = True
    elif what == "node":
        pod["nodeSelector"] = {"disk": "fast"}
    elif what == "secret":
        pod["containers"][0]["env"] = [secret]
    service = worlds.build_service("web", target=8008 if what == "port" else 8080)
    if what == "selector":
        service["spec"]["selector"] = {"app": "wbe"}
    quota = {
        "apiVersion": "v1",
        "kind": "ResourceQuota",
        "metadata": {"name": "small"},
        "spec": {"hard": {"count/pods": "1"}},
    }
    return [*([quota, worlds.build_client_pod()] if what == "quota" else []), app, service]


FAULTS = ("paused", "quota", "node", "secret", "image", "probe", "selector", "port")


def check_last_step(thing: Any, seed: int) -> str:
    """Check that the event belongs to the last step that was reached."""
    if not isinstance(thing, (tuple, list)) or len(thing) != 2:
        raise CannotGradeError(
            f"expected a cluster and an event, got {checks.describe_value(thing)}",
            "pass a pair such as (c, 1234), where 1234 is the event's number",
        )
    c, event = checks.require_cluster(thing[0]), thing[1]
    if event is None or event is ...:
        raise checks.NotStartedError
    number = getattr(event, "id", event)
    if isinstance(number, bool) or not isinstance(number, int):
        raise CannotGradeError(
            f"expected an event number, got {checks.describe_value(event)}",
            "use the number that c.why shows",
        )
    if not 1 <= number <= len(c.trace):
        raise CannotGradeError(
            f"there is no event {number}", f"choose an event from 1 to {len(c.trace)}"
        )
    reached = list_steps(c)
    if not reached or len(reached) == len(STEPS):
        raise CannotGradeError(
            "this cluster has no broken Deployment web",
            "create a broken cluster as the notebook does",
        )
    place = max(_find_step(c, number, way) for way in list_steps_by_pod(c))
    end = len(reached)
    saw = (
        "an event that is not part of any step"
        if not place
        else f"step {place}: {STEPS[place - 1]}"
    )
    require(
        place == end,
        f"event {number}: {checks.truncate_value(c.tell(number), 120)}",
        saw,
        "the last step that was reached",
    )
    return (
        f"Yes, progress stops at step {end} of {len(STEPS)}: {STEPS[end - 1]}. What should have "
        "happened next?"
    )


def _find_step(c: Cluster, number: int, reached: list[int]) -> int:
    """Return the step that an event led to, or the last step if the event followed from it."""
    before = 0
    for place, event in enumerate(reached, 1):
        if before < number <= event and number in (event, *traces.list_ancestors(c, event)):
            return place
        before = event
    chain = traces.list_ancestors(c, number)
    led = reached[-1] in chain and traces.get_seconds_between(c, reached[-1], number) < 30
    return len(reached) if led else 0


# 18.3


def make_slow_app() -> list[dict[str, Any]]:
    """Return the original manifest, whose readiness probe is slow."""
    probe = {
        "httpGet": {"path": "/ready", "port": 8080},
        "initialDelaySeconds": 10,
        "periodSeconds": 10,
    }
    return [worlds.build_deployment("web", 2, readinessProbe=probe)]


def check_faster_start(thing: Any, seed: int) -> str:
    """Measure the time to the first response, and then scale up under load."""
    objects = checks.require_manifest(thing)
    app = [one for one in objects if one.get("kind") == "Deployment"]
    if len(app) != 1 or name_of(app[0]) != "web":
        raise CannotGradeError(
            "expected exactly one Deployment, named web", "start from the manifest in the notebook"
        )
    least = _measure_baseline(seed + 1) / 2
    c, seconds = _measure_first_response(objects, seed + 1)
    require(
        seconds <= least,
        "the time from apply to the first response",
        f"{seconds:.1f} s" if seconds < 120 else "no response within two minutes",
        f"at most {least:.1f} s, which is half of the original time",
    )
    c.kubectl("scale deployment web --replicas=6")
    for number in range(40):
        c.run(0.25)
        answer = c.curl("default/client", "http://web/")
        require(
            answer.status == 200,
            f"request {number + 1} while four more pods start",
            answer.error or f"status {answer.status}",
            "200 for every request",
        )
    return f"The first response arrived after {seconds:.1f} s, and no later request failed."


@worlds.cache_clusters
def _measure_baseline(seed: int) -> float:
    """Measure the seconds to the first response with the original manifest."""
    return _measure_first_response(make_slow_app(), seed)[1]


@worlds.cache_clusters
def _build_empty_service(seed: int) -> Cluster:
    """Build a cluster with a client and a Service that has no pods yet."""
    c = worlds.build_hidden_cluster(3, seed)
    c.apply([worlds.build_client_pod(), worlds.build_service("web")])
    c.run(10)
    return c


def _measure_first_response(objects: list[Any], seed: int) -> tuple[Cluster, float]:
    """Apply objects to a new cluster, and return it with the seconds to the first response."""
    c = _build_empty_service(seed)
    app = next(one for one in objects if one["kind"] == "Deployment")
    pod = app["spec"]["template"]
    first, *rest = pod["spec"]["containers"]
    env = [row for row in first.get("env", ()) if row.get("name") != "START_DELAY"]
    env.append({"name": "START_DELAY", "value": str(START_SECONDS)})
    spec = {**pod["spec"], "containers": [{**first, "image": "kubelab/http:1", "env": env}, *rest]}
    same = {**app, "spec": {**app["spec"], "template": {**pod, "spec": spec}}}
    others = [one for one in objects if one is not app]
    apply_or_refuse(c, [*others, same])
    label = get(app, "spec", "selector", "matchLabels", "app", default="")
    require(label == "web", "the app label in the selector of web", label or "none", "web")
    return c, first_answer(c)
