"""Describers for PersistentVolumes, claims, StorageClasses and CSINodes.

Vendor-specific volume sources are not described.

Upstream: k8s.io/kubectl/pkg/describe/describe.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.api import kinds
from kubelab.api.objects import Obj, annotations_of, get, name_of, namespace_of
from kubelab.tools.kubectl.printers.prefix_writer import (
    NONE,
    PrefixWriter,
    format_list,
    format_time,
)
from kubelab.tools.kubectl.session import Session

POD = kinds.get_by_qualified_name("v1/Pod")
DEFAULT_CLASS = "storageclass.kubernetes.io/is-default-class"
MODES = {
    "ReadWriteOnce": "RWO",
    "ReadOnlyMany": "ROX",
    "ReadWriteMany": "RWX",
    "ReadWriteOncePod": "RWOP",
}


def _format_bool(value: Any) -> str:
    return "true" if value else "false"


def _format_access_modes(modes: Any) -> str:
    return ",".join(MODES.get(mode, mode) for mode in modes or ())


def _describe_claim(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    spec, status = obj.get("spec") or {}, obj.get("status") or {}
    page.write_header(obj)
    page.write(0, f"StorageClass:\t{spec.get('storageClassName', '')}")
    deleted = obj["metadata"].get("deletionTimestamp")
    phase = (
        f"Terminating (lasts {page.format_age(deleted)})" if deleted else status.get("phase", "")
    )
    page.write(0, f"Status:\t{phase}")
    page.write(0, f"Volume:\t{spec.get('volumeName', '')}")
    page.write_labels_and_annotations(obj)
    page.write(0, f"Finalizers:\t{format_list(obj['metadata'].get('finalizers'))}")
    bound = spec.get("volumeName")
    capacity = get(status, "capacity", "storage", default="") if bound else ""
    page.write(0, f"Capacity:\t{capacity}")
    page.write(
        0, f"Access Modes:\t{_format_access_modes(status.get('accessModes')) if bound else ''}"
    )
    if spec.get("volumeMode"):
        page.write(0, f"VolumeMode:\t{spec['volumeMode']}")
    users = [
        name_of(pod)
        for pod in session.list(POD, namespace_of(obj))
        for volume in get(pod, "spec", "volumes", default=())
        if get(volume, "persistentVolumeClaim", "claimName") == name_of(obj)
    ]
    source = spec.get("dataSource")
    if source:
        page.write(0, "DataSource:")
        if source.get("apiGroup"):
            page.write(1, f"APIGroup:\t{source['apiGroup']}")
        page.write(1, f"Kind:\t{source['kind']}")
        page.write(1, f"Name:\t{source['name']}")
    page.write_multiline("Used By", users or [NONE])
    page.write_timed_conditions(obj, "lastProbeTime")
    page.write_events(events)


def _describe_volume(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    spec = obj.get("spec") or {}
    page.write(0, f"Name:\t{name_of(obj)}")
    page.write_labels_and_annotations(obj)
    page.write(0, f"Finalizers:\t{format_list(obj['metadata'].get('finalizers'))}")
    page.write(0, f"StorageClass:\t{spec.get('storageClassName', '')}")
    page.write(0, f"Status:\t{get(obj, 'status', 'phase', default='')}")
    claim = spec.get("claimRef")
    shown = f"{claim.get('namespace')}/{claim.get('name')}" if claim else ""
    page.write(0, f"Claim:\t{shown}")
    page.write(0, f"Reclaim Policy:\t{spec.get('persistentVolumeReclaimPolicy', '')}")
    page.write(0, f"Access Modes:\t{_format_access_modes(spec.get('accessModes'))}")
    if spec.get("volumeMode"):
        page.write(0, f"VolumeMode:\t{spec['volumeMode']}")
    page.write(0, f"Capacity:\t{get(spec, 'capacity', 'storage', default='0')}")
    _write_node_affinity(page, spec.get("nodeAffinity"))
    page.write(0, f"Message:\t{get(obj, 'status', 'message', default='')}")
    page.write(0, "Source:")
    if spec.get("hostPath"):
        page.write(2, "Type:\tHostPath (bare host directory volume)")
        page.write(2, f"Path:\t{spec['hostPath'].get('path')}")
        page.write(2, f"HostPathType:\t{spec['hostPath'].get('type', NONE)}")
    elif spec.get("csi"):
        _write_csi_source(page, spec["csi"])
    elif spec.get("nfs"):
        page.write(2, "Type:\tNFS (an NFS mount that lasts the lifetime of a pod)")
        page.write(2, f"Server:\t{spec['nfs'].get('server', '')}")
        page.write(2, f"Path:\t{spec['nfs'].get('path', '')}")
        page.write(2, f"ReadOnly:\t{_format_bool(spec['nfs'].get('readOnly'))}")
    elif spec.get("local"):
        page.write(2, "Type:\tLocalVolume (a persistent volume backed by local storage on a node)")
        page.write(2, f"Path:\t{spec['local'].get('path', '')}")
    else:
        page.write(1, "<unknown>")
    page.write_events(events)


def _write_node_affinity(page: PrefixWriter, affinity: Any) -> None:
    """Write a volume's node affinity."""
    if not affinity:
        page.write(0, f"Node Affinity:\t{NONE}")
        return
    page.write(0, "Node Affinity:\t")
    terms = get(affinity, "required", "nodeSelectorTerms", default=())
    if not terms:
        page.write(1, f"Required Terms:\t{NONE}")
        return
    page.write(1, "Required Terms:\t")
    for at, term in enumerate(terms):
        rows = [_format_expression(row) for row in term.get("matchExpressions") or ()]
        _write_term(page, 2, at, rows)


