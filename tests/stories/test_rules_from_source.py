"""Rules that the recorded control plane cannot judge, with the values of Kubernetes 1.37's source.

They are either newer than the recordings, or belong to the kubelet.
"""

import pytest

from tests.support.boots import fork_settled

WRITER = {
    "name": "writer",
    "image": "busybox",
    "command": ["sh", "-c", "dd if=/dev/zero of=/tmp/f bs=1M count=3; sleep 60"],
    "resources": {"limits": {"ephemeral-storage": "1Mi"}},
}
NGINX = {"name": "c", "image": "nginx"}


def pod(name="a", **spec):
    spec = {"containers": [NGINX], **spec}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}


def stateful_set(strategy, **spec):
    labels = {"app": "s"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [NGINX], **spec}}
    spec = {"replicas": 2, "selector": {"matchLabels": labels}, "template": template}
    return {
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": {"name": "s"},
        "spec": {**spec, "updateStrategy": {"type": strategy}},
    }


@pytest.fixture
def c():
    return fork_settled(nodes=1)


@pytest.mark.parametrize("name", ["tcp_notsent_lowat", "tcp_slow_start_after_idle"])
def test_the_new_sysctls_are_safe_unless_a_policy_pins_an_older_version(c, name):
    context = {"sysctls": [{"name": f"net.ipv4.{name}", "value": "1"}]}
    c.kubectl("label namespace default pod-security.kubernetes.io/enforce=baseline")
    c.apply(pod(securityContext=context))
    assert c.run_until("pod/a condition=Ready")
    c.kubectl("label namespace default pod-security.kubernetes.io/enforce-version=v1.36")
    answer = c.request("POST", "/api/v1/namespaces/default/pods", pod("b", securityContext=context))
    assert f"forbidden sysctls (net.ipv4.{name})" in answer.message


def test_an_on_delete_update_completes_when_every_pod_is_replaced(c):
    c.apply(stateful_set("OnDelete"))
    c.settle()
    c.kubectl("set image statefulset/s c=httpd")
    is_complete = []
    for name in ("s-0", "s-1"):
        c.kubectl(f"delete pod {name}")
        c.settle()
        status = c.get("StatefulSet", "s")["status"]
        is_complete.append(status["currentRevision"] == status["updateRevision"])
    assert is_complete == [False, True]
    assert status["currentReplicas"] == 2


def test_an_update_without_a_partition_replaces_pods_that_vanish_at_once(c):
    c.apply(stateful_set("RollingUpdate", terminationGracePeriodSeconds=0))
    c.settle()
    c.kubectl("set image statefulset/s c=httpd")
    c.run(60)
    assert [one["spec"]["containers"][0]["image"] for one in c.list("Pod", "default")] == [
        "httpd"
    ] * 2
    deletions = [one for one in c.list("Event", "default") if one["reason"] == "SuccessfulDelete"]
    assert [one["count"] for one in deletions] == [1, 1]


@pytest.mark.parametrize("is_sidecar", [True, False])
def test_the_storage_limit_of_an_init_container_counts_only_for_a_sidecar(c, is_sidecar):
    c.apply(pod(initContainers=[{**WRITER, "restartPolicy": "Always"} if is_sidecar else WRITER]))
    c.run(40)
    text = 'Container writer exceeded its local ephemeral storage limit "1Mi". '
    assert c.get("Pod", "a")["status"].get("message") == (text if is_sidecar else None)


def test_a_node_reports_its_disk_as_a_decimal_number(c):
    status = c.get("Node", "node-1")["status"]
    assert status["capacity"]["ephemeral-storage"] == "107374182400"
    assert status["allocatable"]["ephemeral-storage"] == "107374182400"


@pytest.mark.parametrize("read_only", [True, False])
def test_a_read_only_claim_is_mounted_read_only(c, read_only):
    storage = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
    volume = {**storage, "capacity": {"storage": "1Gi"}, "hostPath": {"path": "/data"}}
    claim = {**storage, "resources": {"requests": {"storage": "1Gi"}}}
    for kind, spec in (("PersistentVolume", volume), ("PersistentVolumeClaim", claim)):
        c.apply({"apiVersion": "v1", "kind": kind, "metadata": {"name": "data"}, "spec": spec})
    container = {**NGINX, "volumeMounts": [{"name": "v", "mountPath": "/data"}]}
    source = {"claimName": "data", "readOnly": read_only}
    c.apply(pod(containers=[container], volumes=[{"name": "v", "persistentVolumeClaim": source}]))
    assert c.run_until("pod/a condition=Ready")
    output = str(c.kubectl("exec a -- sh -c 'touch /data/f 2>&1; true'"))
    assert ("Read-only file system" in output) == read_only


@pytest.mark.slow
def test_a_quota_follows_a_definition_that_is_deleted_and_created_again(c):
    """The garbage collector, which shares the informer, must still see the objects."""
    schema = {"openAPIV3Schema": {"type": "object"}}
    definition = {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "pods.example.com"},
        "spec": {
            "group": "example.com",
            "scope": "Namespaced",
            "names": {"kind": "Pod", "plural": "pods"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
        },
    }
    path = "/apis/example.com/v1/namespaces/default/pods"
    c.kubectl("create quota q --hard=count/pods.example.com=1,pods=0")
    for _ in range(2):
        c.apply(definition)
        c.run(6)
        c.kubectl("create configmap owner")
        uid = c.get("ConfigMap", "owner")["metadata"]["uid"]
        owners = [{"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": uid}]
        head = {"apiVersion": "example.com/v1", "kind": "Pod"}
        bodies = [{**head, "metadata": {"name": name, "ownerReferences": owners}} for name in "ab"]
        assert [c.request("POST", path, body).status for body in bodies] == [201, 403]
        used = []
        for command in ("get quota", "delete configmap owner", "delete crd pods.example.com"):
            c.kubectl(command)
            c.run(6)
            used.append(c.get("ResourceQuota", "q")["status"]["used"].get("count/pods.example.com"))
        assert used == ["1", "0", None]
