"""Settings take effect, and a node's tools and files show the models behind them."""

import hashlib
import shutil
import subprocess

import pytest

from kubelab import Cluster
from kubelab.api.credentials import primes, signing, x509
from kubelab.cluster.saving.capture import WorldReader
from kubelab.cluster.saving.clusters import restore_cluster
from tests.node.kubeadm.test_tool_options import edit_config_map, in_pod

pytestmark = pytest.mark.slow

CONFIG, RESTART = "/var/lib/kubelet/config.yaml", "systemctl restart kubelet"
WEB = """
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  containers:
  - name: web
    image: nginx
    resources: {requests: {cpu: 250m}, limits: {cpu: 500m, memory: 128Mi}}
"""


@pytest.fixture(scope="module")
def base():
    c = Cluster(nodes=1, control_plane="kubeadm")
    c.settle()
    c.apply(WEB)
    c.kubectl("scale deployment coredns -n kube-system --replicas=1")
    c.settle()
    return c


@pytest.fixture
def c(base):
    return base.fork()


def test_kubelet_settings_apply_at_a_restart_and_survive_saving(c, tmp_path):
    c.shell("node-1", f"sed -i -e s/10.96.0.10/10.96.0.99/ -e s/cluster.local/lab/ {CONFIG}")
    c.shell("node-1", f"printf 'maxPods: 9\\nsystemReserved: {{memory: 2Gi}}\\n' >> {CONFIG}")
    flags = "--max-pods 7 --kube-reserved=cpu=500m --eviction-hard=memory.available<1Gi"
    c.shell("node-1", f"echo 'KUBELET_EXTRA_ARGS={flags}' > /etc/default/kubelet")
    assert c.shell("node-1", RESTART) == ""
    c.run(2)
    c.shell("node-1", f"sed -i s/2Gi/3Gi/ {CONFIG}")
    c = Cluster.open(c.save(tmp_path / "c.kubelab").path)
    c.kubectl("run new --image=nginx")
    c.run(12)
    left = c.get("Node", "node-1")["status"]["allocatable"]
    assert (left["pods"], left["cpu"], left["memory"]) == ("7", "3500m", "5Gi")
    text = str(c.kubectl("exec new -- cat /etc/resolv.conf"))
    assert text.startswith("search default.svc.lab svc.lab lab\nnameserver 10.96.0.99\n")
    assert "10.96.0.10" in in_pod(c, "cat /etc/resolv.conf")


def test_pods_use_the_nodes_resolver_without_cluster_dns(c):
    c.shell("node-1", f"sed -i -e /clusterDNS/d -e /10.96.0.10/d {CONFIG}; {RESTART}")
    c.kubectl("run new --image=nginx")
    c.run(8)
    assert str(c.kubectl("exec new -- cat /etc/resolv.conf")) == "nameserver 192.0.2.53\n"
    assert "MissingClusterDNS" in str(c.kubectl("events"))


@pytest.mark.parametrize(
    "line",
    [
        "systemReserved: {memory: lots}",
        "kubeReserved: {gpu: 1}",
        "evictionHard: {memory: 1Gi}",
        "evictionSoft: {memory.available: 200%}",
        "evictionSoftGracePeriod: {memory.available: [1]}",
        "crashLoopBackOff: 3",
    ],
)
def test_an_invalid_setting_stops_the_kubelet(c, line):
    c.shell("node-1", f"sed -i /crashLoop/d {CONFIG}; echo '{line}' >> {CONFIG}; {RESTART}")
    assert f"configuration: {line.split()[0]}" in c.shell("node-1", "journalctl -u kubelet")
    assert "10250" not in c.shell("node-1", "ss -ltn")


def test_static_pods_follow_the_path_and_a_backup_masks_an_edit(c):
    def list_images(command):
        c.shell("node-1", f"cd /etc/kubernetes/manifests; {command}")
        c.run(8)
        pods = [pod for pod in c.list("Pod") if pod["metadata"]["name"] == "web-node-1"]
        return [pod["spec"]["containers"][0]["image"] for pod in pods]

    c.write_file("node-1", "/etc/kubernetes/manifests/a.yaml", WEB)
    assert list_images("cp a.yaml a.yaml.bak; sed -i s/nginx/httpd/ a.yaml") == ["nginx"]
    assert list_images("mv a.yaml.bak .old") == ["httpd"]
    assert list_images(f"sed -i s,/etc/kubernetes/manifests,/srv/, {CONFIG}; {RESTART}") == []
    assert list_images("cp .old /srv/web") == ["nginx"]
    assert list_images(f"sed -i /staticPodPath/d {CONFIG}; {RESTART}") == []


