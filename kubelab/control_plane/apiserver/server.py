"""The API server's request pipeline. Start reading here.

A request passes through authentication and authorization. `_process_request` then reads the current
object and runs defaulting, mutating admission, validation, validating admission and storage.
Nothing blocks: when a stage needs etcd or a cache that is not ready, the request is kept in
`pending` and resumes when the reply arrives. All durable state is in etcd, so a crash loses only
watch caches and in-flight requests.

A write is a single etcd transaction, conditional on the object's mod_revision. The first attempt
uses the object in the watch cache. If that is stale, the request is processed again with etcd's
version.

Upstream: k8s.io/apiserver/pkg/endpoints and pkg/registry/generic/registry/store.go.
"""

from __future__ import annotations

import json
import logging
from collections.abc import Callable, Sequence
from typing import Any

from kubelab.api import errors, kinds
from kubelab.api.kinds import CustomKind
from kubelab.api.objects import EMPTY, Obj, get
from kubelab.api.rbac.rule_resolver import RuleResolver
from kubelab.api.rest import JSON_PATCH, Request, Response
from kubelab.control_plane.apiserver import aggregation, bootstrap, metrics, routes, unsimulated
from kubelab.control_plane.apiserver.access import (
    authentication,
    flow_control,
    handshake,
    rbac,
    tokens,
)
from kubelab.control_plane.apiserver.access.default_roles import index_default_roles
from kubelab.control_plane.apiserver.access.node_authorizer import NodeGraph
from kubelab.control_plane.apiserver.admission import chain
from kubelab.control_plane.apiserver.admission.interfaces import RetryAdmission
from kubelab.control_plane.apiserver.admission.webhooks import WebhookCallNeeded, WebhookMixin
from kubelab.control_plane.apiserver.handlers import dispatch, get_list_watch, response_forms
from kubelab.control_plane.apiserver.handlers.pending import ConditionalWrite, PendingRequest
from kubelab.control_plane.apiserver.recording import recorder
from kubelab.control_plane.apiserver.recording.progress import Progress
from kubelab.control_plane.apiserver.registry import componentstatus, deletion, service_allocator
from kubelab.control_plane.apiserver.storage import etcd_keys
from kubelab.control_plane.apiserver.storage.cacher import BOOKMARK_SECONDS, CacherMixin
from kubelab.control_plane.apiserver.storage.watch_cache import UNCACHED_PREFIX, WatchCache, Watcher
from kubelab.control_plane.apiserver.streaming.streams import KUBELET_PATHS
from kubelab.control_plane.etcd import records
from kubelab.sim.kernel import Event, World
from kubelab.sim.links import is_user_client
from kubelab.sim.records.metrics import Family, Histogram
from kubelab.sim.records.passages import CACHE, ETCD, REGISTRY, Outcome, Stage
from kubelab.sim.records.reasons import Origin

logger = logging.getLogger(__name__)

ADMISSION_RETRY_SECONDS = 0.1


