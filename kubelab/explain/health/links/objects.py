"""Read the objects of one moment as the ends of links."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from kubelab.api.errors import ApiError
from kubelab.api.helpers.links.labels import Labeled
from kubelab.api.helpers.links.names import compare_name
from kubelab.api.helpers.links.record import End, FieldPath, Grade, Link, Miss
from kubelab.api.helpers.links.table import (
    CLAIM,
    ROWS,
    TEMPLATES,
    VOLUME,
    Reference,
    get_pod_path,
    iter_paths,
    list_references,
)
from kubelab.api.objects import Obj, controller_of, get, key_of, labels_of, name_of, namespace_of
from kubelab.explain.health.inference import Stored, is_active
from kubelab.explain.past import find_object
from kubelab.explain.records.origins import is_default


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


def list_authors(stored: Stored) -> list[Obj]:
    """Return the workloads and pods that do not come from another workload's template."""
    objects = (obj for kind in TEMPLATES for obj in list_kind(stored, kind))
    return [one for one in objects if get(controller_of(one), "kind") not in TEMPLATES]


def iter_references(stored: Stored, kind: str) -> Iterator[Reference]:
    """Yield every reference to an object of a kind, but not again for a workload's own pods."""
    # That a volume is bound to a claim does not mean that anything uses the claim.
    others = (one for one in ROWS if one not in (VOLUME, *TEMPLATES))
    for obj in (*list_authors(stored), *(obj for one in others for obj in list_kind(stored, one))):
        yield from (one for one in list_references(obj) if one.kind == kind)
    for claim in list_kind(stored, CLAIM) if kind == CLAIM else ():
        if template := find_claim_template(stored, claim):
            owner, path = template
            end = End(owner, (*path, "metadata", "name"), name_of(claim))
            yield Reference(end, CLAIM, namespace_of(claim))
        elif maker := controller_of(claim):
            # A pod's ephemeral volume, or the disk of an operator's database.
            end = End(Obj(kind=maker["kind"], metadata=maker), (), name_of(claim))
            yield Reference(end, CLAIM, namespace_of(claim))


def find_claim_template(stored: Stored, claim: Obj) -> tuple[Obj, FieldPath] | None:
    """Return the StatefulSet and the template that a claim belongs to, even if it has no pods."""
    stem, _, ordinal = name_of(claim).rpartition("-")
    for owner in list_in(stored, "StatefulSet", namespace_of(claim)) if ordinal.isdecimal() else ():
        for path in iter_paths(owner, "spec.volumeClaimTemplates.*"):
            if stem == f"{get(owner, *path, 'metadata', 'name')}-{name_of(owner)}":
                return owner, path
    return None


def find_name_miss(stored: Stored, reference: Reference) -> Miss | None:
    """Return the object that a reference may mean, if the one that it names does not exist."""
    objects = list_kind(stored, reference.kind)
    if not objects or any(key_of(one) == reference.key for one in objects):
        return None
    miss = compare_name(reference, objects, list(iter_references(stored, reference.kind)))
    if miss and miss.link is Link.NAMESPACE and reference.kind == "Service":
        if key_of(miss.found.obj) in stored.served:
            # It is where its pods are, so a copy elsewhere would select nothing.
            return miss.as_fact()
    if (
        miss
        and miss.link is Link.NAME
        and miss.grade is Grade.LIKELY
        and reference.kind == "Service"
    ):
        # If an app has the name, its Service is missing, and a similar one is another app's.
        owners = (one for one in list_authors(stored) if key_of(one) == reference.key)
        service = miss.found.obj or Obj()
        if any(not _shares_pods(stored, one, service) for one in owners):
            return miss.as_fact()
    return miss


def _shares_pods(stored: Stored, app: Obj, service: Obj) -> bool:
    selected = stored.list_pods(service) if get(service, "spec", "selector") else []
    return any(pod in selected for pod in stored.list_pods(app))


def mark_default(stored: Stored, miss: Miss | None) -> Miss | None:
    """Mark each end of a link whose value the API server has filled in."""
    if miss is None or (cluster := stored.cluster) is None:
        return miss
    wanted, found = (
        end._replace(is_default=end.obj is not None and is_default(cluster, end.obj, end.path))
        for end in (miss.wanted, miss.found)
    )
    return miss._replace(wanted=wanted, found=found)
