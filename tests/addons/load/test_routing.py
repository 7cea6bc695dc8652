"""Loads follow the cluster's real Service rules, policies, Ingresses and calls between servers."""

import json

import pytest

from kubelab import Cluster
from kubelab.addons.ingress import gateway, nginx
from tests.addons.ingress.test_gateway import GATEWAY, ROUTE
from tests.addons.load.apps import deploy, measure, pods, web
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

DENY_ALL = """
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: only-friends}
spec:
  podSelector: {matchLabels: {app: web}}
  ingress: [{from: [{podSelector: {matchLabels: {run: client}}}]}]
"""


@pytest.fixture(scope="module")
def base():
    c = Cluster(3)
    c.kubectl("run client --image=busybox -- sleep 86400")
    return deploy(c, replicas=3)


@pytest.fixture
def c(base):
    return base.fork()


def assert_even(stats, count, tolerance=0.12):
    assert stats.errors == 0 and len(stats.by_pod) == count
    assert (
        list(stats.by_pod.values())
        == [pytest.approx(stats.requests / count, rel=tolerance)] * count
    )


def set_mode(c, mode):
    config = c.get("ConfigMap", "kube-proxy", "kube-system")["data"]["config.conf"]
    text = "\n".join(
        f"mode: {mode}" if line.startswith("mode:") else line for line in config.split("\n")
    )
    metadata = {"name": "kube-proxy", "namespace": "kube-system"}
    c.apply(
        {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": metadata,
            "data": {"config.conf": text},
        }
    )
    c.settle()


@pytest.mark.parametrize(
    ("mode", "chain"), [("iptables", "KUBE-SVC"), ("nftables", "service-"), ("ipvs", "IPVS")]
)
def test_every_proxy_mode_spreads_requests_and_honors_affinity(c, mode, chain):
    set_mode(c, mode)
    assert_even(measure(c, 10, 300), 3, 0.002 if mode == "ipvs" else 0.12)
    assert any(hop.chain.startswith(chain) for hop in c.load.samples()[0].exchange.hops)
    c.kubectl("""patch service web -p '{"spec":{"sessionAffinity":"ClientIP"}}'""")
    c.run(45)
    assert len(c.load.stats(last=40).by_pod) == 1


def test_stale_rules_are_followed(c):
    node = c.get("Pod", "client")["spec"]["nodeName"]
    measure(c, 2, 100, source="client", timeout=1)
    c.faults.stop(f"kube-proxy/{node}")
    c.kubectl(f"delete pod {pods(c)[0].partition('/')[2]}")
    c.run(30)
    stats = c.load.stats(last=20)
    assert stats.error_rate == pytest.approx(1 / 3, abs=0.05)
    assert f"the Service rules on {node} still pointed to" in stats.failures[0].reason
    assert any(hop.target == "DNAT" for hop in stats.failures[0].exchange.hops)
    c.faults.start(f"kube-proxy/{node}")
    c.run(10)
    assert c.load.stats(last=5).errors == 0


def test_a_policy_drops_other_clients_but_not_open_connections(c):
    measure(c, 2, 100, name="old", keepalive=True, connections=3)
    c.apply(DENY_ALL)
    c.settle()
    assert measure(c, 5, 50, name="friend", source="client").errors == 0
    stranger = measure(c, 5, 50, timeout=1)
    assert stranger.error_rate == 1
    assert "default/only-friends" in stranger.failures[0].reason
    assert c.load.stats("old").errors == 0


@pytest.mark.parametrize(
    ("url", "error", "reason"),
    [
        ("http://missing/", "dns", "could not resolve missing (NXDOMAIN)"),
        ("http://web/nothing", "HTTP 404", "responded with status 404"),
        ("https://web:80/", "tls", "does not speak TLS"),
        ("https://kubernetes/", "not simulated", "kubelab does not simulate load on"),
    ],
)
def test_failures_are_explained(c, url, error, reason):
    stats = measure(c, 3, 20, url)
    assert stats.error_rate == 1
    assert stats.failures[0].error == error and reason in stats.failures[0].reason
    assert any(reason[:12] in c.tell(event) for event in c.trace[-2000:] if event.verb == "failed")