class APIServer(CacherMixin, WebhookMixin):
    """One replica of the API server, such as `apiserver-1`."""

    # Settings from the static pod manifest, if there is one: bootstrap token authentication, the
    # release, and the serving certificate with its expiry time.
    bootstrap_tokens, image_tag, certificate, certificate_ends = False, "", "", 0
    # The CAs for client certificates, whether the cluster's is among them, and the error of a
    # client that expects a serving certificate from the cluster's CA.
    client_ca, trusts_cluster_ca, certificate_error = "", True, ""
    # Until when kubelets accept this server's client certificate, if it needs one.
    kubelet_login_ends: int | None = None
    # More settings from the manifest: anonymous access, authorizers, admission plugins, the node
    # port range and default tolerations (see `node/kubeadm/flag_effects.py`).
    anonymous_auth, authorizers = True, rbac.AUTHORIZERS
    admission_plugins = chain.KUBEADM_PLUGINS
    choose_plugins = staticmethod(chain.resolve_plugins)
    node_ports, toleration_seconds = service_allocator.PORTS, (300, 300)

    def __init__(
        self,
        name: str,
        *,
        etcd: Sequence[str] = ("etcd-1",),
        address: str = "",
        allow_privileged: bool = True,
        issuer: str = tokens.ISSUER,
        service_cidrs: Sequence[str] = service_allocator.CIDRS,
        restored: bool = False,
        watched: bool = False,
        explain_image: Callable[[World, Obj, str], str] | None = None,
    ) -> None:
        super().__init__(name)
        # Whether the store holds an imported cluster, in which case no defaults are created.
        self.restored = restored
        # Whether this is a read-only mirror of a cluster that runs elsewhere.
        self.watched = watched
        # Returns kubelab's warning about a container's image, given the previous image.
        self.explain_image = explain_image
        # The ClusterIP ranges, one per IP family, with the default first.
        self.service_cidrs = tuple(service_cidrs)
        self.allow_privileged = allow_privileged
        self.issuer = issuer
        self.members = tuple(etcd)
        self.address = address
        self.last_call = 0

    def start(self) -> None:
        self.pending: dict[int, PendingRequest] = {}
        self.caches: dict[str, WatchCache] = {}
        self.has_read_etcd = False
        # Watch events that are waiting for a conversion webhook, by watcher.
        self.conversion_queues: dict[str, list[tuple[Watcher, str, Any]]] = {}
        # Custom resource kinds by group, version and plural.
        self.custom: dict[tuple[str, str, str], CustomKind] = {}
        self.backends: aggregation.Backends = {}
        self.unreachable_backends: dict[str, None] = {}
        self.api_services_by_service: dict[str, dict[str, None]] = {}
        # The indexes of the RBAC and Node authorizers.
        self.grants, self.relations = RuleResolver(index_default_roles()), NodeGraph()
        self.request_durations = Histogram(metrics.REQUEST_LABELS, metrics.BUCKETS)
        self.last_token = 0
        self.connect()
        # Write the roles first, because a watch that starts behind etcd has to wait to catch up.
        if not self.restored:
            self.seed_roles()
        for kind in kinds.ALL:
            if (
                kind.stored
                and kind.prefix != UNCACHED_PREFIX
                and kind.kind not in kinds.STORED_ONLY
            ):
                self.open_cache(kind.prefix)
        defaults = bootstrap.build_bootstrap_objects(self.address, *self.service_cidrs[:1])
        for obj in () if self.restored else defaults:
            self.send(self.name, "request", self.name, 0, bootstrap.build_create_request(obj))
        self.start_housekeeping()
        self.after(BOOKMARK_SECONDS, "bookmark", background=True)

    def stop(self) -> None:
        """Close all connections to clients and to etcd."""
        for member in self.members:
            self.send(member, "disconnect", self.name)
        for pending in self.pending.values():
            self.send(pending.client, "closed", pending.call_id)
        for cache in self.caches.values():
            for watcher in cache.watchers.values():
                self.send(watcher.client, "closed", watcher.call_id)
        self.stop_streams()

    @property
    def records_requests(self) -> bool:
        """Whether to record passages. A mirror does not know what the real server would do."""
        return not self.watched

    def collect_metrics(self) -> list[Family]:
        return metrics.collect(self)

    # Incoming requests.

    def request(self, client: str, call_id: int, request: Request) -> None:
        """Handle a client's request. Reply with `response`, and send watch events as `watched`."""
        if request.method == "DELETE":
            self.on_delete_requested(request.path)
        if self.certificate_ends and client != self.name:
            try:
                request = handshake.shake_hands(self, client, request)
            except ConnectionError as error:
                lost = (client, call_id, request)
                self.note(method=request.method, path=request.path, error=str(error))
                self.send(client, "undelivered", self.name, "request", lost, str(error))
                return
        route = routes.parse(request, self.custom) or aggregation.find_aggregated_route(
            self, request
        )
        if route is None:
            self.note(method=request.method, path=request.path)
        else:
            self.note(
                method=request.method,
                path=request.path,
                verb=route.verb,
                kind=route.kind.kind,
                namespace=route.namespace,
                name=route.name,
            )
            if route.subresource:
                self.note(subresource=route.subresource)
            if "fieldManager" in request.query and JSON_PATCH in request.headers.values():
                self.note(json_patch_by=request.query["fieldManager"])
            if request.query and not route.name:
                chosen = request.query.get("fieldSelector") or request.query.get("labelSelector")
                if chosen:
                    self.note(selector=str(chosen)[:120])
        stage = Stage.AUTHENTICATION
        try:
            request = authentication.authenticate(self, client, request)
            stage = Stage.AUTHORIZATION
            permission = rbac.authorize(self, client, request, route)
        except errors.ApiError as error:
            if not self.has_read_etcd:
                # The account or the role that allows this request may not have been loaded yet.
                self.refuse_connection(client, call_id, request)
                return
            self.note(code=error.code, reason=error.reason, message=error.status["message"])
            origin = Origin(request.author or client, request.decision, self.world.current or 0)
            self.note(**origin.to_detail())
            refusal = Response(error.code, EMPTY, error.status)
            recorder.record_immediate_response(self, client, request, route, stage, refusal)
            refusal = response_forms.encode_response(request, refusal)
            self._send_response(client, call_id, request, route, refusal)
            return
        route = route or aggregation.find_passthrough_route(self, request)
        if route is None:
            answer = get_list_watch.serve_non_resource(self, request)
            recorder.record_immediate_response(self, client, request, None, Stage.DECODING, answer)
            self._send_response(client, call_id, request, route, answer)
            return
        self.last_token += 1
        pending = PendingRequest(self.last_token, client, call_id, request, route)
        pending.asked, pending.received_ns = self.world.current, self.now
        pending.permission = permission
        self.pending[self.last_token] = pending
        pending.warnings += unsimulated.get_deprecation_warnings(route.kind)
        if (
            route.kind.built_in_name == "CSINode"
            and route.verb in ("get", "list")
            and not request.user.startswith("system:")
        ):
            pending.warnings.append(unsimulated.NO_CSI_NODES)
        if not aggregation.proxy_request(self, pending):
            self._process_request(pending)
        elif pending.token in self.pending:
            recorder.record_wait(self, pending)

    def cancel_request(self, client: str, call_id: int) -> bool:
        """Close a client's watch or stream, and return whether it was open."""
        self.note(canceled_call=call_id)
        caches = self.caches.values()
        return self.end_stream(client, call_id) or any(
            c.remove_watcher(client, call_id) for c in caches
        )

    def _process_request(self, pending: PendingRequest) -> None:
        """Process a request until it completes or has to wait."""
        # The handler starts over after every wait.
        pending.progress = Progress()
        self._run_stages(pending)
        if pending.token in self.pending:
            recorder.record_wait(self, pending)

    def _run_stages(self, pending: PendingRequest) -> None:
        for prefix in dispatch.list_required_caches(pending.route):
            cache = self.caches.get(prefix)
            if (cache is None or not cache.filled) and not self.open_cache(prefix, pending):
                pending.progress.enter(Stage.STORAGE, CACHE)
                return
        try:
            outcome = self._run_handler(pending)
        except RetryAdmission as wait:
            self._schedule_retry(pending, wait)
            return
        except WebhookCallNeeded as call:
            self.call_webhook(pending, call)
            return
        except errors.ApiError as error:
            if pending.current is not None and not pending.fresh:
                self._read_from_etcd(pending)
                return
            if isinstance(error, errors.StaleVersion):
                self.note(sent_version=error.sent, stored_version=error.stored)
                pending.progress.enter(Stage.STORAGE, ETCD)
                pending.progress.evidence["versions"] = error.sent, str(error.stored)
            self._finish_request(pending, Response(error.code, EMPTY, error.status))
            return
        except (TypeError, KeyError, ValueError, AttributeError, RecursionError) as error:
            # Like the real server, log the bug, fail this request and keep serving.
            logger.exception(
                "%s panicked on %s %r", self.name, pending.request.method, pending.request.path
            )
            self.note(panic=f"{type(error).__name__}: {error}")
            panic = errors.internal_error("This request caused apiserver to panic.")
            self._finish_request(pending, Response(panic.code, EMPTY, panic.status))
            return
        if isinstance(outcome, Response):
            self._finish_request(pending, outcome)
        elif isinstance(outcome, ConditionalWrite):
            self._commit_write(pending, outcome)

    def _run_handler(self, pending: PendingRequest) -> ConditionalWrite | Response | None:
        """Return a request's response or the write that it needs, or None if it has to wait."""
        return dispatch.dispatch(self, pending)

    def _schedule_retry(self, pending: PendingRequest, wait: RetryAdmission) -> None:
        """Schedule an admission retry, or fail the request if it has no retries left."""
        pending.tries += 1
        error = wait.error
        if pending.tries > wait.tries:
            self._finish_request(pending, Response(error.code, EMPTY, error.status))
        else:
            self.note(waits=error.status["message"])
            self.after(ADMISSION_RETRY_SECONDS, "retry", pending.token)

    def retry(self, token: int) -> None:
        """Process a request again after an admission delay."""
        pending = self.pending.get(token)
        if pending is not None:
            route = pending.route
            self.note(again=pending.client, verb=route.verb, kind=route.kind.kind)
            self.note(namespace=route.namespace, name=route.name)
            self._process_request(pending)

    def resume(self, token: int) -> None:
        """Resume a suspended request, with the original request as the cause of the new events."""
        pending = self.pending.get(token)
        if pending is not None:
            self.follows(pending.asked)
            before = self.because(pending.asked)
            self._process_request(pending)
            self.because(before)

    def fail_request(self, token: int, message: str) -> None:
        """Answer a suspended request with an error of etcd's."""
        if (pending := self.pending.get(token)) is not None:
            error = errors.internal_error(message)
            self._finish_request(pending, Response(error.code, EMPTY, error.status))

    def _finish_request(self, pending: PendingRequest, response: Response) -> None:
        del self.pending[pending.token]
        if pending.warnings:
            warnings = "\n".join(f"299 - {json.dumps(text)}" for text in pending.warnings)
            response = response._replace(headers=Obj({**response.headers, "Warning": warnings}))
        self.note(code=response.status)
        labels = metrics.request_label_values(pending.route, response.status, dry=pending.dry)
        self.request_durations.observe(self.now - (pending.received_ns or self.now), labels)
        if not response.ok and isinstance(response.body, dict):
            self.note(
                reason=response.reason, message=response.message, **pending.origin.to_detail()
            )
        recorder.record_response(self, pending, response)
        if pending.client == self.name and (collection := self.pending.get(pending.call_id)):
            deletion.note_refusal(collection, pending, response)
        if not pending.shared:
            response = response_forms.encode_response(pending.request, response)
        self._send_response(
            pending.client, pending.call_id, pending.request, pending.route, response
        )

    def _send_response(
        self,
        client: str,
        call_id: int,
        request: Request,
        route: routes.Route | None,
        response: Response,
    ) -> None:
        if is_user_client(client):
            response = flow_control.add_classification_headers(self, request, route, response)
        self.send(client, "response", call_id, response)

    # Calls to other components.

    def ask_peer(self, pending: PendingRequest, target: str, verb: str, *args: Any) -> None:
        """Send a message to another component on behalf of a request."""
        is_refused = self.kubelet_login_ends is not None and self.kubelet_login_ends < self.now
        if is_refused and (verb in KUBELET_PATHS or verb == "page"):
            answer = Obj(code=401, message="Unauthorized")
            self.send(self.name, "kubelet_answered", pending.token, answer)
            return
        pending.peers[target] = verb, (self.name, pending.token, *args)
        self.send(target, verb, self.name, pending.token, *args)

    def closed(self, peer: tuple[str, int]) -> None:
        """Clean up after a peer exits. `peer` holds its name and the ID of its last call."""
        name, last = peer
        if name in self.members:
            if name == self.members[self.member]:
                self.on_disconnected()
            return
        for cache in self.caches.values():
            for watcher in list(cache.watchers.values()):
                if watcher.client == name and watcher.call_id <= last:
                    cache.remove_watcher(name, watcher.call_id)
        for pending in list(self.pending.values()):
            if name in pending.peers:
                self.undelivered(name, *pending.peers.pop(name), "refused")
        self.close_kubelet_streams(name)

    def undelivered(self, target: str, verb: str, args: tuple[Any, ...], reason: str) -> None:
        if target in self.members:
            self.on_etcd_unreachable(target, verb, args, reason)
        elif verb in ("watched", "closed"):
            self.cancel_request(target, args[0])
        elif verb == aggregation.VERB:
            aggregation.on_backend_unreachable(self, args)
        elif verb == componentstatus.VERB:
            componentstatus.on_probe_result(self, args[1], args[2], well=False)
        elif verb != "response":
            self.on_kubelet_unreachable(verb, args[1], reason)

    def healthy(self, token: int, name: str) -> None:
        """Handle a successful health probe of another control plane component."""
        componentstatus.on_probe_result(self, token, name, well=True)

    # Storage.

    def _commit_write(self, pending: PendingRequest, write: ConditionalWrite) -> None:
        """Write in one transaction, provided that the object has not changed since it was read."""
        if pending.dry:
            # As upstream, the dry run of a create looks the key up, although it never writes it.
            is_taken = not write.expected and self._get_cached_target(pending, write)
            if is_taken:
                pending.progress.enter(Stage.STORAGE, ETCD)
                self._refuse_taken_key(pending, write)
                return
            pending.progress.evidence["outcome"] = Outcome.DRY_RUN
            # In a dry run, an existing object keeps its resourceVersion and a new one has none.
            stamp = write.stamp and write.expected
            body = etcd_keys.with_revision(write.answer, write.expected) if stamp else write.answer
            self._finish_request(
                pending, get_list_watch.build_response(self, pending, write.status, body)
            )
            return
        pending.progress.enter(Stage.STORAGE, ETCD)
        if self.watched:
            error = errors.read_only_cluster()
            self._finish_request(pending, Response(error.code, EMPTY, error.status))
            return
        lease = 0
        if write.obj is not None and pending.route.kind.prefix == UNCACHED_PREFIX:
            lease = self.acquire_event_lease(pending, write.obj)
            if not lease:
                return
        pending.write = write
        if not etcd_keys.is_heartbeat(pending.route.kind.built_in_name, pending.current, write):
            # A real change counts as foreground work, even if a periodic timer caused it.
            self.promote()
        recorder.note_stages(self, pending)
        self.note(stores=write.key)
        # A deletion marks the object, and a custom resource is converted to its storage version.
        pending.progress.add(Stage.STORAGE, REGISTRY, write.obj)
        if not self.stores:
            self.note(etcd_failing=True)
        self.etcd("txn", etcd_keys.build_transaction(write, lease), "on_committed", pending.token)

    def on_committed(self, result: Any, token: int) -> None:
        """Handle the result of an etcd transaction."""
        pending = self.pending.get(token)
        if pending is None or pending.write is None:
            return
        write = pending.write
        if isinstance(result, records.Failure):
            error = errors.internal_error(result.message)
            self._finish_request(pending, Response(error.code, EMPTY, error.status))
        elif result.succeeded:
            revision = result.header.revision
            self.note(revision=revision, key=write.key)
            if write.obj is None:
                self.note(deleted=True)
            if write.removes:
                gone = write._replace(obj=None, expected=revision, beside=(), removes=False)
                self._commit_write(pending, gone)
                return
            outcome = Outcome.DELETED if write.obj is None else Outcome.STORED
            pending.progress.evidence.update(outcome=outcome, key=write.key, revision=revision)
            body = etcd_keys.with_revision(write.answer, revision) if write.stamp else write.answer
            self._finish_request(
                pending, get_list_watch.build_response(self, pending, write.status, body)
            )
        elif write.expected == 0:
            self._refuse_taken_key(pending, write)
        else:
            self.note(conflict=write.key)
            self._process_with_stored(pending, result.responses[0].response_range)

    def _get_cached_target(self, pending: PendingRequest, write: ConditionalWrite) -> Obj | None:
        prefix = pending.route.kind.prefix
        return self.get_cached_object(prefix, write.key.removeprefix(prefix))

    def _refuse_taken_key(self, pending: PendingRequest, write: ConditionalWrite) -> None:
        existing = self._get_cached_target(pending, write)
        is_terminating = bool(get(existing, "metadata", "deletionTimestamp"))
        error = errors.already_exists(pending.route.kind, write.name, terminating=is_terminating)
        self.note(exists=write.key)
        self._finish_request(pending, Response(error.code, EMPTY, error.status))

    def _read_from_etcd(self, pending: PendingRequest) -> None:
        """Read an object from etcd before returning an error that was based on the cache."""
        key = etcd_keys.build_key(pending.route.kind, pending.route.namespace, pending.route.name)
        pending.progress.enter(Stage.STORAGE, ETCD)
        self.etcd("range", records.RangeRequest(key=key), "on_refreshed", pending.token)

    def on_refreshed(self, result: Any, token: int) -> None:
        """Process a request again with the object that was read from etcd."""
        pending = self.pending.get(token)
        if pending is None:
            return
        if isinstance(result, records.Failure):
            error = errors.internal_error(result.message)
            self._finish_request(pending, Response(error.code, EMPTY, error.status))
            return
        self._process_with_stored(pending, result)

    def _process_with_stored(self, pending: PendingRequest, result: records.RangeResponse) -> None:
        if result.kvs and etcd_keys.decode(result.kvs[0]) is None:
            error = etcd_keys.build_decode_error(result.kvs[0])
            self._finish_request(pending, Response(error.code, EMPTY, error.status))
            return
        pending.current = etcd_keys.decode_single(result)
        pending.fresh = True
        self._process_request(pending)

    def read(self, result: Any, token: int) -> None:
        """Handle etcd's result for a get or list."""
        pending = self.pending.get(token)
        if pending is None:
            return
        self.note(client=pending.client)
        try:
            response = get_list_watch.respond_from_etcd(self, pending, result)
        except WebhookCallNeeded as call:
            self.call_webhook(pending, call)
            return
        except errors.ApiError as error:
            response = Response(error.code, EMPTY, error.status)
        self._finish_request(pending, response)

    def response(self, call_id: int, response: Response) -> None:
        """Record the response to one of the server's own requests, such as a bootstrap create."""
        self.note(code=response.status)
        # A deletion that is part of a collection's has that request's token as its ID.
        pending = self.pending.get(call_id)
        if pending and pending.collection:
            if outcome := deletion.finish_collection(pending, response):
                self._finish_request(pending, outcome)

    @staticmethod
    def tell(event: Event) -> str:
        from kubelab.control_plane.apiserver import narration

        return narration.tell(event)
