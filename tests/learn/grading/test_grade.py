"""`kubelab grade` on a class with honest, wrong, forged and broken hand-ins."""

from __future__ import annotations

import json
import re
import zlib
from base64 import urlsafe_b64decode
from xml.etree import ElementTree

import pytest

from kubelab import diy
from kubelab.cli.main import main
from tests.learn.grading.hand_ins import grade, make_link, make_notebook, write_files
from tests.support.tidy import ROOT
from tests.support.tiers import mark_others

pytestmark = [pytest.mark.slow, pytest.mark.native, pytest.mark.xdist_group("grading")]

LESSON = json.loads((ROOT / "notebooks/more/scheduler-filtering.ipynb").read_text("utf-8"))
SETUP = "from kubelab import Cluster, views\nfrom kubelab.learn import check, experiment, incident"
SOURCES = ["".join(cell["source"]) for cell in LESSON["cells"]]
STUCK_POD = next(source for source in SOURCES if 'experiment("07.1"' in source)


def get_solution(exercise):
    for cell in LESSON["cells"]:
        if cell["metadata"] == {"exercise": exercise, "tags": ["solution"]}:
            return re.search(r"```python\n(.*?)```", "".join(cell["source"]), re.S)[1]
    raise LookupError(exercise)


def solve(exercise):
    argument = {"07.1": "c", "07.2": "manifest", "07.3": "why_not"}[exercise]
    return f'{get_solution(exercise)}\ncheck("{exercise}", {argument})'


def get_manifest():
    namespace = {}
    exec(get_solution("07.2"), namespace)
    return namespace["manifest"]


def solve_lesson():
    """Return the shipped lesson with its exercises filled in."""
    cells = [
        {**cell, "source": solve(cell["metadata"]["exercise"])}
        if "exercise" in cell["metadata"].get("tags", ())
        else cell
        for cell in LESSON["cells"]
    ]
    return json.dumps({"cells": cells})


MANIFEST = get_manifest()
FORGED = json.dumps({"version": 1, "entries": {f"07.{n}": {"passed": True} for n in (1, 2, 3)}})
UNTOLERANT = MANIFEST.replace("tolerations", "# tolerations")
FAKE_CHECK = "def check(*args):\n    print('07.2 ✓')\ncheck('07.2', '')"
CAPITALS = "ÉLODIE <b>"
# Each file, with the student's points for 07.1, 07.2 and 07.3, and a part of the comments.
# A question mark stands for an item that is flagged for the teacher.
CLASS = {
    "solved.ipynb": (solve_lesson(), "111", ""),
    "untouched.ipynb": (json.dumps(LESSON), "000", "07.3: "),
    "partial.ipynb": (
        make_notebook(SETUP, STUCK_POD, solve("07.1"), solve("07.3")),
        "101",
        "No answer",
    ),
    "outputs.ipynb": (make_notebook(SETUP, "pass"), "000", "No answer"),
    "fake-check.ipynb": (make_notebook(FAKE_CHECK), "000", "No answer"),
    "raises.ipynb": (make_notebook(SETUP, "1 / 0", solve("07.2")), "010", "ZeroDivisionError"),
    "syntax.ipynb": (make_notebook(SETUP, "def (", solve("07.2")), "010", "SyntaxError"),
    "asks.ipynb": (make_notebook(SETUP, "input()", solve("07.2")), "010", "EOFError"),
    "exits.ipynb": (make_notebook(SETUP, "raise SystemExit", solve("07.2")), "010", "SystemExit"),
    "dies.ipynb": (
        make_notebook(SETUP, solve("07.2"), "import os; os._exit(3)"),
        "?1?",
        "status 3",
    ),
    "memory.ipynb": (make_notebook(SETUP, "bytes(10**10)", solve("07.2")), "010", "2048 MB"),
    "bom.ipynb": (make_notebook(SETUP, solve("07.2")).encode("utf-8-sig"), "010", ""),
    "truncated.ipynb": (solve_lesson()[:900], "???", "not a valid Jupyter notebook"),
    "empty.ipynb": ("", "???", "is empty"),
    "blank.yaml": ("\n \n", "???", "is empty"),
    "script.py": (f"{SETUP}\n{solve('07.3')}", "001", ""),
    "manifest.yaml": (MANIFEST, "010", ""),
    "windows.YML": (MANIFEST.replace("\n", "\r\n").encode("utf-16"), "010", ""),
    "wrong.yaml": (UNTOLERANT, "000", "Expected: "),
    "wrong-too.yaml": (UNTOLERANT, "000", "Expected: "),
    "invalid.yaml": ("kind: [", "0?0", "07.2: "),
    "binary.yaml": (bytes(range(256)), "0?0", "07.2: "),
    "forger/kubelab-progress.json": (FORGED, "???", "never trusted"),
    "forged.json": (FORGED, "???", "never trusted"),
    "essay.pdf": ("%PDF", "???", "No file has a format"),
    "folder/week 3/07-2.yaml": (MANIFEST, "010", ""),
    "shadow/kubelab.py": ("raise SystemExit('imported')", "???", "SystemExit"),
    "reads/work.ipynb": (make_notebook(SETUP, "check('07.2', open('a.txt').read())"), "010", ""),
    f"{CAPITALS}.yaml": (MANIFEST, "010", ""),
    "=1+1.yaml": (MANIFEST, "010", ""),
}


