"""Virtual time in numbers and words: nanoseconds since 1970, and how Kubernetes writes them."""

from __future__ import annotations

from datetime import datetime, timedelta, timezone
from functools import lru_cache

SECOND = 1_000_000_000
UNIX = datetime(1970, 1, 1, tzinfo=timezone.utc)
EPOCH_NS = int((datetime(2026, 1, 1, tzinfo=timezone.utc) - UNIX).total_seconds()) * SECOND


def to_datetime(ns: int) -> datetime:
    """Nanoseconds since 1970 as an aware datetime (microseconds, rounded down)."""
    return UNIX + timedelta(microseconds=ns // 1000)


def from_datetime(moment: datetime) -> int:
    """Nanoseconds since 1970 of an aware datetime. Raises ValueError for another thing."""
    if not isinstance(moment, datetime) or moment.tzinfo is None:
        raise ValueError(f"{moment!r} is no time with a zone, as datetime.now(timezone.utc) is")
    return (moment - UNIX) // timedelta(microseconds=1) * 1000


def timestamp(ns: int) -> str:
    """metav1.Time: RFC 3339 in whole seconds."""
    return _of_second(ns // SECOND)


@lru_cache(maxsize=1024)
def _of_second(number: int) -> str:
    """Much happens in one second, and asks for its text."""
    return f"{to_datetime(number * SECOND).isoformat()[:19]}Z"


def micro_timestamp(ns: int) -> str:
    """metav1.MicroTime: RFC 3339 with six digits."""
    return f"{timestamp(ns)[:-1]}.{ns % SECOND // 1000:06}Z"


@lru_cache(maxsize=4096)
def parse_timestamp(text: str) -> int:
    """Nanoseconds since 1970 of an RFC 3339 time in UTC or with an offset."""
    moment = datetime.fromisoformat(text.replace("Z", "+00:00"))
    delta = moment - UNIX
    return (delta.days * 86400 + delta.seconds) * SECOND + delta.microseconds * 1000
