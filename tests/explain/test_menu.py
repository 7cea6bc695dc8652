"""Step through each story of the What if… menu, and compare it with its transcript in `menu`.

`--update-golden` regenerates the transcripts. Read the diff before you commit it.
"""

from pathlib import Path

import pytest

from kubelab import learn
from kubelab.explain.story import get_story
from kubelab.learn.whatif import menu
from tests.views.test_controls import Page

FOLDER = Path(__file__).with_name("menu")
QUESTIONS = [one for group in menu.GROUPS.values() for one in group.questions]
MAX_PRESSES = 60


def get_path(id):
    return FOLDER / f"{id.replace('/', '.')}.txt"


def write_transcript(id):
    """Return each headline of the question's own tab, and then the chapters of the map."""
    page = Page(learn.what_if(id, tabs=False))
    lines = ["# Headlines"]
    for _ in range(MAX_PRESSES):
        page.ask("step")
        while page.head["searching"]:
            page.ask("step")
        sentence = page.head["sentence"]
        lines += [sentence["what"], f"    {sentence.get('why', '')}"]
        if "answer" in page.head["experiment"]:
            break
    else:
        pytest.fail(f"{id} has no verdict after {MAX_PRESSES} steps")
    cluster = page.live.view.cluster
    lines.append("# Chapters")
    for one in get_story(cluster, len(cluster.trace)).list_chapters(cluster):
        lines += [f"{one.kind} [{one.label}] {one.title}", f"    {one.why}"]
    return "".join(f"{line}\n" for line in lines if line.strip())


@pytest.mark.parametrize("id", QUESTIONS)
def test_a_story_matches_its_transcript(id, update_golden):
    transcript = write_transcript(id)
    if update_golden:
        get_path(id).write_text(transcript, encoding="utf-8", newline="\n")
    assert transcript == get_path(id).read_text(encoding="utf-8")


def test_every_transcript_belongs_to_a_question():
    assert sorted(FOLDER.iterdir()) == sorted(map(get_path, QUESTIONS))
