"""Find the facts in the cluster that decided a placement or a rejection.

The plugins record scores and verdicts, but not the pods and labels behind them, because that would
slow down every cycle. This module asks the same plugins again, in a cycle that is rebuilt from the
stored objects and the recorded arguments. It names nothing for a plugin that does not repeat its
recorded result.

A lead is explained by taking factors away, those of the largest gap first, until the runner-up ties
or wins. Factors that turn out to be unnecessary are then dropped.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack
from functools import reduce
from typing import Any, Literal, NamedTuple

from kubelab.api.helpers import devices
from kubelab.api.helpers.nodeaffinity import term_matches
from kubelab.api.helpers.tolerations import is_tolerated
from kubelab.api.objects import get, main_owner_of, with_
from kubelab.api.selectors import Requirement
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.framework.interface import CycleState, Status
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo, SpreadConstraint
from kubelab.control_plane.scheduler.framework.resources import NONE
from kubelab.control_plane.scheduler.plugins import interpodaffinity, podtopologyspread
from kubelab.control_plane.scheduler.plugins.nodeaffinity import REASON_ENFORCED
from kubelab.control_plane.scheduler.plugins.nodeports import find_port_conflict
from kubelab.control_plane.scheduler.plugins.noderesourcesfit import (
    LEAST_ALLOCATED,
    MOST_ALLOCATED,
)
from kubelab.control_plane.scheduler.plugins.nodevolumelimits import get_csi_volumes
from kubelab.control_plane.scheduler.plugins.tainttoleration import SOFT
from kubelab.control_plane.scheduler.plugins.volume_helpers import PVC, get_pod_claim_refs
from kubelab.control_plane.scheduler.whatif.rejections import iter_filter_rejections

# For each plugin and node, the raw score, the normalized score and the weight.
Scores = Mapping[str, Mapping[str, Sequence[int]]]
FactorKind = Literal[
    # `pods` hold room, a port, a claim or devices, or count against the spread.
    "pods",
    # The requests of `pods` count in a score.
    "requests",
    # The pod is drawn to `pods` or kept from them, by its own rule or by theirs.
    "attraction",
    "repulsion",
    # The node's allocatable resources, or the resource `key`.
    "size",
    "cordon",
    "taint",
    # The node has the image `key`.
    "image",
    # The node lacks the label `key`, or has another value than `value`.
    "label",
    # The pod's preferred node affinity term with the index `number`.
    "preference",
    # The pod's required node affinity or pod affinity.
    "requirement",
    # The pod's claim `key` cannot be used on the node.
    "claim",
]
FIT, BALANCE = "NodeResourcesFit", "NodeResourcesBalancedAllocation"


class Factor(NamedTuple):
    """Something in the cluster that a plugin has reacted to, and that a user could change."""

    kind: FactorKind
    plugin: str
    node: str
    pods: tuple[str, ...] = ()
    # A label, taint, image, resource or claim. For pods, the topology domain that they are in.
    key: str = ""
    value: str = ""
    # For spreading, the pods in the domain that this one was compared with. For a size, the amount.
    number: int = 0
    # The selector of the rule that applies.
    selector: tuple[Requirement, ...] = ()


class Contest:
    """The scoring of one decision, which can be repeated without some of its factors."""

    def __init__(self, cycle: CycleState, scores: Scores, winner: str, rival: str) -> None:
        self.cycle, self.scores, self.winner, self.rival = cycle, scores, winner, rival
        self.cache = cycle.handle.cache
        self.gaps = {
            name: (column[winner][1] - column[rival][1]) * column[winner][2]
            for name, column in scores.items()
        }
        self.plugins: dict[str, Any] = {}
        for plugin, _ in cycle.profile.get_plugins("score"):
            if plugin.name in scores.keys() & SCORE_FACTORS:
                recorded = {node: tuple(one[:2]) for node, one in scores[plugin.name].items()}
                repeated = self._score(plugin, cycle.pod)
                if all(repeated.get(node) == recorded[node] for node in (winner, rival)):
                    self.plugins[plugin.name] = plugin

    def find_factors(self) -> list[Factor]:
        """Return the factors without which the rival would tie or win, or none if unknown."""
        leading = [name for name in self.plugins if self.gaps[name] > 0]
        leading.sort(key=lambda name: -self.gaps[name])
        factors: list[Factor] = []
        for factor in (one for name in leading for one in SCORE_FACTORS[name](self, name)):
            factors.append(factor)
            if self._measure_lead(factors) <= 0:
                break
        else:
            return []
        for factor in factors[-2::-1]:
            fewer = [one for one in factors if one is not factor]
            if self._measure_lead(fewer) <= 0:
                factors = fewer
        return factors

    def get_nodes(self) -> tuple[NodeInfo, NodeInfo]:
        return self.cache.nodes[self.winner], self.cache.nodes[self.rival]

    def _score(self, plugin: Any, pod: PodInfo) -> dict[str, tuple[int, int]]:
        """Return a plugin's raw and normalized score for each node."""
        cycle = CycleState(pod, self.cycle.profile, self.cycle.handle)
        nodes = [node for node in cycle.nodes if node.name in self.scores[plugin.name]]
        if hasattr(plugin, "pre_score") and plugin.pre_score(cycle, nodes) is not None:
            return {node.name: (0, 0) for node in nodes}
        raw = [plugin.score(cycle, node) for node in nodes]
        final = plugin.normalize(cycle, nodes, raw) if hasattr(plugin, "normalize") else raw
        return {node.name: (a, b) for node, a, b in zip(nodes, raw, final, strict=True)}

    def _measure_lead(self, without: Sequence[Factor]) -> int:
        dropped = {one.number for one in without if one.kind == "preference"}
        terms = enumerate(self.cycle.pod.preferred_nodes)
        pod = self.cycle.pod._replace(
            preferred_nodes=tuple(term for index, term in terms if index not in dropped)
        )
        gaps = dict(self.gaps)
        with ExitStack() as undo:
            for factor in without:
                self._take_away(factor, undo)
            for name, plugin in self.plugins.items():
                points, weight = self._score(plugin, pod), self.scores[name][self.winner][2]
                gaps[name] = (points[self.winner][1] - points[self.rival][1]) * weight
        return sum(gaps.values())

    def _take_away(self, factor: Factor, undo: ExitStack) -> None:
        for key in factor.pods:
            if pod := self.cache.remove_pod(key):
                undo.callback(self.cache.add_pod, pod)
                if factor.kind == "requests":
                    # The pod itself stays, because an affinity rule may refer to it.
                    self.cache.add_pod(pod._replace(requests=NONE, nonzero_cpu=0, nonzero_memory=0))
                    undo.callback(self.cache.remove_pod, key)
        before = node = self.cache.nodes[factor.node].obj
        assert before is not None
        if factor.kind == "size":
            path = "status", "allocatable"
            node = with_(before, path, get(self.cache.nodes[self.winner].obj, *path))
        elif factor.kind == "taint":
            taints = [one for one in before["spec"]["taints"] if one["key"] != factor.key]
            node = with_(before, ("spec", "taints"), taints)
        elif factor.kind == "image":
            images = [one for one in before["status"]["images"] if factor.key not in one["names"]]
            node = with_(before, ("status", "images"), images)
        elif factor.kind == "label":
            node = with_(before, ("metadata", "labels", factor.key), factor.value)
        if node is not None and node is not before:
            undo.callback(self.cache.set_node, before)
            self.cache.set_node(node)


