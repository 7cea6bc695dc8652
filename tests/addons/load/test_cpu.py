"""The CPU model: queues, limits, sharing, busy loops, and what the metrics show."""

import json
import re

import pytest

from kubelab import Cluster
from kubelab.node.runtime.cpu import CpuClaim, fair_share
from tests.addons.load.apps import URL, measure, pods, top, web
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def one_core():
    """One pod whose requests cost 5 ms, with a limit of one core."""
    return web(1, limit="1")


@pytest.fixture(scope="module")
def empty():
    c = Cluster(1)
    c.settle()
    return c


def run_pod(c, name, script, **resources):
    container = {"name": "main", "image": "busybox", "command": ["sh", "-c", script]}
    spec = {"containers": [{**container, "resources": resources}]}
    c.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})


@pytest.mark.parametrize("utilization", [0.2, 0.5, 0.8])
@pytest.mark.parametrize(("limit", "service"), [("1", 0.005), ("250m", 0.020)])
def test_mean_latency_agrees_with_an_md1_queue(utilization, limit, service):
    stats = measure(web(1, limit=limit), 300, utilization / service)
    theory = service * (1 + utilization / (2 * (1 - utilization)))
    assert stats.mean == pytest.approx(theory, rel=0.15)
    assert stats.errors == 0


@pytest.mark.sweep
def test_many_pods_that_are_nearly_idle_do_not_slow_each_other_down():
    assert measure(web(1, replicas=60), 30, 120).mean == pytest.approx(0.005, rel=0.02)


@pytest.mark.sweep
def test_nearly_idle_pods_take_nothing_from_the_counter_of_a_busy_loop():
    c = web(1, replicas=30, request="100m")
    run_pod(c, "busy", "while true; do :; done")
    measure(c, 20, 60)

    def read_counter():
        text = c.kubectl("get --raw /api/v1/nodes/node-1/proxy/metrics/resource")
        return float(re.search(r'container_cpu_usage_seconds_total{.*pod="busy"} (\S+)', text)[1])

    before = read_counter()
    c.run(30)
    assert read_counter() - before == pytest.approx(30, rel=0.02)


def test_two_loads_share_one_queue(one_core):
    c = one_core.fork()
    c.load.start(URL, 50, name="other")
    assert measure(c, 120, 50).mean == pytest.approx(0.0075, rel=0.1)


@pytest.mark.parametrize(
    ("limit", "capacity"), mark_others([("500m", 100), ("1", 200), ("2500m", 500)], "sweep", keep=1)
)
def test_throughput_levels_off_at_the_limit(limit, capacity):
    c = web(1, limit=limit)
    assert measure(c, 20, capacity / 2, timeout=1).throughput == pytest.approx(
        capacity / 2, rel=0.1
    )
    for factor in (1.5, 4):
        measure(c, 25, capacity * factor)
        stats = c.load.stats(last=15)
        assert stats.throughput == pytest.approx(capacity, rel=0.02)
        assert "is overloaded" in stats.failures[0].reason
    assert list(top(c).values()) == [pytest.approx(capacity * 5, rel=0.02)]


def test_pods_without_limits_cannot_use_more_than_their_node():
    c = web(1, replicas=3, cost="20ms")
    measure(c, 40, 400, timeout=2)
    assert c.load.stats(last=20).throughput == pytest.approx(4 / 0.020, rel=0.03)


def test_usage_reaches_top_after_a_delay_and_the_annotation_wins(one_core):
    c = one_core.fork()
    c.run(30)
    assert list(top(c).values()) == [1]
    measure(c, 1, 100)
    assert list(top(c).values()) == [1]
    c.run(35)
    assert list(top(c).values()) == [pytest.approx(500, rel=0.1)]
    annotated = c.fork()
    annotated.kubectl("annotate pod -l app=web kubelab.io/usage-cpu=70m")
    annotated.run(15)
    assert list(top(annotated).values()) == [70]
    c.load.stop()
    c.run(35)
    assert list(top(c).values()) == [1]


