"""`c.what_if` and `kubelab what-if` predict the effects of a change."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from kubelab import Cluster
from kubelab.cli.main import main
from kubelab.tools.oncall import changes
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

SHOP = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway,
         labelSelector: {matchLabels: {app: web}}}
      containers: [{name: a, image: nginx, resources: {requests: {cpu: 900m}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: db}
spec:
  replicas: 3
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: db}}}
      containers: [{name: a, image: nginx, resources: {requests: {cpu: 1}}}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec: {minAvailable: 3, selector: {matchLabels: {app: web}}}
---
{apiVersion: v1, kind: Service, metadata: {name: solo},
 spec: {selector: {app: solo}, ports: [{port: 80}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: solo, labels: {app: solo}},
 spec: {nodeName: node-1, containers: [{name: a, image: nginx}]}}
"""

LARGE = """
{{apiVersion: v1, kind: Pod, metadata: {{name: large}},
 spec: {{containers: [{{name: a, image: nginx, resources: {{requests: {{cpu: {cpu}}}}}}}]}}}}
"""


@pytest.fixture(scope="module")
def cluster() -> Cluster:
    """Three nodes with a bare pod, a workload that must not shrink and one that needs all nodes."""
    made = Cluster(nodes=3)
    made.settle()
    made.apply(SHOP)
    made.run(30)
    return made


def test_drain_reports_blocked_and_unschedulable_pods(cluster: Cluster) -> None:
    before = cluster.kubectl("get pods -o wide")
    found = changes.simulate_change(cluster, "drain", ["node-1"])
    assert [(one.budget, len(one.pods), one.needs, one.has) for one in found.blocked] == [
        ("default/web", 1, 3, 3)
    ]
    assert [(one.owner, len(one.pods)) for one in found.waiting] == [("default/db", 1)]
    assert found.lost == ("default/solo",)
    assert found.unserved == ("default/solo",)
    assert cluster.kubectl("get pods -o wide") == before


def test_node_loss_reports_when_pods_are_replaced(cluster: Cluster) -> None:
    found = changes.simulate_change(cluster, "lose", ["node-2"])
    assert found.moved["default/web"] == 1
    assert 300 <= found.last_seconds <= 360
    assert not found.blocked
    assert "after 5 minutes" in found.text()


def test_custom_change_function_is_simulated(cluster: Cluster) -> None:
    grown = cluster.fork()
    grown.apply(LARGE.format(cpu="2900m"))
    grown.settle()
    found = grown.what_if(lambda fork: fork.add_nodes(1), seconds=60)
    assert found.started == ("default/large",)
    with pytest.raises(TypeError, match="must be a function that takes a cluster"):
        cluster.what_if("drain")  # type: ignore[arg-type]


def test_stalled_rollout_is_reported(cluster: Cluster) -> None:
    found = changes.simulate_change(cluster, "scale", ["deploy/db=5"])
    assert "has 3 of 5 pods ready" in found.text()
    assert "would break an anti-affinity rule" in found.text()


def test_capacity_estimate_is_exact(cluster: Cluster) -> None:
    fits = changes.simulate_change(cluster, "fit", ["deploy/web"]).numbers["fit"]
    for more, ready in ((0, True), (1, False)):
        twin = cluster.fork()
        twin.kubectl(f"scale deployment web --replicas={3 + fits + more}")
        twin.settle()
        bound = [bool(p["spec"].get("nodeName")) for p in twin.list("Pod", "default", "app=web")]
        assert all(bound) == ready
        assert len(bound) == 3 + fits + more


def test_effects_of_other_requests_and_weights_are_predicted(cluster: Cluster) -> None:
    twin = cluster.fork()
    twin.apply(LARGE.format(cpu="5"))
    twin.settle()
    assert changes.simulate_change(twin, "requests", ["cpu=30%"]).numbers["started"] == [
        "default/large"
    ]
    assert changes.simulate_change(twin, "requests", ["cpu=90%"]).numbers["started"] == []
    found = changes.simulate_change(twin, "weights", ["NodeResourcesFit=5"])
    assert 0 <= len(found.numbers["elsewhere"]) <= found.numbers["looked"]


@pytest.mark.parametrize("encoding", mark_others(["utf-8", "utf-8-sig", "utf-16"], "sweep", keep=1))
def test_manifests_are_applied_as_kubectl_would(cluster: Cluster, tmp_path: Path, encoding) -> None:
    """Manifests load from a file in any encoding or from a folder, into the intended namespace."""
    (tmp_path / "large.yaml").write_text(LARGE.format(cpu="9"), encoding, newline="\r\n")
    (tmp_path / "README.md").write_text("Not a manifest.")
    for path in (tmp_path, tmp_path / "large.yaml"):
        found = changes.simulate_change(cluster, "apply", [str(path)], "kube-public")
        assert found.text().startswith("kube-public/large has been Pending")
        assert "cannot be scheduled" not in found.text()


def test_pods_preempted_by_a_rollout_are_reported(cluster: Cluster, tmp_path: Path) -> None:
    urgent = LARGE.format(cpu="3500m").replace("spec: {", "spec: {priorityClassName: high, ")
    high = "apiVersion: scheduling.k8s.io/v1\nkind: PriorityClass\nmetadata: {name: high}\nvalue: 9"
    (tmp_path / "urgent.yaml").write_text(f"{high}\n---{urgent}")
    text = changes.simulate_change(cluster, "apply", [str(tmp_path)]).text()
    assert "1 pod cannot be scheduled:\n  1 pod from default/db" in text


def test_another_schedulers_pods_are_not_counted(cluster: Cluster) -> None:
    twin = cluster.fork()
    twin.apply(LARGE.format(cpu="1").replace("spec: {", "spec: {schedulerName: volcano, "))
    with pytest.raises(ValueError, match="default/large uses the scheduler volcano"):
        changes.simulate_change(twin, "fit", ["large"])


