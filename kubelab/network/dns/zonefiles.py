"""Read records in the syntax of zone files, for the `file` and `template` plugins.

This module imports dnspython, so the plugins import it only when they have a record to read.

Upstream: ZoneParser in github.com/miekg/dns.
"""

from __future__ import annotations

from functools import lru_cache
from itertools import batched
from typing import Any

import dns.exception
import dns.name
import dns.rdataclass
import dns.rdatatype
import dns.tokenizer
import dns.zonefile

from kubelab.network.payloads import ResourceRecord

# A string of a TXT record has at most 255 bytes.
MAX_STRING_BYTES = 255


class _Tokenizer(dns.tokenizer.Tokenizer):
    """Splits a string that is too long for a TXT record, such as a DKIM key, as upstream does."""

    def get_remaining(self, max_tokens: int | None = None) -> list[dns.tokenizer.Token]:
        tokens = []
        for token in super().get_remaining(max_tokens):
            data = token.unescape_to_bytes().value
            if len(data) <= MAX_STRING_BYTES:
                tokens.append(token)
                continue
            for part in batched(data, MAX_STRING_BYTES, strict=False):
                text = "".join(f"\\{byte:03}" for byte in part)
                tokens.append(dns.tokenizer.Token(token.ttype, text, has_escape=True))
        return tokens


class _Collector(dns.zonefile.RRsetsReaderTransaction):
    """Lists records as they are read. Unlike a zone of dnspython's, it accepts any combination."""

    def __init__(self, text: str, origin: str, path: str, ttl: int) -> None:
        manager = dns.zonefile.RRSetsReaderManager(dns.name.root)
        super().__init__(manager, True, False)  # type: ignore[no-untyped-call]
        self.records: list[ResourceRecord] = []
        self.has_default_ttl = "$TTL" in text.upper()
        tokens = _Tokenizer(text, path)
        self.reader = dns.zonefile.Reader(
            tokens, dns.rdataclass.IN, self, allow_directives=("$ORIGIN", "$TTL")
        )
        self.reader.current_origin = self.reader.last_name = dns.name.from_text(origin)
        self.reader.last_ttl, self.reader.last_ttl_known = ttl, True

    def add(self, *args: Any) -> None:
        name, ttl, data = args
        type_ = dns.rdatatype.to_text(data.rdtype)
        self.records.append(ResourceRecord(name.to_text(), ttl, type_, data.to_text()))
        # Without $TTL, a record has the previous one's TTL, and not the SOA record's minimum.
        self.reader.default_ttl_known &= self.has_default_ttl


@lru_cache(maxsize=64)
def read_records(text: str, origin: str, path: str, ttl: int) -> tuple[ResourceRecord, ...]:
    """Return the records in a text. `ttl` is the initial default. Raises ValueError."""
    collector = _Collector(text, origin, path, ttl)
    try:
        collector.reader.read()
    except (dns.exception.DNSException, ValueError) as error:
        raise ValueError(f"dns: {error}") from None
    return tuple(collector.records)
