"""Compare a selector with labels, and tolerations with a taint."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from kubelab.api.helpers.links.nearness import is_near
from kubelab.api.helpers.links.record import (
    End,
    FieldPath,
    Grade,
    Link,
    Miss,
    choose_nearest,
    rename_key,
    set_field,
)
from kubelab.api.helpers.links.table import get_pod_path, iter_paths
from kubelab.api.helpers.tolerations import (
    Taint,
    Toleration,
    list_differing_fields,
    parse_tolerations,
)
from kubelab.api.objects import EMPTY, Obj, get, labels_of
from kubelab.api.selectors import EXISTS, IN, Requirement, parse_requirements

# Many unrelated labels have these values, so sharing one says nothing.
COMMON_VALUES = ("", "true", "false", "yes", "no", "enabled")
# The cluster itself maintains the labels in these domains.
SYSTEM_DOMAINS = ("kubernetes.io", "topology.kubernetes.io", "node-role.kubernetes.io")


class Demand(NamedTuple):
    """One requirement of a selector. `path` leads to its label, or to its expression."""

    requirement: Requirement
    obj: Obj
    path: FieldPath

    @property
    def is_expression(self) -> bool:
        return isinstance(self.path[-1], int)


class Labeled(NamedTuple):
    """Some labels, and the object in which a user would change them, such as a pod's workload."""

    labels: Mapping[str, str]
    obj: Obj
    path: FieldPath = ("metadata", "labels")


def read_labels(obj: Obj) -> Labeled:
    return Labeled(labels_of(obj), obj)


def read_set(obj: Obj, path: FieldPath) -> list[Demand]:
    """Return the requirements of a plain map of labels, such as a Service's selector."""
    pairs = get(obj, *path, default=EMPTY).items()
    return [Demand(Requirement(key, IN, (value,)), obj, (*path, key)) for key, value in pairs]


def read_selector(obj: Obj, path: FieldPath) -> list[Demand]:
    """Return the requirements of a label selector, or of a term of a node selector."""
    paths = list(iter_paths(obj, "matchExpressions.*", path))
    rows = parse_requirements([get(obj, *one) for one in paths])
    expressions = [Demand(row, obj, one) for row, one in zip(rows, paths, strict=True)]
    return [*read_set(obj, (*path, "matchLabels")), *expressions]


def list_unmet(demands: Sequence[Demand], labels: Mapping[str, str]) -> list[Demand]:
    return [one for one in demands if not one.requirement.matches(labels)]


def format_label(key: str, value: str | None) -> str:
    """Write a label out, even if it is empty or absent."""
    if value is None:
        return f"no label {key}"
    return f"{key}={value}" if value else f'{key}=""'


def compare_labels(
    link: Link, demands: Sequence[Demand], candidates: Sequence[Labeled]
) -> Miss | None:
    """Return the nearest of the candidates that fail one requirement, unless one fails none."""
    unmet = [(one, list_unmet(demands, one.labels)) for one in candidates]
    if not all(failed for _, failed in unmet):
        return None
    misses = [compare_label(link, failed[0], one) for one, failed in unmet if not failed[1:]]
    ranked = sorted(filter(None, misses), key=lambda one: one.found.value is None)
    best = choose_nearest(ranked)
    if best is None or best.grade is Grade.LIKELY:
        return best
    alike = (one.found for one in ranked if one.wanted.path == best.wanted.path)
    others = dict.fromkeys(one.phrase for one in alike if one.value not in (None, best.found.value))
    return best._replace(others=tuple(others))


def compare_label(link: Link, demand: Demand, candidate: Labeled) -> Miss | None:
    """Return how some labels fail a requirement: by the value, by the key, or by lacking it."""
    key, operator, values = demand.requirement
    if operator not in (IN, EXISTS):
        return None
    labels = candidate.labels
    if key in labels:
        return _compare_value(link, demand, candidate)
    for other, value in labels.items():
        # A selector that only asks for a key has no value by which to recognize another one.
        shared = "" if operator == EXISTS else value
        if (operator == EXISTS or value in values) and _is_same_label(key, other, shared):
            return _compare_key(link, demand, candidate, other)
    wanted = _read_value(demand, values[0] if values else "")
    found = End(candidate.obj, (*candidate.path, key), None, format_label(key, None))
    return Miss(link, wanted, found, Grade.FACT)


def _is_same_label(key: str, other: str, value: str) -> bool:
    """Check whether a label that has the right value is the wanted one under another key."""
    if is_near(key, other) or key.rpartition("/")[2] == other.rpartition("/")[2]:
        return True
    # `kubectl run` labels a pod run=web, where `kubectl create` would label it app=web.
    return value not in COMMON_VALUES and not value.isdecimal()


def _describe_demand(demand: Demand) -> str:
    key, operator, values = demand.requirement
    return format_label(key, values[0]) if operator == IN and not values[1:] else str(demand[0])


