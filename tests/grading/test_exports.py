"""Rosters, and the round trip through Canvas and Moodle."""

from __future__ import annotations

import io
import json
import unicodedata
import zipfile
from pathlib import Path

import pytest

from kubelab.cli.main import main
from kubelab.grading import submissions
from kubelab.grading.roster import Roster
from tests.grading.hand_ins import (
    COLORS,
    TASK,
    make_config_map,
    make_link,
    make_zip,
    read_grades,
    write_files,
)

pytestmark = [pytest.mark.native, pytest.mark.usefixtures("in_process")]

ITEM = "week3/setting"
RIGHT, WRONG = make_config_map(0), make_config_map(42)
CANVAS = """\
Student,ID,SIS User ID,SIS Login ID,Section,Week 2 (54),Week 3 (55),Current Score
,,,,,,Manual Posting,
    Points Possible,,,,,5.00,10.00,(read only)
"Un, Élodie",1001,007,eun,A,4.00,{},80.00
"Lee, Sam",1002,,slee,A,,{},
"Lee, Sam",1003,,slee2,A,,{},
"Link, Lu",1004,,lu,A,,{},
"Excused, Ed",1005,,ed,A,,EX,
"Damaged, Di",1006,,di,A,,3.00,
"Student, Test",1007,,test,A,,,
"""
MOODLE = """\
\ufeffIdentifier,Full name,Status,Group,Grade,Maximum grade,Last modified (grade)
Participant 501,Élodie Un,Submitted,Red,{},100.00,-
Participant 502,Sam Lee,Submitted,Blue,{},100.00,-
Participant 503,Sam Lee,Submitted,Blue,{},100.00,-
"""


def run(export, tables, *options):
    write_files(Path(), {"week3/setting.yaml": TASK, "export.zip": make_zip(export), **tables})
    return main(["grade", ITEM, "export.zip", *options])


def read_gradebook():
    return Path("grades/gradebook.csv").read_text("utf-8")


def read_zip(data):
    with zipfile.ZipFile(io.BytesIO(data)) as archive:
        return {name: archive.read(name) for name in archive.namelist()}


def test_canvas_round_trip():
    write_files(Path(), {"week3/setting.yaml": TASK})
    link = make_link(ITEM, f"k create configmap shop --from-literal=color={COLORS[0]}")
    export = {
        "unélodie_1001_70001_draft.yaml": WRONG,
        "unélodie_1001_70002_week_3_1_setting-1.yaml": make_config_map(17),
        "leesam_LATE_1002_70003_work.zip": make_zip({"a.yaml": make_config_map(42)}),
        "leesam_1003_70004_a.yaml": make_config_map(42),
        "linklu_1004_link.html": f'<meta http-equiv="Refresh" content="0; url={link}">',
        "excuseded_1005_70005_a.yaml": RIGHT,
        "damageddi_1006_70006_a.ipynb": "{",
    }
    tables = {
        "book.csv": CANVAS.format("", "", "", ""),
        "seeds.csv": "Élodie Un,17\nslee,42\nslee2,17",
    }
    options = "--gradebook", "book.csv", "--roster", "seeds.csv", "--column", "week 3"
    assert run(export, tables, *options) == 0
    assert read_gradebook() == CANVAS.format(10, 10, 0, 10)
    assert len(read_grades(Path("grades"))) == len(list(Path("grades/feedback").iterdir())) == 6
    comments = {name: row["comments"] for name, row in read_grades(Path("grades")).items()}
    assert "Student, Test" not in comments
    assert [name for name in comments if "LATE" in comments[name]] == ["Lee, Sam (1002)"]
    assert COLORS[17] in Path("grades/feedback/Lee, Sam (1003).txt").read_text("utf-8")
    uploads = read_zip(Path("grades/feedback.zip").read_bytes())
    assert len(uploads) == 5 and uploads.keys() < export.keys()
    assert b"1 of 1" in read_zip(uploads["leesam_LATE_1002_70003_work.zip"])["feedback.txt"]
    assert "reviewed" in json.loads(uploads["damageddi_1006_70006_a.ipynb"])["cells"][0]["source"]


def test_the_test_student_of_canvas_is_graded_if_it_hands_something_in():
    tables = {"book.csv": CANVAS.format("", "", "", "")}
    options = "--gradebook", "book.csv", "--column", "week 3"
    assert run({"studenttest_LATE_1007_70001_a.yaml": RIGHT}, tables, *options) == 0
    assert read_grades(Path("grades"))["Student, Test"]["points"] == "1"
    assert "LATE" in Path("grades/overview.html").read_text("utf-8")


