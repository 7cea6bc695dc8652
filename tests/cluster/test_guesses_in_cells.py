"""A cell that runs twice, or a guess about a view, fails with advice on what to write."""

import pickle
import traceback

import pytest

from kubelab import KubectlError, views
from kubelab.tools.kubectl.leftovers import ADVICE
from tests.support.boots import fork_settled

CREATE = "c.kubectl('create deployment web --image=nginx --replicas={}')"
EXISTS = 'error: failed to create deployment: deployments.apps "web" already exists'


@pytest.fixture
def c():
    return fork_settled(nodes=2)


@pytest.fixture
def run(c, monkeypatch):
    """Return a function that runs a cell with an ID, and returns its exception."""
    ipython = pytest.importorskip("IPython")
    config = pytest.importorskip("traitlets.config").Config(HistoryManager={"enabled": False})
    shell = ipython.InteractiveShell(config=config, user_ns={"c": c})
    monkeypatch.setattr(ipython, "get_ipython", lambda: shell)
    yield lambda code, cell: shell.run_cell(f"{code}\npass", cell_id=cell).error_in_exec
    shell.restore_sys_module_state()


@pytest.mark.parametrize("cell", ["first", None])
def test_an_edited_cell_is_told_how_to_run_again(c, run, cell):
    assert run(CREATE.format(2), cell) is None
    error = run(CREATE.format(3), cell)
    for one in error, pickle.loads(pickle.dumps(error)):
        assert str(one) == EXISTS and one.stderr == f"{EXISTS}\n"
        assert one._render_traceback_() == [EXISTS, ADVICE] and one.__notes__ == [ADVICE]
    assert c.get("deployment/web")["spec"]["replicas"] == 2


def test_a_conflict_with_another_cell_or_within_one_run_is_no_leftover(run):
    shown = [
        EXISTS,
        "kubelab: This command only creates, and has not changed the existing object. "
        "Use `kubectl edit deployment web`, or delete it first.",
    ]
    assert run(f"{CREATE.format(2)}; {CREATE.format(3)}", "first")._render_traceback_() == shown
    for _ in range(2):
        assert run(CREATE.format(3), "second")._render_traceback_() == shown


def test_a_script_gets_the_output_in_its_traceback(c):
    c.kubectl("run shell --image=busybox -- sleep infinity")
    c.settle()
    with pytest.raises(KubectlError, match=r"^command terminated with exit code 3") as failure:
        c.kubectl("exec shell -- sh -c 'echo full; exit 3'")
    text = "".join(traceback.format_exception(failure.value))
    assert str(failure.value) == "command terminated with exit code 3"
    assert "the command printed:\nfull\n" in text


@pytest.mark.parametrize(
    ("name", "advice"),
    [
        ("save", "save_frame"),
        ("savefig", "save_frame"),
        ("to_png", "save_frame"),
        ("layout", "view.widget"),
    ],
)
def test_a_guessed_method_of_a_view_leads_to_the_real_one(c, name, advice):
    with pytest.raises(AttributeError, match=advice):
        getattr(views.scheduler(c), name)


@pytest.mark.parametrize("container", ["HBox", "VBox", "Tab"])
def test_a_container_asks_for_the_widget(c, container):
    widgets, traitlets = pytest.importorskip("ipywidgets"), pytest.importorskip("traitlets")
    for view in views.scheduler(c), c.show():
        with pytest.raises(traitlets.TraitError, match=r"write view\.widget") as failure:
            getattr(widgets, container)([view])
        assert "\n" not in str(failure.value)
