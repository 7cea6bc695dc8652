"""An index of roles and bindings for fast authorization.

Every request is authorized, so lookups must be cheap. Bindings are indexed by subject, and rules by
verb, group and resource. The watch caches report each change, and only the affected entries are
rebuilt. Until the caches are filled, the default roles apply, because the API server creates or
restores them at startup.

Upstream: plugin/pkg/auth/authorizer/rbac, which scans all bindings for each request.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from functools import lru_cache
from typing import Any, NamedTuple

from kubelab.api.objects import EMPTY, NOTHING, Obj, name_of, namespace_of
from kubelab.api.rbac.rules import AccessAttributes, rule_allows

ROLES, CLUSTER_ROLES = "/registry/roles/", "/registry/clusterroles/"
BINDINGS, CLUSTER_BINDINGS = "/registry/rolebindings/", "/registry/clusterrolebindings/"
PREFIXES = {
    "Role": ROLES,
    "ClusterRole": CLUSTER_ROLES,
    "RoleBinding": BINDINGS,
    "ClusterRoleBinding": CLUSTER_BINDINGS,
}
CACHES = frozenset(PREFIXES.values())
# A subject's kind (`User` or `Group`) and name. Service accounts count as users.
Subject = tuple[str, str]


class Grant(NamedTuple):
    """A binding's grant to one subject: the binding and role keys, and the reason to report."""

    binding: str
    role: str
    reason: str


class RuleIndex(NamedTuple):
    """A role's rules. Simple ones are indexed by (verb, group, resource); the rest are scanned."""

    plain: Obj
    others: tuple[Obj, ...]


class RuleResolver:
    """All roles and bindings, indexed by subject and action."""

    def __init__(self, defaults: Obj = EMPTY) -> None:
        # The built-in roles and bindings, by storage key.
        self.defaults = defaults
        # Grants by subject and namespace (empty for cluster-wide), and each binding's index keys.
        self.grants_by_subject: dict[tuple[Subject, str], tuple[Grant, ...]] = {}
        self.places: dict[str, tuple[tuple[Subject, str], ...]] = {}
        self.roles: dict[str, Obj] = {}
        # Compiled on first use.
        self.rules: dict[str, RuleIndex] = {}
        # Cached decisions that apply in every namespace and to every object name.
        self.found: dict[tuple[Any, ...], tuple[str, Obj]] = {}
        for key, obj in defaults.items():
            self.put(key, obj)

    def load_objects(self, prefix: str, objects: dict[str, Obj], *, restored: bool = False) -> None:
        """Load the contents of one cache. An empty cache is about to receive the default roles.

        In a store that was `restored` from another cluster, the defaults apply even if they are
        absent.
        """
        if not objects:
            return
        for key in [key for key in (*self.places, *self.roles) if key.startswith(prefix)]:
            if key[len(prefix) :] not in objects and not (restored and key in self.defaults):
                self.put(key, None)
        for name, obj in objects.items():
            self.put(prefix + name, obj)

    def put(self, key: str, obj: Obj | None) -> None:
        """Add, update or remove the role or binding with the given storage key."""
        self.found.clear()
        if key.startswith((ROLES, CLUSTER_ROLES)):
            self.rules.pop(key, None)
            if obj is None:
                self.roles.pop(key, None)
            else:
                self.roles[key] = obj
            return
        for index_key in self.places.pop(key, ()):
            kept = tuple(
                grant for grant in self.grants_by_subject[index_key] if grant.binding != key
            )
            if kept:
                self.grants_by_subject[index_key] = kept
            else:
                del self.grants_by_subject[index_key]
        if obj is None:
            return
        by_key = dict(_iter_binding_grants(key, obj))
        for index_key, grant in by_key.items():
            self.grants_by_subject[index_key] = (*self.grants_by_subject.get(index_key, ()), grant)
        self.places[key] = tuple(by_key)

    def iter_grants(self, subjects: Iterable[Subject], namespace: str) -> Iterator[Grant]:
        """Yield the subjects' cluster-wide grants, then their grants in a namespace."""
        grants = self.grants_by_subject
        for subject in subjects:
            yield from grants.get((subject, ""), ())
        if namespace:
            for subject in subjects:
                yield from grants.get((subject, namespace), ())

    def get_cached_decision(self, *wanted: Any) -> tuple[str, Obj] | None:
        """Return the cached decision for (user, groups, verb, group, resource, subresource)."""
        return self.found.get(wanted)

    def find(
        self, user: str, groups: tuple[str, ...], ask: AccessAttributes
    ) -> tuple[str, Obj] | None:
        """Return the reason and the rule that allow an action, or None."""
        wanted = (ask.verb, ask.group, ask.full_resource)
        for grant in self.iter_grants(get_subjects(user, groups), ask.namespace):
            rules = self.rules.get(grant.role) or self._compile_rules(grant.role)
            rule = None if ask.path else rules.plain.get(wanted)
            if rule is not None:
                if grant.binding.startswith(CLUSTER_BINDINGS):
                    index_key = (user, groups, ask.verb, ask.group, ask.resource, ask.subresource)
                    self.found[index_key] = (grant.reason, rule)
                return grant.reason, rule
            for rule in rules.others:
                if rule_allows(rule, ask):
                    return grant.reason, rule
        return None

    def describe_missing_roles(self, user: str, groups: tuple[str, ...], namespace: str) -> str:
        """Name the roles that the user is bound to but that do not exist, if there are any."""
        errors: dict[str, None] = {}
        for grant in self.iter_grants(get_subjects(user, groups), namespace):
            if grant.role not in self.roles:
                is_cluster_role = grant.role.startswith(CLUSTER_ROLES)
                kind, name = (
                    "clusterrole" if is_cluster_role else "role",
                    grant.role.rpartition("/")[2],
                )
                errors[f'{kind}.rbac.authorization.k8s.io "{name}" not found'] = None
        return f"[{', '.join(errors)}]" if len(errors) > 1 else "".join(errors)

    def get_role_rules(self, role: str) -> list[Obj]:
        """Return the rules of a stored role."""
        return list(self.roles.get(role, Obj()).get("rules") or NOTHING)

    def _compile_rules(self, role: str) -> RuleIndex:
        plain: dict[tuple[str, str, str], Obj] = {}
        others = []
        for rule in self.get_role_rules(role):
            verbs, groups, resources = (
                rule.get(field) or NOTHING for field in ("verbs", "apiGroups", "resources")
            )
            special = rule.get("resourceNames") or rule.get("nonResourceURLs")
            if special or any("*" in text for text in (*verbs, *groups, *resources)):
                others.append(rule)
                continue
            for verb in verbs:
                for group in groups:
                    for resource in resources:
                        plain.setdefault((verb, group, resource), rule)
        self.rules[role] = RuleIndex(Obj(plain), tuple(others))
        return self.rules[role]


