"""The scheduler lab catches realistic mistakes, and accepts different designs."""

import pytest

from kubelab import diy
from kubelab.learn.diy.labs.scheduler.stages import SchedulerTrial, build_sized_pod
from kubelab.learn.diy.solutions.scheduler import is_allowed
from tests.learn.diy.sweep import MAX_STORY_STEPS, assert_caught, assert_passes, mutate
from tests.support.tiers import mark_others, mark_promises

pytestmark = pytest.mark.slow

WRONG = {
    "ignores memory": (
        "requests 5Gi",
        (
            "for resource, amount in requests.items()",
            "for resource, amount in [*requests.items()][:1]",
        ),
    ),
    "needs more than an exact fit": ("still pending", ("amount <= free", "amount < free")),
    "ignores taints": ("does not tolerate", ('node["spec"].get("taints", [])', "[]")),
    "treats a preference as a rule": (
        "still pending",
        ('taint["effect"] != "PreferNoSchedule" and ', ""),
    ),
    "ignores the node selector": ("nodeSelector", ('pod["spec"].get("nodeSelector", {})', "{}")),
    "forgets its decisions": (
        "the node has only",
        (' or self.assumed.get(other["metadata"]["uid"])', ""),
    ),
    "trusts only its memory": ("the node has only", ('other["spec"].get("nodeName") or ', "")),
    "never retries": ("still pending", ("self.retry_pending()", "pass")),
    "ignores changes to nodes": (
        "still pending",
        ('new["kind"] == "Node" or', 'new["kind"] == "Pod" and'),
    ),
    "counts finished pods": ("still pending", (" and not is_finished(other)", "")),
}

MATCHES = 'diy.matches(pod["spec"].get("nodeSelector", {}), node)'
SELECTOR = 'pod["spec"].get("nodeSelector", {})'
# Mistakes that a fixed story catches on every seed: the stage, the expected words, and the edits.
WRONG_IN_STAGE = {
    "takes a pod's namesake for the pod itself": (
        3,
        "has only 1 CPU free",
        (
            "if name in free and",
            'if other["metadata"]["name"] != pod["metadata"]["name"] and name in free and',
        ),
    ),
    "needs more than an exact fit for memory": (
        1,
        "still pending",
        ("amount <= free", 'amount + (resource == "memory") <= free'),
    ),
    "ignores NoExecute": (
        2,
        "maintenance:NoExecute",
        ('!= "PreferNoSchedule"', '== "NoSchedule"'),
    ),
    "checks only the first taint": (
        2,
        "maintenance:NoExecute",
        ('.get("taints", [])', '.get("taints", [])[:1]'),
    ),
    "ignores the values in a selector": (
        2,
        "disk=hdd",
        (MATCHES, f'all(key in node["metadata"]["labels"] for key in {SELECTOR})'),
    ),
    "accepts any one label of a selector": (
        2,
        "zone=east",
        (
            MATCHES,
            f"any([diy.matches({{k: v}}, node) for k, v in {SELECTOR}.items()] or [True])",
        ),
    ),
    "identifies pods by name": (
        3,
        "the node has only",
        ("in self.list_pods()", 'in {p["metadata"]["name"]: p for p in self.list_pods()}.values()'),
    ),
    "ignores the pods of other schedulers": (
        3,
        "the node has only",
        ("if name in free", 'if other["spec"]["schedulerName"] != "other" and name in free'),
    ),
    "frees a terminating pod's resources": (
        4,
        "the node has only",
        ("return pod[", 'return "deletionTimestamp" in pod["metadata"] or pod['),
    ),
    "ignores deletions": (
        4,
        "still pending",
        ("if new is None or new[", "if new and (new["),
        ("is_finished(new):", "is_finished(new)):"),
    ),
    "ignores pods that finish": (4, "still pending", (" or is_finished(new)", "")),
    "ignores changes to labels": (
        4,
        "fits on node-1",
        (
            'new["kind"] == "Node" or is_finished(new)',
            '(not old or old["spec"] != new["spec"] if new["kind"] == "Node" '
            "else is_finished(new))",
        ),
    ),
    "assumes the size of a node": (
        4,
        "fits on node-3",
        ("diy.get_allocatable(node)", '{"cpu": 4000, "memory": 8 * 2**30}'),
    ),
}


