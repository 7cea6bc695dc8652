"""Exercises for notebook 10: the kubelet."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get, name_of, uid_of
from kubelab.cluster import Cluster
from kubelab.learn import checks, traces, worlds
from kubelab.learn.checks import CannotGradeError, CheckFailedError, require
from kubelab.learn.units.setups import apply_or_refuse
from kubelab.learn.worlds import KubectlError


def check_repair(thing: Any, seed: int) -> str:
    """Check that the original pod `app` is running."""
    c = worlds.fork_cluster(checks.require_cluster(thing))
    write_events = traces.list_etcd_writes(c, 0, "/registry/pods/default/app", "create")
    checks.require_no_shortcuts(c, write_events[0].id if write_events else len(c.trace))
    c.run(130)
    pod = worlds.find_object(c, "Pod", "app")
    require(pod is not None, "pod app", "it is gone", "the original pod")
    require(
        len(write_events) == 1,
        "pod app",
        f"it was created {len(write_events)} times",
        "the original pod, with the same UID, running",
    )
    status = get(pod, "status", "containerStatuses", default=({},))[0]
    reason = get(status, "state", "waiting", "reason", default="not ready")
    require(checks.is_ready_and_active(pod), "pod app, two minutes later", reason, "Ready")
    secret = worlds.find_object(c, "Secret", "db")
    data = get(secret, "data", default={}) if secret else {}
    require(
        "user" in data and "password" in data,
        "Secret db",
        f"keys {sorted(data)}",
        "both the original key and the missing one",
    )
    return (
        f"The pod {uid_of(pod)[:8]}… is running and was never replaced. It was only missing one "
        "key."
    )


def check_rotation(thing: Any, seed: int) -> str:
    """Check in two clusters that the mounted password changes without a restart."""
    function = checks.require_function(thing, "c", "password")
    for case in (seed * 2 + 1, seed * 2 + 2):
        name = worlds.name(case, "secret")
        new = f"pw-{worlds.make_rng(case, 'password').generate_suffix(6)}"
        c = _build_readers(name, case)
        before = {uid_of(pod) for pod in worlds.list_ready_pods(c, "app=reader")}
        since = len(c.trace)
        checks.call_solution(function, checks.RestrictedCluster(c), new)
        c.run(130)
        checks.require_no_shortcuts(c, since)
        _require_rotated(c, new, before)
    return "In both test clusters, every pod read the new password from its file without a restart."


@worlds.cache_clusters
def _build_readers(name: str, seed: int) -> Cluster:
    """Build a cluster with two pods that mount a Secret."""
    c = worlds.build_hidden_cluster(2, seed)
    c.apply([_make_secret(name), *_make_readers(name)])
    c.settle()
    return c


def _make_secret(name: str) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": name, "labels": {"app": "reader"}},
        "stringData": {"password": "old", "user": "joe"},
    }


def _make_readers(name: str) -> list[dict[str, Any]]:
    mount = [{"name": "db", "mountPath": "/etc/db"}]
    volumes = [{"name": "db", "secret": {"secretName": name}}]
    return [
        worlds.build_deployment("reader", 2, volumeMounts=mount, spec={"volumes": volumes}),
    ]


def _require_rotated(c: Cluster, new: str, before: set[str]) -> None:
    pods = worlds.list_ready_pods(c, "app=reader")
    require(
        {uid_of(pod) for pod in pods} == before,
        "the pods with app=reader",
        "different pods than before",
        "the same pods, with the same UIDs",
    )
    for pod in pods:
        restarts = pod["status"]["containerStatuses"][0]["restartCount"]
        require(restarts == 0, f"pod {name_of(pod)}", f"{restarts} restarts", "none")
        observed = _read_key(c, pod, "password")
        require(
            observed == new, f"/etc/db/password in {name_of(pod)}, two minutes later", observed, new
        )
        user = _read_key(c, pod, "user")
        require(user == "joe", f"/etc/db/user in {name_of(pod)}", user, "joe, unchanged")


def _read_key(c: Cluster, pod: Any, key: str) -> str:
    try:
        return str(c.kubectl(f"exec {name_of(pod)} -- cat /etc/db/{key}").strip())
    except KubectlError:
        return "no such file"


def check_startup_order(thing: Any, seed: int) -> str:
    """Apply the pod in clusters where the name `db` starts to resolve after a random delay."""
    objects = checks.require_manifest(thing)
    pods = [obj for obj in objects if obj.get("kind") == "Pod"]
    if len(objects) != 1 or len(pods) != 1:
        raise CannotGradeError("expected exactly one Pod", "write one manifest of kind Pod")
    for case in (seed * 2 + 1, seed * 2 + 2):
        c = worlds.build_hidden_cluster(2, case)
        apply_or_refuse(c, {**pods[0], "metadata": {**pods[0].get("metadata", {}), "name": "shop"}})
        c.run(20 + worlds.make_rng(case, "late").randbelow(120))
        main = _get_app_status(c)
        require(
            not _is_running(main),
            "the app, while db does not resolve",
            "it is running",
            "it is still waiting",
        )
        c.apply(worlds.build_service("db"))
        # A container that checks once and exits is restarted after at most five minutes.
        c.run_until(lambda now: _is_running(_get_app_status(now)), timeout=330)
        require(
            _is_running(_get_app_status(c)),
            "the app, a few minutes after the name db started to resolve",
            "it is not running",
            "it is running",
        )
        _require_sidecar(c)
    return (
        "In both test clusters, the app started only after the name resolved, and its helper ran "
        "alongside it."
    )


def _get_app_status(c: Cluster) -> Any:
    pod = worlds.find_object(c, "Pod", "shop")
    return get(pod, "status", "containerStatuses", default=({},))[0]


def _is_running(status: Any) -> bool:
    return bool(get(status, "state", "running", default=None))


def _require_sidecar(c: Cluster) -> None:
    """Require a running sidecar, which is an init container with restartPolicy Always."""
    pod = worlds.find_object(c, "Pod", "shop")
    wanted = [
        one["name"]
        for one in get(pod, "spec", "initContainers", default=())
        if one.get("restartPolicy") == "Always"
    ]
    if not wanted:
        raise CheckFailedError(
            "spec.initContainers",
            "none that keeps running",
            "a helper that starts before the app and runs alongside it",
        )
    states = {one["name"]: one for one in get(pod, "status", "initContainerStatuses", default=())}
    require(
        all(_is_running(states.get(name, {})) for name in wanted),
        f"the helper {wanted[0]}, while the app is running",
        "it is not running",
        "it is running",
    )
