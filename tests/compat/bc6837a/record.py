"""Record the hand-ins, their marks and their clusters. Run this here, with release bc6837a.

Each student works in a real kernel. A cell that starts with `page` sends a widget the messages that
a browser would, and is removed from the notebook afterward.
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

from kubelab.learn.packs import packs
from tests.project.site.test_lab import Browser

HERE = Path.cwd()
HAND_INS = HERE / "grading/hand-ins"
START = "from kubelab.learn import *"
BROWSER = """page = None
import json, pathlib
from ipywidgets.widgets.widget import _instances
from tests.views.test_controls import Page
clusters = {}
def click(name, value=""):
    assert not (refusal := page.use(name, value)), refusal
def press(*buttons):
    for button in buttons:
        page.ask(button)
def enter(*lines):
    for line in lines:
        page.ask("type", kind="feed", text=line)
def list_pods():
    pods = t.cluster.moment().list("Pod", "default")
    return {pod["metadata"]["name"]: pod["spec"].get("nodeName") for pod in pods}
def select_pod(app):
    pods = {name: node for name, node in list_pods().items() if name.startswith(app)}
    page.select("Pod", "default/" + max(pods, key=lambda n: [*pods.values()].count(pods[n])))
def finish():
    t.on_command({"do": "check"})
    is_solved = t.results[-1] == "Solved."
    clusters[t.id] = {"solved": is_solved, "time": t.cluster.now.isoformat(), "pods": list_pods()}
    pathlib.Path("../clusters.json").write_text(json.dumps(clusters))
    # The page reports a pause, upon which the kernel updates the cell's output.
    for widget in list(_instances.values()):
        widget.pauses = getattr(widget, "pauses", 0) + 1
"""
TABS = {"etcd/survive-two": "raft", "scheduler/gpu": "scheduler", "dns/fewer-queries": "dns"}
STUDENTS = {
    # Ada solves everything, by mouse where she can. Delete records a pod's generated name.
    "ada": {
        "tour/spread": """enter("kubectl get pods -o wide"); click("power-node-2", True)
press("step", "finish"); select_pod("web"); click("selected-delete"); press("finish")""",
        "api-server/no-room": """enter("kubectl describe rs -l app=web | tail -3")
enter("kubectl delete quota budget"); press("step", "undo")
enter("kubectl delete deployment demo"); press("undo"); enter("kubectl get pods")
press("redo", "finish")""",
        "etcd/survive-two": """enter("etcdctl member list"); click("start-etcd-2"); press("finish")
click("add-member"); press("step"); enter("stop etcd-1", "etcdctl endpoint status")""",
        "controllers/stuck-rollout": """select_pod("web"); click("selected-owner")
click("selected-rollback"); press("step", "step", "undo", "redo")""",
        "scheduler/gpu": """click("toleration", {}); click("selector", {"label": "hardware=gpu"})
click("apply"); press("step")""",
        "kubelet/stuck": """enter("kubectl describe pod shop", "echo -n tulip > password")
enter("kubectl create secret generic login --from-file=password"); press("finish")
enter("kubectl set image pod/shop app=nginx:1.27", "kubectl logs shop")""",
        "kube-proxy/connect": """enter("kubectl exec deploy/shop -- env")
enter("kubectl expose deployment api --port=80 --target-port=8080")
enter("kubectl exec deploy/shop -- curl -s api", "kubectl rollout restart deployment shop")
press("finish"); select_pod("shop"); click("selected-delete"); press("step")""",
        "dns/fewer-queries": """click("name", "api.shop"); press("step", "step")
click("ndots", "2"); click("apply"); press("finish")""",
        "assemble/unfinished": """enter("kubectl get nodes", "ssh control-plane", "ls")
enter("kubectl apply -f pod-network.yaml", "exit"); press("finish")
enter("ssh control-plane kubeadm init phase addon coredns")""",
        "week4/color": """enter(t.item.solution.text, "etcdctl get /demo/color")""",
    },
    # Bob has another seed, and solves only the first two.
    "bob": {
        "tour/spread": """enter("kubectl delete deployment web"); t.on_command({"do": "again"})
