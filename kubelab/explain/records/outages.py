"""Work out what is stopped or cut off at a moment, and what the API therefore gets wrong."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterable
from functools import cached_property

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.etcd_events import Membership
from kubelab.api.objects import Obj, get, key_of, uid_of
from kubelab.explain.index import index_of
from kubelab.explain.past import inspect_at
from kubelab.explain.records.stale_caches import (
    Cache,
    Restore,
    StaleObject,
    copy_caches,
    find_restore,
    list_stale_objects,
)
from kubelab.explain.records.static_pods import NodeManifests, read_static_pods
from kubelab.node.runtime.cri.api import RUNNING
from kubelab.node.runtime.host_shell import HOST
from kubelab.sim.interface.plurals import get_natural_sort_key
from kubelab.sim.kernel import Event, World
from kubelab.sim.links import Links

# Components that should always run. Others also stop routinely, when their pods are deleted.
PERMANENT = ("etcd-", "apiserver-", "controller-manager", "scheduler", "kubelet/", "runtime/")
HOLLOW = ""


def list_faults_until(cluster: ClusterLike, event: int) -> list[int]:
    """Return the IDs of the faults that stopped or started a component, oldest first."""
    # Searching the trace instead would decompress all of it in a large cluster.
    faults = cluster.world.components.get("faults")
    return [number for number in getattr(faults, "stops_and_starts", ()) if number <= event]


def list_stopped_components(cluster: ClusterLike, event: int) -> set[str]:
    """Return the names of the components that are stopped after an event."""
    down: set[str] = set()
    for number in list_faults_until(cluster, event):
        detail = cluster.trace[number - 1].detail
        down |= set(detail.get("stopped") or ())
        down -= set(detail.get("started") or ())
    # A fault only asks. A start can fail or take time, and systemd and kubelets act on their own.
    for name, events in cluster.world.switches.items():
        count = bisect_right(events, event)
        if count % 2 and name.startswith(PERMANENT):
            down.add(name)
        elif count and not count % 2:
            down.discard(name)
    return down


def list_unstarted_components(cluster: ClusterLike, event: int) -> set[str]:
    """Return the components that have yet to start in a cluster that is being assembled."""
    unstarted = set()
    for name, events in cluster.world.switches.items():
        count = bisect_right(events, event)
        # Opening a saved cluster starts and stops some components before its first event.
        if count % 2 and events[0] < 0 and events[count - 1] <= 0:
            unstarted.add(name)
    return unstarted


def _list_running_pods(world: World) -> dict[str, set[str]]:
    """Return the pods that have a running container, for each node that has a runtime.

    Pods that have started on hollow nodes, and are yet to be reported, are listed under `HOLLOW`.
    """
    components = dict(world.components.peek_items())
    unwritten = getattr(components.get("kubelets"), "unwritten", {})
    started = {pod for pod, status in unwritten.items() if status["phase"] == "Running"}
    return {HOLLOW: started} | {
        name.partition("/")[2]: {
            container.pod
            for container in getattr(runtime, "containers", {}).values()
            # An ssh session runs in a container too, which belongs to no pod.
            if container.status.state == RUNNING and container.id != HOST
        }
        for name, runtime in components.items()
        if name.startswith("runtime/")
    }


Nodes = tuple[dict[str, set[str]], dict[str, NodeManifests]]


def _read_nodes(world: World) -> Nodes:
    """Read both at once, because a past event has to be replayed for each reader."""
    return _list_running_pods(world), read_static_pods(world)


def _copy_memory(world: World) -> tuple[Nodes, list[Cache]]:
    return _read_nodes(world), copy_caches(world)


def _get_topic(event: Event) -> str:
    return "links" if event.target == "faults" and event.verb in ("partition", "heal") else ""


def find_last_link_change(cluster: ClusterLike, event: int) -> int:
    """Return the ID of the last partition or heal up to an event, or 0 if there is none."""
    trace, number = cluster.trace, 0
    if getattr(cluster.world.components.get("faults"), "cut", True):
        number = index_of(cluster, "partitions", _get_topic).find_last("links", event)
    if not number and trace.begins:
        number = max((one.id for one in trace.lasting.values() if _get_topic(one)), default=0)
    return number


def _list_etcd_processes(world: World) -> dict[str, object]:
    return {name: part for name, part in world.components.peek_items() if name.startswith("etcd-")}


def find_membership(world: World, event: int) -> Membership:
    """Return etcd's voters and learners after an event, which need not all have a process."""
    parts = _list_etcd_processes(world).values()
    records = [one for part in parts for one in getattr(part, "memberships", ())]
    newest = Membership()
    for record in sorted(records, key=lambda one: one.event):
        # A member that catches up applies changes that the others have left behind.
        if record.event <= event and (record.is_founding or record.log_index > newest.log_index):
            newest = record
    return newest


