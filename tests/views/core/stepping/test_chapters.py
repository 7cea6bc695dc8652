"""Chapters, waits, Play, and the summary on which a view opens."""

from __future__ import annotations

import json
import os
import random
import re

import pytest

from kubelab import Cluster, views
from kubelab.etcd import EtcdCluster
from kubelab.learn.playground import worker
from kubelab.learn.playground.session import Playground
from kubelab.sim.kernel import SECOND
from kubelab.tools.terminal.session import TerminalSession
from kubelab.views.core.drawing.picture import Picture, draw_text
from kubelab.views.core.drawing.scrolling import add_scrolling_list
from kubelab.views.core.exports.export import record_view
from kubelab.views.core.widgets.widget import LiveView
from tests.explain.hold_checker import check_story
from tests.support.tiers import mark_others
from tests.views.core.widgets.test_stage import Page
from tests.views.stories import PREPARED_STORIES, STORIES, build_cluster, node_group_grows

LARGE = STORIES if os.environ.get("KUBELAB_EVERY") else ("rollout", "power cut", "full disk")


def begin(name, replicas=3, by="chapter"):
    cluster = build_cluster(replicas)
    STORIES[name][0](cluster, replicas)
    return views.architecture(cluster, by=by)


def step_until(view, kind="ending"):
    for _ in range(15):
        if view.step().chapters[-1].kind == kind:
            return view
    pytest.fail(f"no {kind} after 15 steps:\n{view.chapters}")


def assert_tells(view, phrases):
    titles = "\n".join(
        f"{one.label}: " * (one.kind == "ending") + f"{one.title}. {one.why}"
        for one in view.chapters
    )
    assert re.search(".*".join(map(re.escape, phrases.split("|"))), titles, re.DOTALL), titles


def get_sentence(view):
    return view.state()["head"]["sentence"]["text"]


def connect(view):
    page = Page()
    view.live = LiveView(view, page)
    return page


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "replicas"),
    mark_others(
        [*((name, 3) for name in STORIES), *((name, 40) for name in LARGE)],
        "sweep",
        keep=len(STORIES) // 6,
    ),
)
def test_the_titles_retell_the_story(name, replicas):
    assert_whole_story(begin(name, replicas), STORIES[name][1])


@pytest.mark.slow
@pytest.mark.parametrize("replicas", [3, 40] if os.environ.get("KUBELAB_EVERY") else [3])
@pytest.mark.parametrize("story", PREPARED_STORIES)
def test_the_titles_retell_a_story_on_a_prepared_cluster(story, replicas):
    assert_whole_story(views.architecture(story(replicas), by="chapter"), PREPARED_STORIES[story])


def assert_whole_story(view, phrases):
    assert_tells(step_until(view), phrases)
    positions = [chapter.position for chapter in view.chapters]
    assert len(positions) <= 15 and positions == sorted(set(positions))
    assert views.architecture(view.cluster.fork()).chapters == view.chapters
    check_story(view.cluster)


@pytest.mark.slow
def test_each_step_reveals_one_chapter_and_back_retraces_them():
    view, sentences = begin("rollout"), []
    while view.chapters[-1].kind != "ending":
        known = len(view.chapters)
        assert len(view.step().chapters) == known + 1 and not view.is_past
        sentences.append(get_sentence(view))
    assert [get_sentence(view.back()) for _ in sentences[1:]] == sentences[-2::-1]
    assert [get_sentence(view.step()) for _ in sentences[1:]] == sentences[1:]
    assert "end of the story" in view.step().alert


def test_a_chapter_shows_what_its_title_says_and_opens_into_steps():
    view = begin("create").step(3)
    assert "The scheduler spreads 3 new pods of shop" in get_sentence(view)
    pods = view.cluster.at(event=view.cursor.event).list("Pod", selector="app=shop")
    assert [bool(pod["spec"].get("nodeName")) for pod in pods] == [True] * 3
    chapter = view.chapters[2]
    assert (
        chapter.start <= view.open_chapter(2).cursor.focus < view.step().cursor.focus <= chapter.end
    )
    with pytest.raises(ValueError, match="no chapter at index 30"):
        view.open_chapter(30)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "seconds", "label", "outcome"),
    [
        ("power cut", 13.5, "No heartbeat", "NotReady"),
        ("power cut", 172, "Toleration", "evicts"),
        ("scheduler returns", 5, "Lease", "acquires"),
        ("etcd stops", 6, "Renewal", "lose their leader Leases"),
        ("namespace", 20, "Grace period", "remove"),
    ],
)
def test_a_countdown_agrees_with_the_clock(name, seconds, label, outcome):
    view = begin(name).run(seconds)
    (wait,) = view.frame["waits"]
    assert wait["label"] == label and f"another {wait['text']}" in get_sentence(view)
    assert outcome not in str(view.run(wait["left"] - 0.2).chapters)
    assert view.frame["waits"][0]["left"] == pytest.approx(0.2, abs=0.05)
    assert outcome in str(view.run(0.4).chapters)


