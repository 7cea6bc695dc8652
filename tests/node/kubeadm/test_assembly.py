"""Assembling a cluster from empty machines, in the right order and in wrong ones."""

import re

import pytest

from kubelab import Cluster
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import key_of
from kubelab.learn import worlds
from kubelab.network import podclient
from kubelab.network.plugin_manifests import CALICO_URL
from tests.node.kubeadm.clusters import CIDR, FIRST, create_cluster, init, run
from tests.support.tiers import mark_others

FLANNEL_URL = "https://github.com/flannel-io/flannel/releases/latest/download/kube-flannel.yml"
pytestmark = pytest.mark.slow

APP = [worlds.build_deployment("web", 1), worlds.build_service("web"), worlds.build_client_pod()]
DENY = "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny}, spec: {}}"
JOIN = 'ssh node-1 "$(kubeadm token create --print-join-command)"'
CONFIG = """\
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
controlPlaneEndpoint: k8scp:6443
clusterName: mine
networking: {podSubnet: 192.168.0.0/16, serviceSubnet: 172.20.0.0/16}
apiServer:
  extraArgs: [{name: service-node-port-range, value: 4000-4000}]
---
{apiVersion: kubelet.config.k8s.io/v1beta1, kind: KubeletConfiguration, maxPods: 20}
---
{apiVersion: kubeproxy.config.k8s.io/v1alpha1, kind: KubeProxyConfiguration, mode: ipvs}
"""


def run_phases(c, *phases):
    return "".join(run(c, f"kubeadm init phase {phase}") for phase in phases)


def fail(c, command, node=FIRST):
    output, status = podclient.run(c, node, command)
    assert status != 0, output
    return output


def serves_app(c):
    c.apply(APP)
    c.run(15)
    return c.curl("client", "http://web/").status == 200


def reopen(c, folder):
    return Cluster.open(c.save(folder / "half.kubelab").path)


def list_voters(c):
    return sorted(one.name for one in c.etcd.member_list().members if not one.isLearner)


@pytest.fixture(scope="module")
def empty():
    return Cluster(1, control_plane="manual")


@pytest.fixture(scope="module")
def joined(empty):
    """Return a cluster that lacks only its pod network."""
    c = empty.fork()
    run(c, init(c)[-1], "node-1")
    assert c.settle()
    return c


def test_empty_machines_have_packages_and_nothing_else(empty):
    c = empty.fork()
    assert c.settle() and c.machines == [FIRST, "node-1"]
    assert "refused" in c.terminal("kubectl get nodes")
    assert c.shell(FIRST, "crictl ps -aq; systemctl is-active kubelet") == "activating\n"


def test_both_kinds_have_the_same_files_and_objects(joined):
    def describe(c):
        kinds = (
            "ConfigMap",
            "Role",
            "RoleBinding",
            "ClusterRoleBinding",
            "DaemonSet",
            "Deployment",
        )
        objects = {
            (kind, key_of(obj)): [obj.get(field) for field in ("data", "spec", "rules", "subjects")]
            for kind in kinds
            for obj in c.list(kind)
        }
        # This one contains the CA's dates and the signature of the first token.
        del objects["ConfigMap", "kube-public/cluster-info"]
        files = "cd /etc/kubernetes; find . -type f | sort; cat manifests/* /var/lib/kubelet/*.yaml"
        return objects, run(c, files)

    assert describe(joined.fork()) == describe(Cluster(1, control_plane="kubeadm"))


@pytest.mark.parametrize(
    ("command", "enforces"),
    [
        ("kubectl apply -f pod-network.yaml", True),
        (f"kubectl apply -f {FLANNEL_URL}", False),
        (f"curl -LO {CALICO_URL} && kubectl create -f calico.yaml", True),
    ],
)
def test_nodes_are_not_ready_until_a_network_plugin_runs(joined, command, enforces):
    c = joined.fork()
    assert not any(map(is_ready, c.list("Node")))
    assert "cni plugin not initialized" in c.kubectl("describe node node-1")
    run(c, command)
    assert serves_app(c) and all(map(is_ready, c.list("Node")))
    c.apply(DENY)
    assert serves_app(c) != enforces
    run(c, "rm /etc/cni/net.d/*", "node-1")
    assert c.run_until("node/node-1 condition=Ready=False", 30)


def test_the_terminal_downloads_a_plugin_or_names_one_that_works(joined):
    c = joined.fork()
    assert "flannel" in c.terminal(f"wget -q {FLANNEL_URL}; cat kube-flannel.yml | grep image:")
    refusal = c.terminal(f"kubectl create -f {CALICO_URL.replace('calico.y', 'tigera-operator.y')}")
    assert refusal.status and not c.terminal(refusal.partition("run: ")[2]).status
    assert serves_app(c)


