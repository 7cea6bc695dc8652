"""The stages of the scheduler lab."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from kubelab.api.helpers import amounts as readable
from kubelab.api.helpers.tolerations import (
    Taint,
    find_untolerated_taint,
    parse_taints,
    parse_tolerations,
)
from kubelab.api.objects import Obj, get, labels_of, name_of, uid_of
from kubelab.cluster import Cluster
from kubelab.cluster.nodes import RESOURCES
from kubelab.control_plane.controllers.util.pods import is_active, is_terminal, is_terminating
from kubelab.control_plane.scheduler import scheduler as built_in
from kubelab.learn.diy.cluster_trial import ClusterTrial, Lister, draw_steps
from kubelab.learn.diy.hosting import SwapClass
from kubelab.learn.diy.lab import Lab
from kubelab.learn.diy.labs.manifests import (
    PODS,
    SLEEPER,
    build_pod,
    create_bare_cluster,
    format_labels,
    format_name,
)
from kubelab.learn.diy.labs.scheduler import hints
from kubelab.learn.diy.labs.scheduler.host import Scheduler, SchedulerHost
from kubelab.learn.diy.labs.taints import (
    Toleration,
    describe_tolerations,
    format_taint,
    list_matches,
    list_near_misses,
)
from kubelab.learn.diy.objects import get_allocatable, get_requests
from kubelab.learn.diy.search import Failure, Stage, Step, Violation, draw_subset
from kubelab.sim.rng import Rng

MIB, GIB = 2**20, 2**30
NODES = ("node-1", "node-2")
PAUSE = "registry.k8s.io/pause:3.10"
HOSTNAME = "kubernetes.io/hostname"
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


def sum_requests(node: Obj, pods: Sequence[Obj]) -> dict[str, int]:
    bound = [pod for pod in pods if pod["spec"].get("nodeName") == name_of(node)]
    requests = [get_requests(pod) for pod in bound if not is_terminal(pod)]
    return {name: sum(amounts[name] for amounts in requests) for name in ("cpu", "memory")}


def format_amount(resource: str, amount: int) -> str:
    """Format an amount so that its resource is clear, such as `1.5 CPU` or `512Mi`."""
    if resource == "cpu":
        return readable.format_resource(resource, amount)
    return readable.format_amount(resource, amount)


def find_objection(pod: Obj, node: Obj, others: Sequence[Obj]) -> tuple[str, str] | None:
    """Return the reason why a pod must not run on a node and a hint, or None if it may."""
    used, requests, allocatable = (
        sum_requests(node, others),
        get_requests(pod),
        get_allocatable(node),
    )
    for resource, amount in requests.items():
        if amount > (free := allocatable[resource] - used[resource]):
            needs, has = format_amount(resource, amount), format_amount(resource, free)
            has_several = any(item["spec"]["containers"][1:] for item in (pod, *others))
            hint = hints.CONTAINERS if has_several else hints.ROOM
            return f"it requests {needs} and the node has only {has} free", hint
    for key, value in pod["spec"].get("nodeSelector", {}).items():
        if labels_of(node).get(key) != value:
            why = f"its nodeSelector requires the label {key}={value}, which the node lacks"
            return why, hints.SELECTOR
    tolerations = parse_tolerations(pod["spec"].get("tolerations"))
    if taint := find_untolerated_taint(tolerations, parse_taints(get(node, "spec", "taints"))):
        is_near_miss = has_own_tolerations(pod) and len(node["spec"]["taints"]) == 1
        hint = hints.TOLERATION if is_near_miss else hints.TAINTS
        return f"it does not tolerate the taint {taint.key}:{taint.effect}", hint
    return None


def has_own_tolerations(pod: Obj) -> bool:
    """Check for tolerations other than the ones that admission adds to every pod."""
    return any("tolerationSeconds" not in item for item in pod["spec"].get("tolerations", ()))


def explain_fit(pod: Obj, node: Obj) -> str:
    """Return the hint for a pod that was left pending although it may run on a node."""
    if effects := {taint["effect"] for taint in get(node, "spec", "taints", default=())}:
        if "PreferNoSchedule" not in effects:
            return hints.TOLERATION
        return hints.PREFERENCE if len(effects) == 1 else hints.TAINTS
    is_picky = pod["spec"].get("nodeSelector") and not any(get_requests(pod).values())
    return hints.SELECTOR if is_picky else hints.FITS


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

    def create_custom_pod(
        self,
        sizes: list[tuple[int, int]],
        selector: dict[str, str],
        tolerations: list[Toleration],
        has_limits: bool = False,
    ) -> str:
        """Create a pod with a container for each size, which is in millicores and MiB."""
        self.created += 1
        name, containers, amounts = f"pod-{self.created}", [], []
        for number, (cpu, mib) in enumerate(sizes or [(0, 0)]):
            resources = {"requests": {"cpu": f"{cpu}m", "memory": f"{mib}Mi"}} if cpu or mib else {}
            if resources and has_limits:
                resources["limits"] = {"cpu": "16", "memory": "32Gi"}
            containers.append({"name": f"app-{number}", "image": PAUSE, "resources": resources})
            amounts.append(f"{format_amount('cpu', cpu)} and {format_amount('memory', mib * MIB)}")
        spec = {"nodeSelector": selector, "tolerations": [item.build() for item in tolerations]}
        self.send("POST", PODS, build_pod(name, None, "default", containers=containers, **spec))
        subject = "whose containers request" if sizes[1:] else "which requests"
        words = [f"Create {name}", f"{subject} {', plus '.join(amounts) if sizes else 'nothing'}"]
        words += ["with higher limits"] if sizes and has_limits else []
        words += [f"with the nodeSelector {format_labels(selector)}"] if selector else []
        words += [f"with {describe_tolerations(tolerations)}"] if tolerations else []
        return ", ".join(words) + "."

    def fill_node(self, resource: str, excess: int, name: str = "") -> str | None:
        """Request all that a node (by default, the emptiest) has left, plus `excess` units."""
        pods = self.list_objects("Pod")
        nodes = [node for node in self.list_objects("Node") if name in ("", name_of(node))]
        free = max(get_allocatable(n)[resource] - sum_requests(n, pods)[resource] for n in nodes)
        size = (free + excess, 0) if resource == "cpu" else (0, free // MIB + excess)
        return self.create_custom_pod([size], {HOSTNAME: name} if name else {}, [])

    def update_pod(self, name: str) -> str | None:
        patch = {"metadata": {"labels": {"edit": str(self.cluster.revision)}}}
        done = self.send("PATCH", f"{PODS}/{name}", patch)
        return f"Change a label of pod {name}." if done else None

    def complete_pod(self, name: str) -> str | None:
        if not any(
            name_of(p) == name and "nodeName" in p["spec"] for p in self.list_objects("Pod")
        ):
            return None
        done = self.send("PATCH", f"{PODS}/{name}/status", {"status": {"phase": "Succeeded"}})
        return f"Set the phase of pod {name} to Succeeded." if done else None

    def set_taints(self, node: str, taints: list[Taint]) -> str | None:
        if not taints:
            return self.untaint(node)
        rows = [{k: v for k, v in taint._asdict().items() if v} for taint in taints]
        self.send("PATCH", f"/api/v1/nodes/{node}", {"spec": {"taints": rows}})
        return f"Set the taints of {node} to {', '.join(map(format_taint, taints))}."

    def remove_node(self) -> str | None:
        if any(pod["spec"].get("nodeName") == "node-2" for pod in self.list_objects("Pod")):
            return None
        self.cluster.faults.stop("kubelet/node-2")
        self.send("DELETE", "/api/v1/nodes/node-2")
        return "Remove node-2 from the cluster."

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
        status = {"capacity": {**resources, "cpu": str(cpu + 1)}, "allocatable": resources}
        self.cluster.join_node(
            {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "node-3"}, "status": status}
        )
        return f"Add node-3, which can allocate {cpu} CPUs and {gib}Gi."

    def check(self) -> None:
        pods = self.list_objects("Pod")
        for pod in pods:
            name, node = format_name(pod), pod["spec"].get("nodeName")
            if node and uid_of(pod) not in self.checked:
                others = [other for other in pods if uid_of(other) in self.checked]
                self.checked[uid_of(pod)] = None
                if why := find_objection(pod, self.cluster.moment().get("Node", node, ""), others):
                    raise Violation(
                        f"Your scheduler bound {name} to {node}, but {why[0]}.", hint=why[1]
                    )

    def check_goal(self) -> None:
        pods = self.list_objects("Pod")
        for pod in pods:
            for node in () if pod["spec"].get("nodeName") else self.list_objects("Node"):
                if not find_objection(pod, node, pods):
                    raise Violation(
                        f"Pod {format_name(pod)} is still pending after "
                        f"{self.goal_seconds:g} s, although it fits on {name_of(node)}.",
                        hint=explain_fit(pod, node),
                    )

    def choose_hint(self, failure: Failure) -> str:
        hint, causes = super().choose_hint(failure), {}
        deletions = ("delete_pod", "delete_named_pod", "force_delete_pod")
        endings, pods = ("finish_pod", "complete_pod"), self.list_objects("Pod")
        if hint in (hints.ROOM, hints.CONTAINERS):
            is_leaving = any(map(is_terminating, pods))
            causes = {
                "create_pod_with_same_name": hints.UID,
                "delay": hints.ASSUME,
                **dict.fromkeys(
                    deletions + endings, hints.TERMINATING if is_leaving else hints.FREE_ONCE
                ),
                **dict.fromkeys(("bind_foreign_pod", "crash"), hints.CACHE),
                **dict.fromkeys(("stop", "disconnect"), hints.ASSUME),
            }
        elif hint and self.broken_at is None:
            if any(map(is_terminal, pods)):
                return hints.FINISHED
            if failure.steps and failure.steps[-1].action in (
                "label",
                "taint",
                "untaint",
                "set_taints",
            ):
                return hints.NODE_CHANGED
            causes = {
                "add_node": hints.NODE_ADDED,
                **dict.fromkeys(deletions, hints.DELETED),
                "create_pod_with_same_name": hints.UID,
                "update_pod": hints.COUNT_ONCE,
            }
        return failure.find_step_hint(causes) or hint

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
            state[f"Pod {format_name(pod)}"] = place + ending
        return state


def _create(cpu: int, gib: int, extra: str = "", pause: float = 1) -> Step:
    return Step("create_pod", cpu, gib, extra, pause=pause)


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
STRICT_EFFECTS = ("NoSchedule", "NoExecute")
GPU, SPOT = Taint("gpu", "large", "NoSchedule"), Taint("spot", "", "PreferNoSchedule")


def _create_on_second_node(tolerations: list[Toleration]) -> Step:
    return Step("create_custom_pod", [], {"disk": "ssd"}, tolerations, pause=0.1)


def _probe_room(resource: str, node: str = "") -> list[Step]:
    """Return the steps that expose any error in a scheduler's idea of a node's free room."""
    return [Step("fill_node", resource, excess, node, pause=0.5) for excess in (1, 0)]


def draw_pods(rng: Rng, count: int, pause: float) -> list[Step]:
    steps = []
    for _ in range(count):
        parts = 1 + rng.randbelow(3)
        sizes = [
            (50 * rng.randbelow(70 // parts), 128 * rng.randbelow(48 // parts))
            for _ in range(parts)
        ]
        steps.append(Step("create_custom_pod", sizes, {}, [], rng.one_in(3), pause=pause))
    return steps


def draw_room_story(rng: Rng) -> list[Step]:
    first, second = rng.shuffled(["cpu", "memory"])
    return [*draw_pods(rng, 2 + rng.randbelow(3), 1), *_probe_room(first), *_probe_room(second)]


def draw_filter_story(rng: Rng) -> list[Step]:
    """Draw taints and labels, and pods that either meet or narrowly miss them."""
    kinds = [(key, effect) for key in ("gpu", "team") for effect in STRICT_EFFECTS]
    strict = [
        Taint(key, rng.choice(["", "a", "b"]), effect)
        for key, effect in draw_subset(rng, kinds, 1, 3)
    ]
    labels = {"zone": rng.choice(["east", "west"]), "edge": ""}
    steps = [
        Step("set_taints", "node-2", rng.shuffled(strict + draw_subset(rng, [SPOT])), pause=0.5)
    ]
    steps += [Step("label", rng.choice(NODES), *label, pause=0.1) for label in labels.items()]
    for missed in rng.shuffled([*strict, None]):
        choices = (list_near_misses(t) if t is missed else list_matches(t)[:4] for t in strict)
        steps.append(_create_on_second_node(rng.shuffled([*map(rng.choice, choices)])))
    for _ in range(3):
        selector = dict(draw_subset(rng, [*labels.items(), ("disk", "ssd"), ("zone", "e")], 1, 3))
        steps.append(Step("create_custom_pod", [], selector, [Toleration()], pause=0.1))
    return steps


def draw_race_story(rng: Rng) -> list[Step]:
    steps = [rng.choice(DELAYS)]
    for number, pod in enumerate(draw_pods(rng, 4, 0.1), 1):
        update = Step("update_pod", f"pod-{1 + rng.randbelow(number)}", pause=0.1)
        steps += [pod, *draw_subset(rng, [update] * 4 + FAULTS, 0, 1)]
    return steps


def draw_retry_story(rng: Rng) -> list[Step]:
    name = rng.choice(["old", "pod-1", "pod-2"])
    changes = [
        Step(verb, name, pause=2) for verb in ("update_pod", "complete_pod", "delete_named_pod")
    ]
    choices = [*changes * 2, *FREE, *TAINTS, *UNTAINTS, DELAYS[0], *FAULTS]
    probes = _probe_room(rng.choice(["cpu", "memory"]), rng.choice(NODES))
    return [*draw_pods(rng, 3, 1), *draw_steps(rng, choices, 2, 4), *probes]


STAGES = (
    Stage(
        "Find a node with room",
        SchedulerTrial,
        draw_room_story,
        runs=3,
        examples=[
            [_create(3, 1), _create(2, 1), _create(2, 1)],
            [_create(1, 5)] * 3,
            [_create(1, 8)],
            [
                Step("create_custom_pod", [(1500, 0)] * 3, {}, [], pause=1),
                Step("create_custom_pod", [(500, 1024)] * 3, {}, [], True, pause=1),
                *_probe_room("cpu"),
            ],
            [_create(4, 8), _create(2, 7), Step("create_custom_pod", [], {}, [])],
        ],
    ),
    Stage(
        "Respect taints and node selectors",
        SchedulerTrial,
        draw_filter_story,
        runs=4,
        examples=[
            [_create(4, 1), PICKY[0]],
            [TAINTS[1], _create(3, 1), PICKY[2]],
            [SOFT_TAINT, _create(3, 1)],
            [_create(1, 1, "hdd"), _create(1, 1, "ssd-east")],
            [TAINTS[1], MAINTENANCE, PICKY[2]],
            [MAINTENANCE, TAINTS[1], PICKY[2]],
            [
                Step("set_taints", "node-2", [SPOT, GPU], pause=0.5),
                *(
                    _create_on_second_node([item])
                    for item in (*list_near_misses(GPU), Toleration("gpu", ""), *list_matches(GPU))
                ),
            ],
            [
                Step(
                    "set_taints", "node-2", [GPU, GPU._replace(effect="NoExecute"), SPOT], pause=0.5
                ),
                *(
                    _create_on_second_node([Toleration("gpu", None, effect)])
                    for effect in (*STRICT_EFFECTS, None)
                ),
            ],
            [
                SOFT_TAINT,
                _create(1, 1, "hdd"),
                Step("create_custom_pod", [], {"edge": ""}, []),
                _create(5, 1, "gpu"),
            ],
        ],
    ),
    Stage(
        "Remember your own decisions",
        SchedulerTrial,
        draw_race_story,
        runs=3,
        examples=[
            [DELAYS[1], _create(3, 1, pause=3), _create(3, 1, pause=0.1)],
            [_create(2, 1, "ssd"), _create(2, 1, "ssd")],
            [_create(3, 1), FAULTS[0], _create(3, 1)],
            [DELAYS[1], *[_create(cpu, 1, "ssd", pause=0.1) for cpu in (2, 1, 2)]],
            [_create(3, 1), Step("create_pod_with_same_name", pause=1), _create(2, 1, "ssd")],
            [_create(3, 1, "ssd", pause=1), Step("create_pod_with_same_name", 3, pause=1)],
            [_create(1, 1), Step("bind_foreign_pod", 3, "node-2", pause=1), _create(2, 1, "ssd")],
            # Objects change while a binding is on its way.
            [
                DELAYS[1],
                _create(1, 5, "ssd", 0.1),
                Step("update_pod", "pod-1", pause=0.1),
                Step("update_pod", "old", pause=0.1),
                Step("label", "node-2", "zone", "east", pause=0.1),
                _create(9, 1, pause=0.1),
                _create(1, 5, "ssd"),
            ],
            [
                DELAYS[1],
                _create(2, 1, "ssd", 0.1),
                Step("create_pod_with_same_name", pause=0.1),
                _create(2, 1, "ssd"),
            ],
            [DELAYS[1], _create(2, 1, pause=0.1), *[_create(1, 1, pause=0.1)] * 5],
            [Step("delay", 3.5), _create(3, 1, pause=6.5), _create(3, 1, pause=4)],
        ],
    ),
    Stage(
        "Retry when the cluster changes",
        SchedulerTrial,
        draw_retry_story,
        runs=4,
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
            [*FILL, Step("complete_pod", "pod-1", pause=1)],
            [TAINTS[1], _create(3, 1, pause=10), SOFT_TAINT],
            [TAINTS[1], MAINTENANCE, PICKY[2], Step("set_taints", "node-2", [GPU], pause=1)],
            [_create(1, 1, "hdd", 10), Step("label", "node-2", "disk", "hdd", pause=1)],
            [Step("add_node", 6, 4, pause=5), *_probe_room("cpu")],
            [Step("remove_node", pause=1), _create(3, 1), _create(2, 1)],
            [
                FREE[1],
                FAULTS[0],
                Step("update_pod", "old"),
                Step("delete_named_pod", "old", pause=1),
                *_probe_room("cpu", "node-1"),
            ],
            # A pod is deleted while a binding is on its way.
            [
                DELAYS[1],
                *[_create(3, 1, pause=0.1)] * 2,
                Step("delete_named_pod", "pod-1", pause=1),
            ],
            [
                DELAYS[1],
                _create(3, 1, "ssd", 0.1),
                Step("force_delete_pod", pause=0.1),
                _create(3, 1, "ssd"),
            ],
        ],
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
