"""Check and Hint give what the cluster knows before what a task's author has guessed."""

import pytest

from kubelab import learn
from tests.learn.packs.test_hints import enter, open_task

pytestmark = pytest.mark.slow

SET_NDOTS = (
    "kubectl patch deployment client -p "
    """'{"spec":{"template":{"spec":{"dnsConfig":{"options":[{"name":"ndots","value":"2"}]}}}}}'"""
)
DRAIN = "kubectl drain node-1 --ignore-daemonsets --timeout=10s"
TASK = """\
kind: Task
title: Answer on another port
text: Make web answer on port 81.
start:
  nodes: 1
  do: |
    kubectl create namespace shop
    kubectl create deployment web --image=nginx -n shop
    kubectl expose deployment web --port=80 -n shop
    kubectl run client --image=kubelab/http:1
    settle
checks:
- that: web answers on port 81
  curl: http://web.shop:81
  from: client
  gives: 200
  report: service web -n shop {.spec.ports[0].port}
  hint: The port is wrong.
"""


@pytest.fixture(autouse=True)
def no_widgets(monkeypatch):
    monkeypatch.setenv("KUBELAB_STILL", "1")


def read_failure(task):
    return next(line for line in enter(task, "check").splitlines() if line.startswith("✗"))


@pytest.mark.parametrize(
    ("line", "loss"),
    [
        ("kubectl delete service api -n shop", "Service shop/api no longer exists"),
        ("kubectl scale deploy coredns -n kube-system --replicas=0", "coredns is scaled to 0"),
        ("kubectl delete service kube-dns -n kube-system", "kube-dns no longer exists"),
        ("kubectl scale deployment client --replicas=0", "Deployment client is scaled to 0"),
    ],
)
def test_a_correct_setting_is_not_blamed_for_a_loss(line, loss):
    task = learn.challenge("dns/fewer-queries")
    enter(task, f"{SET_NDOTS}; {line}")
    for reply in (read_failure(task), enter(task, "hint")):
        assert loss in reply and "ndots" not in reply


@pytest.mark.parametrize(
    ("line", "loss"),
    [
        ("kubectl delete service web -n shop", "Service shop/web no longer exists"),
        ("kubectl delete deployment web -n shop", "Deployment shop/web no longer exists"),
        ("kubectl scale deployment web -n shop --replicas=0", "shop/web is scaled to 0"),
        ("kubectl delete pod client", "client no longer exists"),
    ],
)
def test_a_request_names_what_it_has_lost(tmp_path, line, loss):
    task = open_task(tmp_path, TASK)
    enter(task, "kubectl create configmap unrelated; kubectl delete configmap unrelated")
    assert "port 80" in read_failure(task) and "The port is wrong" in enter(task, "hint")
    enter(task, line)
    assert "port 80" not in read_failure(task)
    assert task.get_state()["hints"] == []
    hint = enter(task, "hint")
    assert loss in hint and "The port is wrong" not in hint


def test_a_stopped_coredns_is_named():
    task = learn.challenge("dns/fewer-queries")
    enter(task, f"{SET_NDOTS}; skip 30s")
    for name in [one for one in task.cluster.world.components if one.startswith("coredns/")]:
        task.cluster.faults.stop(name)
    assert "ndots" not in (failure := read_failure(task)) and "CoreDNS" in failure


def test_what_a_task_begins_without_stays_the_learners_to_find(tmp_path):
    broken = "    kubectl scale deployment web -n shop --replicas=0\n    settle\n"
    task = open_task(tmp_path, TASK.replace("    settle\n", broken))
    enter(task, "kubectl create configmap unrelated")
    assert "scaled" not in read_failure(task)
    assert "The port is wrong" in enter(task, "hint")


def test_a_refused_eviction_is_repeated_until_the_learner_moves_on():
    task = learn.challenge("ops-maintenance/empty-node")
    enter(task, f"kubectl uncordon node-2; {DRAIN}; kubectl get pods")
    assert "would violate the pod's disruption budget" in read_failure(task)
    enter(task, "kubectl scale deployment tickets --replicas=3")
    assert "budget" not in read_failure(task)


def test_a_new_pending_pod_is_explained_by_the_cordons():
    task = learn.challenge("ops-maintenance/empty-node")
    enter(task, f"kubectl scale deployment tickets --replicas=3; {DRAIN}")
    assert "node-1 and node-2 are cordoned" in read_failure(task)


