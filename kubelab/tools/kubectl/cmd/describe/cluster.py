"""Describers for nodes, namespaces, quotas and configuration objects.

Upstream: k8s.io/kubectl/pkg/describe/describe.go.
"""

from __future__ import annotations

import base64
from typing import Any

from kubelab.api import kinds, quantity
from kubelab.api.errors import ApiError
from kubelab.api.helpers.podresources import (
    Amounts,
    format_amount,
    get_pod_limits,
    get_pod_requests,
)
from kubelab.api.objects import Obj, get, labels_of, name_of, namespace_of
from kubelab.tools.kubectl.printers.prefix_writer import NONE, PrefixWriter, format_time
from kubelab.tools.kubectl.session import Session

POD = kinds.get_by_qualified_name("v1/Pod")
LEASE = kinds.get_by_qualified_name("coordination.k8s.io/v1/Lease")
QUOTA = kinds.get_by_qualified_name("v1/ResourceQuota")
LIMITS = kinds.get_by_qualified_name("v1/LimitRange")
ROLE = "node-role.kubernetes.io/"


def _describe_node(session: Session, page: PrefixWriter, node: Obj, events: Any) -> None:
    labels = labels_of(node)
    roles = [key[len(ROLE) :] for key in labels if key.startswith(ROLE) and key != ROLE]
    page.write(0, f"Name:\t{name_of(node)}")
    page.write(0, f"Roles:\t{','.join(sorted(roles)) or NONE}")
    page.write_labels_and_annotations(node)
    page.write(0, f"CreationTimestamp:\t{format_time(node['metadata'].get('creationTimestamp'))}")
    taints = [
        f"{t['key']}={t['value']}:{t['effect']}" if t.get("value") else f"{t['key']}:{t['effect']}"
        for t in get(node, "spec", "taints", default=())
    ]
    page.write_multiline("Taints", taints or [NONE])
    unschedulable = "true" if get(node, "spec", "unschedulable") else "false"
    page.write(0, f"Unschedulable:\t{unschedulable}")
    _write_lease(session, page, name_of(node))
    page.write_timed_conditions(node, "lastHeartbeatTime")
    page.write(0, "Addresses:")
    for row in get(node, "status", "addresses", default=()):
        page.write(1, f"{row['type']}:\t{row['address']}")
    for title in ("Capacity", "Allocatable"):
        amounts = get(node, "status", title.lower(), default={})
        if amounts:
            page.write(0, f"{title}:")
        for name in sorted(amounts):
            page.write(1, f"{name}:\t{amounts[name]}")
    _write_system_info(page, node)
    _write_node_resources(session, page, node)
    page.write_events(events)


def _write_lease(session: Session, page: PrefixWriter, name: str) -> None:
    try:
        with session.ignoring(403):
            lease = session.get(LEASE, "kube-node-lease", name)
    except ApiError as error:
        page.write(0, f"Lease:\tFailed to get lease: {error.status.get('message')}")
        return
    page.write(0, "Lease:")
    page.write(1, f"HolderIdentity:\t{get(lease, 'spec', 'holderIdentity', default='<unset>')}")
    for title, field in (("AcquireTime", "acquireTime"), ("RenewTime", "renewTime")):
        stamp = get(lease, "spec", field)
        page.write(1, f"{title}:\t{format_time(stamp) if stamp else '<unset>'}")


def _write_system_info(page: PrefixWriter, node: Obj) -> None:
    info = get(node, "status", "nodeInfo", default={})
    page.write(0, "System Info:")
    for title, field in (
        ("Machine ID", "machineID"),
        ("System UUID", "systemUUID"),
        ("Boot ID", "bootID"),
        ("Kernel Version", "kernelVersion"),
        ("OS Image", "osImage"),
        ("Operating System", "operatingSystem"),
        ("Architecture", "architecture"),
        ("Container Runtime Version", "containerRuntimeVersion"),
        ("Kubelet Version", "kubeletVersion"),
    ):
        page.write(1, f"{title}:\t{info.get(field, '')}")
    for title, value in (
        ("PodCIDR", get(node, "spec", "podCIDR")),
        ("PodCIDRs", ",".join(get(node, "spec", "podCIDRs", default=()))),
        ("ProviderID", get(node, "spec", "providerID")),
    ):
        if value:
            page.write(0, f"{title}:\t{value}")


