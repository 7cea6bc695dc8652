"""Makes an app's pages usable in the sandbox that `network/jupyter_proxy.py` puts them in.

From a sandboxed page, a browser sends Jupyter's login cookie only when it navigates with GET, so
Jupyter rejects all other requests. The app's style sheets, scripts and images are therefore
embedded in the page, and its POST forms travel as GET requests. Links get the proxy's path prefix.

See also: `docs/reference/lab-sheets.md`.
"""

from __future__ import annotations

import base64
import hmac
import re
import secrets
from collections.abc import Callable
from html import escape
from html.parser import HTMLParser
from urllib.parse import quote, unquote_plus, urljoin

from kubelab.network import jupyter_proxy
from kubelab.network.jupyter_proxy import find_own_path, get_header
from kubelab.network.payloads import HttpRequest, HttpResponse

MAX_EMBEDDED_FILES = 50
MAX_EMBEDDED_BYTES = 10_000_000
FORM_TYPE = "application/x-www-form-urlencoded"
POST_FIELD = "kubelab-post"
# Without this secret, a link on another site could post to the app.
POST_KEY = secrets.token_hex(8)

Attributes = dict[str, str | None]
Sender = Callable[[HttpRequest], object]


def relay(original: HttpRequest, send: Sender) -> object:
    """Send a request to an app without Jupyter's credentials, and return the confined reply."""
    prefix, request = (
        jupyter_proxy.find_prefix(original),
        jupyter_proxy.remove_credentials(original),
    )
    reply = jupyter_proxy.confine_reply(original, send(_restore_post(request)))
    if not (prefix and isinstance(reply, HttpResponse)):
        return reply
    if not get_header(reply, "content-type").lower().startswith("text/html"):
        return reply

    def fetch(path: str) -> object:
        headers = tuple(row for row in request.headers if row[0].lower() in ("host", "cookie"))
        return jupyter_proxy.confine_reply(
            original, send(HttpRequest("GET", request.host, path, headers))
        )

    # A cached page would keep its old embedded files.
    caching = ("cache-control", "etag", "expires", "last-modified")
    headers = tuple(row for row in reply.headers if row[0].lower() not in caching)
    return reply._replace(body=_Page(request, prefix, fetch).adapt(reply.body), headers=headers)


def _restore_post(request: HttpRequest) -> HttpRequest:
    """Turn the submission of an adapted form back into a POST request."""
    path, _, query = request.path.partition("?")
    first, _, body = query.partition("&")
    field, mark, own_query = unquote_plus(first).partition("?")
    if not hmac.compare_digest(field.encode(), f"{POST_FIELD}={POST_KEY}".encode()):
        return request
    headers = (*request.headers, ("Content-Type", FORM_TYPE), ("Content-Length", str(len(body))))
    return HttpRequest("POST", request.host, _quote(path + mark + own_query), headers, body)


def _quote(path: str) -> str:
    return quote(path, safe="/?&=%+:@,;", errors="replace")


class _Page(HTMLParser):
    """Rewrites the tags that refer to the app, and leaves all other text as it is."""

    def __init__(self, request: HttpRequest, prefix: str, fetch: Callable[[str], object]) -> None:
        super().__init__()
        self._host, self._prefix, self._fetch = request.host, prefix, fetch
        self._path = _restore_post(request).path
        self._files: dict[str, str] = {}
        self._embedded_bytes = 0
        # The line, column, length and replacement of each changed tag.
        self._edits: list[tuple[int, int, int, str]] = []

    def adapt(self, text: str) -> str:
        try:
            self.feed(text)
        except (AssertionError, ValueError):
            # The page has a malformed declaration or URL.
            return text
        lines = [0, *(match.end() for match in re.finditer("\n", text))]
        pieces, position = [], 0
        for line, column, length, replacement in self._edits:
            start = lines[line - 1] + column
            pieces += [text[position:start], replacement]
            position = start + length
        return "".join([*pieces, text[position:]])

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        values, original = dict(attrs), self.get_starttag_text() or ""
        addition = self._adapt_form(values) if tag == "form" else ""
        is_style = tag == "link" and "stylesheet" in (values.get("rel") or "").lower()
        source = "href" if is_style else "src" if tag in ("img", "script") else ""
        if url := values.get(source):
            values[source] = self._embed(self._resolve(url)) or url
        for name in ("href", "src", "action", "formaction"):
            if path := find_own_path(values.get(name) or "", self._host):
                values[name] = self._prefix + path
        if values != dict(attrs):
            written = "".join(f' {name}="{escape(value or "")}"' for name, value in values.items())
            end = "/>" if original.endswith("/>") else ">"
            self._edits.append((*self.getpos(), len(original), f"<{tag}{written}{end}{addition}"))

    def _resolve(self, url: str) -> str:
        absolute = urljoin(f"http://{self._host}{self._path}", url.partition("#")[0])
        return find_own_path(absolute, self._host)

    def _adapt_form(self, values: Attributes) -> str:
        """Make a form that posts to the app use GET, and return the field that marks it."""
        target = self._resolve(values.get("action") or "")
        is_post = (values.get("method") or "").lower() == "post"
        if not (target and is_post) or (values.get("enctype") or FORM_TYPE).lower() != FORM_TYPE:
            return ""
        values["method"] = "get"
        _, mark, query = target.partition("?")
        return f'<input type="hidden" name="{POST_FIELD}" value="{POST_KEY}{mark}{escape(query)}">'

    def _embed(self, path: str) -> str:
        """Return a file of the app as a data URL, or "" if it is missing or exceeds the limits."""
        if path and path not in self._files and len(self._files) < MAX_EMBEDDED_FILES:
            self._files[path] = self._read(path)
        url = self._files.get(path, "")
        self._embedded_bytes += len(url)
        return url if self._embedded_bytes <= MAX_EMBEDDED_BYTES else ""

    def _read(self, path: str) -> str:
        try:
            response = self._fetch(_quote(path))
        except OSError:
            return ""
        if not isinstance(response, HttpResponse) or response.status != 200:
            return ""
        data = base64.b64encode(response.body.encode("utf-8", "surrogateescape")).decode()
        return f"data:{get_header(response, 'content-type').replace(' ', '')};base64,{data}"
