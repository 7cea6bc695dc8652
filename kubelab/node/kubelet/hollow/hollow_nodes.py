"""Hollow nodes: a cheap stand-in for the kubelets of a large cluster.

Most nodes in a large cluster only send heartbeats and start simple server pods (`simple_pods.py`).
Such a pod needs at most two status writes: one for its IP address, if the image pull is slow, and
one when it is running. Any other pod causes its node to be fully instantiated (`on_demand.py`).
Pods that are still starting at that point are finished here and then adopted by the new kubelet.

Invariant: the API shows the same objects, Events and timestamps as with fully simulated nodes.

Upstream: similar in purpose to kubemark's hollow nodes.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any
from zlib import crc32

from kubelab.api.client.events import EventRecord, EventSource, Occurrence, build_event
from kubelab.api.helpers.cordons import CORDON_EVENT_REASONS, is_cordoned
from kubelab.api.kinds import get_by_qualified_name
from kubelab.api.objects import (
    EMPTY,
    NOTHING,
    Obj,
    annotations_of,
    get,
    key_of,
    merge_fields,
    name_of,
    namespace_of,
    uid_of,
)
from kubelab.api.rest import MERGE_PATCH, Response, build_url
from kubelab.network import addresses
from kubelab.node.kubelet.hollow import simple_pods
from kubelab.node.kubelet.hollow.on_demand import Factory, KubeletHandover, OnDemandNodes
from kubelab.node.kubelet.hollow.simple_pods import HostState, StartupTimeline
from kubelab.node.kubelet.node import node_status
from kubelab.node.kubelet.node.heartbeat import (
    RENEW_SECONDS,
    REPORT_NS,
    STARTING_EVENT,
    STATUS_SECONDS,
    build_node_reference,
    format_status_change_message,
    get_last_run_time,
    list_registration_events,
)
from kubelab.node.kubelet.object_cache import CERTIFICATE
from kubelab.node.runtime.cri.api import ImageStatus
from kubelab.node.runtime.custom_images import store
from kubelab.node.runtime.images import ImageStore, parse
from kubelab.node.runtime.launcher import Launcher
from kubelab.sim.kernel import (
    SECOND,
    RoutineTimer,
    format_micro_timestamp,
    format_timestamp,
    new_tuple,
)
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject
from kubelab.sim.running import time_skip

# How long after cluster startup a kubelet registers its node, and reports it as ready.
REGISTERED_NS, READY_NS = 7_000_000, 19_000_000
# If startup takes longer than this, an intermediate status reports the pod's IP address.
FAST_START_NS = SECOND
# Only a pull that has to queue for this long is recorded as a hold, to save memory.
SLOW_PULL_NS = 5 * SECOND
# How long after its deletion a simple pod terminates, and its object is removed.
TERMINATED_SECONDS, REMOVED_SECONDS = 0.004, 0.008
CONFLICT_RETRY_SECONDS, RETRY_SECONDS = 0.01, 10.0


class HollowNodes(OnDemandNodes):
    """The `kubelets` component of a large cluster."""

    # Enough time for a new kubelet to finish the requests that it needs to adopt its pods.
    whole_seconds = 0.02

    def __init__(
        self,
        servers: tuple[str, ...],
        nodes: Iterable[Obj],
        factory: Factory,
        launcher: Launcher,
    ) -> None:
        self.manifests = {name_of(node): node for node in nodes}
        numbers = {name: number for number, name in enumerate(self.manifests, 1)}
        super().__init__(servers, numbers, factory)
        self.launcher = launcher
        # State that a node would have if it had been fully simulated from the start.
        self.programs: dict[str, type] = {}
        self.private: dict[str, str] = {}
        self.booted_ns = 0

    def start(self) -> None:
        self.hosts: dict[str, HostState] = {}
        # Starting pods by key, including those on nodes that have since been instantiated.
        self.starts: dict[str, StartupTimeline] = {}
        # Groups of nodes by report number, each as `(time of the last status write, nodes)`.
        self.reports: dict[int, tuple[int, dict[str, None]]] = {}
        self.last_report = 0
        # Terminating pods, which are no longer handed over to a kubelet.
        self.ends: dict[str, None] = {}
        # The newest status of each pod whose start or end the API server has not stored yet.
        self.unwritten: dict[str, Obj] = {}
        # Whether the last renewal of a Lease failed.
        self.failing = False
        # The previous state of each pod that triggered instantiation, or None if it was new.
        self.before: dict[str, Obj | None] = {}
        # The most recently instantiated Node.
        self.opened: Obj = EMPTY
        # Nodes whose reported status may be out of date, for example after an image pull.
        self.changed: dict[str, None] = {}
        # The nodes that were cordoned or uncordoned since their last check.
        self.toggled: dict[str, None] = {}
        self.booted_ns = self.now
        self.beats_ns = self.now + REGISTERED_NS + round(RENEW_SECONDS * SECOND)
        super().start()
        selector = f"metadata.name={CERTIFICATE}"
        self.inform("v1/ConfigMap", key="certificates", selector=selector)
        for name in self.played:
            self._record_startup_events(name)
        self.after((self.beats_ns - self.now) / SECOND, "renew_leases", background=True)
        self._schedule_report(self.now + READY_NS, self.played, self.beats_ns)

    def _record_startup_events(self, name: str) -> None:
        """Record the Events that a kubelet emits at startup."""
        began = self.now
        events = [
            (began + REGISTERED_NS + place, reason, message)
            for place, (reason, message) in enumerate(list_registration_events(name))
        ]
        ready = (began + READY_NS, "NodeReady", format_status_change_message(name, "NodeReady"))
        self._record_events(
            build_node_reference(name), name, [(began, *STARTING_EVENT), *events, ready]
        )

    def _record_events(
        self, obj: Obj, node: str, rows: Iterable[tuple[int, str, str]], field_path: str = ""
    ) -> None:
        """Record Events as a node's kubelet would. Each row is a time, a reason and a message."""
        author, metadata = f"kubelet/{node}", obj["metadata"]
        source = EventSource("kubelet", node, False, author)
        namespace, name = metadata.get("namespace") or "default", metadata["name"]
        obj, offset = self.deferred.trim_object(obj), crc32(node.encode()) % 50_000
        for ns, reason, message in rows:
            seen = new_tuple(
                EventRecord, (namespace, f"{name}.{ns + offset:x}", 1, format_timestamp(ns), True)
            )
            fields = (source, obj, seen, "Normal", reason, message, field_path, "", ns, False)
            event: Occurrence = new_tuple(Occurrence, fields)
            if not self.deferred.keep(self, event, "", author):
                self.request(
                    "POST",
                    build_url(get_by_qualified_name("v1/Event"), namespace),
                    body=build_event(event),
                    meant_ns=ns,
                    author=author,
                )

    # Heartbeats.

    def renew_leases(self) -> None:
        """Renew the Leases of all hollow nodes."""
        self.beats_ns = self.now + round(RENEW_SECONDS * SECOND)
        self.after(RENEW_SECONDS, "renew_leases", background=True)
        renewed = {"spec": {"renewTime": format_micro_timestamp(self.now)}}
        self.failing = False
        for name in self.played:
            lease = (node_status.LEASE, node_status.LEASE_NAMESPACE, name)
            self.patch(
                *lease,
                renewed,
                style=MERGE_PATCH,
                reply="on_lease_renewed",
                author=f"kubelet/{name}",
            )

    def on_lease_renewed(self, response: Response) -> None:
        if response.status >= 500:
            self.failing = True
            time_skip.resume_heartbeats(self.world)

    def is_impaired(self) -> bool:
        return not self.starting and self.failing

    def _schedule_report(self, written_ns: int, names: Iterable[str], look_ns: int) -> None:
        """Record when the nodes' status was written, and schedule the next check for `look_ns`."""
        self.last_report += 1
        self.reports[self.last_report] = (written_ns, dict.fromkeys(names))
        seconds = (look_ns - self.now) / SECOND
        self.after(seconds, "report_nodes", self.last_report, background=True)

    def report_nodes(self, number: int) -> None:
        """Write the status of the nodes in a group that changed, or of all if the report is
        stale.
        """
        written_ns, names = self.reports[number]
        names = {name: None for name in names if name in self.played}
        for name in [name for name in self.toggled if name in names]:
            self._record_cordon_event(name)
        old = self.now - written_ns >= REPORT_NS
        due = names if old else {name: None for name in names if self._has_status_changed(name)}
        rest = {name: None for name in names if name not in due}
        del self.reports[number]
        next_ns = self.now + round(STATUS_SECONDS * SECOND)
        if rest:
            self.reports[number] = (written_ns, rest)
            self.after(STATUS_SECONDS, "report_nodes", number, background=True)
        for name in due:
            self._report_status(name)
        if due:
            self._schedule_report(self.now, due, next_ns)

    def _record_cordon_event(self, name: str) -> None:
        del self.toggled[name]
        node = self.informers["nodes"].get(name)
        reason = CORDON_EVENT_REASONS[is_cordoned(node)]
        row = self.now, reason, format_status_change_message(name, reason)
        self._record_events(build_node_reference(name, uid_of(node)), name, [row])

    def _get_images_on(self, name: str) -> list[ImageStatus]:
        """Return the images that are currently on a node."""
        return [image for image, due in self._get_host(name).images if due <= self.now]

    def _has_status_changed(self, name: str) -> bool:
        """Check whether a node's status has changed since it was reported."""
        if name not in self.changed:
            return False
        status = get(self.informers["nodes"].get(name), "status", default=EMPTY)
        shown = len(node_status.build_image_list(self._get_images_on(name)))
        rows = status.get("conditions") or NOTHING
        unknown = any(row["status"] == "Unknown" for row in rows)
        if unknown or len(status.get("images") or NOTHING) != shown:
            return True
        if len(self._get_images_on(name)) == len(self._get_host(name).images):
            del self.changed[name]
        return False

    def _report_status(self, name: str) -> None:
        """Write a node's status with the current time."""
        node, now = self.informers["nodes"].get(name) or EMPTY, self.timestamp
        seen, images = node_status.ObservedState("", "", True), self._get_images_on(name)
        if len(images) == len(self._get_host(name).images):
            self.changed.pop(name, None)
        rows = node_status.build_conditions(
            get(node, "status", "conditions", default=()), seen, now
        )
        status = {"conditions": rows, "images": node_status.build_image_list(images) or None}
        reply: dict[str, Any] = {
            "reply": "on_node_reported",
            "context": (name,),
            "author": f"kubelet/{name}",
        }
        self.patch("v1/Node", "", name, {"status": status}, "status", style=MERGE_PATCH, **reply)

    def on_node_reported(self, response: Response, name: str) -> None:
        """Make sure that a status that could not be written is sent again at the next check."""
        if not response.ok and name in self.played:
            self.changed[name] = None

    def routine(self, verb: str, args: tuple[Any, ...]) -> RoutineTimer | None:
        if verb == "renew_leases":
            return RoutineTimer(round(RENEW_SECONDS * SECOND), free=True)
        if verb == "report_nodes" and not (self.changed or self.toggled):
            written_ns, _ = self.reports[args[0]]
            return RoutineTimer(
                round(STATUS_SECONDS * SECOND), marks=(written_ns + REPORT_NS, REPORT_NS)
            )
        return None

    def passed(self, verb: str, args: tuple[Any, ...], turns: int, due: int) -> None:
        if verb == "renew_leases":
            self.beats_ns = due
        else:
            written_ns, names = self.reports[args[0]]
            last = due - round(STATUS_SECONDS * SECOND)
            self.reports[args[0]] = (get_last_run_time(written_ns, last, REPORT_NS), names)

    def on_node(self, old: Obj | None, new: Obj | None) -> None:
        super().on_node(old, new)
        if new is None:
            if old is not None and name_of(old) in self.played:
                # The kubelet will register the node again.
                self.instantiate_from(old)
            return
        if old is None:
            for address in node_status.get_internal_ips(new):
                self.addresses[address] = name_of(new)
        # The nodes of a reopened cluster arrive as new ones, and have reported their cordons.
        elif name_of(new) in self.played and is_cordoned(old) != is_cordoned(new):
            # A change that is undone before the next check leaves no Event.
            if name_of(new) in self.toggled:
                del self.toggled[name_of(new)]
            else:
                self.toggled[name_of(new)] = None
        rows = get(new, "status", "conditions", default=NOTHING)
        if name_of(new) in self.played and any(row["status"] == "Unknown" for row in rows):
            # The node was marked unreachable, so report its status at the next check.
            self.changed[name_of(new)] = None
        if (name := name_of(new)) in self.played and (
            extended := node_status.compute_extended_allocatable(self.manifests[name], old, new)
        ):
            body = {"status": {"allocatable": extended}}
            self.patch(
                "v1/Node",
                "",
                name,
                body,
                "status",
                reply="on_node_reported",
                context=(name,),
                author=f"kubelet/{name}",
            )

    # Pods.

    def _get_host(self, node: str) -> HostState:
        """Return a node's state, creating it on first use."""
        host = self.hosts.get(node)
        if host is None:
            store = ImageStore()
            for row in get(self.manifests[node], "status", "images", default=NOTHING):
                store.preload(tuple(row.get("names") or ()), int(row.get("sizeBytes") or 0))
            host = self.hosts[node] = HostState(
                images=tuple((image, 0) for image in store.images.values())
            )
        return host

    def is_frozen(self, pod: Obj) -> bool:
        """Return whether this component still handles a pod, so that its kubelet must wait."""
        key = key_of(pod)
        if pod["metadata"].get("deletionTimestamp"):
            return key in self.ends
        return self._is_starting(key) and get(pod, "status", "phase") != "Running"

    def _is_starting(self, key: str) -> bool:
        return key in self.starts or key in self.unwritten

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        if old is not None and new is not None and uid_of(old) != uid_of(new):
            # The pod was replaced by one of the same name while the watch was broken.
            self.on_pod(old, None)
            old = None
        super().on_pod(old, new)
        pod = new or old or EMPTY
        node, key = pod["spec"].get("nodeName") or "", key_of(pod)
        if key not in self.ends and get(pod, "status", "phase") == "Running":
            self.unwritten.pop(key, None)
        if new is None:
            self.starts.pop(key, None)
            self.ends.pop(key, None)
            self.unwritten.pop(key, None)
            self.addresses.pop(get(pod, "status", "podIP", default=""), None)
        elif pod["metadata"].get("deletionTimestamp"):
            if key not in self.ends:
                self._terminate_pod(pod, node, key)
        elif node in self.played and not self._is_starting(key):
            if not (pod.get("status") or EMPTY).get("startTime"):
                self._start_pod(pod, node, key)
            elif not self._is_steady(old, pod, node):
                if old is not None:
                    self.before[key] = old
                self.make(node)

    def _is_steady(self, old: Obj | None, pod: Obj, node: str) -> bool:
        """Check whether a running pod needs no attention from a kubelet."""
        if old is None or not get(old, "status", "startTime"):
            self.addresses[get(pod, "status", "podIP", default="")] = node
            if simple_pods.get_simple_pod_image(pod, self.launcher) is None:
                return False
        elif old["spec"] != pod["spec"] or annotations_of(pod) != annotations_of(old):
            return False
        rows = get(pod, "status", "conditions", default=NOTHING)
        return pod["status"].get("phase") == "Running" and all(
            row["status"] == "True" for row in rows
        )

    def _start_pod(self, pod: Obj, node: str, key: str) -> None:
        """Start a newly bound pod, or instantiate its node if the pod is not simple."""
        image = None
        if not self.world.links.groups:
            image = simple_pods.get_simple_pod_image(pod, self.launcher)
        certificate = f"{namespace_of(pod)}/{CERTIFICATE}"
        known = self.informers["certificates"].get(certificate) is not None
        if image is None or not known or self._needs_real_runtime(image):
            # As on any other node, the kubelet learns of the pod when it is bound.
            self.before[key] = None
            self.make(node)
            self._forward_event(node, "pods", None, pod)
            return
        host, its_node = self._get_host(node), self.informers["nodes"].get(node) or EMPTY
        network = get(its_node, "spec", "podCIDR")
        address, offset = addresses.find_next_free(network, self.addresses, host.offset)
        self.addresses[address] = node
        start, host = simple_pods.plan_startup(
            pod,
            image,
            address,
            node_status.get_internal_ips(its_node)[0],
            HostState(offset, *host[1:]),
            self.now,
        )
        if host.images != self.hosts[node].images:
            self.changed[node] = None
        self.hosts[node], self.starts[key] = host, start
        if start.running - self.now > FAST_START_NS:
            self.after((start.sandbox - self.now) / SECOND, "show", key, uid_of(pod), False)
        timer = self.after((start.running - self.now) / SECOND, "show", key, uid_of(pod), True)
        if start.pulled - self.now > SLOW_PULL_NS:
            container = pod["spec"]["containers"][0]
            names = {"container": container["name"], "image": container["image"]}
            subject, uid = Subject("Pod", key), uid_of(pod)
            self.hold(
                subject, Reason.PULLING, until_ns=start.running, timer=timer, uid=uid, **names
            )

    def _needs_real_runtime(self, image: ImageStatus) -> bool:
        """Check whether an image has a user-defined program or comes from a private registry."""
        reference = parse(image.name)
        if store.has_repository(store.added_images(self.world), reference):
            return True
        if not (self.private or self.programs):
            return False
        own = (reference.path, reference.last)
        return reference.domain in self.private or any(name in self.programs for name in own)

    def show(self, key: str, uid: str, runs: bool) -> None:
        """Report that a pod has a sandbox or, if `runs` is set, that it is running."""
        start, pod = self.starts.get(key), self.informers["pods"].get(key)
        if start is None or pod is None or uid_of(pod) != uid:
            return
        node = pod["spec"]["nodeName"]
        if self._abandon_if_stopped(key, node):
            return
        self.promote()
        self.unwritten[key] = simple_pods.build_status(pod, start, runs=runs)
        self.write(key, uid, self.unwritten[key])
        self.note(pod=key, ip=start.address, phase="Running" if runs else "Pending")
        if runs:
            del self.starts[key]
            path = f"spec.containers{{{pod['spec']['containers'][0]['name']}}}"
            self._record_events(pod, node, simple_pods.get_startup_events(pod, start), path)

    def _abandon_if_stopped(self, key: str, node: str) -> bool:
        """Give up starting a pod whose kubelet has stopped, and return whether it has."""
        kubelet = self.world.components.get(f"kubelet/{node}")
        if node in self.played or (kubelet is not None and not kubelet.stopped):
            return False
        self.starts.pop(key, None)
        self.unwritten.pop(key, None)
        return True

    def write(self, key: str, uid: str, status: Obj) -> None:
        """Write the status of a pod, unless a newer one has replaced it since the last attempt."""
        pod = self.informers["pods"].get(key)
        if pod is None or uid_of(pod) != uid or self.unwritten.get(key) != status:
            return
        if not self._abandon_if_stopped(key, pod["spec"]["nodeName"]):
            kubelet = f"kubelet/{pod['spec']['nodeName']}"
            self.decide(Subject("Pod", key_of(pod)), "report-pod-status", kubelet)
            body = merge_fields(pod, status=status)
            self.update(
                body,
                "status",
                reply="on_status_written",
                context=(key, uid, status),
                author=kubelet,
            )

    def on_status_written(self, response: Response, key: str, uid: str, status: Obj) -> None:
        """Retry a failed status write. After a conflict, retry soon against the newer pod."""
        if not response.ok and response.status != 404:
            seconds = CONFLICT_RETRY_SECONDS if response.status == 409 else RETRY_SECONDS
            self.after(seconds, "write", key, uid, status)

    def _terminate_pod(self, pod: Obj, node: str, key: str) -> None:
        """Terminate a deleted pod immediately if it is running, and otherwise defer to a
        kubelet.
        """
        self.starts.pop(key, None)
        self.unwritten.pop(key, None)
        if node not in self.played:
            return
        name = pod["spec"]["containers"][0]["name"]
        state = get(pod, "status", "containerStatuses", 0, "state", default=EMPTY)
        if "running" not in state:
            self.make(node)
        elif pod["metadata"].get("deletionGracePeriodSeconds"):
            path = f"spec.containers{{{name}}}"
            self._record_events(
                pod, node, [(self.now, "Killing", f"Stopping container {name}")], path
            )
            self.ends[key] = None
            for seconds, gone in ((TERMINATED_SECONDS, False), (REMOVED_SECONDS, True)):
                self.after(seconds, "end", key, uid_of(pod), gone)

    def end(self, key: str, uid: str, gone: bool) -> None:
        """Report that a deleted pod has terminated or, if `gone` is set, remove its object."""
        pod = self.informers["pods"].get(key)
        if pod is None or uid_of(pod) != uid:
            return
        self.note(pod=key, gone=gone)
        self.promote()
        if gone:
            kubelet = f"kubelet/{pod['spec']['nodeName']}"
            self.decide(Subject("Pod", key_of(pod)), "remove-pod", kubelet)
            options = {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}}
            place = ("v1/Pod", namespace_of(pod), name_of(pod))
            self.delete(
                *place, body=options, reply="on_pod_deleted", context=(key, uid), author=kubelet
            )
        else:
            self.unwritten[key] = simple_pods.build_terminated_status(pod, self.timestamp)
            self.write(key, uid, self.unwritten[key])

    def on_pod_deleted(self, response: Response, key: str, uid: str) -> None:
        """Retry the final deletion of a pod if the API server could not carry it out."""
        if not response.ok and response.status not in (404, 409):
            self.after(RETRY_SECONDS, "end", key, uid, True)

    # Instantiating nodes.

    def get_node_manifest(self, node: Obj) -> Obj:
        self.opened = node
        return self.manifests[name_of(node)]

    def get_cached_object(self, obj: Obj) -> Obj | None:
        return self.before.get(key_of(obj), obj) if obj["kind"] == "Pod" else obj

    def complete(self, node: str) -> None:
        super().complete(node)
        for key, old in list(self.before.items()):
            new = self.informers["pods"].get(key)
            if get(new or old, "spec", "nodeName", default=node) == node:
                del self.before[key]
                if old is not None:
                    # Now that the kubelet has adopted the pod, deliver the pending update.
                    self._forward_event(node, "pods", old, new)

    def hand_over_node(self, node: str) -> tuple[HostState, KubeletHandover]:
        """Hand over the state of a node that is being instantiated, and of its kubelet."""
        host = self._get_host(node)
        written = next(ns for ns, names in self.reports.values() if node in names)
        del self.hosts[node]
        self.changed.pop(node, None)
        known = self.informers["certificates"]
        certificates = tuple(
            (certificate, since)
            for namespace, since in host.certificates
            if (certificate := known.get(f"{namespace}/{CERTIFICATE}")) is not None
        )
        network = get(self.opened, "spec", "podCIDR", default="")
        status = get(self.opened, "status", default=EMPTY)
        times = self.booted_ns, written, self.beats_ns, self.beats_ns, host.pulls_until
        was_cordoned = is_cordoned(self.opened) != (node in self.toggled)
        self.toggled.pop(node, None)
        return host, KubeletHandover(network, status, *times, certificates, was_cordoned)

    def needed(self, sender: str, target: str, verb: str, args: tuple[Any, ...]) -> None:
        node = target.partition("/")[2]
        if verb == "usage" and node in self.played:
            # The usage of simple pods is known without instantiating the node.
            pods = self.informers["pods"].get_by_index("node", node)
            rows = tuple(row for pod in pods if (row := simple_pods.get_usage_row(pod)) is not None)
            self.note(sender=sender, pods=len(rows))
            self.send(sender, "measured", node, args[1], rows)
        else:
            super().needed(sender, target, verb, args)

    def add_program(self, name: str, program: type) -> None:
        """Register a user-defined program for an image name on all nodes."""
        self.note(image=name, program=program.__name__)
        self.programs[name] = program

    def close_registry(self, host: str, credentials: str) -> None:
        """Require `user:password` credentials for pulls from a registry."""
        self.note(registry=host)
        self.private[host] = credentials
