"""ETags and HTTP caching for documents that rarely change.

A client that sends a document's current hash in `If-None-Match` gets a 304. A client that puts the
hash in the URL may cache the response indefinitely, and is redirected if the hash is outdated.

Upstream: k8s.io/kube-openapi/pkg/handler3 and
k8s.io/apiserver/pkg/endpoints/discovery/aggregated/etag.go.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterator
from datetime import timedelta
from typing import Any

from kubelab.api.objects import Obj
from kubelab.api.rest import SHARED, Request, Response
from kubelab.sim.kernel import to_datetime

YEAR = timedelta(days=365)


def compute_etag(text: str) -> str:
    """Return the uppercase SHA-512 hash that is used as an ETag."""
    return hashlib.sha512(text.encode()).hexdigest().upper()


def get_header(request: Request, name: str) -> str:
    """Return a header's value, given its lowercase name."""
    return next((str(v) for k, v in request.headers.items() if k.lower() == name), "")


def iter_accepted_media_types(request: Request) -> Iterator[tuple[str, dict[str, str]]]:
    """Yield the media types that a request accepts, with their parameters, by preference."""
    return parse_accept(get_header(request, "accept"))


def parse_accept(accept: str) -> Iterator[tuple[str, dict[str, str]]]:
    """Parse an `Accept` header into media types and parameters, in order of preference."""
    choices = []
    for at, choice in enumerate(accept.split(",")):
        type_, *rest = (part.strip() for part in choice.split(";"))
        parameters = dict(part.partition("=")[::2] for part in rest)
        type_ = "*/*" if type_ in ("", SHARED) else type_
        choices.append((-_parse_quality(parameters.pop("q", "1")), at, type_, parameters))
    for _, _, type_, parameters in sorted(choices, key=lambda choice: choice[:2]):
        yield type_, parameters


def _parse_quality(text: str) -> float:
    try:
        return float(text)
    except ValueError:
        return 1.0


def serve_with_etag(
    request: Request, tag: str, headers: dict[str, str], body: Any, now_ns: int = 0, again: str = ""
) -> Response:
    """Return a document with its ETag, or a 304. `again` is its cacheable URL without the hash."""
    headers = {**headers, "ETag": f'"{tag}"', "Vary": "Accept"}
    requested_hash = request.query.get("hash")
    if again and requested_hash:
        if requested_hash != tag:
            where = f"{again}?hash={tag}"
            text = f'<a href="{where}">Moved Permanently</a>.\n\n'
            return Response(
                301, Obj({"Content-Type": "text/html; charset=utf-8", "Location": where}), text
            )
        headers["Cache-Control"] = "public, immutable"
        from email.utils import format_datetime

        headers["Expires"] = format_datetime(to_datetime(now_ns) + YEAR, usegmt=True)
    client_tags = [
        word.strip().removeprefix("W/") for word in get_header(request, "if-none-match").split(",")
    ]
    if f'"{tag}"' in client_tags or "*" in client_tags:
        del headers["Content-Type"]
        return Response(304, Obj(headers), b"")
    return Response(200, Obj(headers), body)
