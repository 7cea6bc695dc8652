"""`what_if` has an effect if a change does harm that an unchanged fork is spared, and only then."""

import json
import random
from functools import cache

import pytest

from kubelab.api.errors import ApiError
from kubelab.tools.oncall import changes
from tests.support.boots import fork_settled
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

APPS = (("default", "web"), ("default", "api"), ("shop", "cart"))
HOOK = {
    "apiVersion": "admissionregistration.k8s.io/v1",
    "kind": "ValidatingWebhookConfiguration",
    "metadata": {"name": "down"},
    "webhooks": [
        {
            "name": "down.example.com",
            "admissionReviewVersions": ["v1"],
            "sideEffects": "None",
            "clientConfig": {"service": {"namespace": "default", "name": "missing"}},
            "rules": [
                {"apiGroups": [""], "apiVersions": ["*"], "operations": ["*"], "resources": ["*"]}
            ],
        }
    ],
}


@cache
def build(is_failing):
    """Return three apps and a bare pod. If `is_failing`, a node has just lost power."""
    if is_failing:
        c = build(False).fork()
        c.faults.stop_node(c.get("pod/solo")["spec"]["nodeName"])
        c.run(55)
        return c
    c = fork_settled(nodes=3, dns=False)
    c.kubectl("create namespace shop")
    for namespace, name in APPS:
        c.kubectl(f"create deployment {name} -n {namespace} --image=nginx --replicas=3")
        c.kubectl(f"expose deployment {name} -n {namespace} --port=80")
    c.kubectl("run solo --image=nginx")
    c.kubectl("create configmap settings")
    c.settle()
    return c


def commands(*lines):
    return lambda fork: [fork.kubectl(line) for line in lines]


def generate_change(seed):
    """Return a change of each type in turn, with a random target."""
    chance = random.Random(seed)
    namespace, name = chance.choice(APPS)
    app, node = f"deployment/{name} -n {namespace}", f"node-{chance.randint(1, 3)}"
    grow = f"scale {app} --replicas={chance.randint(6, 9)}"

    def patch(**spec):
        return commands(f"patch {app} -p '{json.dumps({'spec': {'template': {'spec': spec}}})}'")

    def break_pod(fork):
        pod = chance.choice(fork.list("Pod", namespace, f"app={name}"))["metadata"]["name"]
        fork.kubectl(f"set image pod/{pod} -n {namespace} nginx=nginx:missing")

    def stop(component, then):
        return lambda fork: (fork.faults.stop(component), then(fork))

    choices = (
        commands(f"create quota few -n {namespace} --hard=pods={chance.randint(3, 5)}", grow),
        stop("etcd-1", commands()),
        commands(f"delete service {name} -n {namespace}"),
        break_pod,
        stop("controller-manager", lambda fork: fork.faults.stop_node(node)),
        commands("delete namespace shop --wait=false"),
        stop("apiserver-1", commands()),
        commands(f"delete {app} --cascade={chance.choice(('background', 'orphan'))}"),
        stop("scheduler", commands(grow)),
        stop("controller-manager", commands(grow)),
        lambda fork: fork.apply(HOOK),
        commands("cordon node-1 node-2 node-3", grow),
        commands(f"set serviceaccount {app} missing", grow),
        commands(f"set image {app} nginx=nginx:missing", grow),
        commands(f"set resources {app} --requests=cpu={chance.randint(3, 9)}", grow),
        commands("taint nodes --all closed=yes:NoExecute"),
        lambda fork: fork.faults.partition([node]),
        lambda fork: fork.faults.stop(f"kubelet/{node}"),
        lambda fork: (patch(nodeSelector={"disk": "ssd"})(fork), fork.kubectl(grow)),
        commands(f"create deployment new -n {namespace} --image=busybox -- false"),
    )
    return choices[seed % len(choices)]


def read_harm(c):
    """Count the missing Ready pods and list the names, from the raw objects alone."""
    moment, missing = c.moment(), {}
    for app in moment.list("Deployment"):
        namespace, name = app["metadata"]["namespace"], app["metadata"]["name"]
        ready = sum(
            {"type": "Ready", "status": "True"}.items() <= condition.items()
            for pod in moment.list("Pod", namespace, f"app={name}")
            for condition in pod["status"].get("conditions", ())
        )
        missing[namespace, name] = max(app["spec"]["replicas"] - ready, 0)
    services = {
        (one["metadata"]["namespace"], one["metadata"]["name"]) for one in moment.list("svc")
    }
    try:
        c.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "test"}})
    except (ApiError, TimeoutError):
        return missing, services, False
    return missing, services, True


@cache
def read_unchanged(is_failing, seconds):
    fork = build(is_failing).fork()
    fork.run(seconds)
    return read_harm(fork)


