"""Clean up resources that client libraries leave open, within the test that used them."""

from __future__ import annotations

import gc
from collections.abc import Iterator

import pytest


@pytest.fixture(scope="package", autouse=True)
def settled() -> Iterator[None]:
    """Freeze existing objects, so that the collection after each test does not scan them."""
    gc.collect()
    gc.freeze()
    yield
    gc.unfreeze()


@pytest.fixture(autouse=True)
def swept() -> Iterator[None]:
    """Collect sockets that a library left open, so that they do not fail a later test.

    Garbage collection is infrequent while a cluster runs, so it could otherwise happen much later.
    """
    yield
    gc.collect()
