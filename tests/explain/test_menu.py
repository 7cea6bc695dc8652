"""Step through each story of the What if… menu, and compare it with its transcript in `menu`.

`--update-golden` regenerates the transcripts. Read the diff before you commit it.
"""

from pathlib import Path

import pytest

from kubelab import Cluster, learn
from kubelab.explain.story import get_story
from kubelab.learn.whatif import menu
from kubelab.views.core.frames.choice import describe_words
from tests.explain.nonsense import (
    NONSENSE,
    SENTENCES,
    garble,
    garble_endings,
    get_facts,
    read_again,
)
from tests.learn.whatif.plays import list_cases, play
from tests.support.page import Page
from tests.support.tiers import mark_others

FOLDER = Path(__file__).with_name("menu")
QUESTIONS = [one for group in menu.GROUPS.values() for one in group.questions]
FRAMED = ["dns/network-policy", "etcd/lease", "kube-proxy/wrong-port", "kubelet/crash"]
MAX_FRAMES = 25
QUICK = [one for one in QUESTIONS if one.startswith(("scheduler/", "dns/"))]
CASES = mark_others(list_cases(QUESTIONS), "slow", keep=list_cases(QUICK))


def get_path(id):
    return FOLDER / f"{id.replace('/', '.')}.txt"


def write_transcript(played):
    """Return each headline of the question's own tab, and then the chapters of the map."""
    lines = ["# Headlines"]
    for head in played.heads:
        what = "".join(
            f"<{color}: {text}>" if color else text for text, color in head["headline"][0]
        )
        lines += [what, f"    {head['sentence']['why']}"]
    cluster = played.cluster
    lines.append("# Chapters")
    for one in get_story(cluster, len(cluster.trace)).list_chapters(cluster):
        lines += [f"{one.kind} [{one.label}] {one.title}", f"    {one.why}"]
    return "".join(f"{line}\n" for line in lines if line.strip())


@pytest.mark.parametrize("question", CASES)
def test_a_story_matches_its_transcript(question, update_golden):
    transcript = write_transcript(play(question))
    if update_golden:
        get_path(question).write_text(transcript, encoding="utf-8", newline="\n")
    assert transcript == get_path(question).read_text(encoding="utf-8")


@pytest.mark.parametrize("question", mark_others(CASES, "sweep", keep=18))
def test_no_logic_reads_a_label_or_a_sentence(question, monkeypatch):
    cluster = play(question).cluster
    story = get_story(cluster, len(cluster.trace))
    chapters, told = story.list_chapters(cluster), story.outline.chapters
    garble(monkeypatch, ["label"])
    relabeled = read_again(cluster, story).outline.chapters
    assert [(one.title, one.why) for one in relabeled] == [(one.title, one.why) for one in told]
    garble(monkeypatch, SENTENCES)
    garble_endings(monkeypatch)
    monkeypatch.setattr(type(cluster), "tell", lambda *_: NONSENSE)
    garbled = read_again(cluster, story).list_chapters(cluster)
    assert garbled[0].title == NONSENSE
    assert list(map(get_facts, garbled)) == list(map(get_facts, chapters))


def read_frames(question, by):
    """Step through a question, and return each frame's actor and pieces without their words."""
    page, frames = Page(learn.what_if(question, tabs=False)), []
    page.ask("step")
    view = page.live.view
    view.by = by
    for _ in range(MAX_FRAMES):
        page.ask("step")
        head, words = page.head, view.kind.words(view.frame)
        step = describe_words(view.cluster, view.cursor.focus, words, by)
        pieces = [
            (one.key, one.kind, one.name, one.state, one.actor) for one in view.picture().pieces
        ]
        actors = step["actor"], step["who"], head["sentence"]["actor"]
        frames.append((head["focus"], actors, "tone" in head["sentence"], pieces))
        if "answer" in head["experiment"]:
            break
    return frames


@pytest.mark.parametrize("by", mark_others(["message", "chapter"], "sweep", keep=1))
@pytest.mark.parametrize("question", mark_others(QUESTIONS, "sweep", keep=FRAMED[::3]))
@pytest.mark.slow
def test_no_logic_reads_a_label_or_a_sentence_in_a_views_frames(question, by, monkeypatch):
    frames = read_frames(question, by)
    garble(monkeypatch, SENTENCES)
    garble_endings(monkeypatch)
    monkeypatch.setattr(Cluster, "tell", lambda *_: NONSENSE)
    assert read_frames(question, by) == frames


def test_every_transcript_belongs_to_a_question():
    assert sorted(FOLDER.iterdir()) == sorted(map(get_path, QUESTIONS))
