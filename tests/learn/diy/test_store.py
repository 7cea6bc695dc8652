"""The key-value store lab: wrong and correct solutions, and a store's effect on a real cluster."""

import pytest

from kubelab import Cluster, diy
from tests.learn.diy.sweep import assert_caught, assert_passes, define, mutate
from tests.support.tiers import mark_others, mark_promises

pytestmark = pytest.mark.slow

SOLUTION = diy.get_lab("store").solution
IGNORES_EXPECTED = ("if current != revision:", "if False:")
FORGETS_DELETIONS = (
    "            self.history.append(record)\n",
    "            if value is not None:\n                self.history.append(record)\n",
)
# Each wrong solution has the stage that it must fail, and the edits that produce it.
WRONG = {
    "lists in insertion order": (1, ("sorted(self.records)", "self.records")),
    "matches the prefix anywhere": (1, ("if key.startswith(prefix)", "if prefix in key")),
    "counts revisions per key": (
        1,
        (
            '"revision": self.revision}',
            '"revision": self.records.get(key, {"revision": 0})["revision"] + 1}',
        ),
    ),
    "takes its revision from the records": (
        1,
        ("self.revision = revision", 'self.revision = max(r["revision"] for r in records)'),
    ),
    "treats an empty value as a deletion": (1, ("if value is None:", "if not value:")),
    "spends a revision on each key": (
        1,
        ("        self.revision += 1\n", ""),
        ("            record = {", "            self.revision += 1\n            record = {"),
    ),
    "ignores expectations": (2, IGNORES_EXPECTED),
    "treats 0 as no expectation": (
        2,
        ("if current != revision:", "if revision and current != revision:"),
    ),
    "spends a revision on a conflict": (
        2,
        ("        self.revision += 1\n", ""),
        (
            "        for key, revision in",
            "        self.revision += 1\n        for key, revision in",
        ),
    ),
    "checks only the first key": (2, ("in expected.items():", "in [*expected.items()][:1]:")),
    "checks only the last key": (2, ("in expected.items():", "in [*expected.items()][-1:]:")),
    "checks only the keys that it writes": (
        2,
        ("if current != revision:", "if key in writes and current != revision:"),
    ),
    "leaves deletions out of the history": (3, FORGETS_DELETIONS),
    "repeats the last change": (3, ("self.history_after(after)", "self.history_after(after - 1)")),
    "keeps only each key's last change": (
        3,
        (
            "            self.history.append(record)\n",
            '            self.history = [c for c in self.history if c["key"] != key] + [record]\n',
        ),
    ),
    "hides a compaction": (4, ("if after < self.compacted:", "if False:")),
    "claims a history from before load": (
        4,
        ("self.compacted = revision\n\n    def get", "self.compacted = 0\n\n    def get"),
    ),
    "discards one revision too many": (
        4,
        (
            "self.history = self.history_after(revision)",
            "self.history = self.history_after(revision + 1)",
        ),
    ),
    "reports a compaction only for the prefixes that lost changes": (
        4,
        ("self.history = []", "self.history, self.loaded = [], revision"),
        ("        self.history = self.history_after(revision)\n", ""),
        (
            "if after < self.compacted:",
            'lost = [c["key"] for c in self.history if after < c["revision"] <= self.compacted]\n'
            "        if after < self.loaded or any(key.startswith(prefix) for key in lost):",
        ),
    ),
    "refuses the compacted revision": (
        4,
        (
            "        self.compacted = revision\n\n    def history",
            "        self.compacted = revision + 1\n\n    def history",
        ),
    ),
}

