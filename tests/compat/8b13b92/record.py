"""Record what this release stores. Run this here, with release 8b13b92 on PYTHONPATH.

grading/hand-ins   One file for each student below, with the marks in `grades.csv`.
tasks.json         The cluster of each student's tasks.
"""

# These modules are where that release had them.
import os
import shutil
import subprocess
import sys
import tempfile
from importlib import import_module
from pathlib import Path

from tests.learn.grading.hand_ins import encode_link
from tests.learn.tasks.classroom import open_buttons

earlier = import_module("tests.compat.2aaac4d.record")
Student, HERE, HAND_INS, TASKS = earlier.Student, earlier.HERE, earlier.HAND_INS, earlier.TASKS
open_task = import_module("tests.compat.83b6a23.record").open_task
solve = import_module("tests.compat.4670595.record").solve


def move_to(folder):
    shutil.copytree(HERE / "grading/week15", folder / "week15")
    os.chdir(folder)
    os.environ["KUBELAB_PROGRESS"] = str(folder / earlier.PROGRESS)


def hand_in(name, *students):
    TASKS[name] = {one.task.id: earlier.describe_cluster(one.task.cluster) for one in students}
    shutil.rmtree("week15")
    (HAND_INS / f"{name}.zip").write_bytes(open_buttons().save(isHandIn=True))


def solve_by_name(task_id):
    """Solve a task as its solution does, but type the name of the pod in its last command."""
    student = Student(task_id)
    student.enter(*student.task.item.solution.text.splitlines()[:-1])
    student.label_new_pod()
    student.finish()
    return student


def record_ada():
    """Upgrade a control plane from Kubernetes 1.36, move a volume, and autoscale under load."""
    tasks = "cka/upgrade-control-plane", "cka/one-disk-two-nodes", "app-autoscaling/rush"
    hand_in("ada", *map(solve, tasks))


def record_bob():
    """Write a Gateway with a route, and an Ingress with a certificate."""
    hand_in("bob", solve("cka/gateway-route"), solve("ckad/ingress-https"))


def record_cat():
    """Type the names of pods that followed an autoscaler's check and a claim's binding."""
    hand_in("cat", solve_by_name("week15/peak"), solve_by_name("week15/wiki"))


def record_dan():
    """Hand in a link to a solved task."""
    (HAND_INS / "dan.txt").write_text(encode_link(open_task().ask("state")) + "\n")


def main(scratch):
    os.environ["XDG_DATA_HOME"] = str(scratch / "data")
    HAND_INS.mkdir(exist_ok=True)
    for record in (record_cat, record_ada, record_bob, record_dan):
        move_to(scratch / record.__name__.removeprefix("record_"))
        record()
    earlier.write_json("tasks.json", TASKS)
    # The teacher has another account.
    os.environ["XDG_DATA_HOME"] = str(scratch / "teacher")
    grade = ["grade", "grading/assignment.yaml", HAND_INS, "-o", scratch / "grades"]
    subprocess.run([sys.executable, "-m", "kubelab", *grade], cwd=HERE, check=True)
    shutil.copy(scratch / "grades/grades.csv", HERE / "grading")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name:
        main(Path(name))
