"""The etcd view chooses its layout from who has written, and its headline agrees with it."""

import re

import pytest

from kubelab import Cluster, KubectlError, learn, views
from tests.support.boots import fork_settled
from tests.views.laws.claims import Screen, read_drawn
from tests.views.scheduler_view.test_scheduler import drawn_text

CREATE = "create configmap a --from-literal=color=blue"


def list_pills(view):
    pills = sorted(Screen(view).list_pieces("write"), key=lambda one: one.x)
    return [read_drawn(one) for one in pills]


def run(*commands):
    cluster = fork_settled(nodes=1)
    for command in commands:
        cluster.kubectl(command)
    cluster.settle()
    return cluster


def test_a_new_cluster_shows_its_contents_and_its_boot_on_request():
    cluster = run()
    view = views.etcd(cluster)
    assert Screen(view).sentence.startswith(f"etcd holds {len(cluster.moment().keys(''))} keys.")
    assert Screen(view).list_pieces("folder") and not list_pills(view)
    history = view.use("story-keys").frame["history"]
    assert list_pills(view) and history["last"] == history["total"] - 1
    assert list_pills(views.etcd(cluster).first().step(3))


@pytest.mark.slow
def test_a_cluster_that_is_still_booting_shows_its_contents():
    cluster = Cluster(nodes=1)
    cluster.run(0.5)
    assert Screen(views.etcd(cluster)).list_pieces("folder")


@pytest.mark.slow
def test_a_fault_without_writes_shows_the_contents():
    cluster = run()
    cluster.faults.stop("scheduler")
    view = views.etcd(cluster)
    assert Screen(view).list_pieces("folder") and not list_pills(view)
    assert Screen(view.end()).list_pieces("folder")


def test_the_headline_names_the_last_of_several_writes_to_a_key():
    cluster = run(CREATE, "create configmap b", "label configmap a x=y", "delete configmap b")
    view = views.etcd(cluster)
    assert list_pills(view) == ["color: blue", "created", "x=y", "deleted"]
    assert Screen(view).sentence == (
        f"You deleted ConfigMap b. This is etcd revision {cluster.revision}, the last of 4 writes."
    )
    first = cluster.revision - 3
    assert "finds nothing" in drawn_text(view.use("read", str(first)), "verdict")


@pytest.mark.slow
def test_a_cell_keeps_its_writes_to_other_keys_when_time_passes_between_them():
    cluster = run(CREATE)
    views.etcd(cluster).note_display()
    cluster.terminal("etcdctl put first 1\netcdctl put second 2")
    cluster.run(3)
    cluster.kubectl("create configmap b --from-literal=size=3")
    view = views.etcd(cluster)
    assert list_pills(view) == ["1", "2", "size: 3"]
    assert [row["name"] for row in view.frame["rows"]] == ["first", "second", "b"]
    view.note_display()
    cluster.terminal("etcdctl put third 4")
    assert list_pills(views.etcd(cluster)) == ["4"]


@pytest.mark.slow
def test_each_of_the_users_writes_to_a_key_has_its_own_cell():
    cluster = run("create deployment web --image=nginx")
    for replicas in (2, 3):
        cluster.kubectl(f"scale deployment web --replicas={replicas}")
    view = views.etcd(cluster).end()
    assert [
        one["text"] for one in view.frame["history"]["cells"] if "/deployments/" in one["key"]
    ] == ["replicas: 2", "replicas: 3"]
    assert " ".join(drawn_text(view, "field/").split()) == "− replicas: 2 + replicas: 3"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "pills"),
    [
        ("create configmap B_", ["× Invalid"]),
        ("delete configmap a --as=alice", ["× Forbidden"]),
        ("delete configmap a --as=alice --dry-run=server", []),
        ("get pods --as=alice", []),
    ],
)
def test_only_a_refused_write_has_a_column(command, pills):
    cluster = run(CREATE)
    with pytest.raises(KubectlError):
        cluster.kubectl(command)
    assert list_pills(views.etcd(cluster)) == ["color: blue", *pills]


@pytest.mark.slow
def test_an_idle_minute_explains_the_rising_revision():
    cluster = run(CREATE)
    assert "heartbeats" not in Screen(views.etcd(cluster)).sentence
    cluster.run(60)
    pattern = r"heartbeats alone have raised the revision from (\d+) to (\d+)\."
    first, last = map(int, re.search(pattern, Screen(views.etcd(cluster)).sentence).groups())
    newer = (one for one in cluster.moment().keys("") if one.mod_revision > first)
    assert {one.key.split(b"/")[2] for one in newer} <= {b"leases", b"masterleases", b"minions"}
    assert first + 60 < last == cluster.revision


@pytest.mark.slow
def test_the_tab_shows_keys_of_several_folders_together():
    cluster = run(CREATE)
    cluster.etcd.put(b"/demo/a", b"1")
    cluster.etcd.put(b"/other/b", b"2")
    view = cluster.show().end().select("tab", "etcd").innermost
    assert list_pills(view) == ["color: blue", "1", "2"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("question", "pills"), [("api-server/stored", []), ("etcd/history", ["red", "small", "green"])]
)
def test_a_question_starts_with_the_writes_of_its_setup(question, pills):
    view = learn.what_if(question).innermost
    assert list_pills(view) == pills and "coredns" not in Screen(view).text
