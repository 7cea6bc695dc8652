"""Advice for the text of `kubectl patch`, which is a part of an object, usually in JSON."""

from __future__ import annotations

import json
import re
from contextlib import suppress

import yaml

from kubelab.api.kinds import Kind
from kubelab.api.schema.openapi import Schema
from kubelab.tools.terminal.advice import fields, placement, refusals, shapes
from kubelab.tools.terminal.advice.fields import ITEM, Field, describe_place

MAX_LENGTH = 2_000
UNKNOWN_FIELD_WARNING = 'Warning: unknown field "'
WRONG_TYPE = re.compile("cannot restore|cannot convert|cannot unmarshal|unrecognized type")
WRONG_SYNTAX = re.compile("JSON input|invalid character|unable to parse")


def advise(patch: str, kind: Kind | None, error: str) -> str:
    """Return the advice for a patch that was refused, or whose field was dropped with a warning."""
    if len(patch) > MAX_LENGTH:
        return ""
    if WRONG_SYNTAX.search(error):
        return _advise_on_syntax(patch)
    if "pod updates may not change" in error:
        remedy = "If it belongs to a Deployment, patch that instead, under spec.template.spec."
        return f"An existing pod cannot change this. {remedy}"
    if re.search(r"merge key: name|containers\[\d+\]\.image: Required", error):
        # A container with another name is added to the list, and then lacks an image.
        return 'Each item in the patch needs the "name" of the existing one that it changes.'
    root = _read_patch(patch, kind) if kind else None
    if root is None:
        return ""
    for field in fields.list_misfits(root):
        # A key such as $patch directs the merge, and is no field.
        if field.parent is None or field.name.startswith("$"):
            continue
        if field.is_unknown and UNKNOWN_FIELD_WARNING in error:
            return _advise_on_unknown(field, field.parent)
        if not field.is_unknown and WRONG_TYPE.search(error):
            return _advise_on_type(field, field.parent)
    return refusals.apply_rules(error)


def _advise_on_syntax(patch: str) -> str:
    for opening, closing in ("{}", "[]"):
        if patch.count(opening) != patch.count(closing):
            counts = f"{patch.count(opening)} {opening} but {patch.count(closing)} {closing}"
            return f"The patch has {counts}. Close each one that you open."
    example = """-p '{"spec": {"replicas": 2}}'"""
    remedy = "Write single quotes around it, and double quotes around each key and text"
    return f"The patch is not valid JSON. {remedy}, as in `{example}`."


def _read_patch(patch: str, kind: Kind) -> Field | None:
    """Pair a patch with the schema of its object. Of a JSON patch, only one value is read."""
    with suppress(yaml.YAMLError, RecursionError, ValueError, TypeError):
        # An alias could make a short text describe an enormous object.
        body = json.loads(patch) if "*" in patch else yaml.safe_load(patch)
        if isinstance(body, list):
            body = _nest_operation(body)
        if isinstance(body, dict):
            header = {"apiVersion": kind.api_version, "kind": kind.kind}
            return fields.read_document(json.dumps(body | header))
    return None


def _nest_operation(operations: list[object]) -> object:
    """Turn the first operation that has a value into the object that it describes."""
    for operation in operations:
        if isinstance(operation, dict) and "value" in operation:
            value: object = operation["value"]
            for step in reversed(str(operation.get("path")).split("/")[1:]):
                value = [value] if step == "-" or step.isdecimal() else {step: value}
            return value
    return None


def _advise_on_unknown(field: Field, parent: Field) -> str:
    if advice := placement.advise_on_name(field, parent):
        return advice
    if places := placement.list_places(field, parent):
        return f"{field.name} belongs {fields.join_words(places[:3], 'or')}. Move it there."
    problem = f"There is no field {field.name} {describe_place(parent.steps)}."
    return f"{problem} Use a field such as {shapes.list_fields(parent.schema, 'or')}."


def _advise_on_type(field: Field, parent: Field) -> str:
    if field.name == ITEM:
        return f"Write {parent.name} in the form `{_format_example(parent.schema)}`."
    if fields.get_type_name(field.schema) == "string" and field.text:
        return f'Put the value in double quotes: `"{field.name}": "{field.text}"`.'
    if example := _format_example(field.schema):
        return f"Write {field.name} in the form `{example}`."
    return shapes.advise_on_shape(field, field.name, field.schema)


def _format_example(schema: Schema) -> str:
    """Return the outline of a list or a map in JSON, or an empty string for a single value."""
    if "items" in schema:
        return f"[{_format_example(schema['items']) or '…'}]"
    if fields.is_open_map(schema):
        return '{"KEY": "VALUE"}'
    keys = ", ".join(f'"{name}": …' for name in shapes.choose_fields(schema)[:3])
    return keys and f"{{{keys}}}"
