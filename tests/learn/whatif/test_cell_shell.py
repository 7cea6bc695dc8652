"""An edited `%%experiment` cell runs in the command line's shell, and plain cells mean the same."""

import os
import random
import re

import pytest

from kubelab.learn.packs.course import CORE_LESSONS
from kubelab.learn.packs.loading import scripts
from kubelab.learn.whatif import cell_script, experiment, menu
from kubelab.learn.whatif.cell import open_cell
from kubelab.views.core.controls.journal import get_journal
from tests.learn.core.lesson import NOTEBOOKS, find_experiments
from tests.support.page import Page

pytestmark = pytest.mark.slow

CELLS = dict(cell for lesson in CORE_LESSONS for cell in find_experiments(lesson).items())
SAMPLE = ["etcd/five-members", "etcd/watch", *random.Random(0).sample(sorted(CELLS), 4)]
DNS = "dns/service-name"
MAP = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n  a: "
SHOW = "kubectl get configmap a -o jsonpath={.data}"


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return tmp_path


def run(text, id=DNS):
    view = open_cell(id, text)
    return view.alert, get_journal(view.cluster).last_output


def run_as_pack(id, script):
    runner = experiment._fork_start(menu.load_question(id, 0), 0).runner
    runner.run(script or runner.item.broken, strict=False)
    return "".join(done.out + done.err for done in runner.done)


@pytest.mark.parametrize("id", CELLS if os.environ.get("KUBELAB_EVERY") else SAMPLE)
def test_a_lessons_cell_asks_its_question_and_prints_the_same_in_the_shell(id, monkeypatch):
    monkeypatch.chdir(NOTEBOOKS)
    assert "options" in Page(open_cell(id, CELLS[id])).head["experiment"]
    alert, output = run(f"true; {CELLS[id]}", id)
    assert alert == experiment.EDITED_NOTE
    # Programs take a moment to start in the shell, which also shows what a background job prints.
    lines = re.sub(r"\d+", "0", output).splitlines()
    expected = re.sub(r"\d+", "0", run_as_pack(id, None)).splitlines()
    assert [line for line in expected if line not in lines] == []


@pytest.mark.parametrize(
    "text",
    [
        'kubectl exec client -- sh -c "echo $HOSTNAME ${HOSTNAME} `hostname` $leader"',
        'kubectl get pods -o go-template="{{range $i, $p := .items}}{{$i}}{{end}}"',
        "ssh node-1 echo /etc/h* ~ $HOME",
        f"kubectl create configmap a --from-literal=a={{b,c}} --from-literal=b=$x\n{SHOW}",
        f"  kubectl apply -f - <<END\n{MAP}$HOME `x` \\\\ EOF\n  END\n{SHOW}",
        f"kubectl apply -f - <<EOF\n{MAP}$HOME \\$ $(kubectl get pod client -o name)\nEOF\n{SHOW}",
        "etcdctl put /a '$leader $x'\netcdctl get /a",
        "etcdctl put a b --lease=$(etcdctl lease grant 8 | cut -d' ' -f2)\nskip 1m\netcdctl get a",
        "write_file node-1 /tmp/a <<EOF\n$(kubectl get ns) $a\nEOF\nssh node-1 cat /tmp/a",
        "! kubectl get pod lost\nanswer a\nsettle now\nkubectl get pod cli\\\n  ent -o name # it",
        "kubectl exec -it client -- hostname",
        'kubectl get $(kubectl get ns -o go-template="{{$n := 1}}ns/default") -o name',
    ],
)
def test_a_cell_in_the_language_of_packs_keeps_its_meaning(text):
    expected = run_as_pack(DNS, scripts.parse(text))
    expected = re.sub(r"Unable to use a TTY.*\n", "", expected)
    assert run(text) == (experiment.EDITED_NOTE, expected)


def test_the_cell_and_the_command_line_share_a_language_variables_and_files(folder):
    text = (
        "name=mine\nmake() { k create configmap $1 --dry-run=client -o yaml; }\n"
        "for n in 1 2; do\n  make $name-$n | kubectl apply -f -\ndone\n"
        "cat > note.txt <<EOF\n$name on ${leader}\nEOF\nk get cm | grep -c mine"
    )
    page = Page(open_cell(DNS, text))
    assert page.head["alert"] == experiment.EDITED_NOTE
    assert page.head["console"]["output"].endswith("2") and not list(folder.iterdir())
    page.ask("type", kind="feed", text="echo $name $(cat note.txt)")
    assert page.head["console"]["output"] == "mine mine on etcd-1"


@pytest.mark.parametrize(
    ("line", "reason"),
    [
        *(
            (f"{name} version", "cannot run in an")
            for name in ("docker", "minikube", "kind", "k3d")
        ),
        ("bash -c 'env docker ps'", "cannot run in an"),
        ("ssh node-1", "interactive"),
        ("kubectl exec -it client -- sh", "interactive"),
        ("read name", "interactive"),
        ("bash", "interactive"),
        ("kubectl edit pod client", "interactive"),
        ("vi a.yaml", "interactive"),
        ("kubectl get pod lost | wc -l", "NotFound"),
        ("kubectl get pods \u2013A", "en dash"),
        ("kubectl apply -f ../a.yaml", "outside the notebook's folder"),
        ("stop", "usage: stop COMPONENT"),
    ],
)
def test_a_failure_names_its_line_and_the_cell_goes_on(line, reason):
    alert, output = run(f"# First\ncat <<EOF\na\nEOF\n{line}\necho $USER")
    assert alert.startswith("✗ In line 6 of this cell: ") and reason in alert
    assert output.endswith("learner\n")


def test_an_invalid_wait_is_reported_even_in_the_last_line():
    assert "`soon` is not a duration" in run("skip soon")[0]


def test_set_e_ends_the_cell():
    assert run("set -e\necho a\nfalse\necho b")[1] == "a\n"


def test_a_runaway_cell_is_stopped_and_leaves_a_working_command_line(monkeypatch):
    monkeypatch.setattr("kubelab.learn.packs.playing.runner.MAX_EVENTS", 3_000)
    page = Page(open_cell(DNS, "ls\nwhile true; do sleep 20; k get pods -A; skip 1d; done\nls"))
    assert re.search(f"line 3.*{cell_script.MAX_EVENTS:,} events", page.head["alert"])
    page.ask("type", kind="feed", text="k get pod client -o name")
    assert page.head["console"]["output"] == "pod/client"