def _read_value(demand: Demand, value: str) -> End:
    """Return the place of one of a requirement's values."""
    key, _, values = demand.requirement
    phrase = _describe_demand(demand)
    if not demand.is_expression:
        return End(demand.obj, demand.path, value, phrase)
    if not values:
        return End(demand.obj, (*demand.path, "key"), key, phrase)
    path = (*demand.path, "values", values.index(value))
    return End(demand.obj, path, value, phrase, {"key": key})


def _can_change(candidate: Labeled, key: str) -> bool:
    """Check that a label is the user's own, and that its workload's selector does not repeat it."""
    is_stored = get(candidate.obj, *candidate.path, key) is not None
    is_selected = get(candidate.obj, "spec", "selector", "matchLabels", key) is not None
    return is_stored and not is_selected and key.rpartition("/")[0] not in SYSTEM_DOMAINS


def _compare_value(link: Link, demand: Demand, candidate: Labeled) -> Miss:
    key, _, values = demand.requirement
    actual = candidate.labels[key]
    # A label that only marks something may have an empty value or `true`.
    near = [one for one in values if is_near(one, actual) or "" in (one, actual)]
    wanted = _read_value(demand, (near or values)[0])
    found = End(candidate.obj, (*candidate.path, key), actual, format_label(key, actual))
    if not near:
        return Miss(link, wanted, found, Grade.FACT)
    if _can_change(candidate, key):
        found = found.with_patch_to(wanted.value)
    return Miss(link, wanted.with_patch_to(actual), found, Grade.LIKELY)


def _compare_key(link: Link, demand: Demand, candidate: Labeled, other: str) -> Miss:
    key, value = demand.requirement.key, candidate.labels[other]
    phrase = _describe_demand(demand)
    if demand.is_expression:
        beside = {"values": list(demand.requirement.values)} if demand.requirement.values else {}
        wanted = End(demand.obj, (*demand.path, "key"), key, phrase, beside).with_patch_to(other)
    else:
        patch = rename_key(demand.path, other)
        wanted = End(demand.obj, demand.path, key, phrase, key_of=value, patch=patch)
    path = (*candidate.path, other)
    found = End(candidate.obj, path, other, format_label(other, value), key_of=value)
    if key.rpartition("/")[0] not in SYSTEM_DOMAINS:
        # The old label stays, because something else may select it.
        found = found._replace(patch=set_field(candidate.obj, (*candidate.path, key), value))
    return Miss(link, wanted, found, Grade.LIKELY)


def compare_topology_key(wanted: End, nodes: Sequence[Obj]) -> Miss | None:
    """Return the label of a node that a topologyKey may mean, if no node has that one."""
    key = str(wanted.value)
    if any(key in labels_of(node) for node in nodes):
        return None
    for node in nodes:
        for other, value in labels_of(node).items():
            if _is_same_label(key, other, ""):
                found = End(node, ("metadata", "labels", other), other, key_of=value)
                mended = wanted.with_patch_to(other)
                return Miss(Link.FIELD, mended, found, Grade.LIKELY, "topologyKey")
    return None


def compare_tolerations(owner: Obj, node: Obj, taint: Taint, index: int) -> Miss | None:
    """Return the toleration of a pod or a workload that has or nearly has a taint's key."""
    # Such a taint stands for the node's condition, and admission adds tolerations for some.
    if taint.key.startswith("node.kubernetes.io/"):
        return None
    path = get_pod_path(owner, "spec", "tolerations")
    misses = []
    for at, toleration in enumerate(parse_tolerations(get(owner, *path))):
        fields = list_differing_fields(toleration, taint)
        if not fields or (fields[1:] and "key" in fields):
            continue
        field = fields[0]
        own, other = getattr(toleration, field), getattr(taint, field)
        is_slip = field == "effect" or is_near(own, other) or "" in (own, other)
        is_slip = is_slip and not fields[1:]
        if field == "key" and not is_slip:
            continue
        beside = {} if field == "key" else {"key": taint.key}
        wanted = End(owner, (*path, at, field), own or None, _format_taint(toleration), beside)
        found = End(node, ("spec", "taints", index, field), other, _format_taint(taint), beside)
        if is_slip:
            wanted = wanted.with_patch_to(other)
            # A changed NoExecute taint would evict the pods that run on the node.
            if "NoExecute" not in (taint.effect, toleration.effect):
                found = found.with_patch_to(own)
        misses.append(Miss(Link.TAINT, wanted, found, Grade.LIKELY if is_slip else Grade.FACT))
    return choose_nearest(misses)


def _format_taint(one: Taint | Toleration) -> str:
    takes_any = isinstance(one, Toleration) and one.operator == EXISTS
    pair = one.key if takes_any else format_label(one.key, one.value)
    return f"{pair}:{one.effect}".removesuffix(":")
