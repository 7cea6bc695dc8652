"""The stages of the scheduler lab."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from kubelab.api.objects import Obj, get, labels_of, name_of, namespace_of, uid_of
from kubelab.api.tolerations import find_untolerated_taint, parse_taints, parse_tolerations
from kubelab.cluster import Cluster
from kubelab.cluster.nodes import RESOURCES
from kubelab.controllers.util.pods import is_active, is_terminal, is_terminating
from kubelab.diy.cluster_trial import ClusterTrial, Lister, draw_steps
from kubelab.diy.hosting import SwapClass
from kubelab.diy.lab import Lab
from kubelab.diy.labs.manifests import PODS, SLEEPER, build_pod, create_bare_cluster
from kubelab.diy.labs.scheduler.host import Scheduler, SchedulerHost
from kubelab.diy.objects import get_allocatable, get_requests
from kubelab.diy.search import Stage, Step, Violation
from kubelab.scheduler import scheduler as built_in

GIB = 2**30
# What a pod can ask for apart from resources: the fields of its spec, and a description.
EXTRAS: dict[str, tuple[dict[str, Any], str]] = {
    "": ({}, ""),
    "ssd": ({"nodeSelector": {"disk": "ssd"}}, ", with the nodeSelector disk=ssd"),
    "hdd": ({"nodeSelector": {"disk": "hdd"}}, ", with the nodeSelector disk=hdd"),
    "ssd-east": (
        {"nodeSelector": {"disk": "ssd", "zone": "east"}},
        ", with the nodeSelector disk=ssd,zone=east",
    ),
    "slow": (
        {"containers": [SLEEPER], "terminationGracePeriodSeconds": 5},
        ", and takes 5 s to shut down",
    ),
    "brief": (
        {"containers": [{**SLEEPER, "command": ["sleep", "2"]}], "restartPolicy": "Never"},
        ", and succeeds after running for 2 s",
    ),
    "gpu": (
        {"tolerations": [{"key": "gpu", "operator": "Exists"}]},
        ", and tolerates the taint gpu",
    ),
}


def build_sized_pod(
    name: str, cpu: int, gib: int, namespace: str = "default", **spec: object
) -> dict[str, Any]:
    pod = build_pod(name, None, namespace, **spec)
    (container,) = pod["spec"]["containers"]
    requests = {"cpu": str(cpu), "memory": f"{gib}Gi"}
    pod["spec"]["containers"] = [{**container, "resources": {"requests": requests}}]
    return pod


def format_pod_name(pod: Obj) -> str:
    namespace = namespace_of(pod)
    return name_of(pod) if namespace == "default" else f"{namespace}/{name_of(pod)}"


def sum_requests(node: Obj, pods: Sequence[Obj]) -> dict[str, int]:
    bound = [pod for pod in pods if pod["spec"].get("nodeName") == name_of(node)]
    requests = [get_requests(pod) for pod in bound if not is_terminal(pod)]
    return {name: sum(amounts[name] for amounts in requests) for name in ("cpu", "memory")}


def format_amount(resource: str, amount: int) -> str:
    return f"{amount / 1000:g} CPU" if resource == "cpu" else f"{amount / GIB:g}Gi"


def find_objection(pod: Obj, node: Obj, others: Sequence[Obj]) -> str:
    """Return the reason why a pod must not run on a node, or an empty string."""
    used, requests, allocatable = (
        sum_requests(node, others),
        get_requests(pod),
        get_allocatable(node),
    )
    for resource, amount in requests.items():
        if amount > (free := allocatable[resource] - used[resource]):
            needs, has = format_amount(resource, amount), format_amount(resource, free)
            return f"it requests {needs} and the node has only {has} free"
    for key, value in pod["spec"].get("nodeSelector", {}).items():
        if labels_of(node).get(key) != value:
            return f"its nodeSelector requires the label {key}={value}, which the node lacks"
    tolerations = parse_tolerations(pod["spec"].get("tolerations"))
    if taint := find_untolerated_taint(tolerations, parse_taints(get(node, "spec", "taints"))):
        return f"it does not tolerate the taint {taint.key}:{taint.effect}"
    return ""


class SchedulerTrial(ClusterTrial):
    """Starts with two nodes of 4 CPUs and 8Gi, and a pod that uses part of the first."""

    lab, noun = "scheduler", "your scheduler"
    warm_up_seconds = 1.0
    goal_seconds = 40.0
    stable_seconds = 1.0

    @staticmethod
    def create_cluster() -> Cluster:
        cluster = create_bare_cluster(2)
        cluster.kubectl("label node node-2 disk=ssd")
        cluster.apply(build_sized_pod("old", 2, 1, nodeName="node-1"))
        return cluster

    def __init__(self, base: Cluster) -> None:
        super().__init__(base)
        self.created = 0
        # The UIDs of the pods whose placement has been checked.
        self.checked = dict.fromkeys(map(uid_of, self.list_objects("Pod")))

    def create_pod(self, cpu: int, gib: int, extra: str = "") -> str:
        self.created += 1
        name, (spec, words) = f"pod-{self.created}", EXTRAS[extra]
        self.send("POST", PODS, build_sized_pod(name, cpu, gib, **spec))
        return f"Create {name}, which requests {cpu} CPU and {gib}Gi{words}."

    def create_pod_with_same_name(self, cpu: int = 1) -> str:
        pod = build_sized_pod("pod-1", cpu, 1, "kube-public", nodeSelector={"disk": "ssd"})
        self.send("POST", "/api/v1/namespaces/kube-public/pods", pod)
        return (
            f"Create a pod named pod-1 in the namespace kube-public, which requests {cpu} CPU and "
            "1Gi, with the nodeSelector disk=ssd."
        )

    def bind_foreign_pod(self, cpu: int, node: str) -> str:
        self.send("POST", PODS, build_sized_pod("foreign", cpu, 1, schedulerName="other"))
        target = {"kind": "Node", "name": node}
        binding = {"apiVersion": "v1", "kind": "Binding", "metadata": {"name": "foreign"}}
        self.send("POST", f"{PODS}/foreign/binding", {**binding, "target": target})
        return f"Let another scheduler bind pod foreign, which requests {cpu} CPU, to {node}."

    def _find_running_pod(self) -> str:
        pods = filter(is_active, self.list_objects("Pod"))
        return next((name_of(pod) for pod in pods if pod["spec"].get("nodeName")), "")

    def delete_pod(self) -> str | None:
        name = self._find_running_pod()
        return f"Delete pod {name}." if name and self.send("DELETE", f"{PODS}/{name}") else None

    def force_delete_pod(self) -> str | None:
        name = self._find_running_pod()
        done = name and self.send("DELETE", f"{PODS}/{name}", {"gracePeriodSeconds": 0})
        return f"Force-delete pod {name}, so that it disappears at once." if done else None

    def delete_named_pod(self, name: str) -> str | None:
        return f"Delete pod {name}." if self.send("DELETE", f"{PODS}/{name}") else None

    def finish_pod(self) -> str | None:
        name, patch = self._find_running_pod(), {"spec": {"activeDeadlineSeconds": 1}}
        done = name and self.send("PATCH", f"{PODS}/{name}", patch)
        return f"End pod {name}, so that its phase becomes Failed." if done else None

    def taint(self, node: str, effect: str, key: str = "gpu") -> str | None:
        # A scheduler cannot be blamed for a taint that has not reached it yet.
        if self.has_faults:
            return None
        taints = get(self.cluster.moment().get("Node", node, ""), "spec", "taints", default=())
        others = [taint for taint in taints if taint["key"] != key]
        patch = {"spec": {"taints": [*others, {"key": key, "effect": effect}]}}
        self.send("PATCH", f"/api/v1/nodes/{node}", patch)
        return f"Taint {node} with {key}:{effect}."

    def untaint(self, node: str) -> str | None:
        if not get(self.cluster.moment().get("Node", node, ""), "spec", "taints"):
            return None
        self.send("PATCH", f"/api/v1/nodes/{node}", {"spec": {"taints": None}})
        return f"Remove the taint from {node}."

    def label(self, node: str, key: str, value: str) -> str:
        self.send("PATCH", f"/api/v1/nodes/{node}", {"metadata": {"labels": {key: value}}})
        return f"Label {node} with {key}={value}."

    def add_node(self, cpu: int, gib: int) -> str:
        resources = {**RESOURCES, "cpu": str(cpu), "memory": f"{gib}Gi"}
        status = {"capacity": resources, "allocatable": resources}
        self.cluster.join_node(
            {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "node-3"}, "status": status}
        )
        return f"Add node-3, which has {cpu} CPUs and {gib}Gi."

    def check(self) -> None:
        pods = self.list_objects("Pod")
        for pod in pods:
            name, node = format_pod_name(pod), pod["spec"].get("nodeName")
            if node and uid_of(pod) not in self.checked:
                others = [other for other in pods if uid_of(other) in self.checked]
                self.checked[uid_of(pod)] = None
                if why := find_objection(pod, self.cluster.moment().get("Node", node, ""), others):
                    raise Violation(f"Your scheduler bound {name} to {node}, but {why}.")

    def check_goal(self) -> None:
        pods = self.list_objects("Pod")
        for pod in pods:
            for node in () if pod["spec"].get("nodeName") else self.list_objects("Node"):
                if not find_objection(pod, node, pods):
                    raise Violation(
                        f"Pod {format_pod_name(pod)} is still pending after "
                        f"{self.goal_seconds:g} s, although it fits on {name_of(node)}."
                    )

    def describe_state(self, list_objects: Lister) -> dict[str, str]:
        pods, state = list_objects("Pod"), {}
        for node in list_objects("Node"):
            used, allocatable = sum_requests(node, pods), get_allocatable(node)
            free = " and ".join(format_amount(r, allocatable[r] - used[r]) for r in used)
            taints = (f"{t['key']}:{t['effect']}" for t in get(node, "spec", "taints", default=()))
            state[name_of(node)] = ", ".join((f"{free} free", *taints))
        for pod in pods:
            node = pod["spec"].get("nodeName")
            ending = ", finished" if is_terminal(pod) else ", terminating" * is_terminating(pod)
            place = f"on {node}" if node else "has no node"
            state[f"Pod {format_pod_name(pod)}"] = place + ending
        return state


def _create(cpu: int, gib: int, extra: str = "", pause: float = 1) -> Step:
    return Step("create_pod", cpu, gib, extra, pause=pause)


SIZES = ((1, 1), (2, 1), (3, 2), (1, 5))
CREATE = [_create(*size) for size in SIZES]
BURST = [_create(*size, pause=0.1) for size in SIZES]
PICKY = [_create(1, 1, "ssd"), _create(2, 1, "gpu"), _create(3, 1, "gpu")]
TAINTS = [Step("taint", node, "NoSchedule", pause=1) for node in ("node-1", "node-2")]
SOFT_TAINT = Step("taint", "node-2", "PreferNoSchedule", pause=1)
MAINTENANCE = Step("taint", "node-2", "NoExecute", "maintenance", pause=1)
UNTAINTS = [Step("untaint", node, pause=1) for node in ("node-1", "node-2")]
DELAYS = [Step("delay", 0.5), Step("delay", 2)]
FAULTS = [Step("crash", pause=1), Step("disconnect", 5), Step("stop")]
FREE = [Step("delete_pod", pause=2), Step("finish_pod", pause=3)]
# These steps leave a pod pending. The pause lets the kubelets update their nodes' status first,
# because that update would cause a retry in a scheduler that misses the next step.
FILL = [_create(4, 1), _create(3, 1, pause=10)]

STAGES = (
    Stage(
        "Find a node with room",
        SchedulerTrial,
        lambda rng: draw_steps(rng, CREATE, 3, 5),
        runs=3,
        examples=[
            [_create(3, 1), _create(2, 1), _create(2, 1)],
            [_create(1, 5)] * 3,
            [_create(1, 8)],
        ],
        hint="A node's free CPU and memory are what it can allocate, minus the requests of the "
        "pods that are bound to it, including those that have not started yet and those that were "
        "there before your scheduler. Check both resources, and accept an exact fit.",
    ),
    Stage(
        "Respect taints and node selectors",
        SchedulerTrial,
        lambda rng: draw_steps(rng, [*CREATE[:2], *PICKY, *TAINTS, SOFT_TAINT], 3, 5),
        runs=4,
        examples=[
            [_create(4, 1), PICKY[0]],
            [TAINTS[1], _create(3, 1), PICKY[2]],
            [SOFT_TAINT, _create(3, 1)],
            [_create(1, 1, "hdd"), _create(1, 1, "ssd-east")],
            [TAINTS[1], MAINTENANCE, PICKY[2]],
            [MAINTENANCE, TAINTS[1], PICKY[2]],
        ],
        hint="A node must have every label in the pod's nodeSelector, with the same value. Each "
        "NoSchedule or NoExecute taint needs at least one matching toleration, and a pod may have "
        "other tolerations too. PreferNoSchedule is only a preference.",
    ),
    Stage(
        "Remember your own decisions",
        SchedulerTrial,
        lambda rng: [rng.choice(DELAYS), *draw_steps(rng, [*BURST * 2, *FAULTS], 3, 5)],
        runs=5,
        examples=[
            [DELAYS[1], _create(3, 1, pause=3), _create(3, 1, pause=0.1)],
            [_create(2, 1, "ssd"), _create(2, 1, "ssd")],
            [_create(3, 1), FAULTS[0], _create(3, 1)],
            [DELAYS[1], *[_create(cpu, 1, "ssd", pause=0.1) for cpu in (2, 1, 2)]],
            [_create(3, 1), Step("create_pod_with_same_name", pause=1), _create(2, 1, "ssd")],
            [_create(3, 1, "ssd", pause=1), Step("create_pod_with_same_name", 3, pause=1)],
            [_create(1, 1), Step("bind_foreign_pod", 3, "node-2", pause=1), _create(2, 1, "ssd")],
        ],
        hint="A pod that you have just placed has no nodeName in the cache yet. Count it anyway, "
        "but only once, and remember it by its UID. Pods that you did not place, or that you "
        "placed before a crash, are only in the cache.",
    ),
    Stage(
        "Retry when the cluster changes",
        SchedulerTrial,
        lambda rng: [
            _create(4, 1),
            *draw_steps(rng, [*CREATE, *FREE * 2, *TAINTS, *UNTAINTS, DELAYS[0], *FAULTS], 3, 5),
        ],
        runs=6,
        examples=[
            [_create(4, 1), _create(3, 1), FREE[0], FREE[0]],
            [_create(4, 1), FREE[0], _create(4, 1), _create(4, 1), FREE[0]],
            [*FILL, FREE[1]],
            [TAINTS[1], _create(3, 1), UNTAINTS[1]],
            [*FILL, Step("force_delete_pod", pause=1)],
            [_create(4, 1, "brief"), _create(3, 1, pause=8)],
            [
                _create(4, 1, "slow", pause=5),
                Step("delete_named_pod", "pod-1", pause=1),
                _create(3, 1, pause=6),
            ],
            [_create(1, 1, "hdd"), Step("label", "node-1", "disk", "hdd", pause=1)],
            [_create(6, 10), Step("add_node", 8, 16, pause=5)],
        ],
        hint="Call retry_pending from on_change when a pod disappears, succeeds or fails, and when "
        "a node is added or changes. A finished pod no longer uses its node, even if you remember "
        "placing it, but a terminating pod still does.",
    ),
)

LAB = Lab(
    "scheduler",
    "scheduler",
    Scheduler,
    ("schedule",),
    SwapClass(built_in.Scheduler, SchedulerHost),
    STAGES,
)
