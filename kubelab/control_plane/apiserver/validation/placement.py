"""Validation of affinity, tolerations, topology spread constraints and scheduling gates.

Upstream: validateAffinity and related functions in pkg/apis/core/validation/validation.go.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from kubelab.api.fielderrors import duplicate, invalid_value, not_allowed, required, unsupported
from kubelab.control_plane.apiserver.validation import formats
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    validate_label_selector,
)
from kubelab.sim.tree import EMPTY

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"
_ACTIONS = ("DoNotSchedule", "ScheduleAnyway")
EFFECTS = ("NoSchedule", "PreferNoSchedule", "NoExecute")


def validate_affinity(held: Any, field: str) -> Errors:
    """Validate a pod's node affinity, pod affinity and pod anti-affinity."""
    if held is None:
        return
    node = held.get("nodeAffinity") or EMPTY
    path = f"{field}.nodeAffinity"
    if node.get(REQUIRED) is not None:
        yield from validate_node_selector(node[REQUIRED], f"{path}.{REQUIRED}")
    for index, item in enumerate(node.get(PREFERRED) or ()):
        inner = f"{path}.{PREFERRED}[{index}]"
        yield from _validate_weight(item, inner)
        preference = item.get("preference") or EMPTY
        yield from _validate_node_selector_term(
            preference, f"{inner}.preference", judges_values=False
        )
    for key in ("podAffinity", "podAntiAffinity"):
        pods = held.get(key) or EMPTY
        for index, term in enumerate(pods.get(REQUIRED) or ()):
            yield from _validate_pod_affinity_term(term, f"{field}.{key}.{REQUIRED}[{index}]")
        for index, item in enumerate(pods.get(PREFERRED) or ()):
            inner = f"{field}.{key}.{PREFERRED}[{index}]"
            yield from _validate_weight(item, inner)
            yield from _validate_pod_affinity_term(
                item.get("podAffinityTerm") or EMPTY, f"{inner}.podAffinityTerm"
            )


def _validate_weight(item: Any, path: str) -> Errors:
    weight = item.get("weight") or 0
    if not 1 <= weight <= 100:
        yield invalid_value(f"{path}.weight", weight, "must be in the range 1-100")


def validate_node_selector(held: Any, field: str) -> Errors:
    """Validate a NodeSelector, which needs at least one term."""
    terms = held.get("nodeSelectorTerms") or ()
    if not terms:
        yield required(f"{field}.nodeSelectorTerms", "must have at least one node selector term")
    for index, term in enumerate(terms):
        yield from _validate_node_selector_term(term, f"{field}.nodeSelectorTerms[{index}]")


def _validate_node_selector_term(term: Any, path: str, judges_values: bool = True) -> Errors:
    for index, item in enumerate(term.get("matchExpressions") or ()):
        inner = f"{path}.matchExpressions[{index}]"
        yield from _validate_node_selector_requirement(item, inner)
        for place, value in enumerate(item.get("values") or () if judges_values else ()):
            yield from iter_invalid_errors(
                f"{inner}.values[{place}]", value, formats.validate_label_value(value)
            )
    for index, item in enumerate(term.get("matchFields") or ()):
        yield from _validate_node_field_requirement(item, f"{path}.matchFields[{index}]")


def _validate_node_field_requirement(item: Any, path: str) -> Errors:
    """Validate a node field requirement. Only `metadata.name` is supported."""
    operator, values = item.get("operator") or "", item.get("values") or ()
    if operator not in ("In", "NotIn"):
        yield invalid_value(f"{path}.operator", operator, "not a valid selector operator")
    elif len(values) != 1:
        message = (
            "must be only one value when `operator` is 'In' or 'NotIn' for node field selector"
        )
        yield required(f"{path}.values", message)
    if item.get("key") != "metadata.name":
        yield invalid_value(f"{path}.key", item.get("key") or "", "not a valid field selector key")
        return
    for index, name in enumerate(values):
        yield from iter_invalid_errors(
            f"{path}.values[{index}]", name, formats.validate_dns1123_subdomain(name)
        )


def _validate_node_selector_requirement(item: Any, path: str) -> Errors:
    operator, values = item.get("operator") or "", item.get("values") or ()
    if operator in ("In", "NotIn"):
        if not values:
            message = "must be specified when `operator` is 'In' or 'NotIn'"
            yield required(f"{path}.values", message)
    elif operator in ("Exists", "DoesNotExist"):
        if values:
            message = "may not be specified when `operator` is 'Exists' or 'DoesNotExist'"
            yield not_allowed(f"{path}.values", message)
    elif operator in ("Gt", "Lt"):
        if len(values) != 1:
            message = "must be specified single value when `operator` is 'Lt' or 'Gt'"
            yield required(f"{path}.values", message)
    else:
        yield invalid_value(f"{path}.operator", operator, "not a valid selector operator")
    key = item.get("key") or ""
    yield from iter_invalid_errors(f"{path}.key", key, formats.validate_qualified_name(key))


def _validate_pod_affinity_term(term: Any, path: str) -> Errors:
    yield from validate_label_selector(term.get("labelSelector"), f"{path}.labelSelector")
    yield from validate_label_selector(term.get("namespaceSelector"), f"{path}.namespaceSelector")
    for name in term.get("namespaces") or ():
        yield from iter_invalid_errors(
            f"{path}.namespace", name, formats.validate_dns1123_label(name)
        )
    yield from _validate_match_label_keys(term, path)
    key = term.get("topologyKey") or ""
    if not key:
        yield required(f"{path}.topologyKey", "can not be empty")
    yield from iter_invalid_errors(f"{path}.topologyKey", key, formats.validate_qualified_name(key))