class Packer(diy.Scheduler):
    """Fills the fullest node, keeps a ledger instead of recounting, and polls instead of
    watching.
    """

    def __init__(self):
        self.ledger = {}

    def schedule(self, pod, nodes):
        alive = {}
        for other in self.list_pods():
            uid = other["metadata"]["uid"]
            if "nodeName" in other["spec"]:
                self.ledger[uid] = other["spec"]["nodeName"], diy.get_requests(other)
            if uid in self.ledger and other["status"]["phase"] in ("Pending", "Running"):
                alive[uid] = self.ledger[uid]
        self.ledger = alive
        needs, choices = diy.get_requests(pod), []
        for node in nodes:
            name, left = node["metadata"]["name"], diy.get_allocatable(node)
            for amounts in (needs, *(used for where, used in alive.values() if where == name)):
                left = {resource: left[resource] - amounts[resource] for resource in left}
            repelled = any(
                not any(diy.tolerates(item, taint) for item in pod["spec"].get("tolerations", []))
                for taint in node["spec"].get("taints", [])
                if taint["effect"] in ("NoSchedule", "NoExecute")
            )
            selected = diy.matches(pod["spec"].get("nodeSelector", {}), node)
            if min(left.values()) >= 0 and selected and not repelled:
                choices.append((left["cpu"], name))
        if not choices:
            self.retry_pending(after=5)
            return None
        self.ledger[pod["metadata"]["uid"]] = min(choices)[1], needs
        return min(choices)[1]


class RunningTotals(diy.Scheduler):
    """Learns about nodes and pods only from `on_change`, and needs each addition exactly once."""

    def __init__(self):
        self.free = {}
        self.assumed = {}

    def adjust(self, node, pod, sign):
        for resource, amount in diy.get_requests(pod).items():
            self.free[node][resource] += sign * amount

    def on_change(self, old, new):
        obj = new or old
        if obj["kind"] == "Node":
            if old is None:
                self.free[obj["metadata"]["name"]] = diy.get_allocatable(obj)
        else:
            uid = obj["metadata"]["uid"]
            if uid in self.assumed and (new is None or "nodeName" in new["spec"]):
                self.adjust(self.assumed.pop(uid), obj, 1)
            for pod, sign in ((old, 1), (new, -1)):
                is_bound = pod and "nodeName" in pod["spec"]
                if is_bound and pod["status"]["phase"] in ("Pending", "Running"):
                    self.adjust(pod["spec"]["nodeName"], pod, sign)
        self.retry_pending()

    def schedule(self, pod, nodes):
        for node in nodes:
            name, needs = node["metadata"]["name"], diy.get_requests(pod)
            fits = all(amount <= self.free[name][resource] for resource, amount in needs.items())
            if fits and is_allowed(pod, node):
                self.assumed[pod["metadata"]["uid"]] = name
                self.adjust(name, pod, -1)
                return name
        return None


@pytest.mark.parametrize("name", mark_others(WRONG, "sweep", keep=1))
def test_a_wrong_solution_is_caught(name):
    words, *edits = WRONG[name]
    assert_caught(mutate("scheduler", *edits), words)


@pytest.mark.parametrize("name", mark_others(WRONG_IN_STAGE, "sweep", keep=1))
def test_a_wrong_solution_fails_its_stage(name):
    stage, words, *edits = WRONG_IN_STAGE[name]
    result = diy.test(mutate("scheduler", *edits), stage=stage, runs=1)
    assert not result.passed
    assert words in result.violation, result
    assert len(result.story) <= MAX_STORY_STEPS, result


@pytest.mark.sweep
@pytest.mark.parametrize(
    "program", mark_promises([diy.get_lab("scheduler").solution, Packer, RunningTotals], 1)
)
def test_a_correct_solution_passes(program):
    assert_passes(program)


def test_a_pod_that_is_marked_as_succeeded_while_it_starts_keeps_its_room_free():
    diy.test(diy.get_lab("scheduler").solution, seed=65, stage=4).assert_passed()


def test_existing_objects_are_reported_once_before_scheduling():
    class Recorder(diy.Scheduler):
        def schedule(self, pod, nodes):
            print("schedule", pod["metadata"]["name"])

        def on_change(self, old, new):
            if old is None:
                print("add", new["metadata"]["name"])

    cluster = SchedulerTrial.create_cluster()
    cluster.apply(build_sized_pod("huge", 64, 1))
    cluster.settle()
    cluster.replace("scheduler", Recorder)
    cluster.run(5)
    calls = [
        line
        for event in cluster.trace
        if "stand_in" in event.detail
        for line in event.detail.get("log", ())
    ]
    assert sorted(calls[:2]) == ["add node-1", "add node-2"]
    assert sorted(calls[2:4]) == ["add huge", "add old"]
    assert calls[4:] == ["schedule huge"]
