"""The base class for a scheduler, and the process that calls it.

The process watches pods and nodes, takes part in leader election, and sends the bindings. It has no
cache of assumed pods and never retries an unschedulable pod, because both are part of the lab.
"""

from __future__ import annotations

from kubelab.api.client.client import Client
from kubelab.api.client.events import EventRecorder
from kubelab.api.objects import Obj, freeze, get, key_of, name_of, namespace_of, uid_of
from kubelab.api.rest import Response
from kubelab.control_plane.controllers.util.conditions import find_condition, get_conditions
from kubelab.control_plane.controllers.util.pods import is_active
from kubelab.control_plane.scheduler import scheduler as built_in
from kubelab.learn.diy.hosting import FAILED, Host, Program, validate_delay
from kubelab.learn.diy.objects import Manifest, describe_value
from kubelab.sim.user_code.guard import get_host

# The delay before a pod is tried again after a mistake, and before a failed binding is resent.
MISTAKE_RETRY_SECONDS, BINDING_RETRY_SECONDS = 10, 1


class Scheduler(Program):
    """The base class for your scheduler. Define `schedule`, and optionally `on_change`."""

    def schedule(self, pod: Manifest, nodes: list[Manifest]) -> str | None:
        """Choose a node for a pod. This is called once for each pod that has no node.

        The binding is sent for you, and it is resent if it gets lost.

        Args:
            pod: The pod.
            nodes: All nodes, from the cache, sorted by name.

        Returns:
            The name of a node, or None to leave the pod pending.
        """
        raise NotImplementedError

    def on_change(self, old: Manifest | None, new: Manifest | None) -> None:
        """React to a change to a pod or a node, after the cache has been updated.

        When your scheduler starts or restarts, this is called with `old=None` for every existing
        node and then for every existing pod, before the first call to `schedule`. An informer
        reports its initial list in the same way.

        Args:
            old: The previous version of the object, or None if it is new.
            new: The current version, or None if it was deleted.
        """

    def list_pods(self) -> list[Manifest]:
        """Return all pods in all namespaces, from the cache, whether or not they have a node."""
        return list(get_host().informers["pods"])

    def retry_pending(self, after: float = 0) -> None:
        """Call `schedule` again for every pod that is still pending.

        Args:
            after: The delay, in simulated seconds.
        """
        get_host().request_retry(validate_delay(after), is_timer=after > 0)


