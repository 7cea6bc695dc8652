"""The admission plugins that run only if `--enable-admission-plugins` names them.

Upstream: plugin/pkg/admission.
"""

from __future__ import annotations

from kubelab.api import errors
from kubelab.api.objects import (
    EMPTY,
    NOTHING,
    Obj,
    annotations_of,
    freeze,
    get,
    merge_fields,
    with_,
)
from kubelab.control_plane.apiserver import bootstrap
from kubelab.control_plane.apiserver.admission.interfaces import AdmissionRequest, RetryAdmission

NODE_SELECTOR = "scheduler.alpha.kubernetes.io/node-selector"
DENIED = "admission control is denying all modifications"
CONFLICT = "pod node label selector conflicts with its namespace node label selector"
EXTERNAL = "Use of external IPs is denied by admission control"
CONTAINERS = ("initContainers", "containers")


def admit_always(request: AdmissionRequest) -> None:
    """Do nothing, as upstream's deprecated AlwaysAdmit does."""


def deny_always(request: AdmissionRequest) -> None:
    raise request.forbid(DENIED)


def provision_namespace(request: AdmissionRequest) -> None:
    """Create the namespace of a new object if it is missing, and retry when it exists."""
    server, name = request.server, request.pending.route.namespace
    if not name or request.pending.dry or server.get_cached_object("/registry/namespaces/", name):
        return
    wanted = freeze({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
    server.send(server.name, "request", server.name, 0, bootstrap.build_create_request(wanted))
    raise RetryAdmission(errors.not_found_named("namespaces", "", name))


def deny_external_ips(request: AdmissionRequest) -> None:
    """Refuse a Service that adds an external IP."""
    old_ips = get(request.old, "spec", "externalIPs", default=NOTHING)
    if any(ip not in old_ips for ip in get(request.obj, "spec", "externalIPs", default=NOTHING)):
        raise request.forbid(EXTERNAL)


def apply_node_selector(request: AdmissionRequest) -> Obj:
    """Merge the namespace's node selector into a pod."""
    obj, name = request.obj, request.pending.route.namespace
    namespace = request.server.get_cached_object("/registry/namespaces/", name) or EMPTY
    words = annotations_of(namespace).get(NODE_SELECTOR, "")
    wanted = dict(word.strip().split("=", 1) for word in words.split(",") if "=" in word)
    own = get(obj, "spec", "nodeSelector", default=EMPTY)
    if any(own.get(key, value) != value for key, value in wanted.items()):
        raise request.forbid(CONFLICT)
    if not wanted:
        return obj
    chosen: Obj = with_(obj, ("spec", "nodeSelector"), freeze({**wanted, **own}))
    return chosen


def force_image_pulls(request: AdmissionRequest) -> Obj:
    """Force image pulls, so that a pod cannot use a cached image without credentials."""
    spec = request.obj["spec"]
    changed = {
        field: [merge_fields(container, imagePullPolicy="Always") for container in spec[field]]
        for field in CONTAINERS
        if spec.get(field)
    }
    pulled: Obj = with_(request.obj, ("spec",), merge_fields(spec, **changed))
    return pulled
