"""Immediate and graceful deletion.

An object without a grace period or finalizers is removed immediately. Any other object gets a
deletionTimestamp and remains until the cleanup is done: the kubelet stops a pod's containers, or a
controller removes its finalizer. The last such update removes the object.

Upstream: k8s.io/apiserver/pkg/registry/rest/delete.go and pkg/registry/generic/registry.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from kubelab.api import errors, fielderrors
from kubelab.api.kinds import Kind
from kubelab.api.objects import (
    EMPTY,
    Obj,
    freeze,
    get,
    labels_of,
    merge_fields,
    name_of,
    uid_of,
    with_,
)
from kubelab.api.rest import Request, Response, build_url
from kubelab.control_plane.apiserver import routes
from kubelab.control_plane.apiserver.admission import chain
from kubelab.control_plane.apiserver.admission.interfaces import AdmissionRequest
from kubelab.control_plane.apiserver.crd import lifecycle
from kubelab.control_plane.apiserver.handlers import (
    decoding,
    get_list_watch,
    list_options,
    versioning,
)
from kubelab.control_plane.apiserver.handlers.pending import ConditionalWrite, PendingRequest
from kubelab.control_plane.apiserver.registry import service_allocator, store, strategy
from kubelab.control_plane.apiserver.storage import etcd_keys
from kubelab.sim.kernel import SECOND, format_timestamp, parse_timestamp
from kubelab.sim.records.passages import CACHE, REGISTRY, Outcome, Stage

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

JOB_DELETION_WARNING = (
    "child pods are preserved by default when jobs are deleted; set propagationPolicy=Background "
    "to remove them or set propagationPolicy=Orphan to suppress this warning"
)
POLICIES = ("Foreground", "Background", "Orphan")
# Kinds whose deletion returns the deleted object instead of a Status.
RETURNS_DELETED_OBJECT = (
    "PersistentVolume",
    "PersistentVolumeClaim",
    "Pod",
    "PodTemplate",
    "ResourceQuota",
    "Service",
    "ServiceAccount",
)


def delete(server: APIServer, pending: PendingRequest) -> ConditionalWrite | Response:
    """Handle a DELETE of one object."""
    route = pending.route
    kind = versioning.get_stored_kind(route.kind)
    options = parse_delete_options(pending.request)
    pending.dry = pending.dry or bool(options.get("dryRun"))
    old, revision = store.get_current(server, pending)
    pending.progress.submit(old, old)
    pending.progress.enter(Stage.STORAGE, REGISTRY)
    _check_delete_preconditions(kind, old, revision, options)
    request = AdmissionRequest(server, pending, kind, "DELETE", EMPTY, old)
    chain.mutate(request)
    chain.validate_admission(request)
    has_policy = any(
        options.get(key) is not None for key in ("propagationPolicy", "orphanDependents")
    )
    if (kind.group, kind.kind) == ("batch", "Job") and not has_policy:
        pending.warn(JOB_DELETION_WARNING)
    return plan_deletion(server, pending, kind, old, revision, options)


def plan_deletion(
    server: APIServer, pending: PendingRequest, kind: Kind, old: Obj, revision: int, options: Obj
) -> ConditionalWrite | Response:
    """Decide whether to remove an object, mark it for deletion or leave it unchanged."""
    if kind is lifecycle.DEFINITION and not get(old, "metadata", "deletionTimestamp"):
        old = _mark_crd_terminating(server, old)
    metadata = old["metadata"]
    finalizers = _apply_propagation_policy(kind, old, options)
    grace = strategy.get_grace_seconds(kind, old, options.get("gracePeriodSeconds"))
    key = etcd_keys.build_key_path(kind, pending.route.namespace, name_of(old))
    # A client that uses the legacy orphanDependents=false gets 202 while deletion is pending.
    status = 202 if options.get("orphanDependents") is False else 200
    marked = metadata.get("deletionTimestamp")
    current_grace = metadata.get("deletionGracePeriodSeconds")
    has_finalizers = bool(finalizers) or (
        kind.built_in_name == "Namespace" and get(old, "spec", "finalizers")
    )
    # A pod is marked for deletion even with a zero grace period, and removed right afterward.
    delete_now = not grace and not has_finalizers
    if delete_now and (kind.built_in_name != "Pod" or (marked and not current_grace)):
        returns_object = kind.built_in_name in RETURNS_DELETED_OBJECT
        answer = old if returns_object else _build_deleted_status(kind, old)
        return ConditionalWrite(
            name_of(old),
            key,
            None,
            revision,
            answer,
            200,
            service_allocator.list_released_keys(kind, old),
            returns_object,
        )
    if (
        marked
        and (current_grace is None or grace >= current_grace)
        and finalizers == _get_finalizers(metadata)
    ):
        pending.progress.evidence["outcome"] = Outcome.UNCHANGED
        return get_list_watch.build_response(server, pending, status, old)
    since = parse_timestamp(marked) - (current_grace or 0) * SECOND if marked else server.now
    new = with_(
        old,
        ("metadata",),
        merge_fields(
            metadata,
            deletionTimestamp=format_timestamp(since + grace * SECOND),
            deletionGracePeriodSeconds=None if kind.built_in_name == "Namespace" else grace,
            finalizers=finalizers or None,
            resourceVersion=None,
            generation=_next_generation(metadata),
        ),
    )
    if kind.built_in_name == "Namespace":
        new = with_(new, ("status", "phase"), "Terminating")
    return ConditionalWrite(
        name_of(old), key, new, revision, new, 200 if delete_now else status, removes=delete_now
    )


def _next_generation(metadata: Obj) -> int | None:
    """Increment the generation when an object is first marked for deletion, but not later."""
    generation: int | None = metadata.get("generation")
    return generation if not generation or metadata.get("deletionTimestamp") else generation + 1


def _mark_crd_terminating(server: APIServer, old: Obj) -> Obj:
    """Add the finalizer and condition that make a CRD wait for its objects to be deleted."""
    finalizers = _get_finalizers(old["metadata"])
    if lifecycle.FINALIZER not in finalizers:
        old = with_(old, ("metadata", "finalizers"), [*finalizers, lifecycle.FINALIZER])
    return lifecycle.with_condition(
        old,
        {
            "type": "Terminating",
            "status": "True",
            "reason": "InstanceDeletionPending",
            "message": "CustomResourceDefinition marked for deletion; CustomResource deletion will "
            "begin soon",
        },
        format_timestamp(server.now),
    )


def _get_finalizers(metadata: Obj) -> list[str]:
    return list(metadata.get("finalizers") or ())


def _apply_propagation_policy(kind: Kind, obj: Obj, options: Obj) -> list[str]:
    """Return an object's finalizers after applying the propagation policy."""
    finalizers = _get_finalizers(obj["metadata"])
    if kind.built_in_name == "Event":
        # Events cannot own other objects.
        return finalizers
    policy = options.get("propagationPolicy")
    if policy is None and options.get("orphanDependents") is not None:
        policy = "Orphan" if options["orphanDependents"] else "Background"
    if policy is None and (kind.group, kind.kind) in strategy.ORPHANING and not finalizers:
        policy = "Orphan"
    if policy is None:
        return finalizers
    finalizers = [f for f in finalizers if f not in ("orphan", "foregroundDeletion")]
    added = {"Orphan": "orphan", "Foreground": "foregroundDeletion"}.get(policy)
    return [*finalizers, added] if added else finalizers


