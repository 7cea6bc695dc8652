"""A download is complete or an error, however the server behaves."""

import gzip
import threading
import time
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from kubelab.api import links

pytestmark = pytest.mark.native
OK, BUSY = b"HTTP/1.1 200 OK\r\n", b"HTTP/1.1 503 Busy\r\n\r\n"
WHOLE = OK + b"Content-Length: 8\r\n\r\ncomplete"
CHUNKED = OK + b"Transfer-Encoding: chunked\r\n\r\n4\r\ncomp\r\n4\r\nlete\r\n0\r\n\r\n"
GZIP = OK + b"Content-Encoding: gzip\r\n\r\n"
each_framing = pytest.mark.parametrize(
    "response",
    [WHOLE, CHUNKED, GZIP + gzip.compress(b"complete")],
    ids=["length", "chunks", "gzip"],
)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.paths.append(self.path)
        with suppress(OSError):
            self.wfile.write(self.server.responses.pop(0))
            while self.server.drips:
                self.wfile.write(b"x")
                time.sleep(0.01)


@pytest.fixture
def server(monkeypatch, refusing_proxy):
    monkeypatch.setattr(links, "RETRY_SECONDS", 0)
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.paths, server.drips = [], False
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server
        server.drips = False
        server.shutdown()


def download(server, *responses, path="/a"):
    server.responses = list(responses)
    return links.download(f"http://127.0.0.1:{server.server_port}{path}", 5000)


@each_framing
def test_a_body_that_breaks_off_is_an_error(server, response):
    assert download(server, response) == b"complete"
    with pytest.raises(links.DownloadError, match="broke off"):
        download(server, response[:-5])


@pytest.mark.parametrize("start", [OK + b"Header: ", OK + b"\r\n"], ids=["headers", "body"])
def test_a_server_that_drips_meets_the_deadline(server, monkeypatch, start):
    monkeypatch.setattr(links, "DEADLINE_SECONDS", 0.1)
    server.drips = True
    with pytest.raises(links.DownloadError, match="did not finish"):
        download(server, start)


def test_only_server_errors_are_retried_and_only_twice(server):
    assert download(server, BUSY, BUSY, WHOLE) == b"complete"
    for failures in ([BUSY] * 3, [BUSY.replace(b"503", b"404")]):
        with pytest.raises(links.DownloadError, match="Busy"):
            download(server, *failures, WHOLE)


def test_a_path_is_encoded_once(server):
    download(server, WHOLE, path="/my übung%20a.yaml?ref=ä&b=1")
    assert server.paths == ["/my%20%C3%BCbung%20a.yaml?ref=%C3%A4&b=1"]


def test_the_limit_holds_after_decompression_and_an_archive_stays_compressed(server):
    packed = gzip.compress(bytes(100_000))
    assert len(download(server, GZIP + packed)) == 5001
    assert download(server, GZIP + packed, path="/pack.tar.gz") == packed
