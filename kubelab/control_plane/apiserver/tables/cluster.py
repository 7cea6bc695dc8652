"""Table rows for nodes, namespaces, configuration, storage and Events.

Upstream: pkg/printers/internalversion/printers.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.formats.durations import UNKNOWN
from kubelab.api.formats.durations import format_age as since
from kubelab.api.helpers.status_conditions import get_condition, is_ready
from kubelab.api.objects import Obj, get, labels_of, name_of
from kubelab.control_plane.apiserver.tables.cells import NONE, UNSET, format_age

MODES = {
    "ReadWriteOnce": "RWO",
    "ReadOnlyMany": "ROX",
    "ReadWriteMany": "RWX",
    "ReadWriteOncePod": "RWOP",
}
ROLE = "node-role.kubernetes.io/"


def _get_spec_field(obj: Obj, *path: str, default: Any = "") -> Any:
    return get(obj, "spec", *path, default=default)


def format_node_status(node: Obj) -> str:
    """Summarize a node's readiness and whether it is cordoned."""
    ready = get_condition(node, "Ready")
    words = ["Ready" if is_ready(node) else "NotReady" if ready else "Unknown"]
    if _get_spec_field(node, "unschedulable"):
        words.append("SchedulingDisabled")
    return ",".join(words)


def format_node_roles(node: Obj) -> str:
    """Format the roles in a node's labels."""
    roles = [
        key[len(ROLE) :] if key.startswith(ROLE) else value
        for key, value in labels_of(node).items()
        if (key.startswith(ROLE) and key != ROLE) or (key == "kubernetes.io/role" and value)
    ]
    return ",".join(sorted(dict.fromkeys(roles))) or NONE


def _print_node(obj: Obj, now_ns: int) -> list[Any]:
    info = get(obj, "status", "nodeInfo", default={})
    addresses = get(obj, "status", "addresses", default=())

    def find_address(type_: str) -> str:
        return next((a["address"] for a in addresses if a["type"] == type_), NONE)

    kernel, architecture = info.get("kernelVersion"), info.get("architecture")
    if kernel and architecture:
        kernel = f"{kernel} ({architecture})"
    return [
        name_of(obj),
        format_node_status(obj),
        format_node_roles(obj),
        format_age(obj, now_ns),
        info.get("kubeletVersion", ""),
        find_address("InternalIP"),
        find_address("ExternalIP"),
        info.get("osImage") or UNKNOWN,
        kernel or UNKNOWN,
        info.get("containerRuntimeVersion") or UNKNOWN,
    ]


def _print_namespace(obj: Obj, now_ns: int) -> list[Any]:
    return [name_of(obj), get(obj, "status", "phase", default=""), format_age(obj, now_ns)]


def _print_config_map(obj: Obj, now_ns: int) -> list[Any]:
    return [
        name_of(obj),
        len(obj.get("data") or ()) + len(obj.get("binaryData") or ()),
        format_age(obj, now_ns),
    ]


def _print_secret(obj: Obj, now_ns: int) -> list[Any]:
    return [name_of(obj), obj.get("type", ""), len(obj.get("data") or ()), format_age(obj, now_ns)]


def _print_name_and_age(obj: Obj, now_ns: int) -> list[Any]:
    return [name_of(obj), format_age(obj, now_ns)]


def _print_resource_quota(obj: Obj, now_ns: int) -> list[Any]:
    requests: list[str] = []
    limits: list[str] = []
    hard, used = (get(obj, "status", field, default={}) for field in ("hard", "used"))
    for resource in sorted(hard):
        text = f"{resource}: {used.get(resource, '0')}/{hard[resource]}"
        (limits if resource.startswith("limits.") else requests).append(text)
    return [name_of(obj), ", ".join(requests), ", ".join(limits), format_age(obj, now_ns)]


def _print_event(obj: Obj, now_ns: int) -> list[Any]:
    involved = obj.get("involvedObject") or obj.get("regarding") or {}
    source = obj.get("source") or obj.get("deprecatedSource") or {}
    first = obj.get("firstTimestamp") or obj.get("deprecatedFirstTimestamp") or obj.get("eventTime")
    last = obj.get("lastTimestamp") or obj.get("deprecatedLastTimestamp") or first
    count = obj.get("count") or obj.get("deprecatedCount") or 1
    if obj.get("series"):
        last, count = obj["series"].get("lastObservedTime"), obj["series"].get("count")
    kind = involved.get("kind", "").lower()
    return [
        since(last, now_ns),
        obj.get("type", ""),
        obj.get("reason", ""),
        f"{kind}/{involved['name']}" if involved.get("name") else kind,
        involved.get("fieldPath", ""),
        format_event_source(obj, source),
        (obj.get("message") or obj.get("note") or "").strip(),
        since(first, now_ns),
        count,
        name_of(obj),
    ]


