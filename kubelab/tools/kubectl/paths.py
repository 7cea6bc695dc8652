"""Build request paths from user-supplied names.

Names are escaped because only the server validates them. A question mark, for example, must not
start the query string.

Upstream: Request.URL in k8s.io/client-go/rest.
"""

from __future__ import annotations

from urllib.parse import quote

from kubelab.api import rest
from kubelab.api.kinds import Kind


def build_resource_path(
    kind: Kind, namespace: str = "", name: str = "", subresource: str = ""
) -> str:
    """Return the path of a collection, an object or a subresource."""
    return rest.build_url(kind, quote(namespace, safe=":@"), quote(name, safe=":@"), subresource)
