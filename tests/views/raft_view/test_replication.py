"""Write and Step show how an entry reaches a majority, and give the result no earlier."""

from itertools import pairwise

import pytest

from kubelab import views
from tests.support.page import Page
from tests.views.raft_view.test_raft import led, running_cluster
from tests.views.truth import find_problems

pytestmark = pytest.mark.slow


def walk(page):
    """Return each step's label, words, arrows and output, up to the ending."""
    view, steps = page.live.view, []
    while not view.cursor.is_ending:
        assert len(steps) < 15
        assert not list(find_problems(view.cluster, view.picture(), view.cursor.event))
        messages = [*view.frame["copies"], view.frame["message"]]
        arrows = {(one["from"], one["to"]) for one in messages}
        drawn = [one for one in view.picture().pieces if one.key.startswith("label/")]
        assert len(drawn) >= len(arrows - {("", "")})
        head = page.head
        assert head["sentence"]["why"]
        label = view.cursor.chapter.label
        steps.append((label, head["sentence"]["text"], arrows, head["console"]["output"]))
        page.ask("step")
    return zip(*steps, strict=True)


def write(members, down):
    cluster = led(members)
    followers = [one.name for one in cluster.members if one.name != cluster.leader]
    for name in followers[:down]:
        cluster.faults.stop(name)
    leader, page = cluster.leader, Page(views.raft(cluster, by="chapter"))
    assert not page.use("put")
    return page, leader, followers[down:]


@pytest.mark.parametrize(("members", "down"), [(3, 0), (3, 1), (5, 0), (5, 1), (5, 2)])
def test_a_write_is_appended_copied_committed_and_answered(members, down):
    page, leader, followers = write(members, down)
    for _ in range(2):
        labels, texts, arrows, outputs = walk(page)
        assert labels == ("Your write", "Copied", "Majority", "Committed")
        assert f"{leader} is the leader, and appends" in texts[0]
        assert arrows[1] == {(leader, name) for name in followers}
        assert f"{members // 2 + 1} of {members} members" in texts[2]
        assert arrows[3] == {(leader, "you/etcd")}
        assert outputs == ("", "", "", "OK")
        page.use("put")


@pytest.mark.parametrize(("members", "down"), [(3, 2), (5, 3)])
def test_without_a_majority_nothing_is_committed(members, down):
    page, _, followers = write(members, down)
    labels, texts, _, outputs = walk(page)
    assert ("Copied" in labels) == bool(followers)
    assert "commit" not in " ".join(texts)
    assert outputs[-1].startswith("Error") and not any(outputs[:-1])


def test_a_write_through_the_api_server_is_replicated_too():
    page = Page(views.raft(running_cluster()))
    page.ask("type", kind="feed", text="kubectl create configmap notes")
    labels, _, arrows, outputs = walk(page)
    assert labels == ("Appended", "Copied", "Majority", "Committed")
    assert [target for _, target in arrows[-1]] == ["apiserver-1"]
    assert outputs == ("", "", "", "configmap/notes created")


@pytest.mark.parametrize("count", [2, 4])
def test_of_several_writes_the_first_and_the_last_are_replicated_in_order(count):
    cluster = running_cluster()
    for number in range(count):
        cluster.kubectl(f"create configmap notes-{number}")
    chapters = views.raft(cluster).end().chapters[:-1]
    assert [one.label for one in chapters] == ["Appended", "Copied", "Majority", "Committed"] * 2
    assert all(one.end < later.start for one, later in pairwise(chapters))


def test_a_partition_says_when_it_undoes_an_earlier_one(capsys):
    cluster = running_cluster()
    assert not str(cluster.terminal("partition etcd-1"))
    assert "replaces the previous one" in cluster.terminal("partition etcd-2")
    assert not capsys.readouterr().err
    cluster.faults.partition("etcd-3")
    assert "replaces the previous one" in capsys.readouterr().err
    cluster.terminal("partition etcd-1 from etcd-2 from etcd-3")
    assert "Error" in cluster.terminal("etcdctl put color red")
