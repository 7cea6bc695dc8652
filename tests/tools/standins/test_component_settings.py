"""minikube's --extra-config and kind's kubeadmConfigPatches."""

import pytest

pytestmark = pytest.mark.slow

CONFIG = """
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
kubeadmConfigPatches:
- |
  kind: ClusterConfiguration
  apiServer:
    extraArgs: {enable-admission-plugins: AlwaysPullImages, audit-log-path: /a}
  controllerManager:
    extraArgs: [{name: controllers, value: "*,-job"}]
- "{kind: KubeletConfiguration, maxPods: 20}"
- "{kind: KubeProxyConfiguration, metricsBindAddress: 0.0.0.0}"
nodes:
- role: control-plane
- role: worker
  kubeadmConfigPatches:
  - "{kind: JoinConfiguration, nodeRegistration: {kubeletExtraArgs: {max-pods: '30'}}}"
"""


def list_pod_limits(laptop):
    return [node["status"]["allocatable"]["pods"] for node in laptop.cluster.list("Node")]


@pytest.mark.sweep
def test_kind_applies_its_patches(laptop):
    result = laptop.run("kind create cluster --config=-", stdin=CONFIG)
    assert [line for line in result.stderr.splitlines() if line.startswith("kubelab:")] == [
        "kubelab: the flag --audit-log-path of kube-apiserver is not simulated and has no effect."
    ]
    assert list_pod_limits(laptop) == ["20", "30"]
    assert "*:10249" in laptop.run("docker exec kind-worker ss -ltn").stdout
    laptop.kubectl("create job once --image=busybox")
    laptop.kubectl("create deployment web --image=nginx:1.27")
    laptop.cluster.run(3)
    (pod,) = laptop.cluster.list("Pod", "default")
    assert pod["spec"]["containers"][0]["imagePullPolicy"] == "Always"


def test_minikube_configures_new_and_existing_clusters(laptop):
    laptop.run(
        "minikube start --extra-config=kubelet.max-pods=50 --extra-config=kube-proxy.mode=ipvs"
    )
    laptop.run("minikube stop")
    laptop.run("minikube start --extra-config=apiserver.service-node-port-range=1-65535")
    assert "created" in laptop.kubectl("create service nodeport a --tcp=80 --node-port=81")
    assert "10.96.0.10:53" in laptop.cluster.shell("minikube", "ipvsadm -Ln")
    laptop.run("minikube node add")
    laptop.cluster.run(1)
    assert list_pod_limits(laptop) == ["50", "50"]


@pytest.mark.parametrize(
    ("setting", "message"),
    [
        ("nonsense", "COMPONENT.KEY=VALUE"),
        ("kubelet.max-pods=many", 'invalid argument "many"'),
        ("kubelet.system-reserved=gpu=1", "cannot reserve"),
        ("kube-proxy.mode=fast", 'Invalid value: "fast"'),
        ("apiserver.authorization-mode=Trust", "is not a valid mode"),
    ],
)
def test_an_invalid_setting_leaves_no_cluster(laptop, setting, message):
    assert message in laptop.run(f"minikube start --extra-config={setting}", status=1).stderr
    assert laptop.workstation.current is None
