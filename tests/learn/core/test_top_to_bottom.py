"""A lesson works from top to bottom, whether or not the reader follows each "Now try"."""

import itertools
import re

import pytest

from kubelab.explain.story import get_story
from kubelab.learn.packs.course import MAIN_LESSONS
from tests.learn.core.lesson import find_experiments, read_cells, run_cell
from tests.learn.core.playing import press_end, type_command
from tests.learn.core.reader import IS_INSTRUCTION, Reader
from tests.learn.whatif.test_questions import load
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

EXPERIMENTS = [name for lesson in MAIN_LESSONS for name in find_experiments(lesson)]
QUICK = ["dns/service-name", "dns/other-namespace", "etcd/watch", "scheduler/taint", "tour/scale"]
# The point of this suggestion is that its command fails.
FAILING = "api-server/off"
NAMED_CONTROL = re.compile(r"(?i)\b(?:press|click|drag(?: the)?|and then) \*\*([^*]+)\*\*")


def read_text_around(name):
    """Return the text that introduces an experiment, and the text that goes on about it."""
    cells = read_cells(name.partition("/")[0])
    at = next(i for i, one in enumerate(cells) if f"%%experiment {name}\n" in one["source"])
    prose = itertools.takewhile(lambda one: one["cell_type"] == "markdown", cells[at + 1 :])
    # The last of these cells introduces the next experiment, or the task.
    *after, _ = (one["source"] for one in prose)
    return cells[at - 1]["source"], "\n\n".join(after)


def finish(name):
    page = run_cell(name)
    page.ask("guess", value="a")
    press_end(page)
    assert "answer" in page.head["experiment"]
    return page


def follow_advice(name):
    """Follow a question's "Now try", and check what is on the screen after each move."""
    reader, advice = Reader(finish(name)), load(name).suggestion
    page = reader.page
    first = page.head["experiment"]
    assert first["suggestion"] == advice
    labels = {one["label"] for one in reader.list_controls()} - {""}
    view = page.live.view
    story = get_story(view.cluster, len(view.cluster.trace)).start

    def check_screen():
        state, cluster = page.head["experiment"], page.live.view.cluster
        gone = labels - {one["label"] for one in reader.list_controls()}
        assert not [one for one in gone if one in state.get("suggestion", "")]
        if page.head["preview"] or get_story(cluster, len(cluster.trace)).start != story:
            assert not state.keys() & {"answer", "evidence"}

    reader.after_move = check_screen
    reader.follow(advice)
    assert [line for line, _ in reader.typed] == re.findall("`(.*?)`", advice)
    assert reader.typed or reader.pressed
    assert any(error for _, error in reader.typed) == (name == FAILING), reader.typed
    press_end(page)
    check_screen()
    return page


def follow_text(page, text):
    reader = Reader(page)
    reader.follow_prose(text)
    assert not any(error for _, error in reader.typed), reader.typed
    # The reader must not have overlooked a control.
    for label in NAMED_CONTROL.findall(text):
        assert any(one.startswith(label) for one in reader.pressed), label


@pytest.mark.parametrize("name", mark_others(EXPERIMENTS, "sweep", keep=QUICK[::3]))
def test_whatever_the_text_names_is_there(name):
    before, after = read_text_around(name)
    follow_text(follow_advice(name), after)
    if IS_INSTRUCTION.search(after):
        follow_text(finish(name), after)
    if IS_INSTRUCTION.search(before):
        follow_text(run_cell(name) if "before you choose" in before else finish(name), before)


@pytest.mark.parametrize("start", [finish, follow_advice])
def test_the_lessons_rewrite_rule_fires(start):
    page = start("dns/other-namespace")
    follow_text(page, read_text_around("dns/other-namespace")[1].partition("Which plugin")[0])
    assert page.head["preview"] and page.head["experiment"] == {}
    assert re.search(r"\bapi (resolves|would resolve)", page.head["sentence"]["text"])
    assert "rewrite" in page.live.view.picture().svg()


@pytest.mark.sweep
def test_advice_goes_step_by_step_and_comes_back_with_undo():
    page = finish("kube-proxy/stopped")
    verdict = page.head["experiment"]
    type_command(page, "kubectl get pods")
    assert page.head["experiment"]["suggestion"] == verdict["suggestion"]
    type_command(page, "kubectl delete pods -l app=web")
    press_end(page)
    assert page.head["experiment"] == {"suggestion": "Press Send 100."}
    assert page.use("hundred") == ""
    assert page.head["experiment"] == {}
    page.ask("undo")
    assert page.head["experiment"] == {"suggestion": "Press Send 100."}


def test_advice_goes_with_another_change_and_a_verdict_with_a_wait():
    page = finish("scheduler/stopped")
    type_command(page, "kubectl create namespace other")
    assert page.head["experiment"] == {}
    page.ask("undo")
    type_command(page, "skip 2m")
    assert page.head["experiment"] == {"suggestion": load("scheduler/stopped").suggestion}


def test_a_verdict_does_not_stand_below_another_scoring():
    page = finish("scheduler/taint")
    (scoring,) = (one for one in Reader(page).list_controls() if one["label"] == "Scoring")
    assert page.use(scoring["name"], scoring["options"][1]) == ""
    assert list(page.head["experiment"]) == ["suggestion"]
    assert page.use(scoring["name"], scoring["value"]) == ""
    assert "evidence" in page.head["experiment"]
