"""The base class for an endpoints controller, and the control loop that calls it.

The student decides which pods are endpoints and what their conditions are. The built-in
EndpointSlice controller's code resolves the ports, packs the endpoints into slices and writes them.
"""

from __future__ import annotations

from kubelab.api.client.reasons import IDLE
from kubelab.api.objects import Obj, get, key_of, name_of, uid_of, with_
from kubelab.control_plane.controllers.endpoint.endpointslice_controller import (
    EndpointSliceController,
    Ports,
)
from kubelab.control_plane.controllers.endpoint.service_pods import resolve_pod_ports
from kubelab.learn.diy.controller_host import HostedController
from kubelab.learn.diy.hosting import FAILED, Program
from kubelab.learn.diy.objects import Manifest, describe_value, require_object
from kubelab.sim.interface.plurals import format_count

CONDITIONS = ("ready", "serving", "terminating")


class EndpointsController(Program):
    """The base class for your endpoints controller. Define `build_endpoints`.

    Services without a selector are never passed to you.
    """

    def build_endpoints(self, service: Manifest, pods: list[Manifest]) -> list[Manifest]:
        """Return the endpoints of a Service. They are written to its EndpointSlices for you.

        This is called at startup, when the Service changes, and when `find_services` returns it.

        Args:
            service: The Service.
            pods: All pods in all namespaces, from the cache.

        Returns:
            A dictionary for each endpoint. `pod` is the pod, which must have an IP address. The
            conditions `ready` (default True), `serving` (default: the same as `ready`) and
            `terminating` (default False) are optional. A condition that is None counts as False.
        """
        raise NotImplementedError

    def find_services(
        self, old: Manifest | None, new: Manifest | None, services: list[Manifest]
    ) -> list[Manifest]:
        """Return the Services whose endpoints must be rebuilt because a pod has changed.

        Args:
            old: The previous version of the pod, or None if it is new.
            new: The current version, or None if it was deleted.
            services: All Services in all namespaces, from the cache.

        Returns:
            Some of the Services. The default is all of them, which is correct but wasteful.
        """
        return services


def _convert_endpoints(result: object) -> list[tuple[Obj, dict[str, bool]]]:
    if not isinstance(result, (list, tuple)):
        raise TypeError(f"must return a list of endpoints, got {describe_value(result)}")
    endpoints = []
    for item in result:
        if not isinstance(item, dict) or get(item, "pod", "kind") != "Pod":
            raise TypeError(
                f'must return endpoints such as {{"pod": pod}}, got {describe_value(item)}'
            )
        pod = require_object(item["pod"], "Pod")
        if not get(pod, "status", "podIP"):
            raise ValueError(f"returned pod {name_of(pod)}, which has no status.podIP yet")
        for name, value in item.items():
            if name not in ("pod", *CONDITIONS):
                raise ValueError(f"returned the key {name!r}; use pod, {', '.join(CONDITIONS)}")
            # An expression such as `serving or spec.get(key)` yields None when it means False.
            if name != "pod" and value is not None and not isinstance(value, bool):
                raise TypeError(f"must set {name} to True or False, got {describe_value(value)}")
        ready = item.get("ready", True)
        defaults = {"ready": ready, "serving": ready, "terminating": False}
        endpoints.append((pod, {name: bool(item.get(name, defaults[name])) for name in CONDITIONS}))
    return endpoints


def _convert_services(result: object) -> list[str]:
    if not isinstance(result, (list, tuple)):
        raise TypeError(f"must return a list of Services, got {describe_value(result)}")
    for item in result:
        if get(item, "kind") != "Service":
            raise TypeError(f"must return whole Services, got {describe_value(item)}")
    return [key_of(require_object(item, "Service")) for item in result]


class EndpointsLoop(HostedController, EndpointSliceController):
    """Calls the student's class, and publishes its endpoints."""

    # Whether to ignore the result of `find_services`. The method is still called, because it may
    # maintain state that `build_endpoints` needs.
    rebuilds_all = False

    def follow(self) -> None:
        self.triggers = {}
        self.endpoints: list[tuple[Obj, dict[str, bool]]] = []
        self.services = self.watch("v1/Service", "on_service")
        self.pods = self.watch("v1/Pod", "on_pod")

    def on_service(self, old: Obj | None, new: Obj | None) -> None:
        if new is not None and new["spec"].get("selector"):
            self.enqueue(key_of(new))

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        if not self.queue.opened:
            return
        services = [service for service in self.services if service["spec"].get("selector")]
        keys = self.process.call_program(
            "find_services", old, new, list(services), convert=_convert_services
        )
        if keys is FAILED or self.rebuilds_all:
            keys = list(map(key_of, services))
        self.process.note(changed_pod=key_of(new or old), rebuilds=keys)
        for key in keys:
            self.enqueue(key)

    def sync(self, key: str) -> None:
        service = self.services.get(key)
        if service is None or not service["spec"].get("selector"):
            return
        endpoints = self.process.call_program(
            "build_endpoints", service, self.pods.list(), convert=_convert_endpoints
        )
        if endpoints is FAILED:
            self.retry()
            return
        self.endpoints = endpoints
        super().sync(key)
        self.endpoints = []
        if self.process.world.detail.get("act", IDLE) != IDLE:
            count = format_count(len(endpoints), "endpoint")
            ready = sum(conditions["ready"] for _, conditions in endpoints)
            self.note(act=f"publishes {count} for Service {name_of(service)}, {ready} ready")

    def _get_desired_endpoints(self, service: Obj) -> dict[str, dict[Ports, dict[str, Obj]]]:
        desired: dict[str, dict[Ports, dict[str, Obj]]] = {}
        for family in service["spec"].get("ipFamilies") or ("IPv4",):
            groups = desired[family] = {}
            for pod, conditions in self.endpoints:
                if (endpoint := self._pod_to_endpoint(service, pod, family)) is not None:
                    group = groups.setdefault(resolve_pod_ports(service, pod), {})
                    group[uid_of(pod)] = with_(endpoint, ("conditions",), conditions)
        return desired
