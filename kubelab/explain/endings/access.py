"""What an ending says about permissions: who has acted, and who may now do what.

Kubernetes does not store a user's groups, so "may now" and "may no longer" count only the user's
own bindings and those of the built-in groups.
"""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api import kinds
from kubelab.api.credentials.users import AUTHENTICATED, SERVICE_ACCOUNT, get_effective_groups
from kubelab.api.objects import Obj, key_of, labels_of, namespace_of
from kubelab.api.rbac.rule_resolver import (
    PREFIXES,
    Grant,
    RuleResolver,
    get_subjects,
    identify,
)
from kubelab.api.rbac.rules import AccessAttributes, iter_uncovered_actions
from kubelab.explain.endings.comparison import Comparison
from kubelab.explain.endings.record import Fact
from kubelab.explain.records.permissions import build_resolver, name_object, name_user
from kubelab.node.kubelet.pod import env
from kubelab.node.kubelet.volume import contents
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.records.reasons import Subject

# A user or a group, and the namespace in which it has a role. That is empty for the whole cluster.
Holder = tuple[tuple[str, str], str]

MAX_HOLDERS, MAX_VERB_SETS = 20, 2
# A long list begins with these.
FAMILIAR = ("any resource", "pods", "deployments", "secrets", "services")
FAMILIAR_VERBS = ("get", "list", "watch", "create", "update", "delete")


def iter_actor_facts(story: Comparison) -> Iterator[Fact]:
    """Yield who has made the story's last write, unless that was the administrator."""
    writes = [one for one in story.writes.values() if "access" in one.values]
    if not writes:
        return
    access = writes[-1].values["access"]
    grants, user = [one for one in access["grants"] if one["applies"]], name_user(access["user"])
    if not (grants and grants[0]["allows"]):
        return
    binding, role = name_object(grants[0]["binding"]), name_object(grants[0]["role"])
    yield Fact("acted as", {"user": user, "binding": binding, "role": role})
    app = story.now.apps.get(writes[-1].subject)
    if (
        app
        and app.pods
        and not app.problem
        and (secrets := _list_hidden_secrets(story, app.pods[-1], access))
    ):
        yield Fact("secret through pod", {"user": user, "name": secrets[0]})
    if narrow := [one for one in grants if not one["allows"]]:
        yield Fact("permissions add up", {"binding": name_object(narrow[0]["binding"])})


def _list_hidden_secrets(story: Comparison, pod: Obj, access: Obj) -> list[str]:
    """List the Secrets that a pod is given, and that a user may not get."""
    namespace, resolver = namespace_of(pod), build_resolver(story.now.list_kind)
    stored = set(map(key_of, story.now.list_kind("Secret")))
    references = list(contents.get_referenced_objects(pod))
    for container in pod["spec"]["containers"]:
        references += env.get_referenced_objects(pod, container)
    names = [
        one.name
        for one in references
        if one.kind == "Secret" and f"{namespace}/{one.name}" in stored
    ]
    asks = [AccessAttributes("get", "", "secrets", "", namespace, name) for name in names]
    return [
        ask.name for ask in asks if not resolver.find(access["user"], tuple(access["groups"]), ask)
    ]


def list_permission_facts(story: Comparison) -> tuple[Fact, ...]:
    """Return what the roles and bindings that the user has written allow, or no longer allow."""
    written = {PREFIXES[one.kind] + one.key: one for one in story.writes if one.kind in PREFIXES}
    if not written:
        return ()
    old, new = build_resolver(story.before.list_kind), build_resolver(story.now.list_kind)
    affected = {
        holder: grant
        for resolver in (old, new)
        for holder, grants in resolver.grants_by_subject.items()
        for grant in grants
        if grant.binding in written or grant.role in written
    }
    news: list[Fact] = []
    misplaced = [
        fact
        for holder, grant in list(affected.items())[:MAX_HOLDERS]
        if grant in new.grants_by_subject.get(holder, ())
        for fact in _iter_misplaced(story, holder, grant)
    ]
    for holder, grant in list(affected.items())[:MAX_HOLDERS]:
        if _locate_account(story, holder):
            continue
        for name, wide, narrow in (("may now", new, old), ("may no longer", old, new)):
            if phrases := _describe_actions(_list_extra_actions(holder, wide, narrow)):
                scope = f"in namespace {holder[1]}" if holder[1] else "across the cluster"
                values = {**_name_grant(holder, grant), "scope": scope}
                news.append(Fact(name, {**values, "actions": phrases[0]}))
                if phrases[1:]:
                    rest = phrases[1] + (", among other things" if phrases[MAX_VERB_SETS:] else "")
                    news.append(Fact(f"{name} also", {"actions": rest}))
    if misplaced:
        return misplaced[0], *news
    if news:
        origin = [Fact("granted by", news[0].values)] if news[0].name == "may now" else []
        return *news, *origin
    if affected:
        return _explain_no_news(new, *next(iter(affected.items())))
    roles = [one for key, one in written.items() if key in new.roles]
    # A ClusterRole with labels may be aggregated into one that is bound.
    roles = [
        one for one in roles if one.kind == "Role" or not labels_of(story.now.find(one) or Obj())
    ]
    return tuple(Fact("unbound role", {"role": name_object(one)}) for one in roles)


