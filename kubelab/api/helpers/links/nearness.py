"""Decide whether one word is a slip for another."""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import lru_cache

SEPARATORS = re.compile(r"[-_./ ]+")
# In a part this short, another letter makes another word, as in `ro-user` and `rw-user`.
MAX_SHORT_PART = 2


def _list_parts(word: str) -> list[str]:
    return SEPARATORS.split(word.lower())


def _drop_common_start(one: str, other: str) -> tuple[str, str]:
    pairs = enumerate(zip(one, other, strict=False))
    start = next((at for at, (a, b) in pairs if a != b), min(len(one), len(other)))
    return one[start:], other[start:]


def is_swap(one: str, other: str) -> bool:
    """Check whether two words differ only in the order of two adjacent letters."""
    one, other = _drop_common_start(one, other)
    return len(other) > 1 and one[:2] == other[1::-1] and one[2:] == other[2:]


def is_one_edit(one: str, other: str) -> bool:
    """Check whether two words differ by one letter that was added, dropped or replaced."""
    one, other = _drop_common_start(one, other)
    return one != other and (one[1:] == other[1:] or one[1:] == other or one == other[1:])


def have_same_digits(one: str, other: str) -> bool:
    return re.sub(r"\D", "", one) == re.sub(r"\D", "", other)


@lru_cache(maxsize=4096)
def is_near(one: str, other: str) -> bool:
    """Check for two different words that are one edit or swap apart, whatever their case."""
    if one == other or not (one and other) or not have_same_digits(one, other):
        return False
    parts, other_parts = _list_parts(one), _list_parts(other)
    one, other = "".join(parts), "".join(other_parts)
    if one == other or is_swap(one, other):
        return True
    changed = set(parts) ^ set(other_parts)
    return is_one_edit(one, other) and max(map(len, changed), default=0) > MAX_SHORT_PART


def has_extra_word(one: str, other: str) -> bool:
    """Check whether one name is the other with a word added, as `web-config` is for `config`."""
    shorter, longer = sorted((_list_parts(one), _list_parts(other)), key=len)
    return any(longer[:at] + longer[at + 1 :] == shorter for at in range(len(longer)))


def find_near(word: str, known: Iterable[str]) -> str | None:
    return next((one for one in known if is_near(word, one)), None)
