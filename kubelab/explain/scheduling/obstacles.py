"""Find what keeps a pod off the nodes that rejected it, and which other pods hold it.

A filter records its verdict and the values that it compared, but not the pods behind them.
`whatif/factors.py` finds those. `Obstacle.complete` adds them to the recorded rejection, which
`readers/rejections.py` puts into words, both for a decision's nodes and for the tally of a hold.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property
from itertools import chain
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.amounts import format_amount
from kubelab.api.helpers.nodeaffinity import REQUIRED, parse_node_terms, term_matches
from kubelab.api.helpers.podresources import LIMIT_RANGER
from kubelab.api.objects import EMPTY, Obj, get, key_of, labels_of, name_of, namespace_of
from kubelab.control_plane.scheduler.framework.interface import CycleState
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo, parse_pod
from kubelab.control_plane.scheduler.schedule_one import run_pre_filter
from kubelab.control_plane.scheduler.tally import get_fault_key, to_rejection
from kubelab.control_plane.scheduler.whatif.factors import FIT, Factor, find_filter_factors
from kubelab.control_plane.scheduler.whatif.node_states import find_node_state
from kubelab.control_plane.scheduler.whatif.rejections import iter_filter_rejections
from kubelab.explain.past import find_object
from kubelab.explain.readers.affinity import AffinityReader
from kubelab.explain.readers.rejections import (
    FAULTS,
    HOSTNAME,
    NODE_FILTERS,
    Record,
    describe_fault,
    describe_no_fit,
    format_node_terms,
    format_reasons,
    group_rejected_nodes,
    name_domain,
    name_nodes,
    shorten_key,
)
from kubelab.explain.records.holds import list_holds
from kubelab.explain.scheduling.attempts import find_attempt
from kubelab.explain.scheduling.leads import format_taint
from kubelab.explain.scheduling.scene import (
    MAX_SEARCHED_NODES,
    SchedulingScene,
    get_owner,
    is_old_revision,
    name_pods,
)
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

MAX_CLAUSES = 3
# The filters whose verdict on a node can depend on other pods.
SHARED_FILTERS = (
    FIT,
    "NodePorts",
    "VolumeRestrictions",
    "NodeVolumeLimits",
    "PodTopologySpread",
    "InterPodAffinity",
    "DynamicResources",
)


class Obstacle(NamedTuple):
    """The nodes that were rejected for the same fault, and the factors behind it."""

    scene: SchedulingScene
    cycle: CycleState
    # The rejection of every node, including those with another fault.
    rejected: Mapping[str, Record]
    nodes: list[str]
    factors: list[Factor]

    def complete(self, rejection: Record) -> Record:
        """Add the `holders` of what the pod needs, and what else the filter has not recorded."""
        plugin, pod = rejection["plugin"], self.cycle.pod
        keys = [key for one in self.factors for key in one.pods]
        holders = name_pods(self.scene, keys) if keys else ""
        causes: dict[str, object] = {"holders": holders}
        if plugin == FIT:
            nominees = [name for node in self.nodes for name in self.scene.list_nominees(node)]
            nominee = f"the nominated pod {nominees[0]}" if nominees else ""
            causes["holders"] = " and ".join(filter(None, [holders, nominee]))
            if _is_due_to_init_container(pod.obj, rejection.get("short", {})):
                causes["origin"] = "because of an init container"
        elif plugin == "PodTopologySpread" and holders and "key" in rejection:
            causes["skew"] = _describe_skew(self, rejection["key"])
        elif plugin == "InterPodAffinity" and rejection.get("apps") and not pod.anti_affinity:
            # The fault already names the apps whose rule it is.
            return rejection
        elif plugin == "VolumeRestrictions" and holders:
            causes["held_claim"] = self.factors[0].key
        return {**rejection, **causes}


class ObstacleReader(AffinityReader):
    """Completes the rejections of a scene's pod. `decision` is the scheduler's record, if any."""

    def __init__(self, scene: SchedulingScene, decision: Record = EMPTY) -> None:
        assert scene.pod is not None
        super().__init__(scene.moment, scene.pod, scene.locate_pods())
        self._scene, self._decision = scene, decision

    def explain_decision(self) -> tuple[str, list[Factor]]:
        """Describe the rejected nodes by their faults, first those that other pods cause."""
        decision, groups = self.complete_decision(self._decision), []
        for rejection, nodes in group_rejected_nodes(decision):
            fault, factors = describe_fault(rejection, len(nodes)), []
            if all(nodes) and (obstacle := self._find_obstacle(decision["rejected"], nodes)):
                fault, factors = _describe_briefly(obstacle, rejection), obstacle.factors
            groups.append((f"{name_nodes(nodes)} {fault}", factors, len(nodes)))
        groups.sort(key=lambda group: not any(one.pods for one in group[1]))
        told, others = groups[:MAX_CLAUSES], groups[MAX_CLAUSES:]
        clauses = [text for text, _, _ in told]
        if rest := sum(count for _, _, count in others):
            clauses.append(f"other filters reject {format_count(rest, 'more node')}")
        return "; ".join(clauses), [one for _, factors, _ in told for one in factors]

    def complete_tally(self, tally: Iterable[Record]) -> list[Record]:
        return [self._complete_row(row) for row in super().complete_tally(tally)]

    def _locate_volume(self, row: Record) -> Record:
        """Add a volume's claim, and the nodes that can reach it, which other filters reject."""
        scene, terms = self._scene, parse_node_terms(row["volume_affinity"]) or ()
        homes = [
            name
            for name, node in scene.nodes.items()
            if any(term_matches(term, labels_of(node), name) for term in terms)
        ]
        volume = find_object(scene.moment, "PersistentVolume", row["volume"])
        claim = get(volume, "spec", "claimRef", "name")
        return {**row, "homes": homes, "volume_claim": claim} if homes and claim else row

    def _complete_row(self, row: Record) -> Record:
        if "volume_affinity" in row:
            return self._locate_volume(row)
        if row["plugin"] not in SHARED_FILTERS:
            return row
        # A row only counts its nodes, so the filters have to say again which ones they are.
        rejected, key = dict(self._current_rejections), get_fault_key(row)
        if row["plugin"] == FIT:
            # Only the scheduler's own cycle keeps room for the nominated pods.
            reserved = filter(self._scene.list_nominees, self._scene.nodes.keys() - rejected.keys())
            rejected |= dict.fromkeys(sorted(reserved), row)
        nodes = [node for node in rejected if get_fault_key(rejected[node]) == key]
        # Another count means that the cluster has changed since the scheduler last tried the pod.
        is_current = len(nodes) == row["node_count"]
        obstacle = self._find_obstacle(rejected, nodes) if is_current else None
        return obstacle.complete(row) if obstacle else row

    @cached_property
    def _pre_filter(self) -> tuple[CycleState | None, list[str]]:
        """A cycle that has run PreFilter, and the nodes that it leaves for the filters."""
        if len(self._scene.nodes) > MAX_SEARCHED_NODES:
            return None, []
        cycle = self._scene.build_cycle(self._decision)
        names, rejection, _ = run_pre_filter(cycle)
        if rejection is not None:
            return None, []
        return cycle, list(self._scene.nodes) if names is None else names

    @cached_property
    def _current_rejections(self) -> dict[str, Record]:
        """The first rejection of each node, as a cycle would record it."""
        (cycle, names), rejected = self._pre_filter, dict[str, Record]()
        for name in names:
            if cycle and (node := cycle.handle.cache.get(name)):
                statuses = (iter_filter_rejections(one, cycle, node) for one in cycle.filters)
                if status := next(chain.from_iterable(statuses), None):
                    rejected[name] = to_rejection(status)
        return rejected

    def _find_obstacle(self, rejected: Mapping[str, Record], nodes: list[str]) -> Obstacle | None:
        scene, (cycle, _) = self._scene, self._pre_filter
        if cycle is None:
            return None

        def is_own_old_pod(pod: PodInfo) -> bool:
            return is_old_revision(pod.obj, self._obj)

        factors = [
            factor
            for node in nodes
            if scene.matches_cache(cycle, self._decision, node)
            for factor in find_filter_factors(cycle, node, rejected[node], is_own_old_pod)
        ]
        return Obstacle(scene, cycle, rejected, nodes, factors)


