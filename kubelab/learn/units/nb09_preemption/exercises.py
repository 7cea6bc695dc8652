"""Exercises for notebook 09: volumes, preemption and deadlines."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import checks, traces, worlds
from kubelab.learn.checks import CannotGradeError, require
from kubelab.learn.units.setups import apply_or_refuse

HURRY_SECONDS = 15
DEADLINE_SECONDS = 60


# 09.1


def check_persistence(thing: Any, seed: int) -> str:
    """Check that data survives deleting the pod, including while its node is cordoned."""
    objects = checks.require_manifest(thing)
    for case in (seed * 2 + 1, seed * 2 + 2):
        c = worlds.build_hidden_cluster(3, case, dns=False)
        apply_or_refuse(c, objects)
        c.run(30)
        pod = _require_keeper(c, "30 s after your manifest was applied")
        mark = worlds.name(case, "mark")
        _run_in_pod(c, pod, f"echo {mark} > /data/mark")
        c.delete("Pod", name_of(pod))
        c.run(45)
        _require_marker(c, mark, "after the pod was deleted and replaced")
        node = _require_keeper(c, "")["spec"]["nodeName"]
        c.kubectl(f"cordon {node}")
        c.delete("Pod", name_of(_require_keeper(c, "")))
        c.run(45)
        away = [p for p in _list_keeper_pods(c) if checks.is_ready_and_active(p)]
        require(
            not away,
            f"the pod, while {node} is cordoned",
            f"started elsewhere ({', '.join(p['spec']['nodeName'] for p in away)}), without "
            "its data",
            "Pending",
        )
        c.kubectl(f"uncordon {node}")
        c.run(45)
        _require_marker(c, mark, f"after {node} was uncordoned")
    return (
        "The pod found its data every time, and it stayed Pending while the node with the data "
        "was cordoned."
    )


def _list_keeper_pods(c: Cluster) -> list[Any]:
    return [pod for pod in c.moment().list("Pod", "default") if name_of(pod).startswith("keeper")]


def _require_keeper(c: Cluster, when: str) -> Any:
    ready_pods = [pod for pod in _list_keeper_pods(c) if checks.is_ready_and_active(pod)]
    require(
        ready_pods, f"a pod whose name starts with keeper, {when}", "none is ready", "one ready pod"
    )
    return ready_pods[0]


def _run_in_pod(c: Cluster, pod: Any, script: str) -> str:
    try:
        return str(c.kubectl(f"exec {name_of(pod)} -- sh -c '{script}'"))
    except Exception as error:
        return checks.truncate_value(str(error).partition("\n")[0])


def _require_marker(c: Cluster, mark: str, when: str) -> None:
    output = _run_in_pod(c, _require_keeper(c, when), "cat /data/mark").strip()
    require(
        output == mark, f"/data/mark, {when}", output or "nothing", f"{mark}, as written before"
    )


# 09.2


def check_preemption(thing: Any, seed: int) -> str:
    """Check that `urgent` starts quickly in a full cluster without preempting a shop pod."""
    objects = checks.require_manifest(thing)
    urgent = [one for one in objects if _has_kind_and_name(one, "Pod", "urgent")]
    apps = {name_of(one): one for one in objects if one.get("kind") == "Deployment"}
    if len(urgent) != 1 or sorted(apps) != ["batch", "shop"]:
        raise CannotGradeError(
            "expected the Deployments shop and batch and one Pod named urgent",
            "keep all three, and add any objects that they need",
        )
    rest = [one for one in objects if one is not urgent[0] and one not in apps.values()]
    for nodes, case in ((2, seed * 2 + 1), (3, seed * 2 + 2)):
        c = worlds.build_hidden_cluster(nodes, case, dns=False)
        for group in (
            rest,
            [_with_requests(apps["batch"], nodes)],
            [_with_requests(apps["shop"], nodes)],
        ):
            apply_or_refuse(c, group)
            c.run(8)
        before = _get_ready_uids(c, "shop")
        where = f"the full cluster of {nodes} nodes"
        count = (len(before), len(_get_ready_uids(c, "batch")))
        require(
            count == (nodes, nodes),
            f"{where}, before urgent was created",
            f"{count[0]} shop pods and {count[1]} batch pods are ready",
            f"{nodes} and {nodes}",
        )
        apply_or_refuse(c, [_with_requests(urgent[0], 1)])
        c.run(HURRY_SECONDS)
        pod = worlds.find_object(c, "Pod", "urgent")
        require(
            pod is not None and checks.is_ready_and_active(pod),
            f"urgent, {HURRY_SECONDS} s after it was created in {where}",
            get(pod or {}, "status", "phase", default="gone"),
            "ready",
        )
        c.run(60)
        require(
            before == _get_ready_uids(c, "shop"),
            f"the pods of shop in {where}, a minute later",
            f"{len(before - _get_ready_uids(c, 'shop'))} lost",
            "the same as before",
        )
    return (
        f"In both test clusters, urgent was ready within {HURRY_SECONDS} s, and shop kept all of "
        "its pods."
    )


def _has_kind_and_name(one: Any, kind: str, name: str) -> bool:
    return (one.get("kind"), get(one, "metadata", "name")) == (kind, name)


def _with_requests(one: Any, replicas: int) -> dict[str, Any]:
    """Return a copy of an object with the given replica count and one container requesting 2
    CPUs.
    """
    deep = one["kind"] == "Deployment"
    spec = dict(one["spec"]["template"]["spec"] if deep else one["spec"])
    first = spec["containers"][0]
    spec["containers"] = [{**first, "resources": {"requests": {"cpu": "2"}}}]
    if not deep:
        return {**one, "spec": spec}
    template = {**one["spec"]["template"], "spec": spec}
    return {**one, "spec": {**one["spec"], "replicas": replicas, "template": template}}


def _get_ready_uids(c: Cluster, name: str) -> set[str]:
    pods = c.moment().list("Pod", "default")
    return {
        pod["metadata"]["uid"]
        for pod in pods
        if name_of(pod).startswith(f"{name}-") and checks.is_ready_and_active(pod)
    }


# 09.3


def check_deadline(thing: Any, seed: int) -> str:
    """Test the Job with quick work, slow work, and work that cannot be scheduled in time."""
    objects = checks.require_manifest(thing)
    if len(objects) != 1 or not _has_kind_and_name(objects[0], "Job", "report"):
        raise CannotGradeError(
            "expected exactly one Job, named report", "remove any other objects from the manifest"
        )
    chance = worlds.make_rng(seed, "time")
    quick, slow = 20 + chance.randbelow(20), 90 + chance.randbelow(60)
    c = worlds.build_hidden_cluster(1, seed + 1, dns=False)
    _check_job_outcome(c.fork(), objects[0], quick, "Complete")
    _check_job_outcome(c.fork(), objects[0], slow, "Failed")
    c.apply(worlds.build_pod("big", cpu=4))
    c.run(5)
    _check_job_outcome(c, objects[0], quick, "Failed", room_after=DEADLINE_SECONDS + 15)
    return (
        f"The {quick} s report completed. The {slow} s report and the one that could not be "
        "scheduled were stopped."
    )


def _check_job_outcome(
    c: Cluster, job: Any, seconds: int, wanted: str, room_after: int = 0
) -> None:
    template = job["spec"]["template"]
    first = template["spec"]["containers"][0]
    env = [{"name": "DURATION", "value": str(seconds)}]
    box = {**first, "image": "kubelab/job:1", "env": env, "resources": {"requests": {"cpu": "1"}}}
    spec = {**template["spec"], "containers": [box]}
    since = len(c.trace)
    apply_or_refuse(c, [{**job, "spec": {**job["spec"], "template": {**template, "spec": spec}}}])
    what = f"a {seconds} s report" + (" that cannot be scheduled" if room_after else "")
    c.run(DEADLINE_SECONDS + 15)
    if room_after:
        c.delete("Pod", "big")
        c.run(40)
    now = worlds.find_object(c, "Job", "report") or {}
    rows = get(now, "status", "conditions", default=())
    state = next(
        (
            row["type"]
            for row in rows
            if row["type"] in ("Complete", "Failed") and row["status"] == "True"
        ),
        "neither complete nor failed",
    )
    require(
        state == wanted, f"{what}, {DEADLINE_SECONDS + 15} s after it was created", state, wanted
    )
    late = [
        event
        for event in traces.iter_events_after(c, since)
        if event.verb == "start_container"
        and traces.get_seconds_between(c, since, event.id) > DEADLINE_SECONDS
    ]
    require(
        not late,
        f"{what}, after {DEADLINE_SECONDS} s",
        "a container was started",
        "no further starts",
    )
