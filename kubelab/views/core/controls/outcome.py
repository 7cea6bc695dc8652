"""Say what an experiment has changed, since a cluster that heals itself ends as it began."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.objects import Obj, get, key_of, name_of, namespace_of
from kubelab.explain.milestones import get_workload, is_well_formed
from kubelab.explain.transitions import list_container_statuses
from kubelab.sim.plurals import get_natural_sort_key, join_names
from kubelab.views.core.words import plural

# The kinds that a component creates again after they have been deleted.
RECREATED_KINDS = ("Node", "ReplicaSet", "Service", "EndpointSlice", "PersistentVolumeClaim")
MAX_CLAUSES = 2


def describe_outcome(cluster: ClusterLike, start: int, end: int) -> str:
    """Compare the objects after two events. Return an empty string if there is nothing to say."""
    if start <= cluster.trace.begins or "apiserver-1" not in cluster.world.components:
        return ""
    before, after = cluster.at(event=start), cluster.at(event=end)
    old, new = _index(before, "Pod"), _index(after, "Pod")
    clauses = [
        *_iter_recreated(before, after),
        *_iter_survivors(old, new),
        *_iter_turnover(old, new),
    ]
    if not clauses:
        has_apps = any(namespace_of(pod) != "kube-system" for pod in new.values())
        return "The same pods are on the same nodes as before." if has_apps else ""
    if rest := len(clauses[MAX_CLAUSES:]):
        clauses[MAX_CLAUSES:] = [f"and {plural(rest, 'more change')}"]
    return f"What changed: {'; '.join(clauses)}."


def _index(snapshot: SnapshotLike, kind: str) -> dict[str, Obj]:
    return {get(one, "metadata", "uid"): one for one in snapshot.list(kind) if is_well_formed(one)}


def _iter_recreated(before: SnapshotLike, after: SnapshotLike) -> Iterator[str]:
    for kind in RECREATED_KINDS:
        uids = {key_of(one): uid for uid, one in _index(before, kind).items()}
        for uid, one in _index(after, kind).items():
            if uids.get(key_of(one), uid) != uid:
                yield f"{kind} {name_of(one)} was created again"


def _count_restarts(pod: Obj) -> int:
    return sum(status.get("restartCount", 0) for status in list_container_statuses(pod))


def _iter_survivors(old: dict[str, Obj], new: dict[str, Obj]) -> Iterator[str]:
    """Describe what happened to the pods that exist at both moments."""
    groups: dict[str, list[Obj]] = defaultdict(list)
    for uid, pod in new.items():
        earlier = old.get(uid, pod)
        former, owner = get_workload(earlier), get_workload(pod)
        if bool(former) != bool(owner):
            groups[f"{owner} adopted" if owner else f"{former} released"].append(pod)
        if get(pod, "spec", "nodeName") != get(earlier, "spec", "nodeName"):
            groups["a node was found for"].append(pod)
        if _count_restarts(pod) > _count_restarts(earlier):
            groups["a container restarted in"].append(pod)
    for change, pods in groups.items():
        yield f"{change} {plural(len(pods), 'pod') if pods[1:] else f'pod {name_of(pods[0])}'}"


def _iter_turnover(old: dict[str, Obj], new: dict[str, Obj]) -> Iterator[str]:
    """Describe the pods that each workload has lost and gained, with the system's last."""
    groups: dict[tuple[bool, str, str], tuple[list[Obj], list[Obj]]] = defaultdict(lambda: ([], []))
    for uid, pod in (old | new).items():
        if (uid in old) != (uid in new):
            namespace = namespace_of(pod)
            groups[namespace == "kube-system", namespace, get_workload(pod)][uid in new].append(pod)
    for (_, _, workload), (lost, gained) in sorted(groups.items()):
        if not workload:
            for pods, state in ((lost, "gone"), (gained, "new")):
                if names := sorted(map(name_of, pods)):
                    subject = f"pods {join_names(names)} are" if names[1:] else f"pod {names[0]} is"
                    yield f"{subject} {state}"
            continue
        changes = [
            f"{verb} {plural(len(pods), noun)}{_describe_nodes(pods)}"
            for verb, noun, pods in (("lost", "pod", lost), ("got", "new pod", gained))
            if pods
        ]
        text = f"{workload} {' and '.join(changes)}"
        if lost and set(map(name_of, lost)) == set(map(name_of, gained)):
            text += f" with the same name{'s' * (len(lost) > 1)}"
        yield text


def _describe_nodes(pods: list[Obj]) -> str:
    nodes = {get(pod, "spec", "nodeName") for pod in pods}
    if not all(nodes) or len(nodes) > 2:
        return ""
    return f" on {join_names(sorted(nodes, key=get_natural_sort_key))}"
