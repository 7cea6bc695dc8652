"""The numbered marks that replace sensitive text in objects imported from a real cluster.

`tools/imported/redaction.py` assigns them. A mark replaces a whole string, or the query in the
path of a probe.
"""

from __future__ import annotations

import re

MARK = re.compile(r"<redacted-[0-9]+>")


def format_mark(number: int) -> str:
    """Return the mark with this number."""
    return f"<redacted-{number}>"


def is_mark(value: object) -> bool:
    """Check whether a value is a mark, which means that the real value is unknown."""
    return isinstance(value, str) and MARK.fullmatch(value) is not None


def may_be_equal(old: object, new: object) -> bool:
    """Check whether a new value is the old one, or could be what the old one's marks hide."""
    if isinstance(old, dict) and isinstance(new, dict):
        return old.keys() == new.keys() and all(may_be_equal(old[key], new[key]) for key in old)
    if isinstance(old, list) and isinstance(new, list):
        return len(old) == len(new) and all(map(may_be_equal, old, new))
    # Equal texts get equal marks, so two marks can be compared as they are.
    if isinstance(old, str) and isinstance(new, str) and not MARK.search(new):
        if mark := MARK.search(old):
            return bool(new) and new.startswith(old[: mark.start()])
    return old == new


def replace_marks(value: object, text: str) -> object:
    """Return a copy of a value with a text in the place of each mark."""
    if isinstance(value, dict):
        return {key: replace_marks(one, text) for key, one in value.items()}
    if isinstance(value, list):
        return [replace_marks(one, text) for one in value]
    return MARK.sub(text, value) if isinstance(value, str) else value
