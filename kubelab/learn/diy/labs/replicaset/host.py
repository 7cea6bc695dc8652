"""The base class for a ReplicaSet controller, and the control loop that calls it.

The built-in controllers do not sync a key until their caches show their own writes. This loop
deliberately does not wait, because coping with a stale cache is part of the lab.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.client.informer import Informer, index_by_owner
from kubelab.api.objects import Obj, key_of, name_of, namespace_of, uid_of, with_
from kubelab.api.rest import Response
from kubelab.control_plane.controllers import replicaset as built_in
from kubelab.control_plane.controllers.util.pod_batches import NO_FAILURE
from kubelab.control_plane.controllers.util.pods import (
    READY,
    UNREADY,
    is_terminating,
    new_controller_ref,
    pod_from_template,
)
from kubelab.learn.diy.controller_host import HostedController
from kubelab.learn.diy.hosting import FAILED, Program, validate_delay
from kubelab.learn.diy.objects import Manifest, require_object
from kubelab.sim.interface.plurals import format_count
from kubelab.sim.templates import join_object_names
from kubelab.sim.user_code.guard import get_host

# Changes that arrive within this time are handled by one call.
BATCH_SECONDS = 0.05
# These limits stop a runaway controller before it makes the simulation slow.
MAX_REQUESTS, MAX_EXCESS_PODS = 5_000, 50


class ReplicaSetController(Program):
    """The base class for your ReplicaSet controller. Define `reconcile`.

    The other methods queue requests, which are sent after `reconcile` returns. Their effects appear
    in a later call, once the watch has delivered them. The ReplicaSet's status is written for you.
    """

    def reconcile(self, replicaset: Manifest, pods: list[Manifest]) -> None:
        """Create or delete pods until a ReplicaSet has `spec.replicas` of them.

        This is called at startup, and whenever the ReplicaSet or a pod in its namespace changes.

        Args:
            replicaset: The ReplicaSet, from the cache.
            pods: All pods in its namespace, from the cache, including those of other owners.
        """
        raise NotImplementedError

    def create_pod(self, replicaset: Manifest) -> str:
        """Create a pod from a ReplicaSet's template, owned by that ReplicaSet.

        Args:
            replicaset: The ReplicaSet.

        Returns:
            The name that the pod will have.
        """
        loop: ReplicaSetLoop = get_host().loop
        return loop.queue_creation(require_object(replicaset, "ReplicaSet"))

    def delete_pod(self, pod: Manifest) -> None:
        """Delete a pod. Deleting it again is harmless.

        Args:
            pod: The pod.
        """
        get_host().loop.queue_request("deletes", require_object(pod, "Pod"))

    def adopt_pod(self, pod: Manifest) -> None:
        """Make the ReplicaSet that is being reconciled the owner of a pod.

        Args:
            pod: A pod that has no owner.
        """
        get_host().loop.queue_request("adopts", require_object(pod, "Pod"))

    def release_pod(self, pod: Manifest) -> None:
        """Remove the ReplicaSet that is being reconciled from the owners of a pod.

        Args:
            pod: The pod, which keeps running.
        """
        get_host().loop.queue_request("releases", require_object(pod, "Pod"))

    def retry_after(self, seconds: float) -> None:
        """Reconcile the current ReplicaSet again later, even if nothing changes.

        Args:
            seconds: The delay, in simulated seconds.
        """
        loop = get_host().loop
        loop.retry_seconds = min(validate_delay(seconds), loop.retry_seconds or float("inf"))


class ReplicaSetLoop(HostedController, built_in.ReplicaSetController):
    """Calls `reconcile` and sends its requests. The built-in controller computes the status."""

    def begin(self) -> None:
        self.requests: list[tuple[str, Obj]] = []
        self.retry_seconds = 0.0
        super().begin()

    def watch_pods(self) -> Informer:
        pods = self.watch("v1/Pod", "on_pod")
        pods.index("owner", index_by_owner)
        return pods

    def enqueue(self, key: str) -> None:
        self.enqueue_after(key, BATCH_SECONDS)

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        self.counts.apply_change(old, new)
        for owner in self.sets.list(namespace_of(new or old)):
            self.enqueue(key_of(owner))

    def queue_creation(self, owner: Obj) -> str:
        """Queue the creation of a pod and return its name."""
        wanted = owner["spec"].get("replicas", 1)
        count = self.counts.count(uid_of(owner), READY, UNREADY) + len(self.requests)
        if count >= 2 * wanted + MAX_EXCESS_PODS:
            raise RuntimeError(f"{name_of(owner)} wants {wanted} pods but would have {count}")
        name = f"{name_of(owner)[:57]}-{self.process.chance.generate_suffix()}"
        self.queue_request(
            "creates", pod_from_template(owner["spec"]["template"], owner, name=name)
        )
        return name

    def queue_request(self, verb: str, pod: Obj) -> None:
        """Queue a request, which is sent if `reconcile` returns normally."""
        if len(self.requests) >= MAX_REQUESTS:
            raise RuntimeError(f"more than {MAX_REQUESTS:,} requests; check for an endless loop")
        self.requests.append((verb, pod))

    def sync(self, key: str) -> None:
        owner = self.sets.get(key)
        if owner is None:
            return
        self.requests, self.retry_seconds = [], 0.0
        # The garbage collector takes care of the pods of a ReplicaSet that is being deleted.
        if not is_terminating(owner):
            pods = self.pods.list(namespace_of(owner))
            if self.process.call_program("reconcile", owner, pods) is FAILED:
                self.retry()
                return
        if self.requests:
            self.process.promote()
            self.note(act=f"{self._describe_requests()} for ReplicaSet {name_of(owner)}")
        for verb, pod in self.requests:
            self._send_request(verb, pod, owner)
        if self.retry_seconds:
            self.enqueue_after(key, self.retry_seconds, background=True)
        status = self.calculate_status(owner, NO_FAILURE)
        self.note(desired=owner["spec"].get("replicas", 1), current=status["replicas"])
        if status != owner.get("status"):
            self.process.update(
                with_(owner, ("status",), status), "status", **self._build_options()
            )

    def _describe_requests(self) -> str:
        names: dict[str, list[str]] = {}
        for verb, pod in self.requests:
            names.setdefault(verb, []).append(name_of(pod))
        phrases = []
        for verb, pods in names.items():
            what = format_count(len(pods), "pod") if verb == "creates" else join_object_names(pods)
            phrases.append(f"{verb} {what}")
        return " and ".join(phrases)

    def _build_options(self) -> dict[str, Any]:
        reply = f"controllers.{self.name}.on_response"
        return {"reply": reply, "context": (self.key,), "user": self.user}

    def _send_request(self, verb: str, pod: Obj, owner: Obj) -> None:
        process, target = self.process, ("v1/Pod", namespace_of(pod), name_of(pod))
        if verb == "creates":
            process.create(pod, **self._build_options())
        elif verb == "deletes":
            process.delete(*target, **self._build_options())
        else:
            removal = {"$patch": "delete", "uid": uid_of(owner)}
            reference = new_controller_ref(owner) if verb == "adopts" else removal
            patch = {"metadata": {"ownerReferences": [reference], "uid": uid_of(pod)}}
            process.patch(*target, patch, **self._build_options())

    def on_response(self, response: Response, key: str) -> None:
        """Reconcile again after a failure. A conflict needs no retry, since a change follows."""
        if not response.ok and response.status not in (404, 409):
            self.enqueue_after(key, 5, background=True)
