"""Match pods to Services, and resolve the Services' target ports.

`PodMatcher` indexes selectors by namespace, so that it can find a changed pod's Services without
testing each one. It also filters for relevant changes: labels, IP addresses, readiness and
termination. `PodFollower` is the base class of both endpoint controllers, which track Services and
pods in the same way and differ only in what they write.

Upstream: pkg/controller/util/endpoint and staging/src/k8s.io/endpointslice/util.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from kubelab.api.client.controller import Controller
from kubelab.api.client.informer import Informer
from kubelab.api.helpers.status_conditions import get_condition, is_ready
from kubelab.api.objects import (
    NOTHING,
    Obj,
    annotations_of,
    get,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    uid_of,
)
from kubelab.control_plane.controllers.util.pods import is_terminal, is_terminating
from kubelab.sim.records.reason_names import DecisionReason

TRIGGER = "endpoints.kubernetes.io/last-change-trigger-time"
HEADLESS = "service.kubernetes.io/headless"

LabelValues = tuple[str | None, ...]


def is_headless(service: Obj) -> bool:
    """Check whether a Service has no ClusterIP."""
    return bool(service["spec"].get("clusterIP") == "None")


def resolve_pod_ports(service: Obj, pod: Obj) -> tuple[Any, ...]:
    """Resolve a Service's ports for a pod, omitting named ports that the pod does not have."""
    ports = []
    for port in service["spec"].get("ports") or ():
        number = find_port(port, pod)
        if number:
            row = {
                "name": port.get("name", ""),
                "protocol": port.get("protocol", "TCP"),
                "port": number,
            }
            if port.get("appProtocol"):
                row["appProtocol"] = port["appProtocol"]
            ports.append(tuple(row.items()))
    return tuple(ports)


def find_port(port: Obj, pod: Obj) -> int | None:
    """Resolve the target port of a Service port to a number in a pod."""
    target = port.get("targetPort") or port["port"]
    if isinstance(target, int):
        return target
    containers = [
        *get(pod, "spec", "containers", default=NOTHING),
        *(
            item
            for item in get(pod, "spec", "initContainers", default=NOTHING)
            if item.get("restartPolicy") == "Always"
        ),
    ]
    for container in containers:
        for item in container.get("ports") or ():
            if item.get("name") == target and (
                item.get("protocol", "TCP") == port.get("protocol", "TCP")
            ):
                return int(item["containerPort"])
    return None


def get_pod_ips(pod: Obj) -> tuple[str, ...]:
    """Return all of a pod's IP addresses, with the primary one first."""
    rows = get(pod, "status", "podIPs", default=NOTHING)
    return tuple(row["ip"] for row in rows) or (pod["status"]["podIP"],)


def get_pod_ip_for_family(pod: Obj, family: str) -> str:
    """Return a pod's address in an IP family, or "" if it has none."""
    is_ipv6 = family == "IPv6"
    return next((ip for ip in get_pod_ips(pod) if (":" in ip) is is_ipv6), "")


def get_endpoint_fields(pod: Obj | None) -> tuple[Any, ...] | None:
    """Return the pod fields that appear in an endpoint, or None if the pod cannot be one."""
    if pod is None or is_terminal(pod) or not get(pod, "status", "podIP"):
        return None
    return (
        get_pod_ips(pod),
        is_ready(pod),
        is_terminating(pod),
        get(pod, "spec", "nodeName"),
        get(pod, "spec", "hostname"),
        get(pod, "spec", "subdomain"),
    )


def get_trigger_time(new: Obj | None) -> str:
    """Return the time when a pod became ready, for the trigger time annotation."""
    if new is None or is_terminating(new):
        return ""
    return str(get_condition(new, "Ready").get("lastTransitionTime") or "") if is_ready(new) else ""


