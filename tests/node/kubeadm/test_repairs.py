"""Ten ways to break a control plane or a machine, with the symptoms and usual fix for each."""

from datetime import UTC, datetime

import pytest

from kubelab import Cluster
from kubelab.node.kubeadm import certificates, manifests
from kubelab.tools.kubectl.errors import KubectlError
from tests.node.kubeadm.clusters import KINDS, create_cluster
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

MANIFESTS = "/etc/kubernetes/manifests"
ETCD = (
    "--endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt "
    "--cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key"
)


@pytest.fixture(scope="module", params=KINDS)
def ready(request):
    """Return a cluster set up by kubeadm, with one additional machine."""
    c = create_cluster(1, request.param, dns=False)
    c.settle()
    c.kubectl("create deployment web --image=nginx")
    c.settle()
    return c


def log(c, name):
    """Return the end of a container's latest log on the control plane machine."""
    newest = f"crictl ps -a --name {name} | sed -n 2p | cut -c1-13"
    return c.shell("control-plane", f"crictl logs $({newest})")


def edit(c, name, old, new):
    """Edit a manifest, as `sed -i` would."""
    c.shell("control-plane", f"sed -i 's#{old}#{new}#' {MANIFESTS}/{name}.yaml")


def answers(c):
    """Check whether the API server responds."""
    try:
        c.kubectl("get nodes")
    except KubectlError as error:
        assert "was refused" in str(error)
        return False
    return True


INVALID_FLAGS = [
    ("--secure-port", "--secure-prot", "Error: unknown flag: --secure-prot"),
    ("--allow-privileged=true", "--allow-privileged=yes", 'invalid argument "yes"'),
    ("pki/apiserver.crt", "pki/server.crt", "open /etc/kubernetes/pki/server.crt: no such"),
    (
        "127.0.0.1:2379",
        "127.0.0.1:2378",
        "dial tcp 127.0.0.1:2378: connect: connection refused",
    ),
]


@pytest.mark.parametrize(("old", "new", "said"), mark_others(INVALID_FLAGS, "sweep", keep=1))
def test_invalid_flag_stops_the_api_server_until_it_is_fixed(ready, old, new, said):
    c = ready.fork()
    edit(c, "kube-apiserver", old, new)
    c.run(15)
    assert not answers(c)
    assert said in log(c, "kube-apiserver")
    edit(c, "kube-apiserver", new, old)
    c.run(60)
    assert answers(c)


def test_removing_its_manifest_stops_the_scheduler(ready):
    c = ready.fork()
    c.shell("control-plane", f"mv {MANIFESTS}/kube-scheduler.yaml /root/")
    c.run(40)
    c.kubectl("create deployment late --image=nginx")
    c.run(20)
    assert "Pending" in c.kubectl("get pods -l app=late")
    assert "kube-scheduler" not in c.kubectl("get pods -n kube-system")
    c.shell("control-plane", f"mv /root/kube-scheduler.yaml {MANIFESTS}/")
    c.run(60)
    assert "Running" in c.kubectl("get pods -l app=late")


def test_controllers_flag_disables_a_controller(ready):
    c = ready.fork()
    edit(c, "kube-controller-manager", "controllers=\\*", "controllers=-deployment,*")
    c.run(60)
    c.kubectl("create deployment late --image=nginx")
    c.run(20)
    assert "late" not in c.kubectl("get replicasets")
    assert "web" in c.kubectl("get replicasets")


def test_a_missing_kubeconfig_stops_the_scheduler(ready):
    c = ready.fork()
    edit(
        c,
        "kube-scheduler",
        "kubeconfig=/etc/kubernetes/scheduler.conf",
        "kubeconfig=/etc/none.conf",
    )
    c.run(15)
    assert "stat /etc/none.conf: no such file or directory" in log(c, "kube-scheduler")


def test_an_empty_kubeconfig_stops_the_controller_manager(ready):
    c = ready.fork()
    edit(c, "kube-controller-manager", "controller-manager.conf", "manager.conf")
    c.run(60)
    newest = "crictl ps -aql --name kube-controller-manager"
    said = c.shell("control-plane", f"crictl logs $({newest})")
    assert "invalid configuration: no configuration has been provided" in said
    edit(c, "kube-controller-manager", "/manager.conf", "/controller-manager.conf")
    c.run(90)
    assert "kube-controller-manager" in c.shell("control-plane", "crictl ps")


