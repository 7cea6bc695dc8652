"""Work knows its release, and a failed replay of another release's work goes to review."""

import json
import shutil
from contextlib import contextmanager
from pathlib import Path

import pytest

import kubelab
from kubelab import Cluster, learn
from kubelab.cli.main import main
from kubelab.learn.grading.checks import USED_SOLUTION
from kubelab.learn.packs.results import progress
from kubelab.learn.playground.session import Playground
from tests.learn.grading.hand_ins import encode_link, grade, make_notebook, read_grades
from tests.learn.tasks.test_session import enter
from tests.support.page import Page
from tests.support.tiers import mark_others

pytestmark = [pytest.mark.native, pytest.mark.slow, pytest.mark.usefixtures("in_process")]

RECORDED = Path(__file__).parents[2] / "compat/52a03f7"
TASK, RECORD = "week11/quotas", Path("kubelab-progress.json")
# Release 0.10.0 accepted the first of these commands.
FORMER, RIGHT = "kubectl delete quota -A", "kubectl delete quota -A --all"
WRONG, LOOK = "kubectl delete quota small", "kubectl get quota -A"
REVIEW = ""


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    shutil.copytree(RECORDED / "grading/week11", tmp_path / "week11")
    monkeypatch.chdir(tmp_path)


@contextmanager
def studying(release=None):
    """Let a student work in a new kernel, by default with this release."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(kubelab, "__version__", release or kubelab.__version__)
        patch.delenv("KUBELAB_STILL", raising=False)
        patch.setenv("KUBELAB_PROGRESS", str(RECORD.absolute()))
        patch.setattr(progress, "_OPEN", {})
        yield


def work(*steps, release=None):
    with studying(release):
        task = learn.challenge(TASK)
        page = Page(task.view)
        for step in steps:
            if step == "again":
                task.again()
            elif step == "undo":
                page.ask("undo")
            else:
                page.ask("type", kind="feed", text=step)
        return task


def play(*steps, link=None, release=None):
    """Return the link to a playground, which may continue another link."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(kubelab, "__version__", release or kubelab.__version__)
        page = Playground(Cluster(1))
        if link:
            page.on_restore(json.loads(json.dumps(link)))
        else:
            page.on_reset(TASK)
        for step in steps:
            page.on_terminal("feed", [step])
            page.on_tick(2)
        return page.on_state()


def strip_release(link):
    """Return the link that 0.12.0 would have made."""
    return {name: value for name, value in link.items() if name != "releases"} | {"version": 6}


def grade_file(name, data):
    shutil.rmtree("class", ignore_errors=True)
    row = grade(Path.cwd(), TASK, {f"ada/{name}": data})["ada"]
    is_apart = "work from another release</h2>" in Path("out/overview.html").read_text()
    assert is_apart == (row["points"] == REVIEW), row
    return row["points"]


def grade_record():
    return grade_file(RECORD.name, RECORD.read_text())


def grade_link(link):
    return grade_file("link.txt", encode_link(link))


def test_seven_answers_that_were_right_with_0_10_are_listed_apart_for_review():
    assert not main(["grade", TASK, str(RECORDED / "quotas/hand-ins"), "-o", "out"])
    now, then = read_grades(Path("out")), read_grades(RECORDED / "quotas")
    assert len(then) == 7 and {row["points"] for row in then.values()} == {"1"}
    assert {name: row["review"] for name, row in now.items()} == dict.fromkeys(then, TASK)
    page = Path("out/overview.html").read_text()
    listed = page.partition("work from another release</h2>")[2].partition("<h2>")[0]
    assert listed.count("<li>") == 7 and "<h2>Needs your review</h2>" not in page


# What a student does with a patch release, what they then do with this one, and the points.
STORIES = [
    ([], [WRONG], "0"),
    ([], [FORMER, "check"], "0"),
    ([WRONG], [], REVIEW),
    ([RIGHT], [], "1"),
    ([LOOK, "check"], [], "0"),
    ([LOOK], [WRONG], "0"),
    ([WRONG], [LOOK, "check"], REVIEW),
    ([WRONG], ["kubectl create namespace other"], REVIEW),
    ([WRONG], [RIGHT], "1"),
    ([WRONG], ["again"], "0"),
    ([WRONG], ["again", WRONG], "0"),
    ([WRONG, "again"], [WRONG], "0"),
    ([WRONG, "solution", "solution"], [RIGHT], "0"),
    ([RIGHT, "check", "solution", "solution"], [], "1"),
]


