"""What decides how a world will go on: how it begins, and the code that runs it.

A saved world may take the place of one that has not begun if all three fingerprints are the same:
of the beginning, of our files, and of their constant numbers, which somebody may have patched. Code
of another author has no fingerprint: what it does can change under the same name.

What must hold: none of them depends on the Python that runs, on the order of hashes, or on which
equal values happen to be one object.

In Kubernetes: nothing like it.
"""

from __future__ import annotations

import hashlib
import json
import os
import sys
import time
import zlib
from collections.abc import Iterator
from functools import cache
from itertools import chain
from operator import is_
from pathlib import Path
from types import FunctionType, ModuleType
from typing import Any

from kubelab.sim.fork import is_atom
from kubelab.sim.kernel import World
from kubelab.sim.tree import Arr, Obj

PACKAGE = Path(__file__).resolve().parent.parent
# Folders in the package that are made of its sources, or that no world depends on.
NO_SOURCES = ("__pycache__", "notebooks", "worlds")
# When this program began to read our files.
loaded = time.time()

_PLAIN = frozenset((str, bytes, int, float, bool, type(None)))
_NUMBERS = frozenset((int, float, bool))
_KNOWN = (sys.stdlib_module_names | {"kubelab", "yaml", "dns"}) - {"unittest"}
# They keep worlds or make our files, and play no part in a world. The last have former names here.
_KEEPERS = (__name__, "kubelab.sim.saved", "generators.")


class Foreign(Exception):
    """A world holds or would run a class or function of another author."""


def beginning(world: World) -> str:
    """A digest of all that a world holds. Raises Foreign."""
    told: list[str] = []
    _describe(world, told, {})
    return hashlib.sha256("\n".join(told).encode()).hexdigest()


def _describe(value: Any, told: list[str], met: dict[int, tuple[int, Any]]) -> None:
    """Adds the lines that tell a value; of an object that was `met` before, which one it is."""
    kind = type(value)
    if kind in _PLAIN:
        told.append(ascii(value))
    elif kind is Obj or kind is Arr:
        told.append(json.dumps(value))
    elif kind is dict or kind is list or kind is tuple:
        told.append(f"{kind.__name__} of {len(value)}")
        for item in chain.from_iterable(value.items()) if kind is dict else value:
            if type(item) in _PLAIN:
                told.append(ascii(item))
            else:
                _describe(item, told, met)
    elif kind is set or kind is frozenset:
        _describe(sorted(value), told, met)
    elif isinstance(value, (type, FunctionType)):
        if _is_stranger(value.__module__) or "<" in value.__qualname__:
            raise Foreign(value.__qualname__)
        told.append(f"{value.__module__}.{value.__qualname__}")
    elif id(value) in met:
        told.append(f"as in line {met[id(value)][0]}")
    else:
        if not is_atom(kind):
            met[id(value)] = len(told), value
        # As pickle takes it apart; the items of a container come as an iterator.
        for part in value.__reduce_ex__(4):
            _describe(list(part) if isinstance(part, Iterator) else part, told, met)


def _is_stranger(module: str) -> bool:
    """Whether a module is none that we are made of. A mock is a stranger."""
    return module.partition(".")[0] not in _KNOWN


@cache
def sources() -> str:
    """A digest of our files; empty if one of them has changed since we were loaded."""
    digest = hashlib.sha256()
    for folder, below, names in os.walk(PACKAGE):
        below[:] = sorted(set(below).difference(NO_SOURCES))
        for name in sorted(name for name in names if not name.startswith(".")):
            with open(os.path.join(folder, name), "rb", buffering=0) as file:
                if os.fstat(file.fileno()).st_mtime >= loaded:
                    return ""
                digest.update(f"{name} {zlib.crc32(file.read())}\n".encode())
    return digest.hexdigest()


def patches() -> dict[str, str]:
    """For each module of ours that is loaded, its constant numbers. Raises Foreign."""
    return {
        name: _patched(module, name)
        for name, module in list(sys.modules.items())
        if name.startswith("kubelab.") and isinstance(module, ModuleType)
        if not module.__name__.startswith(_KEEPERS)
    }


def agree(one: dict[str, str], other: dict[str, str]) -> bool:
    """Whether the modules that two programs have both loaded are patched alike."""
    return all(other.get(module, patched) == patched for module, patched in one.items())


# Of each module when it was last looked through: it and its classes, all they held, its numbers.
_looked: dict[str, tuple[list[Any], list[Any], str]] = {}


def _patched(module: ModuleType, name: str) -> str:
    """The constant numbers of a module; as before, if it and its classes hold the same things."""
    if name in _looked:
        owners, before, numbers = _looked[name]
        now = _held(owners)
        if owners[0] is module and len(now) == len(before) and all(map(is_, now, before)):
            return numbers
    owners = []
    numbers = " ".join(_patchable(module, name, owners))
    _looked[name] = owners, _held(owners), numbers
    return numbers


def _held(owners: list[Any]) -> list[Any]:
    return list(chain.from_iterable([vars(owner).values() for owner in owners]))


def _patchable(owner: Any, module: str, owners: list[Any]) -> Iterator[str]:
    """The constant numbers of a module or class. Raises Foreign if a stranger has put code in."""
    owners.append(owner)
    for name, value in list(vars(owner).items()):
        kind = type(value)
        if kind in _NUMBERS:
            if name.isupper():
                yield f"{name}={value}"
        elif name.startswith("__") and name != "__init__":
            continue
        elif isinstance(value, type) and value.__module__ == module:
            if value.__qualname__ == name:
                yield from _patchable(value, module, owners)
        elif callable(value):
            # A wrapper takes the name of what it wraps, but not its globals.
            home = value.__globals__.get("__name__") if kind is FunctionType else kind.__module__
            if _is_stranger(str(value.__module__ if kind is type else home)):
                raise Foreign(f"{module}.{name}")
