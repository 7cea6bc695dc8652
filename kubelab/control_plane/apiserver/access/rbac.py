"""Role-based access control.

A rule allows verbs on resources or paths. A Role holds rules for one namespace and a ClusterRole
for all of them, and a binding grants a role to users, groups and service accounts. There are no
deny rules: anything that is not allowed is forbidden. Members of `system:masters` bypass
authorization, and kubelets are checked by `node_authorizer.py` first. Cluster components are
authorized like any other client.

Users can grant only permissions that they already have, unless they may `escalate` or `bind` the
role.

Upstream: plugin/pkg/auth/authorizer/rbac and pkg/registry/rbac (escalation_check.go). Authorization
webhooks are not simulated.
"""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any

from kubelab.api import errors
from kubelab.api.credentials.users import MASTERS, NODES
from kubelab.api.kinds import Kind
from kubelab.api.objects import NOTHING, Obj, name_of, namespace_of
from kubelab.api.rbac.grant_records import compare_grants
from kubelab.api.rbac.rule_resolver import get_role_key, get_subjects
from kubelab.api.rbac.rules import AccessAttributes, iter_uncovered_actions
from kubelab.api.rest import ADMIN, Request
from kubelab.control_plane.apiserver import routes
from kubelab.control_plane.apiserver.access import node_authorizer
from kubelab.control_plane.apiserver.routes import Route

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

# Reported instead of a binding when the Node authorizer allows a request.
NODE = "the Node authorizer"
# The default order of authorizers. `--authorization-mode` overrides it.
AUTHORIZERS = ("Node", "RBAC")
ALWAYS, NEVER = "AlwaysAllow", "Everything is forbidden."
GROUP = "rbac.authorization.k8s.io"
NON_RESOURCE_VERBS = {
    "get": "get",
    "head": "get",
    "post": "post",
    "put": "put",
    "patch": "patch",
    "delete": "delete",
    "options": "options",
}


def get_authorizer_attributes(route: Route, request: Request | None = None) -> AccessAttributes:
    """Return the authorization attributes of a resource request."""
    kind, name, fields = route.kind, route.name, ""
    if request is not None and route.verb in ("list", "watch"):
        fields = str(request.query.get("fieldSelector") or "")
        if not name and fields.startswith("metadata.name="):
            # A list that selects one name is authorized as a request for that object.
            name = fields.removeprefix("metadata.name=").partition(",")[0]
    own = kind.kind == "Namespace" and not kind.group
    namespace = name if own else route.namespace
    return AccessAttributes(
        route.verb, kind.group, kind.plural, route.subresource, namespace, name, "", fields
    )


def get_request_attributes(request: Request, route: Route | None) -> AccessAttributes:
    """Return the authorization attributes of any request, even for a path that is not served."""
    if route is not None:
        return get_authorizer_attributes(route, request)
    unknown = routes.parse_unknown_resource(request)
    if unknown is not None:
        return AccessAttributes(*unknown)
    verb = NON_RESOURCE_VERBS.get(request.method.lower(), request.method.lower())
    return AccessAttributes(verb, path=request.path)


def authorize(
    server: APIServer, client: str, request: Request, route: Route | None
) -> tuple[str, Obj | None]:
    """Return the reason and the rule that allow a request, or raise ApiError 403."""
    if client == server.name or MASTERS in request.groups:
        # The server's loopback client and superusers are always allowed.
        server.note(user=request.user, authorized_by=MASTERS)
        return MASTERS, None
    # Stories name the bindings of the user and of apps, whose requests come through a `door/`.
    is_told = client.startswith(("you", "door/")) and request.user != ADMIN
    is_told = is_told and NODES not in request.groups
    if is_told and route is not None and "RBAC" in server.authorizers:
        groups, asked = tuple(request.groups), get_authorizer_attributes(route, request)
        server.note(
            grants=compare_grants(server.grants, request.user, groups, asked), user_groups=groups
        )
    if route is not None and server.authorizers == AUTHORIZERS:
        cached = server.grants.get_cached_decision(
            request.user,
            request.groups,
            route.verb,
            route.kind.group,
            route.kind.plural,
            route.subresource,
        )
        if cached is not None:
            server.note(user=request.user, authorized_by=cached[0], rule=cached[1])
            return cached
    server.note(user=request.user)
    reason, rule = require_permission(server, request, get_request_attributes(request, route))
    if rule is None:
        server.note(authorized_by=reason)
    else:
        server.note(authorized_by=reason, rule=rule)
    return reason, rule


def require_permission(
    server: APIServer, request: Request, ask: AccessAttributes
) -> tuple[str, Obj | None]:
    """Return the reason and the rule that allow an action, or raise ApiError 403."""
    allowed, reason, rule = run_authorizers(server, request.user, request.groups, ask)
    if allowed:
        return reason, rule
    if ask.path:
        raise errors.forbidden_path(request.user, ask.verb, ask.path)
    where = f'in the namespace "{ask.namespace}"' if ask.namespace else "at the cluster scope"
    message = (
        f'User "{request.user}" cannot {ask.verb} resource "{ask.full_resource}" '
        f'in API group "{ask.group}" {where}'
    )
    message += f": {reason}" if reason else ""
    raise errors.forbidden_named(ask.resource, ask.group, ask.name, message)


