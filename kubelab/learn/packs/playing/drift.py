"""Compare the learner's cluster with a new one that was built from their files alone."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.differences import iter_differences
from kubelab.api.objects import Obj, get, key_of, name_of
from kubelab.cluster.cluster import Cluster
from kubelab.learn.packs.playing import changes

# Controllers create objects of these kinds without becoming their owners.
_GENERATED_KINDS = ("PersistentVolume", "PersistentVolumeClaim")
# These differ between two clusters, whatever the files say.
_ASSIGNED_FIELDS = ("metadata", "status", "clusterIP", "clusterIPs", "nodePort", "nodeName")


def iter_pairs(own: Cluster, rebuilt: Cluster, kind: str) -> Iterator[tuple[Obj, Obj | None]]:
    """Yield the learner's objects of a kind, each with its namesake in the new cluster."""
    namesakes = {key_of(obj): obj for obj in rebuilt.moment().list(kind)}
    for obj in own.moment().list(kind):
        yield obj, namesakes.get(key_of(obj))


def list_extras(own: Cluster, rebuilt: Cluster) -> list[Obj]:
    """Return the objects that the learner has created, and that no file defines."""
    return [
        obj
        for kind in changes.KINDS
        if kind not in _GENERATED_KINDS
        for obj, namesake in iter_pairs(own, rebuilt, kind)
        if namesake is None and not get(obj, "metadata", "ownerReferences")
    ]


def name_object(obj: Obj) -> str:
    return f"the {obj['kind']} {name_of(obj)}"


def describe_drift(own: Cluster, rebuilt: Cluster) -> str:
    """Name something that the learner's cluster has, and their files lack."""
    # A pod or a Job that is in no file was probably only a test.
    for obj in list_extras(own, rebuilt):
        if obj["kind"] not in ("Pod", "Job"):
            return f"No file defines {name_object(obj)}."
    is_autoscaled = bool(own.moment().list("HorizontalPodAutoscaler"))
    ignored = (*_ASSIGNED_FIELDS, "replicas") if is_autoscaled else _ASSIGNED_FIELDS
    for kind in changes.KINDS:
        if kind in (*_GENERATED_KINDS, "Node", "Pod", "ReplicaSet", "Job"):
            continue
        for obj, namesake in iter_pairs(own, rebuilt, kind):
            for one in iter_differences(obj, namesake or obj, pairs_items=True):
                if set(one.names).isdisjoint(ignored):
                    return f"They lack the {kind}'s current `{one.names[-1]}`."
    return ""
