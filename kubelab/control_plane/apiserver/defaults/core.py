"""Defaults for the core, discovery and storage groups. Pods are in `pods.py`.

Upstream: pkg/apis/{core,discovery,storage}/v1/defaults.go.
"""

from __future__ import annotations

import base64
from collections.abc import Callable
from typing import Any

from kubelab.control_plane.apiserver.defaults import pods
from kubelab.control_plane.apiserver.defaults.helpers import (
    fill_unset,
    map_field,
    map_items,
    set_field,
)
from kubelab.control_plane.apiserver.defaults.pods import PROTOCOL
from kubelab.sim.tree import EMPTY, Obj, freeze, get

SERVICE = Obj({"sessionAffinity": "None", "type": "ClusterIP"})
CLIENT_IP_AFFINITY = freeze({"sessionAffinityConfig": {"clientIP": {"timeoutSeconds": 10800}}})
EVENT = freeze(
    {
        "source": {},
        "firstTimestamp": None,
        "lastTimestamp": None,
        "eventTime": None,
        "reportingComponent": "",
        "reportingInstance": "",
    }
)
VOLUME = Obj({"persistentVolumeReclaimPolicy": "Retain", "volumeMode": "Filesystem"})
CSI_DRIVER = freeze(
    {
        "attachRequired": True,
        "podInfoOnMount": False,
        "volumeLifecycleModes": ["Persistent"],
        "storageCapacity": False,
        "fsGroupPolicy": "ReadWriteOnceWithFSType",
        "requiresRepublish": False,
        "seLinuxMount": False,
    }
)


def set_defaults_service(obj: Obj) -> Obj:
    """Apply Service defaults. The allocator assigns ClusterIPs and node ports later."""
    service_with_defaults: Obj = map_field(obj, "spec", _set_defaults_service_spec)
    if get(
        service_with_defaults, "spec", "type"
    ) != "LoadBalancer" or not service_with_defaults.get("status"):
        return service_with_defaults
    result: Obj = map_field(
        service_with_defaults,
        "status",
        lambda held: map_field(held, "loadBalancer", _set_defaults_load_balancer_status),
    )
    return result


def _set_defaults_load_balancer_status(status: Any) -> Any:
    return map_items(status, "ingress", _set_defaults_load_balancer_ingress)


def _set_defaults_load_balancer_ingress(ingress: Any) -> Any:
    """Default the ipMode of a load balancer IP to VIP."""
    return fill_unset(ingress, Obj({"ipMode": "VIP"})) if ingress.get("ip") else ingress


def _set_defaults_service_spec(spec: Any) -> Any:
    spec = fill_unset(spec, SERVICE)
    if spec["sessionAffinity"] == "None" and spec.get("sessionAffinityConfig"):
        spec = Obj({key: item for key, item in spec.items() if key != "sessionAffinityConfig"})
    if spec["sessionAffinity"] == "ClientIP":
        spec = fill_unset(spec, CLIENT_IP_AFFINITY)
    spec = map_items(spec, "ports", _set_defaults_service_port)
    kind = spec["type"]
    is_external = kind in ("NodePort", "LoadBalancer")
    if is_external or (kind == "ClusterIP" and spec.get("externalIPs")):
        spec = fill_unset(spec, Obj({"externalTrafficPolicy": "Cluster"}))
    if kind == "LoadBalancer":
        spec = fill_unset(spec, Obj({"allocateLoadBalancerNodePorts": True}))
    if kind != "ExternalName":
        spec = fill_unset(spec, Obj({"internalTrafficPolicy": "Cluster"}))
    return spec


def _set_defaults_service_port(port: Any) -> Any:
    port = fill_unset(port, PROTOCOL)
    if not port.get("targetPort") and port.get("port") is not None:
        port = set_field(port, "targetPort", port["port"])
    return port


def set_defaults_secret(obj: Obj) -> Obj:
    """Apply Secret defaults and merge `stringData` into `data`."""
    obj = fill_unset(obj, Obj({"type": "Opaque"}))
    texts = obj.get("stringData")
    if texts is None:
        return obj
    data = dict(obj.get("data") or ())
    for key, text in texts.items():
        data[key] = base64.b64encode(text.encode()).decode()
    rest = {key: item for key, item in obj.items() if key != "stringData"}
    return Obj({**rest, "data": Obj(data)}) if data else Obj(rest)


def set_defaults_endpoints(obj: Obj) -> Obj:
    """Default the protocol of each port to TCP."""
    return map_items(  # type: ignore[no-any-return]
        obj,
        "subsets",
        lambda part: map_items(part, "ports", lambda port: fill_unset(port, PROTOCOL)),
    )


def set_defaults_replication_controller(obj: Obj) -> Obj:
    """Apply ReplicationController defaults, taking labels and selector from the template."""
    spec = obj.get("spec")
    if spec is None:
        return obj
    spec = map_field(
        fill_unset(spec, Obj({"replicas": 1})), "template", pods.set_defaults_pod_template
    )
    labels = ((spec.get("template") or EMPTY).get("metadata") or EMPTY).get("labels")
    if labels:
        spec = fill_unset(spec, Obj({"selector": labels}))
        metadata = fill_unset(obj.get("metadata") or EMPTY, Obj({"labels": labels}))
        obj = set_field(obj, "metadata", metadata)
    return set_field(obj, "spec", spec)  # type: ignore[no-any-return]


