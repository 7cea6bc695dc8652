"""Defer writing the Events of a large cluster until a client reads them.

Each pod start produces six Events, which account for half of all writes, yet in a cluster of a
thousand nodes almost none are ever read. They are therefore buffered here. Before a request to get,
list or watch Events reaches the API server, the matching Events are written with their original
timestamps. Once a client has started a watch, Events are written immediately.

Invariant: API clients see the same Events as they would in a small cluster, except that the
resourceVersions are later. Buffered Events are not visible to a client that reads etcd directly.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.api.client.events import Occurrence, build_event, build_repeat_patch
from kubelab.api.kinds import get_by_qualified_name
from kubelab.api.objects import EMPTY, Obj, merge_fields, name_of
from kubelab.api.rest import Request, Response, build_url
from kubelab.sim.kernel import SECOND
from kubelab.sim.log import AppendOnlyLog

if TYPE_CHECKING:
    from kubelab.api.client.sharedinformers import SharedInformers

# How long the API server retains Events.
EVENT_TTL_NS = 3600 * SECOND
# The metadata fields that an Event copies from its object.
REFERENCE_FIELDS = ("name", "namespace", "uid", "resourceVersion")
# The field selectors for the Events of one object, in core/v1 and events.k8s.io.
OBJECT_NAME_SELECTORS = ("involvedObject.name", "regarding.name")


class BufferedEvent(NamedTuple):
    """A buffered occurrence, with the author, user and headers to write it with."""

    told: Occurrence
    user: str
    headers: Obj
    author: str


class PendingRequest(NamedTuple):
    """A delayed request for Events, and the number of writes that must complete before it."""

    client: str
    server: str
    call_id: int
    request: Request
    left: int


def _merge_occurrences(first: BufferedEvent, last: BufferedEvent) -> Obj:
    event = build_event(first.told)
    return event if last is first else merge_fields(event, **build_repeat_patch(last.told))


class DeferredEvents:
    """A buffer of Events that no client has requested yet."""

    def __init__(self, shared: SharedInformers) -> None:
        self.shared = shared
        self.kept: AppendOnlyLog[BufferedEvent] = AppendOnlyLog()
        # Names of Events that were written while others from the same period remain buffered.
        self.written: dict[str, None] = {}
        # All Events recorded up to this time have been written.
        self.written_ns = 0
        self.watched = False
        # The most recently referenced object, and its trimmed copy.
        self.last_named: tuple[Obj, Obj] = (EMPTY, EMPTY)
        self.waiting: dict[int, PendingRequest] = {}
        self.last = 0

    def keep(self, client: Any, told: Occurrence, user: str, author: str = "") -> bool:
        """Buffer an occurrence, or return False if it must be written immediately."""
        name, repeated = told.seen.name, told.seen.times > 1
        if self.watched or (repeated and self._is_written(name)):
            return False
        links, server = self.shared.world.links, client.servers[client.server]
        if not repeated and links.groups and links.is_partitioned(client.name, server):
            self.written[name] = None
            return False
        obj = self.trim_object(told.obj)
        told = told if told.obj is obj else told._replace(obj=obj)
        self.kept.append(BufferedEvent(told, user, client.headers, author or client.name))
        return True

    def trim_object(self, obj: Obj) -> Obj:
        """Trim an object to the fields that an Event refers to, to save memory."""
        if obj is not self.last_named[0] and obj is not self.last_named[1]:
            kept = {
                name: obj["metadata"][name] for name in REFERENCE_FIELDS if name in obj["metadata"]
            }
            head = {"apiVersion": obj["apiVersion"], "kind": obj["kind"]}
            self.last_named = obj, Obj({**head, "metadata": Obj(kept)})
        return self.last_named[1]

    def _is_written(self, name: str) -> bool:
        return name in self.written or int(name.rpartition(".")[2], 16) <= self.written_ns

    def flush_for_request(self, client: str, server: str, call_id: int, request: Request) -> None:
        """Write the Events that a request selects, then forward it to the API server."""
        entries = self._take_matching(request)
        self.last += 1
        self.waiting[self.last] = PendingRequest(client, server, call_id, request, len(entries))
        self.shared.note(client=client, events=len(entries))
        for first, last in entries:
            path = build_url(get_by_qualified_name("v1/Event"), first.told.seen.namespace)
            self.shared.request(
                "POST",
                path,
                body=_merge_occurrences(first, last),
                headers=first.headers,
                user=first.user,
                reply="deferred.on_event_written",
                context=(self.last,),
                meant_ns=first.told.now_ns,
                author=first.author,
            )
        if not entries:
            self._forward_request(self.last)

    def list_unwritten(self, now_ns: int) -> list[tuple[int, Obj]]:
        """Return the buffered Events that have not expired, with the times of their creation."""
        series: dict[str, list[BufferedEvent]] = {}
        for entry in self.kept:
            name = entry.told.seen.name
            if entry.told.now_ns > now_ns - EVENT_TTL_NS and name not in self.written:
                series.setdefault(name, []).append(entry)
        return [
            (row[0].told.now_ns, _merge_occurrences(row[0], row[-1])) for row in series.values()
        ]

    def on_event_written(self, response: Response, number: int) -> None:
        """Count a completed write, even one that failed because its namespace was deleted."""
        waiting = self.waiting[number]
        self.waiting[number] = waiting._replace(left=waiting.left - 1)
        if waiting.left == 1:
            self._forward_request(number)

    def _forward_request(self, number: int) -> None:
        client, server, call_id, request, _ = self.waiting.pop(number)
        self.shared.world.send(client, server, "request", (client, call_id, request))

    def _take_matching(self, request: Request) -> list[tuple[BufferedEvent, BufferedEvent]]:
        """Take the Events that a request selects, as pairs of first and last occurrence."""
        watches = request.query.get("watch") in ("true", "1")
        selected = str(request.query.get("fieldSelector", "")).split(",")
        terms = dict(term.partition("=")[::2] for term in selected)
        object_name = next((terms[field] for field in OBJECT_NAME_SELECTORS if field in terms), "")
        _, _, place = request.path.partition("/namespaces/")
        namespace, _, name = place.partition("/events")
        everything = watches or not (object_name or namespace)
        oldest = self.shared.now - EVENT_TTL_NS
        matching: dict[str, tuple[BufferedEvent, BufferedEvent]] = {}
        for entry in self.kept:
            told = entry.told
            key = told.seen.name
            wanted = everything or (
                told.seen.namespace == (namespace or told.seen.namespace)
                and (not object_name or name_of(told.obj) == object_name)
                and (not name or key == name[1:])
            )
            if wanted and told.now_ns > oldest and key not in self.written:
                matching[key] = (matching[key][0] if key in matching else entry, entry)
        self.watched = self.watched or watches
        if everything:
            times = [int(entry.told.seen.name.rpartition(".")[2], 16) for entry in self.kept]
            self.written_ns = max([self.written_ns, *times])
            self.kept, self.written = AppendOnlyLog(), {}
        else:
            self.written.update(dict.fromkeys(matching))
        return list(matching.values())
