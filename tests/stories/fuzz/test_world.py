"""Under random faults and changes, invariants hold and the cluster reaches its desired state."""

from __future__ import annotations

import pytest

from tests.stories.fuzz.world import Fuzz

pytestmark = pytest.mark.slow

# Seeds that once found a bug are kept as regression tests.
FOUND = (3, 5, 6, 167, 7151)


@pytest.mark.sweep
@pytest.mark.parametrize("seed", [*FOUND, 1, 2])
def test_a_world_comes_to_rest(seed: int) -> None:
    try:
        Fuzz(seed).play()
    except Exception as error:
        raise AssertionError(
            f"seed {seed}; repeat with: python -m tests.stories.fuzz.world {seed}"
        ) from error
