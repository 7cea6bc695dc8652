"""The report of shared work says what each pass owes to it."""

import json
import shutil
from pathlib import Path

import pytest

from kubelab import learn
from kubelab.learn.grading.pass_origins import Origin
from kubelab.learn.grading.shared_work import ORIGINS
from kubelab.learn.packs.results import progress
from tests.learn.tasks.classroom import REVIEW, format_notebook, open_buttons
from tests.learn.tasks.test_other_people import apply
from tests.learn.tasks.test_other_people import start as start
from tests.learn.tasks.test_restore import go as go
from tests.learn.tasks.test_session import ID, NAME, RIGHT, WRONG, each_widget, enter
from tests.learn.tasks.test_session import launch as launch
from tests.learn.tasks.test_shared_work import grade_class, hand_in
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

SOLVE = "kubectl create configmap a --from-literal=v=right"
OTHER, LOOK = "kubectl create namespace other", "kubectl get pods"
OWN, UNCLEAR, SHARED = Origin


def play(task, *steps):
    for step in steps:
        if step in ("check", "again"):
            getattr(task, step)()
        elif step == "undo":
            task.journal.undo()
        elif step == "bring back":
            offer = next(one for one in task.session.list_versions() if one.attempt)
            task.session.restore_version(offer.key)
        else:
            enter(task, step)
    return task


def read_origins(files):
    report, origins = grade_class(files).files["overview.html"], {}
    for origin, words in ORIGINS.items():
        for rest in report.split(f"{words}: ")[1:]:
            origins |= dict.fromkeys(rest.partition(".")[0].split(", "), origin)
    return origins


def check_copies(go, open_task, students):
    """Give each student a copy of this folder, and compare the report with what they do there."""
    source, files = Path.cwd(), {}
    for name, (_, *steps) in students.items():
        shutil.copytree(source, source.parent / name, symlinks=True)
        go(name)
        play(open_task(ID), *steps)
        files[f"{name}.zip"] = hand_in()
    assert read_origins(files) == {name: one[0] for name, one in students.items()}


@each_widget
def test_a_handout_in_which_the_teacher_has_passed(open_task, go):
    go("teacher")
    task = play(open_task(ID), SOLVE, "check")
    assert "still counts" not in open_task(ID).alert
    assert "still counts" in task.again().alert and "still counts" in open_task(ID).alert
    students = {
        "same": (OWN, SOLVE, "check"),
        "twin": (OWN, SOLVE, "check", LOOK),
        "longer": (OWN, LOOK, OTHER, SOLVE, "check"),
        "retries": (OWN, OTHER, "again", LOOK, SOLVE, "check"),
        "resets": (OWN, SOLVE, "check", "again"),
        "fails": (SHARED, OTHER, f"{OTHER}2", f"{OTHER}3", "check"),
        "idle": (SHARED,),
        "fetches": (SHARED, "bring back", "check"),
    }
    check_copies(go, open_task, students)


def test_a_notebook_in_which_the_teacher_has_only_tried_a_command(start):
    demo, files = format_notebook(play(learn.challenge(ID), OTHER, "again")), {}
    for name, steps in {"ada": [SOLVE, "check"], "ben": [SOLVE], "cyd": [OTHER]}.items():
        start(name, "demo.ipynb", demo)
        assert "still counts" not in play(learn.challenge(ID), *steps).alert
        files[f"{name}.zip"] = hand_in()
    files["ada (1).zip"] = files["ada.zip"]
    assert read_origins(files) == {"ada": OWN, "ada (1)": OWN, "ben": OWN, "cyd": None}


def test_copies_of_a_classmates_commands(go):
    go("ada")
    play(learn.challenge(ID), SOLVE, "check")
    students = {
        "renames": (SHARED,),
        "adds": (SHARED, OTHER, "check"),
        "undoes": (UNCLEAR, OTHER, "undo", "check"),
        "resets": (SHARED, "again"),
        "fetches": (SHARED, "again", "bring back", "check"),
        "redoes": (OWN, "again", SOLVE, "check"),
    }
    check_copies(go, learn.challenge, students)