def test_kube_proxy_serves_metrics_at_the_configured_address(c):
    line = f"curl -s {c.get('Pod', 'web')['status']['hostIP']}:10249/proxyMode"
    assert in_pod(c, line) == ""
    old, new = 'metricsBindAddress: ""', "metricsBindAddress: 0.0.0.0:10249"
    edit_config_map(c, "kube-proxy", "config.conf", old, new)
    c.kubectl("delete pods -n kube-system -l k8s-app=kube-proxy")
    c.settle()
    assert in_pod(c, line) == "iptables"


@pytest.mark.parametrize(("setting", "seconds"), [("#", 30), ("denial 9984 8 #", 8)])
def test_coredns_caches_cluster_names_when_it_is_allowed_to(c, setting, seconds):
    edit_config_map(c, "coredns", "Corefile", "disable", setting)
    c.kubectl("delete pods -n kube-system -l k8s-app=kube-dns")
    c.settle()
    line = "dig late.default.svc.cluster.local"
    assert "NXDOMAIN" in in_pod(c, line)
    c.kubectl("create service clusterip late --tcp=80")
    c.run(seconds - 2)
    assert "NXDOMAIN" in in_pod(c, line)
    c.run(3)
    assert "NOERROR" in in_pod(c, line)
    c.kubectl("delete service late")
    c.run(10)
    assert in_pod(c, f"{line} +noall +answer").split()[1] == "20"
    c.run(21)
    assert "NXDOMAIN" in in_pod(c, line)


def test_ss_names_the_processes_that_ps_lists(c):
    for name, port in (
        ("kubelet", 10250),
        ("kube-apiserver", 6443),
        ("kube-proxy", 10249),
        ("etcd", 2379),
    ):
        pid = c.shell("control-plane", f"pidof {name}").strip()
        assert f'(("{name}",pid={pid},' in c.shell("control-plane", f"ss -ltnp sport = :{port}")
    assert "1/nginx" in in_pod(c, "netstat -ltnp")
    assert c.shell("node-1", "curl -s localhost:10248/healthz") == "ok"
    assert c.shell("node-1", "curl -sk https://localhost:10250/pods") == "Unauthorized"


def test_neighbors_have_the_addresses_of_their_interfaces(c):
    neighbor = c.shell("node-1", f"ip neigh show {c.get('Pod', 'web')['status']['podIP']}")
    assert f"link/ether {neighbor.split()[4]}" in in_pod(c, "ip link")
    assert f"link/ether {in_pod(c, 'ip n').split()[4]}" in c.shell("node-1", "ip link")
    assert c.shell("node-1", "ip netns").count("cni-") == c.shell("node-1", "ip l").count("veth")


def test_cgroup_files_follow_resources_and_usage(c):
    files = "cat cpu.max cpu.weight memory.max memory.current"
    c.kubectl("annotate pod web kubelab.io/usage-memory=64Mi")
    c.run(1)
    expected = "50000 100000\n10\n134217728\n67108864\n"
    assert in_pod(c, f"cd /sys/fs/cgroup; {files}") == expected
    container = c.shell("node-1", "crictl ps -q --name web").strip()
    scope = c.shell("node-1", f"find /sys/fs/cgroup -name '*{container}*'").strip()
    assert "/kubepods-burstable.slice/" in scope
    assert c.shell("node-1", f"cd {scope}; {files}; cd ..; {files}") == expected * 2
    template = "-o go-template --template {{.info.runtimeSpec.linux.resources.cpu.quota}}"
    assert c.shell("node-1", f"crictl inspect {template} {container}") == "50000\n"
    assert "67.11MB" in c.shell("node-1", f"crictl stats {container}")
    assert "please stop it first" in c.shell("node-1", f"crictl rm {container}")
    assert "Read-only" in in_pod(c, "echo 1 > /sys/fs/cgroup/cpu.max")
    patch = '{"spec":{"containers":[{"name":"web","resources":{"limits":{"cpu":"1"}}}]}}'
    c.kubectl(f"patch pod web --subresource=resize -p '{patch}'")
    c.run(3)
    assert in_pod(c, "cat /sys/fs/cgroup/cpu.max") == "100000 100000\n"


