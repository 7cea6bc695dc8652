"""Every timeline in `tests/stories/timelines/*.txt` produces its recorded results."""

from __future__ import annotations

import pytest

from tests.stories.timelines.play import play, read, stories

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("name", stories())
def test_controllers_follow_their_expected_timelines(name: str) -> None:
    text = read(name)
    assert play(text) == text