def _iter_requests(contest: Contest, name: str) -> Iterator[Factor]:
    """Yield the nodes' sizes and the requests of their apps, the most influential first."""
    plugin, (winner, rival) = contest.plugins[name], contest.get_nodes()
    rated = get(plugin.args, "scoringStrategy", "resources") or plugin.args.get("resources") or ()
    if any(one["name"] not in ("cpu", "memory") for one in rated):
        # A factor does not say which resource counted, so it would be read as CPU and memory.
        return

    def measure_gain(node: NodeInfo, changed: NodeInfo) -> int:
        gain: int = plugin.score(contest.cycle, changed) - plugin.score(contest.cycle, node)
        return gain if node is rival else -gain

    if measure_gain(rival, rival._replace(allocatable=winner.allocatable)) > 0:
        yield Factor("size", name, rival.name)

    def measure_pods(node: NodeInfo, pods: list[PodInfo]) -> int:
        return measure_gain(node, reduce(NodeInfo.without_pod, pods, node))

    holders = [rival, winner]
    if name == FIT and plugin.strategy in (LEAST_ALLOCATED, MOST_ALLOCATED):
        holders = [winner if plugin.strategy == MOST_ALLOCATED else rival]
    # A pod that has a match on the other node explains no difference, so it comes last.
    unmatched = {
        rival.name: _list_unmatched(rival, winner),
        winner.name: _list_unmatched(winner, rival),
    }
    groups = [(node, pods) for node in holders for pods in _group_by_owner(unmatched[node.name])]
    groups.sort(key=lambda group: -measure_pods(*group))
    if len(holders) == 1:
        # The first factor has to outweigh what the other node holds, or it would mislead.
        other = winner if holders[0] is rival else rival
        against = -measure_pods(other, unmatched[other.name])
        while groups[1:] and measure_pods(*groups[0]) <= against:
            groups[0][1].extend(groups.pop(1)[1])
    for node in holders:
        rest = [pod for pod in node.pods if pod not in unmatched[node.name]]
        groups += [(node, pods) for pods in _group_by_owner(rest)]
    yield from (Factor("requests", name, node.name, _get_keys(pods)) for node, pods in groups)


