"""Work out which variables and files a pod's spec makes of its ConfigMaps and Secrets."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from enum import Enum
from posixpath import normpath
from typing import NamedTuple

from kubelab.api.objects import Obj, get, namespace_of
from kubelab.node.kubelet import config_copies
from kubelab.node.kubelet.pod import env
from kubelab.sim.records.reasons import Subject


class Way(Enum):
    """How a value reaches a container. Only a `FILE` changes while the container runs."""

    VARIABLE = "env"
    SUB_PATH = "subPath"
    FILE = "file"


class Place(NamedTuple):
    """A variable's name or a file's path, and the `slot` under which the kubelet records it."""

    way: Way
    name: str
    slot: str


class Entry(NamedTuple):
    """One key of a source, with its text or its digest."""

    source: Subject
    key: str
    value: str | int


# Returns the data that a slot has of a source.
Lookup = Callable[[str, Subject], Obj]
Entries = dict[Place, Entry]


def name_source(source: Subject) -> str:
    return f"{source.kind} {source.key.partition('/')[2]}"


def _get_source(pod: Obj, kind: str, name: object) -> Subject:
    return Subject(kind, f"{namespace_of(pod)}/{name}")


def list_sources(pod: Obj) -> list[Subject]:
    """Return the ConfigMaps and Secrets behind a pod's variables and volumes."""
    sources = [
        _get_source(pod, ref.kind, ref.name)
        for container in config_copies.list_lasting_containers(pod)
        for ref in env.get_referenced_objects(pod, container)
    ]
    for volume in get(pod, "spec", "volumes") or ():
        for kind, name, _ in config_copies.iter_volume_sources(volume):
            sources.append(_get_source(pod, kind, name))
    return list(dict.fromkeys(sources))


def resolve_places(pod: Obj, lookup: Lookup) -> Entries:
    """Return the variables and files that some data gives a pod."""
    entries: Entries = {}
    volumes = {one.get("name"): one for one in get(pod, "spec", "volumes") or ()}
    for container in config_copies.list_lasting_containers(pod):
        entries |= _resolve_variables(pod, container, lookup)
        for mount in container.get("volumeMounts") or ():
            if mount.get("name") in volumes and not mount.get("subPathExpr"):
                entries.update(_iter_files(pod, container, mount, volumes[mount["name"]], lookup))
    return entries


def _resolve_variables(pod: Obj, container: Obj, lookup: Lookup) -> Entries:
    slot, variables = f"env/{container.get('name')}", dict[str, Entry]()
    for row in container.get("envFrom") or ():
        if found := _find_reference(pod, row, "Ref"):
            source = found[0]
            for key, value in lookup(slot, source).items():
                variables[row.get("prefix", "") + key] = Entry(source, key, value)
    for row in container.get("env") or ():
        if found := _find_reference(pod, row.get("valueFrom"), "KeyRef"):
            source, key = found
            if key in (data := lookup(slot, source)):
                variables[row["name"]] = Entry(source, key, data[key])
        else:
            variables.pop(row["name"], None)
    return {Place(Way.VARIABLE, name, slot): entry for name, entry in variables.items()}


def _find_reference(pod: Obj, row: Obj | None, suffix: str) -> tuple[Subject, str] | None:
    for kind, field in config_copies.SOURCE_FIELDS.items():
        if reference := get(row, field + suffix):
            return _get_source(pod, kind, reference.get("name")), reference.get("key", "")
    return None


def _iter_files(
    pod: Obj, container: Obj, mount: Obj, volume: Obj, lookup: Lookup
) -> Iterator[tuple[Place, Entry]]:
    way, slot, prefix = Way.FILE, f"volume/{volume['name']}", ""
    if mount.get("subPath"):
        way, slot = Way.SUB_PATH, f"subPath/{container['name']}/{volume['name']}"
        prefix = normpath(f"/{mount['subPath']}").rstrip("/")
    for kind, name, items in config_copies.iter_volume_sources(volume):
        source = _get_source(pod, kind, name)
        data = lookup(slot, source)
        keys = {normpath(item["path"]): item["key"] for item in items} or {key: key for key in data}
        for path, key in keys.items():
            if key in data and f"/{path}/".startswith(f"{prefix}/"):
                file = mount["mountPath"].rstrip("/") + f"/{path}".removeprefix(prefix)
                yield Place(way, file, slot), Entry(source, key, data[key])
