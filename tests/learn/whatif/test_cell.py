"""`%%experiment` asks a question if its cell has the question's commands, and else runs them."""

import pytest

from kubelab import Cluster
from kubelab.learn.packs.course import CORE_FOLDER
from kubelab.learn.packs.loading.lesson_file import OPENED
from kubelab.learn.packs.playing.stage import Stage
from kubelab.learn.whatif import experiment
from kubelab.learn.whatif.cell import open_cell
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.exports import still
from tests.learn.core.lesson import tell
from tests.support.page import Page

pytestmark = pytest.mark.slow

BIG = (CORE_FOLDER / "scheduler" / "big.yaml").read_text()
APPLY = "kubectl apply -f manifests/mine.yaml"
QUESTION = """\
kind: Question
title: What if I scale?
ask: web has some pods. How many are there afterward?
start: {nodes: 1, with: {dns: false}, do: kubectl apply -f web.yaml}
then: |
  ! kubectl get configmap missing
  skip 5s
  kubectl scale deployment web --replicas=2
  settle
options:
- {say: One, when: {kubectl: get pods -o name, count: 1}}
- {say: Two, when: {kubectl: get pods -o name, count: 2}}
"""
COMMANDS = "kubectl get configmap missing\nkubectl scale deployment web --replicas=2"
WEB = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: main, image: nginx}]}
"""


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "manifests").mkdir()
    (tmp_path / "manifests/mine.yaml").write_text(BIG)
    return tmp_path


@pytest.fixture
def own_lesson(folder):
    (folder / "lesson.yaml").write_text("kind: Lesson\nformat: 1\nid: scheduler\ntitle: Mine\n")
    (folder / "too-big.yaml").write_text(QUESTION)
    (folder / "web.yaml").write_text(WEB)
    yield
    OPENED.clear()


def finish(page):
    page.ask("finish")
    while page.head["searching"]:
        page.ask("finish")
    return page.head["experiment"]


@pytest.mark.parametrize(
    "text",
    [
        APPLY,
        f"# Mine\r\n  {APPLY.replace('-f ', '-f=./')}  # big\r\n\r\n",
        f"{APPLY}\nsettle",
        "$ k\tapply \\\n -f 'manifests/mine.yaml'",
    ],
)
def test_the_same_commands_and_files_get_the_verdict_however_they_are_saved(folder, text):
    saved = f"# A comment\n{BIG}".replace("\n", "\r\n").encode("utf-8-sig")
    (folder / "manifests/mine.yaml").write_bytes(saved)
    page = Page(open_cell("scheduler/too-big", text))
    assert "mine.yaml" in page.head["console"]["preview"]
    tell(page)
    assert "It waits" in page.head["experiment"]["answer"]
    page.ask("type", kind="feed", text="cat manifests/mine.yaml")
    assert "kind: Pod" in get_journal(page.live.view.cluster).last_output


@pytest.mark.parametrize("name", ["big-pod", "other"])
def test_an_edited_file_shows_what_happens_without_a_verdict(folder, name):
    text = WEB[WEB.index("    spec: {") :].strip()
    pod = f"apiVersion: v1\nkind: Pod\nmetadata: {{name: {name}}}\n{text}\n"
    (folder / "manifests/mine.yaml").write_text(pod)
    page = Page(open_cell("scheduler/too-big", APPLY))
    assert page.head["alert"] == experiment.EDITED_NOTE and page.head["experiment"] == {}
    assert finish(page) == {}
    node = page.live.view.cluster.get("pod", name)["spec"]["nodeName"]
    assert name in page.head["sentence"]["text"] and node in page.head["sentence"]["text"]


def test_a_failing_command_shows_kubectls_error():
    page = Page(open_cell("scheduler/too-big", "kubectl apply -f lost.yaml"))
    assert '"lost.yaml" does not exist' in page.head["console"]["output"]
    assert "line 2 of this cell: there is no lost.yaml in the notebook's" in page.head["alert"]
    assert finish(page) == {}


@pytest.mark.parametrize(
    ("id", "text", "message"),
    [
        ("", APPLY, "takes the ID of one question"),
        ("scheduler/to-big", APPLY, "did you mean 'scheduler/too-big'"),
        ("scheduler/too-big", "for n in 1; do\n ls\n ls )\ndone", "^In line 4 .* syntax error"),
        pytest.param("scheduler/too-big", "ls \\\n" * 999, "limited to 200 lines", id="long"),
        ("cka/refused", APPLY, "is not a question"),
        ("scheduler/too-big", f"{APPLY}\nkubctl get pods", "3.*did you mean `kubectl`"),
        ("scheduler/too-big", "\n\nkubectl get pods | | wc", "^In line 4 .* syntax error"),
        ("scheduler/too-big", "ls\ncat <<END\na", "^In line 3 .* only END"),
        ("scheduler/too-big", "ls\n\u200bkubectl get pods", "^In line 3 .* zero width space"),
        ("scheduler/too-big", "echo 'a\u2019\nls", "^In line 2 .* right single quotation mark"),
        ("scheduler/too-big", "ls\nstop $follower2", "^In line 3 .* etcd has no follower2"),
    ],
)
def test_an_invalid_cell_says_what_is_wrong(id, text, message):
    with pytest.raises((LookupError, ValueError), match=message):
        open_cell(id, text)


def test_a_teachers_question_wins_and_its_waits_and_failures_need_no_marks(own_lesson):
    page = Page(open_cell("scheduler/too-big", COMMANDS))
    tell(page, "b")
    assert page.head["experiment"]["answer"] == "Two"
    page = Page(open_cell("scheduler/too-big", COMMANDS.replace("=2", "=3")))
    assert finish(page) == {} and len(page.live.view.cluster.list("Pod", "default")) == 3
    page = Page(Cluster().show())
    page.select("question", "scheduler/too-big")
    assert "big-pod" in page.head["sentence"]["text"]


def test_a_start_is_built_once_until_its_files_change(own_lesson, folder, monkeypatch):
    built = []
    monkeypatch.setattr(experiment, "_starts", {})
    monkeypatch.setattr(experiment, "Stage", lambda *args: built.append(1) or Stage(*args))
    first = Page(open_cell("scheduler/too-big", COMMANDS))
    story = tell(first)
    assert tell(Page(open_cell("scheduler/too-big", COMMANDS))) == story and len(built) == 1
    (folder / "web.yaml").write_text(WEB.replace("nginx", "httpd"))
    assert "httpd" in open_cell("scheduler/too-big", COMMANDS).cluster.kubectl("get deploy -o wide")


def test_a_reader_without_a_kernel_sees_the_question_and_its_picture_but_no_answer():
    state = open_cell("scheduler/too-big", APPLY).state()
    html = still.render_html(state)
    assert "What will happen" in html and "<img" in html and html.count("<li>") == 4
    assert "- It waits, and the other pods stay" in still.render_text(state)


def test_a_cell_that_only_looks_does_not_show_the_last_write_of_the_setup():
    view = open_cell("etcd/leader-dies", "etcdctl member list")
    assert "Your write" not in Page(view).head["sentence"]["what"]
