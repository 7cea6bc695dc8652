"""The buttons, the slides and an exported page have the same steps, which cover the picture."""

import random
import re

import pytest

from kubelab import Cluster, views
from kubelab.learn.decks import frames
from kubelab.views.core.exports.export import record_view
from kubelab.views.core.stepping.tour import MAX_STEPS
from tests.views.core.widgets.notebook import Notebook

pytestmark = pytest.mark.slow

PICKY = """--overrides='{"spec":{"nodeSelector":{"disk":"none"}}}'"""
# Each line acts on one subject, whose name takes the place of NAME.
LINES = {
    "scheduler": [
        "k('run NAME --image=nginx')",
        "k('create deployment NAME --image=nginx --replicas=2')",
        f"k({f'run NAME --image=nginx {PICKY}'!r})",
    ],
    "dns": [
        "c.dns.resolve('NAME', pod='client')",
        "c.dns.resolve('NAME.example.com.', pod='client')",
        "k('create service clusterip NAME --tcp=80'); c.settle()\n"
        "c.dns.resolve('NAME', pod='client')",
    ],
    "etcd": [
        "k('create configmap NAME')",
        "c.terminal('etcdctl put NAME 1')",
        "k('create secret generic NAME'); k('delete secret NAME')",
    ],
}
NAMES = [["alpha", "bravo", "carol", "delta"], ["echo", "fox", "golf", "hotel"]]


@pytest.fixture(scope="module")
def base():
    c = Cluster(nodes=3)
    c.kubectl("run client --image=busybox -- sleep infinity")
    c.kubectl("create deployment setup --image=nginx")
    c.settle()
    c.dns.resolve("setup", pod="client")
    c.kubectl("create configmap setup")
    c.run(5)
    return c


@pytest.fixture
def notebook(base, monkeypatch):
    pytest.importorskip("anywidget")
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    with Notebook(base.fork()) as opened:
        yield opened


def list_labels(output):
    return [item[0] for item in output.head["chapters"]["items"]]


def step_through(output):
    """Return each step's words, and check that the track stays and that nothing runs."""
    cluster = output.view.cluster
    moment, last, labels = (len(cluster.trace), cluster.world.now), output.text, list_labels(output)
    assert output.head["is_at_end"]
    words = []
    for index in range(len(labels)):
        head = output.press("step" if index else "replay").head
        assert (head["chapters"]["at"], list_labels(output)) == (index, labels)
        assert head["is_at_end"] == (index == len(labels) - 1)
        words.append(f"{head['sentence']['what']} {head['sentence']['why']}")
    assert output.text == last and output.press("step").text == last
    assert (len(cluster.trace), cluster.world.now) == moment
    return words


def check_formats(output):
    slides = frames.record_view(output.view)
    page = [update["head"]["sentence"] for _, update in record_view(output.view)[-1]["steps"]]
    words = step_through(output)
    assert [f"{one['what']} {one['why']}" for one in slides] == words
    assert [f"{one['what']} {one['why']}" for one in page] == words
    assert len(words) <= MAX_STEPS
    return words


@pytest.mark.parametrize(
    "seed", [1, *(pytest.param(one, marks=pytest.mark.sweep) for one in (0, *range(2, 8)))]
)
@pytest.mark.parametrize("kind", LINES)
def test_the_steps_cover_a_cell_and_nothing_else(notebook, kind, seed):
    """The first cell begins at a fork, and the second shares its cluster."""
    rng, told = random.Random(seed), []
    for names, others in (NAMES, NAMES[::-1]):
        subjects = names[: seed % 4 + 1]
        lines = [rng.choice(LINES[kind]).replace("NAME", name) for name in subjects]
        code = rng.choice(["\n", "\nc.run(3)\n"]).join([*lines, "c.settle()"])
        told.append(check_formats(notebook.run(code, f"views.{kind}(c)")))
        titles = " ".join(words.split(". ")[0] for words in told[-1])
        assert [name for name in (*subjects, *others, "setup") if name in titles] == subjects, code
    assert notebook.outputs[0].is_earlier and step_through(notebook.outputs[0]) == told[0]


def test_many_replicas_are_folded_after_the_first_stages(notebook):
    code = "k('create deployment web --image=nginx --replicas=30'); c.settle()"
    output = notebook.run(code, "views.scheduler(c)")
    assert list_labels(output) == [
        "Queue",
        "Filter",
        "Score",
        "Bind",
        "Pod 2",
        "27 decisions",
        "Pod 30",
    ]
    assert "sums up 27 decisions" in check_formats(output)[5]


def test_many_lookups_keep_the_first_and_those_that_have_a_chip(notebook):
    code = "for n in range(50): c.dns.resolve(f'host{n}.example.com.', pod='client')"
    output = notebook.run(code, "views.dns(c)")
    text = " ".join(check_formats(output))
    assert list_labels(output)[0] == "resolv.conf" and "43 lookups" in list_labels(output)
    assert all(f"host{number}." in text for number in (0, 46, 47, 48, 49))


