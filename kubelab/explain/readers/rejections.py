"""Say why nodes do not fit a pod, in the words that the views, endings and `diagnose` share."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import lru_cache
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.amounts import format_amount, format_resource
from kubelab.api.helpers.nodeaffinity import REQUIRED, parse_node_terms
from kubelab.api.objects import Obj, get
from kubelab.api.selectors import Requirement, compile_selector
from kubelab.control_plane.scheduler.framework.selectors import AffinityTerm
from kubelab.control_plane.scheduler.plugins import interpodaffinity, nodeaffinity
from kubelab.control_plane.scheduler.preemption import obstacles
from kubelab.control_plane.scheduler.tally import PRE_FILTER
from kubelab.explain.readers.affinity import AffinityReader
from kubelab.explain.readers.transitions import explain_unschedulable
from kubelab.sim.interface.plurals import format_count, get_natural_sort_key, join_names

# The detail of a `schedule_one` event, or one of the rejections in it.
Record = Mapping[str, Any]

# What is wrong with one node and with several, for a filter that recorded no values.
FAULTS = {
    PRE_FILTER: "{is} not where the pod has to run",
    "NodeName": "{does} not match the pod's nodeName",
    "NodeUnschedulable": "{is} cordoned",
    "TaintToleration": "{has} a taint that the pod does not tolerate",
    "NodeAffinity": "{does} not match the pod's node selector or affinity",
    "NodePorts": "{has} the pod's host port in use",
    "NodeResourcesFit": "{has} no room for the pod",
    "VolumeBinding": "cannot provide the pod's volume",
    "VolumeZone": "{is} not in the zone of the pod's volume",
    "NodeVolumeLimits": "would exceed the limit on attached volumes",
    "PodTopologySpread": "would spread the pods too unevenly",
    "InterPodAffinity": "would break an affinity rule between pods",
    "DynamicResources": "cannot provide the pod's devices",
}
# The word between a fault and the pods that cause it, unless it is "beside".
HOLDER_WORDS = {"NodePorts": "by", "InterPodAffinity": "with", "VolumeRestrictions": "with"}
# These filters look only at the node, and not at the pods on it.
NODE_FILTERS = ("NodeName", "NodeUnschedulable", "TaintToleration", "NodeAffinity")
AGREEMENTS = {"is": "are", "has": "have", "does": "do", "lacks": "lack", "fails": "fail"}
OPERATORS = {"In": "=", "NotIn": "≠", "Gt": ">", "Lt": "<"}
# The taints with this prefix stand for the state of a node.
NODE_STATE = "node.kubernetes.io/"
HOSTNAME = "kubernetes.io/hostname"
MAX_SUMMARIZED = 3
MAX_PEERS = 2


def shorten_key(key: str) -> str:
    """Remove the domain from a label key."""
    return key.rpartition("/")[2]


def _describe_fault(rejection: Record, *, in_full: bool = False) -> str:
    """Say what is wrong with a node, with the causes that `scheduling/obstacles.py` has added."""
    fault, holders = _describe_verdict(rejection, in_full=in_full), rejection.get("holders")
    if "held_claim" in rejection:
        claim = rejection["held_claim"]
        fault = f"cannot share {f'the ReadWriteOncePod claim {claim}' if claim else 'a disk'}"
    if "skew" in rejection:
        return f"{fault}, because {rejection['skew']}"
    if rejection.get("origin"):
        fault += f" ({rejection['origin']})"
    return (
        f"{fault} {HOLDER_WORDS.get(rejection['plugin'], 'beside')} {holders}" if holders else fault
    )


def _describe_verdict(rejection: Record, *, in_full: bool) -> str:
    """Put a filter's record into words that also fit the other nodes with the same fault."""
    plugin = rejection["plugin"]
    name_key: Callable[[str], str] = str if in_full else shorten_key
    if plugin == "NodeResourcesFit" and "short" in rejection:
        if "pods" in rejection["short"]:
            return "{has} reached the limit on pods"
        wanted = (format_resource(name, row["asks"]) for name, row in rejection["short"].items())
        return f"{{has}} no room for the requested {' and '.join(wanted)}"
    if plugin == "TaintToleration" and "taint" in rejection:
        taint = rejection["taint"]
        pair = f"{name_key(taint['key'])}={taint['value'] or ''}".rstrip("=")
        return f"{{has}} the untolerated taint {pair}:{taint['effect']}"
    if plugin == "NodeAffinity" and "wants" in rejection:
        label = f"{name_key(rejection['key'])}={rejection['wants']}"
        return f"{{lacks}} the label {label}" if in_full else f"{{lacks}} {label}"
    if nodeaffinity.REASON_ENFORCED in rejection.get("reasons", ()):
        return "{does} not match the addedAffinity in the scheduler's configuration"
    if plugin == "NodePorts" and "port" in rejection:
        return f"{{has}} host port {rejection['port']} in use"
    if plugin == "PodTopologySpread" and "lacks" in rejection:
        return f"{{has}} no {name_key(rejection['lacks'])} label"
    if plugin == "InterPodAffinity" and rejection.get("apps"):
        return f"would break the anti-affinity rule of {join_names(rejection['apps'], MAX_PEERS)}"
    if plugin == "InterPodAffinity" and rejection.get("terms") and not in_full:
        selectors = dict.fromkeys(format_selector(term.selector) for term in rejection["terms"])
        searched = name_namespaces(rejection["terms"])
        return f"would break an affinity rule ({' and '.join(selectors)} in {searched})"
    if plugin == "InterPodAffinity" and "place" in rejection:
        return "would break an anti-affinity rule"
    if plugin == "DynamicResources" and "asks" in rejection:
        return f"{{has}} too few devices of the class {rejection['device_class']}"
    return FAULTS.get(plugin, f"{{fails}} the {plugin} filter")


