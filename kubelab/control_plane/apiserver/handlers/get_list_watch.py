"""Handlers for get, list and watch requests.

A get or list without a resourceVersion reads from etcd, so it reflects every earlier write. With
`resourceVersion=0`, the watch cache responds immediately, except for Events, which are not cached.
Watches are served from the cache: first the changes since the client's resourceVersion, then each
new change.

Upstream: k8s.io/apiserver/pkg/endpoints/handlers (get.go, watch.go, response.go).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.api import errors, selectors
from kubelab.api.helpers.origins import find_write_event
from kubelab.api.kinds import CustomKind, Kind
from kubelab.api.objects import EMPTY, Arr, Obj, labels_of
from kubelab.api.rest import SHARED, Request, Response
from kubelab.control_plane.apiserver import aggregation, discovery, metrics, routes
from kubelab.control_plane.apiserver.access import tokens
from kubelab.control_plane.apiserver.crd import conversion_webhook
from kubelab.control_plane.apiserver.crd import discovery as customresources
from kubelab.control_plane.apiserver.handlers import list_options, response_forms, versioning
from kubelab.control_plane.apiserver.handlers.list_options import (
    parse_limit,
    parse_resource_version,
)
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest
from kubelab.control_plane.apiserver.registry import componentstatus
from kubelab.control_plane.apiserver.routes import is_true
from kubelab.control_plane.apiserver.storage import etcd_keys, watch_cache
from kubelab.control_plane.apiserver.storage.watch_cache import UNCACHED_PREFIX, WatchCache, Watcher
from kubelab.control_plane.etcd import records
from kubelab.sim.records.passages import CACHE, ETCD, Stage

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

# The number of bookmarks sent, one second apart, just before a watch times out.
LAST_BOOKMARKS = 2
# List items omit these fields.
HEAD = ("kind", "apiVersion")


def serve_non_resource(server: APIServer, request: Request) -> Response:
    """Serve a non-resource path, such as discovery, health or version, or return a 404."""
    served_kinds = aggregation.add_aggregated_kinds(
        server, customresources.list_served_kinds(server.custom)
    )
    path = request.path.rstrip("/")
    absent = aggregation.list_unavailable_versions(server)
    if tuple(path.split("/")[2:4]) in absent and path.startswith("/apis/"):
        server.note(code=503)
        return aggregation.build_unavailable_response()
    response = metrics.serve_metrics(server) if path == metrics.PATH else None
    response = response or tokens.serve_oidc_discovery(server, path)
    response = response or discovery.serve_discovery(
        request,
        server.address,
        served_kinds,
        server.now,
        absent,
        stores=server.stores,
        release=server.image_tag,
    )
    if response is not None:
        server.note(code=response.status)
        return response
    error = _build_not_found_error(server, request)
    server.note(code=404)
    return Response(404, EMPTY, error.status)


def _build_not_found_error(server: APIServer, request: Request) -> errors.ApiError:
    """Return the 404 for an unknown path. Below a custom resource, it names the object."""
    parent = Request(request.method, request.path.rstrip("/").rpartition("/")[0])
    route = routes.parse(parent, server.custom)
    if route is not None and isinstance(route.kind, CustomKind) and route.name:
        return errors.not_found(route.kind, route.name)
    return errors.no_resource()


def _can_read_cache(server: APIServer, kind: Kind) -> bool:
    """Check for a complete cache. A client would take a missing object for a deleted one."""
    return kind.prefix != UNCACHED_PREFIX and not server.caches[kind.prefix].undecodable


def get_resource(server: APIServer, pending: PendingRequest) -> Response | None:
    """Handle a GET of a single object."""
    route, kind = pending.route, pending.route.kind
    response_forms.check_acceptable(pending.request, kind, listed=False)
    if "get" not in kind.verbs:
        raise errors.method_not_allowed()
    parse_resource_version(pending.request.query)
    if not kind.stored:
        return componentstatus.get_component_status(server, pending)
    if pending.request.query.get("resourceVersion") == "0" and _can_read_cache(server, kind):
        pending.progress.enter(Stage.STORAGE, CACHE)
        cached = server.get_cached_object(kind.prefix, route.key)
        if cached is None:
            raise errors.not_found(kind, route.name)
        return _build_object_response(server, pending, cached)
    key = etcd_keys.build_key(kind, route.namespace, route.name)
    pending.progress.enter(Stage.STORAGE, ETCD)
    server.etcd("range", records.RangeRequest(key=key), "read", pending.token)
    return None


def list_resource(server: APIServer, pending: PendingRequest) -> Response | None:
    """Handle a GET of a collection."""
    route, kind, query = pending.route, pending.route.kind, pending.request.query
    if "list" not in kind.verbs:
        raise errors.method_not_allowed()
    response_forms.check_acceptable(pending.request, kind, listed=True)
    list_options.validate_list_options(query, watch=False)
    parse_selectors(kind, query)
    version = parse_resource_version(query)
    if not kind.stored:
        return _list_component_statuses(server, pending)
    token = query.get("continue") or ""
    if token and version and version != "0":
        raise errors.bad_request("specifying resource version is not allowed when using continue")
    if version == "0" and not token and _can_read_cache(server, kind):
        pending.progress.enter(Stage.STORAGE, CACHE)
        # A list served from the cache ignores the limit.
        cache = server.caches[kind.prefix]
        objects = _filter_by_selectors(kind, query, cache.list_objects(route.namespace))
        return _build_list_response(server, pending, objects, cache.revision, "", 0)
    start, end = etcd_keys.get_prefix_range(kind.prefix, route.namespace)
    revision = 0
    if token:
        revision, start = list_options.decode_continue(token, start)
    elif list_options.is_exact(query):
        revision = int(version)
    selected = query.get("labelSelector") or query.get("fieldSelector")
    limit = 0 if selected else parse_limit(query)
    request = records.RangeRequest(key=start, range_end=end, limit=limit, revision=revision)
    pending.progress.enter(Stage.STORAGE, ETCD)
    server.etcd("range", request, "read", pending.token)
    return None


def _list_component_statuses(server: APIServer, pending: PendingRequest) -> Response | None:
    statuses = componentstatus.list_component_statuses(server, pending)
    if statuses is None:
        return None
    kind = pending.route.kind
    selected = _filter_by_selectors(kind, pending.request.query, statuses)
    body = build_list(kind, [to_list_item(kind, obj) for obj in selected], 0)
    body = Obj({**body, "metadata": EMPTY})
    return Response(
        200, EMPTY, response_forms.transform_response(pending.request, kind, body, server.now)
    )


def respond_from_etcd(server: APIServer, pending: PendingRequest, result: Any) -> Response:
    """Convert etcd's result for a get or list into a response, or raise ApiError."""
    try:
        return _build_read_response(server, pending, result)
    except (TypeError, KeyError, ValueError, AttributeError, IndexError) as error:
        if isinstance(error, errors.ApiError):
            raise
        server.note(panic=f"{type(error).__name__}: {error}")
        raise errors.internal_error("This request caused apiserver to panic.") from None


