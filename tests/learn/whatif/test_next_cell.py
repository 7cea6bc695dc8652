"""A cell of the reader's own continues an experiment, or builds it again from its setup."""

import re

import pytest

from kubelab import learn
from kubelab.learn.whatif.cell import open_cell
from kubelab.views.core.controls.cell import INCOMPLETE
from tests.learn.core.lesson import find_experiments, tell
from tests.learn.student_shell import open_shell
from tests.learn.whatif.test_questions import QUESTIONS
from tests.support.page import Page
from tests.support.tiers import mark_others

pytestmark = [pytest.mark.native, pytest.mark.slow]

USES = "this uses the cluster of the experiment tour/deploy"
MAGICS = [
    "%kubectl get pods",
    "%kubectl get pods | wc -l",
    "%terminal k get pods",
    "%step",
    "%run_for 1",
    "%%manifest\n{apiVersion: v1, kind: ConfigMap, metadata: {name: mine}}",
]


@pytest.fixture
def shell(tmp_path):
    with open_shell(tmp_path) as shell:
        shell.run("%load_ext kubelab")
        yield shell


def deploy(shell):
    commands = find_experiments("tour")["tour/deploy"]
    return shell.run(f"%%experiment tour/deploy\n{commands}").value


def test_the_magics_continue_the_experiment_that_was_used_last(shell):
    view = deploy(shell)
    assert "until you choose an answer" in shell.run("%kubectl get pods").text
    shell.run("%%experiment etcd/race\netcdctl put a b")
    assert "experiment etcd/race" in shell.run("%kubectl get pods").text
    tell(Page(view))
    text = shell.run("%kubectl get pods\n%kubectl get nodes").text
    assert (text.count(USES), text.count("Running")) == (1, 3)
    for magic in MAGICS:
        output = shell.run(magic)
        assert USES in output.text and output.error is None
    assert view.cluster.get("configmap/mine") and "c" not in shell.names


def test_a_variable_comes_before_an_experiment(shell):
    advice = shell.run("%step").text.partition("with: ")[2]
    assert shell.run(advice).error is None
    deploy(shell)
    assert "uses the cluster c. For tour/deploy" in shell.run(MAGICS[-1]).text
    assert shell.names["c"].get("configmap/mine")
    shell.run(advice)
    assert "kubelab:" not in shell.run("%kubectl get pods").text


@pytest.mark.parametrize("opener", ["challenge", "practice"])
def test_after_a_task_the_magics_point_to_its_terminal(shell, opener):
    deploy(shell)
    shell.run(f"from kubelab import learn; task = learn.{opener}('cka/node-port')")
    for magic in MAGICS:
        output = shell.run(magic)
        assert "cka/node-port has a terminal" in output.text and output.error is None
    deploy(shell)
    assert USES in shell.run("%kubectl get pods").text


def run_copy(cell):
    names = {}
    assert INCOMPLETE not in cell
    exec(cell.removesuffix("c.show()"), names)
    return names["c"]


def summarize(cluster):
    cluster.run(1)
    moment = cluster.moment()
    return cluster.now, cluster.revision, [moment.list(kind) for kind in ("Pod", "Node", "Service")]


def list_outcome(cluster):
    cluster.run(10)
    pods = cluster.moment().list("Pod")
    keys = cluster.terminal("etcdctl get /demo/ --prefix")
    rows = [(p["metadata"]["name"], p["spec"].get("nodeName"), p["status"]["phase"]) for p in pods]
    return keys.status or keys, rows


@pytest.mark.parametrize(
    "name",
    mark_others(
        list(QUESTIONS), "sweep", keep=["scheduler/too-big", "etcd/leader-dies", "etcd/race"]
    ),
)
def test_a_copied_cell_builds_the_same_cluster(name):
    view = learn.what_if(name, tabs=False).guess("a")
    cell = Page(view).ask("copy")["cell"]
    # These commands differ from the question's by milliseconds, which can change revisions.
    item = view.desk.experiment.item
    applies = "kubectl apply" in item.start.script.text + item.broken.text
    is_exact = not applies and not re.search(r"c\.terminal\(\W+(kubectl|ssh|etcdctl)", cell)
    describe = summarize if is_exact else list_outcome
    assert describe(run_copy(cell)) == describe(view.cluster)


@pytest.mark.parametrize("is_edited", [False, True])
def test_a_copy_keeps_the_readers_commands_in_order(is_edited):
    commands = "kubectl run a --image=nginx" if is_edited else "kubectl apply -f big.yaml"
    view = open_cell("scheduler/too-big", commands)
    page = Page(view)
    page.ask("type", kind="feed", text="kubectl get pods")
    page.ask("step")
    for name in ("kept", "undone"):
        page.ask("type", kind="feed", text=f"kubectl run {name} --image=nginx")
    page.ask("undo")
    cell = page.ask("copy")["cell"]
    assert re.findall(r"run a |get pods|c.apply\(files|kept|undone", cell) == [
        *(["run a ", "get pods"] if is_edited else ["get pods", "c.apply(files"]),
        "kept",
    ]
    assert list_outcome(run_copy(cell)) == list_outcome(view.cluster)


def test_a_reader_changes_the_setup_of_an_open_question():
    cell = Page(learn.what_if("scheduler/too-big")).ask("copy")["cell"]
    for nodes, phase in ((3, "Pending"), (5, "Running")):
        cluster = run_copy(cell.replace("nodes=3", f"nodes={nodes}"))
        assert cluster.get("pod/big-pod")["status"]["phase"] == phase
