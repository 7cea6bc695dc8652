"""Advice for an object that fits its schema, but that the API server refuses.

kubectl prints each cause of a refusal as `field: reason: detail`. The field leads to the line and
the schema. The detail is read only for the rules that the schema does not state.
"""

from __future__ import annotations

import re
import shlex
from itertools import pairwise

from kubelab.api import names
from kubelab.tools.terminal.advice import fields, shapes
from kubelab.tools.terminal.advice.fields import ITEM, Advice, Field, describe_place, join_words

CAUSE = re.compile(r"(?:^|is invalid: \[?)([a-z](?:[\w./-]|\[[^\]]*\])*): ([A-Z][a-z ]*)(.*)")
UNKNOWN_FIELD = re.compile(r'(?:unknown|duplicate) field "([^"]+)"')
IMMUTABLE = re.compile(
    r"is immutable|may not change|cannot change roleRef|updates to .* are forbidden"
)
# A StatefulSet's error lists the fields that can change, instead of those that did.
MUTABLE_FIELDS = re.compile(r"spec for fields other than (.*) are forbidden")
CONFLICT = "the object has been modified"
# Deleting one of these can destroy data.
KINDS_WITH_DATA = ("PersistentVolumeClaim", "PersistentVolume", "CustomResourceDefinition")
LABEL_MAPS = ("labels", "matchLabels", "selector", "nodeSelector")
# The first pattern that matches gives the advice, which can refer to its groups.
RULES = {
    r'restartPolicy: .*values: "OnFailure", "Never"': (
        "A Job's pod needs restartPolicy: Never or OnFailure, beside its containers."
    ),
    r"spec\.ports\[\d+\]\.name: Required": "A Service with several ports needs a name for each.",
    "pathType must be specified": "Add pathType: Prefix or pathType: Exact beside the path.",
    r'Invalid value: "_{3,}"': "Fill in the gap.",
    r'tolerations\[\d+\]\.key: Invalid value: "([\w./-]+)=([\w.-]+)': (
        r"A toleration has a field for each part of the taint. Its key is \1, and its value \2."
    ),
    "value must be empty when `operator` is 'Exists'": (
        "Exists tolerates any value, so delete the value, or use the operator Equal."
    ),
    r"nodePort: Forbidden.*'ClusterIP'": "Set `type: NodePort` under spec, or delete nodePort.",
    r"valid ports is (\d+)-(\d+)": r"Choose a nodePort from \1 to \2, or delete it to get any.",
    r'"([^"]+)": must be a standard resource for quota': (
        r"A quota cannot count \1. It has names such as pods, services and requests.cpu."
    ),
    r'"([^"]+)": must be a standard resource (type|for containers)': (
        r"There is no resource named \1. The usual ones are cpu and memory."
    ),
    r"less than or equal to (\S+) limit of (\S+)": (
        r"Lower the \1 request to \2 or less, or raise the limit."
    ),
    r'[pP]ort: Invalid value: "(?:\d+:)?(\d+)(?i:/tcp)?"': (
        r"Write only the number \1, without quotes."
    ),
}


def advise(root: Field, message: str) -> Advice:
    """Return the line of an error if it is known, and the advice, which may be empty."""
    if CONFLICT in message:
        field, _ = _locate(root, "metadata.resourceVersion")
        return Advice(field.row, "Delete the resourceVersion line before you next apply this file.")
    if match := re.search(r'namespaces "([^"]+)" not found', message):
        field, _ = _locate(root, "metadata.namespace")
        remedy = f"Check the spelling of {match[1]}, or create that namespace before this object."
        return Advice(field.row, remedy)
    if match := UNKNOWN_FIELD.search(message):
        # The built-in schema says nothing about a custom resource.
        field, _ = _locate(root, match[1])
        place = describe_place(field.steps[:-1])
        return Advice(
            field.row, f"Check the spelling of {field.name}, and that it belongs {place}."
        )
    cause = CAUSE.search(message)
    if cause is None:
        return Advice(None, "")
    field, absent = _locate(root, cause[1])
    if advice := apply_rules(message):
        return Advice(field.row, advice)
    if cause[1].rpartition(".")[2] in LABEL_MAPS and not IMMUTABLE.search(message):
        if labels := _advise_on_labels(root) or _advise_on_selector(root):
            return labels
    if absent or field.value is None:
        if cause[2] == "Required value" or (absent and absent[0] in field.list_missing()):
            return _advise_on_missing(field, absent, cause[3])
        if absent == ["name"] and cause[3].startswith(': ""'):
            return _advise_on_missing(field, absent, "")
        return Advice(field.row, "")
    return Advice(field.row, _advise_on_value(field, cause[2], cause[3]))


