"""Exercises for notebook 12: container runtimes."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import EMPTY, get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import checks, traces, worlds
from kubelab.learn.checks import CannotGradeError, RestrictedCluster, require
from kubelab.learn.units.setups import apply_or_refuse

RUNTIMES = ("containerd", "cri-o", "docker", "rkt")


# 12.1


def check_runtime_name(thing: Any, seed: int) -> str:
    """Test the function on one cluster for each runtime, in random order."""
    function = checks.require_function(thing, "c")
    count = checks.run_test_cases(function, _build_runtime_cases(seed))
    return (
        f"Your function identified the runtime of all {count} hidden clusters using only the API."
    )


def _build_runtime_cases(seed: int) -> Any:
    """Yield a (description, arguments, runtime) test case with a restricted cluster for each
    runtime.
    """
    for number, runtime in enumerate(worlds.make_rng(seed, "runtimes").shuffled(RUNTIMES)):
        c = worlds.build_hidden_cluster(1, seed * 4 + number, dns=False, runtime=runtime)
        c.apply(worlds.build_pod(worlds.name(seed, f"guest-{number}")))
        c.settle()
        yield f"hidden cluster {number + 1}", (RestrictedCluster(c),), runtime


# 12.2


def check_shared_network(thing: Any, seed: int) -> str:
    """Check under two runtimes that one container gets responses from the other."""
    objects = checks.require_manifest(thing)
    names = [f"{one.get('kind')} {get(one, 'metadata', 'name')}" for one in objects]
    if names != ["Pod pair"]:
        raise CannotGradeError(
            f"expected exactly one Pod named pair, got {', '.join(names)}",
            "remove any other objects from the manifest",
        )
    chosen = worlds.make_rng(seed, "neighbours").shuffled(RUNTIMES)[:2]
    for runtime in chosen:
        c = worlds.build_hidden_cluster(1, seed + 1, runtime=runtime)
        apply_or_refuse(c, objects)
        c.run(40)
        pod = worlds.find_object(c, "Pod", "pair")
        lists = ("containerStatuses", "initContainerStatuses")
        boxes = [box for name in lists for box in get(pod, "status", name, default=())]
        up = sum("running" in box["state"] for box in boxes)
        require(
            up >= 2, f"the pod pair under {runtime}, 40 s later", f"{up} running", "two or more"
        )
        attempts = [
            e.detail
            for e in traces.iter_events_after(c, 0)
            if e.target.startswith("tools/")
            and e.detail.get("host", e.detail.get("name"))
            and e.actor != "you"
        ]
        good = [detail for detail in attempts if detail.get("answered_by") == "default/pair"]
        last = attempts[-1] if attempts else {}
        why = last.get("error") or f"{last.get('name')}: {last.get('rcode')}"
        saw = why if attempts else "no request was sent"
        what = f"requests from one container to the other, under {runtime}"
        require(good, what, saw, "a response from within the pod")
    return (
        f"One container sent requests and the other responded, under both {' and '.join(chosen)}."
    )


# 12.3


def check_without_registry(thing: Any, seed: int) -> str:
    """Pull the images, make the registry unreachable, delete the pods, and expect replacements."""
    objects = checks.require_manifest(thing)
    if [(one.get("kind"), get(one, "metadata", "name")) for one in objects] != [
        ("Deployment", "shop")
    ]:
        raise CannotGradeError(
            "expected exactly one Deployment, named shop",
            "remove any other objects from the manifest",
        )
    for case in (seed * 2 + 1, seed * 2 + 2):
        c = worlds.build_hidden_cluster(1, case, dns=False)
        apply_or_refuse(c, objects)
        c.run(30)
        before = _list_shop_pods(c)
        require(before, "shop, while the registry is reachable", "no pod is ready", "all ready")
        c.faults.partition(["kernel/internet"])
        for pod in before:
            c.delete("Pod", name_of(pod))
        c.run(40 + worlds.make_rng(case, "cut").randbelow(20))
        after = _list_shop_pods(c)
        new = [
            pod for pod in c.moment().list("Pod", "default") if not checks.is_ready_and_active(pod)
        ]
        boxes = get(new[0], "status", "containerStatuses", default=(EMPTY,)) if new else (EMPTY,)
        why = get(boxes[0], "state", "waiting", "reason", default="not ready")
        require(
            len(after) == len(before),
            "the replacement pods, while the registry is unreachable",
            why,
            "ready pods that use the image cached on the node",
        )
    return "In both test clusters, the pods were replaced while the registry was unreachable."


def _list_shop_pods(c: Cluster) -> list[Any]:
    pods = c.moment().list("Pod", "default")
    return [
        pod for pod in pods if name_of(pod).startswith("shop-") and checks.is_ready_and_active(pod)
    ]
