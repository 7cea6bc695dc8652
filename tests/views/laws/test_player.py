"""Every view with chapters has the same player, alone and as a tab of the workbench.

A scene opens a view with default arguments on some actions, before or after the cluster has
settled. The page's own messages press the buttons, and steps are compared by their headlines.
"""

from functools import cache
from random import Random

import pytest

from kubelab import Cluster, views
from kubelab.etcd import EtcdCluster
from tests.support.page import Page
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

MAX_STEPS = 30
NO_SUCH = "http://nosuch/"
APPS = ("web", "api", "db")
# Each action takes the name of one of the apps.
ACTIONS = {
    "create": lambda c, app: c.kubectl(f"create deployment {app}2 --image=httpd --replicas=2"),
    "scale": lambda c, app: c.kubectl(f"scale deployment {app} --replicas=3"),
    "delete": lambda c, app: c.kubectl(f"delete pod {find_pod(c, app)} --wait=false"),
    "rollout": lambda c, app: c.kubectl(f"set image deployment {app} nginx=nginx:1.28"),
    "pod": lambda c, app: c.kubectl(f"run solo-{app} --image=redis"),
    "config": lambda c, app: c.kubectl(f"create configmap {app}"),
    "put": lambda c, app: c.terminal(f"etcdctl put {app} blue"),
    "lookup": lambda c, app: c.dns.resolve(app, pod="client"),
    "request": lambda c, app: c.curl("client", f"http://{app}/"),
}
# These return when they are finished.
IMMEDIATE = ("config", "put", "lookup", "request")
CHANGES = ("create", "scale", "delete", "rollout", "pod")
# Each view's tab, and the actions that it is opened on.
VIEWS = {
    "scheduler": ("scheduler", ("scale", "create", "delete", "pod")),
    "etcd": ("etcd", (*CHANGES, "config")),
    "dns": ("dns", ("lookup",)),
    "architecture": ("map", CHANGES),
    "cluster": (None, CHANGES),
    "controllers": ("controllers", ("delete", "create", "scale", "rollout")),
    "owners": ("owners", CHANGES),
    "kubelet": ("node", ("pod", "create", "scale")),
    "traffic": ("request", ("request",)),
    "api_server": ("api_server", (*CHANGES, "config")),
    "raft": ("raft", ("put",)),
}


def find_pod(c, app):
    return c.list("Pod", selector=f"app={app}")[0]["metadata"]["name"]


@cache
def boot(members):
    c = Cluster(nodes=3, etcd=members)
    for app, replicas in zip(APPS, (2, 1, 1), strict=True):
        c.kubectl(f"create deployment {app} --image=nginx:1.27 --replicas={replicas}")
        c.kubectl(f"expose deployment {app} --port=80")
    c.kubectl("run client --image=busybox -- sleep infinity")
    c.settle()
    c.run(10)
    return c


@cache
def prepare(actions, state):
    c = boot(3 if "put" in actions else 1).fork()
    for action, app in zip(actions.split("+"), APPS, strict=False):
        ACTIONS[action](c, app)
    if state == "settled":
        c.settle()
    return c


def open_view(scene, cluster=None):
    name, actions, place, state = scene.split("-")
    c = cluster or prepare(actions, state).fork()
    return getattr(views, name)(c) if place == "alone" else c.show().select("tab", VIEWS[name][0])


def list_scenes(counts, states):
    """List the scenes with each single action, and with random ones for several subjects."""
    for name, (tab, usual) in VIEWS.items():
        rng = Random(name)
        mixed = ["+".join(rng.choices(usual, k=count)) for count in counts for _ in range(2)]
        for actions in dict.fromkeys([*usual, *mixed]):
            is_immediate = set(actions.split("+")) <= set(IMMEDIATE)
            for place in ("alone", "tab") if tab else ("alone",):
                for state in states[:1] if is_immediate else states:
                    yield f"{name}-{actions}-{place}-{state}"


