"""Two futures are compared at the same time, and exactly their differences are marked."""

from __future__ import annotations

import pytest

from kubelab import views
from kubelab.views.core.drawing.picture import HEIGHT
from tests.views.browser.cast import deployment, pod
from tests.views.truth import frames

MANIFEST = [deployment("web", 2)]


def marked(view):
    return {piece.key[2:] for piece in view.picture().pieces if piece.ring}


@pytest.mark.slow
def test_identical_futures_never_differ(cluster):
    start = len(cluster.trace)
    cluster.kubectl("scale deployment web --replicas=3")
    fork = cluster.fork()
    fork.run(20)
    size = len(cluster.trace)
    view = views.side_by_side(cluster, fork)
    assert marked(view) == set()
    assert [marked(view) for _ in frames(view, start)].count(set()) > 5
    assert not any(marked(view) for _ in frames(view, start))
    assert len(cluster.trace) == size


def test_only_the_differences_are_marked(cluster):
    fork = cluster.fork()
    fork.apply(pod("huge", "64"))
    fork.settle()
    fork.faults.stop("scheduler")
    expected = {"Pod/without a node", "component/scheduler"}
    assert marked(views.side_by_side(cluster, fork)) == expected
    assert marked(views.side_by_side(fork, cluster)) == expected


@pytest.mark.slow
def test_a_node_failure_is_compared_with_what_would_have_happened(cluster):
    fork = cluster.fork()
    fork.faults.stop_node("node-2")
    fork.run(60)
    view = views.side_by_side(cluster, fork)
    rows = {row["name"]: [cell["status"] for cell in row["cells"]] for row in view.frame["rows"]}
    assert rows["node-2"] == ["Ready", "powered off"]
    assert rows["default/web"] == ["2 of 2 ready", "1 of 2 ready"]
    assert view.picture().height == HEIGHT
    # A later change to the original replaces the copy that was run forward.
    cluster.faults.stop_node("node-2")
    assert "Deployment/default/web" not in marked(view)


def test_invalid_arguments(cluster):
    with pytest.raises(ValueError, match="names must be two strings"):
        views.side_by_side(cluster, cluster, names="ab")
    with pytest.raises(ValueError, match="cluster"):
        views.side_by_side("c", cluster)


@pytest.mark.parametrize(
    ("command", "reason"),
    [
        ("create job sum --image=busybox -- true", "Job sum: does not exist → "),
        ("create cronjob sum --image=busybox --schedule=@daily", "CronJob sum: does not exist → "),
    ],
)
def test_jobs_are_compared(cluster, command, reason):
    fork = cluster.fork()
    fork.kubectl(command)
    assert reason in views.side_by_side(cluster, fork).state()["words"].why


def test_node_pressure_is_compared(cluster):
    fork = cluster.fork()
    fork.faults.fill_disk("node-2")
    fork.run(15)
    assert "node-2: Ready → Ready, DiskPressure." in repr(views.side_by_side(cluster, fork))


def test_a_pod_in_another_state_is_not_a_different_pod(cluster):
    fork = cluster.fork()
    victim = fork.list("Pod", selector="app=web")[0]
    fork.kubectl(f"set image pod {victim['metadata']['name']} *=nginx:1.161")
    fork.run(10)
    why = views.side_by_side(cluster, fork).state()["words"].why
    assert f"The status of 1 pod on {victim['spec']['nodeName']} differs." in why


@pytest.mark.parametrize(
    ("command", "reason"),
    [
        ("set image deployment web *=nginx:nope", "Deployment web differs in spec.template."),
        ("taint node node-1 gpu=yes:NoSchedule", "node-1 differs in spec.taints."),
        ("label node node-1 disk=ssd", "node-1 differs in metadata.labels."),
    ],
)
def test_a_change_that_leaves_the_status_alone_is_a_difference(cluster, command, reason):
    fork = cluster.fork()
    fork.kubectl(command)
    assert reason in views.side_by_side(cluster, fork).state()["words"].why


def test_a_restart_is_a_difference_after_the_pod_has_recovered(cluster):
    fork = cluster.fork()
    victim = fork.list("Pod", selector="app=web")[0]
    fork.faults.kill_container(victim["metadata"]["name"], victim["spec"]["containers"][0]["name"])
    fork.run(20)
    words = views.side_by_side(cluster, fork).state()["words"]
    assert words.why == f"The restart count of 1 pod on {victim['spec']['nodeName']} differs."
    assert "(Running, 1 restart)" in words.tables[0].rows[0][2]


@pytest.mark.parametrize("image", ["nginx", "httpd"])
def test_a_pod_of_the_same_name_differs_only_if_its_settings_do(cluster, image):
    spec = """--overrides='{"spec": {"nodeName": "node-1"}}'"""
    cluster.kubectl(f"run solo --image=nginx {spec}")
    cluster.settle()
    fork = cluster.fork()
    fork.kubectl("delete pod solo")
    fork.kubectl(f"run solo --image={image} {spec}")
    fork.settle()
    view = views.side_by_side(cluster, fork)
    assert marked(view) == ({"Node/node-1"} if image == "httpd" else set())
    assert ("Pod solo differs in spec.containers." in str(view)) == (image == "httpd")