@pytest.mark.parametrize(("before", "after", "points"), mark_others(STORIES, "sweep", keep=2))
def test_an_attempt_keeps_its_releases_until_start_over(before, after, points):
    work(*before, release=f"{kubelab.__version__}.1")
    work(*after)
    assert grade_record() == points


@pytest.mark.parametrize("is_known", [True, False])
@pytest.mark.parametrize(("before", "after", "points"), STORIES)
def test_a_link_keeps_its_releases_until_start_over(before, after, points, is_known):
    link = play(*before, release=f"{kubelab.__version__}.1")
    link = play(*after, link=link if is_known else strip_release(link))
    assert grade_link(play(link=link)) == points


def test_undoing_start_over_brings_the_release_back():
    work(WRONG, release="0.1.1")
    work("again", "undo")
    assert grade_record() == REVIEW


@pytest.mark.parametrize(
    "steps",
    mark_others([[LOOK], ["check"], ["kubectl create namespace other", "undo"]], "sweep", keep=1),
)
def test_a_change_that_is_now_refused_remains_a_change(steps):
    shutil.copy(RECORDED / "quotas/hand-ins/unchecked.json", RECORD)
    work(*steps)
    work(LOOK)
    assert grade_record() == REVIEW


@pytest.mark.parametrize("name", ["checked", "unchecked"])
def test_opening_old_work_rewrites_nothing(name):
    shutil.copy(RECORDED / f"quotas/hand-ins/{name}.json", RECORD)
    before = RECORD.read_bytes()
    alert = work().alert
    assert RECORD.read_bytes() == before
    assert ("passed with an earlier release" in alert) == (name == "checked")
    assert "still counts" not in alert


def test_the_terminal_widget_also_names_a_pass_from_an_earlier_release():
    with studying("0.1.1"):
        task = learn.practice(TASK)
        enter(task, RIGHT)
        assert task.check() and "earlier release" not in learn.practice(TASK).alert
    with studying():
        assert "passed with an earlier release" in learn.practice(TASK).alert


def test_a_new_pass_replaces_the_review():
    shutil.copy(RECORDED / "quotas/hand-ins/checked.json", RECORD)
    work(RIGHT, "check")
    assert "earlier release" not in work().alert
    assert grade_record() == "1"


@pytest.mark.parametrize(("step", "points"), [(WRONG, REVIEW), (LOOK, "0")])
def test_an_edited_release_earns_at_most_a_review(step, points):
    work(step)
    record = json.loads(RECORD.read_text())
    for attempt in record["entries"][TASK]["attempts"].values():
        attempt["releases"] = ["0.10.0"]
    RECORD.write_text(json.dumps(record))
    assert grade_record() == points
    assert grade_link(play(step) | {"releases": [[0, "0.10.0"]]}) == points


@pytest.mark.parametrize("after", [[], ["again", RIGHT]])
def test_a_solution_after_a_check_that_now_fails_goes_to_review(after):
    link = play(FORMER, "check", "solution", "solution")
    assert grade_link(play(*after, link=strip_release(link))) == REVIEW
    assert grade_link(play(*after, link=link)) == "0"
    assert USED_SOLUTION in read_grades(Path("out"))["ada"]["comments"]


def test_a_solution_in_a_link_of_0_5_always_cost_the_mark():
    assert grade_link(strip_release(play(RIGHT, "check", "solution")) | {"version": 5}) == "0"


@pytest.mark.parametrize(
    ("cell", "points"),
    [
        ("c.operator('crews', object)", REVIEW),
        ("import kubelab; kubelab.ingress", REVIEW),
        ("'text'.operator()", "0"),
    ],
)
def test_a_cell_that_needs_a_former_name_is_no_zero(cell, points):
    first = "from kubelab import Cluster\nfrom kubelab.learn import check\nc = Cluster(1)"
    notebook = make_notebook(first, cell, "check('07.1', c)", data={})
    assert grade(Path.cwd(), "07.1", {"ada.ipynb": notebook})["ada"]["points"] == points
