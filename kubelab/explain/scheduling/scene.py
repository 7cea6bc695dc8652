"""The nodes and their pods as the scheduler saw them, and the words that name those pods."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.helpers.podresources import parse_amounts, to_node_units
from kubelab.api.objects import Obj, controller_of, get, key_of, labels_of, name_of, namespace_of
from kubelab.control_plane.scheduler.framework.interface import CycleState
from kubelab.control_plane.scheduler.framework.profile import (
    DEFAULT_NAME,
    Profile,
    get_default_points,
)
from kubelab.control_plane.scheduler.whatif.rejections import build_snapshot_cycle
from kubelab.explain.index import index_of
from kubelab.explain.past import find_object
from kubelab.explain.readers.milestones import get_workload
from kubelab.explain.readers.rejections import Record
from kubelab.explain.scheduling.attempts import find_attempt, get_event_pod
from kubelab.sim.interface.plurals import format_count, join_names

# The position of each resource in a decision's `requests`. Its `usage` has two numbers for each.
RESOURCES = {"cpu": 0, "memory": 1}
# In a larger cluster, running the plugins again would make a step too slow.
MAX_SEARCHED_NODES = 200
MAX_APPS = 3


class SchedulingScene:
    """The nodes and their pods after an event, not counting the pod that is being scheduled.

    `store` replaces the objects at that event, for a chapter that is drawn at a cut.
    """

    def __init__(
        self, cluster: ClusterLike, event: int, pod: str, store: SnapshotLike | None = None
    ) -> None:
        self._cluster, self.event = cluster, event
        self.hides_causes = cluster.history.hides_causes
        moment = store or self.moment
        self.nodes: dict[str, Obj] = {name_of(node): node for node in moment.list("Node")}
        self.pod = find_object(moment, "Pod", pod) if pod else None
        self.pods: dict[str, list[Obj]] = {}
        self._unplaced: list[Obj] = []
        for other in moment.list("Pod"):
            if key_of(other) == pod or get(other, "status", "phase") in ("Succeeded", "Failed"):
                continue
            node = other["spec"].get("nodeName")
            if not (node or store) and (attempt := find_attempt(cluster, key_of(other), event)):
                # A pod takes up room on its node before the binding is stored.
                node = attempt.detail.get("node")
            if node:
                self.pods.setdefault(node, []).append(other)
            else:
                self._unplaced.append(other)

    @property
    def moment(self) -> SnapshotLike:
        """The stored objects. A snapshot that was kept would not survive a compaction."""
        return self._cluster.at(event=self.event)

    def build_cycle(self, decision: Record) -> CycleState:
        """Build a cycle for the pod, with the built-in plugins configured as in a decision."""
        assert self.pod is not None
        profile = Profile(DEFAULT_NAME, get_default_points(), decision.get("plugin_args"))
        pods = [pod for pods in self.pods.values() for pod in pods]
        return build_snapshot_cycle(profile, self.moment, self.pod, self.locate_pods(), pods)

    def is_still_unseen(self, pod: Obj) -> bool:
        """Check whether the scheduler hears of a stored pod only after the scene's event."""
        events = index_of(self._cluster, "scheduling", get_event_pod).ids.get(key_of(pod))
        if not events or events[0] <= self.event:
            return False
        # A higher revision belongs to a later pod of the same name.
        revision = self._cluster.trace[events[0] - 1].detail.get("revision")
        return 0 < int(revision or 0) <= int(pod["metadata"]["resourceVersion"])

    def get_allocatable(self, node: str) -> dict[str, int]:
        return to_node_units(parse_amounts(get(self.nodes.get(node), "status", "allocatable")))

    def locate_pods(self) -> dict[str, str]:
        """Return the node of each pod."""
        return {key_of(pod): node for node, pods in self.pods.items() for pod in pods}

    def list_nominees(self, node: str) -> list[str]:
        """Name the pods that have preempted others on a node, and that this pod must yield to."""
        priority, names = get(self.pod, "spec", "priority", default=0), []
        for other in self._unplaced:
            # The scheduler knows of a nomination before it is stored.
            attempt = find_attempt(self._cluster, key_of(other), self.event)
            nominated = attempt.detail.get("nominated") if attempt else None
            if node == (nominated or get(other, "status", "nominatedNodeName")):
                if other["spec"].get("priority", 0) >= priority:
                    names.append(name_of(other))
        return names

    def matches_cache(self, cycle: CycleState, decision: Record, name: str) -> bool:
        """Check a stored node against the scheduler's cache, which lags behind a slow watch."""
        usage, node = get(decision, "usage", name), cycle.handle.cache.get(name)
        if node is None or any(map(self.is_still_unseen, self.pods.get(name, ()))):
            return False
        used, size = node.requested, node.allocatable
        return not usage or tuple(usage) == (used.cpu, size.cpu, used.memory, size.memory)


def name_pods(scene: SchedulingScene, keys: Iterable[str]) -> str:
    """Name some of a scene's pods by their apps, such as `db-0 and 2 pods of web`."""
    wanted = set(keys)
    pods = [pod for pods in scene.pods.values() for pod in pods if key_of(pod) in wanted]
    counts = Counter(_get_phrases(scene, pod) for pod in pods)
    names = [one if n == 1 else several.format(n) for (one, several), n in counts.most_common()]
    if names[MAX_APPS:]:
        rest = sum(n for _, n in counts.most_common()[MAX_APPS - 1 :])
        names[MAX_APPS - 1 :] = [format_count(rest, "other pod")]
    return join_names(names)


def _get_phrases(scene: SchedulingScene, pod: Obj) -> tuple[str, str]:
    """Return how to name a pod alone, and how to name a number of pods like it."""
    state = "terminating " if pod["metadata"].get("deletionTimestamp") else ""
    if scene.pod and is_old_revision(pod, scene.pod):
        return f"its own {state}old pod", f"{{}} of its own {state}old pods"
    app = get_workload(pod)
    if not app or has_ordinal(pod):
        return f"the {state}pod {name_of(pod)}" if state else name_of(pod), ""
    return f"a {state}pod of {app}", f"{{}} {state}pods of {app}"


def get_owner(pod: Obj | None) -> str:
    """Return the UID of a pod's controller. A static pod's node does not count as one."""
    owner = controller_of(pod) if pod else None
    return str(owner["uid"]) if owner and owner["kind"] != "Node" else ""


def has_ordinal(pod: Obj) -> bool:
    is_stateful = get(controller_of(pod), "kind") == "StatefulSet"
    return is_stateful and name_of(pod).rpartition("-")[2].isdecimal()


def _get_revision(pod: Obj) -> str:
    labels = labels_of(pod)
    return str(labels.get("pod-template-hash") or labels.get("controller-revision-hash") or "")


def is_old_revision(other: Obj, pod: Obj) -> bool:
    """Check whether a pod's workload has created another pod before, from another template."""
    if _get_revision(other) == _get_revision(pod) or namespace_of(other) != namespace_of(pod):
        return False
    # The ReplicaSets of a Deployment are different owners.
    kinds = {get(controller_of(one), "kind") for one in (other, pod)}
    is_sibling = get_owner(other) == get_owner(pod) != "" or (
        kinds in ({"ReplicaSet"}, {"StatefulSet"}) and get_workload(other) == get_workload(pod)
    )
    created, own = (get(one, "metadata", "creationTimestamp", default="") for one in (other, pod))
    return is_sibling and bool(created <= own)