@pytest.mark.parametrize("seed", mark_others(range(60), "sweep", keep=3))
def test_a_harmful_change_has_an_effect(seed):
    is_failing, seconds = seed % 3 == 2, 70
    outcome = build(is_failing).what_if(generate_change(seed), seconds)
    missing, services, writes = read_harm(outcome.cluster)
    usual_missing, usual_services, usual_writes = read_unchanged(is_failing, seconds)
    worse = [app for app, count in missing.items() if count > usual_missing.get(app, 0)]
    unhealthy = {one.about for one in outcome.unhealthy}
    assert unhealthy >= {f"deployment/{namespace}/{name}" for namespace, name in worse}
    gone = [("deployment", *app) for app in usual_missing.keys() - missing.keys()]
    gone += [("service", *service) for service in usual_services - services]
    assert set(outcome.gone) >= set(map("/".join, gone))
    assert ("refuses writes" in outcome.text()) == (usual_writes and not writes)
    is_harmful = worse or gone or writes != usual_writes
    # Only a change to the node that has already failed can be without further harm.
    assert outcome.has_effect if is_harmful else (is_failing or outcome.has_effect)
    assert ("Nothing becomes unhealthy" in outcome.text()) != outcome.has_effect


HARMLESS = (
    "create configmap more",
    "scale deployment web --replicas=5",
    "create job once --image=busybox -- true",
    "create deployment new --image=nginx --replicas=2",
    "label deployment web tier=front",
    "annotate pod solo note=yes",
    "create namespace team",
    "create quota roomy --hard=pods=50",
    "expose deployment web --name=second --port=80",
    "delete events --all",
)


@pytest.mark.parametrize(
    ("command", "is_failing", "seconds"),
    [
        *((command, is_failing, 20) for command in HARMLESS for is_failing in (False, True)),
        # By then, the failed node's pods have been replaced or lost.
        *mark_others([(command, True, 330) for command in HARMLESS], "sweep", keep=1),
    ],
)
def test_a_harmless_change_has_none(command, is_failing, seconds):
    outcome = build(is_failing).what_if(commands(command), seconds)
    assert not outcome.has_effect, outcome
    assert outcome.text().endswith("Requests were not tested.")


def test_only_the_changes_own_pods_count_during_a_node_failure():
    c = build(True)
    failed = c.get("pod/solo")["spec"]["nodeName"]
    pod = next(
        one for one in c.list("Pod", selector="app=web") if one["spec"]["nodeName"] != failed
    )
    outcome = c.what_if(commands(f"delete pod {pod['metadata']['name']}"), 330)
    assert (outcome.moved, outcome.lost, outcome.faults) == ({"default/web": 1}, (), ())
    assert outcome.last_seconds < 5


@pytest.mark.parametrize(
    ("old", "new"), mark_others([("node-2", "node-1"), ("node-1", "node-2")], "sweep", keep=1)
)
def test_a_second_node_failure_is_the_only_new_fault_and_mends_nothing(old, new):
    c = fork_settled(nodes=3, dns=False)
    c.faults.stop_node(old)
    c.run(70)
    outcome = c.what_if(lambda fork: fork.faults.stop_node(new))
    assert (outcome.faults, outcome.mended) == ((f"{new} is powered off",), ())


def test_a_job_that_keeps_retrying_is_unhealthy():
    outcome = build(False).what_if(commands("create job bad --image=busybox -- false"), 20)
    assert [one.about for one in outcome.unhealthy] == ["job/default/bad"]
    assert outcome.has_effect and "exited with code 1" in outcome.text()


def test_a_job_that_fails_anyway_is_no_effect_if_its_retries_only_shift():
    c = build(False).fork()
    c.kubectl("create job bad --image=busybox -- sh -c 'sleep 20; exit 1'")
    c.run_until(lambda c: c.get("job/bad")["status"].get("failed"))

    def delay_retry(fork):
        fork.faults.stop("controller-manager")
        fork.run(14)
        fork.faults.start("controller-manager")

    assert not c.what_if(delay_retry, 14).unhealthy


def test_what_happens_to_the_original_meanwhile_is_no_effect():
    c = build(False).fork()
    assert not c.what_if(lambda fork: c.kubectl("create configmap late"), 1).has_effect


def test_deletions_and_scale_downs_are_stated_neutrally():
    lines = "delete namespace shop", "delete cm settings", "scale deployment web --replicas=1"
    outcome = build(False).what_if(commands(*lines), 30)
    assert outcome.text().splitlines() == [
        "Objects that are deleted: namespace/shop, deployment/shop/cart, service/shop/cart and "
        "configmap/default/settings.",
        "Workloads that are scaled down: default/web (from 3 to 1).",
    ]
    assert json.loads(json.dumps(outcome.to_dict()))["gone"]


def test_the_command_line_gives_each_diagnosis_once():
    c = build(False).fork()
    c.kubectl("create quota few --hard=pods=8")
    assert "exceeded quota" in c.what_if(commands("scale deploy web --replicas=9"), 10).text()
    result = changes.simulate_change(c, "scale", ["deploy/web=9"])
    assert result.text().count("exceeded quota") == 1
    assert json.dumps(result.to_dict()).count("exceeded quota") == 1


@pytest.mark.sweep
def test_a_preemption_is_reported_after_its_event_has_expired():
    c = fork_settled(nodes=1, dns=False)
    c.kubectl("create priorityclass high --value=9")
    c.kubectl("create deployment low --image=nginx")
    c.kubectl("set resources deployment low --requests=cpu=3")
    c.settle()
    container = {"name": "a", "image": "nginx", "resources": {"requests": {"cpu": "3"}}}
    spec = {"priorityClassName": "high", "containers": [container]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "urgent"}, "spec": spec}
    outcome = c.what_if(lambda fork: fork.apply(pod), 4000)
    assert outcome.preempted == (f"default/{c.list('Pod')[0]['metadata']['name']}",)
