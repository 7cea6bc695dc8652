"""Create and delete the pods for one sync, record Events, and report completion.

Creations are sent in batches of 1, 2, 4, 8 and so on, and each batch waits for the previous one to
succeed. This keeps a quota or a broken webhook from being flooded with requests that will all fail.
Deletions are sent all at once. When every request has completed, `finish` is called with the last
failure.

A real controller's client sends 20 requests per second. Here that limit applies only after a burst
of 500 creations, so that a small Deployment appears within a page of events, while one with a
million pods does not exhaust memory.

Upstream: slowStartBatch in pkg/controller/replicaset, RealPodControl in pkg/controller, and the
--kube-api-qps flag of kube-controller-manager.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from kubelab.api.client.controller import Controller
from kubelab.api.objects import NOTHING, Obj, get, name_of, namespace_of
from kubelab.api.rest import Response
from kubelab.sim.kernel import SECOND

# The reason and message of a failure.
Failure = tuple[str, str]
NO_FAILURE: Failure = ("", "")
# The maximum creations in one sync, and the sustained rate per second.
BURST, CREATE_QPS = 500, 20


class PodBatch(NamedTuple):
    """The unsent and in-flight pod requests of one sync."""

    owner: Obj
    left: tuple[Obj, ...]
    size: int
    creating: int
    deleting: int
    failure: Failure = NO_FAILURE
    # The net change in the number of pods from successful requests.
    balance: int = 0


class PodBatches(Controller):
    """The base class for controllers that create and delete pods in batches."""

    def __init__(self, *args: object) -> None:
        super().__init__(*args)  # type: ignore[arg-type]
        self.batches: dict[str, PodBatch] = {}
        # When the last creation would have been sent at a steady rate.
        self.paced_ns = 0

    def reserve_creations(self, count: int) -> int:
        """Return how many of `count` pods the rate limit allows this sync to create."""
        now = self.process.now
        paced = max(self.paced_ns, now)
        permitted = max(0, min(count, BURST - (paced - now) * CREATE_QPS // SECOND))
        if permitted < min(count, CREATE_QPS):
            # Wait, so that a full second's worth of creations is sent and counted together.
            self.enqueue_after(self.key, 1)
            return 0
        self.paced_ns = paced + permitted * SECOND // CREATE_QPS
        return permitted

    def finish(self, batch: PodBatch) -> None:
        """Complete the sync after all responses. `batch.owner` is the owner as the sync saw it."""
        raise NotImplementedError

    def drop(self, pod: Obj) -> None:
        """Delete a pod, and pass the response to `on_pod_deleted`."""
        self.delete("v1/Pod", namespace_of(pod), name_of(pod), "on_pod_deleted", name_of(pod))

    def start(self, owner: Obj, create: Sequence[Obj] = (), delete: Sequence[Obj] = ()) -> None:
        """Start creating and deleting pods. The key stays in progress until `finish` is called."""
        batch = PodBatch(owner, tuple(create), 1, 0, len(delete))
        for pod in delete:
            self.drop(pod)
        if create:
            self._send_next_batch(batch)
        elif delete:
            self.batches[self.key] = batch
        else:
            self.finish(batch)

    def _send_next_batch(self, batch: PodBatch) -> None:
        now = batch.left[: batch.size]
        self.batches[self.key] = batch._replace(
            left=batch.left[len(now) :], size=batch.size * 2, creating=len(now)
        )
        for pod in now:
            self.create(pod, "on_pod_created")

    def on_pod_created(self, response: Response) -> bool:
        """Handle the response to a creation, and send the next batch after the last one."""
        batch = self.batches.get(self.key)
        if batch is None:
            return True
        handled = False
        batch = batch._replace(creating=batch.creating - 1, balance=batch.balance + response.ok)
        if response.ok:
            text = f"Created pod: {name_of(response.body)}"
            self.recorder.event(batch.owner, "Normal", "SuccessfulCreate", text)
        elif is_namespace_terminating(response):
            handled = True
            batch = batch._replace(left=())
        else:
            text = f"Error creating: {response.message}"
            self.recorder.event(batch.owner, "Warning", "FailedCreate", text)
            batch = batch._replace(failure=("FailedCreate", response.message))
        if batch.failure[0] and not batch.creating:
            batch = batch._replace(left=())
        if batch.left and not batch.creating:
            # The later batches still carry the decision that the sync made.
            original = self.process.world.decision
            self.decide("create-remaining-pods", count=len(batch.left))
            self.process.world.decision = original
            self._send_next_batch(batch)
        else:
            self._finish_if_done(batch)
        return handled

    def on_pod_deleted(self, response: Response, name: str) -> None:
        """Handle the response to a deletion."""
        batch = self.batches.get(self.key)
        if batch is None:
            return
        if response.ok:
            text = f"Deleted pod: {name}"
            self.recorder.event(batch.owner, "Normal", "SuccessfulDelete", text)
            batch = batch._replace(balance=batch.balance - 1)
        elif response.status != 404:
            text = f"Error deleting: {response.message}"
            self.recorder.event(batch.owner, "Warning", "FailedDelete", text)
            batch = batch._replace(failure=("FailedDelete", response.message))
        self._finish_if_done(batch._replace(deleting=batch.deleting - 1))

    def _finish_if_done(self, batch: PodBatch) -> None:
        """Call `finish` if no requests remain."""
        self.batches[self.key] = batch
        if not batch.left and not batch.creating and not batch.deleting:
            del self.batches[self.key]
            self.finish(batch)


def is_namespace_terminating(response: Response) -> bool:
    """Check whether a creation failed because its namespace is terminating."""
    causes = get(response.body, "details", "causes", default=NOTHING)
    return any(cause.get("reason") == "NamespaceTerminating" for cause in causes)
