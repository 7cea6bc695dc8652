"""Mistakes in a student's code give a message with the line, and the cluster keeps running."""

import random
import re
import sys

import pytest

from kubelab import Cluster, diy
from kubelab.sim import fork
from kubelab.sim.user_code.guard import Guard
from kubelab.sim.user_code.mistakes import Mistake
from tests.learn.diy.sweep import define, mutate
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

# The body of `schedule`, which starts on line 3, the line to blame, and the expected words.
MISTAKES = {
    "exception": ('x = 1\nreturn pod["nope"]', 4, "KeyError: 'nope'"),
    "exit": ("raise SystemExit(3)", 3, "SystemExit: 3"),
    "recursion": ("return self.schedule(pod, nodes)", None, "RecursionError"),
    "wrong type": ("x = 1\nreturn nodes", 4, "must return the name of a node or None, got a list"),
    "unknown node": ('return "mars"', 3, "there is no such node"),
    "wrong argument": ("return diy.get_requests(nodes[0])", 3, "expected a Pod, got the Node"),
    "modified object": ('pod["spec"]["nodeName"] = "x"', 3, "read-only"),
    "loop": ("while True: pass", 3, "endless loop"),
    "loop that swallows exceptions": (
        "while True:\n    try:\n        while True: x = 1\n    except: pass",
        None,
        "endless loop",
    ),
    "generator": ("x = 1\nself.queue = [(n for n in nodes)]", 4, "self.queue holds a generator"),
    "unhashable list": ('{pod["spec"]["containers"]}', 3, "unhashable type: 'list'"),
    "hidden method": (
        "self.list_pods = []\nreturn self.list_pods()",
        4,
        "the attribute self.list_pods hides the method",
    ),
    "whole object as a time": ("self.parse_time(pod)", 3, "got the Pod"),
    "closure": ("self.f = lambda: self", 3, "function that refers to self"),
}


def define_scheduler(body):
    indented = "".join(f"        {line}\n" for line in body.splitlines())
    return define(f"class Mine(diy.Scheduler):\n    def schedule(self, pod, nodes):\n{indented}")


@pytest.fixture(scope="module")
def booted():
    cluster = Cluster(nodes=2, dns=False)
    cluster.settle()
    return cluster


@pytest.mark.parametrize("name", MISTAKES)
def test_a_mistake_names_its_line_and_the_cluster_keeps_running(name, booted, capsys):
    body, line, words = MISTAKES[name]
    c, tracer = booted.fork(), sys.gettrace()
    c.replace("scheduler", define_scheduler(body))
    c.kubectl("run web --image=nginx")
    c.run(12)
    message = capsys.readouterr().err
    assert words in message and f"Mine, line {line or ''}" in message
    assert message.count("The cluster keeps running.") == 1
    assert words in diy.logs(c) and sys.gettrace() is tracer
    (event, *_) = (event for event in c.trace if "mistake" in event.detail)
    assert c.tell(event).startswith("Mine fails at line")
    assert list(c.history.replay(len(c.trace)).world.trace) == list(c.trace)

    twin = c.fork()
    twin.replace("scheduler", None)
    assert twin.run_until("pod/web condition=Ready", timeout=10)


def test_the_tester_reports_a_mistake_with_its_source(capsys):
    result = diy.test(define_scheduler("return 1 / 0"))
    assert not result.passed and len(result.story) == 1 and not result.hint
    assert result.violation == (
        "Mine, line 3, in schedule: ZeroDivisionError: division by zero\n    return 1 / 0"
    )
    assert capsys.readouterr() == ("", "")
    assert result.show().cursor.event == len(result.cluster.trace)


@pytest.mark.parametrize(
    ("source", "words"),
    mark_others(
        [
            (
                "def __init__(self):\n        self.it = iter(x for x in [])",
                "line 3, in __init__: self.it",
            ),
            ("def __init__(self, size):\n        pass", "line 2, in __init__: TypeError"),
            ("def on_change(self, old):\n        pass", "line 2, in on_change: TypeError"),
            ("def wait(self):\n        import time", "line 3, in wait: the time module"),
        ],
        "sweep",
        keep=1,
    ),
)
def test_mistakes_outside_the_main_method(source, words):
    method = "    def schedule(self, pod, nodes):\n        return None\n"
    result = diy.test(define(f"class Mine(diy.Scheduler):\n    {source}\n{method}"))
    assert words in result.violation


def test_print_goes_to_the_log(booted, capsys):
    c = booted.fork()
    c.replace("scheduler", define_scheduler('print("<b>", len(nodes))\nreturn nodes[0]'))
    c.kubectl("run web --image=nginx")
    c.settle()
    assert capsys.readouterr() == ("", "")
    assert diy.logs(c).endswith("scheduler: <b> 2\n") and not diy.logs(c, "Other")


@pytest.mark.parametrize("call", ["print(obj)", "pprint(obj)", "print(json.dumps(obj, indent=4))"])
def test_a_printed_object_is_whole(booted, call, capsys):
    c = booted.fork()
    c.kubectl("create deployment web --image=nginx")
    c.settle()
    program = define(
        f"import json\nfrom pprint import pprint\nclass Printer:\n    def show(self, obj): {call}"
    )
    for obj in [*c.list("Pod"), *c.list("Node"), *c.list("ReplicaSet")]:
        guard = Guard(program)
        guard.call(None, "show", obj)
        program().show(obj)
        assert list(guard.printed) == capsys.readouterr().out.splitlines()