def _locate_account(story: Comparison, holder: Holder) -> str:
    """Say where a ServiceAccount is, if it exists only in other namespaces."""
    (kind, user), _ = holder
    if kind != "User" or not user.startswith(SERVICE_ACCOUNT):
        return ""
    key = user.removeprefix(SERVICE_ACCOUNT).replace(":", "/")
    return story.now.problems.locate_missing(Subject("ServiceAccount", key))


def _iter_misplaced(story: Comparison, holder: Holder, grant: Grant) -> Iterator[Fact]:
    """Yield the account or the role that a binding seeks in the wrong namespace."""
    (_, user), _ = holder
    values = _name_grant(holder, grant)
    if place := _locate_account(story, holder):
        account = f"ServiceAccount {user.rpartition(':')[2]}"
        yield Fact("misplaced", {**values, "name": account, "place": place})
    if place := story.now.problems.locate_missing(Subject(*identify(grant.role))):
        yield Fact("misplaced", {**values, "name": values["role"], "place": place})


def _name_grant(holder: Holder, grant: Grant) -> dict[str, object]:
    (kind, name), _ = holder
    who = name_user(name) if kind == "User" else f"group {name}"
    return {
        "user": who[0].upper() + who[1:],
        "binding": name_object(identify(grant.binding)),
        "role": name_object(identify(grant.role)),
    }


def _explain_no_news(resolver: RuleResolver, holder: Holder, grant: Grant) -> tuple[Fact, ...]:
    values = _name_grant(holder, grant)
    same = Fact("same permissions", values)
    grants = list(resolver.iter_grants([holder[0]], holder[1]))
    if grant in grants and grant.role not in resolver.roles:
        return same, Fact("missing role", values)
    rules = resolver.get_role_rules(grant.role)
    asks = [ask for rule in rules for ask in iter_uncovered_actions([], rule)]
    flaws = list(filter(None, (_find_flaw(ask, holder[1]) for ask in asks)))
    if grant in grants and flaws and len(flaws) == len(asks):
        return same, flaws[0]
    others = [name_object(identify(one.binding)) for one in grants if one != grant]
    return (same, Fact("other bindings", {"names": others})) if others else (same,)


def _list_rules(resolver: RuleResolver, holder: Holder) -> list[Obj]:
    (kind, name), namespace = holder
    subjects = (
        get_subjects(name, get_effective_groups(name))
        if kind == "User"
        else ((kind, name), ("Group", AUTHENTICATED))
    )
    grants = resolver.iter_grants(subjects, namespace)
    return [rule for grant in grants for rule in resolver.get_role_rules(grant.role)]


def _list_extra_actions(
    holder: Holder, wide: RuleResolver, narrow: RuleResolver
) -> list[AccessAttributes]:
    held, namespace = _list_rules(narrow, holder), holder[1]
    rules = [rule for rule in _list_rules(wide, holder) if rule not in held]
    asks = (ask for rule in rules for ask in iter_uncovered_actions(held, rule))
    return [ask for ask in asks if not (ask.path and namespace) and not _find_flaw(ask, namespace)]


def _find_flaw(ask: AccessAttributes, namespace: str) -> Fact | None:
    """Return why no request can ever match a permission for a built-in resource."""
    kind = kinds.resolve(f"{ask.resource}.{ask.group}") or kinds.resolve(ask.resource)
    is_custom = "." in ask.group and ask.group not in kinds.list_groups()
    if kind is None or is_custom:
        return None
    if ask.group not in ("*", kind.group) or ask.resource != kind.plural:
        return Fact("wrong resource", {"resource": kind.plural, "group": kind.group})
    # A request for one Namespace counts as a request in that namespace.
    is_own = kind.kind == "Namespace" and ask.verb not in ("list", "watch", "create")
    if namespace and not (kind.namespaced or is_own):
        return Fact("cluster resource", {"resource": kind.plural})
    return None


def _name_target(ask: AccessAttributes) -> str:
    target = "any URL" if ask.path == "*" else ask.path or ask.full_resource
    if ask.resource == "*" and not ask.subresource:
        target = "any resource" if ask.group == "*" else f"any {ask.group or 'core'} resource"
    elif ask.group.endswith("metrics.k8s.io"):
        target += f".{ask.group}"
    return f"{target} named {ask.name}" if ask.name else target


def _sort_familiar_first(names: list[str], familiar: tuple[str, ...]) -> list[str]:
    return list(dict.fromkeys([*(one for one in familiar if one in names), *names]))


def _describe_actions(asks: list[AccessAttributes]) -> list[str]:
    """Return a phrase such as `get and list pods` for each set of verbs."""
    verbs: dict[str, list[str]] = {}
    for ask in asks:
        verbs.setdefault(_name_target(ask), []).append(ask.verb)
    targets: dict[str, list[str]] = {}
    for target in _sort_familiar_first(list(verbs), FAMILIAR):
        targets.setdefault(_name_verbs(verbs[target]), []).append(target)
    return [f"{phrase} {join_names(names)}" for phrase, names in targets.items()]


def _name_verbs(verbs: list[str]) -> str:
    if "*" in verbs:
        return "use every verb on"
    if {*FAMILIAR_VERBS} <= {*verbs}:
        return "read, create, change and delete"
    if {*verbs} - {"deletecollection"} == {"create", "update", "patch", "delete"}:
        return "create, change and delete"
    return join_names(_sort_familiar_first(verbs, FAMILIAR_VERBS), len(verbs))
