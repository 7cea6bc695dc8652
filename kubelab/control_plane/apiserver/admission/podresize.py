"""The PodResizeValidator admission plugin, which refuses a resize that the node can never allow.

A resize that fits the node but not beside its other pods is admitted, and the kubelet defers it.

Upstream: plugin/pkg/admission/podresize.
"""

from __future__ import annotations

from kubelab.api import errors
from kubelab.api.helpers.podresources import get_pod_requests, parse_amounts, to_node_units
from kubelab.api.objects import Obj, get, labels_of, name_of
from kubelab.control_plane.apiserver.admission.interfaces import AdmissionRequest


def check_pod_resize(request: AdmissionRequest) -> None:
    """Refuse new requests that exceed the allocatable resources of the pod's node."""
    pod = request.obj
    name = get(pod, "spec", "nodeName")
    if not name or pod["spec"] == get(request.old, "spec"):
        return
    node = request.server.get_cached_object("/registry/minions/", name)
    if node is None:
        raise request.forbid(f'node "{name}" not found')
    if (system := labels_of(node).get("kubernetes.io/os", "linux")) != "linux":
        text = f'pod resize is only supported on linux nodes, node "{name}" is "{system}"'
        raise _build_refusal(request, text, "UnsupportedPlatform")
    requested = to_node_units(get_pod_requests(pod, in_force=False))
    allocatable = to_node_units(parse_amounts(get(node, "status", "allocatable")))
    excess = "; ".join(
        f"{resource}, requested: {requested[resource]}, allocatable: {allocatable.get(resource, 0)}"
        for resource in ("cpu", "memory")
        if requested.get(resource, 0) > allocatable.get(resource, 0)
    )
    if excess:
        text = f"node didn't have enough allocatable resources: {excess}"
        raise _build_refusal(request, text, "NodeCapacity")
    request.pending.progress.leave()


def _build_refusal(request: AdmissionRequest, text: str, reason: str) -> errors.ApiError:
    return errors.new_forbidden(request.kind, name_of(request.obj), text, [Obj(reason=reason)])
