"""Admission plugin selection, and the plugins that are disabled by default.

`--enable-admission-plugins` adds to the default set and `--disable-admission-plugins` removes from
it. These optional plugins are simulated: AlwaysAdmit, AlwaysDeny, AlwaysPullImages,
DenyServiceExternalIPs, NamespaceAutoProvision, NamespaceExists, NodeRestriction and
PodNodeSelector.

Upstream: pkg/kubeapiserver/options/plugins.go and plugin/pkg/admission.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from kubelab.api import errors
from kubelab.api.objects import (
    EMPTY,
    NOTHING,
    Obj,
    annotations_of,
    freeze,
    get,
    merge_fields,
    name_of,
    with_,
)
from kubelab.control_plane.apiserver import bootstrap
from kubelab.control_plane.apiserver.recording.progress import Progress
from kubelab.control_plane.apiserver.routes import Route
from kubelab.sim.records.passages import Actor, Stage

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

DEFAULT_PLUGINS = (
    "NamespaceLifecycle", "LimitRanger", "ServiceAccount", "TaintNodesByCondition", "PodSecurity",
    "Priority", "DefaultTolerationSeconds", "DefaultStorageClass", "StorageObjectInUseProtection",
    "PersistentVolumeClaimResize", "RuntimeClass", "CertificateApproval", "CertificateSigning",
    "ClusterTrustBundleAttest", "CertificateSubjectRestriction", "DefaultIngressClass",
    "PodTopologyLabels", "MutatingAdmissionPolicy", "MutatingAdmissionWebhook",
    "ValidatingAdmissionPolicy", "ValidatingAdmissionWebhook", "ResourceQuota",
)  # fmt: skip
OPTIONAL_PLUGINS = (
    "AlwaysAdmit",
    "AlwaysDeny",
    "AlwaysPullImages",
    "DenyServiceExternalIPs",
    "NamespaceAutoProvision",
    "NamespaceExists",
    "NodeRestriction",
    "PodNodeSelector",
)
# The flags accept these names, but they have no effect.
WITHOUT_EFFECT = (
    "EventRateLimit",
    "ExtendedResourceToleration",
    "ImagePolicyWebhook",
    "LimitPodHardAntiAffinityTopology",
    "OwnerReferencesPermissionEnforcement",
    "PodTolerationRestriction",
    "TaintNodesByCondition",
    "StorageObjectInUseProtection",
    "ClusterTrustBundleAttest",
)
NODE_SELECTOR = "scheduler.alpha.kubernetes.io/node-selector"
DENIED = "admission control is denying all modifications"
CONFLICT = "pod node label selector conflicts with its namespace node label selector"
EXTERNAL = "Use of external IPs is denied by admission control"
CONTAINERS = ("initContainers", "containers")


def resolve_plugins(enabled: Sequence[str], disabled: Sequence[str]) -> tuple[frozenset[str], ...]:
    """Return the disabled plugins, the added plugins, and those enabled without any effect.

    Raises ValueError with kube-apiserver's message for unknown or conflicting names.
    """
    all_plugins = (*DEFAULT_PLUGINS, *OPTIONAL_PLUGINS, *WITHOUT_EFFECT)
    messages = [
        f'{flag}-admission-plugins plugin "{name}" is unknown'
        for flag, names in (("enable", enabled), ("disable", disabled))
        for name in names
        if name not in all_plugins
    ]
    both = [name for name in enabled if name in disabled]
    if both:
        overlap = " ".join(both)
        messages.append(
            f"[{overlap}] in enable-admission-plugins and disable-admission-plugins overlapped"
        )
    if messages:
        raise ValueError(messages[0] if len(messages) == 1 else f"[{', '.join(messages)}]")
    off = {name for name in disabled if name in DEFAULT_PLUGINS}
    more = {name for name in enabled if name in OPTIONAL_PLUGINS}
    idle = {name for name in enabled if name in WITHOUT_EFFECT}
    own = {"NodeRestriction"}
    return frozenset(off | (own - more)), frozenset(more - own), frozenset(idle)


def run_optional_plugins(server: APIServer, progress: Progress, route: Route, obj: Any) -> Any:
    """Run the optional plugins and return the resulting object, or raise ApiError."""
    if "AlwaysDeny" in server.added:
        progress.enter(Stage.MUTATING, Actor("AlwaysDeny"))
        raise errors.new_forbidden(route.kind, route.name or name_of(obj or EMPTY), DENIED)
    if route.subresource or obj is None:
        return obj
    if route.kind.kind == "Service" and "DenyServiceExternalIPs" in server.added:
        progress.enter(Stage.MUTATING, Actor("DenyServiceExternalIPs"))
        _deny_external_ips(server, route, obj)
        progress.leave()
    if route.kind.kind == "Pod" and route.verb == "create" and obj.get("spec"):
        if "PodNodeSelector" in server.added:
            progress.enter(Stage.MUTATING, Actor("PodNodeSelector"))
            obj = _apply_node_selector(server, route, obj)
            progress.leave(obj)
        if "AlwaysPullImages" in server.added:
            obj = _force_image_pulls(obj)
            progress.add(Stage.MUTATING, Actor("AlwaysPullImages"), obj)
    return obj


def provision_namespace(server: APIServer, namespace: str) -> bool:
    """Create a namespace if NamespaceAutoProvision is enabled, and return whether it is."""
    if "NamespaceAutoProvision" not in server.added:
        return False
    wanted = freeze({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}})
    server.send(server.name, "request", server.name, 0, bootstrap.build_create_request(wanted))
    return True


def _deny_external_ips(server: APIServer, route: Route, obj: Obj) -> None:
    old = (
        server.get_cached_object("/registry/services/specs/", f"{route.namespace}/{name_of(obj)}")
        or EMPTY
    )
    old_ips = get(old, "spec", "externalIPs", default=NOTHING)
    if any(ip not in old_ips for ip in get(obj, "spec", "externalIPs", default=NOTHING)):
        raise errors.new_forbidden(route.kind, name_of(obj), EXTERNAL)


def _apply_node_selector(server: APIServer, route: Route, obj: Obj) -> Obj:
    """Merge the namespace's node selector into a pod."""
    namespace = server.get_cached_object("/registry/namespaces/", route.namespace) or EMPTY
    words = annotations_of(namespace).get(NODE_SELECTOR, "")
    wanted = dict(word.strip().split("=", 1) for word in words.split(",") if "=" in word)
    own = get(obj, "spec", "nodeSelector", default=EMPTY)
    if any(own.get(key, value) != value for key, value in wanted.items()):
        raise errors.new_forbidden(route.kind, name_of(obj), CONFLICT)
    if not wanted:
        return obj
    chosen: Obj = with_(obj, ("spec", "nodeSelector"), freeze({**wanted, **own}))
    return chosen


def _force_image_pulls(obj: Obj) -> Obj:
    """Force image pulls, so that a pod cannot use a cached image without credentials."""
    spec = obj["spec"]
    changed = {
        field: [merge_fields(container, imagePullPolicy="Always") for container in spec[field]]
        for field in CONTAINERS
        if spec.get(field)
    }
    pulled: Obj = with_(obj, ("spec",), merge_fields(spec, **changed))
    return pulled
