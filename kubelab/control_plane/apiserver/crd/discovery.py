"""Turn CustomResourceDefinitions into served kinds, one for each version.

A CRD is served once its names are accepted. Its `CustomKind` entries are rebuilt whenever it
changes, and are looked up by path like built-in kinds. Each entry supplies the schema for decoding,
defaulting and validation, the printer columns and the scale subresource. All objects are stored in
one version. Without a webhook (see `conversion_webhook.py`), conversion changes only the
apiVersion.

Upstream: k8s.io/apiextensions-apiserver/pkg/apiserver/customresource_handler.go.
"""

from __future__ import annotations

import re

from kubelab.api import kinds
from kubelab.api.helpers.status_conditions import is_condition_true
from kubelab.api.kinds import CustomKind
from kubelab.api.objects import EMPTY, NOTHING, Obj, get, merge_fields, with_
from kubelab.control_plane.apiserver.schemas import structural

DEFINITIONS = "/registry/apiextensions.k8s.io/customresourcedefinitions/"
VERBS = ("delete", "deletecollection", "get", "list", "patch", "create", "update", "watch")
_VERSION = re.compile(r"v(\d+)(?:(alpha|beta)(\d+))?")


def get_storage_prefix(definition: Obj) -> str:
    """Return the etcd key prefix of a CRD's objects."""
    spec = definition["spec"]
    return f"/registry/{spec['group']}/{spec['names']['plural']}/"


def build_custom_kinds(definition: Obj) -> list[CustomKind]:
    """Return a kind for each served version of a CRD, starting with the preferred version."""
    if not is_condition_true(definition, "Established") and not is_condition_true(
        definition, "NamesAccepted"
    ):
        return []
    spec, names = definition["spec"], get(definition, "status", "acceptedNames", default=EMPTY)
    storage = next(v["name"] for v in spec["versions"] if v.get("storage"))
    served = [version for version in spec["versions"] if version.get("served")]
    served.sort(key=lambda version: get_version_sort_key(version["name"]))
    return [_build_custom_kind(definition, spec, names, version, storage) for version in served]


def _build_custom_kind(
    definition: Obj, spec: Obj, names: Obj, version: Obj, storage: str
) -> CustomKind:
    subresources = version.get("subresources") or EMPTY
    kind = names.get("kind") or spec["names"]["kind"]
    api_version = f"{spec['group']}/{version['name']}"
    better = _suggest_replacement(spec, version["name"], kind)
    warning = version.get("deprecationWarning") or f"{api_version} {kind} is deprecated{better}"
    storage_version = next(v for v in spec["versions"] if v["name"] == storage)
    return CustomKind(
        group=spec["group"],
        version=version["name"],
        kind=kind,
        plural=spec["names"]["plural"],
        singular=names.get("singular") or kind.lower(),
        namespaced=spec["scope"] == "Namespaced",
        short_names=tuple(names.get("shortNames") or ()),
        categories=tuple(names.get("categories") or ()),
        verbs=VERBS,
        subresources=tuple(
            subresource
            for subresource in ("status", "scale")
            if subresources.get(subresource) is not None
        ),
        prefix=get_storage_prefix(definition),
        field_labels=tuple(
            field["jsonPath"].lstrip(".") for field in version.get("selectableFields") or ()
        ),
        schema=get(version, "schema", "openAPIV3Schema", default=EMPTY),
        columns=version.get("additionalPrinterColumns") or NOTHING,
        scale=subresources.get("scale") or EMPTY,
        storage=storage,
        storage_schema=get(storage_version, "schema", "openAPIV3Schema"),
        version_schemas=Obj(
            {
                v["name"]: get(v, "schema", "openAPIV3Schema", default=EMPTY)
                for v in spec["versions"]
            }
        ),
        listed=names.get("listKind") or f"{kind}List",
        terminating=is_condition_true(definition, "Terminating"),
        deprecation=warning if version.get("deprecated") else "",
        converter=_get_conversion_webhook(spec.get("conversion") or EMPTY),
    )


def _suggest_replacement(spec: Obj, name: str, kind: str) -> str:
    """Return the end of a deprecation warning, which suggests a newer version if one exists."""
    others = sorted(
        (v["name"] for v in spec["versions"] if v.get("served") and not v.get("deprecated")),
        key=get_version_sort_key,
    )
    better = [other for other in others if get_version_sort_key(other) < get_version_sort_key(name)]
    return f"; use {spec['group']}/{better[0]} {kind}" if better else ""


