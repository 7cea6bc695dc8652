"""Find the binding or the rule that nearly allows a request that RBAC has refused."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.credentials.users import SERVICE_ACCOUNT
from kubelab.api.errors import ApiError
from kubelab.api.helpers.links.names import is_built_in
from kubelab.api.helpers.links.nearness import is_near
from kubelab.api.helpers.links.record import End, Grade, Link, Miss, choose_nearest
from kubelab.api.helpers.links.table import Reference, iter_paths, list_references, read_end
from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.api.rbac.rule_resolver import get_subjects, parse_subject
from kubelab.api.rbac.rules import AccessAttributes, rule_allows
from kubelab.explain.health.clues import find_last_denial
from kubelab.explain.health.inference import Stored
from kubelab.explain.health.links.objects import (
    find_author,
    find_name_miss,
    list_authors,
    list_in,
    list_kind,
)
from kubelab.explain.health.links.services import REQUEST
from kubelab.explain.health.problems import Problems
from kubelab.explain.past import find_object
from kubelab.sim.kernel import Event, parse_timestamp
from kubelab.sim.records.passages import PASSAGES_KEY

# The fields of a rule, each with the attribute of a request that it has to include.
FIELDS = {
    "verbs": ("verb", "verb"),
    "apiGroups": ("group", "API group"),
    "resources": ("full_resource", "resource"),
    "resourceNames": ("name", "name"),
}
VERBS = (
    *("get", "list", "watch", "create", "update", "patch", "delete", "deletecollection"),
    *("approve", "attest", "bind", "escalate", "impersonate", "proxy", "sign", "use"),
)
OPEN_RULE = Obj(verbs=("*",), apiGroups=("*",), resources=("*",), resourceNames=())


def find_pod_miss(problems: Problems, pod: Obj) -> Miss | None:
    """Return the link behind the latest refusal of a pod's ServiceAccount."""
    user = f"{SERVICE_ACCOUNT}{namespace_of(pod)}:{get(pod, 'spec', 'serviceAccountName')}"
    denial = find_last_denial(problems.cluster, user, problems.event)
    if denial is None or denial.ns < parse_timestamp(pod["metadata"]["creationTimestamp"]):
        return None
    miss = find_access_miss(problems, denial)
    if miss is None or miss.link is not Link.SUBJECT or miss.found.path != ("name",):
        return miss
    author = find_author(problems.stored, pod)
    for reference in list_references(author):
        if reference.kind == "ServiceAccount":
            return miss._replace(found=reference.end._replace(phrase=miss.found.phrase))
    return miss


def find_access_miss(problems: Problems, request: Event) -> Miss | None:
    """Return the one field that has kept a binding from allowing a request."""
    records = (one.get("access") for one in request.detail.get(PASSAGES_KEY, ()))
    access = next((one for one in records if one and not one["is_allowed"]), None)
    if access is None or problems.cluster.history.hides_causes:
        return None
    stored, ask = problems.stored, AccessAttributes(*access["question"])
    bindings = list_in(stored, "RoleBinding", ask.namespace) + list_kind(
        stored, "ClusterRoleBinding"
    )
    return choose_nearest(
        miss
        for binding in bindings
        if not (is_built_in(binding) or ask.path)
        for miss in _iter_binding_misses(stored, binding, access, ask)
    )


def _iter_binding_misses(
    stored: Stored, binding: Obj, access: Obj, ask: AccessAttributes
) -> Iterator[Miss | None]:
    references = list_references(binding)
    subjects = [one for one in references if "subjects" in one.end.path]
    for reference in (one for one in references if "roleRef" in one.end.path):
        role = find_object(stored.moment, reference.kind, reference.key)
        if any(_includes(one, access) for one in subjects):
            yield from (
                _iter_rule_misses(stored, role, ask)
                if role
                else [find_name_miss(stored, reference)]
            )
        elif any(rule_allows(one, ask) for one in get(role, "rules", default=())):
            yield from (_compare_subject(stored, one, access["user"]) for one in subjects)


def _includes(subject: Reference, access: Obj) -> bool:
    entry = get(subject.end.obj, *subject.end.path[:-1])
    own = get_subjects(access["user"], tuple(access["groups"]))
    return parse_subject(entry, subject.namespace) in own


