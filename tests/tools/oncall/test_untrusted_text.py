"""No answer passes a control sequence from a cluster on to the terminal."""

import pytest

from tests.support.boots import fork_settled


@pytest.mark.parametrize("sequence", ["\x1b]0;title\x07", "\x9b2J", "\u202e", "\x08\x08"])
def test_a_diagnosis_escapes_the_log_and_the_command(sequence):
    c = fork_settled(nodes=1)
    c.kubectl(["create", "deployment", "app", "--image=busybox", "--", "echo", f"a{sequence}b"])
    c.run(20)
    pod = c.kubectl("get pods -o name").strip()
    for answer in (c.diagnose(pod), c.diagnose("deployment/app")):
        for text in (str(answer), repr(answer), answer.text()):
            assert f"log: a{repr(sequence)[1:-1]}b" in text
            assert text.replace("\n", "").isprintable()
