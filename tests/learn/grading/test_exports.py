"""Rosters, and the round trip through Canvas and Moodle."""

from __future__ import annotations

import io
import json
import os
import unicodedata
import zipfile
from pathlib import Path

import pytest

from kubelab.cli.main import main
from kubelab.learn.grading import lms, submissions
from kubelab.learn.grading.roster import Roster
from tests.learn.grading.hand_ins import (
    COLORS,
    TASK,
    make_config_map,
    make_link,
    make_zip,
    read_grades,
    write_files,
)
from tests.support.tiers import mark_others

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
    return main(["grade", ITEM, "export.zip", "--run-code", *options])


def read_gradebook():
    return Path("grades/gradebook.csv").read_text("utf-8")


def read_zip(data):
    with zipfile.ZipFile(io.BytesIO(data)) as archive:
        return {name: archive.read(name) for name in archive.namelist()}


@pytest.mark.slow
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
    assert main(["grade", "07", "class", "--run-code"]) == 0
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


@pytest.mark.slow
def test_a_roster_without_special_letters_still_gives_the_seed():
    export = {"I\u015f\u0131l Kaya/a.yaml": make_config_map(17), "bo/a.yaml": RIGHT}
    assert run(export, {"seeds.csv": "Isil Kaya,17\nbo,0"}, "--roster", "seeds.csv") == 0
    assert "Points: 1 of 1" in next(Path("grades/feedback").glob("I*")).read_text("utf-8")


@pytest.mark.slow
@pytest.mark.parametrize("separator", ["/", "_/", "_"])
def test_moodle_round_trip(separator):
    first = unicodedata.normalize("NFD", "Élodie Un")
    answers = {f"{first}_501": RIGHT, "Sam Lee_502": WRONG, "Sam Lee_503": RIGHT}
    export = {f"{who}_assignsubmission_file{separator}a.yaml": a for who, a in answers.items()}
    assert run(export, {"book.csv": MOODLE.format("", "", "")}, "--roster", "book.csv") == 0
    assert read_gradebook() == MOODLE.format(100, 0, 100)
    uploads = read_zip(Path("grades/feedback.zip").read_bytes())
    assert b"Points: 0 of 1" in uploads["Sam Lee_502_assignsubmission_file_/feedback.txt"]


@pytest.mark.slow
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


GERMAN = """\
ID;Vollständiger Name;Status;Bewertung;Bestwertung;Bewertung kann geändert werden
Teilnehmer/in5;Al Bo;;{};100;Ja
Teilnehmer/in6;Cy Do;;100;100;Ja
"""
TOTALS = MOODLE.replace("Élodie Un", "Al Bo").replace("501", "5") + "Total,,,,,300.00,\n"


@pytest.mark.slow
@pytest.mark.parametrize("book", [GERMAN, GERMAN + "Summe;;;100;200;\n", TOTALS])
def test_a_worksheet_from_a_spreadsheet_keeps_its_maximum(book):
    export = {"Al Bo_5_assignsubmission_file/a.yaml": RIGHT}
    assert run(export, {"book.csv": book.format("", "", "")}, "--gradebook", "book.csv") == 0
    assert read_gradebook() == book.format(100, "", "")


def test_a_roster_with_a_constant_number_is_not_a_worksheet():
    write_files(Path(), {"a.csv": "ID,Email,Seed,Year,Section,Term\ns12,al@b.org,17,2027,A,Fall"})
    assert not Roster(Path("a.csv")).lms


