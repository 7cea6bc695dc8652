"""Conversion webhooks, which convert custom resources between versions.

A custom resource is stored in one version. When a client uses another and the CRD has a webhook,
`convert_objects` converts all objects of the response in one call. As with admission webhooks, the
request is suspended and processed again when the reply arrives. Of the metadata, a webhook may
change only
labels and annotations. Watch events are queued during conversion to preserve their order.

Upstream: k8s.io/apiextensions-apiserver/pkg/apiserver/conversion/webhook_converter.go.
"""

from __future__ import annotations

import hashlib
import json
from typing import TYPE_CHECKING, Any

from kubelab.api import errors
from kubelab.api.kinds import CustomKind, Kind
from kubelab.api.objects import EMPTY, NOTHING, Obj, freeze, get, merge_fields
from kubelab.api.rest import Request
from kubelab.control_plane.apiserver.admission import webhooks
from kubelab.control_plane.apiserver.admission.webhooks import WebhookCallError, WebhookCallNeeded
from kubelab.control_plane.apiserver.crd.discovery import apply_own_version_defaults
from kubelab.control_plane.apiserver.handlers import versioning
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest
from kubelab.control_plane.apiserver.routes import Route
from kubelab.control_plane.apiserver.storage import watch_cache
from kubelab.control_plane.apiserver.storage.watch_cache import Watcher

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

TIMEOUT_SECONDS = 30
GROUP = "apiextensions.k8s.io"
# The metadata fields that a webhook may change.
MUTABLE_METADATA = ("annotations", "labels")


def needs_conversion(kind: Kind, obj: Any, version: str = "") -> bool:
    """Check whether an object needs a webhook to convert it to `version` (default: the kind's)."""
    if not isinstance(kind, CustomKind) or not kind.converter:
        return False
    if obj.get("kind") != kind.kind:
        return False
    return bool(obj.get("apiVersion") != (version or kind.api_version))


def convert_objects(
    server: APIServer, pending: PendingRequest, kind: Kind, objects: list[Obj], version: str = ""
) -> list[Obj]:
    """Convert objects to `version` (default: the client's). May raise `WebhookCallNeeded` or
    ApiError.
    """
    if not isinstance(kind, CustomKind):
        return objects
    version = version or kind.api_version
    foreign = [obj for obj in objects if needs_conversion(kind, obj, version)]
    if not foreign:
        return objects
    foreign = [apply_own_version_defaults(kind, obj) for obj in foreign]
    converted = iter(_call_conversion_webhook(server, pending, kind, foreign, version))
    return [next(converted) if needs_conversion(kind, obj, version) else obj for obj in objects]


def convert_for_storage(server: APIServer, pending: PendingRequest, kind: Kind, obj: Obj) -> Obj:
    """Convert an object to its storage version. May raise `WebhookCallNeeded` or ApiError."""
    if isinstance(kind, CustomKind) and kind.converter:
        obj = convert_objects(server, pending, kind, [obj], f"{kind.group}/{kind.storage}")[0]
    return versioning.encode_for_storage(kind, obj)


def _call_conversion_webhook(
    server: APIServer, pending: PendingRequest, kind: CustomKind, objects: list[Obj], version: str
) -> list[Obj]:
    hook = Obj(
        clientConfig=kind.converter.get("clientConfig") or EMPTY, timeoutSeconds=TIMEOUT_SECONDS
    )
    # Key the call by its content, because a retried request may convert different objects.
    text = json.dumps([_select_mutable_fields(obj) for obj in objects], sort_keys=True)
    key = f"{kind.resource} into {version} ({hashlib.sha256(text.encode()).hexdigest()[:8]})"
    try:
        if key not in pending.answers:
            review_versions = kind.converter.get("conversionReviewVersions") or NOTHING
            form = next(
                (candidate for candidate in review_versions if candidate in ("v1", "v1beta1")), "v1"
            )
            review = freeze(
                {
                    "kind": "ConversionReview",
                    "apiVersion": f"{GROUP}/{form}",
                    "request": {
                        "uid": server.chance.generate_uid(),
                        "desiredAPIVersion": version,
                        "objects": objects,
                    },
                }
            )
            raise WebhookCallNeeded(
                key, webhooks.resolve_endpoint(server, hook, review), TIMEOUT_SECONDS
            )
        converted = _validate_conversion(webhooks.parse_response(pending.answers[key]), objects)
    except WebhookCallError as error:
        reason = f'Post "{webhooks.format_webhook_url(hook)}": {error}'
    except errors.ApiError as error:
        reason = error.status["message"]
    else:
        return converted
    gvk = f"{objects[0]['apiVersion']}, Kind={kind.kind}"
    raise errors.new_status_error(500, f"conversion webhook for {gvk} failed: {reason}")


def _select_mutable_fields(obj: Obj) -> dict[str, Any]:
    """Return the parts of an object that a webhook may change."""
    return {**obj, "metadata": {key: get(obj, "metadata", key) for key in MUTABLE_METADATA}}


def _validate_conversion(answer: Obj, objects: list[Obj]) -> list[Obj]:
    """Validate a conversion response and return its objects with their metadata restored."""
    result = answer.get("result") or EMPTY
    if result.get("status") != "Success":
        message = f"response.result.status was '{result.get('status') or ''}', not 'Success'"
        raise errors.new_status_error(500, result.get("message") or message)
    converted = answer.get("convertedObjects") or NOTHING
    if len(converted) != len(objects):
        message = f"webhook returned {len(converted)} objects, expected {len(objects)}"
        raise errors.new_status_error(500, message)
    return [_restore_object_meta(old, new) for old, new in zip(objects, converted, strict=True)]


def _restore_object_meta(old: Obj, new: Obj) -> Obj:
    changed = {key: get(new, "metadata", key) or None for key in MUTABLE_METADATA}
    return merge_fields(new, metadata=merge_fields(old["metadata"], **changed))


# Watches.


def queue_event_if_needed(server: APIServer, watcher: Watcher, type_: str, obj: Any) -> bool:
    """Queue an event if it needs conversion or follows one that does. Return True if queued."""
    name = watch_cache.get_watcher_key(watcher)
    if name in server.conversion_queues:
        server.conversion_queues[name].append((watcher, type_, obj))
        return True
    if not needs_conversion(watcher.kind, obj):
        return False
    server.conversion_queues[name] = [(watcher, type_, obj)]
    server.last_token += 1
    route = Route("tell", watcher.kind, watcher.namespace, watcher.name, "")
    request = Request("GET", f"{watcher.kind.path}/{watcher.kind.plural}")
    pending = PendingRequest(server.last_token, watcher.client, watcher.call_id, request, route)
    server.pending[pending.token] = pending
    server.resume(pending.token)
    return True


def flush_queued_events(server: APIServer, pending: PendingRequest) -> None:
    """Convert and send a watch's queued events. May raise `WebhookCallNeeded`."""
    name = f"{pending.client} {pending.call_id}"
    queue = server.conversion_queues[name]
    while queue:
        watcher, type_, obj = queue[0]
        try:
            obj = convert_objects(server, pending, watcher.kind, [obj])[0]
        except errors.ApiError as error:
            type_, obj = "ERROR", error.status
        queue.pop(0)
        server.send_watch_event_now(watcher, type_, obj)
    del server.conversion_queues[name], server.pending[pending.token]
