"""However an item is solved and handed in, its mark agrees with what the student saw."""

from __future__ import annotations

import json
from typing import NamedTuple

import pytest

from kubelab import Cluster, diy
from kubelab.learn.incidents.incident import Incident
from kubelab.learn.playground.session import Playground
from kubelab.learn.tasks import attempts
from tests.learn.grading.hand_ins import encode_link, grade, make_link, make_notebook, write_files
from tests.learn.grading.student import open_notebook
from tests.support.tidy import ROOT
from tests.support.tiers import mark_others

pytestmark = [
    pytest.mark.native,
    pytest.mark.slow,
    pytest.mark.usefixtures("in_process", "magics"),
]

FLAGGED = ""
TASK = """\
kind: Task
title: Three pods
text: Scale `web` to three pods.
start: {nodes: 1, do: kubectl create deployment web --image=nginx}
checks:
- that: web has three replicas
  kubectl: get deployment web -o jsonpath={.spec.replicas}
  says: "3"
solution: kubectl scale deployment web --replicas=3
"""
LESSON = """\
kind: Lesson
format: 1
id: week
title: Scaling
exercises:
  own: {text: three replicas, takes: cluster, check: checks.check_web, hints: [Scale it.]}
"""
CHECKS = """\
from kubelab.learn.checks import require
def check_web(c, seed):
    replicas = c.get("deployment/web")["spec"]["replicas"]
    require(replicas == 3, "web", replicas, 3)
    return "It has three."
"""
WEEK = {"week/three.yaml": TASK, "week/lesson.yaml": LESSON, "week/checks.py": CHECKS}
STUCK = f"""\
c = experiment("07.1", Cluster(nodes=3, seed=1))
c.settle()
c.kubectl("taint node node-3 maintenance=done:NoSchedule")
c.apply({str(ROOT / "notebooks/manifests/fill.yaml")!r})
c.apply({str(ROOT / "notebooks/manifests/stuck.yaml")!r})
_ = c.settle()"""
CREATE, SCALE = "create deployment web --image=nginx", "scale deployment web --replicas=3"
EMPTY = "c = Cluster(nodes=1, dns=False)\n_ = c.settle()"
SCALE_CONTROL = "Deployment", "default/web", "selected-replicas", "3"


class Kind(NamedTuple):
    id: str
    start: str
    kubectl: str = SCALE
    control: tuple = SCALE_CONTROL
    points: str = "1"
    # Whether the record can be replayed without the notebook.
    stands_alone: bool = True


KINDS = {
    "exercise": Kind(
        "07.1",
        STUCK,
        "taint node node-3 maintenance-",
        ("Node", "node-3", "selected-untaint-maintenance=done:NoSchedule"),
        stands_alone=False,
    ),
    "own exercise": Kind("week/own", f"{EMPTY}\n_ = c.kubectl({CREATE!r})", stands_alone=False),
    "incident": Kind(
        "incident 1",
        "c = incident(1).cluster",
        "set selector service quote-sdk app=quote-sdk",
        ("Service", "default/quote-sdk", "selected-selector", {"labels": "app=quote-sdk"}),
        "0.8",
    ),
    "task": Kind("week/three", 'task = practice("week/three")\nc = task.cluster'),
    "challenge": Kind("week/three", 'task = challenge("week/three")\nc = task.cluster'),
}
CELLS = {
    "cell": lambda student, kind: student.kubectl(kind.kubectl),
    "magic": lambda student, kind: student.run(f"%kubectl {kind.kubectl}"),
}
VIEWS = {
    "control": lambda student, kind: student.use(*kind.control),
    "command line": lambda student, kind: student.type(f"kubectl {kind.kubectl}"),
    "terminal": lambda student, kind: student.type_in_terminal(f"kubectl {kind.kubectl}"),
}
_FAILED_CHECKS = {}


