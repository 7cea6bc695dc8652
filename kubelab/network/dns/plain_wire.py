"""Encode and decode the simplest DNS messages without dnspython, which is slow to import.

Every CoreDNS sends a loop probe soon after it starts, and gets a denial from the root zone. Most
small clusters never send another query. A *plain* message is of this kind: it has one question, at
most the root's SOA record, and nothing to escape or compress. `wire.py` hands all others to
dnspython, which produces the same bytes for a plain one.
"""

from __future__ import annotations

import re
import struct
from typing import NamedTuple

from kubelab.network.payloads import ResourceRecord

# Such a name needs no escapes.
PLAIN_NAME = re.compile(r"\.|(?=.{1,254}$)([A-Za-z0-9_*-]{1,63}\.)+")
HINFO, SOA, IN = 13, 6, 1
# The fixed fields of a header, a question, a record and an SOA record's data.
HEADER, QUESTION, RECORD, TIMERS = map(struct.Struct, ("!6H", "!2H", "!2HiH", "!5I"))


class PlainMessage(NamedTuple):
    """A query for the HINFO record of a name, or a response to it that has no answers."""

    flags: int
    name: str
    authority: tuple[ResourceRecord, ...] = ()


def encode(message: PlainMessage) -> bytes | None:
    """Return a message with the ID 0, or None if it is not plain."""
    flags, name, authority = message
    names, record = [name], b""
    try:
        if authority:
            ((owner, ttl, type_, data),) = authority
            server, mailbox, *numbers = data.split(" ")
            if (owner, type_) != (".", "SOA") or ttl < 0 or not "".join(numbers).isdecimal():
                return None
            names += [server, mailbox]
            fields = _encode_name(server) + _encode_name(mailbox) + TIMERS.pack(*map(int, numbers))
            record = _encode_name(owner) + RECORD.pack(SOA, IN, ttl, len(fields)) + fields
        question = _encode_name(name) + QUESTION.pack(HINFO, IN)
    except (ValueError, struct.error):
        return None
    # Names that end in the same label are compressed.
    if len({one.lower().split(".")[-2] for one in names}) < len(names):
        return None
    return HEADER.pack(0, flags, 1, 0, len(authority), 0) + question + record


def decode(wire: bytes) -> PlainMessage | None:
    """Return the message in some bytes whose ID is 0, or None if they hold no plain one."""
    try:
        name, at = _decode_name(wire, HEADER.size)
        message, at = PlainMessage(HEADER.unpack_from(wire)[1], name), at + QUESTION.size
        if at < len(wire):
            owner, at = _decode_name(wire, at)
            ttl = RECORD.unpack_from(wire, at)[2]
            server, at = _decode_name(wire, at + RECORD.size)
            mailbox, at = _decode_name(wire, at)
            data = " ".join((server, mailbox, *map(str, TIMERS.unpack_from(wire, at))))
            message = message._replace(authority=(ResourceRecord(owner, ttl, "SOA", data),))
    except (IndexError, ValueError, struct.error):
        return None
    # This checks the counts, types and lengths that were skipped above.
    return message if encode(message) == wire else None


def _encode_name(name: str) -> bytes:
    if not PLAIN_NAME.fullmatch(name):
        raise ValueError(f"{name!r} is not a plain name")
    return b"".join(bytes([len(one)]) + one.encode() for one in name.split(".") if one) + b"\0"


def _decode_name(wire: bytes, at: int) -> tuple[str, int]:
    """Return the name at a position, and the position that follows it."""
    labels = []
    while size := wire[at]:
        labels.append(wire[at + 1 : at + 1 + size].decode("ascii"))
        at += 1 + size
    return ".".join(labels) + ".", at + 1
