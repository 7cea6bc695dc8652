"""Every kind of cluster recovers from faults: a sample of random scenarios, and known cases."""

from __future__ import annotations

import pytest

from kubelab import Cluster
from kubelab.api.objects import name_of
from kubelab.sim.running import time_skip
from tests.stories.fuzz import recovery
from tests.stories.fuzz.scenarios import boot, settings, web
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

# Seeds that once found a bug are part of the sample.
SAMPLE = {
    "recovers": (0, 1, 2, 3, 4, 5, 9, 11, 13, 17, 318),
    "skipping": (0, 4, 5, 7, 28),
    "hollow": (0,),
    "saving": (0, 1, 2, 3, 5, 9, 13),
}


@pytest.mark.parametrize(
    ("name", "seed"),
    mark_others(
        [(name, n) for name in SAMPLE for n in SAMPLE[name]],
        "sweep",
        keep=[(name, SAMPLE[name][0]) for name in SAMPLE],
    ),
)
def test_random_scenario(name, seed):
    try:
        recovery.PROPERTIES[name](seed)
    except Exception as error:
        raise AssertionError(f"replay with: {recovery.replay_command(name, seed)}") from error


def test_the_command_lists_every_failure(monkeypatch, capsys):
    def check(seed):
        assert seed % 2, "even"

    monkeypatch.setitem(recovery.PROPERTIES, "recovers", check)
    assert recovery.main(["recovers", "0", "4"]) == 1
    assert capsys.readouterr().out.splitlines() == [
        "python -m tests.stories.fuzz.recovery recovers 0  # AssertionError: even",
        "python -m tests.stories.fuzz.recovery recovers 2  # AssertionError: even",
        "# 4 scenarios, 2 failed",
    ]


@pytest.mark.parametrize("node", ["node-1", "control-plane"])
@pytest.mark.parametrize("manual", [False, True])
def test_a_kubeadm_node_comes_back_after_a_power_cut(node, manual):
    c = boot("kubeadm", "plain", hollow=True, manual=manual).fork()
    c.apply(settings("written before the power cut"))
    c.faults.stop_node(node)
    c.run(10)
    c.faults.start_node(node)
    c.run(70)
    assert c.get("ConfigMap", "settings")["data"]["mode"] == "written before the power cut"
    assert all(recovery.is_ready(pod) for pod in c.list("Pod"))
    assert list(recovery.traffic_problems(c)) == []


def test_a_static_pod_cannot_start_while_its_node_is_off():
    c = boot("kubeadm", "plain").fork()
    c.faults.stop_node("control-plane")
    with pytest.raises(ValueError, match="control-plane is powered off"):
        c.faults.start("etcd")


def test_a_static_pod_that_is_stopped_and_started_at_once_keeps_running():
    c = boot("kubeadm", "plain").fork()
    c.faults.stop("apiserver")
    c.faults.start("apiserver")
    c.run(30)
    assert c.list("Node")


@pytest.mark.parametrize("component", ["etcd", "apiserver"])
def test_pods_that_start_on_hollow_nodes_during_an_outage_are_reachable(component):
    c = boot("large", "plain").fork()
    c.apply(web(3, 25))
    c.run(0.05)
    c.faults.stop(component)
    c.run(20)
    c.faults.start(component)
    c.run(100)
    client = name_of(c.list("Pod", "default", {"app": "client"})[0])
    addresses = recovery.ready_endpoints(c)
    assert [c.curl(client, f"http://{address}/").status for address in addresses] == [200] * 3


def test_a_pod_that_is_adopted_during_an_outage_gets_its_token_afterwards():
    c = boot("large", "plain").fork()
    hollow = c.world.components["kubelets"].played
    clients = c.list("Pod", "default", {"app": "client"})
    pod = next(pod for pod in clients if pod["spec"]["nodeName"] in hollow)
    c.faults.stop("apiserver")
    c.make_whole(pod["spec"]["nodeName"])
    c.run(2)
    c.faults.start("apiserver")
    c.run(15)
    token = "/var/run/secrets/kubernetes.io/serviceaccount/token"
    assert c.kubectl(f"exec {name_of(pod)} -- cat {token}").startswith("ey")


def test_a_node_of_a_large_cluster_loses_its_taints_after_a_new_leader_election():
    c = Cluster(nodes=41)
    c.settle()
    c.faults.stop_node("node-5")
    c.run(60)
    c.faults.partition(["etcd"])
    c.run(100)
    c.faults.heal()
    c.faults.start_node("node-5")
    c.run(300)
    assert recovery.taints_of(c.get("Node", "node-5")) == []


@pytest.mark.parametrize("hurry", [False, True])
def test_a_mounted_config_map_is_refreshed_while_time_is_skipped(hurry):
    c = boot("default", "plain").fork()
    if hurry:
        time_skip.enable_always_skip(c.world)
    c.run(300, quick=True)
    c.apply(settings("new"))
    assert c.world.components["clock"].turns
    start = len(c.trace)
    c.run(600, quick=True)
    (refresh, *_) = (event for event in c.trace[start:] if event.verb == "refetch")
    assert refresh.ns - c.trace[start].ns <= 60 * 10**9
    assert recovery.mounted_mode(c, c.get("Pod", "db-0")) == "new"
