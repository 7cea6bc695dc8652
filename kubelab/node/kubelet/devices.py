"""Dynamic resource allocation (DRA) on a node: device drivers and the devices of each pod.

A driver registers when its pod starts. Before a pod's sandbox is created, its claims must be
allocated and reserved for it. The drivers then prepare the devices and return environment variables
for the containers that use them. Failures are reported in an Event and retried. If a driver is gone
for 30 seconds, its ResourceSlices for this node are deleted.

Upstream: pkg/kubelet/cm/dra. Unpreparing devices is not simulated.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.api.helpers import devices
from kubelab.api.helpers.devices import SLICE, ClaimError
from kubelab.api.kinds import get_by_qualified_name
from kubelab.api.objects import NOTHING, Obj, get, name_of, namespace_of, uid_of
from kubelab.api.rest import build_url
from kubelab.node.kubelet.object_cache import ObjectRef

if TYPE_CHECKING:
    from kubelab.node.kubelet.kubelet import Kubelet
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

WIPE_SECONDS = 30.0


class DriverRegistry:
    """The registered DRA drivers, mapping each name to its component."""

    def __init__(self, kubelet: Kubelet) -> None:
        self.kubelet = kubelet
        self.registered: dict[str, str] = {}
        # Pending calls, each with the pod's UID, the worker's epoch and the driver.
        self.calls: dict[int, tuple[str, int, str]] = {}
        self.last_call = 0

    def register(self, driver: str, component: str) -> None:
        """Register a driver that has started."""
        self.registered[driver] = component
        self.kubelet.note(driver=driver)

    def unregister(self, driver: str, component: str) -> None:
        """Unregister a driver, and schedule a cleanup in case no replacement starts."""
        if self.registered.get(driver) == component:
            del self.registered[driver]
            self.kubelet.note(driver=driver)
            self.kubelet.after(WIPE_SECONDS, "wipe_devices", driver, background=True)

    def wipe_resource_slices(self, driver: str) -> None:
        """Delete a driver's ResourceSlices unless it has registered again."""
        self.kubelet.note(driver=driver, back=driver in self.registered)
        if driver not in self.registered:
            selector = f"spec.nodeName={self.kubelet.node_name},spec.driver={driver}"
            query = Obj(fieldSelector=selector)
            self.kubelet.request("DELETE", build_url(get_by_qualified_name(SLICE)), query=query)

    def request_preparation(self, worker: PodWorker, driver: str, claims: list[Obj]) -> None:
        """Ask a driver to prepare claims for a pod."""
        kubelet = self.kubelet
        self.last_call += 1
        self.calls[self.last_call] = (worker.uid, worker.epoch, driver)
        kubelet.send(
            self.registered[driver], "prepare", kubelet.name, self.last_call, tuple(claims)
        )

    def on_driver_response(self, call: int, found: Obj, problem: str) -> None:
        """Pass a driver's result or error to the pod's worker."""
        uid, epoch, driver = self.calls.pop(call, ("", 0, ""))
        worker = self.kubelet.workers.get(uid)
        if worker is not None and worker.epoch == epoch:
            self.kubelet.note(pod=worker.key, driver=driver, problem=problem)
            worker.preparing.on_driver_result(found, problem)

    def on_driver_unreachable(self, call: int) -> None:
        """Fail a call because the driver can no longer be reached."""
        driver = self.calls[call][2]
        self.registered.pop(driver, None)
        self.on_driver_response(call, Obj(), format_not_registered_message(driver))


def format_not_registered_message(driver: str) -> str:
    """Return the error message for a driver that is not registered on the node."""
    return f"DRA driver {driver} is not registered"


class DevicePreparer:
    """Prepares the devices of one pod."""

    def __init__(self, worker: PodWorker) -> None:
        self.worker = worker
        self.done = not worker.pod["spec"].get("resourceClaims")
        # For each claim, the request name and environment variables of each device.
        self.variables: dict[str, Any] = {}
        self.open = 0
        self.problem = ""

    def begin(self) -> None:
        """Fetch the pod's claims and then prepare them."""
        worker = self.worker
        try:
            refs = [
                ObjectRef("ResourceClaim", namespace_of(worker.pod), use.name)
                for use in devices.iter_claims(worker.pod)
            ]
        except ClaimError as error:
            self._fail(str(error))
            return
        if worker.kubelet.objects.fetch(worker, refs, "preparing.on_claims_fetched"):
            self.on_claims_fetched()

    def on_claims_fetched(self) -> None:
        """Ask the drivers to prepare the fetched claims."""
        worker, drivers = self.worker, self.worker.kubelet.drivers
        wanted: dict[str, list[Obj]] = {}
        try:
            for use in devices.iter_claims(worker.pod):
                claim = self._get_usable_claim(use)
                for row in get(claim, "status", "allocation", "devices", "results"):
                    driver_claims = wanted.setdefault(row["driver"], [])
                    if claim not in driver_claims:
                        driver_claims.append(claim)
        except ClaimError as error:
            self._fail(str(error))
            return
        missing = [driver for driver in wanted if driver not in drivers.registered]
        if missing and worker.kubelet.taken_over:
            # An adopted node may run drivers that never registered with this kubelet.
            wanted = {driver: rows for driver, rows in wanted.items() if driver not in missing}
        elif missing:
            self._fail(format_not_registered_message(missing[0]))
            return
        self.open, self.problem = len(wanted), ""
        for driver, claims in wanted.items():
            drivers.request_preparation(worker, driver, claims)
        if not wanted:
            self._finish()

    def _get_usable_claim(self, use: devices.ClaimReference) -> Obj:
        """Return a claim after checking that the pod may use it. Raises ClaimError."""
        pod = self.worker.pod
        ref = ObjectRef("ResourceClaim", namespace_of(pod), use.name)
        claim = self.worker.kubelet.objects.get(ref)
        if claim is None:
            why = f'resourceclaims.resource.k8s.io "{use.name}" not found'
            raise ClaimError(f"fetch ResourceClaim {use.name}: {why}")
        if use.made:
            devices.check_owner(pod, claim)
        if not devices.is_reserved(claim, pod) or devices.get_allocation(claim) is None:
            raise ClaimError(
                f"pod {name_of(pod)} ({uid_of(pod)}) is not allowed to use ResourceClaim "
                f"{use.name} ({uid_of(claim)})"
            )
        return claim

    def on_driver_result(self, found: Obj, problem: str) -> None:
        """Record one driver's result, and continue once all drivers have responded."""
        self.open -= 1
        self.problem = self.problem or problem
        for claim, rows in found.items():
            self.variables[claim] = (*self.variables.get(claim, ()), *rows)
        if self.open:
            return
        if self.problem:
            self._fail(self.problem)
        else:
            self._finish()

    def _finish(self) -> None:
        self.done = True
        self.worker.record_progress()
        self.worker.advance()

    def _fail(self, why: str) -> None:
        worker = self.worker
        self.variables = {}
        text = f"Failed to prepare dynamic resources: prepare dynamic resources: {why}"
        worker.record_event("Warning", "FailedPrepareDynamicResources", text)
        worker.record_setup_failure("devices", why)

    def get_device_env(self, container: Obj) -> dict[str, str]:
        """Return the environment variables for the devices that a container uses."""
        result: dict[str, str] = {}
        names = {use.entry: use.name for use in devices.list_resolved_claims(self.worker.pod)}
        for row in get(container, "resources", "claims", default=NOTHING):
            wanted = row.get("request")
            for request, variables in self.variables.get(names.get(row["name"], ""), ()):
                if not wanted or wanted in (request, request.partition("/")[0]):
                    result.update(variables)
        return result
