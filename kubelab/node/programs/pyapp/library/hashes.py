"""`hashlib` for an app. Its objects can be restored, and hashing counts as CPU time."""

from __future__ import annotations

import copy
import hashlib
from functools import partial
from typing import TYPE_CHECKING, Any

from kubelab.node.programs.pyapp.library.attributes import get_public_attributes
from kubelab.node.programs.pyapp.object_rules import Opaque
from kubelab.node.programs.pyapp.tasks import get_current_run

if TYPE_CHECKING:
    from kubelab.node.programs.pyapp.interpreter import Interpreter

STEPS_PER_HASH, BYTES_PER_STEP = 5, 50


class Hash:
    def __init__(self, create: Any, /, *args: Any, **options: Any) -> None:
        self._state = Opaque(create(*args, **options))
        get_current_run().step(STEPS_PER_HASH + sum(map(len, args)) // BYTES_PER_STEP)

    def update(self, data: bytes) -> None:
        state = self._state.value.copy()
        state.update(data)
        self._state = Opaque(state)
        get_current_run().step(len(data) // BYTES_PER_STEP)

    def copy(self) -> Hash:
        return copy.copy(self)

    def __getattr__(self, name: str) -> object:
        if name.startswith("_"):
            raise AttributeError(name)
        return getattr(self._state.value, name)


def _pbkdf2_hmac(
    hash_name: str, password: bytes, salt: bytes, iterations: int, dklen: int | None = None
) -> bytes:
    get_current_run().step(STEPS_PER_HASH * max(0, iterations))
    return hashlib.pbkdf2_hmac(hash_name, password, salt, iterations, dklen)


def build_hashlib_module(interpreter: Interpreter) -> dict[str, object]:
    attributes = get_public_attributes(hashlib)
    for name in ("new", *sorted(hashlib.algorithms_guaranteed)):
        attributes[name] = partial(Hash, attributes.get(name))
    return {**attributes, "pbkdf2_hmac": _pbkdf2_hmac}
