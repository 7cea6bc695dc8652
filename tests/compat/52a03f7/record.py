"""Record what this release stores. Run this here, with release 52a03f7 on PYTHONPATH.

grading/hand-ins   One file for each student below, with the marks in `grades.csv`.
tasks.json         The cluster of each student's tasks.
questions.json     Ada's answers to the questions of lessons 2, 4 and 7 and of the lecture.
report.txt         Her progress report.
links.json         Links to a step of seven questions, and the prediction that each one shows.
"""

# These modules are where that release had them.
import os
import re
import shutil
import subprocess
import sys
import tempfile
from importlib import import_module
from itertools import cycle
from pathlib import Path

from kubelab import learn
from kubelab.learn.packs.results.progress import get_progress_store
from tests.learn.tasks.classroom import open_buttons
from tests.project.site.test_lab import Browser
from tests.support.tidy import ROOT

earlier = import_module("tests.compat.2aaac4d.record")
Student, HERE, HAND_INS, TASKS = earlier.Student, earlier.HERE, earlier.HAND_INS, earlier.TASKS
NOTEBOOKS = ("2-api-server", "4-controllers", "7-kube-proxy", "lecture")
LINKED = (
    "api-server/forbidden",
    "api-server/invalid",
    "ops-access/verbs",
    "ops-access/token",
    "controllers/two-loops",
    "kube-proxy/not-ready",
    "tour/delete-pods",
)


def move_to(folder):
    shutil.copytree(HERE / "grading/week11", folder / "week11")
    os.chdir(folder)
    os.environ["KUBELAB_PROGRESS"] = str(folder / earlier.PROGRESS)


def solve(task_id):
    student = Student(task_id)
    student.enter(*student.task.item.solution.text.splitlines())
    student.finish()
    return student


def hand_in(name, *students):
    TASKS[name] = {one.task.id: earlier.describe_cluster(one.task.cluster) for one in students}
    shutil.rmtree("week11")
    (HAND_INS / f"{name}.zip").write_bytes(open_buttons().save(isHandIn=True))


def record_ada():
    """Finish three lessons, and answer the lecture's questions."""
    text = "".join((ROOT / f"notebooks/{name}.ipynb").read_text() for name in NOTEBOOKS)
    names = dict.fromkeys(re.findall(r"%%experiment ([\w/-]+)", text))
    for name, choice in zip(names, cycle("ab")):
        view = learn.what_if(name)
        view.guess(choice)
        earlier.Page(view).ask("finish")
    entries = {name: get_progress_store().get_entry(name) for name in names}
    assert all("right" in entry for entry in entries.values())
    earlier.write_json("questions.json", entries)
    tasks = ("api-server/no-room", "controllers/stuck-rollout", "kube-proxy/connect")
    hand_in("ada", *map(solve, tasks))
    (HERE / "report.txt").write_text(learn.report().plain() + "\n")


def record_bob():
    """Put an app behind `proxy_pass`."""
    hand_in("bob", solve("week11/proxy"))


def record_cat():
    """Use `kubectl delete -A` without `--all`."""
    hand_in("cat", solve("week11/quotas"))


def record_dan():
    """Start a load just before a power cut, and later type the generated name of a new pod."""
    student = Student("week11/outage")
    student.enter("load http://web/ 30; stop_node node-2")
    student.enter(*student.task.item.solution.text.splitlines()[2:4])
    student.label_new_pod()
    student.finish()
    hand_in("dan", student)


def record_links():
    links = {}
    for name in LINKED:
        browser = Browser()
        view = browser.ask("question", name=name, step=3, choice="b")
        choice = browser.command(view, "finish")["experiment"]["choice"]
        links[f"question={name}&step=3&choice=b"] = choice
    earlier.write_json("links.json", links)


def main(scratch):
    os.environ["XDG_DATA_HOME"] = str(scratch / "data")
    HAND_INS.mkdir(exist_ok=True)
    for record in (record_dan, record_cat, record_bob, record_ada, record_links):
        move_to(scratch / record.__name__.removeprefix("record_"))
        record()
    earlier.write_json("tasks.json", TASKS)
    grade = ["grade", "grading/assignment.yaml", HAND_INS, "-o", scratch / "grades"]
    subprocess.run([sys.executable, "-m", "kubelab", *grade], cwd=HERE, check=True)
    shutil.copy(scratch / "grades/grades.csv", HERE / "grading")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name:
        main(Path(name))