@pytest.mark.slow
@pytest.mark.parametrize(
    ("groups", "folders", "marks"),
    [
        (("Lab 1-12", "Lab 11-2"), ("Lab 1-12", "Lab 11-2"), (10, 0)),
        (("C++", "C#"), ("C++", "C#"), (10, 0)),
        (("Team a", "Team A"), ("Team a", "Team A"), (10, 0)),
        (("Équipe", "Equipe"), ("E\u0301quipe", "Equipe"), (10, 0)),
        (("Pods & Pals", "Bo's: a_b"), ("Pods amp; Pals", "Bos a b"), (10, 0)),
        (("Lab 11-2", "Red"), ("Lab 1-12", "red"), ("", 0)),
        (("C#", "Red"), ("C++", "C#"), (0, "")),
        (("A/B", "AB"), ("AB",), ("", "")),
        (("", ""), ("Group A", "Group B"), ("", "")),
    ],
)
def test_groups_with_similar_names_do_not_share_a_mark(capsys, groups, folders, marks):
    book = "Identifier,Full name,Group,Grade,Maximum grade\n"
    book += "Participant 1,Student A,{},{{}},10.00\nParticipant 2,Student B,{},{{}},10.00\n"
    book = book.format(*groups)
    export = {
        f"{name}_{number}_assignsubmission_file/a.yaml": answer
        for name, number, answer in zip(folders, (1, 2), (RIGHT, WRONG), strict=False)
    }
    assert run(export, {"book.csv": book.format("", "")}, "--gradebook", "book.csv") == 0
    assert read_gradebook() == book.format(*marks)
    assert ("in the roster" in capsys.readouterr().err) == ("" in marks)


@pytest.mark.slow
@pytest.mark.parametrize(
    "name", ["Al Bo (1)", "al bo copy 2", "Al Bo - Copy (2)", "Al Bo-Copy1", "Copy of Al Bo"]
)
def test_a_second_copy_belongs_to_its_student(name):
    export = {"Al Bo.yaml": WRONG, f"{name}.yaml": make_config_map(17), "Seeds.CSV": "Al Bo,17"}
    assert run(export, {}) == 0
    assert {k: row["points"] for k, row in read_grades(Path("grades")).items()} == {"Al Bo": "1"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "roster"),
    mark_others(
        [
            ("Al Bo (1)", {}),
            ("bo_al_final", {"seeds.csv": "Al Bo,0\ncy,0"}),
            ("albo", {"seeds.csv": "Al Bo,0\ncy,0"}),
        ],
        "sweep",
        keep=1,
    ),
)
def test_a_hand_in_with_nearly_a_students_name_flags_only_that_student(name, roster):
    assert run({"Al Bo.yaml": WRONG, f"{name}.yaml": RIGHT, "cy.yaml": WRONG, **roster}, {}) == 0
    rows = read_grades(Path("grades"))
    assert (rows["Al Bo"]["review"], rows["cy"]["points"]) == (ITEM, "0")
    assert name in rows["Al Bo"]["comments"]


@pytest.mark.parametrize(
    ("tables", "status", "message"),
    [
        ({"seeds.csv": "al,0", "seeds (1).csv": "al,17"}, 1, "choose one with --roster"),
        ({"seeds.xlsx": make_zip({"a": ""})}, 1, "save the table as CSV"),
        ({"seeds.xlsx": make_zip({"a": ""}), "seeds.csv": "al,0\nbo,0"}, 0, "bo: Nothing was"),
        ({"roster.csv": "al,17"}, 0, "if it is the roster, name it with --roster"),
    ],
)
def test_a_roster_is_never_overlooked_silently(capsys, tables, status, message):
    assert run({"al.yaml": RIGHT, **tables}, {}, "--dry-run") == status
    assert message in capsys.readouterr().err


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "encoding"), [("Żółć Ťuk", "cp1250"), ("Ѓорѓи", "cp1251"), ("山田", "shift_jis")]
)
def test_a_gradebook_in_a_windows_code_page_keeps_its_bytes(capsys, name, encoding):
    book = f"Student,ID,SIS Login ID,Week 3 (55)\r\nPoints Possible,,,10\r\n{name},1001,a,"
    tables = {"book.csv": book.encode(encoding)}
    assert run({"a_1001_7_a.yaml": RIGHT}, tables, "--gradebook", "book.csv") == 0
    assert Path("grades/gradebook.csv").read_bytes() == f"{book}10\r\n".encode(encoding)
    assert "Windows-1252 was assumed" in capsys.readouterr().err


