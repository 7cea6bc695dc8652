"""A URL that a person types in a notebook is downloaded and recorded. Nothing else downloads."""

import json
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from kubelab import Cluster, learn, views
from kubelab.api import links
from kubelab.api.formats import manifests
from kubelab.learn.packs import packs
from kubelab.learn.playground import old_links
from kubelab.learn.playground.session import Playground
from kubelab.learn.tasks import actions, attempts
from kubelab.learn.whatif.cell import open_cell
from kubelab.network.plugin_manifests import CALICO_URL
from kubelab.tools.terminal import downloads
from kubelab.tools.terminal.session import TerminalSession
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.dashboard_view.served import ServedPage
from tests.learn.tasks.test_session import type_in_playground
from tests.learn.whatif.test_notebook_files import TASK, list_copies, read_values, type_line
from tests.support.page import Page
from tests.views.core.controls.test_controls import read_state

FLANNEL_URL = "https://github.com/flannel-io/flannel/releases/latest/download/kube-flannel.yml"
pytestmark = [pytest.mark.slow, pytest.mark.native]


def build_manifest(name="a", value="first"):
    return f"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {name}\ndata:\n  v: {value}\n"


class Handler(BaseHTTPRequestHandler):
    """Serves the server's `pages`, and hangs up on one that is None."""

    def do_GET(self):
        self.server.requests.append(self.path)
        body = self.server.pages.get(self.path, b"")
        if body is not None:
            status = 200 if self.path in self.server.pages else 404
            self.send_response(302 if self.path == "/moved" else status)
            self.send_header("Location", "/a")
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *args):
        pass


@pytest.fixture(autouse=True)
def server(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "kubelab-progress.json"))
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        server.url, server.requests = f"http://127.0.0.1:{server.server_port}", []
        server.apply = f"kubectl apply -f {server.url}/a"
        server.pages = {path: build_manifest(path[-1]).encode() for path in ("/a", "/b", "/.x/b")}
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture(scope="module")
def settled():
    cluster = Cluster(nodes=1)
    cluster.kubectl("run tools --image=bitnami/kubectl --command -- sleep infinity")
    cluster.settle()
    return cluster


@pytest.fixture
def c(settled):
    return settled.fork()


@pytest.fixture
def page(c):
    return Page(c.show())


@pytest.mark.parametrize(
    ("lines", "names"),
    [
        (["$ k create --filename=URL/moved"], "a"),
        (["kubectl apply \\", "-f 'URL/a'"], "a"),
        (["k apply -f URL/a,own.yaml -fURL/b"], "a b own"),
        (["for n in a b; do k apply -f URL/$n; done"], "a b"),
        (["alias ka='kubectl apply -f'", "ka URL/a"], "a"),
        (["k apply -f URL/a -f URL/b", "k delete -f URL/a"], "b"),
        (["ls ~/.ssh\nsed -i s/a/b/ run.sh\nk apply -f URL/a"], "a"),
        (["k exec -it tools -- sh\nexit 0\nk apply -f URL/a"], "a"),
        (["ssh node-1\nexit\nk apply -f URL/a"], "a"),
    ],
)
def test_a_typed_url_is_downloaded_and_announced(page, c, server, tmp_path, lines, names):
    (tmp_path / "own.yaml").write_text(build_manifest("own"))
    output = [type_line(page, line.replace("URL", server.url)) for line in lines][-1]
    assert sorted(read_values(c)) == names.split()
    assert f"kubelab: downloaded {server.url}/" in output


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_download_is_recorded_again_only_if_it_has_changed(page, c, server, encoding):
    type_line(page, server.apply)
    type_line(page, server.apply)
    assert len(list_copies(c)) == 1
    server.pages["/a"] = build_manifest(value="café").replace("\n", "\r\n").encode(encoding)
    type_line(page, server.apply)
    assert read_values(c) == {"a": "café"}
    del server.pages["/a"]
    assert "server reported 404 Not Found" in type_line(page, server.apply)


