"""Traffic from clients outside the cluster and from programs on the nodes."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster, views
from kubelab.api.objects import get
from tests.network.dns.zoo import deployment, pod, service

pytestmark = pytest.mark.slow

OUTSIDE = "internet"


@pytest.fixture(scope="module")
def settled() -> Cluster:
    """Return three nodes and one web pod behind load balancers with both traffic policies."""
    cluster = Cluster(nodes=3)
    cluster.settle()
    lent = deployment("lent", 1)
    ports = [{"containerPort": 80, "hostPort": 8088}]
    lent["spec"]["template"]["spec"]["containers"][0]["ports"] = ports
    local = {"type": "LoadBalancer", "externalTrafficPolicy": "Local"}
    cluster.apply(
        [
            deployment("web", 1),
            lent,
            pod("client"),
            service("open", "web", {"port": 80, "nodePort": 30080}, type="LoadBalancer"),
            service("near", "web", {"port": 80}, **local),
            service(
                "barred",
                "web",
                {"port": 80},
                type="LoadBalancer",
                loadBalancerSourceRanges=["198.51.100.0/24"],
            ),
        ]
    )
    assert cluster.settle()
    return cluster


def balancer(cluster: Cluster, name: str) -> str:
    """Return the address that the cloud provider assigned to a Service."""
    return str(get(cluster.get("Service", name), "status", "loadBalancer", "ingress", 0, "ip"))


def node_of(cluster: Cluster, app: str) -> Any:
    """Return the Node that runs an application's only pod."""
    found = cluster.list("Pod", "default", {"app": app})[0]
    return cluster.get("Node", found["spec"]["nodeName"])


def address_of(node: Any) -> str:
    return str(node["status"]["addresses"][0]["address"])


def test_load_balancer_is_reachable_and_masquerades_by_default(settled: Cluster) -> None:
    done = settled.curl(OUTSIDE, f"http://{balancer(settled, 'open')}/")
    assert (done.status, done.error) == (200, "")
    assert done.pod.startswith("default/web-")
    assert any(hop.target == "MASQUERADE" for hop in done.hops)
    assert done.hops[0].chain == "route"


def test_local_policy_preserves_the_client_address(settled: Cluster) -> None:
    node = node_of(settled, "web")["metadata"]["name"]
    for _ in range(4):
        done = settled.curl(OUTSIDE, f"http://{balancer(settled, 'near')}/")
        assert done.status == 200
        assert done.hops[0].rule == f"to {node}"
        assert not any(hop.target == "MASQUERADE" for hop in done.hops)


def test_health_check_node_port_reports_local_endpoints(settled: Cluster) -> None:
    port = settled.get("Service", "near")["spec"]["healthCheckNodePort"]
    here = node_of(settled, "web")["metadata"]["name"]
    for node in settled.list("Node"):
        page = settled.curl(OUTSIDE, f"http://{address_of(node)}:{port}/")
        mine = node["metadata"]["name"] == here
        assert page.status == (200 if mine else 503)
        assert f'"localEndpoints": {int(mine)}' in page.body


def test_client_outside_the_source_ranges_is_dropped(settled: Cluster) -> None:
    done = settled.curl(OUTSIDE, f"http://{balancer(settled, 'barred')}/")
    assert "timed out" in done.error
    assert done.hops[-1].chain == "route"


def test_node_ports_are_reachable_from_outside_but_cluster_ips_are_not(settled: Cluster) -> None:
    for node in settled.list("Node"):
        assert settled.curl(OUTSIDE, f"http://{address_of(node)}:30080/").status == 200
    address = settled.get("Service", "open")["spec"]["clusterIP"]
    assert "timed out" in settled.curl(OUTSIDE, f"http://{address}/").error
    assert settled.dns.resolve("example.com", pod=OUTSIDE).rcode == "NOERROR"


def test_host_port_reaches_its_pod_from_everywhere(settled: Cluster) -> None:
    node = node_of(settled, "lent")
    address = address_of(node)
    done = settled.curl(OUTSIDE, f"http://{address}:8088/")
    assert (done.status, done.pod.startswith("default/lent-")) == (200, True)
    assert any(hop.chain.startswith("CNI-DN-") and hop.target == "DNAT" for hop in done.hops)
    assert settled.curl("default/client", f"http://{address}:8088/").status == 200
    name = settled.list("Pod", "default", {"app": "lent"})[0]["metadata"]["name"]
    itself = settled.curl(f"default/{name}", f"http://{address}:8088/")
    assert itself.status == 200
    assert any(hop.chain == "CNI-HOSTPORT-MASQ" for hop in itself.hops)
    other = next(n for n in settled.list("Node") if address_of(n) != address)
    assert "(7)" in settled.curl(OUTSIDE, f"http://{address_of(other)}:8088/").error


def test_host_port_rules_are_removed_with_their_pod(settled: Cluster) -> None:
    cluster = settled.fork()
    node = node_of(cluster, "lent")
    cluster.delete("Deployment", "lent")
    cluster.settle()
    cluster.run(40)
    kernel: Any = cluster.world.components[f"kernel/{node['metadata']['name']}"]
    assert "CNI-DN-" not in kernel.tables.save()
    assert "(7)" in cluster.curl(OUTSIDE, f"http://{address_of(node)}:8088/").error


