"""The node controller lab catches realistic mistakes, and accepts different designs."""

import pytest

from kubelab import diy
from tests.learn.diy.sweep import assert_caught, assert_passes, mutate
from tests.support.tiers import mark_others, mark_promises

pytestmark = pytest.mark.slow

WRONG = {
    "has too short a grace period": ("after its last heartbeat", ("SECONDS = 40", "SECONDS = 15")),
    "waits for the node to report itself": (
        "never marked",
        ("self.is_silent(node, leases)]", 'node["status"]["conditions"][-1]["status"] != "True"]'),
    ),
    "never removes the taint": ("keeps the NoExecute taint", ("self.remove_taint(node)", "pass")),
    "evicts at once": ("although", (" and age >= get_toleration_seconds(pod, taint)", "")),
    "evicts pods that tolerate forever": ("forever", ('float("inf")', "45")),
    "evicts from every node": ("is healthy", ("is_here and ", "")),
    "evicts everything in a partition": (
        "only the network had failed",
        ("len(silent) == len(nodes)", "False"),
    ),
    "remembers an old taint": (
        "toleration had passed",
        ("self.heartbeats = {}", "self.heartbeats, self.since = {}, {}"),
        (
            'self.parse_time(taint["timeAdded"])',
            'self.since.setdefault(node["metadata"]["name"], self.now)',
        ),
    ),
}

# Mistakes that a fixed story catches on every seed: the stage, the expected words and the edits.
WRONG_IN_STAGE = {
    "waits forever for a first Lease": (
        1,
        "never creates a Lease",
        ("return self.now -", "return renewed is not None and self.now -"),
    ),
    "has too long a grace period": (1, "at most 60 s", ("SECONDS = 40", "SECONDS = 65")),
    "expects every node to have a Lease": (1, "KeyError", (" if name in leases else None", "")),
    "marks a node that has no Lease yet": (
        1,
        "after it registered",
        ("return self.now -", "return renewed is None or self.now -"),
    ),
    "taints a healthy node": (
        2,
        "although it is not unreachable",
        ("if node in silent and not is_outage", "if silent"),
    ),
    "keeps a pod that has no toleration": (3, "batch-1 must leave", ("default=0", "default=1e9")),
    "treats 0 seconds as forever": (
        3,
        "cache-1 must leave",
        ('"tolerationSeconds", float("inf"))', '"tolerationSeconds") or float("inf")'),
    ),
    "treats forever as 300 seconds": (3, "forever", ('float("inf")', "300")),
    "uses tolerations for other taints": (
        3,
        "batch-1 must leave",
        ("diy.tolerates(toleration, taint)", "True"),
    ),
    "matches tolerations by key": (
        3,
        "batch-1 must leave",
        ("diy.tolerates(toleration, taint)", 'toleration.get("key") == taint["key"]'),
    ),
    "empties only one node": (
        3,
        "never evicted from node-2",
        ("if not is_outage:", "if not is_outage and node in silent[:1]:"),
    ),
    "treats a silent majority as an outage": (
        3,
        "never gets the NoExecute taint",
        ("len(silent) == len(nodes)", "len(silent) > len(nodes) / 2"),
    ),
    "forgets an outage when it restarts": (
        4,
        "only the network had failed",
        # This version trusts timestamps, keeps the taints, and pauses evictions after an outage.
        ("self.heartbeats = {}", "self.heartbeats, self.resume_at = {}, 0"),
        ("(renewed, self.now)", "(renewed, self.parse_time(renewed) if renewed else self.now)"),
        ("if node in silent and not is_outage", "if node in silent"),
        (
            "if not is_outage:",
            "if is_outage:\n"
            "                self.resume_at = self.now + 45\n"
            "            if self.now >= self.resume_at:",
        ),
    ),
}
TAINT = {"key": "node.kubernetes.io/unreachable", "effect": "NoExecute"}


class ByTimestamps(diy.NodeController):
    """Trusts the Leases' timestamps, follows the Ready condition, and times evictions itself."""

    def __init__(self):
        self.tainted_at = {}

    def monitor(self, nodes, leases, pods):
        unknown = []
        for node in nodes:
            lease = leases.get(node["metadata"]["name"])
            last = lease["spec"]["renewTime"] if lease else node["metadata"]["creationTimestamp"]
            if self.now - self.parse_time(last) > 50:
                self.mark_unreachable(node)
            conditions = {row["type"]: row["status"] for row in node["status"]["conditions"]}
            if conditions["Ready"] == "Unknown":
                unknown.append(node)
        for node in nodes:
            name = node["metadata"]["name"]
            if node in unknown and len(unknown) < len(nodes):
                self.add_taint(node)
                self.tainted_at.setdefault(name, self.now)
            else:
                self.remove_taint(node)
                self.tainted_at.pop(name, None)
        for pod in pods:
            since = self.tainted_at.get(pod["spec"]["nodeName"])
            if since is None:
                continue
            matching = [item for item in pod["spec"]["tolerations"] if diy.tolerates(item, TAINT)]
            seconds = matching[0].get("tolerationSeconds") if matching else 0
            if seconds is not None and self.now >= since + seconds:
                self.evict(pod)


@pytest.mark.parametrize("name", mark_others(WRONG, "sweep", keep=1))
def test_a_wrong_solution_is_caught(name):
    words, *edits = WRONG[name]
    assert_caught(mutate("node", *edits), words)


@pytest.mark.parametrize("name", mark_others(WRONG_IN_STAGE, "sweep", keep=1))
def test_a_fixed_story_catches_a_mistake(name):
    stage, words, *edits = WRONG_IN_STAGE[name]
    result = diy.test(mutate("node", *edits), stage=stage, runs=1)
    assert not result.passed
    assert words in result.violation, result


@pytest.mark.sweep
def test_an_eviction_mistake_does_not_fail_an_earlier_stage():
    program = mutate("node", ("is_here and ", ""))
    diy.test(program, stage=1, seed=6).assert_passed()
    diy.test(program, stage=2, seed=6).assert_passed()


@pytest.mark.sweep
@pytest.mark.parametrize("program", mark_promises([diy.get_lab("node").solution, ByTimestamps], 1))
def test_a_correct_solution_passes(program):
    assert_passes(program)