def _validate_match_label_keys(term: Any, path: str) -> Errors:
    """Validate `matchLabelKeys` and `mismatchLabelKeys`, which require a label selector."""
    same, other = term.get("matchLabelKeys") or (), term.get("mismatchLabelKeys") or ()
    for name, keys in (("matchLabelKeys", same), ("mismatchLabelKeys", other)):
        if keys and term.get("labelSelector") is None:
            message = "must not be specified when labelSelector is not set"
            yield not_allowed(f"{path}.{name}", message)
            continue
        for index, key in enumerate(keys):
            yield from iter_invalid_errors(
                f"{path}.{name}[{index}]", key, formats.validate_qualified_name(key)
            )
    yield from _validate_keys_not_in_selector(same, term.get("labelSelector"), path)
    for index, key in enumerate(same):
        if key in other:
            message = "exists in both matchLabelKeys and mismatchLabelKeys"
            yield invalid_value(f"{path}.matchLabelKeys[{index}]", key, message)


def validate_tolerations(held: Sequence[Any], field: str) -> Errors:
    """Validate a pod's tolerations."""
    for index, toleration in enumerate(held):
        path = f"{field}[{index}]"
        key, operator = toleration.get("key") or "", toleration.get("operator") or ""
        value, effect = toleration.get("value") or "", toleration.get("effect") or ""
        if key:
            yield from iter_invalid_errors(f"{path}.key", key, formats.validate_qualified_name(key))
        elif operator != "Exists":
            message = (
                "operator must be Exists when `key` is empty, "
                'which means "match all values and all keys"'
            )
            yield invalid_value(f"{path}.operator", operator, message)
        if toleration.get("tolerationSeconds") is not None and effect != "NoExecute":
            message = "effect must be 'NoExecute' when `tolerationSeconds` is set"
            yield invalid_value(f"{path}.effect", effect, message)
        if operator in ("", "Equal"):
            problems = formats.validate_label_value(value)
            if problems:
                yield invalid_value(f"{path}.operator", value, ";".join(problems))
        elif operator == "Exists":
            if value:
                message = "value must be empty when `operator` is 'Exists'"
                yield invalid_value(f"{path}.operator", value, message)
        else:
            yield unsupported(f"{path}.operator", operator, ["Equal", "Exists"])
        if effect and effect not in EFFECTS:
            yield unsupported(f"{path}.effect", effect, EFFECTS)


def validate_topology_spread_constraints(held: Sequence[Any], field: str) -> Errors:
    """Validate a pod's topology spread constraints."""
    pairs = [(item.get("topologyKey") or "", item.get("whenUnsatisfiable") or "") for item in held]
    for index, (item, (key, when)) in enumerate(zip(held, pairs, strict=True)):
        path, skew = f"{field}[{index}]", item.get("maxSkew") or 0
        if skew <= 0:
            yield invalid_value(f"{path}.maxSkew", skew, "must be greater than zero")
        if not key:
            yield required(f"{path}.topologyKey", "can not be empty")
        if when not in _ACTIONS:
            yield unsupported(f"{path}.whenUnsatisfiable", when, _ACTIONS)
        # Upstream reports a duplicate at its first occurrence.
        if (key, when) in pairs[index + 1 :]:
            yield duplicate(f"{path}.{{topologyKey, whenUnsatisfiable}}", f"{{{key}, {when}}}")
        domains = item.get("minDomains")
        if domains is not None and domains <= 0:
            yield invalid_value(f"{path}.minDomains", domains, "must be greater than zero")
        if domains is not None and when != "DoNotSchedule":
            message = f"can only use minDomains if whenUnsatisfiable=DoNotSchedule, not {when}"
            yield invalid_value(f"{path}.minDomains", domains, message)
        for name in ("nodeAffinityPolicy", "nodeTaintsPolicy"):
            if item.get(name) not in (None, "Honor", "Ignore"):
                yield unsupported(f"{path}.{name}", item[name], ["Honor", "Ignore"])
        yield from _validate_spread_label_keys(item, f"{path}.matchLabelKeys")
        yield from validate_label_selector(item.get("labelSelector"), f"{path}.labelSelector")


def _validate_spread_label_keys(item: Any, path: str) -> Errors:
    keys, chosen = item.get("matchLabelKeys") or (), item.get("labelSelector")
    if keys and chosen is None:
        yield not_allowed(path, "must not be specified when labelSelector is not set")
    for index, key in enumerate(keys):
        yield from iter_invalid_errors(
            f"{path}[{index}]", key, formats.validate_qualified_name(key)
        )
    yield from _validate_keys_not_in_selector(keys, chosen, path)


def _validate_keys_not_in_selector(keys: Sequence[str], chosen: Any, path: str) -> Errors:
    """Reject keys that the user also put in the selector.

    The strategy has already merged each key into the selector once, so one occurrence is expected.
    """
    label_selector = chosen or EMPTY
    selector_keys = [*(label_selector.get("matchLabels") or ())]
    selector_keys += [
        expression.get("key") for expression in label_selector.get("matchExpressions") or ()
    ]
    for index, key in enumerate(keys):
        if selector_keys.count(key) > 1:
            yield invalid_value(
                f"{path}[{index}]", key, "exists in both matchLabelKeys and labelSelector"
            )


def validate_scheduling_gates(held: Sequence[Any], field: str) -> Errors:
    """Validate a pod's scheduling gates."""
    names: list[str] = []
    for index, gate in enumerate(held):
        name = gate.get("name") or ""
        yield from iter_invalid_errors(
            f"{field}[{index}]", name, formats.validate_qualified_name(name)
        )
        if name in names:
            yield duplicate(f"{field}[{index}]", name)
        names.append(name)
