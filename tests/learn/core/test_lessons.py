"""Every core lesson is short, has the same shape, and consists of independent cells."""

import itertools
import re
import shutil

import pytest

from kubelab.learn.decks.records import LAST_PICTURE
from kubelab.learn.packs import packs
from kubelab.learn.packs.course import CORE_LESSONS, MAIN_LESSONS
from kubelab.learn.packs.items import TASK
from kubelab.learn.tasks import selftest
from tests.learn.core.lesson import find_experiments, get_folder, read_cells
from tests.learn.student_shell import open_shell
from tests.learn.whatif.plays import list_cases, play
from tests.learn.whatif.test_questions import QUESTIONS, load
from tests.support.page import Page
from tests.support.tiers import mark_others

MAX_WORDS = 1600
FOLD = "<details>\n<summary>Conclusion (open it after the experiment)</summary>\n\n"
MAX_HEADLINES = 16
LESSONS = list_cases(MAIN_LESSONS)
for_each_lesson = pytest.mark.parametrize("lesson", LESSONS)


def list_tasks(lesson):
    items = (load(f"{lesson}/{name}") for name in packs.load_pack(lesson).files)
    tasks = [item for item in items if item.kind == TASK]
    assert tasks
    return tasks


def list_code(lesson):
    return [cell["source"] for cell in read_cells(lesson) if cell["cell_type"] == "code"]


@pytest.mark.slow
@for_each_lesson
def test_a_lesson_is_short_and_needs_no_python(lesson):
    texts = [LAST_PICTURE.sub("", cell["source"]) for cell in read_cells(lesson)]
    assert sum(len(text.split()) for text in texts) <= MAX_WORDS
    if lesson in CORE_LESSONS:
        first, *middle, report, _optional = list_code(lesson)
    else:
        first, *middle, report = list_code(lesson)
    count = 3 if lesson == "ops-troubleshooting" else 1
    experiments, tasks = middle[:-count], middle[-count:]
    assert len(experiments) in (range(5, 9) if lesson in CORE_LESSONS else range(4, 8))
    assert "%load_ext kubelab" in first and report == f'report("{lesson}")'
    assert all(source.startswith("%%experiment ") for source in experiments)
    start = "from kubelab.learn import challenge\n\n"
    for source, task in zip(tasks, list_tasks(lesson), strict=True):
        assert re.fullmatch(rf'{start}challenge\("{task.id}"(, tab="\w+")?\)', source)


@pytest.mark.parametrize("lesson", [*LESSONS, "lecture"])
def test_the_text_after_an_experiment_is_folded_and_begins_with_its_conclusion(lesson):
    cells = read_cells(lesson)
    for cell, following in itertools.pairwise(cells):
        if cell["source"].startswith("%%experiment"):
            name = cell["source"].split()[1]
            conclusion = load(name).conclusion
            assert following["source"].startswith(f"{FOLD}**{conclusion}**")
            assert following["source"].endswith(f"(figures/last-pictures/{name}.svg)\n\n</details>")


@pytest.mark.slow
@for_each_lesson
def test_a_lesson_shows_yaml_and_links_to_the_documentation(lesson):
    text = "\n".join(cell["source"] for cell in read_cells(lesson))
    blocks = re.findall(r"```yaml\n(.*?)```", text, re.S)
    assert blocks and "](https://kubernetes.io/docs/" in text
    for cell in read_cells(lesson):
        # An excerpt that follows a link to a manifest says what that file says.
        if quoted := re.search(r"\((manifests/.*?)\).*```yaml\n(.*?)```", cell["source"], re.S):
            manifest = (get_folder(lesson) / quoted[1]).read_text("utf-8")
            assert all(line.strip() in manifest for line in quoted[2].splitlines())


@pytest.mark.slow
@for_each_lesson
def test_no_hint_or_suggestion_quotes_a_command_of_the_solution(lesson):
    prose = [cell["source"] for cell in read_cells(lesson) if cell["cell_type"] == "markdown"]
    suggestions = [load(one).suggestion for one in find_experiments(lesson)]
    for task in list_tasks(lesson):
        answers = [step.shown for step in task.solution.steps[:1]]
        answers += task.solution_files.values()
        assert answers
        for answer in answers:
            assert answer not in " ".join([*prose, *suggestions])
        hints = " ".join([*task.hints, *(check.hint for check in task.checks)])
        for script in (task.solution, *task.alternatives):
            assert not any(step.shown in hints for step in script.steps)


@pytest.mark.slow
@pytest.mark.parametrize(
    "lesson", mark_others(LESSONS, "sweep", keep=list_cases(["tour", "app-jobs"])[::3])
)
def test_cells_run_in_any_order_and_twice_and_each_experiment_asks_its_question(lesson, tmp_path):
    shutil.copytree(get_folder(lesson) / "manifests", tmp_path / "manifests")
    first, *others = list_code(lesson)
    with open_shell(tmp_path) as shell:
        assert shell.run(first).error is None
        for source in reversed(others):
            once, twice = shell.run(source), shell.run(source)
            assert (once.error, twice.error) == (None, None), once.text + twice.text
            assert once.text == twice.text
            if source.startswith("%%experiment"):
                question, page = source.split()[1], Page(twice.value)
                assert "options" in page.head["experiment"], f"the cell differs from {question}"


@pytest.mark.slow
@for_each_lesson
def test_each_experiment_soon_reaches_its_verdict(lesson):
    for question in find_experiments(lesson):
        heads, answer = play(question).heads, load(question).lettered[QUESTIONS[question]]
        assert len(heads) <= MAX_HEADLINES
        assert heads[-1]["experiment"]["answer"] == answer.says


@pytest.mark.promise
@for_each_lesson
def test_the_task_accepts_only_its_solutions(lesson):
    pack = packs.load_pack(lesson)
    for task in list_tasks(lesson):
        report = selftest.check_item(pack, task.id.partition("/")[2], seeds=1)
        assert report.problems == []
        assert not [remark for remark in report.remarks if "when a learner types it" in remark]
