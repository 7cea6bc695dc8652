"""The cluster, controllers, dashboard, kubelet, owners, Raft and timeline views fit a cell."""

import pytest

from kubelab import Cluster, views
from tests.support import campus
from tests.support.tiers import mark_others
from tests.views.browser.cast import deployment, pod, service
from tests.views.browser.test_reading_and_writing import find_out_of_sight, find_overlaps
from tests.views.dns_view.scenes import build_cluster, get_corefile, store_corefile

pytestmark = [pytest.mark.browser, pytest.mark.slow]

OPENERS = {
    "api_server": views.api_server,
    "cluster": views.cluster,
    "controllers": views.controllers,
    "dashboard": views.dashboard,
    "kubelet": lambda cluster: views.kubelet(cluster, "sick"),
    "owners": views.owners,
    "raft": views.raft,
    "timeline": views.timeline,
}


@pytest.fixture(scope="module")
def busy_cluster():
    cluster = Cluster(nodes=4)
    sick = pod("sick", "100m")
    sick["spec"]["containers"][0]["readinessProbe"] = {"tcpSocket": {"port": 9}, "periodSeconds": 2}
    cluster.apply([sick, deployment("web", 18), service("web"), deployment("db", 2)])
    cluster.run(20)
    return cluster


@pytest.mark.parametrize("name", mark_others(OPENERS, "sweep", keep=1))
def test_the_view_fits(stage, busy_cluster, name):
    view = OPENERS[name](busy_cluster.fork())
    assert stage.show(view.back(), "cell").layout_problems() == []


@pytest.mark.sweep
@pytest.mark.parametrize("name", ["architecture", "scheduler", "etcd", "dns"])
def test_a_realistic_app_fits_and_has_whole_names_in_tooltips(stage, name):
    cluster = campus.fork_deployed()
    cluster.kubectl(f"scale deployment {campus.GATEWAY} --replicas=3")
    cluster.settle()
    assert stage.show(getattr(views, name)(cluster), "cell").layout_problems() == []
    pod = stage.root.locator('g[data-kind="Pod"][data-name^="default/"]').first
    whole = pod.get_attribute("data-name").removeprefix("default/")
    assert whole in pod.locator("title").text_content()
    assert whole in pod.get_attribute("aria-label")


@pytest.mark.parametrize(
    "name", mark_others(["architecture", "cluster", "dashboard", "owners"], "sweep", keep=2)
)
def test_a_quiz_fits_before_and_after_the_answer(stage, busy_cluster, name):
    cluster = busy_cluster.fork()
    cluster.kubectl("scale deployment db --replicas=3")
    stage.show(getattr(views, name)(cluster, play=True))
    assert stage.layout_problems() == []
    answer = stage.root.get_by_label("Your answer")
    if answer.count():
        answer.select_option(index=1)
    else:
        stage.root.get_by_role("radio").first.check()
    stage.press("Submit")
    stage.press("Step")
    assert stage.root.locator(".kl-quiz-verdict").is_visible()
    assert stage.layout_problems() == []
    stage.press("Next question")
    assert stage.root.get_by_role("button", name="Submit").is_visible()
    assert stage.layout_problems() == []


@pytest.mark.parametrize("name", mark_others(["cluster", "dashboard"], "sweep", keep=1))
def test_details_cover_nothing_and_the_legend_stays_inside_the_cell(stage, busy_cluster, name):
    view = OPENERS[name](busy_cluster.fork()).compare(100)
    stage.show(view).click("node-1")
    stage.press("Details and YAML")
    assert find_overlaps(stage.root) == []
    assert find_out_of_sight(stage.root, ".kl-main, .kl-side") == []
    stage.press("Keys and terms")
    assert stage.layout_problems() == []
    box = stage.root.locator(".kl-help-box").bounding_box()
    assert box["y"] + box["height"] - stage.root.bounding_box()["y"] <= 520


def test_a_projector_in_a_small_cell_fits(stage, busy_cluster):
    view = views.architecture(busy_cluster.fork())
    stage.show(view)
    view.projector = True
    stage.press("Back")
    assert stage.layout_problems() == []
    assert "seed 0" in stage.root.locator(".kl-place").inner_text()


@pytest.mark.parametrize("screen", ["cell", "phone"])
def test_a_typed_command_is_previewed_and_applied(stage, screen):
    cluster = Cluster(nodes=1, dns=False)
    cluster.kubectl("create deployment web --image=nginx")
    cluster.settle()
    stage.show(views.kubelet(cluster), screen)
    field = stage.root.locator('input[data-input="command"]')
    field.fill("nginx")
    field.press("Enter")
    stage.root.get_by_text("keeps exiting with code 0").first.wait_for()
    stage.wait()
    assert stage.layout_problems() == []
    stage.press("Apply")
    (container,) = cluster.get("deployment/web")["spec"]["template"]["spec"]["containers"]
    assert list(container["command"]) == ["nginx"]


@pytest.mark.parametrize("screen", ["cell", "phone"])
def test_the_editor_is_on_the_picture_while_a_loop_keeps_coredns_down(stage, screen):
    cluster = build_cluster()
    store_corefile(cluster, get_corefile(cluster).replace("/etc/resolv.conf", "127.0.0.1"))
    cluster.dns.resolve("web", pod="client")
    stage.show(views.dns(cluster), screen)
    assert stage.root.get_by_role("button", name="Edit the Corefile…").is_visible()
    assert stage.layout_problems() == []
