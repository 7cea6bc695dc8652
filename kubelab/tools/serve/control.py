"""The endpoint through which commands reach the background process of `kubelab start`.

It is protected like a served cluster's API: it listens on loopback with TLS, requires a bearer
token that only the user can read, and rejects requests from web pages.
"""

from __future__ import annotations

import hmac
import json
import threading
from collections.abc import Callable
from typing import Any

from kubelab.tools.serve import credentials, origins
from kubelab.tools.serve.handler import BodyReader
from kubelab.tools.serve.server import LOOPBACK, HttpServer

Json = dict[str, Any]


class ControlServer:
    """Passes each authenticated JSON request to `handle`, which returns the response.

    Its second argument is a function that returns a reason once the client has gone.
    """

    def __init__(self, handle: Callable[[Json, Callable[[], str]], Json]) -> None:
        self.handle = handle
        self.authority = credentials.CertificateAuthority()
        self.token = credentials.new_token()
        handler = type("Handler", (_ControlHandler,), {"owner": self})
        self._http = HttpServer(
            (LOOPBACK, 0), handler, self.authority.create_server_context(LOOPBACK)
        )
        # Closing the server waits for the responses that are still being written.
        self._http.daemon_threads = False
        self.port = self._http.server_address[1]
        threading.Thread(target=self._http.serve_forever, args=(0.1,), daemon=True).start()

    def stop(self) -> None:
        self._http.shutdown()
        self._http.server_close()


class _ControlHandler(BodyReader):
    owner: ControlServer
    protocol_version = "HTTP/1.0"
    timeout = 10

    def do_POST(self) -> None:
        shown, expected = self.headers.get("Authorization", ""), f"Bearer {self.owner.token}"
        try:
            body = self._read_body()
        except ValueError:
            body = None
        if foreign := origins.find_foreign_header(self.headers, LOOPBACK, tls=True):
            self._send_json(403, {"message": f"requests from other sites are refused ({foreign})"})
        elif not hmac.compare_digest(shown.encode(), expected.encode()):
            self._send_json(401, {"message": "Unauthorized"})
        elif body is None:
            self._send_json(413, {"message": "the command or its input is too large"})
            self._drain_body()
        else:
            try:
                self._send_json(200, self.owner.handle(json.loads(body), self.get_disconnection))
            except (ValueError, LookupError, TypeError, RecursionError) as error:
                self._send_json(400, {"message": f"invalid request: {error}"})

    def _send_json(self, status: int, value: Json) -> None:
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
