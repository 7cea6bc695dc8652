"""What the lesson on kube-proxy says about its pictures."""

import pytest

from kubelab import learn
from tests.learn.core.lesson import iter_steps, run_cell
from tests.learn.core.playing import (
    assert_in_order,
    follow_suggestion,
    press_end,
    read_output,
    type_command,
)
from tests.learn.whatif.plays import group_by_lesson, take_page
from tests.support.page import Page

pytestmark = [pytest.mark.slow, group_by_lesson("kube-proxy")]


def test_the_pod_sees_the_client_and_the_rules_choose_at_random():
    page, headlines = take_page("kube-proxy/request")
    assert headlines[0].startswith("The rules on node-1 send the request to pod web-")
    assert headlines[1].startswith("node-1 routes the packet to node-") and "/24" in headlines[1]
    assert read_output(page).startswith(page.live.view.frame["client"] + ":")
    assert page.use("hundred") == ""
    counts = [row["count"] for row in page.live.view.frame["endpoints"]]
    assert sum(counts) == 101 and min(counts) > 20 and max(counts) - min(counts) > 1


def test_the_news_of_a_failed_probe_reaches_the_rules():
    page = run_cell("kube-proxy/not-ready")

    def count_ready():
        origin = page.live.view.frame["origin"]
        pods = sum(pod["state"] == "ready" for pod in origin["pods"])
        endpoints = sum(row["note"] == "ready" for row in origin["endpoints"])
        return pods, endpoints, len(origin["targets"])

    assert count_ready() == (3, 3, 3)
    counts, headlines = zip(
        *((count_ready(), head["sentence"]["text"]) for head in iter_steps(page)), strict=True
    )
    assert counts == ((3, 3, 3), (2, 3, 3), (2, 2, 3), (2, 2, 2), (2, 2, 2))
    assert_in_order(headlines, "The kubelet", "The EndpointSlice controller", "removes the rule")
    follow_suggestion(page)
    ending = press_end(page)
    assert "to 3 endpoints" in ending and "Press Step" not in ending


def test_the_rules_stay_in_the_picture_while_the_learner_adds_a_client():
    page, _ = take_page("kube-proxy/not-ready")
    # Released notebooks can use this name, so the question's start must leave it free.
    assert "pod/client created" in type_command(page, "kubectl run client --image=nginx:1.27")
    assert "Press Step to send" not in page.head["sentence"]["text"]
    assert "Pod client is Ready" in press_end(page)
    assert len(page.live.view.frame["origin"]["targets"]) == 2
    assert page.use("hundred") == ""
    assert [bool(row["count"]) for row in page.live.view.frame["endpoints"]] == [False, True, True]


def test_a_wrong_port_fails_with_three_ready_endpoints():
    page, _ = take_page("kube-proxy/wrong-port")
    assert_in_order(
        [press_end(page)], "port 8080", "listen on 80", "100% of the requests to web fail"
    )
    assert "3 endpoints" in page.live.view.picture().svg()
    assert follow_suggestion(page).count("1/1") == 3


@pytest.mark.sweep
def test_a_udp_port_forwards_udp_but_not_tcp():
    page, headlines = take_page("kube-proxy/udp")
    assert_in_order(headlines, "The rules on node-1", "port 8081", "gets a reply")
    assert ">UDP<" in page.live.view.picture().svg()
    assert page.use("hundred") == ""
    assert "times out, because Service web has no port 7/TCP" in page.head["sentence"]["what"]


def test_only_a_new_container_has_the_variables_of_a_new_service():
    page, _ = take_page("kube-proxy/variables")
    page.select("Pod", "default/client")
    assert page.use("selected-env") == ""
    assert "WEB_SERVICE_HOST=10.96.0.80" in read_output(page)
    assert "WEB_SERVICE_PORT=80" in read_output(page) and "SHOP" not in read_output(page)
    assert page.use("selected-kill") == ""
    press_end(page)
    assert "SHOP_SERVICE_HOST" in type_command(page, "kubectl exec client -- env")


def test_the_rules_outlive_kube_proxy_until_the_pods_change():
    page = run_cell("kube-proxy/stopped")
    assert "only writes" not in page.live.view.picture().svg()
    page, headlines = take_page("kube-proxy/stopped")
    assert "gets HTTP 200" in headlines[-1]
    follow_suggestion(page)
    assert page.use("hundred") == ""
    assert "the rules on node-1 are out of date" in page.head["sentence"]["what"]


def test_the_task_needs_a_service_and_then_a_new_pod():
    task = learn.challenge("kube-proxy/connect", resume=False)
    page = Page(task.view)
    type_command(page, task.item.solution.steps[0].shown)
    task.check()
    assert [line[0] for line in task.results] == list("✓✗○✓")
    [pod] = task.cluster.list("Pod", "default", "app=shop")
    page.select("Pod", f"default/{pod['metadata']['name']}")
    assert page.use("selected-delete") == ""
    task.check()
    assert task.results[-1] == "Solved."
