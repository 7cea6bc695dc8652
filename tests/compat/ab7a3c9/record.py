"""Record what this release stores. Run this here, with release ab7a3c9 on PYTHONPATH.

grading/hand-ins   Ada's file, with her marks in `grades.csv`. `week10` is a pack of format 6.
tasks.json         The cluster of each of her tasks.
answers.json       Her answers to two cases of the drill, and to the question of `week10`.
links.json         Links to a step of three questions, with the prediction and the event shown.
playground.json    A link to a step of the workbench's etcd tab.
"""

# These modules are where that release had them.
import os
import shutil
import subprocess
import sys
import tempfile
from importlib import import_module
from pathlib import Path

from kubelab import learn
from tests.learn.core.playing import press_end
from tests.learn.tasks.classroom import open_buttons
from tests.project.site.test_lab import Browser
from tests.support.page import Page

earlier = import_module("tests.compat.2aaac4d.record")
HERE, HAND_INS = earlier.HERE, earlier.HAND_INS
QUESTIONS = ("etcd/watch", "kube-proxy/request", "scheduler/taint")
# The answer to the second case is wrong.
ANSWERS = {
    "which-is-down/case-1": "The scheduler",
    "which-is-down/case-2": "The scheduler",
    "week10/silent": "The controller manager",
}


def describe_step(head):
    return {key: head[key] for key in ("tab", "by", "focus", "part")}


def solve_spread():
    task = learn.challenge("tour/spread")
    page = Page(task.view)
    assert not page.use("power-node-2", True)
    press_end(page)
    pods = earlier.describe_cluster(task.cluster)["pods"]
    crowded = max(pods, key=lambda name: list(pods.values()).count(pods[name]))
    page.select("Pod", f"default/{crowded}")
    assert not page.use("selected-delete")
    page.ask("step")
    press_end(page)
    assert task.check()
    return task


def solve_survive_two():
    task = learn.challenge("etcd/survive-two", tab="raft")
    page = Page(task.view)
    assert not page.use("start-etcd-2")
    press_end(page)
    assert not page.use("add-member")
    assert task.check()
    return task


def answer(name, text):
    drill = learn.practice(name)
    drill.run_commands("kubectl get pods -o wide")
    letters = {option: letter for letter, option in drill.get_state()["options"]}
    drill.on_command({"do": "answer", "word": letters[text]})
    return {"letter": letters[text], "text": text, "mark": drill.get_state()["verdict"][0][0]}


def record_ada():
    shutil.copytree(HERE / "grading/week10", "week10")
    tasks = (solve_spread(), solve_survive_two())
    earlier.write_json("tasks.json", {t.id: earlier.describe_cluster(t.cluster) for t in tasks})
    earlier.write_json("answers.json", {name: answer(name, ANSWERS[name]) for name in ANSWERS})
    shutil.rmtree("week10")
    (HAND_INS / "ada.zip").write_bytes(open_buttons().save(isHandIn=True))


def record_links():
    links = {}
    for name in QUESTIONS:
        browser = Browser()
        view = browser.ask("question", name=name, step=3, choice="b")
        step = describe_step(view["whole"]["head"])
        choice = browser.command(view, "finish")["experiment"]["choice"]
        links[f"question={name}&step=3&choice=b"] = {"step": step, "choice": choice}
    earlier.write_json("links.json", links)


def record_playground():
    browser = Browser()
    browser.ask("open")
    browser.run("kubectl apply -f examples/web.yaml")
    browser.reply("select", kind="tab", name="etcd")
    browser.reply("step")
    head = browser.reply("step")["update"]["head"]
    visit = {"link": browser.ask("state"), "step": describe_step(head)}
    earlier.write_json("playground.json", visit)


def main(scratch):
    os.chdir(scratch)
    os.environ["XDG_DATA_HOME"] = str(scratch / "data")
    os.environ["KUBELAB_PROGRESS"] = str(scratch / earlier.PROGRESS)
    HAND_INS.mkdir(exist_ok=True)
    record_ada()
    record_links()
    record_playground()
    grade = ["grade", "grading/assignment.yaml", HAND_INS, "-o", scratch / "grades"]
    subprocess.run([sys.executable, "-m", "kubelab", *grade], cwd=HERE, check=True)
    shutil.copy(scratch / "grades/grades.csv", HERE / "grading")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name:
        main(Path(name))
