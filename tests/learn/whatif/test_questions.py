"""Every What if… question gives its answer, and its story leads to the verdict."""

import re

import pytest

from kubelab import Cluster, learn
from kubelab.explain import story
from kubelab.explain.chapters.chapter import ENDING
from kubelab.explain.story import get_story
from kubelab.learn.packs import packs
from kubelab.learn.packs.course import MAIN_LESSONS
from kubelab.learn.packs.items import QUESTION
from kubelab.learn.packs.loading.evidence import collect_evidence, narrow_table
from kubelab.learn.packs.playing.runner import Runner
from kubelab.learn.packs.playing.stage import Stage
from kubelab.learn.whatif import menu
from kubelab.sim.kernel import SECOND
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.cursor import get_time_ns
from tests.learn.core.playing import press_end
from tests.learn.whatif.plays import QUESTIONS, list_cases, play
from tests.support.page import Page
from tests.support.tiers import mark_others

MAX_EVIDENCE_LINES = 9


def assert_short_evidence(item, evidence):
    assert len(evidence) == len(item.evidence)
    assert sum(1 + len(one["output"].splitlines()) for one in evidence) <= MAX_EVIDENCE_LINES
    assert not any("kubelab:" in one["output"] for one in evidence)


def load(id, seed=0):
    return packs.load_item(*packs.resolve_location(id), seed)


def test_the_menu_agrees_with_the_files():
    for group in menu.GROUPS.values():
        assert group.questions == {one: load(one).title for one in group.questions}
    ids = [f"{lesson}/{name}" for lesson in MAIN_LESSONS for name in packs.load_pack(lesson).files]
    assert sorted(one for one in ids if load(one).kind == QUESTION) == sorted(QUESTIONS)


@pytest.mark.slow
def test_a_question_looks_ahead_only_once_it_is_answered(monkeypatch):
    looks, look_ahead = [], story.look_ahead
    monkeypatch.setattr(story, "look_ahead", lambda *args: looks.append(1) or look_ahead(*args))
    view = learn.what_if("tour/delete-pods", tabs=False)
    assert view.state()["head"]["experiment"]["options"] and not looks
    view.guess("a")
    assert looks


@pytest.mark.sweep
@pytest.mark.parametrize("id", QUESTIONS)
def test_a_question_gives_its_answer_on_two_more_seeds(id):
    assert [Stage(load(id, seed), seed).find_true_options() for seed in (1, 2)] == [
        QUESTIONS[id]
    ] * 2


@pytest.mark.promise
@pytest.mark.slow
@pytest.mark.parametrize("id", list_cases(QUESTIONS))
def test_the_story_ends_in_the_verdict_and_the_suggestion_runs(id):
    item, played = load(id), play(id)
    assert 2 <= len(played.question["options"]) <= 4
    assert all(option.because for option in item.options)
    verdict = played.heads[-1]["experiment"]
    evidence = verdict["evidence"]
    assert_short_evidence(item, evidence)
    assert verdict == {
        "evidence": evidence,
        "answer": item.lettered[QUESTIONS[id]].says,
        "choice": item.options[0].says,
        "because": item.options[0].because,
        "suggestion": item.suggestion,
    }
    cluster = played.cluster.fork()
    for command in re.findall("`(.*?)`", item.suggestion):
        output, status = get_journal(cluster).perform("run", command)
        assert bool(status) == (id == "api-server/off"), output


@pytest.mark.slow
@pytest.mark.parametrize("id", list_cases(QUESTIONS))
def test_the_evidence_the_ending_and_the_last_picture_share_their_moment(id):
    item, played = load(id), play(id)
    cluster = played.cluster
    assert played.decided_ns <= played.evidence_ns == cluster.world.now
    # A view that goes write by write stops at the write, a little before its effects.
    assert 0 <= played.evidence_ns - played.picture_ns < SECOND // 10
    last = get_story(cluster, len(cluster.trace)).list_chapters(cluster)[-1]
    if played.heads[-1]["summary"]:
        assert (last.kind, last.ns) == (ENDING, played.evidence_ns)
    assert not any(one.step.is_wait for one in item.evidence if not isinstance(one, int))
    runner = Runner(cluster, item)
    shown = zip(item.evidence, played.heads[-1]["experiment"]["evidence"], strict=True)
    outputs = [one["output"] for entry, one in shown if not isinstance(entry, int)]
    assert outputs == [narrow_table(one.output) for one in collect_evidence(runner)]


@pytest.mark.slow
@pytest.mark.parametrize(
    "id", mark_others(list_cases(QUESTIONS), "sweep", keep=list_cases(QUESTIONS)[::45])
)
def test_end_leads_to_the_same_verdict_as_step(id):
    page = Page(learn.what_if(id, tabs=False))
    page.ask("guess", value="a")
    is_decided_at_once = "answer" in page.head["experiment"]
    press_end(page)
    verdict, view = page.head["experiment"], page.live.view
    assert verdict["answer"] == load(id).lettered[QUESTIONS[id]].says
    assert_short_evidence(load(id), verdict["evidence"])
    age_ns = get_time_ns(view.cluster.trace, view.cursor) - view.desk.experiment.evidence_ns
    # A story of one write has its verdict before End, which then only finishes the cleanup.
    assert age_ns == 0 or (is_decided_at_once and 0 < age_ns < SECOND)