@pytest.mark.parametrize(("name", "content"), [("a.pdf", "%PDF-1.4"), ("a.zip", "damaged")])
def test_a_reason_that_applies_to_several_items_is_given_once(name, content):
    write_files(Path(), {f"class/ann/{name}": content})
    assert main(["grade", "07", "class"]) == 0
    for report in ("grades.csv", "overview.html", "feedback/ann.txt"):
        text = Path("grades", report).read_text("utf-8")
        assert text.count(name) == 1 and "07.3" in text, text


def test_canvas_feedback_never_poses_as_a_pdf():
    export = {
        "leesam_1002_70001_a.pdf": "%PDF-1.4",
        "leesam_1002_70002_b.yaml": RIGHT,
        "linklu_1004_70003_a.pdf": "%PDF-1.4",
    }
    assert run(export, {}) == 0
    assert list(read_zip(Path("grades/feedback.zip").read_bytes())) == ["leesam_1002_70002_b.yaml"]


def test_the_notebook_of_another_lesson_is_named_as_such():
    notebook = json.dumps({"cells": [], "metadata": {}, "nbformat": 4, "nbformat_minor": 4})
    assert run({"ann/14-kube-proxy.ipynb": notebook, "bo/a.yaml": RIGHT}, {}) == 0
    feedback = Path("grades/feedback/ann.txt").read_text("utf-8")
    assert "not part of this assignment: 14-kube-proxy.ipynb" in feedback


def test_a_roster_without_special_letters_still_gives_the_seed():
    export = {"I\u015f\u0131l Kaya/a.yaml": make_config_map(17), "bo/a.yaml": RIGHT}
    assert run(export, {"seeds.csv": "Isil Kaya,17\nbo,0"}, "--roster", "seeds.csv") == 0
    assert "Points: 1 of 1" in next(Path("grades/feedback").glob("I*")).read_text("utf-8")


@pytest.mark.parametrize("separator", ["/", "_/", "_"])
def test_moodle_round_trip(separator):
    first = unicodedata.normalize("NFD", "Élodie Un")
    answers = {f"{first}_501": RIGHT, "Sam Lee_502": WRONG, "Sam Lee_503": RIGHT}
    export = {f"{who}_assignsubmission_file{separator}a.yaml": a for who, a in answers.items()}
    assert run(export, {"book.csv": MOODLE.format("", "", "")}, "--roster", "book.csv") == 0
    assert read_gradebook() == MOODLE.format(100, 0, 100)
    uploads = read_zip(Path("grades/feedback.zip").read_bytes())
    assert b"Points: 0 of 1" in uploads["Sam Lee_502_assignsubmission_file_/feedback.txt"]


@pytest.mark.parametrize(
    ("prefix", "marks"),
    [
        ("Blue_501", ("", 100, 100)),
        ("Green_501", ("", "", "")),
        ("Participant_502", ("", 100, "")),
        ("Élodie Un_901", ("", "", "")),
    ],
)
def test_moodle_numbers_of_groups_and_of_other_assignments_do_not_mislead(prefix, marks):
    export = {f"{prefix}_assignsubmission_file/a.yaml": RIGHT}
    assert run(export, {"book.csv": MOODLE.format("", "", "")}, "--gradebook", "book.csv") == 0
    assert read_gradebook() == MOODLE.format(*marks)


@pytest.mark.parametrize(
    ("book", "mark"),
    [
        ("Identifiant;Nom;Statut;Note;Note maximale;Date\nParticipant5;Al Bo;;{};2,50;-\n", "2,5"),
        ("First name,Last name,Assignment: A (Real),Course total (Real)\nAl,Bo,{},-\n", "1"),
    ],
)
def test_other_moodle_tables(book, mark):
    export = {"Al Bo_5_assignsubmission_file/a.yaml": RIGHT}
    assert run(export, {"book.csv": book.format("")}, "--gradebook", "book.csv") == 0
    assert read_gradebook() == book.format(mark)


def test_namesakes_do_not_share_a_seed(capsys):
    export = {"Sam Lee_502_assignsubmission_file/a.yaml": make_config_map(17)}
    tables = {"book.csv": MOODLE.format("", "", ""), "seeds.csv": "Sam Lee,42"}
    assert run(export, tables, "--gradebook", "book.csv", "--roster", "seeds.csv") == 0
    assert read_gradebook() == tables["book.csv"]
    assert "Sam Lee (502): seeds.csv has no seed" in capsys.readouterr().err


def test_second_run_keeps_marks_that_were_entered_by_hand():
    edited = MOODLE.format(55, "", "")
    tables = {"book.csv": MOODLE.format("", "", ""), "grades/gradebook.csv": edited}
    assert run({"Élodie Un.yaml": RIGHT}, tables, "--gradebook", "book.csv") == 0
    assert Path("grades/gradebook.previous.csv").read_text("utf-8") == edited


