"""Create and update for every kind. Deletion is in `deletion.py`.

Each function takes a pending request and the current object. It returns a `ConditionalWrite` for
the server to commit or a finished `Response`, or it raises ApiError. Nothing is written here.
Kind-specific behavior is in `strategy.py`, `service_allocator.py` and the `defaults` and
`validation` packages.

Upstream: k8s.io/apiserver/pkg/registry/generic/registry/store.go.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any

from kubelab.api import errors, fielderrors
from kubelab.api.helpers import security_profiles
from kubelab.api.helpers.cordons import CORDON_EVENT_REASONS
from kubelab.api.kinds import CustomKind, Kind
from kubelab.api.objects import (
    EMPTY,
    Arr,
    Obj,
    controller_of,
    get,
    memoize_by_identities,
    merge_fields,
    name_of,
    uid_of,
    without,
)
from kubelab.api.rest import Response
from kubelab.control_plane.apiserver import unsimulated
from kubelab.control_plane.apiserver.access import authentication, rbac
from kubelab.control_plane.apiserver.admission import chain
from kubelab.control_plane.apiserver.admission.interfaces import AdmissionRequest
from kubelab.control_plane.apiserver.crd import conversion_webhook
from kubelab.control_plane.apiserver.defaults import defaults
from kubelab.control_plane.apiserver.handlers import (
    decoding,
    field_manager,
    get_list_watch,
    versioning,
)
from kubelab.control_plane.apiserver.handlers.pending import ConditionalWrite, PendingRequest
from kubelab.control_plane.apiserver.recording.progress import with_definition
from kubelab.control_plane.apiserver.registry import disabled_fields, service_allocator, strategy
from kubelab.control_plane.apiserver.schemas.validation import get_ratcheting_warnings
from kubelab.control_plane.apiserver.storage import etcd_keys
from kubelab.control_plane.apiserver.validation import (
    devices,
    pod_warnings,
    security,
    validation,
    warnings,
)
from kubelab.sim.kernel import format_timestamp
from kubelab.sim.records.passages import (
    ALLOCATOR,
    CACHE,
    DECODER,
    DEFAULT,
    ESCALATION,
    ETCD,
    REGISTRY,
    SERVER,
    Outcome,
    Stage,
)

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

TERMINATING = "create not allowed while custom resource definition is terminating"
CONTROLLERS = ("system:kube-controller-manager", "system:serviceaccount:kube-system:")


# Create.


def create(server: APIServer, pending: PendingRequest) -> ConditionalWrite:
    """Handle a POST to a collection."""
    route, kind = pending.route, pending.route.kind
    if route.name or (kind.namespaced and not route.namespace):
        raise errors.method_not_allowed()
    if isinstance(kind, CustomKind) and kind.terminating:
        raise errors.new_status_error(405, TERMINATING, "MethodNotAllowed", {})
    obj = decoding.dedup_owner_references(
        pending, decoding.ensure_name_and_namespace(pending, decoding.decode_request_body(pending))
    )
    if obj.get("metadata") is None:
        obj = merge_fields(obj, metadata=EMPTY)
    name, prefix = obj["metadata"].get("name"), obj["metadata"].get("generateName")
    if not name and prefix:
        name = prefix[:58] + server.chance.generate_suffix()
    return plan_create(server, pending, versioning.to_stored(kind, obj), name=name)


def plan_create(
    server: APIServer,
    pending: PendingRequest,
    obj: Obj,
    managers: Arr | None = None,
    name: str | None = None,
) -> ConditionalWrite:
    """Default, admit and validate a new object in its storage version, and return the write.

    `managers` holds the managedFields if server-side apply has already computed them. `name` is the
    generated name. It is assigned after mutating admission, so that plugins see only the
    generateName prefix.
    """
    route, progress = pending.route, pending.progress
    kind = versioning.get_stored_kind(route.kind)
    if obj["metadata"].get("resourceVersion"):
        progress.enter(Stage.STORAGE, REGISTRY)
        raise errors.new_status_error(
            500, "resourceVersion should not be set on objects to be created"
        )
    progress.add(Stage.DECODING, DECODER, obj)
    obj = _apply_defaults_cached(kind, obj)
    progress.add(Stage.DEFAULTS, with_definition(DEFAULT, kind), obj)
    if managers is None:
        managers = field_manager.update_managed_fields(server, pending, kind, EMPTY, obj)
    obj = chain.mutate(AdmissionRequest(server, pending, kind, "CREATE", obj))
    progress.enter(Stage.VALIDATION, ESCALATION)
    rbac.check_escalation(server, pending.request, kind, obj)
    chance = server.chance
    if (
        kind.built_in_name == "ServiceAccount"
        and pending.request.user == "system:kube-controller-manager"
    ) or obj["metadata"].get("name") == "v1beta1.gateway.networking.k8s.io":
        # Recorded attempts refer to generated names, so these accounts and the APIService of the
        # Gateway add-on's second version must not shift them.
        chance = server.world.get_rng(f"{server.name}/roles")
    elif kind.built_in_name == "Event" and obj.get("reason") in CORDON_EVENT_REASONS:
        # Nor must these Events, which would rename the pods that a drain replaces.
        chance = server.world.get_rng(f"{server.name}/cordons")
    metadata = merge_fields(
        obj["metadata"],
        name=obj["metadata"].get("name") or name,
        uid=chance.generate_uid(),
        creationTimestamp=format_timestamp(pending.request.meant_ns or server.now),
        resourceVersion=None,
        deletionTimestamp=None,
        deletionGracePeriodSeconds=None,
        selfLink=None,
        managedFields=managers or None,
    )
    if kind.built_in_name == "Pod" and metadata.get("annotations"):
        pending.warn(*pod_warnings.warn_apparmor_annotations(obj))
        obj = security_profiles.apply_apparmor_annotations(obj)
    user_info = authentication.get_user_info(pending.request)
    progress.enter(Stage.VALIDATION, with_definition(SERVER, kind))
    if not _is_copied_from_template(pending, obj):
        obj = disabled_fields.drop_disabled_fields(kind, obj)
    obj = strategy.prepare_create(kind, Obj(obj, metadata=metadata), user_info)
    progress.add(Stage.VALIDATION, REGISTRY, obj)
    problems = validation.validate_create(kind, obj, route.kind)
    if not server.allow_privileged:
        problems = [*security.validate_not_privileged(kind, obj), *problems]
    if kind.built_in_name in ("ResourceClaim", "ResourceClaimTemplate"):
        namespace = server.get_cached_object("/registry/namespaces/", route.namespace)
        problems = [*devices.validate_admin_access(obj, namespace), *problems]
    extra: tuple[tuple[str, Obj | None], ...] = ()
    if kind.built_in_name == "Service" and not problems:
        progress.enter(Stage.VALIDATION, ALLOCATOR)
        obj, problems, extra = _allocate_service(server, obj, None)
    if problems:
        raise errors.new_invalid(kind, name_of(obj), problems)
    progress.leave(obj)
    # The client gets these warnings even if validating admission then rejects the object.
    pending.warn(*warnings.get_warnings(kind, obj))
    chain.validate_admission(AdmissionRequest(server, pending, kind, "CREATE", obj))
    pending.warn(*unsimulated.get_unsimulated_warnings(kind, obj, server.get_cached_object))
    _warn_about_images(server, pending, kind, obj, None)
    object_name = name_of(obj)
    key = etcd_keys.build_key_path(kind, route.namespace, object_name)
    progress.enter(Stage.STORAGE, REGISTRY)
    stored = conversion_webhook.convert_for_storage(server, pending, kind, obj)
    return ConditionalWrite(
        object_name, key, stored, 0, _drop_pruned_fields(kind, obj, stored), 201, extra
    )


def _is_copied_from_template(pending: PendingRequest, obj: Obj) -> bool:
    """Check whether a built-in controller creates an object for its owner.

    A saved or imported template can have gated fields. If its copy lost them, the Deployment
    controller would never recognize its ReplicaSet, and would create new ones without end.
    """
    return pending.request.user.startswith(CONTROLLERS) and controller_of(obj) is not None


def _drop_pruned_fields(kind: Kind, obj: Obj, stored: Obj) -> Obj:
    """Return the object for the response, without fields that the storage version has pruned."""
    return stored if isinstance(kind, CustomKind) and not kind.converter else obj


# Cached because controllers create many objects from the same template.
_apply_defaults_cached = memoize_by_identities(defaults.apply_defaults)


def _allocate_service(
    server: APIServer, service: Obj, old: Obj | None
) -> tuple[Obj, list[Any], tuple[tuple[str, Obj | None], ...]]:
    """Allocate a Service's addresses and ports, and return the IPAddress changes to write."""
    existing = service_allocator.collect_allocations(
        server.caches["/registry/services/specs/"].list_objects()
    )
    service, problems = service_allocator.allocate(
        service, old, existing, server.chance, server.service_cidrs, server.node_ports
    )
    before, after = (
        service_allocator.get_cluster_ips(old),
        service_allocator.get_cluster_ips(service),
    )
    extra: list[tuple[str, Obj | None]] = [
        (f"/registry/ipaddresses/{gone}", None) for gone in before if gone not in after
    ]
    for new in after:
        if new not in before:
            address = service_allocator.build_ip_address(new, service)
            metadata = merge_fields(
                address["metadata"],
                uid=server.chance.generate_uid(),
                creationTimestamp=format_timestamp(server.now),
            )
            extra.append((f"/registry/ipaddresses/{new}", merge_fields(address, metadata=metadata)))
    return service, problems, tuple(extra)


