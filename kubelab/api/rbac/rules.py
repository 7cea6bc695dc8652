"""Authorization attributes, and matching them against a single RBAC rule.

Upstream: pkg/registry/rbac/validation and the `VerbMatches` family in pkg/apis/rbac/v1.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

from kubelab.api.objects import NOTHING, Obj


class AccessAttributes(NamedTuple):
    """An action to authorize: a verb on a resource or on a non-resource `path`.

    `fields` is the field selector of a list or watch request.
    """

    verb: str
    group: str = ""
    resource: str = ""
    subresource: str = ""
    namespace: str = ""
    name: str = ""
    path: str = ""
    fields: str = ""

    @property
    def full_resource(self) -> str:
        """The resource and subresource, such as `pods` or `pods/log`."""
        return f"{self.resource}/{self.subresource}" if self.subresource else self.resource


def rule_allows(rule: Obj, ask: AccessAttributes) -> bool:
    """Check whether a rule allows an action."""
    if not _contains_or_wildcard(rule.get("verbs"), ask.verb):
        return False
    if ask.path:
        return any(
            path in (ask.path, "*") or (path.endswith("*") and ask.path.startswith(path[:-1]))
            for path in rule.get("nonResourceURLs") or NOTHING
        )
    if not _contains_or_wildcard(rule.get("apiGroups"), ask.group):
        return False
    resources = rule.get("resources") or NOTHING
    if not (
        _contains_or_wildcard(resources, ask.full_resource)
        or (ask.subresource and f"*/{ask.subresource}" in resources)
    ):
        return False
    names = rule.get("resourceNames")
    return not names or ask.name in names


def _contains_or_wildcard(values: Any, wanted: str) -> bool:
    return "*" in (values or NOTHING) or wanted in (values or NOTHING)


def iter_uncovered_actions(held: list[Obj], rule: Obj) -> Iterator[AccessAttributes]:
    """Yield each action that `rule` allows and the given rules do not."""
    for group in rule.get("apiGroups") or NOTHING:
        for full in rule.get("resources") or NOTHING:
            resource, _, subresource = full.partition("/")
            for verb in rule.get("verbs") or NOTHING:
                for name in rule.get("resourceNames") or ("",):
                    ask = AccessAttributes(verb, group, resource, subresource, "", name)
                    if not any(rule_allows(other, ask) for other in held):
                        yield ask
    for path in rule.get("nonResourceURLs") or NOTHING:
        for verb in rule.get("verbs") or NOTHING:
            if not any(rule_allows(other, AccessAttributes(verb, path=path)) for other in held):
                yield AccessAttributes(verb, path=path)
