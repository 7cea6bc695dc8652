"""Runs a student's API server inside the built-in one, as its storage layer.

The built-in pipeline still authenticates, decodes, defaults, admits and validates each request,
and formats the response. Where it would read or write etcd, it calls the student's class instead.

The student's methods look synchronous, but a call to the store takes simulated time, and other
requests are handled meanwhile. When a method makes a call whose result is not known yet, it is
abandoned and the call is sent to etcd. Once the result arrives, the method runs again from the
start, and its earlier calls return their recorded results. A request in progress is therefore plain
data, which a fork can copy.

Upstream: k8s.io/apiserver/pkg/registry/generic/registry/store.go.
"""

from __future__ import annotations

import builtins
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Any

from kubelab.api import errors
from kubelab.api.objects import EMPTY, Obj, freeze, get, merge_fields, thaw, uid_of
from kubelab.api.rest import Response
from kubelab.control_plane.apiserver import server
from kubelab.control_plane.apiserver.handlers import decoding, get_list_watch, versioning
from kubelab.control_plane.apiserver.handlers.pending import ConditionalWrite, PendingRequest
from kubelab.control_plane.apiserver.recording import recorder
from kubelab.control_plane.apiserver.registry import deletion, service_allocator, strategy
from kubelab.control_plane.apiserver.storage import etcd_keys
from kubelab.control_plane.apiserver.storage.watch_cache import (
    UNCACHED_PREFIX,
    WatchCacheEvent,
    Watcher,
)
from kubelab.control_plane.etcd import records
from kubelab.control_plane.etcd.store import txn
from kubelab.learn.diy.embedding import EmbeddingHost, is_defined
from kubelab.learn.diy.hosting import Program
from kubelab.learn.diy.labs.apiserver import audit
from kubelab.learn.diy.labs.apiserver.audit import Operation, StoreCall
from kubelab.learn.diy.objects import unwrap_enum
from kubelab.sim.kernel import SECOND, VERB, Component, World, format_timestamp
from kubelab.sim.records.passages import Stage
from kubelab.sim.user_code.mistakes import Mistake

# The most calls to the store in one request, and the most attempts at one request.
MAX_STORE_CALLS, MAX_ATTEMPTS = 100, 40
EVENT_TYPES = ("ADDED", "MODIFIED", "DELETED", None)
CODES = {
    "create": (201, 409),
    "get": (200, 404),
    "list": (200,),
    "update": (200, 404, 409),
    "delete": (200, 404, 409),
}
# Kinds whose deletion involves more than finalizers and a grace period.
SPECIAL_DELETIONS = ("Namespace", "CustomResourceDefinition")

Json = dict[str, Any]


class APIServer(Program):
    """The base class of an API server, which decides what each request does to the store.

    Each request arrives authenticated, decoded and validated. A method returns an HTTP status code
    and the object, or None with an error code. Keep no state in `self`: a method is run again from
    the start each time the store answers one of its calls. Until you define `watch`, the built-in
    code does its work.

    Example:
        >>> from kubelab import diy
        >>> c.replace("apiserver", diy.get_lab("apiserver").solution)
    """

    def create(self, store: StoreClient, key: str, obj: Json) -> tuple[int, Json | None]:
        """Store a new object, and return it with 201. Return 409 if the key exists.

        Args:
            store: The key-value store.
            key: The object's key, such as `/registry/pods/default/web`.
            obj: The object.
        """
        raise NotImplementedError

    def get(self, store: StoreClient, key: str) -> tuple[int, Json | None]:
        """Return an object with 200, or 404 if it does not exist.

        Args:
            store: The key-value store.
            key: The object's key.
        """
        raise NotImplementedError

    def list(self, store: StoreClient, prefix: str) -> tuple[int, builtins.list[Json]]:
        """Return 200 and the objects whose keys start with a prefix, in the store's order.

        Args:
            store: The key-value store.
            prefix: The start of the keys, such as `/registry/pods/`.
        """
        raise NotImplementedError

    def update(self, store: StoreClient, key: str, obj: Json) -> tuple[int, Json | None]:
        """Replace an object, and return it with 200. Return 409 if the update is out of date.

        Args:
            store: The key-value store.
            key: The object's key.
            obj: The new object. Its `resourceVersion` is the version that it was based on.
        """
        raise NotImplementedError

    def delete(
        self, store: StoreClient, key: str, grace_seconds: int, deadline: str
    ) -> tuple[int, Json | None]:
        """Remove an object or mark it for deletion, and return it with 200, or return 404.

        Args:
            store: The key-value store.
            key: The object's key.
            grace_seconds: How long the object may take to shut down.
            deadline: The end of that period, as a timestamp.
        """
        raise NotImplementedError

    def watch(
        self, old: Json | None, new: Json | None, matches: Callable[[Json], bool]
    ) -> str | None:
        """Return the event that a watcher gets: `ADDED`, `MODIFIED`, `DELETED` or None.

        Args:
            old: The object before a change, or None if it was created.
            new: The object after the change, or None if it was removed.
            matches: Checks whether an object matches the watcher's namespace and selectors.
        """
        raise NotImplementedError


