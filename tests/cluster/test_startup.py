"""A new cluster has its nodes, and explains once that time stands still."""

from __future__ import annotations

from contextlib import suppress

import pytest

from kubelab import Cluster, KubectlError
from kubelab.cli import magics
from kubelab.cluster.startup import NOTICE
from kubelab.learn import checks

NODE = "{apiVersion: v1, kind: Node, metadata: {name: node-1, labels: {disk: ssd}}}"
CREATE = "create deployment web --image=nginx --replicas=2"


def get_seconds(c: Cluster) -> float:
    return (c.world.now - c.world.epoch) / 1e9


def count_ready(c: Cluster) -> int:
    conditions = [one for node in c.moment().list("Node") for one in node["status"]["conditions"]]
    return sum(one["type"] == "Ready" and one["status"] == "True" for one in conditions)


ABOUT_NODES = {
    "get": lambda c: c.kubectl("get no"),
    "several kinds": lambda c: c.kubectl("get pods,nodes"),
    "describe": lambda c: c.kubectl("describe node node-1"),
    "label": lambda c: c.kubectl("label nodes --all disk=ssd"),
    "taint": lambda c: c.kubectl("taint node node-1 a=b:NoSchedule"),
    "cordon": lambda c: c.kubectl("cordon node-1"),
    "list": lambda c: c.list("Node"),
    "object": lambda c: c.get("node/node-2"),
    "apply": lambda c: c.apply(NODE),
    "request": lambda c: c.request("GET", "/api/v1/nodes"),
    "why": lambda c: c.why("node/node-1"),
    "diagnose": lambda c: c.diagnose("node/node-1"),
    "a teacher's check": lambda c: checks.call_solution(lambda: c.list("Node")),
    "like": lambda c: c.add_nodes(like="node-1"),
    "magic": lambda c: magics.run_kubectl({"c": c}, "get nodes"),
    "pipe": lambda c: magics.run_kubectl({"c": c}, "get nodes | wc -l"),
    "manifest": lambda c: magics.manifest({"c": c}, "", NODE),
    "terminal": lambda c: c.terminal("kubectl get nodes", pause=0.001),
}


@pytest.mark.parametrize("way", ABOUT_NODES)
def test_a_request_about_nodes_finds_them_ready(way, capsys):
    c = Cluster(nodes=2)
    ABOUT_NODES[way](c)
    assert count_ready(c) == 2 and get_seconds(c) < 0.1
    assert NOTICE not in capsys.readouterr().err


def test_the_terminal_waits_for_an_election_unless_it_has_no_pause():
    assert Cluster(nodes=1, etcd=3).terminal("kubectl get nodes", pause=0.1).count(" Ready") == 1
    assert " Ready" not in Cluster(nodes=1, etcd=3).terminal("kubectl get nodes", pause=0)


def test_waiting_handles_the_same_events_as_stepping_through_the_boot():
    waited, stepped = Cluster(nodes=1), Cluster(nodes=1)
    waited.list("Node")
    position = waited.history.inputs[0].position
    assert list(stepped.step(position)) == list(waited.trace[:position])
    assert get_seconds(stepped) == 0.027
    waited.rewind(5)
    assert len(waited.fork().list("Node")) == 1


@pytest.mark.parametrize(
    "call",
    [
        lambda c: c.list("Pod"),
        lambda c: c.request("GET", "/api/v1/nodes?watch=true"),
        lambda c: (c.faults.stop("scheduler"), c.list("Node")),
        lambda c: (c.faults.stop_node("node-1"), c.list("Node")),
        lambda c: (c.faults.partition(["node-1"]), c.list("Node")),
        lambda c: checks.RestrictedCluster(c).list("Node"),
    ],
)
def test_other_requests_do_not_wait(call):
    c = Cluster(nodes=1)
    call(c)
    assert get_seconds(c) < 0.02


@pytest.mark.parametrize("call", ["c.list('Node')", "magics.run_kubectl({'c': c}, 'get nodes')"])
def test_a_notebook_waits_also_if_the_grader_or_a_check_runs_it(call):
    c = Cluster(nodes=2)
    checks.call_solution(
        eval(f"lambda: {call}", {"__name__": "__main__", "c": c, "magics": magics})
    )
    assert count_ready(c) == 2


def test_a_node_that_is_off_from_the_start_never_gets_ready_or_a_pod(capsys):
    c = Cluster(nodes=2)
    c.faults.stop_node("node-2")
    assert c.list("Node") == [] and NOTICE in capsys.readouterr().err
    c.kubectl(CREATE)
    c.settle()
    assert count_ready(c) == 1
    assert [pod["spec"]["nodeName"] for pod in c.list("Pod", "default")] == ["node-1"] * 2


def test_nothing_waits_for_a_deleted_node():
    c = Cluster(nodes=2)
    c.delete("node/node-2")
    assert len(c.list("Node")) == 1 and get_seconds(c) < 0.1


def test_the_wait_ends_two_seconds_into_the_boot():
    c = Cluster(nodes=1, dns=False)
    c.world.stop_component("kubelet/node-1")
    for _ in range(2):
        c.list("Node")
        assert 2 <= get_seconds(c) < 2.1


READS = {
    "kubectl": lambda c: c.kubectl("get pods"),
    "failure": lambda c: c.kubectl("top nodes"),
    "list": lambda c: c.list("Pod"),
    "get": lambda c: c.get("deployment/web"),
    "etcd get": lambda c: c.etcd.get("/registry/pods/default/", prefix=True),
    "etcd range": lambda c: c.etcd.range("/registry/pods/default/", prefix=True),
    "after etcd": lambda c: (c.etcd.put("color", "blue"), c.list("Pod")),
    "magic": lambda c: magics.run_kubectl({"c": c}, "get pods"),
    "pipe": lambda c: magics.run_kubectl({"c": c}, "get pods | wc -l"),
}


@pytest.mark.parametrize("read", READS)
def test_a_read_that_finds_work_pending_gets_one_notice(read, capsys):
    c = Cluster(nodes=1)
    c.kubectl("get nodes")
    c.kubectl(CREATE)
    assert NOTICE not in capsys.readouterr().err
    for count in 1, 0:
        with suppress(KubectlError):
            READS[read](c)
        assert capsys.readouterr().err.count(NOTICE) == count


def test_the_notice_changes_nothing(capsys):
    told, untold = Cluster(nodes=1), Cluster(nodes=1)
    assert checks.call_solution(lambda: untold.list("Pod")) == []
    assert not capsys.readouterr().err
    assert told.list("Pod") == []
    assert "c.settle()" in capsys.readouterr().err
    assert list(told.trace) == list(untold.trace)


@pytest.mark.parametrize(
    "run",
    [
        lambda c: c.step(),
        lambda c: c.run(0.01),
        lambda c: c.settle(),
        lambda c: c.terminal("true"),
        lambda c: c.kubectl("wait node/node-1 --for=jsonpath={.status.images}"),
    ],
)
def test_once_the_clock_has_run_only_a_new_change_gets_the_notice(run, capsys, monkeypatch):
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    c = Cluster(nodes=1)
    run(c)
    c.kubectl("get pods")
    assert NOTICE not in capsys.readouterr().err
    c.kubectl(CREATE)
    c.kubectl("get pods")
    assert NOTICE in capsys.readouterr().err
