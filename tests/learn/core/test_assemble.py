"""What the lesson on assembling a cluster says about its pictures."""

import re

import pytest

from kubelab import learn
from tests.learn.core.lesson import find_experiments, run_cell
from tests.learn.core.playing import assert_in_order, follow_suggestion, press_end, type_command
from tests.learn.whatif.plays import group_by_lesson, take_page
from tests.support.page import Page

pytestmark = [pytest.mark.slow, group_by_lesson("assemble")]

# Captions that would blame the wrong component, or tell of faults and timers that do not matter.
MISLEADING = re.compile(r"is stopped|API server 192|kubelet-login|are evicted|waits .* probe\.")
CURL = "kubectl exec client -- curl -sS -m 2"


def finish(name, *phrases):
    page, headlines = take_page(f"assemble/{name}")
    headlines = [*headlines, press_end(page)]
    assert_in_order(headlines, *phrases)
    assert not any(map(MISLEADING.search, headlines)) and len(set(headlines)) <= 10, headlines
    return page


def test_the_kubelet_starts_etcd_by_itself():
    page = finish("etcd", "starts etcd from its manifest", "have not started yet")
    assert "API server: not started" in page.live.view.picture().svg()
    assert "hostNetwork: true" in follow_suggestion(page)


def test_the_api_server_only_stores_the_deployment():
    phrases = "ClusterRoles", "adds control-plane to the cluster", "No controller has acted"
    page = finish("api-server", *phrases)
    assert "NotReady" in page.live.view.picture().svg()
    assert "control-plane is NotReady" in page.head["sentence"]["details"]
    output = follow_suggestion(page)
    assert re.search("NewReplicaSet: +<none>.*Events: +<none>", output, re.S)


@pytest.mark.sweep
def test_late_controllers_create_pods_that_have_no_events():
    page = finish("controllers", "creates 2 new pods of web", "The scheduler has not started yet")
    assert "Deadline" in page.live.view.picture().svg()
    events = follow_suggestion(page)
    assert "replicaset/web" in events and "pod/web" not in events


@pytest.mark.sweep
def test_the_scheduler_finds_only_a_tainted_node():
    page = finish("scheduler", "untolerated taint node-role.kubernetes.io/control-plane")
    assert "FailedScheduling" in follow_suggestion(page)


@pytest.mark.sweep
def test_a_new_worker_waits_for_a_network_plugin():
    phrases = "CertificateSigningRequest", "The kubelet on node-1 is running", "node-1 is NotReady"
    assert "cni plugin not initialized" in follow_suggestion(finish("worker", *phrases))


@pytest.mark.sweep
def test_the_network_plugin_lets_the_app_start():
    phrases = "ServiceAccount", "DaemonSet", "node-1 Ready", "assigns 2 pods of web to node-1"
    page = finish("network", *phrases)
    assert "no longer stuck on “node-1 is NotReady”" in page.head["sentence"]["text"]
    output = follow_suggestion(page)
    assert "192.168.0." in output and "10.244." not in output


@pytest.mark.sweep
def test_kube_proxy_makes_only_the_cluster_ip_work():
    assert "nginx" not in type_command(run_cell("assemble/kube-proxy"), f"{CURL} 10.96.0.80")
    page = finish("kube-proxy", "kube-proxy updates its rules")
    assert "-d 10.96.0.80/32" in follow_suggestion(page)
    assert "nginx" not in type_command(page, f"{CURL} web")


@pytest.mark.sweep
def test_coredns_gets_the_address_that_the_client_already_has():
    page = finish("dns", "ClusterIP 10.96.0.10 for Service kube-dns", "coredns is running")
    assert "Welcome to nginx" in follow_suggestion(page)
    assert "10.96.0.10" in type_command(page, "kubectl exec client -- cat /etc/resolv.conf")


@pytest.mark.sweep
def test_the_task_names_no_missing_part_and_needs_two_of_the_lessons_commands():
    task, commands = (
        learn.challenge("assemble/unfinished", resume=False),
        find_experiments("assemble"),
    )
    page = Page(task.view)
    for name in ("network", "dns"):
        assert not re.search("plugin|network|DNS", page.head["sentence"]["text"])
        assert not task.check().good
        type_command(page, commands[f"assemble/{name}"])
        press_end(page)
    assert task.check().good, task.results