def _list_unmatched(node: NodeInfo, other: NodeInfo) -> list[PodInfo]:
    """List a node's pods, less one for each of another node's pods that has the same requests."""
    pods = list(node.pods)
    for peer in other.pods:
        size = peer.requests, peer.nonzero_cpu, peer.nonzero_memory
        alike = [pod for pod in pods if (pod.requests, pod.nonzero_cpu, pod.nonzero_memory) == size]
        if alike:
            pods.remove(max(alike, key=lambda pod: pod.labels == peer.labels))
    return pods


def _group_by_owner(pods: Iterable[PodInfo]) -> list[list[PodInfo]]:
    groups: dict[str, list[PodInfo]] = {}
    for pod in pods:
        owner = get(main_owner_of(pod.obj), "uid")
        groups.setdefault(owner or pod.key, []).append(pod)
    return list(groups.values())


def _get_keys(pods: Iterable[PodInfo]) -> tuple[str, ...]:
    return tuple(pod.key for pod in pods)


def _list_spread_peers(cycle: CycleState, rule: SpreadConstraint, value: str) -> list[PodInfo]:
    """List the pods that a spread constraint counts in one domain."""
    return [
        pod
        for node in cycle.nodes
        if node.labels.get(rule.topology_key) == value
        and podtopologyspread.matches_node_inclusion_policies(cycle.pod, rule, node)
        for pod in podtopologyspread.list_matching_pods(cycle.pod.namespace, rule, node)
    ]


def _iter_spread(contest: Contest, name: str) -> Iterator[Factor]:
    cycle, (winner, rival) = contest.cycle, contest.get_nodes()
    for rule in contest.plugins[name].get_constraints(cycle.handle, cycle.pod, hard=False):
        key = rule.topology_key
        own, other = winner.labels.get(key), rival.labels.get(key)
        if own is not None and other is not None:
            fewer, more = (_list_spread_peers(cycle, rule, one) for one in (own, other))
            if len(more) > len(fewer):
                yield Factor("pods", name, rival.name, _get_keys(more), key, other, len(fewer))
        elif own != other:
            # A node without the label loses under a pod's own rule, but wins under the defaults.
            lacking = winner if own is None else rival
            yield Factor("label", name, lacking.name, key=key, value=own or other or "")


def _iter_preferences(contest: Contest, name: str) -> Iterator[Factor]:
    winner, rival = contest.get_nodes()
    terms = sorted(enumerate(contest.cycle.pod.preferred_nodes), key=lambda row: -row[1][0])
    for index, (_, term) in terms:
        own, other = (term_matches(term, node.labels, node.name) for node in (winner, rival))
        if own and not other:
            selector = term.expressions + term.fields
            yield Factor("preference", name, winner.name, number=index, selector=selector)


def _iter_neighbors(contest: Contest, name: str) -> Iterator[Factor]:
    """Yield the pods that draw the pod toward the winner, or push it away from the rival."""
    winner, rival = contest.get_nodes()
    inputs = contest.plugins[name].get_score_inputs(contest.cycle)
    groups: dict[Factor, list[str]] = {}
    points: dict[Factor, int] = {}
    for node in contest.cycle.nodes:
        for pod in node.pods:
            alone = NodeInfo(node.name).with_pod(pod)
            for term, _, weight in interpodaffinity.list_matching_terms(alone, inputs):
                key, near, far = term.topology_key, winner, rival
                kind: FactorKind = "attraction"
                if weight < 0:
                    kind, near, far = "repulsion", rival, winner
                value = node.labels.get(key)
                if value is not None and near.labels.get(key) == value != far.labels.get(key):
                    factor = Factor(kind, name, near.name, key=key, value=value)
                    groups.setdefault(factor, []).append(pod.key)
                    points[factor] = points.get(factor, 0) + abs(weight)
    for factor in sorted(groups, key=lambda one: -points[one]):
        yield factor._replace(pods=tuple(dict.fromkeys(groups[factor])))


