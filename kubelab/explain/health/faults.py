"""List the faults that are in force at a moment, whether or not any object shows them yet."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from copy import copy
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get, name_of
from kubelab.explain.health.inference import Stored
from kubelab.explain.index import index_of
from kubelab.explain.past import inspect_at
from kubelab.explain.records.outages import PERMANENT, Outages, find_membership
from kubelab.explain.sentences import to_lower
from kubelab.sim.interface.plurals import get_natural_sort_key, join_names
from kubelab.sim.kernel import SECOND, Event, World, to_datetime
from kubelab.sim.links import Links, get_role
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject
from kubelab.sim.templates import format_subject

# The kind of a subject that is a process, such as `etcd-1`, and not a stored object.
COMPONENT = "component"
REPLICATED_ROLES = {"scheduler", "controller-manager", "apiserver"}
MAX_NAMED = 3
PLURAL_ROLES = {"kubelet": "the kubelets", "kube-proxy": "kube-proxy", "coredns": "CoreDNS"}


class Fault(NamedTuple):
    """A fault, or several of one kind. `subject` is the first thing that it affects.

    The value `names` lists all the nodes or components that it affects.
    """

    subject: Subject
    reason: str
    text: str
    remedy: str = ""
    values: Mapping[str, object] = {}


def describe_nodes(names: list[str], state: str, remedy: str = "") -> Fault:
    text = f"{join_names(names)} {'are' if names[1:] else 'is'} {state}"
    return Fault(Subject("Node", names[0]), state, text, remedy, {"names": names})


def describe_stopped(names: list[str], outages: Outages) -> Fault:
    """Say that components are stopped, and whether the others can do without them."""
    world, subject = outages.cluster.world, Subject(COMPONENT, names[0])
    labels = join_names(name_component(name, world) for name in names)
    if outages.unstarted.issuperset(names):
        return Fault(
            subject, Reason.STOPPED, f"{labels} {'have' if names[1:] else 'has'} not started yet"
        )
    text = _describe_absence(names, outages)
    # A new member can run only if the host in its peer URL is a name such as etcd-4.
    startable = [one for one in names if one not in outages.awaited or get_role(one) == "etcd"]
    targets = join_names(name_component(name, world) for name in startable)
    remedy = f"Start {targets}." if startable else ""
    roles = set(map(get_role, names))
    running = {get_role(one) for one in world.components if one not in outages.stopped}
    if outages.voters[1:] and set(names) & set(outages.voters) and outages.lacks_majority():
        text += f", {'so' if set(names) <= set(outages.voters) else 'and'} etcd has no quorum"
        return Fault(subject, Reason.NO_QUORUM, text, remedy, {"names": names})
    # etcd's state has a sentence of its own, which says nothing about the other roles.
    others = roles - {"etcd"} if outages.members[1:] else roles
    if others and others <= REPLICATED_ROLES & running:
        text += f", but {'other replicas are' if names[1:] else 'another replica is'} running"
    return Fault(subject, Reason.STOPPED, text, remedy, {"names": names})


def _describe_absence(names: list[str], outages: Outages) -> str:
    """Say which components are stopped, and which are new etcd members that have yet to start."""
    world = outages.cluster.world
    stopped = [name_component(name, world) for name in names if name not in outages.awaited]
    awaited = [name for name in names if name in outages.awaited]
    clauses = []
    if stopped:
        clauses.append(f"{join_names(stopped)} {'are' if stopped[1:] else 'is'} stopped")
    if awaited:
        clauses.append(f"{join_names(awaited)} {'have' if awaited[1:] else 'has'} not started yet")
    return " and ".join(clauses)


def describe_partition(outages: Outages, text: str = "") -> Fault:
    """Say who is cut off from whom. A task passes a `text` that reveals less."""
    text = text or f"a network partition cuts {_name_sides(outages)}"
    names = outages.list_isolated() or outages.groups[0]
    nodes = [name.partition("/")[2] for name in names if name.startswith("kernel/")]
    subject = Subject("Node", nodes[0]) if nodes else Subject(COMPONENT, names[0])
    return Fault(subject, Reason.PARTITIONED, text, "Heal the network.")


def describe_partition_briefly(outages: Outages) -> Fault:
    """Name only the side that is cut off, which leaves room for another fault in the sentence."""
    _, *others = outages.list_sides()
    if len(others) != 1 or not _is_whole_cluster_split(outages):
        return describe_partition(outages)
    isolated = join_names(_list_labels(others[0], outages))
    return describe_partition(outages, f"a network partition isolates {isolated}")


def _is_whole_cluster_split(outages: Outages) -> bool:
    permanent = (name for name in outages.cluster.world.components if name.startswith(PERMANENT))
    return all(name in outages.links.groups for name in permanent)


def _name_sides(outages: Outages) -> str:
    main, *others = (_list_labels(side, outages) for side in outages.list_sides())
    if len(others) != 1:
        sides = [f"({join_names(one)})" if one[1:] else one[0] for one in (main, *others)]
        return f"{join_names(sides)} off from each other"
    if _is_whole_cluster_split(outages):
        smaller, larger = sorted([others[0], main], key=len)
        if len(larger) > MAX_NAMED:
            return f"{join_names(smaller)} off from the rest of the cluster"
    return f"{join_names(others[0])} off from {join_names(main)}"


def _list_labels(side: list[str], outages: Outages) -> list[str]:
    """Name one side of a partition. A node stands for the components on it."""
    nodes = [name.partition("/")[2] for name in side if name.startswith("kernel/")]
    names = [name for name in side if not nodes or "/" not in name]
    labels = sorted(nodes, key=get_natural_sort_key)
    if outages.members and set(outages.members) <= set(names):
        labels.append("etcd")
        names = [name for name in names if name not in outages.members]
    return labels + [name_component(name, outages.cluster.world) for name in names]


def describe_cut(outages: Outages, replicas: list[str]) -> Fault | None:
    """Say where a partition keeps some replicas from writing, unless they would fail without it."""
    whole, healed = copy(outages), copy(outages)
    whole.stopped, healed.links = set(), Links()
    running = [name for name in replicas if name not in outages.stopped] or replicas
    if any(map(outages.can_write, running)) or not any(map(healed.can_write, running)):
        return None
    servers = [name for name in outages.servers if name not in outages.stopped]
    text = describe_partition(outages).text
    if not any(map(outages.has_quorum, outages.members)):
        text, group = f"{text}, leaving etcd without a quorum", outages.voters
    elif not any(map(outages.has_quorum, servers)):
        group = outages.servers
    else:
        group = [*replicas, *outages.servers]
    # A stopped replica matters only if it could have made up for the partition.
    stopped = [name for name in group if name in outages.stopped]
    if not stopped or not any(map(whole.can_write, replicas)):
        return describe_partition(outages, text)
    text += f" while {_describe_absence(stopped, outages)}"
    return describe_partition(outages, text)._replace(values={"names": stopped})


def name_component(name: str, world: World) -> str:
    """Name a component, and number the first of several replicas like the others."""
    label = to_lower(format_subject(name))
    has_replicas = "/" not in name and f"{name.removesuffix('-1')}-2" in world.components
    return f"{label[4:]} 1" if has_replicas and label.startswith("the ") else label


def name_stale_components(components: Iterable[str], world: World) -> list[str]:
    """Name the API server first, and the components of one role together."""
    roles: dict[str, list[str]] = {}
    for name in sorted(set(components), key=lambda one: (get_role(one) != "apiserver", one)):
        roles.setdefault(get_role(name), []).append(name)
    return [
        PLURAL_ROLES[role]
        if names[1:] and role in PLURAL_ROLES
        else join_names(name_component(one, world) for one in names)
        for role, names in roles.items()
    ]


def describe_stale_caches(outages: Outages) -> Fault | None:
    """Say who still acts on the state from before a restore."""
    components = sorted({one.component for one in outages.stale_objects})
    if not components:
        return None
    servers = [one for one in components if one in outages.servers]
    names = name_stale_components(servers or components, outages.cluster.world)
    who = join_names([*names, *(["its watchers"] if servers and servers != components else [])])
    verb = "cache" if components[1:] else "caches"
    text = f"{who} still {verb} the state from before etcd's restore"
    subject = Subject(COMPONENT, (servers or components)[0])
    # A restarted API server makes its watchers list again, unless they are ahead of it.
    ahead = {one.component for one in outages.stale_objects if one.is_ahead}
    rest = ", and then its watchers" if servers and ahead - set(servers) else ""
    remedy = f"Restart {join_names(names, len(names))}{rest}."
    return Fault(subject, Reason.STALE_CACHE, text, remedy)


def iter_faults(
    outages: Outages, stored: Stored | None, *, hides_causes: bool = False
) -> Iterator[Fault]:
    """Name what is off, stopped, cut off or impaired. `stored` is None in a standalone etcd."""
    cluster, event = outages.cluster, outages.event
    stopped = sorted(outages.stopped - outages.unstarted)
    off = [name.partition("/")[2] for name in stopped if name.startswith("kernel/")]
    pods = stored.list_kind("Pod") if stored else []
    # A CoreDNS server that went down with its node or its pod is reported as a pod.
    running = {name_of(pod) for pod in pods if not off and get(pod, "status", "phase") == "Running"}
    down = [
        name
        for name in stopped
        if (place := name.partition("/")[2]) not in off
        and (not name.startswith("coredns/") or place in running)
    ]
    if off:
        yield describe_nodes(off, Reason.POWERED_OFF, f"Power on {join_names(off)}.")
    if down:
        yield describe_stopped(down, outages)
    if any(outages.groups):
        yield describe_partition(outages, "the network is partitioned" if hides_causes else "")
    stale = None if hides_causes else describe_stale_caches(outages)
    if stale:
        yield stale
    for key, reason in stored.moment.find_damage().items() if stored else ():
        text = f"the API server cannot serve {key}, because {reason}"
        yield Fault(Subject("Key", key), Reason.DAMAGED, text, "Correct or delete it with etcdctl.")
    yield from _list_impairments(cluster, event)
    for node, name in list_expired_certificates(cluster, event):
        yield describe_expiry(node, name)
    # The pods that stale caches keep running are part of that fault.
    for key, node in () if stale else outages.list_unlisted_pods(pods):
        text = f"pod {key.partition('/')[2]} runs on {node}, but the API does not list it there"
        yield Fault(Subject("Node", node), Reason.UNLISTED, text)


def describe_expiry(node: str, name: str) -> Fault:
    text = f"the {name} certificate on {node} has expired"
    return Fault(Subject("Node", node), Reason.EXPIRED, text, values={"certificate": name})


def list_expired_certificates(cluster: ClusterLike, event: int) -> list[tuple[str, str]]:
    """Return the node and the name of each certificate that has expired by an event."""
    if "runtime/control-plane" not in cluster.world.components:
        return []
    if not index_of(cluster, "fault topics", _get_fault_topic).find_last("expire", event):
        return []
    return list(inspect_at(cluster, event, _read_expired_certificates))


def _read_expired_certificates(world: World) -> list[tuple[str, str]]:
    # Imported lazily, because only kubeadm clusters need it.
    from kubelab.node.kubeadm import expiry

    return [
        (component.partition("/")[2], name)
        for component, runtime in world.components.peek_items()
        if component.startswith("runtime/") and (disk := getattr(runtime, "disk", None))
        for name in expiry.NAMES
        if expiry.is_expired(name, disk, to_datetime(world.now))
    ]


def _get_fault_topic(event: Event) -> str:
    return event.verb if event.target == "faults" else ""


def _list_impairments(cluster: ClusterLike, event: int) -> list[Fault]:
    """Name the faults that stop nothing: slow disks, wrong clocks, and slow or bad links."""
    if event >= len(cluster.trace):
        return _read_impairments(cluster.world)
    index = index_of(cluster, "fault topics", _get_fault_topic)
    verbs = ("slow", "slow_disk", "spoil", "clock")
    was_impaired = any(index.find_last(verb, event) for verb in verbs)
    return inspect_at(cluster, event, _read_impairments) if was_impaired else []


def _read_impairments(world: World) -> list[Fault]:
    members = {
        name: world.components[name] for name in world.components if name.startswith("etcd-")
    }
    slow = [name for name, one in members.items() if getattr(one, "fsync_ns", 0)]
    lossy = [name for name, one in members.items() if getattr(one, "noise", None)]
    rates = {name: getattr(one, "clock_rate", 1000) for name, one in members.items()}
    normal = Links()
    texts = [
        (a, f"the link between {a} and {b} has a latency of {ns / SECOND:g} s")
        for (a, b), ns in world.links.overrides.items()
        if a < b and ns > normal.get_latency_ns(a, b)
    ]
    texts += [
        (names[0], text.format(join_names(names)))
        for text, names in (
            ("messages from {} are unreliable", lossy),
            ("the clock runs fast on {}", [name for name in rates if rates[name] > 1000]),
            ("the clock runs slow on {}", [name for name in rates if rates[name] < 1000]),
        )
        if names
    ]
    found = [Fault(Subject(COMPONENT, name), Reason.IMPAIRED, text) for name, text in texts]
    if slow:
        # A write waits for the slowest disk of the fastest majority.
        voters = find_membership(world, len(world.trace)).voters
        delays = sorted(getattr(members.get(name), "fsync_ns", 0) for name in voters)
        values = {"write_ns": delays[len(delays) // 2]}
        text = f"the disk is slow on {join_names(slow)}"
        found.append(Fault(Subject(COMPONENT, slow[0]), Reason.IMPAIRED, text, values=values))
    return found


def find_slow_disk(outages: Outages, seconds: float) -> Fault | None:
    """Return the fault that makes every write to etcd take some seconds or more."""
    for fault in _list_impairments(outages.cluster, outages.event):
        write_ns = fault.values.get("write_ns")
        if isinstance(write_ns, int) and write_ns >= seconds * SECOND:
            return fault
    return None