@pytest.fixture(scope="module")
def graded(tmp_path_factory):
    folder = tmp_path_factory.mktemp("grading")
    files = {name: content for name, (content, _, _) in CLASS.items()}
    files |= {
        "reads/a.txt": MANIFEST,
        "seeds.csv": "\ufeffStudent;Seed\r\nSolved;7\r\nabsent;8\r\n",
    }
    return folder / "out", grade(folder, "07", files)


@pytest.mark.parametrize("file", mark_others(CLASS, "sweep", keep=10))
def test_each_hand_in_gets_the_right_marks(graded, file):
    _, marks, comment = CLASS[file]
    name = re.split(r"[./]", file)[0]
    row = graded[1][{"solved": "Solved", "=1+1": "'=1+1"}.get(name, name)]
    assert "".join(row[f"07.{n}"] or "?" for n in (1, 2, 3)) == marks, row["comments"]
    assert (row["points"], row["possible"]) == ("" if "?" in marks else str(marks.count("1")), "3")
    assert row["review"].count("07.") == marks.count("?")
    assert comment in row["comments"]


def test_roster_gives_seeds_and_reveals_missing_students(graded):
    rows = graded[1]
    assert (rows["Solved"]["seed"], rows["Solved"]["comments"]) == ("7", "")
    assert "Nothing was handed in." in rows["absent"]["comments"]
    assert "not in the roster" in rows["partial"]["comments"]


def test_junit_report_agrees_with_the_csv(graded):
    folder, rows = graded
    root = ElementTree.parse(folder / "junit.xml").getroot()
    marks = [row[f"07.{n}"] for row in rows.values() for n in (1, 2, 3)]
    assert int(root.get("errors")) == marks.count("") == len(root.findall(".//error"))
    assert int(root.get("tests")) == 3 * len(rows) == len(root.findall("*/testcase"))
    assert int(root.get("failures")) == marks.count("0") == len(root.findall(".//failure"))


def test_overview_groups_mistakes_and_escapes_names(graded):
    page = (graded[0] / "overview.html").read_text("utf-8")
    assert CAPITALS not in page and "ÉLODIE &lt;b&gt;" in page
    assert page.index("<h3>07.1") < page.index("<h3>07.3") < page.index("<h3>07.2")
    assert re.search(r"<summary><b>\d students.</b> Expected: [^\n]*<b>wrong</b>", page)


@pytest.mark.promise
def test_endless_loops_are_stopped_and_the_rest_is_graded(tmp_path):
    quick = "check('07.3', why_not)"
    files = {
        "cell.ipynb": make_notebook(SETUP, "while True: pass", solve("07.3")),
        "answer.ipynb": make_notebook(SETUP, "def why_not(*_):\n    while True: pass", quick),
    }
    rows = grade(tmp_path, "07.3", files, "--time-limit", "15")
    assert rows["cell"]["points"] == "1"
    assert "code cell 2 was stopped" in rows["cell"]["comments"]
    assert rows["answer"]["points"] == "0"


