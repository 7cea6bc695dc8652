"""Record a hand-in that passes only with the behavior of 0.7.0 and 0.8.0.

Run this here, with release 2db9b8f on PYTHONPATH. The student patches from /dev/stdin, which failed
in 0.6.0, and names a pod that gets another name since 0.9.0.
"""

import os
import shutil
import subprocess
import sys
import tempfile
from importlib import import_module
from pathlib import Path

from tests.learn.tasks.classroom import open_buttons

earlier = import_module("tests.compat.2aaac4d.record")
FOLDER = earlier.HERE / "after_outage"


def main(scratch):
    shutil.copytree(FOLDER / "week9", scratch / "cy/week9")
    os.chdir(scratch / "cy")
    os.environ["XDG_DATA_HOME"] = str(scratch / "data")
    os.environ["KUBELAB_PROGRESS"] = str(scratch / "cy" / earlier.PROGRESS)
    student = earlier.Student("week9/canary")
    student.enter("start etcd-1", "skip 1m", earlier.PATCH % 2, "skip 20s")
    student.label_new_pod()
    student.finish()
    shutil.rmtree("week9")
    (FOLDER / "hand-ins").mkdir(exist_ok=True)
    (FOLDER / "hand-ins/cy.zip").write_bytes(open_buttons().save(isHandIn=True))
    grade = ["grade", "assignment.yaml", "hand-ins", "-o", scratch / "grades"]
    subprocess.run([sys.executable, "-m", "kubelab", *grade], cwd=FOLDER, check=True)
    shutil.copy(scratch / "grades/grades.csv", FOLDER)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name:
        main(Path(name))
