"""The headline, the picture, the track and the output of the workbench agree with each other."""

import pytest

from kubelab import Cluster
from kubelab.views.core.controls.dispatch import AHEAD
from tests.support.page import Page
from tests.views.core.controls.test_pauses import CLIENT, EXPOSE, WEB, enter, press

pytestmark = pytest.mark.slow

REQUEST = "kubectl exec client -- wget -qO- web"
DRAIN = "kubectl drain node-1 --ignore-daemonsets --force"


@pytest.fixture
def page():
    return Page(Cluster(nodes=3).show())


def read_picture(page):
    return page.live.view.picture().svg()


def list_labels(page):
    return [one[0] for one in page.head["chapters"]["items"]]


def test_a_new_cluster_whose_controllers_are_at_work_is_not_failing(page):
    enter(page, "minikube start")
    assert "Failing" not in list_labels(page)
    enter(page, WEB)
    page.ask("undo")
    assert "Failing" not in list_labels(page) and "tone" not in page.head["sentence"]
    press(page, "finish")
    assert list_labels(page)[-1] == "Done" and "wants 1, has 2" not in read_picture(page)


def test_the_output_of_a_command_that_waits_says_that_it_is_ahead(page):
    enter(page, WEB, EXPOSE)
    assert AHEAD not in page.reply["screen"]
    assert "drained" in enter(page, DRAIN)
    assert page.reply["screen"].endswith(AHEAD)


def test_a_drain_says_that_a_broken_bare_pod_is_not_replaced(page):
    placement = """--overrides='{"spec":{"nodeName":"node-1"}}'"""
    enter(page, WEB, f"kubectl run db --image=postgres {placement}", DRAIN)
    press(page, "finish")
    sentence = page.head["sentence"]
    assert sentence["what"].startswith("node-1 is drained")
    assert "Pod db is gone" in sentence["why"] and "no controller replaces it" in sentence["why"]


def test_a_refusal_is_not_drawn_as_silence_or_counted_after_its_repair(page):
    enter(page, CLIENT, WEB, f"{EXPOSE} --target-port=8080", REQUEST)
    assert "is refused" in page.head["sentence"]["what"] and "gets an error" in read_picture(page)
    enter(page, """kubectl patch svc web -p '{"spec":{"ports":[{"port":80,"targetPort":80}]}}'""")
    enter(page, REQUEST)
    sentence = page.head["sentence"]
    assert "HTTP 200" in sentence["what"] and "failed" not in sentence["why"]
    page.select("tab", "dns")
    sentence = page.head["sentence"]
    assert sentence["what"].startswith("web resolves to") and "failed" not in sentence["why"]
    assert "HTTP 200" in sentence["why"]


def test_a_service_without_endpoints_stays_red_in_another_apps_story(page):
    enter(page, "kubectl create service clusterip shop --tcp=80")
    assert "so requests fail" not in read_picture(page)
    enter(page, WEB)
    assert "so requests fail" in read_picture(page)


def test_the_node_tab_says_whose_status_the_api_server_has(page):
    enter(page, CLIENT)
    press(page, "finish")
    page.select("tab", "node")
    assert "pod status: Running" in read_picture(page)


def test_a_change_in_another_tab_says_how_to_see_its_outcome(page):
    enter(page, WEB)
    press(page, "finish")
    page.select("tab", "scheduler")
    enter(page, "kubectl set resources deployment web --requests=cpu=3800m")
    assert page.head["sentence"]["why"].startswith("Press Step")


def test_the_terminal_says_where_the_name_of_a_service_resolves(page):
    enter(page, WEB, EXPOSE)
    for host in ("web", "web.default.svc.cluster.local"):
        output = enter(page, f"curl {host}")
        assert "resolve only in pods" in output and "Could not resolve host" in output
    assert "only in pods" not in enter(page, "curl printer.local")
