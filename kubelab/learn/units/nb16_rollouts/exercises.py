"""Exercises for notebook 16: rollouts and autoscaling."""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import checks, traces, worlds
from kubelab.learn.checks import CannotGradeError, CheckFailedError, require
from kubelab.learn.units.setups import apply_or_refuse

TIMEOUT_SECONDS = 150
# etcd keeps at least this much history, so past states can be read without a replay.
POLL_MINUTES = 4
NEW_IMAGE = "kubelab/http:2"


class PodCount(NamedTuple):
    """An app's pod counts after an event: those that are not terminating, and those that are
    ready.
    """

    event: int
    here: int
    ready: int


def count_pods_since(
    c: Cluster, since: int, label: str, namespace: str = "default"
) -> list[PodCount]:
    """Count the pods that match a selector after each pod write since an event."""
    results = []
    for event in traces.list_etcd_writes(c, since, f"/registry/pods/{namespace}/"):
        pods = c.at(event=event.id).list("Pod", namespace, label)
        here = sum(not get(pod, "metadata", "deletionTimestamp") for pod in pods)
        results.append(PodCount(event.id, here, sum(map(checks.is_ready_and_active, pods))))
    return results


def min_ready_pods(c: Cluster, since: int, label: str) -> int:
    """Return the lowest number of ready pods at any time since an event."""
    now = len(worlds.list_ready_pods(c, label))
    return min([now, *(count.ready for count in count_pods_since(c, since, label))])


def is_rollout_complete(c: Cluster, name: str) -> bool:
    """Check whether all of a Deployment's pods are updated and available."""
    app = worlds.find_object(c, "Deployment", name)
    status, desired = get(app, "status", default={}), get(app, "spec", "replicas", default=1)
    matches = status.get("observedGeneration") == app["metadata"]["generation"]
    counted = ("replicas", "updatedReplicas", "availableReplicas")
    return matches and all(status.get(name) == desired for name in counted)


# 16.1


def check_safe_rollout(thing: Any, seed: int) -> str:
    """Roll out a good version under load, and separately a version that fails after a while."""
    objects = checks.require_manifest(thing)
    if len(objects) != 1 or objects[0].get("kind") != "Deployment":
        raise CannotGradeError(
            "expected exactly one Deployment", "remove any other objects from the manifest"
        )
    app = objects[0]
    name, replicas = name_of(app), int(get(app, "spec", "replicas", default=1))
    require(replicas == 4, f"replicas of {name}", replicas, 4)
    chance = worlds.make_rng(seed, "rollout")
    c = worlds.build_hidden_cluster(3, seed + 1)
    label = f"app={name}"
    apply_or_refuse(
        c, [_with_env(app, START_DELAY=2), worlds.build_service(name), worlds.build_client_pod()]
    )
    c.run(60)
    ready = len(worlds.list_ready_pods(c, label))
    require(
        ready == 4,
        f"pods with {label}, a minute after the manifest was applied",
        f"{ready} ready",
        4,
    )
    bad = c.fork()
    _check_good_rollout(c, app, 4 + chance.randbelow(6))
    _check_bad_rollout(bad, app, 5 + chance.randbelow(7))
    return (
        "The good version rolled out without a failed request, and the bad version did not "
        "replace any old pod."
    )


def _with_env(app: Any, **env: int) -> dict[str, Any]:
    """Return a copy of a Deployment with these environment variables in its first container."""
    pod = app["spec"]["template"]
    first, *rest = pod["spec"]["containers"]
    variables = [row for row in first.get("env", ()) if row.get("name") not in env]
    variables += [{"name": key, "value": str(value)} for key, value in env.items()]
    spec = {**pod["spec"], "containers": [{**first, "env": variables}, *rest]}
    return {**app, "spec": {**app["spec"], "template": {**pod, "spec": spec}}}


def _check_good_rollout(c: Cluster, app: Any, delay: int) -> None:
    name, since = name_of(app), len(c.trace)
    c.apply(_with_env(app, START_DELAY=delay))
    for number in range(2 * TIMEOUT_SECONDS):
        c.run(0.5)
        answer = c.curl("default/client", f"http://{name}/")
        if answer.status != 200:
            raise CheckFailedError(
                f"request {number + 1}, {number / 2 + 0.5:g} s into a rollout whose pods need "
                f"{delay} s to start",
                answer.error or f"status {answer.status}",
                "200 for every request",
            )
        if number % 10 == 9 and is_rollout_complete(c, name):
            break
    require(
        is_rollout_complete(c, name),
        f"the rollout, {TIMEOUT_SECONDS} s after it started",
        "it is not complete",
        "4 new pods, all available",
    )
    least = min_ready_pods(c, since, f"app={name}")
    require(least >= 4, "the lowest number of ready pods during the rollout", least, 4)


