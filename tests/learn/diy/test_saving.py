"""`diy.save` copies ordinary notebook code, in a real kernel."""

import ast
import shutil

import pytest

from kubelab import diy
from tests.support.tidy import ROOT
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

# Each case has cells, and then an expression that a method of the saved class returns. The word
# `unwanted` marks code that must not be saved.
CASES = {
    "bound method": ["from random import random, choice as unwanted", "random() < 1"],
    "dataclass": [
        "from dataclasses import dataclass, field",
        "@dataclass\nclass Entry:\n    key: str\n    tags: list = field(default_factory=list)",
        "Entry('a')",
    ],
    "namedtuple": ["import collections as co\nPair = co.namedtuple('Pair', 'a b')", "Pair(1, 2)"],
    "typing": [
        "from typing import *\nT = TypeVar('T')",
        "class Row(NamedTuple):\n    a: Optional[int] = 1\nclass Box(Generic[T]): pass",
        "Row(), Box.__parameters__",
    ],
    "enum": ["import enum\nclass Role(enum.IntEnum):\n    A = enum.auto()", "R = [Role.A]", "R"],
    "exception": ["class Conflict(Exception):\n    pass", "Conflict('é')"],
    "lambda": ["scale = lambda n: n * K", "K = 2; unwanted = 1", "K += 1", "scale(2)"],
    "values": ["import re\nP, INF = re.compile('a+'), float('inf')\nS = object()", "P, INF, not S"],
    "submodules": ["import urllib.parse", "import urllib.error", "urllib.parse.quote(' ')"],
    "optional import": [
        "try:\n    import no_such_module as json\nexcept ImportError as e:\n    import json",
        "json.dumps(1)",
    ],
    "filled table": [
        "from collections import defaultdict\nT = defaultdict(list)",
        "for n in range(3):\n    T[n].append(n)",
        "T.update(a=[1])\ndel T[0]\nprint(T, 'unwanted')",
        "def fill(table):\n    table['b'] = 2\nfill(T)",
        "T",
    ],
    "registry": [
        "H = {}",
        "def on(name):\n    def add(f):\n        H[name] = f\n        return f\n    return add",
        "@on('a')\ndef first(): return 1",
        "H['a']()",
    ],
    "functools": [
        "import functools as ft",
        "@ft.cache\ndef fib(n): return n if n < 2 else fib(n - 1) + fib(n - 2)",
        "@ft.singledispatch\ndef kind(x): return 'any'",
        "@kind.register\ndef _(x: int): return 'int'",
        "ten = ft.partial(fib, 10)",
        "kind(ten()), kind('')",
    ],
    "decorator": [
        "def twice(f):\n    return lambda: 2 * f()",
        "@twice\ndef one(): return 1",
        "one = twice(one)",
        "one()",
    ],
    "own object": [
        "class Rules:\n    def allow(self, x): self.x = x",
        "RULES = Rules()\nRULES.allow(3)",
        "def get(self): return self.x\nRules.get = get",
        "RULES.get()",
    ],
    "redefined": ["def f(): return 'unwanted'", "def g(): return f()", "def f(): return 2", "g()"],
    "earlier value": ["N = 1", "class A:\n    N = N\ndef f(n=N): return n", "N = 2", "A.N, f(), N"],
    "helper that was run again": [
        "def g(): return 1\ndef f(): return range(g())",
        "R = f()",
        "def g(): return 2",
        "R, f()",
    ],
    "failed cells": [
        "from math import floor\ndef f(): return 1\nT = [f]\nN = 1",
        "1 / 0\ndef f(): return 'unwanted'\nN = 2",
        "T.append(unwanted)",
        "from unwanted import floor",
        "def unwanted(:",
        "f(), len(T), N, floor(1.5)",
    ],
    "magics": ["%pwd\nA = range(1)", "%%time\ndef f(): return range(2)", "A, f()"],
    "global statement": ["def init():\n    global R\n    R = range(3)", "init()", "R"],
    "cache": [
        "C = {}\ndef f(k): return C.setdefault(k, 1)",
        "class A:\n    def go(k): f(k)\nA.go('unwanted')",
        "f('a')",
    ],
    "data from a cluster": [
        "from kubelab import Cluster\nc = Cluster(nodes=1, seed='unwanted')",
        "N = len(c.list('Namespace'))\nR = frozenset(c for c in range(N))",
        "N, R",
    ],
    "own module": [
        "%%writefile unwanted.py\nimport re\nP = re.compile('a')\ndef f(): return P\ng = lambda: 1",
        "from unwanted import f as h, g",
        "h(), g()",
    ],
    "cell that was run twice": [
        "from collections import deque",
        "Q = deque(['unwanted'])\nQ.append(1)",
        "Q = deque()\nQ.append(1)",
        "Q",
    ],
    "corrected change": [
        "from collections import deque\nQ = deque([1])",
        "Q.remove(unwanted)",
        "Q.remove(1)",
        "Q",
    ],
    "class that extends its namesake": [
        "class A:\n    def f(self): return 1",
        "class A(A):\n    @property\n    def g(self): return self.f()",
        "class A(A):\n    @classmethod\n    def h(cls): return cls().g",
        "A.h()",
    ],
    "trying a helper": [
        "import re\nP = re.compile('a')\ndef f(d):\n    d['p'] = P\n    return d",
        "print(f({}), 'unwanted')\nassert P.match('a'), 'unwanted'",
        "f({})",
    ],
    "reused variable": [
        "x = range(2)\nA = frozenset(x)\ndel x",
        "for x in ['unwanted']: pass",
        "if A:\n    B = range(1)\nelse:\n    B = None",
        "A, B",
    ],
    "logger": ["import logging\nlog = logging.getLogger('x')\nlog.info('unwanted')", "log.name"],
    "annotations": [
        "from __future__ import annotations\ndef f(x: Later, y: Missing = 1): return x",
        "class Later: pass",
        "f(1)",
    ],
}


