"""Advice for a value of the wrong type, with the author's own value as the example."""

from __future__ import annotations

import json
import re
import shlex
from contextlib import suppress

from kubelab.api.formats.yamlreader import resolve_scalar
from kubelab.api.schema.openapi import Schema
from kubelab.tools.terminal.advice import fields
from kubelab.tools.terminal.advice.fields import ITEM, Field, join_words

MAX_LISTED_FIELDS = 6
# The schema lists fields by name and requires few, so these say which ones an author needs first.
USUAL_FIELDS = {
    "Container": ("name", "image", "ports", "env", "command", "resources"),
    "DeploymentSpec": ("replicas", "selector", "template"),
    "LabelSelector": ("matchLabels",),
    "ObjectMeta": ("name", "namespace", "labels", "annotations"),
    "PodSpec": ("containers", "volumes"),
    "Probe": ("httpGet", "tcpSocket", "exec", "periodSeconds"),
    "ResourceRequirements": ("requests", "limits"),
    "ServicePort": ("port", "targetPort", "nodePort", "name", "protocol"),
    "ServiceSpec": ("selector", "ports", "type"),
    "Toleration": ("key", "value", "effect", "operator"),
    "Volume": ("name", "configMap", "secret", "emptyDir", "persistentVolumeClaim", "hostPath"),
}
# Docker's short forms, whose groups are named after the fields that they stand for.
SHORT_FORMS = {
    "ContainerPort": r"(?:.*:)?(?P<containerPort>\d+)(?:/tcp)?",
    "ServicePort": r"(?P<port>\d+)(?::(?P<targetPort>\d+))?(?:/tcp)?",
    "EnvVar": r"""(?!name[=:])(?P<name>\w+) ?[=:] ?(["']?)(?P<value>.*)\2""",
}
# A container runs its command without a shell, which these characters need.
SHELL_SYNTAX = re.compile(r"[|&;<>]|\$[\w{]")
PAIR = re.compile(r"([A-Za-z][\w./-]*) ?[:=] ?([^\s,=]+)")


def list_fields(schema: Schema, conjunction: str = "and") -> str:
    """Name the most important fields of a type."""
    return join_words(choose_fields(schema), conjunction)


def choose_fields(schema: Schema) -> list[str]:
    names = USUAL_FIELDS.get(fields.get_type_name(schema))
    names = names or (*fields.get_required(schema), *fields.get_properties(schema))
    written = [name for name in dict.fromkeys(names) if name != "status"]
    return written[:MAX_LISTED_FIELDS]


def describe_items(name: str, schema: Schema, text: str = "") -> str:
    """Name the fields of a list's items, and translate a text such as `8080:80` into them."""
    advice = f"Each item of {name} begins with a dash and a space"
    if not fields.get_properties(schema):
        return f"{advice}."
    if example := _translate(schema, text):
        return f"Each item of {name} has fields such as {list_fields(schema)}. {example}"
    return f"{advice}, and has fields such as {list_fields(schema)}."


def advise_on_shape(field: Field, name: str, schema: Schema) -> str:
    """Say how to write a value so that it has the type of a schema. An item has its list's name."""
    if "items" in schema:
        return f"{name} is a list. {_advise_on_list(field, name, schema['items'])}"
    if field.name == ITEM and fields.get_properties(schema):
        pair = PAIR.match(field.text)
        if pair and pair[1] in fields.get_properties(schema):
            return f"Each key needs a colon and a space after it, as in `- {pair[1]}: {pair[2]}`."
        return describe_items(name, schema, field.text)
    if fields.get_properties(schema) or fields.is_open_map(schema):
        return _advise_on_map(field, name, schema)
    if field.name == ITEM and field.is_map:
        return f"Each item of {name} is a single value. Put text that has a colon in quotes."
    if field.is_list or field.is_map:
        remedy = "Remove its dashes, brackets or keys, or put it in quotes if they are text."
        return f"{name} takes a single value on the same line. {remedy}"
    return _advise_on_scalar(field, name, schema)


def quote(text: str) -> str:
    is_plain = re.fullmatch(r"\w[\w./-]*", text) and isinstance(resolve_scalar(text)[1], str)
    return text if is_plain else json.dumps(text, ensure_ascii=False)