# Reading the current object.


def get_current(server: APIServer, pending: PendingRequest) -> tuple[Obj, int]:
    """Return the object and its revision, from etcd if fetched or else the cache, or raise 404."""
    route = pending.route
    if not pending.fresh:
        cached = server.get_cached_object(route.kind.prefix, route.key)
        if cached is None:
            # The server confirms this error against etcd before returning it.
            pending.current = (EMPTY, 0)
        else:
            revision = int(cached["metadata"]["resourceVersion"])
            pending.current = (cached, revision)
    if pending.current is None or not pending.current[1]:
        pending.progress.enter(Stage.STORAGE, ETCD)
        raise errors.not_found(route.kind, route.name)
    if route.verb == "get" and pending.progress.current[0] != Stage.PROXY:
        pending.progress.enter(Stage.STORAGE, ETCD if pending.fresh else CACHE)
    return pending.current


def get_current_in_request_version(server: APIServer, pending: PendingRequest) -> tuple[Obj, int]:
    """Return the current object in the client's version, and its revision."""
    existing, revision = get_current(server, pending)
    return conversion_webhook.convert_objects(server, pending, pending.route.kind, [existing])[
        0
    ], revision


def update(server: APIServer, pending: PendingRequest) -> ConditionalWrite | Response:
    """Handle a PUT of a complete object."""
    kind = pending.route.kind
    if not pending.route.name:
        raise errors.method_not_allowed()
    existing = (
        pending.current[0]
        if pending.current
        else server.get_cached_object(kind.prefix, pending.route.key)
    )
    obj = decoding.decode_request_body(pending, existing or EMPTY)
    if not existing or obj.get("metadata") is not existing["metadata"]:
        decoding.require_name(pending, obj)
        obj = decoding.ensure_name_and_namespace(pending, obj)
    obj = decoding.dedup_owner_references(pending, obj)
    try:
        old, revision = get_current_in_request_version(server, pending)
    except errors.ApiError:
        if (
            pending.fresh
            and kind.built_in_name in strategy.ALLOW_CREATE_ON_UPDATE
            and not pending.route.subresource
        ):
            return plan_create(server, pending, versioning.to_stored(kind, obj))
        raise
    pending.progress.old = versioning.from_stored(kind, old)
    obj = versioning.to_stored(kind, obj)
    return plan_update(server, pending, old, obj, revision)


