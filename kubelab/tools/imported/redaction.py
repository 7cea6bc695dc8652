"""Removes sensitive and bulky data from objects as soon as they arrive from a server or a file.

Environment variables often hold secrets, and `kubectl apply` leaves a copy of them in an
annotation. Pods lose their values. In pod templates each value is replaced by a numbered mark,
because controllers compare templates to tell the revisions of a workload apart. The number only
counts the distinct values of one variable in one workload, so it says nothing about the value.

Of `managedFields`, which is often half of an object, only the last writer is kept.
"""

from __future__ import annotations

import hashlib
import itertools
from collections.abc import Iterator
from typing import Any

from kubelab.api.objects import Obj, controller_of, freeze, get, thaw

# Annotations that hold a full copy of the applied object.
APPLIED_ANNOTATIONS = (
    "kubectl.kubernetes.io/last-applied-configuration",
    "kapp.k14s.io/original",
    "objectset.rio.cattle.io/applied",
)
# Paths to the pod spec in pods, templates, CronJobs and ControllerRevisions.
POD_SPEC_PATHS = (
    ("spec",),
    ("spec", "template", "spec"),
    ("template", "spec"),
    ("spec", "jobTemplate", "spec", "template", "spec"),
    ("data", "spec", "template", "spec"),
)
CONTAINERS = ("containers", "initContainers", "ephemeralContainers")


# Kinds that hold one revision of their owner's template.
REVISIONS = ("ReplicaSet", "ControllerRevision")


class RedactionMarks:
    """Assigns the marks for one cluster. Use one instance for everything read from it."""

    def __init__(self) -> None:
        # Values are remembered only as hashes, which are never saved or shown.
        self._scopes: dict[tuple[str, ...], tuple[dict[bytes, int], Iterator[int]]] = {}

    def get_mark(self, scope: tuple[str, ...], value: object) -> str:
        """Return the mark for a value. Within a scope, equal values get equal marks."""
        digest = hashlib.sha256(repr(value).encode()).digest()
        # The watch threads share this object. `setdefault` and `next` are atomic.
        numbers, counter = self._scopes.setdefault(scope, ({}, itertools.count(1)))
        number = numbers.get(digest) or numbers.setdefault(digest, next(counter))
        return f"<redacted-{number}>"


def redact(item: dict[str, Any], marks: RedactionMarks | None = None) -> dict[str, Any]:
    """Redact an object in place and return it. Without `marks`, all values are dropped."""
    metadata = item.get("metadata")
    if isinstance(metadata, dict):
        if metadata.get("managedFields"):
            metadata["managedFields"] = get_last_writers(metadata["managedFields"])
        annotations = metadata.get("annotations")
        if annotations:
            for name in APPLIED_ANNOTATIONS:
                annotations.pop(name, None)
            if not annotations:
                del metadata["annotations"]
    for container, variable in _iter_env_vars(item):
        if marks is None or item.get("kind") == "Pod" or not variable.get("value"):
            variable.pop("value", None)
        else:
            scope = (*_get_workload_key(item), container, str(variable.get("name")))
            variable["value"] = marks.get_mark(scope, variable["value"])
    return item


def differs_only_in_marks(old: Obj, new: Obj) -> bool:
    """Check whether a workload's template has changed only by values that replace its marks."""
    template = get(old, "spec", "template")
    if template == get(new, "spec", "template"):
        return False
    values = {(name, one.get("name")): one.get("value") for name, one in _iter_env_vars(thaw(old))}
    masked = thaw(new)
    for container, variable in _iter_env_vars(masked):
        former = values.get((container, variable.get("name")))
        if variable.get("value") and str(former).startswith("<redacted-"):
            variable["value"] = former
    return bool(thaw(template) == get(masked, "spec", "template"))


def _get_workload_key(item: dict[str, Any]) -> tuple[str, str]:
    """Return the namespace and name of the workload that a template belongs to."""
    owner = controller_of(item) if item.get("kind") in REVISIONS else None
    name = owner["name"] if owner else get(item, "metadata", "name")
    return str(get(item, "metadata", "namespace")), str(name)


def separate_revisions(items: list[Obj]) -> list[Obj]:
    """Migrate the objects of a format 1 dump, which has no marks.

    Revisions that differed only in a variable's value look identical there. The newest one is left
    as it is, so that it still matches its workload, and each older one gets a mark.
    """
    items = list(items)
    places = [at for at, item in enumerate(items) if item["kind"] in REVISIONS]
    seen: dict[str, list[Any]] = {}
    for at in sorted(places, key=lambda at: -_get_revision(items[at])):
        owner, item = controller_of(items[at]), thaw(items[at])
        unset = [variable for _, variable in _iter_env_vars(item) if "valueFrom" not in variable]
        if owner is None or not unset:
            continue
        template = thaw(get(items[at].get("data") or items[at], "spec", "template", default={}))
        get(template, "metadata", "labels", default={}).pop("pod-template-hash", None)
        newer = seen.setdefault(str(owner.get("uid")), [])
        if template in newer:
            unset[0]["value"] = f"<redacted-{len(newer) + 1}>"
            items[at] = freeze(item)
        newer.append(template)
    return items


def _get_revision(item: Obj) -> int:
    annotation = get(item, "metadata", "annotations", "deployment.kubernetes.io/revision")
    number = str(item.get("revision") or annotation)
    return int(number) if number.isdecimal() and len(number) < 19 else 0


def get_last_writers(entries: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Return the newest `managedFields` entry and any scale entries, without their field sets.

    Status-only writers rank last. Scale entries have no timestamp, so they are always kept.
    """

    def get_rank(row: dict[str, Any]) -> tuple[bool, str]:
        return row.get("subresource") != "status", row.get("time") or ""

    # If timestamps are equal, prefer the entry that was added last.
    newest = max(reversed(entries), key=get_rank)
    kept = [
        newest,
        *(row for row in entries if row.get("subresource") == "scale" and row != newest),
    ]
    return [{**row, "fieldsType": "FieldsV1", "fieldsV1": {}} for row in kept]


def _iter_env_vars(item: dict[str, Any]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yield each environment variable in an object, with the name of its container."""
    for path in POD_SPEC_PATHS:
        spec: Any = item
        for step in path:
            spec = spec.get(step) if isinstance(spec, dict) else None
        if isinstance(spec, dict):
            for field in CONTAINERS:
                for container in spec.get(field) or ():
                    for variable in container.get("env") or ():
                        yield str(container.get("name")), variable