def apply_rules(message: str) -> str:
    """Return the advice that follows from an error alone, or an empty string."""
    for pattern, advice in RULES.items():
        if match := re.search(pattern, message):
            return match.expand(advice)
    return ""


def advise_on_immutable(kind: str, name: str, namespace: str, paths: list[str]) -> tuple[str, str]:
    """Return the advice for fields that an existing object cannot change, and the command in it."""
    problem = f"An existing {kind} cannot change {' or '.join(paths) or 'this'}."
    if kind in KINDS_WITH_DATA:
        return f"{problem} Undo the edit, or use a new name. Deleting it can erase its data.", ""
    flags = ["-n", namespace] if namespace else []
    command = shlex.join(["kubectl", "delete", kind.lower(), name, *flags])
    return f"{problem} Type `{command}`, and apply again.", command


def _locate(field: Field, path: str) -> tuple[Field, list[str]]:
    """Return the field at a path or else its nearest ancestor, and the steps that are absent."""
    steps = re.findall(r"[^.\[\]]+", path)
    for index, child in reversed(list(enumerate(field.children))):
        own = [str(index)] if field.is_list else child.name.split(".")
        if steps[: len(own)] == own:
            return _locate(child, ".".join(steps[len(own) :]))
    return field, steps


def _advise_on_missing(field: Field, absent: list[str], detail: str) -> Advice:
    if not absent:
        if field.parent is None or field.name == ITEM:
            return Advice(field.row, "")
        schema, name, advice = field.schema, field.name, f"{field.name} needs a value."
    else:
        schema, name = field.schema, absent[-1]
        for step in absent:
            schema = fields.get_child_schema(schema, step)
        if not schema or (detail and name not in ("name", *field.list_missing())):
            # The error says more, as when there is a choice between fields.
            return Advice(field.row, "")
        place = "to this item" if field.name == ITEM else describe_place(field.steps)
        inner = "".join(f", then `{step}:` below it" for step in absent[1:])
        advice = f"Add `{absent[0]}:` {place}{inner}."
    if fields.get_properties(schema.get("items", {})):
        advice += f" Its items have fields such as {shapes.list_fields(schema['items'])}."
    elif "items" in schema:
        advice += f" {shapes.describe_items(name, schema['items'])}"
    elif fields.get_properties(schema):
        advice += f" It has fields such as {shapes.list_fields(schema)}."
    return Advice(field.row, advice)


def find_split_item(root: Field) -> Advice | None:
    """Find an item that lacks a required field only because a dash has cut it in two."""
    for field in root.walk():
        for first, second in pairwise(field.children if field.is_list else []):
            keys = [child.name for child in (*first.children, *second.children)]
            missing = {*first.list_missing(), *second.list_missing()}
            if missing and missing <= set(keys) and len(set(keys)) == len(keys):
                problem = "A dash begins a new item, but this line belongs to the item above."
                return Advice(second.row, f"{problem} Replace the dash with a space.")
    return None