def _format_usage(name: str, amounts: Amounts, allocatable: Any) -> str:
    amount, whole = amounts.get(name, 0), quantity.milli_value(allocatable.get(name, "0"))
    percent = amount * 100 // whole if whole else 0
    return f"{format_amount(name, amount)} ({percent}%)"


def _write_node_resources(session: Session, page: PrefixWriter, node: Obj) -> None:
    fields = f"spec.nodeName={name_of(node)},status.phase!=Succeeded,status.phase!=Failed"
    try:
        with session.ignoring(403):
            pods = session.list(POD, "", "", fields)
    except ApiError as error:
        if error.code != 403:
            raise
        page.write(0, "Pods:\tnot authorized")
        return
    allocatable = get(node, "status", "allocatable") or get(node, "status", "capacity") or {}
    page.write(0, f"Non-terminated Pods:\t({len(pods)} in total)")
    head = [
        "Namespace",
        "Name",
        "",
        "CPU Requests",
        "CPU Limits",
        "Memory Requests",
        "Memory Limits",
        "Age",
    ]
    page.write(1, "\t".join(head))
    page.write(1, "\t".join("-" * len(word) for word in head))
    totals: dict[str, Amounts] = {"requests": {}, "limits": {}}
    for pod in pods:
        pod_resources = {"requests": get_pod_requests(pod), "limits": get_pod_limits(pod)}
        cells = [
            _format_usage(name, pod_resources[field], allocatable)
            for name in ("cpu", "memory")
            for field in ("requests", "limits")
        ]
        age = page.format_age(pod["metadata"].get("creationTimestamp"))
        row = "\t".join([namespace_of(pod), name_of(pod), "", *cells, age])
        page.write(1, row)
        for field, amounts in pod_resources.items():
            for name, amount in amounts.items():
                totals[field][name] = totals[field].get(name, 0) + amount
    page.write(
        0, "Allocated resources:\n  (Total limits may be over 100 percent, i.e., overcommitted.)"
    )
    page.write(1, "Resource\tRequests\tLimits")
    page.write(1, "--------\t--------\t------")
    for name in ("cpu", "memory", "ephemeral-storage"):
        shares = [_format_usage(name, totals[field], allocatable) for field in totals]
        page.write(1, "\t".join([name, *shares]))
    for name in sorted(allocatable):
        if name.startswith("hugepages-"):
            shares = [_format_usage(name, totals[field], allocatable) for field in totals]
            page.write(1, "\t".join([name, *shares]))


# Namespaces, quotas and limits.