def _translate(schema: Schema, text: str) -> str:
    pattern = SHORT_FORMS.get(fields.get_type_name(schema))
    match = re.fullmatch(pattern, text) if pattern else None
    if match is None:
        return ""
    lines = []
    for name, value in match.groupdict().items():
        is_text = fields.get_child_schema(schema, name).get("type") == "string"
        if value is not None:
            lines.append(f"{name}: {quote(value) if is_text else value}")
    return f"Write `- {lines[0]}`" + (f", with `{lines[1]}` below it." if lines[1:] else ".")


def _advise_on_list(field: Field, name: str, item: Schema) -> str:
    known = fields.get_properties(item)
    if field.text and not known:
        words = [field.text]
        with suppress(ValueError):
            words = shlex.split(field.text) if name in ("command", "args") else words
        if name == "command" and "-c" not in words and SHELL_SYNTAX.search(field.text):
            words = ["sh", "-c", field.text]
        return f"Write `{name}: {json.dumps(words, ensure_ascii=False)}`."
    if not field.children:
        return describe_items(name, item, field.text)
    first = field.children[0]
    if first.name.lstrip("-") in known:
        line = f"- {first.name.lstrip('-')}: {first.text}".rstrip()
        remedy = f"Write `{line}`" + (", and align the rest." if field.children[1:] else ".")
        names = list_fields(item)
        return f"Each item begins with a dash, and has fields such as {names}. {remedy}"
    if first.is_map and "name" in known:
        return f"Write `- name: {first.name}` instead of `{first.name}:`."
    return describe_items(name, item, f"{first.name}={first.text}")


def _advise_on_map(field: Field, name: str, schema: Schema) -> str:
    known = fields.get_properties(schema)
    first = field.children[0] if field.children else field
    if first.is_map:
        return f"{name} is not a list, so remove the dash before each of its keys."
    pair = PAIR.fullmatch(first.text)
    line = f"{pair[1]}: {quote(pair[2])}" if pair else "key: value"
    if not pair and first.text and name in ("labels", "selector", "matchLabels"):
        line = f"app: {quote(first.text)}"
    if "matchLabels" in known:
        return f"Write `matchLabels:` below {name}, and labels such as `{line}` below that."
    if not known:
        dash = ", without a dash" if field.is_list else ""
        return f"{name} takes keys with values. Write a line such as `{line}` below it{dash}."
    for key, inner in known.items():
        if field.text in inner.get("enum", ()):
            return f"Write `{key}: {field.text}` on an indented line below `{name}:`."
    return f"{name} takes fields such as {list_fields(schema)}, on indented lines below it."


def _advise_on_scalar(field: Field, name: str, schema: Schema) -> str:
    type_name, text = fields.get_type_name(schema), field.text
    start = "" if field.name == ITEM else f"{name}: "
    if schema.get("format") == "byte":
        plain = {"Secret": "stringData", "ConfigMap": "data"}.get(field.root.get_text("kind"))
        return "This value must be base64." + (f" Put plain text under {plain}." if plain else "")
    if "enum" in schema:
        return f"{name} must be {join_words(schema['enum'], 'or')}."
    if type_name == "string":
        return f'Put the value in quotes: `{start}"{text}"`.'
    if type_name == "boolean":
        return "Write true or false, without quotes."
    if type_name == "Quantity":
        if name.endswith("cpu"):
            return "Write a number of cores, such as 0.5, or of thousandths, such as 500m."
        if match := re.fullmatch(r"(\d+(?:\.\d+)?) ?([kmgt])i?b?", text, re.I):
            return f"The units are Ki, Mi, Gi and Ti. Write `{start}{match[1]}{match[2].upper()}i`."
        return "Write an amount such as 128Mi or 1Gi."
    if type_name.endswith("Time"):
        return "Write a time such as 2026-01-31T12:00:00Z."
    if isinstance(field.value, int) and not isinstance(field.value, bool):
        return "This number has too many digits."
    if match := re.fullmatch(r"[“”]?(\d{1,10})(?:[“”s,;]|/tcp)?", text, re.I):
        return f"Write only the number, without quotes: `{start}{match[1]}`."
    example = _translate(field.parent.schema, text) if field.parent else ""
    if example and name in ("port", "containerPort"):
        return f"{name} takes one number. {example}"
    if match := re.fullmatch(r"(\d+):\d+", text):
        return f"{name} takes one number. Write `{start}{match[1]}`."
    if match := re.fullmatch(r"(\d+)/udp", text, re.I):
        return f"Write `{start}{match[1]}`, with `protocol: UDP` below it."
    return f"Write {name} as a whole number in digits, without quotes or a unit."
