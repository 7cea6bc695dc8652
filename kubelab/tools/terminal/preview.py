"""The page that a browser on the learner's computer would show for a URL.

The page is self-contained and meant for a sandboxed frame. Its content security policy blocks
scripts and every network request, and the app's own style sheets are copied into it.
"""

from __future__ import annotations

import html
import re
from typing import NamedTuple
from urllib.parse import urljoin, urlsplit

from kubelab.network.payloads import Exchange
from kubelab.tools.terminal import network
from kubelab.tools.terminal.computer import Computer

POLICY = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; form-action 'none'"
# With this base, a click on a link asks for a new window, which the sandbox refuses.
HEAD = (
    f'<!doctype html><meta http-equiv="Content-Security-Policy" content="{POLICY}">'
    '<meta charset="utf-8"><base target="_blank">'
)
MAX_REDIRECTS = MAX_STYLE_SHEETS = 5
_LINK = re.compile(r"<link\b[^<>]{0,2000}>", re.IGNORECASE)
# Elements and attributes that could load another page into the frame.
_NAVIGATION = re.compile(r"(?<=<)(?=meta\b|link\b)|(?<=[\s\"'/])(?=target\s*=)", re.IGNORECASE)


class Page(NamedTuple):
    """A web page. `status` is 0 and `error` is set if there was no response."""

    url: str
    status: int
    html: str
    error: str = ""


def _get_header(exchange: Exchange, name: str) -> str:
    headers = getattr(exchange.payload, "headers", ())
    return next((value for key, value in headers if key.lower() == name), "")


def _resolve_link(url: str, link: str) -> str:
    try:
        return urljoin(url, link)
    except ValueError:
        return url


def load_page(computer: Computer, url: str) -> Page:
    """Request a URL, following redirects."""
    url = url.strip() if "://" in url else f"http://{url.strip()}"
    exchange = network.fetch(computer, url)
    for _ in range(MAX_REDIRECTS):
        if exchange.status // 100 == 3 and (location := _get_header(exchange, "location")):
            url = _resolve_link(url, location)
            exchange = network.fetch(computer, url)
    if exchange.error:
        error = re.sub(r"^curl: \(\d+\) ", "", exchange.error)
        return Page(url, 0, _wrap_text(f"This page cannot be reached.\n\n{error}"), error)
    body = exchange.body.encode("utf-8", "replace").decode()
    content_type = _get_header(exchange, "content-type")
    if "html" not in content_type and (content_type or not body.lstrip().startswith("<")):
        return Page(url, exchange.status, _wrap_text(body))
    styles = "".join(_load_style_sheets(computer, url, body))
    return Page(url, exchange.status, HEAD + styles + _NAVIGATION.sub("x-", body))


def _wrap_text(text: str) -> str:
    return f'{HEAD}<pre style="white-space:pre-wrap">{html.escape(text)}</pre>'


def _load_style_sheets(computer: Computer, url: str, body: str) -> list[str]:
    """Return a style element for each style sheet that the page's own server provides."""
    links = [link for link in _LINK.findall(body) if "stylesheet" in link.lower()]
    elements = []
    for link in links[:MAX_STYLE_SHEETS]:
        match = re.search(r"""href\s*=\s*["']?([^"'\s>]+)""", link)
        address = _resolve_link(url, html.unescape(match[1])) if match else ""
        if urlsplit(address).netloc == urlsplit(url).netloc:
            exchange = network.fetch(computer, address)
            if exchange.status == 200:
                css = exchange.body.encode("utf-8", "replace").decode().replace("<", "\\3c ")
                elements.append(f"<style>{css}</style>")
    return elements


def list_urls(computer: Computer) -> list[str]:
    """Return the URLs of the forwarded ports and of the routes into the clusters."""
    urls = [f"http://localhost:{port}/" for port in computer.forwarded_ports]
    for entry in computer.workstation.update_ports():
        scheme = "https" if entry.route.port == 443 else "http"
        if entry.route.hosts and entry.route.port == 80:
            urls += [f"http://{host}/" for host in entry.route.hosts]
        elif entry.route.wanted_port or entry.route.kind != "NodePort":
            urls.append(f"{scheme}://localhost:{entry.port}/")
    return list(dict.fromkeys(urls))