class SchedulerHost(Host, built_in.Scheduler):  # type: ignore[misc]  # Both define `program`.
    """The scheduler process, running a student's class."""

    def start(self) -> None:
        Client.start(self)
        self.start_program()
        self.running = False
        self.profiles = self.settings.build_profiles(self)
        self.recorder = EventRecorder(self, self.program.__name__)
        # The UIDs of the pods that are queued or being bound.
        self.in_progress: dict[str, None] = {}
        self.retry_due: tuple[float, int] | None = None
        self.is_scheduling = False
        self.inform("v1/Node").add_event_handler("on_object")
        self.inform("v1/Pod").add_event_handler("on_object")
        if self.elects:
            self.campaign()

    def informed(self, informer: str) -> None:
        synced = all(cache.synced for cache in self.informers.values())
        if synced and not self.running and (self.leading or not self.elects):
            self.running = True
            self.queue_pending()
            # These objects arrived before this process became the leader. The queued pods are
            # placed in later events, so the student's class sees all of the objects first.
            for obj in (*self.informers["nodes"], *self.informers["pods"]):
                self._report_change(None, obj)

    def _is_pending(self, pod: Obj | None) -> bool:
        if pod is None or pod["kind"] != "Pod":
            return False
        spec = pod["spec"]
        is_waiting = not (spec.get("nodeName") or spec.get("schedulingGates"))
        return is_waiting and is_active(pod) and spec.get("schedulerName") in self.profiles

    def on_object(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a pod that has become pending, and tell the student's class about the change."""
        if not self.running:
            return
        is_same = old is not None and new is not None and uid_of(old) == uid_of(new)
        if old is not None and not (is_same and self._is_pending(new)):
            self.in_progress.pop(uid_of(old), None)
        if new is not None and not (is_same and self._is_pending(old)):
            self._queue_pod(new)
        self._report_change(old, new)

    def _report_change(self, old: Obj | None, new: Obj | None) -> None:
        if self.program.on_change is not Scheduler.on_change:  # type: ignore[attr-defined]
            self.call_program("on_change", old, new)

    def _queue_pod(self, pod: Obj) -> None:
        if self._is_pending(pod) and uid_of(pod) not in self.in_progress:
            self.in_progress[uid_of(pod)] = None
            self.after(0, "place_pod", key_of(pod), uid_of(pod))

    def request_retry(self, seconds: float, *, is_timer: bool) -> None:
        """Retry the pending pods after a delay. If a retry is already due, the earlier one wins."""
        if self.retry_due is not None:
            if self.retry_due[0] <= self.seconds + seconds:
                return
            self.cancel(self.retry_due[1])
        # A scheduler that polls must not keep the cluster from settling.
        background = True if is_timer or self.is_scheduling else None
        timer = self.after(seconds, "queue_pending", background=background)
        self.retry_due = self.seconds + seconds, timer

    def queue_pending(self) -> None:
        """Queue every pod that has no node."""
        self.retry_due = None
        for pod in self.informers["pods"]:
            self._queue_pod(pod)

    def place_pod(self, key: str, uid: str) -> None:
        """Ask the student's class for a node, and act on its answer."""
        pod = self.informers["pods"].get(key)
        if pod is None or uid_of(pod) != uid or not self._is_pending(pod):
            return
        self.note(pod=key)
        nodes = sorted(self.informers["nodes"], key=name_of)
        self.is_scheduling = True
        node = self.call_program("schedule", pod, nodes, convert=self._convert_choice)
        self.is_scheduling = False
        if node is FAILED:
            del self.in_progress[uid]
            self.request_retry(MISTAKE_RETRY_SECONDS, is_timer=True)
            self._report_pending(pod, built_in.REASON_ERROR, self.world.detail["mistake"])
        elif node is None:
            del self.in_progress[uid]
            self.note(act=f"finds no node for pod {name_of(pod)}")
            message = f"{self.program.__name__} found no node for this pod"
            self._report_pending(pod, built_in.REASON_UNSCHEDULABLE, message)
        else:
            self.note(node=node, act=f"picks {node} for pod {name_of(pod)}")
            self.promote()
            self.send_binding(pod, node)

    def _convert_choice(self, choice: object) -> str | None:
        if isinstance(choice, dict) and choice.get("kind") == "Node":
            choice = name_of(choice)
        if choice is not None and not isinstance(choice, str):
            raise TypeError(f"must return the name of a node or None, got {describe_value(choice)}")
        if choice is not None and self.informers["nodes"].get(choice) is None:
            raise ValueError(f"returned {describe_value(choice)}, but there is no such node")
        return choice

    def _report_pending(self, pod: Obj, reason: str, message: str) -> None:
        if get(find_condition(get_conditions(pod), "PodScheduled"), "message") == message:
            return
        condition = {
            "type": "PodScheduled",
            "status": "False",
            "reason": reason,
            "message": message,
            "lastTransitionTime": self.timestamp,
        }
        # The version keeps this patch from overwriting the result of a binding.
        metadata = {"resourceVersion": pod["metadata"]["resourceVersion"]}
        patch = {"metadata": metadata, "status": {"conditions": [condition]}}
        self.patch("v1/Pod", namespace_of(pod), name_of(pod), patch, "status")
        self.recorder.event(pod, "Warning", "FailedScheduling", message)

    def send_binding(self, pod: Obj, node: str) -> None:
        """Bind a pod to a node."""
        binding = {
            "apiVersion": "v1",
            "kind": "Binding",
            "metadata": {"name": name_of(pod), "uid": uid_of(pod)},
            "target": {"kind": "Node", "name": node},
        }
        path = f"/api/v1/namespaces/{namespace_of(pod)}/pods/{name_of(pod)}/binding"
        self.request("POST", path, body=freeze(binding), reply="on_bound", context=(pod, node))

    def on_bound(self, response: Response, pod: Obj, node: str) -> None:
        """Record the Scheduled Event, or resend a binding that has no definite answer yet."""
        if response.ok:
            message = f"Successfully assigned {key_of(pod)} to {node}"
            self.recorder.event(pod, "Normal", "Scheduled", message)
        elif response.status not in (404, 409):
            self.after(BINDING_RETRY_SECONDS, "send_binding", pod, node, background=True)
