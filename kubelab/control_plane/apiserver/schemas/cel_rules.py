"""CEL validation rules in a custom resource's schema (`x-kubernetes-validations`).

Any schema node can have rules, in which `self` is the corresponding part of the object. Transition
rules, which use `oldSelf`, run only on updates where the old value exists. A failure is reported
with the rule's message, or else with its expression.

Upstream: k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from kubelab.api.cel import cel, evaluation, functions
from kubelab.api.cel.cel import CelError
from kubelab.api.fielderrors import OMITTED, FieldError
from kubelab.api.objects import EMPTY, NOTHING, Obj

RULES = "x-kubernetes-validations"
OVERLOAD = (
    "'no such overload': call arguments did not match a supported operator, function or macro "
    "signature for rule: "
)


def has_rules(schema: Any) -> bool:
    """Check whether a schema has CEL rules at any level."""
    return bool(schema.get(RULES)) or any(has_rules(inner) for inner in _iter_subschemas(schema))


def _iter_subschemas(schema: Any) -> Iterator[Any]:
    yield from (schema.get("properties") or EMPTY).values()
    for key in ("items", "additionalProperties"):
        if isinstance(schema.get(key), dict):
            yield schema[key]


def validate_rules(schema: Any, obj: Obj, old: Obj | None) -> list[FieldError]:
    """Return an error for each rule that a created or updated object violates."""
    return [
        problem for problem, unchanged in _iter_violations(schema, obj, old, "") if not unchanged
    ]


def find_ratcheted_errors(schema: Any, obj: Obj, old: Obj) -> list[FieldError]:
    """Return the violations in unchanged fields, which ratcheting reports as warnings."""
    return [problem for problem, unchanged in _iter_violations(schema, obj, old, "") if unchanged]


def _iter_violations(
    schema: Any, value: Any, old: Any, path: str, is_unchanged: bool = False
) -> Iterator[tuple[FieldError, bool]]:
    """Yield each violation, and whether it can be ratcheted because the value is unchanged."""
    if value is None:
        return
    # An item of an atomic list has no old value, so it counts as unchanged if its list is.
    is_unchanged = is_unchanged or value == old
    if schema.get(RULES):
        bound = {"self": to_cel_value(schema, value)}
        if old is not None:
            bound["oldSelf"] = to_cel_value(schema, old)
        for rule in schema[RULES]:
            problem = _evaluate_rule(rule, bound, path, schema.get("type") or "", value)
            if problem is not None:
                # Transition rules are never ratcheted.
                yield problem, is_unchanged and "oldSelf" not in str(rule.get("rule"))
    properties = schema.get("properties") or EMPTY
    extra = schema.get("additionalProperties")
    if isinstance(value, dict):
        before = old if isinstance(old, dict) else EMPTY
        for key, item in value.items():
            inner = properties.get(key, extra)
            if isinstance(inner, dict):
                below = f"{path}.{key}" if path else key
                yield from _iter_violations(inner, item, before.get(key), below, is_unchanged)
    elif isinstance(value, list) and isinstance(schema.get("items"), dict):
        old_items = _index_map_list(schema, old)
        for at, item in enumerate(value):
            match = old_items.get(_map_list_key(schema, item)) if old_items else None
            yield from _iter_violations(schema["items"], item, match, f"{path}[{at}]", is_unchanged)


def _map_list_key(schema: Any, item: Any) -> str:
    keys = schema.get("x-kubernetes-list-map-keys") or NOTHING
    return repr([item.get(key) for key in keys]) if isinstance(item, dict) else ""


def _index_map_list(schema: Any, old: Any) -> dict[str, Any]:
    if not isinstance(old, list) or schema.get("x-kubernetes-list-type") != "map":
        return {}
    return {_map_list_key(schema, item): item for item in old}


def to_cel_value(schema: Any, value: Any) -> Any:
    """Convert a value to its CEL type, parsing timestamps and durations."""
    form = schema.get("format")
    if isinstance(value, str) and form in ("date-time", "duration"):
        make = functions.parse_timestamp if form == "date-time" else functions.parse_duration
        try:
            return make(value)
        except CelError:
            return value
    if isinstance(value, dict):
        properties = schema.get("properties") or EMPTY
        extra = schema.get("additionalProperties")
        other = extra if isinstance(extra, dict) else EMPTY
        return {key: to_cel_value(properties.get(key, other), item) for key, item in value.items()}
    if isinstance(value, list):
        return [to_cel_value(schema.get("items") or EMPTY, item) for item in value]
    if isinstance(value, int) and schema.get("type") == "number" and not isinstance(value, bool):
        return float(value)
    return value


def _evaluate_rule(
    rule: Any, bound: dict[str, Any], path: str, type_: str, value: Any
) -> FieldError | None:
    text = str(rule.get("rule", "")).strip()
    reason = rule.get("reason") or "FieldValueInvalid"
    place = _join_field_path(path, rule.get("fieldPath") or "")
    try:
        program = cel.compile_expression(text)
        if program.uses("oldSelf"):
            if rule.get("optionalOldSelf"):
                old_value = (bound["oldSelf"],) if "oldSelf" in bound else ()
                bound = {**bound, "oldSelf": evaluation.OptionalValue(old_value)}
            elif "oldSelf" not in bound:
                return None
        if program.evaluate(bound) is True:
            return None
    except CelError as error:
        label = str(rule.get("message") or "").strip() or text
        message = f"{error} evaluating rule: {label}"
        if str(error).startswith("no such overload"):
            message = OVERLOAD + label
        return FieldError("FieldValueInvalid", path or "<nil>", type_, message)
    bad_value = OMITTED if type_ in ("object", "array") else value
    return FieldError(reason, place, bad_value, _build_failure_message(rule, bound, text))


def _build_failure_message(rule: Any, bound: dict[str, Any], text: str) -> str:
    if rule.get("messageExpression"):
        try:
            message = cel.compile_expression(rule["messageExpression"]).evaluate(bound)
        except CelError:
            message = None
        if isinstance(message, str) and message.strip() and "\n" not in message:
            return message.strip()
    return str(rule.get("message") or "").strip() or f"failed rule: {text}"


def _join_field_path(path: str, more: str) -> str:
    whole = path + more if path else more.lstrip(".")
    return whole or "<nil>"
