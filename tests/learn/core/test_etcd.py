"""What the lesson on etcd says about its pictures."""

import pytest

from kubelab import learn
from kubelab.views.core.controls.control import Refused
from kubelab.views.raft_view.drawing import describe_quorum
from tests.learn.core.lesson import read_cells, run_cell
from tests.learn.core.playing import press_end
from tests.learn.whatif.plays import group_by_lesson, play, take_page
from tests.support.endings import enter
from tests.support.page import Page

pytestmark = [pytest.mark.slow, group_by_lesson("etcd")]


def finish(name):
    page, headlines = take_page(f"etcd/{name}")
    return page, " ".join(headlines)


def describe(page):
    view = page.live.view
    return view.kind.words(view.frame).alt


def list_members(page, role):
    return [one["name"] for one in page.live.view.frame["members"] if one["role"] == role]


def test_deleting_the_key_deletes_the_pod():
    page, story = finish("delete-key")
    assert "You delete Pod my-pod. This wakes the kubelet on node-1" in story
    cluster = page.live.view.cluster
    cluster.run(5)
    assert cluster.list("pods") == []
    assert any(event.verb == "stop_container" for event in cluster.trace)


def test_the_text_agrees_with_the_first_picture_and_with_the_leader():
    text = " ".join(cell["source"] for cell in read_cells("etcd"))
    pod = run_cell("etcd/delete-key").live.view.cluster.get("pod", "my-pod")
    assert f'resourceVersion: "{pod["metadata"]["resourceVersion"]}"' in text
    leader = play("etcd/leader-dies").question["commands"].removeprefix("stop ")
    assert f"it stops the leader, {leader}." in text


def test_each_write_can_be_clicked_after_an_earlier_one():
    page = run_cell("etcd/delete-key")
    view = page.live.view
    writes = [piece.name for piece in view.picture().pieces if piece.kind == "write"]
    for name in writes:
        page.select("write", name)
        assert [piece.name for piece in view.picture().pieces if piece.kind == "write"] == writes
    assert len(writes) > 2


def test_the_slider_reads_a_deleted_key_at_earlier_revisions():
    page, _ = finish("history")
    deleted = page.live.view.frame["revision"]
    for revision, color in ((deleted - 1, "green"), (deleted - 3, "red")):
        assert page.use("read", str(revision)) == ""
        assert f"value: {color}" in page.live.view.picture().svg()


def test_a_paused_watch_receives_what_it_has_missed():
    page, story = finish("watch")
    assert "You update /demo/color. This wakes your watch." in story
    assert page.use("pause") == page.use("put", {"value": "gold"}) == ""
    assert "Behind: Your watch" in describe(page)
    assert page.use("resume") == ""
    assert page.head["console"]["output"].endswith("gold")
    assert "Behind" not in describe(page)


def test_three_members_survive_one_failure_but_not_two():
    page, story = finish("leader-dies")
    assert "requests pre-votes" in story and "is elected as the etcd leader" in story
    assert "other writes" in page.live.view.picture().svg()
    [follower] = list_members(page, "follower")
    assert page.use(f"stop-{follower}") == ""
    page.use("put")
    assert "times out" in press_end(page)


def test_the_minority_commits_nothing_and_its_write_is_discarded():
    page, story = finish("five-members")
    assert "steps down as leader" in story and "Your write times out" in story
    assert "but a majority has elected" in page.head["sentence"]["what"]
    assert (len(list_members(page, "leader")), len(list_members(page, "follower"))) == (1, 2)
    assert page.live.view.picture().svg().count(">color=blue<") == 2
    assert "renewals" in page.live.view.picture().svg()
    assert page.use("heal") == ""
    press_end(page)
    assert len(list_members(page, "follower")) == 4
    assert "was overwritten" in describe(page)


def test_the_app_works_without_etcd():
    page, story = finish("down")
    assert "lose their leader Leases" in story
    ending = press_end(page)
    assert "nothing can be changed" in ending and "All requests to web succeed" in ending


def test_the_story_of_a_restore_tells_which_pods_are_lost():
    story = " ".join(play("etcd/restore").headlines)
    assert "The kubelets on node-1 and node-2 stop 2 pods." in story


def test_the_task_needs_five_running_members():
    task = learn.challenge("etcd/survive-two", tab="raft", resume=False)
    page = Page(task.view)
    assert "five" not in str(page.head["controls"])
    # Three connected voters are a quorum of five, so etcd grows while etcd-2 is stopped.
    assert page.use("add-member") == ""
    assert not task.check().good
    assert page.use("start-etcd-2") == ""
    assert task.check().good, task.results


def test_the_task_refuses_the_button_and_the_typed_command_alike():
    task = learn.challenge("etcd/survive-two", tab="raft", resume=False)
    page = Page(task.view)
    enter(page, "etcdctl member remove $(etcdctl member list | grep etcd-4 | cut -d, -f1)")
    assert page.use("add-member") == "Error: etcdserver: unhealthy cluster"
    typed = "etcdctl member add etcd-5 --peer-urls=http://etcd-5:2380"
    assert "etcdserver: unhealthy cluster" in str(task.cluster.terminal(typed))


def test_a_button_that_lacks_only_time_says_so():
    task = learn.challenge("etcd/survive-two", tab="raft", resume=False)
    page = Page(task.view)
    for name in ("etcd-2", "etcd-4"):
        enter(page, f"etcdctl member remove $(etcdctl member list | grep {name} | cut -d, -f1)")
    enter(page, "etcdctl member add etcd-5 --peer-urls=http://etcd-5:2380", "start etcd-5")
    # A new member counts as started once it has published its name.
    size = len(task.cluster.trace)
    assert page.use("add-member").endswith("Press End, and try again.")
    assert len(task.cluster.trace) == size
    # Python has no End button.
    with pytest.raises(Refused, match=r"not enough started members$"):
        task.view.use("add-member")
    press_end(page)
    assert page.use("add-member") == ""


@pytest.mark.parametrize("name", ["leader-dies", "five-members"])
def test_the_picture_names_the_quorum_only_after_the_prediction(name):
    page = run_cell(f"etcd/{name}")
    assert "quorum" not in describe_quorum(page.live.view.frame)
    page.ask("guess", value="a")
    assert "quorum" in describe_quorum(page.live.view.frame)
