"""The Kubernetes example DRA driver, which offers simulated GPUs on each node that runs its pod.

On startup, the driver registers with the kubelet and publishes a ResourceSlice that is owned by the
node. It restores the slice if it is modified or deleted. When the kubelet asks it to prepare a
claim, it returns environment variables for the containers, where a real driver would provide a
device.

`NUM_DEVICES` sets the number of GPUs, and `DRIVER_NAME` sets the name of the driver. It also serves
devices that other clients publish under that name. Other device types, partitions and health checks
are not simulated.

Upstream: sigs.k8s.io/dra-example-driver.
"""

from __future__ import annotations

import hashlib
from pathlib import Path
from typing import TYPE_CHECKING, Any

from kubelab.addons.devices import narration, sharing
from kubelab.api.client.client import Client
from kubelab.api.helpers.devices import SLICE
from kubelab.api.objects import EMPTY, Obj, freeze, get, uid_of
from kubelab.api.rest import Response
from kubelab.node.runtime.hosted import HostedProgram
from kubelab.sim.kernel import Event
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.node.runtime.process import Process

# Install the driver with `c.apply(str(MANIFEST))`.
MANIFEST = Path(__file__).with_name("driver.yaml")
COMMAND = "dra-example-kubeletplugin"
MEMORY, COMPUTE = "80Gi", "100"
# The delay between a change to the published slice and its reconciliation.
SYNC_SECONDS = 30.0
# The devices of a claim, each with its request name and environment variables.
PreparedDevices = tuple[tuple[str, tuple[tuple[str, str], ...]], ...]


