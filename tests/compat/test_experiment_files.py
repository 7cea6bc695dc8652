"""`%%experiment` reads the files that it read in release bc6837a, and records no hidden one."""

import os
from pathlib import Path

import pytest

from kubelab.learn.whatif import menu
from kubelab.learn.whatif.cell import open_cell
from kubelab.learn.whatif.files import read_script_files
from kubelab.views.core.controls.cell import format_cell
from kubelab.views.core.controls.journal import get_journal
from tests.support.page import Page

QUESTION = "scheduler/too-big"
MAP = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {a: tulip}\n"
SHOW = "\nkubectl get configmaps -o jsonpath={..data.a}"
CREATE = "kubectl create configmap a"
GENERATOR = "configMapGenerator: [{name: a, envs: [.env]}]"
POD = "kubectl run p --image=nginx:1.27\nsettle\n"


def pad(size):
    return MAP + f"# {'x' * 997}\n" * (size // 1000)


# Each cell printed `tulip` in that release.
CASES = {
    "env file": (f"{CREATE} --from-env-file=.env{SHOW}", {".env": "\ufeffa=tulip\r\n"}),
    "key": (f"{CREATE} --from-file=a=.keys/one{SHOW}", {".keys/one": "tulip"}),
    "folder": (f"kubectl apply -Rf .k8s{SHOW}", {".k8s/base/a.yaml": MAP}),
    "kustomization": (
        f"kubectl apply -k app{SHOW}",
        {"app/kustomization.yaml": GENERATOR, "app/.env": "a=tulip"},
    ),
    "large": (f"kubectl apply -f a.yaml{SHOW}", {"a.yaml": pad(1_100_000)}),
    "large together": (
        f"kubectl apply -f a.yaml -f b.yaml{SHOW}",
        {"a.yaml": pad(600_000).replace("tulip", "rose"), "b.yaml": pad(600_000)},
    ),
    "out and back": (f"kubectl apply -f ../course/a.yaml{SHOW}", {"a.yaml": MAP}),
    "template": ("kubectl get nodes -o go-template-file --template=.t", {".t": "tulip"}),
    "joined template": ("kubectl get nodes -otemplatefile=t", {"t": "tulip"}),
    "cp": (
        f"{POD}kubectl cp -c p site p:/tmp/site\nkubectl exec p -- cat /tmp/site/css/a",
        {"site/css/a": "tulip"},
    ),
}
if os.name != "nt":
    CASES["colon"] = (f"kubectl apply -f 10:30.yaml{SHOW}", {"10:30.yaml": MAP})


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    (tmp_path / "course").mkdir()
    monkeypatch.chdir(tmp_path / "course")


def run(cell, files):
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_bytes(text.encode())
    view = open_cell(QUESTION, cell)
    return view, get_journal(view.cluster)


@pytest.mark.parametrize("name", CASES)
def test_a_cell_reads_a_file_that_it_names(name):
    assert "tulip" in run(*CASES[name])[1].last_output


def test_a_hidden_copy_of_the_questions_manifest_asks_the_question():
    item = menu.load_question(QUESTION, 0)
    ((name, text),) = read_script_files(item.broken, item).items()
    view, _ = run(item.broken.text.replace(name, ".a.yaml"), {".a.yaml": text})
    assert Page(view).head["experiment"]["options"]


@pytest.mark.parametrize("cell", [f"{CREATE} --from-env-file=app/.env", "kubectl apply -k app"])
def test_a_hidden_file_is_in_no_record_and_leaves_the_terminal(cell):
    files = {"app/.env": "# crocus\na=tulip", "app/kustomization.yaml": GENERATOR}
    view, journal = run(f"{cell}\ncat app/.env", files)
    assert "kept no copy" in journal.last_output and "is a hidden path" in view.alert
    page = Page(view)
    for line in ("kubectl create configmap b --from-file=app/.env", "kubectl create namespace n"):
        page.ask("type", kind="feed", text=line)
    page.ask("undo")
    stored = str(view.cluster.kubectl("get configmaps -o yaml"))
    assert "tulip" in stored and "crocus" not in stored
    session = view.cluster.terminal_session
    records = [format_cell(journal), journal.screen, session.inputs, page.live.render_still()]
    assert "crocus" not in str(records) and "tulip" not in str(records)
    assert "app/.env" not in session.list_files()


def test_a_folders_hidden_files_are_not_read_unless_they_are_named():
    _, journal = run(f"{CREATE} --from-file=.app -o yaml", {".app/a": "tulip", ".app/.b": "crocus"})
    assert "tulip" in journal.last_output and "crocus" not in journal.last_output
    assert "the folder .app does not include .b." in journal.last_output


def test_the_cells_own_hidden_file_is_used_and_kept():
    cell = f"echo a=rose > .env\n{CREATE} --from-env-file=.env{SHOW}\ncat .env"
    assert run(cell, {".env": "a=tulip"})[1].last_output.count("rose") == 2


@pytest.mark.parametrize(
    ("path", "size", "reason"), [("../a.yaml", 0, "outside"), ("a.yaml", 10**7, "limit of 10 MB")]
)
def test_what_that_release_refused_is_still_refused(path, size, reason):
    _, journal = run(f"kubectl apply -f {path}{SHOW}", {path: pad(size)})
    assert reason in journal.last_output and "tulip" not in journal.last_output


@pytest.mark.skipif(os.name == "nt", reason="needs symbolic links")
@pytest.mark.parametrize(("target", "is_read"), [(".a.yaml", True), ("../a.yaml", False)])
def test_a_link_is_followed_only_inside_the_folder(target, is_read):
    Path("link.yaml").symlink_to(target)
    view, journal = run(f"kubectl apply -f link.yaml{SHOW}", {target: MAP})
    assert ("tulip" in journal.last_output) == is_read
    assert ("not saved" in Page(view).live.render_still()["text/plain"]) == is_read