def is_allowed(
    server: APIServer, user: str, groups: Any, ask: AccessAttributes
) -> tuple[bool, str]:
    """Return whether an action is allowed, and why. The reason is empty if no rule matched."""
    allowed, reason, _ = run_authorizers(server, user, groups, ask)
    return allowed, reason


def run_authorizers(
    server: APIServer, user: str, groups: Any, ask: AccessAttributes
) -> tuple[bool, str, Obj | None]:
    """Run the authorizers and return (allowed, reason, matching rule)."""
    if MASTERS in groups:
        return True, MASTERS, None
    modes = server.authorizers
    if ALWAYS in modes:
        return True, ALWAYS, None
    message = NEVER if "AlwaysDeny" in modes else ""
    node = node_authorizer.get_node_identity(user, groups) if "Node" in modes else ""
    if node:
        denial = node_authorizer.get_denial_reason(server, node, ask)
        if denial is None:
            return (
                True,
                NODE,
                node_authorizer.find_static_rule(ask.verb, ask.group, ask.full_resource),
            )
        message = denial
    grants = server.grants.find(user, tuple(groups), ask) if "RBAC" in modes else None
    if grants is not None:
        return True, *grants
    if "RBAC" in modes and (
        error := server.grants.describe_missing_roles(user, tuple(groups), ask.namespace)
    ):
        message = f"{message}\nRBAC: {error}".lstrip()
    return False, message, None


def get_effective_rules(server: APIServer, user: str, groups: Any, namespace: str) -> list[Obj]:
    """Return all rules that apply to a user in a namespace."""
    grants = server.grants.iter_grants(get_subjects(user, tuple(groups)), namespace)
    return [rule for grant in grants for rule in server.grants.get_role_rules(grant.role)]


# Privilege escalation prevention.


def check_escalation(server: APIServer, request: Request, kind: Kind, obj: Obj) -> None:
    """Raise ApiError 403 if a role or binding grants permissions that its author lacks."""
    if kind.group != GROUP or MASTERS in request.groups:
        return
    namespace = namespace_of(obj)
    if kind.built_in_name in ("Role", "ClusterRole"):
        verb, wanted, resource = "escalate", list(obj.get("rules") or NOTHING), kind.plural
        name = name_of(obj)
    else:
        reference = obj["roleRef"]
        verb = "bind"
        resource = "clusterroles" if reference.get("kind") == "ClusterRole" else "roles"
        name = reference["name"]
    special = AccessAttributes(verb, GROUP, resource, "", namespace, name)
    if is_allowed(server, request.user, request.groups, special)[0]:
        return
    if verb == "bind":
        wanted = _get_role_reference_rules(server, kind, obj["roleRef"], namespace)
    own = get_effective_rules(server, request.user, request.groups, namespace)
    missing = [ask for rule in wanted for ask in iter_uncovered_actions(own, rule)]
    if missing:
        groups = " ".join(f'"{group}"' for group in request.groups)
        message = (
            f'user "{request.user}" (groups=[{groups}]) is attempting to grant RBAC permissions '
            "not currently held:\n" + "\n".join(_format_missing_rules(missing))
        )
        raise errors.new_forbidden(kind, name_of(obj), message)


def _get_role_reference_rules(
    server: APIServer, kind: Kind, reference: Obj, namespace: str
) -> list[Obj]:
    """Return the rules that a binding would grant, or raise NotFound if its role is missing."""
    key = get_role_key(reference, namespace)
    if key not in server.grants.roles:
        raise errors.not_found(kind, reference["name"])
    return server.grants.get_role_rules(key)


def covers(held: list[Obj], rule: Obj) -> bool:
    """Check whether the given rules allow everything that `rule` allows."""
    return not any(True for _ in iter_uncovered_actions(held, rule))


def _format_missing_rules(missing: list[AccessAttributes]) -> list[str]:
    """Format missing permissions as compact rules, one line per resource and name."""
    verbs: dict[AccessAttributes, list[str]] = {}
    for ask in missing:
        # Only verbs on the same resource are grouped together.
        verbs.setdefault(ask._replace(verb=ask.verb if ask.path else ""), []).append(ask.verb)
    lines = []
    for ask, verb_names in verbs.items():
        listed = f"Verbs:[{' '.join(map(json.dumps, dict.fromkeys(verb_names)))}]"
        full = f"{ask.resource}/{ask.subresource}" if ask.subresource else ask.resource
        names = f', ResourceNames:["{ask.name}"]' if ask.name else ""
        about = f'APIGroups:["{ask.group}"], Resources:["{full}"]{names}'
        if ask.path:
            about = f'NonResourceURLs:["{ask.path}"]'
        lines.append(f"{{{about}, {listed}}}")
    return sorted(lines)