class LabelIndex:
    """An index of pods and of the Services in one namespace that select on the same label keys.

    A Service selects exactly the pods that have its values for these keys, so matching in either
    direction takes a single lookup.
    """

    def __init__(self, keys: tuple[str, ...], pods: list[Obj]) -> None:
        self.keys = keys
        self.services: dict[LabelValues, dict[str, None]] = {}
        self.pods: dict[LabelValues, dict[str, None]] = {}
        for pod in pods:
            self.update_pod(None, pod)

    def get_label_values(self, pod: Obj | None) -> LabelValues | None:
        """Return a pod's values for the keys, or None if it lacks one of the labels."""
        if pod is None:
            return None
        values = tuple(map(labels_of(pod).get, self.keys))
        return None if None in values else values

    def update_pod(self, old: Obj | None, new: Obj | None) -> None:
        before, after = self.get_label_values(old), self.get_label_values(new)
        if before == after:
            return
        if old is not None and before is not None:
            _remove_from_index(self.pods, before, key_of(old))
        if new is not None and after is not None:
            self.pods.setdefault(after, {})[key_of(new)] = None

    def find_services_selecting(self, pod: Obj | None) -> Iterable[str]:
        values = self.get_label_values(pod)
        return () if values is None else self.services.get(values, ())


def _remove_from_index(
    index: dict[LabelValues, dict[str, None]], values: LabelValues, key: str
) -> None:
    del index[values][key]
    if not index[values]:
        del index[values]


class PodMatcher:
    """The selectors of all Services, and the pods that each one currently selects.

    `rows` caches the endpoint that a controller built for each Service and pod until either
    changes, so updating one pod is cheap even if the Service has thousands.
    """

    def __init__(self, pods: Informer) -> None:
        self.pods = pods
        # By namespace, then by the label keys of the selector.
        self.indexes: dict[str, dict[tuple[str, ...], LabelIndex]] = {}
        self.selectors: dict[str, Obj] = {}
        # The Services that a pod belongs to are reported in the order in which they appeared.
        self.order: dict[str, int] = {}
        self.count = 0
        self.members: dict[str, dict[str, None]] = {}
        self.rows: dict[str, dict[str, tuple[Any, Any]]] = {}

    def on_service_changed(self, service: Obj, present: bool) -> None:
        """Update the indexes after a Service is created, changed or deleted."""
        key, namespace = key_of(service), namespace_of(service)
        selector = service["spec"].get("selector") if present else None
        if key in self.selectors and self.selectors[key] != selector:
            self._remove_selector(key, namespace)
        if not selector:
            self.rows.pop(key, None)
            self.order.pop(key, None)
            return
        self.rows[key] = {}
        if key not in self.selectors:
            self._add_selector(key, namespace, selector)

    def _add_selector(self, key: str, namespace: str, selector: Obj) -> None:
        keys, values = zip(*sorted(selector.items()), strict=True)
        indexes = self.indexes.setdefault(namespace, {})
        if keys not in indexes:
            indexes[keys] = LabelIndex(keys, self.pods.list(namespace))
        indexes[keys].services.setdefault(values, {})[key] = None
        self.selectors[key] = selector
        self.count += 1
        self.order.setdefault(key, self.count)
        selected = indexes[keys].pods.get(values, ())
        self.members[key] = {
            pod: None for pod in selected if get_endpoint_fields(self.pods.get(pod))
        }

    def _remove_selector(self, key: str, namespace: str) -> None:
        keys, values = zip(*sorted(self.selectors.pop(key).items()), strict=True)
        index = self.indexes[namespace][keys]
        _remove_from_index(index.services, values, key)
        if not index.services:
            del self.indexes[namespace][keys]
            if not self.indexes[namespace]:
                del self.indexes[namespace]
        del self.members[key]

    def on_pod_changed(self, old: Obj | None, new: Obj | None) -> list[str]:
        """Update the indexes for a changed pod, and return the keys of the affected Services."""
        pod = new if new is not None else old
        indexes = self.indexes.get(namespace_of(pod)) if pod is not None else None
        if pod is None or not indexes:
            return []
        before, after = get_endpoint_fields(old), get_endpoint_fields(new)
        selected_before: dict[str, None] = {}
        selected_now: dict[str, None] = {}
        for index in indexes.values():
            index.update_pod(old, new)
            if before is not None:
                selected_before.update(dict.fromkeys(index.find_services_selecting(old)))
            if after is not None:
                selected_now.update(dict.fromkeys(index.find_services_selecting(new)))
        keys = []
        for key in sorted(selected_before | selected_now, key=self.order.__getitem__):
            was_selected, now = key in selected_before, key in selected_now
            if now:
                self.members[key][key_of(pod)] = None
            else:
                self.members[key].pop(key_of(pod), None)
            if was_selected != now or before != after:
                self.rows[key].pop(key_of(pod), None)
                keys.append(key)
        return keys

    def matches_no_pod(self, key: str) -> bool:
        """Check whether a Service has a selector that matches no pod, even without an address."""
        if key not in self.selectors:
            return False
        keys, values = zip(*sorted(self.selectors[key].items()), strict=True)
        return values not in self.indexes[key.partition("/")[0]][keys].pods

    def get_uncached_pods(self, key: str) -> list[Obj]:
        """Return the pods of a Service that have no cached endpoint."""
        rows = self.rows.get(key, {})
        pods = (self.pods.get(name) for name in self.members.get(key, ()) if name not in rows)
        return [pod for pod in pods if pod is not None]