def set_defaults_limit_range(obj: Obj) -> Obj:
    """Derive the default container limits and requests of a LimitRange."""
    return map_field(  # type: ignore[no-any-return]
        obj, "spec", lambda spec: map_items(spec, "limits", _set_defaults_limit_range_item)
    )


def _set_defaults_limit_range_item(item: Any) -> Any:
    if item.get("type") != "Container":
        return item
    default = {**(item.get("max") or EMPTY), **(item.get("default") or EMPTY)}
    request = {**(item.get("min") or EMPTY), **default, **(item.get("defaultRequest") or EMPTY)}
    out = dict(item)
    if default:
        out["default"] = Obj(default)
    if request:
        out["defaultRequest"] = Obj(request)
    return item if out == item else Obj(out)


def set_defaults_node(obj: Obj) -> Obj:
    """Default a Node's allocatable resources to its capacity."""
    obj = fill_unset(obj, Obj({"spec": EMPTY}))
    capacity = (obj.get("status") or EMPTY).get("capacity")
    if capacity:
        obj = map_field(
            obj, "status", lambda held: fill_unset(held, Obj({"allocatable": capacity}))
        )
    return obj


def set_defaults_persistent_volume(obj: Obj) -> Obj:
    """Default a PersistentVolume's reclaim policy, volume mode and source."""
    return map_field(  # type: ignore[no-any-return]
        obj, "spec", lambda spec: pods.set_defaults_volume(fill_unset(spec, VOLUME))
    )


def set_defaults_persistent_volume_claim(obj: Obj) -> Obj:
    """Apply the defaults of a PersistentVolumeClaim."""
    return map_field(obj, "spec", pods.set_defaults_claim_spec)  # type: ignore[no-any-return]


def set_defaults_endpoint_slice(obj: Obj) -> Obj:
    """Apply EndpointSlice defaults. Empty lists become null, as they do in protobuf."""
    empty = {key: None for key in ("endpoints", "ports") if not obj.get(key)}
    if empty:
        obj = Obj({**obj, **empty})
    obj = map_items(
        obj, "ports", lambda port: fill_unset(port, Obj({"name": "", "protocol": "TCP"}))
    )
    return map_items(  # type: ignore[no-any-return]
        obj, "endpoints", lambda endpoint: fill_unset(endpoint, Obj({"conditions": EMPTY}))
    )


def make_object_defaulter(**defaults: Any) -> Callable[[Obj], Obj]:
    """Return a function that applies defaults to an object's top-level fields."""
    frozen = freeze(defaults)
    return lambda obj: fill_unset(obj, frozen)


def make_spec_defaulter(**defaults: Any) -> Callable[[Obj], Obj]:
    """Return a function that applies defaults to an object's spec, if it has one."""
    frozen = freeze(defaults)
    return lambda obj: map_field(obj, "spec", lambda spec: fill_unset(spec, frozen))


def _set_defaults_csi_node(obj: Obj) -> Obj:
    """Set an empty driver list to null, because protobuf cannot distinguish the two."""
    spec = obj.get("spec") or EMPTY
    if spec.get("drivers") or ("drivers" in spec and spec["drivers"] is None):
        return obj
    return Obj({**obj, "spec": Obj({**spec, "drivers": None})})


DEFAULTS: dict[tuple[str, str], Callable[[Obj], Obj]] = {
    ("", "Endpoints"): set_defaults_endpoints,
    ("", "Event"): make_object_defaulter(**EVENT),
    ("", "LimitRange"): set_defaults_limit_range,
    ("", "Namespace"): make_object_defaulter(spec={}),
    ("", "Node"): set_defaults_node,
    ("", "PersistentVolume"): set_defaults_persistent_volume,
    ("", "PersistentVolumeClaim"): set_defaults_persistent_volume_claim,
    ("", "Pod"): pods.set_defaults_pod,
    ("", "PodTemplate"): lambda obj: map_field(obj, "template", pods.set_defaults_pod_template),
    ("", "ReplicationController"): set_defaults_replication_controller,
    ("", "ResourceQuota"): make_object_defaulter(spec={}),
    ("", "Secret"): set_defaults_secret,
    ("", "Service"): set_defaults_service,
    ("discovery.k8s.io", "EndpointSlice"): set_defaults_endpoint_slice,
    ("storage.k8s.io", "CSIDriver"): make_spec_defaulter(**CSI_DRIVER),
    ("storage.k8s.io", "CSINode"): _set_defaults_csi_node,
    ("storage.k8s.io", "StorageClass"): make_object_defaulter(
        reclaimPolicy="Delete", volumeBindingMode="Immediate"
    ),
    ("coordination.k8s.io", "Lease"): make_object_defaulter(spec={}),
}
