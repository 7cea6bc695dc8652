"""A second scheduler that runs from the kube-scheduler image."""

import pytest

from kubelab import Cluster

MANIFEST = """
apiVersion: v1
kind: ConfigMap
metadata: {name: second}
data:
  config: |
    apiVersion: kubescheduler.config.k8s.io/v1
    kind: KubeSchedulerConfiguration
    profiles: [{schedulerName: second}]
    leaderElection: {leaderElect: false}
---
apiVersion: v1
kind: Pod
metadata: {name: second}
spec:
  containers:
  - name: scheduler
    image: registry.k8s.io/kube-scheduler:v1.36.2
    command: [/usr/local/bin/kube-scheduler, --config, /etc/second/config]
    readinessProbe: {httpGet: {path: /healthz, port: 10259, scheme: HTTPS}}
    volumeMounts: [{name: config, mountPath: /etc/second}]
  volumes: [{name: config, configMap: {name: second}}]
"""


@pytest.fixture
def c():
    c = Cluster(nodes=1)
    c.settle()
    return c


def grant(c, *roles):
    for role in roles or ("system:kube-scheduler", "system:volume-scheduler"):
        subject = "--serviceaccount=default:default"
        c.kubectl(f"create clusterrolebinding second-{role} --clusterrole={role} {subject}")


def is_scheduled(c, name):
    c.kubectl(f"""run {name} --image=nginx --overrides='{{"spec":{{"schedulerName":"second"}}}}'""")
    c.run(40)
    return "nodeName" in c.get("Pod", name)["spec"]


def test_it_schedules_while_it_runs_and_has_permissions(c, tmp_path):
    c.apply(MANIFEST)
    assert not is_scheduled(c, "a")
    assert c.settle()
    assert "cannot list resource" in str(c.kubectl("logs second"))
    grant(c)
    assert is_scheduled(c, "b")
    assert c.scheduler.explain("a").node == "node-1"
    assert "scheduler second" in str(c.why("pod/b"))
    assert "1/1" in str(c.kubectl("get pod second"))
    c = Cluster.open(c.save(tmp_path / "c.kubelab").path).fork()
    assert is_scheduled(c, "c")
    c.kubectl("delete pod second")
    assert not is_scheduled(c, "d")


@pytest.mark.parametrize(("lease", "expected"), [("kube-scheduler", False), ("own", True)])
def test_it_needs_a_lease_of_its_own(c, lease, expected):
    grant(c, "cluster-admin")
    c.apply(MANIFEST.replace("leaderElect: false", f"resourceName: {lease}"))
    assert is_scheduled(c, "a") is expected
    assert c.scheduler.component().name == "scheduler"
    assert c.settle()


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("--config,", "--scheduler-name,", "unknown flag: --scheduler-name"),
        ("second/config]", "nothing]", "open /etc/nothing: no such file"),
        ("{leaderElect: false}", "3", "wrong type"),
    ],
)
def test_mistakes_end_the_container(c, old, new, message):
    c.apply(MANIFEST.replace(old, new))
    c.run(20)
    assert message in str(c.kubectl("logs second"))
    assert c.get("Pod", "second")["status"]["containerStatuses"][0]["restartCount"]
