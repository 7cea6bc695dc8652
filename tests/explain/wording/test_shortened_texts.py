"""A text that is too long loses whole parts, and says so."""

import pytest

from kubelab.explain.sentences import shorten_error
from kubelab.views.core.drawing.fonts import clip_words, measure_text
from tests.support.boots import fork_settled

PROBE = (
    'the liveness probe keeps failing (Get "http://10.244.2.2:8080/health": '
    "dial tcp 10.244.2.2:8080: connect: connection refused)"
)


@pytest.mark.parametrize("limit", [80, 90, 100])
def test_an_error_is_cut_in_one_place(limit):
    short = shorten_error(PROBE, limit)
    assert len(short) <= limit and short.endswith("connection refused)")
    assert short.count("…") <= 1 and ":…" not in short


def test_a_paragraph_loses_only_whole_words():
    text = "the request was routed to server-1, whose own request to the database has timed out"
    for room in range(120, 600, 17):
        cut = clip_words(text, room, 13)
        assert measure_text(cut, 13) <= room and cut.startswith("the") and cut.endswith("out")
        assert set(cut.split()) <= {*text.split(), "…"} and ("…" in cut) == (cut != text)


def test_a_wrapped_log_line_is_read_whole_but_a_stack_trace_is_not():
    c = fork_settled(nodes=1)
    log = r"Error: data is kept in a\n    format that is new\nError: no luck\n    at main in a.js\n"
    c.kubectl(f"run db --image=busybox -- sh -c 'printf \"{log}\"; exit 1'")
    c.run(20)
    lines = [line.strip() for line in str(c.diagnose("pod/db")).splitlines()]
    assert "log: Error: data is kept in a format that is new" in lines
    assert "log: Error: no luck" in lines