enter("start_node node-2", "skip 1m", "kubectl get pods -w"); page.ask("type", kind="interrupt")
select_pod("web"); click("selected-delete"); press("undo", "redo")""",
        "api-server/no-room": """enter("cat > patch.yaml <<EOF", "spec: {replicas: 0}", "EOF")
enter("kubectl patch deployment demo --patch-file patch.yaml")""",
        "controllers/stuck-rollout": """enter("kubectl rollout undo deployment web")
press("undo"); enter("kubectl get rs")""",
        "scheduler/gpu": """click("toleration", {}); click("apply")""",
        "kube-proxy/connect": """enter("kubectl expose deployment api --port=80")""",
    },
}


def run_notebook(folder, seed, work):
    sources = [f"{START}; set_seed({seed})", BROWSER]
    for task, actions in work.items():
        sources.append(f"t = challenge({task!r}, tab={TABS.get(task, '')!r}); t")
        sources.append(f"page = Page(t.view)\n{actions}\nfinish()")
    cells = [nbformat.v4.new_code_cell(source) for source in sources]
    notebook = nbformat.v4.new_notebook(cells=cells)
    resources = {"metadata": {"path": folder}}
    NotebookClient(notebook, resources=resources, record_timing=False).execute()
    notebook.cells = [one for one in cells if not one.source.startswith("page")]
    # The scripts and pictures are most of the size, and nothing reads them again.
    text = json.dumps(json.loads(nbformat.writes(notebook), object_hook=drop_pictures), indent=1)
    (folder / "core.ipynb").write_text(text + "\n")


def drop_pictures(fields):
    large = ("_esm", "_css", "whole", "still", "text/html", "image/svg+xml", "widgets")
    return {key: value for key, value in fields.items() if key not in large}


def write_link():
    browser = Browser()
    browser.ask("reset", item="cka/node-port")
    browser.ask("open")
    item = browser.page.session.item
    browser.reply("select", kind="Deployment", name=f"default/{item.names['app']}")
    assert not browser.use("selected-replicas", "3")
    for button in ("step", "step", "undo"):
        browser.reply(button)
    browser.run("kubectl get pods")
    browser.reply("redo")
    browser.reply("finish")
    browser.run(item.solution.text)
    browser.ask("tick", seconds=5)
    data = zlib.compress(json.dumps(browser.ask("state")).encode())[2:-4]
    fragment = urlsafe_b64encode(data).decode().rstrip("=")
    (HAND_INS / "dan.txt").write_text(f"https://example.org/play.html#{fragment}\n")


def describe_setup(task):
    """Return what the stored attempts at a task are replayed against."""
    item = packs.load_item(*packs.resolve_location(task))
    start = item.start
    return [start.nodes, start.options, start.apply, start.script.text, item.names, item.allowed]


def main(scratch):
    os.environ["XDG_DATA_HOME"] = str(scratch / "data")
    HAND_INS.mkdir()
    os.chdir(scratch)
    write_link()
    clusters = {}
    for (name, work), seed in zip(STUDENTS.items(), (0, 17), strict=True):
        shutil.copytree(HERE / "grading/week4", scratch / name / "week4")
        run_notebook(scratch / name, seed, work)
        clusters[name] = json.loads((scratch / "clusters.json").read_text())
    (HERE / "clusters.json").write_text(json.dumps(clusters, indent=1) + "\n")
    setups = {task: describe_setup(task) for task in STUDENTS["ada"] if task != "week4/color"}
    (HERE / "setups.json").write_text(json.dumps(setups, indent=1) + "\n")
    shutil.copy(scratch / "ada/core.ipynb", HAND_INS / "ada.ipynb")
    shutil.copy(scratch / "ada/kubelab-progress.json", HERE / "progress.json")
    code = f"{START}; assert save_work({str(HAND_INS / 'bob.zip')!r})"
    subprocess.run([sys.executable, "-c", code], cwd=scratch / "bob", check=True)
    grade = ["grade", "grading/assignment.yaml", HAND_INS, "-o", scratch / "grades"]
    subprocess.run([sys.executable, "-m", "kubelab", *grade], cwd=HERE, check=True)
    shutil.copy(scratch / "grades/grades.csv", HERE / "grading")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name:
        main(Path(name))
