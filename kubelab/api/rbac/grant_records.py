"""Record which of a user's bindings bear on a request, so that a story can name them."""

from __future__ import annotations

from kubelab.api.objects import Obj
from kubelab.api.rbac.rule_resolver import (
    Grant,
    RuleResolver,
    get_subjects,
    identify,
)
from kubelab.api.rbac.rules import AccessAttributes, rule_allows

MAX_BINDINGS = 3
ALLOW_ALL = Obj(
    verbs=("*",), apiGroups=("*",), resources=("*",), resourceNames=(), nonResourceURLs=("*",)
)


def describe_access(
    resolver: RuleResolver,
    user: str,
    groups: tuple[str, ...],
    ask: AccessAttributes,
    verdict: tuple[bool, str, Obj | None],
) -> Obj:
    """Return the record of the authorizers' verdict, with its binding or the nearest misses."""
    is_allowed, reason, rule = verdict
    groups = tuple(groups)
    if is_allowed:
        own = resolver.iter_grants(get_subjects(user, groups), ask.namespace)
        grant = next((grant for grant in own if grant.reason == reason), None)
        grants = [_describe_grant(resolver, grant, rule, (), applies=True)] if grant else []
    else:
        grants = list(compare_grants(resolver, user, groups, ask))
    return Obj(
        user=user,
        groups=groups,
        question=tuple(ask),
        is_allowed=is_allowed,
        reason=reason,
        grants=tuple(grants),
    )


def compare_grants(
    resolver: RuleResolver, user: str, groups: tuple[str, ...], ask: AccessAttributes
) -> tuple[Obj, ...]:
    """Return the user's bindings that come closest to allowing an action."""
    subjects = get_subjects(user, groups)
    rows = [
        _compare(resolver, grant, ask, applies=scope in ("", ask.namespace))
        for (subject, scope), grants in resolver.grants_by_subject.items()
        if subject in subjects
        for grant in grants
    ]
    # Every user has a few of the built-in bindings, which explain nothing unless they allow it.
    rows = [row for row in rows if (row["allows"] and row["applies"]) or not _is_built_in(row)]
    rows.sort(key=lambda row: (not row["allows"], not row["applies"], _rank(row["misses"])))
    return tuple(rows[:MAX_BINDINGS])


def _is_built_in(row: Obj) -> bool:
    return str(row["binding"][1]).rpartition("/")[2].startswith(("system:", "kubeadm:"))


def _rank(misses: tuple[str, ...]) -> tuple[bool, int]:
    """Put a rule for the right resource before one that only has the right verb."""
    return "resources" in misses, len(misses)


def _list_misses(rule: Obj, ask: AccessAttributes) -> tuple[str, ...]:
    """Return the fields of a rule that would each be enough to keep it from allowing an action."""
    return tuple(
        field
        for field in ALLOW_ALL
        if not rule_allows(Obj({**ALLOW_ALL, field: rule.get(field)}), ask)
    )


def _compare(resolver: RuleResolver, grant: Grant, ask: AccessAttributes, *, applies: bool) -> Obj:
    rows = [(rule, _list_misses(rule, ask)) for rule in resolver.get_role_rules(grant.role)]
    if not rows:
        return _describe_grant(resolver, grant, None, (), applies=applies)
    rule, misses = min(rows, key=lambda row: _rank(row[1]))
    return _describe_grant(resolver, grant, rule, misses, applies=applies)


def _describe_grant(
    resolver: RuleResolver,
    grant: Grant,
    rule: Obj | None,
    misses: tuple[str, ...],
    *,
    applies: bool,
) -> Obj:
    return Obj(
        binding=identify(grant.binding),
        role=identify(grant.role),
        has_role=grant.role in resolver.roles,
        allows=rule is not None and not misses,
        applies=applies,
        rule=rule,
        misses=misses,
    )
