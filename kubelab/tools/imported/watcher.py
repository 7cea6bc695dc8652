"""Watch a real cluster, with one thread per resource feeding a shared inbox.

Each watch starts at the resourceVersion of the initial list, and resumes from the last version it
saw when the server closes it. Lost connections are retried indefinitely. If the version has
expired, the resource is listed again, which leaves a gap in the history.

Upstream: client-go's tools/cache/reflector.go.
"""

from __future__ import annotations

import json
import os
import random
import socket
import threading
import time
from collections import deque
from collections.abc import Iterator
from contextlib import suppress
from typing import Any, NamedTuple

from kubelab.tools.imported.reader import (
    EXPIRED,
    ReadResult,
    ServedResource,
    check_and_redact,
    list_resource,
)
from kubelab.tools.imported.server import (
    ReadOnlyClient,
    RequestRefusedError,
    UnreadableClusterError,
    describe_connection_error,
)
from kubelab.tools.kubeconfig.loader import ConfigError
from kubelab.tools.kubeconfig.transport import Transport

# The range of watch timeouts, as in client-go.
MIN_WATCH_SECONDS, MAX_WATCH_SECONDS = 300, 600
# The initial and maximum delay between reconnection attempts, in seconds.
INITIAL_BACKOFF_SECONDS, MAX_BACKOFF_SECONDS = 0.5, 30.0
# Related events reach all threads within this time.
BATCH_SECONDS = 0.05
# A watch that ends sooner than this counts as a failure.
BRIEF_SECONDS = 1


class WatchEvent(NamedTuple):
    """An event from a watch.

    `object` is the object for ADDED, MODIFIED and DELETED, all objects of the resource for GAP, the
    reason for LOST and REFUSED, and None for BACK.
    """

    type: str
    resource: ServedResource
    object: Any
    # The object's resourceVersion and the manager that wrote it.
    version: str = ""
    writer: str = ""