def get_obstacle_key(pod: Obj, tally: Sequence[Record]) -> object:
    """Return a key that is equal for pods whose tallies have the same holders."""
    spec = pod["spec"]
    # For these filters, the tally has all that the pod asks for, unless an init container does.
    is_plain = all(row["plugin"] in (*NODE_FILTERS, FIT, "NodePorts") for row in tally)
    own = "" if is_plain and not spec.get("initContainers") else key_of(pod)
    return get_owner(pod) or own, spec.get("priority"), str(tally)


def read_obstacles(cluster: ClusterLike, event: int, pod: Obj) -> AffinityReader:
    """Return the reader that completes the tally of a pod that fits no node after an event."""
    scene = SchedulingScene(cluster, event, key_of(pod))
    if scene.pod is None:
        return AffinityReader(scene.moment, pod)
    attempt = find_attempt(cluster, key_of(pod), event)
    # The nodes' usage has moved on since the attempt, but the plugins' arguments have not.
    arguments = attempt.detail.get("plugin_args") if attempt else None
    return ObstacleReader(scene, {"plugin_args": arguments})


def describe_no_fit_at(cluster: ClusterLike, pod: Obj, event: int) -> str:
    """Like `describe_no_fit`, for the scheduler's hold just after an event, with the holders."""
    holds = list_holds(cluster, event, Subject("Pod", key_of(pod)))
    record = next((hold.values for hold in holds if hold.reason == Reason.UNSCHEDULABLE), EMPTY)
    return describe_no_fit(cluster, pod, record, read_obstacles(cluster, event, pod))


