"""Put into words what a kernel recorded when it compared a connection with NetworkPolicies.

The record of one pod's policies in one direction is called a gate (see `network/policy.py`).
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from kubelab.api.objects import Obj
from kubelab.explain.past import split_name
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import Event

NAME_LABEL = "kubernetes.io/metadata.name"
MISSES = {
    "port": "the connection is to port {port}",
    "labels": "{peer} has other labels",
    "namespace": "{peer} is in namespace {namespace}",
    "address": "{peer} has the address {address}",
    "no pod": "{address} is not the address of a pod",
}


def list_gates(events: Sequence[Event]) -> list[Obj]:
    """Return the gates on a request's way. Those of its lookup count only if that has failed."""
    connected = max((one.id for one in events if "connects" in one.detail), default=0)
    # A proxy may try several pods, of which the last one decides.
    proxied = max((one.id for one in events if "asks" in one.detail), default=0)
    attempt = [one for one in events if one.id >= max(connected, proxied)]
    gates = [gate for one in attempt for gate in one.detail.get("gates", ())]
    return gates if connected or proxied else [gate for gate in gates if not gate["passed"]]


def name_policies(keys: Iterable[str]) -> str:
    names = dict.fromkeys(key.removeprefix("default/") for key in keys)
    return f"{'NetworkPolicies' if len(names) > 1 else 'NetworkPolicy'} {join_names(names)}"


def describe_peers(rule: Obj, home: str = "") -> str:
    """Say whom a rule allows. `home` is the policy's namespace, if that is worth naming."""
    if rule["cidr"]:
        return " except ".join(filter(None, [rule["cidr"], ", ".join(rule["holes"])]))
    if rule["pods"] is None:
        return "anywhere"
    pods, namespaces = rule["pods"] or "any pod", rule["namespaces"]
    if namespaces is None:
        return f"{pods} in namespace {home}" if home else rule["pods"] or "its own namespace"
    if not namespaces:
        return f"{pods} in any namespace"
    label, _, value = namespaces.partition("=")
    if label == NAME_LABEL and "," not in value:
        return f"{pods} in namespace {value}"
    return f"{pods} in namespaces with {namespaces}"


def describe_rule(gate: Obj, rule: Obj) -> str:
    """Say what one rule allows, as in `from app=api on port 80`."""
    home, is_ingress = split_name(gate["pod"])[0], gate["direction"] == "ingress"
    peers = describe_peers(rule, home if rule["miss"] == "namespace" else "")
    ports = f" on {_name_ports(rule['ports'], gate['port'])}" if rule["ports"] else ""
    return f"{'from' if is_ingress else 'to'} {peers}{ports}"


def _name_ports(ports: Sequence[str], used: str) -> str:
    """Name a rule's ports. TCP goes without saying, unless it is all that differs from `used`."""
    whole = [f"any {one.removeprefix('any/')} port" for one in ports if one.startswith("any/")]
    single = [
        f"{one}/TCP" if used.startswith(f"{one}/") else one
        for one in ports
        if not one.startswith("any/")
    ]
    return " or ".join([f"port {' or '.join(single)}"] * bool(single) + whole)


def describe_drop(gate: Obj, packet: str) -> str:
    """Say which policies have dropped a packet. `explain_drop` says how it misses their rules."""
    names = ", ".join(split_name(key)[1] for key in gate["policies"])
    return (
        f"NetworkPolicy {names} drops the {packet} because no {gate['direction']} rule for pod "
        f"{split_name(gate['pod'])[1]} allows it."
    )


def explain_drop(gate: Obj, client: str = "the client") -> str:
    """Say in a sentence how a connection differs from what the policies allow."""
    rule, is_ingress = gate["rules"][0], gate["direction"] == "ingress"
    if rule["miss"] == "no rules":
        traffic = f"{'into' if is_ingress else 'out of'} pod {split_name(gate['pod'])[1]}"
        return f"No rule in {name_policies(gate['selecting'])} allows any traffic {traffic}."
    miss = MISSES[rule["miss"]].format(
        peer=client if is_ingress else "the destination",
        namespace=split_name(gate["peer"])[0],
        address=gate["address"],
        port=gate["port"],
    )
    policy, allowed = name_policies([rule["policy"]]), describe_rule(gate, rule)
    if any(one["miss"] != "no rules" for one in gate["rules"][1:]):
        return f"The closest rule, in {policy}, allows traffic {allowed}, but {miss}."
    return f"{policy} allows only traffic {allowed}, but {miss}."


def explain_passage(gates: Sequence[Obj]) -> str:
    """Say in a sentence which policies have allowed a connection."""
    if not gates or not all(gate["passed"] for gate in gates):
        return ""
    first, last = gates[0], gates[-1]
    policy = name_policies(last["policies"])
    if first["direction"] != last["direction"]:
        return f"{name_policies(first['policies'])} lets the traffic out, and {policy} lets it in."
    text = f"{policy} allows traffic {describe_rule(last, last['rules'][0])}"
    if closed := [split_name(key)[1] for key in last["closed"]]:
        return f"{text}, and {join_names(closed)} cannot block it, because policies only add up."
    return f"{text}."
