"""The kubelet of one node.

The kubelet watches the pods that are bound to its node and runs a worker for each one
(`pod/pod_worker.py`) to start, maintain and stop it. It calls the container runtime through the
CRI. The pod lifecycle event generator (PLEG) relists containers on a one-second tick, but only when
something has changed.

Invariants: the kubelet learns about pods from the API server and is never told to run them
directly. Containers keep running while it is stopped. After a restart, it recovers their state from
the runtime but loses its backoffs and probe results.

Upstream: syncLoop in pkg/kubelet/kubelet.go, and pkg/kubelet/pleg. cAdvisor and the device and
topology managers are not simulated.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from kubelab.api.client import sharedinformers
from kubelab.api.client.events import EventRecorder
from kubelab.api.client.informer import Informer
from kubelab.api.objects import EMPTY, Obj, freeze, get, key_of, merge_fields, name_of, uid_of
from kubelab.api.release import CURRENT
from kubelab.api.rest import Response
from kubelab.network.kernel import Kernel
from kubelab.network.resolvconf import CLUSTER_DNS
from kubelab.node.kubelet import config, config_changes, narration
from kubelab.node.kubelet.checkpoint import KubeletCheckpoint, restore_checkpoint
from kubelab.node.kubelet.devices import DriverRegistry
from kubelab.node.kubelet.eviction import EvictionManager
from kubelab.node.kubelet.hollow.on_demand import KubeletHandover
from kubelab.node.kubelet.images.image_gc import ImageGC
from kubelab.node.kubelet.images.image_manager import ImagePuller
from kubelab.node.kubelet.node.heartbeat import STATUS_SECONDS, NodeReporter
from kubelab.node.kubelet.node.runtime_state import RuntimeState
from kubelab.node.kubelet.node.shutdown import ShutdownManager
from kubelab.node.kubelet.object_cache import ObjectCache
from kubelab.node.kubelet.pod import lifecycle_hooks
from kubelab.node.kubelet.pod.backoff import Backoff
from kubelab.node.kubelet.pod.env import ServiceLinks
from kubelab.node.kubelet.pod.pod_worker import PodWorker
from kubelab.node.kubelet.prober.prober_manager import Prober
from kubelab.node.kubelet.server import node_ports
from kubelab.node.kubelet.server.port_forward import PortForwarder
from kubelab.node.kubelet.server.server import LogStream
from kubelab.node.kubelet.static_pods import StaticPods, is_mirror
from kubelab.node.kubelet.usage import measure_machine
from kubelab.node.kubelet.volume.volume_manager import RESYNC_SECONDS
from kubelab.node.runtime import machine_files
from kubelab.node.runtime.cri.api import DEADLINE_EXCEEDED, CallResult
from kubelab.node.runtime.cri.runtime_service import Runtime
from kubelab.node.runtime.filesystem.disk import MachineResources
from kubelab.sim.kernel import SECOND, Event, RoutineTimer
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

# The details of an event that say what the kubelet did about one pod.
POD_DETAILS = (
    "starts", "ends", "grace_seconds", "evicts", "waits_for", "volume_errors", "waits_seconds",
    "container", "manifest_gone", "manifest", "manifest_change",
)  # fmt: skip


class RuntimeCall(NamedTuple):
    """A pending CRI call. The UID is empty if the call does not belong to a pod worker."""

    uid: str
    epoch: int
    verb: str
    reply: str
    context: tuple[Any, ...] = ()


class Kubelet(PortForwarder):
    """The `kubelet/<node>` component. `node` is the Node manifest and `address` is its IP
    address.
    """

    # The kubelet's version and the path of its configuration file.
    version, config_file = CURRENT.version, config.PATH
    # The flags with which systemd last started it.
    flags: Obj = EMPTY
    # Whether the node has just joined, so that the built-in pod network sets it up again.
    is_joining = False
    worker_class: type[PodWorker] = PodWorker
    prober_class: type[Prober] = Prober

    def __init__(
        self,
        name: str,
        node: Obj,
        *,
        address: str,
        second_address: str = "",
        servers: Sequence[str] = ("apiserver-1",),
        shares_informers: bool = False,
        taken_over: bool = False,
        since: KubeletHandover | None = None,
        cluster_dns: tuple[str, ...] = (CLUSTER_DNS,),
        decode_pod: Callable[[Obj], Obj] = freeze,
    ) -> None:
        self.node_name = name.partition("/")[2]
        self.runtime_name = f"runtime/{self.node_name}"
        super().__init__(name, servers=servers, agent="kubelet")
        self.manifest = merge_fields(
            node,
            apiVersion="v1",
            kind="Node",
            metadata={**get(node, "metadata", default={}), "name": self.node_name},
        )
        self.address = address
        # The node's IP addresses, one for each of the cluster's address families.
        self.addresses = (address, second_address) if second_address else (address,)
        # Never reset, so that responses to calls from before a restart cannot match new calls.
        self.last_cri = 0
        self.last_stream = 0
        # Whether node and pod updates come from the informers that a large cluster shares.
        self.shares_informers = shares_informers
        # Whether the node was already running pods before this kubelet was created.
        self.taken_over = taken_over
        # For a former hollow node, the state of its kubelet when it was instantiated.
        self.since = since
        # The cluster DNS addresses that pods get unless the configuration file names others.
        self.cluster_dns = cluster_dns
        # Validates a static pod by the rules of the API. Raises ValueError.
        self.decode_pod = decode_pod
        # Driver registrations are files on the node's disk, so they survive a kubelet restart.
        self.drivers = DriverRegistry(self)
        # In a saved cluster that has been opened, what the kubelet remembers at its first start.
        self.checkpoint: KubeletCheckpoint | None = None

    def start(self) -> None:
        super().start()
        if self.config_file == config.PATH and not self.incarnation:
            config.write_initial_file(self.runtime.disk, self.cluster_dns)
        defaults = Obj({**config.DEFAULTS, "clusterDNS": freeze(list(self.cluster_dns))})
        self.config, problem = config.load_config(
            self.runtime.disk, self.config_file, self.flags, defaults
        )
        if self.checkpoint is not None and self.checkpoint.config:
            # The file may have been edited since the saved kubelet read it.
            self.config = config.build_config(self.checkpoint.config)
            self.flags = self.checkpoint.flags
        if problem:
            self.note(error=problem)
        if f"systemd/{self.node_name}" not in self.world.components:
            if notices := config_changes.record_without_systemd(self):
                self.note(notices=notices)
        node_ports.open_ports(self.kernel, self.name, self.address)
        self.workers: dict[str, PodWorker] = {}
        self.cri_calls: dict[int, RuntimeCall] = {}
        self.recorder = EventRecorder(self, "kubelet", host=self.node_name)
        self.runtime_state = RuntimeState(self)
        self.node = NodeReporter(self)
        self.images = ImagePuller(self)
        self.prober = self.prober_class(self)
        self.objects = ObjectCache(self)
        self.service_links = ServiceLinks()
        max_backoff = config.parse_seconds(
            self.config["crashLoopBackOff"]["maxContainerRestartPeriod"]
        )
        self.restarts = Backoff(limit=int(max_backoff))
        self.eviction = EvictionManager(self)
        self.image_gc = ImageGC(self)
        self.shutdown = ShutdownManager(self)
        self.static = StaticPods(self)
        self.streams: dict[int, LogStream] = {}
        self.interactive_calls: dict[str, int] = {}
        # What the checkpoint says about the pods that have no worker yet, by UID.
        self.saved_reasons: dict[str, dict[str, tuple[str, str]]] = {}
        self.saved_statuses: dict[str, Obj] = {}
        self.saved_stops: dict[str, int] = {}
        if self.checkpoint is not None:
            restore_checkpoint(self, self.checkpoint)
            self.checkpoint = None
        resumes = self.taken_over and not self.incarnation
        self.ready_for_pods = False
        began_ns = self.since.began_ns if resumes and self.since is not None else self.now
        self.relist_phase_ns = began_ns % SECOND
        self.changed_pods: dict[str, int | None] = {}
        self.relisting = False
        if not resumes:
            self.node.register()
        self._get_informer("v1/Node", f"metadata.name={self.node_name}").add_event_handler(
            "node.on_node"
        )
        if resumes:
            self.node.resume()
        if not self.shares_informers:
            self.inform("v1/Service")
        self.pods = self._get_informer("v1/Pod", f"spec.nodeName={self.node_name}")
        self.pods.add_event_handler("on_pod")
        self.static.scan()
        if self.shares_informers:
            self.informed("pods")

    def note(self, **detail: object) -> None:
        """Record facts. If an event concerns several pods, the earlier ones go to `other_pods`."""
        known = self.world.detail
        if "pod" in detail and "pod" in known and known["pod"] != detail["pod"]:
            if facts := {name: known.pop(name) for name in POD_DETAILS if name in known}:
                known.setdefault("other_pods", {})[known["pod"]] = facts
            known.update(known.get("other_pods", {}).pop(detail["pod"], ()))
        known.update(detail)

    def set_up(self, config_file: str, servers: tuple[str, ...], version: str) -> None:
        """Apply the settings from the kubelet's command line and binary before it starts."""
        self.config_file, self.servers, self.version = config_file, servers, version
        self.server = 0

    def _get_informer(self, kind: str, selector: str) -> Informer:
        """Return an informer for this node's objects, using the shared watch if there is one."""
        if self.shares_informers:
            return sharedinformers.subscribe(self, kind, selector)
        return self.inform(kind, selector=selector)

    def stop(self) -> None:
        self.shares_informers = False
        super().stop()

    def use_dedicated_watches(self) -> None:
        """Stop using the shared informers and start dedicated watches."""
        if self.shares_informers:
            self.shares_informers = False
            sharedinformers.unsubscribe(self)
            self.inform("v1/Service")

    @property
    def services(self) -> Informer:
        """The Service informer, used for container environment variables."""
        shared = sharedinformers.get_shared_informers(self.world) if self.shares_informers else None
        return (shared or self).informers["services"]

    # The node's components.

    @property
    def runtime(self) -> Runtime:
        """The node's container runtime. Reading its state does not require a message."""
        runtime: Runtime = self.world.components[self.runtime_name]
        return runtime

    @property
    def subject(self) -> Subject:
        """The node, as the subject of a hold."""
        return Subject("Node", self.node_name)

    def find_next_report(self, earliest_ns: int = 0) -> int:
        """Return the time of the first periodic check of the node at or after a time."""
        return self.find_next_tick("report_node", STATUS_SECONDS, earliest_ns)

    @property
    def kernel(self) -> Kernel:
        """The node's Linux kernel."""
        kernel = self.world.components[f"kernel/{self.node_name}"]
        assert isinstance(kernel, Kernel)
        return kernel

    def read_cgroups(self, container_id: str, path: str) -> dict[str, str]:
        """Return the cgroup files that a container sees, even while the kubelet is stopped."""
        from kubelab.node.kubelet import cgroups

        return cgroups.read_files(self, container_id, path)

    def measure_machine(self) -> MachineResources:
        """Return the node's size and usage, even while the kubelet is stopped."""
        return measure_machine(self)

    def received(self, port: int, flow_id: int, payload: object) -> None:
        """Respond to a request on one of the kubelet's ports."""
        self.note(port=port)
        self.kernel.reply(flow_id, node_ports.serve(port, payload))

    def cri(
        self, worker: PodWorker, reply: str, verb: str, *args: Any, context: tuple[Any, ...] = ()
    ) -> None:
        """Call the runtime, and pass the result to the worker's `reply(answer, *context)`."""
        self.call_runtime(worker.uid, worker.epoch, reply, verb, args, context)

    def call_runtime(
        self,
        uid: str,
        epoch: int,
        reply: str,
        verb: str,
        args: tuple[Any, ...],
        context: tuple[Any, ...],
    ) -> int:
        """Send a CRI call and return its ID."""
        self.last_cri += 1
        self.cri_calls[self.last_cri] = RuntimeCall(uid, epoch, verb, reply, context)
        self.send(self.runtime_name, verb, self.name, self.last_cri, *args)
        return self.last_cri

    def cri_answered(self, call_id: int, answer: CallResult) -> None:
        """Dispatch a response from the runtime."""
        call = self.cri_calls.pop(call_id, None)
        if call is None:
            return
        if call.verb == "start_container":
            self.eviction.changed = True
        uid, epoch, verb, reply, context = call
        self.note(call=verb)
        if not answer.ok:
            self.note(error=self.runtime.mask_all(answer.error))
        if uid == "":
            self.method(reply)(answer, *context)
            return
        worker = self.workers.get(uid)
        if worker is not None:
            self.note(pod=worker.key, then=reply)
            worker.dispatch_response(epoch, reply, answer, *context)

    def undelivered(self, target: str, verb: str, args: tuple[Any, ...], reason: str) -> None:
        if verb == "prepare":
            self.drivers.on_driver_unreachable(args[1])
        elif target.startswith("runtime/"):
            error = self.runtime.unavailable() if reason == "refused" else DEADLINE_EXCEEDED
            self.cri_answered(args[1], CallResult(False, None, error))
        else:
            super().undelivered(target, verb, args, reason)

    # Pods.

    def informed(self, informer: str) -> None:
        """Start processing pods once the node, Service and pod informers have synced."""
        if self.ready_for_pods or not all(inf.synced for inf in self.informers.values()):
            return
        self.ready_for_pods = True
        for pod in sorted(self.pods, key=_get_creation_order):
            self.on_pod(None, pod)
        for static in list(self.static.pods.values()):
            self.static.sync_mirror_pod(key_of(static))
        for sandbox in list(self.runtime.sandboxes.values()):
            if sandbox.config.uid not in self.workers:
                self.workers[sandbox.config.uid] = PodWorker.for_orphan(self, sandbox)
                self.workers[sandbox.config.uid].terminate(
                    "it no longer exists in the API server", 1
                )

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        """Handle the addition, update or deletion of a pod on this node."""
        if not self.ready_for_pods or self.runtime_state.defer_update(old, new):
            return
        pod = new if new is not None else old
        shared = sharedinformers.get_shared_informers(self.world) if self.taken_over else None
        if new is not None and shared is not None and shared.is_frozen(new):
            return
        if pod is not None and is_mirror(pod) and not self.taken_over:
            self.static.on_mirror(old, new)
            return
        self.eviction.changed = True
        if old is not None and (new is None or uid_of(old) != uid_of(new)):
            worker = self.workers.get(uid_of(old))
            if worker is not None:
                worker.on_pod_removed(old)
        if new is not None:
            worker = self.workers.get(uid_of(new))
            if worker is None:
                worker = self.workers[uid_of(new)] = self.worker_class(self, new)
                self.note(pod=key_of(new), arrives=True)
                worker.on_pod_added()
            else:
                worker.update(new)

    def forget(self, worker: PodWorker) -> None:
        """Discard all state for a pod that has been cleaned up."""
        self.workers.pop(worker.uid, None)
        worker.release()
        self.prober.remove(worker.uid)
        self.restarts.remove_by_prefix(f"{worker.uid}/")
        self.images.forget_pod(worker.uid)
        self.objects.forget_pod(worker.uid)
        self.static.on_pod_cleaned_up(worker)

    def network_ready(self) -> None:
        """Wake the workers that were waiting for the pod network."""
        for worker in list(self.workers.values()):
            worker.wake("network")

    # The PLEG, which relists containers on a one-second tick if anything changed.

    def changed(self, pod_uid: str) -> None:
        """Schedule a relist because one of a pod's containers has exited."""
        self.changed_pods[pod_uid] = self.world.current
        self.flush_finished_logs()
        self.eviction.changed = True
        worker = self.workers.get(pod_uid)
        self.note(pod=worker.key if worker else pod_uid, gone=worker is None)
        if not self.relisting:
            self.relisting = True
            since = (self.now - self.relist_phase_ns) % SECOND
            self.after((SECOND - since) / SECOND, "relist")

    def relist(self) -> None:
        """Sync the pods that have changed since the last relist."""
        self.relisting = False
        changed = {uid: why for uid, why in self.changed_pods.items() if uid in self.workers}
        self.changed_pods = {}
        self.note(pods=[self.workers[uid].key for uid in changed])
        for number, (uid, why) in enumerate(changed.items()):
            if not number:
                self.follows(why)
            before = self.because(why if number else None)
            self.workers[uid].sync()
            self.because(before)

    def runtime_gone(self) -> None:
        """Handle the loss of the connection to the runtime."""
        self.runtime_state.on_disconnected()

    def runtime_back(self) -> None:
        """Handle the runtime becoming reachable again."""
        self.runtime_state.schedule_resume()

    def resume(self) -> None:
        """Resume syncing pods after a runtime outage."""
        self.runtime_state.resume()

    # Timers and responses, dispatched to the workers and managers.

    def wake(self, uid: str, why: str) -> None:
        """Wake a pod worker when its timer fires."""
        worker = self.workers.get(uid)
        if worker is not None:
            self.note(pod=worker.key, why=why)
            worker.wake(why)

    def worker_answer(self, response: Response, uid: str, reply: str, *context: Any) -> None:
        """Pass an API server response to the pod worker that made the request."""
        worker = self.workers.get(uid)
        if worker is not None:
            self.note(pod=worker.key, then=reply)
            worker.resolve_callback(reply)(response, *context)

    def worker_retry(self, uid: str, reply: str) -> None:
        """Retry an operation of a pod worker."""
        worker = self.workers.get(uid)
        if worker is not None:
            self.note(pod=worker.key, then=reply)
            worker.resolve_callback(reply)()

    def hook_over(self, uid: str, epoch: int, reply: str, context: tuple[Any, ...]) -> None:
        """Complete a sleep hook, or abandon a hook that has timed out."""
        worker = self.workers.get(uid)
        if worker is not None:
            self.note(pod=worker.key)
            worker.dispatch_response(epoch, reply, CallResult(True), *context)

    def probe(self, uid: str, container: str, kind: str) -> None:
        """Run a scheduled probe."""
        self.prober.run_probe((uid, container, kind))

    def probe_timeout(self, uid: str, container: str, kind: str, number: int) -> None:
        """Fail a probe that has timed out."""
        self.prober.on_timeout((uid, container, kind), number)

    def answered(self, token: Any, outcome: Any) -> None:
        """Dispatch the result of a network request made for a probe, hook or port forward."""
        if token[0] == "forward":
            self.forwarded(token, outcome)
        elif token[0] == "hook":
            _, uid, epoch, reply, context, target = token
            worker = self.workers.get(uid)
            if worker is not None:
                worker.dispatch_response(
                    epoch, reply, lifecycle_hooks.request_result(target, outcome), *context
                )
        else:
            self.prober.on_network_result(token, outcome)

    def refetch(self, uid: str) -> None:
        """Refresh a pod's mounted ConfigMaps and Secrets."""
        worker = self.workers.get(uid)
        if worker is not None:
            self.note(pod=worker.key)
            worker.mounting.refresh_volumes()

    def renew_tokens(self, uid: str) -> None:
        """Renew a pod's service account tokens."""
        worker = self.workers.get(uid)
        if worker is not None:
            self.note(pod=worker.key)
            worker.mounting.renew_tokens()

    # Device drivers.

    def driver_registered(self, driver: str, component: str) -> None:
        """Register a driver that has started on this node."""
        self.drivers.register(driver, component)

    def driver_gone(self, driver: str, component: str) -> None:
        """Unregister a driver that has exited."""
        self.drivers.unregister(driver, component)

    def wipe_devices(self, driver: str) -> None:
        """Clean up after a driver that has not come back."""
        self.drivers.wipe_resource_slices(driver)

    def claims_prepared(self, call: int, found: Obj, problem: str) -> None:
        """Handle a driver's response to a request to prepare claims."""
        self.drivers.on_driver_response(call, found, problem)

    def pull_next(self) -> None:
        """Start the next queued image pull."""
        self.images.pull_next()

    def image_removed(self, answer: CallResult) -> None:
        """Ignore the response to removing an unused image."""

    # Node status.

    def register(self) -> None:
        """Retry registering the node."""
        self.node.create_node()

    def renew_lease(self) -> None:
        """Renew the node's Lease."""
        self.node.renew_lease()

    def report_node(self) -> None:
        """Run the periodic checks and report the node's status."""
        self.after(10.0, "report_node", background=True)
        self.eviction.synchronize()
        self.image_gc.collect_if_due()
        self.runtime_state.record_gc_failures()
        self.static.scan()
        self.node.sync_network_plugin()
        self.node.sync_node_status()
        self.release(self.subject, Reason.STATUS_REPORT)
        self.eviction.update_holds()
        self.runtime_state.update_hold()

    def on_fault(self) -> None:
        self.eviction.on_fault()

    def is_impaired(self) -> bool:
        return not self.starting and self.node.failing

    def routine(self, verb: str, args: tuple[Any, ...]) -> RoutineTimer | None:
        if verb == "probe":
            return self.prober.routine(args)
        if verb == "refetch":
            worker = self.workers.get(args[0])
            if worker is None or not worker.mounting.is_up_to_date():
                return None
            return RoutineTimer(round(RESYNC_SECONDS * SECOND))
        return self.node.routine(verb)

    def awaits(self, verb: str, args: tuple[Any, ...]) -> bool:
        """Make settling wait for probes, however late they run (see `sim/running/settling.py`)."""
        return verb == "probe"

    def passed(self, verb: str, args: tuple[Any, ...], turns: int, due: int) -> None:
        if verb == "probe":
            self.prober.probes[args].run += turns
        elif verb == "report_node":
            self.node.skip_to(due)

    def file_changed(self, path: str) -> None:
        """Rescan the static pods and the network plugin after a file on the node's disk changes."""
        self.note(file=path)
        self.node.sync_network_plugin()
        machine_files.record_differences(self.runtime)
        self.static.scan()

    def reflect(self, key: str) -> None:
        """Retry creating the mirror pod for a static pod."""
        self.static.sync_mirror_pod(key)

    def shut_down(self, grace_seconds: int, critical_seconds: int) -> None:
        """Begin a graceful node shutdown."""
        self.shutdown.begin(grace_seconds, critical_seconds)

    def end_critical(self, longest_seconds: int) -> None:
        """Terminate critical pods after the grace period for regular pods has ended."""
        self.shutdown.end(critical=True, longest_seconds=longest_seconds)

    @staticmethod
    def tell(event: Event) -> str:
        return narration.tell(event)


def _get_creation_order(pod: Obj) -> tuple[str, str]:
    return get(pod, "metadata", "creationTimestamp", default=""), name_of(pod)
