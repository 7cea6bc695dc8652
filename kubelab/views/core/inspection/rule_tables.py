"""Turn the records of a proxy and of NetworkPolicies into the tables that pictures show.

In a story without a request, the map compares a policy with a test connection, and the ending says
where each rule of an Ingress leads. A role or binding that falls short gets a mark on its card.

A table has the rules as they were when the request was compared with them: the four closest of an
Ingress or HTTPRoute, and the three closest of a NetworkPolicy.
"""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.api.objects import Obj
from kubelab.explain.past import split_name
from kubelab.explain.traffic import policies, routing
from kubelab.network import tls
from kubelab.sim.kernel import Event
from kubelab.views.core.drawing.rule_table import RuleRow, RuleTable

PATH_TYPES = {"exact": " (Exact)", "prefix": " (Prefix)", "pattern": " (regex)"}
ROUTE_MISSES = {
    "host": "another host",
    "path": "another path",
    "order": "comes later",
    "precedence": "less specific",
    "host precedence": "less specific host",
    "condition": "condition not met",
}
TLS_FAULTS = {
    **dict.fromkeys((tls.SELF_SIGNED, tls.UNKNOWN_ROOT, tls.UNKNOWN_ISSUER), "not trusted"),
    **dict.fromkeys((tls.NOT_A_CA, tls.LONG_PATH), "invalid issuer"),
    tls.OTHER_PURPOSE: "not for servers",
    tls.EXPIRED: "expired",
    tls.OTHER_HOST: "another host",
    tls.UNRECOGNIZED_NAME: "rejected",
}
POLICY_VERDICTS = {
    "": "allows it",
    "port": "another port",
    "labels": "other labels",
    "namespace": "another namespace",
    "address": "another address",
    "no pod": "not a pod",
    "no rules": "allows nothing",
}
# Controllers add these labels, which would crowd out the user's own.
GENERATED_LABELS = ("-hash", "/pod-name", "/pod-index", "controller-uid", "-generation")


def _describe_share(record: Obj) -> str:
    shown = len(record["rules"])
    return f" · {shown} of {record['count']} rules" if shown < record["count"] else ""


def build_route_table(events: Sequence[Event]) -> RuleTable | None:
    """Return the rules of the proxy that a request has reached in some events, if any."""
    routed = routing.find_routing(events)
    if routed is None:
        handshake = routing.find_handshake(events)
        return _build_handshake_table(handshake) if handshake else None
    record, kind = routed.detail["routing"], routed.detail["route_kind"]
    rules = sorted(record["rules"], key=lambda rule: rule["position"])
    origins = list(dict.fromkeys(rule["origin"] for rule in record["rules"]))
    title = f"{kind} {split_name(origins[0])[1]}" if len(origins) == 1 else f"{kind} rules"
    status, backend = routing.read_response(routed, events)
    status = 0 if backend else status
    proxy = "controller" if kind == "Ingress" else "proxy"
    note, path = f"{proxy} answers {status}", routed.detail.get("upstream_path")
    if not status:
        note = f"forwards {path}" if path == routed.detail["path"] else f"rewrites to {path}"
    return {
        "kind": kind,
        "name": origins[0] if origins else "",
        "title": title + _describe_share(record) if rules else f"No {kind} rules",
        "note": note,
        "rows": [_build_route_row(rule, has_owner=len(origins) > 1) for rule in rules],
        "has_failed": status >= 400,
    }


def _build_handshake_table(event: Event) -> RuleTable | None:
    """Return the certificate that a proxy has presented, and what the client has found wrong."""
    record = event.detail["handshake"]
    if "route_kind" not in event.detail:
        return None
    source = f"Secret {split_name(record['secret'])[1]}"
    if record["is_default"]:
        source = "default certificate" if "names" in record else "no certificate"
    texts = {
        tls.OTHER_HOST: f"for {', '.join(record.get('names', ())) or 'no host'}",
        tls.UNRECOGNIZED_NAME: f"no certificate for {record['host']}",
    }
    rows: list[RuleRow] = [
        {"owner": "", "text": texts.get(one, source), "verdict": TLS_FAULTS[one], "is_match": False}
        for one in record["faults"]
    ]
    if record["faults"] == (tls.OTHER_HOST,):
        rows.insert(0, {"owner": "", "text": source, "verdict": "", "is_match": False})
    return {
        "kind": "Ingress" if event.detail["route_kind"] == "Ingress" else "Gateway",
        "name": record["origin"],
        "title": "TLS handshake",
        "note": "no request sent",
        "rows": rows,
        "has_failed": True,
    }


def _build_route_row(rule: Obj, *, has_owner: bool) -> RuleRow:
    text = routing.name_rule(rule) + PATH_TYPES.get(rule["kind"], "")
    if not rule["path"]:
        text = f"{rule['host']} default backend".strip()
    if rule["conditions"]:
        text += f" if {', '.join(rule['conditions'])}"
    if rule["miss"] == "class":
        verdict = f"ignored: class {rule['ingress_class'] or 'not set'}"
    elif rule["miss"]:
        verdict = ROUTE_MISSES[rule["miss"]]
    else:
        verdict = f"to {' or '.join(rule['backends'])}" if rule["backends"] else "matches"
    owner = split_name(rule["origin"])[1] if has_owner else ""
    return {"owner": owner, "text": text, "verdict": verdict, "is_match": not rule["miss"]}


def build_policy_table(gate: Obj, client: str = "client") -> RuleTable:
    """Return what the policies of a pod allow, below what the other end really has."""
    is_ingress = gate["direction"] == "ingress"
    peer = client if is_ingress else "destination"
    rows = [RuleRow(owner=f"the {peer}", text=_describe_peer(gate), verdict="", is_match=False)]
    for rule in gate["rules"]:
        miss, owner = rule["miss"], split_name(rule["policy"])[1]
        text = "no rules" if miss == "no rules" else policies.describe_rule(gate, rule)
        text = text.replace(" in namespace ", " in ")
        rows.append(
            RuleRow(owner=owner, text=text, verdict=POLICY_VERDICTS[miss], is_match=not miss)
        )
    return {
        "kind": "NetworkPolicy",
        "name": gate["rules"][0]["policy"],
        "title": f"NetworkPolicy{_describe_share(gate)}",
        "note": f"{'into' if is_ingress else 'out of'} {split_name(gate['pod'])[1]}",
        "rows": rows,
        "has_failed": not gate["passed"],
    }


def _format_labels(labels: Obj, hidden: str | tuple[str, ...]) -> str:
    return ",".join(f"{key}={value}" for key, value in labels.items() if not key.endswith(hidden))


def _describe_peer(gate: Obj) -> str:
    """Describe the other end of a connection in the terms that the rules use."""
    rules, namespace = gate["rules"], split_name(gate["peer"])[0]
    parts = []
    if not gate["peer"] or any(rule["cidr"] for rule in rules):
        parts.append(gate["address"])
    if gate["peer"] and not all(rule["cidr"] for rule in rules):
        text = _format_labels(gate["labels"], GENERATED_LABELS) or "no labels"
        if namespace != split_name(gate["pod"])[0] or any(rule["namespaces"] for rule in rules):
            labels = _format_labels(gate["namespace_labels"], policies.NAME_LABEL)
            text += f" in {namespace} ({labels})" if labels else f" in {namespace}"
        parts.append(text)
    if gate["direction"] == "egress" or any(rule["ports"] for rule in rules):
        parts.append(f"{'calls ' * (gate['direction'] == 'ingress')}port {gate['port']}")
    return f"has {', '.join(parts)}"
