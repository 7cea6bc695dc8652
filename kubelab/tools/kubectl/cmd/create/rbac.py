"""kubectl create role, clusterrole, rolebinding and clusterrolebinding.

Upstream: k8s.io/kubectl/pkg/cmd/create.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.tools.kubectl.errors import CommandError, make_command_error
from kubelab.tools.kubectl.flags import name_from_args
from kubelab.tools.kubectl.resources import resolve_kind
from kubelab.tools.kubectl.session import Session

RBAC = "rbac.authorization.k8s.io"
VERBS = (
    "*",
    "get",
    "delete",
    "list",
    "create",
    "update",
    "patch",
    "watch",
    "proxy",
    "deletecollection",
    "use",
    "bind",
    "escalate",
    "impersonate",
)
URL_VERBS = ("*", "get", "post", "put", "delete", "patch", "head", "options")
# Verbs that apply only to specific resources, some of which are not served by the API.
SPECIAL = {
    "use": ("podsecuritypolicies.policy", "podsecuritypolicies.extensions"),
    "bind": (f"roles.{RBAC}", f"clusterroles.{RBAC}"),
    "escalate": (f"roles.{RBAC}", f"clusterroles.{RBAC}"),
    "impersonate": ("users", "serviceaccounts", "groups", "userextras.authentication.k8s.io"),
}


class ResourceOption(NamedTuple):
    """A parsed `--resource` value, such as `deployments.apps/scale`."""

    name: str
    group: str
    subresource: str


def _split_flag(session: Session, flag: str) -> list[str]:
    words = [word for given in session.flags.get_list(flag) for word in given.split(",")]
    return list(dict.fromkeys(words))


def _parse_verbs(session: Session) -> list[str]:
    verbs = _split_flag(session, "verb")
    if not verbs:
        raise make_command_error("at least one verb must be specified")
    return ["*"] if "*" in verbs else verbs


def _parse_resources(session: Session) -> list[ResourceOption]:
    parsed = []
    for text in _split_flag(session, "resource"):
        whole, _, subresource = text.partition("/")
        name, _, group = whole.partition(".")
        if text == "*":
            return [ResourceOption("*", "", "")]
        if not name:
            raise make_command_error("resource must be specified if apiGroup/subresource specified")
        parsed.append(ResourceOption(name, group, subresource))
    return parsed


def _resolve_resource(session: Session, asked: ResourceOption, verbs: list[str]) -> ResourceOption:
    """Resolve a resource to its full name, and check that the verbs apply to it."""
    if asked.name == "*":
        return asked
    missing: CommandError | None = None
    try:
        kind = resolve_kind(session, f"{asked.name}.{asked.group}" if asked.group else asked.name)
        known = ResourceOption(kind.plural, kind.group, asked.subresource)
    except CommandError as error:
        missing, known = CommandError(error.text.removeprefix("error: ")), asked
    shown = f"{known.name}.{known.group}" if known.group else known.name
    for verb in verbs:
        if verb in SPECIAL:
            if shown not in SPECIAL[verb]:
                raise make_command_error(
                    f"can not perform '{verb}' on '{known.name}' in group '{known.group}'"
                )
            missing = None
    if missing:
        raise missing
    return known


def _build_rules(session: Session, verbs: list[str], resources: list[ResourceOption]) -> list[Any]:
    """Build one rule per API group, sorted by group."""
    if resources:
        for verb in verbs:
            if verb not in VERBS:
                session.warn(f"Warning: '{verb}' is not a standard resource verb")
    groups: dict[str, list[str]] = {}
    for asked in resources:
        name, group, subresource = _resolve_resource(session, asked, verbs)
        shown = f"{name}/{subresource}" if subresource else name
        if shown not in groups.setdefault(group, []):
            groups[group].append(shown)
    rules = [
        {"apiGroups": [group], "resources": groups[group], "verbs": verbs}
        for group in sorted(groups)
    ]
    if session.flags.has("resource-name"):
        rules = [{**rule, "resourceNames": _split_flag(session, "resource-name")} for rule in rules]
    return rules


def _new_object(kind: str, name: str) -> dict[str, Any]:
    return {"apiVersion": f"{RBAC}/v1", "kind": kind, "metadata": {"name": name}}


def _generate_role(session: Session, args: list[str]) -> Any:
    name, verbs, resources = (
        name_from_args(session.flags, args),
        _parse_verbs(session),
        _parse_resources(session),
    )
    if not resources:
        raise make_command_error("at least one resource must be specified")
    return {**_new_object("Role", name), "rules": _build_rules(session, verbs, resources)}


def _generate_cluster_role(session: Session, args: list[str]) -> Any:
    flags = session.flags
    head = _new_object("ClusterRole", name_from_args(flags, args))
    if flags.has("aggregation-rule"):
        if any(map(flags.has, ("non-resource-url", "verb", "resource", "resource-name"))):
            raise make_command_error(
                "aggregation rule must be specified without nonResourceURLs, verbs, "
                "resources or resourceNames"
            )
        labels = dict(pair.partition("=")[::2] for pair in flags.get_list("aggregation-rule"))
        chosen = {"clusterRoleSelectors": [{"matchLabels": labels}]}
        return {**head, "aggregationRule": chosen, "rules": None}
    verbs, resources = _parse_verbs(session), _parse_resources(session)
    urls = _split_flag(session, "non-resource-url")
    if not resources and not urls:
        raise make_command_error("one of resource or nonResourceURL must be specified")
    rules = _build_rules(session, verbs, resources)
    if urls:
        _check_urls(urls, verbs)
        rules.append({"nonResourceURLs": urls, "verbs": verbs})
    return {**head, "rules": rules}


def _check_urls(urls: list[str], verbs: list[str]) -> None:
    for verb in verbs:
        if verb not in URL_VERBS:
            raise make_command_error(f"invalid verb: '{verb}' for nonResourceURL")
    for path in urls:
        if path != "*" and not path.startswith("/"):
            raise make_command_error("nonResourceURL should start with /")
        if "*" in path[:-1]:
            raise make_command_error(
                "nonResourceURL only supports wildcard matches when '*' is at the end"
            )


def build_subjects(session: Session) -> list[Any]:
    """Return the users, groups and ServiceAccounts named by the flags. Raises CommandError."""
    subjects: list[Any] = [
        {"apiGroup": RBAC, "kind": kind, "name": name}
        for kind, flag in (("User", "user"), ("Group", "group"))
        for name in session.flags.get_list(flag)
    ]
    for account in session.flags.get_list("serviceaccount"):
        parts = account.split(":")
        if len(parts) != 2 or not all(parts):
            raise make_command_error("serviceaccount must be <namespace>:<name>")
        subjects.append({"kind": "ServiceAccount", "name": parts[1], "namespace": parts[0]})
    return subjects


def _generate_binding(session: Session, args: list[str], kind: str) -> Any:
    flags, name = session.flags, name_from_args(session.flags, args)
    if kind == "RoleBinding" and flags.has("clusterrole") == flags.has("role"):
        raise make_command_error("exactly one of clusterrole or role must be specified")
    if kind == "ClusterRoleBinding":
        flags.require("clusterrole")
    role = "ClusterRole" if flags.has("clusterrole") else "Role"
    ref = {"apiGroup": RBAC, "kind": role, "name": flags.get_string(role.lower())}
    out = {**_new_object(kind, name), "roleRef": ref}
    subjects = build_subjects(session)
    return {**out, "subjects": subjects} if subjects else out


def _generate_role_binding(session: Session, args: list[str]) -> Any:
    return _generate_binding(session, args, "RoleBinding")


def _generate_cluster_role_binding(session: Session, args: list[str]) -> Any:
    return _generate_binding(session, args, "ClusterRoleBinding")


GENERATORS = {
    "role": _generate_role,
    "clusterrole": _generate_cluster_role,
    "rolebinding": _generate_role_binding,
    "clusterrolebinding": _generate_cluster_role_binding,
}
