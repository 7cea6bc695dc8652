"""The workbench's methods move and describe the tab that is open."""

import re

import pytest

from kubelab import learn, views
from tests.support.boots import fork_settled
from tests.support.page import Page

pytestmark = pytest.mark.slow


def deploy():
    c = fork_settled(3)
    c.run(5)
    c.kubectl("create deployment web --image=nginx --replicas=2")
    return c


def read_saved_text(view, folder):
    svg = views.save_frame(view, folder / "frame.svg").read_text("utf-8")
    return " ".join(re.sub("<[^>]+>", " ", re.sub("</?tspan[^>]*>", "", svg)).split())


@pytest.mark.parametrize(
    ("tab", "size"), [("map", "decision"), ("scheduler", "message"), ("owners", "decision")]
)
def test_the_page_shows_the_step_that_python_takes(tab, size, tmp_path):
    bench = deploy().show().select("tab", tab)
    page, headlines = Page(bench), set()
    for move in (bench.step, bench.step, bench.step, bench.back):
        assert move() is bench and bench.open_tab.by == size
        headline = page.head["sentence"]["what"].rstrip(".")
        assert headline in bench.told and "coredns" not in bench.told
        assert headline in read_saved_text(bench, tmp_path)
        assert "nodes" in bench.frame and "attention" in bench.frame
        headlines.add(headline)
    assert len(headlines) == 3
    page.ask("step")
    assert bench.open_tab.by == "chapter"


@pytest.mark.parametrize("tab", ["map", "etcd", "node"])
def test_the_workbench_tells_the_ending_and_the_action_that_its_tab_shows(tab):
    bench = deploy().show().select("tab", tab).step()
    page = Page(bench)
    for move in (bench.end, bench.replay):
        move()
        assert page.head["sentence"]["what"].rstrip(".") in bench.told


def test_the_why_tab_opens_on_its_answer_and_steps_by_chapter():
    c = fork_settled(3)
    c.kubectl("run bad --image=nosuch")
    c.run(4)
    bench = c.show().select("Pod", "default/bad").select("tab", "why")
    page = Page(bench)
    assert "nosuch cannot be pulled" in page.head["sentence"]["what"]
    for _ in range(3):
        page.ask("step")
    assert page.head["is_at_end"] and not page.head["can_continue"]
    assert bench.back().open_tab.by == "decision"


def test_a_tab_takes_the_steps_of_the_view_on_its_own():
    bench, alone = deploy().show().select("tab", "scheduler"), views.scheduler(deploy())
    for _ in range(4):
        assert bench.step().told == alone.step().told
    assert [one.label for one in bench.end().chapters][:2] == ["Queue", "Filter"]


@pytest.mark.parametrize("tab", ["dns", "request"])
def test_the_cluster_advances_if_a_tab_has_nothing_to_step_through(tab):
    bench, plain = deploy().show().select("tab", tab), deploy().show()
    for _ in range(3):
        assert len(bench.step().cluster.trace) == len(plain.step().cluster.trace)
    bench.back().play().first().mine().replay().end()


def test_a_saved_picture_has_the_headline_of_a_question(tmp_path):
    bench = learn.what_if("scheduler/too-big").guess("c").end()
    headline = Page(bench).head["sentence"]["what"]
    assert headline in bench.told and headline.rstrip(".") in read_saved_text(bench, tmp_path)


def test_a_question_keeps_its_steps_on_the_etcd_tab():
    page = Page(learn.what_if("etcd/delete-key"))
    assert (page.head["tab"], page.head["by"]) == ("etcd", "decision")


def test_a_view_whose_widget_was_closed_gets_another(monkeypatch):
    widgets = pytest.importorskip("ipywidgets")
    pytest.importorskip("anywidget")
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    view = deploy().show()
    view.widget.close()
    assert view._repr_mimebundle_()["text/plain"]
    view.widget.close()
    box = widgets.HBox([view.widget])
    assert box.children[0].comm is not None and view.step().widget.step == view.cursor.event
    view.live.close()
