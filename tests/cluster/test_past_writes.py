"""A write's time, writer and root cause never change, whatever happens to etcd later."""

import random

import pytest

from kubelab import Cluster
from tests.node.kubeadm.clusters import run
from tests.node.kubeadm.edits import get_healthy_cluster
from tests.node.kubeadm.test_control_plane_edits import ETCDCTL, START_ALL, STOP_ALL
from tests.support.boots import fork_settled


class History:
    """A cluster, the steps that can happen to it, and what it has said about each write."""

    def __init__(self, cluster, seed, folder):
        self.c, self.chance, self.folder = cluster, random.Random(seed), folder
        self.since, self.known, self.own, self.count = cluster.revision, {}, {}, 0
        self.away, self.opened = "", 0

    def describe(self, change):
        return change.time, change.writer, change.event, self.c.why(self.c.event(change.event))[0]

    def check(self):
        c = self.c
        for change in c.changes(since=self.since, noise=True):
            write = change.revision, change.key, repr(change.after)
            assert change.event, change
            assert self.known.setdefault(write, self.describe(change)) == self.describe(change)
            assert c.why(revision=change.revision)[-1].id == change.event
        stored = {one["metadata"]["name"] for one in c.moment().list("ConfigMap")}
        for name, (start, end) in self.own.items():
            if name in stored:
                root, *_, write = c.why(f"cm/{name}")
                assert root.actor == "you" and start <= root.time <= write.time <= end, name

    def play(self, steps):
        for step in steps:
            getattr(self, step)()
            self.check()
            self.write()
            self.check()

    def write(self):
        self.count += 1
        name, start = f"cm-{self.count}", self.c.now
        self.c.kubectl(f"create configmap {name}")
        self.own[name] = start, self.c.now
        self.c.run(self.chance.choice((0.5, 3)))

    def leave(self):
        self.come_back()
        self.away = self.chance.choice(("etcd-1", "etcd-1", "etcd-2", "etcd-3"))
        if self.chance.random() < 0.5:
            self.c.faults.stop(self.away)
        else:
            self.c.faults.partition([self.away])
        self.c.run(20)

    def come_back(self):
        if self.away:
            self.c.faults.heal()
            if self.c.world.components[self.away].stopped:
                self.c.faults.start(self.away)
            self.c.run(8)
        self.away = ""

    def replace_leader(self):
        self.come_back()
        members = [self.c.world.components[f"etcd-{number}"] for number in (1, 2, 3)]
        leader = next(one for one in members if one.is_leader and not one.stopped)
        name, member_id = leader.name, leader.store.member_id
        self.c.terminal(f"stop {name}; skip 6s; etcdctl member remove {member_id:x}")
        self.c.terminal(f"etcdctl member add {name} --peer-urls=http://{name}:2380; start {name}")
        self.c.run(8)
        fresh = self.c.world.components[name]
        assert fresh.store.member_id != member_id and fresh.store.revision > 1

    def rewind(self):
        event, own = self.c.trace[-1], dict(self.own)
        self.write()
        self.c.rewind(event)
        self.own = own

    def reopen(self):
        self.c.save(self.folder / "saved.kubelab")
        self.c = Cluster.open(self.folder / "saved.kubelab")
        # A file has no history, so the earlier writes must stay out of the list.
        self.since, self.known, self.own = None, {}, {}
        self.opened = self.c.revision
        self.c.run(20)

    def back_up(self):
        run(self.c, f"{ETCDCTL} snapshot save /root/s.db")

    def restore(self):
        run(self.c, f"{STOP_ALL}; rm -rf /var/lib/etcd")
        run(self.c, f"etcdutl snapshot restore /root/s.db --data-dir /var/lib/etcd; {START_ALL}")
        self.c.run(60)


@pytest.mark.sweep
@pytest.mark.parametrize("seed", range(12))
def test_writes_stay_put_while_members_come_and_go(seed, tmp_path):
    history = History(fork_settled(nodes=1, etcd=3), seed, tmp_path)
    steps = ["leave", "leave", "come_back", "rewind", "reopen", "replace_leader"]
    history.chance.shuffle(steps)
    history.play(["write", *steps, "come_back"])


@pytest.mark.slow
def test_a_member_that_catches_up_after_opening_adds_no_writes(tmp_path):
    history = History(fork_settled(nodes=1, etcd=3), 0, tmp_path)
    history.c.faults.stop("etcd-1")
    history.c.run(10)
    history.away = "etcd-1"
    history.play(["write", "reopen", "come_back"])
    c = history.c
    assert c.changes(noise=True)[0].revision == history.opened + 1
    assert c.why("cm/cm-1") == [c.trace[0]]


@pytest.mark.sweep
@pytest.mark.parametrize("seed", range(6))
def test_writes_stay_put_when_etcd_is_restored(seed, tmp_path):
    history = History(get_healthy_cluster().fork(), seed, tmp_path)
    history.play(["write", *["reopen"] * (seed % 2), "back_up"])
    c = history.c
    start = c.trace[-1]
    history.write()
    lost, end = f"configmap/cm-{history.count}", c.trace[-1]
    before = c.changes(since=start, until=end)
    history.play(["restore", *history.chance.sample(["rewind", "restore"], seed % 3)])
    assert c.changes(since=start, until=end) == before and lost in [one.what for one in before]
    assert c.changes(since=start)[: len(before)] == before
    assert c.changes(since=start)[-1] == c.changes(since=history.since)[-1]
