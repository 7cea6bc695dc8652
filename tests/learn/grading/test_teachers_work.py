"""Work that the teacher did goes to review, and so does a roster that hides a student."""

import shutil
from contextlib import contextmanager
from pathlib import Path

import pytest

from kubelab import learn
from kubelab.cli.main import main
from kubelab.learn.grading.handins import NO_WORK
from kubelab.learn.grading.teachers_work import OWN_PASS
from kubelab.learn.tasks import own_states
from tests.learn.grading.hand_ins import (
    TASK,
    grade,
    make_config_map,
    make_notebook,
    write_files,
)
from tests.learn.grading.student import open_notebook
from tests.learn.grading.test_tick_means_mark import KINDS, WEEK
from tests.support.page import Page

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("in_process")]
ID = "week/setting"
SOLVE = "kubectl create configmap shop --from-literal=color=plum"


@pytest.fixture(autouse=True)
def teachers_account(tmp_path, monkeypatch):
    """Replace the usual fixture, because the teacher also works on tasks here."""
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path / "accounts/teacher"))
    write_files(tmp_path, {f"{folder}{ID}.yaml": TASK for folder in ("", "handout/")})


@contextmanager
def log_in(tmp_path, account, folder):
    with open_notebook(tmp_path / folder) as student, pytest.MonkeyPatch.context() as patch:
        patch.setenv("XDG_DATA_HOME", str(tmp_path / "accounts" / account))
        yield student


def work(tmp_path, account, *lines, folder=None):
    """Type into the task in a copy of the handout, and return the work file."""
    folder = folder or account
    if folder != "handout":
        shutil.copytree(tmp_path / "handout", tmp_path / folder)
    with log_in(tmp_path, account, folder):
        page = Page(learn.challenge(ID).view)
        for line in lines:
            page.ask("type", kind="feed", text=line)
        assert learn.save_work(tmp_path / f"{account}.zip")
    return (tmp_path / f"{account}.zip").read_bytes()


@pytest.mark.parametrize("lines", [[SOLVE, "check"], [SOLVE]])
def test_a_pass_that_came_with_the_handout_goes_to_review(tmp_path, capsys, lines):
    files = {"honest.zip": work(tmp_path, "honest", *lines)}
    work(tmp_path, "teacher", *lines, folder="handout")
    files |= {
        "idle.zip": work(tmp_path, "idle"),
        "looks.zip": work(tmp_path, "looks", "kubectl get configmaps", "check"),
        "afresh.zip": work(tmp_path, "afresh", "again", SOLVE, "check"),
    }
    rows = grade(tmp_path, ID, files)
    points = {name: row["points"] for name, row in rows.items()}
    assert points == {"honest": "1", "afresh": "1", "idle": "", "looks": ""}
    assert f"{OWN_PASS} The work earns 100%." in rows["idle"]["comments"]
    assert "share work" not in capsys.readouterr().out


@pytest.mark.parametrize(
    "name", ["own exercise", pytest.param("incident", marks=pytest.mark.sweep)]
)
def test_a_pass_in_the_teachers_view_goes_to_review(tmp_path, magics, name):
    kind, files = KINDS[name], {}
    write_files(tmp_path, WEEK)
    for account in ("teacher", "ada"):
        write_files(tmp_path / account, WEEK)
        with log_in(tmp_path, account, account) as student:
            student.run(kind.start)
            student.type(f"kubectl {kind.kubectl}")
            assert student.run(f"check({kind.id!r}, c)")
            files[f"{account}.zip"] = student.list_hand_ins()["work.zip"]
    rows = grade(tmp_path, kind.id, files)
    assert (rows["ada"]["points"], rows["teacher"]["points"]) == (kind.points, "")
    assert OWN_PASS in rows["teacher"]["comments"]