class Suspended(BaseException):
    """Abandons a method that must wait for the store. `except Exception` does not catch it."""


def make_editable(obj: Obj) -> Json:
    """Return a copy of an object whose top level and metadata can be changed."""
    metadata = {
        name: value if name == "managedFields" else thaw(value)
        for name, value in obj["metadata"].items()
    }
    return {**obj, "metadata": metadata}


def parse_object(obj: Any, model: Obj | None) -> Obj:
    """Freeze an API object. Raises TypeError if it lacks any of the top-level fields of `model`."""
    if not isinstance(obj, dict) or not isinstance(obj.get("metadata"), dict):
        raise TypeError(f"an API object, which is a dict with metadata, got {obj!r:.100}")
    missing = [name for name in model or () if name not in obj]
    missing += [f"metadata.{name}" for name in ("name", "uid") if name not in obj["metadata"]]
    if missing and (model is not None or "name" not in obj["metadata"]):
        raise TypeError(f"the whole object, but {missing[0]} is missing")
    frozen: Obj = freeze(obj)
    return frozen


class StoreClient:
    """The key-value store, as the methods of an `APIServer` see it.

    A record is a dict with a `key`, a `value` (the object) and the `revision` that wrote it.
    """

    def __init__(self, operation: Operation) -> None:
        self._operation, self._position = operation, 0
        self.next_call: StoreCall | None = None

    def get(self, key: str) -> Json | None:
        """Return the record of a key, or None if the key does not exist."""
        return next(iter(self._read("get", key)), None)

    def list(self, prefix: str) -> builtins.list[Json]:
        """Return the records of all keys that start with a prefix, sorted by key."""
        return self._read("list", prefix)

    def put(self, key: str, value: Json, expected: int | None = None) -> int | None:
        """Write a key, and return the new revision, or None if the expectation was not met.

        `expected` is the revision that the key must have, or 0 if it must not exist. Without it,
        the write is unconditional.
        """
        try:
            obj = parse_object(value, self._operation.model)
        except TypeError as error:
            raise TypeError(f"value must be {error}") from None
        return self._call(StoreCall("put", key, etcd_keys.without_revision(obj), expected)).revision

    def delete(self, key: str, expected: int | None = None) -> int | None:
        """Remove a key, and return the new revision, or None if nothing was removed."""
        return self._call(StoreCall("delete", key, None, expected)).revision

    def _read(self, method: str, key: str) -> builtins.list[Json]:
        return [
            {"key": record.key, "value": make_editable(record.value), "revision": record.revision}
            for record in self._call(StoreCall(method, key)).records
        ]

    def _call(self, call: StoreCall) -> StoreCall:
        """Return the recorded result of a call, or abandon the method so that it can be made."""
        operation = self._operation
        if call.key != operation.key:
            raise ValueError(f"this request is about {operation.key!r}, got {call.key!r}")
        if call.expected is not None and type(call.expected) is not int:
            raise TypeError(f"expected must be an integer revision, got {call.expected!r}")
        if self._position == MAX_STORE_CALLS:
            raise RuntimeError(f"one request has called the store {MAX_STORE_CALLS} times")
        if self._position == len(operation.calls):
            self.next_call = self.next_call or call
            raise Suspended
        recorded = operation.calls[self._position]
        if recorded.method != call.method:
            raise RuntimeError(
                "the method made different calls when it was run again; keep no state in self"
            )
        self._position += 1
        return recorded


