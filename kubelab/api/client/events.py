"""Record Events, the messages that components report to users about an object.

An Event has an object reference, a one-word reason and a message. Repeats increment the count of
the existing Event. Once ten Events within ten minutes differ only in their message, they are
combined into one. A source may write a burst of 25 Events of one type about one object, and then
one every five minutes. Excess Events are counted and reported with the next permitted write. A
failure to record an Event never fails the operation that it describes.

Upstream: k8s.io/client-go/tools/record (EventAggregator, eventLogger, EventSourceObjectSpamFilter)
and tools/events.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple
from zlib import crc32

from kubelab.api.objects import EMPTY, Obj, freeze
from kubelab.api.rest import Response
from kubelab.sim.host.cache import MAX_ENTRIES, evict_oldest
from kubelab.sim.kernel import SECOND, format_micro_timestamp, format_timestamp

if TYPE_CHECKING:
    from kubelab.api.client.client import Client

# The component that buffers the Events of a large cluster until they are requested.
BUFFER_COMPONENT = "kubelets"
AGGREGATE_MAX_EVENTS, AGGREGATE_INTERVAL_NS = 10, 600 * SECOND
COMBINED_PREFIX = "(combined from similar events): "
# The token bucket for each object and Event type: its size and refill interval.
BURST, REFILL_NS = 25, 300 * SECOND


class EventRecord(NamedTuple):
    """The name of a recorded Event, its count, and the time when it first occurred.

    `written` is False if rate limiting has prevented every write so far.
    """

    namespace: str
    name: str
    times: int
    since: str
    written: bool


class EventSource(NamedTuple):
    """The origin of an Event. `series` selects the events.k8s.io format."""

    component: str
    host: str
    series: bool
    process: str


class Occurrence(NamedTuple):
    """One occurrence of an Event, with the record of its earlier occurrences."""

    source: EventSource
    obj: Obj
    seen: EventRecord
    type: str
    reason: str
    message: str
    field_path: str
    action: str
    now_ns: int
    combined: bool


class EventRecorder:
    """An Event recorder for one component, such as `kubelet` or `deployment-controller`."""

    def __init__(
        self,
        client: Client,
        component: str,
        host: str = "",
        *,
        series: bool = False,
        user: str = "",
    ) -> None:
        self.client = client
        # The service account to write as, if it differs from the client's identity.
        self.user = user
        # The events.k8s.io format, which the scheduler uses, has an eventTime and a series.
        self.source = EventSource(component, host, series, client.name)
        self.seen: dict[tuple[str, ...], EventRecord] = {}
        # For each object and reason: the time of the latest message, and the recent messages.
        self.similar: dict[tuple[str, ...], tuple[int, tuple[str, ...]]] = {}
        # When the token bucket for each object and Event type will be full again.
        self.bucket_full_ns: dict[tuple[str, ...], int] = {}
        self.last_ns = 0
        self.offset_ns = crc32(f"{component}/{client.name}".encode()) % 50_000

    def event(
        self,
        obj: Obj,
        type_: str,
        reason: str,
        message: str,
        *,
        field_path: str = "",
        action: str = "",
    ) -> None:
        """Record an Event about `obj`. `type_` is `Normal` or `Warning`."""
        client, metadata, series = self.client, obj["metadata"], self.source.series
        client.note(event=f"{reason}: {message}")
        now = client.world.now
        object_id = metadata.get("uid") or metadata.get("name", "")
        aggregate_key: tuple[str, ...] = (object_id, type_, reason, field_path)
        if series:
            # In events.k8s.io, each resourceVersion counts as a separate object.
            aggregate_key = (*aggregate_key, metadata.get("resourceVersion") or "")
        # Aggregation ignores which container an Event refers to.
        combined = not series and self._should_aggregate(aggregate_key[:3], message, now)
        identity = (*aggregate_key[:3], COMBINED_PREFIX) if combined else (*aggregate_key, message)
        if combined:
            message = COMBINED_PREFIX + message
        before = self.seen.get(identity)
        if before is None:
            before = self._new_record(metadata, now)
            evict_oldest(self.seen, MAX_ENTRIES - 1)
        allowed = series or self._try_take_token((object_id, type_), now)
        seen = before._replace(times=before.times + 1, written=before.written or allowed)
        self.seen[identity] = seen
        if not allowed:
            return
        occurrence = Occurrence(
            self.source, obj, seen, type_, reason, message, field_path, action, now, combined
        )
        keeper: Any = client.world.components.get(BUFFER_COMPONENT)
        if keeper is not None and keeper.deferred.keep(client, occurrence, self.user):
            return
        if before.written:
            client.amend(
                "v1/Event", seen.namespace, seen.name, build_repeat_patch(occurrence), self.user
            )
        else:
            client.create(build_event(occurrence), user=self.user)

    def _new_record(self, metadata: Obj, now: int) -> EventRecord:
        """Create the record for a new Event, with a unique name.

        Two recorders can report on the same object in the same nanosecond, so each adds its own
        offset to the timestamp in the name.
        """
        self.last_ns = max(now + self.offset_ns, self.last_ns + 1)
        name = f"{metadata.get('name', '')}.{self.last_ns:x}"
        return EventRecord(
            metadata.get("namespace") or "default", name, 0, format_timestamp(now), False
        )

    def _try_take_token(self, budget: tuple[str, ...], now: int) -> bool:
        """Take a token from a bucket, or return False if the bucket is empty."""
        full_ns = max(self.bucket_full_ns.pop(budget, now), now)
        allowed = full_ns - now <= (BURST - 1) * REFILL_NS
        evict_oldest(self.bucket_full_ns, MAX_ENTRIES - 1)
        self.bucket_full_ns[budget] = full_ns + REFILL_NS if allowed else full_ns
        return allowed

    def _should_aggregate(self, aggregate_key: tuple[str, ...], message: str, now: int) -> bool:
        """Check whether enough similar messages arrived recently for them to be combined."""
        last_ns, messages = self.similar.pop(aggregate_key, (now, ()))
        if now - last_ns > AGGREGATE_INTERVAL_NS:
            messages = ()
        if message not in messages:
            messages = (*messages, message)
        should_aggregate = len(messages) >= AGGREGATE_MAX_EVENTS
        evict_oldest(self.similar, MAX_ENTRIES - 1)
        self.similar[aggregate_key] = (now, messages[:-1] if should_aggregate else messages)
        return should_aggregate

    def recorded(self, response: Response) -> None:
        """Ignore the response to an Event write."""


def build_repeat_patch(told: Occurrence) -> dict[str, Any]:
    """Return the patch for a repeated Event. A combined Event also gets the latest message."""
    count = told.seen.times
    patch: dict[str, Any] = {"count": count, "lastTimestamp": format_timestamp(told.now_ns)}
    if told.source.series:
        patch = {
            "series": {"count": count, "lastObservedTime": format_micro_timestamp(told.now_ns)}
        }
    return {**patch, "message": told.message} if told.combined else patch


def build_event(told: Occurrence) -> Obj:
    """Build the Event object for a first occurrence."""
    obj, source, metadata = told.obj, told.source, told.obj["metadata"]
    involved = {
        "kind": obj["kind"],
        "namespace": metadata.get("namespace"),
        "name": metadata.get("name"),
        "uid": metadata.get("uid"),
        "apiVersion": obj["apiVersion"],
        "resourceVersion": metadata.get("resourceVersion"),
        "fieldPath": told.field_path,
    }
    body: dict[str, Any] = {
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": Obj(name=told.seen.name, namespace=told.seen.namespace),
        "involvedObject": Obj({key: value for key, value in involved.items() if value}),
        "reason": told.reason,
        "message": told.message,
        "type": told.type,
        # Upstream rebuilds a combined Event from its parts and omits this field.
        "reportingComponent": "" if told.combined else source.component,
    }
    if source.series:
        body |= {
            "eventTime": format_micro_timestamp(told.now_ns),
            "reportingInstance": f"{source.component}-{source.process}",
            "action": told.action,
            "firstTimestamp": None,
            "lastTimestamp": None,
            "source": EMPTY,
        }
    else:
        origin = Obj(component=source.component)
        if source.host:
            origin = Obj(origin, host=source.host)
        body |= {
            "source": origin,
            "firstTimestamp": told.seen.since,
            "lastTimestamp": format_timestamp(told.now_ns),
            "count": told.seen.times,
            "eventTime": None,
            "reportingInstance": source.host,
        }
    return freeze(body)  # type: ignore[no-any-return]