def _advise_on_labels(root: Field) -> Advice | None:
    for field in root.walk():
        is_labels = field.name in LABEL_MAPS and fields.is_open_map(field.schema)
        for label in field.children if is_labels else []:
            if label.value is None and (pair := shapes.PAIR.fullmatch(label.name)):
                remedy = f"Write `{pair[1]}: {pair[2]}`."
                return Advice(label.row, f"A key needs a colon and a space after it. {remedy}")
            rule = "has up to 63 letters and digits, with only -, _ or . between them"
            if label.name != "<<" and names.validate_qualified_name(label.name):
                return Advice(label.row, f"A label's key {rule}. Change {label.name}.")
            if label.value is not None and names.validate_label_value(label.text):
                example = f"{label.name}: {shapes.quote(_simplify(label.text))}"
                return Advice(label.row, f"A label's value {rule}, as in `{example}`.")
    return None


def _advise_on_selector(root: Field) -> Advice | None:
    spec = root.find("spec")
    if spec is None or not {"selector", "template"} <= set(fields.get_required(spec.schema)):
        return None
    if not spec.find("template"):
        remedy = "It describes the pods, with metadata.labels and spec.containers."
        return Advice(spec.row, f"Add `template:` under spec. {remedy}")
    wanted = spec.find("selector", "matchLabels")
    nearest, absent = _locate(spec, "template.metadata.labels")
    labels = {} if absent else {label.name: label for label in nearest.children}
    if "<<" in labels or spec.find("selector", "matchLabels", "<<"):
        # Some labels are merged in from elsewhere, and only the error shows them all.
        return None
    if not (wanted and wanted.children) and not spec.find("selector", "matchExpressions"):
        example = join_words([*map(_format_label, labels.values())]) or "the template's labels"
        remedy = f"spec needs `selector:`, then `matchLabels:` below it, and {example} below that."
        return Advice((spec.find("selector") or spec).row, remedy)
    for label in wanted.children if wanted else []:
        own, problem = labels.get(label.name), f"The selector asks for {_format_label(label)}"
        if own is None:
            return Advice(nearest.row, f"{problem}. Add it under spec.template.metadata.labels.")
        if own.text != label.text:
            remedy = f"but the template has {_format_label(own)}. Make them the same."
            return Advice(own.row, f"{problem}, {remedy}")
    return None


def _format_label(label: Field) -> str:
    return f"`{label.name}: {shapes.quote(label.text)}`"


def _simplify(name: str) -> str:
    return re.sub(r"[^a-z0-9]+", "-", name.lower())[:63].strip("-") or "web"


def _advise_on_value(field: Field, reason: str, detail: str) -> str:
    if reason == "Unsupported value" and field.text and field.name != ITEM:
        # Validation can allow fewer values than the schema does.
        allowed = re.findall(r'"([^",]+)"', detail.partition("supported values:")[2])
        if similar := fields.find_similar(field.text, allowed, 0.8):
            return f"Write `{field.name}: {similar}`."
        return f"Here, {field.name} must be {join_words(allowed, 'or')}." if allowed else ""
    if reason == "Duplicate value" and field.name == "name":
        return f"An earlier item is also named {field.text}, so choose another name."
    if field.parent and field.steps[-3:] == ("env", ITEM, "name") and "=" in field.text:
        return shapes.describe_items("env", field.parent.schema, field.text)
    if reason == "Not found" and field.steps[-3:] == ("volumeMounts", ITEM, "name"):
        has_claims = field.root.get_text("kind") == "StatefulSet"
        sources = "volumeClaimTemplates, volumes" if has_claims else "volumes"
        problem = f"The pod has no valid volume named {field.text}."
        return f"{problem} Compare the names under {sources} and volumeMounts."
    if re.search("a lowercase RFC 1123|a DNS-1035|must not contain dots|only alpha-num", detail):
        example = _simplify(field.text).lstrip("0123456789-") or "web"
        advice = "Write this name with lowercase letters, digits and inner dashes"
        return f"{advice}, such as {example}." if field.name == "name" else f"{advice}."
    return ""
