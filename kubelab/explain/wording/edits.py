"""Say what the user has changed, with the stored values and their origin. This blames nothing."""

from __future__ import annotations

import json
from collections.abc import Sequence
from itertools import pairwise

from kubelab.api.objects import get
from kubelab.explain.readers.edited_fields import Item
from kubelab.explain.readers.edits import Edit, Origin
from kubelab.explain.records.holds import name_subject
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.sim.records.passages import HIDDEN

MAX_VALUE_LENGTH = 48
MAX_NAMED = 2
# What one entry of a map or a list is called.
ENTRIES = {
    "env": "variable",
    "labels": "label",
    "annotations": "annotation",
    "data": "key",
    "binaryData": "key",
    "containers": "container",
    "initContainers": "init container",
    "volumes": "volume",
    "volumeMounts": "mount",
    "tolerations": "toleration",
    "taints": "taint",
    "ports": "port",
    "rules": "rule",
    "paths": "path",
    "subjects": "subject",
    "ingress": "ingress rule",
    "egress": "egress rule",
}
# These steps say nothing about a field.
SILENT = (
    *("spec", "template", "jobTemplate", "metadata", "containers", "valueFrom", "matchLabels"),
    *("securityContext", "resources", "http", "httpGet", "tcpSocket"),
)


def format_value(value: object) -> str:
    """Write a value on one line, or return "" if it is hidden or too long."""
    text = _format_yaml(value)
    # A headline would show backticks as a code span, and so as another shell command.
    is_left_out = any(mark in text for mark in (HIDDEN, "\n", "`"))
    return "" if is_left_out or len(text) > MAX_VALUE_LENGTH else text


def _format_yaml(value: object) -> str:
    if isinstance(value, dict):
        return f"{{{', '.join(f'{key}: {_format_yaml(one)}' for key, one in value.items())}}}"
    if isinstance(value, list):
        return f"[{', '.join(map(_format_yaml, value))}]"
    return value if isinstance(value, str) and value.strip() else json.dumps(value, default=str)


def _get_entry(edit: Edit) -> tuple[str, str] | None:
    """Return a noun and a name, such as `variable` and `STORE`, if the field is such an entry."""
    steps = edit.steps[:-1] if edit.steps[-3::2] == ("env", "value") else edit.steps
    parent, last = ("", *steps)[-2:]
    if not isinstance(parent, str):
        return None
    if parent in ("limits", "requests") and isinstance(last, str):
        return f"{last} {parent[:-1]}", ""
    if parent not in ENTRIES and not isinstance(last, Item):
        return None
    noun = ENTRIES.get(parent, f"{parent} entry")
    if noun == "label" and edit.is_in_template:
        noun = "pod label"
    return noun, last.name if isinstance(last, Item) else str(last)


def name_field(edit: Edit) -> str:
    """Name a field as a person would, as in `the cpu limit` or `startupProbe.periodSeconds`."""
    if entry := _get_entry(edit):
        return " ".join(filter(None, ("the", *entry)))
    names = [one for one in edit.steps[:-1] if isinstance(one, str) and one not in SILENT]
    items = [at for at, one in enumerate(edit.steps) if isinstance(one, Item) and one.name]
    # The container is named with its object.
    if items and edit.steps[items[-1] - 1] not in ("containers", "initContainers"):
        item = edit._replace(steps=edit.steps[: items[-1] + 1])
        inner = [one for one in edit.steps[items[-1] :] if isinstance(one, str)]
        return f"{'.'.join(inner[-2:])} of {name_field(item).removeprefix('the ')}"
    # A probe's fields are the same in all three kinds.
    probes = [one for one in names if one.endswith("Probe")]
    parents = [one for one in (probes or names)[-1:] if one != "initContainers"]
    return ".".join([*parents, str(edit.steps[-1])])


def name_place(edit: Edit) -> str:
    """Name the edited object, and the container if it has several."""
    return " of ".join(filter(None, (_name_container(edit), name_subject(edit.subject))))


def _name_container(edit: Edit) -> str:
    for at, (step, item) in enumerate(pairwise(edit.steps[:-1])):
        if step in ("containers", "initContainers") and isinstance(item, Item):
            if step == "initContainers" or get(edit.after, *edit.path[: at + 1], 1):
                return f"{ENTRIES[str(step)]} {item.name}"
    return ""


def _name_with_value(edit: Edit, value: object) -> str:
    """Name a field that came or went, with as much of its value as fits."""
    name, entry = name_field(edit), _get_entry(edit)
    text = format_value(value)
    if entry is None:
        return name + _follow(": ", text)
    noun, key = entry
    if not isinstance(value, dict):
        return name + _follow("=" if key else " of ", text)
    if noun in ("taint", "toleration") and value.get("key"):
        rest = _follow("=", value.get("value", "")) + _follow(":", value.get("effect", ""))
        return f"{name} {value['key']}{rest}"
    if not key:
        return f"{name} {text}" if text else f"one {noun}"
    if "mountPath" in value:
        return f"the mount of {key}{_follow(' at ', format_value(value['mountPath']))}"
    inner = next((value[one] for one in ("value", "containerPort", "port") if one in value), HIDDEN)
    return name + _follow("=", format_value(inner))