class PodFollower(Controller):
    """The base class for controllers that publish the pods that each Service selects."""

    def follow(self) -> None:
        """Start watching Services and pods."""
        self.triggers: dict[str, str] = {}
        self.pods = self.watch("v1/Pod")
        self.matcher = PodMatcher(self.pods)
        self.watch("v1/Pod", "on_pod")
        self.services = self.watch("v1/Service", "on_service")

    def on_service(self, old: Obj | None, new: Obj | None) -> None:
        service = new if new is not None else old
        if service is None:
            return
        self.matcher.on_service_changed(service, new is not None)
        if old is None and (created := service["metadata"].get("creationTimestamp")):
            self.triggers[key_of(service)] = created
        if service["spec"].get("selector"):
            self.enqueue(key_of(service))

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the Services that a changed pod belongs to or used to belong to."""
        for key in self.matcher.on_pod_changed(old, new):
            moment = get_trigger_time(new)
            if moment:
                self.triggers.setdefault(key, moment)
            self.enqueue(key)


def build_labels(service: Obj, **more: str) -> dict[str, str]:
    """Return the Service's labels, plus the headless label if it applies and any in `more`."""
    labels = {name: text for name, text in labels_of(service).items() if name != HEADLESS}
    if is_headless(service):
        labels[HEADLESS] = ""
    return labels | more


def build_metadata(
    held: Obj | None, fresh: dict[str, Any], labels: dict[str, str], moment: str
) -> dict[str, Any]:
    """Return existing or new metadata, with the given labels and trigger time."""
    metadata = dict(held["metadata"]) if held is not None else fresh
    annotations = dict(annotations_of(held)) if held is not None else {}
    annotations.pop(TRIGGER, None)
    if moment:
        annotations[TRIGGER] = moment
    metadata.pop("annotations", None)
    return metadata | {"labels": labels} | ({"annotations": annotations} if annotations else {})


def build_target_ref(pod: Obj) -> dict[str, Any]:
    """Build an endpoint's targetRef for a pod."""
    return {
        "kind": "Pod",
        "namespace": namespace_of(pod),
        "name": name_of(pod),
        "uid": uid_of(pod),
    }


def build_hostname_field(pod: Obj, service: Obj) -> dict[str, str]:
    """Return the endpoint's hostname field if the pod's subdomain is this Service."""
    hostname = get(pod, "spec", "hostname")
    if hostname and get(pod, "spec", "subdomain") == name_of(service):
        return {"hostname": hostname}
    return {}


def decide_endpoints(controller: Controller, verb: str) -> None:
    """Record why endpoints are created or updated, given the pod counts that the sync noted."""
    noted = controller.process.world.detail
    is_same = noted["desired"] == noted["current"]
    if verb == "update":
        controller.decide_also("update-endpoint-states" if is_same else "update-endpoints")
    else:
        controller.decide_also(
            DecisionReason.CREATE_ENDPOINTS
            if noted["desired"]
            else DecisionReason.CREATE_EMPTY_ENDPOINTS
        )
