"""Download a URL, either from CPython or from Pyodide in a browser.

A web page can read only from its own origin and from sites that allow it through CORS, and the
browser does not report why a request failed.

Upstream: `readHttpWithRetries` in k8s.io/cli-runtime/pkg/resource, used by `kubectl apply -f URL`.
"""

from __future__ import annotations

import io
import sys
import time
from collections.abc import Callable
from string import punctuation
from urllib.parse import quote, urlsplit

from kubelab.sim.host.loopback import is_loopback

# How long a server may be silent.
TIMEOUT_SECONDS = 30
# How long a whole download may take. One that may be larger than a manifest gets more time.
DEADLINE_SECONDS, DEADLINE_BYTES = 60, 10_000_000
MAX_ATTEMPTS, RETRY_SECONDS = 3, 1
BROKEN_OFF = "unexpected EOF: the download broke off"


class DownloadError(Exception):
    """Raised when a download fails. `status` is the HTTP status, or 0 if there was no response."""

    def __init__(self, why: object, status: int = 0) -> None:
        super().__init__(str(why))
        self.status = status


def is_url(text: str) -> bool:
    """Check whether kubectl takes the value of `-f` for a URL."""
    return text.startswith(("http://", "https://"))


def download(link: str, most: int) -> bytes:
    """Download up to `most` + 1 bytes from a URL. Raises DownloadError."""
    if sys.platform == "emscripten":
        return _download_in_browser(link)[: most + 1]
    # Imported lazily because most programs never download anything.
    from concurrent.futures import Future, wait
    from threading import Thread

    seconds = DEADLINE_SECONDS * max(1, most / DEADLINE_BYTES)
    result: Future[bytes] = Future()

    def fetch() -> None:
        try:
            result.set_result(_fetch_with_retries(link, most, lambda: is_abandoned))
        except Exception as error:
            result.set_exception(error)

    # A socket's timeout starts again with each byte, so only a thread can bound the whole wait.
    is_abandoned = False
    Thread(target=fetch, daemon=True).start()
    try:
        if not wait([result], seconds).done:
            raise DownloadError(f"the download did not finish within {seconds:g} s")
        return result.result()
    finally:
        is_abandoned = True


def _fetch_with_retries(link: str, most: int, is_abandoned: Callable[[], bool]) -> bytes:
    for _ in range(MAX_ATTEMPTS - 1):
        try:
            return _fetch(link, most, is_abandoned)
        except DownloadError as error:
            if error.status < 500 or is_abandoned():
                raise
        time.sleep(RETRY_SECONDS)
    return _fetch(link, most, is_abandoned)


def _fetch(link: str, most: int, is_abandoned: Callable[[], bool]) -> bytes:
    import gzip
    import zlib
    from http.client import HTTPException, IncompleteRead
    from urllib.error import HTTPError
    from urllib.request import ProxyHandler, build_opener

    data = bytearray()
    try:
        parts = urlsplit(link)
        path, query = quote(parts.path, punctuation), quote(parts.query, punctuation)
        url = parts._replace(path=path, query=query).geturl()
        proxies = ProxyHandler({} if is_loopback(parts.hostname or "") else None)
        with build_opener(proxies).open(url, timeout=TIMEOUT_SECONDS) as response:
            while not is_abandoned() and (chunk := response.read1(io.DEFAULT_BUFFER_SIZE)):
                data += chunk
                if len(data) > most:
                    return bytes(data[: most + 1])
            if getattr(response, "length", None):
                raise DownloadError(BROKEN_OFF)
            encoding = response.headers.get("Content-Encoding", "").lower()
        # Some servers give an archive's own compression as its encoding.
        if encoding == "gzip" and not path.endswith((".tar.gz", ".tgz")):
            return gzip.GzipFile(fileobj=io.BytesIO(data)).read(most + 1)
    except HTTPError as error:
        with error:
            raise DownloadError(error.reason, error.code) from None
    except (IncompleteRead, EOFError):
        raise DownloadError(BROKEN_OFF) from None
    except (HTTPException, OSError, ValueError, zlib.error) as error:
        raise DownloadError(getattr(error, "reason", None) or error) from None
    return bytes(data)


def _download_in_browser(link: str) -> bytes:
    from js import XMLHttpRequest

    request = XMLHttpRequest.new()
    # Synchronous requests on the main thread can only return text. With this charset, the low byte
    # of each character is the original byte.
    request.open("GET", link, False)
    request.overrideMimeType("text/plain; charset=x-user-defined")
    try:
        request.send()
    except Exception:
        host = urlsplit(link).netloc
        raise DownloadError(
            f"the network is unavailable, or {host} does not allow cross-origin requests (CORS)"
        ) from None
    if not 200 <= request.status < 300:
        raise DownloadError(request.statusText or f"status {request.status}", request.status)
    return str(request.responseText).encode("utf-16-le", "surrogatepass")[::2]