@pytest.fixture(autouse=True)
def lesson(tmp_path, monkeypatch):
    write_files(tmp_path, WEEK)
    write_files(tmp_path / "student", WEEK)
    original = Incident.find_failed_check

    def find_failed_check(incident, cluster):
        """Run the long checks of the incident once for each state of its Service."""
        key = repr(cluster.get("service/quote-sdk")["spec"])
        if key not in _FAILED_CHECKS:
            _FAILED_CHECKS[key] = original(incident, cluster)
        return _FAILED_CHECKS[key]

    monkeypatch.setattr(Incident, "find_failed_check", find_failed_check)


def get_points(folder, id, files):
    rows = grade(folder, id, files)
    assert all(bool(row["review"]) == (row["points"] == FLAGGED) for row in rows.values())
    return {name: row["points"] for name, row in rows.items()}


def grade_notebook(folder, id, notebook):
    return get_points(folder, id, {"ada.ipynb": notebook})["ada"]


@pytest.mark.parametrize("way", [*CELLS, *VIEWS])
@pytest.mark.parametrize("name", mark_others(KINDS, "sweep", keep=["task"]))
def test_every_way_to_solve_and_hand_in_earns_the_mark(tmp_path, name, way):
    kind = KINDS[name]
    with open_notebook(tmp_path / "student") as student:
        student.run(kind.start)
        (CELLS | VIEWS)[way](student, kind)
        assert student.run(f"check({kind.id!r}, c)")
        files = student.list_hand_ins()
    expected = dict.fromkeys(("notebook", "both", "cleared", "work"), kind.points)
    expected["progress"] = kind.points if kind.stands_alone and way in VIEWS else FLAGGED
    assert get_points(tmp_path, kind.id, files) == expected


def test_a_link_earns_the_mark_for_a_command_and_for_a_control(tmp_path):
    playground = Playground(Cluster(1))
    playground.on_reset("week/three")
    playground.on_open()
    for content in (
        {"command": "select", "kind": "Deployment", "name": "default/web"},
        {"command": "control", "name": "selected-replicas", "value": "3"},
    ):
        playground.command_view(playground.live.widget, content)
    files = {
        "control.txt": encode_link(playground.on_state()),
        "terminal.txt": make_link("week/three", f"kubectl {SCALE}"),
    }
    assert get_points(tmp_path, "week/three", files) == {"control": "1", "terminal": "1"}


@pytest.mark.parametrize("name", mark_others(KINDS, "sweep", keep=2))
def test_a_failed_check_is_a_plain_zero(tmp_path, name):
    kind = KINDS[name]
    with open_notebook(tmp_path / "student") as student:
        student.run(kind.start)
        student.type(f"kubectl {kind.kubectl}")
        student.ask("undo")
        assert not student.run(f"check({kind.id!r}, c)")
        notebook = student.get_notebook()
    assert grade_notebook(tmp_path, kind.id, notebook) == "0"


def view_then_cell(student):
    student.type("kubectl delete deployment web")
    student.kubectl(f"{CREATE} --replicas=3")


def cell_view_cell_view(student):
    student.kubectl("delete deployment web")
    student.type_in_terminal(f"kubectl {CREATE} --replicas=7")
    student.kubectl("scale deployment web --current-replicas=7 --replicas=5")
    student.type("kubectl scale deployment web --current-replicas=5 --replicas=3")


def cell_run_twice(student):
    for again in (False, True):
        student.run(f'_ = c.kubectl("scale deployment web --replicas={5 + again}")', again=again)
    student.use(*SCALE_CONTROL)


def undo_and_redo(student):
    student.type_in_terminal("kubectl scale deployment web --replicas=5")
    student.use(*SCALE_CONTROL)
    student.type_in_terminal("kubectl get pods")
    student.ask("undo", where="now")
    student.ask("redo")
    student.type("kubectl scale deployment web --replicas=0")
    student.type_in_terminal("kubectl delete deployment web")
    student.ask("undo", where="now")


