"""An explanation goes on to the setting that the user has to change."""

import pytest

from kubelab import Cluster, views

STATEFUL_SET = """
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: till}
spec:
  serviceName: till
  selector: {matchLabels: {app: peers}}
  template:
    metadata: {labels: {app: peers}}
    spec: {containers: [{name: main, image: "nginx:1.27"}]}
"""
LIMIT_RANGE = """
apiVersion: v1
kind: LimitRange
metadata: {name: defaults}
spec: {limits: [{type: Container, default: {cpu: 100}}]}
"""


@pytest.fixture(scope="module")
def start():
    c = Cluster(nodes=1)
    c.apply(STATEFUL_SET)
    c.kubectl("create service clusterip peers --clusterip=None --tcp=80")
    c.kubectl("create service externalname far --external-name=192.0.2.7")
    c.kubectl("run client --image=busybox -l app=peers -- sleep infinity")
    c.settle()
    return c


@pytest.mark.parametrize(
    ("name", "words"),
    [
        ("till-0.peers", "has serviceName: till, but this name needs peers"),
        ("client.peers", "needs hostname: client and subdomain: peers"),
        ("far", "is an IP address, but must be a name"),
    ],
)
def test_a_failed_lookup_names_the_setting(start, name, words):
    c = start.fork()
    c.terminal(f"kubectl exec client -- wget -qO- http://{name}/")
    view = views.dashboard(c)
    view.end()
    assert words in str(view.state())


def test_a_pending_pod_is_told_that_its_request_is_a_default(start):
    c = start.fork()
    c.apply(LIMIT_RANGE)
    c.kubectl("create deployment big --image=nginx")
    c.run(5)
    assert "A LimitRange set the cpu request for container nginx." in str(c.diagnose("deploy/big"))
    c.kubectl("scale deployment big --replicas=0")
    c.kubectl("set resources deployment big --requests=cpu=90")
    c.run(5)
    c.kubectl("scale deployment big --replicas=1")
    c.run(5)
    answer = str(c.diagnose("deploy/big"))
    assert "requests 90 cpu" in answer and "A LimitRange set" not in answer


def test_a_pod_whose_template_has_been_repaired_needs_deleting(start):
    c = start.fork()
    c.kubectl("set image sts/till main=nginx:1.277")
    c.run(30)
    assert "Check the image name" in str(c.diagnose("sts/till"))
    c.kubectl("rollout undo sts/till")
    c.run(30)
    for what in ("sts/till", "pod/till-0"):
        answer = str(c.diagnose(what))
        assert "kubectl delete pod till-0" in answer and "Check the image name" not in answer
    c.kubectl("delete pod till-0")
    c.run(30)
    assert c.get("StatefulSet", "till")["status"]["readyReplicas"] == 1
