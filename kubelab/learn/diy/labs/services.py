"""The view of Services and EndpointSlices that the kube-proxy and DNS labs share."""

from __future__ import annotations

from collections.abc import Iterable

from kubelab.api.objects import EMPTY, NOTHING, Arr, Obj, key_of, labels_of, namespace_of
from kubelab.node.proxy.endpoints import SERVICE_NAME
from kubelab.sim.tree import memoize_by_identity


def group_slices(
    services: Iterable[Obj], slices: Iterable[Obj]
) -> tuple[dict[str, Obj], dict[str, list[Obj]]]:
    """Return the Services and their EndpointSlices, both by `namespace/name` of the Service.

    The labs cover only IPv4, so anything that is purely IPv6 is left out.
    """
    by_key = {
        key_of(service): service
        for service in sorted(services, key=key_of)
        if ":" not in service["spec"].get("clusterIP", "")
    }
    grouped: dict[str, list[Obj]] = {key: [] for key in by_key}
    for endpoint_slice in sorted(slices, key=key_of):
        key = f"{namespace_of(endpoint_slice)}/{labels_of(endpoint_slice).get(SERVICE_NAME)}"
        if key in grouped and endpoint_slice.get("addressType") == "IPv4":
            grouped[key].append(fill_defaults(endpoint_slice))
    return by_key, grouped


@memoize_by_identity
def fill_defaults(endpoint_slice: Obj) -> Obj:
    """Spell out the fields that the API lets an EndpointSlice omit."""
    ports = (Obj({"name": "", **port}) for port in endpoint_slice.get("ports") or NOTHING)
    endpoints = (
        Obj(endpoint, conditions=Obj({"ready": True, **(endpoint.get("conditions") or EMPTY)}))
        for endpoint in endpoint_slice.get("endpoints") or NOTHING
    )
    return Obj(endpoint_slice, ports=Arr(ports), endpoints=Arr(endpoints))
