"""A group of servers among which a proxy shares its requests.

Each choice adds every candidate's weight to its credit, and the one with the most credit pays for
all of them. With the weights 2 and 1, that gives the order A, B, A.

Upstream: ngx_http_upstream_round_robin.c in nginx. A failure is not remembered, as with
`max_fails=0`.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import NamedTuple

# These methods are not sent to a second server if the first may have received the request.
NON_IDEMPOTENT = ("POST", "LOCK", "PATCH")
# The errors with which a request ends before it has a connection.
CONNECT_ERRORS = ("curl: (6)", "curl: (7)")


class UpstreamServer(NamedTuple):
    """A host with an optional port. A backup is used only after all other servers have failed."""

    address: str
    weight: int = 1
    is_backup: bool = False

    def build_url(self, url: str) -> str:
        """Return a URL with this server in place of its host."""
        scheme, _, rest = url.partition("://")
        return f"{scheme}://{self.address}/{rest.partition('/')[2]}"


class Upstream:
    """The servers of a group, and whose turn it is."""

    def __init__(self, servers: tuple[UpstreamServer, ...]) -> None:
        self.servers = servers
        self.credits = [0] * len(servers)

    def choose(self, tried: Collection[int]) -> int:
        """Return the index of the next server. At least one must not have been tried."""
        untried = [index for index in range(len(self.servers)) if index not in tried]
        candidates = [index for index in untried if not self.servers[index].is_backup] or untried
        for index in candidates:
            self.credits[index] += self.servers[index].weight
        best = max(candidates, key=self.credits.__getitem__)
        self.credits[best] -= sum(self.servers[index].weight for index in candidates)
        return best

    def can_retry(self, tried: Collection[int], method: str, error: str) -> bool:
        """Check whether a request that has failed with an error goes on to another server."""
        is_safe = method not in NON_IDEMPOTENT or error.startswith(CONNECT_ERRORS)
        return is_safe and len(tried) < len(self.servers)
