"""If two people's work meets, the mark is fair, or the teacher or the student is told in time."""

import csv
import io
import json
import shlex
import shutil
import tempfile
import zipfile
from contextlib import redirect_stdout
from pathlib import Path
from typing import NamedTuple

import pytest

from kubelab import learn
from kubelab.learn.grading import command
from kubelab.learn.packs import course, packs
from kubelab.learn.packs.results import progress
from kubelab.learn.saved_work import work_file
from kubelab.learn.workspace import course_files, student
from tests.learn.tasks.classroom import REVIEW, format_notebook, grading_in_process, open_buttons
from tests.learn.tasks.test_other_people import apply, downgrade_folder, mark, read, show_solution
from tests.learn.tasks.test_other_people import solved as solved
from tests.learn.tasks.test_other_people import start as start
from tests.learn.tasks.test_restore import go as go
from tests.learn.tasks.test_session import ID, NAME, RIGHT, WRONG, each_widget, enter, save
from tests.learn.tasks.test_session import launch as launch
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

NOTICE = "so it earns no points. If someone else opened it, tell your teacher."


class Graded(NamedTuple):
    marks: dict[str, object]
    shared: list[str]
    warnings: list[str]
    files: dict[str, str]


def grade_class(hand_ins, assignment=ID, *options):
    """Run `kubelab grade` on the contents of files, or on copies of folders, by their names."""
    out = io.StringIO()
    with tempfile.TemporaryDirectory() as scratch, grading_in_process():
        folder, output = Path(scratch, "hand-ins"), Path(scratch, "grades")
        for name, one in hand_ins.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            if isinstance(one, Path):
                shutil.copytree(one, folder / name)
            else:
                (folder / name).write_bytes(one)
        arguments = [assignment, str(folder), "-o", str(output), "--jobs", "1"]
        with redirect_stdout(out):
            assert command.main([*arguments, *options]) == 0
        paths = [path for path in output.rglob("*") if path.is_file() and path.suffix != ".zip"]
        files = {path.name: path.read_text("utf-8-sig") for path in paths}
    rows = csv.DictReader(io.StringIO(files["grades.csv"]))
    marks = {row["student"]: float(row["points"]) if row["points"] else REVIEW for row in rows}
    shared = [line.strip() for line in out.getvalue().splitlines() if " share work on " in line]
    assert files["overview.html"].count(" share work on ") == len(shared)
    warnings = [line for line in out.getvalue().splitlines() if " comes only from " in line]
    return Graded(marks, shared, warnings, files)


def hand_in():
    return open_buttons().save(isHandIn=True)


def solve(item=ID):
    """Solve a task at the second try."""
    return apply(apply(learn.challenge(item), WRONG), RIGHT)


def make_course_folder(path):
    for name in (*course.LANDMARKS[2:], course_files.RECORD_NAME):
        (path / name).parent.mkdir(parents=True, exist_ok=True)
        (path / name).write_bytes(course_files.read_course().get(name, b"{}"))


# A folder inside the course folder.


@pytest.fixture(params=["course folder", "work file"])
def adas(request, go):
    """Ada's hand-in. Her work is also in `ada/`, inside the folder in which Ben has failed."""
    go("class/ada" if request.param == "course folder" else "elsewhere")
    if request.param == "course folder":
        make_course_folder(Path())
    solve()
    data = hand_in()
    go("class")
    if request.param == "work file":
        zipfile.ZipFile(io.BytesIO(data)).extractall("ada")
    apply(learn.challenge(ID), f"# Ben\n{WRONG}")
    return data


def test_an_inner_folder_goes_to_review_and_keeps_its_files(adas, go):
    buttons = open_buttons()
    bens = buttons.save(isHandIn=True)
    assert f"{ID} from the folder ada has not been restored" in buttons.reply["text"]
    graded = grade_class({"Ada.zip": adas, "Ben.zip": bens})
    assert graded.marks == {"Ada": 1, "Ben": REVIEW} and not graded.shared
    assert "Another course folder" in graded.files["Ben.txt"]
    assert "ada" not in graded.files["Ben.txt"].lower()
    inner = Path("ada", progress.FILE).read_bytes()
    buttons.save()
    assert "It is mine: restore it" in buttons.reply["text"]
    go("home")
    open_buttons().restore(bens)
    assert Path("ada", progress.FILE).read_bytes() == inner
    assert Path("ada/my-tasks/week_one/files", NAME).read_text() == RIGHT
    assert read(learn.challenge(ID)) == f"# Ben\n{WRONG}" and mark() == REVIEW


