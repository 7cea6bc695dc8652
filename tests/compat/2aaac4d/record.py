"""Record what this release stores. Run this here, with release 2aaac4d on PYTHONPATH.

    grading/hand-ins   One file for each student below, with the marks in `grades.csv`.
    folder.zip         Ada's progress file and task folders, as they lie on her disk.
    tasks.json         The files, the earlier versions and the cluster of each student's tasks.
    playground.json    The links and last visits, with the task files that the browser keeps.
    browser.json       The browser's copy of the lessons' work. Local storage is as in d0e8e25.

The widgets and the pages get the messages that a browser would send.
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
from pathlib import Path

import nbformat
from nbclient import NotebookClient

from kubelab import learn
from kubelab.learn.playground import lesson_page
from tests.project.site.lesson_reader import Reader
from tests.project.site.test_lab import Browser
from tests.views.core.controls.test_controls import Page

HERE = Path.cwd()
HAND_INS, PACK = HERE / "grading/hand-ins", HERE / "grading/week7"
PROGRESS = "kubelab-progress.json"
APP_TASKS = (
    "app-configuration/move-settings",
    "app-releases/no-downtime",
    "app-storage/keep-data",
    "app-jobs/repair",
    "app-traffic/publish",
    "app-autoscaling/rush",
)
CURL_POD = "curl -s $(kubectl get pods -o jsonpath={.items[0].status.podIP})"
CURL_SERVICE = "curl $(kubectl get service web -o jsonpath={.spec.clusterIP})"
PATCH = "echo 'spec: {replicas: %d}' | kubectl patch deployment web --patch-file /dev/stdin"
SSH = "ssh node-1 -oStrictHostKeyChecking=no"
SCALE = "kubectl scale deployment web --replicas=3"
TASKS = {}


class Student:
    """Works in the workbench of a challenge."""

    def __init__(self, task_id):
        self.task = learn.challenge(task_id)
        self.page = Page(self.task.view)

    def enter(self, *lines):
        for line in lines:
            self.page.ask("type", kind="feed", text=line)

    def edit(self, path, text):
        self.enter(f"nano {path}")
        self.page.ask("type", kind="close_editor", text=text)

    def solve(self):
        for path, text in self.task.item.solution_files.items():
            self.edit(path, f"# A first try at {path}\n")
            self.edit(path, f"# naïve ✓\n{text}")
        self.enter(f"kubectl apply -f {self.task.item.manifests}/", "kubectl get pods")
        self.finish()

    def label_new_pod(self):
        """Type a generated name, which a replay has to generate again."""
        self.enter("kubectl get pods")
        pods = self.task.cluster.moment().list("Pod", "default")
        newest = max(pods, key=lambda pod: pod["metadata"]["creationTimestamp"])
        self.enter(f"kubectl label pod {newest['metadata']['name']} track=canary")

    def finish(self):
        self.page.ask("finish")
        assert (result := self.task.check()), result.plain()

    def describe(self):
        versions = self.task.session.folder.list_versions()
        return {
            "files": self.task.get_state()["texts"],
            "versions": [self.task.session.folder.read_version(one.number) for one in versions],
            "solved": self.task.get_state()["solved"],
            **describe_cluster(self.task.cluster),
        }


def move_to(folder, seed=0):
    shutil.copytree(PACK, folder / "week7")
    os.chdir(folder)
    os.environ["KUBELAB_PROGRESS"] = str(folder / PROGRESS)
    learn.set_seed(seed)


def hand_in(name, *students):
    TASKS[name] = {student.task.id: student.describe() for student in students}
    # The grader would take the pack's solution for the student's own manifest.
    shutil.rmtree("week7")
    assert learn.save_work(HAND_INS / f"{name}.zip")


def hand_in_notebook(name, *students):
    """Open the tasks in a real kernel, and hand in the notebook alone."""
    TASKS[name] = {student.task.id: student.describe() for student in students}
    sources = ["from kubelab.learn import challenge, report\n\n%load_ext kubelab"]
    sources += [f'challenge("{student.task.id}")' for student in students]
    notebook = nbformat.v4.new_notebook(cells=list(map(nbformat.v4.new_code_cell, sources)))
    NotebookClient(notebook, record_timing=False, store_widget_state=False).execute()
    assert notebook.cells[1].outputs[0].data["application/vnd.kubelab.attempts+json"].version == 6
    nbformat.write(notebook, HAND_INS / f"{name}.ipynb")


def record_ada(folder):
    """Solve part two with a seed, and leave a task with a watch, replies and a deleted file."""
    move_to(folder, 7)
    students = list(map(Student, APP_TASKS))
    for student in students:
        student.solve()
    student = Student("week7/color")
    student.enter("kubectl create namespace discarded")
    student.task.again()
    student.enter("kubectl apply -f app/", "kubectl get pods -w", "check || echo no > result.txt")
    student.enter("rm app/theme.yaml", "mkdir notes", "echo 'ask about labels' > notes/todo.txt")
    student.enter("kubectl create namespace undone")
    student.page.ask("undo")
    student.enter("kubectl run load --image=busybox -- sleep 600", "skip 1m")
    shutil.rmtree("week7")
    shutil.make_archive(HERE / "folder", "zip", folder)
    shutil.copytree(PACK, "week7")
    hand_in("ada", *students, student)


def record_bob(folder):
    """Solve one task with a seed, and edit the file of another without applying it."""
    move_to(folder, 3)
    solved, begun = Student("week7/color"), Student("app-storage/keep-data")
    solved.solve()
    begun.edit("carts/carts.yaml", "# Bob's first try\n")
    hand_in_notebook("bob", solved, begun)


def record_cat(folder):
    """Take a lesson on its web page."""
    lesson_page.start(str(folder / "course"))
    reader = Reader()
    reader.solve("app-storage/keep-data")
    reader.send("task", do="save", name="notes.txt", text="Cat's notes")
    # live.mjs adds these fields, and stores the file as a Blob.
    copy = {name: reader.copy[name] for name in ("file", "digest", "summary", "warnings")}
    copy |= {"launch": "kubelab lessons /kubelab/", "time": 3, "isPage": True}
    write_json("browser.json", {"copy": copy})
    (HAND_INS / "cat.zip").write_bytes(reader.hand_in())


def record_dan(folder):
    """Use the playground without a task, and with one that he starts over."""
    move_to(folder)
    browser, visits = Browser(), {}

    def keep(name, file, item=""):
        # `describeSession` in play.mjs and last_visit.mjs add these fields.
        link = browser.ask("state") | {"tab": "editor", "file": file, "url": ""}
        assert link["version"] == 6
        visits[name] = {
            "last_visit": {"link": link, "isTrusted": True},
            "task_files": browser.ask("keep", item=item)["record"] if item else None,
            "files": {file: browser.ask("files", path=file)["text"]},
            "checks": browser.check() if item else [],
            **describe_cluster(browser.page.cluster),
        }
        data = zlib.compress(json.dumps(link).encode())[2:-4]
        return f"https://example.org/play/#{urlsafe_b64encode(data).decode().rstrip('=')}\n"

    browser.ask("open")
    browser.run("cp examples/web.yaml mine.yaml; kubectl apply -f mine.yaml")
    browser.run("kubectl get pods")
    browser.reply("step")
    keep("sandbox", "mine.yaml")

    browser.ask("reset", item="cka/node-port")
    browser.ask("open")
    browser.run("echo '# A first try' > service.yaml")
    solution = browser.page.session.item.solution.text.strip()
    browser.run(f"{solution} --dry-run=client -o yaml > service.yaml")
    browser.ask("practice", word="again")
    browser.ask("open")
    browser.run("kubectl apply -f service.yaml")
    browser.run("kubectl get services")
    keep("solved", "service.yaml", "cka/node-port")

    browser.ask("reset", item="cka/node-port")
    browser.ask("open")
    for line in (CURL_POD, f"{SSH} hostname", f"{solution} -o yaml > service.yaml"):
        browser.run(line)
    (HAND_INS / "dan.txt").write_text(keep("handed in", "service.yaml", "cka/node-port"))
    del visits["handed in"]
    write_json("playground.json", visits)


def record_eve(folder):
    """Use the commands that this release gets wrong, and work around those that fail."""
    move_to(folder)
    student = Student("week7/canary")
    student.enter(CURL_SERVICE, CURL_POD, "kubectl exec deploy/web -- getent hosts web")
    student.enter(f"{SSH} crictl ps", "ssh node-1 crictl ps", PATCH % 3, SCALE, CURL_POD)
    student.label_new_pod()
    student.finish()
    other = Student("week7/shared")
    other.enter(other.task.item.solution.text)
    other.finish()
    hand_in("eve", student, other)


def record_fay(folder):
    """Pass only because a pod IP answers, and because two harmful commands fail."""
    move_to(folder)
    student = Student("week7/canary")
    student.enter(f"{SSH} systemctl stop kubelet", f"{CURL_POD} && {SCALE}", PATCH % 5)
    student.label_new_pod()
    student.finish()
    hand_in("fay", student)


def record_gus(folder):
    """Look at the solution, and start over."""
    move_to(folder)
    student = Student("week7/canary")
    student.enter("solution", "solution")
    student.task.again()
    assert student.task.session.attempt.solution_shown
    hand_in_notebook("gus", student)


def record_hal(folder):
    """Run Gus's notebook, which brings his look at the solution along, and solve the task."""
    move_to(folder)
    os.environ["JPY_SESSION_NAME"] = str(HAND_INS / "gus.ipynb")
    student = Student("week7/canary")
    del os.environ["JPY_SESSION_NAME"]
    student.enter(SCALE)
    student.label_new_pod()
    student.finish()
    hand_in("hal", student)


