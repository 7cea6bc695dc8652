"""An HTTP proxy on loopback that refuses every request, as a restricted network's does."""

import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Refusal(BaseHTTPRequestHandler):
    def refuse(self):
        self.server.requests.append(self.path)
        self.send_error(403)

    do_CONNECT = do_DELETE = do_GET = do_HEAD = do_PATCH = do_POST = do_PUT = refuse

    def log_message(self, *_):
        pass


@contextmanager
def run_refusing_proxy(monkeypatch):
    """Name the proxy in the environment, without exemptions. `requests` lists its requests."""
    with ThreadingHTTPServer(("127.0.0.1", 0), Refusal) as server:
        server.requests = []
        for name in ("http_proxy", "https_proxy", "HTTP_PROXY", "HTTPS_PROXY"):
            monkeypatch.setenv(name, f"http://127.0.0.1:{server.server_port}")
        for name in ("no_proxy", "NO_PROXY"):
            monkeypatch.delenv(name, raising=False)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server
        server.shutdown()