@pytest.mark.slow
def test_a_run_sets_aside_what_an_earlier_one_wrote(capsys):
    def list_outputs():
        paths = Path("grades").rglob("*")
        return {p.relative_to("grades").as_posix(): p.read_bytes() for p in paths if p.is_file()}

    export = {"Sam Lee_502_assignsubmission_file/a.yaml": RIGHT}
    for _ in range(2):
        run(export, {"book.csv": MOODLE.format("", "", "")}, "--gradebook", "book.csv")
    assert "Kept" not in capsys.readouterr().out
    write_files(Path("grades"), {"feedback/mine.txt": "well done", "notes.txt": "mine"})
    before = list_outputs()
    assert run({"al.yaml": RIGHT}, {}) == 0
    after = list_outputs()
    current = {name for name in after if ".previous" not in name}
    assert current == {"grades.csv", "junit.xml", "overview.html", "feedback/al.txt", "notes.txt"}
    kept = {name.replace(".previous", ""): after[name] for name in after.keys() - current}
    assert kept == {
        name: before[name] for name in before.keys() - {"junit.xml", "overview.html", "notes.txt"}
    }
    assert "Kept the previous feedback.zip as feedback.previous.zip" in capsys.readouterr().out


@pytest.mark.slow
def test_reports_among_the_hand_ins_are_never_graded():
    for answer in (RIGHT, WRONG, RIGHT):
        write_files(Path(), {"week3/setting.yaml": TASK, "class/al.yaml": answer})
        assert main(["grade", ITEM, "class", "-o", "class"]) == 0
    assert list(read_grades(Path("class"))) == ["al"]


def test_an_output_folder_that_cannot_be_written_is_refused_before_grading(capsys):
    Path("grades/feedback").mkdir(parents=True)
    Path("grades").chmod(0o555)
    # Permissions do not stop root, but a file in place of the folder does.
    folder = "export.zip" if os.access("grades", os.W_OK) else "grades"
    assert run({"al.yaml": RIGHT}, {}, "-o", folder) == 1
    out, err = capsys.readouterr()
    assert not out and f"cannot write to {folder}" in err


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
        "student,seed\nÉlodie Un,17".encode("utf-16-be"),
        "student,seed\nÉlodie Un,17".encode("utf-8-sig"),
        unicodedata.normalize("NFD", "student,seed,id\nÉlodie Un,17,7\nÉlodie Un,17,7"),
    ],
)
def test_roster_is_read_as_spreadsheets_save_it(content):
    write_files(Path(), {"a.csv": content})
    assert [(one.name, one.seed) for one in Roster(Path("a.csv")).members] == [("Élodie Un", 17)]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_an_empty_roster_gives_no_warning_about_its_encoding(encoding, caplog):
    Path("a.csv").write_bytes("".encode(encoding))
    assert not Roster(Path("a.csv")).members and not caplog.records


