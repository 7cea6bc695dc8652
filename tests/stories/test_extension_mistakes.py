"""One table of mistakes, through every point at which a cluster runs a learner's code."""

import random
import sys
import time
from collections import Counter, defaultdict

import pytest

from kubelab import Cluster, diy
from kubelab.sim.user_code.guard import ENDLESS_LOOP, SLEEPING_LOOP

pytestmark = pytest.mark.slow


def operator(c, act):
    class Mine:
        kinds = ("Pod",)

        def reconcile(self, api, key):
            self.api = api
            act(self)
            api.enqueue(key, after=1)

    c.add_operator("mine", Mine)


def plugin(c, act):
    class Mine:
        def __init__(self):
            self.node = None

        def score(self, cycle, node):
            self.node = node
            act(self)
            return 0

    c.scheduler.add_plugin(Mine)


def image(c, act):
    class Mine:
        def start(self, process):
            self.process = process
            self.timer(process, "")

        def timer(self, process, name):
            assert self.process is process
            act(self)
            process.after(1, "tick")

    c.add_image("mine", Mine)


def replacement(c, act):
    class Mine(diy.Scheduler):
        def schedule(self, pod, nodes):
            act(self)
            return "node-1"

    c.replace("scheduler", Mine)


def rate(c, act):
    c.load.start("http://10.96.0.99", rps=lambda seconds: (seconds and act(None)) or 1)


def counts(self):
    n = 0
    while True:
        n += 1


def spins(self):
    while True: pass  # fmt: skip  # noqa: E701


def retries(self):
    while True:
        try:
            counts(self)
        except:  # noqa: E722
            continue


def sleeps(self):
    while True:
        time.sleep(0.001)


def raises(self):
    raise KeyError("color")


def exits(self):
    sys.exit("enough")


def keeps_generator(self):
    self.names = {"next": (n for n in range(3))}


def keeps_closure(self):
    self.get = lambda: self


CLASSES = (operator, plugin, image, replacement)
POINTS = (*CLASSES, rate)
MISTAKES = (
    (counts, ENDLESS_LOOP, POINTS),
    (spins, ENDLESS_LOOP, POINTS),
    (retries, ENDLESS_LOOP, POINTS),
    (sleeps, SLEEPING_LOOP, POINTS),
    (raises, "KeyError: 'color'", POINTS),
    (exits, "SystemExit: enough", POINTS),
    (keeps_generator, "self.names holds a generator", CLASSES),
    (keeps_closure, "self.get holds a function that refers to self", CLASSES),
)


@pytest.fixture(scope="module")
def booted():
    c = Cluster(nodes=2, dns=False)
    c.settle()
    return c


def run_pod(c, name):
    c.kubectl(f"run {name} --image=mine --restart=Never")
    c.run(4)


@pytest.mark.parametrize(
    ("install", "act", "message"),
    [(install, act, message) for act, message, points in MISTAKES for install in points],
)
def test_a_mistake_is_reported_and_the_cluster_keeps_running(
    booted, install, act, message, capsys, recwarn
):
    c = booted.fork()
    install(c, act)
    run_pod(c, "a")
    if install is image:
        report = c.kubectl("logs a")
    elif install is rate:
        report = " ".join(load.problem for load in c.world.components["load"].loads.values())
    else:
        report = capsys.readouterr().err + " ".join(str(one.message) for one in recwarn)
    assert message in report
    if act is raises:
        assert f"line {raises.__code__.co_firstlineno + 1}" in report
    assert c.fork().world.components.values()


@pytest.mark.parametrize("install", POINTS)
def test_random_numbers_are_replayed(booted, install):
    c, drawn, state = booted.fork(), [], random.getstate()
    install(c, lambda self: drawn.append(random.random()))
    run_pod(c, "a")
    mark = c.trace[-1]
    runs = []
    for twin in (c.fork(mark), c.fork(mark)):
        drawn.clear()
        run_pod(twin, "b")
        run_pod(twin, "c")
        runs.append(list(drawn))
    assert runs[0] == runs[1]
    assert len(set(drawn)) == len(drawn) > 1
    assert random.getstate() == state


@pytest.mark.parametrize("install", CLASSES)
def test_a_fork_has_its_own_copy_of_ordinary_python_state(booted, install):
    def act(self):
        if not hasattr(self, "state"):
            self.state = (Counter(), defaultdict(list), random.Random(1))
        counter, lists, generator = self.state
        counter["calls"] += 1
        lists["calls"].append(1)
        seen.append((counter["calls"], len(lists["calls"]), generator.random()))

    c, seen, runs = booted.fork(), [], []
    install(c, act)
    run_pod(c, "a")
    before = seen[-1][0]
    for twin in (c.fork(), c):
        seen.clear()
        run_pod(twin, "b")
        runs.append(list(seen))
    assert runs[0] == runs[1]
    assert max(seen)[0] > before
