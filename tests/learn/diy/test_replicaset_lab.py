"""The ReplicaSet lab catches realistic mistakes, and accepts different designs."""

import pytest

from kubelab import diy
from kubelab.learn.diy.labs.replicaset.stages import ReplicaSetTrial
from kubelab.learn.diy.search import Step, play_story
from tests.learn.diy.sweep import assert_caught, assert_passes, mutate
from tests.support.tiers import mark_others, mark_promises

pytestmark = pytest.mark.slow

WRONG = {
    "counts terminating pods": (
        "still has 1 active",
        (' and "deletionTimestamp" not in pod["metadata"]', ""),
    ),
    "counts failed pods": ("still has 1 active", ("not finished and ", "")),
    "trusts the cache": ("never wanted more than", ("if not self.expected[uid]:", "if True:")),
    "waits forever for a lost pod": ("still has", (" and self.now < deadline", "")),
    "never wakes up to expire an expectation": ("still has", ("self.retry_after(5)", "pass")),
    "goes by labels alone": (
        "ReplicaSet web",
        ("if is_mine and is_selected:", "if owner and is_selected:"),
    ),
    "never releases a pod": ("never releases", ("self.release_pod(pod)", "pass")),
    "adopts every orphan": (
        "no ReplicaSet selects",
        ("is_selected and owner is None", "not owner"),
    ),
    "deletes at random from a stale list": (
        "deleted a pod that ReplicaSet web needed",
        ("from kubelab", "import random\nfrom kubelab"),
        ('members.sort(key=lambda pod: pod["metadata"]["name"])', "random.shuffle(members)"),
    ),
}

# Mistakes that one stage must catch by itself: the stage, the expected words, and the edits.
WRONG_IN_STAGE = {
    "never scales to 0": (
        1,
        "wants 0 pods",
        ('replicaset["spec"]["replicas"]', '(replicaset["spec"]["replicas"] or 1)'),
    ),
    "counts succeeded pods": (2, "still has 1 active", ('("Succeeded", "Failed")', '("Failed",)')),
    "adopts a pod without counting it": (
        3,
        "never wanted more than 2",
        ("self.adopt_pod(pod)\n                members.append(pod)", "self.adopt_pod(pod)"),
    ),
    "counts an orphan without adopting it": (
        3,
        "ReplicaSet web needed",
        ("self.adopt_pod(pod)", "pass"),
    ),
    "compares owners by name": (
        3,
        "ReplicaSet web needed",
        ('["uid"]', '["name"]'),
    ),
    "ignores owners of other kinds": (
        3,
        "belongs to StatefulSet web",
        ('owner.get("controller")', 'owner["kind"] == "ReplicaSet"'),
        # Deleting the newest pod first makes web-0 the victim.
        ('lambda pod: pod["metadata"]["name"]', 'lambda pod: pod["metadata"]["creationTimestamp"]'),
    ),
    "matches only one label": (
        3,
        "ReplicaSet canary no longer selects",
        ('replicaset["spec"]["selector"]', '{"matchLabels": {"app": "web"}}'),
    ),
    "waits only 10 seconds for a new pod": (
        4,
        "never wanted more than 3",
        ("EXPECTATION_SECONDS = 30", "EXPECTATION_SECONDS = 10"),
    ),
    "never repeats a lost deletion": (
        4,
        "wants 1 pod, but it still has 2",
        ("self.expected = {}", "self.expected, self.deleted = {}, set()"),
        (
            "self.delete_pod(pod)",
            'if pod["metadata"]["uid"] not in self.deleted:\n'
            '                    self.deleted.add(pod["metadata"]["uid"])\n'
            "                    self.delete_pod(pod)",
        ),
    ),
}


class Patient(diy.ReplicaSetController):
    """Tracks no pods. After each change, it waits until the cache must have caught up."""

    def __init__(self):
        self.quiet_until = {}

    def reconcile(self, replicaset, pods):
        uid = replicaset["metadata"]["uid"]
        if self.now < self.quiet_until.get(uid, 0):
            self.retry_after(self.quiet_until[uid] - self.now)
            return
        count = 0
        for pod in pods:
            is_finished = pod["status"]["phase"] in ("Succeeded", "Failed")
            if is_finished or pod["metadata"].get("deletionTimestamp"):
                continue
            owners = [owner["uid"] for owner in pod["metadata"].get("ownerReferences", [])]
            if not diy.matches(replicaset["spec"]["selector"], pod):
                if uid in owners:
                    self.release_pod(pod)
            elif owners in ([], [uid]):
                count += 1
                if count > replicaset["spec"]["replicas"]:
                    self.delete_pod(pod)
                elif not owners:
                    self.adopt_pod(pod)
        for _ in range(replicaset["spec"]["replicas"] - count):
            self.create_pod(replicaset)
        if count != replicaset["spec"]["replicas"]:
            self.quiet_until[uid] = self.now + 21
            self.retry_after(21)


@pytest.mark.parametrize("name", mark_others(WRONG, "sweep", keep=1))
def test_a_wrong_solution_is_caught(name):
    words, *edits = WRONG[name]
    assert_caught(mutate("replicaset", *edits), words)


@pytest.mark.parametrize("name", mark_others(WRONG_IN_STAGE, "sweep", keep=1))
def test_a_stage_catches_a_wrong_solution(name):
    stage, words, *edits = WRONG_IN_STAGE[name]
    result = diy.test(mutate("replicaset", *edits), stage=stage)
    assert not result.passed
    assert words in result.violation, result


@pytest.mark.sweep
@pytest.mark.parametrize("program", mark_promises([diy.get_lab("replicaset").solution, Patient], 1))
def test_a_correct_solution_passes(program):
    assert_passes(program)


def test_relabeling_an_adopted_pod_is_not_blamed_on_the_controller():
    trial = ReplicaSetTrial(ReplicaSetTrial.prepare(diy.get_lab("replicaset").solution))
    assert (
        play_story(trial, [Step("create_stray", {"app": "web"}, pause=2), Step("relabel_pod")])
        is None
    )
