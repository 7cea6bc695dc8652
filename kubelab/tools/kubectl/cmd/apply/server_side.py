"""`kubectl apply --server-side`: send the manifest to the server, which merges it.

An object that was managed by client-side apply is then migrated. The last-applied annotation gets
its own manager, the client-side fields move to the current manager, and the manifest is applied
again to remove the fields that it no longer contains.

Upstream: k8s.io/kubectl/pkg/cmd/apply and client-go/util/csaupgrade.
"""

from __future__ import annotations

import json
from typing import Any

from kubelab.api.errors import ApiError
from kubelab.api.objects import Obj, annotations_of, freeze, get, name_of
from kubelab.api.rest import APPLY_PATCH, JSON_PATCH
from kubelab.tools.kubectl.cmd.apply.patcher import LAST_APPLIED
from kubelab.tools.kubectl.cmd.util import get_dry_run_param
from kubelab.tools.kubectl.errors import CommandError
from kubelab.tools.kubectl.paths import build_resource_path
from kubelab.tools.kubectl.resources import Target
from kubelab.tools.kubectl.session import Session

MANAGER = "kubectl"
LAST_APPLIED_FIELD = ("fieldsV1", "f:metadata", "f:annotations", f"f:{LAST_APPLIED}")
ADVICE = (
    "Please review the fields above--they currently have other managers. Here\n"
    "are the ways you can resolve this warning:\n"
    "* If you intend to manage all of these fields, please re-run the apply\n"
    "  command with the `--force-conflicts` flag.\n"
    "* If you do not intend to manage all of the fields, please edit your\n"
    "  manifest to remove references to the fields that should keep their\n"
    "  current managers.\n"
    "* You may co-own fields by updating your manifest to match the existing\n"
    "  value; in this case, you'll become the manager if the other manager(s)\n"
    "  stop managing the field (remove it from their configuration).\n"
    "See https://kubernetes.io/docs/reference/using-api/server-side-apply/#conflicts"
)


def apply(session: Session, target: Target, obj: Obj, query: str) -> Obj:
    """Apply an object and return the result. Raises CommandError on a conflict, otherwise
    ApiError.
    """
    force = "true" if session.flags.on("force-conflicts") else "false"
    asked = f"{query}&force={force}"
    try:
        applied = _send_apply_request(session, target, obj, asked)
    except ApiError as error:
        if error.reason == "Conflict":
            raise CommandError(f"error: {error.status.get('message')}\n{ADVICE}") from None
        raise
    manager = session.flags.get_string("field-manager", MANAGER)
    if manager == MANAGER:
        try:
            applied = _save_last_applied_annotation(session, target, applied)
        except ApiError as error:
            session.warn(
                f"Warning: failed to migrate {LAST_APPLIED} for Server-Side Apply. This is "
                "non-fatal "
                f"and will be retried next time you apply. Error: {error.status.get('message')}"
            )
    if session.flags.get_string("dry-run", "none") != "none":
        return applied
    return (
        _send_apply_request(session, target, obj, asked)
        if _migrate_to_server_side(session, target, applied, manager)
        else (applied)
    )


def _send_apply_request(session: Session, target: Target, obj: Any, asked: str) -> Obj:
    path = f"{build_resource_path(target.kind, target.namespace, target.name)}?{asked}"
    body = json.dumps(obj).encode()
    applied: Obj = session.call("PATCH", path, body, {"Content-Type": APPLY_PATCH})
    return applied


def _get_managed_fields(obj: Obj) -> list[Any]:
    return list(get(obj, "metadata", "managedFields", default=()))


def _save_last_applied_annotation(session: Session, target: Target, obj: Obj) -> Obj:
    """Give the last-applied annotation its own manager, unless an Apply manager owns it."""
    note = annotations_of(obj).get(LAST_APPLIED)
    owned = any(
        entry["operation"] == "Apply" and get(entry, *LAST_APPLIED_FIELD) is not None
        for entry in _get_managed_fields(obj)
    )
    if note is None or owned:
        return obj
    metadata = {"name": name_of(obj), "annotations": {LAST_APPLIED: note}}
    if target.namespace:
        metadata["namespace"] = target.namespace
    head = {"apiVersion": obj["apiVersion"], "kind": obj["kind"], "metadata": metadata}
    return _send_apply_request(
        session, target, head, f"fieldManager=kubectl-last-applied{get_dry_run_param(session)}"
    )


def _migrate_to_server_side(session: Session, target: Target, obj: Obj, manager: str) -> bool:
    """Move the client-side apply fields to a manager. Return whether there were any."""
    entries = _get_managed_fields(obj)
    client = [
        entry
        for entry in entries
        if entry["operation"] == "Update" and get(entry, *LAST_APPLIED_FIELD) is not None
    ]
    if not client:
        return False
    rest = [entry for entry in entries if entry not in client]
    for at, entry in enumerate(rest):
        if entry["manager"] == manager and entry["operation"] == "Apply":
            fields = entry["fieldsV1"]
            for client_entry in client:
                fields = _merge_field_sets(fields, client_entry["fieldsV1"])
            rest[at] = {**entry, "fieldsV1": fields}
    version = obj["metadata"]["resourceVersion"]
    change = [
        {"op": "replace", "path": "/metadata/managedFields", "value": rest},
        {"op": "replace", "path": "/metadata/resourceVersion", "value": version},
    ]
    path = build_resource_path(target.kind, target.namespace, target.name)
    session.call("PATCH", path, freeze(change), {"Content-Type": JSON_PATCH})
    return True


def _merge_field_sets(one: Any, other: Any) -> Any:
    """Return the union of two field sets."""
    keys = dict.fromkeys([*one, *other])
    return {key: _merge_field_sets(one.get(key) or {}, other.get(key) or {}) for key in keys}
