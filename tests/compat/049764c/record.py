"""Record what this release stores. Run this here, with release 049764c on PYTHONPATH.

grading/hand-ins   One file for each student below, with the marks in `grades.csv`.
tasks.json         The cluster of each student's tasks.
described.kubelab  A cluster with a described image, and a PostgreSQL server on a claim.
"""

# These modules are where that release had them.
import os
import shutil
import subprocess
import sys
import tempfile
from importlib import import_module
from pathlib import Path

from kubelab import Cluster
from tests.learn.tasks.classroom import open_buttons

earlier = import_module("tests.compat.2aaac4d.record")
HERE, HAND_INS, TASKS = earlier.HERE, earlier.HAND_INS, earlier.TASKS
solve = import_module("tests.compat.4670595.record").solve
solve_by_name = import_module("tests.compat.8b13b92.record").solve_by_name

DATABASE = """
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
 spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
apiVersion: v1
kind: Pod
metadata: {name: db}
spec:
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
  containers:
  - name: db
    image: postgres:16
    env: [{name: POSTGRES_PASSWORD, value: first}]
    volumeMounts: [{name: data, mountPath: /var/lib/postgresql/data}]
"""


def move_to(folder):
    shutil.copytree(HERE / "grading/week16", folder / "week16")
    os.chdir(folder)
    os.environ["KUBELAB_PROGRESS"] = str(folder / earlier.PROGRESS)


def hand_in(name, *students):
    TASKS[name] = {one.task.id: earlier.describe_cluster(one.task.cluster) for one in students}
    shutil.rmtree("week16")
    (HAND_INS / f"{name}.zip").write_bytes(open_buttons().save(isHandIn=True))


def record_ada():
    """Store a registry's login and a private key in Secrets."""
    hand_in("ada", solve("ckad/private-registry"), solve("ckad/ingress-https"))


def record_bob():
    """Type the names of pods that followed a drain and the kubelet's retry."""
    hand_in("bob", solve_by_name("week16/drain"), solve_by_name("week16/secret"))


def record_cluster():
    c = Cluster(nodes=1)
    c.add_image("shop", "{ports: [8080], routes: [{path: /, body: open}]}")
    c.apply(DATABASE)
    c.kubectl("run shop --image=shop:1 --port=8080 --expose")
    c.settle()
    c.run(30)
    c.save(HERE / "described.kubelab")


def main(scratch):
    os.environ["XDG_DATA_HOME"] = str(scratch / "data")
    HAND_INS.mkdir(exist_ok=True)
    record_cluster()
    for record in (record_bob, record_ada):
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
