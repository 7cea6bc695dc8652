"""CoreDNS's cache of EndpointSlices, indexed by Service and by endpoint address.

An informer index has one value per object, but a slice has one address per endpoint. This module
therefore maintains the address index itself, updating it incrementally.

Upstream: `epNameNamespaceIndexFunc` and `epIPIndexFunc` in CoreDNS's
plugin/kubernetes/controller.go.
"""

from __future__ import annotations

from kubelab.api.client.informer import Informer
from kubelab.api.objects import Obj, key_of
from kubelab.network.dns import names


class EndpointSliceIndex:
    """An EndpointSlice informer with an additional index by endpoint address."""

    def __init__(self, informer: Informer) -> None:
        self.informer = informer
        self.addresses: dict[str, dict[str, None]] = {}
        informer.index("service", names.index_by_service)

    def get(self, key: str) -> Obj | None:
        return self.informer.get(key)

    def get_by_index(self, name: str, value: str) -> list[Obj]:
        """Return the slices that match a value of the `service` or `address` index."""
        if name != "address":
            return self.informer.get_by_index(name, value)
        return [self.informer.store[key] for key in self.addresses.get(value, ())]

    def on_slice_changed(self, old: Obj | None, new: Obj | None) -> None:
        """Update the address index after a slice has changed."""
        for address in names.index_by_endpoint_addresses(old) if old is not None else ():
            keys = self.addresses.get(address)
            if keys is not None:
                keys.pop(key_of(old), None)
                if not keys:
                    del self.addresses[address]
        for address in names.index_by_endpoint_addresses(new) if new is not None else ():
            self.addresses.setdefault(address, {})[key_of(new)] = None