def test_a_service_without_endpoints_refuses(c):
    c.kubectl("scale deployment web --replicas=0")
    c.settle()
    (failure,) = measure(c, 3, 20).failures
    assert failure.error == "refused" and "default/web has no endpoints" in failure.reason


def test_a_dns_outage_fails_requests_until_dns_is_back(c):
    measure(c, 2, 20)
    c.kubectl("scale deployment coredns -n kube-system --replicas=0")
    c.run(50)
    assert [failure.error for failure in c.load.stats(last=5).failures] == ["dns"]
    c.kubectl("scale deployment coredns -n kube-system --replicas=1")
    c.run(40)
    assert c.load.stats(last=5).errors == 0


@pytest.mark.parametrize("seed", mark_others(range(3), "sweep", keep=1))
def test_losing_one_of_two_dns_pods_fails_no_requests(seed):
    c = deploy(Cluster(3, seed=seed), pod={"nodeName": "node-1"})
    nodes = [pod["spec"]["nodeName"] for pod in c.list("Pod", "kube-system", "k8s-app=kube-dns")]
    measure(c, 2, 20)
    c.faults.stop_node(max(nodes))
    c.run(80)
    assert c.load.stats().errors == 0


@pytest.mark.parametrize("seed", mark_others([3, 0, 1, 2, 4, 5, 6, 7], "sweep", keep=1))
@pytest.mark.parametrize("node", mark_others(["node-2", "node-1", "node-3"], "sweep", keep=1))
def test_an_unlucky_lookup_does_not_decide_for_all_requests(seed, node):
    base = Cluster(3, seed=seed)
    base.kubectl("create deployment web --image=nginx --replicas=6")
    base.kubectl("expose deployment web --port=80")
    base.settle()
    base.run(5)

    def measure_loss(head_start):
        c = base.fork()
        if head_start is None:
            c.faults.stop_node(node)
        c.load.start("http://web/", rps=30)
        if head_start is not None:
            c.run(head_start)
            c.faults.stop_node(node)
        c.run(40)
        stats = c.load.stats()
        assert "dns" not in [failure.error for failure in stats.failures], stats
        return stats.error_rate

    # The fault comes before the first lookup, during it, and during the one that refreshes it.
    losses = [measure_loss(head_start) for head_start in (None, 0, 11)]
    assert losses[:2] == [pytest.approx(measure_loss(1), abs=0.06)] * 2


def test_headless_services_and_load_balancers(c):
    c.kubectl("expose deployment web --name=all --port=8080 --cluster-ip=None")
    c.kubectl(
        "expose deployment web --name=public --port=80 --target-port=8080 --type=LoadBalancer"
    )
    c.settle()
    assert_even(measure(c, 10, 200, "http://all:8080/"), 3)
    address = c.get("Service", "public")["status"]["loadBalancer"]["ingress"][0]["ip"]
    assert_even(measure(c, 10, 200, f"http://{address}/", name="outside", source="internet"), 3)


def test_partitions_and_slow_links(c):
    measure(c, 1, 200, timeout=1)
    slow = c.fork()
    slow.faults.set_latency("kernel/node-1", "kernel/node-2", 0.1)
    slow.run(10)
    assert slow.load.stats(last=8).p95 == pytest.approx(0.205, rel=0.03)
    c.faults.partition(["node-1", "node-2"], ["node-3"])
    c.run(10)
    stats = c.load.stats(last=8)
    assert stats.error_rate == pytest.approx(1 / 3, abs=0.05)
    assert "a network partition separates node-1 from node-3" in stats.failures[0].reason


def test_an_ingress_balances_retries_and_reports_missing_backends(c):
    c.apply(str(nginx.MANIFEST))
    c.settle()
    c.kubectl("create ingress door --class=nginx --rule=shop.example.com/*=web:80")
    c.settle()
    url = f"http://{c.get('Ingress', 'door')['status']['loadBalancer']['ingress'][0]['ip']}/"
    assert measure(c, 2, 20, url, name="no-host", source="internet").failures[0].error == "HTTP 404"
    options = {"source": "internet", "keepalive": True, "headers": {"Host": "shop.example.com"}}
    stats = measure(c, 5, 200, url, **options)
    assert_even(stats, 3, 0.01)
    assert list(stats.by_pod) == sorted(pods(c))
    c.faults.kill_container(pods(c)[0], "app")
    c.run(10)
    assert c.load.stats().errors == 0
    c.kubectl("scale deployment web --replicas=0")
    c.run(10)
    (failure,) = c.load.stats(last=3).failures
    assert failure.error == "HTTP 503" and "default/web has no ready endpoints" in failure.reason


