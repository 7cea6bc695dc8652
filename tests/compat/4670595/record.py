"""Record what this release stores. Run this here, with release 4670595 on PYTHONPATH.

grading/hand-ins   One file for each student below, with the marks in `grades.csv`.
tasks.json         The cluster of each student's tasks.
"""

# These modules are where that release had them.
import json
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
from importlib import import_module
from pathlib import Path

import yaml

from tests.learn.grading.hand_ins import encode_link
from tests.learn.tasks.classroom import open_buttons

earlier = import_module("tests.compat.2aaac4d.record")
Student, HERE, HAND_INS, TASKS = earlier.Student, earlier.HERE, earlier.HAND_INS, earlier.TASKS
open_task = import_module("tests.compat.83b6a23.record").open_task
LESSON_TASKS = (
    "etcd/survive-two",
    "scheduler/gpu",
    "dns/fewer-queries",
    "app-storage/keep-data",
    "app-traffic/publish",
)
# These replacements give answers that a real CoreDNS and a real provisioner refuse.
NO_CACHE = " reload", r" cache 0\n reload"
LOCAL_PATH = "kubelab.dev/directory", "rancher.io/local-path"


def move_to(folder):
    shutil.copytree(HERE / "grading/week14", folder / "week14")
    os.chdir(folder)
    os.environ["KUBELAB_PROGRESS"] = str(folder / earlier.PROGRESS)


def solve(task_id, old="", new=""):
    """Solve a task as its solution does, apart from one replacement in its commands."""
    student = Student(task_id)
    if student.task.item.solution_files:
        student.solve()
    else:
        student.enter(student.task.item.solution.text.replace(old, new))
        student.finish()
    return student


def hand_in(name, *students):
    TASKS[name] = {one.task.id: earlier.describe_cluster(one.task.cluster) for one in students}
    shutil.rmtree("week14")
    (HAND_INS / f"{name}.zip").write_bytes(open_buttons().save(isHandIn=True))


def record_ada():
    """Solve the lessons on etcd, the scheduler, DNS, storage and traffic."""
    hand_in("ada", *map(solve, LESSON_TASKS))


def record_bob():
    """Edit the Corefile, and claim a volume of a class that binds immediately."""
    hand_in("bob", solve("week14/alias"), solve("week14/claim"))


def record_cat():
    """Pass the same tasks with answers that a real cluster refuses."""
    hand_in("cat", solve("week14/alias", *NO_CACHE), solve("week14/claim", *LOCAL_PATH))


def hand_in_corefile(name, old, new):
    """Hand in only a manifest, with one replacement in the solution's Corefile."""
    command = Student("week14/alias").task.item.solution.text.replace(old, new)
    metadata = {"name": "coredns", "namespace": "kube-system"}
    manifest = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}
    manifest |= json.loads(shlex.split(command)[-1])
    (HAND_INS / name).mkdir(exist_ok=True)
    (HAND_INS / name / "alias.yaml").write_text(yaml.safe_dump(manifest))


def record_dan():
    """Hand in Cat's answers as manifests, which do not say which release has run them."""
    hand_in_corefile("dan", *NO_CACHE)
    lines = Student("week14/claim").task.item.solution.text.splitlines(keepends=True)
    (HAND_INS / "dan/claim.yaml").write_text("".join(lines[1:-1]).replace(*LOCAL_PATH))


def record_eve():
    """Hand in a link to a solved task."""
    (HAND_INS / "eve.txt").write_text(encode_link(open_task().ask("state")) + "\n")


def record_fay():
    """Hand in a rewrite rule without `answer auto`, whose records glibc ignores."""
    hand_in_corefile("fay", "name shop.example.com", "name regex ^shop.example.com.$")


def record_gus():
    """Hand in a valid Corefile that gives the Service the wrong name."""
    hand_in_corefile("gus", "shop.example.com", "store.example.com")


def main(scratch):
    os.environ["XDG_DATA_HOME"] = str(scratch / "data")
    HAND_INS.mkdir(exist_ok=True)
    students = record_ada, record_bob, record_cat, record_dan, record_eve, record_fay, record_gus
    for record in students:
        move_to(scratch / record.__name__.removeprefix("record_"))
        record()
    earlier.write_json("tasks.json", TASKS)
    grade = ["grade", "grading/assignment.yaml", HAND_INS, "-o", scratch / "grades"]
    subprocess.run([sys.executable, "-m", "kubelab", *grade], cwd=HERE, check=True)
    shutil.copy(scratch / "grades/grades.csv", HERE / "grading")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name:
        main(Path(name))
