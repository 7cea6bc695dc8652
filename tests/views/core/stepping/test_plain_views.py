"""Without `by`, these views open on the story, and only Python moves them by message."""

import pytest

from kubelab import Cluster, views
from kubelab.api.errors import ApiError
from kubelab.views.core.exports.export import record_view
from kubelab.views.core.exports.images import render_animation_svg
from tests.support.page import Page

WEB = "create deployment web --image=nginx --replicas=3"
KINDS = (views.scheduler, views.etcd, views.dns)
ENDINGS = {
    views.scheduler: "The scheduler has bound the 3 pods of web to 3 nodes.",
    views.etcd: "You created 2 objects, and the components created 5 more.",
    views.dns: "CoreDNS has the address 10.",
}


def deploy(c):
    c.kubectl(WEB)
    c.kubectl("expose deployment web --port=80")
    return c


@pytest.fixture(scope="module")
def scene():
    c = deploy(Cluster(nodes=3))
    c.settle()
    return c


@pytest.fixture
def c(scene):
    return scene.fork()


def get_headline(view):
    return view.state()["head"]["sentence"]["what"]


def step_to_end(page):
    headlines = []
    while not page.head["is_over"]:
        page.ask("step")
        headlines.append(page.head["sentence"]["what"])
        assert len(headlines) < 20, headlines
    return headlines


@pytest.mark.parametrize("kind", KINDS)
def test_a_view_opens_on_the_ending_and_its_buttons_step_by_chapter(c, kind):
    moment = c.world.now, len(c.trace)
    page = Page(kind(c))
    assert page.head["sentence"]["what"].startswith(ENDINGS[kind]) and page.head["is_over"]
    assert (c.world.now, len(c.trace)) == moment
    page.ask("replay")
    headlines = step_to_end(page)
    assert page.head["by"] == "chapter" and 3 < len(headlines) < 10
    assert headlines[-1].startswith(ENDINGS[kind])


@pytest.mark.slow
@pytest.mark.parametrize("kind", [*KINDS, lambda c: views.scheduler(c, "web")])
def test_a_view_that_was_opened_before_the_action_goes_along(kind):
    c = Cluster(nodes=3)
    view = kind(c)
    assert view.frame and not len(c.trace)
    deploy(c).settle()
    assert get_headline(view).startswith(ENDINGS.get(kind, ENDINGS[views.scheduler]))


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_step_tells_a_story_that_has_only_begun(kind):
    c = Cluster(nodes=3)
    c.settle()
    page = Page(kind(deploy(c)))
    assert "web" in page.head["sentence"]["text"] and not page.head["is_over"]
    assert step_to_end(page)[-1].startswith(ENDINGS[kind])


MOVES = {
    "step": lambda view: view.step(),
    "back": lambda view: view.back(2),
    "first": lambda view: view.first().step(2),
    "mine": lambda view: view.mine().step(2),
    "jump": lambda view: view.jump(view.cluster.trace[1500]).step(),
    "fork": lambda view: view.fork().back(),
}


@pytest.mark.slow
@pytest.mark.parametrize("move", MOVES)
@pytest.mark.parametrize("kind", KINDS)
def test_python_moves_a_view_by_message(c, kind, move):
    c.dns.resolve("web.default", pod="deploy/web")
    c.kubectl("scale deployment web --replicas=4")
    options = {"name": "web", "pod": "deploy/web"} if kind is views.dns else {}
    plain = MOVES[move](kind(c.fork(), **options))
    explicit = MOVES[move](kind(c.fork(), **options, by="message"))
    assert (plain.by, plain.cursor, plain.told) == ("message", explicit.cursor, explicit.told)
    page = Page(plain)
    assert page.head["by"] == "chapter"
    page.ask("step")
    assert plain.by == "chapter"


@pytest.mark.parametrize("kind", KINDS)
def test_a_quiz_steps_by_message(c, kind):
    assert kind(c, play=True).by == "message"


def test_the_name_of_a_workload_stands_for_its_pods_unless_a_pod_has_it(c):
    c.kubectl("create deployment web-admin --image=nginx")
    c.settle()
    assert get_headline(views.scheduler(c, "web")) == ENDINGS[views.scheduler]
    c.kubectl("run web --image=nginx")
    c.settle()
    assert views.scheduler(c, "web").frame["pod"] == "default/web"


@pytest.mark.parametrize("by", [None, "chapter"])
def test_the_dns_view_steps_through_the_deletion_of_a_service(c, by):
    page = Page(views.dns(c, by=by))
    c.kubectl("delete service web")
    page.ask("whole")
    assert step_to_end(page)[-1] == "The name web has no record."
    page.ask("replay")
    assert "CoreDNS removes the name web." in step_to_end(page)