@each_widget
def test_a_classmates_files_are_shared_after_start_over(open_task, go):
    go("ada")
    apply(open_task(ID), RIGHT)
    use = f"kubectl apply -f {NAME}"
    students = {
        "renames": (SHARED,),
        "applies": (SHARED, "again", use, "check"),
        "edits": (SHARED, "again", f"echo '# mine' >> {NAME}", use, "check"),
        "moves": (SHARED, f"mv {NAME} b.yaml", "again", "kubectl apply -f b.yaml", "check"),
        "ignores": (OWN, "again", SOLVE, "check"),
    }
    check_copies(go, open_task, students)


def test_a_pass_that_restore_has_brought_beside_the_students_own_work(go):
    play(learn.challenge(ID), SOLVE, "check", "again")
    adas = hand_in()
    go("ben")
    play(learn.challenge(ID), *(f"{OTHER}{number}" for number in range(5)))
    open_buttons().restore(adas, isConfirmed=True)
    assert read_origins({"ada.zip": adas, "ben.zip": hand_in()}) == {"ada": SHARED, "ben": SHARED}


def grade_copies(go, students, open_task=learn.challenge):
    """Give each student a copy of this folder, and compare their marks after some steps there."""
    source, files = Path.cwd(), {}
    for name, (_, *steps) in students.items():
        shutil.copytree(source, source.parent / name, symlinks=True)
        go(name)
        play(open_task(ID), *steps)
        files[f"{name}.zip"] = hand_in()
    assert grade_class(files).marks == {name: one[0] for name, one in students.items()}


@each_widget
@pytest.mark.parametrize("then", mark_others([[], [LOOK, OTHER]], "sweep", keep=1))
def test_a_shared_pass_before_start_over_needs_review_until_the_student_passes(open_task, go, then):
    go("teacher")
    play(open_task(ID), SOLVE, "check", *then, "again")
    students = {
        "idle": (REVIEW,),
        "fails": (REVIEW, OTHER, f"{OTHER}2", f"{OTHER}3", LOOK, "check"),
        "passes": (1, SOLVE, "check"),
        "unchecked": (1, OTHER, SOLVE),
        "resets": (1, SOLVE, "check", "again", LOOK, LOOK, OTHER),
    }
    grade_copies(go, students, open_task)


@pytest.mark.parametrize("then", [[], [LOOK, OTHER]])
def test_a_shared_pass_that_does_not_know_its_state_needs_review_too(go, then):
    go("teacher")
    play(learn.challenge(ID), SOLVE, "check", *then, "again")
    record = json.loads(Path(progress.FILE).read_text())
    del record["entries"][ID]["attempts"]["workbench, seed 0, solved"]["pass_state"]
    Path(progress.FILE).write_text(json.dumps(record))
    fails = OTHER, f"{OTHER}2", f"{OTHER}3", LOOK, "check"
    grade_copies(go, {"fails": (REVIEW, *fails), "passes": (1, SOLVE, "check")})


def test_the_teachers_command_with_a_wrong_file_does_not_continue_the_teachers_pass(go):
    go("teacher")
    apply(learn.challenge(ID), RIGHT).again()
    source, files = Path.cwd(), {}
    for name in "ada", "ben":
        shutil.copytree(source, source.parent / name, symlinks=True)
        go(name)
        apply(learn.challenge(ID), WRONG)
        files[f"{name}.zip"] = hand_in()
    assert grade_class(files).marks == {"ada": REVIEW, "ben": REVIEW}


def test_a_pair_keeps_its_mark(go):
    go("pair")
    play(learn.challenge(ID), OTHER, "again", SOLVE, "check")
    students = {"ada": (1,), "ben": (1, LOOK, OTHER), "cyd": (1, "kubectl delete configmap a")}
    grade_copies(go, students)


def test_a_pass_of_ones_own_survives_start_over(go):
    play(learn.challenge(ID), SOLVE, "check", "again", OTHER)
    files = {"ada.zip": hand_in(), "ada (1).zip": hand_in()}
    assert grade_class(files).marks == {"ada": 1, "ada (1)": 1}