def _describe_briefly(obstacle: Obstacle, rejection: Record) -> str:
    """Describe a fault for a picture, which shows the amounts, with the pod's other unmet rules."""
    rejection = obstacle.complete(rejection)
    plugin, pod, factors = rejection["plugin"], obstacle.cycle.pod, obstacle.factors
    if plugin == FIT:
        default = _describe_default(obstacle.scene, pod.obj, rejection.get("short", ()))
        fault = describe_fault({"origin": default, **rejection}, len(obstacle.nodes))
        return fault + _describe_sizes(obstacle, has_holders=bool(rejection["holders"]))
    fault = describe_fault(rejection, len(obstacle.nodes))
    if plugin == "TaintToleration":
        further = [one for one in factors if one.key != rejection["taint"]["key"]]
        taints = dict.fromkeys(map(format_taint, further))
        fault += _describe_node_state(obstacle, rejection["taint"]["key"])
        return f"{fault}, as well as {join_names(taints)}" if taints else fault
    if plugin == "NodeAffinity":
        further = [one for one in factors if one.key not in ("", rejection.get("key"))]
        rules = [*dict.fromkeys(f"{shorten_key(one.key)}={one.value}" for one in further)]
        if any(one.kind == "requirement" for one in factors):
            terms = format_node_terms(get(pod.obj, "spec", "affinity", "nodeAffinity", REQUIRED))
            if "wants" not in rejection:
                return f"{fault} ({terms})"
            rules.append(terms)
        return " and ".join([fault, *rules])
    if plugin == "InterPodAffinity" and rejection.get("terms"):
        labels = labels_of(obstacle.scene.nodes.get(obstacle.nodes[0]) or {"metadata": {}})
        keys = [term.topology_key for term in rejection["terms"]]
        if missing := [key for key in keys if key not in labels]:
            return f"{fault}, for lack of a {shorten_key(missing[0])} label"
        return f"{fault}, because no such pod runs there"
    if plugin == "VolumeBinding" and factors:
        return _describe_claims(obstacle)
    if plugin == "VolumeZone" and "wants" in rejection:
        return f"{fault} ({rejection['wants'].replace('__', ' or ')})"
    is_told = plugin in FAULTS or "held_claim" in rejection
    return fault if is_told else f"{fault} ({format_reasons(rejection['reasons'])})"


