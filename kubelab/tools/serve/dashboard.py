"""Serve the page of `kubelab dashboard` and its WebSocket on loopback.

Both are at one secret path. A cookie would not do, because browsers send cookies to every port of a
host, including those of simulated apps. Such an app's pages also have another origin (or none, in
the sandbox of `network/jupyter_proxy.py`), so they cannot connect even if they learn the path.
"""

from __future__ import annotations

import hmac
import json
import secrets
import threading
import time
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from typing import Protocol

from kubelab.tools.serve import origins, streams, websocket
from kubelab.tools.serve.handler import BodyReader
from kubelab.tools.serve.server import LOOPBACK, HttpServer

MAX_PAGES = 16
UPDATE_SECONDS = 0.25
# Drawing locks the cluster, so the updates of a page get at most this share of the time.
MAX_LOAD = 0.1
# A command locks the cluster too, so it is canceled after this much CPU time.
MAX_COMMAND_SECONDS = 20
# The commands with which a page reports whether it is visible.
VISIBILITY = ("here", "away")
# Proxies close a connection that stays silent.
PING_SECONDS = 20
# How long stopping waits for the open pages to close.
STOP_SECONDS = 10
# Behind Jupyter's proxy, the page has Jupyter's origin, so no script but its own may run.
POLICY = (
    "default-src 'none'; script-src 'nonce-{nonce}'; style-src 'unsafe-inline'; img-src data:; "
    "font-src data:; connect-src 'self'; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'"
)
HEADERS = {
    "Cache-Control": "no-store",
    "Connection": "close",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "no-referrer",
    "X-Content-Type-Options": "nosniff",
}

Json = dict[str, object]


class Page(Protocol):
    """The server's side of one open page. `handle` and `poll` return the messages to send."""

    def render_html(self, nonce: str) -> str: ...
    def handle(self, command: Json, get_cancel_reason: Callable[[], str]) -> list[Json]: ...
    def poll(self) -> list[Json]: ...


class DashboardServer:
    """Calls `open_page` for each visitor. It has no socket until `listen` is called."""

    def __init__(self, open_page: Callable[[], Page], get_cancel_reason: Callable[[], str]) -> None:
        self.open_page, self.get_cancel_reason = open_page, get_cancel_reason
        self.token = secrets.token_urlsafe(24)
        self.stopping = threading.Event()
        self.free_slots = threading.Semaphore(MAX_PAGES)
        # Jupyter's path on a hub, and the host name under which its proxy has fetched the page.
        self.hub_prefix = self.hub_host = ""
        self._listeners: dict[int, HttpServer] = {}

    def listen(self, port: int, hub_prefix: str) -> str:
        """Return the page's URL. It has another port if the given one is 0 or unavailable."""
        self.hub_prefix = hub_prefix or self.hub_prefix
        if port and port not in self._listeners:
            with suppress(OSError):
                self._bind(port)
        if port not in self._listeners:
            port = next(iter(self._listeners), 0) or self._bind(0)
        return f"http://{LOOPBACK}:{port}/{self.token}"

    def _bind(self, port: int) -> int:
        http = HttpServer((LOOPBACK, port), type("Handler", (_Handler,), {"owner": self}), None)
        self._listeners[http.server_port] = http
        threading.Thread(target=http.serve_forever, args=(0.1,), daemon=True).start()
        return http.server_port

    def stop(self) -> None:
        """Stop listening, and wait for the pages to close, because the process may exit next."""
        self.stopping.set()
        for http in self._listeners.values():
            http.shutdown()
            http.server_close()
        deadline = time.monotonic() + STOP_SECONDS
        for _ in range(MAX_PAGES):
            self.free_slots.acquire(timeout=max(deadline - time.monotonic(), 0))


