"""Encode and decode DNS messages in wire format.

dnspython does the encoding, while the rest of kubelab works with simple tuples. Clients often
repeat a query with a different ID, so recent messages are cached without their IDs. dnspython is
imported on first use, because many clusters send only the messages of `plain_wire.py`.

Invariant: malformed bytes never raise an exception. `read_query` reports how a server should
respond to them.

Upstream: github.com/miekg/dns, the library that CoreDNS is built on.
"""

from __future__ import annotations

from functools import lru_cache
from typing import Any, NamedTuple

from kubelab.network.dns import plain_wire
from kubelab.network.dns.plain_wire import PlainMessage
from kubelab.network.payloads import ResourceRecord

# The maximum size of a UDP response, unless the client advertises a larger one.
UDP_BYTES = 512
TCP_BYTES = 65535
QUERY, NOTIFY = 0, 4
# The response codes, in the order of their numbers.
RCODES = (
    "NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED", "YXDOMAIN", "YXRRSET",
    "NXRRSET", "NOTAUTH", "NOTZONE",
)  # fmt: skip
# The length of the ID at the start of a message.
ID_BYTES = 2
NO_ID = bytes(ID_BYTES)
# The flags of a header, and the bits that hold its opcode and its rcode.
QR, AA, TC, RD, RA, AD, CD = 0x8000, 0x400, 0x200, 0x100, 0x80, 0x20, 0x10
OPCODE_BITS, RCODE_BITS = 0x7800, 0xF
# The TC flag, in the byte that follows the ID.
TRUNCATED = TC >> 8
# The size of each cache of encoded or decoded messages.
MAX_CACHED_MESSAGES = 256
# The EDNS DO flag, and the options that a response echoes unchanged: NSID, EXPIRE, COOKIE,
# TCP-KEEPALIVE and PADDING.
DNSSEC_OK = 0x8000
ECHOED_OPTIONS = (3, 9, 10, 11, 12)


class Query(NamedTuple):
    """A decoded DNS query.

    `error` is the rcode with which a server must reject it, such as `FORMERR` or `NOTIMP`, or empty
    if it is valid. `size` is the maximum size of a UDP response. `edns` is true if the client uses
    EDNS, in which case `payload` is its advertised size and `options` holds its options as (code,
    bytes) pairs.
    """

    id: int
    name: str
    type: str
    class_: str = "IN"
    error: str = ""
    recursion: bool = True
    edns: bool = False
    size: int = UDP_BYTES
    opcode: int = 0
    checking_disabled: bool = False
    dnssec: bool = False
    payload: int = 0
    options: tuple[tuple[int, bytes], ...] = ()
    bytes: int = 0


class Message(NamedTuple):
    """A decoded DNS response."""

    id: int
    rcode: str
    name: str
    type: str
    answers: tuple[ResourceRecord, ...] = ()
    authority: tuple[ResourceRecord, ...] = ()
    additional: tuple[ResourceRecord, ...] = ()
    authoritative: bool = False
    truncated: bool = False
    recursion_available: bool = False
    recursion_desired: bool = True
    authentic: bool = False
    # The payload size in the server's EDNS record, or 0 if there is none.
    payload: int = 0
    bytes: int = 0
    class_: str = "IN"

    def list_flags(self) -> str:
        """Return the flags that are set, in the order that dig prints them."""
        flags = {
            "qr": True,
            "aa": self.authoritative,
            "tc": self.truncated,
            "rd": self.recursion_desired,
            "ra": self.recursion_available,
            "ad": self.authentic,
        }
        return " ".join(name for name, is_set in flags.items() if is_set)


def import_dnspython() -> Any:
    """Import dnspython and return its top-level module."""
    import dns.edns
    import dns.exception
    import dns.message
    import dns.name
    import dns.opcode
    import dns.rcode
    import dns.rdataclass
    import dns.rdatatype
    import dns.reversename
    import dns.rrset

    return dns


def encode_query(
    name: str,
    type_: str,
    id_: int,
    *,
    class_: str = "IN",
    recursion: bool = True,
    payload: int = 0,
    authentic: bool = False,
    dnssec: bool = False,
) -> bytes:
    """Encode a query. A nonzero `payload` enables EDNS. Raises ValueError for invalid input."""
    rest = _encode_query(name, type_, class_, recursion, payload, authentic, dnssec)
    return id_.to_bytes(ID_BYTES, "big") + rest