def test_a_teachers_own_test_shows_its_total(tmp_path, capsys):
    data = work(tmp_path, "teacher", SOLVE, "check")
    assert own_states.list_states() and own_states.FILE.encode() not in data
    grade(tmp_path, ID, {"me.zip": data})
    line = capsys.readouterr().out.splitlines()[0]
    assert line.startswith("me      ? of 1  Needs review")
    assert line.endswith("It earns 1. To count it, grade with --count-own-passes.")
    assert "--count-own-passes" in (tmp_path / "out/overview.html").read_text()
    assert grade(tmp_path, ID, {}, "--count-own-passes")["me"]["points"] == "1"


def test_a_failure_on_the_teachers_account_stays_a_zero(tmp_path):
    data = work(tmp_path, "teacher", SOLVE.replace("plum", "red"), "check")
    assert grade(tmp_path, ID, {"me.zip": data})["me"]["points"] == "0"


def test_checking_a_students_work_does_not_make_it_the_teachers(tmp_path):
    data = work(tmp_path, "ada", SOLVE, "check")
    with log_in(tmp_path, "teacher", "ada"):
        assert learn.challenge(ID).check()
    assert grade(tmp_path, ID, {"ada.zip": data})["ada"]["points"] == "1"


def test_a_data_folder_that_cannot_be_written_does_not_stop_a_task(tmp_path):
    write_files(tmp_path, {"accounts/ada": "a file"})
    data = work(tmp_path, "ada", SOLVE, "check")
    assert grade(tmp_path, ID, {"ada.zip": data})["ada"]["points"] == "1"


def test_a_work_file_without_work_says_so(tmp_path):
    row = grade(tmp_path, ID, {"ada.zip": work(tmp_path, "ada")})["ada"]
    assert row["points"] == "" and NO_WORK in row["comments"]


def test_a_solved_demo_beside_the_lessons_notebook_goes_to_review(tmp_path):
    assert main(["lesson", "new", "mine"]) == 0
    (path,) = Path("mine").glob("*.ipynb")
    code = 'from kubelab.learn import check\ncheck("mine/count", lambda replicas, limit, used: {})'
    solved = make_notebook(code.format("max(0, min(replicas, limit - used))"))
    unsolved, name = make_notebook(code.format("0"), data={}), path.name
    files = {
        "only/demo.ipynb": solved,
        "idle/demo.ipynb": solved,
        f"idle/{name}": unsolved,
        "both/demo.ipynb": solved,
        f"both/{name}": solved,
        f"copy/{path.stem}-Copy1.ipynb": solved,
        f"copy/{name}": unsolved,
    }
    rows = grade(tmp_path, "mine/count", files)
    points = {name: row["points"] for name, row in rows.items()}
    assert points == {"only": "1", "both": "1", "copy": "1", "idle": ""}
    assert "only from demo.ipynb" in rows["idle"]["comments"]


@pytest.mark.parametrize("header", ["", "name\n", "name,email\n"])
def test_a_roster_that_repeats_a_name_without_an_id_is_refused(tmp_path, capsys, header):
    files = {"roster.csv": f"{header}Ada Lovelace\nAlan\nada lovelace\n", "class/Alan.yaml": ""}
    write_files(tmp_path, files)
    assert main(["grade", ID, "class", "--roster", "roster.csv"]) != 0
    lines = "lines 2 and 4" if header else "lines 1 and 3"
    assert f"{lines}: ada lovelace is listed twice" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("roster", "warns"),
    [("Ada\nAlan\n", False), ("name,id\nAda,7\nAda,7\n", False), ("Ada\nAlan,17\n", True)],
)
def test_only_a_roster_with_seeds_warns_of_a_missing_one(tmp_path, capsys, roster, warns):
    write_files(tmp_path, {"roster.csv": roster})
    rows = grade(tmp_path, ID, {"Ada.yaml": make_config_map(0)}, "--roster", "roster.csv")
    assert rows["Ada"]["points"] == "1" and ("has no seed" in capsys.readouterr().err) == warns