def control_from_a_cell(student):
    student.run('_ = c.show().select("Deployment", "default/web").use("selected-replicas", "3")')


@pytest.mark.parametrize(
    "name", mark_others(["own exercise", "task", "challenge"], "sweep", keep=["challenge"])
)
@pytest.mark.parametrize(
    "work",
    [view_then_cell, cell_view_cell_view, cell_run_twice, undo_and_redo, control_from_a_cell],
)
def test_work_in_views_is_repeated_in_its_place_between_the_cells(tmp_path, name, work):
    kind = KINDS[name]
    with open_notebook(tmp_path / "student") as student:
        student.run(kind.start)
        work(student)
        assert student.run(f"check({kind.id!r}, c)")
        notebook = student.get_notebook()
    assert grade_notebook(tmp_path, kind.id, notebook) == "1"


def test_a_view_can_use_a_file_that_a_cell_has_written(tmp_path):
    with open_notebook(tmp_path / "student") as student:
        student.run(EMPTY)
        student.run(f"%terminal kubectl {CREATE} --replicas=3 --dry-run=client -o yaml > web.yaml")
        student.type("kubectl apply -f web.yaml")
        assert student.run('check("week/own", c)')
        notebook = student.get_notebook()
    assert grade_notebook(tmp_path, "week/own", notebook) == "1"


def test_a_task_reopens_with_the_work_of_its_terminal_and_its_views(tmp_path):
    with open_notebook(tmp_path / "student") as student:
        student.run(KINDS["task"].start)
        task = student.shell.names["task"]
        student.type("kubectl delete deployment web")
        task.run_commands(f"kubectl {CREATE}")
        student.ask("run", seconds=5)
        student.use(*SCALE_CONTROL)
        before = [(event.ns, event.target, event.verb) for event in student.cluster.trace]
        saved = (tmp_path / "student/kubelab-progress.json").read_text()
        student.run(KINDS["task"].start)
        assert [(event.ns, event.target, event.verb) for event in student.cluster.trace] == before
        assert student.shell.names["task"].alert == "Your work from last time was restored."
    assert get_points(tmp_path, "week/three", {"ada.json": saved}) == {"ada": "1"}


@pytest.mark.parametrize("name", mark_others(KINDS, "sweep", keep=2))
def test_a_tick_whose_cell_was_deleted_is_flagged(tmp_path, name):
    kind = KINDS[name]
    with open_notebook(tmp_path / "student") as student:
        student.run(kind.start)
        student.kubectl(kind.kubectl)
        student.cells.pop()
        assert student.run(f"check({kind.id!r}, c)")
        files = {name: text for name, text in student.list_hand_ins().items() if "/" in name}
    assert set(get_points(tmp_path, kind.id, files).values()) == {FLAGGED}


def make_record(*actions):
    attempt = attempts.Attempt("week/own", 0, tuple(map(json.dumps, actions)), False, True)
    record = {"version": 3, "attempts": [attempt.to_json() | {"in_workbench": True}]}
    source = f"from kubelab import Cluster\nfrom kubelab.learn import check\n{EMPTY}"
    cells = source, f"c.kubectl({CREATE!r})", 'check("week/own", c)'
    return make_notebook(*cells, data={attempts.MIME_TYPE: record})


def test_a_record_never_runs_python(tmp_path):
    marker = tmp_path / "marker"
    lines = [
        f"""echo 'import os; os.mkdir("{marker}")' > app.py""",
        r"""printf 'FROM python:3.12\nCOPY app.py .\nCMD ["python", "app.py"]\n' > Dockerfile""",
        f"docker build -t app . && kubectl {SCALE}",
        "kubectl run app --image=app --image-pull-policy=Never; sleep 10",
    ]
    notebook = make_record(["cells", 1], *(["feed", line] for line in lines))
    assert grade_notebook(tmp_path, "week/own", notebook) == FLAGGED
    assert not marker.exists()


