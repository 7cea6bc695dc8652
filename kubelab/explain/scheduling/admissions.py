"""Say which of a pod's own rules the nodes that pass the filters meet.

The scheduler records only rejections. However, a node that has passed a filter meets every rule
that the filter checks, so the rules can be read from the pod.
"""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.helpers.tolerations import is_tolerated, parse_taints
from kubelab.api.objects import EMPTY, controller_of, get, labels_of
from kubelab.api.selectors import Requirement
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo, parse_pod
from kubelab.control_plane.scheduler.framework.selectors import AffinityTerm
from kubelab.control_plane.scheduler.plugins.interpodaffinity import term_selects_pod
from kubelab.explain.past import find_object
from kubelab.explain.readers.milestones import get_workload
from kubelab.explain.readers.rejections import Record, format_selector, name_domain, shorten_key
from kubelab.explain.scheduling.scene import SchedulingScene
from kubelab.sim.interface.plurals import format_count, get_natural_sort_key, join_names

MAX_NAMES = 2
OS = "kubernetes.io/os"


def explain_admissions(scene: SchedulingScene, decision: Record) -> dict[str, str]:
    """Return a clause for each filter that has run and that a rule of the pod has satisfied."""
    if scene.pod is None or not decision.get("feasible") or scene.hides_causes:
        return {}
    pod, ran = parse_pod(scene.pod), decision.get("ran") or ()
    clauses = {"TaintToleration": _describe_tolerated(scene, decision, pod)}
    if not decision.get("refused"):
        # Otherwise the rejections are the point, and they name the rule.
        # Nothing is known about the nodes that the scheduler has not checked.
        node = "node" if decision.get("looked") == decision.get("total") else "checked node"
        rules = ". It ".join(_iter_pod_rules(scene, pod, node))
        clauses["InterPodAffinity"] = rules and f"the pod {rules}"
        clauses["NodeAffinity"] = _describe_node_rules(pod, node)
        clauses["PodTopologySpread"] = _describe_spread(pod)
    return {plugin: text for plugin, text in clauses.items() if text and plugin in ran}


def describe_missing_rule(scene: SchedulingScene) -> str:
    """Say that a pod has no rule about nodes, if another app in its namespace has one."""
    if scene.pod is None or scene.hides_causes or len(scene.nodes) < 2:
        return ""
    pod = parse_pod(scene.pod)
    if _format_node_rules(pod) or pod.preferred_nodes:
        return ""
    for other in (parse_pod(one) for pods in scene.pods.values() for one in pods):
        app = get_workload(other.obj) or other.name
        is_neighbor = other.namespace == pod.namespace and app != get_workload(scene.pod)
        # A DaemonSet's controller adds a rule to each pod, and many manifests select only the OS.
        is_chosen = other.node_terms or any(key != OS for key, _ in other.node_selector)
        if is_neighbor and is_chosen and get(controller_of(other.obj), "kind") != "DaemonSet":
            return (
                "The pod has no node selector or node affinity, "
                f"unlike {app}, which requires {_format_node_rules(other)}."
            )
    return ""


def _describe_tolerated(scene: SchedulingScene, decision: Record, pod: PodInfo) -> str:
    passed = decision.get("totals") or filter(None, [decision.get("node")])
    taints = [
        (name, shorten_key(taint.key))
        for name in sorted(passed, key=get_natural_sort_key)
        for taint in parse_taints(get(scene.nodes.get(name), "spec", "taints"))
        # The scheduler's cache may not have had a taint yet.
        if taint.effect != "PreferNoSchedule" and is_tolerated(pod.tolerations, taint)
    ]
    if not taints:
        return ""
    nodes, keys = (list(dict.fromkeys(column)) for column in zip(*taints, strict=True))
    where = format_count(len(nodes), "node") if nodes[MAX_NAMES:] else join_names(nodes)
    noun = "taints" if keys[1:] else "taint"
    return f"the pod tolerates the {noun} {join_names(keys, MAX_NAMES)} on {where}"


def _iter_pod_rules(scene: SchedulingScene, pod: PodInfo, node: str) -> Iterator[str]:
    def selects(term: AffinityTerm, other: PodInfo) -> bool:
        namespace = find_object(scene.moment, "Namespace", other.namespace)
        return term_selects_pod(term, other, labels_of(namespace) if namespace else EMPTY)

    for term in pod.affinity[:1]:
        domain = name_domain(term.topology_key)
        rule = f"must share a {domain} with {format_selector(term.selector)}"
        others = (parse_pod(one) for pods in scene.pods.values() for one in pods)
        # The filter makes an exception for the first of the pods that attract each other.
        if selects(term, pod) and not any(selects(term, one) for one in others):
            yield f"{rule}, but as the first such pod it may go anywhere"
        else:
            yield f"{rule}, and every {node} has such a pod{_locate(domain)}"
    for term in pod.anti_affinity[:1]:
        domain, selector = name_domain(term.topology_key), format_selector(term.selector)
        yield f"must not share a {domain} with {selector}, and no {node} has one{_locate(domain)}"


def _locate(domain: str) -> str:
    return "" if domain == "node" else f" in its {domain}"


def _describe_node_rules(pod: PodInfo, node: str) -> str:
    rules = _format_node_rules(pod)
    return rules and f"the pod requires {rules}, which each {node} matches"


def _format_node_rules(pod: PodInfo) -> str:
    rules = [format_selector([Requirement(key, "In", (one,))]) for key, one in pod.node_selector]
    terms = (format_selector(one.expressions + one.fields) for one in pod.node_terms or ())
    rules += filter(None, [" or ".join(terms)])
    return " and ".join(rules)


def _describe_spread(pod: PodInfo) -> str:
    for rule in (one for one in pod.constraints if one.hard):
        domain = name_domain(rule.topology_key)
        return (
            f"the pod must spread by {domain}, and no choice would exceed maxSkew {rule.max_skew}"
        )
    return ""