def test_load_balancer_skips_a_node_that_is_down(settled: Cluster) -> None:
    cluster = settled.fork()
    here = node_of(cluster, "web")["metadata"]["name"]
    off = next(n for n in ("node-1", "node-2", "node-3") if n != here)
    cluster.faults.stop_node(off)
    for _ in range(4):
        done = cluster.curl(OUTSIDE, f"http://{balancer(cluster, 'open')}/")
        assert done.status == 200


def test_nodes_have_the_kubelet_firewall_and_canary_chains(settled: Cluster) -> None:
    kernel: Any = settled.world.components["kernel/node-1"]
    lines = kernel.tables.save().splitlines()
    assert lines.count(":KUBE-KUBELET-CANARY - [0:0]") == 3
    assert (
        "-A KUBE-FIREWALL ! -s 127.0.0.0/8 -d 127.0.0.0/8 -m comment --comment "
        '"block incoming localnet connections" '
        "-m conntrack ! --ctstate RELATED,ESTABLISHED,DNAT -j DROP"
    ) in lines
    assert [line for line in lines if line.startswith("-A INPUT")][
        -1
    ] == "-A INPUT -j KUBE-FIREWALL"


def test_proxy_mode_is_read_from_the_config_map(settled: Cluster) -> None:
    cluster = settled.fork()
    held = cluster.get("ConfigMap", "kube-proxy", "kube-system")["data"]["config.conf"]
    for mode in ("nftables", "ipvs"):
        text = held.replace('mode: ""', f"mode: {mode}")
        patch = {"data": {"config.conf": text}}
        path = "/api/v1/namespaces/kube-system/configmaps/kube-proxy"
        headers = {"Content-Type": "application/merge-patch+json"}
        assert cluster.request("PATCH", path, patch, headers).ok
        cluster.settle()
        for name in ("kube-proxy/node-1", "kube-proxy/node-3"):
            proxy: Any = cluster.world.components[name]
            assert proxy.config.mode == mode
        done = cluster.curl("default/client", "http://open/")
        assert done.status == 200
        assert not any(hop.chain.startswith("KUBE-SVC") for hop in done.hops)


def pod_address(cluster: Cluster) -> str:
    return str(cluster.list("Pod", "default", {"app": "web"})[0]["status"]["podIP"])


def test_a_pod_ip_works_only_inside_the_cluster(settled: Cluster) -> None:
    cluster = settled.fork()
    address = pod_address(cluster)
    for command in (f"curl -s {address}", f"nc -z -w 1 {address} 80", f"ping -c1 {address}"):
        assert "reached" not in cluster.terminal(f"{command} && echo reached")
        assert "reached" in cluster.terminal(f"ssh node-2 {command} && echo reached")
    cluster.load.start(f"http://{address}/", 5, source=OUTSIDE)
    cluster.run(15)
    assert "a pod IP works only inside" in cluster.load.stats().failures[0].reason
    assert cluster.curl("client", "http://example.com/").status == 200


def test_a_request_that_never_enters_the_cluster_says_why(settled: Cluster) -> None:
    cluster = settled.fork()
    cluster.apply(service("empty", "none", {"port": 80}, externalIPs=["198.51.100.7"]))
    cluster.settle()
    served, empty = (cluster.get("Service", one)["spec"]["clusterIP"] for one in ("open", "empty"))
    cluster.faults.stop_node(node_of(cluster, "web")["metadata"]["name"])
    causes = {
        balancer(cluster, "near"): "the load balancer of Service near has no healthy node",
        **dict.fromkeys([served, f"{served}:81", empty], "a ClusterIP works only inside"),
        pod_address(cluster): "a pod IP works only inside",
        f"{pod_address(cluster)}:30080": "a pod IP works only inside",
        "198.51.100.7": "no machine has the address 198.51.100.7",
        "198.51.100.8:30080": "no machine has the address 198.51.100.8",
    }
    for address, cause in causes.items():
        assert "timed out" in cluster.curl(OUTSIDE, f"http://{address}/").error
        assert cause in views.traffic(cluster, OUTSIDE, f"http://{address}/").told


@pytest.mark.parametrize("nodes", [2, 300])
def test_the_terminal_reaches_every_way_into_the_cluster(nodes: int) -> None:
    cluster = Cluster(nodes=nodes)
    cluster.settle()
    on_host = {"hostNetwork": True, "containers": [{"name": "web", "image": "nginx"}]}
    cluster.apply(
        [
            deployment("web", 1),
            service("open", "web", {"port": 80, "nodePort": 30080}, type="LoadBalancer"),
            {**pod("host"), "spec": on_host},
        ]
    )
    cluster.settle()
    assert "timed out" in cluster.terminal(f"curl {pod_address(cluster)}")
    targets = [
        f"{address_of(cluster.list('Node')[-1])}:30080",
        "localhost:30080",
        balancer(cluster, "open"),
        cluster.get("Pod", "host")["status"]["podIP"],
        "localhost:8000",
    ]
    cluster.terminal("kubectl port-forward service/open 8000:80 & sleep 2")
    for target in targets:
        assert "Welcome to nginx" in cluster.terminal(f"curl {target}"), target
    cluster.terminal("minikube addons enable ingress")
    cluster.kubectl("create ingress web --class=nginx --rule=web.test/*=open:80")
    cluster.settle()
    assert "Welcome to nginx" in cluster.terminal("curl web.test")