@pytest.mark.parametrize(
    ("flags", "message"),
    mark_others(
        [
            ("", "pod cidr not assigned"),
            ("--pod-network-cidr 10.5.0.0/16", 'doesn\'t contain "10.5.1.0/24"'),
            (f"{CIDR} --skip-phases addon/kube-proxy", "10.96.0.1"),
        ],
        "sweep",
        keep=1,
    ),
)
def test_flannel_needs_its_range_and_kube_proxy(empty, flags, message):
    c = empty.fork()
    init(c, flags)
    run(c, f"kubectl apply -f {FLANNEL_URL}")
    c.run(15)
    assert message in c.kubectl("logs -n kube-flannel ds/kube-flannel-ds")
    assert "subnet.env: no such file" in c.kubectl("get events -n kube-system")


@pytest.mark.parametrize(
    ("before", "command", "message"),
    [
        ((), "init phase certs apiserver", "couldn't load CA certificate ca"),
        ((), "init phase kubeconfig admin", "the CA files do not exist"),
        ((), "init phase addon coredns", "admin.conf: no such file"),
        (("certs ca", "kubeconfig admin"), "init phase bootstrap-token", "connection refused"),
        (("etcd local",), "init", "etcd.yaml already exists"),
        ((), "init --skip-phases kubelet-start", "The kubelet is not healthy"),
        ((), "init --skip-phases certs/nope", "invalid phase name"),
        ((), "init phase certs", "subcommand is required"),
        ((), "init --pod-network-cidr 10.244.0.0", "couldn't parse subnet"),
        ((), "init --apiserver-advertise-address 10.0.0.10", "Use one of: 192.168.0.2"),
        ((), "init --control-plane-endpoint lb.example", "Use the endpoint 192.168.0.9:6443"),
        ((), "init --config /etc/hostname", "no InitConfiguration"),
        ((), "init --config x --token-ttl 0", "can not mix"),
    ],
)
def test_mistakes_are_reported(empty, before, command, message):
    c = empty.fork()
    run_phases(c, *before)
    assert message in fail(c, f"kubeadm {command}")


def test_the_api_server_waits_for_etcd(empty):
    c = empty.fork()
    run_phases(c, "certs all", "kubeconfig all", "kubelet-start", "control-plane apiserver")
    c.run(15)
    assert "2379: connect: connection refused" in c.shell(FIRST, "crictl logs $(crictl ps -aql)")
    run_phases(c, "etcd local", "upload-config all")
    assert c.run_until("node/control-plane condition=Ready=False", 30)


def test_a_cluster_can_be_saved_and_forked_after_every_step(empty, tmp_path):
    c = empty
    for phases in (
        ("certs all", "kubeconfig all", "kubelet-start", "etcd local"),
        ("control-plane apiserver",),
        (f"control-plane all {CIDR}", "upload-config all", "bootstrap-token", "addon all"),
    ):
        c = reopen(c, tmp_path).fork()
        run_phases(c, *phases)
        c.run(10)
    for command in (
        JOIN,
        "kubectl --kubeconfig /etc/kubernetes/admin.conf apply -f pod-network.yaml",
    ):
        c = reopen(c, tmp_path)
        assert not any(map(is_ready, c.list("Node")))
        run(c, command)
    assert serves_app(c) and serves_app(reopen(c, tmp_path))


@pytest.mark.parametrize("kind", ["kubeadm", "manual"])
def test_a_machine_can_start_over_after_a_reset(kind):
    c = create_cluster(1, kind)
    c.kubectl("create namespace old")
    assert "Port 6443 is in use" in fail(c, "kubeadm init")
    run(c, "ssh node-1 kubeadm reset -f && kubeadm reset -f")
    run(c, init(c)[-1], "node-1")
    assert "old" not in c.kubectl("get namespaces") and serves_app(c)


def test_a_configuration_file_takes_effect_and_survives_maintenance(empty):
    c = empty.fork()
    c.write_file(FIRST, "/root/config.yaml", CONFIG.replace("\n", "\r\n"))
    for node in c.machines:
        run(c, "echo 192.168.0.2 k8scp >> /etc/hosts", node)
    output = run(c, "kubeadm init --config config.yaml > out 2>&1; cat out")
    assert output.count("clusterName in config.yaml is not simulated") == 1
    run(c, JOIN)
    c.terminal(f"kubectl apply -f {CALICO_URL}")
    assert serves_app(c)
    assert c.get("pod/client")["status"]["podIP"].startswith("192.168.2.")
    assert c.get("node/node-1")["status"]["capacity"]["pods"] == "20"
    assert "172.20.0.1:443" in run(c, "ipvsadm -Ln")
    assert "nodePort: 4000" in c.kubectl("create service nodeport x --tcp=80 -o yaml")
    c.faults.expire("apiserver")
    c.run(1)
    run(c, "kubeadm certs renew all")
    assert "@@" not in run(c, "kubeadm upgrade diff")
    assert "k8scp:6443" in run(c, "kubeadm token create --print-join-command")