def _check_bad_rollout(c: Cluster, app: Any, after: int) -> None:
    name = name_of(app)
    old = {name_of(pod) for pod in worlds.list_ready_pods(c, f"app={name}")}
    c.apply(_with_env(app, FAIL_AFTER=after))
    c.run(TIMEOUT_SECONDS)
    left = old & {name_of(pod) for pod in worlds.list_ready_pods(c, f"app={name}")}
    require(
        len(left) == 4,
        (
            f"a version that returns 500 after running for {after} s, {TIMEOUT_SECONDS} s into "
            "its rollout"
        ),
        f"{len(left)} of the 4 old pods are left",
        "all 4, because no new pod stayed ready",
    )


# 16.2


def check_stuck_rollout(thing: Any, seed: int) -> str:
    """Check that the rollout of `shop` completes under the same quota, and that the next one
    does.
    """
    c = checks.require_cluster(thing)
    since = _find_image_change(c)
    app, quota = (
        worlds.find_object(c, kind, name)
        for kind, name in (("Deployment", "shop"), ("ResourceQuota", "four-pods"))
    )
    if app is None or not since:
        raise CannotGradeError(
            "this cluster has no rollout of the Deployment shop", "run the cell above"
        )
    hard = get(quota or {}, "spec", "hard", "pods", default="gone")
    require(hard == "4", "pods in the quota four-pods", hard, "4, unchanged")
    replicas = get(app, "spec", "replicas")
    require(replicas == 4, "replicas of shop", replicas, "4, unchanged")
    twin = worlds.fork_cluster(c)
    least = min(min_ready_pods(c, since, "app=shop"), _finish_rollout(twin))
    image = get(app, "spec", "template", "spec", "containers")[0]["image"]
    require(image == NEW_IMAGE, "the image in shop's template", image, NEW_IMAGE)
    done = get(
        worlds.find_object(twin, "Deployment", "shop"), "status", "updatedReplicas", default=0
    )
    require(
        is_rollout_complete(twin, "shop"),
        "shop, an hour later",
        f"{done} new pods",
        "4 new pods, all ready",
    )
    checks.require_no_shortcuts(c, since)
    require(
        least >= 3, "the lowest number of ready pods since the image changed", least, "3 or more"
    )
    _check_next_rollout(app, quota, seed + 1)
    return (
        f"All pods run version 2, at least {least} were ready at all times, and the next rollout "
        "works too."
    )


