"""Record the files in `grading` and `course`. Run this here, with the Python of release c517777.

Each student works in a real kernel. A cell that starts with `page` or `type_into` sends a widget
the messages that a browser would, and is removed from the notebook afterward.
"""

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
from tests.site.test_lab import Browser

from kubelab import course_files

HERE = Path.cwd()
HAND_INS = HERE / "grading/hand-ins"
START = "from kubelab.learn import *"
BROWSER = """page = None
from kubelab import views
from tests.views.test_controls import Page
def open_page(task):
    page = Page(task.view)
    def click(name, value=""):
        assert not (refusal := page.use(name, value)), refusal
    def step(count):
        for _ in range(count):
            page.ask("step")
    page.click, page.step = click, step
    page.type = lambda line: page.ask("type", kind="feed", text=line)
    page.check = lambda: task.on_command({"do": "check"})
    return page
def type_into(task, *lines):
    for line in lines:
        task.on_command({"do": "terminal", "type": "line", "text": line})
    # The page reports a pause, upon which the kernel updates the cell's output.
    from ipywidgets.widgets.widget import _instances
    for widget in list(_instances.values()):
        widget.pauses = getattr(widget, "pauses", 0) + 1
"""
PORT = "kubectl create service nodeport {app} --tcp=80:80 --node-port={port}"
COUNT = "def count_pods(replicas, limit, used):\n    return {}\ncheck('quotas/count', count_pods)"
OUTAGE = """page = open_page(t); page.step(3); page.click("power-node-2"); page.step({})
t.cluster.run({}, quick=True); page.ask("now"); page.click("power-node-2", "true")
page.step(7); t.cluster.run(60); page.check()"""
STUDENTS = {
    "ada": [
        "t = challenge('week3/outage'); t",
        OUTAGE.format(2, 400),
        "t = challenge('quotas/three-pods'); t",
        """page = open_page(t); page.select("Deployment", "default/web")
page.click("selected-replicas", "3"); page.step(4); page.select("Deployment", "default/old")
page.click("selected-replicas", "2"); page.ask("undo"); page.select("Deployment", "default/old")
page.click("selected-replicas", "0"); page.step(5); page.check()""",
        COUNT.format("max(0, min(replicas, limit - used))"),
        "t = challenge('02/symptom'); t",
        """page = open_page(t); page.type("stop scheduler"); page.check()
t.on_command({"do": "again"}); views.dns(t.cluster, "web").step(3)
page.type("stop controller-manager"); page.type("skip 30s"); page.check()""",
    ],
    "bob": [
        "t = challenge('week3/outage'); t",
        OUTAGE.format(1, 20),
        COUNT.format("min(replicas, limit)"),
        "t = practice('cka/node-port'); t",
        "type_into(t, 'kubectl get pods', 'skip 2m', {port!r}, 'check')",
    ],
    "cy": [
        "set_seed(17); predict('01.a', 1, sure=3)",
        "t = challenge('00/repair'); t",
        """page = open_page(t); page.step(2); page.type("start scheduler"); page.step(3)
page.check()""",
        "t = challenge('07/pending'); t",
        """page = open_page(t); page.type("kubectl uncordon node-2"); page.step(6); page.check()
t.on_command({"do": "hint"}); t.cluster.run(90)
page.type("kubectl taint node node-2 maintenance-"); page.step(2); page.check()""",
        "t = challenge('week3/outage'); t",
        OUTAGE.format(12, 1200),
    ],
}


def kubelab(*arguments, cwd=HERE):
    subprocess.run([Path(sys.executable).with_name("kubelab"), *arguments], cwd=cwd, check=True)


def run_notebook(folder, sources):
    cells = [nbformat.v4.new_code_cell(source) for source in (START, BROWSER, *sources)]
    notebook = nbformat.v4.new_notebook(cells=cells)
    NotebookClient(
        notebook, resources={"metadata": {"path": folder}}, record_timing=False
    ).execute()
    notebook.cells = [one for one in cells if not one.source.startswith(("page", "type_into"))]
    # The scripts and pictures are most of the size, and nothing reads them again.
    text = json.dumps(json.loads(nbformat.writes(notebook), object_hook=drop_pictures), indent=1)
    (folder / "week3.ipynb").write_text(text + "\n")


def drop_pictures(fields):
    large = ("_esm", "_css", "whole", "still", "text/html")
    return {key: value for key, value in fields.items() if key not in large}


def write_link(name, is_right):
    browser = Browser()
    browser.ask("reset", item="cka/node-port")
    browser.ask("open")
    browser.ask("tick", seconds=20)
    names = browser.page.session.item.names
    browser.reply("select", kind="Deployment", name=f"default/{names['app']}")
    assert not browser.use("selected-replicas", "3")
    for _ in range(5):
        browser.reply("step")
    assert not browser.use("selected-replicas", "1")
    browser.reply("undo")
    browser.run("skip 10m")
    browser.run(PORT.format(**names | ({} if is_right else {"port": 32000})))
    browser.ask("tick", seconds=5)
    data = zlib.compress(json.dumps(browser.ask("state")).encode())[2:-4]
    fragment = urlsafe_b64encode(data).decode().rstrip("=")
    (HAND_INS / f"{name}.txt").write_text(f"https://example.org/play.html#{fragment}\n")
    return PORT.format(**names)


def main(scratch):
    os.environ["XDG_DATA_HOME"] = str(scratch / "data")
    HAND_INS.mkdir()
    kubelab("lesson", "new", "quotas", cwd=HERE / "grading")
    os.chdir(scratch)
    write_link("eve", False)
    solution = write_link("dan", True)
    for name, sources in STUDENTS.items():
        folder = shutil.copytree(HERE / "grading/quotas", scratch / name)
        shutil.copytree(HERE / "grading/week3", folder / "week3")
        course_files.write_record(folder)
        run_notebook(folder, [one.replace("{port!r}", repr(solution)) for one in sources])
    for name in ("ada", "bob"):
        shutil.copy(scratch / name / "week3.ipynb", HAND_INS / f"{name}.ipynb")
    # Cy hands in a work file, and Fay only a progress file.
    code = f"{START}; assert save_work({str(HAND_INS / 'cy.zip')!r}); print(report().csv(), end='')"
    report = subprocess.check_output([sys.executable, "-c", code], cwd=scratch / "cy")
    (HERE / "course").mkdir()
    (HERE / "course/report.csv").write_bytes(report)
    shutil.copy(scratch / "cy" / course_files.RECORD_NAME, HERE / "course/record.json")
    shutil.copy(scratch / "ada/kubelab-progress.json", HAND_INS / "fay.json")
    kubelab("grade", "grading/assignment.yaml", HAND_INS, "-o", scratch / "grades")
    shutil.copy(scratch / "grades/grades.csv", HERE / "grading")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name:
        main(Path(name))
