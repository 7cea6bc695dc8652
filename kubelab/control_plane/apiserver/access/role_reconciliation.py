"""Restore the default roles each time the API server starts.

Missing objects are recreated, and rules or subjects that were removed from them are added back.
Additions are kept. A role or binding with the annotation
`rbac.authorization.kubernetes.io/autoupdate: "false"` is left unchanged.

Upstream: pkg/registry/rbac/rest/storage_rbac.go and pkg/registry/rbac/reconciliation.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from kubelab.api import kinds
from kubelab.api.objects import (
    EMPTY,
    NOTHING,
    Arr,
    Obj,
    annotations_of,
    merge_fields,
    name_of,
    namespace_of,
)
from kubelab.api.rest import Request, build_url
from kubelab.control_plane.apiserver.access import default_roles
from kubelab.control_plane.apiserver.access.rbac import covers
from kubelab.control_plane.apiserver.storage import etcd_keys

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

AUTOUPDATE = "rbac.authorization.kubernetes.io/autoupdate"


def iter_reconcile_requests(server: APIServer) -> Iterator[tuple[str, str, Obj | None]]:
    """Yield the method, path and body of each request needed to restore the defaults."""
    for expected in default_roles.build_default_objects():
        kind = kinds.get_by_kind(expected["apiVersion"], expected["kind"])
        namespace, name = namespace_of(expected), name_of(expected)
        key = etcd_keys.build_key_path(kind, namespace, name).removeprefix(kind.prefix)
        stored = server.get_cached_object(kind.prefix, key)
        if stored is None:
            if not name.startswith("kubeadm:"):
                yield "POST", build_url(kind, namespace), expected
            continue
        if AUTOUPDATE not in annotations_of(expected) or annotations_of(stored).get(AUTOUPDATE) == (
            "false"
        ):
            continue
        path = build_url(kind, namespace, name)
        if "roleRef" in expected and stored.get("roleRef") != expected["roleRef"]:
            # A binding's roleRef is immutable.
            yield "DELETE", path, None
            yield "POST", build_url(kind, namespace), expected
            continue
        restored = _reconcile(stored, expected)
        if restored is not stored:
            yield "PUT", path, restored


def _reconcile(stored: Obj, expected: Obj) -> Obj:
    """Add any missing default rules or subjects to a stored role or binding."""
    if "subjects" in expected:
        existing = list(stored.get("subjects") or NOTHING)
        missing = [subject for subject in expected["subjects"] if subject not in existing]
        return merge_fields(stored, subjects=Arr([*existing, *missing])) if missing else stored
    if expected.get("aggregationRule", EMPTY) or "rules" not in expected:
        # A controller fills in aggregated rules.
        return stored
    existing = list(stored.get("rules") or NOTHING)
    if existing == expected["rules"]:
        return stored
    missing = [rule for rule in expected["rules"] if not covers(existing, rule)]
    return merge_fields(stored, rules=Arr([*existing, *missing])) if missing else stored


def build_loopback_request(method: str, path: str, body: Obj | None) -> Request:
    """Build a request that is authenticated as the API server."""
    return Request(method, path, body=body, user="system:apiserver", groups=("system:masters",))
