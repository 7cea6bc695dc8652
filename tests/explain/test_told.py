"""The narration of each story matches its file, and every event has a readable sentence."""

from __future__ import annotations

import re

import pytest

from tests.explain.transcript import files, read_and_played
from tests.support.tiers import mark_others

STORIES = mark_others(files(), "slow", keep=[one for one in files() if one.stem == "deployment"])
# Matches internal identifiers. etcd keys and process identities can look similar.
INTERNAL = re.compile(r"(?<![\w/.:-])(?!compact_rev_key)[a-z]+_[a-z_]+(?![\w/.-])")
SLIPS = re.compile(
    r"None|  |\{|\}| [.,:;]|:\.|because\.|handles a message|\b(1 \w+s|0) (is|are) \."
)


@pytest.mark.parametrize("path", mark_others(STORIES, "sweep", keep=7), ids=lambda path: path.stem)
def test_narration_matches_the_golden_file(path, update_golden):
    """Failures show a line diff. Regenerate the files with `--update-golden`."""
    written, played, _ = read_and_played(path)
    if update_golden:
        path.write_text(played, "utf-8")
        return
    assert played.splitlines() == written.splitlines()


@pytest.mark.parametrize("path", mark_others(STORIES, "sweep", keep=4), ids=lambda path: path.stem)
def test_every_sentence_is_complete_and_has_no_internal_names(path):
    cluster = read_and_played(path)[2]
    for event in cluster.trace:
        said = cluster.tell(event)
        wrong = SLIPS.search(said) or INTERNAL.search(said)
        assert not wrong, f"{event.target}, {event.verb}: {said}\n{dict(event.detail)}"
        assert said.endswith("."), said
