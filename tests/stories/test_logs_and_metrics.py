"""Logs and metrics agree with what the components did."""

import json
import re

import pytest

from kubelab import ApiError, Cluster
from kubelab.sim.records.logbook import get_log_filter

pytestmark = pytest.mark.slow

NODE = "/api/v1/nodes/node-1/proxy"
CPU = "container_cpu_usage_seconds_total"


def parse(text):
    rows = (line.rpartition(" ") for line in text.splitlines() if not line.startswith("#"))
    return {series: float(value) for series, _, value in rows}


def total(text, name, **labels):
    wanted = [f'{label}="{value}"' for label, value in labels.items()]
    return sum(
        value
        for series, value in parse(text).items()
        if series.partition("{")[0] == name and all(label in series for label in wanted)
    )


def read(c, component, metric, **labels):
    text = c.metrics(component, re.sub("_(sum|count|bucket)$", "", metric))
    return total(text, metric, **labels)


def read_node(c, page):
    return c.request("GET", f"{NODE}/metrics/{page}").body


def list_programs(c):
    return list(filter(get_log_filter, c.world.components))


def run_pod(c, name, command, **limits):
    container = {"name": "main", "image": "polinux/stress", "command": ["sh", "-c", command]}
    spec = {"containers": [{**container, "resources": {"limits": limits}}]}
    c.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})
    assert c.run_until(f"pod/{name} condition=Ready")


def boot(**options):
    c = Cluster(1, **options)
    c.kubectl("create deployment web --image=nginx --replicas=2")
    c.kubectl("expose deployment web --port=80")
    c.kubectl("run client --image=busybox -- sleep 86400")
    c.settle()
    return c


@pytest.fixture(scope="module")
def booted():
    return boot()


@pytest.fixture(scope="module")
def booted_by_kubeadm():
    return boot(control_plane="kubeadm")


@pytest.fixture
def c(booted):
    return booted.fork()


@pytest.fixture
def kubeadm(booted_by_kubeadm):
    return booted_by_kubeadm.fork()


def test_every_program_has_a_log_that_is_quiet_while_the_cluster_is_idle(c):
    before = {name: c.logs(name) for name in list_programs(c)}
    assert all(before.values())
    c.run(130, quick=False)
    assert "".join(c.logs(name).removeprefix(log) for name, log in before.items()) == ""


def test_control_plane_pods_show_their_logs(kubeadm):
    def logs(what):
        return kubeadm.kubectl(f"logs -n kube-system {what}")

    assert "for pod client" in logs("kube-scheduler-control-plane")
    assert "ReplicaSet" in logs("kube-controller-manager-control-plane")
    assert "Deployment web" in logs("kube-apiserver-control-plane")
    assert "starts" in json.loads(logs("etcd-control-plane --tail=1"))["msg"]
    assert logs("ds/kube-proxy") == logs("ds/kube-proxy")
    assert "Using iptables Proxier" in logs("ds/kube-proxy")
    assert "No kube-proxy mode specified: defaulting to 'iptables'" in logs("ds/kube-proxy")
    config = kubeadm.get("ConfigMap", "kube-proxy", "kube-system")["data"]["config.conf"]
    patch = json.dumps({"data": {"config.conf": re.sub("(?m)^mode:.*", "mode: ipvs", config)}})
    kubeadm.kubectl(["patch", "-n", "kube-system", "cm", "kube-proxy", "-p", patch])
    kubeadm.settle()
    assert "Using ipvs Proxier" in logs("ds/kube-proxy")
    assert "The ipvs proxier has been deprecated" in logs("ds/kube-proxy")
    assert "Using ipvs Proxier" in kubeadm.shell("node-1", "cat /var/log/containers/kube-proxy*")


def test_a_log_can_be_followed_and_each_container_has_its_own(kubeadm):
    path = "/api/v1/namespaces/kube-system/pods/kube-scheduler-control-plane/log"
    stream = kubeadm.request("GET", f"{path}?follow=true").body
    kubeadm.kubectl("run late --image=nginx")
    kubeadm.run(2)
    assert stream.text().count("for pod late") == 1
    assert stream.text() == kubeadm.request("GET", path).body
    container = "$(crictl ps -q --name kube-scheduler)"
    kubeadm.shell("control-plane", f"crictl stop {container}")
    kubeadm.run(40)
    assert "for pod late" in kubeadm.request("GET", f"{path}?previous=true").body
    current = kubeadm.shell("control-plane", f"crictl logs {container}")
    assert "acquires the Lease" in current
    assert "for pod late" not in current