def record_ivy(folder):
    """Solve a task at home, and restore it in class, where she has begun it differently."""
    move_to(folder / "home")
    Student("week7/color").solve()
    assert learn.save_work(folder / "home.zip")
    move_to(folder / "class")
    Student("week7/color").enter("sed -i s/red/green/ app/theme.yaml", "kubectl apply -f app/")
    assert learn.restore_work(folder / "home.zip")
    hand_in("ivy", Student("week7/color"))


def describe_cluster(cluster):
    pods = cluster.moment().list("Pod", "default")
    return {
        "time": cluster.now.isoformat(),
        "pods": {pod["metadata"]["name"]: pod["spec"].get("nodeName") for pod in pods},
    }


def write_json(name, value):
    (HERE / name).write_text(json.dumps(value, indent=1) + "\n")


def main(scratch):
    os.environ["XDG_DATA_HOME"] = str(scratch / "data")
    HAND_INS.mkdir()
    at_computers = (record_eve, record_fay, record_gus, record_hal, record_ivy, record_bob)
    for record in (*at_computers, record_ada, record_dan, record_cat):
        record(scratch / record.__name__.removeprefix("record_"))
    write_json("tasks.json", TASKS)
    grade = ["grade", "grading/assignment.yaml", HAND_INS, "-o", scratch / "grades"]
    subprocess.run([sys.executable, "-m", "kubelab", *grade], cwd=HERE, check=True)
    shutil.copy(scratch / "grades/grades.csv", HERE / "grading")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name:
        main(Path(name))
