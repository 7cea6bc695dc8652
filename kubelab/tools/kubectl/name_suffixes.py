"""Deterministic five-character suffixes for generated names.

Upstream: k8s.io/apimachinery/pkg/util/rand. There the suffixes are random, but here a replay must
produce the same names.
"""

from __future__ import annotations

import hashlib

LETTERS = "bcdfghjklmnpqrstvwxz2456789"


def derive_suffix(*words: str) -> str:
    """Return the suffix derived from these words."""
    digest = hashlib.sha256("/".join(words).encode()).digest()
    return "".join(LETTERS[byte % len(LETTERS)] for byte in digest[:5])
