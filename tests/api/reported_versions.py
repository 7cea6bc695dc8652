"""Ask clusters and tools for their versions. `test_release.py` runs this with another table."""

import json
from pathlib import Path

from kubelab import Cluster
from kubelab.api.release import CURRENT, PREVIOUS
from kubelab.tools.kubectl.session import AGENT
from kubelab.tools.standins.minikube import MINIKUBE_VERSION
from tests.node.kubeadm.clusters import run
from tests.tools.standins.conftest import Laptop

POD = """
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  containers:
  - {name: web, image: busybox, command: [nc, -l, -p, "80"], readinessProbe: {httpGet: {port: 80}}}
"""
IMAGES = "get pods -A -o jsonpath={..image}"
KUBEADM = "kubeadm version; kubeadm config images list; kubeadm config print init-defaults"


def read_default_cluster():
    c = Cluster(1, runtime="cri-o")
    c.apply(POD)
    c.run(20)
    return {
        "kubectl": c.kubectl("version"),
        "server": c.kubectl("version -o json"),
        "openapi": json.loads(str(c.kubectl("get --raw /openapi/v3/apis/batch/v1")))["info"],
        "nodes": c.kubectl("get nodes -o wide"),
        "probe": c.kubectl("logs web"),
        "agent": AGENT,
        "coredns": f"{c.kubectl(IMAGES)} {c.kubectl('logs -n kube-system deploy/coredns')}",
        "etcd": c.terminal("etcdctl endpoint status"),
    }


def read_kubeadm_cluster():
    c = Cluster(1, control_plane="kubeadm", runtime="cri-o")
    sources = "/etc/apt/sources.list.d/kubernetes.list"
    switch = f"sed -i s/v{PREVIOUS.name}/v{CURRENT.name}/ {sources}; apt-get update"
    install = "apt-get install -y --allow-change-held-packages kubeadm"
    return {
        "kubeadm server": run(c, "kubectl version; kubectl version -o json"),
        "kubeadm nodes": c.kubectl("get nodes -o wide"),
        "kubeadm pods": c.kubectl(IMAGES),
        "kubeadm": run(c, f"{KUBEADM}; kubelet --version"),
        "etcdctl": run(c, "etcdctl version; etcdutl version"),
        "apt": run(c, f"apt-cache madison kubeadm; {switch}; apt-cache madison kubeadm"),
        "next kubeadm": run(c, f"{install} >/dev/null; {KUBEADM}"),
    }


def print_versions(folder):
    reports = read_default_cluster() | read_kubeadm_cluster()
    for tool, line in (
        ("minikube", "minikube start"),
        ("kind", "kind create cluster"),
        ("k3d", "k3d cluster create"),
    ):
        (Path(folder) / tool).mkdir()
        output = str(Laptop(Path(folder) / tool).run(line))
        # minikube has a version of its own.
        reports[tool] = output.replace(f"minikube {MINIKUBE_VERSION}", "")
    print(json.dumps({name: str(report) for name, report in reports.items()}))