def test_names_are_reported_before_grading(capsys):
    names = "unelodie_1_2_a", "leesam_3_4_a", "leesam_5_6_a", "stranger"
    export = {f"class/{name}.yaml": RIGHT for name in names}
    assert run(export | {"class/seeds.csv": "Élodie Un,17\nSam Lee,42"}, {}, "--dry-run") == 0
    out, err = capsys.readouterr()
    assert "Élodie Un: seed 17, 1 file" in out
    assert "stranger: This name is not in" in err and "leesam (5): This name is ambiguous" in err
    assert "Sam Lee: Nothing was handed in" in err
    assert not Path("grades").exists()


def test_export_inside_a_folder_is_not_graded_as_one_student():
    inner = make_zip({"al_1_2_a.yaml": RIGHT, "bo_3_4_a.yaml": WRONG})
    assert run({"submissions.zip": inner}, {}) == 0
    assert read_grades(Path("grades"))["submissions"]["review"] == ITEM


def test_names_in_an_archive_may_lack_the_utf8_flag_and_cannot_leave_it(tmp_path):
    data = make_zip({"XXlodie/../../a.yaml": RIGHT, "/bo.yaml": RIGHT})
    write_files(tmp_path, {"a.zip": data.replace(b"XXl", "Él".encode())})
    assert set(submissions.list_files(Path("a.zip"), tmp_path, ())) == {"Élodie/a.yaml", "bo.yaml"}


@pytest.mark.parametrize(
    "content",
    [
        "Élodie Un,17",
        "Seed,Notes,Student\n17.0,,Élodie Un\n,,\n",
        "sep=;\r\nWeek 3, group A, spring, 2027;\r\n\r\n Name ;SEED\r\nÉlodie Un;17,00\r\n",
        "Last name\tFirst name\tSeed\nUn\tÉlodie\t17".encode("utf-16"),
        "Nom;seed\rÉlodie Un;17\r".encode("cp1252"),
        unicodedata.normalize("NFD", "student,seed\nÉlodie Un,17\nÉlodie Un,17"),
    ],
)
def test_roster_is_read_as_spreadsheets_save_it(content):
    write_files(Path(), {"a.csv": content})
    assert [(one.name, one.seed) for one in Roster(Path("a.csv")).members] == [("Élodie Un", 17)]


@pytest.mark.parametrize(
    ("tables", "message"),
    [
        ({"a.csv": "student,seed\nada,1.2E+17"}, "'1.2E+17' is not a seed"),
        ({"a.csv": "ada,1\nAda,2"}, "line 2: Ada has two different seeds"),
        ({"a.csv": "student,seed,Seed\nada,1,2"}, "two columns named 'seed'"),
        ({"a.csv": make_zip({"sheet.xml": ""})}, "save the table as CSV"),
        ({"a.csv": CANVAS}, "--column, from 'Week 2 (54)', 'Week 3 (55)'"),
        ({"a.csv": MOODLE.replace("Maximum grade", "Scale")}, "uses a scale"),
        ({"export.zip": "<html>Log in</html>"}, "it is a web page"),
        ({"export.zip": make_zip({"a.yaml": " " * 2000})}, "is limited to"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_unusable_files_are_explained(monkeypatch, capsys, tables, message):
    monkeypatch.setattr(submissions, "MAX_EXPORT_BYTES", 1000)
    assert run({"ada.yaml": RIGHT}, tables, "--roster", "a.csv") == 1
    assert message in capsys.readouterr().err


@pytest.mark.parametrize(
    ("stray", "needs_review"),
    [
        ("droppeddan_1999_7_a.yaml", False),
        ("linklu_1999_7_a.yaml", True),
        ("anon_a1B2c_7_a.yaml", True),
    ],
)
def test_a_dropped_student_does_not_put_others_under_review(stray, needs_review):
    export = {"unélodie_1001_70001_a.yaml": RIGHT, stray: RIGHT}
    tables = {"book.csv": CANVAS.format("", "", "", "")}
    run(export, tables, "--gradebook", "book.csv", "--column", "Week 3")
    rows = Path("grades/grades.csv").read_text("utf-8").splitlines()
    row = next(row for row in rows if row.startswith('"Link, Lu'))
    assert ("could belong to this student" in row) == needs_review


def test_a_late_moodle_hand_in_is_reported_without_a_penalty():
    book = (
        "Identifier,Full name,Status,Grade,Maximum grade\n"
        "Participant 1,Ann,Submitted for grading - 2 hours late,,100.00\n"
        "Participant 2,Bo,Submitted for grading,,100.00\n"
    )
    export = {f"{who}_assignsubmission_file/a.yaml": RIGHT for who in ("Ann_1", "Bo_2")}
    assert run(export, {"book.csv": book}, "--gradebook", "book.csv") == 0
    rows = read_grades(Path("grades"))
    assert "2 hours late" in rows["Ann"]["comments"] and rows["Ann"]["points"] == "1"
    assert not rows["Bo"]["comments"]