def test_a_gateway_splits_traffic_by_weight(c):
    c.apply(str(gateway.MANIFEST))
    c.settle()
    c.apply(GATEWAY)
    deploy(c, "canary")
    rules = (
        "[{backendRefs: [{name: web, port: 80, weight: 9}, {name: canary, port: 80, weight: 1}]}]"
    )
    c.apply(ROUTE % ("shop", "default", "shop.example.com", rules))
    c.settle()
    url = f"http://{c.get('Gateway', 'edge')['status']['addresses'][0]['value']}/"
    stats = measure(c, 10, 300, url, headers={"Host": "shop.example.com"})
    assert stats.by_pod[pods(c, "canary")[0]] / stats.requests == pytest.approx(0.1, abs=0.02)


@pytest.mark.sweep
def test_load_on_a_front_end_reaches_its_back_end_and_failures_spread():
    c = web(1, cost="10ms", limit="1")
    config = "server { listen 8080; location / { proxy_pass http://web; } }"
    c.kubectl(["create", "configmap", "front", f"--from-literal=default.conf={config}"])
    volumes = {"volumes": [{"name": "conf", "configMap": {"name": "front"}}]}
    mounts = [{"name": "conf", "mountPath": "/etc/nginx/conf.d"}]
    deploy(c, "front", replicas=2, cost="1ms", image="nginx", volumeMounts=mounts, pod=volumes)
    stats = measure(c, 100, 50, "http://front/", timeout=10)
    assert stats.mean == pytest.approx(0.001 + 0.015, rel=0.1)
    assert list(stats.by_pod) == sorted(pods(c, "front"))
    measure(c, 30, 200, "http://front/")
    failure = c.load.stats(last=10).failures[0]
    assert (failure.error, failure.pod) == ("HTTP 504", pods(c)[0])
    assert "its call to http://web/ failed" in failure.reason and "overloaded" in failure.reason


def test_a_load_runs_in_an_imported_cluster(c):
    dump = c.kubectl("get nodes,ns,deploy,rs,pods,svc,endpointslices,cm -A -o json")
    imported = Cluster.from_dump(json.loads(dump)["items"])
    measure(imported, 15, 200)
    assert_even(imported.load.stats(last=10), 3)


def test_a_load_reaches_pods_on_hollow_nodes():
    c = Cluster(120)
    c.kubectl("create deployment web --image=nginx --replicas=4")
    c.kubectl("expose deployment web --port=80")
    c.settle()
    measure(c, 15, 200)
    assert c.load.stats().errors == 0
    assert_even(c.load.stats(last=10), 4, 0.15)


@pytest.fixture
def voting():
    """A sample app that connects to Redis for each page, and waits at most two seconds for it."""
    c = Cluster(2)
    c.kubectl("run redis --image=redis --port=6379 --expose")
    c.kubectl(
        "run vote --image=dockersamples/examplevotingapp_vote --port=80 --expose "
        "--annotations=kubelab.io/cpu-per-request=50ms"
    )
    c.settle()
    return c


def test_an_idle_backend_is_not_blamed_for_time_that_was_spent_before_the_call(voting):
    voting.kubectl("annotate pod redis kubelab.io/cpu-per-request=5ms")
    voting.load.start("http://vote/", rps=200)
    voting.run(20)
    reasons = [f.reason for f in voting.load.stats().failures if "redis" in f.reason]
    assert reasons == [
        "default/vote was waiting for tcp://redis:6379: "
        "most of the timeout had passed before the call reached default/redis"
    ]


def test_a_call_waits_for_a_dns_server_that_does_not_reply(voting):
    voting.apply("""
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: no-egress}
spec: {podSelector: {matchLabels: {run: vote}}, policyTypes: [Egress]}
""")
    voting.settle()
    voting.load.start("http://vote/", rps=5)
    voting.run(15)
    assert voting.load.stats(last=10).p50 == pytest.approx(2.05, rel=0.05)
