"""Once an output's story has ended, later cells change neither its picture nor its steps."""

from random import Random

import pytest

from kubelab.views.core.stepping.search import has_ended
from kubelab.views.core.widgets.bookmark import GONE
from tests.support.tiers import mark_others
from tests.views.core.widgets.notebook import Notebook

pytest.importorskip("anywidget")

SETUP = """
k("create deployment web --image=nginx --replicas=2")
k("expose deployment web --port=80")
k("run client --image=busybox -- sleep infinity")
c.settle()
"""
ACTIONS = [
    'k("create configmap settings-{n} --from-literal=a=b")',
    'k("create deployment app-{n} --image=nginx --replicas=2")',
    'k("scale deployment web --replicas=%d" % (3 + {n}))',
    'k("set env deployment/web VERSION={n}")',
    'k("run broken-{n} --image=nginx:nope")',
    'k("expose deployment web --name=web-{n} --port=80")',
    'k("taint node node-1 gpu{n}=yes:NoSchedule")',
    'k("delete pod -l app=web --wait=false")',
    'c.dns.resolve("www.example.com", pod="client")',
    'c.curl("client", "http://web/")',
]
WAITS = ["c.settle()", "c.settle()", "c.run(20)", ""]
VIEWS = [
    "views.scheduler(c)",
    "views.etcd(c)",
    "views.dns(c)",
    "c.show()",
    "c.show().select('tab', 'etcd')",
    "c.show().select('tab', 'node')",
    "views.architecture(c, by='chapter')",
    "views.controllers(c, by='chapter')",
    "views.owners(c, by='chapter')",
    "views.api_server(c)",
]
CELLS = 4


def write_cell(random, number):
    code = f"{random.choice(ACTIONS).format(n=number)}\n{random.choice(WAITS)}"
    return code, random.choice(VIEWS)


def read_alone(sources):
    """Read an output in a notebook that ends with its cell.

    A fork would not do, because its view is a second display, and says that nothing is new.
    """
    with Notebook() as notebook:
        notebook.run(SETUP)
        outputs = [notebook.run(code, shown) for code, shown in sources]
        return outputs[-1].read()


@pytest.mark.slow
@pytest.mark.parametrize("seed", mark_others(list(range(40)), "sweep", keep=1))
def test_later_cells_leave_an_output_alone(seed, monkeypatch):
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    random, cells, sources = Random(seed), [], ()
    with Notebook() as notebook:
        c = notebook.c
        notebook.run(SETUP)
        for number in range(CELLS):
            code, shown = write_cell(random, number)
            output = notebook.run(code, shown)
            sources = (*sources, (code, shown))
            cells.append((output, output.screen, c.fork(), sources))
        if random.random() < 0.5:
            # A cell runs again, which closes its output.
            output, _, _, sources = cells.pop(random.randrange(CELLS))
            notebook.run(write_cell(random, CELLS)[0], sources[-1][1])
            output.live.close()
        last = notebook.run('k("create configmap last")', "c.show()")
        if random.random() < 0.5:
            last.press("type", kind="feed", text="kubectl delete deployment web").press("undo")
        remaining = len(c.trace)
        if random.random() < 0.5:
            remaining = len(random.choice(cells)[2].trace)
            notebook.run(f"c.rewind({remaining}); k('create namespace other'); c.run(60)", VIEWS[1])
        size = len(c.trace)
        for output, screen, cluster, sources in cells:
            shown = sources[-1][1]
            assert output.is_earlier and output.screen == screen, shown
            assert (output.head["undone"] == GONE) == (len(cluster.trace) > remaining), shown
            if has_ended(cluster):
                assert output.read() == read_alone(sources), shown
        assert len(c.trace) == size