@pytest.mark.parametrize("isolates", [True, False])
@pytest.mark.parametrize("stream", ["stdout", "stderr"])
def test_a_loop_that_prints_ends_early_and_keeps_little(stream, isolates, capsys):
    program = define(
        "import sys\nclass Printer:\n    def show(self, counts):\n        while True:\n"
        f"            counts.append(print('x' * 5000, file=sys.{stream}))"
    )
    guard, counts = Guard(program, isolates=isolates), []
    with pytest.raises(Mistake, match=r"printed over .* endless loop"):
        guard.call(None, "show", counts)
    text = "\n".join((*guard.printed, *capsys.readouterr()))
    assert len(counts) < 5000 and len(text) < 51_000 and text.count("the output is cut") == 1


@pytest.mark.parametrize("text", ["x", "x\n"])
def test_long_output_says_where_it_is_cut(text):
    result = diy.test(define_scheduler(f"print({text!r} * 10**6)\nraise ValueError"))
    assert "the output is cut here" in str(result) and len("".join(result.log)) < 60_000
    assert (".log has all 1,001 lines" in str(result)) == (text != "x")


def test_a_table_from_before_the_violation_says_so():
    result = diy.test(mutate("replicaset", ("range(missing)", "range(missing + (missing > 0))")))
    for report in (str(result), result._repr_html_()):
        assert re.search(r"creates \d pods? .*just before that took effect", report), report
    # The starter misses its goal, so its table shows the end of the story.
    assert "took effect" not in str(diy.test(diy.get_lab("replicaset").starter))


ENUM_WORDS = {
    "dns": "NOERROR NXDOMAIN A CNAME",
    "kubelet": "Pending Running Succeeded Failed",
    "proxy": "DNAT REJECT TCP UDP SCTP",
    "apiserver": "ADDED MODIFIED DELETED",
    "raft": "follower candidate leader request_vote vote_result append_entries append_result",
}


@pytest.mark.parametrize("lab", mark_others(ENUM_WORDS, "sweep", keep=1))
def test_a_solution_can_use_string_enums(lab):
    words = ENUM_WORDS[lab].split()
    source = re.sub(f'"({"|".join(words)})"', r"Word.\1", diy.get_lab(lab).solution_source)
    source = source.replace('port["protocol"]', 'Word(port["protocol"])')
    members = "".join(f"    {word} = {word!r}\n" for word in words)
    program = define(f"import enum\nclass Word(str, enum.Enum):\n{members}{source}")
    diy.test(program, runs=1).assert_passed()
    c = Cluster(nodes=1, etcd=3)
    c.settle()
    c.replace(lab, program)
    c.run(5)
    c.kubectl("run web --image=nginx --port=80 --expose")
    c.run(10)
    assert c.curl("web", "http://web").status == 200
    assert not [event.detail for event in c.trace if "Word." in str(event.detail)]


def test_a_report_escapes_the_students_text():
    html = diy.test(define_scheduler('print("<b>x")\nraise ValueError("<i>")'))._repr_html_()
    assert "&lt;b&gt;x" in html and "&lt;i&gt;" in html and "<i>" not in html


def test_copies_share_no_state():
    program = define(
        "import collections\n"
        "class Mine:\n"
        "    shared = []\n"
        "    def __init__(self):\n"
        "        self.seen = collections.defaultdict(list)\n"
        "    def add(self):\n"
        "        self.shared.append(1)\n"
        "        self.seen['a'].append(1)\n"
        "        return len(self.shared), len(self.seen['a'])\n"
    )
    guard = Guard(program)
    guard.call(None, "add")
    twin = fork.copy(guard)
    assert guard.call(None, "add") == twin.call(None, "add") == (2, 2)
    assert program.shared == []


def test_random_is_seeded_and_the_users_generator_is_left_alone():
    program = define(
        "import random\nclass Mine:\n    def roll(self):\n        return random.random()"
    )
    state, guards = random.getstate(), [Guard(program, seed=seed) for seed in "aab"]
    rolls = [[guard.call(None, "roll") for _ in range(2)] for guard in guards]
    assert rolls[0] == rolls[1] != rolls[2] and rolls[0][0] != rolls[0][1]
    assert random.getstate() == state


def test_an_endless_loop_is_not_run_again_at_once():
    guard = Guard(define("class Mine:\n    def spin(self):\n        while True:\n            pass"))
    for now, calls in ((0, 2), (9, 2), (10, 4), (29, 4)):
        with pytest.raises(Mistake, match="endless loop"):
            guard.call(None, "spin", now=now)
        assert guard.calls == calls


def test_an_interrupt_stops_the_test_and_leaves_nothing_behind():
    stdout, tracer = sys.stdout, sys.gettrace()
    with pytest.raises(KeyboardInterrupt):
        diy.test(define_scheduler("raise KeyboardInterrupt"))
    assert sys.stdout is stdout and sys.gettrace() is tracer
    assert diy.test(diy.get_lab("scheduler").solution, stage=1).passed


def test_a_runaway_controller_is_stopped(booted, capsys):
    c = booted.fork()
    source = (
        "class Mine(diy.ReplicaSetController):\n"
        "    def reconcile(self, replicaset, pods):\n"
        "        while len(pods) < 2:\n"
        "            self.create_pod(replicaset)\n"
    )
    c.replace("replicaset", define(source))
    c.kubectl("create deployment web --image=nginx --replicas=2")
    c.run(5)
    assert "line 4" in capsys.readouterr().err and not c.list("Pod", "default")