def _has_started(member: object, event: int) -> bool:
    first_start = getattr(member, "first_start", None)
    return first_start is not None and first_start <= event


class Outages:
    """The stopped components and the network partition just after an event.

    Attributes:
        members: etcd's voters and learners.
        voters: The members that count toward the quorum.
        awaited: The members that have been added but never started. They count as stopped.
    """

    def __init__(self, cluster: ClusterLike, event: int) -> None:
        trace, names = cluster.trace, cluster.world.components
        self.cluster = cluster
        self.event = event
        number = find_last_link_change(cluster, event)
        self.groups: list[list[str]] = trace[number - 1].detail.get("groups", []) if number else []
        self.links = Links()
        self.links.partition(*self.groups)
        self.stopped = list_stopped_components(cluster, event)
        self.unstarted = list_unstarted_components(cluster, event)
        membership, processes = (
            find_membership(cluster.world, event),
            _list_etcd_processes(cluster.world),
        )
        listed = sorted((*membership.voters, *membership.learners), key=get_natural_sort_key)
        self.members = [name for name in listed if name not in self.unstarted]
        self.voters = [name for name in listed if name in membership.voters]
        self.quorum = len(self.voters) // 2 + 1
        self.awaited = [n for n in self.members if not _has_started(processes.get(n), event)]
        # A member that has been removed is not missed.
        self.stopped -= processes.keys() - {*listed, *self.unstarted}
        self.stopped.update(self.awaited)
        self.servers = [name for name in names if name.startswith("apiserver-")]

    @cached_property
    def restore(self) -> Restore | None:
        return find_restore(self.cluster, self.event)

    @cached_property
    def _memory(self) -> tuple[Nodes, list[Cache]]:
        nodes, caches = inspect_at(self.cluster, self.event, _copy_memory)
        return nodes, caches

    @cached_property
    def _nodes(self) -> Nodes:
        if self.restore:
            return self._memory[0]
        nodes: Nodes = inspect_at(self.cluster, self.event, _read_nodes)
        return nodes

    @property
    def _running(self) -> dict[str, set[str]]:
        return self._nodes[0]

    @property
    def manifests(self) -> dict[str, NodeManifests]:
        """The static pods of each node, whatever the API says about them."""
        return self._nodes[1]

    @cached_property
    def stale_objects(self) -> list[StaleObject]:
        """What the running components still believe from before a restore of etcd."""
        if self.restore is None:
            return []
        return list_stale_objects(self.cluster, self.restore, self.event, self._memory[1])

    @cached_property
    def _upset_pods(self) -> set[str]:
        """The pods that a restore has brought back or dropped, or that a cache is wrong about."""
        if self.restore is None:
            return set()
        old, new = (
            {(key_of(pod), uid_of(pod)) for pod in self.cluster.at(event=event).list("Pod")}
            for event in (self.restore.event - 1, self.restore.event)
        )
        stale = {one.subject.key for one in self.stale_objects if one.subject.kind == "Pod"}
        return stale | {key for key, _ in old ^ new}

    def list_reachable(self, name: str, others: list[str]) -> list[str]:
        """List those of some components that are running and that `name` can reach."""
        running = (other for other in others if other not in self.stopped)
        return [other for other in running if not self.links.is_partitioned(name, other)]

    def has_quorum(self, name: str) -> bool:
        """Check whether a component reaches an etcd voter that reaches a majority."""
        return any(
            len(self.list_reachable(voter, self.voters)) >= self.quorum
            for voter in self.list_reachable(name, self.voters)
        )

    def lacks_majority(self) -> bool:
        """Check whether too few of etcd's voters run for a quorum, whatever the network does."""
        return bool(self.members) and len(set(self.voters) - self.stopped) < self.quorum

    def can_write(self, name: str) -> bool:
        """Check whether a client reaches an API server that has a quorum behind it."""
        return any(map(self.has_quorum, self.list_reachable(name, self.servers)))

    def is_cut_off(self, node: str) -> bool:
        """Check whether a partition separates a node's kubelet from every API server."""
        kubelet = f"kubelet/{node}"
        return kubelet in self.links.groups and all(
            self.links.is_partitioned(kubelet, server) for server in self.servers
        )

    def correct_pod(self, pod: str, node: str, state: str, word: str) -> tuple[str, str]:
        """Replace a pod's stored state and status if its kubelet cannot keep them up to date."""
        state, reality, reported = self.observe_pod(pod, node, state, word)
        return state, f"{reality}, API says {reported}" if reported else reality

    def observe_pod(self, pod: str, node: str, state: str, word: str) -> tuple[str, str, str]:
        """Return a pod's real state and status, and the stored status if it contradicts them."""
        unchanged = state, word, ""
        is_upset = pod in self._upset_pods
        if not (self.stopped or self.groups or is_upset) or state == "stopped":
            return unchanged
        if f"kernel/{node}" in self.stopped:
            return unchanged if state == "leaving" else ("unknown", "node is off", "")
        is_blind = f"kubelet/{node}" in self.stopped or f"runtime/{node}" in self.stopped
        # A control plane that is down cannot store any status.
        is_blind |= bool(self.members) and not self.can_write(f"kubelet/{node}")
        if not (is_blind or is_upset or self.is_cut_off(node)):
            return unchanged
        if pod not in self._running.get(node, ()) and pod not in self._running[HOLLOW]:
            is_stale = word == "Running" and node in self._running
            return ("failed", "not running", word) if is_stale else unchanged
        if state in ("ready", "failed") or word.startswith("Init:"):
            return unchanged
        if word in ("Pending", "ContainerCreating", "PodInitializing"):
            return "unreported", "running", word
        return "unreported", "still running", word.replace("Running", "not ready")

    def is_down(self, pod: Obj) -> bool:
        """Check whether a pod that is stored as Running has no running container."""
        node = get(pod, "spec", "nodeName")
        return self.correct_pod(key_of(pod), node, "ready", "Running")[0] != "ready"

    def list_unlisted_pods(self, pods: Iterable[Obj]) -> list[tuple[str, str]]:
        """List the key and node of each pod that an outage or a restore leaves out of `pods`."""
        nodes = {
            name.partition("/")[2]
            for name in (*self.stopped, *self.links.groups)
            if name.startswith("kubelet/")
        }
        silent = [
            node
            for node in sorted(nodes)
            if f"kernel/{node}" not in self.stopped
            and (f"kubelet/{node}" in self.stopped or self.is_cut_off(node))
        ]
        if not (silent or self._upset_pods):
            return []
        listed = {(key_of(pod), get(pod, "spec", "nodeName")) for pod in pods}
        running = [(pod, node) for node in silent for pod in sorted(self._running.get(node, ()))]
        for node, keys in sorted(self._running.items()):
            if node not in (HOLLOW, *silent):
                running += [(pod, node) for pod in sorted(keys & self._upset_pods)]
        return [one for one in running if one not in listed]

    def list_isolated(self) -> list[str]:
        """List the components that a partition separates from the side that still works best."""
        return sorted(name for group in self.list_sides()[1:] for name in group)

    def list_sides(self) -> list[list[str]]:
        """List the sides of a partition, beginning with the one that works best."""

        def rank(group: list[str]) -> tuple[bool, bool, bool, int]:
            has_majority = len(self.members) > 1 and self.has_quorum(group[0])
            serves = any(name in group for name in (*self.servers, *self.members))
            return has_majority, self.can_write(group[0]), serves, len(group)

        return sorted(filter(None, self.groups), key=rank, reverse=True)
