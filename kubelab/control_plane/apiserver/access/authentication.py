"""Authentication and impersonation, the first stage of a request.

Cluster components are identified by their connection, and the administrator by the token or
certificate that the HTTP server verified. Other clients present a bearer token or become
`system:anonymous`. Impersonation headers are applied next, if the user may `impersonate`.

Upstream: k8s.io/apiserver/pkg/authentication, pkg/endpoints/filters (authentication.go,
impersonation.go) and plugin/pkg/auth/authenticator/token/bootstrap. OIDC, authenticating proxies
and webhooks are not simulated.
"""

from __future__ import annotations

from functools import lru_cache
from typing import TYPE_CHECKING
from urllib.parse import unquote

from kubelab.api import errors
from kubelab.api.credentials import bootstraptokens
from kubelab.api.credentials.users import (
    ANONYMOUS,
    EXPIRED_CERTIFICATE_USER,
    SERVICE_ACCOUNT,
    UNAUTHENTICATED,
    get_effective_groups,
)
from kubelab.api.objects import EMPTY, Arr, Obj, merge_fields
from kubelab.api.rbac.rules import AccessAttributes
from kubelab.api.rest import Request
from kubelab.control_plane.apiserver.access import rbac, tokens
from kubelab.control_plane.apiserver.handlers.decoding import get_header
from kubelab.sim.links import is_user_client

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

# The values of a repeated header are joined with newlines.
HEADER_SEPARATOR = "\n"


def authenticate(server: APIServer, client: str, request: Request) -> Request:
    """Return the request with its user and groups filled in, or raise ApiError 401 or 403."""
    if request.user == EXPIRED_CERTIFICATE_USER:
        server.note(credential="certificate")
        raise errors.new_unauthorized()
    if request.user and not is_user_client(client) and not client.startswith("door/"):
        # A component's connection supplies its identity and groups.
        return request
    scheme, _, token = get_header(request, "Authorization").partition(" ")
    has_token = scheme.lower() == "bearer" and token.strip()
    server.note(credential="token" if has_token else "certificate" if request.user else "none")
    if has_token:
        bootstrap_user = _authenticate_bootstrap_token(server, token.strip())
        identity = (
            (bootstrap_user[0], "", EMPTY)
            if bootstrap_user
            else tokens.authenticate_token(server, token.strip())
        )
        if identity is None:
            raise errors.new_unauthorized()
        name, uid, extra = identity
        groups = get_effective_groups(name, bootstrap_user[1] if bootstrap_user else ())
        request = request._replace(user=name, groups=groups, uid=uid, extra=extra)
    elif request.user:
        # The client presented a certificate.
        groups = get_effective_groups(request.user, request.groups)
        request = request._replace(groups=groups)
    elif not server.anonymous_auth:
        raise errors.new_unauthorized()
    else:
        request = request._replace(user=ANONYMOUS, groups=(UNAUTHENTICATED,))
    return _impersonate(server, request)


def _authenticate_bootstrap_token(
    server: APIServer, token: str
) -> tuple[str, tuple[str, ...]] | None:
    """Return the user and groups of a valid bootstrap token, or None for any other token."""
    form = bootstraptokens.TOKEN_PATTERN.fullmatch(token) if server.bootstrap_tokens else None
    if form is None:
        return None
    key = f"{bootstraptokens.NAMESPACE}/{bootstraptokens.PREFIX}{form[1]}"
    secret = server.get_cached_object("/registry/secrets/", key)
    if (
        secret is None
        or not bootstraptokens.is_valid_for(secret, "authentication", server.now)
        or bootstraptokens.get_field(secret, "token-secret") != form[2]
    ):
        return None
    groups = bootstraptokens.get_field(secret, "auth-extra-groups").split(",")
    return f"system:bootstrap:{form[1]}", (bootstraptokens.GROUP, *filter(None, groups))


def _impersonate(server: APIServer, request: Request) -> Request:
    """Apply the impersonation headers, after checking that the sender may use them."""
    impersonated = _parse_impersonation_headers(request)
    if not impersonated:
        return request
    user, uid = impersonated.get("user", ""), impersonated.get("uid", "")
    groups = (
        tuple(impersonated.get("group", "").split(HEADER_SEPARATOR))
        if impersonated.get("group")
        else ()
    )
    extra = {key[6:]: value for key, value in impersonated.items() if key.startswith("extra-")}
    if not user:
        raise errors.internal_error(
            f"requested [{_format_impersonation_requests(groups, uid)}] without impersonating a "
            "user"
        )
    checks: list[tuple[str, str, str, str, str]] = []
    if user.startswith(SERVICE_ACCOUNT) and user.count(":") == 3:
        namespace, name = user.split(":")[2:]
        checks.append(("", "serviceaccounts", "", namespace, name))
    else:
        checks.append(("", "users", "", "", user))
    checks += [("", "groups", "", "", group) for group in groups]
    for key, value in extra.items():
        checks += [
            ("authentication.k8s.io", "userextras", key, "", item)
            for item in value.split(HEADER_SEPARATOR)
        ]
    if uid:
        checks.append(("authentication.k8s.io", "uids", "", "", uid))
    for group, resource, subresource, namespace, name in checks:
        rbac.require_permission(
            server,
            request,
            AccessAttributes("impersonate", group, resource, subresource, namespace, name),
        )
    server.note(impersonates=user, caller=request.user)
    extra_values = Obj(
        {key: Arr(value.split(HEADER_SEPARATOR)) for key, value in sorted(extra.items())}
    )
    return request._replace(
        user=user, groups=get_effective_groups(user, groups), uid=uid, extra=extra_values
    )


def _format_impersonation_requests(groups: tuple[str, ...], uid: str) -> str:
    return " ".join(
        [*(f"{{Group  {name}}}" for name in groups), *([f"{{UID  {uid}}}"] * bool(uid))]
    )


def _parse_impersonation_headers(request: Request) -> dict[str, str]:
    headers: dict[str, str] = {}
    for name, value in request.headers.items():
        if name.lower().startswith("impersonate-"):
            headers[unquote(name[12:].lower())] = str(value)
    return headers


def get_user_info(request: Request) -> Obj:
    """Return the requesting user as a UserInfo object."""
    identity = _build_user_info(request.user, request.uid, request.groups)
    return merge_fields(identity, extra=request.extra) if request.extra else identity


@lru_cache(maxsize=1024)
def _build_user_info(user: str, uid: str, groups: tuple[str, ...]) -> Obj:
    info = {"username": user, "uid": uid, "groups": Arr(groups or get_effective_groups(user))}
    return Obj({key: value for key, value in info.items() if value})
