"""A program reads the same verdict as in release ab7a3c9, whichever tab is open."""

import json
from pathlib import Path

import pytest

from kubelab import views
from tests.compat.ab7a3c9.record_verdicts import STORIES, boot, open_workbench

LABELS = json.loads((Path(__file__).parent / "ab7a3c9/verdicts.json").read_text())

pytestmark = [pytest.mark.promise, pytest.mark.slow]


@pytest.mark.parametrize("story", LABELS)
def test_the_last_chapter_is_the_storys_ending_on_every_tab(story):
    words = set()
    for tab, label in LABELS[story].items():
        workbench = open_workbench(story, tab).end()
        *others, ending = chapters = workbench.chapters
        assert (ending.kind, ending.label) == ("ending", label), tab
        assert all(one.kind != "ending" for one in others)
        words.add((ending.title, ending.why))
        for index in (-1, len(others)):
            workbench.open_chapter(-len(chapters))
            assert workbench.open_chapter(index).cursor.is_ending, tab
        with pytest.raises(ValueError, match=f"has {len(chapters)}$"):
            workbench.open_chapter(len(chapters))
    assert len(words) == 1


@pytest.mark.parametrize("tab", ["request", "api_server"])
@pytest.mark.parametrize(
    "stories", [("request", "finished"), ("finished", "failed"), ("request", "stuck")], ids="-".join
)
def test_a_tab_that_follows_a_request_reaches_the_ending_and_keeps_it(stories, tab):
    cluster = boot().fork()
    for story in stories:
        STORIES[story](cluster)
    expected = cluster.fork().show().end().chapters[-1]
    workbench = cluster.show().select("tab", tab).end()
    chapters = workbench.chapters
    assert chapters[-1][:3] == expected[:3]
    for index in range(len(chapters)):
        assert workbench.open_chapter(index).chapters[len(chapters) - 1 :] == [chapters[-1]]
    assert workbench.cursor.is_ending


def test_a_tab_has_no_ending_before_the_story_has():
    workbench = open_workbench("stuck", "scheduler").step()
    assert all(one.kind != "ending" for one in workbench.chapters)


@pytest.mark.parametrize("story", ["request", "failed"])
def test_the_scheduler_view_ends_on_the_verdict_after_its_own_decision(story):
    cluster = boot().fork()
    STORIES["finished"](cluster)
    assert views.scheduler(cluster).end().chapters[-1].label == "Bind"
    STORIES[story](cluster)
    assert views.scheduler(cluster).end().chapters[-1].label == LABELS[story]["map"]
