"""Read the objects of one moment as the ends of links."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from kubelab.api.errors import ApiError
from kubelab.api.helpers.links.labels import Labeled
from kubelab.api.helpers.links.names import compare_name
from kubelab.api.helpers.links.record import Grade, Link, Miss
from kubelab.api.helpers.links.table import (
    CLAIM,
    ROWS,
    TEMPLATES,
    VOLUME,
    Reference,
    get_pod_path,
    list_references,
)
from kubelab.api.objects import Obj, controller_of, get, key_of, labels_of, name_of, namespace_of
from kubelab.explain.health.inference import Stored, is_active
from kubelab.explain.past import find_object


def list_kind(stored: Stored, kind: str) -> list[Obj]:
    """Return the objects of a kind, or none if the cluster does not know it."""
    try:
        return stored.list_kind(kind)
    except ApiError:
        return []


def list_in(stored: Stored, kind: str, namespace: str) -> list[Obj]:
    return [one for one in list_kind(stored, kind) if namespace_of(one) == namespace]


def find_author(stored: Stored, obj: Obj) -> Obj:
    """Return the workload whose template a pod or a ReplicaSet comes from, or else the object."""
    # The longest chain is that of a pod, its Job and a CronJob. Owners can also form a cycle.
    for _ in range(2):
        owner = controller_of(obj)
        if owner is None or owner.get("kind") not in TEMPLATES:
            break
        key = f"{namespace_of(obj)}/{owner.get('name')}"
        obj = find_object(stored.moment, owner["kind"], key) or obj
    return obj


def read_pod_labels(stored: Stored, pod: Obj) -> Labeled:
    """Return a pod's own labels, because a controller adds some to those of the template."""
    author = find_author(stored, pod)
    return Labeled(labels_of(pod), author, get_pod_path(author, "metadata", "labels"))


def list_distinct_pods(pods: Iterable[Obj]) -> list[Obj]:
    """Return one active pod for each set of labels in each namespace."""
    active = filter(is_active, pods)
    return list({(namespace_of(one), *labels_of(one).items()): one for one in active}.values())


def iter_references(stored: Stored, kind: str) -> Iterator[Reference]:
    """Yield every reference to an object of a kind, but not again for a workload's own pods."""
    # That a volume is bound to a claim does not mean that anything uses the claim.
    for source in (one for one in dict.fromkeys([*TEMPLATES, *ROWS]) if one != VOLUME):
        for obj in list_kind(stored, source):
            owner = get(controller_of(obj), "kind")
            # The claims that a StatefulSet makes from its templates are named only by its pods.
            has_own_claims = (kind, owner) == (CLAIM, "StatefulSet")
            if source not in TEMPLATES or owner not in TEMPLATES or has_own_claims:
                references = (one for one in list_references(obj) if one.kind == kind)
                suffix = f"-{name_of(obj)}" * has_own_claims
                yield from (one for one in references if one.name.endswith(suffix))


def find_name_miss(stored: Stored, reference: Reference) -> Miss | None:
    """Return the object that a reference may mean, if the one that it names does not exist."""
    objects = list_kind(stored, reference.kind)
    if not objects or any(key_of(one) == reference.key for one in objects):
        return None
    miss = compare_name(reference, objects, list(iter_references(stored, reference.kind)))
    if miss and miss.link is Link.NAMESPACE and reference.kind == "Service":
        if key_of(miss.found.obj) in stored.served:
            # It is where its pods are, so a copy elsewhere would select nothing.
            return miss._replace(found=miss.found.without_patch(), grade=Grade.FACT)
    return miss
