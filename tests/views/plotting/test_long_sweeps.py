"""A sweep's progress line, and what an interrupt leaves."""

from __future__ import annotations

import io
import subprocess
import sys
from unittest.mock import Mock

import pytest

from kubelab import Cluster
from kubelab.learn.grading.notebooks import make_cell_runner
from kubelab.views.comparing import sweep_progress
from tests.project.test_examples import BLOCK
from tests.support.boots import fork_settled
from tests.support.tidy import ROOT


@pytest.fixture
def wait(monkeypatch):
    """A change that takes its value in real seconds, without waiting for them."""
    waits = []
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    monkeypatch.setattr(sweep_progress, "monotonic", lambda: sum(waits))
    return lambda _, seconds: waits.append(seconds)


def use_terminal(monkeypatch):
    terminal = io.StringIO()
    terminal.isatty = lambda: True
    monkeypatch.setattr(sys, "stderr", terminal)
    return terminal


def test_a_terminal_shows_the_run_and_the_time_left_after_two_seconds(wait, monkeypatch):
    terminal, c = use_terminal(monkeypatch), fork_settled(1, dns=False)
    c.sweep(wait, [0.9, 0.9], 0)
    assert terminal.getvalue() == ""
    c.sweep(wait, [1] * 5, 0)
    assert terminal.getvalue().split("\r\x1b[K") == [
        "",
        "Sweep: run 3 of 5, about 3 s left",
        "Sweep: run 4 of 5, about 2 s left",
        "Sweep: run 5 of 5, about 1 s left",
        "",
    ]


def test_the_line_appears_and_stays_true_during_a_long_run(wait, monkeypatch):
    terminal, shown = use_terminal(monkeypatch), []

    def change(fork, seconds):
        wait(fork, seconds)
        fork.kubectl("create deployment web --image=nginx --replicas=20")
        fork.settle()
        shown.append(terminal.getvalue().split("\r\x1b[K")[-1])

    with pytest.raises(ZeroDivisionError):
        fork_settled(1, dns=False).sweep(
            change, [10, 100, 1, 1], 0, measure=lambda _: 1 / (2 - len(shown))
        )
    assert shown == ["Sweep: run 1 of 4", "Sweep: run 2 of 4, about 20 s left"]
    assert terminal.getvalue().endswith("\x1b[Kkubelab: the sweep stopped at seconds = 100.\n")


@pytest.mark.parametrize("is_stored", [False, True])
def test_a_stored_lesson_gets_no_output_however_slow_the_machine_is(wait, monkeypatch, is_stored):
    ipython, c = Mock(), fork_settled(1, dns=False)
    if is_stored:
        monkeypatch.setenv("KUBELAB_STILL", "1")
    monkeypatch.setitem(sys.modules, "IPython", ipython)
    c.sweep(wait, [5, 5], 0)
    display = ipython.display.display
    assert display.called != is_stored
    if not is_stored:
        # nbval compares the first version of an output, and a saved notebook has the last.
        updates = [call.args[0] for call in display.return_value.update.call_args_list]
        assert updates == [{"text/plain": "Sweep: run 2 of 2, about 5 s left"}, {}]
        assert display.call_args.args == ({},)


def test_piped_output_has_no_progress(wait, capsys):
    fork_settled(1, dns=False).sweep(wait, [5, 5], 0)
    assert tuple(capsys.readouterr()) == ("", "")


def test_the_grader_shows_no_progress(wait, monkeypatch):
    # The grader would start a shell, which would outlive this test.
    for module in ("IPython", "IPython.core.interactiveshell"):
        monkeypatch.setitem(sys.modules, module, None)
    terminal, c = use_terminal(monkeypatch), fork_settled(1, dns=False)
    make_cell_runner({"c": c, "wait": wait})("c.sweep(wait, [5, 5], 0)")
    assert terminal.getvalue() == ""


@pytest.mark.parametrize("place", ["change", "measure"])
def test_an_interrupt_leaves_the_finished_runs(place):
    c, calls = fork_settled(1, dns=False), []

    def count(*_):
        calls.append(None)
        if len(calls) == 6:
            raise KeyboardInterrupt

    def change(fork, size):
        fork.kubectl(f"create deployment web --image=nginx --replicas={size}")
        return count() if place == "change" else None

    options = {"seeds": 3, "measure": count if place == "measure" else None}
    with pytest.raises(KeyboardInterrupt, match="5 of 9 runs had finished") as raised:
        c.sweep(change, [1, 2, 3], 3, **options)
    names = {"Cluster": Cluster}
    exec(str(raised.value).partition("write ")[2], names)
    runs = names["runs"]
    assert runs.to_records() == c.sweep(change, [1, 2], 3, **options).to_records()[:5]
    assert "of 2 to 3 runs" in str(runs)
    pytest.importorskip("matplotlib")
    assert [line.get_ydata()[-1] for line in runs.chart("Ready").axes[0].lines] == [1, 2]


@pytest.mark.parametrize(
    ("values", "message"), [([2, 3], "1 of 2 runs had finished"), ([3, 2], "")]
)
def test_after_an_interrupt_of_nested_sweeps_the_message_is_about_the_outer_one(values, message):
    def stop_at_three(_, number):
        if number == 3:
            raise KeyboardInterrupt

    def change(fork, last):
        fork.sweep(stop_at_three, range(last + 1), 0)

    with pytest.raises(KeyboardInterrupt) as raised:
        fork_settled(1, dns=False).sweep(change, values, 0)
    assert str(raised.value).partition(".")[0] == message
    assert [row.value for row in Cluster.get_interrupted_sweep()] == values[: values.index(3)]


@pytest.mark.sweep
@pytest.mark.native
def test_the_recipe_for_several_cores_gives_the_records_of_one_sweep(tmp_path):
    page = (ROOT / "docs/reference/experiments.md").read_text("utf-8")
    (code,) = [block["code"] for block in BLOCK.finditer(page) if "ProcessPool" in block["code"]]
    (tmp_path / "recipe.py").write_text(code, "utf-8")
    # macOS and Windows start their processes in this way, which is the most demanding.
    start = "import multiprocessing, runpy; multiprocessing.set_start_method('spawn'); "
    command = [sys.executable, "-c", start + "runpy.run_path('recipe.py', run_name='__main__')"]
    printed = subprocess.check_output(command, cwd=tmp_path, text=True, timeout=300)
    names = {"__name__": "recipe"}
    exec(code, names)
    assert printed.splitlines() == list(map(str, names["measure_values"]([1, 2, 5, 10])))
