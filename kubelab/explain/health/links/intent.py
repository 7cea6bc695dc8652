"""Tell a slip from a value that is right in itself.

Two labels can be one letter apart and both be meant, as `tier=cold` and `tier=gold` are. The other
objects of the cluster show which of them are in use. Such a miss keeps both values, but becomes a
plain fact, which has no remedy.
"""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.helpers.links.labels import SYSTEM_DOMAINS
from kubelab.api.helpers.links.names import is_built_in_app
from kubelab.api.helpers.links.record import Grade, Link, Miss
from kubelab.api.helpers.links.table import CLAIM, TEMPLATES, VOLUME, get_pod_path
from kubelab.api.helpers.tolerations import parse_taints, parse_tolerations, tolerates_taint
from kubelab.api.objects import Obj, get, labels_of, namespace_of, uid_of, walk_leaves
from kubelab.explain.health.inference import Stored
from kubelab.explain.health.links.objects import list_authors, list_kind

# Besides workloads, the kinds that select objects by their labels.
SELECTING_KINDS = ("Service", "NetworkPolicy", "PodDisruptionBudget", CLAIM, VOLUME)
SELECTOR_MAPS = ("selector", "matchLabels", "nodeSelector")


def weigh_label(stored: Stored, miss: Miss | None) -> Miss | None:
    """Take from a miss between a selector and a label the patches that other objects rule out."""
    if miss is None or miss.grade is not Grade.LIKELY or miss.found.obj is None:
        return miss
    found, holder = miss.found, miss.found.obj
    key, is_key = str(found.path[-1]), found.key_of is not None
    value = str(found.key_of if is_key else found.value)
    wanted = (str(miss.wanted.value), value) if is_key else (key, str(miss.wanted.value))
    if any(wanted in labels.items() for labels in _iter_other_labels(stored, miss)):
        return miss.as_fact()
    # The cluster's own labels, such as a node's architecture, are there for every app.
    if key.rpartition("/")[0] in SYSTEM_DOMAINS:
        return miss
    ends = uid_of(holder), uid_of(miss.wanted.obj or holder)
    others = (one for one in _iter_selecting_objects(stored) if uid_of(one) not in ends)
    users = [one for one in others if _selects(one, holder, key, value)]
    if any(one["kind"] in TEMPLATES for one in users):
        return miss.as_fact()
    # A label under a new key is only added, but a new value replaces the one that is selected.
    return miss._replace(found=found.without_patch()) if users and not is_key else miss


def _iter_other_labels(stored: Stored, miss: Miss) -> Iterator[Obj]:
    """Yield the labels of everything else that the selector chooses among."""
    holder = miss.found.obj or Obj()
    if holder["kind"] not in TEMPLATES:
        others = list_kind(stored, holder["kind"])
        yield from (labels_of(one) for one in others if uid_of(one) != uid_of(holder))
        return
    for one in list_authors(stored):
        # Only a NetworkPolicy's peers can be in several namespaces.
        is_in_reach = miss.link is Link.PEER or namespace_of(one) == namespace_of(holder)
        if is_in_reach and uid_of(one) != uid_of(holder):
            yield get(one, *get_pod_path(one, "metadata", "labels"), default=Obj())


def _iter_selecting_objects(stored: Stored) -> Iterator[Obj]:
    yield from (one for one in list_authors(stored) if not is_built_in_app(one))
    for kind in SELECTING_KINDS:
        yield from list_kind(stored, kind)


def _selects(obj: Obj, holder: Obj, key: str, value: str) -> bool:
    """Check whether some selector of an object asks for a label that another object has."""
    for path, leaf in walk_leaves(obj.get("spec") or Obj()):
        if path[0] == "selector" and obj["kind"] in TEMPLATES:
            # A workload's selector is for its own pods.
            continue
        if ("nodeSelector" in path or "nodeAffinity" in path) != (holder["kind"] == "Node"):
            continue
        if path[-1] == key and leaf == value and path[-2:-1] and path[-2] in SELECTOR_MAPS:
            return True
        if path[-1] == "key" and leaf == key and "matchExpressions" in path:
            if value in get(obj, "spec", *path[:-1], "values", default=()):
                return True
    return False


def weigh_taint(stored: Stored, miss: Miss | None) -> Miss | None:
    """Take from a miss between a toleration and a taint the patches that other objects rule out."""
    if miss is None or not (miss.grade is Grade.LIKELY and miss.wanted.obj and miss.found.obj):
        return miss
    owner, node = miss.wanted.obj, miss.found.obj
    (own,) = parse_tolerations([get(owner, *miss.wanted.path[:-1])])
    (taint,) = parse_taints([get(node, *miss.found.path[:-1])])
    taints = (parse_taints(get(one, "spec", "taints")) for one in stored.list_kind("Node"))
    if own.key and any(tolerates_taint(own, one) for row in taints for one in row):
        return miss.as_fact()
    others = (one for one in list_authors(stored) if uid_of(one) != uid_of(owner))
    rows = (
        parse_tolerations(get(one, *get_pod_path(one, "spec", "tolerations"))) for one in others
    )
    if not any(one.key and tolerates_taint(one, taint) for row in rows for one in row):
        return miss
    # With the taint's own key and value, the toleration is surely meant for this node.
    is_meant = miss.wanted.path[-1] == "effect"
    return miss._replace(found=miss.found.without_patch()) if is_meant else miss.as_fact()