def _iter_soft_taints(contest: Contest, name: str) -> Iterator[Factor]:
    _, rival = contest.get_nodes()
    for taint in rival.taints:
        if taint.effect == SOFT and not is_tolerated(contest.cycle.pod.tolerations, taint):
            yield Factor("taint", name, rival.name, key=taint.key, value=taint.value)


def _iter_images(contest: Contest, name: str) -> Iterator[Factor]:
    winner, rival = contest.get_nodes()
    for image in dict.fromkeys(contest.cycle.pod.images):
        if image in winner.images and image not in rival.images:
            yield Factor("image", name, winner.name, key=image)


SCORE_FACTORS: dict[str, Callable[[Contest, str], Iterator[Factor]]] = {
    FIT: _iter_requests,
    BALANCE: _iter_requests,
    "PodTopologySpread": _iter_spread,
    "NodeAffinity": _iter_preferences,
    "InterPodAffinity": _iter_neighbors,
    "TaintToleration": _iter_soft_taints,
    "ImageLocality": _iter_images,
}


def find_filter_factors(
    cycle: CycleState, node: str, recorded: Mapping[str, Any], is_suspect: Callable[[PodInfo], bool]
) -> list[Factor]:
    """Return everything that lies behind a recorded rejection, in a cycle that has run PreFilter.

    If several sets of pods would make room, those that `is_suspect` accepts are named first.
    """
    info, plugin = cycle.handle.cache.get(node), recorded["plugin"]
    running = next((one for one in cycle.filters if one.name == plugin), None)
    if info is None or running is None:
        return []
    statuses = list(iter_filter_rejections(running, cycle, info))
    # A recorded shortage also counts the nominated pods, which this cycle does not have.
    if statuses and plugin != FIT:
        if any(recorded.get(name) != value for name, value in statuses[0].detail.items()):
            return []
    factors: list[Factor] = []
    for status in statuses:
        if plugin == FIT:
            factors += _iter_shortages(info, status, is_suspect)
        else:
            factors += _iter_obstacles(cycle, info, status)
    return list(dict.fromkeys(factors))


def _iter_shortages(
    node: NodeInfo, status: Status, is_suspect: Callable[[PodInfo], bool]
) -> Iterator[Factor]:
    holders: list[PodInfo] = []
    for resource, numbers in status.detail["short"].items():
        if resource == "pods" or numbers["asks"] > numbers["of"]:
            yield Factor("size", FIT, node.name, key=resource, number=numbers["of"])
            continue
        amounts = {pod.key: pod.requests.get_quantity(resource) for pod in node.pods}
        missing = numbers["asks"] - numbers["free"] - sum(amounts[pod.key] for pod in holders)
        apps = [
            (pods, sum(amounts[pod.key] for pod in pods)) for pods in _group_by_owner(node.pods)
        ]
        last = None
        for pods, amount in sorted(apps, key=lambda row: (not is_suspect(row[0][0]), -row[1])):
            # Of several apps that hold the same amount, none is more to blame than the others.
            rank = is_suspect(pods[0]), amount
            if (missing > 0 or rank == last) and amount and pods[0] not in holders:
                holders += pods
                missing, last = missing - amount, rank
    if holders:
        yield Factor("pods", FIT, node.name, _get_keys(holders))


