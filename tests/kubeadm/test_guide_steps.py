"""The usual steps of installation and debugging guides either work or are refused by name."""

import re

import pytest

from kubelab import Cluster
from tests.kubeadm.clusters import SAMPLED_KINDS, create_cluster, run

SOURCES = "/etc/apt/sources.list.d"
ADD_SOURCE = f"echo deb https://{{}}/deb/ / > {SOURCES}/extra.list; apt-get update"
WEAVE = "https://cloud.weave.works/net"


@pytest.fixture(scope="module", params=SAMPLED_KINDS)
def built(request):
    c = create_cluster(1, request.param)
    assert c.settle()
    return c


@pytest.fixture
def c(built):
    return built.fork()


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("echo vm.swappiness=3 > /etc/sysctl.d/a.conf && sysctl --system", "vm.swappiness = 3"),
        ("cd /etc/modules-load.d && cd /etc/apt/keyrings && pwd", "keyrings"),
        ("sed /swap/d /etc/fstab", "ext4"),
        ("apt-get install -y ipvsadm kubelet", "kubelab: skipped ipvsadm"),
        (f"rm {SOURCES}/*; apt-get update; apt-get install kubelet", "already the newest"),
        (ADD_SOURCE.format("pkgs.k8s.io/core:/stable:/v1.37") + "; apt policy kubeadm", "1.37.1"),
        ("curl -s node-1:10256/healthz", "lastUpdated"),
        ("dig +short @8.8.8.8 example.com", "192.0.2.80"),
    ],
)
def test_step_works(c, command, expected):
    assert expected in run(c, command)


@pytest.mark.parametrize(
    ("command", "subject"),
    [
        ("containerd --version", "containerd"),
        ("gpg --version", "gpg"),
        ("systemctl status systemd-resolved", "systemd-resolved"),
        ("sysctl vm.swappiness", "vm.swappiness"),
        ("apt-get install kubeadm=1.30.1-1.1", "1.30.1"),
        (ADD_SOURCE.format("pkgs.k8s.io/core:/stable:/v1.30"), "v1.30"),
        (ADD_SOURCE.format("packages.example.com"), "packages.example.com"),
        ("curl -s https://kubernetes.io", "kubernetes.io"),
        ("nslookup kubernetes.io", "kubernetes.io"),
        (f"curl -s {WEAVE}", WEAVE),
        (f"wget {WEAVE}", WEAVE),
    ],
)
def test_step_is_refused_once_by_name(c, command, subject):
    output = c.shell("node-1", command)
    assert len(re.findall(f"kubelab: .*{subject}.*not simulated", output)) == 1, output


@pytest.mark.parametrize("command", ["host web.dev", "host a.example.com", "systemctl stop etcd"])
def test_real_mistake_gets_the_real_error(c, command):
    output = c.shell("node-1", command)
    assert "not found" in output and "kubelab" not in output


def test_port_forward_reaches_localhost_of_a_pod_on_the_host_network(c):
    output = c.terminal("""
        kubectl -n kube-system port-forward ds/kube-proxy 9000:10249 &
        curl -s localhost:9000/proxyMode
    """)
    assert "iptables" in output


def test_kube_proxy_logs_no_restart_when_it_starts(c):
    log = run(c, "kubectl -n kube-system logs ds/kube-proxy")
    assert "uses iptables mode" in log and "restarts" not in log


def test_journal_keeps_old_process_ids(c):
    before = run(c, "journalctl -u kubelet", "node-1")
    after = run(c, "sleep 1; systemctl restart kubelet; sleep 1; journalctl -u kubelet", "node-1")
    assert "kubelet[" in before and after.startswith(before)


def test_init_reports_a_kubelet_that_cannot_start():
    c = Cluster(0, control_plane="manual")
    output = c.shell("control-plane", "rm /usr/bin/kubelet; kubeadm init")
    assert "wait-control-plane: failed while waiting for the kubelet to start: The HTTP" in output
