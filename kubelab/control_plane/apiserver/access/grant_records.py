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
    rows.sort(key=lambda row: (not row["allows"], not row["applies"]))
    return tuple(rows[:MAX_BINDINGS])


def _is_built_in(row: Obj) -> bool:
    return str(row["binding"][1]).rpartition("/")[2].startswith(("system:", "kubeadm:"))


def _compare(resolver: RuleResolver, grant: Grant, ask: AccessAttributes, *, applies: bool) -> Obj:
    return Obj(
        binding=identify(grant.binding),
        role=identify(grant.role),
        has_role=grant.role in resolver.roles,
        allows=any(rule_allows(rule, ask) for rule in resolver.get_role_rules(grant.role)),
        applies=applies,
    )
