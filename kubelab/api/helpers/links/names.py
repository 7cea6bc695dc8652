"""Compare a name with the objects that exist, and a key with those of its object."""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.api.helpers.links.nearness import find_near, has_extra_word, is_near
from kubelab.api.helpers.links.record import End, Grade, Link, Miss, rename_key, set_field
from kubelab.api.helpers.links.table import CLAIM, TEMPLATES, VOLUME, Reference
from kubelab.api.objects import (
    Obj,
    controller_of,
    get,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    uid_of,
)

SYSTEM_NAMESPACES = ("kube-system", "kube-public", "kube-node-lease")
BUILT_IN_NAMES = ("default", "kubernetes", "kube-root-ca.crt")
# A copy of one of these under another name would not do the job of the original.
UNIQUE_KINDS = (CLAIM, VOLUME, "Node", "Namespace", "Deployment", "StatefulSet", "Gateway")
# These are there for any app, so a second user takes nothing from the first.
SHARED_KINDS = (
    *("Gateway", "GatewayClass", "IngressClass", "Namespace", "Node"),
    *("PriorityClass", "RuntimeClass", "StorageClass"),
)


def is_built_in_app(obj: Obj) -> bool:
    return namespace_of(obj) in SYSTEM_NAMESPACES


def is_built_in(obj: Obj) -> bool:
    """Check for an object that the cluster has made, and that a user is unlikely to have meant."""
    name = name_of(obj)
    return (
        name in BUILT_IN_NAMES
        or name.startswith(("system:", "system-", "kubeadm:"))
        or is_built_in_app(obj)
        or "kubernetes.io/bootstrapping" in labels_of(obj)
        or controller_of(obj) is not None
    )


def list_homes(name: str, namespace: str, objects: Sequence[Obj]) -> list[Obj]:
    """Return the objects of a name in other namespaces, unless the given one has it too."""
    namesakes = [one for one in objects if name_of(one) == name]
    is_present = any(namespace_of(one) in (namespace, "") for one in namesakes)
    return [] if is_present or not namespace else namesakes


def compare_name(
    reference: Reference, objects: Sequence[Obj], references: Sequence[Reference]
) -> Miss | None:
    """Return the object that a dangling reference may mean.

    Args:
        reference: The name that is wanted.
        objects: All objects of its kind.
        references: All references to objects of that kind, which tell what is in use.
    """
    name = reference.name
    local = [one for one in objects if namespace_of(one) == reference.namespace]
    if any(name_of(one) == name for one in local):
        return None
    used = {one.key for one in references}
    near = [one for one in local if is_near(name, name_of(one))]
    homes = list_homes(name, reference.namespace, objects)
    # An object that is at work under its own name is the last one that may be meant.
    spare = [one for one in near if key_of(one) not in used and not _is_named_after_app(one)]
    if spare or (near and not homes):
        return _build_name_miss(reference, (spare or near)[0], references, Grade.LIKELY)
    if homes:
        homes.sort(key=lambda one: key_of(one) in used)
        return _build_namespace_miss(reference, homes, is_used=key_of(homes[0]) in used)
    unused = [one for one in local if key_of(one) not in used and not is_built_in(one)]
    if unused[1:]:
        unused = [one for one in unused if has_extra_word(name, name_of(one))]
    if len(unused) != 1 or reference.kind == "Node":
        return None
    return _build_name_miss(reference, unused[0], references, Grade.WEAK)


def _is_named_after_app(obj: Obj) -> bool:
    """Check for a Service whose selector confirms its name."""
    selector = get(obj, "spec", "selector") if obj["kind"] == "Service" else None
    return name_of(obj) in (selector or {}).values()


def _build_name_miss(
    reference: Reference, candidate: Obj, references: Sequence[Reference], grade: Grade
) -> Miss:
    wanted, source = reference.end, reference.end.obj
    found = End(candidate, ("metadata", "name"), name_of(candidate))
    alike = [one.end for one in references if one.key == reference.key]
    # A name that something else already uses is right, so it stays.
    is_used = any(one.key == key_of(candidate) for one in references) or is_built_in(candidate)
    if not (is_used or _is_named_after_app(candidate) or reference.kind in UNIQUE_KINDS):
        found = found.with_patch_to(reference.name)
    if source and not (found.patch and any(one.obj is not source for one in alike)):
        paths = [one.path for one in alike if one.obj is source] or [wanted.path]
        patch = tuple(step for path in paths for step in set_field(source, path, found.value))
        wanted = wanted._replace(patch=patch)
    miss = Miss(Link.NAME, wanted, found, grade, reference.kind)
    return miss.as_fact() if _is_taken(reference, candidate, references) else miss


