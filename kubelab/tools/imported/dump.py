"""A snapshot of a real cluster, including the resources that could not be read."""

from __future__ import annotations

from datetime import datetime
from typing import NamedTuple

from kubelab.api.objects import Obj


class RefusedResource(NamedTuple):
    """A resource that the server refused to list."""

    resource: str  # For example, `leases.coordination.k8s.io`.
    code: int
    message: str


class NamespaceFallback(NamedTuple):
    """A resource that could not be listed cluster-wide, but was listed in one namespace."""

    resource: str
    namespace: str


class Dump(NamedTuple):
    """The objects of a cluster at one point in time."""

    # The redacted objects, each with its apiVersion and kind.
    items: list[Obj]
    # The highest resourceVersion seen.
    revision: int
    # The server's time when reading began, or None if unknown.
    date: datetime | None
    # The server version, such as `v1.34.3`, or empty if unknown.
    version: str
    refused: tuple[RefusedResource, ...]
    scoped: tuple[NamespaceFallback, ...] = ()