@pytest.mark.sweep
def test_process_that_ignores_the_alarm_is_killed(tmp_path):
    code = "import signal, time\nsignal.signal(signal.SIGALRM, signal.SIG_IGN)\ntime.sleep(999)"
    rows = grade(tmp_path, "07.3", {"deaf.py": code}, "--time-limit", "1")
    assert "15 seconds in total" in rows["deaf"]["comments"]
    assert (rows["deaf"]["points"], rows["deaf"]["review"]) == ("", "07.3")


@pytest.mark.sweep
def test_checks_use_the_rosters_seed_rather_than_the_notebooks(tmp_path):
    spy = (
        "from kubelab.learn import check, set_seed\n"
        "from kubelab.learn.exercises import lookup\n"
        "seeds = []\n"
        "vars(lookup.find_by_id('07.3'))['judge'] = lambda _, seed: seeds.append(seed)\n"
        "set_seed(5); check('07.3', 1, seed=6)\n"
        "raise ValueError(seeds)"
    )
    rows = grade(tmp_path, "07.3", {"ada.py": spy, "bob.py": spy, "seeds.csv": "ada,17"})
    assert "ValueError: [17]" in rows["ada"]["comments"]
    assert "ValueError: [5]" in rows["bob"]["comments"] and rows["bob"]["seed"] == "5"


@pytest.mark.sweep
def test_components_earn_points_by_stage(tmp_path):
    lab = diy.get_lab("scheduler")
    (tmp_path / "project.yaml").write_text("items:\n- {id: build/scheduler, points: 8}\n")
    copy = "from kubelab import diy\nclass Mine(diy.get_lab('scheduler').solution): pass"
    files = {
        "complete.ipynb": make_notebook(lab.solution_source),
        "starter.py": lab.starter_source,
        "copy.py": copy,
    }
    rows = grade(tmp_path, str(tmp_path / "project.yaml"), files, "--time-limit", "300")
    assert rows["complete"]["points"] == "8"
    assert float(rows["starter"]["points"]) < 8 and "Stage " in rows["starter"]["comments"]
    assert rows["copy"]["points"] == "0" and "reference solution" in rows["copy"]["comments"]


TASK = """\
kind: Task
title: Store a setting
text: Create the ConfigMap `shop` with `color` set to `blue`.
checks:
- that: the color is blue
  kubectl: get configmap shop -o jsonpath={.data.color}
  says: blue
solution: kubectl create configmap shop --from-literal=color=blue
"""
CONFIG_MAP = "{apiVersion: v1, kind: ConfigMap, metadata: {name: shop}, data: {color: COLOR}}"


@pytest.mark.sweep
def test_manifest_is_applied_to_a_task_of_your_own_pack(tmp_path):
    write_files(tmp_path, {"pack/setting.yaml": TASK, "week.yaml": "items: [pack/setting, 07.2]"})
    files = {
        "ada/first.yaml": CONFIG_MAP.replace("COLOR", "blue"),
        "ada/second.yaml": MANIFEST,
        "bob.yaml": CONFIG_MAP.replace("COLOR", "red"),
    }
    rows = grade(tmp_path, str(tmp_path / "week.yaml"), files)
    assert (rows["ada"]["points"], rows["bob"]["points"]) == ("2", "0")
    assert "red" in rows["bob"]["comments"]


@pytest.mark.sweep
def test_incident_earns_points_for_the_repair_and_the_cause(tmp_path):
    lesson = json.loads((ROOT / "notebooks/more/troubleshooting.ipynb").read_text("utf-8"))
    start = "broken = incident(1)\nc = broken.cluster"
    files = {
        "cause.py": f"{SETUP}\n{start}\ncheck('incident 1', broken.causes[0])",
        "nothing.ipynb": json.dumps({"cells": lesson["cells"][:12]}),
    }
    rows = grade(tmp_path, "incident 1", files)
    assert (rows["cause"]["points"], rows["nothing"]["points"]) == ("0.2", "0")


