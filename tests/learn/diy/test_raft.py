"""The Raft lab: wrong and correct solutions, and a student's Raft under a real cluster."""

import pytest

from kubelab import Cluster, diy, views
from kubelab.control_plane.etcd import status
from tests.learn.diy.sweep import assert_caught, assert_passes, define, mutate
from tests.support.tiers import mark_others, mark_promises

pytestmark = pytest.mark.slow

SOLUTION = diy.get_lab("raft").solution
COMMITS_ALONE = ("index = stored[self.majority - 1]", "index = stored[0]")
SAME_TERM = 'if message["term"] == self.term'
UP_TO_DATE = '(message["last_term"], message["last_index"]) >= own_log'
# Each wrong solution has the stage that it must fail, words from the violation, and its edits.
WRONG = {
    "ignores heartbeats": (
        1,
        "did not reset its timer",
        ('"follower", sender\n        self.reset_election_timer()\n', '"follower", sender\n'),
    ),
    "has a fixed timeout": (2, "do not agree", ("1 + self.random()", "1.5")),
    "votes twice": (2, "voted twice", (" and self.voted_for in (None, sender)", "")),
    "never steps down": (
        2,
        "but is a leader",
        (
            'if message["term"] > self.term:',
            'if message["term"] > self.term and self.role != "leader":',
        ),
    ),
    "counts a duplicate vote": (
        2,
        "the votes of only",
        ("self.votes = {self.name}", "self.votes = [self.name]"),
        ("self.votes.add(", "self.votes.append("),
    ),
    "keeps the votes of an earlier term": (
        2,
        "the votes of only",
        ("self.votes = {self.name}", 'self.votes = {self.name, *getattr(self, "votes", ())}'),
    ),
    "counts a vote from an earlier term": (
        2,
        "the votes of only",
        (SAME_TERM, SAME_TERM + ' or message["type"] == "vote_result"'),
    ),
    "always takes two for a majority": (
        2,
        "the votes of only",
        ("(len(self.peers) + 1) // 2 + 1", "2"),
    ),
    "forgets its vote in a restart": (
        2,
        "forgot its vote",
        ("def start(self):\n", "def start(self):\n        self.voted_for = None\n"),
    ),
    "forgets its vote after a heartbeat": (
        2,
        "forgot its vote",
        ('"follower", sender\n', '"follower", sender\n        self.voted_for = None\n'),
    ),
    "remains a candidate": (
        2,
        "does not follow",
        ('self.role, self.leader = "follower", sender', "self.leader = sender"),
    ),
    "follows a stale leader": (
        2,
        "changed its leader",
        (SAME_TERM, SAME_TERM + ' or message["type"] == "append_entries"'),
    ),
    "commits without a majority": (3, "before a majority", COMMITS_ALONE),
    "never goes back for a follower": (
        3,
        "does not reach",
        ('elif message["index"] + 1 <', "elif 10**9 <"),
    ),
    "votes for any log": (3, "voted for", ("is_up_to_date and self", "self")),
    "compares only log lengths": (
        4,
        "whose log ends",
        (
            '(message["last_term"], message["last_index"]) >= own_log',
            'message["last_index"] >= len(self.log)',
        ),
    ),
    "votes for a later term or a longer log": (
        4,
        "voted for",
        (UP_TO_DATE, 'message["last_term"] > own_log[0] or message["last_index"] >= own_log[1]'),
    ),
    "demands a later term and a longer log": (
        4,
        "its unused vote",
        (UP_TO_DATE, 'message["last_term"] >= own_log[0] and message["last_index"] >= own_log[1]'),
    ),
    "keeps the entries after a conflict": (
        4,
        "after one from term",
        ("self.log[index - 1 :] =", "self.log[index - 1 : index] ="),
    ),
    "keeps the match indexes of an earlier term": (
        4,
        "",
        (
            "dict.fromkeys(self.peers, 0)",
            'getattr(self, "match_index", dict.fromkeys(self.peers, 0))',
        ),
    ),
    "counts a reply from an earlier term": (
        4,
        "",
        (SAME_TERM, SAME_TERM + ' or message["type"] == "append_result"'),
    ),
    "skips the consistency check": (4, "", (' or self.term_at(index) != message["prev_term"]', "")),
    "commits an entry from an earlier term": (
        4,
        "can still overwrite",
        (" and self.term_at(index) == self.term", ""),
    ),
    "truncates on every message": (
        4,
        "removed entry",
        ('if index > len(self.log) or self.term_at(index) != entry["term"]:', "if True:"),
    ),
}

