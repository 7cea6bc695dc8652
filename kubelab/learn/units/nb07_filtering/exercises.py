"""Exercises for notebook 07: the scheduler's filters."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get, name_of
from kubelab.learn import checks, traces, worlds
from kubelab.learn.checks import CannotGradeError, require
from kubelab.learn.units.setups import apply_or_refuse

# The answer that exercise 07.3 expects for each filter plugin.
REASONS = {
    "NodeUnschedulable": "cordoned",
    "TaintToleration": "taint",
    "NodeAffinity": "selector",
    "NodeResourcesFit": "cpu",
}


def check_unblocked(thing: Any, seed: int) -> str:
    """Check that the pod `stuck` runs with its original request, and that no pod was deleted."""
    c = worlds.fork_cluster(checks.require_cluster(thing))
    c.settle()
    # The DaemonSet may create a pod for a node that has become available. That pod need not fit.
    gone = traces.list_etcd_writes(c, 0, "/registry/pods/default/fill-", "delete")
    here = worlds.list_ready_pods(c, "app=fill")
    require(
        here and not gone,
        "the pods with app=fill",
        f"{len(gone)} deleted and {len(here)} running",
        "all of the original pods still running",
    )
    pods = worlds.list_ready_pods(c, "app=stuck")
    require(pods, "the pod with app=stuck", "none is ready", "ready")
    for pod in pods:
        cpu_request = get(pod["spec"]["containers"][0], "resources", "requests", "cpu")
        ok = str(cpu_request) == "3"
        require(
            ok,
            f"pod {name_of(pod)}",
            f"a CPU request of {cpu_request}" if cpu_request else "no CPU request",
            "a CPU request of 3, as before",
        )
        require(get(pod, "spec", "nodeName"), f"pod {name_of(pod)}", "no node", "a node")
    checks.require_scheduled(c, pods)
    where = pods[0]["spec"]["nodeName"]
    return f"{name_of(pods[0])} was assigned to {where}, and no other pod was deleted."


def check_node_kinds(thing: Any, seed: int) -> str:
    """Scale up three Deployments in a cluster with mixed nodes, and check where their pods run."""
    objects = checks.require_manifest(thing)
    names = sorted(str(get(obj, "metadata", "name")) for obj in objects)
    if names != ["db", "train", "web"] or any(o.get("kind") != "Deployment" for o in objects):
        raise CannotGradeError(
            f"expected the three Deployments db, train and web, got {names}",
            "include exactly these three",
        )
    c = worlds.build_hidden_cluster(draw_mixed_nodes(seed), seed, dns=False)
    apply_or_refuse(c, objects)
    for name in names:
        c.kubectl(f"scale deployment {name} --replicas=6")
    c.settle()
    kinds = {name_of(node): node["metadata"]["name"].rpartition("-")[0] for node in c.list("Node")}
    allowed = {"train": {"gpu"}, "db": {"ssd"}, "web": {"ssd", "plain"}}
    for name, fit in allowed.items():
        pods = [p for p in c.list("Pod", "default") if name_of(p).startswith(f"{name}-")]
        ready = [pod for pod in pods if checks.is_ready_and_active(pod)]
        require(len(ready) == 6, f"pods of {name}, scaled to 6", f"{len(ready)} ready", "6 ready")
        checks.require_scheduled(c, ready)
        wrong = [p for p in ready if kinds[p["spec"]["nodeName"]] not in fit]
        require(
            not wrong,
            f"pods of {name} on {len(kinds)} hidden nodes",
            f"{len(wrong)} on {wrong[0]['spec']['nodeName'] if wrong else ''}",
            f"all on {' or '.join(sorted(fit))} nodes",
        )
    return f"All 18 pods run on the right kind of node in a hidden cluster of {len(kinds)} nodes."


def draw_mixed_nodes(seed: int) -> list[dict[str, Any]]:
    """Return random numbers of tainted GPU nodes, SSD nodes and plain nodes."""
    chance = worlds.make_rng(seed, "nodes")
    nodes = []
    for kind, label, taints in (
        ("gpu", {"hardware": "gpu"}, [{"key": "gpu", "value": "yes", "effect": "NoSchedule"}]),
        ("ssd", {"disk": "ssd"}, []),
        ("plain", {"disk": "hdd"}, []),
    ):
        count = 2 + chance.randbelow(2)
        nodes += [make_node(f"{kind}-{number + 1}", label, taints) for number in range(count)]
    return nodes


def make_node(
    name: str, labels: dict[str, str], taints: list[Any], cpu: str = "4", shut: bool = False
) -> dict[str, Any]:
    """Return the manifest of a node for a hidden cluster."""
    spec: dict[str, Any] = {"taints": taints} if taints else {}
    if shut:
        spec["unschedulable"] = True
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name, "labels": {"kubernetes.io/hostname": name, **labels}},
        "spec": spec,
        "status": {"capacity": {"cpu": cpu, "memory": "8Gi", "pods": "110"}},
    }


def check_why_not(thing: Any, seed: int) -> str:
    """Compare the function with the scheduler's own filters."""
    function = checks.require_function(thing, "pod", "node", "pods")
    count = checks.run_test_cases(function, build_filter_cases(seed))
    return (
        f"Your function agreed with the scheduler's filters for all {count} pairs of pod and node."
    )


@worlds.cache_clusters
def build_filter_cases(seed: int) -> list[tuple[str, tuple[Any, ...], Any]]:
    """Build test cases for several pods and every kind of node, with the scheduler's verdicts."""
    taint = [{"key": "gpu", "value": "yes", "effect": "NoSchedule"}]
    chance = worlds.make_rng(seed, "verdicts")
    nodes = [
        make_node("a", {"disk": "ssd"}, []),
        make_node("b", {"disk": "hdd"}, taint),
        make_node("c", {"disk": "ssd"}, taint, cpu="8"),
        make_node("d", {"disk": "ssd"}, [], shut=True),
        make_node("e", {"disk": "hdd"}, [], cpu="2"),
        make_node("f", {"disk": "ssd"}, [], cpu="1"),
    ]
    c = worlds.build_hidden_cluster(nodes, seed, dns=False)
    for number, name in enumerate("abce"):
        cpu_request = f"{500 * (1 + chance.randbelow(3))}m"
        c.apply(worlds.build_pod(f"old-{number}", cpu=cpu_request, spec={"nodeName": name}))
    c.settle()
    cases: list[tuple[str, tuple[Any, ...], Any]] = []
    for number in range(4):
        spec: dict[str, Any] = {}
        if number % 2:
            spec["tolerations"] = [{"key": "gpu", "operator": "Exists"}]
        if number >= 2:
            spec["nodeSelector"] = {"disk": "ssd"}
        before = [dict(pod) for pod in c.list("Pod")]
        choices = [dict(one) for one in c.list("Node")]
        name = f"new-{number}"
        c.apply(worlds.build_pod(name, cpu=f"{750 + 500 * chance.randbelow(4)}m", spec=spec))
        pod = dict(c.get("Pod", name))
        c.settle()
        filters = c.scheduler.explain(f"default/{name}").to_dict()["filters"]
        for one in choices:
            message = filters[name_of(one)]
            expected = next((REASONS[plugin] for plugin, why in message.items() if why), "fits")
            words = f"pod {name} and node {name_of(one)} of a hidden cluster (seed {seed})"
            cases.append((words, (pod, one, before), expected))
    return cases
