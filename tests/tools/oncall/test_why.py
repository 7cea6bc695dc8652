"""`c.diagnose` and `kubelab why` explain every kind of problem."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from kubelab import Cluster
from kubelab.api.errors import ApiError
from kubelab.cli.main import main

TROUBLES = """
{apiVersion: v1, kind: Pod, metadata: {name: image},
 spec: {containers: [{name: a, image: ngnix}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: crash},
 spec: {containers: [{name: a, image: busybox, command: [sh, -c, exit 3]}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: secret},
 spec: {containers: [{name: a, image: nginx, envFrom: [{secretRef: {name: nosuch}}]}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: volume},
 spec: {volumes: [{name: d, secret: {secretName: nosuch}}],
        containers: [{name: a, image: nginx, volumeMounts: [{name: d, mountPath: /d}]}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: unready},
 spec: {containers: [{name: a, image: nginx,
                      readinessProbe: {httpGet: {path: /nosuch, port: 80}}}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: good, labels: {app: good}},
 spec: {containers: [{name: a, image: nginx}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: done},
 spec: {restartPolicy: Never, containers: [{name: a, image: busybox, command: [sh, -c, exit 0]}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: failed},
 spec: {restartPolicy: Never, containers: [{name: a, image: busybox, command: [sh, -c, exit 4]}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: other},
 spec: {schedulerName: volcano, containers: [{name: a, image: nginx}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: gate},
 spec: {schedulingGates: [{name: x.y/z}], containers: [{name: a, image: nginx}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: stay, finalizers: [x.y/z]},
 spec: {containers: [{name: a, image: nginx}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: large},
 spec: {containers: [{name: a, image: nginx, resources: {requests: {cpu: 5}}}]}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: tight}}
---
{apiVersion: v1, kind: ResourceQuota, metadata: {name: compute, namespace: tight},
 spec: {hard: {requests.cpu: "1"}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: many, namespace: tight}
spec:
  replicas: 4
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: a, image: nginx, resources: {requests: {cpu: 400m}}}]}
---
{apiVersion: v1, kind: Service, metadata: {name: astray},
 spec: {selector: {app: goode}, ports: [{port: 80}]}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: gold},
 spec: {accessModes: [ReadWriteOnce], storageClassName: gold,
        resources: {requests: {storage: 1Gi}}}}
"""

ANSWERS = [
    ("image", "ImagePullBackOff", "ngnix cannot be pulled"),
    ("crash", "CrashLoopBackOff", "with code 3"),
    ("secret", "CreateContainerConfigError", 'secret "nosuch" not found'),
    ("volume", "ContainerCreating", 'cannot mount volume d: secret "nosuch" not found'),
    ("unready", "NotReady", "HTTP probe failed with statuscode: 404"),
    ("good", "Healthy", "Also, Service astray has no endpoints"),
    ("done", "Succeeded", "has completed"),
    ("failed", "Failed", "with code 4"),
    ("other", "OtherScheduler", "uses the scheduler volcano"),
    ("gate", "SchedulingGated", "remove the scheduling gate x.y/z"),
    ("stay", "Terminating", "while it has the finalizer x.y/z"),
    ("large", "Unschedulable", "cpu instead of 5"),
    ("default/large", "Unschedulable", "3 nodes have no room for the requested 5 CPU (at most 4"),
    ("deployment/tight/many", "Degraded", "raise the quota compute to requests.cpu=1600m"),
    ("svc/astray", "NoPods", "pod good has app=good"),
    ("pvc/gold", "NoClass", "Available StorageClasses: standard"),
    ("node/node-1", "Healthy", "accepts new pods"),
]


@pytest.fixture(scope="module")
def cluster() -> Cluster:
    """A cluster with one problem of each kind."""
    made = Cluster(nodes=3)
    made.settle()
    made.apply(TROUBLES)
    made.run(90)
    made.delete("pod", "stay")
    made.run(40)
    return made


@pytest.mark.parametrize(("what", "state", "words"), ANSWERS)
def test_each_problem_gets_its_diagnosis(
    cluster: Cluster, what: str, state: str, words: str
) -> None:
    before = len(cluster.trace)
    found = cluster.diagnose(what)
    assert found.state == state
    assert words in found.text()
    assert len(cluster.trace) == before


def test_diagnosis_names_an_unreachable_node(cluster: Cluster) -> None:
    twin = cluster.fork()
    node = twin.get("pod", "good")["spec"]["nodeName"]
    twin.faults.stop_node(node)
    twin.run(100)
    assert twin.diagnose("good").state == "NodeLost"
    assert twin.diagnose(f"node/{node}").state == "NotReady"


@pytest.mark.parametrize(("host", "state"), [("127.0.0.1", "Degraded"), ("0.0.0.0", "Healthy")])
def test_a_service_cannot_reach_a_server_on_loopback(host: str, state: str) -> None:
    c = Cluster(nodes=1)
    c.kubectl(f"run api --image=python:3.12 --command -- python -m http.server --bind {host}")
    c.kubectl("expose pod api --port=8000")
    c.run(60)
    found = c.diagnose("svc/api")
    assert found.state == state
    assert ("only at its loopback address" in found.text()) == (state == "Degraded")


def test_unknown_name_gets_the_api_server_error(cluster: Cluster) -> None:
    with pytest.raises(ApiError, match='pods "nosuch" not found'):
        cluster.diagnose("nosuch")
    with pytest.raises(ApiError, match='the server doesn\'t have a resource type "foo"'):
        cluster.diagnose("foo/bar")


def test_command_reads_a_dump_and_prints_text_or_json(
    cluster: Cluster, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    file = str(tmp_path / "dump.json")
    kinds = "nodes,pods,ns,deploy,rs,sc,pvc,quota,sa,cm,priorityclasses"
    Path(file).write_text(cluster.kubectl(f"get {kinds} -A -o json"))
    assert main(["why", "large", "--from", file]) == 0
    assert "cpu instead of 5" in capsys.readouterr().out
    assert main(["why", "default/large", "--from", file, "-o", "json"]) == 0
    answer = json.loads(capsys.readouterr().out)
    assert answer["state"] == "Unschedulable"
    assert answer["remedies"][0]["command"].startswith("kubectl ")
    assert main(["why", "nosuch", "--from", file]) == 1
    assert capsys.readouterr().err == 'Error from server (NotFound): pods "nosuch" not found\n'
    assert main(["why", "large", "--from", str(tmp_path / "nosuch.json")]) == 1
    assert "No such file" in capsys.readouterr().err


def test_new_scheduling_reasons_are_not_dated_to_the_first_failure():
    c = Cluster(nodes=0, dns=False)
    c.kubectl("create deployment web --image=nginx --replicas=0")
    c.kubectl("set resources deployment web --requests=cpu=2")
    c.kubectl("scale deployment web --replicas=1")
    c.run(200)
    c.add_nodes(1, cpu=1)
    c.run(30)
    answer = str(c.diagnose("deploy/web"))
    assert "reported the same reasons" in answer
    assert "minutes ago" not in answer


@pytest.fixture
def web():
    c = Cluster(nodes=1)
    c.kubectl("create deployment web --image=nginx --port=80")
    c.kubectl("set resources deployment web --requests=cpu=100m")
    c.kubectl("expose deployment web")
    c.settle()
    return c


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "reason"),
    [
        ("label ns default pod-security.kubernetes.io/enforce=restricted", "violates PodSecurity"),
        ("create quota small --hard=pods=1", "exceeded quota"),
    ],
)
def test_a_rejected_rollout_is_reported_while_the_old_pods_are_ready(web, command, reason):
    web.kubectl(command)
    web.run(2)
    assert web.diagnose("deploy/web").state == "Healthy"
    web.kubectl("rollout restart deployment web")
    web.run(5)
    text = str(web.diagnose("deploy/web"))
    assert "Its rollout is incomplete" in text and reason in text


def test_a_running_init_container_is_named_instead_of_a_started_sidecar(web):
    web.apply("""
    {apiVersion: v1, kind: Pod, metadata: {name: slow}, spec: {
      initContainers: [{name: proxy, image: nginx, restartPolicy: Always},
                       {name: wait, image: busybox, command: [sleep, "999"]}],
      containers: [{name: a, image: redis}]}}""")
    web.run(30)
    text = str(web.diagnose("slow"))
    assert "until its init container wait has finished" in text and "-c wait" in text


def test_a_stuck_stateful_set_names_its_only_limit(web):
    labels, containers = {"app": "db"}, [{"name": "db", "image": "nginx"}]
    spec = {
        "replicas": 3,
        "podManagementPolicy": "Parallel",
        "updateStrategy": {"rollingUpdate": {"maxUnavailable": 2}},
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": {"containers": containers}},
    }
    web.apply(
        {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": spec}
    )
    web.run(20)
    web.kubectl("set image statefulset/db db=nginx:nope")
    web.run(20)
    assert "1 must be available (maxUnavailable is 2)" in str(web.diagnose("statefulset/db"))


def test_an_autoscaler_that_has_scaled_is_healthy(web):
    web.kubectl("autoscale deployment web --max=5 --cpu=100m")
    web.kubectl("annotate pod --all kubelab.io/usage-cpu=150m")
    web.run(90)
    assert "NotScaledToZero" in str(web.kubectl("describe hpa web"))
    assert web.diagnose("hpa/web").state == "Healthy"


def test_an_autoscaler_needs_attention_only_at_its_limit(web):
    web.kubectl("autoscale deployment web --max=2")
    web.run(60)
    assert web.diagnose("hpa/web").state == "Healthy"
    web.kubectl("annotate pod --all kubelab.io/usage-cpu=900m")
    web.run(90)
    assert "ScalingLimited is True" in str(web.diagnose("hpa/web"))


@pytest.mark.parametrize(
    ("app", "side", "is_named"),
    [("web", "Ingress", True), ("web", "Egress", False), ("db", "Ingress", False)],
)
def test_a_service_names_the_policies_that_isolate_its_pods(web, app, side, is_named):
    spec = {"podSelector": {"matchLabels": {"app": app}}, "policyTypes": [side]}
    kind = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy"}
    web.apply({**kind, "metadata": {"name": "deny"}, "spec": spec})
    assert ("NetworkPolicy deny" in str(web.diagnose("svc/web"))) == is_named


@pytest.mark.slow
def test_diagnosis_of_ready_pods_reports_recent_restarts() -> None:
    c = Cluster(nodes=1)
    c.kubectl("create deployment web --image=nginx")
    probe = {"httpGet": {"path": "/", "port": 80}, "failureThreshold": 1}
    spec = {"containers": [{"name": "nginx", "livenessProbe": probe}]}
    c.kubectl(f"patch deployment web -p '{json.dumps({'spec': {'template': {'spec': spec}}})}'")
    c.run(30)
    c.kubectl("exec deployment/web -- rm /usr/share/nginx/html/index.html")
    c.run(60)
    names = ("deployment/web", c.list("Pod", "default")[0]["metadata"]["name"])
    for name in names:
        text = c.diagnose(name).text()
        assert "1 container restarted in the last 10 minutes" in text
        assert "failed liveness probe" in text
        assert "No problems found" not in text
    c.run(600)
    assert all("No problems found" in c.diagnose(name).text() for name in names)
