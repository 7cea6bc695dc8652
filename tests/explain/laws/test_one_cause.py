"""One cause: where `diagnose` names the setting that breaks the story's app, so does the ending."""

import random
from functools import cache

import pytest

from kubelab import Cluster
from kubelab.explain.endings.wording import describe_cause, list_details
from tests.explain.laws.attempts import read_ending
from tests.explain.laws.length import check_length
from tests.explain.laws.mistakes import MISTAKES, list_workloads
from tests.support.tiers import mark_others
from tests.tools.oncall.broken import play

pytestmark = pytest.mark.slow


@cache
def build_cluster():
    c = Cluster(nodes=2)
    c.run(30)
    return c


def make_mistake(name, seed=0, *, in_task=False):
    c, mistake = build_cluster().fork(), MISTAKES[name]
    c.history.hides_causes = in_task
    play(c, [*mistake.steps, 10])
    obj = mistake.plant(random.Random(f"{name} {seed}").choice(list_workloads()))
    c.apply(obj)
    return c, f"{obj['kind']}/{obj['metadata']['name']}"


@pytest.mark.parametrize("seed", mark_others(range(4), "sweep", keep=1))
@pytest.mark.parametrize("name", mark_others(MISTAKES, "sweep", keep=list(MISTAKES)[::3]))
def test_the_ending_names_the_setting_that_diagnose_names(name, seed):
    c, app = make_mistake(name, seed)
    chapter, setting = read_ending(c), MISTAKES[name].setting
    assert setting in c.diagnose(app).text()
    assert setting in f"{chapter.title} {chapter.why}"
    assert setting in f"{chapter.title} {describe_cause(chapter.ending)}"
    assert not list(check_length(c, chapter))


# The ending of release 0.6.0 already names a gate.
@pytest.mark.parametrize(
    "name", mark_others([one for one in MISTAKES if one != "gate"], "sweep", keep=4)
)
def test_the_same_mistake_in_a_task_is_left_to_the_learner(name):
    c, _ = make_mistake(name, in_task=True)
    chapter = read_ending(c)
    text = " ".join([chapter.title, chapter.why, *list_details(chapter.ending)])
    # No learner could find a limit of kubelab, so a task tells it too.
    assert (MISTAKES[name].setting in text) == (name == "outside host")
