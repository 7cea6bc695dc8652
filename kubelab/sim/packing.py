"""What is old and seldom read, as few bytes: pickled and compressed.

Only what this process or a saved world has packed is ever unpacked.

In Kubernetes: nothing like it.
"""

from __future__ import annotations

import json
import pickle
import zlib
from io import BytesIO
from typing import Any

from kubelab.sim.tree import Arr, Obj


class Packer(pickle.Pickler):
    """Writes JSON alone: a text or number of somebody's own class becomes a plain one."""

    def reducer_override(self, value: Any) -> Any:
        if isinstance(value, dict):
            return Obj, (dict(value),)
        if isinstance(value, (list, tuple)):
            return Arr, (list(value),)
        if isinstance(value, (str, int, float)):
            plain = json.loads(json.dumps(value))
            return type(plain), (plain,)
        return NotImplemented


def packed(value: Any) -> bytes:
    """JSON, bytes and plain tuples of them, packed."""
    data = BytesIO()
    Packer(data, 5).dump(value)
    return zlib.compress(data.getvalue(), 1)


def unpacked(data: bytes) -> Any:
    """What was packed."""
    return pickle.loads(zlib.decompress(data))