def group_rejected_nodes(decision: Record) -> list[tuple[Record, list[str]]]:
    """Return a rejection for each fault, and its nodes. A name is empty if it was not recorded."""
    groups: dict[str, tuple[Record, list[str]]] = {}
    for plugin, count in decision["refused"].items():
        rows = {name: row for name, row in decision["rejected"].items() if row["plugin"] == plugin}
        if len(rows) < count:
            # The record of a large cluster names only the first nodes.
            groups[plugin] = {"plugin": plugin}, [""] * count
            continue
        for name in sorted(rows, key=get_natural_sort_key):
            _, names = groups.setdefault(describe_fault(rows[name], 1), (rows[name], []))
            names.append(name)
    return list(groups.values())


def name_nodes(names: list[str]) -> str:
    is_named = all(names) and len(names) <= 3
    return join_names(names) if is_named else format_count(len(names), "node")


def name_domain(topology_key: str) -> str:
    return "node" if topology_key == HOSTNAME else shorten_key(topology_key)


def format_reasons(reasons: Iterable[str]) -> str:
    """Join a filter's reasons, as they appear in the FailedScheduling message."""
    return ", ".join(reason.removeprefix("node(s) ") for reason in reasons)


def describe_fault(rejection: Record, count: int) -> str:
    """Say what is wrong with a number of nodes that were rejected like this one."""
    return _inflect(_describe_fault(rejection), count)


@lru_cache(maxsize=256)
def _inflect(fault: str, count: int) -> str:
    for one, several in AGREEMENTS.items():
        fault = fault.replace(f"{{{one}}}", several if count > 1 else one)
    return fault


def format_selector(
    selector: Iterable[Requirement] | None, name_key: Callable[[str], str] = shorten_key
) -> str:
    """Format label requirements, such as `disk=ssd, zone=a|b`."""
    terms = []
    for key, operator, values in selector or ():
        if operator in OPERATORS:
            terms.append(f"{name_key(key)}{OPERATORS[operator]}{'|'.join(values)}")
        else:
            terms.append(("" if operator == "Exists" else "!") + name_key(key))
    return ", ".join(terms) or "any labels"