def _build_read_response(server: APIServer, pending: PendingRequest, result: Any) -> Response:
    route, kind, query = pending.route, pending.route.kind, pending.request.query
    cache = server.caches.get(kind.prefix)
    if isinstance(result, records.Failure):
        if "compacted" in result.message:
            raise list_options.build_compacted_error(query)
        if "future revision" in result.message:
            latest_revision = max(
                candidate.revision for candidate in ([cache] if cache else server.caches.values())
            )
            raise errors.too_large_resource_version(
                int(parse_resource_version(query)), latest_revision
            )
        raise errors.internal_error(result.message)
    start = etcd_keys.get_prefix_range(kind.prefix, route.namespace)[0]
    if route.verb == "get":
        if not result.kvs:
            raise errors.not_found(kind, route.name)
        _reject_future_version(query, result.header.revision)
        return _build_object_response(server, pending, _decode_or_reuse(cache, result.kvs[0]))
    current = result.header.revision
    version = query.get("resourceVersion") or ""
    _reject_future_version(query, current)
    objects = _filter_by_selectors(kind, query, [_decode_or_reuse(cache, kv) for kv in result.kvs])
    revision = current
    token = query.get("continue")
    if token:
        revision = list_options.decode_continue(token, b"/")[0] or current
    elif list_options.is_exact(query):
        revision = int(version)
    if result.more:
        last = etcd_keys.decode_key(result.kvs[-1].key)
        remaining = result.count - len(result.kvs)
        token = list_options.encode_continue(revision, last, start)
        return _build_list_response(server, pending, objects, revision, token, remaining)
    limit = parse_limit(query)
    if limit and len(objects) >= limit:
        # With a selector, the page is full once `limit` objects match, and more keys may follow.
        last = etcd_keys.build_key_path(
            versioning.get_stored_kind(kind), *etcd_keys.get_namespace_and_name(objects[limit - 1])
        )
        if last != etcd_keys.decode_key(result.kvs[-1].key):
            token = list_options.encode_continue(revision, last, start)
            return _build_list_response(server, pending, objects[:limit], revision, token, 0)
    return _build_list_response(server, pending, objects, revision, "", 0)