def test_the_feedback_does_not_name_an_inner_folder_whose_progress_is_damaged(adas):
    Path("ada", progress.FILE).write_text('{"entries": {"attempts"')
    graded = grade_class({"Ben.zip": hand_in()})
    assert graded.marks == {"Ben": REVIEW} and "is damaged" in graded.files["Ben.txt"]
    assert "ada/" not in graded.files["Ben.txt"]


def test_an_inner_folder_that_is_the_students_own_can_be_restored(adas):
    buttons = open_buttons()
    ((source, _),) = buttons.press("unrestored")["unrestored"]
    assert buttons.press("restore", notebook=source)["question"]
    buttons.press("restore", notebook=source, isConfirmed=True)
    assert read(learn.challenge(ID)) == RIGHT and not buttons.press("unrestored")["unrestored"]
    graded = grade_class({"Ada.zip": adas, "Ben.zip": hand_in()})
    assert graded.marks["Ben"] == 1 and graded.shared == [f"Ada and Ben share work on {ID}."]


def test_a_whole_folder_gets_a_review_for_the_mark_of_an_inner_one(adas):
    graded = grade_class({"Ben": Path.cwd()})
    assert graded.marks == {"Ben": REVIEW} and "only from another course" in graded.warnings[0]


def test_an_unpacked_work_file_lends_neither_its_seed_nor_its_progress_to_a_kernel(go):
    student.keep_seed(7)
    solve()
    partners = hand_in()
    go("ben")
    make_course_folder(Path())
    student.keep_seed(8)
    zipfile.ZipFile(io.BytesIO(partners)).extractall("partner")
    go("ben/partner")
    learn.report()
    progress.get_progress_store().save()
    go("ben")
    graded = grade_class({"Ben.zip": hand_in()})
    assert graded.marks == {"Ben": REVIEW} and "\nBen,8," in graded.files["grades.csv"]


def test_work_in_a_handout_or_a_subfolder_still_counts(go):
    go("class/handout")
    solve()
    go("class")
    make_course_folder(Path())
    graded = grade_class({"Ada.zip": hand_in()})
    assert graded.marks == {"Ada": 1} and not open_buttons().press("unrestored")["unrestored"]
    learn.challenge(ID).check()
    graded = grade_class({"Ada": Path.cwd()})
    assert graded.marks == {"Ada": 1} and not graded.warnings


# What the teacher is told.


def continue_demo(start, name, demo):
    start(name, "demo.ipynb", demo)
    enter(learn.challenge(ID), f"kubectl create namespace {name}")
    return hand_in()


def test_a_class_that_continued_a_demo_gets_one_line_that_hides_no_pair(start):
    task = learn.challenge(ID)
    enter(task, "kubectl create configmap a --from-literal=v=right")
    assert task.check()
    demo = format_notebook(task)
    files = {f"{name}.zip": continue_demo(start, name, demo) for name in ("ada", "ben", "cyd")}
    start("dot")
    open_buttons().restore(files["ben.zip"])
    files["dot.zip"] = hand_in()
    graded = grade_class(files)
    assert set(graded.marks.values()) == {1}
    assert graded.shared == [
        f"ben and dot share work on {ID}.",
        f"ada, ben, cyd and dot share work on {ID}.",
    ]
    assert "ben" not in graded.files["dot.txt"] and "share" not in graded.files["dot.txt"]


def test_the_pass_of_the_previous_student_at_a_shared_login(go):
    task = solve()
    solve("week/first")
    adas = hand_in()
    apply(task.again(), WRONG)
    graded = grade_class({"Ada.zip": adas, "<b>Ben.zip": hand_in()}, f"{ID},week/first")
    assert graded.shared == [f"<b>Ben and Ada share work on {ID}, week/first."]
    assert (
        graded.marks == {"Ada": 2, "<b>Ben": REVIEW}
        and "<b>Ben" not in graded.files["overview.html"]
    )


