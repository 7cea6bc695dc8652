"""A small linearizability checker that treats each key as a register.

It uses Wing and Gong's search with memoization (Lowe, "Testing for linearizability", 2017): pick an
operation that no remaining operation must precede, check it against the register, and continue. An
operation without a response may have taken effect at any time after its call, or never. Keys are
checked separately, which is sufficient because linearizability is a local property (Herlihy and
Wing, 1990).
"""

from __future__ import annotations

from typing import Any, NamedTuple

FOREVER = 1 << 62


class Operation(NamedTuple):
    """A call on one key that lasts from `begin` to `end` (FOREVER if it got no response).

    `kind` is `put` (wrote `value`), `get` (read `value`) or `cas` (from `expected` to `value`). For
    `cas`, `done` says whether it succeeded, or is None if the outcome is unknown.
    """

    kind: str
    key: bytes
    value: Any
    begin: int
    end: int
    expected: Any = None
    done: bool | None = True


def after(operation: Operation, state: Any) -> list[Any]:
    """Return the possible states after an operation, or none if it cannot apply."""
    if operation.kind == "get":
        return [state] if state == operation.value else []
    if operation.kind == "put":
        return [operation.value]
    fits = state == operation.expected
    if operation.done is None:
        return [operation.value] if fits else [state]
    if operation.done != fits:
        return []
    return [operation.value if fits else state]


def is_linearizable(operations: list[Operation]) -> bool:
    """Check whether some order of the operations explains every response."""
    by_key: dict[bytes, list[Operation]] = {}
    for operation in operations:
        by_key.setdefault(operation.key, []).append(operation)
    return all(_fits(sorted(found, key=lambda o: o.begin)) for found in by_key.values())


def _fits(operations: list[Operation]) -> bool:
    needed = 0
    for number, operation in enumerate(operations):
        if operation.end < FOREVER:
            needed |= 1 << number
    tried: dict[tuple[int, Any], None] = {}
    stack: list[tuple[int, Any]] = [(0, None)]
    while stack:
        done, state = stack.pop()
        if done & needed == needed:
            return True
        if (done, state) in tried:
            continue
        tried[done, state] = None
        # An operation that begins after the earliest end of a pending operation cannot go next, and
        # neither can any later one.
        limit = FOREVER
        for number in range((~done & done + 1).bit_length() - 1, len(operations)):
            if done >> number & 1:
                continue
            operation = operations[number]
            if operation.begin > limit:
                break
            limit = min(limit, operation.end)
            stack += [(done | 1 << number, s) for s in after(operation, state)]
    return False
