"""Node registration, heartbeats and status reports.

The kubelet creates its Node at startup, or updates the status if the Node already exists. The node
is not ready until it has a pod network: spec.podCIDR, or in a cluster that you assemble yourself, a
network plugin's configuration. The heartbeat is a Lease that is renewed every 10 seconds. The
status is checked every 10 seconds and sent if it has changed or is 5 minutes old.

Upstream: pkg/kubelet/kubelet_node_status.go and k8s.io/component-helpers/apimachinery/lease.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from kubelab.api.client.events import EventRecorder
from kubelab.api.credentials.clientcmd import CONNECTION_FIELDS
from kubelab.api.helpers.cordons import CORDON_EVENT_REASONS, is_cordoned
from kubelab.api.helpers.origins import find_recovery_event, find_write_after
from kubelab.api.helpers.podstatus import is_true
from kubelab.api.objects import EMPTY, Obj, freeze, get, merge_fields
from kubelab.api.rest import Response
from kubelab.network import cni
from kubelab.network.load_balancer import is_manual
from kubelab.node.kubelet.images.image_gc import PERIOD_NS
from kubelab.node.kubelet.node import node_status
from kubelab.node.kubelet.status.inherited import merge_with_imported
from kubelab.node.runtime import machine_files
from kubelab.sim.kernel import SECOND, RoutineTimer, format_micro_timestamp
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject
from kubelab.sim.running import time_skip

if TYPE_CHECKING:
    from kubelab.node.kubelet.kubelet import Kubelet

RENEW_SECONDS = 10.0
STATUS_SECONDS = 10.0
REPORT_NS = 300 * SECOND
RETRY_SECONDS = 1.0
# The file that stores the pod CIDR so that it survives a restart.
CNI_DIRECTORY, CNI_FILE = cni.DIRECTORY, cni.BUILT_IN_FILE
# The Event reasons for when each pressure condition clears and when it is set.
PRESSURE_EVENT_REASONS = {
    "MemoryPressure": ("NodeHasSufficientMemory", "NodeHasInsufficientMemory"),
    "DiskPressure": ("NodeHasNoDiskPressure", "NodeHasDiskPressure"),
    "PIDPressure": ("NodeHasSufficientPID", "NodeHasInsufficientPID"),
}
STARTING_EVENT = ("Starting", "Starting kubelet.")


class NodeReporter:
    """Registers the node, renews its Lease and reports its status."""

    def __init__(self, kubelet: Kubelet) -> None:
        self.kubelet = kubelet
        self.node: Obj | None = None
        self.registered = False
        self.reported: Obj = EMPTY
        self.reported_ns = 0
        # The last report before the cluster was saved. If there is one, the start goes unannounced.
        self.saved_report_ns = 0
        # The inputs from which the reported status was computed.
        self.basis: tuple[Any, ...] = ()
        # The event that allowed an unreachable node to send heartbeats again.
        self.returned: int | None = None
        # The event of the first failed Lease renewal, for as long as renewals keep failing.
        self.first_failure_event: int | None = None
        # Whether the node was cordoned at the last check. A restarted kubelet announces it again.
        self.was_cordoned = False
        self.lease: Obj | None = None
        # Whether the last attempt to register the node or to renew its Lease failed.
        self.failing = False
        # For an adopted node, its imported status and the status that this kubelet would report.
        self.imported_status: Obj = EMPTY
        self.own: Obj = EMPTY
        # The range of the built-in pod network, and the file that it installs for that range.
        self.pod_cidr = ""
        self.built_in_files: dict[str, str] = {}
        self.plugin: cni.NetworkConfig | None = None
        # The pods that use or wait for each attached volume, by unique volume name.
        self.in_use: dict[str, dict[str, None]] = {}
        self.recorder = EventRecorder(kubelet, "kubelet", host=kubelet.node_name)

    @property
    def reference(self) -> Obj:
        """The reference to the node in Events."""
        return build_node_reference(self.kubelet.node_name, get(self.node, "metadata", "uid"))

    @property
    def ready(self) -> bool:
        """Whether pods can be assigned IP addresses."""
        return self.plugin is not None

    def observe_node(self) -> node_status.ObservedState:
        """Return the currently observed state of the node."""
        runtime = self.kubelet.runtime
        version = f"{runtime.prefix}Unknown" if runtime.stopped else runtime.version
        pressures = self.kubelet.eviction.get_pressure_conditions()
        return node_status.ObservedState(
            self.kubelet.address,
            version,
            self.ready,
            self.kubelet.runtime_state.get_runtime_errors(),
            pressures,
            self.kubelet.shutdown.begun,
            self.kubelet.addresses,
            self.kubelet.kernel.booted_ns,
            self.kubelet.config,
            self.kubelet.version,
        )

    # Registration.

    def register(self) -> None:
        """Set up the node's network and create the Node."""
        kubelet = self.kubelet
        if not self.saved_report_ns:
            self.recorder.event(self.reference, "Normal", *STARTING_EVENT)
        if not kubelet.kernel.pod_cidr:
            kubelet.runtime.disk.ensure_volume(CNI_DIRECTORY)
        pod_cidr = ""
        if not is_manual(kubelet.world):
            pod_cidr = get(kubelet.manifest, "spec", "podCIDR", default="") or self._load_pod_cidr()
        self.sync_network_plugin()
        self.set_pod_cidr(pod_cidr)
        if self.saved_report_ns:
            machine_files.record_differences(kubelet.runtime)
        kubelet.kernel.install_kubelet_chains()
        if not pod_cidr:
            self.configure_network()
        self.create_node()

    def resume(self) -> None:
        """Continue reporting for an adopted node, without any sign of a restart."""
        kubelet, since = self.kubelet, self.kubelet.since
        pod_cidr = get(kubelet.manifest, "spec", "podCIDR", default="")
        self.set_pod_cidr(pod_cidr if since is None else since.network)
        kubelet.kernel.install_kubelet_chains()
        self.registered = True
        self.reported, self.reported_ns = get(self.node, "status", default=EMPTY), kubelet.now
        self.was_cordoned = is_cordoned(self.node) if since is None else since.was_cordoned
        if since is not None:
            # A former hollow node keeps its status and reporting schedule.
            self.reported, self.reported_ns = since.reported, since.reported_ns
            lease = (node_status.LEASE, node_status.LEASE_NAMESPACE, kubelet.node_name)
            kubelet.get(*lease, reply="node.on_hollow_lease_fetched")
            for verb, due in (("renew_lease", since.renews_ns), ("report_node", since.looks_ns)):
                kubelet.after((due - kubelet.now) / SECOND, verb, background=True)
            return
        self.imported_status = self.reported
        self.sync_node_status()
        self.renew_lease()
        kubelet.after(STATUS_SECONDS, "report_node", background=True)

    def create_node(self) -> None:
        """Send the request that creates the Node."""
        kubelet = self.kubelet
        node = node_status.build_initial_node(
            kubelet.manifest, self.observe_node(), kubelet.timestamp
        )
        kubelet.note(node=kubelet.node_name, does="registers the node")
        self.reported, self.reported_ns = node["status"], kubelet.now
        kubelet.decide(Subject("Node", kubelet.node_name), "register-node")
        kubelet.create(node, reply="node.on_node_created")

    def on_node_created(self, response: Response) -> None:
        """Handle the result of creating the Node, and retry if it failed."""
        kubelet = self.kubelet
        if response.status == 409:
            kubelet.get("v1/Node", "", kubelet.node_name, reply="node.on_node_fetched")
        elif response.ok:
            self.begin()
        else:
            self._mark_failing()
            kubelet.world.differences.record_error(
                kubelet.world.current,
                "kubelet",
                kubelet.node_name,
                response.message,
                *CONNECTION_FIELDS,
            )
            kubelet.after(RETRY_SECONDS, "register", background=True)

    def _mark_failing(self) -> None:
        self.failing = True
        time_skip.resume_heartbeats(self.kubelet.world)

    def on_node_fetched(self, response: Response) -> None:
        """Continue from the status of a Node that was registered before a restart."""
        if not response.ok:
            self.kubelet.after(RETRY_SECONDS, "register", background=True)
            return
        self.reported = get(response.body, "status", default=EMPTY)
        if self.saved_report_ns:
            self.was_cordoned = is_cordoned(response.body)
        # Mark the status as stale so that it is sent again.
        self.reported_ns = self.saved_report_ns or self.kubelet.now - REPORT_NS
        self.begin()

    def begin(self) -> None:
        """Start the periodic reports once the node is registered."""
        kubelet = self.kubelet
        kubelet.promote()
        self.registered = True
        if not self.saved_report_ns:
            self.record_registration_events()
        self.saved_report_ns = 0
        self.sync_node_status()
        self.renew_lease()
        kubelet.after(STATUS_SECONDS, "report_node", background=True)

    def record_registration_events(self) -> None:
        """Record the Events that follow a node's registration."""
        for reason, message in list_registration_events(self.kubelet.node_name):
            self.recorder.event(self.reference, "Normal", reason, message)

    def on_node(self, old: Obj | None, new: Obj | None) -> None:
        """Handle an update to the Node object."""
        kubelet = self.kubelet
        before, self.node = self.list_attached_volumes(), new
        if any(row["status"] == "Unknown" for row in get(new, "status", "conditions", default=())):
            # The node was marked unreachable. Make the next check detect a difference and report.
            self.reported, self.basis = get(new, "status", default=EMPTY), ()
            written = find_write_after(kubelet.world, new or EMPTY, 0)
            self.returned = find_recovery_event(kubelet.world, written) or kubelet.world.current
            if until_ns := kubelet.find_next_report():
                kubelet.hold(kubelet.subject, Reason.STATUS_REPORT, until_ns=until_ns)
        else:
            kubelet.release(kubelet.subject, Reason.STATUS_REPORT)
        if self.list_attached_volumes() != before:
            for worker in self.kubelet.workers.values():
                if worker.mounting.pending:
                    self.kubelet.after(0, "wake", worker.uid, "a volume was attached")
        if new is not None and (
            extended := node_status.compute_extended_allocatable(kubelet.manifest, old, new)
        ):
            body = {"status": {"allocatable": extended}}
            kubelet.patch(
                "v1/Node", "", kubelet.node_name, body, "status", reply="node.on_status_patched"
            )
        if new is not None and not (self.pod_cidr or is_manual(kubelet.world)):
            cidr = get(new, "spec", "podCIDR", default="")
            if cidr:
                self.set_pod_cidr(cidr)
                if self.registered:
                    self.sync_node_status()
                self.kubelet.network_ready()

    def sync_network_plugin(self) -> None:
        """Follow the network plugin's configuration."""
        kubelet, is_built_in = self.kubelet, bool(self.pod_cidr)
        if not (is_built_in or is_manual(kubelet.world)) or not self._load_network_plugin():
            return
        if self.plugin is not None:
            if not is_built_in:
                self.configure_network(self.plugin.subnet)
            kubelet.network_ready()
        machine_files.record_differences(kubelet.runtime)
        if self.registered:
            self.sync_node_status()

    def _load_network_plugin(self) -> bool:
        """Read the CNI directory, and return whether the configuration has changed."""
        files, before = self.kubelet.runtime.disk.read_files(CNI_DIRECTORY), self.plugin
        is_intact = self.pod_cidr and files == self.built_in_files
        self.plugin = cni.NetworkConfig(self.pod_cidr) if is_intact else cni.load_config(files)
        if self.plugin == before:
            return False
        self.kubelet.kernel.cni_error = self.plugin.error if self.plugin else ""
        return True

    def set_pod_cidr(self, cidr: str) -> None:
        """Configure the built-in network, which installs its file when the node boots or joins."""
        if cidr:
            kubelet, self.pod_cidr = self.kubelet, cidr
            text = cni.format_built_in_config(cidr)
            self.built_in_files = {f"{CNI_DIRECTORY}/{CNI_FILE}": text}
            if kubelet.is_joining or kubelet.kernel.pod_cidr != cidr:
                kubelet.runtime.disk.ensure_volume(CNI_DIRECTORY)[CNI_FILE] = text
            kubelet.is_joining = False
            self._load_network_plugin()
            self.kubelet.note(pod_cidr=cidr)
            cidrs = tuple(get(self.node or EMPTY, "spec", "podCIDRs", default=()))
            second = next((other for other in cidrs if other != cidr), "")
            self.configure_network(cidr, second)
            if kubelet.incarnation:
                machine_files.record_differences(kubelet.runtime)

    def _load_pod_cidr(self) -> str:
        """Return the pod CIDR saved before a restart, or an empty string."""
        kubelet = self.kubelet
        if kubelet.kernel.pod_cidr and not kubelet.is_joining:
            return kubelet.kernel.pod_cidr
        plugin = cni.load_config(kubelet.runtime.disk.read_files(CNI_DIRECTORY))
        return plugin.subnet if plugin else ""

    def configure_network(self, cidr: str = "", second_cidr: str = "") -> None:
        """Configure the node's IP addresses and pod CIDRs in its kernel."""
        kubelet = self.kubelet
        second = kubelet.addresses[1] if len(kubelet.addresses) > 1 else ""
        kubelet.kernel.configure(kubelet.address, cidr, second, second_cidr)

    # Status.

    def sync_node_status(self) -> None:
        """Send the node's status if it has changed or is stale."""
        kubelet = self.kubelet
        if self._has_cordon_changed():
            self.was_cordoned = not self.was_cordoned
            self.record_status_change(CORDON_EVENT_REASONS[self.was_cordoned])
        old = not self.reported or kubelet.now - self.reported_ns >= REPORT_NS
        images = tuple(kubelet.runtime.images.images.values())
        basis = (self.observe_node(), kubelet.manifest, images, tuple(sorted(self.in_use)))
        if basis == self.basis and not old:
            return
        base = self.reported or get(self.node or EMPTY, "status", default=EMPTY)
        status = node_status.build_status(
            kubelet.manifest, base, self.observe_node(), kubelet.timestamp
        )
        status = merge_fields(
            status,
            images=node_status.build_image_list(images) or None,
            volumesAttached=None,
            volumesInUse=sorted(self.in_use) or None,
        )
        if self.imported_status:
            adopting = any(worker.adopting.due for worker in kubelet.workers.values())
            self.own = status if adopting or not self.own else self.own
            status = merge_with_imported(status, self.own, self.imported_status)
        plain = node_status.without_heartbeats
        self.basis = basis
        if not old and plain(status) == plain(self.reported):
            return
        if self.first_failure_event is not None:
            self.returned = (
                find_recovery_event(kubelet.world, self.first_failure_event) or self.returned
            )
        kubelet.follows(self.returned)
        self.returned = None
        before, was_ready, ready = (
            self.reported,
            is_true(self.reported, "Ready"),
            is_true(status, "Ready"),
        )
        booted = get(before, "nodeInfo", "bootID")
        if booted not in (None, boot := get(status, "nodeInfo", "bootID")):
            text = f"Node {kubelet.node_name} has been rebooted, boot id: {boot}"
            self.recorder.event(self.reference, "Warning", "Rebooted", text)
        self.reported, self.reported_ns = status, kubelet.now
        kubelet.note(node=kubelet.node_name, ready=ready, reported=True)
        kubelet.decide(Subject("Node", kubelet.node_name), "report-node-status")
        if ready != was_ready:
            self.record_status_change("NodeReady" if ready else "NodeNotReady")
        for condition, (none, some) in PRESSURE_EVENT_REASONS.items():
            if _get_condition_status(status, condition) != (
                _get_condition_status(before, condition) or "False"
            ):
                self.record_status_change(some if is_true(status, condition) else none)
        # Addresses are merged by type, which is not unique on a dual-stack node, so replace them.
        addresses = [*status["addresses"], {"$patch": "replace"}]
        # Clear empty fields every time, because the report that first cleared them may have been
        # lost.
        empty = dict.fromkeys(field for field in ("images", "volumesInUse") if field not in status)
        body: dict[str, Any] = {**status, "addresses": addresses, **empty}
        kubelet.patch(
            "v1/Node",
            "",
            kubelet.node_name,
            {"status": body},
            "status",
            reply="node.on_status_patched",
        )

    def _has_cordon_changed(self) -> bool:
        return self.node is not None and is_cordoned(self.node) != self.was_cordoned

    # Attached volumes.

    def list_attached_volumes(self) -> Sequence[Obj]:
        """Return the volumes that the attach/detach controller has attached to this node."""
        rows: Sequence[Obj] = get(self.node or EMPTY, "status", "volumesAttached", default=())
        return rows

    def mark_volume_in_use(self, unique: str, uid: str) -> None:
        """Report a volume as in use by a pod. This must happen before the volume is mounted."""
        users = self.in_use.setdefault(unique, {})
        if not users and self.registered:
            users[uid] = None
            self.sync_node_status()
        users[uid] = None

    def release(self, uid: str) -> None:
        """Release all of a pod's volumes."""
        freed = False
        for unique, users in list(self.in_use.items()):
            if users.pop(uid, "") is None and not users:
                del self.in_use[unique]
                freed = True
        if freed and self.registered:
            self.kubelet.promote()
            self.sync_node_status()

    def routine(self, verb: str) -> RoutineTimer | None:
        """Describe heartbeats and unchanged status checks as routines that a time skip can omit."""
        if verb == "renew_lease" and self.lease is not None:
            return RoutineTimer(
                round(RENEW_SECONDS * SECOND), self.kubelet.login_ends or None, free=True
            )
        must_report = not self.basis or not self.reported_ns or self._has_cordon_changed()
        if verb == "report_node" and not must_report and not self.observe_node().pressures:
            gc = self.kubelet.image_gc
            ends = None if gc.is_below_threshold() else gc.looked_ns + PERIOD_NS
            marks = (self.reported_ns + REPORT_NS, REPORT_NS)
            return RoutineTimer(round(STATUS_SECONDS * SECOND), ends, marks=marks)
        return None

    def skip_to(self, due: int) -> None:
        """Account for skipped status checks, keeping periodic work on its original schedule."""
        last = due - round(STATUS_SECONDS * SECOND)
        self.reported_ns = get_last_run_time(self.reported_ns, last, REPORT_NS)
        gc = self.kubelet.image_gc
        gc.skip_to(get_last_run_time(gc.looked_ns, last, PERIOD_NS))

    def record_status_change(self, reason: str) -> None:
        """Record an Event for a change in the node's status."""
        self.kubelet.promote()
        message = format_status_change_message(self.kubelet.node_name, reason)
        self.recorder.event(self.reference, "Normal", reason, message)

    def on_status_patched(self, response: Response) -> None:
        """Retry a failed status report. A deleted Node returns only when the kubelet restarts."""
        if not response.ok and response.status != 404:
            self.reported_ns = 0

    # The Lease.

    def renew_lease(self) -> None:
        """Create or renew the Lease, and schedule the next renewal."""
        kubelet = self.kubelet
        kubelet.after(RENEW_SECONDS, "renew_lease", background=True)
        now = format_micro_timestamp(kubelet.now)
        if self.lease is None:
            uid = get(self.node or EMPTY, "metadata", "uid", default="")
            kubelet.create(
                node_status.build_lease(kubelet.node_name, uid, now), reply="node.on_lease_written"
            )
            return
        self.send_lease(self.lease)

    def send_lease(self, lease: Obj) -> None:
        """Update the Lease with the current time."""
        kubelet = self.kubelet
        spec = merge_fields(lease["spec"], renewTime=format_micro_timestamp(kubelet.now))
        kubelet.update(merge_fields(lease, spec=spec), reply="node.on_lease_written")

    def on_lease_written(self, response: Response) -> None:
        """Handle the result of a renewal. A missing Lease is recreated and a conflicting one
        reread.
        """
        kubelet = self.kubelet
        if response.ok:
            if self.first_failure_event is not None:
                self.returned = find_recovery_event(kubelet.world, self.first_failure_event)
            self.lease, self.first_failure_event, self.failing = response.body, None, False
        elif response.status in (404, 409):
            self.lease = None
            if response.status == 409:
                name = kubelet.node_name
                kubelet.get(
                    "coordination.k8s.io/v1/Lease",
                    "kube-node-lease",
                    name,
                    reply="node.on_lease_fetched",
                )
        else:
            self._mark_failing()
            self.first_failure_event = self.first_failure_event or kubelet.world.current

    def on_hollow_lease_fetched(self, response: Response) -> None:
        """Store the Lease that was renewed while this node was hollow."""
        if response.ok:
            self.lease = response.body

    def on_lease_fetched(self, response: Response) -> None:
        """Renew an existing Lease, such as one created before a restart."""
        if response.ok:
            self.lease = response.body
            self.send_lease(response.body)


