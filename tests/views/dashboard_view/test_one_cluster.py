"""The workbench shows the cluster that its kubectl uses."""

import pytest

from kubelab import Cluster, views
from kubelab.sim.kernel import SECOND
from kubelab.views.core.widgets.widget import refresh_stale_views
from tests.support.page import Page
from tests.views.core.controls.test_controls import read_state
from tests.views.core.controls.test_pauses import LOOK, WEB, enter, press

pytestmark = pytest.mark.slow

STARTS = {
    "minikube start": "minikube",
    "kind create cluster": "kind-kind",
    "k3d cluster create": "k3d-k3s-default",
}
BACK = "kubectl config use-context kubelab"


@pytest.fixture
def c():
    return Cluster(nodes=2)


def read_tab(page):
    return page.head["tabs"][0]["label"]


def count_drawn_pods(page):
    names = [one.name for one in page.live.view.picture().pieces if one.kind == "Pod"]
    return len({name for name in names if name.startswith("default/web-")})


@pytest.mark.parametrize(("start", "context"), STARTS.items())
def test_a_new_cluster_is_shown_by_name_until_kubectl_switches_back(c, start, context):
    page = Page(c.show())
    enter(page, start)
    assert read_tab(page) == f"Map of {context}" and not page.head["starts"]
    assert context in page.head["sentence"]["what"]
    enter(page, LOOK)
    assert "no application pods" in page.head["sentence"]["what"]
    enter(page, WEB)
    assert page.head["sentence"]["what"] == "You create Deployment web."
    assert enter(page, LOOK).count("web-") == count_drawn_pods(page) == 3
    assert not c.moment().list("Pod", "default") and start in page.reply["screen"]
    enter(page, BACK)
    assert page.live.view.cluster is c and read_tab(page) == "Map" and not count_drawn_pods(page)


@pytest.mark.sweep
def test_controls_undo_and_redo_act_on_the_shown_cluster(c):
    page = Page(c.show())
    enter(page, "minikube start", WEB, LOOK)
    page.select("Deployment", "default/web")
    assert page.use("selected-replicas", "4") == ""
    press(page, "finish")
    assert "already exists" in page.use("add-deployment", {"name": "web"})
    moves = [*["undo"] * 3, *["redo"] * 3]
    for move, pods in zip(moves, (3, 0, 0, 0, 3, 4), strict=True):
        assert page.live.view.cluster is c.terminal_session.cluster
        assert "refusal" not in page.ask(move) and count_drawn_pods(page) == pods
        assert (read_tab(page) == "Map") == (c.terminal_session.cluster is c)


@pytest.mark.sweep
def test_a_copied_cell_repeats_the_steps_in_the_other_cluster(c):
    page, copied = Page(c.show()), {}
    enter(page, "minikube start", WEB)
    press(page, "finish")
    enter(page, LOOK)
    exec(page.ask("copy")["cell"], copied)
    assert read_state(copied["c"].terminal_session.cluster) == read_state(page.live.view.cluster)


def test_a_cell_can_switch_before_or_after_the_workbench_opens(c):
    page = Page(c.show())
    c.terminal("minikube start")
    refresh_stale_views()
    assert read_tab(page) == read_tab(Page(c.show())) == "Map of minikube"


def test_a_single_view_says_that_kubectl_has_left_its_cluster(c):
    c.settle()
    page = Page(views.architecture(c, by="chapter"))
    enter(page, "minikube start", WEB)
    assert BACK in page.head["alert"] and "another cluster" in page.use("add-node")
    enter(page, BACK)
    assert not page.head["alert"]


def test_a_program_keeps_the_cluster_that_it_has_opened_the_workbench_for(c):
    earlier = c.show()
    page = Page(earlier)
    enter(page, "minikube start")
    other = c.terminal_session.cluster
    for view in (earlier, c.show()):
        times = c.world.now, other.world.now
        assert view.run(3).cluster is c
        assert (c.world.now, other.world.now) == (times[0] + 3 * SECOND, times[1])
    assert page.live.view.cluster is other and read_tab(page) == "Map of minikube"


def test_undo_asks_before_it_takes_back_an_action_from_another_view(c):
    first, second = Page(c.show()), Page(c.show())
    enter(first, WEB)
    assert "another view" in second.ask("undo")["refusal"]["text"]
    assert "refusal" not in first.ask("undo")