def _reject_future_version(query: Obj, current: int) -> None:
    version = parse_resource_version(query)
    if version and int(version) > current:
        raise errors.too_large_resource_version(int(version), current)


def _decode_or_reuse(cache: WatchCache | None, kv: Any) -> Obj:
    """Decode an etcd value, reusing the cached object if it has the same revision."""
    cached = cache.objects.get(etcd_keys.cache_key(cache.prefix, kv.key)) if cache else None
    if cached is not None and cached["metadata"]["resourceVersion"] == str(kv.mod_revision):
        return cached
    obj = etcd_keys.decode(kv)
    if obj is None:
        raise etcd_keys.build_decode_error(kv)
    return obj


def parse_selectors(kind: Kind, query: Obj) -> tuple[Any, Any]:
    by_label, by_field = query.get("labelSelector") or "", query.get("fieldSelector") or ""
    labels = list_options.parse_label_selector(by_label)
    try:
        fields = selectors.parse_fields(by_field)
    except selectors.SelectorError as error:
        raise errors.bad_request(str(error)) from None
    try:
        selectors.check_fields(kind, fields)
    except selectors.SelectorError as error:
        raise errors.bad_request(str(error)) from None
    return labels, fields


def _filter_by_selectors(kind: Kind, query: Obj, objects: list[Obj]) -> list[Obj]:
    if not query.get("labelSelector") and not query.get("fieldSelector"):
        return objects
    labels, fields = parse_selectors(kind, query)
    return [obj for obj in objects if labels.matches(labels_of(obj)) and fields.matches(obj)]


def _build_list_response(
    server: APIServer,
    pending: PendingRequest,
    objects: list[Obj],
    revision: int,
    token: str,
    remaining: int,
) -> Response:
    kind = pending.route.kind
    objects = conversion_webhook.convert_objects(server, pending, kind, objects)
    if isinstance(kind, CustomKind) or versioning.get_stored_kind(kind) is not kind:
        objects = [versioning.from_stored(kind, obj) for obj in objects]
    if pending.request.headers.get("Accept") != SHARED:
        objects = [to_list_item(kind, obj) for obj in objects]
    body = build_list(kind, objects, revision, token, remaining)
    server.note(items=len(objects), revision=revision)
    pending.progress.evidence.update(items=len(objects), revision=revision)
    return Response(
        200, EMPTY, response_forms.transform_response(pending.request, kind, body, server.now)
    )


def to_list_item(kind: Kind, obj: Obj) -> Obj:
    """Convert an object to a list item. Only custom resources keep their kind and apiVersion."""
    if isinstance(kind, CustomKind):
        return obj
    return Obj({key: value for key, value in obj.items() if key not in HEAD})


def build_list(kind: Kind, objects: Any, revision: int, token: str = "", remaining: int = 0) -> Obj:
    """Build a List from objects."""
    metadata: dict[str, Any] = {"resourceVersion": str(revision)}
    if token:
        metadata["continue"] = token
    if remaining:
        metadata["remainingItemCount"] = remaining
    items = list(objects)
    return Obj(
        {
            "kind": kind.list_kind,
            "apiVersion": kind.api_version,
            "metadata": Obj(metadata),
            "items": Arr(items),
        }
    )


def _build_object_response(server: APIServer, pending: PendingRequest, obj: Obj) -> Response:
    obj = conversion_webhook.convert_objects(server, pending, pending.route.kind, [obj])[0]
    return build_response(server, pending, 200, obj)


def build_response(server: APIServer, pending: PendingRequest, status: int, body: Any) -> Response:
    """Build a response with the object in the version and format that the client requested."""
    kind = pending.route.kind
    if isinstance(body, dict) and body.get("kind") not in ("Status", "Scale"):
        body = versioning.from_stored(kind, body if type(body) is Obj else Obj(body))
        if not pending.shared and not _lacks_table(pending):
            body = response_forms.transform_response(pending.request, kind, body, server.now)
    return Response(status, EMPTY, body)