def test_cpu_stat_counts_the_periods_in_which_a_limit_was_hit(c):
    assert "nr_throttled 0\n" in in_pod(c, "cat /sys/fs/cgroup/cpu.stat")
    text = in_pod(c, "stress --cpu 1 --timeout 4 > /dev/null; cat /sys/fs/cgroup/cpu.stat")
    rows = dict(line.split() for line in text.splitlines())
    assert (rows["nr_throttled"], int(rows["usage_usec"]) // 10**6) == ("40", 2)


@pytest.mark.native
@pytest.mark.skipif(shutil.which("openssl") is None, reason="apt-get install openssl")
def test_real_openssl_signs_with_the_clusters_keys(c, tmp_path):
    def openssl(line):
        command = ["openssl", *line.split()]
        return subprocess.run(
            command, cwd=tmp_path, text=True, capture_output=True, check=True
        ).stdout

    def copy(name, target):
        (tmp_path / target).write_text(c.shell("control-plane", f"cat /etc/kubernetes/pki/{name}"))

    copy("sa.key", "own.key")
    openssl("req -new -key own.key -subj /CN=ada -out csr")
    for name in ("ca", "front-proxy-ca", "etcd/ca"):
        copy(f"{name}.key", "ca.key")
        copy(f"{name}.crt", "ca.crt")
        assert openssl("rsa -check -noout -in ca.key") == "RSA key ok\n"
        openssl("x509 -req -in csr -CA ca.crt -CAkey ca.key -CAcreateserial -out crt")
        assert openssl("verify -no_check_time -CAfile ca.crt crt") == "crt: OK\n"


def test_the_stored_primes_are_prime_and_signing_keys_are_distinct():
    numbers = map(primes.get_prime, range(len(primes.OFFSETS)))
    assert all(pow(2, n - 1, n) == 1 and (n - 1) % signing.EXPONENT for n in numbers)
    for seed in range(20):
        keys = {signing.derive_pki_key(name, seed) for name in (*signing.SIGNING_KEYS, "apiserver")}
        assert len(keys) == 5


def test_a_cluster_with_older_keys_keeps_signing_with_them(c, tmp_path):
    c = restore_cluster(WorldReader(c.world).capture()._replace(has_two_prime_keys=False))
    c = Cluster.open(c.save(tmp_path / "c.kubelab").path).fork()
    (node,) = c.add_nodes(1)
    c.run(1)
    old = signing.encode_public_key(signing.derive_key("0/pki/ca"))
    assert x509.read_public_key(c.shell(node, "cat /etc/kubernetes/pki/ca.crt")) == old


def test_a_join_command_that_was_recorded_with_older_keys_still_works(c):
    old = hashlib.sha256(signing.encode_public_key(signing.derive_key("0/pki/ca"))).hexdigest()
    join = c.shell("control-plane", "kubeadm token create --print-join-command")
    assert old not in join
    assert "has joined" in c.shell(c.add_machine(), f"{join.partition('sha256:')[0]}sha256:{old}")


def test_a_copy_of_the_schedulers_manifest_needs_its_own_port(c):
    copy = "sed 's/^  name: kube-scheduler/  name: second/' kube-scheduler.yaml > second.yaml"
    c.shell("control-plane", f"cd /etc/kubernetes/manifests; {copy}")
    c.run(5)
    assert "address already in use" in str(c.kubectl("logs -n kube-system second-control-plane"))
    edit = "-e s/10259/10282/ -e s/--leader-elect=true/--secure-port=10282/"
    c.shell("control-plane", f"sed -i {edit} /etc/kubernetes/manifests/second.yaml")
    c.run(30)
    assert "1/1" in str(c.kubectl("get pod -n kube-system second-control-plane"))
