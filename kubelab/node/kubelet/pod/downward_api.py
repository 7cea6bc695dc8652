"""The downward API, which exposes a pod's own fields to its containers.

Upstream: pkg/fieldpath, and ExtractContainerResourceValue in pkg/api/v1/resource.
"""

from __future__ import annotations

import re
from typing import NamedTuple

from kubelab.api import quantity
from kubelab.api.objects import EMPTY, Obj, get, name_of, namespace_of, uid_of
from kubelab.node.kubelet.node import node_status


class DownwardApiContext(NamedTuple):
    """Values that the pod object does not contain yet, such as the pod and node IP addresses."""

    pod_ip: str
    host_ip: str
    node_name: str
    allocatable: Obj
    # All of the pod's and the node's IP addresses, separated by commas.
    pod_ips: str = ""
    host_ips: str = ""


def extract_field(pod: Obj, path: str, context: DownwardApiContext) -> str:
    """Return the value of a fieldRef path."""
    match = re.fullmatch(r"metadata\.(labels|annotations)\['(.*)'\]", path)
    if match is not None:
        return str(get(pod, "metadata", match[1], match[2], default=""))
    if path in ("metadata.labels", "metadata.annotations"):
        entries = get(pod, *path.split("."), default=EMPTY)
        lines = [f'{key}="{_escape(entries[key])}"' for key in sorted(entries)]
        return "\n".join(lines)
    values = {
        "metadata.name": name_of(pod),
        "metadata.namespace": namespace_of(pod),
        "metadata.uid": uid_of(pod),
        "spec.nodeName": context.node_name,
        "spec.serviceAccountName": get(pod, "spec", "serviceAccountName", default="default"),
        "status.hostIP": context.host_ip,
        "status.hostIPs": context.host_ips or context.host_ip,
        "status.podIP": context.pod_ip,
        "status.podIPs": context.pod_ips or context.pod_ip,
    }
    return str(values.get(path, ""))


def _escape(text: str) -> str:
    return text.replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n")


def extract_resource(container: Obj, reference: Obj, context: DownwardApiContext) -> str:
    """Return the value of a resourceFieldRef. A missing limit defaults to the node's
    allocatable.
    """
    kind, _, name = reference["resource"].partition(".")
    amount = get(container, "resources", kind, name)
    if amount is None and kind == "limits":
        amount = context.allocatable.get(name, node_status.CAPACITY.get(name, "0"))
    divisor = reference.get("divisor") or "1"
    number = quantity.parse(amount or "0")
    unit = quantity.parse(divisor) or quantity.parse("1")
    return str(quantity.round_up(number / unit))


def resolve_item(pod: Obj, item: Obj, context: DownwardApiContext) -> str:
    """Return the value of an item that has a fieldRef or a resourceFieldRef."""
    if "fieldRef" in item:
        return extract_field(pod, item["fieldRef"]["fieldPath"], context)
    reference = item["resourceFieldRef"]
    for field_name in ("containers", "initContainers"):
        for container in get(pod, "spec", field_name, default=()):
            if container["name"] == reference.get("containerName"):
                return extract_resource(container, reference, context)
    return ""