VERSION_LISTS = '''
class VersionLists(diy.Store):
    """Keeps a list of versions for each key, as etcd's index does, and no log."""

    def load(self, revision, records):
        self.revision = self.oldest = revision
        self.versions = {r["key"]: [(r["revision"], r["value"])] for r in records}

    def get(self, key):
        revision, value = self.versions.get(key, [(0, None)])[-1]
        return None if value is None else {"key": key, "value": value, "revision": revision}

    def list(self, prefix):
        records = (self.get(key) for key in sorted(self.versions) if key.startswith(prefix))
        return [record for record in records if record]

    def commit(self, expected, writes):
        if all((self.get(key) or {}).get("revision", 0) == at for key, at in expected.items()):
            self.revision += 1
            for key, value in writes.items():
                self.versions.setdefault(key, []).append((self.revision, value))
            return self.revision

    def changes(self, prefix, after):
        if after >= self.oldest:
            changes = [
                {"key": key, "value": value, "revision": revision}
                for key, versions in self.versions.items()
                for revision, value in versions
                if key.startswith(prefix) and revision > after
            ]
            return sorted(changes, key=lambda change: change["revision"])

    def compact(self, revision):
        self.oldest = revision
        for versions in self.versions.values():
            versions[:-1] = [version for version in versions[:-1] if version[0] > revision]
'''


@pytest.mark.parametrize("name", mark_others(WRONG, "sweep", keep=1))
def test_wrong_solution_is_caught(name):
    stage, *edits = WRONG[name]
    assert assert_caught(mutate("store", *edits)).stages[stage - 1].outcome == "failed"


@pytest.mark.sweep
@pytest.mark.parametrize("program", mark_promises([SOLUTION, define(VERSION_LISTS)], 1))
def test_correct_solution_passes(program):
    assert_passes(program)


def create_cluster(program):
    c = Cluster(nodes=1, dns=False)
    c.kubectl("run web --image=nginx")
    c.settle()
    c.replace("store", program)
    return c


def test_a_missing_comparison_really_overwrites_an_object():
    c = create_cluster(mutate("store", IGNORES_EXPECTED))
    c.kubectl("create configmap twice --from-literal=n=1")
    c.kubectl("create configmap twice --from-literal=n=2")
    assert c.get("configmap/twice")["data"] == {"n": "2"}


def test_a_lost_deletion_never_reaches_the_watchers():
    for program, expected in (
        (SOLUTION, ["ADDED", "DELETED"]),
        (mutate("store", FORGETS_DELETIONS), ["ADDED"]),
    ):
        c = create_cluster(program)
        watch = c.request("GET", "/api/v1/namespaces/default/secrets?watch=true").body
        c.kubectl("create secret generic key")
        c.kubectl("delete secret key --wait=false")
        c.run(1)
        assert [event["type"] for event in watch.events] == expected


@pytest.mark.sweep
def test_the_store_survives_restarts_compaction_and_removal():
    c = create_cluster(SOLUTION)
    c.run(620)
    assert c.world.components["etcd-1"].database.instance.compacted > 0
    c.faults.stop("etcd-1")
    c.faults.start("etcd-1")
    c.run(5)
    c.kubectl("run second --image=nginx")
    assert c.run_until("pod/second condition=Ready", 60)
    assert any("(using SimpleStore)" in c.tell(event) for event in c.why("pod/second"))
    assert not [event for event in c.trace if "findings" in event.detail]
    c.replace("store", None)
    c.kubectl("run third --image=nginx")
    assert c.run_until("pod/third condition=Ready", 60)


@pytest.mark.parametrize(
    ("edit", "words"),
    [
        (("return self.records.get(key)", "return self.records[key + 'x']"), "KeyError"),
        (("return self.records.get(key)", "return key"), "must return records"),
        (
            ("        return self.revision\n", "        return True\n"),
            "must return the new revision",
        ),
        (
            (
                "if current != revision:",
                'while True:\n                key += ""\n            if False:',
            ),
            "endless loop",
        ),
    ],
)
def test_a_mistake_is_reported_and_the_cluster_keeps_running(edit, words, capsys):
    c = create_cluster(mutate("store", edit))
    c.request("GET", "/api/v1/namespaces/default/pods/web")
    c.run(12)
    message = capsys.readouterr().err
    assert words in message and "SimpleStore, line " in message
    c.replace("store", SOLUTION)
    c.run(10)
    assert c.get("pod/web")["status"]["phase"] == "Running"