class DeviceDriver(Client):
    """One driver process, named `dra-driver/<driver>/<node>`."""

    def __init__(self, name: str, process: Process, servers: tuple[str, ...], user: str) -> None:
        super().__init__(name, servers=servers, agent=COMMAND, user=user)
        env = process.env
        self.node = env.get("NODE_NAME") or process.runtime.node
        self.driver = get_driver_name(process)
        self.count = int(env.get("NUM_DEVICES") or 8)
        self.publishing = False
        self.timer: int | None = None

    def start(self) -> None:
        super().start()
        self.send(f"kubelet/{self.node}", "driver_registered", self.driver, self.name)
        self.slices = self.inform(SLICE, selector=f"spec.nodeName={self.node}")
        self.slices.add_event_handler("on_slice")

    def stop(self) -> None:
        super().stop()
        self.send(f"kubelet/{self.node}", "driver_gone", self.driver, self.name)

    @staticmethod
    def tell(event: Event) -> str:
        return narration.tell(event)

    # Publishing devices.

    def informed(self, informer: str) -> None:
        """Publish the devices once the existing slices are known."""
        self.publish()

    def on_slice(self, old: Obj | None, new: Obj | None) -> None:
        """Schedule a reconciliation when a slice is modified or deleted."""
        if old is not None and self.timer is None and not self.publishing:
            self.timer = self.after(SYNC_SECONDS, "publish")

    def publish(self) -> None:
        """Create or update the ResourceSlice, unless it is already correct."""
        self.timer = None
        if not self.count or self.publishing:
            return
        devices = [self._make_gpu(number) for number in range(self.count)]
        for known in self.slices:
            if known["spec"]["pool"]["name"] == self.node and self._is_own_slice(known):
                if known["spec"].get("devices") != devices:
                    self.note(publishes=self.count)
                    self.decide(Subject("Node", self.node), "publish-devices", count=self.count)
                    spec = {**known["spec"], "devices": devices}
                    self.update(freeze({**known, "spec": spec}), reply="on_published")
                return
        self.publishing = True
        self.get("v1/Node", "", self.node, reply="on_node_fetched")

    def _is_own_slice(self, known: Obj) -> bool:
        return bool(known["spec"]["driver"] == self.driver)

    def on_node_fetched(self, response: Response) -> None:
        """Create the ResourceSlice, now that the UID of its owner Node is known."""
        if not response.ok:
            self.publishing = False
            self.timer = self.after(SYNC_SECONDS, "publish")
            return
        owner = {
            "apiVersion": "v1",
            "kind": "Node",
            "name": self.node,
            "uid": uid_of(response.body),
            "controller": True,
        }
        self.note(publishes=self.count)
        self.decide(Subject("Node", self.node), "publish-devices", count=self.count)
        self.create(
            freeze(
                {
                    "apiVersion": "resource.k8s.io/v1",
                    "kind": "ResourceSlice",
                    "metadata": {
                        "generateName": f"{self.node}-{self.driver}-",
                        "ownerReferences": [owner],
                    },
                    "spec": {
                        "driver": self.driver,
                        "nodeName": self.node,
                        "pool": {"name": self.node, "generation": 1, "resourceSliceCount": 1},
                        "devices": [self._make_gpu(number) for number in range(self.count)],
                    },
                }
            ),
            reply="on_published",
        )

    def on_published(self, response: Response) -> None:
        """Schedule a retry if the slice could not be written."""
        self.publishing = False
        if not response.ok:
            self.timer = self.after(SYNC_SECONDS, "publish")

    def _make_gpu(self, number: int) -> dict[str, Any]:
        digits = hashlib.sha256(f"{self.node}/{number}".encode()).hexdigest()
        ends = ((0, 8), (8, 12), (12, 16), (16, 20), (20, 32))
        return {
            "name": f"gpu-{number}",
            "attributes": {
                "driverVersion": {"version": "1.0.0"},
                "index": {"int": number},
                "model": {"string": "LATEST-GPU-MODEL"},
                "uuid": {"string": f"gpu-{'-'.join(digits[a:b] for a, b in ends)}"},
            },
            "capacity": {"compute": {"value": COMPUTE}, "memory": {"value": MEMORY}},
        }

    # Requests from the kubelet.

    def prepare(self, kubelet: str, call: int, claims: tuple[Obj, ...]) -> None:
        """Prepare the devices of claims, and reply with the environment variables for their
        containers.
        """
        prepared: dict[str, PreparedDevices] = {}
        problem = ""
        for claim in claims:
            try:
                prepared[claim["metadata"]["name"]] = self._prepare_claim(claim)
            except sharing.SharingError as error:
                name, uid = claim["metadata"]["name"], uid_of(claim)
                problem = (
                    f"NodePrepareResources failed for ResourceClaim {name}: error preparing "
                    f"devices for claim {uid}: prepare failed: {error}"
                )
                break
        self.note(claims=[claim["metadata"]["name"] for claim in claims], problem=problem)
        self.send(kubelet, "claims_prepared", call, Obj(prepared), problem)

    def _prepare_claim(self, claim: Obj) -> PreparedDevices:
        devices = claim["status"]["allocation"]["devices"]
        known = {
            row["name"]
            for resource_slice in self.slices
            if self._is_own_slice(resource_slice)
            for row in resource_slice["spec"].get("devices") or ()
        }
        admin = any(row.get("adminAccess") for row in devices["results"])
        prepared = []
        for row in devices["results"]:
            if row["driver"] != self.driver:
                continue
            name = row["device"]
            if name not in known:
                raise sharing.SharingError(f"requested device is not allocatable: {name}")
            short = name.removeprefix("gpu-").upper().replace("-", "_")
            whole = name.upper().replace("-", "_")
            env = [
                ("KUBERNETES_NODE_NAME", self.node),
                ("DRA_RESOURCE_DRIVER_NAME", self.driver),
                (f"GPU_DEVICE_{whole}_RESOURCE_CLAIM", uid_of(claim)),
                ("DRA_ADMIN_ACCESS", str(admin).lower()),
                (f"GPU_DEVICE_{short}", name),
                *sharing.get_sharing_env(
                    f"GPU_DEVICE_{short}", self._find_parameters(devices, row)
                ),
            ]
            prepared.append((row["request"], tuple(env)))
        return tuple(prepared)

    def _find_parameters(self, devices: Obj, row: Obj) -> Any:
        """Return the parameters of the last configuration that applies to a request."""
        parameters = None
        for config in devices.get("config") or ():
            named = config.get("requests") or ()
            base = row["request"].partition("/")[0]
            applies = not named or row["request"] in named or base in named
            if applies and get(config, "opaque", "driver") == self.driver:
                parameters = get(config, "opaque", "parameters", default=EMPTY)
        return parameters


class DriverProgram(HostedProgram):
    """The driver's container program, which notifies the kubelet when it exits."""

    def end(self, world: Any) -> None:
        if self.component in world.components:
            world.stop_component(self.component)
        super().end(world)


def get_driver_name(process: Process) -> str:
    """Return the name of the driver that a container runs."""
    profile = process.env.get("DEVICE_PROFILE") or "gpu"
    return process.env.get("DRIVER_NAME") or f"{profile}.example.com"
