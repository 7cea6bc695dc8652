"""Classic experiments come out right, each with and without its remedy."""

import math

import pytest

from kubelab import Cluster
from tests.addons.load.apps import URL, deploy, http_probe, measure, pods, web

pytestmark = pytest.mark.slow

READY = {"readinessProbe": http_probe(periodSeconds=1)}
PRE_STOP = {"lifecycle": {"preStop": {"sleep": {"seconds": 5}}}}


def roll_out(**fields):
    c = web(replicas=4, env={"START_DELAY": "3"}, **fields)
    c.run(5)
    assert measure(c, 3, 300).errors == 0
    old = pods(c)
    c.kubectl("rollout restart deployment web")
    c.run(45)
    assert len(pods(c)) == 4 and not set(pods(c)) & set(old)
    assert c.load.stats(last=5).errors == 0
    return c.load.stats()


def test_a_rollout_without_a_readiness_probe_sends_requests_to_pods_that_are_starting():
    stats = roll_out(**PRE_STOP)
    assert stats.errors > 100
    assert all("is not listening on port 8080" in failure.reason for failure in stats.failures)


def test_a_rollout_without_a_prestop_delay_sends_requests_to_pods_that_have_stopped():
    stats = roll_out(**READY)
    assert stats.errors > 0
    assert not any("not listening" in failure.reason for failure in stats.failures)


def test_a_rollout_with_both_drops_nothing():
    stats = roll_out(**READY, **PRE_STOP)
    assert stats.errors == 0
    assert len(stats.by_pod) == 8


@pytest.mark.sweep
def test_a_cpu_limit_raises_latency():
    limited = measure(web(1, cost="10ms", limit="200m"), 60, 10)
    unlimited = measure(web(1, cost="10ms"), 60, 10)
    assert unlimited.mean == pytest.approx(0.010, rel=0.02)
    assert limited.mean > 5 * unlimited.mean


@pytest.mark.parametrize(("cpu_request", "suffers"), [(None, True), ("1", False)])
def test_a_noisy_neighbor_hurts_a_pod_without_requests(cpu_request, suffers):
    c = web(1, cost="10ms", request=cpu_request)
    before = measure(c, 20, 30)
    hog = {"name": "hog", "image": "polinux/stress", "command": ["stress", "--cpu", "8"]}
    hog["resources"] = {"requests": {"cpu": "500m"}}
    c.apply(
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": "hog"},
            "spec": {"containers": [hog]},
        }
    )
    c.run(40)
    after = c.load.stats(last=20)
    if suffers:
        assert after.error_rate > 0.5 and after.p50 > 100 * before.p50
    else:
        assert after.errors == 0 and after.p95 < 1.5 * before.p95


@pytest.mark.parametrize("is_aggressive", [True, False])
def test_an_aggressive_liveness_probe_turns_overload_into_an_outage(is_aggressive):
    patience = (
        {"timeoutSeconds": 1, "failureThreshold": 1} if is_aggressive else {"timeoutSeconds": 10}
    )
    probe = http_probe(periodSeconds=2, **patience)
    c = web(replicas=2, cost="10ms", limit="500m", livenessProbe=probe)
    c.load.start(URL, 130)
    c.run(180)
    stats = c.load.stats(last=90)
    restarts = sum(
        p["status"]["containerStatuses"][0]["restartCount"] for p in c.list("Pod", "default")
    )
    if is_aggressive:
        assert restarts >= 6 and stats.throughput < 20
        assert "Liveness probe failed" in c.kubectl("get events")
        assert "reset" in [failure.error for failure in c.load.stats().failures]
    else:
        assert restarts == 0 and stats.throughput == pytest.approx(100, rel=0.03)


@pytest.mark.parametrize(("keepalive", "served"), [(True, 2), (False, 5)])
def test_new_replicas_get_no_traffic_from_keepalive_clients(keepalive, served):
    c = web(replicas=2)
    first = measure(c, 5, 100, keepalive=keepalive)
    c.kubectl("scale deployment web --replicas=5")
    c.run(30)
    stats = c.load.stats(last=15)
    assert len(stats.by_pod) == served and set(first.by_pod) <= set(stats.by_pod)
    assert stats.errors == 0


@pytest.mark.parametrize("is_drained", [False, True])
def test_a_dead_node_fails_its_share_until_its_endpoints_are_removed(is_drained):
    c = web(replicas=3, **PRE_STOP)
    assert sorted(p["spec"]["nodeName"] for p in c.list("Pod", "default"))[0:2] == [
        "node-1",
        "node-2",
    ]
    measure(c, 3, 150, timeout=2)
    if is_drained:
        c.kubectl("drain node-1 --ignore-daemonsets")
    # The load's own client is on this node too, and moves to another one.
    c.faults.stop_node("node-1")
    c.run(30)
    during = c.load.stats(last=25)
    c.run_until("node/node-1 condition=Ready=Unknown")
    c.run(25)
    assert c.load.stats(last=10).errors == 0
    if is_drained:
        assert c.load.stats().errors == 0
    else:
        assert during.error_rate == pytest.approx(1 / 3, abs=0.04)
        assert "node-1 is down" in during.failures[0].reason


DAY = 1800


def daily_curve(seconds):
    """A day that lasts half an hour and is followed by a quiet night."""
    return 2 + 40 * math.sin(math.pi * min(seconds / DAY, 1)) ** 2


@pytest.mark.sweep
@pytest.mark.parametrize("autoscales", [True, False])
def test_the_autoscalers_follow_a_daily_curve(autoscales):
    c = deploy(Cluster(1), cost="100ms", request="1", limit="1")
    if autoscales:
        c.add_node_group("pool", max_nodes=4)
        c.kubectl("autoscale deployment web --cpu=60% --min=1 --max=12")
    c.load.start(URL, daily_curve)
    c.run(DAY / 2)
    noon = c.load.stats(last=120)
    if not autoscales:
        assert noon.error_rate > 0.5
        return
    assert noon.errors == 0 and noon.p95 < 1
    assert len(pods(c)) >= 6 and len(c.list("Node")) >= 2
    c.run(DAY / 2 + 900)
    assert len(pods(c)) == 1 and len(c.list("Node")) == 1
    assert c.load.stats().error_rate < 0.01


def test_a_load_without_responses_shows_no_latency():
    c = web(replicas=1)
    c.kubectl("scale deployment web --replicas=0")
    c.run(40)
    stats = measure(c, 3, 10)
    assert stats.error_rate == 1
    assert " ms" not in str(stats)
