"""Questions about what a controller does not know: missed changes, and who created a pod."""

from __future__ import annotations

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import traces, worlds
from kubelab.learn.catalog import ELSE
from kubelab.learn.units.setups import build_settled

# A restarted controller manager has taken over within this time.
TAKEOVER_SECONDS = 25


def _list_active_pods(c: Cluster, event: int) -> set[str]:
    pods = c.at(event=event).list("Pod", "default")
    return {name_of(pod) for pod in pods if not get(pod, "metadata", "deletionTimestamp")}


def count_after_restart(c: Cluster) -> tuple[int, int, int] | None:
    """Count the pods that a restarted controller manager kept, deleted and created."""
    started = traces.find_fault(c, "begin", "controller-manager")
    if not started or traces.get_seconds_between(c, started, len(c.trace)) < TAKEOVER_SECONDS:
        return None
    end = traces.find_last_within(c, started, TAKEOVER_SECONDS)
    before, after = _list_active_pods(c, started), _list_active_pods(c, end)
    return len(before & after), len(before - after), len(traces.list_created_pods(c, started, end))


def answer_missed_changes(c: Cluster) -> str | None:
    """Determine whether the controller went straight to the last replica count."""
    counts = count_after_restart(c)
    return None if counts is None else "latest" if counts == (5, 0, 1) else ELSE


def explain_missed_changes(c: Cluster) -> str:
    """Report what became of the pods."""
    kept, deleted, created = count_after_restart(c) or (0, 0, 0)
    return f"The controller kept {kept} of the pods, deleted {deleted} and created {created}."


def stage_missed_changes(seed: int) -> Cluster:
    """Scale three times while the controller manager is stopped."""
    c = build_settled(worlds.build_deployment("web", 5), seed)
    c.faults.stop("controller-manager")
    for replicas in (20, 1, 6):
        c.kubectl(f"scale deployment web --replicas={replicas}")
    c.faults.start("controller-manager")
    c.run(60)
    return c


def list_deleted_after_stray(c: Cluster) -> list[str] | None:
    """List the pods that a controller deleted within a second of the creation of stray."""
    writes = traces.list_etcd_writes(c, 0, "/registry/pods/default/stray", "create")
    if not writes or traces.get_seconds_between(c, writes[-1].id, len(c.trace)) < 1:
        return None
    end = traces.find_last_within(c, writes[-1].id, 1)
    return [
        str(event.detail["name"])
        for event in traces.list_writes(c, writes[-1].id, "Pod", "DELETE")
        if event.id <= end and event.actor.startswith("controller-manager")
    ]


def answer_stray(c: Cluster) -> str | None:
    """Determine what became of a bare pod with a ReplicaSet's labels."""
    deleted = list_deleted_after_stray(c)
    return None if deleted is None else "deleted" if deleted == ["stray"] else ELSE


def explain_stray(c: Cluster) -> str:
    """Report which pods were deleted."""
    deleted = ", ".join(list_deleted_after_stray(c) or ["no pod"])
    return f"The API server stored stray. Within a second, the controllers deleted {deleted}."


def stage_stray(seed: int) -> Cluster:
    """Create a bare pod with the labels of a ReplicaSet's pods."""
    c = build_settled(worlds.build_deployment("web", 5), seed)
    c.apply(worlds.build_pod("stray", dict(c.list("Pod", "default")[0]["metadata"]["labels"])))
    c.run(10)
    return c