@lru_cache(maxsize=4096)
def get_subjects(user: str, groups: tuple[str, ...]) -> tuple[Subject, ...]:
    """Return the subjects that a binding can use to refer to a user."""
    return ("User", user), *(("Group", group) for group in groups)


def parse_subject(subject: Obj, namespace: str) -> Subject:
    """Return the user or the group that an entry of a binding in a namespace stands for."""
    kind, name = subject.get("kind", ""), subject.get("name", "")
    if kind == "ServiceAccount":
        return "User", f"system:serviceaccount:{subject.get('namespace') or namespace}:{name}"
    return kind, name


def get_role_key(reference: Obj, namespace: str) -> str:
    """Return the storage key of the role that a roleRef in a namespace refers to."""
    name = reference.get("name", "")
    if reference.get("kind") == "ClusterRole":
        return f"{CLUSTER_ROLES}{name}"
    return f"{ROLES}{namespace}/{name}"


def _iter_binding_grants(key: str, binding: Obj) -> Iterator[tuple[tuple[Subject, str], Grant]]:
    """Yield a binding's grant to each of its subjects."""
    namespace = namespace_of(binding)
    # A direct write to etcd skips validation.
    role = binding.get("roleRef") or Obj()
    kind = "RoleBinding" if namespace else "ClusterRoleBinding"
    binding_name = f"{namespace}/{name_of(binding)}".lstrip("/")
    for subject in binding.get("subjects") or NOTHING:
        who = f'{subject.get("kind")} "{subject.get("name")}"'
        if subject.get("kind") == "ServiceAccount":
            home = subject.get("namespace") or namespace
            who = f'ServiceAccount "{subject.get("name", "")}/{home}"'
        reason = (
            f'RBAC: allowed by {kind} "{binding_name}" of {role.get("kind")} "{role.get("name")}" '
            f"to {who}"
        )
        grant = Grant(key, get_role_key(role, namespace), reason)
        yield (parse_subject(subject, namespace), namespace), grant


def identify(key: str) -> tuple[str, str]:
    """Return the kind and the name of the object with a storage key."""
    kind = next(kind for kind, prefix in PREFIXES.items() if key.startswith(prefix))
    return kind, key.removeprefix(PREFIXES[kind])