def parse_answer(operation: Operation, answer: Any) -> tuple[int, list[Obj]]:
    """Return a method's status code and objects. Raises TypeError if they are malformed."""
    codes = CODES[operation.method]
    if not (isinstance(answer, tuple) and len(answer) == 2 and answer[0] in codes):
        raise TypeError(
            f"must return a pair of a status code ({' or '.join(map(str, codes))}) and a body, "
            f"got {answer!r:.100}"
        )
    code, body = unwrap_enum(answer[0]), answer[1]
    if code >= 400:
        return code, []
    if operation.method == "list" and not isinstance(body, list):
        raise TypeError(f"must return a list of objects, got {body!r:.100}")
    try:
        items = body if operation.method == "list" else [body]
        objects = [parse_object(item, operation.model) for item in items]
    except TypeError as error:
        raise TypeError(f"must return {error}") from None
    for obj in objects:
        version = obj["metadata"].get("resourceVersion")
        if not (isinstance(version, str) and version.isdecimal() and len(version) < 19):
            raise TypeError(
                "must set metadata.resourceVersion to the revision as a string, such as '42', "
                f"got {version!r:.50}"
            )
    return code, objects


def parse_event_type(answer: object) -> object:
    if answer not in EVENT_TYPES:
        raise TypeError(f"must return ADDED, MODIFIED, DELETED or None, got {answer!r:.100}")
    return unwrap_enum(answer)


def get_version(obj: Obj) -> int:
    return int(obj["metadata"]["resourceVersion"])


@dataclass(frozen=True)
class ListedRecords:
    """The result of a student's `get` or `list`, as a source for the built-in paging."""

    kvs: tuple[records.KeyValue, ...]

    def read_window(
        self, start: bytes, end: bytes, revision: int, limit: int
    ) -> tuple[list[records.KeyValue], int]:
        return list(self.kvs[: limit or None]), len(self.kvs)


