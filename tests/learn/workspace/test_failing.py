"""A failing cell shows a one-sentence message if the learner can fix the error."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from kubelab import Cluster, learn
from kubelab.learn.predictions import experiments
from kubelab.learn.workspace import errors

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def c():
    return Cluster(1, dns=False)


@pytest.mark.parametrize(
    ("cell", "words"),
    [
        (
            "\nprint(shop.now)",
            "line 2 of this cell: 'shop' is not defined yet. Next: run the cells",
        ),
        ("c.apply('wbe.yaml')", 'line 1 of this cell: the path "wbe.yaml" does not exist.'),
        ("c.faults.stop_node('node-9')", "there is no node 'node-9'; there are: node-1"),
        ("c.etcd.range(b'x', revision=9999)", "etcdserver: mvcc: required revision is a future"),
        ("c.aply('web.yaml')", "Cluster has no attribute 'aply'; did you mean 'apply'?"),
        (
            "c.pods()",
            "line 1 of this cell: a cluster has no 'pods'; write c.list('pods') for all "
            "namespaces, or c.list('pods', 'default').",
        ),
        ("c.get('node/node-1').spec", "line 1 of this cell: an object is a dictionary; write"),
        ("c.get_services()", "write c.list('services')"),
        ("c.run('x')", "line 1 of this cell: seconds must be a number, got 'x'."),
        ("c.apply(3)", "an argument has the wrong type: manifest must be a path, a YAML string"),
        ("1 / 0", ""),
        ("{}['x']", ""),
        ("def f():\n    print(late)\n    late = 1\nf()", ""),
    ],
)
def test_usage_errors_are_shortened_but_learner_bugs_keep_their_traceback(c, cell, words):
    with pytest.raises(Exception) as caught:
        exec(compile(cell, "<cell>", "exec"), {"c": c})
    trace = caught.value.__traceback__.tb_next
    said = errors.explain_error(caught.value, trace)
    assert words in said and bool(words) == bool(said)


def test_extension_shows_only_the_message_of_a_failed_cell():
    shells = pytest.importorskip("IPython.core.interactiveshell")
    shell, shown = shells.InteractiveShell(), []
    shell._showtraceback = lambda kind, error, lines: shown.append(lines)
    shell.run_line_magic("load_ext", "kubelab")
    result = shell.run_cell("print(shop.now)")
    assert not result.success and len(shown) == 1
    assert shown[0][0].startswith("In line 1 of this cell: 'shop' is not defined yet.")


def test_extension_can_be_loaded_twice_silently(capsys):
    shells = pytest.importorskip("IPython.core.interactiveshell")
    shell = shells.InteractiveShell.instance()
    for _ in range(2):
        assert shell.run_cell("%load_ext kubelab").success
    assert capsys.readouterr().out == ""
    shells.InteractiveShell.clear_instance()


@pytest.mark.parametrize("line", ["kubectl get pods", "$ kubectl get pods", "k get pods"])
def test_a_command_without_a_percent_sign_is_corrected(line):
    shells = pytest.importorskip("IPython.core.interactiveshell")
    shell, shown = shells.InteractiveShell(), []
    shell._showtraceback = lambda kind, error, lines: shown.append(lines)
    shell.run_line_magic("load_ext", "kubelab")
    assert not shell.run_cell(f"# Add your fix here.\n{line}\nprint(1)").success
    assert shown[0][0].startswith("In line 2") and "`%kubectl get pods`" in shown[0][0]


def test_a_misused_cell_magic_is_corrected(c, capsys):
    shells = pytest.importorskip("IPython.core.interactiveshell")
    shell, shown = shells.InteractiveShell(user_ns={"c": c}), []
    shell._showtraceback = lambda kind, error, lines: shown.extend(lines)
    shell.run_line_magic("load_ext", "kubelab")
    assert not shell.run_cell("# Add your fix here.\n%%terminal\nls").success
    assert shown[0].startswith("`%%terminal` must be the first line")
    shell.run_cell("%%kubectl\nget pods")
    assert "needs a command on its first line" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("cell", "start"),
    [
        ("# Mine\n%%experiment tour/scale\nkubectl get pods", "`%%experiment` must be the first"),
        ("# Mine\n%%experiment tour/scale\nstop scheduler", "`%%experiment` must be the first"),
        ("%%experiment tour/scale\nls\nkubctl get pods", "In line 3 of this cell: unknown command"),
        ("\n\n%%experiment tour/scale\nkubctl get pods", "In line 4 of this cell: unknown command"),
        ("%%experiment tour/scal\nls", "In line 1 of this cell: "),
    ],
)
def test_a_mistake_in_an_experiment_is_reported_once_with_its_line(cell, start):
    shells = pytest.importorskip("IPython.core.interactiveshell")
    shell, shown = shells.InteractiveShell(), []
    shell._showtraceback = lambda kind, error, lines: shown.extend(lines)
    shell.run_line_magic("load_ext", "kubelab")
    assert not shell.run_cell(cell).success
    (message,) = shown
    assert message.startswith(start) and message.count("line") == 1 and "?." not in message


def test_the_magic_in_a_function_uses_the_cluster_of_that_function(c):
    shells = pytest.importorskip("IPython.core.interactiveshell")
    other = c.fork()
    shell = shells.InteractiveShell(user_ns={"c": c, "_other": other})
    shell.run_line_magic("load_ext", "kubelab")
    shell.run_cell("def fix(c):\n    %kubectl create configmap mine\nfix(_other)").raise_error()
    assert "mine" in other.kubectl("get configmaps") and "mine" not in c.kubectl("get configmaps")


def test_an_id_without_its_leading_zero_is_corrected():
    assert "did you mean '01.1'" in learn.check("1.1").plain()


@pytest.mark.native
def test_a_new_kernel_on_binder_names_the_next_step():
    pytest.importorskip("IPython")
    startup = Path(__file__).parents[3] / "kubelab/cli/jupyter_config/startup.py"
    cells = [startup.read_text("utf-8"), "%kubectl get pods", "c.settle()", "import kubelab", "c"]
    script = (
        "from IPython import InteractiveShell\n"
        f"for cell in {cells!r}: InteractiveShell.instance().run_cell(cell)"
    )
    result = subprocess.run([sys.executable, "-c", script], capture_output=True, check=True)
    assert result.stderr.count(b"run the first code cell") == 2


def test_the_real_kubectl_is_not_mistaken_for_the_magic(c, capsys, monkeypatch):
    shells = pytest.importorskip("IPython.core.interactiveshell")
    shell = shells.InteractiveShell(user_ns={"c": c.fork()})
    monkeypatch.setattr(experiments, "_get_shell", lambda: shell)
    shell.system = lambda command: None
    shell.run_line_magic("load_ext", "kubelab")
    shell.run_cell("!kubectl get pods")
    assert not capsys.readouterr().err
    experiments._provided.add(shell.user_ns["c"])
    shell.run_cell("!kubectl get pods")
    assert "use `%kubectl`" in capsys.readouterr().err
