"""Say why the request of a failed check got the wrong response, or none, from its records."""

from __future__ import annotations

from kubelab.api.objects import Obj, get
from kubelab.cluster.cluster import Cluster
from kubelab.explain.health.problems import Problems
from kubelab.explain.past import split_name
from kubelab.explain.records.holds import find_subject
from kubelab.explain.traffic import policies, routing
from kubelab.explain.traffic.probes import Result, find_problem, send_probes
from kubelab.explain.traffic.requests import describe_request, describe_routed_request
from kubelab.learn.packs.playing import neighbors
from kubelab.learn.packs.results.verdicts import Finding
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import Event
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject


def explain_request(cluster: Cluster, finding: Finding, *, should_time_out: bool) -> Finding:
    """Repeat a finding's request on a fork, and add what decided its fate."""
    fork = cluster.fork()
    for result in send_probes(fork, [finding.probe] if finding.probe else []):
        gates = policies.list_gates(result.events)
        if result.is_denied and gates:
            return finding._replace(
                observation="the request fail", cause=_explain_drop(fork, gates[-1])
            )
        if routing.find_handshake(result.events):
            caption = describe_request(fork, result.events[0], result.events[-1].id)
            return finding._replace(observation="the TLS handshake fail", cause=f"{caption.title}.")
        if result.has_failed:
            client = Subject("Pod", result.probe.client.pod)
            root = find_problem(Problems(cluster), result, client).root
            cause = (
                _explain_unknown_name(cluster, result)
                if root.root_cause.reason == Reason.NO_RECORD
                else ""
            )
            return finding._replace(observation=f"the request fail: {root.brief}", cause=cause)
        if routed := routing.find_routing(result.events):
            return _explain_route(fork, result, routed, finding)
        if should_time_out:
            cause = policies.explain_passage(
                [one for one in gates if one["direction"] == "ingress"]
            )
            cause = cause or "No NetworkPolicy selects the pod for Ingress, so it accepts all."
            return finding._replace(observation="the request succeed", cause=cause)
    return finding


def _explain_unknown_name(cluster: Cluster, result: Result) -> str:
    """Point to a Service that may be meant by a short name."""
    lookup, namespace = result.failed_lookup, split_name(result.probe.client.pod)[0]
    if lookup is None or "." in lookup.name:
        return ""
    return neighbors.explain_absence(cluster.moment(), "Service", lookup.name, namespace)


def _explain_drop(cluster: Cluster, gate: Obj) -> str:
    """Name the labels that the other end has, because a guide may assume other ones."""
    closest = [one for one in gate["rules"] if one["miss"] == gate["rules"][0]["miss"]]
    rule = closest[0]
    if rule["miss"] not in ("labels", "namespace"):
        return policies.explain_drop(gate)
    peer = "the client" if gate["direction"] == "ingress" else "the destination"
    # A rule with a namespaceSelector is more likely to be meant for a pod in another namespace.
    rule = next((one for one in closest if one["namespaces"]), closest[-1])
    allowed = f"{policies.name_policies([rule['policy']])} allows traffic"
    allowed += f" {policies.describe_rule(gate, rule)}"
    if rule["miss"] == "labels":
        text = f"{allowed}, but {peer} has {_list_labels(cluster, 'Pod', gate['peer'])}."
        if rule["namespaces"] and gate["count"] == 1:
            text += " Selectors under one dash must both match."
        return text
    namespace = split_name(gate["peer"])[0]
    if rule["namespaces"]:
        labels = _list_labels(cluster, "Namespace", namespace)
        return f"{allowed}, but {peer}'s namespace has {labels}."
    return f"{allowed}, but no namespaceSelector matches {namespace}."


def _list_labels(cluster: Cluster, kind: str, path: str) -> str:
    """Read the object, because a gate records only the labels that the policies mention."""
    labels = get(find_subject(cluster.moment(), Subject(kind, path)), "metadata", "labels") or {}
    pairs = [f"{key}={value}" for key, value in labels.items() if not key.endswith("-hash")]
    return f"the label{'s' if pairs[1:] else ''} {join_names(pairs)}" if pairs else "no labels"


def _explain_route(fork: Cluster, result: Result, routed: Event, finding: Finding) -> Finding:
    status, backend = routing.read_response(routed, result.events)
    if not backend:
        caption = describe_routed_request(fork, routed, result.events[-1].id)
        saw = f"the {routing.name_proxy(routed)} answer"
        return finding._replace(observation=saw, cause=f"{caption.title}.")
    used, *others = routed.detail["routing"]["rules"]
    saw = f"{split_name(routed.detail['service'])[1]} answer"
    if status >= 400:
        saw += f" with status {status}"
    saw += f", by the rule `{used['path']}`" if used["path"] else ", as the default backend"
    path = routed.detail["path"]
    cause = _explain_miss(others[0], path) if others else f"Its host has no other rule for {path}."
    return finding._replace(observation=saw, cause=cause)


def _explain_miss(rule: Obj, path: str) -> str:
    name = f"The rule `{rule['path']}`"
    if rule["miss"] == "class":
        has = (
            f"the class {rule['ingress_class']}" if rule["ingress_class"] else "no ingressClassName"
        )
        return f"{name} is ignored, because its Ingress has {has}."
    if rule["miss"] in ("host", "host precedence"):
        return f"{name} is under {rule['host'] or 'no host'}, and this host has its own rules."
    if rule["miss"] != "path":
        return ""
    if "*" in rule["path"] and rule["kind"] != "pattern":
        return f"{name} does not match, because * is no wildcard. Prefix covers the paths below."
    if rule["kind"] == "exact" and path.startswith(rule["path"]):
        return f"{name} has the pathType Exact, so it does not match {path}."
    return f"{name} does not match {path}."
