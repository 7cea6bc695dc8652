"""Compare the whole ending that each test reaches with its file's transcript in `transcripts`.

`--update-golden` regenerates the transcripts. Read the diff before you commit it.
"""

import re
from pathlib import Path

import pytest

from kubelab.explain.endings.wording import list_details
from kubelab.explain.story import Story
from kubelab.sim.rng import ALPHABET
from tests.support.golden import read_section

FOLDER = Path(__file__).parent / "transcripts"
GENERATED = re.compile(rf"(-[0-9a-f]{{8,10}}|-[{ALPHABET}]{{5}})+(?![\w-])")


def write_transcript(chapter):
    lines = [f"[{chapter.label}] {chapter.title}", chapter.why]
    lines += [f"  {detail}" for detail in list_details(chapter.ending)]
    return GENERATED.sub("-*", "\n".join(filter(None, lines)))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item):
    chapters, build = {}, Story._build_ending

    def record(story, *args):
        chapters[story.start] = build(story, *args)
        return chapters[story.start]

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Story, "_build_ending", record)
        result = yield
    # Earlier stories may belong to a cached cluster, which only the first test builds.
    text = write_transcript(chapters[max(chapters)]) if chapters else ""
    is_updating = item.config.getoption("--update-golden")
    assert text == read_section(FOLDER, item, text if is_updating else None)
    return result
