"""An independent copy of a world.

State is either a container (dict, list, set, deque, an object of ours) or an atom that can never
change (numbers, strings, tuples, `Obj`, `Arr`, named tuples, frozen records, classes). Containers
are copied, atoms are shared; what was one container in the original is one in the copy. Only what
shares more than that has a `fork` of its own: a log, a world. No component has.
"""

from __future__ import annotations

from collections import deque
from datetime import datetime, timedelta, timezone
from types import BuiltinFunctionType, FunctionType
from typing import Any

from kubelab.sim.tree import Arr, Obj

ATOMS: set[type] = {
    int, float, str, bytes, bool, type(None), complex, tuple, frozenset, range, type,
    Obj, Arr, FunctionType, BuiltinFunctionType, datetime, timedelta, timezone,
}  # fmt: skip

# Where a copy is given this, the original is ours and goes on: its attributes get a dict of their
# own. Python shares the keys of all objects of a class, and once somebody has looked at them as a
# dict, it finds each attribute ten times as slowly.
OWN = 0

# Types that were found to be none of these.
_CHANGEABLE: set[type] = {dict, list, set, deque}
_SLOTS: dict[type, tuple[str, ...]] = {}


def is_atom(kind: type) -> bool:
    """Whether values of this type can never change, so that copies may share them."""
    if kind in ATOMS:
        return True
    if kind in _CHANGEABLE:
        return False
    parameters = getattr(kind, "__dataclass_params__", None)
    frozen = parameters is not None and parameters.frozen
    if frozen or issubclass(kind, (tuple, type, str, int, Obj, Arr)):
        ATOMS.add(kind)
        return True
    _CHANGEABLE.add(kind)
    return False


def slots_of(kind: type) -> tuple[str, ...]:
    """The names of all slots of a class and its bases."""
    known = _SLOTS.get(kind)
    if known is None:
        names: list[str] = []
        for base in kind.__mro__:
            own = base.__dict__.get("__slots__", ())
            names += [own] if isinstance(own, str) else own
        known = _SLOTS[kind] = tuple(n for n in names if n not in ("__dict__", "__weakref__"))
    return known


def copy(value: Any, memo: dict[int, Any] | None = None) -> Any:
    """A copy of `value` that shares nothing changeable with it."""
    return _copy(value, {} if memo is None else memo)


def given(*pairs: tuple[Any, Any]) -> dict[int, Any]:
    """What `copy` is to know before it begins: for each first thing the copy is the second."""
    return {id(value): twin for value, twin in pairs}


def _copy(value: Any, memo: dict[int, Any]) -> Any:
    kind = type(value)
    if kind in ATOMS:
        return value
    twin: Any = memo.get(id(value))
    if twin is not None:
        return twin
    if kind is dict:
        twin = memo[id(value)] = value.copy()
        if twin:
            _copy_items(twin, memo)
    elif kind is list or kind is deque:
        twin = memo[id(value)] = value.copy()
        if twin and not ATOMS.issuperset(map(type, value)):
            items = [_copy(item, memo) for item in value]
            twin.clear()
            twin.extend(items)
    elif kind is set:
        twin = memo[id(value)] = value.copy()
    elif is_atom(kind):
        return value
    elif hasattr(kind, "fork"):
        twin = memo[id(value)] = value.fork()
    elif issubclass(kind, BaseException) or callable(value):
        raise TypeError(f"a {kind.__name__} cannot be part of a world's state: it cannot be copied")
    else:
        twin = memo[id(value)] = object.__new__(kind)
        if hasattr(value, "__dict__"):
            held = {**value.__dict__}
            if OWN in memo:
                value.__dict__ = held.copy()
            _copy_items(held, memo)
            twin.__dict__ = held
        for name in slots_of(kind):
            if hasattr(value, name):
                object.__setattr__(twin, name, _copy(getattr(value, name), memo))
    return twin


def _copy_items(twin: dict[Any, Any], memo: dict[int, Any]) -> None:
    """Puts copies in the place of the changeable values of a dict that is a copy itself."""
    if not ATOMS.issuperset(map(type, twin.values())):
        for key, item in twin.items():
            kind = type(item)
            if kind is dict and not item:
                # Many tables are empty.
                twin[key] = memo.setdefault(id(item), {})
            elif kind not in ATOMS:
                twin[key] = _copy(item, memo)
