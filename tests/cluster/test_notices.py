"""Failures are visible from Python, and a note comes when it helps."""

import pickle
import re
import traceback
from functools import cache

import pytest

from kubelab import Cluster, KubectlError
from kubelab.cluster.startup import NOTICE
from kubelab.learn import checks
from kubelab.sim.interface.notices import MAX_PENDING_CLUSTERS

SCALE = "c.kubectl('scale deployment web --replicas=4');"
LOOK = "c.kubectl('get pods');"
POWER_CUT = "c.faults.stop_node('node-2'); c.settle();"


@cache
def build_cluster():
    c = Cluster(nodes=2)
    c.kubectl("create deployment web --image=nginx")
    c.kubectl("expose deployment web --port=80")
    c.kubectl("run shell --image=busybox -- sleep 86400")
    c.settle()
    return c


@pytest.fixture
def c(monkeypatch):
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    return build_cluster().fork()


@pytest.fixture
def run_cell(c, capsys, monkeypatch):
    ipython = pytest.importorskip("IPython")
    config = pytest.importorskip("traitlets.config").Config(HistoryManager={"enabled": False})
    shell = ipython.InteractiveShell(config=config, user_ns={"c": c, "Cluster": Cluster})
    monkeypatch.setattr(ipython, "get_ipython", lambda: shell)

    def run(code):
        capsys.readouterr()
        shell.run_cell(f"{code}\npass").raise_error()
        out, err = capsys.readouterr()
        assert not err
        return out

    yield run
    shell.restore_sys_module_state()


def test_a_failed_command_shows_what_it_printed(c):
    with pytest.raises(KubectlError, match=r"^command terminated with exit code 1$") as failure:
        c.kubectl("exec shell -- nslookup nope")
    for error in failure.value, pickle.loads(pickle.dumps(failure.value)):
        assert "NXDOMAIN" in "".join(traceback.format_exception(error))
        *output, last = error._render_traceback_()
        assert "NXDOMAIN" in "".join(output) and last == str(error)
    with pytest.raises(KubectlError, match=r"^no$"):
        c.kubectl("auth can-i delete pods --as=bob")


@pytest.mark.parametrize(
    "call",
    [
        lambda c, host: c.dns.resolve(host, pod="shell"),
        lambda c, host: c.curl("shell", f"http://{host}"),
        lambda c, host: c.curl("shell", f"http://web/{host.removeprefix('web')}"),
        lambda c, host: c.connect("shell", host, 80),
    ],
)
def test_a_failed_lookup_or_request_is_false(c, call, capsys):
    failed = call(c, "nope")
    assert call(c, "web") and not failed and repr(failed) and not capsys.readouterr().err
    assert pickle.loads(pickle.dumps(failed))[:2] == failed._replace()[:2]


@pytest.mark.parametrize(
    ("code", "note"),
    [
        (SCALE + LOOK, NOTICE),
        (SCALE + LOOK + "c.settle();" + LOOK, ""),
        (SCALE + LOOK + "c.settle(); c.delete('pod/shell');" + LOOK, NOTICE),
        (SCALE, ""),
        ("c.kubectl('create configmap a');" + LOOK, ""),
        (POWER_CUT, "wait_for_failures=True"),
        (POWER_CUT + "c.faults.start_node('node-2'); c.settle(wait_for_failures=True)", ""),
        ("c.dns.resolve('web'); c.dns.resolve('web')", "pass pod="),
    ],
)
def test_a_cell_ends_with_the_note_that_it_has_not_followed(run_cell, code, note):
    first, *notes = run_cell(f"{code}\nprint('done')").splitlines()
    assert first == "done" and [note in line for line in notes] == [True] * bool(note)


def test_a_note_that_was_not_needed_can_still_come_once(run_cell):
    assert not run_cell("c = Cluster(nodes=1); c.list('Pod'); c.settle()")
    assert run_cell(f"c.kubectl('run a --image=nginx'); {LOOK}") == f"{NOTICE}\n"
    assert not run_cell(LOOK)


@pytest.mark.sweep
def test_pending_notes_do_not_keep_all_clusters_of_a_loop(run_cell):
    count, note = run_cell(f"""
import gc, weakref
original, forks = c, weakref.WeakSet()
for _ in range({MAX_PENDING_CLUSTERS + 3}):
    forks.add(c := original.fork())
    {POWER_CUT}
gc.collect()
print(len(forks))""").splitlines()
    assert int(count) <= MAX_PENDING_CLUSTERS and "wait_for_failures" in note


def test_a_script_gets_each_note_once_on_stderr(c, capsys):
    exec((SCALE + LOOK + POWER_CUT + "c.faults.start_node('node-2');") * 2, {"c": c})
    out, err = capsys.readouterr()
    assert not out and err.count(NOTICE) == err.count("wait_for_failures") == 1


def test_checks_and_stored_outputs_gain_no_note(c, capsys, monkeypatch):
    checks.call_solution(lambda: exec(SCALE + LOOK + POWER_CUT, {"c": c.fork()}))
    monkeypatch.setenv("KUBELAB_STILL", "1")
    exec(SCALE + LOOK, {"c": c})
    assert not capsys.readouterr().err


@pytest.mark.parametrize(
    ("guess", "advice"),
    [
        ("c.stop_node", "c.faults.stop_node("),
        ("c.partition", "c.faults.partition("),
        ("c.kill_node", "c.faults."),
        ("c.nodes", "c.faults.stop_node("),
        ("c.pods", "c.list('pods', 'default')"),
        ("c.list('nodes')['node-1']", "c.get("),
        ("c.get('pod/shell').spec", "['spec']"),
        ("c.get('pod/shell').name", "['metadata']['name']"),
    ],
)
def test_a_guess_leads_somewhere(c, guess, advice):
    with pytest.raises((AttributeError, TypeError), match=re.escape(advice)):
        eval(guess, {"c": c})


def test_a_new_cluster_says_what_it_has_and_how_to_see_it():
    c = Cluster(nodes=2)
    assert "2 nodes" in repr(c) and "c.show()" in repr(c) and not len(c.trace)