def test_failures_are_logged_by_the_components_that_run(c):
    before = c.logs("apiserver")
    c.faults.stop("apiserver-1")
    c.run(5)
    assert re.search("(?m)^E0101 .* cannot connect to the API server", c.logs("scheduler"))
    assert read(c, "scheduler", "rest_client_requests_total", code="<error>")
    assert c.logs("apiserver") == before
    with pytest.raises(ValueError, match="not running"):
        c.metrics("apiserver")
    with pytest.raises(ValueError, match="try 'kube-proxy/node-1'"):
        c.logs("kube-proxy")


def test_the_ports_serve_metrics_to_those_who_may_read_them(kubeadm):
    def curl(arguments):
        return kubeadm.shell("control-plane", f"curl -sk {arguments}/metrics")

    assert total(curl("127.0.0.1:2381"), "etcd_server_is_leader") == 1
    assert total(curl("127.0.0.1:10249"), "kubeproxy_sync_proxy_rules_service_changes_total") == 3
    assert json.loads(curl("https://127.0.0.1:10259"))["code"] == 403
    token = kubeadm.kubectl("create token default").strip()
    login = f"-H 'Authorization: Bearer {token}' https://127.0.0.1:10259"
    assert json.loads(curl(login))["code"] == 403
    kubeadm.kubectl(
        "create clusterrolebinding m --clusterrole=system:monitoring "
        "--serviceaccount=default:default"
    )
    assert total(curl(login), "leader_election_master_status") == 1


def test_latency_and_leader_changes_follow_faults():
    c = Cluster(1, etcd=3, dns=False)
    c.settle()
    members = ["etcd-1", "etcd-2", "etcd-3"]
    for member in members:
        c.faults.slow_disk(member, 0.1)
    start = c.now
    c.request("POST", "/api/v1/namespaces/default/secrets", {"metadata": {"name": "s"}})
    seconds = (c.now - start).total_seconds()
    assert seconds > 0.1
    for name, labels in (("apiserver", {"verb": "POST"}), ("etcd", {"operation": "create"})):
        metric, labels = f"{name}_request_duration_seconds", {**labels, "resource": "secrets"}
        assert read(c, "apiserver", f"{metric}_sum", **labels) == pytest.approx(seconds, abs=0.003)
        assert [read(c, "apiserver", f"{metric}_bucket", le=le, **labels) for le in (0.1, 1)] == [
            0,
            1,
        ]
    (leader,) = (one for one in members if read(c, one, "etcd_server_is_leader"))
    other = members[members.index(leader) - 1]
    assert read(c, other, "etcd_server_leader_changes_seen_total") == 1
    c.faults.stop(leader)
    c.run(10)
    assert read(c, other, "etcd_server_leader_changes_seen_total") == 2
    assert "term 3" in c.logs(other)


def test_queues_show_the_work_that_waits(c):
    assert read(c, "scheduler", "scheduler_schedule_attempts_total", result="scheduled") == 5
    for name, spec in (
        ("a", {"nodeSelector": {"no": "such"}}),
        ("b", {"schedulingGates": [{"name": "g"}]}),
    ):
        c.kubectl(["run", name, "--image=nginx", "--overrides", json.dumps({"spec": spec})])
    c.settle()
    assert list(parse(c.metrics("scheduler", "scheduler_pending")).values()) == [0, 0, 1, 1]

    def get_depth(c):
        return parse(c.metrics("controller-manager", "workqueue_depth"))[
            'workqueue_depth{name="replicaset"}'
        ]

    assert get_depth(c) == 0
    c.kubectl("scale deployment web --replicas=3")
    for _ in range(100):
        if c.step() and get_depth(c):
            break
    assert get_depth(c) == 1