WHOLE_LOG = '''
class WholeLog(diy.Raft):
    """Sends the whole log in every heartbeat, and starts each term with an empty entry."""

    def start(self):
        self.set_timer(1 + self.random())

    def rank(self, log):
        return [log[-1]["term"] if log else 0, len(log)]

    def is_majority(self, count):
        return 2 * count > len(self.peers) + 1

    def on_timeout(self):
        if self.role != "leader":
            self.term, self.role, self.leader = self.term + 1, "candidate", None
            self.voted_for, self.voters = self.name, {self.name}
            self.start()
            for peer in self.peers:
                rank = self.rank(self.log)
                self.send(peer, {"type": "request_vote", "term": self.term, "rank": rank})
            return self.maybe_lead()
        self.set_timer(0.1)
        for peer in self.peers:
            message = {"entries": self.log, "commit_index": self.commit_index}
            self.send(peer, {"type": "append_entries", "term": self.term, **message})
        for index in range(self.commit_index + 1, len(self.log) + 1):
            copies = 1 + sum(length >= index for length in self.lengths.values())
            if self.is_majority(copies) and self.log[index - 1]["term"] == self.term:
                self.commit_index = index

    def maybe_lead(self):
        if self.role == "candidate" and self.is_majority(len(self.voters)):
            self.role, self.lengths = "leader", {}
            self.propose(None)
            self.on_timeout()

    def propose(self, command):
        self.log.append({"term": self.term, "command": command})

    def on_message(self, sender, message):
        if message["term"] > self.term:
            self.term, self.role = message["term"], "follower"
            self.leader = self.voted_for = None
            self.start()
        if message["term"] < self.term:
            self.send(sender, {"type": "vote_result", "term": self.term, "granted": False})
        elif message["type"] == "request_vote":
            if self.voted_for in (None, sender) and list(message["rank"]) >= self.rank(self.log):
                self.voted_for = sender
                self.send(sender, {"type": "vote_result", "term": self.term, "granted": True})
        elif message["type"] == "vote_result" and message["granted"] and self.role == "candidate":
            self.voters.add(sender)
            self.maybe_lead()
        elif message["type"] == "append_entries":
            self.role, self.leader = "follower", sender
            self.start()
            self.log = max(self.log, message["entries"], key=self.rank)
            self.commit_index = max(self.commit_index, message["commit_index"])
            self.send(sender, {"type": "append_result", "term": self.term, "index": len(self.log)})
        elif message["type"] == "append_result" and self.role == "leader":
            self.lengths[sender] = max(message["index"], self.lengths.get(sender, 0))
'''


@pytest.mark.parametrize("name", mark_others(WRONG, "sweep", keep=1))
def test_wrong_solution_is_caught(name):
    stage, words, *edits = WRONG[name]
    result = assert_caught(mutate("raft", *edits), words)
    assert result.stages[stage - 1].outcome == "failed", result


@pytest.mark.sweep
@pytest.mark.parametrize("program", mark_promises([SOLUTION, define(WHOLE_LOG)], 1))
def test_correct_solution_passes(program):
    assert_passes(program)


