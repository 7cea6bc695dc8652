"""English plurals and lists for narration, views and reports."""

from __future__ import annotations

from collections.abc import Iterable


def pluralize(noun: str) -> str:
    """Return the plural of a regular noun: `Pods`, `Ingresses`, `NetworkPolicies`."""
    if noun.endswith("y") and noun[-2:-1] not in "aeiou":
        return f"{noun[:-1]}ies"
    return f"{noun}es" if noun.endswith(("s", "x", "ch", "sh")) else f"{noun}s"


def format_count(count: int, noun: str) -> str:
    """Return a number with its noun: `1 pod`, `2 addresses`, `5,000 nodes`."""
    return f"{count:,} {noun if count == 1 else pluralize(noun)}"


def join_names(names: Iterable[str], most: int = 3, *, empty: str = "none") -> str:
    """Join names as `a, b and c`, or as `a, b, c and 4 more` if there are more than `most`."""
    shown = list(names)
    if len(shown) > most:
        shown[most:] = [f"{len(shown) - most} more"]
    if len(shown) > 1:
        return f"{', '.join(shown[:-1])} and {shown[-1]}"
    return shown[0] if shown else empty


def get_natural_sort_key(name: str) -> tuple[str, int, str]:
    """Return a sort key that puts `node-2` before `node-10`."""
    head = name.rstrip("0123456789")
    return head, int(name[len(head) :] or 0), name
