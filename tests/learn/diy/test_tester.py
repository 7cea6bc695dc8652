"""The search, the shrinking and the report, for the labs and for any operator."""

import io
import sys

import pytest

from kubelab import Cluster, diy
from kubelab.learn.diy.search import Step, Trial, Violation, play_story, shrink_failure
from tests.learn.diy.sweep import define, mutate
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("lab", mark_others(diy.LABS, "sweep", keep=4), ids=lambda lab: lab.name)
def test_a_starter_runs_but_fails(lab):
    result = diy.test(lab.starter)
    assert not result.passed and not result
    assert ", line " not in result.violation
    assert len(lab.stages) in (3, 4)


def test_shrinking_removes_steps_that_only_cancel_in_pairs():
    class Counter(Trial):
        total = 0

        def add(self, amount):
            self.total += amount
            return f"Add {amount}."

        def finish(self):
            if self.total == 7:
                raise Violation("The total is 7.")

    def play(steps):
        return play_story(Counter(None), steps)

    failure = play([Step("add", amount) for amount in (5, 0, 7, -5)])
    assert shrink_failure(failure, play).story == ("Add 7.",)


def test_shrinking_removes_data_from_lists_and_dicts_but_not_from_tuples():
    class Picky(Trial):
        def offer(self, pairs, labels):
            if (3, 4) in pairs and "b" in labels:
                raise Violation("It is refused.")

    def play(steps):
        return play_story(Picky(None), steps)

    failure = play([Step("offer", [(n, n + 1) for n in range(9)], dict.fromkeys("abc", 1))])
    assert shrink_failure(failure, play).steps[0].args == ([(3, 4)], {"b": 1})


@pytest.mark.sweep
def test_a_race_is_shown_as_belief_next_to_truth():
    program = mutate("replicaset", ("if not self.expected[uid]:", "if True:"))
    result = diy.test(program, stage=4)
    assert str(result) == str(diy.test(program, stage=4))
    assert len(result.story) == 3 and result.story[0].startswith("Delay the messages")
    with pytest.raises(AssertionError, match="never wanted more than 4"):
        result.assert_passed()

    forgetful = mutate("scheduler", (' or self.assumed.get(other["metadata"]["uid"])', ""))
    result = diy.test(forgetful, stage=3)
    assert ("Pod pod-1", "has no node", "on node-2") in result.beliefs
    assert "What your cache held" in str(result)
    view = result.show()
    assert result.cluster.tell(view.cursor.focus) == "SimpleScheduler picks node-2 for pod pod-2."
    assert "This is the mistake" in view.picture().pieces[0].body
    assert "Before the mistake" in view.back().picture().pieces[0].body


def test_a_table_without_a_difference_attributes_nothing_to_the_component():
    result = diy.test(diy.get_lab("replicaset").starter, stage=1)
    assert result.beliefs and all(one.believed == one.actual for one in result.beliefs)
    for text in (str(result), result._repr_html_()):
        assert "What was true" in text and "What your" not in text
        assert text.count(result.beliefs[0].actual) == 1


@pytest.mark.sweep
def test_a_misspelled_optional_method_is_pointed_out():
    result = diy.test(mutate("scheduler", ("def on_change", "def onchange")))
    assert result.hint.startswith("Nothing calls your method onchange. Did you mean on_change?")
    assert "Nothing calls" not in diy.test(diy.get_lab("scheduler").starter).hint


def test_a_memory_address_does_not_make_a_mistake_look_unrepeatable():
    program = define(
        "kept = []\nclass Mine(diy.DNSServer):\n    def resolve(self, *args):\n"
        "        kept.append(record for record in ())\n        return 'NOERROR', kept[-1]"
    )
    result = diy.test(program)
    assert "generator" in result.violation and "0x" not in result.violation
    assert result.hint == ""


def test_a_failure_after_the_last_step_mentions_the_repair():
    class Fragile(Trial):
        def stop(self):
            self.has_faults = True
            return "Stop."

        def finish(self):
            raise Violation("It did not recover.")

    for steps, is_mentioned in (([Step("stop")], True), ([], False)):
        result = diy.Result("Mine", 0, [], play_story(Fragile(None), steps))
        assert ("repairs the network" in str(result)) == is_mentioned
        assert ("repairs the network" in result._repr_html_()) == is_mentioned


