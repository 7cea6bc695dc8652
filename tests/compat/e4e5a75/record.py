"""Record what this release stores. Run this here, with release e4e5a75 on PYTHONPATH.

grading/hand-ins   One file for each student below, with the marks in `grades.csv`.
tasks.json         The cluster of each student's tasks.
"""

# These modules are where that release had them.
import json
import os
import shutil
import subprocess
import sys
import tempfile
import zlib
from base64 import urlsafe_b64encode
from importlib import import_module
from pathlib import Path

from tests.learn.tasks.classroom import open_buttons
from tests.project.site.test_lab import Browser

earlier = import_module("tests.compat.2aaac4d.record")
Student, HERE, HAND_INS, TASKS = earlier.Student, earlier.HERE, earlier.HAND_INS, earlier.TASKS
USE_SHOP = "kubectl config set-context --current --namespace=shop"
JOB = """\
apiVersion: batch/v1
kind: Job
metadata: {name: migrate}
spec:
  ttlSecondsAfterFinished: 120
  template:
    spec:
      restartPolicy: Never
      containers: [{name: migrate, image: busybox, command: [sleep, "90"]}]
"""
# The two selectors should be one item. As two, they admit any pod in `default` with that label.
LOOSE_POLICY = """\
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: api}
spec:
  podSelector: {matchLabels: {app: api}}
  ingress:
  - from:
    - podSelector: {matchLabels: {app: shop}}
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress-nginx}}
    - podSelector: {matchLabels: {app: ingress-nginx}}
"""


def move_to(folder):
    shutil.copytree(HERE / "grading/week12", folder / "week12")
    os.chdir(folder)
    os.environ["KUBELAB_PROGRESS"] = str(folder / earlier.PROGRESS)


def hand_in(name, *students):
    TASKS[name] = {one.task.id: earlier.describe_cluster(one.task.cluster) for one in students}
    shutil.rmtree("week12")
    (HAND_INS / f"{name}.zip").write_bytes(open_buttons().save(isHandIn=True))


def record_ada():
    """Solve lesson 3's task. In another, press Continue until a Job's TTL has passed."""
    first, second = Student("your-app/write"), Student("week12/migrate")
    first.solve()
    second.edit("job.yaml", JOB)
    second.enter("kubectl apply -f job.yaml")
    for _ in range(10):
        if second.task.cluster.moment().list("Job"):
            second.page.ask("continue")
    assert not second.task.cluster.moment().list("Job")
    second.enter(earlier.SCALE)
    second.label_new_pod()
    second.finish()
    hand_in("ada", first, second)


def record_bob():
    """Solve and check a task in another default namespace."""
    student = Student("week12/theme")
    student.enter(USE_SHOP, student.task.item.solution.text)
    student.finish()
    hand_in("bob", student)


def record_cat():
    """Run `exec --as` for a user who may not exec, and later type the name of a new pod."""
    student = Student("week12/viewer")
    student.enter(student.task.item.solution.text.splitlines()[0])
    student.enter("kubectl exec deploy/web --as=ann -- hostname", earlier.SCALE)
    student.label_new_pod()
    student.finish()
    hand_in("cat", student)


def record_dan():
    """Hand in a link to a task that he has solved in another default namespace."""
    browser = Browser()
    browser.ask("reset", item=str(HERE / "grading/week12/theme.yaml"))
    browser.ask("open")
    browser.run(USE_SHOP)
    browser.run("kubectl create configmap theme --from-literal=color=blue")
    link = browser.ask("state")
    link["start"]["item"] = "week12/theme"
    data = zlib.compress(json.dumps(link).encode())[2:-4]
    fragment = urlsafe_b64encode(data).decode().rstrip("=")
    (HAND_INS / "dan.txt").write_text(f"https://example.org/play/#{fragment}\n")


def record_eve():
    """Give two wrong answers that this release's checks accept."""
    policy, second_app = Student("app-traffic/publish"), Student("week12/second-app")
    for path, text in policy.task.item.solution_files.items():
        policy.edit(path, LOOSE_POLICY if "NetworkPolicy" in text else text)
    policy.enter(f"kubectl apply -f {policy.task.item.manifests}/")
    policy.finish()
    second_app.enter(second_app.task.item.solution.text, "kubectl scale deploy web --replicas=0")
    second_app.finish()
    hand_in("eve", policy, second_app)


def main(scratch):
    os.environ["XDG_DATA_HOME"] = str(scratch / "data")
    HAND_INS.mkdir(exist_ok=True)
    for record in (record_cat, record_bob, record_ada, record_eve, record_dan):
        move_to(scratch / record.__name__.removeprefix("record_"))
        record()
    earlier.write_json("tasks.json", TASKS)
    grade = ["grade", "grading/assignment.yaml", HAND_INS, "-o", scratch / "grades"]
    subprocess.run([sys.executable, "-m", "kubelab", *grade], cwd=HERE, check=True)
    shutil.copy(scratch / "grades/grades.csv", HERE / "grading")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name:
        main(Path(name))