@pytest.fixture(scope="module")
def kernel(tmp_path_factory):
    from jupyter_client.manager import start_new_kernel

    folder = tmp_path_factory.mktemp("kernel")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("IPYTHONDIR", str(folder))
        manager, client = start_new_kernel(startup_timeout=300, cwd=folder)
    yield client
    client.stop_channels()
    manager.shutdown_kernel(now=True)


@pytest.fixture
def run(kernel):
    """Run cells in an empty notebook, and return the value of the last one or its error."""

    def run_cells(*cells):
        for cell in cells:
            messages = []
            reply = kernel.execute_interactive(
                cell, stop_on_error=False, timeout=300, output_hook=messages.append
            )
        results = [m["content"] for m in messages if m["msg_type"] == "execute_result"]
        return results[0]["data"]["text/plain"] if results else reply["content"].get("evalue")

    run_cells("get_ipython().reset()", "from kubelab import diy")
    return run_cells


@pytest.mark.native
@pytest.mark.parametrize("case", mark_others(CASES, "sweep", keep=2))
def test_ordinary_code_gives_the_same_result_from_the_file(run, tmp_path, case):
    *cells, expression = CASES[case]
    run(*cells, f"class Mine(diy.Store):\n    def probe():\n        return repr(({expression}))")
    source = run("from kubelab.learn.diy import saving", "saving.extract_source(Mine)")
    assert "class Mine" in source and "unwanted" not in source
    (tmp_path / "store.py").write_text(ast.literal_eval(source), "utf-8")
    (loaded,) = diy.load(tmp_path)
    assert repr(loaded.probe()) == run("Mine.probe()")


@pytest.mark.native
def test_a_draft_that_does_not_work_never_replaces_the_file(run, tmp_path):
    save = f"diy.save(Mine, {str(tmp_path)!r})"
    source = diy.get_lab("store").solution_source
    assert "Saved" in run(source, "class Mine(SimpleStore):\n    LIMIT = range(3)", save)
    # On the next day, the student builds on the saved class.
    assert "Saved" in run(f"(Old,) = diy.load({str(tmp_path)!r})", "class Mine(Old): pass", save)
    assert range(3) == diy.load(tmp_path)[0].LIMIT
    saved = (tmp_path / "store.py").read_bytes()
    for body, problem in (
        ("X = eval('HIDDEN')", "NameError"),
        ("def get(self, key): return eval('HIDDEN') and super().get(key)", "fails stage 1 there"),
    ):
        assert problem in run(f"HIDDEN = 1\nclass Mine(SimpleStore):\n    {body}", save)
        assert [path.read_bytes() for path in tmp_path.iterdir()] == [saved]


def test_a_file_from_release_9db6b6d_loads_and_can_be_saved_again(tmp_path):
    shutil.copyfile(ROOT / "tests/compat/9db6b6d/diy-store.py.txt", tmp_path / "store.py")
    (program,) = diy.load(tmp_path)
    assert "Saved SimpleStore" in diy.save(program, tmp_path)
    assert "def find_start" in (tmp_path / "store.py").read_text()