class Buttons(Page):
    def press(self, command, **fields):
        """Send a command, go on as the page would, and return the headline."""
        reply = self.ask(command, **fields)
        return self.press(reply.get("resume", "step")) if self.head["searching"] else self.headline

    @property
    def sentence(self):
        return self.head["sentence"]["text"]

    @property
    def headline(self):
        return self.head["sentence"]["what"]

    def step_to_end(self):
        steps = [self.headline]
        while not self.head["is_at_end"] or self.head["can_continue"]:
            steps.append(self.press("step"))
            assert len(steps) < MAX_STEPS, f"no step says that it is the last: {steps}"
        return steps

    def replay(self):
        self.press("replay")
        return self.step_to_end()

    def go_back(self, steps):
        assert [self.press("back") for _ in steps[1:]] == steps[-2::-1]


SCENES = list(list_scenes([2], ("settled", "unsettled")))
SAMPLE = [
    "scheduler-scale-alone-unsettled",
    "scheduler-delete-tab-settled",
    "etcd-create-tab-settled",
    "dns-lookup+lookup-alone-settled",
    "architecture-pod-tab-unsettled",
    "cluster-scale-alone-settled",
    "controllers-delete-alone-settled",
    "controllers-scale+create-alone-unsettled",
    "owners-scale-tab-settled",
    "kubelet-pod-alone-unsettled",
    "traffic-request-alone-settled",
    "raft-put-alone-settled",
    "api_server-pod-tab-unsettled",
]


@pytest.mark.parametrize("scene", mark_others(SCENES, "sweep", keep=SAMPLE[::9]))
def test_step_back_end_replay_and_the_track_agree(scene):
    view, is_finished = open_view(scene), scene.endswith("-settled")
    page, opened_at = Buttons(view), len(view.cluster.trace)
    assert page.head["is_at_end"] or not is_finished, "a finished story offers Step through"
    first = page.replay() if page.head["is_at_end"] else page.step_to_end()
    # An unfinished story may open on a summary, which is no step.
    taken, last_sentence = first if is_finished else first[1:], page.sentence
    page.go_back(taken)

    page.press("finish")
    steps, remaining = page.replay(), iter(taken)
    # The first pass of an unfinished story begins after the commands, and what came between them.
    earlier = 0 if is_finished else max(sum(one.end <= opened_at for one in view.chapters), 1)
    # A replay may leave out what came before the view's own turn.
    assert [one for one in steps[earlier:] if one not in remaining] == []
    assert len(page.head["chapters"]["items"]) == len(steps)
    for index, step in enumerate(steps):
        page.press("finish")
        assert page.press("chapter", index=index) == step

    view.back()
    assert page.head["by"] == "chapter"
    page.press("finish")
    assert page.replay() == steps, "a call from Python leaves the buttons their steps"

    page = Buttons(open_view(scene))
    if is_finished:
        page.press("replay")
    page.press("finish")
    assert page.sentence == last_sentence, "the last Step and End say the same"
    page.go_back(steps)


FINISHED = list(list_scenes([2, 3], ("settled",)))


def choose_sample(scenes):
    """Return for each view a scene with two subjects, and one tab."""
    alone = {one.split("-")[0]: one for one in scenes if "-alone-" in one and one.count("+") == 1}
    return [*alone.values(), "scheduler-create-tab-settled"]


def read_picture(view):
    state = view.open_tab.state()
    return state["head"]["sentence"]["text"], state["picture"].svg()


@pytest.mark.parametrize("scene", mark_others(FINISHED, "sweep", keep=choose_sample(FINISHED)[::9]))
def test_every_index_opens_its_own_chapter_in_any_order(scene):
    view = open_view(scene)
    chapters = view.chapters
    order = Random(scene).sample(range(len(chapters)), len(chapters))
    assert order[1:]
    other = open_view(scene)
    pictures = [read_picture(other.open_chapter(index)) for index in range(len(chapters))]
    for index in order:
        assert read_picture(view.open_chapter(index)) == pictures[index]
        cursor = view.open_tab.cursor
        assert chapters[index].start <= cursor.event or cursor.chapter == chapters[index]
        assert view.chapters == chapters
    assert open_view(scene, view.open_chapter(0).cluster).chapters == chapters