def _iter_obstacles(cycle: CycleState, node: NodeInfo, status: Status) -> Iterator[Factor]:
    """Yield what lies behind one rejection by a filter other than NodeResourcesFit."""
    plugin, detail, pod = status.plugin, status.detail, cycle.pod
    if plugin == "NodeUnschedulable":
        yield Factor("cordon", plugin, node.name)
    elif plugin == "TaintToleration":
        taint = detail["taint"]
        yield Factor("taint", plugin, node.name, key=taint["key"], value=taint["value"])
    elif "wants" in detail:
        yield Factor("label", plugin, node.name, key=detail["key"], value=detail["wants"])
    elif "lacks" in detail:
        yield Factor("label", plugin, node.name, key=detail["lacks"])
    elif plugin == "NodePorts":
        holders = [one for one in node.pods if find_port_conflict(pod.ports, one.ports)]
        yield Factor("pods", plugin, node.name, _get_keys(holders))
    elif plugin == "PodTopologySpread":
        key, value = detail["key"], detail["value"]
        rule = next(one for one in cycle.state[plugin].constraints if one.topology_key == key)
        peers = _get_keys(_list_spread_peers(cycle, rule, value))
        yield Factor("pods", plugin, node.name, peers, key, value, detail["lowest"])
    elif plugin == "InterPodAffinity" and "place" in detail:
        key, _, value = detail["place"].partition("=")
        yield Factor("repulsion", plugin, node.name, _find_repelled(cycle, key, value), key, value)
    elif REASON_ENFORCED in status.reasons:
        # The scheduler's configuration has this rule, so there is nothing to name in the cluster.
        return
    elif plugin in ("NodeAffinity", "InterPodAffinity"):
        yield Factor("requirement", plugin, node.name)
    elif plugin == "VolumeRestrictions":
        claim = detail.get("claim", "")
        others = (one for info in cycle.nodes for one in info.pods if one.volumes)
        users = [one for one in others if any(ref.key == claim for ref in get_pod_claim_refs(one))]
        keys = _get_keys(users) if claim else (detail["used_by"],)
        yield Factor("pods", plugin, node.name, keys, key=claim.rpartition("/")[2])
    elif plugin == "VolumeBinding":
        for ref in get_pod_claim_refs(pod):
            volume = get(cycle.handle.lister.get(PVC, ref.key), "spec", "volumeName")
            if ref.name == detail.get("claim") or (volume and volume == detail.get("volume")):
                yield Factor("claim", plugin, node.name, key=ref.name)
    elif plugin == "NodeVolumeLimits" and (keys := _find_volume_users(cycle, node, detail)):
        yield Factor("pods", plugin, node.name, keys)
    elif plugin == "DynamicResources" and (keys := _find_device_users(cycle, node)):
        yield Factor("pods", plugin, node.name, keys)


def _find_volume_users(
    cycle: CycleState, node: NodeInfo, numbers: Mapping[str, Any]
) -> tuple[str, ...]:
    """Find the pods whose volumes fill a driver's limit, if the pod would fit without them."""
    lister, driver = cycle.handle.lister, numbers["driver"]
    used = {
        pod.key: {name for name, one in get_csi_volumes(lister, pod).items() if one == driver}
        for pod in (cycle.pod, *node.pods)
    }
    own = used.pop(cycle.pod.key)
    unused = numbers["has"] - len(set().union(*used.values()))
    fits = unused + len(own) <= numbers["limit"]
    return tuple(key for key in used if used[key]) if fits else ()


def _find_device_users(cycle: CycleState, node: NodeInfo) -> tuple[str, ...]:
    """Find the pods on a node without whose devices the pod's claims could be allocated there."""
    plugin = next(one for one in cycle.filters if one.name == "DynamicResources")
    claims, cache = cycle.handle.lister.list(devices.CLAIM), cycle.handle.devices

    def fits_without(pods: Sequence[PodInfo]) -> bool:
        uids = {pod.uid for pod in pods}
        with ExitStack() as undo:
            for claim in claims:
                # A shared claim keeps its devices until its last pod is gone.
                users = {one["uid"] for one in devices.get_consumers(claim)}
                if users and users <= uids:
                    cache.on_claim_changed(claim, None)
                    undo.callback(cache.on_claim_changed, None, claim)
            return not any(iter_filter_rejections(plugin, cycle, node))

    holders = [pod for pod in node.pods if pod.obj["spec"].get("resourceClaims")]
    if not (holders and fits_without(holders)):
        return ()
    for app in _group_by_owner(holders):
        fewer = [pod for pod in holders if pod not in app]
        if fits_without(fewer):
            holders = fewer
    return _get_keys(holders)


def _find_repelled(cycle: CycleState, key: str, value: str) -> tuple[str, ...]:
    """Find the pods in a domain that the pod must avoid, or that must avoid it."""
    pod, selects = cycle.pod, interpodaffinity.term_selects_pod
    own = interpodaffinity.resolve_namespaces(cycle.handle, pod.anti_affinity)
    labels = cycle.handle.namespace_labels(pod.namespace)
    return _get_keys(
        other
        for node in cycle.nodes
        if node.labels.get(key) == value
        for other in node.pods
        if any(term.topology_key == key and selects(term, other) for term in own)
        or any(one.topology_key == key and selects(one, pod, labels) for one in other.anti_affinity)
    )
