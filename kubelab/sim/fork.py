"""Deep copies of simulation state.

Every value is either a mutable container (a dict, list, set, deque or kubelab object) or an
immutable atom (a number, string, tuple, `Obj`, `Arr`, named tuple, frozen dataclass or class).
Containers are copied and atoms are shared. A container that is referenced twice is copied only
once. Types that can share more than this, such as logs and worlds, define their own `fork` method.
Components never do. A type that also refers to the rest of its component defines `fork_with_memo`.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from datetime import datetime, timedelta, timezone
from functools import cache
from types import BuiltinFunctionType, FunctionType
from typing import Any

from kubelab.sim.tree import Arr, Obj

ATOMS: set[type] = {
    int, float, str, bytes, bool, type(None), complex, tuple, frozenset, range, type,
    Obj, Arr, FunctionType, BuiltinFunctionType, datetime, timedelta, timezone,
}  # fmt: skip

# The copies made so far, keyed by the `id` of the original.
Memo = dict[int, Any]

# A memo with this key means that the original stays in use, so it gets a fresh `__dict__`. Python
# shares attribute keys between the instances of a class, and attribute lookups become ten times
# slower once such a `__dict__` has been accessed directly.
OWN = 0

# Types that are known to be mutable.
_MUTABLE_TYPES: set[type] = {dict, list, set, deque}


def is_atom(kind: type) -> bool:
    """Return whether values of this type are immutable, so that copies can share them."""
    if kind in ATOMS:
        return True
    if kind in _MUTABLE_TYPES:
        return False
    parameters = getattr(kind, "__dataclass_params__", None)
    frozen = parameters is not None and parameters.frozen
    if frozen or issubclass(kind, (tuple, type, str, int, Obj, Arr)):
        ATOMS.add(kind)
        return True
    _MUTABLE_TYPES.add(kind)
    return False


@cache
def get_slot_names(kind: type) -> tuple[str, ...]:
    """Return the names of all slots of a class and its bases."""
    names: list[str] = []
    for base in kind.__mro__:
        own = base.__dict__.get("__slots__", ())
        names += [own] if isinstance(own, str) else own
    return tuple(name for name in names if name not in ("__dict__", "__weakref__"))


def copy(value: Any, memo: Memo | None = None) -> Any:
    """Return a copy of `value` that shares no mutable state with it."""
    return _copy(value, {} if memo is None else memo)


def make_memo(*pairs: tuple[Any, Any]) -> Memo:
    """Build a memo for `copy` from pairs of an original and its replacement."""
    return {id(value): twin for value, twin in pairs}


def _copy(value: Any, memo: Memo) -> Any:
    twin = memo.get(id(value))
    if twin is not None:
        return twin
    kind = type(value)
    return (_COPIERS.get(kind) or _COPIERS.setdefault(kind, _get_copier(kind)))(value, memo)


def _get_copier(kind: type) -> Callable[[Any, Memo], Any]:
    """Return the function that copies values of a type."""
    if is_atom(kind):
        return _share
    if hasattr(kind, "fork_with_memo"):
        return kind.fork_with_memo  # type: ignore[no-any-return]
    if hasattr(kind, "fork"):
        return _fork
    if issubclass(kind, (BaseException, Callable)):  # type: ignore[arg-type]
        raise TypeError(
            f"simulation state must be copyable, but a value of type {kind.__name__} cannot be "
            "copied"
        )
    return _copy_object if kind.__dictoffset__ and not get_slot_names(kind) else _copy_slots


def _share(value: Any, memo: Memo) -> Any:
    return value


def _fork(value: Any, memo: Memo) -> Any:
    twin = memo[id(value)] = value.fork()
    return twin


def _copy_set(value: set[Any], memo: Memo) -> Any:
    twin = memo[id(value)] = value.copy()
    return twin


def _copy_dict(value: dict[Any, Any], memo: Memo) -> Any:
    twin = memo[id(value)] = value.copy()
    if twin and not ATOMS.issuperset(map(type, twin.values())):
        _copy_items(twin, memo)
    return twin


def _copy_list(value: list[Any] | deque[Any], memo: Memo) -> Any:
    twin = memo[id(value)] = value.copy()
    if twin and not ATOMS.issuperset(map(type, value)):
        twin.clear()
        twin.extend([_copy(item, memo) for item in value])
    return twin


def _copy_object(value: Any, memo: Memo) -> Any:
    twin = memo[id(value)] = object.__new__(type(value))
    attributes = {**value.__dict__}
    if OWN in memo:
        value.__dict__ = attributes.copy()
    _copy_items(attributes, memo)
    twin.__dict__ = attributes
    return twin


def _copy_slots(value: Any, memo: Memo) -> Any:
    kind: type = type(value)
    if kind.__dictoffset__:
        twin = _copy_object(value, memo)
    else:
        twin = memo[id(value)] = object.__new__(kind)
    for name in get_slot_names(kind):
        if hasattr(value, name):
            object.__setattr__(twin, name, _copy(getattr(value, name), memo))
    return twin


def _copy_items(twin: dict[Any, Any], memo: Memo) -> None:
    """Replace the mutable values of a shallow copy with deep copies."""
    for key, item in twin.items():
        if type(item) not in ATOMS:
            if type(item) is dict and not item:
                # Empty dictionaries are common enough to deserve a fast path.
                twin[key] = memo.setdefault(id(item), {})
            elif id(item) in memo:
                twin[key] = memo[id(item)]
            else:
                twin[key] = _COPIERS.get(type(item), _copy)(item, memo)


# The copy function for each type. Other types are added on first use.
_COPIERS: dict[type, Callable[[Any, Memo], Any]] = {
    dict: _copy_dict,
    list: _copy_list,
    deque: _copy_list,
    set: _copy_set,
}
