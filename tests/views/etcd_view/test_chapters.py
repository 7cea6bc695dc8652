"""What single chapters of the etcd view say and show."""

import json

import pytest

from kubelab import learn, views
from tests.support import campus
from tests.support.boots import fork_settled
from tests.support.page import Page
from tests.views.laws.claims import Screen, read_drawn
from tests.views.laws.steps import read_step
from tests.views.truth import find_problems

pytestmark = pytest.mark.slow


def deploy():
    cluster = fork_settled(nodes=2)
    cluster.kubectl("create deployment web --image=nginx")
    cluster.kubectl("expose deployment web --port=80")
    cluster.settle()
    return cluster


def read(view, *prefixes):
    pieces = (one for one in view.picture().pieces if not one.passing)
    return [" ".join(read_drawn(one).split()) for one in pieces if one.key.startswith(prefixes)]


def step_to(cluster, words):
    view = views.etcd(cluster, by="chapter").replay()
    for _ in range([words in one.title for one in view.chapters].index(True)):
        view.step()
    return view


def test_ready_is_explained_by_its_condition_and_does_not_wake_the_kubelet():
    view = step_to(deploy(), "Ready")
    assert read(view, "field/") == ['− status: "False"', '+ status: "True"']
    assert read(view, "watcher/") == ["EndpointSlice controller", "ReplicaSet controller"]
    assert read(view, "other watchers") == ["Also sent to scheduler"]
    assert "Running" not in view.told


def test_each_step_of_the_lecture_adds_one_write():
    page = Page(learn.what_if("api-server/stored", tabs=False))
    for count in range(1, 9):
        page.ask("step")
        assert len(read(page.live.view, "write/")) == count


def test_a_component_that_starts_later_was_not_woken():
    cluster = deploy()
    cluster.faults.stop("scheduler")
    cluster.kubectl("run late --image=nginx")
    revision = cluster.get("Pod", "late")["metadata"]["resourceVersion"]
    cluster.faults.start("scheduler")
    cluster.run(30)
    view = views.etcd(cluster, "/registry/pods/")
    view.select("write", f"{revision}//registry/pods/default/late")
    assert read(view, "caption")[0].startswith(f"Revision {revision} ")
    assert read(view, "watcher") == []


@pytest.mark.parametrize("spec", [{"schedulerName": "mine"}, {"schedulingGates": [{"name": "a"}]}])
def test_the_scheduler_only_takes_note_of_a_pod_that_it_may_not_place(spec):
    cluster = fork_settled(nodes=2)
    cluster.kubectl(f"run web --image=nginx --overrides='{json.dumps({'spec': spec})}'")
    assert read(step_to(cluster, "You create"), "watcher", "other watchers") == [
        "Sent to scheduler"
    ]


def test_a_silent_node_is_still_ready_and_its_lease_stands_still():
    cluster = deploy()
    cluster.run(25)
    cluster.faults.stop_node("node-2")
    renewed = cluster.get("Lease", "node-2", "kube-node-lease")["spec"]["renewTime"]
    view = step_to(cluster, "You power off")
    for words in ("You power off", "for a heartbeat"):
        assert words in view.told
        assert [row["kind"] for row in view.frame["rows"]] == ["Node", "Lease"]
        assert {'status: "True"', f"renewTime: {renewed}"} <= set(read(view, "stored"))
        assert list(find_problems(cluster, view.picture(), view.cursor.event)) == []
        view.step()
    assert read(view, "field/") == ['− status: "True"', "+ status: Unknown"]


def test_a_real_app_opens_on_the_chain_from_its_workload_to_ready():
    cluster = campus.fork_empty()
    cluster.apply(campus.build_manifests())
    cluster.settle()
    view = views.etcd(cluster)
    chain = {"replicas: 3", "10 created", "14 created", "14 bound", "14 Ready"}
    assert chain <= set(read(view, "write/"))
    assert "ServiceAccount" not in [row["kind"] for row in view.frame["rows"]]
    assert "Volume provisioner" not in read(view, "column/")
    # The database's pod waits for its volume, so it has columns of its own, which are left out.
    view.select("page", [one for one in view.picture().pieces if "between" in one.label][-1].name)
    assert "Volume provisioner" in read(view, "column/")
    view.select("fold", "other objects")
    assert "ServiceAccount" in [row["kind"] for row in view.frame["rows"]]
    assert "wakes the Deployment controller" in Screen(step_to(cluster, "You create")).sentence


MANAGER = "controller-manager"


@pytest.mark.parametrize(
    ("faults", "is_woken"),
    [
        ([("stop", MANAGER)], False),
        ([("stop", MANAGER), ("start", MANAGER)], False),
        ([("partition", [MANAGER])], False),
        ([("partition", [MANAGER], ["apiserver-1"])], False),
        ([("partition", [MANAGER], ["apiserver-2"])], True),
    ],
    ids=["stopped", "restarted", "isolated", "cut from its server", "cut from the other server"],
)
def test_a_controller_is_only_woken_through_a_working_watch(faults, is_woken):
    cluster = fork_settled(nodes=1, apiservers=2)
    for name, *arguments in faults:
        getattr(cluster.faults, name)(*arguments)
        cluster.run(2)
    cluster.kubectl("create deployment web --image=nginx")
    cluster.run(1)
    assert bool(cluster.list("ReplicaSet", "default")) == is_woken
    assert ("Deployment controller" in read(step_to(cluster, "web"), "watcher/")) == is_woken


def test_a_new_service_has_a_reason_for_its_endpoints_and_counts_what_is_drawn():
    cluster = deploy().fork()
    cluster.kubectl("expose deployment web --name=front --port=80")
    cluster.settle()
    view = step_to(cluster, "ready endpoint")
    assert "selector" in read_step(view).words
    assert "the components created 1 object." in read_step(view.end()).words
    assert read(view, "verdict") == ["Stored only if the keys are new"]