def test_a_student_who_claims_the_pass_in_the_teachers_copy(start):
    demo = format_notebook(solve().again())
    start("ada", "demo.ipynb", demo)
    apply(learn.challenge(ID), WRONG)
    buttons = open_buttons()
    ((notebook, _),) = buttons.press("unrestored")["unrestored"]
    buttons.press("restore", notebook=notebook, isConfirmed=True)
    graded = grade_class({"ada.zip": hand_in(), "demo.ipynb": demo})
    assert graded.marks["ada"] == REVIEW and graded.shared == [f"ada and demo share work on {ID}."]


def test_a_pass_on_the_side_that_restore_has_closed(go):
    apply(solve().again(), WRONG)
    adas = hand_in()
    go("ben")
    task = learn.challenge(ID)
    for number in range(9):
        enter(task, f"touch {number}")
    open_buttons().restore(adas, isConfirmed=True)
    assert "0" in learn.challenge(ID).session.folder.read()
    graded = grade_class({"Ada.zip": adas, "Ben.zip": hand_in()})
    assert graded.marks["Ben"] == REVIEW and graded.shared == [f"Ada and Ben share work on {ID}."]


def test_a_whole_folder_whose_mark_is_only_in_a_notebook(solved, start):
    start("ada", "z-demo.ipynb", solved)
    start("ada")
    task = apply(learn.challenge(ID), WRONG)
    graded = grade_class({"Ada": Path.cwd()})
    assert graded.marks == {"Ada": REVIEW}
    assert "comes only from z-demo.ipynb" in graded.files["overview.html"]
    apply(task, RIGHT)
    assert grade_class({"Ada": Path.cwd()}).marks == {"Ada": 1}


def test_a_whole_folder_with_a_demo_and_no_progress_at_all(solved, start):
    start("ada", "demo.ipynb", solved)
    make_course_folder(Path())
    assert not Path(progress.FILE).exists()
    graded = grade_class({"Ada": Path.cwd()})
    assert graded.marks == {"Ada": REVIEW} and "only from demo.ipynb" in graded.warnings[0]


# What the teacher is not told.


@pytest.mark.parametrize(
    ("second", "roster"),
    mark_others(
        [("Ada King (1).zip", False), ("Ada King (1).zip", True), ("Ada King final.zip", True)],
        "sweep",
        keep=1,
    ),
)
def test_independent_students_with_two_computers_and_a_resubmission(second, roster, go):
    files = {"seeds.csv": b"student,seed\nAda King,0\nBen,0\n"} if roster else {}
    apply(apply(learn.challenge(ID), WRONG), f"# again\n{WRONG}")
    files["Ada King.zip"] = hand_in()
    go("home")
    open_buttons().restore(files["Ada King.zip"])
    solve()
    files[second] = hand_in()
    go("ben")
    solve()
    assert not grade_class(files | {"Ben.zip": hand_in()}).shared


def test_students_who_only_ran_the_same_demo(start):
    demo, files = format_notebook(solve()), {}
    for name in "ada", "ben":
        start(name, "demo.ipynb", demo)
        assert learn.challenge(ID).check()
        start(name)
        solve()
        files |= {f"{name}.zip": hand_in()}
        start(f"{name}-folder", "demo.ipynb", demo)
        learn.challenge(ID)
        start(f"{name}-folder")
        solve()
        files[f"{name}-folder"] = Path.cwd()
    graded = grade_class(files)
    assert set(graded.marks.values()) == {1} and not (graded.shared or graded.warnings)


def test_common_work_on_a_task_that_was_not_assigned(go):
    solve("week/first")
    common, files = hand_in(), {}
    for name in "ada", "ben":
        go(name)
        open_buttons().restore(common)
        solve()
        files[f"{name}.zip"] = hand_in()
    assert not grade_class(files).shared