def _is_taken(reference: Reference, candidate: Obj, references: Sequence[Reference]) -> bool:
    """Check whether a candidate belongs to another app, whose data or access it would share."""
    source = reference.end.obj
    if source is None or reference.kind in SHARED_KINDS:
        return False
    if reference.kind == VOLUME:
        return bool(get(candidate, "spec", "claimRef"))
    if reference.kind in ("ClusterRole", "ServiceAccount") and is_built_in(candidate):
        return False
    users = [one.end.obj for one in references if one.key == key_of(candidate) and one.end.obj]
    if reference.kind == "ServiceAccount":
        # A binding only says what the account may do.
        users = [one for one in users if one["kind"] in TEMPLATES]
    return any(uid_of(one) != uid_of(source) for one in users)


def _build_namespace_miss(reference: Reference, homes: list[Obj], *, is_used: bool) -> Miss:
    candidate, source, name = homes[0], reference.end.obj, reference.name
    found = End(candidate, ("metadata", "namespace"), namespace_of(candidate), name, {"name": name})
    path = (*reference.end.path[:-1], "namespace")
    beside = {str(reference.end.path[-1]): name}
    wanted = End(reference.end.holder, path, reference.namespace, name, beside)
    if source and not reference.can_name_namespace:
        wanted = wanted._replace(path=("metadata", "namespace"), beside={})
    others = tuple(namespace_of(one) for one in homes[1:])
    if is_used or others or is_built_in(candidate):
        # It may belong to another app that happens to use the same name.
        return Miss(Link.NAMESPACE, wanted, found, Grade.FACT, reference.kind, others)
    if "subjects" in path:
        # A route would also need a ReferenceGrant, or the consent of the Gateway.
        wanted = wanted.with_patch_to(found.value)
    if _can_copy(candidate):
        found = found.with_patch_to(reference.namespace)
    return Miss(Link.NAMESPACE, wanted, found, Grade.LIKELY, reference.kind, others)


def _can_copy(obj: Obj) -> bool:
    """Check that a copy in another namespace would work, and bring no data or credentials there."""
    if obj["kind"] == CLAIM:
        return not get(obj, "spec", "volumeName")
    return obj["kind"] not in ("Secret", *UNIQUE_KINDS)


def list_keys(source: Obj) -> dict[str, str]:
    """Return the keys of a ConfigMap or a Secret, each with the field that has it."""
    fields = ("data", "binaryData")
    return dict(sorted((key, field) for field in fields for key in source.get(field) or ()))


def compare_key(wanted: End, source: Obj, uses: Sequence[End]) -> Miss | None:
    """Return the key of a ConfigMap or a Secret that comes nearest to one that it lacks.

    `uses` are all the fields that name one of its keys.
    """
    keys, key, used = list_keys(source), str(wanted.value), [one.value for one in uses]
    if key in keys:
        return None
    if not keys:
        return Miss(Link.KEY, wanted, End(source, ("data",), None), Grade.FACT)
    spare = sorted(keys, key=lambda one: one in used)
    near = find_near(key, spare)
    best = near or spare[0]
    found = End(source, (keys[best], best), best, key_of="…")
    if near is None:
        return Miss(Link.KEY, wanted, found, Grade.FACT, others=tuple(spare[1:]))
    owners = {uid_of(one.obj) for one in uses if one.value == best and one.obj}
    if source["kind"] == "Secret" and owners - {uid_of(wanted.obj or source)}:
        # It is another app's credential.
        return Miss(Link.KEY, wanted, found, Grade.FACT)
    if best not in used and not source.get("immutable"):
        found = found._replace(patch=rename_key(found.path, key, keeps_old=True))
    return Miss(Link.KEY, wanted.with_patch_to(best), found, Grade.LIKELY)