def name_namespaces(terms: Sequence[AffinityTerm], prefix: str = "") -> str:
    """Name the namespaces in which some affinity terms search. `prefix` precedes a limit."""
    names = sorted({name for term in terms for name in term.namespaces})
    parts = [f"the namespace{'s' if names[1:] else ''} {join_names(names)}"] if names else []
    selectors = [term.namespace_selector for term in terms]
    parts += [f"the namespaces with {format_selector(one)}" for one in selectors if one]
    # An empty selector matches every namespace, but a pod has to match the other terms too.
    is_open = all(one is not None and not one for one in selectors)
    return "any namespace" if is_open else prefix + " and ".join(dict.fromkeys(parts))


def format_node_terms(required: Obj | None, name_key: Callable[[str], str] = shorten_key) -> str:
    """Format the required node affinity of a pod or a volume."""
    terms = parse_node_terms(required) or ()
    return " or ".join(format_selector(one.expressions + one.fields, name_key) for one in terms)


def describe_group(group: Record, spec: Obj, *, names_nodes: bool = False, who: str = "") -> str:
    """Describe one row of a tally, with the keys in full and the values that were compared."""
    count, fault = group["node_count"], _describe_fault(group, in_full=True)
    if group["plugin"] == "TaintToleration" and "taint" in group:
        if (key := group["taint"]["key"]).startswith(NODE_STATE):
            state = key.removeprefix(NODE_STATE).replace("-", " ")
            fault = f"{{is}} under {state}" if state.endswith("pressure") else f"{{is}} {state}"
    who = who or f"{count:,} {'node' if count == 1 else 'nodes'}"
    text = f"{who} {_inflect(fault, count)}"
    nodes = join_names(group["nodes"], empty="") if names_nodes else ""
    values = "; ".join(filter(None, [nodes, _describe_values(group, spec)]))
    return f"{text} ({values})" if values else text


def summarize_tally(tally: Sequence[Record], spec: Obj) -> str:
    """Describe the main faults of the nodes in one clause, and name a single node."""
    # The end may be cut off, so the faults that other pods cause come first, as in the view.
    ranked = sorted(tally, key=lambda group: not (group.get("holders") or group.get("apps")))
    clauses = [
        describe_group(group, spec, who=group["nodes"][0] if len(group["nodes"]) == 1 else "")
        for group in ranked[:MAX_SUMMARIZED]
    ]
    if rest := sum(group["node_count"] for group in ranked[MAX_SUMMARIZED:]):
        clauses.append(f"{rest:,} more {_inflect('{is} ruled out too', rest)}")
    *first, last = clauses
    return f"{', '.join(first)}, and {last}" if first else last


def explain_no_preemption(obstacle: Record) -> str:
    """Say in a clause why a pod preempts nothing, from the scheduler's record."""
    if obstacle["reason"] == obstacles.WAITING:
        victims = [key.rpartition("/")[2] for key in obstacle["victims"]]
        preempted = (
            f"{join_names(victims, MAX_PEERS)}, which it has preempted on {obstacle['node']}"
        )
        return f"it has to wait for the termination of {preempted}"
    if obstacle["reason"] == obstacles.POLICY:
        why = "its preemptionPolicy is Never"
    elif obstacle["reason"] == obstacles.NOT_HELPFUL:
        why = "removing other pods would not make any node fit"
    else:
        why = _explain_dry_runs(obstacle)
    return f"it preempts nothing, because {why}"


def _explain_dry_runs(obstacle: Record) -> str:
    lower = f"a priority below its {obstacle['priority']}"
    if not obstacle["tally"]:
        return f"no pod in its way has {lower}"
    clauses = []
    for group in obstacle["tally"][:MAX_SUMMARIZED]:
        nodes = join_names(group["nodes"], empty=f"{group['node_count']:,} nodes")
        clauses.append(f"{nodes} {describe_fault(group, group['node_count'])}")
    others = ", and the other nodes have no such pod" if obstacle["without_victims"] else ""
    return f"without the pods that have {lower}, {' and '.join(clauses)}{others}"


