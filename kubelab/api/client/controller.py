"""The control loop that all controllers share: observe, queue, compare and act.

A controller subscribes to informers. When an object changes, a handler adds the affected key to the
controller's work queue. `sync(key)` then compares the desired state with the cached state and sends
requests to close the gap. The loop is level-triggered: a key identifies what to reconcile, not what
happened, so missed or duplicate events are harmless.

A key remains in progress until all of its requests have completed and the caches reflect their
writes (`pending_writes.py` explains why). If the object changes in the meantime, the key is synced
again afterward. If a request fails, the key is retried with backoff.

Upstream: the controllers in k8s.io/kubernetes/pkg/controller and k8s.io/sample-controller.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from kubelab.api import kinds
from kubelab.api.client.client import Client, get_service_account_username
from kubelab.api.client.events import EventRecorder
from kubelab.api.client.informer import HandlerFilter, Informer
from kubelab.api.client.pending_writes import PendingWrites, Waiter
from kubelab.api.client.reasons import IDLE, REASONS
from kubelab.api.client.workqueue import RetryPolicy, WorkQueue
from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj, get, key_of
from kubelab.api.rest import Response
from kubelab.sim.kernel import SECOND, RoutineTimer
from kubelab.sim.records.metrics import Family, counter, gauge
from kubelab.sim.records.reason_names import DecisionReason, Reason
from kubelab.sim.records.reasons import DECISION_KEY, Subject
from kubelab.sim.templates import get_placeholders

# The statuses with which validation, RBAC, a quota or an admission rule refuses a request.
REFUSAL_CODES = (400, 403, 422)
DEFINITION = "apiextensions.k8s.io/v1/CustomResourceDefinition"
# Conflicts are routine, so the first retries of a key are not recorded as a hold.
MAX_QUIET_FAILURES = 2


def adds_only_zero_values(new: Any, old: Any) -> bool:
    """Check whether `new` differs from `old` only by added fields that have zero values."""
    if isinstance(new, dict) and isinstance(old, dict):
        added = (item for name, item in new.items() if name not in old)
        same = all(
            name in new and adds_only_zero_values(new[name], item) for name, item in old.items()
        )
        return same and not any(added)
    return bool(new == old)


def subject_of(obj: Obj) -> Subject:
    """Return the subject that names an object."""
    return Subject(obj["kind"], key_of(obj))


def get_custom_informer_key(row: Kind) -> str:
    """Return the informer key of a custom resource. It has no dots, which delimit reply paths."""
    return f"{row.plural}_{row.group.replace('.', '_')}"


class ControllerManager(Client):
    """A process that runs several controllers with shared informers."""

    # The names of controllers that are turned off, as with `--controllers=-name`.
    disabled: tuple[str, ...] = ()

    def __init__(
        self,
        name: str,
        controllers: Sequence[type[Controller]],
        *,
        servers: Sequence[str] = ("apiserver-1",),
        agent: str = "",
    ) -> None:
        super().__init__(name, servers=servers, agent=agent)
        self.kinds = tuple(controllers)

    def start(self) -> None:
        super().start()
        self.echoes = PendingWrites()
        self.controllers: dict[str, Controller] = {}
        self.run_controllers()

    def run_controllers(self) -> None:
        """Create and start the controllers."""
        for kind in self.kinds:
            if kind.name in self.disabled:
                continue
            controller = kind(self)
            self.controllers[controller.name] = controller
            controller.begin()

    def informer(self, kind: str) -> Informer:
        """Return the shared informer for a kind such as `v1/Pod`, starting it on first use."""
        existing = self.informers.get(kinds.get_by_qualified_name(kind).plural)
        return existing if existing is not None else self.inform(kind)

    def custom_informer(self, row: Kind) -> Informer:
        """Return the shared informer for a custom resource, starting it on first use."""
        key = get_custom_informer_key(row)
        existing = self.informers.get(key)
        if existing is None:
            existing = self.informers[key] = Informer(self, key, row)
            existing.begin()
        return existing

    def iter_served_kinds(self) -> Iterator[Kind]:
        """Yield the built-in kinds, and then the custom ones in their storage versions."""
        yield from kinds.ALL
        yield from filter(None, map(kinds.from_definition, self.informer(DEFINITION)))

    def find_kind(self, reference: Obj) -> Kind | None:
        """Look up the built-in or custom kind that a reference names, whatever its version."""
        wanted = reference.get("apiVersion", "").rpartition("/")[0], reference["kind"]
        return next(
            (one for one in self.iter_served_kinds() if (one.group, one.kind) == wanted), None
        )

    def drop_informer(self, key: str) -> None:
        """Stop the informer for a kind that is no longer served."""
        if self.informers.pop(key, None) is None:
            return
        for call_id, call in list(self.calls.items()):
            if call.reply.startswith(f"informers.{key}."):
                del self.calls[call_id]
                self.send(self.servers[self.server], "cancel_request", self.name, call_id)

    def informed(self, informer: str) -> None:
        """Start the work queue of each controller whose caches have all synced."""
        for controller in self.controllers.values():
            controller.queue.start_if_synced()

    def heard(self, informer: Informer, key: str) -> None:
        """Release the keys that were waiting for this change, and a deleted object's holds."""
        if key not in informer.store:
            self.release(Subject(informer.kind.kind, key))
        waiters = self.echoes.pop_satisfied_waiters(informer, (key,))
        if waiters:
            self._release_waiters(waiters)

    def relisted(self, informer: str) -> None:
        """Release the keys whose writes are included in a new list."""
        cache = self.informers[informer]
        self._release_waiters(self.echoes.pop_relisted_waiters(cache))
        for holder, subject in list(self.world.holds.open):
            if (holder, subject.kind) == (self.name, cache.kind.kind):
                if subject.key not in cache.store:
                    self.release(subject)

    def _release_waiters(self, waiters: list[Waiter]) -> None:
        for controller, key in waiters:
            self.controllers[controller].queue.release(key)

    def collect_metrics(self) -> list[Family]:
        queues = [({"name": name}, one.queue) for name, one in self.controllers.items()]
        depths = ((name, len(queue) + len(queue.dirty)) for name, queue in queues)
        adds = ((name, queue.add_count) for name, queue in queues)
        retries = ((name, queue.retry_count) for name, queue in queues)
        return [
            *super().collect_metrics(),
            gauge("workqueue_depth", "Keys that are waiting to be synced.", depths),
            counter("workqueue_adds_total", "Keys that were queued.", adds),
            counter("workqueue_retries_total", "Failed syncs that were retried.", retries),
        ]

    def sync(self, controller: str, key: str) -> None:
        """Sync one key of one controller."""
        self.controllers[controller].work(key)

    def requeue(self, controller: str, key: str) -> None:
        """Add a delayed key to its queue when its timer fires."""
        self.note(controller=controller, key=key)
        self.controllers[controller].queue.on_delay_expired(key)

    def routine(self, verb: str, args: tuple[Any, ...]) -> RoutineTimer | None:
        return self.controllers[args[0]].routine(args[1]) if verb == "requeue" else None

    def awaits(self, verb: str, args: tuple[Any, ...]) -> bool:
        """Check whether settling must wait for a timer, however far in the future it is."""
        return verb == "requeue" and self.controllers[args[0]].awaits(args[1])

    def passed(self, verb: str, args: tuple[Any, ...], turns: int, due: int) -> None:
        self.controllers[args[0]].passed(args[1], due)

    def on_wake(self, gap_ns: int) -> None:
        for controller in self.controllers.values():
            controller.on_wake(gap_ns)

    def on_fault(self) -> None:
        for controller in self.controllers.values():
            controller.on_fault()