def build_node_reference(node: str, uid: str | None = None) -> Obj:
    """Return the reference that a kubelet uses for its node in Events.

    Until the kubelet has seen its Node, the name stands in for the UID, so that `kubectl describe
    node` finds those Events too.
    """
    metadata = {"name": node, "uid": uid or node}
    return freeze(  # type: ignore[no-any-return]
        {
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": metadata,
        }
    )


def format_status_change_message(node: str, reason: str) -> str:
    """Return the Event message for a change in a node's status."""
    return f"Node {node} status is now: {reason}"


def list_registration_events(node: str) -> list[tuple[str, str]]:
    """Return the reasons and messages of the Events that follow a node's registration."""
    healthy = [none for none, _ in PRESSURE_EVENT_REASONS.values()]
    limit = "Updated Node Allocatable limit across pods"
    return [
        *((name, format_status_change_message(node, name)) for name in healthy),
        ("NodeAllocatableEnforced", limit),
    ]


def _get_condition_status(status: Obj, type_: str) -> str:
    """Return a condition's status (`True`, `False` or `Unknown`), or an empty string if absent."""
    rows = get(status, "conditions", default=())
    return next((str(row["status"]) for row in rows if row["type"] == type_), "")


def get_last_run_time(then_ns: int, turn_ns: int, apart_ns: int) -> int:
    """Return when a task that repeats every `apart_ns` last ran, given a run at `then_ns`.

    The task runs at the first status check after it becomes due. `turn_ns` is the time of the most
    recent check.
    """
    step = round(STATUS_SECONDS * SECOND)
    late = turn_ns - then_ns - apart_ns
    if late < 0:
        return then_ns
    first = turn_ns - late // step * step
    return first + (turn_ns - first) // apart_ns * apart_ns
