"""Match requests against the rules and selectors of admission policies and webhooks.

A rule lists operations, groups, versions, resources (`pods/exec`, `*`, `*/*`), a scope and
optionally names. Selectors apply to the labels of the namespace and the object. An object selector
can match either the old or the new object.

Upstream: k8s.io/apiserver/pkg/admission/plugin/webhook/predicates and plugin/policy/matching.
Equivalent kinds in other groups are not matched.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.api import kinds, selectors
from kubelab.api.kinds import CustomKind, Kind
from kubelab.api.objects import EMPTY, NOTHING, Obj, labels_of, name_of
from kubelab.control_plane.apiserver.access.authentication import get_user_info
from kubelab.control_plane.apiserver.admission.interfaces import AdmissionRequest

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

GROUP = "admissionregistration.k8s.io"
# Admission configuration is exempt from admission, so that mistakes can always be fixed.
EXEMPT = (
    "MutatingAdmissionPolicy",
    "MutatingAdmissionPolicyBinding",
    "MutatingWebhookConfiguration",
    "ValidatingAdmissionPolicy",
    "ValidatingAdmissionPolicyBinding",
    "ValidatingWebhookConfiguration",
)
SOURCES = (
    "/registry/mutatingadmissionpolicybindings/",
    "/registry/mutatingwebhookconfigurations/",
    "/registry/validatingadmissionpolicybindings/",
    "/registry/validatingwebhookconfigurations/",
)


class Attributes(NamedTuple):
    """The admission attributes of a request. `operation` is CREATE, UPDATE, DELETE or CONNECT."""

    operation: str
    kind: Kind
    subresource: str
    namespace: str
    name: str
    obj: Obj | None
    old: Obj | None
    user: Obj
    dry: bool
    options: Obj = EMPTY

    @property
    def resource(self) -> str:
        """The resource and subresource, such as `pods` or `pods/exec`."""
        return f"{self.kind.plural}/{self.subresource}" if self.subresource else self.kind.plural


def has_dynamic_admission(server: APIServer) -> bool:
    """Check whether the cluster has any policy binding or webhook configuration."""
    return bool([prefix for prefix in SOURCES if server.caches[prefix].objects])


def get_type_meta(kind: Kind, subresource: str) -> dict[str, str]:
    """Return the apiVersion and kind of the object that admission sees, such as an Eviction."""
    if subresource not in ("scale", "eviction", "token"):
        return {"apiVersion": kind.api_version, "kind": kind.kind}
    body = kinds.get_subresource(kind, subresource)
    return {"apiVersion": f"{body.group}/{body.version}", "kind": body.kind}


def build_attributes(request: AdmissionRequest) -> Attributes:
    """Describe a request as policies and webhooks see it."""
    pending, kind, operation, old = request.pending, request.kind, request.operation, request.old
    route, obj = pending.route, request.obj or None
    name = name_of(obj) if obj is not None and not route.name else route.name
    options = {"CREATE": "CreateOptions", "UPDATE": "UpdateOptions"}.get(operation, "DeleteOptions")
    query_options = {
        field: pending.request.query[field]
        for field in ("fieldManager", "fieldValidation", "dryRun")
        if pending.request.query.get(field)
    }
    if pending.door == "scale":
        from kubelab.control_plane.apiserver.registry.scale import build_scale

        obj, old = (build_scale(seen, kind) if seen is not None else None for seen in (obj, old))
    return Attributes(
        operation,
        kind,
        pending.door,
        route.namespace,
        name,
        obj,
        old,
        get_user_info(pending.request),
        pending.dry,
        Obj({"apiVersion": "meta.k8s.io/v1", "kind": options, **query_options}),
    )


def is_exempt(kind: Kind) -> bool:
    """Check whether a kind is exempt from policies and webhooks."""
    return kind.group == GROUP and kind.kind in EXEMPT


def match_request(
    server: APIServer, wanted: Any, asked: Attributes, rules: str = "resourceRules"
) -> str:
    """Return the matched operation and resource, or "" if the request does not match.

    `wanted` contains the rules and selectors. A binding may have no rules, in which case only its
    selectors apply.
    """
    match_rules = wanted.get(rules) or NOTHING
    rule = next((candidate for candidate in match_rules if _matches_rule(candidate, asked)), None)
    if match_rules and rule is None:
        return ""
    if any(
        _matches_rule(candidate, asked)
        for candidate in wanted.get("excludeResourceRules") or NOTHING
    ):
        return ""
    if not _matches_namespace(server, wanted.get("namespaceSelector"), asked):
        return ""
    selector = wanted.get("objectSelector")
    if selector and not any(
        selectors.compile_selector(selector).matches(labels_of(obj))
        for obj in (asked.obj, asked.old)
        if obj is not None
    ):
        return ""
    return f"{asked.operation} {asked.resource}"


def _matches_rule(rule: Any, attrs: Attributes) -> bool:
    kind = attrs.kind
    versions = [kind] if isinstance(kind, CustomKind) else kinds.list_versions(kind)
    names = rule.get("resourceNames")
    scope = rule.get("scope") or "*"
    return (
        _contains_or_wildcard(rule.get("operations"), attrs.operation)
        and _contains_or_wildcard(rule.get("apiGroups"), kind.group)
        and any(
            _contains_or_wildcard(rule.get("apiVersions"), candidate.version)
            for candidate in versions
        )
        and any(_matches_resource(word, attrs) for word in rule.get("resources") or NOTHING)
        and scope in ("*", "Namespaced" if kind.namespaced else "Cluster")
        and (not names or attrs.name in names)
    )


def _contains_or_wildcard(values: Any, wanted: str) -> bool:
    return "*" in (values or NOTHING) or wanted in (values or NOTHING)


def _matches_resource(word: str, attrs: Attributes) -> bool:
    plural, _, subresource = word.partition("/")
    return plural in ("*", attrs.kind.plural) and subresource in (
        (attrs.subresource, "*") if "/" in word else (attrs.subresource,)
    )


def _matches_namespace(server: APIServer, selector: Any, attrs: Attributes) -> bool:
    if not selector:
        return True
    if attrs.kind.kind == "Namespace" and not attrs.kind.group:
        labelled = attrs.obj if attrs.obj is not None else attrs.old
    elif not attrs.kind.namespaced:
        return True
    else:
        labelled = server.get_cached_object("/registry/namespaces/", attrs.namespace)
    return selectors.compile_selector(selector).matches(labels_of(labelled or EMPTY))
