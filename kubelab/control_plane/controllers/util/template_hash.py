"""The pod template hash, which is used to name ReplicaSets and revisions.

Equal templates must have equal hashes, and the hash must be valid in a name. It is the 32-bit
FNV-1a of the template as Go prints it (`kubelab/api/gotypes`), with each decimal digit mapped to
the alphabet of generated names. A template therefore gets the same name as in a real cluster.

Upstream: ComputeHash in pkg/controller/controller_utils.go and SafeEncodeString in
k8s.io/apimachinery/pkg/util/rand.
"""

from __future__ import annotations

from functools import lru_cache
from typing import Any

from kubelab.api.gotypes.printing import dump
from kubelab.sim.rng import ALPHABET


@lru_cache(maxsize=1024)
def fnv32a(data: bytes, start: int = 0x811C9DC5) -> int:
    """Compute the 32-bit FNV-1a hash."""
    value = start
    for byte in data:
        value = ((value ^ byte) * 0x01000193) & 0xFFFFFFFF
    return value


def fnv32(data: bytes) -> int:
    """Compute the 32-bit FNV-1 hash, which multiplies before the XOR."""
    value = 0x811C9DC5
    for byte in data:
        value = ((value * 0x01000193) & 0xFFFFFFFF) ^ byte
    return value


def safe_encode(number: int) -> str:
    """Encode a number in the alphabet of generated names."""
    return "".join(ALPHABET[ord(digit) % len(ALPHABET)] for digit in str(number))


def compute_template_hash(template: Any, collisions: int | None = None) -> str:
    """Hash a pod template. A different `collisions` count produces a different hash."""
    value = fnv32a(dump(template).encode())
    if collisions is not None:
        value = fnv32a(collisions.to_bytes(4, "little") + b"\0\0\0\0", value)
    return safe_encode(value)