def test_single_requests_pay_the_cost_and_wait_in_the_same_queue(one_core):
    c = one_core.fork()
    c.kubectl("run client --image=busybox -- sleep 86400")
    c.settle()
    assert c.curl("client", URL).elapsed_ns == pytest.approx(5e6, rel=0.1)
    measure(c, 10, 400, timeout=2)
    assert c.curl("client", URL).elapsed_ns == pytest.approx(2e9, rel=0.1)


def test_a_request_loop_uses_cpu_in_any_image(empty):
    c = empty.fork()
    c.kubectl("run web --image=nginx --port=80")
    c.settle()
    address = c.get("Pod", "web")["status"]["podIP"]
    run_pod(c, "client", f"while sleep 0.1; do wget -q -O /dev/null http://{address}; done")
    c.run(40)
    assert top(c)["web"] == pytest.approx(10, abs=1)


def test_the_cost_and_the_limit_can_change_while_a_pod_runs(one_core):
    c = one_core.fork()
    c.kubectl("annotate pod -l app=web --overwrite kubelab.io/cpu-per-request=20ms")
    c.run(2)
    assert measure(c, 20, 2).p50 == pytest.approx(0.020, rel=0.03)
    resources = {"limits": {"cpu": "200m"}, "requests": {"cpu": "200m"}}
    patch = json.dumps({"spec": {"containers": [{"name": "app", "resources": resources}]}})
    c.kubectl(["patch", "pod", pods(c)[0].partition("/")[2], "--subresource=resize", "-p", patch])
    c.run(25)
    assert c.load.stats(last=20).p50 == pytest.approx(0.100, rel=0.03)


@pytest.mark.parametrize("cost", ["5", "fast", "-1s", "2h"])
def test_an_invalid_cost_is_reported_and_ignored(cost):
    c = web(1, cost=cost)
    assert "must be a duration from 0s to 60s" in c.kubectl("get events")
    assert measure(c, 3, 20).p50 == pytest.approx(0.001, rel=0.03)


def test_busy_commands_use_cpu_up_to_their_limit(empty):
    c = empty.fork()
    run_pod(c, "loop", "while true; do :; done")
    run_pod(c, "two", "yes > /dev/null & sha1sum /dev/zero & wait", limits={"cpu": "1500m"})
    run_pod(c, "dd", "dd if=/dev/zero of=/dev/null", limits={"cpu": "300m"})
    c.run(35)
    assert top(c) == {"loop": 1000, "two": 1500, "dd": 300}


def test_a_saturated_node_is_shared_in_proportion_to_requests(empty):
    c = empty.fork()
    run_pod(c, "small", "stress --cpu 8", requests={"cpu": "250m"})
    run_pod(c, "large", "stress -c 8", requests={"cpu": "750m"})
    c.run(35)
    assert top(c) == {"small": 1000, "large": 3000}
    c.kubectl("delete pod large --grace-period=1")
    c.run(20)
    assert top(c) == {"small": 4000}


@pytest.mark.parametrize(
    ("script", "status"),
    [
        ("stress --cpu 1 --timeout 40s", "0"),
        ("timeout 40 yes > /dev/null", "124"),
        ("timeout 40 sh -c 'while :; do :; done'", "124"),
        ("while [ 1 ]; do :; done & sleep 40; kill $!", "0"),
        ("(sleep 40; touch /tmp/x) & while true; do [ -f /tmp/x ] && break; done", "0"),
    ],
)
def test_busy_commands_can_end(empty, script, status):
    c = empty.fork()
    run_pod(c, "busy", f"{script}; echo status $?; sleep 3600")
    c.run(35)
    assert top(c) == {"busy": 1000}
    c.run(30)
    assert top(c) == {"busy": 1}
    assert c.kubectl("logs busy").splitlines()[-1] == f"status {status}"


def test_cpu_that_a_claim_does_not_need_goes_to_the_others():
    greedy = CpuClaim(4, 1)
    assert fair_share(greedy, [CpuClaim(0.5, 1), greedy], 4) == 1.75
    assert fair_share(CpuClaim(1, 1), [greedy], 4) == 1
    assert fair_share(greedy, [CpuClaim(4, 3)], 4) == 1