def test_a_dns_view_with_a_name_looks_it_up(c):
    page = Page(views.dns(c, "web"))
    page.ask("step")
    assert "reads /etc/resolv.conf" in page.head["sentence"]["what"]


@pytest.mark.slow
def test_the_chain_of_writes_begins_at_an_object_that_is_older_than_its_controller():
    c = Cluster(nodes=1)
    c.apply(Cluster().kubectl(f"{WEB} --dry-run=client -o yaml"))
    c.settle()
    assert len(views.etcd(c).frame["history"]["arrows"]) == 4


@pytest.mark.slow
@pytest.mark.parametrize("kind", [views.scheduler, views.etcd])
def test_python_steps_through_a_replay_or_a_chapter_by_message(c, kind):
    for start in (lambda view: view.replay(), lambda view: view.open_chapter(1)):
        plain, explicit = (start(kind(c.fork(), by=by)).step() for by in (None, "message"))
        assert (plain.by, plain.told) == ("message", explicit.told)
    assert kind(c).replay().by == "chapter"


@pytest.mark.slow
@pytest.mark.parametrize("kind", [views.scheduler, views.etcd])
def test_python_exports_the_messages_and_leaves_the_view_as_it_was(c, kind):
    plain, explicit = kind(c), kind(c.fork(), by="message")
    before = plain.told
    assert views.sheet(plain, frames=2) == views.sheet(explicit, frames=2)
    assert render_animation_svg(plain, steps=2) == render_animation_svg(explicit, steps=2)
    assert [head["sentence"] for head in list_heads(plain)] == [
        head["sentence"] for head in list_heads(explicit)
    ]
    assert (plain.by, plain.is_plain, plain.told) == ("chapter", True, before)


def list_heads(view):
    return [update["head"] for _, update in record_view(view, steps=2)[0]["steps"]]


def test_a_click_on_a_revision_shows_the_store_then_and_keeps_the_chapters(c):
    for value in "123":
        notes = {"metadata": {"name": "notes"}, "data": {"n": value}}
        c.apply({"apiVersion": "v1", "kind": "ConfigMap", **notes})
    page = Page(views.etcd(c, "/registry/configmaps/default/notes"))
    revisions = [one["name"] for one in page.live.view.frame["history"]["columns"]]
    page.select("revision", revisions[1])
    assert (page.head["mode"], page.head["by"]) == ("past", "chapter")
    assert page.live.view.frame["revision"] == int(revisions[1])


def test_the_menu_of_etcd_has_the_folders_that_its_lesson_mentions(c):
    assert "Open a folder…" in str(Page(views.etcd(c)).head["controls"])


@pytest.mark.parametrize("width", [340, 800])
def test_the_sliders_say_that_they_set_requests(c, width):
    view = views.scheduler(c)
    view.width = width
    assert {"CPU request", "Memory request"} <= {
        one.label for one in view.kind.controls(view, view.frame)
    }


@pytest.mark.parametrize("is_new", [True, False])
def test_the_scheduler_says_that_the_clock_has_yet_to_run(c, is_new):
    c = Cluster(nodes=2) if is_new else c
    c.kubectl("cordon node-2")
    c.kubectl("create deployment api --image=nginx --replicas=2")
    size, page = len(c.trace), Page(views.scheduler(c))
    assert page.head["sentence"]["what"] == "The cluster has not acted on your change yet."
    assert "c.settle()" in page.head["sentence"]["why"] and len(c.trace) == size
    page.ask("step")
    assert "c.settle()" not in page.head["sentence"]["text"]
    c.settle()
    assert "has bound" in get_headline(views.scheduler(c))


@pytest.mark.parametrize("kind", KINDS)
def test_a_cluster_that_has_not_started_is_no_outage(kind):
    view = kind(Cluster(nodes=1))
    assert get_headline(view) == "The cluster has not started yet."
    assert all(piece.state != "failed" for piece in view.picture().pieces)
    assert "put one" not in repr(view)
    Page(view).ask("step")
    assert len(view.cluster.trace) > 0


def test_advice_about_a_lookup_is_not_attributed_to_the_api_server():
    with pytest.raises(ApiError) as caught:
        Cluster(nodes=1).dns.resolve("web")
    assert caught.value._render_traceback_() == [str(caught.value)]


def test_a_prefix_that_the_story_has_left_alone_ends_with_its_keys(c):
    c.kubectl("label node node-1 a=b")
    c.run(5)
    page = Page(views.etcd(c, "/registry/pods/"))
    assert page.head["sentence"]["what"] == "etcd has 5 keys under /registry/pods/."