def test_students_who_typed_the_same_commands_before_changes_had_ids(go):
    files = {}
    for name in "ada", "ben":
        go(name)
        apply(learn.challenge(ID), WRONG)
        entries = progress.parse_entries(Path(progress.FILE).read_bytes())
        for attempt in entries[ID]["attempts"].values():
            for field in "ancestry", "folder", "revision":
                del attempt[field]
            attempt["version"] = 5
        downgrade_folder()
        files[f"{name}-old.json"] = progress.format_entries(entries)
        Path(progress.FILE).write_bytes(progress.format_entries(entries))
        go(name)
        apply(learn.challenge(ID), RIGHT)
        files[f"{name}.zip"] = hand_in()
    works = [work_file.read_work(files[f"{name}.zip"], name) for name in ("ada", "ben")]
    first = {one.entries[ID]["attempts"]["workbench, seed 0"]["ancestry"][:10] for one in works}
    assert len(first) == 1 and not grade_class(files).shared


def test_the_members_of_a_group_are_not_reported_to_each_other(go, tmp_path):
    solve()
    sheet = tmp_path / "worksheet.csv"
    sheet.write_text(
        "Identifier,Full name,Email address,Status,Group,Grade,Maximum Grade,Grade can be changed\n"
        "Participant 1,Ada,a@example.com,Submitted,Blue,,1.00,Yes\n"
        "Participant 2,Ben,b@example.com,Submitted,Blue,,1.00,Yes\n"
    )
    files = {"Blue_7_assignsubmission_file/work.zip": hand_in()}
    graded = grade_class(files, ID, "--gradebook", str(sheet))
    assert graded.marks == {"Ada": 1, "Ben": 1} and not graded.shared


@pytest.mark.parametrize("value", [None, 7, [[]], {"a": 7}], ids=str)
def test_damaged_ids_cost_nobody_the_reports(value):
    attempt = {"item": ID, "seed": 0, "commands": value, "ancestry": value, "folder": value}
    side = {"seed": 0, "attempts": {"seed 0": value}, "folder": {"ancestry": value}}
    entries = {ID: {"attempts": {"seed 0": attempt}, "sides": [side, value]}}
    data = json.dumps({"entries": entries}).encode()
    assert not grade_class({"Ada.json": data, "Ben.json": data}).shared


# What the student is told.


@each_widget
def test_a_task_opens_with_a_notice_if_its_solution_was_shown(open_task, go):
    open_task(ID).session.show_solution()
    go("class")
    task = open_task(ID)
    assert NOTICE in task.get_state()["alert"]
    apply(task.again(), RIGHT)
    assert mark() == 0 and f"No points, because the solution was shown first: {ID}" in (
        learn.report().plain()
    )


@pytest.mark.parametrize("is_open", [False, True])
def test_a_partners_file_brings_the_notice_along(is_open, go):
    show_solution()
    pairs = hand_in()
    go("home")
    task = learn.challenge(ID) if is_open else None
    for _ in range(2):
        assert "question" not in open_buttons().restore(pairs)
    assert (task or learn.challenge(ID)).alert.count(NOTICE) == 1


def test_there_is_no_notice_after_an_unaided_pass(start):
    task = solve()
    task.session.show_solution()
    notebook = format_notebook(task)
    start("class")
    assert "solution" not in learn.challenge(ID).alert and "solution" not in learn.report().plain()
    start("home", "lesson.ipynb", notebook)
    assert "solution" not in learn.challenge(ID).alert


def test_the_report_has_no_check_mark_for_a_task_that_earns_nothing():
    task = learn.challenge("scheduler/gpu")
    task.session.show_solution()
    enter(task, packs.load_item(*packs.resolve_location(task.id)).solution.text)
    assert task.check()
    lesson, whole = learn.report("scheduler").plain(), learn.report().plain()
    assert "✓" not in lesson + whole and "earns no points" in lesson and "0 of 10" in whole


def test_restore_lists_the_tasks_of_each_side_and_advises_a_folder_outside(go):
    solve()
    work = hand_in()
    go("shared computer")
    show_solution()
    save(learn.challenge("week/first"), WRONG)
    question = open_buttons().restore(work)["question"]
    assert question["text"].splitlines()[1:3] == [
        "Tasks in this folder: week/first (not solved), week/one (not solved, solution shown)",
        "Tasks in my-work.zip: week/one (solved)",
    ]
    *_, folder = shlex.split(question["advice"].split("`")[1])
    assert Path(folder) == Path.cwd().parent / "YOUR-NAME"