def format_event_source(obj: Obj, source: Any) -> str:
    """Format the component and instance that reported an Event."""
    component = source.get("component")
    instance = source.get("host")
    if not component:
        component = obj.get("reportingComponent") or obj.get("reportingController") or ""
        instance = obj.get("reportingInstance")
    return f"{component}, {instance}" if instance else component


def _format_access_modes(modes: Any) -> str:
    return ",".join(dict.fromkeys(MODES.get(mode, mode) for mode in modes or ()))


def _print_persistent_volume(obj: Obj, now_ns: int) -> list[Any]:
    claim = _get_spec_field(obj, "claimRef", default=None)
    phase = get(obj, "status", "phase", default="")
    return [
        name_of(obj),
        _get_spec_field(obj, "capacity", "storage"),
        _format_access_modes(_get_spec_field(obj, "accessModes")),
        _get_spec_field(obj, "persistentVolumeReclaimPolicy"),
        "Terminating" if get(obj, "metadata", "deletionTimestamp") else phase,
        f"{claim.get('namespace', '')}/{claim.get('name', '')}" if claim else "",
        _get_spec_field(obj, "storageClassName"),
        _get_spec_field(obj, "volumeAttributesClassName", default=UNSET),
        get(obj, "status", "reason", default=""),
        format_age(obj, now_ns),
        _get_spec_field(obj, "volumeMode", default=UNSET),
    ]


def _print_persistent_volume_claim(obj: Obj, now_ns: int) -> list[Any]:
    phase = get(obj, "status", "phase", default="")
    volume = _get_spec_field(obj, "volumeName")
    return [
        name_of(obj),
        "Terminating" if get(obj, "metadata", "deletionTimestamp") else phase,
        volume,
        get(obj, "status", "capacity", "storage", default="0") if volume else "",
        _format_access_modes(get(obj, "status", "accessModes")) if volume else "",
        _get_spec_field(obj, "storageClassName"),
        _get_spec_field(obj, "volumeAttributesClassName", default=UNSET),
        format_age(obj, now_ns),
        _get_spec_field(obj, "volumeMode", default=UNSET),
    ]


def _print_definition(obj: Obj, now_ns: int) -> list[Any]:
    versions = [
        version["name"] + ("(storage)" if version.get("storage") else "")
        for version in _get_spec_field(obj, "versions", default=())
        if version.get("served")
    ]
    return [
        name_of(obj),
        _get_spec_field(obj, "scope"),
        ",".join(sorted(versions)),
        get(obj, "metadata", "creationTimestamp"),
        _get_spec_field(obj, "group"),
        get(obj, "spec", "names", "kind", default=""),
        ",".join(get(obj, "spec", "names", "shortNames", default=())),
        get_condition(obj, "Established").get("status") == "True",
    ]


def _print_storage_class(obj: Obj, now_ns: int) -> list[Any]:
    return [
        name_of(obj),
        obj.get("provisioner"),
        obj.get("reclaimPolicy", "Delete"),
        obj.get("volumeBindingMode", "Immediate"),
        bool(obj.get("allowVolumeExpansion")),
        format_age(obj, now_ns),
    ]


def _print_csi_driver(obj: Obj, now_ns: int) -> list[Any]:
    audiences = [
        request.get("audience", "") for request in _get_spec_field(obj, "tokenRequests") or ()
    ]
    return [
        name_of(obj),
        _get_spec_field(obj, "attachRequired", default=True),
        _get_spec_field(obj, "podInfoOnMount", default=False),
        _get_spec_field(obj, "storageCapacity", default=False),
        ",".join(audiences) or UNSET,
        _get_spec_field(obj, "requiresRepublish", default=False),
        ",".join(_get_spec_field(obj, "volumeLifecycleModes") or ()) or NONE,
        format_age(obj, now_ns),
    ]


def _print_csi_node(obj: Obj, now_ns: int) -> list[Any]:
    return [name_of(obj), len(_get_spec_field(obj, "drivers") or ()), format_age(obj, now_ns)]


def _print_volume_attachment(obj: Obj, now_ns: int) -> list[Any]:
    return [
        name_of(obj),
        _get_spec_field(obj, "attacher"),
        _get_spec_field(obj, "source", "persistentVolumeName"),
        _get_spec_field(obj, "nodeName"),
        get(obj, "status", "attached", default=False),
        format_age(obj, now_ns),
    ]


def _print_volume_attributes_class(obj: Obj, now_ns: int) -> list[Any]:
    return [name_of(obj), obj.get("driverName", ""), format_age(obj, now_ns)]