@pytest.fixture(scope="module")
def first_of_three():
    c = Cluster(1, control_plane="manual", etcd=3)
    join, worker = init(c, "--control-plane-endpoint load-balancer --upload-certs")
    run(c, "kubectl apply -f pod-network.yaml")
    run(c, worker, "node-1")
    return c, join


def test_a_control_plane_node_needs_the_shared_certificates(first_of_three):
    c, join = first_of_three[0].fork(), first_of_three[1]
    node, keyless = f"{FIRST}-2", re.sub("--certificate-key.*", "", join)
    assert "failure loading certificate for CA" in fail(c, keyless, node)
    assert "message authentication failed" in fail(
        c, f"{keyless} --certificate-key {'0' * 64}", node
    )
    run(c, "kubeadm token delete $(kubeadm token list | grep '1h.*kubeadm-certs' | cut -c1-6)")
    c.run(1)
    assert "might have expired" in fail(c, join, node)


@pytest.mark.sweep
def test_the_control_plane_grows_loses_its_first_node_and_gets_it_back(first_of_three, tmp_path):
    c, join = first_of_three[0].fork(), first_of_three[1]
    third = f"{FIRST}-3"
    run(c, join, third)
    c = reopen(c, tmp_path)
    run(c, join, c.add_machine("spare"))
    assert list_voters(c) == [FIRST, third, "spare"]
    broken = reopen(c, tmp_path)
    broken.faults.stop_node(FIRST)
    broken.run(25)
    run(
        broken,
        "kubectl --kubeconfig /etc/kubernetes/admin.conf create deploy x --image=nginx",
        third,
    )
    assert broken.run_until("deployment/x condition=Available", 30)

    run(c, "kubeadm reset -f")
    c.run(5)
    c.delete(f"node/{FIRST}")
    c = reopen(c, tmp_path)
    assert list_voters(c) == [third, "spare"]
    assert "a second cluster" in fail(c, "kubeadm init")
    run(c, join)
    assert list_voters(c) == [FIRST, third, "spare"] and serves_app(c)


def test_the_controller_manager_creates_the_accounts_of_its_controllers():
    c = Cluster(0, control_plane="manual")
    run_phases(c, "certs all", "kubeconfig all", "etcd local", "control-plane apiserver")
    run_phases(c, "kubelet-start")
    c.run(20)
    assert c.list("Namespace") and not c.list("ServiceAccount", "kube-system")
    run_phases(c, "control-plane controller-manager")
    c.run(20)
    default = Cluster(0, dns=False)
    default.settle()
    created, preloaded = (set(map(key_of, x.list("ServiceAccount"))) for x in (c, default))
    assert "kube-system/cronjob-controller" in created
    assert preloaded ^ created == {
        "kube-system/kube-network-policies",
        "kube-system/metrics-server",
    }


def test_the_next_kubeadm_has_its_own_images_and_defaults():
    c = Cluster(0, control_plane="manual")
    old = "{apiVersion: kubeadm.k8s.io/v1beta3, kind: ClusterConfiguration}"
    run(c, f"echo '{old}' > old.yaml")
    assert "pause:3.10.2" in run(c, "kubeadm config images list --config old.yaml")
    run(c, "sed -i s/v1.36/v1.37/ /etc/apt/sources.list.d/kubernetes.list; apt-get update")
    run(c, "apt-get install -y --allow-change-held-packages kubeadm kubelet")
    assert 'old API spec: "kubeadm.k8s.io/v1beta3"' in fail(c, "kubeadm init --config old.yaml")
    init(c)
    run(c, "kubectl apply -f pod-network.yaml")
    assert c.settle()
    images = run(c, "kubectl get pods -A -o jsonpath={..image}")
    assert "etcd:3.7.0-0" in images and "coredns:v1.14.6" in images
    assert 'mode: "iptables"' in run(c, "kubectl get configmap -n kube-system kube-proxy -o yaml")
    log = run(c, "kubectl logs -n kube-system deployment/coredns")
    assert "CoreDNS-1.14.6" in log and "kubelab" not in log
    assert all(map(is_ready, c.list("Pod", namespace="kube-system")))
