"""Print each request on stderr, for `-v=6` and higher.

Upstream: k8s.io/client-go/transport/round_trippers.go.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from datetime import datetime, timedelta
from typing import Protocol

from kubelab.api.rest import Response, format_status

REQUEST_LEVEL = 6


class Server(Protocol):
    """What kubectl sends its requests to."""

    @property
    def now(self) -> datetime: ...

    def request(self, method: str, path: str, body: object, headers: object) -> Response: ...


def get_server_url(server: Server) -> str:
    return getattr(server, "url", "") or "https://kubernetes.default.svc"


class RequestLog:
    """Sends a command's requests, and logs them if its verbosity is high enough."""

    def __init__(self, server: Server, level: int, warn: Callable[[str], None]) -> None:
        self.server, self.level, self.warn = server, level, warn
        if level > REQUEST_LEVEL:
            warn(f"kubelab: -v={level} prints the same as -v=6, without headers or bodies")

    def send(
        self, method: str, path: str, body: object, headers: Mapping[str, str] | None
    ) -> Response:
        if self.level < REQUEST_LEVEL:
            return self.server.request(method, path, body, headers)
        start, status = self._read_clock(), ""
        try:
            response = self.server.request(method, path, body, headers)
            status = format_status(response.status)
            return response
        finally:
            # As upstream, a request without a response is logged with an empty status.
            end, url = self._read_clock(), json.dumps(get_server_url(self.server) + path)
            self.warn(
                f'{end:I%m%d %H:%M:%S.%f}       1 round_trippers.go:632] "Response" '
                f'verb="{method}" url={url} status="{status}" '
                f"milliseconds={(end - start) // timedelta(milliseconds=1)}"
            )

    def _read_clock(self) -> datetime:
        return getattr(self.server, "local_time", None) or self.server.now
