"""A kubelet reports a cordon at its next status check (upstream's recordNodeSchedulableEvent)."""

import pytest

from kubelab import Cluster
from tests.support.boots import fork_settled

CORDONED = "Node node-1 status is now: NodeNotSchedulable"
UNCORDONED = "Node node-1 status is now: NodeSchedulable"


def list_messages(c):
    events = [one for one in c.list("Event", "default") if one["reason"].endswith("Schedulable")]
    assert all(one["source"] == {"component": "kubelet", "host": "node-1"} for one in events)
    return [one["message"] for one in events for _ in range(one["count"])]


@pytest.mark.parametrize("nodes", [2, pytest.param(50, marks=pytest.mark.slow)])
def test_each_change_that_lasts_until_a_check_leaves_one_event(nodes):
    c = fork_settled(nodes=nodes)
    c.kubectl("cordon node-1")
    c.kubectl("uncordon node-1")
    c.run(11)
    assert list_messages(c) == []
    c.kubectl("cordon node-1")
    c.run(21)
    assert list_messages(c) == [CORDONED]
    assert CORDONED in str(c.kubectl("describe node node-1"))
    c.kubectl("uncordon node-1")
    c.run(11)
    assert list_messages(c) == [CORDONED, UNCORDONED]


@pytest.mark.slow
@pytest.mark.parametrize("seconds", [0, 11])
def test_a_hollow_node_that_gets_its_own_kubelet_reports_once(seconds):
    c = fork_settled(nodes=50)
    c.kubectl("cordon node-1")
    c.run(seconds)
    c.kubectl("""run a --image=busybox --overrides='{"spec":{"nodeName":"node-1"}}' -- sleep 99""")
    c.run(21)
    assert "kubelet/node-1" in c.world.components
    assert list_messages(c) == [CORDONED]


@pytest.mark.slow
@pytest.mark.parametrize("nodes", [2, 50])
def test_a_reopened_cluster_does_not_repeat_the_event(tmp_path, nodes):
    c = fork_settled(nodes=nodes)
    c.kubectl("cordon node-1")
    c.run(11)
    c.save(tmp_path / "saved")
    c = Cluster.open(tmp_path / "saved")
    c.run(21)
    assert list_messages(c) == [CORDONED]


@pytest.mark.parametrize("quiet_seconds", [0, 70])
def test_the_events_do_not_rename_later_pods(quiet_seconds):
    """Recorded commands name the pods that replace those of a drained node."""
    names = []
    for command in ("cordon node-1", "label node node-1 a=b"):
        c = fork_settled(nodes=2)
        # After a minute, the next Event has to wait for a new etcd lease.
        c.run(quiet_seconds)
        c.kubectl(command)
        c.run(11)
        c.kubectl("create deployment web --image=nginx")
        c.run(1)
        body = {"metadata": {"generateName": "a-"}}
        answer = c.request("POST", "/api/v1/namespaces/default/configmaps", body)
        names.append(answer.body["metadata"]["name"])
    assert names[0] == names[1]