def _get_conversion_webhook(conversion: Obj) -> Obj:
    uses_webhook = conversion.get("strategy") == "Webhook"
    return (conversion.get("webhook") or EMPTY) if uses_webhook else EMPTY


def get_version_sort_key(version: str) -> tuple[int, int, int, str]:
    """Return a sort key for versions: stable, then beta, then alpha, with higher numbers first."""
    match = _VERSION.fullmatch(version)
    if match is None:
        return 3, 0, 0, version
    stage = {None: 0, "beta": 1, "alpha": 2}[match[2]]
    return stage, -int(match[1]), -int(match[3] or 0), version


def to_storage_version(kind: CustomKind, obj: Obj) -> Obj:
    """Return an object in its storage version, pruned by that version's schema."""
    version = f"{kind.group}/{kind.storage}"
    if kind.version != kind.storage and kind.storage_schema is not None:
        obj = structural.prune_unknown_fields(kind.storage_schema, obj)[0]
    return obj if obj.get("apiVersion") == version else merge_fields(obj, apiVersion=version)


def to_served_version(kind: CustomKind, obj: Obj) -> Obj:
    """Convert a stored object to a served version, and prune it by that version's schema.

    A read applies the defaults of the version in which the object is stored, not of the served one.
    """
    # An object that a webhook has converted got its defaults before the call.
    if not kind.converter or kind.version == kind.storage:
        obj = apply_own_version_defaults(kind, obj)
    if obj.get("apiVersion") != kind.api_version:
        obj = merge_fields(obj, apiVersion=kind.api_version)
    pruned: Obj = structural.prune_unknown_fields(kind.schema, obj)[0]
    return pruned


def apply_own_version_defaults(kind: CustomKind, obj: Obj) -> Obj:
    """Apply the defaults of the version that the object's `apiVersion` names."""
    version = str(obj.get("apiVersion")).rpartition("/")[2]
    full: Obj = structural.apply_structural_defaults(
        (kind.version_schemas or EMPTY).get(version, EMPTY), obj
    )
    return full


def apply_schema_defaults(kind: CustomKind, obj: Obj) -> Obj:
    """Apply the schema's defaults to everything except the metadata."""
    full: Obj = structural.apply_structural_defaults(kind.schema, obj)
    return full


# The scale subresource.


def _split_scale_path(kind: CustomKind, field: str) -> list[str]:
    return [step for step in str(kind.scale.get(field) or "").split(".") if step]


def read_scale(kind: CustomKind, obj: Obj) -> tuple[int | None, int, str]:
    """Read the desired replicas, current replicas and selector from the kind's scale paths."""
    desired = get(obj, *_split_scale_path(kind, "specReplicasPath"))
    status = get(obj, *_split_scale_path(kind, "statusReplicasPath"), default=0)
    selector = _split_scale_path(kind, "labelSelectorPath")
    return desired, status, str(get(obj, *selector, default="")) if selector else ""


def with_replicas(kind: CustomKind, obj: Obj, count: int) -> Obj:
    """Return a copy of the object with its desired replica count set."""
    changed: Obj = with_(obj, _split_scale_path(kind, "specReplicasPath"), count)
    return changed


def prepare_update(kind: CustomKind, old: Obj, new: Obj, subresource: str) -> Obj:
    """Prepare an update for validation: separate spec from status and bump the generation."""
    if subresource == "status":
        metadata = merge_fields(
            old["metadata"],
            managedFields=get(new, "metadata", "managedFields"),
            resourceVersion=get(new, "metadata", "resourceVersion"),
        )
        return merge_fields(old, metadata=metadata, status=new.get("status"))
    if kind.has_status:
        new = merge_fields(new, status=old.get("status"))
    if {**new, "metadata": None} != {**old, "metadata": None}:
        generation = get(old, "metadata", "generation", default=0) + 1
        new = with_(new, ("metadata", "generation"), generation)
    return new


def list_served_kinds(custom: dict[tuple[str, str, str], CustomKind]) -> tuple[kinds.Kind, ...]:
    """Return all served kinds: the built-in ones, then the custom ones sorted by group."""
    return (*kinds.ALL, *sorted(custom.values(), key=_get_kind_sort_key)) if custom else kinds.ALL


def _get_kind_sort_key(row: CustomKind) -> tuple[str, tuple[int, int, int, str], str]:
    return row.group, get_version_sort_key(row.version), row.plural