# The Python type and the Go type name of each option.
_TYPES: dict[str, tuple[type, str]] = {
    "gracePeriodSeconds": (int, "int64"),
    "orphanDependents": (bool, "bool"),
    "propagationPolicy": (str, "v1.DeletionPropagation"),
    "preconditions": (dict, "v1.Preconditions"),
    "dryRun": (list, "[]string"),
}
_JSON_TYPE_NAMES = {str: "string", bool: "bool", dict: "object", list: "array"}


def _check_types(body: Mapping[str, Any]) -> None:
    """Raise ApiError if an option has the wrong type, so that nothing is deleted."""
    for field, (wanted, name) in _TYPES.items():
        value = body.get(field)
        # In Python, bool is a subclass of int.
        fits = isinstance(value, wanted) and isinstance(value, bool) is (wanted is bool)
        if value is None or fits:
            continue
        json_type = next(
            (word for kind, word in _JSON_TYPE_NAMES.items() if isinstance(value, kind)), "number"
        )
        text = f"json: cannot unmarshal {json_type} into Go struct field DeleteOptions.{field}"
        raise errors.new_status_error(500, f"{text} of type {name}")


def parse_delete_options(request: Request) -> Obj:
    """Return a request's DeleteOptions, from its body and its query. Raises ApiError."""
    body = decoding.parse_body(request) or EMPTY
    if not isinstance(body, dict):
        raise errors.bad_request("the request body must be a DeleteOptions object")
    body_kind = body.get("kind")
    if body_kind and body_kind != "DeleteOptions":
        raise errors.bad_request(
            f'no kind "{body_kind}" is registered for version "{body.get("apiVersion", "")}" in '
            "scheme "
            '"k8s.io/apimachinery/pkg/apis/meta/internalversion/scheme/register.go:27"'
        )
    _check_types(body)
    options = dict(body)
    for field in ("propagationPolicy", "gracePeriodSeconds", "orphanDependents"):
        value = request.query.get(field)
        if value is not None and field not in options:
            options[field] = value
            if field == "gracePeriodSeconds":
                options[field] = list_options.parse_int_param(request.query, field)
            elif field == "orphanDependents":
                options[field] = routes.is_true(value)
    policy = options.get("propagationPolicy")
    problem = None
    if policy is not None and options.get("orphanDependents") is not None:
        text = "orphanDependents and deletionPropagation cannot be both set"
        problem = fielderrors.invalid_value("propagationPolicy", policy, text)
    elif policy is not None and policy not in POLICIES:
        problem = fielderrors.unsupported("propagationPolicy", policy, (*POLICIES, "nil"))
    if problem is not None:
        raise errors.invalid_named("DeleteOptions", "meta.k8s.io", "", [problem])
    return Obj(options)


