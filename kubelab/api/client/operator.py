"""Run a user-defined controller, a class with a `reconcile` method, as a cluster process.

    class Crews:
        kinds = ("Crew", "Pod")          # The primary kind, then those it reads or creates.

        def reconcile(self, api, key):   # A key such as "default/night".
            crew = api.get("Crew", key)
            ...

`c.add_operator("crews", Crews)` starts the controller. Its informers watch the listed kinds. When a
Crew or an object that it owns changes, the Crew's key is queued and passed to `reconcile`.

`api` reads from the caches. Writes are sent one at a time after the method returns. If a write is
rejected, the remaining ones are dropped and the key is retried with backoff, as it is when the
method raises an exception. A reconciliation can therefore stop after any of its requests.

If the class defines `on_change(api, old, new)`, that method receives every change, with None for an
absent object, and only the keys that it passes to `api.enqueue` are queued.

Upstream: how sigs.k8s.io/controller-runtime runs a Reconciler. Concurrent workers are not
simulated.
"""

from __future__ import annotations

import traceback
from collections.abc import Callable, Sequence
from typing import Any

from kubelab.api import kinds
from kubelab.api.client import narration
from kubelab.api.client.controller import Controller, get_custom_informer_key
from kubelab.api.client.informer import Informer, index_by_owner
from kubelab.api.client.leaderelection import ElectedProcess
from kubelab.api.client.reconcile import Api, QueuedWrite, summarize_writes
from kubelab.api.kinds import Kind
from kubelab.api.objects import EMPTY, Obj, controller_of, key_of, namespace_of
from kubelab.api.rest import MERGE_PATCH, Response, build_url, resolve_kind
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.user_code.extension import Extension, is_built_in
from kubelab.sim.user_code.guard import call_function
from kubelab.sim.user_code.mistakes import Mistake, report_mistake

# The client-side rate limit: requests per second, and the burst size.
QPS, BURST = 20, 30
METHODS = {"create": "POST", "update": "PUT", "patch": "PATCH", "delete": "DELETE"}
DEFINITION = "apiextensions.k8s.io/v1/CustomResourceDefinition"


class OperatorController(Controller):
    """The control loop that calls the user's class and sends its writes."""

    process: Operator

    def __init__(self, process: Operator) -> None:
        self.name = process.agent
        super().__init__(process)

    def get_actor(self) -> str:
        return self.process.name

    def begin(self) -> None:
        """Create a fresh instance of the class, and start informers for its kinds."""
        program = self.process.program
        is_guarded = self.process.is_simulated and not is_built_in(program)
        self.program = Extension(self.process, program) if is_guarded else program()
        self.subject_kind = program.kinds[0]
        self.rows: dict[str, Kind] = {}
        # The writes that have not been sent yet, each with its decision, by key.
        self.unsent: dict[str, list[tuple[QueuedWrite, Obj | None]]] = {}
        for kind in self.process.program.kinds:
            if (kind_info := find_builtin_kind(kind)) is not None:
                self._register_informer(
                    kind_info, self.process.informer(f"{kind_info.api_version}/{kind_info.kind}")
                )
        self.watch(DEFINITION, "on_definition")

    def on_definition(self, old: Obj | None, new: Obj | None) -> None:
        """Start an informer when a CRD for one of the class's kinds appears."""
        kind_info = kinds.from_definition(new) if new is not None else None
        if (
            kind_info is not None
            and kind_info.kind in self.process.program.kinds
            and kind_info.kind not in self.rows
        ):
            self._register_informer(kind_info, self.process.custom_informer(kind_info))

    def _register_informer(self, kind_info: Kind, informer: Informer) -> None:
        self.rows[kind_info.kind] = kind_info
        self.needs.append(informer)
        informer.index("owner", index_by_owner)
        informer.add_event_handler(f"controllers.{self.name}.changed")

    def ready(self) -> bool:
        return len(self.rows) == len(self.process.program.kinds) and super().ready()

    def get_informer(self, kind: str) -> Informer:
        """Return the informer for a kind. Raises LookupError if the class does not list it."""
        kind_info = self.rows.get(kind)
        if kind_info is None:
            raise LookupError(
                f"{kind} is not among the kinds of {self.process.program.__name__}; add it to kinds"
            )
        return self.process.informers[get_informer_key(kind_info)]

    def changed(self, old: Obj | None, new: Obj | None) -> None:
        """Handle the creation, update or deletion of a watched object."""
        handler = getattr(self.program, "on_change", None)
        if handler is not None:
            self.call(handler, old, new)
            return
        self.enqueue_for(new or old or EMPTY)

    def enqueue_for(self, obj: Obj) -> None:
        """Queue an object of the primary kind, or the owner of an object of another kind."""
        primary_kind, owner = self.process.program.kinds[0], controller_of(obj)
        if obj["kind"] == primary_kind:
            self.enqueue(key_of(obj))
        elif owner is not None and owner["kind"] == primary_kind and primary_kind in self.rows:
            # Until the primary kind is served, skip it. Its initial list will queue every key.
            namespaced = self.rows[primary_kind].namespaced
            self.enqueue(f"{namespace_of(obj)}/{owner['name']}" if namespaced else owner["name"])

    def sync(self, key: str) -> None:
        """Reconcile one key, and retry it if the class raises an exception."""
        if not self.call(self.program.reconcile, key):
            self.queue.failed[key] = None

    def call(self, method: Callable[..., Any], *args: Any) -> bool:
        """Call a method of the class and send its writes.

        Return False if it raises an exception.
        """
        api = Api(self)
        try:
            method(api, *args)
        except Mistake as mistake:
            line = mistake.location[1] if mistake.location else None
            self.note(act=f"stopped with {mistake.problem}", error=mistake.problem, line=line)
            if mistake.error is None:
                # An exception does not count, because it is also the way to ask for a retry.
                self.note(mistake=str(mistake))
            self.process.reported = report_mistake(mistake, self.process.reported)
            return False
        except Exception as error:
            line = traceback.extract_tb(error.__traceback__)[-1].lineno
            message = f"{type(error).__name__}: {error}" if str(error) else type(error).__name__
            self.note(act=f"stopped with {message}", error=message, line=line)
            return False
        if api.writes:
            self.note(act=summarize_writes(api.writes))
            waiting = self.unsent.setdefault(self.key, [])
            waiting += [(write, self.process.world.decision) for write in api.writes]
            if len(waiting) == len(api.writes):
                self._send_next()
        return True

    def _send_next(self) -> None:
        """Send the next write as soon as the rate limit allows."""
        wait = self.process.reserve_request()
        if wait:
            if self.key:
                self.queue.hold(self.key)
            self.process.after(wait / SECOND, "send_on", self.name, self.key)
        else:
            self._send_write(*self.unsent[self.key][0])

    def send_on(self, key: str) -> None:
        """Send a write that the rate limit delayed."""
        self.key = key
        self._send_write(*self.unsent[key][0])
        if key:
            self.queue.release(key)
        self.key = ""

    def _send_write(self, write: QueuedWrite, decision: Obj | None) -> None:
        kind_info = self.rows.get(write.kind) or resolve_kind(write.kind)
        namespace = write.namespace if kind_info.namespaced else ""
        object_key = f"{namespace}/{write.name}" if namespace else write.name
        opened = self._track_request(
            "sent", (), get_informer_key(kind_info), object_key if write.verb == "delete" else ""
        )
        headers = self.process.patch_headers[MERGE_PATCH] if write.verb == "patch" else None
        self.process.request(
            METHODS[write.verb],
            build_url(kind_info, namespace, write.name, write.subresource),
            body=write.body,
            headers=headers,
            decision=decision,
            **opened,
        )

    def sent(self, response: Response) -> None:
        """Send the next write, unless the previous one was rejected."""
        waiting = self.unsent[self.key]
        del waiting[0]
        if self.key and not (response.ok or response.status == 404):
            waiting.clear()
        if waiting:
            self._send_next()
        else:
            del self.unsent[self.key]


