"""The dashboard reports common problems in plain language and links to the affected object."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from kubelab import Cluster, KubectlError, views
from tests.views.browser.cast import deployment, pod

QUOTA = {
    "apiVersion": "v1",
    "kind": "ResourceQuota",
    "metadata": {"name": "q"},
    "spec": {"hard": {"pods": "2"}},
}
BUDGET = {
    "apiVersion": "policy/v1",
    "kind": "PodDisruptionBudget",
    "metadata": {"name": "web"},
    "spec": {"minAvailable": 3, "selector": {"matchLabels": {"app": "web"}}},
}
SECRET = [{"name": "s", "secret": {"secretName": "db"}}]


def never_ready(cluster: Any) -> None:
    """Start a rollout whose new pod never becomes ready."""
    cluster.apply(deployment("web"))
    cluster.settle()
    cluster.apply(deployment("web", image="nginx:1.27"))


def cut_off(cluster: Any) -> None:
    """Partition a node from the rest of the cluster."""
    cluster.faults.partition(["node-1"], ["node-2", "apiserver-1", "etcd-1"])


def drained(cluster: Any) -> None:
    """Start a drain that a PodDisruptionBudget blocks."""
    cluster.apply([deployment("web"), BUDGET])
    cluster.settle()
    with pytest.raises(KubectlError):
        cluster.kubectl("drain node-1 --ignore-daemonsets --force --timeout=10s")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("trouble", "said", "thing"),
    [
        (never_ready, "1 pod of web is not Ready, because the readiness probe fails", "Pod"),
        (
            lambda c: c.apply(pod("web", container={"command": ["sh", "-c", "exit 1"]})),
            "pod web is in CrashLoopBackOff, because container main keeps exiting with code 1",
            "Pod",
        ),
        (
            lambda c: c.apply(
                pod(
                    "web",
                    volumes=SECRET,
                    container={"volumeMounts": [{"name": "s", "mountPath": "/s"}]},
                )
            ),
            "pod web is in ContainerCreating, because Secret db does not exist",
            "Pod",
        ),
        (
            lambda c: c.apply([QUOTA, deployment("web")]),
            "2 of 3 pods Ready, because the API server refuses: exceeded quota: q, "
            "requested: pods=1, used: pods=2, limited: pods=2",
            "Deployment",
        ),
        (
            lambda c: c.apply(
                deployment(
                    "web",
                    1,
                    livenessProbe={"httpGet": {"path": "/nope", "port": 8080}, "periodSeconds": 5},
                )
            ),
            "1 pod of web is being restarted repeatedly, because the liveness probe keeps failing",
            "Pod",
        ),
        (
            lambda c: c.apply(
                pod(
                    "web",
                    initContainers=[
                        {"name": "first", "image": "busybox:1", "command": ["sh", "-c", "exit 1"]}
                    ],
                )
            ),
            "is in Init:CrashLoopBackOff, because container first keeps exiting with code 1",
            "Pod",
        ),
        (cut_off, "a network partition cuts", "Node"),
        (drained, "node-1 is cordoned", "Node"),
    ],
)
def test_troubles_are_named(trouble: Callable[[Any], Any], said: str, thing: str) -> None:
    """Each problem is reported on exactly one line, and its object can be selected and drawn."""
    cluster = Cluster(nodes=2, dns=False)
    cluster.settle()
    trouble(cluster)
    cluster.run(45)
    view = views.dashboard(cluster)
    found = [row for row in view.frame["attention"] if said in row["text"]]
    assert [row["kind"] for row in found] == [thing], view.frame["attention"]
    view.select(found[0]["kind"], found[0]["name"])
    assert view.state()["picture"].pieces


@pytest.mark.slow
def test_what_is_on_its_way_needs_no_attention() -> None:
    """A healthy rollout reports nothing."""
    cluster = Cluster(nodes=2, dns=False)
    cluster.settle()
    cluster.apply(deployment("web"))
    view = views.dashboard(cluster)
    for _ in range(12):
        assert view.frame["attention"] == []
        view.step()
    cluster.settle()
    assert view.now().frame["attention"] == []


@pytest.mark.slow
def test_a_pod_that_is_back_after_two_power_cuts_needs_no_attention() -> None:
    cluster = Cluster(nodes=1, dns=False)
    cluster.apply(deployment("web", 1))
    cluster.settle()
    for _ in range(2):
        cluster.faults.stop_node("node-1")
        cluster.run(5)
        cluster.faults.start_node("node-1")
        cluster.run(3)
    (status,) = cluster.list("Pod", "default")[0]["status"]["containerStatuses"]
    assert (status["ready"], status["restartCount"]) == (True, 2)
    view = views.dashboard(cluster)
    assert view.frame["attention"] == []
    assert "repeatedly" not in view.state()["head"]["sentence"]["text"]


def test_a_stopped_server_of_names_is_seen() -> None:
    """CoreDNS is shown as stopped, although the API server still reports its pods as Running."""
    cluster = Cluster(nodes=2)
    cluster.settle()
    cluster.faults.stop("coredns")
    view = views.dashboard(cluster)
    (row,) = view.frame["attention"]
    assert row["text"].count("CoreDNS") == 2 and row["text"].endswith("are stopped")
    drawn = [p.label for p in view.picture().pieces if p.key.startswith("pod/kube-system/")]
    assert [label.endswith(": stopped") for label in drawn] == [True, True]
    assert view.picture().svg().count(">CoreDNS fails<") == 2


def test_one_of_several_has_its_number() -> None:
    """The message says which of the three etcd members is stopped."""
    cluster = Cluster(nodes=1, dns=False, etcd=3)
    cluster.settle()
    cluster.faults.stop("etcd-1")
    (row,) = views.dashboard(cluster).frame["attention"]
    assert row["text"] == "etcd-1 is stopped"


@pytest.mark.slow
def test_what_the_api_server_refuses_is_a_step() -> None:
    """The dashboard and the controllers view both show a quota rejection."""
    cluster = Cluster(nodes=2, dns=False)
    cluster.settle()
    cluster.apply([QUOTA, deployment("web")])
    cluster.run(5)
    for kind in (views.dashboard, views.controllers):
        view = kind(cluster)
        told = [view.back().told for _ in range(12)]
        assert any("exceeded quota: q" in line for line in told), told
    assert "exceeded quota" in views.controllers(cluster).state()["head"]["alt"]