def test_global_state_is_pointed_out():
    source = (
        "calls = []\n"
        "class Mine(diy.Scheduler):\n"
        "    def schedule(self, pod, nodes):\n"
        "        calls.append(pod)\n"
        "        raise ValueError(len(calls))\n"
    )
    assert "global variables" in diy.test(define(source)).hint


def test_progress_is_shown_on_a_terminal_and_then_erased(monkeypatch):
    terminal = io.StringIO()
    terminal.isatty = lambda: True
    monkeypatch.setattr(sys, "stderr", terminal)
    (stage,) = diy.test(diy.get_lab("scheduler").solution, stage=1, runs=1).stages
    assert (
        f"Stage 1: Find a node with room (run {stage.runs} of {stage.runs})" in terminal.getvalue()
    )
    assert terminal.getvalue().endswith("\r\x1b[K")


@pytest.mark.parametrize("options", [{"stage": 5}, {"stage": 0}, {"runs": 0}, {"seed": None}])
def test_bad_options_are_refused(options):
    with pytest.raises((TypeError, ValueError), match=next(iter(options))):
        diy.test(diy.get_lab("scheduler").starter, **options)


class Mirror:
    """Keeps a Secret for each ConfigMap that has the label `mirror`."""

    kinds = ("ConfigMap", "Secret")

    def reconcile(self, api, key):
        source = api.get("ConfigMap", key)
        if source and "mirror" in source["metadata"].get("labels", {}):
            if not self.has_copy(api, source):
                api.create({"apiVersion": "v1", "kind": "Secret"}, owner=source)

    def has_copy(self, api, source):
        return api.list("Secret", owner=source)


class ForgetfulMirror(Mirror):
    def __init__(self):
        self.done = set()

    def has_copy(self, api, source):
        known = source["metadata"]["uid"] in self.done
        self.done.add(source["metadata"]["uid"])
        return known


def has_at_most_one_copy(c):
    """There is at most one copy."""
    return len(c.list("Secret", "default")) <= 1


def has_a_copy(c):
    assert c.list("Secret", "default"), "the copy is missing"


def search(program, steps=("annotate configmap a touched=yes --overwrite",), **options):
    c = Cluster(nodes=1, dns=False)
    c.add_operator("mirror", program)
    c.kubectl("create configmap a")
    c.kubectl("label configmap a mirror=yes")
    size = len(c.trace)
    options = {"always": [has_at_most_one_copy], "eventually": [has_a_copy], "runs": 9, **options}
    result = diy.test_operator(c, "mirror", steps=steps, **options)
    assert len(c.trace) == size
    return result


def test_an_operator_that_relies_on_its_memory_is_caught():
    search(Mirror).assert_passed()
    result = search(ForgetfulMirror)
    assert result.violation == "An invariant is broken: There is at most one copy."
    assert len(result.story) == 1 and "your controller" in result.story[0]
    assert "create Secret" in result.cluster.tell(result.show().cursor.focus)


class StuckMirror(Mirror):
    def has_copy(self, api, source):
        while True:
            pass


@pytest.mark.parametrize("is_stuck_at_start", [False, True])
def test_an_endless_loop_in_an_operator_is_reported(is_stuck_at_start):
    c = Cluster(nodes=1, dns=False)
    c.kubectl("create configmap a")
    step = "label configmap a mirror=yes"
    if is_stuck_at_start:
        c.kubectl(step)
    c.add_operator("mirror", StuckMirror)
    result = diy.test_operator(c, "mirror", steps=[step], always=[has_at_most_one_copy])
    assert "in has_copy: still running after 500,000 lines" in result.violation
    assert "endless loop" in result.cluster.tell(result.show().cursor.focus)


def test_a_missed_goal_quotes_the_assertion():
    def delete_copies(c):
        """Delete the copy."""
        c.kubectl("delete secrets --all")

    result = search(ForgetfulMirror, steps=[delete_copies], timeout=5)
    assert result.violation == "A goal is not met after 5 s: the copy is missing."
    assert result.story == ("Delete the copy, then wait 2 s.",)


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ({"steps": ["scale deployment typo --replicas=1"], "runs": 1}, "rejected in every story"),
        ({"steps": "get pods"}, "steps must be a list"),
        ({"always": [], "eventually": []}, "at least one invariant"),
        ({"always": [True]}, "always must contain functions"),
    ],
)
def test_a_search_that_could_prove_nothing_is_refused(options, words):
    with pytest.raises((TypeError, ValueError), match=words):
        search(Mirror, **options)
