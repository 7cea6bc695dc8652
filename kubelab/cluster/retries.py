"""Finds the kubelets' retries that `settle` waits for, because a pod's object has appeared.

A kubelet does not notice a new Secret or ConfigMap before its next attempt to start the pod. After
a few failures those attempts are periodic work, so that a hopeless pod lets the cluster settle.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from kubelab.api.helpers.origins import find_write_after
from kubelab.explain.records.holds import find_subject
from kubelab.node.kubelet.kubelet import Kubelet
from kubelab.node.kubelet.object_cache import ObjectRef
from kubelab.node.kubelet.pod import container_actions, env
from kubelab.node.kubelet.pod.pod_worker import RETRY_NS, PodWorker
from kubelab.node.kubelet.volume import claims, contents
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Hold, Subject

if TYPE_CHECKING:
    from kubelab.cluster.cluster import Cluster

FAILURES = (Reason.CANNOT_START, Reason.MOUNT, Reason.PULL_FAILED)


def iter_retry_times(cluster: Cluster, last_event: int) -> Iterator[int]:
    """Yield when to retry each attempt that failed up to an event and would now see a change."""
    world = cluster.world
    holds = [one for group in world.holds.open.values() for one in group if one.reason in FAILURES]
    for hold in holds:
        kubelet = world.components.get(hold.holder)
        worker = kubelet.workers.get(hold.uid) if isinstance(kubelet, Kubelet) else None
        if worker is None or hold.event > last_event:
            continue
        until_ns = max(hold.until_ns, worker.mounting.due_ns)
        # A back-off ends between two passes, so the attempt can come that much later.
        if world.now <= until_ns + RETRY_NS and _has_changed(cluster, worker, hold):
            yield until_ns


def _has_changed(cluster: Cluster, worker: PodWorker, hold: Hold) -> bool:
    moment = cluster.moment()
    for ref in _list_needs(worker, hold):
        subject = Subject(ref.kind, f"{ref.namespace}/{ref.name}")
        obj = None if ref.token else find_subject(moment, subject)
        # A claim is also named while it exists but cannot be used.
        was_missing = subject == hold.on and ref.kind != claims.CLAIM
        if obj is not None and (was_missing or find_write_after(cluster.world, obj, hold.event)):
            return True
    return False


def _list_needs(worker: PodWorker, hold: Hold) -> list[ObjectRef]:
    pod = worker.pod
    if hold.reason == Reason.MOUNT:
        return [*contents.get_referenced_objects(pod), *claims.claim_refs(pod)]
    if hold.reason == Reason.PULL_FAILED:
        return contents.pull_secrets(pod)
    entry = container_actions.find_container(pod, str(hold.values.get("container")))
    return env.get_referenced_objects(pod, entry[0]) if entry else []
