"""CoreDNS's cache plugin, which sits in front of the kubernetes, hosts and forward plugins.

A response is cached for the lowest TTL among its records, but for at least 5 seconds and no longer
than the Corefile allows. A negative response uses the TTL of the accompanying SOA record, or 5
seconds if there is none. All records in the entry get the same TTL, which counts down while they
are cached. Zones that the Corefile lists under `disable` are not cached.

Upstream: CoreDNS's plugin/cache. Prefetching, `serve_stale` and cache sharding are not simulated.
"""

from __future__ import annotations

from typing import NamedTuple

from kubelab.network.dns.corefile import MIN_TTL_SECONDS, ServerBlock
from kubelab.network.dns.names import to_fqdn
from kubelab.network.payloads import ResourceRecord
from kubelab.sim.kernel import SECOND

MAX_ENTRIES = 9984


class CachedResponse(NamedTuple):
    """A cached response, with the time it was stored and its lifetime in seconds."""

    since_ns: int
    seconds: int
    rcode: str
    answers: tuple[ResourceRecord, ...]
    authority: tuple[ResourceRecord, ...] = ()
    recursive: bool = True
    authoritative: bool = False
    additional: tuple[ResourceRecord, ...] = ()
    # The source of the records, such as `service default/web`.
    origin: str = "upstream"
    # The zones of the server block that stored it. In CoreDNS, each block has its own cache.
    zones: tuple[str, ...] = ()

    def get_seconds_left(self, now_ns: int) -> int:
        return self.seconds - (now_ns - self.since_ns) // SECOND

    def with_remaining_ttl(self, now_ns: int) -> CachedResponse:
        """Return a copy whose TTLs reflect the time already spent in the cache."""
        return self.with_ttl(self.get_seconds_left(now_ns))

    def with_ttl(self, seconds: int) -> CachedResponse:
        """Return a copy in which every record has the given TTL."""
        return self._replace(
            answers=tuple(record._replace(ttl=seconds) for record in self.answers),
            authority=tuple(record._replace(ttl=seconds) for record in self.authority),
            additional=tuple(record._replace(ttl=seconds) for record in self.additional),
        )


class ResponseCache:
    """One server's cached responses, keyed by name and type, oldest first."""

    def __init__(self) -> None:
        self.entries: dict[tuple[str, str], CachedResponse] = {}

    def get(
        self, name: str, type_: str, now_ns: int, block: ServerBlock | None = None
    ) -> CachedResponse | None:
        """Return the cached response to a query, unless it has expired or is another block's."""
        entry = self.entries.get((name.lower(), type_))
        if entry is not None and block is not None and entry.zones != block.zones:
            return None
        return entry if entry is not None and entry.get_seconds_left(now_ns) > 0 else None

    def put(
        self, name: str, type_: str, answer: CachedResponse, block: ServerBlock
    ) -> CachedResponse:
        """Cache a response and return it with the TTLs that the client should see."""
        is_positive = answer.rcode == "NOERROR" and bool(answer.answers)
        if answer.rcode not in ("NOERROR", "NXDOMAIN"):
            return answer
        disabled_zones = block.uncached if is_positive else block.undenied
        lowered = to_fqdn(name.lower())
        if _is_in_zones(lowered, disabled_zones) or not _is_in_zones(lowered, block.cache_zones):
            return answer
        records = answer.answers if is_positive else (*answer.answers, *answer.authority)
        shortest = min((record.ttl for record in records), default=MIN_TTL_SECONDS)
        longest, minimum = block.success_ttls if is_positive else block.denial_ttls
        seconds = min(max(shortest, minimum), longest)
        entry = answer._replace(seconds=seconds, zones=block.zones).with_ttl(seconds)
        self.entries.pop((lowered, type_), None)
        if len(self.entries) >= MAX_ENTRIES:
            del self.entries[next(iter(self.entries))]
        self.entries[name.lower(), type_] = entry
        return entry


def _is_in_zones(name: str, zones: tuple[str, ...]) -> bool:
    return any(zone in (".", name) or name.endswith(f".{zone}") for zone in zones)