def _describe_values(edit: Edit) -> str:
    old, new = map(format_value, edit.shown)
    if old and new:
        return f" from {old} to {new}"
    return f" to {new}" if new else ""


def describe_edit(edit: Edit, *, has_object: bool = True) -> str:
    """Return a predicate such as `removed the variable STORE=store from Deployment api`."""
    return _describe_in(edit, name_place(edit) if has_object else _name_container(edit))


def _describe_in(edit: Edit, place: str) -> str:
    if not edit.path:
        verb = "created" if edit.old is None else "deleted" if edit.new is None else "recreated"
        return f"{verb} {place or name_place(edit)}"
    if edit.new is None or edit.origin is Origin.DEFAULT:
        text = f"removed {_name_with_value(edit, edit.shown[0])}" + _follow(" from ", place)
        if edit.new is None:
            return text
        return f"{text} (now the default{_follow(', ', format_value(edit.shown[1]))})"
    if edit.old is None and " of " in name_field(edit) and (new := format_value(edit.shown[1])):
        text = f"set {name_field(edit)}{_follow(' in ', place)} to {new}"
    elif edit.old is None:
        text = f"added {_name_with_value(edit, edit.shown[1])}" + _follow(" to ", place)
    else:
        text = f"changed {name_field(edit)}{_follow(' of ', place)}{_describe_values(edit)}"
    return text + " (as set by the API server)" * (edit.origin is Origin.SERVER)


def _follow(link: str, text: str) -> str:
    return link + text if text else ""


def name_author(edits: Sequence[Edit]) -> str:
    """Name the command that has made some edits, as the subject of a sentence."""
    first = edits[0]
    if all((one.origin, one.revision) == (first.origin, first.revision) for one in edits):
        if first.origin is Origin.REVISION:
            return f"Revision {first.revision}"
        if first.origin is Origin.UNDO:
            return f"Your rollback{f' to revision {first.revision}' * bool(first.revision)}"
    return "Your apply" if all(one.is_applied for one in edits) else "You"


def describe_edits(edits: Sequence[Edit], most: int = MAX_NAMED) -> str:
    """Return a clause that names the first edits, and counts the others."""
    if len({_describe_in(one, "it") for one in edits}) == 1:
        places = join_names(dict.fromkeys(map(name_place, edits)), MAX_NAMED)
        return f"{name_author(edits)} {_describe_in(edits[0], places)}"
    named, rest = edits[:most], len(edits[most:])
    place = name_place(named[0])
    parts = [describe_edit(one, has_object=name_place(one) != place) for one in named[1:]]
    parts.insert(0, describe_edit(named[0]))
    is_alike = all(one.path and one.new is None and name_place(one) == place for one in named)
    if is_alike:
        names = join_names([_name_with_value(one, one.shown[0]) for one in named], most)
        parts = [f"removed {names} from {place}"]
    parts += [f"made {format_count(rest, 'more change')}"] if rest else []
    text = ", ".join(parts[:-1]) + ", and " * bool(parts[1:]) + parts[-1]
    return f"{name_author(edits)} {text}"


def describe_result(edits: Sequence[Edit]) -> str:
    """Return a phrase for pods that have some edits, such as `without the variable DEBUG=1`."""
    edit, more = edits[0], len(edits) - 1
    name, (old, new) = name_field(edit), map(format_value, edit.shown)
    if edit.new is None:
        text = f"without {_name_with_value(edit, edit.shown[0])}"
    elif edit.origin is Origin.DEFAULT:
        text = f"with the default for {name}{_follow(', ', new)}"
    elif edit.old is None:
        text = f"with {_name_with_value(edit, edit.shown[1])}"
    elif new:
        text = f"with {_name_with_value(edit, edit.shown[1])}{_follow(' instead of ', old)}"
    else:
        text = f"with another value for {name}"
    return text + f", and {format_count(more, 'more change')}" * bool(more)


def describe_origin(edits: Sequence[Edit]) -> str:
    """Return the rule behind the first of some edits, if the user did not write its result."""
    first = edits[0]
    if first.origin is Origin.DROPPED:
        it = "them" if all(one.origin is Origin.DROPPED for one in edits) and edits[1:] else "it"
        return f"The previous manifest had {it}, and the new one does not."
    if first.origin is Origin.DEFAULT:
        return "The API server fills in the default of a field that is left out."
    return ""
