"""The admission chain: two ordered tables of plugins, whose rows the server's flags switch.

A request passes through the mutating plugins, object validation and then the validating plugins.
A plugin depends only on its `AdmissionRequest` and the server's caches. It raises ApiError to
refuse the request, `RetryAdmission` if an object is expected to appear soon, or
`WebhookCallNeeded`. A mutating plugin returns the object, or None if it has nothing to do.

The chain credits a refusal or a change to the plugin's name. A plugin that follows one of the
user's objects, such as a LimitRange, records its own steps in order to name that object.

Upstream: pkg/kubeapiserver/options/plugins.go and k8s.io/apiserver/pkg/admission/chain.go.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from functools import lru_cache
from typing import TYPE_CHECKING

from kubelab.api import errors
from kubelab.api.kinds import CustomKind
from kubelab.api.objects import EMPTY, Obj
from kubelab.control_plane.apiserver.admission import (
    admission,
    dynamic,
    matching,
    plugins,
    podresize,
)
from kubelab.control_plane.apiserver.admission import enabled_plugins as optional
from kubelab.control_plane.apiserver.admission.defaulttolerationseconds import (
    add_default_tolerations,
)
from kubelab.control_plane.apiserver.admission.interfaces import AdmissionRequest
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest
from kubelab.control_plane.apiserver.schemas import strict
from kubelab.sim.records.passages import DECODER, Actor, Stage

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer


class Plugin:
    """A row of the chain. It handles requests such as `CREATE pods`, `UPDATE *` or `*`."""

    def __init__(
        self, name: str, run: Callable[[AdmissionRequest], Obj | None], *handles: str
    ) -> None:
        self.name, self.actor, self.run, self.handles = name, Actor(name), run, frozenset(handles)
        self.is_dynamic = run.__module__ == dynamic.__name__


WRITES = ("CREATE *", "UPDATE *")
NEW_POD, RESIZE, BINDING = "CREATE pods", "UPDATE pods/resize", "CREATE pods/binding"
NEW_CLAIM, CHANGED_CLAIM = "CREATE persistentvolumeclaims", "UPDATE persistentvolumeclaims"
NEW_STORAGE = (NEW_CLAIM, "CREATE persistentvolumes", "CREATE volumeattributesclasses")
PRIORITY_CLASSES = ("CREATE priorityclasses", "UPDATE priorityclasses")
SERVICES = ("CREATE services", "UPDATE services")
CSR = "certificatesigningrequests"

MUTATING = (
    Plugin("AlwaysAdmit", optional.admit_always),
    Plugin("NamespaceAutoProvision", optional.provision_namespace, "CREATE *"),
    Plugin("NamespaceLifecycle", admission.admit_namespace_lifecycle, "*"),
    Plugin("LimitRanger", admission.admit_limit_ranger, NEW_POD, RESIZE),
    Plugin("ServiceAccount", admission.admit_service_account, NEW_POD),
    Plugin("NodeRestriction", plugins.enforce_node_restriction, "*"),
    Plugin("TaintNodesByCondition", plugins.taint_new_node, "CREATE nodes"),
    Plugin("AlwaysPullImages", optional.force_image_pulls, NEW_POD),
    Plugin("PodNodeSelector", optional.apply_node_selector, NEW_POD),
    Plugin("Priority", admission.admit_priority, NEW_POD),
    Plugin("DefaultTolerationSeconds", add_default_tolerations, NEW_POD, "UPDATE pods"),
    Plugin("DefaultStorageClass", plugins.set_default_storage_class, NEW_CLAIM),
    Plugin("StorageObjectInUseProtection", plugins.add_protection_finalizer, *NEW_STORAGE),
    Plugin("RuntimeClass", admission.admit_runtime_class, NEW_POD),
    Plugin("DefaultIngressClass", plugins.set_default_ingress_class, "CREATE ingresses"),
    Plugin("PodTopologyLabels", plugins.add_topology_labels, BINDING),
    Plugin("MutatingAdmissionPolicy", dynamic.run_mutating_policies, *WRITES),
    Plugin("MutatingAdmissionWebhook", dynamic.run_mutating_webhooks, "*"),
    Plugin("AlwaysDeny", optional.deny_always, "*"),
)
VALIDATING = (
    Plugin("AlwaysAdmit", optional.admit_always),
    Plugin("NamespaceExists", admission.require_namespace, "CREATE *"),
    Plugin("LimitRanger", admission.check_limit_ranges, NEW_POD, RESIZE, NEW_CLAIM, CHANGED_CLAIM),
    Plugin("PodSecurity", admission.check_pod_security, *WRITES),
    Plugin("Priority", plugins.check_default_priority, *PRIORITY_CLASSES),
    Plugin("PersistentVolumeClaimResize", admission.check_claim_resize, CHANGED_CLAIM),
    Plugin("CertificateApproval", plugins.check_approver, f"UPDATE {CSR}/approval"),
    Plugin("CertificateSigning", plugins.check_signer, f"UPDATE {CSR}/status"),
    Plugin("CertificateSubjectRestriction", plugins.check_subject, f"CREATE {CSR}"),
    Plugin("DenyServiceExternalIPs", optional.deny_external_ips, *SERVICES),
    Plugin("PodResizeValidator", podresize.check_pod_resize, RESIZE),
    Plugin("ValidatingAdmissionPolicy", dynamic.run_validating_policies, "*"),
    Plugin("ValidatingAdmissionWebhook", dynamic.run_validating_webhooks, "*"),
    Plugin("ResourceQuota", admission.check_quotas, *WRITES),
    Plugin("AlwaysDeny", optional.deny_always, "*"),
)
TABLES = {Stage.MUTATING: MUTATING, Stage.VALIDATING: VALIDATING}

# The names that the flags accept. Those without a row have no effect.
DEFAULT_PLUGINS = (
    "NamespaceLifecycle", "LimitRanger", "ServiceAccount", "TaintNodesByCondition", "PodSecurity",
    "Priority", "DefaultTolerationSeconds", "DefaultStorageClass", "StorageObjectInUseProtection",
    "PersistentVolumeClaimResize", "RuntimeClass", "CertificateApproval", "CertificateSigning",
    "ClusterTrustBundleAttest", "CertificateSubjectRestriction", "DefaultIngressClass",
    "PodTopologyLabels", "PodResizeValidator", "MutatingAdmissionPolicy",
    "MutatingAdmissionWebhook", "ValidatingAdmissionPolicy", "ValidatingAdmissionWebhook",
    "ResourceQuota",
)  # fmt: skip
OPTIONAL_PLUGINS = (
    "AlwaysAdmit", "AlwaysDeny", "AlwaysPullImages", "DenyServiceExternalIPs", "EventRateLimit",
    "ExtendedResourceToleration", "ImagePolicyWebhook", "LimitPodHardAntiAffinityTopology",
    "NamespaceAutoProvision", "NamespaceExists", "NodeRestriction",
    "OwnerReferencesPermissionEnforcement", "PodNodeSelector", "PodTolerationRestriction",
)  # fmt: skip
# A server without flags has the plugins that kubeadm enables.
KUBEADM_PLUGINS = frozenset((*DEFAULT_PLUGINS, "NodeRestriction"))


def resolve_plugins(enabled: Sequence[str], disabled: Sequence[str]) -> tuple[frozenset[str], ...]:
    """Return the plugins that two flags leave on, and those that they enable without any effect.

    Raises ValueError with kube-apiserver's message for unknown or conflicting names.
    """
    messages = [
        f'{flag}-admission-plugins plugin "{name}" is unknown'
        for flag, names in (("enable", enabled), ("disable", disabled))
        for name in names
        if name not in (*DEFAULT_PLUGINS, *OPTIONAL_PLUGINS)
    ]
    if overlap := " ".join(name for name in enabled if name in disabled):
        messages.append(
            f"[{overlap}] in enable-admission-plugins and disable-admission-plugins overlapped"
        )
    if messages:
        raise ValueError(messages[0] if len(messages) == 1 else f"[{', '.join(messages)}]")
    idle = frozenset(enabled).difference(plugin.name for plugin in MUTATING + VALIDATING)
    return frozenset((*DEFAULT_PLUGINS, *enabled)).difference(disabled), idle


def mutate(request: AdmissionRequest) -> Obj:
    """Run the mutating plugins, and return the object."""
    rows = _select_plugins(Stage.MUTATING, request)
    obj, is_rewritten = _run_plugins(Stage.MUTATING, rows, request)
    if is_rewritten and request.operation == "CREATE":
        # The built-in plugins complete what a policy or a webhook has added, such as a sidecar.
        built_in = [plugin for plugin in rows if not plugin.is_dynamic]
        obj, _ = _run_plugins(Stage.MUTATING, built_in, request._replace(obj=obj))
    return obj


def validate_admission(request: AdmissionRequest) -> None:
    """Run the validating plugins."""
    _run_plugins(Stage.VALIDATING, _select_plugins(Stage.VALIDATING, request), request)


def admit_subresource(server: APIServer, pending: PendingRequest, body: object) -> Obj:
    """Run both tables on a body that is never stored, such as an Eviction, and return it."""
    if not isinstance(body, dict):
        raise errors.bad_request("EOF")
    kind = pending.route.kind
    whole = Obj({"metadata": EMPTY, **body, **matching.get_type_meta(kind, pending.door)})
    if type_error := strict.decode_built_in(whole["apiVersion"], whole["kind"], whole)[2]:
        pending.progress.enter(Stage.DECODING, DECODER)
        raise errors.bad_request(type_error)
    request = AdmissionRequest(server, pending, kind, "CREATE", whole)
    mutated = mutate(request)
    validate_admission(request._replace(obj=mutated))
    return mutated


def admit_binding(request: AdmissionRequest) -> Obj:
    """Return a pod that is being bound. Policies and webhooks for bindings are not simulated."""
    rows = [one for one in _select_plugins(Stage.MUTATING, request) if BINDING in one.handles]
    return _run_plugins(Stage.MUTATING, rows, request)[0]


def _select_plugins(stage: str, request: AdmissionRequest) -> tuple[Plugin, ...]:
    server, kind, subresource = request.server, request.kind, request.pending.route.subresource
    resource = f"{kind.plural}/{subresource}" if subresource else kind.plural
    # A CRD can reuse a built-in plural, and validation rejects a pod without a spec later.
    lacks_spec = request.obj.get("kind", kind.kind) == "Pod" and not request.obj.get("spec")
    if isinstance(kind, CustomKind) or (request.obj and lacks_spec):
        resource = "*"
    is_dynamic = matching.has_dynamic_admission(server)
    return _filter_table(stage, server.admission_plugins, request.operation, resource, is_dynamic)


@lru_cache(maxsize=1024)
def _filter_table(
    stage: str, enabled: frozenset[str], operation: str, resource: str, is_dynamic: bool
) -> tuple[Plugin, ...]:
    patterns = ("*", f"{operation} *", f"{operation} {resource}")
    rows = (plugin for plugin in TABLES[stage] if is_dynamic or not plugin.is_dynamic)
    return tuple(one for one in rows if one.name in enabled and one.handles.intersection(patterns))


def _run_plugins(stage: str, rows: Iterable[Plugin], request: AdmissionRequest) -> tuple[Obj, bool]:
    """Return the object, and whether a policy or a webhook has changed it."""
    progress, is_rewritten = request.pending.progress, False
    for plugin in rows:
        progress.enter(stage, plugin.actor)
        recorded = len(progress.steps)
        obj = plugin.run(request)
        if obj is not None and len(progress.steps) == recorded:
            progress.leave(obj)
        if obj is not None and obj is not request.obj:
            request, is_rewritten = request._replace(obj=obj), is_rewritten or plugin.is_dynamic
    progress.complete(stage)
    return request.obj, is_rewritten