def _write_term(page: PrefixWriter, level: int, at: int, rows: list[str]) -> None:
    page.write(level, f"Term {at}:\t{rows[0] if rows else NONE}")
    for row in rows[1:]:
        page.write(level, f"\t{row}")


def _format_expression(row: Any) -> str:
    values = f" [{', '.join(row['values'])}]" if row.get("values") else ""
    return f"{row['key']} {row['operator'].lower()}{values}"


def _write_csi_source(page: PrefixWriter, source: Any) -> None:
    page.write(2, "Type:\tCSI (a Container Storage Interface (CSI) volume source)")
    for title, field in (
        ("Driver", "driver"),
        ("FSType", "fsType"),
        ("VolumeHandle", "volumeHandle"),
    ):
        page.write(2, f"{title}:\t{source.get(field, '')}")
    page.write(2, f"ReadOnly:\t{_format_bool(source.get('readOnly'))}")
    attributes = source.get("volumeAttributes") or {}
    rows = [f"{key}={attributes[key]}" for key in sorted(attributes)]
    page.write(2, f"VolumeAttributes:\t    {rows[0] if rows else NONE}")
    for row in rows[1:]:
        page.write(2, f"\t    {row}")


def _describe_storage_class(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    annotations = annotations_of(obj)
    page.write(0, f"Name:\t{name_of(obj)}")
    page.write(0, f"IsDefaultClass:\t{'Yes' if annotations.get(DEFAULT_CLASS) == 'true' else 'No'}")
    page.write(0, f"Annotations:\t{_format_pairs(annotations)}")
    page.write(0, f"Provisioner:\t{obj.get('provisioner', '')}")
    page.write(0, f"Parameters:\t{_format_pairs(obj.get('parameters'))}")
    grows = obj.get("allowVolumeExpansion")
    page.write(0, f"AllowVolumeExpansion:\t{'<unset>' if grows is None else str(bool(grows))}")
    options = obj.get("mountOptions")
    page.write(0, "MountOptions:" if options else f"MountOptions:\t{NONE}")
    for option in options or ():
        page.write(1, option)
    page.write(0, f"ReclaimPolicy:\t{obj.get('reclaimPolicy', '')}")
    page.write(0, f"VolumeBindingMode:\t{obj.get('volumeBindingMode', '')}")
    if obj.get("allowedTopologies"):
        page.write(0, "AllowedTopologies:\t")
        for at, term in enumerate(obj["allowedTopologies"]):
            rows = [
                _format_expression({**row, "operator": "in"})
                for row in term.get("matchLabelExpressions") or ()
            ]
            _write_term(page, 1, at, rows)
    page.write_events(events)


def _format_pairs(values: Any) -> str:
    return ",".join(f"{key}={values[key]}" for key in sorted(values)) if values else NONE


def _describe_csi_node(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write(0, f"Name:\t{name_of(obj)}")
    page.write_labels_and_annotations(obj)
    page.write(0, f"CreationTimestamp:\t{format_time(obj['metadata'].get('creationTimestamp'))}")
    page.write(0, "Spec:")
    drivers = get(obj, "spec", "drivers", default=())
    page.write(1, "Drivers:")
    for driver in drivers:
        page.write(2, f"{driver['name']}:")
        page.write(3, f"Node ID:\t{driver.get('nodeID', '')}")
        count = get(driver, "allocatable", "count")
        if count is not None:
            page.write(3, "Allocatables:")
            page.write(4, f"Count:\t{count}")
        if driver.get("topologyKeys"):
            page.write(3, f"Topology Keys:\t{format_list(driver['topologyKeys'])}")
    page.write_events(events)


DESCRIBERS = {
    "PersistentVolumeClaim": _describe_claim,
    "PersistentVolume": _describe_volume,
    "StorageClass": _describe_storage_class,
    "CSINode": _describe_csi_node,
}