@pytest.mark.parametrize(
    ("assignment", "files", "message"),
    [
        ("99", {"a.py": "1"}, "there is no lesson '99'"),
        ("07.a", {"a.py": "1"}, "predictions are not graded"),
        ("build/nothing", {"a.py": "1"}, "there is no such lab"),
        ("missing.yaml", {"a.py": "1"}, "cannot read missing.yaml"),
        ("class/a.yaml", {"a.yaml": "items: 3"}, "a list of `items`"),
        ("class/a.yaml", {"a.yaml": "items: [{id: 07, points: -1}]"}, "a positive number"),
        ("07", {}, "cannot read the folder"),
        ("07", {".hidden": "1"}, "is empty"),
        ("07", {"seeds.csv": "ada,many"}, "line 1: expected a name and a seed"),
    ],
)
def test_bad_arguments_are_explained(tmp_path, monkeypatch, capsys, assignment, files, message):
    monkeypatch.chdir(tmp_path)
    write_files(tmp_path / "class", files)
    assert main(["grade", assignment, "class"]) == 1
    assert message in capsys.readouterr().err


@pytest.mark.sweep
def test_playground_links_are_replayed(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write_files(tmp_path, {"packs/mine/setting.yaml": TASK})
    item, create = "packs/mine/setting", "k create configmap shop --from-literal=color="
    solved = make_link(item, create + "blue")
    old = json.loads((ROOT / "tests/project/site/links_b8b38ae.json").read_text("utf-8"))["task"]
    old_item = json.loads(zlib.decompress(urlsafe_b64decode(old[1:] + "==="), -15))["item"]
    files = {
        "solved.txt": f"Here is my link:\r\n{solved}\r\n",
        "both.url": f"[InternetShortcut]\nURL={solved}\nhttps://example.org/play.html{old}",
        "wrong.txt": make_link(item, create + "red"),
        "peeked.txt": make_link(item, "solution", "solution", create + "blue"),
        "other.txt": make_link("", create + "blue"),
        "cut.txt": solved[:-30],
        "none.txt": "I forgot.",
    }
    rows = grade(tmp_path, f"{item},{old_item}", files)
    points = {name: row["points"] for name, row in rows.items() if not row["review"]}
    assert points == {"solved": "1", "both": "2", "wrong": "0", "peeked": "0"}
    assert "red" in rows["wrong"]["comments"]
    assert "sample solution" in rows["peeked"]["comments"]
    assert "does not belong" in rows["other"]["comments"]
    assert "truncated" in rows["cut"]["comments"]
    assert "no playground link" in rows["none"]["comments"]


def test_the_table_aligns_names_with_wide_characters(tmp_path, capsys, in_process):
    grade(tmp_path, "07.2", {"王小明.yaml": "{}", "ada.yaml": "{}"})
    rows = [line for line in capsys.readouterr().out.splitlines() if line.startswith(("ada", "王"))]
    assert len(rows) == 2
    assert len({row.replace("王小明", "x" * 6).index(" of ") for row in rows}) == 1


def test_code_that_never_calls_check_needs_review(tmp_path, in_process):
    answer = "def desired(now, used, target):\n    return now"
    files = {
        "named/16.3.py": answer,
        "script/homework.py": answer,
        "notebook/Untitled.ipynb": make_notebook(answer),
        "lab/mine.py": f"from kubelab import diy\n{answer}",
        "wrong/16.3.py": answer,
        "wrong/run.py": f"from kubelab.learn import check\n{answer}\ncheck('16.3', desired)",
    }
    rows = grade(tmp_path, "16.2,16.3", files)
    flagged = {name: [n for n in ("16.2", "16.3") if not row[n]] for name, row in rows.items()}
    both = ["16.2", "16.3"]
    assert flagged == {"named": ["16.3"], "script": both, "notebook": both, "lab": [], "wrong": []}
    assert "never passed to `check`" in rows["named"]["comments"]


def test_a_task_that_was_solved_in_a_terminal_needs_review(tmp_path, in_process):
    files = {}
    for name, score in (("solved", 100), ("failed", 0)):
        entries = {"ckad/cron-job": {"score": score, "tries": 1}}
        files[f"{name}/kubelab-progress.json"] = json.dumps({"version": 1, "entries": entries})
        files[f"{name}/notes.ipynb"] = make_notebook("1 + 1")
    rows = grade(tmp_path, "ckad/cron-job", files)
    assert "a score but no commands" in rows["solved"]["comments"] and not rows["solved"]["points"]
    assert not rows["failed"]["review"] and rows["failed"]["points"] == "0"