class WatchRunner:
    """Runs the watches until `stop` is called, appending their events to `inbox`."""

    def __init__(self, server: ReadOnlyClient, found: ReadResult) -> None:
        self.server, self.version = server, found.dump.version
        # The kinds that could not be read.
        self.unread = found.dump.refused
        self.scoped = found.dump.scoped
        # Leases are not watched, because heartbeats are not interesting.
        kept = {one: text for one, text in found.versions.items() if one.kind != "Lease"}
        self.versions: dict[ServedResource, str] = kept
        self.inbox: deque[WatchEvent] = deque()
        self.news = threading.Event()
        self.ending = threading.Event()
        # The resources whose watches are currently disconnected.
        self.away: dict[ServedResource, str] = {}
        self.lock = threading.Lock()
        # The resources that the server refuses to watch. Each is reported once.
        self.refused: dict[ServedResource, str] = {}
        # The file descriptor of each open watch, so that `stop` can interrupt it.
        self.open: dict[ServedResource, int] = {}

    def start(self) -> None:
        """Start all watches."""
        for resource in self.versions:
            name = f"watch {resource.name}"
            threading.Thread(
                target=self._watch_resource, args=(resource,), name=name, daemon=True
            ).start()

    def stop(self) -> None:
        """Stop all watches."""
        self.ending.set()
        self.news.set()
        for number in list(self.open.values()):
            # Shutting down the socket interrupts a blocked read, whereas closing it would block.
            with suppress(OSError), socket.socket(fileno=os.dup(number)) as line:
                line.shutdown(socket.SHUT_RDWR)

    def post_event(self, *told: Any) -> None:
        """Add an event to the inbox."""
        self.inbox.append(WatchEvent(*told))
        self.news.set()

    def await_news(self, seconds: float) -> None:
        """Wait for the next event, then briefly for related events from other threads."""
        if self.news.wait(seconds):
            self.news.clear()
            time.sleep(BATCH_SECONDS)

    def take_batch(self) -> deque[WatchEvent]:
        """Remove a batch of consecutive object changes, or one other event, from the inbox.

        The threads receive events concurrently, so the batch is sorted by resourceVersion to
        restore etcd's order.
        """
        batch: list[WatchEvent] = []
        while self.inbox and (not batch or (self.inbox[0].version and batch[-1].version)):
            batch.append(self.inbox.popleft())
        return deque(sorted(batch, key=lambda told: int(told.version or 0)))

    def _watch_resource(self, resource: ServedResource) -> None:
        """Watch one resource, reconnecting as needed. This runs in its own thread."""
        pause = INITIAL_BACKOFF_SECONDS
        while not self.ending.is_set():
            began = time.monotonic()
            try:
                for event in self._iter_events(resource):
                    self._handle_event(resource, event)
            except RequestRefusedError as error:
                if error.code == EXPIRED:
                    self._relist(resource)
                elif resource not in self.refused:
                    self.refused[resource] = f"{error.code}: {error.message}"
                    self.post_event("REFUSED", resource, self.refused[resource])
            except (UnreadableClusterError, ConfigError) as error:
                self._on_disconnected(resource, str(error))
            except OSError as error:
                self._on_disconnected(resource, describe_connection_error(self.server.url, error))
            except (AttributeError, KeyError, TypeError, ValueError, RecursionError):
                self._on_disconnected(resource, f"{self.server.url} sent an invalid watch event")
            if time.monotonic() - began > BRIEF_SECONDS:
                pause = INITIAL_BACKOFF_SECONDS
            else:
                # The server is unreachable or closed the watch immediately, so back off.
                self.ending.wait(pause * (1 + random.random()))
                pause = min(2 * pause, MAX_BACKOFF_SECONDS)

    def _iter_events(self, resource: ServedResource) -> Iterator[dict[str, Any]]:
        """Yield the events of one watch.

        Raises RequestRefusedError, OSError, ConfigError or a parsing error.
        """
        seconds = random.randint(MIN_WATCH_SECONDS, MAX_WATCH_SECONDS)
        transport = Transport(self.server.cluster, self.server.user, seconds + 30)
        path = (
            f"{resource.path}?watch=true&allowWatchBookmarks=true&timeoutSeconds={seconds}"
            f"&resourceVersion={self.versions[resource]}"
        )
        headers = {**self.server.build_headers(), "Accept-Encoding": "identity"}
        _, response = transport.request("GET", path, None, headers)
        with response:
            if response.status != 200:
                form = response.headers.get("Content-Type") or ""
                self.server.decode_response(response.status, form, response.read())
            self.open[resource] = response.fileno()
            self._on_connected(resource)
            try:
                for line in response:
                    event = json.loads(line)
                    if event["type"] == "ERROR":
                        status = event["object"]
                        raise RequestRefusedError(status.get("code", 0), status.get("message", ""))
                    yield event
            finally:
                self.open.pop(resource, None)

    def _handle_event(self, resource: ServedResource, event: dict[str, Any]) -> None:
        """Handle one watch event."""
        obj = event["object"]
        self.versions[resource] = str(obj["metadata"]["resourceVersion"])
        if event["type"] != "BOOKMARK":
            version, writer = (
                self.versions[resource],
                get_last_manager(obj["metadata"].get("managedFields")),
            )
            obj = {**obj, "apiVersion": resource.api_version, "kind": resource.kind}
            obj = check_and_redact(obj, self.server.marks)
            self.post_event(event["type"], resource, obj, version, writer)

    def _relist(self, resource: ServedResource) -> None:
        """List a resource again after its watch expired."""
        server = ReadOnlyClient(self.server.cluster, self.server.user)
        server.marks = self.server.marks
        try:
            items, self.versions[resource] = list_resource(server, resource)
        except (UnreadableClusterError, RequestRefusedError) as error:
            self._on_disconnected(resource, str(error))
            return
        finally:
            server.close()
        self._on_connected(resource)
        self.post_event("GAP", resource, items)

    # Connection state.

    def _on_disconnected(self, resource: ServedResource, why: str) -> None:
        if self.ending.is_set():
            return
        with self.lock:
            first, self.away[resource] = not self.away, why
        if first:
            self.post_event("LOST", resource, why)

    def _on_connected(self, resource: ServedResource) -> None:
        if resource in self.away:
            with self.lock:
                del self.away[resource]
                last = not self.away
            if last:
                self.post_event("BACK", resource, None)


def get_last_manager(entries: Any) -> str:
    """Return the last manager in `managedFields`, including status writers."""
    rows = [
        (row.get("time") or "", at, row.get("manager") or "")
        for at, row in enumerate(entries or ())
    ]
    return str(max(rows)[2]) if rows else ""