def test_each_of_two_views_of_one_action_has_its_steps(notebook):
    scheduler = notebook.run("k('run solo --image=nginx'); c.settle()", "views.scheduler(c)")
    etcd = notebook.run("", "views.etcd(c)")
    told = [check_formats(scheduler), check_formats(etcd)]
    etcd.press("replay")
    assert "takes solo" in scheduler.press("replay").text
    scheduler.press("finish")
    assert [step_through(scheduler), step_through(etcd)] == told


def test_a_change_between_two_decisions_is_told_and_back_retraces_the_steps(notebook):
    notebook.run("k('cordon node-1 node-2 node-3'); k('run solo --image=nginx'); c.run(5)")
    output = notebook.run("k('uncordon node-2'); c.run(30)", "views.scheduler(c)")
    words = step_through(output)
    assert ["you uncordon node-2" in one for one in words].index(True) == 3
    for expected in [*words[-2::-1], words[0]]:
        assert expected.startswith(output.press("back").head["sentence"]["what"])
    assert output.head["alert"] == "This is the first step in this view."


def test_setup_takes_one_step_until_its_chip_opens_it(notebook):
    notebook.run("k('create deployment db --image=nginx --replicas=2'); c.settle()")
    output = notebook.run("k('run solo --image=nginx'); c.settle()", "views.scheduler(c)")
    assert list_labels(output) == ["db", "Queue", "Filter", "Score", "Bind"]
    output.press("select", kind="chip", name=output.view.frame["chips"][0]["target"])
    assert list_labels(output) == ["Queue", "Filter", "Score", "Bind", "Pod 2"]
    assert "takes db" in step_through(output)[0]
    assert list_labels(output.press("now"))[0] == "db"


@pytest.mark.parametrize(
    "shown", ["c.show()", "views.architecture(c)", "views.kubelet(c, by='chapter')"]
)
def test_other_views_of_a_finished_story_offer_its_steps(notebook, shown):
    output = notebook.run("k('run solo --image=nginx'); c.settle()", shown)
    assert output.head["is_at_end"] and not output.press("replay").head["is_at_end"]


@pytest.mark.parametrize("by", [None, "chapter"])
def test_a_single_write_has_a_step_before_the_ending(notebook, by):
    output = notebook.run("k('create configmap a'); c.settle()", f"views.etcd(c, by={by!r})")
    assert output.head["is_at_end"] and len(list_labels(output)) == 2
    assert output.press("replay").text.startswith("You create ConfigMap a")
    assert output.press("step").text.startswith("You created ConfigMap a")


def test_opening_a_chapter_shows_its_write(notebook):
    code = "for name in 'abc': k(f'create configmap {name}'); c.run(2)"
    view = notebook.run(code, "views.etcd(c)").view
    assert "You create ConfigMap c" in view.open_chapter(2).told


@pytest.mark.slow
@pytest.mark.parametrize("is_earlier", [False, True])
@pytest.mark.parametrize(
    "question", ["c.dns.resolve('setup', pod='client')", "c.curl('client', 'http://setup/')"]
)
def test_an_answer_offers_its_steps_before_the_cluster_settles(notebook, question, is_earlier):
    output = notebook.run(f"k('expose deployment setup --port=80'); {question}", "views.dns(c)")
    if is_earlier:
        notebook.run("k('create configmap later')", "views.etcd(c)")
    assert output.head["is_at_end"]
    assert output.press("replay").head["chapters"]["at"] == 0


def test_the_press_that_only_finishes_the_story_says_so(notebook):
    output = notebook.run("k('run solo --image=nginx')", "views.scheduler(c)")
    alerts = [output.press("step").head["alert"] for _ in range(5)]
    assert alerts[:4] == [""] * 4 and "has now run to its end" in alerts[4]
    assert output.head["is_at_end"] and not output.press("replay").head["alert"]


@pytest.mark.parametrize("kind", ["architecture", "owners"])
def test_an_export_begins_where_replay_does(notebook, kind):
    code = "k('create deployment web --image=nginx'); c.settle()"
    output = notebook.run(code, f"views.{kind}(c)")
    page = [update["head"]["sentence"] for _, update in record_view(output.view)[-1]["steps"]]
    sheet = views.sheet(output.view).split("<li><b>")[1:]
    assert len(sheet) <= 8 and re.search(
        "You [a-z ]+ Deployment web", re.sub("<.*?>", "", sheet[0])
    )
    for index, sentence in enumerate(page):
        assert output.press("step" if index else "replay").head["sentence"] == sentence


def test_slides_finish_a_story_on_a_fork(notebook):
    view = notebook.run("k('run solo --image=nginx')", "views.scheduler(c)").view
    size = len(notebook.c.trace)
    assert [one["label"] for one in frames.record_view(view)] == [
        "Queue",
        "Filter",
        "Score",
        "Bind",
    ]
    assert len(notebook.c.trace) == size


def test_a_quiz_and_a_cluster_without_an_action_do_not_start_over(base):
    idle = Cluster(nodes=1)
    idle.settle()
    for view in (views.scheduler(base.fork(), by="chapter", play=True), views.scheduler(idle)):
        head = view.state()["head"]
        assert not (head["can_start_over"] or head["is_at_end"])