def plan_update(
    server: APIServer,
    pending: PendingRequest,
    old: Obj,
    new: Obj,
    revision: int,
    *,
    unconditional: bool = False,
    door: str | None = None,
    managers: Arr | None = None,
) -> ConditionalWrite | Response:
    """Default, admit and validate an update, and return the write.

    `door` is the subresource to record in managedFields. `managers` holds the managedFields if
    server-side apply has already computed them.
    """
    route, progress = pending.route, pending.progress
    kind = versioning.get_stored_kind(route.kind)
    before = old
    if isinstance(kind, CustomKind):
        old = versioning.from_stored(kind, old)
    elif not route.subresource:
        # The object may have been stored before some of the current defaults existed.
        old = defaults.apply_defaults(kind, old)
    if new["metadata"] is not old["metadata"]:
        progress.enter(Stage.STORAGE, REGISTRY)
        _check_preconditions(kind, old, new, revision, patch=unconditional)
    progress.add(Stage.DECODING, DECODER, new)
    new = defaults.apply_defaults(kind, new)
    progress.add(Stage.DEFAULTS, with_definition(DEFAULT, kind), new)
    if managers is None:
        managers = field_manager.update_managed_fields(server, pending, kind, old, new, door)
    # Run the strategy after admission, so that values restored by admission are not changes.
    new = chain.mutate(AdmissionRequest(server, pending, kind, "UPDATE", new, old))
    new = disabled_fields.drop_disabled_fields(kind, new, old)
    new = strategy.prepare_update(kind, old, new, route.subresource, format_timestamp(server.now))
    progress.add(Stage.VALIDATION, REGISTRY, new)
    progress.enter(Stage.VALIDATION, ESCALATION)
    rbac.check_escalation(server, pending.request, kind, new)
    progress.enter(Stage.VALIDATION, with_definition(SERVER, kind))
    problems = _validate_uid(old, new)
    problems += validation.validate_update(kind, old, new, route.subresource)
    new = field_manager.with_managed_fields(new, managers)
    extra: tuple[tuple[str, Obj | None], ...] = ()
    if kind.built_in_name == "Service" and not route.subresource and not problems:
        progress.enter(Stage.VALIDATION, ALLOCATOR)
        new, problems, extra = _allocate_service(server, new, old)
    if isinstance(kind, CustomKind):
        pending.warn(*get_ratcheting_warnings(kind, new, old))
    if problems:
        raise errors.new_invalid(kind, route.name, problems)
    progress.leave(new)
    if not route.subresource:
        pending.warn(*warnings.get_warnings(kind, new, old))
    chain.validate_admission(AdmissionRequest(server, pending, kind, "UPDATE", new, old))
    if not route.subresource:
        pending.warn(*unsimulated.get_webhook_warnings(kind, new))
        _warn_about_images(server, pending, kind, new, old)
    new = etcd_keys.without_revision(new)
    progress.enter(Stage.STORAGE, REGISTRY)
    stored = conversion_webhook.convert_for_storage(server, pending, kind, new)
    key = etcd_keys.build_key_path(kind, route.namespace, route.name)
    if _should_delete_during_update(kind, new):
        return ConditionalWrite(
            route.name,
            key,
            None,
            revision,
            new,
            200,
            service_allocator.list_released_keys(kind, old),
        )
    if _is_same(before, stored) or (stored is not new and _is_same(before, new)):
        return _respond_unchanged(server, pending, old)
    return ConditionalWrite(
        route.name, key, stored, revision, _drop_pruned_fields(kind, new, stored), 200, extra
    )