class Operator(ElectedProcess):
    """The process that runs a user's class. With a `lease`, it runs only while it leads."""

    def __init__(
        self,
        name: str,
        program: type,
        *,
        servers: Sequence[str] = ("apiserver-1",),
        lease: str = "",
        loop: type[OperatorController] = OperatorController,
        is_simulated: bool = True,
    ) -> None:
        super().__init__(name, (loop,), servers=servers, agent=name.partition("/")[2])
        # A real operator would use a service account with a role for its kinds.
        self.groups = ("system:masters",)
        self.alone = False
        # A real cluster is never replayed, and its operators need real random numbers.
        self.is_simulated = is_simulated
        self.set_program(program, lease)

    def set_program(self, program: type, lease: str = "") -> None:
        """Set the class and Lease to use from the next start."""
        self.program: Any = program
        self.reported: tuple[str, ...] = ()
        self.lease_name, self.elects = lease, bool(lease)

    def start(self) -> None:
        # When the last permitted request would have been sent at a steady rate.
        self.paced_ns = 0
        super().start()

    def reserve_request(self) -> int:
        """Reserve a request with the rate limiter, and return its delay in nanoseconds."""
        self.paced_ns = max(self.paced_ns, self.now) + SECOND // QPS
        return max(0, self.paced_ns - self.now - BURST * SECOND // QPS)

    def send_on(self, controller: str, key: str) -> None:
        """Send a request whose rate limit delay has expired."""
        loop = self.controllers[controller]
        assert isinstance(loop, OperatorController)
        loop.send_on(key)

    @staticmethod
    def tell(event: Event) -> str:
        return narration.describe_operator_event(event)


def find_builtin_kind(kind: str) -> Kind | None:
    """Return the built-in kind with this name, or None."""
    return next(
        (kind_info for kind_info in kinds.ALL if kind_info.kind == kind and kind_info.stored), None
    )


def get_informer_key(row: Kind) -> str:
    """Return the key under which a process stores the informer for a kind."""
    return row.plural if kinds.find(row.api_version, row.kind) else get_custom_informer_key(row)


def validate_controller(program: Any) -> str:
    """Return a message explaining why `program` is not a valid controller, or "" if it is."""
    kind_names = getattr(program, "kinds", None)
    methods = [getattr(program, name, None) for name in ("reconcile", "on_change")]
    if not isinstance(program, type) or not any(map(callable, methods)):
        return "a controller must be a class with a method reconcile(self, api, key)"
    if (
        not isinstance(kind_names, (tuple, list))
        or not kind_names
        or not all(type(k) is str for k in kind_names)
    ):
        return f'{program.__name__} needs kinds = ("Crew", "Pod"), with its primary kind first'
    try:
        call_function(program)
    except Mistake as mistake:
        return f"could not instantiate {program.__name__}(): {mistake.problem}"
    return ""