def _describe_namespace(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write(0, f"Name:\t{name_of(obj)}")
    page.write_labels_and_annotations(obj)
    page.write(0, f"Status:\t{get(obj, 'status', 'phase', default='')}")
    page.write_conditions(obj)
    quotas = session.list(QUOTA, name_of(obj))
    limits = session.list(LIMITS, name_of(obj))
    page.write(0, "\nResource Quotas" if quotas else "\nNo resource quota.")
    for quota in quotas:
        page.write(1, f"Name:\t{name_of(quota)}")
        _write_scopes(page, quota, 1)
        page.write(1, "Resource\tUsed\tHard")
        page.write(1, "--------\t---\t---")
        for row in _build_quota_rows(quota):
            page.write(1, row)
    page.write(0, "\nResource Limits" if limits else "\nNo LimitRange resource.")
    for limit_range in limits:
        _write_limits(page, limit_range, " ")


SCOPES = {
    "Terminating": "Matches all pods that have an active deadline. These pods have a limited "
    "lifespan on a node before being actively terminated by the system.",
    "NotTerminating": "Matches all pods that do not have an active deadline. These pods usually "
    "include long running pods whose container command is not expected to terminate.",
    "BestEffort": "Matches all pods that do not have resource requirements set. These pods have a "
    "best effort quality of service.",
    "NotBestEffort": "Matches all pods that have at least one resource requirement set. These pods "
    "have a burstable or guaranteed quality of service.",
}


def _write_scopes(page: PrefixWriter, quota: Obj, level: int) -> None:
    """Write the scopes that determine which pods a quota counts."""
    scopes = sorted(get(quota, "spec", "scopes", default=()))
    if not scopes:
        return
    page.write(level, f"Scopes:\t{', '.join(scopes)}")
    indent = "  " if level else " "
    for scope in scopes:
        if scope in SCOPES:
            page.write(0, f"{indent}* {SCOPES[scope]}")


def _build_quota_rows(quota: Obj) -> list[str]:
    hard, used = (get(quota, "status", field, default={}) for field in ("hard", "used"))
    rows = []
    for name in sorted(hard):
        amount, family = used.get(name, "0"), quantity.get_suffix_family(hard[name])
        if quantity.get_suffix_family(amount) != family:
            # kubectl shows the usage in the same units as the limit.
            amount = quantity.format_quantity(quantity.to_whole_units(amount), family)
        rows.append(f"{name}\t{amount}\t{hard[name]}")
    return rows


def _describe_quota(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write_header(obj)
    _write_scopes(page, obj, 0)
    page.write(0, "Resource\tUsed\tHard")
    page.write(0, "--------\t----\t----")
    for row in _build_quota_rows(obj):
        page.write(0, row)


def _describe_limit_range(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write_header(obj)
    _write_limits(page, obj, "")


def _write_limits(page: PrefixWriter, obj: Obj, indent: str) -> None:
    head = (
        "Type",
        "Resource",
        "Min",
        "Max",
        "Default Request",
        "Default Limit",
        "Max Limit/Request Ratio",
    )
    page.write(0, indent + "\t".join(head))
    page.write(0, indent + "\t".join("-" * len(word) for word in head))
    fields = ("min", "max", "defaultRequest", "default", "maxLimitRequestRatio")
    for limit in get(obj, "spec", "limits", default=()):
        names = sorted({name: True for field in fields for name in limit.get(field) or ()})
        for name in names:
            cells = [str((limit.get(field) or {}).get(name, "-")) for field in fields]
            page.write(0, indent + "\t".join([limit["type"], name, *cells]))


# Configuration.


def _describe_config_map(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write_header(obj)
    page.write_labels_and_annotations(obj)
    page.write(0, "\nData\n====")
    data = obj.get("data") or {}
    for key in sorted(data):
        page.write(0, f"{key}:\n----\n{data[key]}\n")
    page.write(0, "\nBinaryData\n====")
    binary = obj.get("binaryData") or {}
    for key in sorted(binary):
        page.write(0, f"{key}: {len(base64.b64decode(binary[key]))} bytes")
    page.write(0, "")
    page.write_events(events)


def _describe_secret(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write_header(obj)
    page.write_labels_and_annotations(obj)
    page.write(0, f"\nType:\t{obj.get('type', '')}")
    page.write(0, "\nData\n====")
    data = obj.get("data") or {}
    for key in sorted(data):
        content = base64.b64decode(data[key])
        if key == "token" and obj.get("type") == "kubernetes.io/service-account-token":
            page.write(0, f"{key}:\t{content.decode()}")
        else:
            page.write(0, f"{key}:\t{len(content)} bytes")


def _describe_service_account(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write_header(obj)
    page.write_labels_and_annotations(obj)
    names = [ref["name"] for ref in obj.get("imagePullSecrets") or ()]
    page.write_multiline("Image pull secrets", names or [NONE])
    page.write_events(events)


def _describe_priority_class(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write(0, f"Name:\t{name_of(obj)}")
    page.write(0, f"Value:\t{obj.get('value', 0)}")
    page.write(0, f"GlobalDefault:\t{str(bool(obj.get('globalDefault'))).lower()}")
    page.write(0, f"PreemptionPolicy:\t{obj.get('preemptionPolicy', 'PreemptLowerPriority')}")
    page.write(0, f"Description:\t{obj.get('description', '')}")
    page.write_annotations("Annotations", get(obj, "metadata", "annotations", default={}))
    page.write_events(events)


DESCRIBERS = {
    "Node": _describe_node,
    "Namespace": _describe_namespace,
    "ResourceQuota": _describe_quota,
    "LimitRange": _describe_limit_range,
    "ConfigMap": _describe_config_map,
    "Secret": _describe_secret,
    "ServiceAccount": _describe_service_account,
    "PriorityClass": _describe_priority_class,
}