def describe_no_fit(cluster: ClusterLike, pod: Obj, record: Record, reader: AffinityReader) -> str:
    """Say why no node fits a pod, from the values of the scheduler's hold or decision.

    A task keeps to the message in the pod's status, which names no label, taint or amount.
    """
    if record.get("tally") and not cluster.history.hides_causes:
        return summarize_tally(reader.complete_tally(record["tally"]), pod["spec"])
    return explain_unschedulable(pod)


def lacks_only_resources(record: Record) -> bool:
    """Check whether all nodes were rejected for what a pod requests, or for their own state."""
    tally = record.get("tally") or ()
    crowded = [group for group in tally if group["plugin"] not in NODE_FILTERS]
    shortages = [group.get("short") or () for group in crowded]
    # Every pod counts toward the limit on pods, even one without requests.
    return bool(shortages) and all(short and "pods" not in short for short in shortages)


def _describe_values(group: Record, spec: Obj) -> str:
    """Return what a fault's words leave out of the pod's demand or of the nodes' supply."""
    plugin, reasons = group["plugin"], group.get("reasons", ())
    if "skew" in group or "held_claim" in group:
        return ""
    if plugin == "NodeResourcesFit" and "short" in group:
        short = {} if "pods" in group["short"] else group["short"]
        return ", ".join(_describe_supply(*row) for row in short.items())
    if plugin == "NodeAffinity" and nodeaffinity.REASON_ENFORCED not in reasons:
        required = get(spec, "affinity", "nodeAffinity", REQUIRED)
        return "" if "wants" in group else format_node_terms(required, str)
    if "homes" in group:
        place = format_node_terms(group["volume_affinity"])
        homes = name_nodes(group["homes"])
        is_local = place == f"hostname={homes}"
        where = f"on {homes}" if is_local else f"in {place}, which has only {homes}"
        return f"claim {group['volume_claim']} is {where}"
    if "volume_affinity" in group:
        return f"volume {group['volume']} is in {format_node_terms(group['volume_affinity'], str)}"
    if plugin == "InterPodAffinity":
        return _describe_peers(group, spec)
    if plugin == "PodTopologySpread" and "maxSkew" in group:
        return f"maxSkew {group['maxSkew']} by {group['key']}"
    if plugin == "VolumeZone" and "wants" in group:
        return str(group["wants"]).replace("__", " or ")
    if plugin == "DynamicResources" and "asks" in group:
        return f"at most {group['free']} free, {group['asks']} requested"
    if plugin == "DynamicResources" and "claim" in group:
        return f"claim {group['claim']}"
    if plugin == "NodeName":
        return str(spec.get("nodeName", ""))
    if plugin in ("NodeAffinity", "VolumeBinding") or plugin not in FAULTS:
        return format_reasons(reasons)
    return ""


def _describe_supply(resource: str, amounts: Mapping[str, int]) -> str:
    if not amounts["of"]:
        return "none allocatable"
    if amounts["of"] < amounts["asks"]:
        return f"at most {format_amount(resource, amounts['of'])} allocatable"
    return f"at most {format_amount(resource, max(amounts['free'], 0))} free"


def _describe_peers(group: Record, spec: Obj) -> str:
    reasons = group.get("reasons", ())
    if interpodaffinity.REASON_EXISTING in reasons:
        # The pod has no name if it is gone by now, or if its binding is still on its way.
        return "" if group.get("apps") else "that of another pod"
    kind = "podAffinity" if interpodaffinity.REASON_AFFINITY in reasons else "podAntiAffinity"
    rules = [
        f"{str(compile_selector(term.get('labelSelector'))) or 'any pod'} "
        f"by {term.get('topologyKey')}"
        for term in get(spec, "affinity", kind, REQUIRED) or ()
    ]
    if rules and group.get("terms"):
        return f"{join_names(rules)}, which searches {name_namespaces(group['terms'], 'only ')}"
    return join_names(rules, empty="")