@pytest.mark.slow
def test_a_fork_counts_down_to_the_removal_of_a_node():
    cluster = node_group_grows(3)
    cluster.run(90)
    cluster.kubectl("scale deployment web --replicas=0")
    cluster.run(40)
    assert "before it removes a node" in get_sentence(views.architecture(cluster.fork()))


@pytest.mark.slow
def test_a_canceled_eviction_has_no_countdown():
    view = begin("power cut").run(60)
    view.cluster.faults.start_node("node-2")
    assert "waits" not in view.run(30).frame


@pytest.mark.slow
@pytest.mark.parametrize("by", ["decision", "chapter"])
@pytest.mark.parametrize(("name", "word"), [("power cut", "evict"), ("hourly CronJob", "Job")])
def test_one_press_of_step_crosses_a_wait(name, word, by):
    view = begin(name, by=by).run(60)
    page, before = connect(view), view.cluster.world.now
    while (head := page.press("step")["update"]["head"])["searching"]:
        assert not head["alert"]
    assert not head["alert"] and word in head["sentence"]["text"]
    assert view.cluster.world.now - before > 280 * SECOND


@pytest.mark.slow
@pytest.mark.parametrize("by", ["decision", "chapter"])
def test_play_counts_down_in_the_present_and_in_a_replay(by):
    view = begin("power cut", by=by).run(1)
    for _ in range(2):
        left = [view.play(seconds).frame["waits"][0]["left"] for seconds in (1, 1, 2)]
        assert [left[0] - left[1], left[1] - left[2]] == pytest.approx([5, 10], abs=0.1)
        assert "node-2" in get_sentence(view.play(10)) and "waits" not in view.frame
        view.replay()


@pytest.mark.slow
@pytest.mark.parametrize("name", ["architecture", "cluster", "owners", "etcd", "controllers"])
def test_a_view_opens_on_the_present_and_replays_the_action(name):
    cluster = begin("bad rollout").run(60).cluster
    view = getattr(views, name)(cluster)
    assert "is stuck, because nginx:nope cannot be pulled" in get_sentence(view)
    assert not any(piece.way for piece in view.picture().pieces)
    assert "You set the image" in get_sentence(view.climb("chapter").replay())


@pytest.mark.sweep
@pytest.mark.slow
def test_an_opened_cluster_knows_its_waits(tmp_path):
    view = begin("power cut").run(100)
    view.cluster.save(tmp_path / "outage")
    opened = views.architecture(Cluster.open(tmp_path / "outage"), by="chapter")
    assert_tells(step_until(opened), "toleration|evicts|Ready|Settled|node-2 is powered off")


@pytest.mark.slow
def test_a_story_continues_after_its_beginning_was_discarded():
    view = begin("power cut").run(250)
    view.cluster.history.copied = view.cluster.world.components.copied
    view.cluster.history.next_snapshot = 0
    view.run(20)
    start = view.chapters[0].start
    assert view.cluster.history.trim(100) and view.cluster.trace.begins > start
    assert view.frame["waits"][0]["text"] == "80 s"
    assert_tells(step_until(view), "toleration|evicts|Settled")
    assert get_sentence(view.back(20)) and view.alert


@pytest.mark.slow
def test_a_rewind_forgets_the_later_chapters():
    view = step_until(begin("create")).back(3).rewind()
    assert "Ready" not in str(view.chapters)
    assert_tells(step_until(view), STORIES["create"][1])


@pytest.mark.slow
def test_the_boot_is_not_part_of_a_story():
    cluster = Cluster(nodes=2)
    cluster.kubectl("run web --image=nginx")
    view = step_until(views.architecture(cluster, by="chapter"))
    assert_tells(view, "You create pod web|scheduler|Ready|Done")
    assert "coredns" not in str(view.chapters)


def test_an_election_is_a_chapter():
    cluster = EtcdCluster(3)
    cluster.run(15)
    cluster.faults.stop(cluster.leader)
    view = step_until(views.raft(cluster, by="chapter"))
    assert_tells(view, f"You stop|{cluster.leader} is elected|works with 2 of 3 members")


