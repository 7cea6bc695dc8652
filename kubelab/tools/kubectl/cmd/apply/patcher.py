"""Client-side apply: patch a live object so that it matches its manifest.

The last applied configuration is stored in an annotation, which distinguishes a field that was
removed from the manifest from one that another client set. The patch is a three-way merge of the
last applied, desired and live objects. A missing object is created, and nothing is sent if there is
no difference.

Upstream: k8s.io/kubectl/pkg/cmd/apply.
"""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Any

from kubelab.api import errors, kinds
from kubelab.api.client.user import APPLY_COMMAND, COMMAND_HEADER
from kubelab.api.errors import ApiError
from kubelab.api.formats import manifests
from kubelab.api.helpers.removed_versions import describe_successor
from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj, freeze, get, name_of, namespace_of, thaw, with_, without
from kubelab.api.patching import patch, strategic
from kubelab.api.protobuf.declared import order_fields
from kubelab.api.rest import MERGE_PATCH, STRATEGIC_PATCH
from kubelab.tools.kubectl.paths import build_resource_path

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
QUERY = "fieldManager=kubectl-client-side-apply&fieldValidation=Strict"
AGENT = {"User-Agent": "kubectl"}
APPLYING = {**AGENT, COMMAND_HEADER: APPLY_COMMAND}
# The number of discovery attempts for a kind that was just defined.
MAX_DISCOVERY_ATTEMPTS = 200
# Takes (method, path, body, headers) and returns the response body, or raises ApiError.
Call = Callable[..., Any]


def load_manifest(manifest: Any) -> list[Obj]:
    """Load objects from a file, a folder, YAML text, a dict or a list of these.

    Raises ApiError (400) for an invalid manifest, and FileNotFoundError for a missing file.
    """
    if isinstance(manifest, (list, tuple)):
        return [obj for part in manifest for obj in load_manifest(part)]
    if isinstance(manifest, str | os.PathLike) and os.path.isdir(manifest):
        return [obj for path in manifests.list_folder(manifest) for obj in _load_file(path)]
    try:
        if isinstance(manifest, dict):
            return manifests.expand_list(manifest)
        return manifests.load(manifests.read_text_or_path(manifest))
    except manifests.ManifestError as error:
        raise errors.bad_request(str(error)) from None


def _load_file(path: str) -> list[Obj]:
    try:
        return manifests.load(manifests.read_file(path))
    except manifests.ManifestError as error:
        raise errors.bad_request(f"error parsing {path}: {error}") from None


def check_kind(call: Call, obj: Obj, objects: list[Obj]) -> None:
    """Raise an error if the object's kind is neither served nor defined by one of `objects`."""
    group, kind = obj.get("apiVersion", "").rpartition("/")[0], obj.get("kind", "")
    if kinds.find(obj.get("apiVersion", ""), kind) is not None:
        return
    for other in objects:
        spec = other.get("spec") or {}
        if get(spec, "group") == group and get(spec, "names", "kind") == kind:
            return
    kind_for(call, obj)


def kind_for(call: Call, obj: Obj, tries: int = 1) -> Kind:
    """Look up an object's kind, using discovery if needed. Raises ApiError (404) if unknown.

    A new custom resource takes a moment to be served, so discovery is repeated up to `tries` times.
    """
    api_version, kind = obj.get("apiVersion", ""), obj.get("kind", "")
    row = kinds.find(api_version, kind)
    group, _, version = api_version.rpartition("/")
    for _ in range(tries if row is None and group else 0):
        try:
            served = call("GET", f"/apis/{api_version}", None, AGENT)["resources"]
        except (ApiError, AttributeError):
            continue
        for served_kind in served:
            if served_kind["kind"] == kind and "/" not in served_kind["name"]:
                return kind_from_discovery(group, version, served_kind, served)
    if row is None:
        near = kinds.suggest_resource(kind)
        hint = f"; did you mean {near}?" if near else ""
        if successor := describe_successor(api_version, kind):
            hint = f". {successor}"
        text = f'no matches for kind "{kind}" in version "{api_version}"{hint}'
        raise errors.new_status_error(404, text, "NotFound", {"kind": kind})
    return row


def kind_from_discovery(group: str, version: str, row: Obj, rows: Sequence[Obj]) -> Kind:
    """Build a kind from its discovery entry, and from its subresources among the version's `rows`.

    The kind has no etcd prefix, because discovery does not say where objects are stored.
    """
    names = (one["name"].partition("/") for one in rows)
    return Kind(
        group,
        version,
        row["kind"],
        row["name"],
        row.get("singularName") or row["kind"].lower(),
        row["namespaced"],
        tuple(row.get("shortNames") or ()),
        tuple(row.get("categories") or ()),
        tuple(row["verbs"]),
        tuple(last for first, _, last in names if first == row["name"] and last),
        "",
        (),
    )


def describe_apply(obj: Obj) -> tuple[str, Obj]:
    """Return a description of an apply, and the detail for its trace event."""
    detail: dict[str, Any] = {"kind": obj["kind"], "name": name_of(obj)}
    text = f"apply {obj['kind']} {name_of(obj)}"
    replicas = get(obj, "spec", "replicas")
    if replicas is not None:
        detail["replicas"] = replicas
        text += f" with {replicas} replica{'' if replicas == 1 else 's'}"
    return text, freeze(detail)