WRONG = [
    ("drain nosuch", 'nodes "nosuch" not found'),
    ("lose zone=x", "no node has the label topology.kubernetes.io/zone=x"),
    ("add many", "expected a non-negative integer"),
    ("scale deploy/web", "expected NAME=VALUE"),
    ("requests cpu=2", "expected a percentage"),
    ("weights Nosuch=1", "Nosuch"),
    ("apply nosuch.yaml", "No such file"),
    ("fit svc/solo", "default/solo is a Service; expected a pod"),
    ("fit deploy/nosuch", 'deployments.apps "nosuch" not found'),
]


def test_command_reads_a_dump_and_prints_text_or_json(
    cluster: Cluster, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    file = str(tmp_path / "dump.json")
    kinds = "nodes,pods,ns,deploy,rs,sc,pdb,svc,sa,cm,priorityclasses"
    Path(file).write_text(cluster.kubectl(f"get {kinds} -A -o json"))
    assert main(["what-if", "drain", "node-1", "--from", file]) == 0
    assert "default/web blocks 1 pod (requires 3 healthy pods, has 3)" in capsys.readouterr().out
    assert main(["what-if", "fit", "deploy/web", "--from", file, "-o", "json"]) == 0
    assert json.loads(capsys.readouterr().out)["fit"] > 3
    for words, said in WRONG:
        assert main(["what-if", *words.split(), "--from", file]) == 1, words
        error = capsys.readouterr().err
        assert said in error
        assert error.count("\n") == 1


def test_report_lists_every_reason_why_a_pod_cannot_be_scheduled() -> None:
    c = Cluster(nodes=4, dns=False)
    c.settle()
    c.kubectl("label nodes node-1 node-2 node-3 disk=ssd")
    c.kubectl("cordon node-1")
    c.kubectl("taint nodes node-2 dedicated=batch:NoSchedule")
    container = {"name": "main", "image": "nginx", "resources": {"requests": {"cpu": "64"}}}
    spec = {"nodeSelector": {"disk": "ssd"}, "containers": [container]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "big"}, "spec": spec}
    text = c.what_if(lambda fork: fork.apply(pod), seconds=10).text()
    assert text.count("\n    1 node ") == 4, text


def test_a_blocked_eviction_does_not_delay_the_rest_of_a_drain():
    c = Cluster(nodes=2)
    c.settle()
    c.kubectl("cordon node-2")
    for name in ("a", "b", "c"):
        c.kubectl(f"create deployment {name} --image=nginx")
    for name in ("a", "b"):
        c.kubectl(f"create pdb {name} --selector=app={name} --min-available=1")
    c.settle()
    c.kubectl("uncordon node-2")
    start = c.now
    output = c.terminal("kubectl drain node-1 --timeout=60s")
    assert output.status == 1
    assert (c.now - start).total_seconds() < 80
    (moved,) = c.list("Pod", selector="app=c")
    assert moved["spec"]["nodeName"] == "node-2"
    assert moved["metadata"]["creationTimestamp"] < "2026-01-01T00:00:30Z"


@pytest.mark.sweep
def test_what_if_names_the_services_that_are_down_until_their_pod_is_replaced():
    c = Cluster(nodes=2, dns=False)
    for name, replicas in (("pair", 2), ("single", 1)):
        c.kubectl(f"create deployment {name} --image=nginx --replicas={replicas}")
        c.kubectl(f"expose deployment {name} --port=80")
        c.settle()
    node = c.list("Pod", selector="app=single")[0]["spec"]["nodeName"]
    outcome = c.what_if(lambda fork: fork.faults.stop_node(node))
    assert (outcome.interrupted, outcome.unserved) == (("default/single",), ())
    assert "temporarily have no ready endpoints: default/single." in outcome.text()
    assert not c.what_if(lambda fork: fork.faults.stop_node(node), 90).interrupted
    assert not c.what_if(lambda fork: fork.kubectl("rollout restart deploy"), 30).interrupted


def test_a_blocked_drain_times_out_with_the_words_of_kubectl():
    """The expected text is that of kubectl 1.34 against a served cluster."""
    c = Cluster(nodes=1, dns=False)
    c.kubectl("create deployment web --image=nginx")
    c.kubectl("create pdb web --selector=app=web --min-available=1")
    c.settle()
    name = c.list("Pod")[0]["metadata"]["name"]
    output = c.terminal("kubectl drain node-1 --timeout=8s")
    error = f'error when evicting pods/"{name}" -n "default": global timeout reached: 8s'
    assert output.status == 1
    assert (output.count("evicting pod default/"), output.count("will retry after 5s")) == (3, 2)
    assert output.splitlines()[-6:] == [
        f'There are pending pods in node "node-1" when an error occurred: {error}',
        f"pod/{name}",
        f'error: unable to drain node "node-1" due to error: {error}, continuing command...',
        "There are pending nodes to be drained:",
        " node-1",
        error,
    ]


def test_a_drain_fails_if_its_pods_do_not_terminate():
    c = Cluster(nodes=1, dns=False)
    c.kubectl("create deployment web --image=nginx --replicas=3")
    c.settle()
    c.faults.stop_node("node-1")
    outcome = c.what_if(lambda fork: fork.kubectl("drain node-1 --timeout=20s"), seconds=5)
    assert outcome.waiting
    start = c.now
    output = c.terminal("kubectl drain node-1 --timeout=20s")
    assert output.status == 1 and "node-1 drained" not in output
    reasons = output.partition("There are pending nodes to be drained:")[2]
    assert reasons.count("to terminate: context deadline exceeded") == 3
    assert (c.now - start).total_seconds() < 30
