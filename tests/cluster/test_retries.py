"""`settle` waits for a kubelet's retry once what a pod lacked is there."""

import pytest

from tests.support.boots import fork_settled

pytestmark = pytest.mark.slow
KEY = {"name": "db", "key": "password"}
CREATE = "create secret generic db --from-literal=password=x"
# The fields of the container and of the pod.
NEEDS = {
    "env": ({"env": [{"name": "P", "valueFrom": {"secretKeyRef": KEY}}]}, {}),
    "volume": (
        {"volumeMounts": [{"name": "v", "mountPath": "/v"}]},
        {"volumes": [{"name": "v", "secret": {"secretName": "db"}}]},
    ),
    "pull": ({"image": "registry.example.com/app:1"}, {"imagePullSecrets": [{"name": "db"}]}),
}


def start(need):
    c, (container, spec) = fork_settled(nodes=1), NEEDS[need]
    if need == "pull":
        c.add_private_registry("registry.example.com", "ada", "secret")
        c.add_image(container["image"], "{ports: [80]}")
    spec = {"containers": [{"name": "app", "image": "nginx", **container}], **spec}
    c.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "app"}, "spec": spec})
    assert c.settle()
    return c


def is_running(c):
    return "1/1     Running" in c.kubectl("get pod app")


@pytest.mark.parametrize("waited", [0, 93, 260])
@pytest.mark.parametrize("need", NEEDS)
def test_a_pod_runs_after_its_secret_is_created(need, waited):
    c = start(need)
    c.run(waited, quick=True)
    login = "--docker-server=registry.example.com --docker-username=ada --docker-password=secret"
    c.kubectl(f"create secret docker-registry db {login}" if need == "pull" else CREATE)
    assert c.settle() and is_running(c)


def test_a_hopeless_pod_settles_until_its_key_appears():
    c = start("env")
    c.kubectl(CREATE.replace("password", "other"))
    assert c.settle() and not is_running(c)
    before = c.now
    assert c.settle() and c.now == before
    c.kubectl(["patch", "secret", "db", "-p", '{"stringData": {"password": "x"}}'])
    assert not c.fork().settle(0.5)
    assert c.settle() and is_running(c)


def test_a_task_keeps_the_timing_of_its_recorded_attempts():
    c = start("env")
    c.history.awaits_retries = False
    c.kubectl(CREATE)
    for fork in (c.fork(), c.fork(len(c.trace) - 1)):
        assert fork.settle() and not is_running(fork)


def test_a_mount_that_fails_for_good_settles_although_its_secret_changes():
    c = start("volume")
    c.kubectl("delete pod app")
    container, _ = NEEDS["volume"]
    volume = {"name": "v", "secret": {"secretName": "db", "items": [{"key": "no", "path": "no"}]}}
    spec = {"containers": [{"name": "app", "image": "nginx", **container}], "volumes": [volume]}
    c.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "app"}, "spec": spec})
    c.settle()
    c.kubectl(CREATE)
    assert c.settle() and not is_running(c)
    before = c.now
    assert c.settle() and c.now == before


CLAIM = {
    "apiVersion": "v1",
    "kind": "PersistentVolumeClaim",
    "metadata": {"name": "db"},
    "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
}
CONFIG_MAP = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "db"}}
MOUNT, _ = NEEDS["volume"]
OTHER_NEEDS = {
    "envFrom": ({"envFrom": [{"configMapRef": {"name": "db"}}]}, {}),
    "configMap": (MOUNT, {"volumes": [{"name": "v", "configMap": {"name": "db"}}]}),
    "claim": (MOUNT, {"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "db"}}]}),
}


@pytest.mark.parametrize("node", ["", "node-1"])
@pytest.mark.parametrize("need", OTHER_NEEDS)
def test_a_pod_runs_after_its_config_map_or_claim_is_created(need, node):
    c, (container, spec) = fork_settled(nodes=1), OTHER_NEEDS[need]
    spec = {"containers": [{"name": "app", "image": "nginx", **container}], **spec}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "app"}}
    c.apply(pod | {"spec": spec | {"nodeName": node}})
    c.run(200, quick=True)
    assert c.settle() and not is_running(c)
    if need == "claim":
        # A pod that bypasses the scheduler needs a volume that is bound without it.
        volume = {"capacity": {"storage": "1Gi"}, "hostPath": {"path": "/db"}}
        volume |= {"accessModes": ["ReadWriteOnce"]}
        c.apply(CLAIM | {"kind": "PersistentVolume", "spec": volume})
        c.apply(CLAIM | {"spec": CLAIM["spec"] | {"storageClassName": ""}})
    else:
        c.apply(CONFIG_MAP)
    assert c.settle() and is_running(c)