class _Handler(BodyReader):
    owner: DashboardServer
    timeout = 30

    def do_GET(self) -> None:
        self.close_connection = True
        token = self.path.partition("?")[0].strip("/")
        if not hmac.compare_digest(token.encode(), self.owner.token.encode()):
            self._refuse(404, "run `kubelab dashboard --url` to get the address")
        elif not self._accept_host():
            self._refuse(403, "open the dashboard at 127.0.0.1, or through a JupyterHub's proxy")
        elif not self._has_own_origin():
            self._refuse(403, "the dashboard does not accept requests from other pages")
        elif not self.owner.free_slots.acquire(blocking=False):
            self._refuse(503, f"the dashboard is already open {MAX_PAGES} times; close one of them")
        else:
            try:
                self._serve()
            finally:
                self.owner.free_slots.release()

    def do_HEAD(self) -> None:
        self.do_GET()

    def _accept_host(self) -> bool:
        """Check the Host header. A hub's is remembered, as its proxy does not mark WebSockets."""
        owner, host = self.owner, self.headers.get("Host", "")
        proxied_path = f"{owner.hub_prefix.rstrip('/')}/proxy/{self.connection.getsockname()[1]}"
        if owner.hub_prefix and self.headers.get("X-ProxyContextPath") == proxied_path:
            owner.hub_host = host
        return bool(host) and (host == owner.hub_host or origins.is_own_host(host, LOOPBACK, False))

    def _has_own_origin(self) -> bool:
        origin, host = self.headers.get("Origin"), self.headers["Host"]
        if origin is None:
            return not streams.is_websocket(self)
        return origin in (f"http://{host}", f"https://{host}")

    def _refuse(self, status: int, reason: str) -> None:
        self._respond(status, "text/plain", f"kubelab: {reason}.\n", "sandbox")

    def _respond(self, status: int, media_type: str, text: str, policy: str) -> None:
        body = text.encode(errors="replace")
        self.send_response(status)
        self.send_header("Content-Type", f"{media_type}; charset=utf-8")
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Content-Security-Policy", policy)
        for name, value in HEADERS.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def _serve(self) -> None:
        nonce = secrets.token_hex(16)
        try:
            page = self.owner.open_page()
            html = "" if streams.is_websocket(self) else page.render_html(nonce)
        except Exception as error:
            self._refuse(500, f"the dashboard cannot be drawn ({error!r}); reload to try again")
            return
        if html:
            self._respond(200, "text/html", html, POLICY.format(nonce=nonce))
            return
        streams.accept_websocket(self, "")
        self.end_headers()
        self.wfile.flush()
        link = streams.RawConnection(self)
        link.write(websocket.close_frame(_Relay(page, link, self.owner).run()))
        link.close_gracefully()


class _Relay:
    """Answers the commands of one page, and pushes its updates."""

    def __init__(self, page: Page, link: streams.RawConnection, owner: DashboardServer) -> None:
        self.page, self.link, self.owner = page, link, owner
        self.decoder = websocket.FrameDecoder()
        self.commands: deque[Json] = deque()
        # The WebSocket close code, once the connection has to end.
        self.close_code: int | None = None
        self.deadline, self.is_canceled = 0.0, False

    def run(self) -> int:
        """Serve the page until either side ends, and return the close code."""
        next_update, next_ping = 0.0, time.monotonic() + PING_SECONDS
        while True:
            is_idle = not (self.commands or self._receive(UPDATE_SECONDS))
            if self.close_code is not None or self.owner.stopping.is_set():
                return self.close_code or websocket.NORMAL
            if self.commands:
                self._answer(self.commands.popleft())
            elif is_idle and time.monotonic() >= next_update:
                began = time.thread_time()
                self._send(self.page.poll())
                next_update = time.monotonic() + (time.thread_time() - began) / MAX_LOAD
            if time.monotonic() >= next_ping:
                self.link.write(websocket.encode_frame(websocket.PING, b""))
                next_ping = time.monotonic() + PING_SECONDS

    def _answer(self, command: Json) -> None:
        if command.get("command") == "cancel":
            # The command that it was meant for has finished.
            return
        self.deadline, self.is_canceled = time.thread_time() + MAX_COMMAND_SECONDS, False
        messages = self.page.handle(command, self._get_cancel_reason)
        # This reply also stands for the commands that were dropped.
        self._send([one | {"done": True} for one in messages] if self.is_canceled else messages)

    def _send(self, messages: list[Json]) -> None:
        for message in messages:
            self.link.write(websocket.encode_frame(websocket.TEXT, json.dumps(message).encode()))

    def _receive(self, seconds: float) -> bool:
        """Queue the commands that arrive within a time, and return whether any data did."""
        data: bytes | None = b""
        try:
            data = self.link.read(seconds)
            for kind, payload in self.decoder.receive(data or b""):
                if kind == websocket.CLOSE:
                    self.close_code = websocket.NORMAL
                elif kind == websocket.PING:
                    self.link.write(websocket.encode_frame(websocket.PONG, payload))
                elif kind != websocket.PONG:
                    if not isinstance(command := json.loads(payload), dict):
                        raise ValueError("a command must be a JSON object")
                    self.commands.append(command)
        except (ValueError, RecursionError, OSError):
            self.close_code = websocket.PROTOCOL_ERROR
        if data == b"":
            self.close_code = websocket.NORMAL
        return data is not None

    def _get_cancel_reason(self) -> str:
        self._receive(0)
        if self.close_code is not None:
            return "its page was closed"
        if any(map(_is_cancellation, self.commands)):
            # As in a terminal, Ctrl-C also discards what was typed ahead.
            self.commands = deque(one for one in self.commands if one.get("command") in VISIBILITY)
            self.is_canceled = True
            return "you interrupted it"
        if time.thread_time() > self.deadline:
            return (
                f"it had kept kubectl and other clients waiting for {MAX_COMMAND_SECONDS} seconds; "
                "let the time pass in shorter steps"
            )
        return self.owner.get_cancel_reason()


def _is_cancellation(command: Json) -> bool:
    """Check for the Cancel button, or Ctrl-C in the command line."""
    name = command.get("command")
    return name == "cancel" or (name == "type" and command.get("kind") == "interrupt")
