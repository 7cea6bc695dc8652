"""A teacher breaks a cluster and saves it. The student finds the same edits, and can undo them."""

import pytest

from kubelab import Cluster
from tests.node.kubeadm.clusters import run
from tests.node.kubeadm.edits import NOTICE, get_healthy_cluster, wait_until_healthy

pytestmark = pytest.mark.slow

MANIFESTS, SYSTEM = "/etc/kubernetes/manifests", "kubectl -n kube-system"


def edit_object(target):
    read = f"{SYSTEM} get {target} -o yaml"
    return f"{read} | sed 's,{{}},{{}},' | kubectl replace -f -"


def edit_manifest(program):
    return f"sed -i 's,{{}},{{}},' {MANIFESTS}/{program}.yaml"


EDITS = {
    "flags": [
        (edit_manifest("kube-controller-manager"), "cidr=10.244", "cidr=10.9"),
        (edit_manifest("kube-controller-manager"), "range=10.96", "range=10.32"),
        (edit_manifest("etcd"), "initial-cluster=control", "initial-cluster=other"),
    ],
    "manifests": [
        ("mv {} {}", f"{MANIFESTS}/{name}", f"/opt/{name}")
        for name in ("etcd.yaml", "kube-scheduler.yaml")
    ],
    "add-ons": [
        (edit_object("cm/kube-proxy"), 'mode: ""', "mode: ipvs"),
        (edit_object("ds/kube-proxy"), "privileged: true", "privileged: false"),
        (edit_object("deploy/coredns"), "coredns:v1", "coredns:v7"),
    ],
}


def list_edits(c):
    return {one._replace(error="", event=0) for one in c.world.differences.list_all()}


@pytest.mark.parametrize("name", EDITS)
def test_a_reopened_cluster_has_the_same_differences(name, tmp_path):
    c = get_healthy_cluster().fork()
    for command, old, new in EDITS[name]:
        run(c, command.format(old, new))
    c.run(30)
    assert len(list_edits(c)) == len(EDITS[name])
    reopened = Cluster.open(c.save(tmp_path / "lab.kubelab").path)
    assert list_edits(reopened) == list_edits(c)
    run(reopened, "true")
    for command, old, new in EDITS[name]:
        assert NOTICE not in run(reopened, command.format(new, old))
    wait_until_healthy(reopened)
    assert list_edits(reopened) == set()


def test_a_proxy_with_the_wrong_server_gains_no_rules_when_it_is_opened(tmp_path):
    c = get_healthy_cluster().fork()
    restart = f"sleep 1; {SYSTEM} delete pod -l k8s-app=kube-proxy; sleep 5"
    edit = f"{edit_object('cm/kube-proxy')}; {restart}"
    run(c, edit.format(":6443", ":6444"))
    c.kubectl("create service clusterip new --tcp=80")
    for name in ("first", "second"):
        c = Cluster.open(c.save(tmp_path / f"{name}.kubelab").path)
        rules = run(c, "sleep 5; iptables-save")
        assert "kube-dns" in rules
        assert "default/new" not in rules
    run(c, edit.format(":6444", ":6443"))
    assert "default/new" in run(c, "iptables-save")