@pytest.mark.parametrize("actions", [[], [7], [["python", "c.run(1)"]], [["step", "a", None]]])
def test_an_empty_or_damaged_record_earns_nothing(tmp_path, actions):
    assert grade_notebook(tmp_path, "week/own", make_record(*actions)) == FLAGGED


def make_shown(text, *sources):
    return make_notebook(*sources, data={"text/plain": text})


def test_a_shown_result_is_flagged_for_every_other_kind_of_answer(tmp_path):
    lab = diy.get_lab("scheduler")
    stages = "\n".join(f"✓ Stage {n}: {one.title} (1 run)" for n, one in enumerate(lab.stages, 1))
    imports = "from kubelab.learn import *"
    state = {"state": {"a": {"state": {"still": {attempts.MIME_TYPE: SOLVED}}}}}
    widgets = {"widgets": {attempts.WIDGET_STATE_MIME_TYPE: state}}
    files = {
        "function.ipynb": make_shown("07.3 ✓  It agreed.", imports, 'check("07.3", ...)'),
        "manifest.ipynb": make_shown("07.2 ✓  All run.", imports, 'check("07.2", "a: b")'),
        "lab.ipynb": make_shown(stages, "diy = None"),
        "task.ipynb": make_shown("✓ web has three\nSolved.", f"{imports}\npractice('week/three')"),
        "widget.ipynb": json.dumps({"cells": [], "metadata": widgets}),
    }
    rows = grade(tmp_path, "07.2,07.3,build/scheduler,week/three", files)
    assert {name: row["review"] for name, row in rows.items()} == {
        "function": "07.3",
        "lab": "build/scheduler",
        "manifest": "07.2",
        "task": "week/three",
        "widget": "week/three",
    }


SOLVED = {
    "version": 1,
    "attempts": [attempts.Attempt("week/three", 0, claims_solved=True).to_json()],
}


def test_an_opened_solution_explains_a_lower_mark(tmp_path):
    with open_notebook(tmp_path / "student") as student:
        student.run(KINDS["task"].start)
        student.run("task.solution()")
        student.type(f"kubectl {SCALE}")
        assert student.run("task.check()")
        files = student.list_hand_ins()
    assert set(get_points(tmp_path, "week/three", files).values()) == {"0"}


def test_the_teachers_own_files_explain_a_lower_mark(tmp_path):
    code = f"from kubelab import *\nfrom kubelab.learn import *\n{KINDS['own exercise'].start}"
    shown = make_shown("week/own ✓  It has three.", code, 'check("week/own", c)')
    edited = make_shown("week/own ✓  It has three.", code, 'check("week/own", c)  # mine')
    write_files(tmp_path, {"week/week.ipynb": shown})
    files = {
        "shipped/a.ipynb": shown,
        "other checks/a.ipynb": edited,
        "other checks/checks.py": CHECKS.replace("== 3", "== 1"),
        "same checks/a.ipynb": edited,
        "same checks/checks.py": CHECKS.replace("\n", "\r\n"),
    }
    expected = {"shipped": "0", "other checks": "0", "same checks": FLAGGED}
    assert get_points(tmp_path, "week/own", files) == expected


def test_the_shipped_output_of_a_challenge_is_not_an_attempt(tmp_path):
    cells = json.loads((ROOT / "notebooks/more/scheduler-filtering.ipynb").read_text("utf-8"))[
        "cells"
    ]
    first = next(cell for cell in cells if cell["cell_type"] == "code")
    opener = next(cell for cell in cells if "challenge(" in "".join(cell["source"]))
    # The student has run another cell, which shows a view.
    view = {"output_type": "display_data", "data": {"application/vnd.jupyter.widget-view+json": {}}}
    notebook = json.dumps({"cells": [first | {"outputs": [view]}, opener]})
    row = grade(tmp_path, "07/challenges", {"ada.ipynb": notebook})["ada"]
    assert (row["points"], row["review"], row["comments"]) == (
        "0",
        "",
        "07/pending: Not attempted.",
    )