@lru_cache(maxsize=MAX_CACHED_MESSAGES)
def _encode_query(
    name: str, type_: str, class_: str, recursion: bool, payload: int, authentic: bool, dnssec: bool
) -> bytes:
    """Encode a query without its ID."""
    flags = (RD if recursion else 0) | (AD if authentic else 0)
    if (type_, class_, payload) == ("HINFO", "IN", 0):
        if wire := plain_wire.encode(PlainMessage(flags, name)):
            return wire[ID_BYTES:]
    dns = import_dnspython()
    try:
        message = dns.message.make_query(name, type_, class_, id=0)
    except (dns.exception.DNSException, ValueError) as error:
        raise ValueError(str(error)) from None
    message.flags = flags
    if payload:
        message.use_edns(0, DNSSEC_OK if dnssec else 0, payload=payload)
    return bytes(message.to_wire(want_shuffle=False))[ID_BYTES:]


# The most common record types. Checking for these avoids importing dnspython.
COMMON_TYPES = ("A", "AAAA", "SRV", "PTR", "CNAME", "TXT", "NS", "SOA", "MX")


def is_record_type(type_: str) -> bool:
    """Check whether a string is the name of a DNS record type."""
    if type_ in COMMON_TYPES:
        return True
    dns = import_dnspython()
    try:
        dns.rdatatype.from_text(type_)
    except (dns.exception.DNSException, ValueError):
        return False
    return True


def read_query(wire: bytes) -> Query | None:
    """Decode a query, or return None if a server would not respond to these bytes at all."""
    message = _read_query(NO_ID + wire[ID_BYTES:]) if len(wire) >= 12 else None
    return message and message._replace(id=int.from_bytes(wire[:ID_BYTES], "big"))


@lru_cache(maxsize=MAX_CACHED_MESSAGES)
def _read_query(wire: bytes) -> Query | None:
    flags = int.from_bytes(wire[2:4], "big")
    if flags & QR:
        # Responding to a response could start an endless exchange.
        return None
    opcode, desired = (flags & OPCODE_BITS) >> 11, bool(flags & RD)
    rejected = Query(0, "", "", "IN", "FORMERR", desired)
    if opcode not in (QUERY, NOTIFY):
        return rejected._replace(error="NOTIMP", opcode=opcode)
    counts = [int.from_bytes(wire[at : at + 2], "big") for at in (4, 6, 8, 10)]
    if counts[0] != 1 or any(
        count > limit for count, limit in zip(counts[1:], (1, 1, 2), strict=True)
    ):
        return rejected
    if plain := plain_wire.decode(wire):
        query = Query(0, plain.name, "HINFO", recursion=desired, opcode=opcode, bytes=len(wire))
        return query._replace(checking_disabled=bool(flags & CD))
    dns = import_dnspython()
    try:
        message = dns.message.from_wire(wire, ignore_trailing=True, question_only=False)
    except (dns.exception.DNSException, ValueError):
        return rejected
    if not message.question:
        return rejected
    rrset = message.question[0]
    edns = message.edns >= 0
    return Query(
        0,
        rrset.name.to_text(),
        dns.rdatatype.to_text(rrset.rdtype),
        dns.rdataclass.to_text(rrset.rdclass),
        # BADVERS tells a client with a newer EDNS version which version the server supports.
        "BADVERS" if message.edns > 0 else "",
        desired,
        edns,
        max(UDP_BYTES, message.payload) if edns else UDP_BYTES,
        opcode,
        bool(flags & CD),
        edns and bool(message.ednsflags & DNSSEC_OK),
        message.payload if edns else 0,
        tuple(
            (int(option.otype), bytes(option.to_wire()))
            for option in message.options
            if option.otype in ECHOED_OPTIONS
        )
        if edns
        else (),
        len(wire),
    )


def encode_response(
    asked: Query,
    rcode: str,
    answers: tuple[ResourceRecord, ...] = (),
    authority: tuple[ResourceRecord, ...] = (),
    additional: tuple[ResourceRecord, ...] = (),
    *,
    authoritative: bool = True,
    recursive: bool = False,
    truncated: bool = False,
    limit: int = TCP_BYTES,
) -> bytes:
    """Encode the response to a query, truncating it if it exceeds `limit` bytes.

    `recursive` sets the RA flag, which indicates that the server resolves names outside its zones.
    Raises ValueError if a record is invalid.
    """
    rest = _encode_response(
        asked._replace(id=0), rcode, answers, authority, additional, authoritative, recursive, limit
    )
    return asked.id.to_bytes(ID_BYTES, "big") + (_mark_truncated(rest) if truncated else rest)


def _mark_truncated(rest: bytes) -> bytes:
    return bytes([rest[0] | TRUNCATED]) + rest[1:]


