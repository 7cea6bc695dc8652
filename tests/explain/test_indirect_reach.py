"""A story includes an app that depends on the action without referring to its object."""

import pytest

from tests.explain.laws.reach import build_own_cluster, finish
from tests.support.page import Page

pytestmark = pytest.mark.slow

CLIENT, STOP = ("Pod", "default/client"), "kubectl scale deployment mine --replicas=0"
CLAIM = """
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
"""


def build_pod(name, check, image="nginx", volume="emptyDir: {}"):
    return f"""
apiVersion: v1
kind: Pod
metadata: {{name: {name}}}
spec:
  nodeSelector: {{kubernetes.io/hostname: node-1}}
  volumes: [{{name: data, {volume}}}]
  containers:
  - name: main
    image: {image}
    command: [sleep, infinity]
    volumeMounts: [{{name: data, mountPath: /data}}]
    readinessProbe: {{exec: {{command: [sh, -c, "{check}"]}}}}
"""


@pytest.mark.parametrize(
    ("setup", "check", "image", "action"),
    [
        (
            "kubectl create service externalname alias"
            " --external-name=mine.default.svc.cluster.local",
            "curl -f alias",
            "nginx",
            STOP,
        ),
        (
            "minikube addons enable ingress\nskip 40s\n"
            "kubectl create ingress site --class=nginx --rule=/*=mine:80",
            "curl -f ingress-nginx-controller.ingress-nginx",
            "nginx",
            STOP,
        ),
        (
            "kubectl create rolebinding view --clusterrole=view --serviceaccount=default:default",
            "kubectl get configmap go",
            "bitnami/kubectl",
            "kubectl create configmap go",
        ),
    ],
    ids=["ExternalName", "Ingress", "API"],
)
def test_an_indirect_client_is_told(setup, check, image, action):
    c = build_own_cluster().fork()
    c.terminal(setup)
    c.apply(build_pod("client", check, image))
    c.run(30)
    c.terminal(action)
    assert finish(Page(c.show()))[0].subject == CLIENT


@pytest.mark.parametrize(
    ("volume", "is_new"),
    [("hostPath: {path: /tmp/data}", False), ("persistentVolumeClaim: {claimName: data}", True)],
)
def test_the_reader_of_a_shared_volume_is_told(volume, is_new):
    c = build_own_cluster().fork()
    c.apply(CLAIM)
    c.apply(build_pod("client", "cat /data/go", volume=volume))
    c.run(30)
    c.apply(build_pod("writer", "touch /data/go" if is_new else "true", volume=volume))
    if not is_new:
        c.run(10)
        c.kubectl("exec writer -- touch /data/go")
    assert CLIENT in finish(Page(c.show()))[1]