@pytest.mark.parametrize(
    "body",
    [
        b"",
        b"<p>private",
        b'{"private": 1}',
        b"\xffprivate",
        b"a: [private",
        b"[" * 5000,
        f"{build_manifest()}---\nprivate: 1".encode(),
    ],
    ids=range(7),
)
def test_anything_but_kubernetes_objects_is_discarded(page, c, server, body):
    server.pages["/a"] = body
    output = type_line(page, server.apply)
    assert "not a valid manifest" in output and "private" not in output
    assert not list_copies(c) and not read_values(c)


def test_a_syntax_error_in_a_raw_manifest_is_reported_with_its_line(page, c, server):
    server.pages["/a"] = build_manifest().replace("  name", "\tname").encode()
    output = type_line(page, server.apply)
    assert "yaml: line 4: " in output and "raw YAML" not in output and not list_copies(c)


def test_downloads_are_limited(page, c, server, monkeypatch):
    output = type_line(page, f"for n in {{1..22}}; do k apply -f {server.url}/$n; done")
    assert "limited to 20 URLs" in output and len(server.requests) == 20
    server.pages["/large"] = b"#" * (manifests.MAX_MANIFEST_BYTES + 1)
    assert "limit of 10 MB" in type_line(page, f"k apply -f {server.url}/large")
    monkeypatch.setattr(manifests, "MAX_MANIFEST_BYTES", len(build_manifest()) + 1)
    assert list(c.terminal_session.read_notebook_files(f"{server.apply},{server.url}/b")) == [
        f"{server.url}/a"
    ]


