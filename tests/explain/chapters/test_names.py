"""A chapter keeps the name that matters: a pod that the user named, or one of two containers."""

import pytest

from kubelab import views
from tests.support.boots import fork_settled

pytestmark = pytest.mark.slow


def tell(cluster):
    return {one.title: one.why for one in views.architecture(cluster, by="chapter").chapters}


def create_pair(cluster, **first):
    containers = [{"name": "a", "image": "nginx", **first}, {"name": "b", "image": "redis"}]
    head = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "pair"}}
    cluster.apply(head | {"spec": {"containers": containers}})


def test_an_adopted_pod_keeps_its_name_and_ends_as_a_surplus():
    cluster = fork_settled(1)
    cluster.kubectl("create deployment web --image=nginx")
    cluster.run(10)
    labels = cluster.list("Pod", "default")[0]["metadata"]["labels"]
    cluster.kubectl(f"run stray --image=nginx --labels={','.join(map('='.join, labels.items()))}")
    cluster.run(10)
    told = tell(cluster)
    assert "The ReplicaSet controller deletes pod stray" in told
    assert not [title for title in told if "of web" in title]
    assert "wants 1 and has 2" in told["Pod stray was created, but is gone again"]


def test_two_containers_that_restart_once_do_not_restart_again():
    cluster = fork_settled(1)
    create_pair(cluster)
    cluster.run(20)
    cluster.faults.kill_container("default/pair", "POD")
    cluster.run(30)
    assert [title for title in tell(cluster) if "restart" in title] == [
        "The kubelet on node-1 restarts container a in pod pair",
        "The kubelet on node-1 restarts container b in pod pair",
        "The kubelet has restarted containers a and b in pod pair",
    ]


def test_sigkill_after_a_failed_probe_is_for_the_container():
    cluster = fork_settled(1)
    create_pair(cluster, command=["sleep", "9999"], livenessProbe={"tcpSocket": {"port": 1}})
    cluster.run(70)
    assert "The kubelet on node-1 kills container a in pod pair with SIGKILL" in tell(cluster)
    cluster.kubectl("delete pod pair --wait=false")
    cluster.run(35)
    assert "The kubelet on node-1 kills pod pair with SIGKILL" in tell(cluster)