def _lacks_table(pending: PendingRequest) -> bool:
    """Check for a Table request to `resize`, which has no table converter and returns the pod."""
    return (
        pending.route.subresource == "resize"
        and response_forms.negotiate_format(pending.request).form == "Table"
    )


# Watches.


def watch(server: APIServer, pending: PendingRequest) -> Response | None:
    """Open a watch. The response starts the stream, and events follow as messages."""
    route, kind, query = pending.route, pending.route.kind, pending.request.query
    if "watch" not in kind.verbs:
        raise errors.method_not_allowed()
    form = response_forms.negotiate_watch_format(pending.request)
    list_options.validate_list_options(query, watch=True)
    labels, fields = parse_selectors(kind, query)
    initial = is_true(query.get("sendInitialEvents"))
    text = query.get("fieldSelector") or ""
    field, equals, value = text.partition("=")
    simple = equals and "," not in text and "!" not in field and not value.startswith("=")
    watcher = Watcher(
        pending.client,
        pending.call_id,
        kind,
        route.namespace,
        route.name,
        labels,
        fields,
        is_true(query.get("allowWatchBookmarks")),
        (field, value) if simple else None,
        form,
        query.get("includeObject") or "Metadata",
        everything=not (route.namespace or route.name) and labels.empty and fields.empty,
        plain=not form
        and not isinstance(kind, CustomKind)
        and versioning.get_stored_kind(kind) is kind,
    )
    cache = server.caches[kind.prefix]
    version = parse_resource_version(query, watch=True)
    pending.progress.enter(Stage.STORAGE, CACHE)
    server._finish_request(pending, Response(200, EMPTY, None))
    if initial or version in ("", "0"):
        for obj in cache.list_objects(route.namespace):
            if watcher.matches(obj):
                server.send_watch_event(watcher, "ADDED", obj)
        if watcher.bookmarks:
            server.send_watch_event(
                watcher, "BOOKMARK", watch_cache.build_bookmark(kind, cache.revision, initial=True)
            )
    else:
        # Each kubelet watches its own Node, so not filtering by name would take quadratic time.
        name = value if simple and field == "metadata.name" else ""
        missed = cache.get_changes_since(int(version), name)
        if missed is None:
            error = errors.too_old_resource_version(int(version), cache.oldest)
            server.send(watcher.client, "watched", watcher.call_id, "ERROR", error.status)
            return None
        for change in missed:
            if watcher.matches(change.old) or watcher.matches(change.new):
                # Attribute a replayed event to the write that caused it, not to the new watch.
                before = server.because(find_write_event(server.world, change.revision))
                server.dispatch_event(change, [watcher])
                server.because(before)
    cache.watch(watcher)
    if watcher.bookmarks:
        seconds, name = (
            list_options.parse_int_param(query, "timeoutSeconds"),
            watch_cache.get_watcher_key(watcher),
        )
        for early in range(1, min(seconds, LAST_BOOKMARKS + 1)):
            server.after(seconds - early, "last_bookmark", kind.prefix, name, background=True)
    server.note(watchers=len(cache.watchers), revision=cache.revision, watch=watcher.call_id)
    return None


def convert_for_watcher(server: APIServer, watcher: Watcher, obj: Any) -> Any:
    """Convert an event's object to the version and format that the watcher requested."""
    if obj.get("kind") == "Status":
        return obj
    obj = versioning.from_stored(watcher.kind, obj)
    if watcher.form == "Table":
        tabled, name = (
            server.caches[watcher.kind.prefix].columns_sent,
            watch_cache.get_watcher_key(watcher),
        )
        first = name not in tabled
        tabled[name] = None
        return response_forms.to_table_row(
            watcher.kind, obj, server.now, watcher.include, first=first
        )
    return response_forms.transform_event_object(watcher.form, obj)


def build_bookmark(watcher: Watcher, cache: WatchCache) -> Obj:
    """Build the object of a periodic BOOKMARK event."""
    return watch_cache.build_bookmark(watcher.kind, cache.revision)


READERS = {
    "get": get_resource,
    "list": list_resource,
    "watch": watch,
    "tell": conversion_webhook.flush_queued_events,
}