def test_the_chapters_of_two_apps_show_their_own_pods():
    view = open_view("scheduler-create+create-alone-settled")
    titles = [chapter.title for chapter in view.chapters]
    for index in reversed(range(len(titles))):
        app = "web2" if "web2" in titles[index] else "api2"
        assert view.open_chapter(index).frame["pod"].startswith(f"default/{app}")
        view.step()
    assert "web2" in titles[0] and "api2" in titles[-1]


@pytest.mark.parametrize("by", [None, "chapter"])
def test_opening_a_chapter_leaves_the_buttons_their_size(by):
    view = views.architecture(prepare("create", "settled").fork(), by=by)
    page, titles = Buttons(view), [chapter.title for chapter in view.chapters]
    assert view.open_chapter(2).step().by == "decision"
    assert page.press("chapter", index=3) == f"{titles[3]}."
    assert page.press("step") == f"{titles[4]}."
    assert view.step().by == "decision"


def test_step_size_changes_the_buttons_and_a_return_to_chapters_restores_python():
    view = open_view("etcd-create-alone-settled")
    page = Buttons(view)
    page.press("climb", by="decision")
    assert (view.back().by, page.head["by"]) == ("decision", "decision")
    page.press("climb", by="chapter")
    assert (view.back().by, page.head["by"]) == ("message", "chapter")


def test_a_redraw_keeps_the_step_that_python_has_taken():
    view = open_view("etcd-create-alone-settled")
    page = Buttons(view)
    view.replay().step(2)
    told = page.headline
    assert page.press("fit", width=700) == page.press("select", kind="", name="") == told


@pytest.mark.parametrize(("action", "pod"), [("scale", None), ("pod", "solo-web")])
def test_the_kubelet_view_opens_on_the_ending_and_leaves_out_the_endpoints(action, pod):
    c = prepare(action, "settled").fork()
    view = views.kubelet(c, pod)
    page = Buttons(view)
    opening = page.headline
    steps = page.replay()
    assert opening == steps[-1] and "is Ready on" in opening
    assert not [one for one in steps if "EndpointSlice" in one]
    told = [one.label for one in views.architecture(c).chapters]
    assert ("Endpoints" in told) == (action == "scale")


def start_members():
    members = EtcdCluster(members=3, seed=0)
    members.run(3)
    return members


@pytest.mark.parametrize("name", ["raft", "etcd"])
def test_a_fault_in_a_standalone_etcd_is_a_story_that_ends(name):
    members = start_members()
    members.faults.stop("etcd-3")
    members.run(5)
    steps = Buttons(getattr(views, name)(members)).replay()
    assert steps[0] == "You stop etcd-3." and "etcd-2 is elected as the etcd leader." in steps


def test_the_buttons_lead_through_the_first_election_of_a_standalone_etcd():
    view = views.raft(EtcdCluster(members=3, seed=0))
    page = Buttons(view)
    headlines = [page.press("step") for _ in range(MAX_STEPS)]
    assert any("pre-vote" in one for one in headlines)
    assert any(member["role"] == "leader" for member in view.frame["members"])


@pytest.mark.parametrize(("url", "is_sent"), [(None, True), (NO_SUCH, True), (NO_SUCH, False)])
def test_a_press_shows_that_a_failed_lookup_is_the_last_step_of_its_request(url, is_sent):
    c = boot(1).fork()
    if is_sent:
        c.curl("client", NO_SUCH)
    steps = Buttons(views.traffic(c, "client", url)).step_to_end()
    assert len(steps) == 2 and steps[-1].startswith("nosuch is not found")
    assert sum(event.verb == "curl" for event in c.trace) == 1
