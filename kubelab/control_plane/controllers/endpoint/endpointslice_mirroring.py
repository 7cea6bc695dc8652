"""The EndpointSlice mirroring controller: copy manually managed Endpoints to slices.

No controller finds the addresses of a Service without a selector, so the user writes an Endpoints
object with the Service's name. Because kube-proxy and CoreDNS read only slices, each subset is
mirrored into one slice per IP family, owned by the Endpoints object. At most 1,000 addresses are
mirrored per subset. Services with a selector and objects labeled
`endpointslice.kubernetes.io/skip-mirror` are skipped.

Upstream: pkg/controller/endpointslicemirroring.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.client.controller import Controller
from kubelab.api.client.workqueue import RetryPolicy
from kubelab.api.objects import (
    NOTHING,
    Obj,
    annotations_of,
    freeze,
    key_of,
    labels_of,
    name_of,
    namespace_of,
)
from kubelab.control_plane.controllers.endpoint.endpointslice_controller import (
    MANAGED_BY,
    SERVICE_NAME,
)
from kubelab.control_plane.controllers.endpoint.service_pods import TRIGGER
from kubelab.control_plane.controllers.util.pods import is_terminating, new_controller_ref
from kubelab.sim.records.reason_names import DecisionReason

MANAGER = "endpointslicemirroring-controller.k8s.io"
MAX_ENDPOINTS_PER_SUBSET = 1000
# Annotations that apply only to the Endpoints object and are not copied.
ANNOTATIONS_TO_SKIP = ("kubectl.kubernetes.io/last-applied-configuration", TRIGGER)
SKIP = "endpointslice.kubernetes.io/skip-mirror"


def index_by_endpoints(slice_: Obj) -> str:
    """Index mirrored slices by the key of their Endpoints object."""
    labels = labels_of(slice_)
    if labels.get(MANAGED_BY) != MANAGER or not labels.get(SERVICE_NAME):
        return ""
    return f"{namespace_of(slice_)}/{labels[SERVICE_NAME]}"


class EndpointSliceMirroringController(Controller):
    """Mirrors the Endpoints of Services that have no selector."""

    name = "endpointslicemirroring"
    subject_kind = "Endpoints"
    account = "endpointslicemirroring-controller"
    retries = RetryPolicy(1, 100, times=15)

    def begin(self) -> None:
        self.services = self.watch("v1/Service", "on_object")
        self.endpoints = self.watch("v1/Endpoints", "on_object")
        self.slices = self.watch("discovery.k8s.io/v1/EndpointSlice", "on_slice")
        self.slices.index("mirror", index_by_endpoints)

    def event_source(self) -> str:
        return "endpoint-slice-mirroring-controller"

    def on_object(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a changed Service or Endpoints object if it is, or should be, mirrored."""
        obj = new if new is not None else old
        assert obj is not None
        key = key_of(obj)
        if self._should_mirror(key) or self.slices.get_by_index("mirror", key):
            self.enqueue(key)

    def on_slice(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the source of a mirrored slice that was modified or deleted."""
        if old is not None and index_by_endpoints(old):
            self.enqueue(index_by_endpoints(old))

    def _should_mirror(self, key: str) -> bool:
        """Check whether an Endpoints object should be mirrored."""
        service, endpoints = self.services.get(key), self.endpoints.get(key)
        if service is None or endpoints is None or service["spec"].get("selector"):
            return False
        return labels_of(endpoints).get(SKIP) != "true" and not is_terminating(endpoints)

    def sync(self, key: str) -> None:
        """Reconcile the mirrored slices of one Endpoints object."""
        existing = list(self.slices.get_by_index("mirror", key))
        endpoints = self.endpoints.get(key)
        desired = []
        if endpoints is not None and self._should_mirror(key):
            desired = [
                mirror
                for subset in endpoints.get("subsets") or ()
                for family in ("IPv4", "IPv6")
                if (mirror := self._build_slice(endpoints, subset, family)) is not None
            ]
        self.note(act="—")
        for new in desired:
            family = [item for item in existing if item["addressType"] == new["addressType"]]
            same = next((item for item in family if item["ports"] == new["ports"]), None)
            old = same if same is not None else next(iter(family), None)
            if old is None:
                self.decide_also(DecisionReason.MIRROR_ENDPOINTS, verb="create")
                self.create(new)
                continue
            existing.remove(old)
            metadata = {**old["metadata"], "labels": labels_of(new)}
            metadata.pop("annotations", None)
            if annotations_of(new):
                metadata["annotations"] = annotations_of(new)
            changed = freeze({**new, "metadata": metadata})
            if changed != old:
                self.decide_also(DecisionReason.MIRROR_ENDPOINTS, verb="update")
                self.update(changed)
        for item in existing:
            self.decide_also(DecisionReason.MIRROR_ENDPOINTS, verb="delete")
            self.delete("discovery.k8s.io/v1/EndpointSlice", namespace_of(item), name_of(item))
        self.note(desired=len(desired), current=len(existing))

    def _build_slice(self, endpoints: Obj, subset: Obj, family: str) -> Obj | None:
        """Build the slice for one subset and IP family, or return None if it has no addresses."""
        rows: list[dict[str, Any]] = []
        for field, ready in (("addresses", True), ("notReadyAddresses", False)):
            for address in subset.get(field) or NOTHING:
                if (":" in address["ip"]) is not (family == "IPv6"):
                    continue
                row = {"addresses": [address["ip"]], "conditions": {"ready": ready}}
                names = ("hostname", "nodeName", "targetRef")
                rows.append(row | {name: address[name] for name in names if name in address})
        if not rows:
            return None
        ports = [{"name": "", "protocol": "TCP", **port} for port in subset.get("ports") or NOTHING]
        owned = {MANAGED_BY: MANAGER, SERVICE_NAME: name_of(endpoints)}
        annotations = {
            name: text
            for name, text in annotations_of(endpoints).items()
            if name not in ANNOTATIONS_TO_SKIP
        }
        return freeze(  # type: ignore[no-any-return]
            {
                "apiVersion": "discovery.k8s.io/v1",
                "kind": "EndpointSlice",
                "metadata": {
                    "generateName": f"{name_of(endpoints)}-",
                    "namespace": namespace_of(endpoints),
                    "labels": {**labels_of(endpoints), **owned},
                    "ownerReferences": [new_controller_ref(endpoints)],
                    **({"annotations": annotations} if annotations else {}),
                },
                "addressType": family,
                "endpoints": rows[:MAX_ENDPOINTS_PER_SUBSET],
                "ports": ports,
            }
        )
