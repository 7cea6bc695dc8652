"""Record what this release stores. Run this here, with release 2db9b8f on PYTHONPATH.

grading/hand-ins   One file for each student below, with the marks in `grades.csv`.
tasks.json         The cluster of each student's tasks.
predictions.json   Ada's answers to three questions.
links.json         Links to a step of three questions, and the prediction that each one shows.
"""

# These modules are where that release had them.
import os
import shutil
import subprocess
import sys
import tempfile
from importlib import import_module
from pathlib import Path

from kubelab import learn
from kubelab.learn.packs.results.progress import get_progress_store
from tests.learn.tasks.classroom import open_buttons
from tests.project.site.test_lab import Browser

earlier = import_module("tests.compat.2aaac4d.record")
Student, HERE, HAND_INS, TASKS = earlier.Student, earlier.HERE, earlier.HAND_INS, earlier.TASKS
QUESTIONS = ("dns/other-namespace", "scheduler/taint", "etcd/watch")
INCIDENTS = [f"ops-troubleshooting/incident-{number}" for number in (1, 2, 3)]


def move_to(folder, seed=0):
    shutil.copytree(HERE / "grading/week8", folder / "week8")
    os.chdir(folder)
    os.environ["KUBELAB_PROGRESS"] = str(folder / earlier.PROGRESS)
    learn.set_seed(seed)


def solve(task_id):
    student = Student(task_id)
    student.enter(*student.task.item.solution.text.splitlines())
    student.finish()
    return student


def hand_in(name, *students):
    TASKS[name] = {one.task.id: earlier.describe_cluster(one.task.cluster) for one in students}
    shutil.rmtree("week8")
    (HAND_INS / f"{name}.zip").write_bytes(open_buttons().save(isHandIn=True))


def answer_questions():
    for name, choice in zip(QUESTIONS, "abc", strict=True):
        view = learn.what_if(name)
        view.guess(choice)
        earlier.Page(view).ask("finish")
    entries = {name: get_progress_store().get_entry(name) for name in QUESTIONS}
    assert all("right" in entry for entry in entries.values())
    earlier.write_json("predictions.json", entries)


def record_ada(folder):
    """Solve part three and the teacher's task with a seed, and answer three questions."""
    move_to(folder, 7)
    answer_questions()
    tasks = ("ops-access/team", "ops-maintenance/empty-node", *INCIDENTS, "week8/grow")
    hand_in("ada", *map(solve, tasks))


def record_bob(folder):
    """Solve one incident after a hint, and leave a node half drained."""
    move_to(folder)
    Student(INCIDENTS[1]).enter("hint")
    begun = Student("ops-maintenance/empty-node")
    begun.enter("kubectl cordon node-1", "hint")
    hand_in("bob", solve(INCIDENTS[1]), begun)


def record_links(folder):
    move_to(folder)
    links = {}
    for name in QUESTIONS:
        head = Browser().ask("question", name=name, step=30, choice="b")["whole"]["head"]
        links[f"question={name}&step=2&choice=b"] = head["experiment"]["choice"]
    earlier.write_json("links.json", links)


def main(scratch):
    os.environ["XDG_DATA_HOME"] = str(scratch / "data")
    HAND_INS.mkdir(exist_ok=True)
    for record in (record_ada, record_bob, record_links):
        record(scratch / record.__name__.removeprefix("record_"))
    earlier.write_json("tasks.json", TASKS)
    grade = ["grade", "grading/assignment.yaml", HAND_INS, "-o", scratch / "grades"]
    subprocess.run([sys.executable, "-m", "kubelab", *grade], cwd=HERE, check=True)
    shutil.copy(scratch / "grades/grades.csv", HERE / "grading")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name:
        main(Path(name))
