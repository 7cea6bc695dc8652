"""Find the rule of a NetworkPolicy that the smallest edit would make allow a connection."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.helpers.links import labels, values
from kubelab.api.helpers.links.nearness import is_near
from kubelab.api.helpers.links.record import End, FieldPath, Grade, Link, Miss, choose_nearest
from kubelab.api.helpers.links.table import iter_paths, read_end
from kubelab.api.helpers.links.values import Port
from kubelab.api.objects import Obj, get, namespace_of
from kubelab.explain.health.doubts import list_declared_ports
from kubelab.explain.health.inference import Stored
from kubelab.explain.health.links.intent import weigh_label
from kubelab.explain.health.links.objects import list_in, mark_default, read_pod_labels
from kubelab.explain.past import find_object
from kubelab.network.dns.resolver import PORT as DNS_PORT
from kubelab.network.policy import get_pod_info, parse_policy, parse_port

CONNECTION = "the connection"
# Each item is one field that keeps a rule from matching. None is one that no edit is known for.
type Differences = list[Miss | None]


def find_policy_miss(stored: Stored, gate: Obj) -> Miss | None:
    """Return the one field by which a rule misses a connection that a kernel has dropped."""
    pod, peer = (find_object(stored.moment, "Pod", gate[one]) for one in ("pod", "peer"))
    if pod is None:
        return None
    direction, (number, _, protocol) = gate["direction"], gate["port"].partition("/")
    if not number.isdecimal():
        return None
    port = Port(CONNECTION, ("port",), int(number), protocol or "TCP")
    server, side = (pod, "from") if direction == "ingress" else (peer, "to")
    misses = []
    for policy in list_in(stored, "NetworkPolicy", namespace_of(pod)):
        if getattr(parse_policy(policy), direction) is None:
            continue
        own = _compare_labels(stored, policy, ("spec", "podSelector"), read_pod_labels(stored, pod))
        # A policy for other pods is no candidate, unless a slip keeps it from selecting this one.
        if any(one is None or one.grade is not Grade.LIKELY for one in own):
            continue
        for rule in iter_paths(policy, f"spec.{direction}.*"):
            ports = _compare_ports(policy, rule, port, server)
            for peers in _iter_peer_differences(stored, policy, (*rule, side), peer):
                if len(differences := [*own, *ports, *peers]) == 1:
                    misses += differences
    return mark_default(stored, choose_nearest(misses))


def _compare_labels(
    stored: Stored, policy: Obj, path: FieldPath, candidate: labels.Labeled
) -> Differences:
    unmet = labels.list_unmet(labels.read_selector(policy, path), candidate.labels)
    return [weigh_label(stored, labels.compare_label(Link.PEER, one, candidate)) for one in unmet]


def _iter_peer_differences(
    stored: Stored, policy: Obj, side: FieldPath, peer: Obj | None
) -> Iterator[Differences]:
    if not get(policy, *side):
        yield []
    for path in iter_paths(policy, "*", side) if peer else ():
        entry = get(policy, *path)
        namespace = find_object(stored.moment, "Namespace", namespace_of(peer))
        if "ipBlock" in entry or peer is None or namespace is None:
            continue
        pods = _compare_labels(
            stored, policy, (*path, "podSelector"), read_pod_labels(stored, peer)
        )
        if "namespaceSelector" in entry:
            candidate = labels.read_labels(namespace)
            yield pods + _compare_labels(stored, policy, (*path, "namespaceSelector"), candidate)
        elif namespace_of(peer) == namespace_of(policy):
            yield pods


def _compare_ports(policy: Obj, rule: FieldPath, port: Port, server: Obj | None) -> Differences:
    info = get_pod_info(server) if server else None
    named = info.ports if info else ()
    names = [name for name, *place in named if place == [port.protocol, port.number]]
    allowed, misses = [], []
    paths = list(iter_paths(policy, "ports.*", rule))
    for path in paths:
        entry = parse_port(get(policy, *path))
        if entry.has_number(port.number, port.protocol, info):
            allowed.append(Port(policy, (*path, "port"), port.number, entry.protocol))
        elif entry.first:
            allowed.append(Port(policy, (*path, "port"), entry.first, entry.protocol))
        elif any(name == entry.name for name, *_ in named):
            # The server has this port too, so the rule is meant for that one.
            continue
        elif near := [name for name in names if is_near(entry.name, name)]:
            wanted = read_end(policy, (*path, "port")).with_patch_to(near[0])
            found = End(CONNECTION, ("port",), near[0])
            misses.append(Miss(Link.POLICY_PORT, wanted, found, Grade.LIKELY))
    if not paths or any(one[2:] == port[2:] for one in allowed):
        return []
    miss = values.compare_ports(Link.POLICY_PORT, port, allowed)
    return [choose_nearest([*misses, miss and _turn_to_policy(miss, rule, port, server)])]


def _restore_own_ports(end: End) -> End:
    """Give a protocol the ports that the rule has, in the place of the connection's number."""
    if not end.phrase:
        return end
    entry = get(end.obj, *end.path[:-1])
    beside = {name: entry[name] for name in ("port", "endPort") if entry.get(name)}
    ports = "-".join(map(str, beside.values()))
    phrase = f"{ports}/{end.value}" if ports else f"every {end.value} port"
    return end._replace(phrase=phrase, beside=beside)


def _turn_to_policy(miss: Miss, rule: FieldPath, port: Port, server: Obj | None) -> Miss:
    """Put the policy's end first. Only a protocol is taken for a slip, and the old one stays."""
    wanted, found = _restore_own_ports(miss.found.without_patch()), miss.wanted
    declared = list_declared_ports(server) if server else []
    protocols = [one.get("protocol") for one in declared if one["containerPort"] == port.number]
    # A server may offer both protocols, and the rule only one. But lookups always need UDP.
    is_served = wanted.value in protocols and (port.number, port.protocol) != (DNS_PORT, "UDP")
    if isinstance(found.value, int) or is_served:
        return miss._replace(wanted=wanted, found=found, grade=Grade.FACT)
    count = len(get(wanted.obj, *rule, "ports"))
    entry = {"port": port.number, "protocol": port.protocol}
    patch = wanted._replace(path=(*rule, "ports", count)).with_patch_to(entry).patch
    return miss._replace(wanted=wanted._replace(patch=patch), found=found)
