"""Exercises for notebook 25: requests, limits and QoS classes."""

from __future__ import annotations

from kubelab.api.objects import get, name_of, thaw
from kubelab.api.quantity import milli_value
from kubelab.learn import checks, worlds
from kubelab.learn.checks import CannotGradeError, require
from kubelab.learn.units.nb07_filtering.exercises import make_node
from kubelab.learn.units.nb08_scoring.exercises import apply_and_scale, require_deployments
from kubelab.learn.units.nb09_preemption.questions import make_priority_class
from kubelab.learn.units.nb25_resources.workloads import build_memory_hog, list_evicted

TestCase = tuple[str, tuple[object, ...], str]

# What each pod of exercise 25.1 uses, and how many of them must fit on the node.
API_MILLICORES, API_MEMORY, API_REPLICAS = 400, "1500Mi", 4

# Each pod of exercise 25.3 is a priority, a request and a usage, in MiB. The pods of each scenario
# leave less than the eviction threshold of 100 MiB free on a node with 8 GiB.
PRESSURE_SCENARIOS = (
    ((0, 6000, 5000), (0, 500, 3000), (0, 0, 120)),
    ((100, 500, 4000), (0, 1000, 2000), (0, 3000, 2120)),
    ((0, 5000, 4000), (100, 1000, 2500), (100, 1500, 1620)),
    ((0, 4000, 4500), (0, 2000, 3220), (0, 100, 400)),
)


def check_sizing(thing: object, seed: int) -> str:
    """Run the real workload with the learner's resources, and check that it is healthy."""
    (deployment,) = require_deployments(thing, "api")
    containers = get(deployment, "spec", "template", "spec", "containers")
    if not isinstance(containers, list | tuple) or len(containers) != 1:
        raise CannotGradeError("expected exactly one container", "change only its resources")
    workload = worlds.build_deployment(
        "api",
        API_REPLICAS,
        env={"CPU": f"{API_MILLICORES}m", "MEMORY": API_MEMORY},
        resources=get(containers[0], "resources", default={}),
    )
    c = worlds.build_hidden_cluster([make_node("node-1", {}, [], cpu="2")], seed, dns=False)
    apply_and_scale(c, [workload])
    c.run(45)
    pods = c.list("Pod", "default")
    scheduled = [pod for pod in pods if get(pod, "spec", "nodeName")]
    require(
        len(scheduled) == API_REPLICAS,
        "the pods of api on a node with 2 CPUs and 8Gi",
        f"{len(scheduled)} scheduled",
        f"{API_REPLICAS} scheduled",
    )
    for pod in pods:
        restarts = sum(
            s["restartCount"] for s in get(pod, "status", "containerStatuses", default=())
        )
        require(not restarts, f"the restarts of {name_of(pod)}", restarts, "no OOM kills")
        qos_class = pod["status"]["qosClass"]
        require(qos_class == "Guaranteed", "the QoS class", qos_class, "Guaranteed")
        limit = pod["spec"]["containers"][0]["resources"]["limits"]["cpu"]
        require(
            milli_value(limit) >= API_MILLICORES,
            "the CPU limit",
            f"{limit}, which throttles the program",
            f"at least the {API_MILLICORES}m that it uses",
        )
    return f"All {API_REPLICAS} pods are Guaranteed, and they run without throttling or restarts."


def check_qos_class(thing: object, seed: int) -> str:
    """Compare the function with the classes that the API server assigns."""
    function = checks.require_function(thing, "pod")
    count = checks.run_test_cases(function, build_qos_cases(seed))
    return f"Your function agreed with the API server for all {count} pods."


@worlds.cache_clusters
def build_qos_cases(seed: int) -> list[TestCase]:
    """Build pods with one or two containers, each with the class that it was given."""
    full = {"cpu": f"{100 + 50 * worlds.make_rng(seed, 'qos').randbelow(8)}m", "memory": "128Mi"}
    fixed = {"requests": full, "limits": full}
    variants: dict[str, list[dict[str, dict[str, str]]]] = {
        "no resources": [{}],
        "equal requests and limits": [fixed],
        "only requests": [{"requests": full}],
        "only limits": [{"limits": full}],
        "a memory request below its limit": [
            {"requests": {**full, "memory": "64Mi"}, "limits": full}
        ],
        "only a memory limit": [{"limits": {"memory": "128Mi"}}],
        "a second container that sets nothing": [fixed, {}],
        "a first container that sets nothing": [{}, fixed],
        "two containers with equal requests and limits": [fixed, fixed],
    }
    c = worlds.build_hidden_cluster(1, seed, dns=False)
    cases: list[TestCase] = []
    for number, (description, resources) in enumerate(variants.items()):
        containers = [
            worlds.build_container(name=f"part-{index}", resources=amounts)
            for index, amounts in enumerate(resources)
        ]
        c.apply(worlds.build_pod(f"pod-{number}", spec={"containers": containers}))
        pod = thaw(c.get("Pod", f"pod-{number}"))
        expected = pod.pop("status")["qosClass"]
        cases.append((f"a pod with {description}", (pod,), expected))
    return cases


def check_victim(thing: object, seed: int) -> str:
    """Compare the function with the pods that a kubelet evicts."""
    function = checks.require_function(thing, "pods")
    count = checks.run_test_cases(function, build_eviction_cases(seed))
    return f"Your function chose the same pod as the kubelet on all {count} nodes."


@worlds.cache_clusters
def build_eviction_cases(seed: int) -> list[TestCase]:
    """Run each scenario on a node, and record which pod its kubelet evicts."""
    empty = worlds.build_hidden_cluster(1, seed, dns=False)
    empty.apply(make_priority_class("important", 100))
    rng = worlds.make_rng(seed, "eviction")
    cases: list[TestCase] = []
    for scenario in PRESSURE_SCENARIOS:
        c, pods = empty.fork(), []
        for name, (priority, request, usage) in zip("abc", rng.shuffled(scenario), strict=True):
            priority_class = "important" if priority else ""
            c.apply(build_memory_hog(name, usage, f"{request}Mi", priority_class=priority_class))
            pods.append({"name": name, "priority": priority, "request": request, "usage": usage})
        c.run(30)
        (victim,) = list_evicted(c)
        cases.append((f"a node with the pods {pods}", (pods,), victim))
    return cases
