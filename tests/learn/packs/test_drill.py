"""In "Which component is down?", the commands of part one show the cause, and nothing else does."""

import json
import re
from pathlib import Path

import pytest

from kubelab import learn
from kubelab.learn.decks import slides
from kubelab.learn.packs import course, packs
from kubelab.learn.playground import session, worker
from kubelab.learn.whatif.cell import open_cell
from tests.learn.tasks.test_only_terminal import open_task as open_task
from tests.support.tiers import mark_others

pytestmark = pytest.mark.usefixtures("open_task")

CASES = [f"{course.DRILL}/case-{number}" for number in range(1, 9)]


def run(drill, command):
    before = len(drill.lines)
    drill.run_commands(command)
    return "\n".join(drill.lines[before + 1 :])


def diagnose(drill):
    def request(client, host):
        return run(drill, f"kubectl exec client-{client} -- curl -sS -m 3 {host}")

    nodes = run(drill, "kubectl get nodes")
    if "refused" in nodes:
        return "The API server"
    if "etcdserver" in nodes:
        return "etcd"
    if node := re.search(r"(\S+) +NotReady", nodes):
        conditions = run(drill, f"kubectl describe node {node[1]}")
        assert ("NodeStatusUnknown" in conditions) != ("runtime is down" in conditions)
        return "A kubelet" if "NodeStatusUnknown" in conditions else "A container runtime"
    if "Could not resolve" in request(1, "web"):
        assert request(1, "10.96.0.80").startswith("web-")
        return "CoreDNS"
    run(drill, "kubectl scale deployment web --replicas=3")
    if run(drill, "kubectl get deployments,pods").count("pod/web-") == 2:
        return "The controller manager"
    if "Pending" in run(drill, "kubectl get pods -o wide"):
        return "The scheduler"
    run(drill, "kubectl expose deployment web --name=new")
    assert sum(request(client, "new").startswith("web-") for client in (1, 2)) == 1
    return "A kube-proxy"


@pytest.mark.slow
@pytest.mark.parametrize("seed", mark_others([0, 1, 2], "sweep", keep=[0]))
@pytest.mark.parametrize("case", CASES)
def test_the_terminal_tells_the_cases_apart_with_the_commands_of_the_verdict(case, seed):
    drill = learn.practice(case, seed)
    letters = {text: letter for letter, text in drill.get_state()["options"]}
    drill.on_command({"do": "answer", "word": letters[diagnose(drill)]})
    result, conclusion = drill.get_state()["verdict"]
    commands = re.findall("`(.+?)`", conclusion)
    assert result.startswith("✓") and commands
    assert all(f"$ {command}" in "\n".join(drill.lines) for command in commands)


@pytest.mark.sweep
def test_all_cases_look_the_same_until_the_learner_asks_the_cluster():
    pages = set()
    for case in CASES:
        drill, states = learn.practice(case), []
        for line in ("help", "story", "hint", "solution", "check", "score", "start scheduler"):
            drill.run_commands(line)
            drill.on_command({"do": "map"})
            states.append(drill.get_state())
        pages.add(re.sub(r"case-\d", "", json.dumps(states)))
    assert len(pages) == 1


@pytest.mark.slow
def test_a_verdict_outlasts_a_repair_and_a_new_session_but_not_start_over():
    Path("5-scheduler.ipynb").touch()
    drill = learn.practice(CASES[0])
    for line in ("start scheduler", "answer a", "answer d"):
        drill.run_commands(line)
    drill = learn.practice(CASES[0])
    drill.on_command({"do": "map"})
    state = drill.get_state()
    assert state["answered"] == "a" and "Correct answer: d) The scheduler." in state["verdict"]
    assert state["lessons"][0]["path"] == "5-scheduler.ipynb" and "stopped" in state["map"]["svg"]
    state = drill.again().get_state()
    assert not (state["verdict"] or state["lessons"] or state["map"])


@pytest.mark.sweep
def test_the_playground_hides_its_workbench_only_until_the_answer_or_the_repair():
    page = session.Playground(worker.create_cluster())
    assert not page.on_reset("cka/refused")["task"]["hides_workbench"]
    assert page.on_reset(CASES[0])["task"]["hides_workbench"]
    assert not page.on_practice("answer", "a")["task"]["hides_workbench"]
    assert page.on_restore(page.on_state())["task"]["lessons"][0]["path"] == "lessons/scheduler/"
    assert page.on_practice("again")["task"]["hides_workbench"]
    page.on_exam(course.DRILL, 3, 0, [])
    assert page.on_practice("answer", "a")["task"]["hides_workbench"]
    page.on_reset("ops-troubleshooting/incident-1")
    assert page.on_practice("check")["task"]["hides_workbench"]
    page.session.stage.runner.run(page.session.item.solution)
    assert not page.on_practice("check")["task"]["hides_workbench"]


def test_an_experiment_refuses_a_case():
    with pytest.raises(ValueError, match="open it with practice"):
        open_cell(CASES[0], "kubectl get pods")


def test_a_teachers_pack_of_the_same_name_wins_but_a_folder_of_notes_does_not():
    Path(course.DRILL).mkdir()
    assert len(packs.load_pack(course.DRILL).files) == len(CASES)
    Path(course.DRILL, "mine.yaml").write_text("kind: Task\n")
    assert list(packs.resolve_location(f"{course.DRILL}/mine")[0].files) == ["mine"]


@pytest.mark.parametrize("url", ["", "../play/"])
@pytest.mark.parametrize("lesson", ["assemble", "lecture"])
def test_the_last_slide_offers_the_drill(lesson, url, monkeypatch):
    monkeypatch.setattr(slides.execution, "run_cells", lambda cells, _: cells)
    last = slides.build_slides(course.NOTEBOOKS / course.NOTEBOOK_FILES[lesson], drill_url=url)[-1]
    local = f"http://localhost:8888/lab/tree/{course.DRILL_NOTEBOOK}"
    assert re.findall(r'href="(.+?)"', last.body) == [url or local]


@pytest.mark.slow
def test_no_lesson_is_named_for_a_case_without_an_answer():
    drill = learn.practice(course.DRILL)
    assert "Review:" not in "".join(run(drill, word) for word in ("next", "score", "back", "score"))
