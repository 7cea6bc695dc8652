"""Record right answers whose commands are now refused.

Run this here, with release e4e5a75 on PYTHONPATH. The marks are in `grades.csv`.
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
HERE = Path.cwd()
BIND = "kubectl create rolebinding ann --clusterrole=view --user=ann"


def record_fay(student):
    """Open a shell as a user who may not, and leave it with `exit` before solving the task."""
    student.enter(BIND, "kubectl exec -it deploy/web --as=ann -- sh", "cd /tmp", "exit")
    student.enter(earlier.SCALE)
    student.label_new_pod()


def record_gus(student):
    """Save an edit that admission refuses, and correct it when the editor reopens."""
    student.enter(BIND, earlier.SCALE)
    student.enter("kubectl label namespace default pod-security.kubernetes.io/enforce=restricted")
    pod = student.task.cluster.moment().list("Pod", "default")[0]["metadata"]["name"]
    student.enter(f"kubectl edit pod {pod}")
    text = student.task.cluster.fork().kubectl(f"get pod {pod} -o yaml")
    text = text.replace("    app: web\n", "    app: web\n    track: canary\n", 1)
    for saved in (text.replace("nginx:1.27-alpine", "nginx:1.28"), text):
        student.page.ask("type", kind="close_editor", text=saved)


def main(scratch):
    os.environ["XDG_DATA_HOME"] = str(scratch / "data")
    (HERE / "hand-ins").mkdir(exist_ok=True)
    for record in (record_fay, record_gus):
        name = record.__name__.removeprefix("record_")
        shutil.copytree(HERE.parent / "grading/week12", scratch / name / "week12")
        os.chdir(scratch / name)
        os.environ["KUBELAB_PROGRESS"] = str(scratch / name / earlier.PROGRESS)
        student = earlier.Student("week12/viewer")
        record(student)
        student.finish()
        shutil.rmtree("week12")
        (HERE / f"hand-ins/{name}.zip").write_bytes(open_buttons().save(isHandIn=True))
    grade = ["grade", "../grading/assignment.yaml", "hand-ins", "-o", scratch / "grades"]
    subprocess.run([sys.executable, "-m", "kubelab", *grade], cwd=HERE, check=True)
    shutil.copy(scratch / "grades/grades.csv", HERE)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name:
        main(Path(name))