def test_dns_cache_hits(c):
    name = next(one for one in list_programs(c) if one.startswith("coredns/"))
    misses = read(c, name, "coredns_cache_misses_total")
    for _ in range(3):
        c.kubectl(
            f"exec client -- nslookup -type=a example.com. {c.world.components[name].address}"
        )
    assert read(c, name, "coredns_cache_hits_total", type="success") == 2
    assert read(c, name, "coredns_cache_misses_total") == misses + 1


def test_cpu_time_is_the_integral_of_usage(c):
    run_pod(c, "burst", "sleep 5; stress --cpu 1 --timeout 20; sleep 1000", cpu="250m")
    c.run(60)
    page = read_node(c, "cadvisor")
    assert total(page, CPU, image="docker.io/polinux/stress:latest") == pytest.approx(5, abs=0.1)
    assert total(page, "container_cpu_cfs_throttled_periods_total", pod="burst") == 200


@pytest.mark.parametrize(("rps", "is_throttled"), [(2, False), (500, True)])
def test_requests_beyond_a_cpu_limit_count_as_throttling(c, rps, is_throttled):
    c.kubectl("set resources deployment web --limits=cpu=20m")
    c.settle()
    c.load.start("http://web", rps=rps)
    c.run(20)
    page = read_node(c, "cadvisor")
    assert (total(page, "container_cpu_cfs_throttled_periods_total") > 100) == is_throttled


def test_top_agrees_with_the_kubelet(c):
    run_pod(c, "busy", "while true; do :; done", cpu="500m")
    c.load.start("http://web", rps=100)
    c.run(20)
    before = total(read_node(c, "resource"), "node_cpu_usage_seconds_total")
    c.run(20)
    page = read_node(c, "resource")
    _, cpu, _, memory, _ = c.kubectl("top node --no-headers").split()
    assert memory == f"{total(page, 'node_memory_working_set_bytes') / 2**20:.0f}Mi"
    cores = (total(page, "node_cpu_usage_seconds_total") - before) / 20
    assert cores == pytest.approx(int(cpu.removesuffix("m")) / 1000, abs=0.015)
    assert cores > 0.6


def test_counters_never_fall_and_logs_outlast_the_history(c):
    run_pod(c, "busy", "stress --cpu 8")
    seen = {}
    for command in (
        "annotate pod client kubelab.io/usage-cpu=2",
        "annotate pod client kubelab.io/usage-cpu=5m --overwrite",
        "scale deployment web --replicas=20",
        "delete pod busy --now",
        "delete deployment web",
    ):
        c.kubectl(command)
        c.run(100, quick=False)
        c.history.trim(1000)
        pages = {name: c.metrics(name) for name in list_programs(c)}
        for name, page in {**pages, "node": read_node(c, "resource")}.items():
            for series, value in parse(page).items():
                if re.match(r"\w+_(total|count|sum|bucket)\b", series):
                    assert value >= seen.get((name, series), 0), (command, series)
                    seen[name, series] = value
    assert c.trace.horizon > 2000
    assert "for pod client" in c.logs("scheduler")
    event, page, log = len(c.trace), c.metrics("scheduler"), c.logs("scheduler")
    c.kubectl("run more --image=nginx")
    c.settle()
    c.rewind(event)
    assert (c.metrics("scheduler"), c.logs("scheduler")) == (page, log)


def test_a_webhook_with_a_url_gets_a_notice(c):
    path = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["*"], "resources": ["secrets"]}
    hook = {"name": "a.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"]}
    hook |= {"rules": [rule], "clientConfig": {"url": "https://hook.invalid/"}}
    notice = "kubelab does not call the webhook at https://hook.invalid/"
    body = {"metadata": {"name": "a"}, "webhooks": [hook]}
    assert notice in c.request("POST", path, body).headers["Warning"]
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s"}}
    with pytest.raises(ApiError, match=notice):
        c.apply(secret)
    hook["failurePolicy"] = "Ignore"
    merge = {"Content-Type": "application/merge-patch+json"}
    assert notice in c.request("PATCH", f"{path}/a", body, merge).headers["Warning"]
    response = c.request("POST", "/api/v1/namespaces/default/secrets", secret)
    assert response.ok
    assert notice in response.headers["Warning"]