class APIServerHost(EmbeddingHost, server.APIServer):
    """An API server whose storage layer is a student's `APIServer`."""

    @property
    def records_requests(self) -> bool:
        """A record could not say what the student's class does with an object."""
        return False

    def use_program(self, program: type) -> None:
        self.program, self.guard, self.reported = program, self.create_guard(program), ()
        # The requests that the student's class is handling, and their attempts so far, by token.
        self.operations: dict[int, Operation] = {}
        self.attempts: dict[int, int] = {}

    def start(self) -> None:
        self.use_program(self.program)
        super().start()

    def abandon_operations(self) -> None:
        """Fail the requests that the student's class is handling, because it is being removed."""
        tokens = list(self.operations)
        self.calls = {id_: call for id_, call in self.calls.items() if call.then != "on_stored"}
        for token in tokens:
            self._fail(self.pending[token], errors.new_service_unavailable("the server restarted"))

    def _finish_request(self, pending: PendingRequest, response: Response) -> None:
        self.operations.pop(pending.token, None)
        self.attempts.pop(pending.token, None)
        super()._finish_request(pending, response)

    def _fail(self, pending: PendingRequest, error: errors.ApiError) -> None:
        self._finish_request(pending, Response(error.code, EMPTY, error.status))

    # Handing a request to the student's class.

    def _run_handler(self, pending: PendingRequest) -> ConditionalWrite | Response | None:
        route, query = pending.route, pending.request.query
        if route.verb in ("get", "list") and query.get("resourceVersion") == "0":
            # The watch cache must not answer in the student's place.
            query = merge_fields(query, resourceVersion=None, resourceVersionMatch=None)
            pending.request = pending.request._replace(query=query)
        is_stale = False
        try:
            outcome = super()._run_handler(pending)
        except errors.ApiError as error:
            outcome, is_stale = self._plan_stale_update(pending, error), True
        if pending.dry or route.subresource == "eviction":
            return outcome
        if route.verb == "delete":
            operation = self._plan_deletion(pending, outcome)
        elif isinstance(outcome, ConditionalWrite):
            operation = self._plan_write(pending, outcome, is_stale)
        else:
            operation = None
        if operation is None:
            return outcome
        write = operation.write
        if operation.method != "delete" and route.kind.prefix == UNCACHED_PREFIX:
            operation.lease = self.acquire_event_lease(pending, write.obj if write else None)
            if not operation.lease:
                return None
        if write is None or not etcd_keys.is_heartbeat(route.kind.kind, pending.current, write):
            self.promote()
        recorder.note_stages(self, pending)
        self.note(stores=operation.key)
        pending.progress.enter(Stage.STORAGE)
        self._start_operation(pending, operation)
        return None

    def _plan_stale_update(
        self, pending: PendingRequest, error: errors.ApiError
    ) -> ConditionalWrite:
        """Admit an update with an old resourceVersion, because refusing it is the student's job."""
        current = pending.current
        is_update = pending.route.verb in ("update", "patch") and not pending.dry
        if not (is_update and error.reason == "Conflict" and pending.fresh and current):
            raise error
        body = decoding.parse_body(pending.request)
        version = get(body, "metadata", "resourceVersion") if isinstance(body, dict) else None
        if not (isinstance(version, str) and version.isdecimal() and 0 < int(version) < 2**63):
            raise error
        pending.current = etcd_keys.with_revision(current[0], int(version)), int(version)
        try:
            outcome = super()._run_handler(pending)
        except errors.ApiError:
            raise error from None
        finally:
            pending.current = current
        if not isinstance(outcome, ConditionalWrite) or pending.route.kind.kind == "Namespace":
            raise error
        return outcome

    def _plan_write(
        self, pending: PendingRequest, write: ConditionalWrite, is_stale: bool
    ) -> Operation | None:
        obj = write.answer if write.obj is None else write.obj
        if obj.get("kind") == "Namespace" and "deletionTimestamp" in obj["metadata"]:
            return None
        if not write.expected:
            return Operation("create", write.key, obj, write=write)
        obj = etcd_keys.with_revision(obj, write.expected)
        return Operation("update", write.key, obj, write=write, is_stale=is_stale)

    def _plan_deletion(self, pending: PendingRequest, outcome: object) -> Operation | None:
        """Return an admitted deletion, or None if it needs the built-in cascading logic."""
        route, kind = pending.route, versioning.get_stored_kind(pending.route.kind)
        if pending.current is None or route.subresource or kind.kind in SPECIAL_DELETIONS:
            return None
        old = pending.current[0]
        if isinstance(outcome, ConditionalWrite):
            finalizers = get(outcome.obj, "metadata", "finalizers")
            if (finalizers or None) != (old["metadata"].get("finalizers") or None):
                return None
        key = etcd_keys.build_key_path(kind, route.namespace, route.name)
        grace = self._get_grace_seconds(pending, old)
        deadline = format_timestamp(self.now + grace * SECOND)
        return Operation("delete", key, old, grace_seconds=grace, deadline=deadline)

    def _get_grace_seconds(self, pending: PendingRequest, obj: Obj) -> int:
        asked = deletion.parse_delete_options(pending.request).get("gracePeriodSeconds")
        return strategy.get_grace_seconds(pending.route.kind, obj, asked)

    def etcd(self, method: str, request: Any, then: str, token: Any = 0) -> int:
        """Call etcd, unless the call is a client's read, which goes to the student's class."""
        if then != "read" or request.revision or self.pending[token].request.query.get("continue"):
            return super().etcd(method, request, then, token)
        key = etcd_keys.decode_key(request.key)
        operation = Operation("list" if request.range_end else "get", key, read=request)
        self._start_operation(self.pending[token], operation)
        return self.last_call

    # Running the student's method.

    def _start_operation(self, pending: PendingRequest, operation: Operation) -> None:
        self.operations[pending.token] = operation
        self._run_method(pending, operation)

    def _run_method(self, pending: PendingRequest, operation: Operation) -> None:
        """Run the method until it returns or needs the result of another call to the store."""
        store, log = StoreClient(operation), self.world.detail.get("log", ())
        args: tuple[object, ...] = ()
        if operation.method == "delete":
            args = (operation.grace_seconds, operation.deadline)
        elif operation.model is not None:
            args = (make_editable(operation.model),)

        def convert(answer: object) -> object:
            # A bare `except:` may have swallowed `Suspended`.
            return None if store.next_call else parse_answer(operation, answer)

        try:
            answer = self.call_guard(
                self.guard, operation.method, store, operation.key, *args, convert=convert
            )
        except Suspended:
            answer = None
        except Mistake as mistake:
            self._fail(pending, errors.internal_error(str(mistake)))
            return
        if store.next_call is not None:
            # The method will print the same lines when it runs again.
            self.note(log=log)
            self._send_call(pending, operation, store.next_call)
            return
        if finding := audit.check_operation(operation, *answer):
            self.record_finding(*finding)
        self._respond(pending, operation, *answer)

    def _send_call(self, pending: PendingRequest, operation: Operation, call: StoreCall) -> None:
        seen = operation.find_last_record()
        if call.method == "put" and seen and (call.value, call.expected) == seen[1:]:
            # As in Kubernetes, writing what is already there creates no revision and no event.
            operation.calls.append(call._replace(records=(seen,), revision=seen.revision))
            self._run_method(pending, operation)
            return
        operation.next_call = call
        key = call.key.encode()
        read = records.RangeRequest(
            key, records.get_prefix_end(key) if call.method == "list" else b""
        )
        if self.world.entry[VERB] != "request":
            self.note(act=f"asks the store to {call.method} {call.key}")
        if call.method in ("get", "list"):
            super().etcd("range", read, "on_stored", pending.token)
            return
        # The IPAddress objects of a Service are written in the same transaction.
        extra = operation.write.extra if operation.write and call.value is not None else ()
        if call.value is None and operation.model is not None:
            extra = service_allocator.list_released_keys(pending.route.kind, operation.model)
        write = ConditionalWrite("", call.key, call.value, call.expected or 0, EMPTY, extra=extra)
        request = etcd_keys.build_transaction(write, operation.lease)
        # Both branches also read the previous record, for the audit.
        before = (records.RequestOp(read),)
        compare = request.compare[1:] if call.expected is None else request.compare
        request = records.TxnRequest(compare, (*before, *request.success), before)
        super().etcd("txn", request, "on_stored", pending.token)

    def on_stored(self, result: Any, token: int) -> None:
        """Record etcd's result for a call to the store, and run the student's method again."""
        pending, operation = self.pending.get(token), self.operations.get(token)
        if pending is None or operation is None or operation.next_call is None:
            return
        if isinstance(result, records.Failure):
            self._fail(pending, errors.internal_error(result.message))
            return
        call, revision = operation.next_call, None
        operation.store_revision = result.header.revision
        if isinstance(result, records.TxnResponse):
            previous: Any = result.responses[0].response_range
            if result.succeeded and (call.value is not None or previous.kvs):
                revision = result.header.revision
                self.note(revision=revision, key=call.key, deleted=call.value is None)
            result = previous
        found = [(kv, etcd_keys.decode(kv)) for kv in result.kvs]
        stored = tuple(
            audit.Record(
                etcd_keys.decode_key(kv.key), etcd_keys.without_revision(obj), kv.mod_revision
            )
            for kv, obj in found
            if obj is not None
        )
        if call.method == "get" and stored and self._needs_admission(pending, operation, stored[0]):
            self._retry(pending)
            return
        operation.calls.append(call._replace(records=stored, revision=revision))
        self._run_method(pending, operation)

    def _needs_admission(
        self, pending: PendingRequest, operation: Operation, record: audit.Record
    ) -> bool:
        """Check whether a deletion was admitted for an object that has since changed too much."""
        admitted = operation.model
        if operation.method != "delete" or admitted is None:
            return False
        options = deletion.parse_delete_options(pending.request)
        if get(options, "preconditions", "resourceVersion"):
            return record.revision != get_version(admitted)
        grace = self._get_grace_seconds(pending, record.value)
        return (uid_of(record.value), grace) != (uid_of(admitted), operation.grace_seconds)

    def _retry(self, pending: PendingRequest) -> None:
        """Process a request again from the start, based on the latest version of its object."""
        del self.operations[pending.token]
        attempts = self.attempts[pending.token] = self.attempts.get(pending.token, 0) + 1
        if attempts == MAX_ATTEMPTS:
            self._fail(pending, errors.new_conflict(pending.route.kind, pending.route.name))
        else:
            self._read_from_etcd(pending)

    # Responding.

    def _respond(
        self, pending: PendingRequest, operation: Operation, code: int, objects: list[Obj]
    ) -> None:
        kind, write = pending.route.kind, operation.write
        self.note(act=f"answers {code} to the request to {operation.method} {operation.key}")
        name = write.name if write else pending.route.name
        if operation.read is not None:
            del self.operations[pending.token]
            self.read(self._build_range_response(pending, operation, objects), pending.token)
        elif code == 404:
            self._fail(pending, errors.not_found(kind, name))
        elif code == 409 and operation.method == "create":
            self._fail(pending, errors.already_exists(kind, name))
        elif code == 409 and operation.method == "update" and not operation.is_stale:
            # A patch names no version, so it is applied again to the latest object.
            self._retry(pending)
        elif code == 409:
            self._fail(pending, errors.new_conflict(kind, name))
        else:
            body = objects[0]
            if write is not None and write.obj is not None and write.answer is not write.obj:
                # A subresource such as `binding` or `scale` responds with another kind.
                code, body = write.status, write.answer
                if write.stamp:
                    body = etcd_keys.with_revision(body, get_version(objects[0]))
            self._finish_request(pending, get_list_watch.build_response(self, pending, code, body))

    def _build_range_response(
        self, pending: PendingRequest, operation: Operation, objects: list[Obj]
    ) -> records.RangeResponse:
        """Present the student's objects as etcd would, so that the built-in code can respond."""
        assert operation.read is not None
        kind = versioning.get_stored_kind(pending.route.kind)
        kvs = tuple(
            records.KeyValue(
                etcd_keys.build_key(kind, *etcd_keys.get_namespace_and_name(obj)),
                mod_revision=get_version(obj),
                value=obj,
            )
            for obj in objects
        )
        cached = max(cache.revision for cache in self.caches.values())
        header = records.ResponseHeader(revision=operation.store_revision or cached)
        return txn.execute_range(ListedRecords(kvs), operation.read, header)

    # Watches.

    def dispatch_event(self, change: WatchCacheEvent, watchers: list[Watcher]) -> int:
        if not is_defined(self.program, APIServer, "watch"):
            return super().dispatch_event(change, watchers)
        old, new, sent = change.old, change.new, 0
        for watcher in watchers:
            matches = partial(match_object, watcher)
            try:
                type_ = self.call_guard(
                    self.guard, "watch", old, new, matches, convert=parse_event_type
                )
            except Mistake:
                continue
            if finding := audit.check_event(change, watcher, type_):
                self.record_finding(*finding)
            is_gone = new is None or (type_ == "DELETED" and old is not None)
            event = change.to_event(True, not is_gone)
            if type_ is not None and event is not None:
                sent += 1
                self.send_watch_event(watcher, type_, event[1])
        return sent


def match_object(watcher: Watcher, obj: Any) -> bool:
    if obj is not None and not (isinstance(obj, dict) and "metadata" in obj):
        raise TypeError(f"matches takes an API object, got {obj!r:.100}")
    return watcher.matches(None if obj is None else Obj(obj))


@dataclass(frozen=True)
class APIServerInstaller:
    """Swaps the storage layer of each API server while it runs, so that its watches stay open."""

    def install(self, world: World, program: type | None) -> None:
        for name in [name for name in world.components if name.startswith("apiserver-")]:
            self.adopt(world.components[name], program)

    def adopt(self, component: Component, program: type | None) -> None:
        if not isinstance(component, server.APIServer):
            return
        if isinstance(component, APIServerHost) and not (component.stopped or component.starting):
            component.abandon_operations()
        host: Any = component
        host.__class__, host.guard = server.APIServer if program is None else APIServerHost, None
        if program is not None:
            host.use_program(program)
