"""An action after a displayed view begins a new story, however little time has passed."""

import pytest

from kubelab import views
from kubelab.explain.story import find_latest_start
from kubelab.views.core.widgets import widget
from tests.support.boots import fork_settled
from tests.views.core.widgets.notebook import Notebook


@pytest.fixture(params=["live", "embedded", "still", "without anywidget"])
def display(request, monkeypatch):
    """Return a function that displays a view in one of the ways that a notebook can."""
    shown = []
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    if request.param == "still":
        monkeypatch.setenv("KUBELAB_STILL", "1")
    elif request.param == "without anywidget":
        monkeypatch.setattr(widget, "get_widget_class", lambda: None)
    else:
        pytest.importorskip("anywidget")

    def display(view):
        shown.append(view)
        return view.widget if request.param == "embedded" else view._repr_mimebundle_()

    yield display
    for view in shown:
        if view.live:
            view.live.close()


def begins_story(c, name):
    """Create a ConfigMap, which takes almost no time, and check whether that began a story."""
    size = len(c.trace)
    c.kubectl(f"create configmap {name}")
    c.settle()
    return find_latest_start(c) > size


def test_only_a_display_divides_quick_commands(display):
    c = fork_settled(nodes=2)
    assert [begins_story(c, "a"), begins_story(c, "b")] == [True, False]
    repr(views.etcd(c))
    assert not begins_story(c, "c")
    display(views.etcd(c))
    assert [begins_story(c, "d"), begins_story(c, "e")] == [True, False]
    assert find_latest_start(c.fork()) == find_latest_start(c)


def test_a_rewind_drops_only_the_later_displays(display):
    c = fork_settled(nodes=2)
    begins_story(c, "a")
    before = len(c.trace)
    begins_story(c, "b")
    displayed = len(c.trace)
    display(views.etcd(c))
    begins_story(c, "c")
    c.rewind(displayed)
    assert begins_story(c, "d")
    c.rewind(before)
    assert not any(begins_story(c, name) for name in "efgh")
    assert len(c.trace) > displayed


def test_a_display_leaves_the_trace_alone(display):
    c, twin = fork_settled(nodes=2), fork_settled(nodes=2)
    for name, view in zip("abc", (views.etcd, views.scheduler, views.dns), strict=True):
        for cluster in (c, twin):
            cluster.kubectl(f"run {name} --image=nginx")
        display(view(c))
    assert list(c.trace) == list(twin.trace) and c.now == twin.now


def test_a_fault_belongs_to_the_cell_that_injects_it(display):
    c = fork_settled(nodes=2)
    begins_story(c, "a")
    start = find_latest_start(c)
    c.faults.stop("scheduler")
    display(views.etcd(c))
    c.run(1)
    assert find_latest_start(c) == start


def test_each_cell_tells_its_own_write(monkeypatch):
    pytest.importorskip("anywidget")
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    with Notebook(fork_settled(nodes=2)) as notebook:
        first = notebook.run('k("create configmap a"); c.settle()', "views.architecture(c)")
        second = notebook.run('k("create secret generic b"); c.settle()', "views.architecture(c)")
        assert "ConfigMap a" in first.press("replay").text
        assert "Secret b" in second.press("replay").text
        assert "ConfigMap" not in str(second.head["chapters"])