def test_stopped_kubelet_makes_the_node_not_ready_until_restarted(ready):
    c = ready.fork()
    c.shell("node-1", "systemctl stop kubelet")
    assert "inactive (dead)" in c.shell("node-1", "systemctl status kubelet")
    c.run(60)
    assert "NotReady" in c.kubectl("get node node-1")
    c.shell("node-1", "systemctl start kubelet")
    c.run(20)
    assert "NotReady" not in c.kubectl("get node node-1")


def test_api_server_restarts_after_expired_certificates_are_renewed(ready):
    c = ready.fork()
    last_year = datetime(2024, 12, 1, tzinfo=UTC)
    machine = manifests.ControlPlaneNode("control-plane", "192.168.0.2", ())
    old = certificates.issue_certificate("apiserver-etcd-client", machine, last_year, 0)
    c.write_file("control-plane", "/etc/kubernetes/pki/apiserver-etcd-client.crt", old)
    look = "openssl x509 -in /etc/kubernetes/pki/apiserver-etcd-client.crt -noout -checkend 0"
    assert "Certificate will expire" in c.shell("control-plane", look)
    assert "<invalid>" in c.shell("control-plane", "kubeadm certs check-expiration")
    newest = "crictl ps --name kube-apiserver | sed -n 2p | cut -c1-13"
    c.shell("control-plane", f"crictl stop $({newest})")
    c.run(15)
    assert not answers(c)
    assert "certificate has expired or is not yet valid" in log(c, "kube-apiserver")
    said = c.shell("control-plane", "kubeadm certs renew all")
    assert "certificate the apiserver uses to access etcd renewed" in said
    c.run(60)
    assert answers(c)


def test_etcd_restore_recovers_a_deleted_namespace(ready):
    c = ready.fork()
    c.kubectl("create namespace shop")
    c.kubectl("create configmap prices -n shop --from-literal=tea=3")
    assert "saved" in c.shell("control-plane", f"etcdctl {ETCD} snapshot save /opt/backup.db")
    c.kubectl("delete namespace shop")
    c.settle()
    restore = "etcdutl snapshot restore /opt/backup.db --data-dir /var/lib/etcd-new"
    assert c.shell("control-plane", restore) == ""
    c.shell("control-plane", f"mv {MANIFESTS}/kube-apiserver.yaml /root/")
    edit(c, "etcd", "path: /var/lib/etcd$", "path: /var/lib/etcd-new")
    c.run(40)
    c.shell("control-plane", f"mv /root/kube-apiserver.yaml {MANIFESTS}/")
    c.run(90)
    assert "3" in c.kubectl("get configmap prices -n shop -o jsonpath={.data.tea}")
    assert "Running" in c.kubectl("get pods -l app=web")
    c.kubectl("scale deployment web --replicas=2")
    c.run(30)
    assert c.kubectl("get pods -l app=web").count("Running") == 2


def test_stop_fault_moves_the_static_pod_manifest_away(ready):
    c = ready.fork()
    c.faults.stop("scheduler")
    c.run(120)
    assert "kube-scheduler" not in c.shell("control-plane", "crictl ps")
    c.faults.start("scheduler")
    c.run(60)
    assert "kube-scheduler" in c.shell("control-plane", "crictl ps")


def test_a_leader_that_loses_its_lease_exits_and_is_restarted(ready):
    c = ready.fork()
    c.shell("control-plane", f"mv {MANIFESTS}/kube-apiserver.yaml /root")
    c.run(40)
    c.shell("control-plane", f"mv /root/kube-apiserver.yaml {MANIFESTS}")
    c.run(40)
    for program in ("kube-scheduler", "kube-controller-manager"):
        name = f"{program}-control-plane"
        (status,) = c.get("Pod", name, "kube-system")["status"]["containerStatuses"]
        assert (status["restartCount"], status["lastState"]["terminated"]["exitCode"]) == (1, 1)
        assert '"leaderelection lost"' in c.kubectl(f"logs -n kube-system {name} -p --tail=3")
    c.kubectl("scale deployment web --replicas=2")
    assert c.run_until("deployment/web jsonpath={.status.readyReplicas}=2")


def test_a_cluster_that_is_saved_as_a_leader_exits_keeps_that_component(ready, tmp_path):
    c = ready.fork()
    c.faults.stop("apiserver")
    while c.trace[-1].detail.get("act") != "stop leading":
        c.step()
    c.save(tmp_path / "exiting.kubelab")
    opened = Cluster.open(tmp_path / "exiting.kubelab")
    names = opened.shell("control-plane", f"ls {MANIFESTS}").split()
    assert names == ["etcd.yaml", "kube-controller-manager.yaml", "kube-scheduler.yaml"]