def _compare_subject(stored: Stored, subject: Reference, user: str) -> Miss | None:
    namespace, _, name = user.removeprefix(SERVICE_ACCOUNT).rpartition(":")
    kind = "ServiceAccount"
    if not user.startswith(SERVICE_ACCOUNT):
        kind, namespace, name = "User", subject.namespace, user
    own = {"kind": subject.kind, "namespace": subject.namespace, "name": subject.name}
    other = {"kind": kind, "namespace": namespace, "name": name}
    fields = [one for one in own if own[one] != other[one]]
    if len(fields) != 1:
        return None
    field = fields[0]
    exists = _may_be_meant(stored, subject)
    grade = Grade.FACT if exists else Grade.LIKELY
    if field == "name" and not is_near(subject.name, name):
        if exists or kind == "User":
            return None
        grade = Grade.WEAK

    def describe(row: dict[str, str]) -> str:
        prefix = f"{row['namespace']}/" if field == "namespace" else ""
        return f"{row['kind']} {prefix}{row['name']}"

    beside = {"kind": subject.kind} if field == "name" else {"name": name}
    wanted = End(
        subject.end.holder, (*subject.end.path[:-1], field), own[field], describe(own), beside
    )
    found = End(REQUEST, (field,), other[field], describe(other), beside)
    if exists:
        return Miss(Link.SUBJECT, wanted, found, grade)
    if field == "kind":
        # Each kind of subject has its own API group, so the whole entry changes.
        entry = other if kind == "ServiceAccount" else {"kind": kind, "name": name}
        patch = subject.end._replace(path=subject.end.path[:-1]).with_patch_to(entry).patch
    else:
        patch = wanted.with_patch_to(other[field]).patch
    return Miss(Link.SUBJECT, wanted._replace(patch=patch), found, grade)


def _may_be_meant(stored: Stored, subject: Reference) -> bool:
    """Check whether a binding may be for the subject that it names. Users are not stored at all."""
    if subject.kind != "ServiceAccount" or find_object(stored.moment, subject.kind, subject.key):
        return True
    references = (one for obj in list_authors(stored) for one in list_references(obj))
    return any((one.kind, one.key) == (subject.kind, subject.key) for one in references)


def _iter_rule_misses(stored: Stored, role: Obj, ask: AccessAttributes) -> Iterator[Miss]:
    """Yield the values of a role's rules that grant nothing, and that nearly allow a request."""
    if is_built_in(role):
        return
    for path in iter_paths(role, "rules.*"):
        rule = get(role, *path)
        fields = [
            one for one in FIELDS if not rule_allows(Obj(OPEN_RULE, **{one: rule.get(one)}), ask)
        ]
        if len(fields) != 1 or not rule.get(fields[0]):
            continue
        field = fields[0]
        attribute, noun = FIELDS[field]
        value, listed = getattr(ask, attribute), rule[field]
        found = End(REQUEST, (field.removesuffix("s"),), value)
        near = [
            at
            for at, one in enumerate(listed)
            if is_near(one, value) and not _is_real(stored, rule, field, one, ask)
        ]
        if near:
            wanted = read_end(role, (*path, field, near[0])).with_patch_to(value)
            miss = Miss(Link.RULE, wanted, found, Grade.LIKELY, noun)
            # The rule may be for a Secret that is still to come, and not for this one.
            yield miss.as_fact() if (field, ask.resource) == ("resourceNames", "secrets") else miss
        elif field == "apiGroups" and ask.full_resource in rule["resources"]:
            if not any(_find_kind(stored, ask.resource, group) for group in listed):
                wanted = read_end(role, (*path, field)).with_patch_to([*listed, value])
                yield Miss(Link.RULE, wanted, found, Grade.LIKELY, noun)


def _is_real(stored: Stored, rule: Obj, field: str, value: str, ask: AccessAttributes) -> bool:
    """Check whether a value of a rule grants something as it is written."""
    if field == "verbs":
        return value in VERBS
    if field == "apiGroups":
        resources = (one.partition("/")[0] for one in rule["resources"])
        return any(_find_kind(stored, one, value) for one in (ask.resource, *resources))
    if field == "resources":
        resource, _, subresource = value.partition("/")
        listed = ask._replace(verb="get", resource=resource, subresource=subresource, name="")
        return any(is_possible(stored, listed._replace(group=one)) for one in rule["apiGroups"])
    kind = _find_kind(stored, ask.resource, ask.group)
    return kind is None or is_possible(stored, ask._replace(name=value))


def is_possible(stored: Stored, ask: AccessAttributes) -> bool:
    """Check whether a permission is one that a request could use, unlike that to `lsit pod`."""
    if ask.path or ask.verb not in (*VERBS, "*") or ask.resource == "*":
        return bool(ask.path) or ask.verb in (*VERBS, "*")
    kind = _find_kind(stored, ask.resource, ask.group)
    if kind is None or ask.subresource not in ("", *kind.subresources):
        return False
    return not ask.name or any(name_of(one) == ask.name for one in list_kind(stored, kind.kind))


def _find_kind(stored: Stored, resource: str, group: str) -> Kind | None:
    """Return the kind that a group serves under exactly this plural, as RBAC compares them."""
    try:
        kind = stored.moment.row_of(resource if group in ("", "*") else f"{resource}.{group}")
    except ApiError:
        return None
    return kind if kind.plural == resource and group in (kind.group, "*") else None
