"""Advice for a field that the schema does not have at its place: rename it, or move it."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from kubelab.api.schema.openapi import Schema
from kubelab.tools.terminal.advice import fields, shapes
from kubelab.tools.terminal.advice.fields import ITEM, Field, describe_place, join_words

MAX_NEW_LEVELS, MAX_ITEMS = 4, 3
RESOURCES = ("cpu", "memory", "storage")
# The cluster fills in these fields, so an author's field does not belong under them.
GENERATED = ("status", "managedFields", "ownerReferences", "ephemeralContainers")
# The words of Docker, Compose and other kinds, by the type that has another name for them.
SYNONYMS = {
    "Container": {
        "environment": "env",
        "env_file": "envFrom",
        "entrypoint": "command",
        "cmd": "args",
        "container_name": "name",
        "containerName": "name",
        "expose": "ports",
        "healthcheck": "livenessProbe",
        "pull_policy": "imagePullPolicy",
    },
    "ContainerPort": dict.fromkeys(("port", "targetPort", "target"), "containerPort"),
    "DeploymentSpec": dict.fromkeys(("scale", "instances", "count", "replicaCount"), "replicas"),
    "EnvVar": {"key": "name"},
    "LabelSelector": {"labels": "matchLabels"},
    "PodSpec": {"services": "containers"},
    "ServicePort": {
        "containerPort": "targetPort",
        "target": "targetPort",
        "published": "port",
        "hostPort": "port",
    },
    "ServiceSpec": {"labels": "selector", "matchLabels": "selector"},
    "VolumeMount": {"path": "mountPath", "target": "mountPath"},
}
# These types have many fields, so an unknown key is not necessarily meant for one of their maps.
LABEL_PLACES = {
    "ObjectMeta": "`labels:` or `annotations:` if it is one of those",
    "PodSpec": "`nodeSelector:` if it is a label of the nodes",
    "ServiceSpec": "`selector:` if it is a label of the pods",
}
WITHOUT_EQUIVALENT = {
    "build": "Kubernetes does not build images, so name a finished one with image.",
    "depends_on": "Pods start in any order, so an app must retry its connections.",
    "links": "Pods find each other by the names of Services.",
    "mem_limit": "A container's limit is memory under resources.limits, such as 512Mi.",
    "cpus": "A container's limit is cpu under resources.limits, such as 500m.",
    "networks": "All pods share one network.",
    "restart": "The pod's restartPolicy decides this, and its default is Always.",
    "tag": "The tag is a part of image, as in `image: nginx:1.27`.",
}


class Home(NamedTuple):
    """A place for a field: an existing field, and the levels to add below it."""

    base: Field
    levels: tuple[str, ...]
    schema: Schema


def advise_on_name(field: Field, parent: Field) -> str:
    """Return the advice for a misspelled field whose value suits the right name."""
    name = "" if _is_variable(field, parent) else _find_name(field, parent, 0.85)
    if name and fields.has_shape(field, fields.get_child_schema(parent.schema, name)):
        return _describe_renaming(field, parent, name)
    return ""


def advise_on_unknown(field: Field, parent: Field) -> str:
    """Return the advice for a field that its parent does not have."""
    type_name = fields.get_type_name(parent.schema)
    if type_name in ("Container", "PodSpec", "DeploymentSpec") and field.name in WITHOUT_EQUIVALENT:
        return f"Delete {field.name}. {WITHOUT_EQUIVALENT[field.name]}"
    if type_name == "Container" and field.name == "volumes":
        mounts = "A container uses one through volumeMounts, whose items have name and mountPath."
        return f"volumes belongs {describe_place(parent.steps[:-2])}. {mounts}"
    if _is_variable(field, parent):
        return shapes.describe_items("env", parent.schema, f"{field.name}={field.text}")
    if field.name.isdecimal() and type_name.endswith("Port"):
        return shapes.describe_items("ports", parent.schema, f"{field.name}:{field.text}")
    if advice := advise_on_place(field, parent, max_levels=1):
        return advice
    if (
        field.name in RESOURCES
        and type_name not in LABEL_PLACES
        and (maps := _list_maps(field, parent))
    ):
        amounts = [child for child in parent.children if child.name in RESOURCES]
        return _describe_homes(amounts, parent, maps)
    if name := _find_name(field, parent, 0.75):
        return _describe_renaming(field, parent, name)
    if advice := advise_on_place(field, parent, MAX_NEW_LEVELS):
        return advice
    problem = f"There is no field {field.name} {describe_place(parent.steps)}."
    maps = _list_maps(field, parent)
    if maps and type_name not in LABEL_PLACES:
        return _describe_homes([field], parent, maps)
    for other in [] if maps and type_name != "PodSpec" else field.root.walk():
        is_declared = other.parent and other.name in fields.get_properties(other.parent.schema)
        if other.name == field.name and is_declared and field.text:
            place = describe_place(other.steps[:-1])
            return f"{problem} It is already set {place}, so delete it here."
    if not maps and (name := _find_name(field, parent, 0.65)):
        return f"{problem} Did you mean {name}?"
    if maps:
        return f"{problem} Delete it, or put it under {LABEL_PLACES[type_name]}."
    return f"{problem} Delete it, or use a field such as {shapes.list_fields(parent.schema, 'or')}."


def list_places(field: Field, parent: Field) -> list[str]:
    """Return the places that suit a misplaced field, such as `under spec.template.spec`."""
    homes = _find_homes(field, parent, _list_strays(field, parent))
    return list(dict.fromkeys(describe_place((*one.base.steps, *one.levels)) for one in homes))


def _list_strays(field: Field, parent: Field) -> list[Field]:
    return [child for child in parent.children if child.is_unknown or child is field]


def _find_homes(field: Field, parent: Field, strays: list[Field]) -> list[Home]:
    ranked = [
        (_rank(home, field, parent, strays), home)
        for base in _list_bases(parent)
        for home in _iter_homes(Home(base, (), base.schema))
        if _accepts(home, field) and _is_plausible(home, parent, strays)
    ]
    best = min((rank for rank, _ in ranked), default=None)
    return [home for rank, home in ranked if rank == best]


def advise_on_place(field: Field, parent: Field, max_levels: int) -> str:
    """Name the parent of a misplaced field, or return an empty string."""
    strays = _list_strays(field, parent)
    homes = _find_homes(field, parent, strays)
    lacks_level = any(
        home.base is parent and fields.fits(field, fields.get_child_schema(home.schema, field.name))
        for home in homes
    )
    is_wrapper = field.is_map and field.children and fields.fits(field, parent.schema)
    if (
        is_wrapper
        and not lacks_level
        and not any(parent.find(child.name) for child in field.children)
    ):
        names = join_words([child.name for child in field.children])
        return f"Put {names} directly {describe_place(parent.steps)}, without {field.name}."
    if not homes or _count_levels(homes[0]) > max_levels:
        return ""
    return _describe_homes([stray for stray in strays if _accepts(homes[0], stray)], parent, homes)


def advise_on_missing_list(field: Field) -> str:
    """Name the key that is missing between a field and the items directly below it."""
    if not field.is_list or all(fields.fits(item, field.schema) for item in field.children):
        return ""
    known = fields.get_properties(field.schema)
    names = [name for name in known if "items" in known[name] and fields.fits(field, known[name])]
    names = [name for name in names if name in fields.get_required(field.schema)] or names
    if not names:
        return ""
    keys = join_words([f"`{name}:`" for name in names], "or")
    return f"{field.name} is not a list. Add {keys} below it, and put the items under that."


def _is_variable(field: Field, parent: Field) -> bool:
    """Check for an environment variable in the form `- COLOR: red`."""
    is_alone = all(child.is_unknown for child in parent.children)
    is_likely = field.name.isupper() or (len(parent.children) == 1 and field.name != "Name")
    return fields.get_type_name(parent.schema) == "EnvVar" and is_alone and is_likely


def _find_name(field: Field, parent: Field, cutoff: float) -> str:
    unused = [name for name in fields.get_properties(parent.schema) if not parent.find(name)]
    synonym = SYNONYMS.get(fields.get_type_name(parent.schema), {}).get(field.name, "")
    if synonym:
        return synonym if synonym in unused else ""
    return fields.find_similar(field.name, unused, cutoff)


def _describe_renaming(field: Field, parent: Field, name: str) -> str:
    advice = f"Write {name} instead of {field.name}."
    schema = fields.get_child_schema(parent.schema, name)
    if not fields.has_shape(field, schema):
        return f"{advice} {shapes.advise_on_shape(field, name, schema)}"
    if (
        field.is_list
        and field.children
        and not fields.has_shape(field.children[0], schema["items"])
    ):
        return f"{advice} {shapes.advise_on_shape(field.children[0], name, schema['items'])}"
    return advice


def _list_bases(parent: Field) -> list[Field]:
    """Return the fields that can hold others. Of a long list, only the nearest items count."""
    ancestors = _collect_ancestors(parent)
    groups: dict[tuple[str, ...], list[Field]] = {}
    for base in parent.root.walk():
        if base.schema and _can_hold_fields(base):
            groups.setdefault(base.steps, []).append(base)
    for group in groups.values():
        group.sort(key=lambda base: len(_collect_ancestors(base) ^ ancestors))
    return [base for group in groups.values() for base in group[:MAX_ITEMS]]


def _can_hold_fields(base: Field) -> bool:
    is_written = not set(base.steps).intersection(GENERATED)
    return is_written and not base.is_list and fields.has_shape(base, base.schema)


def _iter_homes(home: Home) -> Iterator[Home]:
    """Yield a place, and those below it that the document does not have yet."""
    if "items" in home.schema:
        home = Home(home.base, (*home.levels, ITEM), home.schema["items"])
    yield home
    if _count_levels(home) < MAX_NEW_LEVELS:
        for name, schema in fields.get_properties(home.schema).items():
            if name not in GENERATED and (home.levels or not home.base.find(name)):
                yield from _iter_homes(Home(home.base, (*home.levels, name), schema))


def _count_levels(home: Home) -> int:
    return len(home.levels) - home.levels.count(ITEM)


def _accepts(home: Home, field: Field) -> bool:
    schema = fields.get_properties(home.schema).get(field.name)
    if schema is None or (not home.levels and home.base.find(field.name)):
        return False
    return fields.has_shape(field, schema)


def _is_plausible(home: Home, parent: Field, strays: list[Field]) -> bool:
    """Reject a place that only happens to have a common name, such as `type` or `port`."""
    if not home.levels or home.levels[0] in (*home.base.list_missing(), "spec", "metadata"):
        return True
    is_complete = set(fields.get_required(home.schema)) <= {stray.name for stray in strays}
    if home.base is parent:
        return is_complete and _count_levels(home) <= 2
    is_distinctive = any(stray.children or not stray.name.islower() for stray in strays)
    return is_complete and is_distinctive and _count_levels(home) == 1


def _rank(home: Home, field: Field, parent: Field, strays: list[Field]) -> tuple[int, ...]:
    """Prefer a place that suits the field and its siblings, that needs it, and that is near."""
    is_exact = fields.fits(field, fields.get_child_schema(home.schema, field.name))
    accepted = sum(_accepts(home, stray) for stray in strays)
    first = (*home.levels, field.name)[0]
    is_needed = first in (*home.base.list_missing(), "spec", "metadata")
    distance = len(_collect_ancestors(home.base) ^ _collect_ancestors(parent))
    distance += _count_levels(home) * (1 if home.base is parent else 3)
    distance -= 2 * is_needed
    return (
        not is_exact,
        -accepted,
        distance,
        home.base is not parent,
        "initContainers" in home.levels,
    )


def _collect_ancestors(field: Field | None) -> set[Field]:
    return {field, *_collect_ancestors(field.parent)} if field else set()


def _list_maps(field: Field, parent: Field) -> list[Home]:
    """Return the nearby maps, such as matchLabels or limits, that can take a key of any name."""
    is_resource = field.name in RESOURCES
    homes = []
    for name, schema in fields.get_properties(parent.schema).items():
        child = parent.find(name)
        start = Home(child, (), schema) if child else Home(parent, (name,), schema)
        for home in _iter_homes(start) if is_resource and name == "resources" else [start]:
            values = home.schema.get("additionalProperties")
            is_taken = not home.levels and home.base.find(field.name)
            if is_taken or name in ("binaryData", "overhead"):
                continue
            if values and field.value is not None and fields.fits(field, values):
                homes.append(home)
    return homes


def _describe_homes(strays: list[Field], parent: Field, homes: list[Home]) -> str:
    names, home = join_words([stray.name for stray in strays]), homes[0]
    subject, pronoun = (f"{names} belong", "them") if strays[1:] else (f"{names} belongs", "it")
    if all(one.base is parent and _count_levels(one) for one in homes):
        if homes[1:] or _count_levels(home) > 1:
            places = join_words([describe_place(one.levels) for one in homes[:4]], "or")
            keys = ", then ".join(f"`{key}:`" for key in home.levels if key != ITEM)
            keys = "one of these" if homes[1:] else keys
            return f"{subject} {places}. Add {keys} here, and indent {pronoun} below that."
        dash = ", beginning with a dash" if ITEM in home.levels else ""
        remedy = f"Add `{home.levels[0]}:` here, and indent {pronoun} below that{dash}."
        return f"{subject} {describe_place((*parent.steps, *home.levels))}. {remedy}"
    options = list(dict.fromkeys(describe_place((*one.base.steps, *one.levels)) for one in homes))
    neighbors = [] if home.levels or options[1:] else home.base.children
    beside = "".join([f", beside {one.name}" for one in neighbors if not one.is_unknown][:1])
    return f"{subject} {join_words(options[:3], 'or')}. Move {pronoun} there{beside}."
