"""The states that a piece of work has been through, which tell whether it continues another.

An ancestry is the names of those states, oldest first and separated by spaces. It is empty for work
that has not been begun. Every change adds a state with a random name, even if it undoes another
change, so neither clocks nor contents are ever compared.

A change to a file or to the cluster adds a state, and so do Undo and Start over. Opening a task,
looking around and Check do not. Only the last `MAX_STATES` are kept.
"""

from __future__ import annotations

import hashlib
import secrets

# Work that is further ahead than this counts as diverged, which loses nothing.
MAX_STATES = 5_000
NAME_BYTES = 5


def get_latest(ancestry: str) -> str:
    """Return the name of the present state."""
    return ancestry.rpartition(" ")[2]


def continues(ancestry: str, other: str) -> bool:
    """Check whether some work is in the other's present state, or has been in it."""
    return not other or get_latest(other) in ancestry.split(" ")


def advance(ancestry: str) -> str:
    """Add a state that no other work has."""
    return _format([*ancestry.split(), secrets.token_hex(NAME_BYTES)])


def derive(ancestry: str, contents: str) -> str:
    """Add a state that may not get stored, and so must have the same name every time."""
    digest = hashlib.sha256(ascii((ancestry, contents)).encode()).digest()
    return _format([*ancestry.split(), digest[:NAME_BYTES].hex()])


def list_random(ancestry: str) -> list[str]:
    """Return the states that work has only if it continues the work in which they were added.

    The first state is left out, because `derive` may have made it from the commands or files of an
    earlier release, which two students can have in common.
    """
    return ancestry.split()[1:]


def _format(states: list[str]) -> str:
    newest_first = list(dict.fromkeys(reversed(states)))
    return " ".join(reversed(newest_first[:MAX_STATES]))
