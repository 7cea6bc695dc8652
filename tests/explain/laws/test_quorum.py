"""The law "Quorum": the map, the ending and `diagnose` agree with whether etcd stores a write.

Each seed chooses a short sequence of stops, starts, partitions and changes of membership. The
simulator is the judge: once the cluster has settled, the user writes an object on a fork.
"""

import re
from random import Random

import pytest

from kubelab import Cluster
from kubelab.explain.forks import fork_disposable
from tests.support.endings import enter, read_ending
from tests.support.page import Page
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

NO_WRITES = re.compile(
    "(no|without a) quorum|accepts no writes|nothing can be changed|No etcd member is running"
)
WRITES = re.compile(r"etcd works with|etcd has \d")


def add(name, flag=""):
    return f"etcdctl member add {name} --peer-urls=http://{name}:2380 {flag}"


def change(verb, name):
    return f"etcdctl member {verb} $(etcdctl member list | grep {name} | cut -d, -f1)"


def iter_lines(c, seed):
    """Yield commands that make sense for the members that the cluster has at each step."""
    chance = Random(seed)
    for _ in range(chance.randint(2, 5)):
        parts = {name: one for name, one in c.world.components.items() if name.startswith("etcd-")}
        raft = max((one.raft for one in parts.values()), key=lambda one: one.applied)
        members = sorted(raft.members)
        running = [name for name, one in parts.items() if not one.stopped]
        new = next(f"etcd-{n}" for n in range(1, 10) if f"etcd-{n}" not in members)
        lines = [add(new), f"{add(new)}; start {new}", change("remove", chance.choice(members))]
        lines += [f"{add(new, '--learner')}; start {new}", add(new, "--learner")]
        lines += [change("promote", name) for name in raft.learners]
        lines += [f"stop {name}" for name in running if name in members]
        lines += [f"start {name}" for name in sorted({*members, *parts} - {*running})]
        if len(parts) > 1:
            cut = chance.sample(sorted(parts), chance.randint(1, len(parts) // 2))
            rest = [name for name in parts if name not in cut]
            lines += [f"partition {' '.join(cut)} from {' '.join(rest)}"] * 2
        yield chance.choice(lines + ["heal"] * bool(c.world.links.groups))


def can_write(c):
    twin = fork_disposable(c)
    # The API server tries one member after another.
    for attempt in range(6):
        if "created" in str(twin.terminal(f"kubectl create configmap probe-{attempt}")):
            return True
        twin.run(4)
    return False


def check_agreement(c, lines):
    """Type each line, and return the ending and the diagnosis after the last one."""
    page, typed = Page(c.show()), []
    for line in lines:
        typed.append(line)
        ending = read_ending(enter(page, line))
        works = can_write(c)
        story = typed, ending
        assert not (NO_WRITES if works else WRITES).search(ending), story
        assert works or NO_WRITES.search(ending), story
        assert is_marked_as_failed(page.live.view) != works, story
        answer = c.diagnose("node/node-1")
        # The notes also mention the faults that etcd survives.
        assert ("etcd" in answer._replace(notes=()).text()) != works, (typed, answer.text())
    return ending, answer.text()


def is_marked_as_failed(view):
    frame = (view.inner or view).frame
    out = {*frame["no_quorum"], *frame["stopped"], *frame.get("unstarted", ())}
    return all(one["name"] in out for one in frame["components"]["etcd"])


def boot(members):
    c = Cluster(nodes=1, etcd=members, dns=False)
    c.settle()
    c.run(3)
    return c


@pytest.mark.parametrize("seed", mark_others(range(60), "sweep", keep=1))
def test_the_views_agree_with_a_write(seed):
    c = boot((1, 3, 3, 5)[seed % 4])
    check_agreement(c, iter_lines(c, seed))


def test_a_removed_member_is_not_missed():
    replace = [change("remove", "etcd-2"), f"{add('etcd-4')}; start etcd-4"]
    ending, answer = check_agreement(boot(3), ["stop etcd-2", *replace, "stop etcd-1"])
    assert "etcd works with 2 of 3 members" in ending
    assert "etcd-2" not in ending + answer


def test_a_stopped_learner_costs_no_vote():
    lines = [f"{add('etcd-4', '--learner')}; start etcd-4", "stop etcd-4", "stop etcd-2"]
    assert "etcd works with 2 of 3 members" in check_agreement(boot(3), lines)[0]


@pytest.mark.parametrize("learners", [0, 1])
def test_the_last_voter_takes_over_from_a_leader_that_is_removed(learners):
    lines = [f"{add('etcd-2', '--learner')}; start etcd-2"] * learners
    lines += [f"{add('etcd-3')}; start etcd-3", change("remove", "etcd-1")]
    assert "etcd has 1 member" in check_agreement(boot(1), lines)[0]


def test_a_second_voter_is_needed_before_it_starts():
    c = boot(1)
    ending, answer = check_agreement(c, [add("etcd-2")])
    assert "etcd-2 has not started yet" in ending and "Start etcd-2" in answer
    page = Page(c.show())
    page.select("component", "etcd-2")
    assert page.use("selected-start") == ""
    assert "etcd has 2 members" in read_ending(page)


def test_a_task_does_not_point_out_the_learner():
    c = boot(3)
    c.history.hides_causes = True
    c.terminal(f"{add('etcd-4', '--learner')}; start etcd-4; skip 3s")
    ending = read_ending(enter(Page(c.show()), "stop etcd-2"))
    assert "2 of 3 members" in ending and "learner" not in ending


def test_a_member_that_cannot_run_is_not_offered_as_the_remedy():
    answer = check_agreement(boot(3), [add("10.0.0.9"), "stop etcd-2"])[1]
    assert "10.0.0.9 has not started yet" in answer and "Start etcd-2." in answer
