"""Record two right answers to the etcd task. Run this here, with release e4e5a75 on PYTHONPATH."""

import os
import shutil
import subprocess
import sys
import tempfile
from importlib import import_module
from pathlib import Path

from tests.learn.tasks.classroom import open_buttons

earlier = import_module("tests.compat.2aaac4d.record")
HERE = earlier.HERE
ADD = "etcdctl member add etcd-{0} --peer-urls=http://etcd-{0}:2380"
ANSWERS = {
    # She grows etcd while etcd-2 is still stopped.
    "fay": [ADD.format(5), "start etcd-5", "start etcd-2", "skip 10s"],
    # This release let him add a fourth voter while only two of three were running.
    "gus": [
        "etcdctl member remove $(etcdctl member list | grep etcd-4 | cut -d, -f1)",
        *(ADD.format(5), "start etcd-5", "start etcd-2", "skip 10s"),
        *(ADD.format(6), "start etcd-6", "skip 10s"),
    ],
}


def main(scratch):
    os.environ["XDG_DATA_HOME"] = str(scratch / "data")
    for name, lines in ANSWERS.items():
        (scratch / name).mkdir()
        os.chdir(scratch / name)
        os.environ["KUBELAB_PROGRESS"] = str(scratch / name / earlier.PROGRESS)
        student = earlier.Student("etcd/survive-two")
        student.enter(*lines)
        student.finish()
        (HERE / f"hand-ins/{name}.zip").write_bytes(open_buttons().save(isHandIn=True))
    grade = ["grade", "assignment.yaml", "hand-ins", "-o", scratch / "grades"]
    subprocess.run([sys.executable, "-m", "kubelab", *grade], cwd=HERE, check=True)
    shutil.copy(scratch / "grades/grades.csv", HERE)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name:
        main(Path(name))