def _is_same(old: Obj, new: Obj) -> bool:
    """Check whether two objects are equal, ignoring the resourceVersion of `old`."""
    if old.keys() != new.keys():
        return False
    for field, item in new.items():
        if item is not old[field] and field != "metadata" and item != old[field]:
            return False
    return bool(new["metadata"] == without(old["metadata"], ("resourceVersion",)))


def _validate_uid(old: Obj, new: Obj) -> list[fielderrors.FieldError]:
    """Report a changed UID twice, as upstream's generic registry and strategy each do."""
    uid = new["metadata"].get("uid")
    if uid == old["metadata"].get("uid"):
        return []
    return [fielderrors.invalid_value("metadata.uid", uid, "field is immutable")] * 2


def _check_preconditions(kind: Kind, old: Obj, new: Obj, revision: int, *, patch: bool) -> None:
    requested_version = new["metadata"].get("resourceVersion")
    uid = new["metadata"].get("uid")
    if requested_version and not requested_version.isdigit():
        raise errors.new_status_error(
            500, f'strconv.ParseUint: parsing "{requested_version}": invalid syntax'
        )
    if uid and uid != uid_of(old) and not patch:
        key = etcd_keys.build_key_path(
            kind, get(old, "metadata", "namespace", default=""), name_of(old)
        )
        raise errors.new_conflict(
            kind,
            name_of(old),
            f"StorageError: invalid object, Code: 4, Key: {key}, ResourceVersion: 0, "
            f"AdditionalErrorMsg: Precondition failed: UID in precondition: {uid}, "
            f"UID in object meta: {uid_of(old)}",
        )
    if not requested_version and not patch and strategy.requires_resource_version(kind):
        text = "must be specified for an update"
        problem = fielderrors.invalid_value("metadata.resourceVersion", 0, text)
        raise errors.invalid_named(kind.plural, kind.group, name_of(old), [problem])
    errors.require_version(kind, name_of(old), requested_version, revision)


def _respond_unchanged(server: APIServer, pending: PendingRequest, old: Obj) -> Response:
    """Respond to a no-op update without writing, so the resourceVersion stays the same."""
    pending.progress.evidence["outcome"] = Outcome.UNCHANGED
    return get_list_watch.build_response(server, pending, 200, old)


def _should_delete_during_update(kind: Kind, obj: Obj) -> bool:
    """Check whether a terminating object has no finalizers or grace period left."""
    metadata = obj["metadata"]
    if not metadata.get("deletionTimestamp") or metadata.get("finalizers"):
        return False
    if kind.built_in_name == "Namespace" and get(obj, "spec", "finalizers"):
        return False
    return not metadata.get("deletionGracePeriodSeconds")


def _warn_about_images(
    server: APIServer, pending: PendingRequest, kind: Kind, obj: Obj, old: Obj | None
) -> None:
    if server.explain_image is not None and not pending.dry:
        explain = partial(server.explain_image, server.world)
        pending.warn(*unsimulated.get_image_warnings(kind, obj, old, explain))