def _print_component_status(obj: Obj, now_ns: int) -> list[Any]:
    status, message, error = "Unknown", "", ""
    for condition in obj.get("conditions") or ():
        if condition["type"] == "Healthy":
            status = "Healthy" if condition["status"] == "True" else "Unhealthy"
            message, error = condition.get("message", ""), condition.get("error", "")
    return [name_of(obj), status, message, error]


def _print_resource_claim(obj: Obj, now_ns: int) -> list[Any]:
    words = []
    if get(obj, "metadata", "deletionTimestamp"):
        words.append("deleted")
    if get(obj, "status", "allocation"):
        words.append("allocated")
    elif not words:
        words.append("pending")
    if get(obj, "status", "reservedFor"):
        words.append("reserved")
    return [name_of(obj), ",".join(words), format_age(obj, now_ns)]


def _print_resource_slice(obj: Obj, now_ns: int) -> list[Any]:
    return [
        name_of(obj),
        _get_spec_field(obj, "nodeName", default=UNSET),
        _get_spec_field(obj, "driver"),
        _get_spec_field(obj, "pool", "name"),
        format_age(obj, now_ns),
    ]


def _print_lease(obj: Obj, now_ns: int) -> list[Any]:
    return [name_of(obj), _get_spec_field(obj, "holderIdentity"), format_age(obj, now_ns)]


def _print_runtime_class(obj: Obj, now_ns: int) -> list[Any]:
    return [name_of(obj), obj.get("handler", ""), format_age(obj, now_ns)]


def _print_priority_class(obj: Obj, now_ns: int) -> list[Any]:
    return [
        name_of(obj),
        obj.get("value", 0),
        bool(obj.get("globalDefault")),
        format_age(obj, now_ns),
        obj.get("preemptionPolicy", ""),
    ]


ROWS: dict[str, tuple[str, Any]] = {
    "Node": (
        "Name!, Status, Roles, Age, Version, Internal-IP+, External-IP+, OS-Image+, "
        "Kernel-Version+, Container-Runtime+",
        _print_node,
    ),
    "Namespace": ("Name!, Status, Age", _print_namespace),
    "ConfigMap": ("Name!, Data, Age", _print_config_map),
    "Secret": ("Name!, Type, Data, Age", _print_secret),
    "ServiceAccount": ("Name!, Age", _print_name_and_age),
    "ResourceQuota": ("Name!, Request, Limit, Age", _print_resource_quota),
    "Event": (
        "Last Seen, Type, Reason, Object, Subobject+, Source+, Message, First Seen+, Count+, "
        "Name!+",
        _print_event,
    ),
    "PersistentVolume": (
        "Name!, Capacity, Access Modes, Reclaim Policy, Status, Claim, StorageClass, "
        "VolumeAttributesClass, Reason, Age, VolumeMode+",
        _print_persistent_volume,
    ),
    "PersistentVolumeClaim": (
        "Name!, Status, Volume, Capacity, Access Modes, StorageClass, VolumeAttributesClass, Age, "
        "VolumeMode+",
        _print_persistent_volume_claim,
    ),
    "StorageClass": (
        "Name!, Provisioner, ReclaimPolicy, VolumeBindingMode, AllowVolumeExpansion, Age",
        _print_storage_class,
    ),
    "CustomResourceDefinition": (
        "Name!, Scope, Versions, Created At@, Group+, Kind+, ShortNames+, Established?+",
        _print_definition,
    ),
    "CSIDriver": (
        "Name!, AttachRequired?, PodInfoOnMount?, StorageCapacity?, TokenRequests, "
        "RequiresRepublish?, Modes, Age",
        _print_csi_driver,
    ),
    "CSINode": ("Name!, Drivers#, Age", _print_csi_node),
    "VolumeAttachment": ("Name!, Attacher!, PV, Node, Attached?, Age", _print_volume_attachment),
    "VolumeAttributesClass": ("Name!, DriverName, Age", _print_volume_attributes_class),
    "ComponentStatus": ("Name!, Status, Message, Error", _print_component_status),
    "DeviceClass": ("Name!, Age", _print_name_and_age),
    "ResourceClaim": ("Name!, State, Age", _print_resource_claim),
    "ResourceClaimTemplate": ("Name!, Age", _print_name_and_age),
    "ResourceSlice": ("Name!, Node, Driver, Pool, Age", _print_resource_slice),
    "Lease": ("Name!, Holder, Age", _print_lease),
    "RuntimeClass": ("Name!, Handler, Age", _print_runtime_class),
    "PriorityClass": (
        "Name!, Value#, Global-Default?, Age, PreemptionPolicy",
        _print_priority_class,
    ),
}
