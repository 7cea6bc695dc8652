"""The endpoints controller: maintain the legacy Endpoints object of each Service.

Like the EndpointSlice controller, it tracks the pods that a Service selects. However, it writes all
ready and unready addresses into a single object named after the Service. The addresses are sorted,
limited to 1,000, and come only from the Service's primary IP family. Terminating pods are omitted.
kube-proxy no longer reads Endpoints, but users and older programs do.

Upstream: pkg/controller/endpoint and pkg/api/v1/endpoints (RepackSubsets).
"""

from __future__ import annotations

from typing import Any

from kubelab.api.client.workqueue import RetryPolicy
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import (
    NOTHING,
    Obj,
    annotations_of,
    freeze,
    get,
    key_of,
    labels_of,
    name_of,
    namespace_of,
)
from kubelab.api.rest import Response
from kubelab.control_plane.controllers.endpoint.service_pods import (
    HEADLESS,
    PodFollower,
    build_hostname_field,
    build_labels,
    build_metadata,
    build_target_ref,
    decide_endpoints,
    get_pod_ip_for_family,
    is_headless,
    resolve_pod_ports,
)
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.sim.records.reason_names import DecisionReason

MANAGED_BY = "endpoints.kubernetes.io/managed-by"
MANAGER = "endpoint-controller"
OVER_CAPACITY = "endpoints.kubernetes.io/over-capacity"
MAX_CAPACITY = 1000


