"""API Priority and Fairness: classify a request by flow schema and priority level.

Schemas are evaluated in order of precedence, and the first match wins. The simulated server is
never overloaded, so requests are not queued. Like a real server, it reports the classification in
two response headers.

Upstream: k8s.io/apiserver/pkg/util/flowcontrol/rule.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.api.credentials.users import get_effective_groups
from kubelab.api.objects import EMPTY, NOTHING, Obj, get, name_of, uid_of
from kubelab.api.rest import Request, Response
from kubelab.control_plane.apiserver.routes import VERBS, Route

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

SCHEMAS, LEVELS = "/registry/flowschemas/", "/registry/prioritylevelconfigurations/"
SCHEMA_HEADER = "X-Kubernetes-Pf-Flowschema-Uid"
LEVEL_HEADER = "X-Kubernetes-Pf-Prioritylevel-Uid"


def add_classification_headers(
    server: APIServer, request: Request, route: Route | None, response: Response
) -> Response:
    """Add the UIDs of the request's flow schema and priority level to the response headers."""
    schema = _find_flow_schema(server, request, route)
    level = server.get_cached_object(
        LEVELS, get(schema, "spec", "priorityLevelConfiguration", "name")
    )
    if schema is None or level is None:
        return response
    headers = {SCHEMA_HEADER: uid_of(schema), LEVEL_HEADER: uid_of(level)}
    return response._replace(headers=Obj({**response.headers, **headers}))


def _find_flow_schema(server: APIServer, request: Request, route: Route | None) -> Obj | None:
    cache = server.caches.get(SCHEMAS)
    schemas = cache.list_objects() if cache is not None else []
    schemas.sort(
        key=lambda candidate: (
            get(candidate, "spec", "matchingPrecedence", default=0),
            name_of(candidate),
        )
    )
    groups = get_effective_groups(request.user, request.groups)
    return next(
        (
            candidate
            for candidate in schemas
            if _matches_flow_schema(candidate, request, groups, route)
        ),
        None,
    )


def _matches_flow_schema(
    schema: Obj, request: Request, groups: tuple[str, ...], route: Route | None
) -> bool:
    for rule in get(schema, "spec", "rules", default=NOTHING):
        subjects = rule.get("subjects") or NOTHING
        if any(_matches_subject(candidate, request.user, groups) for candidate in subjects):
            if route is None:
                matched = any(
                    _matches_non_resource_rule(r, request)
                    for r in rule.get("nonResourceRules") or NOTHING
                )
            else:
                matched = any(
                    _matches_resource_rule(r, route) for r in rule.get("resourceRules") or NOTHING
                )
            if matched:
                return True
    return False


def _matches_subject(subject: Any, user: str, groups: tuple[str, ...]) -> bool:
    if subject["kind"] == "Group":
        return _contains_or_wildcard([subject["group"]["name"]], *groups)
    if subject["kind"] == "User":
        return _contains_or_wildcard([subject["user"]["name"]], user)
    account = subject.get("serviceAccount") or EMPTY
    prefix = f"system:serviceaccount:{account.get('namespace')}:"
    return user.startswith(prefix) and _contains_or_wildcard(
        [account.get("name")], user.removeprefix(prefix)
    )


def _matches_resource_rule(rule: Any, route: Route) -> bool:
    resource = f"{route.kind.plural}/{route.subresource}".rstrip("/")
    if not (
        _contains_or_wildcard(rule.get("verbs"), route.verb)
        and _contains_or_wildcard(rule.get("apiGroups"), route.kind.group)
        and _contains_or_wildcard(rule.get("resources"), resource)
    ):
        return False
    if not route.namespace:
        return bool(rule.get("clusterScope"))
    return _contains_or_wildcard(rule.get("namespaces"), route.namespace)


def _matches_non_resource_rule(rule: Any, request: Request) -> bool:
    verb = {"POST": "post", "PUT": "put"}.get(request.method, VERBS.get(request.method, "get"))
    return _contains_or_wildcard(rule.get("verbs"), verb) and any(
        path in ("*", request.path) or (path[-1:] == "*" and request.path.startswith(path[:-1]))
        for path in rule.get("nonResourceURLs") or NOTHING
    )


def _contains_or_wildcard(values: Any, *wanted: str) -> bool:
    return any(value == "*" or value in wanted for value in values or NOTHING)
