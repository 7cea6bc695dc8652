"""Exercises for notebook 06: controllers and ownership."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import checks, traces, worlds
from kubelab.learn.checks import require


def make_replicaset(name: str, replicas: int = 3, **more: Any) -> dict[str, Any]:
    """Return the manifest of a standalone ReplicaSet for pods labeled app=NAME."""
    manifest = worlds.build_deployment(name, replicas, **more)
    return {**manifest, "kind": "ReplicaSet"}


# 06.1


def check_handover(thing: Any, seed: int) -> str:
    """Check that the newest pod of one ReplicaSet moves to another and keeps running."""
    function = checks.require_function(thing, "c", "pod", "to")
    for case in (seed * 2 + 1, seed * 2 + 2):
        c, name, to = _build_two_owners(case)
        pod = worlds.find_object(c, "Pod", name)
        since = len(c.trace)
        checks.call_solution(function, c, name, to)
        c.run(60)
        checks.require_no_shortcuts(c, since)
        _require_same_pod(c, pod, to)
    return (
        "In both test clusters, the pod kept running under its new owner, with the same UID and "
        "no restart."
    )


@worlds.cache_clusters
def _build_two_owners(seed: int) -> tuple[Cluster, str, str]:
    """Return a cluster with two ReplicaSets, the first one's newest pod, and the second one's
    name.
    """
    one, other = (worlds.name(seed, what) for what in ("from", "to"))
    c = worlds.build_hidden_cluster(2, seed, dns=False)
    c.apply([make_replicaset(one, 2), make_replicaset(other, 2 + seed % 3)])
    c.run(90)
    old = {name_of(pod) for pod in worlds.list_ready_pods(c, f"app={one}")}
    c.kubectl(f"scale rs {one} --replicas=3")
    c.run(3)
    new = [
        name_of(pod) for pod in worlds.list_ready_pods(c, f"app={one}") if name_of(pod) not in old
    ]
    return c, new[0], other


def _require_same_pod(c: Cluster, before: Any, to: str) -> None:
    name = name_of(before)
    now = worlds.find_object(c, "Pod", name)
    where = f"pod {name}, a minute after your function ran"
    require(now is not None, where, "deleted", f"still running and owned by {to}")
    same = now["metadata"]["uid"] == before["metadata"]["uid"]
    require(same, where, "a different pod with the same name", "the same UID as before")
    require(checks.is_ready_and_active(now), where, "not ready", "ready")
    owners = [one["name"] for one in get(now, "metadata", "ownerReferences", default=())]
    require(owners == [to], f"the owner of {name}", ", ".join(owners) or "nobody", to)


# 06.2

FINALIZED_KINDS = (
    ("v1", "ConfigMap"),
    ("v1", "Secret"),
    ("v1", "ServiceAccount"),
    ("apps/v1", "Deployment"),
    ("batch/v1", "CronJob"),
    ("v1", "Service"),
)
BODIES: dict[str, dict[str, Any]] = {
    "Service": {"ports": [{"port": 80}]},
    "Deployment": {**worlds.build_deployment("held", 0)["spec"]},
    "CronJob": {
        "schedule": "0 4 * * *",
        "jobTemplate": {
            "spec": {
                "template": {
                    "spec": {
                        "containers": [worlds.build_container()],
                        "restartPolicy": "Never",
                    }
                }
            }
        },
    },
}


def check_namespace_deletion(thing: Any, seed: int) -> str:
    """Test the function on a stuck namespace, next to a healthy one with similar objects."""
    function = checks.require_function(thing, "c", "name")
    for case in (seed * 2 + 1, seed * 2 + 2):
        c, name = _build_stuck_namespace(case)
        since = len(c.trace)
        checks.call_solution(function, c, name)
        c.run(90)
        _require_only_namespace_changed(c, since, name)
        gone = worlds.find_object(c, "Namespace", name, "") is None
        require(gone, f"namespace {name}, 90 s after your function ran", "Terminating", "gone")
        left = _list_remaining_keys(c, name)
        require(
            not left,
            f"the keys of namespace {name} that remain in etcd",
            ", ".join(left),
            "nothing",
        )
    return "The namespace and everything in it are gone, and nothing else was changed."


@worlds.cache_clusters
def _build_stuck_namespace(seed: int) -> tuple[Cluster, str]:
    """Build a terminating namespace with two objects whose finalizers will never be removed."""
    chance = worlds.make_rng(seed, "stuck")
    name, well = worlds.name(seed, "stuck"), worlds.name(seed, "well")
    keeper = f"{chance.choice(worlds.NAMES)}.example.com/{chance.choice(('backup', 'billing'))}"
    c = worlds.build_hidden_cluster(1, seed, dns=False)
    for namespace in (name, well):
        c.kubectl(f"create namespace {namespace}")
        for number, (version, kind) in enumerate(chance.shuffled(FINALIZED_KINDS)[:2]):
            metadata = {"name": f"old-{number}", "namespace": namespace, "finalizers": [keeper]}
            spec = {"spec": BODIES[kind]} if kind in BODIES else {}
            c.apply({"apiVersion": version, "kind": kind, "metadata": metadata, **spec})
    c.kubectl(f"delete namespace {name} --wait=false")
    c.run(30)
    return c, name


def _require_only_namespace_changed(c: Cluster, since: int, name: str) -> None:
    """Require that the learner changed only objects in the namespace, and not its own finalizer."""
    for event in traces.list_writes(c, since):
        detail = event.detail
        if event.actor != "you":
            continue
        require(
            detail.get("subresource") != "finalize",
            "your actions",
            "the namespace's own finalizer was removed, which leaves its objects in etcd",
            "removal of the finalizers on its objects",
        )
        where = detail.get("namespace") or detail.get("name")
        require(
            where == name,
            "the objects that you changed",
            f"{detail.get('kind')} in {where}",
            f"only objects in {name}",
        )


def _list_remaining_keys(c: Cluster, namespace: str) -> list[str]:
    keys = [row.key.decode() for row in c.etcd.range(b"/registry/", b"/registry0").kvs]
    return [key for key in keys if f"/{namespace}/" in key]


# 06.3


def check_owner_chain(thing: Any, seed: int) -> str:
    """Test the function on pods with several kinds of owners, including misleading references."""
    function = checks.require_function(thing, "c", "pod")
    count = checks.run_test_cases(function, _build_chain_cases(seed), _is_same_chain)
    return (
        f"For all {count} hidden pods, your function named every owner up to the object that the "
        "user created."
    )


def _is_same_chain(given: Any, own: Any) -> bool:
    return isinstance(given, (list, tuple)) and list(given) == own


def _build_chain_cases(seed: int) -> Any:
    """Yield a (description, arguments, chain) test case for each pod in three clusters."""
    for case in range(seed * 3 + 1, seed * 3 + 4):
        c = _build_owned_pods(case)
        for pod in c.moment().list("Pod", "default"):
            expected = _list_owner_chain(c, pod)
            yield f"pod {name_of(pod)}", (c, name_of(pod)), expected


@worlds.cache_clusters
def _build_owned_pods(seed: int) -> Cluster:
    """Build a cluster with several kinds of owners, including owners that are not controllers."""
    names = [worlds.name(seed, f"family-{number}") for number in range(4)]
    c = worlds.build_hidden_cluster(1, seed, dns=False)
    note = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": names[3]}}
    result = c.apply(note)[0]
    other = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "name": names[3],
        "uid": result["metadata"]["uid"],
    }
    alone = worlds.build_pod(names[1])
    alone["metadata"]["ownerReferences"] = [other]
    job = worlds.build_deployment(names[2], 1, spec={"restartPolicy": "Never"})
    work = {"template": {"spec": job["spec"]["template"]["spec"]}}
    c.apply(
        [
            worlds.build_deployment(names[0], 1),
            alone,
            (
                make_replicaset(names[2], 1),
                {
                    "apiVersion": "batch/v1",
                    "kind": "CronJob",
                    "metadata": {"name": names[2]},
                    "spec": {"schedule": "* * * * *", "jobTemplate": {"spec": work}},
                },
                {
                    "apiVersion": "apps/v1",
                    "kind": "DaemonSet",
                    "metadata": {"name": names[2]},
                    "spec": {
                        k: v
                        for k, v in worlds.build_deployment(names[2])["spec"].items()
                        if k != "replicas"
                    },
                },
            )[seed % 3],
        ]
    )
    c.run(70)
    pod = next(p for p in c.moment().list("Pod", "default") if name_of(p).startswith(names[0]))
    owners = [other, *map(dict, pod["metadata"]["ownerReferences"])]
    body = {"metadata": {"ownerReferences": owners}}
    kind = {"Content-Type": "application/merge-patch+json"}
    c.request("PATCH", f"/api/v1/namespaces/default/pods/{name_of(pod)}", body, kind)
    return c


def _list_owner_chain(c: Cluster, thing: Any) -> list[str]:
    """Return the chain of controlling owners, starting with the object itself."""
    chain = [f"{thing['kind']}/{name_of(thing)}"]
    for one in get(thing, "metadata", "ownerReferences", default=()):
        if one.get("controller"):
            return chain + _list_owner_chain(c, worlds.find_object(c, one["kind"], one["name"]))
    return chain