class EndpointsController(PodFollower):
    """Maintains the Endpoints object of each Service that has a selector."""

    name = "endpoints"
    subject_kind = "Service"
    account = "endpoint-controller"
    retries = RetryPolicy(times=15)

    def begin(self) -> None:
        self.follow()
        self.endpoints = self.watch("v1/Endpoints", "on_endpoints")

    def event_source(self) -> str:
        return "endpoint-controller"

    def on_endpoints(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a Service whose Endpoints object was modified or deleted."""
        if old is not None and key_of(old) in self.matcher.members:
            self.enqueue(key_of(old))

    def sync(self, key: str) -> None:
        """Reconcile the Endpoints object of one Service with its pods."""
        service, existing = self.services.get(key), self.endpoints.get(key)
        trigger_timestamp = self.triggers.pop(key, "")
        if service is None:
            if existing is not None:
                self.note(desired=0, current=1)
                self.decide(DecisionReason.DELETE_ENDPOINTS)
                self.delete("v1/Endpoints", namespace_of(existing), name_of(existing))
            return
        if not service["spec"].get("selector"):
            return
        subsets, truncated = truncate_endpoints(self._build_subsets(service))
        labels = build_labels(service, **{MANAGED_BY: MANAGER})
        before = get(existing, "subsets", default=NOTHING) if existing is not None else None
        desired, seen = _count_addresses(subsets), _count_addresses(before or NOTHING)
        same = truncated == (existing is not None and OVER_CAPACITY in annotations_of(existing))
        # As upstream, a change of the headless label alone does not cause an update.
        same = (
            same
            and existing is not None
            and {**labels_of(existing), HEADLESS: ""} == {**labels, HEADLESS: ""}
        )
        if same and before == subsets:
            self.note(desired=desired, current=seen, act="—")
            return
        fresh = {"name": name_of(service), "namespace": namespace_of(service)}
        metadata = build_metadata(existing, fresh, labels, trigger_timestamp)
        annotations = dict(metadata.pop("annotations", {}))
        annotations.pop(OVER_CAPACITY, None)
        annotations |= {OVER_CAPACITY: "truncated"} if truncated else {}
        metadata |= {"annotations": annotations} if annotations else {}
        body: dict[str, Any] = {"apiVersion": "v1", "kind": "Endpoints", "metadata": metadata}
        if subsets:
            body["subsets"] = subsets
        self.note(desired=desired, current=seen)
        decide_endpoints(self, "create" if existing is None else "update")
        if existing is not None:
            self.update(freeze(body))
        else:
            self.create(freeze(body), "on_created")

    def on_created(self, response: Response) -> bool:
        """Do not retry a creation that failed because the namespace is terminating."""
        return response.status == 403 and "being terminated" in response.message

    def _build_subsets(self, service: Obj) -> Any:
        """Group a Service's addresses by ports, separating ready from unready ones."""
        key = key_of(service)
        rows = self.matcher.rows[key]
        for pod in self.matcher.get_uncached_pods(key):
            rows[key_of(pod)] = self._build_pod_entry(service, pod)
        groups: dict[Any, tuple[list[Obj], list[Obj]]] = {}
        for (ports, is_listed, ready), address in rows.values():
            if is_listed:
                groups.setdefault(ports, ([], []))[0 if ready else 1].append(address)
        if len(groups) > 1:
            groups = _repack_subsets(groups)
        subsets = []
        for ports in sorted(groups):
            subset: dict[str, Any] = {}
            for name, addresses in zip(
                ("addresses", "notReadyAddresses"), groups[ports], strict=True
            ):
                if addresses:
                    subset[name] = sorted(addresses, key=_get_address_sort_key)
            if ports:
                subset["ports"] = [_omit_empty_name(dict(port)) for port in ports]
            subsets.append(subset)
        return freeze(subsets)

    @staticmethod
    def _build_pod_entry(service: Obj, pod: Obj) -> tuple[Any, Obj]:
        """Return a pod's ports, whether it is listed, whether it is ready, and its address."""
        family = get(service, "spec", "ipFamilies", 0, default="IPv4")
        ip = get_pod_ip_for_family(pod, family)
        address: dict[str, Any] = {
            "ip": ip,
            "nodeName": get(pod, "spec", "nodeName"),
            "targetRef": build_target_ref(pod),
        }
        address |= build_hostname_field(pod, service)
        ports = resolve_pod_ports(service, pod)
        publish = bool(service["spec"].get("publishNotReadyAddresses"))
        is_listed = bool(ip) and (publish or not is_terminating(pod))
        is_listed = is_listed and bool(ports or is_headless(service))
        return (ports, is_listed, publish or is_ready(pod)), freeze(address)


def _repack_subsets(groups: dict[Any, tuple[list[Obj], list[Obj]]]) -> dict[Any, Any]:
    """Regroup subsets so that each port appears once, with ports that have the same addresses."""
    single: dict[Any, tuple[list[Obj], list[Obj]]] = {}
    for ports, addresses in groups.items():
        for port in [(port,) for port in ports] or [()]:
            existing = single.setdefault(port, ([], []))
            for rows, more in zip(existing, addresses, strict=True):
                rows.extend(more)
    together: dict[Any, Any] = {}
    for port, addresses in single.items():
        address_key = tuple(tuple(sorted(map(_get_address_sort_key, rows))) for rows in addresses)
        together.setdefault(address_key if port else (), ([], addresses))[0].extend(port)
    return {tuple(ports): addresses for ports, addresses in together.values()}


def _get_address_sort_key(row: Obj) -> tuple[str, str]:
    return row["ip"], row["targetRef"]["uid"]


def _omit_empty_name(port: dict[str, Any]) -> dict[str, Any]:
    if not port["name"]:
        del port["name"]
    return port


def truncate_endpoints(subsets: Any) -> tuple[Any, bool]:
    """Truncate to 1,000 addresses, preferring ready ones, and report whether any were dropped."""
    if _count_addresses(subsets) <= MAX_CAPACITY:
        return subsets, False
    room = MAX_CAPACITY
    kept: list[dict[str, Any]] = [dict(subset) for subset in subsets]
    for name in ("addresses", "notReadyAddresses"):
        for subset in kept:
            rows = list(subset.pop(name, ()))[:room]
            room -= len(rows)
            if rows:
                subset[name] = rows
    names = ("addresses", "notReadyAddresses")
    return freeze([subset for subset in kept if any(name in subset for name in names)]), True


def _count_addresses(subsets: Any) -> int:
    return sum(
        len(subset.get("addresses") or ()) + len(subset.get("notReadyAddresses") or ())
        for subset in subsets
    )
