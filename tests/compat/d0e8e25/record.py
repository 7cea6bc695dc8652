"""Record what this release stores. Run this here, with release d0e8e25 on PYTHONPATH.

    grading/hand-ins   One file for each student below, with the marks in `grades.csv`.
    folder.zip         Ada's progress file and task folders, as they lie on her disk.
    tasks.json         The files, the earlier versions and the cluster of each of her tasks.
    playground.json    The links and last visits, with the task files that the browser keeps.
    browser.json       The browser's local storage, and its copy of the lessons' work.
    questions.json     The right answers to the teacher's questions, which all wait.
    cells.json         Cells from Copy as a cell, with the clusters that they build.

The widgets and the pages get the messages that a browser would send. Node.js runs the release's own
scripts to fill the local storage.
"""

# These modules are where that release had them.
import json  # noqa: I001
import os
import shutil
import subprocess
import sys
import tempfile
import zlib
from base64 import b64decode, urlsafe_b64encode
from pathlib import Path

import nbformat
from nbclient import NotebookClient

import kubelab
from kubelab import Cluster, learn
from kubelab.learn import lesson_page
from tests.learn.core.playing import press_end
from tests.project.site.lesson_reader import Reader
from tests.project.site.test_lab import Browser
from tests.views.test_controls import Page

HERE, RELEASE = Path.cwd(), Path(kubelab.__file__).parents[1]
HAND_INS, PACK = HERE / "grading/hand-ins", HERE / "grading/week6"
PROGRESS = "kubelab-progress.json"
SESSIONS = {
    "boot": ["kubectl get nodes", "kubectl create deployment web --image=nginx --replicas=2"],
    "waits": [
        "kubectl create deployment web --image=nginx --replicas=3",
        "kubectl get pods",
        "kubectl drain node-2 --ignore-daemonsets",
        "skip 2m",
        "kubectl get pods -w",
        "stop scheduler",
        "kubectl scale deployment web --replicas=4",
    ],
    "minikube": [
        "kubectl run before --image=nginx",
        "minikube start",
        "kubectl run after --image=nginx",
    ],
}
FILL_STORAGE = """
const stored = {};
globalThis.localStorage = { getItem: (key) => stored[key] ?? null, setItem: (k, v) => (stored[k] = v) };
globalThis.document = { createElement: () => ({ append() {}, remove() {} }) };
const answers = await import("./answers.mjs");
answers.recordAnswer("scheduler/too-big", "a", false);
answers.recordAnswer("scheduler/too-big", "c", true);
answers.markTasks({ "scheduler/gpu": true });
const { DraftStore, fingerprintText } = await import("./drafts.mjs");
const scope = { launch: "first launch", task: "project/pod 0", path: "/home/learner/shop/pod.yaml" };
const store = new DraftStore(true);
const base = fingerprintText("kind: Pod # naïve ✓\\n");
store.put({ ...scope, key: "kubelab draft 1 a", text: "kind: Pod\\nspec:\\n", base, time: 2 });
store.put({ ...scope, key: "kubelab draft 1 b", text: "saved\\n", time: 1, isSaved: true, isOnDisk: true });
console.log(JSON.stringify(stored).replaceAll(answers.LAUNCH, "kubelab lessons /kubelab/"));
"""  # noqa: E501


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
    shutil.copytree(PACK, folder / "week6")
    os.chdir(folder)
    os.environ["KUBELAB_PROGRESS"] = str(folder / PROGRESS)
    learn.set_seed(seed)


def record_ada(folder):
    """Solve two tasks with a seed, and leave a third with waits, an Undo and a deleted file."""
    move_to(folder, 7)
    students = {name: Student(name) for name in ("project/pod", "week6/survive")}
    for student in students.values():
        student.solve()
    student = students["project/deployment"] = Student("project/deployment")
    student.task.on_command({"do": "bring"})
    student.enter("kubectl apply -f shop/pod.yaml", "kubectl get pods -w", "rm shop/pod.yaml")
    student.enter("mkdir notes", "echo 'ask about labels' > notes/todo.txt", "skip 1m")
    student.enter("kubectl create namespace undone")
    student.page.ask("undo")
    student.enter("kubectl run load --image=busybox -- sh -c 'sleep 600'", "kubectl get pods")
    write_json("tasks.json", {name: one.describe() for name, one in students.items()})
    shutil.rmtree("week6")
    shutil.make_archive(HERE / "folder", "zip", folder)
    shutil.copytree(PACK, "week6")
    assert learn.save_work(HAND_INS / "ada.zip")