def test_hints_go_once_the_task_is_solved(tmp_path):
    task = open_task(tmp_path)
    enter(task, "hint; kubectl create configmap wrong; hint")
    assert len(task.get_state()["hints"]) == 2
    enter(task, "; ".join(f"kubectl create configmap {name}" for name in "abc") + "; check")
    assert task.get_state()["hints"] == []
    enter(task, "kubectl delete configmap a; hint")
    assert task.get_state()["hints"]


@pytest.mark.parametrize(
    ("component", "line"),
    [("kubelet/node-1", "skip 90s"), ("scheduler", "kubectl delete pod -n shop --all; skip 30s")],
)
def test_a_component_that_the_task_has_stopped_is_not_given_away(tmp_path, component, line):
    text = TASK.replace("    settle\n", f"    settle\n    stop {component}\n")
    task = open_task(tmp_path, text)
    enter(task, line)
    assert "is stopped" not in read_failure(task) + enter(task, "hint")


def test_a_component_that_the_learner_has_stopped_is_named(tmp_path):
    task = open_task(tmp_path, TASK)
    task.cluster.faults.stop("kubelet/node-1")
    enter(task, "skip 90s")
    assert "the kubelet on node-1 is stopped" in read_failure(task)


def test_a_workload_that_has_been_replaced_is_not_missed(tmp_path):
    task = open_task(tmp_path, TASK)
    enter(task, "kubectl delete deployment web -n shop")
    enter(task, "kubectl run other -n shop --image=nginx:nope --labels=app=web")
    assert "no longer exists" not in read_failure(task) + enter(task, "hint")


APP_TASK = """\
kind: Task
title: A second worker
text: Scale `worker` to two ready pods.
start:
  nodes: 1
  do: |
    kubectl create configmap settings --from-literal=A=1
    kubectl create configmap spare
    kubectl create deployment worker --image=nginx
    kubectl set env deployment worker --from=configmap/settings
    settle
checks:
- that: worker has two ready pods
  after: skip 20s
  kubectl: get deployment worker -o jsonpath={.status.readyReplicas}
  says: 2
  hint: Scale it.
"""


@pytest.mark.parametrize(
    ("deleted", "replicas", "is_named"),
    [("settings", 2, True), ("spare settings", 2, True), ("spare", 1, False)],
)
def test_a_deleted_object_is_named_only_if_the_check_needs_it(
    tmp_path, deleted, replicas, is_named
):
    task = open_task(tmp_path, APP_TASK)
    enter(task, f"kubectl delete cm {deleted}; kubectl scale deploy worker --replicas={replicas}")
    for reply in (enter(task, "hint"), read_failure(task)):
        assert ("ConfigMap settings no longer exists" in reply) == is_named
        assert "spare" not in reply


def test_a_load_names_its_deleted_service_even_if_more_is_wrong():
    task = learn.challenge("app-autoscaling/rush")
    enter(
        task, "sed -i 's/minReplicas:.*/minReplicas: 2/; s/maxReplicas:.*/maxReplicas: 10/' web/*"
    )
    enter(task, "kubectl delete all --all; kubectl apply -f web/")
    enter(task, "kubectl set resources deployment web --requests=cpu=100m")
    for reply in (read_failure(task), enter(task, "hint")):
        assert "Service web no longer exists" in reply and "request" not in reply


@pytest.mark.sweep
def test_the_access_task_names_a_leftover_binding_and_a_deleted_deployment():
    task = learn.challenge("ops-access/team")
    for flag in ("", "-n sales"):
        enter(task, f"kubectl create rolebinding ben --clusterrole=edit --user=ben {flag}")
    assert "RoleBinding ben in the namespace default gives it. Delete" in read_failure(task)
    enter(task, "kubectl delete rolebinding ben; kubectl create sa dashboard -n sales")
    enter(task, "kubectl delete deployment dashboard -n sales")
    assert "Deployment sales/dashboard no longer exists. Bring it back" in read_failure(task)
    enter(task, "kubectl create rolebinding more --clusterrole=admin --user=ben -n sales")
    assert "RoleBinding more in the namespace sales gives it." in read_failure(task)
