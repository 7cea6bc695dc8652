"""Changes share a story unless the user has waited between them."""

import pytest

from kubelab import Cluster, views
from kubelab.explain.story import find_latest_start

CREATE = "create deployment web --image=nginx --replicas=3"
EXPOSE = "expose deployment web --port=80"


def read(c):
    for _ in range(4):
        c.kubectl("get all -A")


def poll(c):
    for _ in range(300):
        c.kubectl("get namespace default")


def share_a_story(c, between):
    c.kubectl(CREATE)
    start = find_latest_start(c)
    between(c)
    c.kubectl(EXPOSE)
    return find_latest_start(c) == start


@pytest.mark.parametrize("is_booted", [False, True])
@pytest.mark.parametrize("between", [lambda c: None, lambda c: c.kubectl("get nodes"), read])
def test_changes_without_a_wait_are_one_story(is_booted, between):
    c = Cluster(nodes=3)
    if is_booted:
        c.settle()
    assert share_a_story(c, between)
    view = views.architecture(c, by="chapter").end()
    assert "web is running with 3 Ready pods" in view.told
    pods = [pod for node in view.frame["nodes"] for pod in node["pods"]]
    assert [pod["mark"] for pod in pods if "web" in pod["name"]] == ["new"] * 3


def test_an_election_during_the_boot_is_no_wait():
    assert share_a_story(Cluster(nodes=1, etcd=3), read)


@pytest.mark.parametrize(
    "wait",
    [
        lambda c: c.settle(),
        lambda c: c.run(0.2),
        lambda c: (read(c), c.run(0.2), read(c)),
        lambda c: c.kubectl("rollout status deployment/web"),
        lambda c: c.terminal("kubectl get pods"),
        pytest.param(poll, marks=pytest.mark.slow),
    ],
)
def test_a_change_after_a_wait_begins_a_story(wait):
    assert not share_a_story(Cluster(nodes=1), wait)


def test_a_rollout_is_still_told():
    c = Cluster(nodes=1)
    c.kubectl(CREATE)
    c.settle()
    c.kubectl("get pods")
    c.kubectl("set image deployment/web nginx=nginx:1.27")
    assert "now runs nginx:1.27" in views.architecture(c, by="chapter").end().told