def test_the_downloads_of_a_task_fit_into_a_hand_in(server):
    for path in ("/a", "/b"):
        server.pages[path] += b"#" * (downloads.MAX_TASK_BYTES // 2)
    task = learn.challenge(TASK)
    page = Page(task.view)
    assert "created" in type_line(page, server.apply)
    assert "unchanged" in type_line(page, server.apply)
    assert "a task is limited to 1 MB" in type_line(page, f"k apply -f {server.url}/b")
    assert len(json.dumps(attempts.build_output([TASK]))) < downloads.MAX_TASK_BYTES


def test_a_paste_that_may_have_logged_in_says_how_to_download(page, server):
    assert "Enter the command by itself" in type_line(page, f"ssh node-1 true\n{server.apply}")
    assert "created" in type_line(page, server.apply)


def test_the_playground_offers_the_paste_box_once(server):
    playground = Playground(Cluster(1))
    playground.on_reset()
    playground.on_open()
    updates = [playground.on_terminal("feed", [server.apply]), playground.on_tick(1)]
    updates += [playground.on_terminal("feed", ["k apply -f none.yaml"]), playground.on_tick(1)]
    assert sum(update["offers_paste"] for update in updates) == 1


def test_undo_redo_and_the_copied_cell_need_no_network(server):
    c = Cluster(nodes=1)
    page = Page(c.show())
    type_line(page, f"{server.apply} -f {server.url}/.x/b")
    page.ask("undo")
    assert not read_values(c)
    page.ask("redo")
    variables = {}
    exec(page.ask("copy")["cell"], variables)
    assert read_values(variables["c"]) == read_values(c) == {"a": "first", "b": "first"}
    assert read_state(variables["c"]) == read_state(c) and server.requests == ["/a", "/.x/b"]


@pytest.mark.parametrize("in_workbench", [True, False])
def test_a_task_is_reopened_and_graded_without_the_network(server, in_workbench):
    open_task = learn.challenge if in_workbench else learn.practice
    task = open_task(TASK)
    page = Page(task.view) if in_workbench else None
    enter = (lambda line: type_line(page, line)) if in_workbench else task.run_commands
    start = len(task.cluster.trace)
    enter(server.apply)
    task.cluster.rewind(start)
    enter(server.apply)
    enter(f"k apply -f {server.url}/later")
    server.requests.clear()
    output = attempts.build_output([TASK])
    (attempt,) = attempts.read_notebook(json.dumps({"cells": [{"outputs": [{"data": output}]}]}))
    replayed = attempts.replay(attempt, *packs.resolve_location(TASK)).stage.cluster
    assert read_values(replayed) == read_values(open_task(TASK).cluster) == {"a": "first"}
    assert not server.requests


def test_the_terminal_widget_downloads(c, server):
    terminal = views.terminal(c)
    terminal.handle({"type": "line", "text": server.apply})
    assert "kubelab: downloaded" in terminal.handle({"type": "tick", "seconds": 1})["output"]
    assert read_values(c) == {"a": "first"}


@pytest.mark.parametrize(
    "lines",
    [
        ["cat > run.sh <<EOF\nkubectl apply -f URL\nEOF", "bash run.sh", ". run.sh"],
        ["sh -c 'kubectl apply -f URL'", "echo URL | xargs kubectl apply -f"],
        ["U=URL", "k apply -f $U", "k apply -f URL?$HOME", "k apply -f $(echo URL)"],
        ["alias ls='kubectl apply -f URL'", "ls"],
        ["echo 'resources: [URL]' > kustomization.yaml", "k apply -k .", "k apply -k URL"],
        ["k exec tools -- kubectl apply -f URL", "k exec -it tools -- sh", "kubectl apply -f URL"],
        ["k exec -it tools -- sh\nkubectl apply -f URL"],
        ["ssh node-1 kubectl apply -f URL", "ssh node-1\nkubectl apply -f URL"],
        ["ssh -i key node-1  # log in\nkubectl apply -f URL"],
        ["ssh node-1\nsudo -i\nexit\nkubectl apply -f URL"],
        ["k exec --stdin --tty tools -- sh\nkubectl apply -f URL"],
        ["k run -it box --image=busybox\nkubectl apply -f URL"],
        ["curl URL", "wget URL", "k create cm a --from-file=URL", "# kubectl apply -f URL"],
    ],
)
def test_only_a_url_that_the_typed_line_gives_to_kubectl_counts(page, c, server, lines):
    for line in lines:
        page.ask("type", kind="feed", text=line.replace("URL", f"{server.url}/a"))
    assert not server.requests and not read_values(c)


def test_scripts_controls_replays_and_links_download_nothing(c, server):
    journal, refusal = get_journal(c), "was not downloaded"
    assert refusal in c.terminal(server.apply)
    assert refusal in journal.run([server.apply], keeps_failure=True)
    actions.repeat_actions(journal, [json.dumps(["feed", server.apply])])
    old_links.send_command(c.show(), {"command": "type", "kind": "feed", "text": server.apply})
    assert journal.screen.count(refusal) == 3
    session = TerminalSession(c)
    session.replay([(0, "line", server.apply)], 10**9)
    assert refusal in session.poll().output
    assert refusal in open_cell("tour/deploy", server.apply).alert
    assert not server.requests


def test_the_playground_its_links_and_the_dashboard_download_nothing(c, server):
    playground = Playground(Cluster(1))
    playground.on_reset()
    assert "Anything, as YAML" in type_in_playground(playground, server.apply)
    restored = Playground(Cluster(1)).on_restore(playground.on_state())
    assert "was not downloaded" in restored["output"]
    request = {"command": "type", "kind": "feed", "text": server.apply}
    assert "was not downloaded" in str(ServedPage(c, "a", TerminalSession).handle(request, str))
    assert not server.requests


def test_a_network_plugin_keeps_its_stand_in(page, monkeypatch):
    monkeypatch.setattr(links, "download", lambda *_: pytest.fail("tried to download"))
    for url in (CALICO_URL, FLANNEL_URL):
        assert "built-in stand-in" in type_line(page, f"k apply --dry-run=client -f {url}")


@pytest.mark.parametrize("place", ["offline", "site", "dashboard"])
def test_the_paste_box_is_offered_instead(page, c, server, monkeypatch, place):
    server.pages["/a"] = None
    monkeypatch.setattr(downloads, "IS_IN_BROWSER", place == "site")
    page.live.in_notebook = place != "dashboard"
    refusal = page.ask("type", kind="feed", text=server.apply)["refusal"]
    assert refusal["offers"][0][0] == "Paste a manifest"
    form = page.ask(**refusal["request"])["form"]
    assert form["label"] in get_journal(c).last_output
    assert page.use(form["name"], {"text": build_manifest()}) == ""
    assert read_values(c) == {"a": "first"} and bool(server.requests) == (place == "offline")