ELECTION_ONLY = """
class ElectionOnly(diy.get_lab("raft").starter):
    def on_timeout(self):
        if self.role != "leader":
            self.term += 1
            self.role, self.voted_for, self.votes = "candidate", self.name, 1
        kind = "append_entries" if self.role == "leader" else "request_vote"
        for peer in self.peers:
            self.send(peer, {"type": kind, "term": self.term})
        self.set_timer(0.1 if self.role == "leader" else 1.5)

    def on_message(self, sender, message):
        if message["term"] > self.term:
            self.term, self.role, self.voted_for = message["term"], "follower", None
        if message["type"] == "request_vote":
            self.send(sender, {"type": "vote_result", "term": self.term, "granted": True})
            self.set_timer(1.5)
        elif message["type"] == "vote_result" and self.role == "candidate":
            self.role = "leader"
            self.on_timeout()
        elif message["type"] == "append_entries":
            self.role, self.leader = "follower", sender
            self.set_timer(1.5)
"""


def test_the_first_stage_needs_only_what_it_describes():
    result = diy.test(define(ELECTION_ONLY))
    assert [stage.outcome for stage in result.stages[:2]] == ["passed", "failed"]
    assert "3 members" in str(result.show())


@pytest.mark.parametrize(
    ("edit", "words"),
    [
        (('"follower", sender', '"Follower", sender'), "self.role must be"),
        (('"follower", sender', '"follower", None'), "does not follow"),
    ],
)
def test_a_failure_in_the_first_stage_does_not_shrink_to_a_split_vote(edit, words):
    result = diy.test(define(ELECTION_ONLY.replace(*edit)), stage=1)
    assert words in result.violation and result.story, result


def test_the_third_stage_does_not_need_the_rules_of_the_fourth():
    names = ("commits an entry from an earlier term", "truncates on every message")
    diy.test(mutate("raft", *(WRONG[name][2] for name in names)), stage=3).assert_passed()


def create_cluster(program, members=3):
    c = Cluster(nodes=1, etcd=members, dns=False)
    c.settle()
    c.replace("raft", program)
    c.run(5)
    return c


def find_leader(c):
    return status.find_leader(c.world)


@pytest.mark.parametrize("members", [1, 3])
def test_the_cluster_runs_on_the_students_raft_and_back(members):
    c = create_cluster(SOLUTION, members)
    c.kubectl("run web --image=nginx")
    assert c.run_until("pod/web condition=Ready", 60)
    assert any("SimpleRaft" in c.tell(event) for event in c.why("pod/web"))
    assert find_leader(c) in str(views.raft(c, beats=True).back())
    leader = find_leader(c)
    c.faults.stop(leader)
    c.run(3)
    c.faults.start(leader)
    for program in (define(WHOLE_LOG), None):
        c.run(8)
        c.kubectl(f"create configmap {'mine' if program else 'theirs'}")
        c.replace("raft", program)
    c.run(8)
    assert {"mine", "theirs"} <= {item["metadata"]["name"] for item in c.list("ConfigMap")}


def test_committing_without_a_majority_really_loses_a_write():
    c = create_cluster(mutate("raft", COMMITS_ALONE))
    leader = find_leader(c)
    others = sorted({"etcd-1", "etcd-2", "etcd-3"} - {leader})
    c.faults.partition([leader], others)
    write = c.etcd.call("put", leader, key=b"color", value=b"blue")
    c.run(0.1)
    assert write.done and write.error is None
    c.faults.stop(leader)
    c.run(5)
    assert c.etcd.range(b"color").count == 0


@pytest.mark.parametrize(
    ("edit", "words"),
    [
        (('"candidate", None', '"Candidate", None'), "self.role must be"),
        (('{"term": self.term, "command": command}', "command"), "a log entry must be"),
        (('"request_vote", last', '"RequestVote", last'), '"type" is one of'),
        (("self.set_timer(HEARTBEAT_SECONDS)", "self.set_timer(0)"), "seconds must be between"),
        (
            ("            self.advance_commit()\n", "            self.replicate()\n"),
            "messages in one second",
        ),
        (
            ("        self.term += 1\n", "        while True:\n            self.term += 1\n"),
            "endless loop",
        ),
    ],
)
def test_a_mistake_is_reported_with_a_line(edit, words):
    result = diy.test(mutate("raft", edit))
    assert words in result.violation and "SimpleRaft, line " in result.violation, result
