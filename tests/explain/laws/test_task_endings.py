"""The endings of a task, an incident or an exam leave the deciding setting to the learner."""

from pathlib import Path

import pytest

from kubelab.learn.packs import packs
from kubelab.learn.packs.playing.stage import Stage
from kubelab.learn.packs.session import PracticeSession
from tests.explain.laws.attempts import find_named_settings, load_item, read_ending
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

LINES = Path(__file__).with_name("named_in_tasks.txt").read_text("utf-8").splitlines()[1:]
RELEASED = {line.partition(":")[0]: line.split()[1:] for line in LINES}
# Outside a task, the endings of these would give the answer away.
TELLING = ("cka/fast-disks", "incident-2")


@pytest.mark.parametrize(
    "name", mark_others(list(dict.fromkeys([*TELLING, *RELEASED])), "sweep", keep=1)
)
def test_wrong_attempts_reveal_no_further_setting(name):
    named = find_named_settings(Stage(load_item(name)))
    assert {word: text for word, text in named.items() if word not in RELEASED[name]} == {}


@pytest.mark.parametrize("name", mark_others(TELLING, "sweep", keep=1))
def test_the_same_attempts_reveal_one_outside_a_task(name):
    stage = Stage(load_item(name))
    stage.cluster.history.hides_causes = False
    assert find_named_settings(stage).keys() - RELEASED[name]


@pytest.mark.parametrize(
    ("name", "exam", "is_named"),
    [
        ("scheduler/too-big", False, True),
        ("scheduler/too-big", True, False),
        ("cka/fast-disks", True, False),
    ],
)
def test_an_exam_hides_settings_after_a_reset_and_in_a_fork_of_the_past(name, exam, is_named):
    stage = PracticeSession([packs.resolve_location(name)], exam=exam).stage
    stage.reset()
    stage.cluster.run(20)
    c = stage.cluster.fork(stage.since)
    c.kubectl("""run a --image=nginx --overrides='{"spec": {"nodeSelector": {"rack": "r7"}}}'""")
    chapter = read_ending(c)
    assert ("rack=r7" in chapter.title + chapter.why) is is_named
    assert "rack=r7" in c.diagnose("a").text()