def test_views_of_one_thing_have_their_own_chapters():
    cluster = build_cluster()
    cluster.kubectl("run client --image=busybox -- sleep 9999")
    for open_view, labels in (
        (lambda: views.scheduler(cluster, "client", by="chapter"), "Queue,Filter,Score,Bind"),
        (
            lambda: views.dns(cluster, "web.default", by="chapter"),
            "resolv.conf,Names,Send,Query 1,Query 2",
        ),
    ):
        view, expected = open_view(), labels.split(",")
        while len(view.chapters) < len(expected):
            known = len(view.chapters)
            assert len(view.step().chapters) <= known + 1 and not view.alert
        assert [chapter.label for chapter in view.chapters] == expected
        assert view.chapters[-2].title in get_sentence(view.back())
        view.settle()


@pytest.mark.slow
def test_an_export_has_one_frame_for_each_chapter():
    view = step_until(begin("scale down"))
    steps = json.loads(json.dumps(record_view(view)))[0]["steps"]
    assert [land["head"]["chapters"]["at"] for _, land in steps] == list(range(len(view.chapters)))


@pytest.mark.slow
@pytest.mark.parametrize(
    "seed", mark_others(range(60 if os.environ.get("KUBELAB_EVERY") else 8), "sweep", keep=1)
)
def test_the_controls_work_in_any_order(seed):
    chance = random.Random(seed)
    names = [
        "architecture",
        "cluster",
        "etcd",
        "raft",
        "scheduler",
        "owners",
        "kubelet",
        "dashboard",
    ]
    other = begin(chance.choice(list(STORIES)))
    view = getattr(views, names[seed % len(names)])(other.cluster, by="chapter")
    page = connect(view)
    commands = ["step", "tick"] * 4 + ["back", "zoom", "replay", "now", "mine", "run", "rewind"]
    for command in chance.choices(commands, k=25):
        head = page.press(command, seconds=2)["update"]["head"]
        assert not head["alert"].startswith("Error") and get_sentence(other), (
            command,
            head["alert"],
        )


@pytest.mark.slow
@pytest.mark.parametrize("value", ["junk", '{"kind":"Pod","metadata":{},"spec":3,"status":[1]}'])
def test_a_damaged_object_in_etcd_does_not_break_the_story(value):
    cluster = build_cluster()
    cluster.faults.stop("apiserver-1")
    cluster.etcd.put("/registry/pods/default/odd", value)
    view = views.etcd(cluster).run(12)
    assert "You create key /registry/pods/default/odd".lower() in str(view.chapters).lower()
    assert "stopped" in get_sentence(view)


@pytest.mark.sweep
@pytest.mark.slow
def test_a_playground_link_replays_a_step_across_a_long_wait(monkeypatch):
    page = Playground(worker.create_cluster())
    monkeypatch.setattr(worker, "page", page)
    command = "kubectl create cronjob tick --image=busybox --schedule='0 * * * *' -- true"
    page.on_terminal("feed", [command])
    page.on_tick(70)
    widget = page.widgets[page.on_open("map")["id"]]
    for command in ["tick"] * 3 + ["step"] * 12:
        page.command_view(widget, {"command": command, "seconds": 0.01})
    last = page.cluster.trace[-1]
    assert page.cluster.moment().list("Job")
    assert not page.on_restore(json.loads(json.dumps(page.on_state())))["differs"]
    assert page.cluster.trace[-1] == last


def test_a_static_list_counts_the_rows_that_it_omits():
    picture = Picture(0)

    def add_row(index, y):
        picture.put(f"row/{index}", 0, y, 90, 20, draw_text(0, 14, f"row {index}"))

    box = (0, 0, 200, 80)
    add_scrolling_list(picture, "list", box, count=500, row_height=20, add_row=add_row, reveal=300)
    texts = re.findall(r">([^<]+)</text>", picture.svg())
    assert texts == ["row 298", "row 299", "row 300", "497 more not shown"]
    assert picture.height == 80


@pytest.mark.slow
def test_write_that_waited_for_a_quorum_is_not_attributed_to_you():
    cluster = Cluster(nodes=1)
    cluster.settle()
    terminal = TerminalSession(cluster)
    for name in ("etcd-2", "etcd-3"):
        terminal.type_and_wait(f"etcdctl member add {name} --peer-urls=http://{name}:2380")
        terminal.type_and_wait(f"start {name}; skip 10s")
    terminal.type_and_wait("stop etcd-1; skip 5s; stop etcd-2")
    # The kubelet reports its node's status every five minutes, and retries until etcd is back.
    cluster.run(282)
    cluster.faults.start("etcd-1")
    cluster.run(5)
    titles = [chapter.title for chapter in views.architecture(cluster, by="chapter").chapters]
    assert [title for title in titles if title.startswith("You")] == ["You start etcd-1"]