def with_last_applied(obj: Obj, *, declared: bool = False) -> Obj:
    """Return the object with its last-applied-configuration annotation set.

    Fields are serialized alphabetically, or in Go's declaration order if `declared` is true.
    """
    plain = thaw(obj)
    plain["metadata"] = metadata = plain.get("metadata") or {}
    metadata["annotations"] = annotations = metadata.get("annotations") or {}
    annotations.pop(LAST_APPLIED, None)
    if declared:
        if not annotations:
            del plain["metadata"]["annotations"]
        plain = order_fields(plain)
    text = json.dumps(plain, separators=(",", ":"), sort_keys=not declared, ensure_ascii=False)
    noted: Obj = with_(obj, ("metadata", "annotations", LAST_APPLIED), text + "\n")
    return noted


def apply_object(call: Call, obj: Obj, tries: int = 1, kind: Kind | None = None) -> tuple[Obj, str]:
    """Create or patch an object so that it matches `obj`. Raises ApiError on failure.

    Returns the resulting object and "created", "configured" or "unchanged".
    """
    kind = kind or kind_for(call, obj, tries)
    namespace = namespace_of(obj) or "default"
    if kind.namespaced and not namespace_of(obj):
        obj = with_(obj, ("metadata", "namespace"), namespace)
    elif not kind.namespaced:
        obj = without(obj, ("metadata", "namespace"))
    desired = with_last_applied(obj)
    if not name_of(obj):
        # Let the server report the missing name. kubectl apply cannot use generateName.
        return call(
            "POST", f"{build_resource_path(kind, namespace)}?{QUERY}", desired, AGENT
        ), "created"
    path = build_resource_path(kind, namespace, name_of(obj))
    live = _get_live_object(call, path)
    if live is None:
        created = call(
            "POST",
            f"{build_resource_path(kind, namespace)}?{QUERY}",
            without_resource_version(desired),
            AGENT,
        )
        return created, "created"
    change, media = create_patch(kind, desired, live)
    if change is None:
        return live, "unchanged"
    headers = {**APPLYING, "Content-Type": media}
    changed = call("PATCH", f"{path}?{QUERY}", change, headers)
    return changed, "configured"


def without_resource_version(obj: Obj) -> Obj:
    """Remove the resourceVersion, which an exported object has but a new one must not."""
    return without(obj, ("metadata", "resourceVersion"))  # type: ignore[no-any-return]


def read_last_applied(obj: Obj) -> Obj:
    """Parse the last-applied annotation. Raises ApiError (400) unless it is a JSON object."""
    text = get(obj, "metadata", "annotations", LAST_APPLIED) or "null"
    with suppress(ValueError):
        applied = json.loads(text)
        if isinstance(applied, dict | None):
            return Obj(freeze(applied or {}))
    raise errors.bad_request(
        f"invalid JSON document: the annotation {LAST_APPLIED} must be a JSON object. "
        "Replace it with `kubectl apply set-last-applied -f FILE`."
    )


def create_patch(kind: Kind, desired: Obj, live: Obj) -> tuple[Obj | None, str]:
    """Return the patch from the live to the desired object (or None) and its media type.

    Custom resources have no merge keys, so their lists are replaced entirely.
    """
    original = read_last_applied(live)
    custom = not kind.built_in_name
    if custom:
        change = freeze(strategic.create_three_way_merge_patch(original, desired, live))
    else:
        change = freeze(patch.create_three_way_patch(original, desired, live, kind))
    media = MERGE_PATCH if custom else STRATEGIC_PATCH
    return (None if not change or _is_noop(change, live) else change), media


def apply_locally(kind: Kind, desired: Obj, live: Obj) -> Obj | None:
    """Compute the result of an apply locally, or return None if nothing would change."""
    change, media = create_patch(kind, desired, live)
    if change is None:
        return None
    if media == MERGE_PATCH:
        return patch.merge_patch(live, change)  # type: ignore[no-any-return]
    return patch.strategic_merge_patch(live, change, kind)


def _get_live_object(call: Call, path: str) -> Obj | None:
    """Return the live object, or None if it does not exist."""
    try:
        live: Obj = call("GET", path, None, APPLYING)
    except ApiError as error:
        if error.code != 404 or error.reason != "NotFound":
            raise
        return None
    return live


def _is_noop(change: Obj, live: Obj) -> bool:
    """Check whether a patch would have no effect."""
    rest = without(change, ("metadata", "annotations", LAST_APPLIED))
    rest = (
        without(rest, ("metadata", "annotations"))
        if not get(rest, "metadata", "annotations")
        else rest
    )
    rest = without(rest, ("metadata",)) if not rest.get("metadata") else rest
    same = get(change, "metadata", "annotations", LAST_APPLIED) in (
        None,
        get(live, "metadata", "annotations", LAST_APPLIED),
    )
    return not rest and same
