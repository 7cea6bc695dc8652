"""Keeps an app that is opened through jupyter-server-proxy away from Jupyter.

The proxy serves the app from Jupyter's own origin, and passes on everything that the browser sends.
Anything that can use Jupyter's API can run code as the learner. The app therefore receives only the
headers that are known to be harmless, and its pages run in a sandbox without an origin.

Both ways into a cluster use this module: the gateway's ports and `kubectl port-forward`.
"""

from __future__ import annotations

import re
from urllib.parse import unquote_plus

from kubelab.network import httpwire
from kubelab.network.payloads import HttpRequest, HttpResponse

SANDBOX = (
    "Content-Security-Policy",
    "sandbox allow-scripts allow-forms allow-modals allow-popups allow-downloads",
)
PREFIX_HEADERS = ("x-proxycontextpath", "x-forwarded-context", "x-forwarded-prefix")
JUPYTER_COOKIES = ("_xsrf=", "username-", "jupyterhub-", "__Host-jupyterhub-")
JUPYTER_PARAMETERS = ("token", "_xsrf")
# An app's cookies get this prefix in the browser, so it can neither read nor replace any others.
COOKIE_PREFIX = "kubelab-app-"
# A login service in front of the hub can add credentials under any other name.
REQUEST_HEADERS = (
    "accept",
    "accept-language",
    "cache-control",
    "content-length",
    "content-type",
    "host",
    "if-modified-since",
    "if-none-match",
    "range",
    "user-agent",
    "x-forwarded-for",
    "x-forwarded-proto",
    "x-requested-with",
)
# Others, such as Clear-Site-Data, can affect Jupyter's whole origin.
RESPONSE_HEADERS = (
    "allow",
    "cache-control",
    "content-disposition",
    "content-encoding",
    "content-language",
    "content-range",
    "content-security-policy",
    "content-type",
    "date",
    "etag",
    "expires",
    "last-modified",
    "retry-after",
    "server",
    "vary",
)
PREFIX = re.compile(r"(/[\w%@~.+-]+)*?/proxy/(?P<absolute>absolute/)?([\w.-]+:)?\d+(?![^/?])")
LOCAL_HOST = re.compile(r"(127\.0\.0\.1|localhost|\[::1\])(:\d+)?")


def get_header(message: HttpRequest | HttpResponse, name: str) -> str:
    """Return the values of a header, whose name is given in lowercase."""
    return "; ".join(value for key, value in message.headers if key.lower() == name)


def _list_cookies(request: HttpRequest) -> list[str]:
    return [cookie.strip() for cookie in get_header(request, "cookie").split(";") if cookie.strip()]


def find_prefix(request: HttpRequest) -> str | None:
    """Return the app's path on the Jupyter server, "" if it is unknown, or None without a proxy."""
    for name in PREFIX_HEADERS:
        if match := PREFIX.fullmatch(get_header(request, name).rstrip("/")):
            return match[0]
    if (match := PREFIX.match(request.path)) and match["absolute"]:
        return match[0]
    has_login = any(cookie.startswith(JUPYTER_COOKIES) for cookie in _list_cookies(request))
    is_proxied = (
        get_header(request, "x-proxycontextpath")
        # The proxy does not identify itself when it opens a WebSocket.
        or get_header(request, "upgrade").lower() == "websocket"
        or (has_login and not LOCAL_HOST.fullmatch(request.host))
    )
    return "" if is_proxied else None


def remove_credentials(request: HttpRequest) -> HttpRequest:
    """Return a request as the app may see it."""
    prefix, cookies, path = find_prefix(request), _list_cookies(request), request.path
    if prefix is None:
        # Cookies ignore port numbers, so those of a local Jupyter arrive even without the proxy.
        kept = [cookie for cookie in cookies if not cookie.startswith(JUPYTER_COOKIES)]
        if kept == cookies:
            return request
        headers = [row for row in request.headers if row[0].lower() != "cookie"]
    else:
        kept = [one.removeprefix(COOKIE_PREFIX) for one in cookies if one.startswith(COOKIE_PREFIX)]
        headers = [row for row in request.headers if row[0].lower() in REQUEST_HEADERS]
        path = "/" + _remove_tokens(path).removeprefix(prefix).removeprefix("/")
    if kept:
        headers.append(("Cookie", "; ".join(kept)))
    return request._replace(path=path, headers=tuple(headers))


def _remove_tokens(url: str) -> str:
    path, mark, query = url.partition("?")
    pairs = [
        pair
        for pair in query.split("&")
        if unquote_plus(pair.partition("=")[0]) not in JUPYTER_PARAMETERS
    ]
    return path + mark + "&".join(pairs) if pairs else path


def confine_reply(request: HttpRequest, reply: object) -> object:
    """Return an app's reply as the browser may see it. `request` still has its credentials."""
    prefix = find_prefix(request)
    if prefix is None:
        return reply
    response = reply if isinstance(reply, HttpResponse) else _parse_reply(reply)
    if response.status < 200:
        response = HttpResponse(502, "kubelab: WebSockets are not supported.\n")
    if _could_page_read_token(request):
        response = HttpResponse(303, "", (("Location", remove_credentials(request).path),))
    headers = []
    for name, text in response.headers:
        value = re.sub(r"[\x00-\x1f\x7f]", " ", str(text))
        if name.lower() == "set-cookie":
            headers.append((name, _confine_cookie(value, prefix)))
        elif name.lower() == "location":
            path = find_own_path(value, request.host)
            # With the host, the proxy does not add the prefix again, as some of its versions would.
            headers.append((name, f"//{request.host}{prefix}{path}" if path else value))
        elif name.lower() in RESPONSE_HEADERS:
            headers.append((name, value))
    # The sandbox comes last, because the proxy keeps only the last policy of an event stream.
    return response._replace(headers=(*headers, ("Referrer-Policy", "no-referrer"), SANDBOX))


def find_own_path(url: str, host: str) -> str:
    """Return the path and query of a URL that starts at the app's root, or "" for any other."""
    path = re.sub(rf"^(https?:)?//{re.escape(host)}(/|$)", "/", url)
    return path if path.startswith("/") and not path.startswith("//") else ""


def _could_page_read_token(request: HttpRequest) -> bool:
    """Check whether a token would be in the page's `location` or `document.referrer`."""
    is_navigation = get_header(request, "sec-fetch-mode") == "navigate" or get_header(
        request, "upgrade-insecure-requests"
    )
    urls = request.path, get_header(request, "referer")
    return bool(is_navigation) and any(_remove_tokens(url) != url for url in urls)


def _confine_cookie(text: str, prefix: str) -> str:
    pair, *attributes = (part.strip() for part in text.split(";"))
    kept = [one for one in attributes if one.lower().startswith(("expires=", "max-age="))]
    return "; ".join([COOKIE_PREFIX + pair, *kept, f"Path={prefix}/", "HttpOnly"])


def _parse_reply(reply: object) -> HttpResponse:
    """Parse the reply of a program that writes its own HTTP, such as netcat."""
    text = httpwire.serialize_reply(reply).decode("utf-8", "surrogateescape")
    status = re.match(r"HTTP/1\.[01] ([1-5]\d\d)", text)
    if status is None:
        return HttpResponse(502, "kubelab: the app did not answer with HTTP.\n")
    head, *body = re.split(r"\r?\n\r?\n", text, maxsplit=1)
    headers = re.findall(r"\n([\w-]+):[ \t]*([^\r\n]*)", head)
    return HttpResponse(int(status[1]), "".join(body), tuple(headers))