def _describe_node_state(obstacle: Obstacle, taint: str) -> str:
    """Name the condition for which the node controller has set a taint on all of the nodes."""
    states = [find_node_state(obstacle.scene.nodes.get(name), taint) for name in obstacle.nodes]
    state = states[0] if all(states) else None
    return f", because {state.cause} ({state.condition}={state.status})" if state else ""


def _describe_sizes(obstacle: Obstacle, *, has_holders: bool) -> str:
    """Name the nodes on which no other pod is to blame, because they are too small."""
    small = [one for one in obstacle.factors if one.kind == "size" and one.key != "pods"]
    if not small:
        return ""
    largest = max(small, key=lambda one: one.number)
    size = format_amount(largest.key, largest.number) if largest.number else "none"
    nodes = list(dict.fromkeys(one.node for one in small))
    if nodes == obstacle.nodes and not has_holders:
        return f" even when empty ({'at most ' * bool(largest.number)}{size} allocatable)"
    return f", and {name_nodes(nodes)} {'are' if nodes[1:] else 'is'} too small in any case"


def _is_due_to_init_container(pod: Obj, short: Mapping[str, Mapping[str, int]]) -> bool:
    """Check whether the pod lacks room only because an init container asks for more."""
    if not pod["spec"].get("initContainers") or "pods" in short or "overhead" in pod["spec"]:
        return False
    app = parse_pod(Obj(pod, spec=Obj(containers=pod["spec"]["containers"]))).requests
    return all(app.get_quantity(name) <= numbers["free"] for name, numbers in short.items())


def _describe_default(scene: SchedulingScene, pod: Obj, short: Iterable[str]) -> str:
    """Name the LimitRange whose default is the request that does not fit."""
    if not get(pod, "metadata", "annotations", LIMIT_RANGER):
        return ""
    for limit_range in scene.moment.list("LimitRange", namespace_of(pod)):
        for limits in get(limit_range, "spec", "limits") or ():
            defaults = limits.get("defaultRequest") or {}
            if all(
                name in defaults and get(one, "resources", "requests", name) == defaults[name]
                for name in short
                for one in pod["spec"]["containers"]
            ):
                return f"the default in LimitRange {name_of(limit_range)}"
    return ""


def _describe_skew(obstacle: Obstacle, key: str) -> str:
    """Name the emptiest domain, which the others may exceed by only maxSkew."""
    state = obstacle.cycle.state["PodTopologySpread"]
    index = next(n for n, one in enumerate(state.constraints) if one.topology_key == key)
    rule, counts = state.constraints[index], state.counts[index]
    if len(counts) < rule.min_domains:
        domains = format_count(len(counts), name_domain(key))
        return f"minDomains is {rule.min_domains}, with only {domains}"
    emptiest = min(counts, key=counts.__getitem__)
    place = emptiest if key == HOSTNAME else f"{shorten_key(key)}={emptiest}"
    nodes = [node.name for node in obstacle.cycle.nodes if node.labels.get(key) == emptiest]
    text = f"{place} has {counts[emptiest] or 'none'} of them and maxSkew is {rule.max_skew}"
    is_closed = all(node in obstacle.rejected for node in nodes)
    return f"{text} (it counts although it cannot take the pod)" if is_closed else text


def _describe_claims(obstacle: Obstacle) -> str:
    places: dict[str, str] = {}
    for factor in obstacle.factors:
        affinity = obstacle.rejected[factor.node].get("volume_affinity")
        where = f" (in {format_node_terms(affinity)})" if affinity else ""
        places.setdefault(factor.key, where)
    if not any(places.values()):
        return f"cannot get a volume for claim {join_names(places)}"
    claims = " or ".join(f"claim {claim}{where}" for claim, where in places.items())
    return f"cannot use the volume of {claims}"