class Controller:
    """The base class for control loops.

    Subclasses set `name`, subscribe to informers in `begin` and implement `sync`. `account` is the
    kube-system service account that the controller writes as. If it is empty, the controller uses
    the identity of the process. The process lists and watches on behalf of all its controllers.
    """

    name = ""
    account = ""
    # The kind of object that the keys refer to.
    subject_kind = ""
    retries = RetryPolicy()

    def __init__(self, process: ControllerManager) -> None:
        self.process = process
        self.queue = WorkQueue(process, self.name, self.retries)
        self.user = get_service_account_username(self.account)
        self.recorder = EventRecorder(process, self.event_source(), user=self.user)
        self.needs: list[Informer] = []
        # The current key, while `sync` or one of its reply callbacks is running.
        self.key = ""
        # The subjects and slots that each key holds, and those that its sync has not renewed yet.
        self._holds: dict[str, dict[tuple[Subject, str], None]] = {}
        self._stale_holds: dict[str, dict[tuple[Subject, str], None]] = {}
        # The last failed response of each key that is in progress.
        self._failures: dict[str, Response] = {}

    def event_source(self) -> str:
        """Return the component name that this controller's Events report as their source."""
        return f"{self.name}-controller"

    # Methods for subclasses to override or call.

    def begin(self) -> None:
        """Subscribe to informers, as in `self.pods = self.watch("v1/Pod", "on_pod")`."""

    def sync(self, key: str) -> None:
        """Reconcile the current state of one key with its desired state."""
        raise NotImplementedError

    def routine(self, key: str) -> RoutineTimer | None:
        """Return the schedule of a periodic key, or None (see `sim/running/time_skip.py`)."""
        return None

    def awaits(self, key: str) -> bool:
        """Check whether a delayed key is one-time work to wait for (`sim/running/settling.py`)."""
        return False

    def passed(self, key: str, due: int) -> None:
        """Account for skipped syncs of a periodic key. The next sync is at `due`."""

    def on_wake(self, gap_ns: int) -> None:
        """Account for a suspend, during which no component ran."""

    def on_fault(self) -> None:
        """Update the holds after a fault or a repair."""

    def watch(self, kind: str, handler: str = "", only: HandlerFilter | None = None) -> Informer:
        """Return the shared informer for a kind, and call `handler(old, new)` on each change.

        No key is synced until all the informers requested here have completed their initial list.
        """
        informer = self.process.informer(kind)
        self.needs.append(informer)
        if handler:
            informer.add_event_handler(f"controllers.{self.name}.{handler}", only)
        return informer

    def enqueue(self, key: str) -> None:
        """Add a key to the work queue."""
        self.queue.add(key)

    def enqueue_after(self, key: str, seconds: float, *, background: bool | None = None) -> None:
        """Add a key to the work queue after a delay."""
        self.queue.add_after(key, seconds, background=background)
        if not self.account:
            # A user's controller does not say what it waits for.
            self._hold_until_requeued(key, Reason.REQUEUE)

    def hold(
        self,
        reason: str,
        delay: float = 0,
        /,
        *,
        subject: Subject | None = None,
        key: str = "",
        **details: Any,
    ) -> None:
        """Record why the current key's object waits, and for how many seconds.

        The hold ends with the next sync of the key that does not record it again. See
        `Component.hold` for the details.
        """
        if delay:
            details["until_ns"] = self.process.now + round(delay * SECOND)
        subject, slot = subject or self.get_subject(), details.pop("slot", reason)
        self._holds.setdefault(key or self.key, {})[subject, slot] = None
        self.process.hold(subject, reason, controller=self.name, slot=slot, **details)

    def _hold_until_requeued(self, key: str, reason: str, **values: object) -> None:
        current, self.key = self.key, key
        subject, self.key = self.get_subject(), current
        until_ns, timer, _ = self.queue.delayed.get(key, (0, None, None))
        if reason == Reason.REQUEUE:
            self.process.hold(subject, reason, until_ns=until_ns, timer=timer, controller=self.name)
        else:
            self.hold(reason, subject=subject, key=key, until_ns=until_ns, slot=self.name, **values)

    def on_key_done(self, key: str, has_failed: bool) -> None:
        """Record why a sync has failed, and end the holds that it has not renewed."""
        response = self._failures.pop(key, None)
        if has_failed:
            code, message = (response.status, response.message) if response else (0, "")
            if code in REFUSAL_CODES:
                self._hold_until_requeued(key, Reason.REFUSED, code=code, message=message)
            elif self.queue.failures.get(key, 0) > MAX_QUIET_FAILURES:
                self._hold_until_requeued(key, Reason.RETRY, code=code, message=message)
        for place in self._stale_holds.pop(key, ()):
            if place not in self._holds.get(key, ()):
                self.process.release(*place)

    def retry(self) -> None:
        """Mark the current sync as failed, so that its key is retried with backoff."""
        self.queue.failed[self.key] = None

    def note(self, **detail: Any) -> None:
        """Add fields to the detail of the event being handled."""
        if "controller" not in self.process.world.detail:
            self.process.note(controller=self.name, key=self.key)
        self.process.note(**detail)
        if detail.get("act") == IDLE:
            self.process.world.decision = None
            self.process.world.detail.pop(DECISION_KEY, None)
        elif "act" in detail:
            has_states = {"desired", "current"} <= self.process.world.detail.keys()
            reason = "noted-difference" if has_states else "noted"
            # A subclass of the user's may have a method of the same name.
            Controller.decide(self, reason, act=str(detail["act"]))

    def get_actor(self) -> str:
        """Return the name under which this controller's decisions are recorded."""
        return self.name

    def get_subject(self) -> Subject:
        """Return the object that the current key refers to."""
        return Subject(self.subject_kind, self.key)

    def decide(self, reason: str, /, **values: object) -> None:
        """Record why the controller acts. The decision includes the notes that its row mentions."""
        self.note()
        noted = self.process.world.detail
        for name in get_placeholders(REASONS[reason].sentence):
            if name in noted and name != "key":
                values.setdefault(name, noted[name])
        self.process.decide(self.get_subject(), reason, self.get_actor(), **values)

    def decide_also(self, reason: str, /, **values: object) -> None:
        """Record one of several decisions in a sync. The event's `act` lists them all."""
        noted = self.process.world.detail
        earlier = noted.get("act", IDLE)
        self.decide(reason, **values)
        if earlier != IDLE:
            noted["act"] = f"{earlier}, {noted['act']}"

    def build_decision(self, reason: str, /, **values: object) -> Obj:
        """Return the `decision` for a routine request, which is not the point of the sync."""
        return self.process.build_decision(self.get_subject(), reason, self.get_actor(), **values)

    # Requests that keep the current key in progress until they complete.

    def create(self, obj: Obj, reply: str = "", *context: Any, **options: Any) -> None:
        """Create an object, and pass the response to the method `reply(response, *context)`."""
        plural = kinds.get_by_kind(obj["apiVersion"], obj["kind"]).plural
        self.process.create(obj, **self._track_request(reply, context, plural), **options)

    def update(
        self, obj: Obj, reply: str = "", *context: Any, subresource: str = "", **options: Any
    ) -> None:
        """Replace an object with a PUT request."""
        plural = kinds.get_by_kind(obj["apiVersion"], obj["kind"]).plural
        self.process.update(
            obj, subresource, **{**self._track_request(reply, context, plural), **options}
        )

    def update_status(self, obj: Obj, reply: str = "", *context: Any, **options: Any) -> None:
        """Replace the status subresource of an object.

        A status restored from an older version may lack fields. The write is skipped if it would
        only add them with zero values.
        """
        if getattr(self.process, "restored", False):
            kind_info = kinds.get_by_kind(obj["apiVersion"], obj["kind"])
            cached = self.process.informers[kind_info.plural].get(key_of(obj))
            if adds_only_zero_values(obj.get("status"), get(cached, "status")):
                self.note(act=IDLE)
                return
        self.update(obj, reply, *context, subresource="status", **options)

    def report_status(self, obj: Obj, reply: str = "") -> None:
        """Write a status that only reports on other objects, whatever the sync has decided."""
        self.update_status(obj, reply, decision=self.build_decision(DecisionReason.REPORT_STATUS))

    def patch(
        self,
        kind: str,
        namespace: str,
        name: str,
        patch: Any,
        reply: str = "",
        *context: Any,
        subresource: str = "",
        **options: Any,
    ) -> None:
        """Patch an object, using a strategic merge patch unless `style` selects another type."""
        request_options = self._track_request(
            reply, context, kinds.get_by_qualified_name(kind).plural
        )
        self.process.patch(kind, namespace, name, patch, subresource, **request_options, **options)

    def delete(
        self, kind: str, namespace: str, name: str, reply: str = "", *context: Any, **options: Any
    ) -> None:
        """Delete an object. It is not an error if the object no longer exists."""
        key = f"{namespace}/{name}" if namespace else name
        request_options = self._track_request(
            reply, context, kinds.get_by_qualified_name(kind).plural, key
        )
        self.process.delete(kind, namespace, name, **request_options, **options)

    def request(
        self, method: str, path: str, reply: str = "", *context: Any, **options: Any
    ) -> None:
        """Send an arbitrary request on behalf of the current key."""
        self.process.request(method, path, **self._track_request(reply, context), **options)

    def _track_request(
        self, reply: str, context: tuple[Any, ...], informer: str = "", doomed: str = ""
    ) -> dict[str, Any]:
        """Hold the current key, and return the user and callback options for a request.

        `informer` names the cache that must observe the write. For a deletion, `doomed` is the key
        of the deleted object.
        """
        if self.key:
            self.queue.hold(self.key)
        world = self.process.world
        if world.decision is None or world.decision["actor"] != self.get_actor():
            world.decision = self.build_decision("reconcile")
        return {
            "reply": f"controllers.{self.name}.answered",
            "context": (self.key, reply, context, informer, doomed, world.decision),
            "user": self.user,
        }

    def answered(
        self,
        response: Response,
        key: str,
        reply: str,
        context: tuple[Any, ...],
        informer: str = "",
        doomed: str = "",
        decision: Obj | None = None,
    ) -> None:
        """Pass a response to its callback, which continues the decision, then release the key.

        A failed request causes a retry, unless the callback returns True to indicate that it
        handled the failure.
        """
        self.key, self.process.world.decision = key, decision
        handled = getattr(self, reply)(response, *context) if reply else None
        gone = response.status == 404
        if key:
            if informer and (response.ok or (gone and doomed)):
                self._wait_for_cache(response, key, informer, doomed)
            has_failed = not (response.ok or handled or gone)
            if has_failed:
                self._failures[key] = response
            self.queue.release(key, failed=has_failed)
        self.key = ""

    def _wait_for_cache(self, response: Response, key: str, informer: str, doomed: str) -> None:
        """Hold the key until the cache reflects a completed write."""
        cache, echoes = self.process.informers.get(informer), self.process.echoes
        if cache is None or not cache.synced:
            return
        waiter = (self.name, key)
        if doomed:
            waits = echoes.await_deletion(cache, doomed, waiter)
        else:
            waits = echoes.await_write(cache, response.body, waiter)
        if waits:
            self.queue.hold(key)

    def work(self, key: str) -> None:
        """Process one key from the work queue."""
        self.key = key
        self.process.follows(self.queue.waiting.get(key))
        self.queue.hold(key)
        self.note(controller=self.name, key=key)
        if key in self._holds:
            self._stale_holds[key] = self._holds.pop(key)
        self.sync(key)
        self.queue.release(key)
        self.key = ""

    def ready(self) -> bool:
        """Check whether all the caches that this controller reads have synced."""
        return all(informer.synced for informer in self.needs)
