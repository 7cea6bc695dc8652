"""A connection to a real etcd through its JSON gateway, with one socket for calls and one for a
watch.

Every request is numbered and its response is recorded. A replay of the past therefore receives the
original responses and never contacts the server. Outages are reported on stderr. An unavailable
server is retried at most five times per second, however fast the simulation runs, and less often if
the attempts time out.

Large results are split up: keys are read in pages that fit into a message, and watch events arrive
in fragments. Multiple endpoints, TLS and authentication are not supported.

Upstream: go.etcd.io/etcd/client/v3.
"""

from __future__ import annotations

import http.client
import json
import select
import sys
import time
import weakref
from dataclasses import dataclass
from typing import Any, NamedTuple

from kubelab.control_plane.etcd import records
from kubelab.control_plane.etcd.records import Failure, KeyValue, ResponseHeader
from kubelab.control_plane.etcd.remote.gateway import METHODS, from_json, to_json

REQUEST_TIMEOUT_SECONDS = 10
# The timeout of a probe while the server is unavailable, and the delay after a slow probe.
PROBE_TIMEOUT_SECONDS = 1
SLOW_PROBE_DELAY_SECONDS = 2
MIN_PROBE_INTERVAL_SECONDS = 0.2
PAGE_KEYS = 500
# gRPC status codes: the server is unreachable or has no leader, the message is too large, and the
# revision is out of range.
UNAVAILABLE, EXHAUSTED, OUT_OF_RANGE = 14, 8, 11
# Codes that leave the outcome of a call unknown: canceled, deadline exceeded and unavailable.
AMBIGUOUS_CODES = (1, 4, UNAVAILABLE)
INTERRUPTED = Failure(UNAVAILABLE, "the call was interrupted")
EVERYTHING = {"key": "AA==", "range_end": "AA=="}

# How etcd refuses a client that sends no credentials.
AUTHENTICATION_REQUIRED = "user name is empty"


class KeyspaceSnapshot(NamedTuple):
    """All keys at one revision."""

    header: ResponseHeader
    kvs: tuple[KeyValue, ...]


