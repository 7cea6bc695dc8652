"""A lesson's page says how to get a live cluster before it names what a recording lacks."""

import pytest

from kubelab.learn.packs.course import MAIN_LESSONS, NOTEBOOK_FILES

pytestmark = [pytest.mark.slow, pytest.mark.native]

VERBS = ("clic", "drag", "pres", "type")


def test_text_about_an_experiment_mentions_the_live_button_before_any_control(tmp_path):
    from tests.learn.core.reader import MENTION
    from website import lessons

    count = 0
    for lesson in MAIN_LESSONS:
        page = lessons.LessonPage(tmp_path, NOTEBOOK_FILES[lesson], {})
        last = max(at for at, one in enumerate(page.cells) if lessons.EXPERIMENT.match(one.source))
        for at, cell in enumerate(page.cells):
            if cell.is_code:
                continue
            verbs = (one for one in MENTION.finditer(cell.source) if one[0].lower()[:4] in VERBS)
            named = [one for one in verbs if not cell.source[one.end() :].startswith("Step")]
            is_needed = bool(named) and at <= last + 1
            html = page._render_cell(cell, at)
            assert ("needs <strong>Try it live</strong>. " in html) == is_needed, (lesson, at)
            count += is_needed
    assert count > 5