def _check_delete_preconditions(kind: Kind, old: Obj, revision: int, options: Obj) -> None:
    wanted = options.get("preconditions") or EMPTY
    if wanted.get("uid") and wanted["uid"] != uid_of(old):
        raise errors.precondition_failed(kind, name_of(old), "UID", wanted["uid"], uid_of(old))
    if wanted.get("resourceVersion") and wanted["resourceVersion"] != str(revision):
        sent = wanted["resourceVersion"]
        error = errors.precondition_failed(
            kind, name_of(old), "ResourceVersion", sent, str(revision)
        )
        raise errors.StaleVersion(error, sent, revision)


def _build_deleted_status(kind: Kind, obj: Obj) -> Obj:
    details = {"name": name_of(obj), "kind": kind.plural, "uid": uid_of(obj)}
    if kind.group:
        details["group"] = kind.group
    return freeze(  # type: ignore[no-any-return]
        {
            "kind": "Status",
            "apiVersion": "v1",
            "metadata": {},
            "status": "Success",
            "details": details,
        }
    )


def delete_collection(server: APIServer, pending: PendingRequest) -> Response | None:
    """Delete each object that matches the selectors. `finish_collection` gives the response."""
    route, query = pending.route, pending.request.query
    if route.kind.namespaced and not route.namespace:
        raise errors.method_not_allowed()
    options = parse_delete_options(pending.request)
    pending.dry = pending.dry or bool(options.get("dryRun"))
    labels, fields = get_list_watch.parse_selectors(route.kind, query)
    cache = server.caches[route.kind.prefix]
    selected = [
        obj
        for obj in cache.list_objects(route.namespace)
        if labels.matches(labels_of(obj)) and fields.matches(obj)
    ]
    author, decision, received, *_ = pending.origin
    for obj in selected:
        path = build_url(route.kind, get(obj, "metadata", "namespace", default=""), name_of(obj))
        request = Request("DELETE", path, query, EMPTY, pending.request.body, pending.request.user)
        request = request._replace(author=author, decision=decision, parent_event=received)
        server.send(server.name, "request", server.name, pending.token, request)
    items = [get_list_watch.to_list_item(route.kind, obj) for obj in selected]
    pending.progress.enter(Stage.STORAGE, CACHE)
    pending.progress.evidence["items"] = len(items)
    response = Response(200, EMPTY, get_list_watch.build_list(route.kind, items, cache.revision))
    pending.collection = len(items), response
    return None if items else response


def note_refusal(collection: PendingRequest, deletion: PendingRequest, response: Response) -> None:
    """Give a collection the stages of its first failed deletion, whose error it will return."""
    if _is_failure(response) and collection.progress.current == (Stage.STORAGE, CACHE):
        collection.progress = deletion.progress
        collection.progress.is_recorded = False


def _is_failure(deletion: Response) -> bool:
    return not deletion.ok and deletion.status != 404


def finish_collection(pending: PendingRequest, deletion: Response) -> Response | None:
    """Count one deletion of a collection, and return the collection's response after the last."""
    assert pending.collection is not None
    remaining, response = pending.collection
    if response.ok and _is_failure(deletion):
        response = deletion
    pending.collection = remaining - 1, response
    return response if remaining == 1 else None