class Connection:
    """The sockets to one server, and the responses recorded so far."""

    def __init__(self, address: str) -> None:
        self.address = address
        self.asked = 0
        self.answers: dict[int, Any] = {}
        self.failed = self.rests_until = 0.0
        self.missed = False
        self.calls = http.client.HTTPConnection(address, timeout=REQUEST_TIMEOUT_SECONDS)
        self.watch: http.client.HTTPResponse | None = None
        # The open connections, which are closed by `close` or when this object is garbage
        # collected.
        self.open: list[Any] = [self.calls]
        weakref.finalize(self, close, self.open)

    def replay_or_request(self, number: int, what: str, *args: Any) -> Any:
        """Return the recorded response to request `number`, or perform the request if it is new."""
        if number > self.asked:
            self.asked = number
            self.answers[number] = getattr(self, what)(*args)
        return self.answers.get(number, INTERRUPTED)

    def close(self) -> None:
        """Close all connections. The next call reconnects."""
        close(self.open)
        self.watch = None

    def call(self, method: str, request: Any, seconds: float = REQUEST_TIMEOUT_SECONDS) -> Any:
        """Send a request and return the response or a failure. Code 14 means that it may have been
        lost.
        """
        path, kind = METHODS[method]
        status, data = self._post(path, to_json(request), seconds)
        if status != 200:
            return Failure(data.get("code", 2), data.get("message") or data.get("error", ""))
        return from_json(kind, data.get("result", data))

    def _post(self, path: str, body: Any, seconds: float) -> tuple[int, Any]:
        calls = self.calls
        if calls.sock is not None and select.select([calls.sock], [], [], 0)[0]:
            # The server has closed the idle connection, so do not reuse it.
            calls.close()
        calls.timeout = seconds
        if calls.sock is not None:
            calls.sock.settimeout(seconds)
        try:
            calls.request("POST", path, json.dumps(body))
            response = calls.getresponse()
            data = json.loads(response.read())
            if isinstance(data, dict):
                return response.status, data
            message = "the server at this address is not etcd"
        except (OSError, http.client.HTTPException) as error:
            message = f"connection error: {str(error) or type(error).__name__}"
        except ValueError:
            message = "the server at this address is not etcd"
        calls.close()
        return 503, {"code": UNAVAILABLE, "message": message}

    def probe(self) -> ResponseHeader | Failure:
        """Check whether an unavailable server is back and has a leader."""
        time.sleep(max(0.0, self.failed + MIN_PROBE_INTERVAL_SECONDS - time.monotonic()))
        began = time.monotonic()
        result: Any = Failure(UNAVAILABLE, "connection error: timed out")
        if began >= self.rests_until:
            request = records.RangeRequest(b"\0", count_only=True)
            result = self.call("range", request, PROBE_TIMEOUT_SECONDS)
        if isinstance(result, Failure) != self.missed:
            self.missed = not self.missed
            self._report_availability(result)
        if not isinstance(result, Failure):
            header: ResponseHeader = result.header
            return header
        self.failed = time.monotonic()
        if self.failed - began >= PROBE_TIMEOUT_SECONDS:
            self.rests_until = self.failed + SLOW_PROBE_DELAY_SECONDS
        return result

    def _report_availability(self, result: Any) -> None:
        """Report on stderr that the server has become unavailable or has recovered."""
        message = f"etcd at {self.address} is available again, and the cluster has resumed"
        if isinstance(result, Failure):
            message = f"the cluster is paused: {describe_failure(self.address, result)}"
        sys.stderr.write(f"kubelab: {message}\n")
        sys.stderr.flush()

    def everything(self) -> KeyspaceSnapshot | Failure:
        """Read all keys and values at a single revision, in pages."""
        kvs: list[KeyValue] = []
        header, start, limit = ResponseHeader(), b"\0", PAGE_KEYS
        while True:
            request = records.RangeRequest(start, b"\0", limit, header.revision)
            page = self.call("range", request)
            if isinstance(page, Failure):
                if page.code == EXHAUSTED and limit > 1:
                    limit = max(1, limit // 4)
                elif page.code == OUT_OF_RANGE and header.revision:
                    # The revision was compacted during the read, so start over at the current
                    # revision.
                    kvs, header, start = [], ResponseHeader(), b"\0"
                else:
                    return page
                continue
            header = page.header if not header.revision else header
            kvs += page.kvs
            if not page.more:
                return KeyspaceSnapshot(header, tuple(kvs))
            start = page.kvs[-1].key + b"\0"

    def open_watch(self, revision: int) -> Failure | None:
        """Start watching all keys for changes after a revision."""
        close(self.open[1:])
        watching = http.client.HTTPConnection(self.address, timeout=REQUEST_TIMEOUT_SECONDS)
        self.open[1:] = [watching]
        create = {**EVERYTHING, "start_revision": str(revision + 1), "fragment": True}
        try:
            watching.request("POST", "/v3/watch", json.dumps({"create_request": create}))
            self.watch = watching.getresponse()
        except (OSError, http.client.HTTPException) as error:
            return Failure(UNAVAILABLE, f"connection error: {error}")
        self.open.append(self.watch)
        return None

    def next_events(self) -> records.WatchResponse | Failure:
        """Wait for the next watch response and reassemble it from its fragments."""
        events: tuple[records.Event, ...] = ()
        while True:
            try:
                data = json.loads(self.watch.readline() if self.watch is not None else b"")
            except (OSError, http.client.HTTPException, ValueError) as error:
                return Failure(UNAVAILABLE, f"the watch has ended: {error}")
            if "result" not in data:
                return Failure(UNAVAILABLE, str(data.get("error")))
            response: records.WatchResponse = from_json(records.WatchResponse, data["result"])
            events += response.events
            if not response.fragment:
                return response._replace(events=events)


def describe_failure(address: str, failure: Failure) -> str:
    """Explain why the etcd at an address cannot be used."""
    if AUTHENTICATION_REQUIRED in failure.message:
        return (
            f"etcd at {address} requires authentication, which kubelab does not support; "
            "use an etcd without authentication"
        )
    return f"etcd at {address} is unavailable: {failure.message}"


def close(connections: list[Any]) -> None:
    """Close connections and their responses, in reverse order."""
    for connection in reversed(connections):
        connection.close()


@dataclass(frozen=True)
class SharedConnection:
    """An immutable wrapper that lets all forks of a world share one connection."""

    connection: Connection
