"""Record a hand-in whose nginx has a backup on localhost, with its mark in `grades.csv`.

Run this here, with release ab7a3c9 on PYTHONPATH.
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
FOLDER = earlier.HERE / "proxy"


def main(scratch):
    os.chdir(scratch)
    os.environ["XDG_DATA_HOME"] = str(scratch / "data")
    os.environ["KUBELAB_PROGRESS"] = str(scratch / earlier.PROGRESS)
    shutil.copytree(FOLDER / "week10b", "week10b")
    student = earlier.Student("week10b/proxy")
    student.enter(*student.task.item.solution.text.splitlines())
    student.finish()
    shutil.rmtree("week10b")
    (FOLDER / "hand-ins/bob.zip").write_bytes(open_buttons().save(isHandIn=True))
    grade = ["grade", "assignment.yaml", "hand-ins", "-o", scratch / "grades"]
    subprocess.run([sys.executable, "-m", "kubelab", *grade], cwd=FOLDER, check=True)
    shutil.copy(scratch / "grades/grades.csv", FOLDER)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name:
        main(Path(name))