@pytest.mark.slow
def test_every_option_is_decided_from_what_the_learner_sees():
    for item in map(load, QUESTIONS):
        assert item.conclusion, item.id
        for check in (option.when.look for option in item.options):
            is_shown_result = check.kind == "result" and check.what in item.evidence
            assert check.kind == "shows" or is_shown_result, item.id


# Ways to choose without knowing Kubernetes. Each prefers the options with the highest value.
STRATEGIES = {
    "longest": lambda letter, text: len(text),
    "shortest": lambda letter, text: -len(text),
    "first": lambda letter, text: letter == "a",
    "second": lambda letter, text: letter == "b",
    "last": lambda letter, text: letter,
    "but": lambda letter, text: " but " in text,
    "comma": lambda letter, text: "," in text,
    "negation": lambda letter, text: bool(re.search(r"(?i)\b(no|not|none|neither)\b", text)),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", STRATEGIES)
def test_the_shape_of_an_option_does_not_give_the_answer_away(name):
    hits = chance = 0
    for question, answer in QUESTIONS.items():
        options = load(question).lettered
        values = {key: STRATEGIES[name](key, one.says) for key, one in options.items()}
        best = [key for key in values if values[key] == max(values.values())]
        if len(best) < len(values):
            hits += (answer in best) / len(best)
            chance += 1 / len(values)
    assert 0.5 < hits / chance < 1.3


def open_question(id):
    page = Page(Cluster().show())
    page.select("question", id)
    return page


@pytest.mark.slow
def test_step_skips_the_prediction_and_does_not_give_the_answer_away():
    page = open_question("controllers/delete-pod")
    assert re.fullmatch(r"kubectl delete pod/web-\S+ --wait=false", page.head["console"]["preview"])
    for expected in ("You delete", "The ReplicaSet controller creates"):
        page.ask("step")
        assert page.head["sentence"]["what"].startswith(expected)
        assert page.head["experiment"] == {}
    page.ask("finish")
    assert page.head["experiment"]["choice"] == ""
    page.ask("back")
    assert page.head["experiment"] == {}


@pytest.mark.slow
def test_a_story_of_single_writes_ends_on_its_last_one():
    page = open_question("etcd/lease")
    page.ask("finish")
    assert page.head["sentence"]["what"] == "etcd deletes /demo/lock."


@pytest.mark.slow
def test_every_tab_shows_the_question_and_the_users_cluster_never_changes():
    page = Page(Cluster().show())
    own = page.live.root.cluster
    before = len(own.trace), own.now
    page.select("question", "scheduler/too-big")
    assert (page.head["tab"], page.head["starts"]) == ("scheduler", False)
    page.ask("guess", value="c")
    for tab in ("map", "etcd", "dns", "node", "scheduler"):
        page.select("tab", tab)
        assert page.live.view.cluster.get("pod", "big-pod") and page.head["can_leave"]
    page.ask("finish")
    assert page.head["experiment"]["choice"] == page.head["experiment"]["answer"]
    assert page.use("add-node") == ""
    page.select("question", "etcd/race")
    page.ask("leave")
    assert (page.head["tab"], page.head["starts"], page.head["can_leave"]) == ("map", True, False)
    assert (len(own.trace), own.now) == before


@pytest.mark.slow
def test_a_changed_cluster_gets_no_question_and_no_verdict_until_undo():
    page = open_question("scheduler/stopped")
    page.use("add-node")
    assert "you changed the cluster" in page.head["experiment"]["no_verdict"]
    page.ask("undo")
    page.ask("guess", value="b")
    page.ask("type", kind="feed", text="start scheduler")
    assert "Press Undo" in page.head["experiment"]["no_verdict"]
    page.ask("undo")
    page.ask("finish")
    verdict = page.head["experiment"]
    page.ask("type", kind="feed", text="start scheduler")
    assert page.head["experiment"] == {"suggestion": verdict["suggestion"]}
    page.ask("finish")
    assert page.head["experiment"] == {"follow_up": "Do you have to scale again?"}
    page.ask("undo")
    assert page.head["experiment"] == verdict != {}


@pytest.mark.slow
def test_the_start_screen_is_only_for_an_untouched_cluster():
    page = Page(Cluster().show())
    assert page.head["starts"] and page.use("deploy-web") == ""
    assert not page.head["starts"] and page.live.root.cluster.get("service", "web")
    page.ask("undo")
    assert page.head["starts"]
    assert not Page(Cluster().show(by="message")).head["starts"]
    assert not Page(learn.what_if("api-server/stored").select("tab", "map")).head["starts"]
    assert not Page(learn.challenge("ckad/cron-job").view).head["starts"]


@pytest.mark.slow
def test_a_page_can_open_only_the_questions_of_the_menu():
    with pytest.raises(ValueError, match="a question"):
        Cluster().show().select("question", "kcna/node-dies")
    assert "options" in Page(learn.what_if("kcna/node-dies")).head["experiment"]
    with pytest.raises(LookupError, match="did you mean 'etcd/"):
        learn.what_if("etcd/lader")
    with pytest.raises(ValueError, match="is not a question"):
        learn.what_if("cka/refused")