@pytest.mark.slow
@pytest.mark.parametrize(
    ("tables", "message"),
    [
        ({"a.csv": "student,seed\nada,1.2E+17"}, "'1.2E+17' is not a seed"),
        ({"a.csv": "ada,1\nAda,2"}, "lines 1 and 2: Ada has two different seeds"),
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


@pytest.mark.slow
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


@pytest.mark.slow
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


DAY = "attempt_2026-10-01-10-00-00"
OTHER_EXPORTS = {
    "Blackboard": {
        f"Week_6_a_lee_{DAY}.txt": "Name: Ann Lee (a_lee)\nAssignment: Week_6\n",
        f"Week_6_a_lee_{DAY}_work.zip": make_zip({"a.yaml": make_config_map(17)}),
        f"Week_6_lee_{DAY}.txt": "Name: Sam Lee (lee)\nAssignment: Week_6\n",
        f"Week_6_lee_{DAY}_my_file.yaml": make_config_map(17),
    },
    "Brightspace": {
        "index.html": "<html></html>",
        "50101-88123 - Ann Lee - Oct 1, 2026 1000 AM/a.yaml": WRONG,
        "50101-88123 - Ann Lee - Oct 2, 2026 900 AM/a.yaml": make_config_map(17),
        "50102-88123 - Sam Lee - 1 October 2026 1000 AM - my - file.yaml": make_config_map(17),
    },
    "Brightspace with numbers": {
        "index.html": "<html></html>",
        "50101-88123 - N0123456 - Ann Lee- 05 October, 2026 926 PM - a.yaml": make_config_map(17),
        "N0123457_Sam Lee_Oct 5, 2026 926 PM_my_file.yaml": make_config_map(17),
    },
}
RECEIPT = """\
Name: {name}
Assignment: Week_6 (a)
Date Submitted: Thursday, October 1, 2026 10:00:00 AM EDT
Current Grade: Needs Grading

Submission Field:
There is no student submission text data for this assignment.

Comments:
{comment}

Files:
\tOriginal filename: a.yaml
\tFilename: Week_6 (a)_{user}_{day}_a.yaml
"""


@pytest.mark.slow
@pytest.mark.parametrize("system", OTHER_EXPORTS)
def test_the_downloads_of_other_systems_match_the_roster(system):
    roster = {"class.csv": "name,username,seed\nAnn Lee,a_lee,17\nSam Lee,lee,42\n"}
    assert run(OTHER_EXPORTS[system], roster, "--roster", "class.csv") == 0
    rows = read_grades(Path("grades"))
    assert {name: (row["points"], row["review"]) for name, row in rows.items()} == {
        "Ann Lee": ("1", ""),
        "Sam Lee": ("0", ""),
    }


@pytest.mark.parametrize(
    ("listed", "students"),
    [
        ((), ["a_lee", "lee"]),
        (("a_lee", "lee", "Ann Lee", "Sam Lee"), ["a_lee", "lee"]),
        (("Ann Lee", "Lee Sam"), ["Ann Lee", "Lee Sam"]),
        # The roster's Sam Lee has another username, and is another person.
        (("a_lee", "slee2", "Ann Lee", "Sam Lee"), ["a_lee", "lee"]),
    ],
)
def test_blackboards_receipt_names_the_student_and_only_their_own_text_is_graded(
    listed, students, tmp_path
):
    link, silence = "https://example.com/work", "There are no student comments for this assignment."
    files = {}
    for name, user, comment in ("Ann Lee", "a_lee", silence), ("Sam Lee", "lee", link):
        text = RECEIPT.format(name=f"{name} ({user})", user=user, day=DAY, comment=comment)
        for suffix, data in (".txt", text.replace("\n", "\r\n")), ("_a.yaml", "kind: Pod"):
            path = tmp_path / f"Week_6 (a)_{user}_{DAY}{suffix}"
            path.write_bytes(data.encode())
            files[path.name] = path
    ann, sam = submissions.group_files(files, tmp_path, listed.__contains__)
    assert [ann.name, sam.name] == students and [*ann.files] == ["a.yaml"]
    assert sam.files["comments.txt"].read_text() == link


@pytest.mark.parametrize(
    "typed", ["  kind: ConfigMap\n  data:\n    Filename: a.txt", "Files:\na\n\nComments:\nb"]
)
def test_typed_text_that_resembles_blackboards_form_is_kept_whole(typed):
    text = RECEIPT.format(name="Ann Lee (al)", user="al", day=DAY, comment="Thanks")
    text = text.replace("There is no student submission text data for this assignment.", typed)
    assert lms.parse_receipt(text).text == f"{typed}\n\nThanks"


@pytest.mark.parametrize(
    "form",
    [
        "123456-54321 - {0} - {1}- 05 October, 2026 926 PM - {2}",
        "123456-54321 - {0} - {1} - Oct 5, 2026 926 PM - {2}",
        "123456-54321 - {0}_{1}_Oct 5, 2026 926 PM_{2}",
        "{0}_{1}_Oct 5, 2026 926 PM_{2}",
    ],
)
def test_brightspace_may_put_a_number_before_the_name(form):
    number, name, file = "N0123456", "Anne-Marie O'Neil", "my - work_2026.zip"
    exported = form.format(number, name, file)
    for listed, student in ((), name), ((name,), name), ((name, number), number):
        parsed = lms.parse_name(exported, False, listed.__contains__)
        assert (parsed.student, parsed.file) == (student, file)


@pytest.mark.parametrize("last", ["Total,,", "TOTAL:,2,35", ",Total: 2,", "Class average,,17.5"])
def test_a_row_of_totals_is_no_student(last):
    Path("a.csv").write_text(f"student,id,seed\nTotal Smith,1,17\nSum,2,18\n{last}\n")
    assert [one.name for one in Roster(Path("a.csv")).members] == ["Total Smith", "Sum"]
