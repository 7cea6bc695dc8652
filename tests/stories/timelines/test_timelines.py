"""Every timeline in `tests/stories/timelines/*.txt` produces its recorded results."""

from __future__ import annotations

import pytest

from tests.stories.timelines.play import play, read, stories
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("name", mark_others(stories(), "sweep", keep=4))
def test_controllers_follow_their_expected_timelines(name: str) -> None:
    text = read(name)
    assert play(text) == text
