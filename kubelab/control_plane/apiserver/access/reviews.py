"""Token, subject and access reviews. The server evaluates these but does not store them.

Upstream: pkg/registry/authentication and pkg/registry/authorization.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from kubelab.api import errors, fielderrors
from kubelab.api.credentials.users import MASTERS
from kubelab.api.objects import EMPTY, Arr, Obj, get, merge_fields, without
from kubelab.api.rbac import grant_records
from kubelab.api.rbac.rules import AccessAttributes
from kubelab.api.rest import Response
from kubelab.control_plane.apiserver.access import authentication, rbac, tokens
from kubelab.control_plane.apiserver.handlers import decoding, field_manager
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest
from kubelab.sim.kernel import format_timestamp
from kubelab.sim.records.passages import Stage

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer


def create_review(server: APIServer, pending: PendingRequest) -> Response:
    """Evaluate a review that was submitted with POST."""
    kind = pending.route.kind
    body = decoding.decode(pending, decoding.read_body(pending))
    metadata = body.get("metadata") or EMPTY
    if kind.namespaced:
        metadata = merge_fields(metadata, namespace=pending.route.namespace)
    body = merge_fields(body, metadata=metadata)
    pending.progress.enter(Stage.VALIDATION)
    return Response(201, EMPTY, HANDLERS[kind.kind](server, pending, body))


def _review_self_subject(server: APIServer, pending: PendingRequest, body: Obj) -> Obj:
    info = authentication.get_user_info(pending.request)
    metadata = merge_fields(body["metadata"], creationTimestamp=format_timestamp(server.now))
    return merge_fields(body, metadata=metadata, status=Obj(userInfo=info))


def _review_token(server: APIServer, pending: PendingRequest, body: Obj) -> Obj:
    if not get(body, "spec", "token"):
        raise errors.bad_request("token is required for TokenReview in authentication")
    return tokens.review_token(server, _add_managed_fields(server, pending, body))


def _add_managed_fields(server: APIServer, pending: PendingRequest, body: Obj) -> Obj:
    """Return the review with managedFields that record who submitted it."""
    managers = field_manager.update_managed_fields(server, pending, pending.route.kind, EMPTY, body)
    return merge_fields(body, metadata=merge_fields(body["metadata"], managedFields=managers))


def _parse_attributes(spec: Obj) -> AccessAttributes:
    wanted, path = spec.get("resourceAttributes"), spec.get("nonResourceAttributes")
    if wanted:
        return AccessAttributes(
            wanted.get("verb", ""),
            wanted.get("group", ""),
            wanted.get("resource", ""),
            wanted.get("subresource", ""),
            wanted.get("namespace", ""),
            wanted.get("name", ""),
        )
    path = path or EMPTY
    return AccessAttributes(path.get("verb", ""), path=path.get("path", ""))


def _review_access(server: APIServer, pending: PendingRequest, body: Obj) -> Obj:
    kind, spec = pending.route.kind, body.get("spec") or EMPTY
    is_self_review = kind.kind == "SelfSubjectAccessReview"
    resource, path = spec.get("resourceAttributes"), spec.get("nonResourceAttributes")
    problems = []
    if resource and path:
        message = "cannot be specified in combination with resourceAttributes"
        problems.append(
            fielderrors.invalid_value("spec.nonResourceAttributes", dict(path), message)
        )
    elif not resource and not path:
        message = "exactly one of nonResourceAttributes or resourceAttributes must be specified"
        problems.append(fielderrors.invalid_value("spec.resourceAttributes", None, message))
    if not is_self_review and not spec.get("user") and not spec.get("groups"):
        problems.append(
            fielderrors.invalid_value(
                "spec.user", "", "at least one of user or group must be specified"
            )
        )
    metadata = without(body["metadata"], ("namespace",)) if kind.namespaced else body["metadata"]
    if metadata:
        message = f"must be empty{' except for namespace' if kind.namespaced else ''}"
        problems.append(fielderrors.invalid_value("metadata", dict(body["metadata"]), message))
    if kind.namespaced and resource and resource.get("namespace") != pending.route.namespace:
        problems.append(
            fielderrors.invalid_value(
                "spec.resourceAttributes.namespace",
                resource.get("namespace", ""),
                "must match metadata.namespace",
            )
        )
    if kind.namespaced and path:
        message = "disallowed on this kind of request"
        problems.append(
            fielderrors.invalid_value("spec.nonResourceAttributes", dict(path), message)
        )
    if problems:
        # Upstream leaves the kind empty in this error.
        raise errors.invalid_named("", kind.group, "", problems)
    user = pending.request.user if is_self_review else spec.get("user", "")
    groups = pending.request.groups if is_self_review else tuple(spec.get("groups") or ())
    question = _parse_attributes(spec)
    allowed, reason, _ = verdict = rbac.run_authorizers(server, user, groups, question)
    review = grant_records.describe_access(server.grants, user, groups, question, verdict)
    pending.progress.evidence["review"] = review
    status = {"allowed": allowed}
    if reason not in ("", MASTERS, rbac.NODE, rbac.ALWAYS):
        status["reason"] = reason  # type: ignore[assignment]
    server.note(reviewed=user, allowed=allowed)
    return merge_fields(_add_managed_fields(server, pending, body), status=Obj(status))


def _review_rules(server: APIServer, pending: PendingRequest, body: Obj) -> Obj:
    namespace = get(body, "spec", "namespace") or ""
    if not namespace:
        raise errors.bad_request("no namespace on request")
    request = pending.request
    rules = rbac.get_effective_rules(server, request.user, request.groups, namespace)
    resources = [
        _select_rule_fields(rule, "apiGroups", "resources", "resourceNames")
        for rule in rules
        if rule.get("resources")
    ]
    paths_ = [
        _select_rule_fields(rule, "nonResourceURLs")
        for rule in rules
        if rule.get("nonResourceURLs")
    ]
    status = Obj(resourceRules=Arr(resources), nonResourceRules=Arr(paths_), incomplete=False)
    if error := server.grants.describe_missing_roles(
        request.user, tuple(request.groups), namespace
    ):
        status = merge_fields(status, evaluationError=error)
    # Upstream does not echo the spec in the response.
    return merge_fields(body, spec=EMPTY, status=status)


def _select_rule_fields(rule: Obj, *fields: str) -> Obj:
    return Obj({name: rule[name] for name in ("verbs", *fields) if rule.get(name)})


HANDLERS: dict[str, Callable[[Any, PendingRequest, Obj], Obj]] = {
    "SelfSubjectReview": _review_self_subject,
    "TokenReview": _review_token,
    "SelfSubjectAccessReview": _review_access,
    "SubjectAccessReview": _review_access,
    "LocalSubjectAccessReview": _review_access,
    "SelfSubjectRulesReview": _review_rules,
}
