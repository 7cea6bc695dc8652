"""Say who made a request, and which binding allowed it, from the API server's record."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.credentials.users import SERVICE_ACCOUNT
from kubelab.api.objects import EMPTY, Obj, key_of
from kubelab.api.rbac.rule_resolver import PREFIXES, RuleResolver
from kubelab.explain.past import split_name
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import Event
from kubelab.sim.records.passages import PASSAGES_KEY


def build_resolver(list_kind: Callable[[str], list[Obj]]) -> RuleResolver:
    """Index the roles and bindings of a moment, as the API server's authorizer does."""
    resolver = RuleResolver()
    for kind, prefix in PREFIXES.items():
        resolver.load_objects(prefix, {key_of(one): one for one in list_kind(kind)})
    return resolver


def name_user(user: str) -> str:
    if not user.startswith(SERVICE_ACCOUNT):
        return f"user {user}"
    account = user.removeprefix(SERVICE_ACCOUNT).replace(":", "/")
    return f"ServiceAccount {account.removeprefix('default/')}"


def name_object(identity: Sequence[str]) -> str:
    return f"{identity[0]} {split_name(identity[1])[1]}"


def read_access(request: Event, *, hides_causes: bool = False) -> Obj:
    """Return a milestone's values for a request that was not made as the administrator."""
    detail = request.detail
    if "grants" not in detail:
        return EMPTY
    is_allowed = "authorized_by" in detail
    return Obj(
        access=Obj(
            user=detail["user"],
            groups=detail["user_groups"],
            grants=detail["grants"],
            is_allowed=is_allowed,
            hides_causes=hides_causes,
        )
    )


def explain_access(access: Obj) -> str:
    """Say in a clause why RBAC has allowed or refused a request."""
    grants, user = access["grants"], name_user(access["user"])
    if not grants:
        return "" if access["is_allowed"] else f"no binding gives {user} a role for that"
    first = grants[0]
    binding, role = name_object(first["binding"]), name_object(first["role"])
    if access["is_allowed"]:
        return f"{binding} allows it, with {role}" if first["allows"] and first["applies"] else ""
    if not first["has_role"]:
        return f"{binding} refers to {role}, which does not exist"
    if first["allows"]:
        return f"{binding} grants {role} only in namespace {split_name(first['binding'][1])[0]}"
    # In a task, the learner has to find the field that keeps a rule from matching.
    if tuple(first["misses"]) == ("resourceNames",) and not access.get("hides_causes"):
        names = join_names(first["rule"]["resourceNames"])
        limit = f"allows that only in a request whose URL names {names} (resourceNames)"
        if not first["applies"]:
            limit += f", and only in namespace {split_name(first['binding'][1])[0]}"
        return f"{binding} grants {role}, which {limit}"
    roles = dict.fromkeys(name_object(one["role"]) for one in grants if one["has_role"])
    if len(roles) > 1:
        return f"no rule in {join_names(roles)} allows that"
    return f"{binding} grants {role}, which has no rule for that"


def explain_review(cluster: ClusterLike, after: int) -> str:
    """Give the reason for the answer to `kubectl auth can-i`, if it ran once since an event."""
    if cluster.history.hides_causes:
        return ""
    reviews = [
        record["review"]
        for event in cluster.trace.iter_from(after)
        if event.actor == "you"
        for record in event.detail.get(PASSAGES_KEY, ())
        if "review" in record
    ]
    return explain_access(reviews[0]) if len(reviews) == 1 else ""
