"""Long waits, internal errors, and the etcd tab after its members or its data have changed."""

from dataclasses import replace

import pytest

from kubelab import Cluster, learn, views
from kubelab.views.core.controls import long_wait
from tests.support.page import Page
from tests.views.core.controls.test_controls import read_state

pytestmark = pytest.mark.slow


class AlertedPage(Page):
    def send(self, message):
        super().send({key: value for key, value in message.items() if key != "alert"})


@pytest.fixture
def c():
    c = Cluster(nodes=1)
    c.settle()
    return c


def run_copied_cell(page, more=""):
    scope = {}
    exec(f"{page.ask('copy')['cell']}\n{more}", scope)
    return scope


@pytest.fixture
def waiting(c, monkeypatch):
    monkeypatch.setattr(long_wait, "FIRST_SLICE_EVENTS", 100)
    monkeypatch.setattr(long_wait, "SLICE_EVENTS", 300)
    page = Page(c.show())
    page.ask("type", kind="feed", text="kubectl run web --image=nginx")
    page.ask("type", kind="feed", text="skip 6m")
    assert page.head["is_waiting"] and page.head["console"]["output"].endswith(" of 360 s")
    return page


def test_the_history_lists_a_long_wait_as_it_was_typed(waiting):
    while waiting.head["is_waiting"]:
        waiting.ask("wait")
    waiting.ask("type", kind="feed", text="history | grep '  skip' | head -1")
    assert waiting.head["console"]["output"].split(maxsplit=1) == ["2", "skip 6m"]


def test_a_wait_in_slices_is_the_same_as_its_command(c, waiting):
    while waiting.head["is_waiting"]:
        waiting.ask("wait")
    assert '"skip 6m"' in waiting.ask("copy")["cell"]
    assert read_state(run_copied_cell(waiting)["c"]) == read_state(c)


def test_a_stopped_wait_keeps_its_time_and_is_one_action(c, waiting):
    waiting.ask("wait")
    waiting.ask("stop")
    now = c.now
    waiting.ask("wait")
    assert waiting.head["console"]["output"].startswith("Stopped after")
    assert run_copied_cell(waiting)["c"].now == c.now == now
    assert waiting.head["console"]["undo"] == "skip 6m"
    waiting.ask("undo")
    assert c.now < now and waiting.head["console"]["undo"].startswith("kubectl run")


def test_a_cell_ends_a_wait(c, waiting):
    c.run(1)
    now = c.now
    waiting.ask("wait")
    assert (c.now, waiting.head["is_waiting"]) == (now, False)


def test_a_copied_cell_leaves_no_output_behind(c):
    page = Page(c.show())
    page.ask("type", kind="feed", text="kubectl get pods -w")
    page.ask("type", kind="interrupt")
    assert run_copied_cell(page, "out = c.terminal('echo next')")["out"] == "next\n"


def test_an_internal_error_says_so_and_leaves_the_other_controls_working(c):
    page = AlertedPage(c.show())
    page.select("tab", "etcd")
    view = page.live.view
    view.kind = replace(view.kind, frame=lambda *_: {}["revision"])
    page.select("tab", "map")
    page.select("tab", "etcd")
    assert "internal error in kubelab (KeyError: 'revision')" in page.head["alert"]
    assert page.head["tab"] == "etcd"
    page.ask("type", kind="feed", text="kubectl create configmap a")
    assert page.head["console"]["output"] == "configmap/a created"
    page.ask("undo")
    assert page.head["console"]["redo"]
    assert page.use("add-node") == "" and len(c.list("node")) == 2
    page.select("tab", "map")
    assert (page.head["tab"], page.head["alert"]) == ("map", "")


@pytest.mark.parametrize("flags", ["", "--bump-revision 1000000 --mark-compacted"])
def test_the_past_and_the_new_writes_can_be_read_after_a_restore(flags):
    c = learn.what_if("etcd/restore", tabs=False).cluster
    before, revision = len(c.trace), c.revision
    c.terminal(f"""
        ssh control-plane
        etcdutl snapshot restore /opt/backup.db --data-dir /var/lib/restored {flags}
        sed -i 's#/var/lib/etcd#/var/lib/restored#' /etc/kubernetes/manifests/etcd.yaml
        exit
        sleep 20
        etcdctl put /registry/new value
    """)
    assert c.moment().get("Deployment", "web")["spec"]["replicas"] == 2
    past = c.at(event=before)
    assert (past.revision, past.get("Deployment", "web")["spec"]["replicas"]) == (revision, 4)
    view = views.etcd(c)
    assert "/registry/new" in str(view.frame)
    for event in range(before - 300, len(c.trace), 150):
        assert view.jump(event).picture().pieces