def is_truncated(wire: bytes) -> bool:
    return bool(wire[ID_BYTES] & TRUNCATED)


@lru_cache(maxsize=MAX_CACHED_MESSAGES)
def _encode_response(
    asked: Query,
    rcode: str,
    answers: tuple[ResourceRecord, ...],
    authority: tuple[ResourceRecord, ...],
    additional: tuple[ResourceRecord, ...],
    authoritative: bool,
    recursive: bool,
    limit: int,
) -> bytes:
    """Encode a response without its ID."""
    flags = QR | (asked.opcode << 11) | (CD if asked.checking_disabled else 0)
    flags |= (RD if asked.recursion else 0) | (RA if recursive else 0)
    flags |= AA if authoritative else 0
    is_bare = rcode in RCODES and not (answers or additional or asked.edns or asked.opcode)
    if is_bare and (asked.type, asked.class_) == ("HINFO", "IN"):
        plain = plain_wire.encode(PlainMessage(flags | RCODES.index(rcode), asked.name, authority))
        if plain and len(plain) <= limit:
            return plain[ID_BYTES:]
    dns = import_dnspython()
    if asked.name and rcode != "BADVERS":
        message = dns.message.make_query(asked.name, asked.type, asked.class_, id=0)
    else:
        message = dns.message.Message(id=0)
    message.flags = flags
    if asked.edns:
        options = [dns.edns.GenericOption(code, data) for code, data in asked.options]
        flags = DNSSEC_OK if asked.dnssec else 0
        message.use_edns(0, flags, payload=asked.payload, options=options)
    message.set_rcode(dns.rcode.from_text(rcode))
    sections = (
        (message.answer, answers),
        (message.authority, authority),
        (message.additional, additional),
    )
    # With a set for each record, the plugins' order stays, and as many records as fit are sent.
    try:
        for section, records in sections:
            section += [dns.rrset.from_text(*row[:2], "IN", *row[2:]) for row in records]
    except dns.exception.DNSException as error:
        raise ValueError(str(error)) from None
    wire = bytes(message.to_wire(max_size=limit, prefer_truncation=True, want_shuffle=False))
    # Unlike dnspython, CoreDNS also sets the flag if only additional records are missing.
    is_whole = int.from_bytes(wire[10:12], "big") == len(additional) + asked.edns
    return wire[ID_BYTES:] if is_whole else _mark_truncated(wire[ID_BYTES:])


def read_response(wire: bytes) -> Message | None:
    """Decode a response, or return None if it is malformed."""
    message = _read_response(NO_ID + wire[ID_BYTES:]) if len(wire) >= ID_BYTES else None
    return message and message._replace(id=int.from_bytes(wire[:ID_BYTES], "big"))


@lru_cache(maxsize=MAX_CACHED_MESSAGES)
def _read_response(wire: bytes) -> Message | None:
    flags, plain = int.from_bytes(wire[2:4], "big"), plain_wire.decode(wire)
    if plain and not flags & OPCODE_BITS and flags & RCODE_BITS < len(RCODES):
        message = Message(0, RCODES[flags & RCODE_BITS], plain.name, "HINFO", (), plain.authority)
    elif (decoded := _read_sections(wire)) is not None:
        message = decoded
    else:
        return None
    return message._replace(
        authoritative=bool(flags & AA),
        truncated=bool(flags & TC),
        recursion_available=bool(flags & RA),
        recursion_desired=bool(flags & RD),
        authentic=bool(flags & AD),
        bytes=len(wire),
    )


def _read_sections(wire: bytes) -> Message | None:
    """Decode a response apart from its flags and its size."""
    dns = import_dnspython()
    try:
        message = dns.message.from_wire(wire, ignore_trailing=True, one_rr_per_rrset=True)
    except (dns.exception.DNSException, ValueError):
        return None
    question = message.question[0] if message.question else None
    return Message(
        0,
        dns.rcode.to_text(message.rcode()),
        question.name.to_text() if question is not None else "",
        dns.rdatatype.to_text(question.rdtype) if question is not None else "",
        _to_records(dns, message.answer),
        _to_records(dns, message.authority),
        _to_records(dns, message.additional),
        payload=message.payload if message.edns >= 0 else 0,
        class_=dns.rdataclass.to_text(question.rdclass) if question is not None else "IN",
    )


def _to_records(dns: Any, section: Any) -> tuple[ResourceRecord, ...]:
    return tuple(
        ResourceRecord(
            rrset.name.to_text(), rrset.ttl, dns.rdatatype.to_text(rrset.rdtype), item.to_text()
        )
        for rrset in section
        for item in rrset
    )
