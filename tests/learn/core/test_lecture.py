"""The lecture borrows the lessons' experiments, and ends with a workbench."""

import re
from html import unescape
from pathlib import Path

import pytest

from kubelab import Cluster
from kubelab.learn.decks import plan, slides
from kubelab.learn.lessons.scaffold import create_lesson
from kubelab.learn.packs import course
from kubelab.learn.packs.loading import lesson_file
from kubelab.learn.packs.results.progress import get_progress_store
from kubelab.learn.playground import worker
from kubelab.learn.playground.lesson_page import LessonPage
from kubelab.learn.whatif.cell import open_cell
from kubelab.views.core.stepping.search import has_ended
from tests.learn.core.lesson import NOTEBOOKS, find_experiments, read_cells, run_cell, tell
from tests.learn.whatif.test_questions import QUESTIONS, load
from tests.support.page import Page
from tests.views.core.stepping.test_budgets import press

EXPERIMENTS = find_experiments("lecture")
GUIDE = (NOTEBOOKS.parent / "docs/teaching/lecture.md").read_text("utf-8")
FAULTS = dict(re.findall(r"\? \| `(.+?)` \| (Yes|No)", GUIDE))


@pytest.fixture(scope="module")
def cluster():
    cells = read_cells("lecture")
    (cell,) = (one for one in cells if course.WORKBENCH_TAG in one["metadata"].get("tags", ()))
    names = {"Cluster": Cluster}
    exec(cell["source"], names)
    return names["c"]


def test_its_cells_are_the_lessons_and_look_inside_every_component():
    own = ("api-server/stored", "controllers/no-pods")
    in_lessons = {name: load(name).broken.steps[0].shown for name in own}
    for lesson in course.CORE_LESSONS:
        in_lessons |= find_experiments(lesson)
    assert EXPERIMENTS.items() <= in_lessons.items()
    views = ["api_server", "etcd", "map", "controllers", "scheduler", "node", "dns", "request"]
    assert [load(name).view for name in EXPERIMENTS] == views
    assert set(EXPERIMENTS) < set(re.findall(r"`([\w-]+/[\w-]+)`", GUIDE)) <= set(in_lessons)


@pytest.mark.sweep
def test_a_lesson_asks_again_and_only_the_prediction_is_shared():
    tell(run_cell("scheduler/spread", "lecture"), "b")
    page = run_cell("scheduler/spread")
    assert "options" in page.head["experiment"]
    tell(page, "a")
    ((name, entry),) = get_progress_store().entries.items()
    assert (name, entry["first"]["key"], entry["right"]) == ("scheduler/spread", "b", True)


@pytest.mark.sweep
@pytest.mark.parametrize("command", list(FAULTS))
def test_the_workbench_answers_as_the_guide_says(cluster, command):
    c = cluster.fork()
    page = Page(c.show())
    page.ask("type", kind="feed", text=command)
    press(page, "finish")
    assert has_ended(c), "one press of End must reach the outcome"
    c.run(5)
    assert c.load.stats().requests > cluster.load.stats().requests
    assert bool(c.load.stats().errors) == (FAULTS[command] == "Yes")


@pytest.mark.slow
def test_a_deleted_replica_set_is_told_with_its_reason_and_its_lost_requests(cluster):
    c = cluster.fork()
    page = Page(c.show())
    page.ask("type", kind="feed", text="kubectl delete replicaset -l app=web")
    press(page, "finish")
    _, created, *_, ending = page.live.view.chapters
    assert created.why == "Deployment web has no ReplicaSet for its pod template."
    c.run(10)
    assert f"after {c.load.stats().errors} failed" in f"{ending.title} {ending.why}"


@pytest.mark.slow
def test_the_pages_workbench_has_the_notebooks_cluster(cluster, tmp_path, monkeypatch):
    page = LessonPage(tmp_path)
    monkeypatch.setattr(worker, "page", page)
    page.on_workbench()
    assert list(page.views["workbench"].view.cluster.trace) == list(cluster.trace)


@pytest.mark.slow
def test_a_copy_keeps_two_lessons_manifests_of_one_name_apart(tmp_path, monkeypatch):
    create_lesson(tmp_path / "mine", "lecture")
    monkeypatch.chdir(tmp_path / "mine")
    for name in ("dns/service-name", "kube-proxy/request"):
        page = Page(open_cell(f"mine/{Path(name).name}", EXPERIMENTS[name]))
        tell(page)
        assert page.head["experiment"]["answer"] == load(name).lettered[QUESTIONS[name]].says
    lesson_file.OPENED.clear()


@pytest.mark.native
@pytest.mark.slow
@pytest.mark.sweep
def test_the_plan_skips_the_first_vote_and_leaves_five_minutes_for_questions():
    deck = slides.build_slides(NOTEBOOKS / "lecture.ipynb")
    skipped = [one.answer["question"]["id"] for one in deck if one.is_optional]
    assert skipped == ["api-server/stages"]
    row = r"<td>(\d+)–(\d+)</td><td>\d+</td><td>Your questions"
    start, end = re.search(row, plan.render_plan(deck, 45, [])).groups()
    assert int(end) - int(start) == 5


@pytest.mark.parametrize("url", ["", "../lecture/#workbench"])
def test_the_workbenchs_slide_links_to_the_site_or_else_to_the_notebook(url, monkeypatch):
    monkeypatch.setattr(slides.execution, "run_cells", lambda cells, _: cells)
    last = slides.build_slides(NOTEBOOKS / "lecture.ipynb", workbench_url=url)[-2]
    local = "http://localhost:8888/lab/tree/lecture.ipynb#Your-questions"
    assert re.findall(r'href="(.+?)"', last.body) == [url or local]
    assert ("kubelab lab" in last.body) == (not url)
    commands = re.findall(r"<td><code>(.+?)</code>", unescape(last.body))
    assert commands and set(commands) <= set(FAULTS)