def _finish_rollout(c: Cluster) -> int:
    """Run the rollout of `shop` for up to an hour, and return the lowest number of ready pods.

    It can take that long because the ReplicaSet controller backs off exponentially after a quota
    rejects a pod.
    """
    least = min_ready_pods(c, len(c.trace), "app=shop")
    for _ in range(60 // POLL_MINUTES):
        if is_rollout_complete(c, "shop"):
            break
        since = len(c.trace)
        c.run(60 * POLL_MINUTES, quick=True)
        least = min(least, min_ready_pods(c, since, "app=shop"))
    return least


def _find_image_change(c: Cluster) -> int:
    """Find the request that set the new image."""
    event = traces.find_first(
        c,
        0,
        lambda e: (
            e.actor == "you"
            and e.verb == "ask"
            and e.detail.get("method") == "PATCH"
            and str(e.detail.get("path", "")).endswith("/deployments/shop")
            and bool(c.at(event=e.id).list("Deployment", "default"))
        ),
    )
    return event.id if event is not None else 0


def _check_next_rollout(app: Any, quota: Any, seed: int) -> None:
    """Repeat a rollout with the same Deployment and quota in a new cluster."""
    c = worlds.build_hidden_cluster(2, seed, dns=False)
    head = {"name": "shop", "labels": dict(get(app, "metadata", "labels", default={}))}
    same = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": head, "spec": app["spec"]}
    fence = {**quota, "metadata": {"name": "four-pods"}}
    c.apply([fence, same])
    c.run(30)
    c.kubectl("rollout restart deployment shop")
    c.run(1)
    least = _finish_rollout(c)
    require(
        is_rollout_complete(c, "shop") and least >= 3,
        "your Deployment in a new cluster with the same quota, an hour after its next rollout",
        f"{'complete' if is_rollout_complete(c, 'shop') else 'stuck'}, with as few as {least} "
        "pods ready",
        "complete, with at least 3 pods ready at all times",
    )


# 16.3


def shared(c: Cluster, name: str, load: int) -> list[str]:
    """Divide a load in millicores among an app's ready pods, and return their names."""
    pods = [name_of(pod) for pod in worlds.list_ready_pods(c, f"app={name}")]
    for pod in pods:
        each = f"kubelab.io/usage-cpu={load // len(pods)}m"
        c.kubectl(f"annotate pod {pod} {each} --overwrite")
    return pods


def check_desired_replicas(thing: Any, seed: int) -> str:
    """Compare the function with the HorizontalPodAutoscaler in three hidden clusters."""
    function = checks.require_function(thing, "now", "used", "target")
    count = 0
    for case in range(seed * 3 + 1, seed * 3 + 4):
        count += checks.run_test_cases(function, _build_scaling_cases(case), _is_same_number)
    return f"Your function matched all {count} of the autoscaler's decisions in 3 hidden clusters."


def _is_same_number(given: Any, own: int) -> bool:
    return isinstance(given, (int, float)) and not isinstance(given, bool) and given == own


@worlds.cache_clusters
def _build_scaling_cases(case: int) -> list[tuple[str, tuple[Any, ...], Any]]:
    """Build test cases from an autoscaler's decisions under a changing load."""
    chance = worlds.make_rng(case, "load")
    target = 40 + 10 * chance.randbelow(4)
    name, pods = worlds.name(case, "scaled"), 4 + chance.randbelow(3)
    c = worlds.build_hidden_cluster(3, case, dns=False)
    c.apply(worlds.build_deployment(name, pods, cpu="100m"))
    c.run(5)
    shared(c, name, pods * target)
    c.run(40)
    c.apply(_make_autoscaler(name, target))
    cases: list[tuple[str, tuple[Any, ...], Any]] = []
    # The loads are slightly above the target (within the 10% tolerance), high enough that the
    # result has to be rounded up by two thirds of a pod, slightly below the target, and far below
    # it.
    more = 1 + chance.randbelow(3)
    for percent in (106, 0, 94, 40 + 10 * chance.randbelow(3)):
        ready = len(worlds.list_ready_pods(c, f"app={name}"))
        load = ready * target * percent // 100 or target * (3 * (ready + more) + 1) // 3
        shared(c, name, load)
        cases += _observe_decision(c, name, target, case)
        shared(c, name, load)
        # New pods count only after their metrics have been collected.
        c.run(60)
    return cases


def _observe_decision(
    c: Cluster, name: str, target: int, case: int
) -> list[tuple[str, tuple[Any, ...], Any]]:
    """Turn one autoscaler decision into a test case, unless it is a borderline one."""
    before = int(get(worlds.find_object(c, "Deployment", name), "spec", "replicas"))
    c.run(16)
    metrics = get(
        worlds.find_object(c, "HorizontalPodAutoscaler", name),
        "status",
        "currentMetrics",
        default=(),
    )
    used = int(get(metrics[0], "resource", "current", "averageUtilization")) if metrics else 0
    # Borderline cases would depend on how a fraction is rounded.
    if not used or 10 * abs(used - target) == target or before * used % target == 0:
        return []
    after = int(get(worlds.find_object(c, "Deployment", name), "spec", "replicas"))
    words = (
        f"{before} pods that use {used}% of their request, with a target of {target}% (seed {case})"
    )
    return [(words, (before, used, target), after)]


def _make_autoscaler(name: str, target: int) -> dict[str, Any]:
    goal = {"type": "Utilization", "averageUtilization": target}
    return {
        "apiVersion": "autoscaling/v2",
        "kind": "HorizontalPodAutoscaler",
        "metadata": {"name": name},
        "spec": {
            "minReplicas": 1,
            "maxReplicas": 30,
            "metrics": [{"type": "Resource", "resource": {"name": "cpu", "target": goal}}],
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": name},
            "behavior": {"scaleDown": {"stabilizationWindowSeconds": 0}},
        },
    }