def record_bob(folder):
    """Use `practice` in a real kernel, and hand in the notebook alone."""
    move_to(folder)
    sources = [
        'from kubelab.learn import *\np = practice("cka/node-port")',
        "for line in (*p.sitting.item.solution.text.splitlines(), 'kubectl get pods'):\n"
        '    p.on_command({"do": "terminal", "type": "line", "text": line})',
        "p.check()",
    ]
    notebook = nbformat.v4.new_notebook(cells=list(map(nbformat.v4.new_code_cell, sources)))
    NotebookClient(notebook, record_timing=False, store_widget_state=False).execute()
    del notebook.cells[1]
    assert notebook.cells[1].outputs[-1].data["application/vnd.kubelab.attempts+json"].version == 5
    nbformat.write(notebook, HAND_INS / "bob.ipynb")


def record_cat(folder):
    """Take a lesson on its web page."""
    scripts = folder / "scripts"
    shutil.copytree(RELEASE / "website/web", scripts)
    shutil.copy(RELEASE / "kubelab/views/terminal_view/drafts.js", scripts / "drafts.mjs")
    (scripts / "fill.mjs").write_text(FILL_STORAGE)
    storage = json.loads(subprocess.check_output(["node", scripts / "fill.mjs"]))
    lesson_page.start(str(folder / "course"))
    reader = Reader()
    reader.ask("answers", entries=json.loads(storage["kubelab lessons /kubelab/"])["entries"])
    reader.solve("scheduler/gpu")
    reader.send("task", do="save", name="notes.txt", text="Cat's notes")
    assert b64decode(reader.copy["file"])
    # live.mjs adds these fields, and stores the file as a Blob.
    copy = {name: reader.copy[name] for name in ("file", "digest", "summary")}
    copy |= {"launch": "kubelab lessons /kubelab/", "time": 3, "isPage": True}
    write_json("browser.json", {"localStorage": storage, "copy": copy})
    (HAND_INS / "cat.zip").write_bytes(reader.hand_in())


def record_dan(folder):
    """Use the playground without a task, and with one that he starts over."""
    move_to(folder)
    browser, visits = Browser(), {}

    def keep(name, file, item=""):
        # `describeSession` in play.mjs and last_visit.mjs add these fields.
        link = browser.ask("state") | {"tab": "editor", "file": file, "url": ""}
        assert link["version"] == 5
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
    (HAND_INS / "dan.txt").write_text(keep("solved", "service.yaml", "cka/node-port"))
    write_json("playground.json", visits)


def answer_question(name):
    page = Page(learn.what_if(f"week6/{name}"))
    page.ask("guess", value="a")
    press_end(page)
    return page.head["experiment"]["answer"]


def copy_cell(lines):
    page = Page(Cluster().show())
    page.ask("type", kind="feed", text=lines[0])
    assert not page.use("add-configmap", {"data": "color=blue"})
    page.ask("step")
    for line in lines[1:]:
        page.ask("type", kind="feed", text=line)
    cell, namespace = page.ask("copy")["cell"], {}
    exec(cell, namespace)
    return {"cell": cell, **describe_cluster(namespace["c"])}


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
    for record in (record_ada, record_bob, record_dan, record_cat):
        record(scratch / record.__name__.removeprefix("record_"))
    move_to(scratch / "teacher")
    questions = ("deadline", "eviction", "unfinished")
    write_json("questions.json", {name: answer_question(name) for name in questions})
    write_json("cells.json", {name: copy_cell(lines) for name, lines in SESSIONS.items()})
    grade = ["grade", "grading/assignment.yaml", HAND_INS, "-o", scratch / "grades"]
    subprocess.run([sys.executable, "-m", "kubelab", *grade], cwd=HERE, check=True)
    shutil.copy(scratch / "grades/grades.csv", HERE / "grading")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name:
        main(Path(name))
