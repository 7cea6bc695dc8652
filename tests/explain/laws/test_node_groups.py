"""If a view says why a node stays or none is added, removing that fact changes the answer.

Each case is a generated cluster with one to three obstacles. The law takes away whatever is named,
again and again, until the node is removed or added. The remedies are chosen from the recorded cause
alone, so one that names the wrong pod, volume, budget or group leaves the answer as it was.
"""

import random

import pytest

from kubelab import Cluster, views
from kubelab.addons.autoscaler.findings import Obstacle
from kubelab.addons.autoscaler.scale_down import DISABLED, SAFE, SAFE_VOLUMES
from kubelab.explain.apps.node_groups import (
    describe_kept_node,
    describe_no_scale_up,
    find_scan,
    list_labels,
)
from kubelab.sim.kernel import SECOND

pytestmark = pytest.mark.slow

NODE, MAX_REMEDIES = "pool-1", 8


def deploy(c, name, cpu="100m", *, replicas=1, namespace="default", annotations=None, **spec):
    container = {"name": "c", "image": "nginx", "resources": {"requests": {"cpu": cpu}}}
    template = {
        "metadata": {"labels": {"app": name}, "annotations": annotations or {}},
        "spec": {"containers": [container], **spec},
    }
    c.apply(
        {
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": {"name": name, "namespace": namespace},
            "spec": {
                "replicas": replicas,
                "selector": {"matchLabels": {"app": name}},
                "template": template,
            },
        }
    )


def guard(c, name, namespace):
    deploy(c, name, namespace=namespace)
    c.kubectl(f"create pdb {name} -n {namespace} --selector=app={name} --min-available=1")


# Each of these puts something on the group's node, because the other node is cordoned.
KEEPERS = {
    "bare": lambda c, n, ns: c.kubectl(f"run {n} -n {ns} --image=nginx"),
    "busy": lambda c, n, ns: deploy(c, n, "1100m", namespace=ns),
    "pinned": lambda c, n, ns: deploy(
        c, n, namespace=ns, nodeSelector={"kubelab.io/node-group": "pool"}
    ),
    "system": lambda c, n, ns: deploy(c, n, namespace="kube-system"),
    "unsafe": lambda c, n, ns: deploy(c, n, namespace=ns, annotations={SAFE: "false"}),
    "cache": lambda c, n, ns: deploy(c, n, namespace=ns, volumes=[{"name": n, "emptyDir": {}}]),
    "guarded": guard,
    "disabled": lambda c, n, ns: c.kubectl(f"annotate node {NODE} {DISABLED}=true"),
    "harmless": lambda c, n, ns: deploy(c, n, namespace=ns),
}


def build_kept_node(seed):
    chance = random.Random(seed)
    c = Cluster(1, dns=False, seed=seed)
    c.add_node_group("pool", 1, 1, cpu=2)
    c.kubectl("create namespace shop")
    c.kubectl("cordon node-1")
    c.settle()
    first = list(KEEPERS)[seed % len(KEEPERS)]
    for name in dict.fromkeys([first, *chance.sample(list(KEEPERS), chance.randrange(3))]):
        KEEPERS[name](c, name, chance.choice(["default", "shop"]))
    c.settle()
    c.kubectl("uncordon node-1")
    c.add_node_group("pool", chance.randrange(2), 1, cpu=2)
    c.run(chance.choice([11, 45, 330]), quick=True)
    return c


def take_away(c, cause):
    values = cause.values
    namespace, _, pod = values.get("pod", "").partition("/")
    match cause.obstacle:
        case Obstacle.DISABLED:
            c.kubectl(f"annotate node {NODE} {DISABLED}-")
        case Obstacle.UTILIZED:
            assert values["percent"] > 50
            for one in ("default", "shop"):
                c.kubectl(f"delete deployment busy -n {one} --ignore-not-found")
        case Obstacle.NO_ROOM | Obstacle.SYSTEM_POD:
            c.kubectl(f"delete deployment -n {namespace} {pod.partition('-')[0]}")
        case Obstacle.NOT_REPLICATED:
            c.kubectl(f"annotate pod -n {namespace} {pod} {SAFE}=true")
        case Obstacle.NOT_SAFE:
            c.kubectl(f"annotate pod -n {namespace} {pod} {SAFE}-")
        case Obstacle.LOCAL_STORAGE:
            c.kubectl(f"annotate pod -n {namespace} {pod} {SAFE_VOLUMES}={values['volume']}")
        case Obstacle.BUDGET:
            c.kubectl("delete pdb -n " + values["budget"].replace("/", " "))
        case Obstacle.MINIMUM:
            c.add_node_group(values["group"], 0, 1, cpu=2)
        case _:
            # A timer must hold until the time that it names, and no longer.
            c.run(max((values["until_ns"] - c.world.now) / SECOND - 11, 0), quick=True)
            assert read_scan(c).find_node_cause(NODE) == cause
    c.run(25, quick=True)


def read_scan(c):
    return find_scan(c, len(c.trace))


def draw_map(c):
    return views.architecture(c).state()["picture"]


def seeds(quick, total):
    return [pytest.param(n, marks=[pytest.mark.sweep] * (n >= quick)) for n in range(total)]


@pytest.mark.parametrize("seed", seeds(3, 54))
def test_a_node_goes_once_every_named_obstacle_is_taken_away(seed):
    c = build_kept_node(seed)
    cause = read_scan(c).find_node_cause(NODE)
    body = draw_map(c).piece(f"node/{NODE}").body
    assert any(f">{label}<" in body for label in list_labels(cause, c.world.now))
    for _ in range(MAX_REMEDIES):
        assert describe_kept_node(NODE, cause, c.world.now) in c.diagnose(f"node/{NODE}").text()
        untouched, c = c, c.fork()
        take_away(c, cause)
        if "until_ns" not in cause.values:
            untouched.run(25, quick=True)
            assert read_scan(untouched).find_node_cause(NODE) == cause
        before, cause = cause, read_scan(c).find_node_cause(NODE)
        assert cause != before
        if cause is None:
            break
    assert c.run_until(lambda c: len(c.list("Node")) == 1, 60)


@pytest.mark.parametrize("seed", seeds(5, 30))
def test_a_node_comes_once_every_named_obstacle_is_taken_away(seed):
    chance = random.Random(seed)
    c = Cluster(1, dns=False, seed=seed)
    c.kubectl("cordon node-1")
    groups = {}
    for name in ("a", "b", "c")[: chance.randint(1, 3)]:
        fault = chance.choice([{"max_nodes": 0}, {"cpu": 1}, {"taints": ["team=x:NoSchedule"]}])
        groups[name] = {"max_nodes": 2, "cpu": chance.choice([1, 4]), **fault}
        c.add_node_group(name, 0, **groups[name])
    c.kubectl(f"create priorityclass own --value={-20 if seed % 4 == 3 else 0}")
    c.run(5)
    deploy(c, "web", "2", priorityClassName="own")
    c.settle()
    c.run(15)
    causes = read_scan(c).list_pod_causes(c.list("Pod")[0])
    head = views.architecture(c).state()["head"]
    assert describe_no_scale_up(causes)[:150] in head["sentence"]["text"]
    while causes:
        assert describe_no_scale_up(causes) in c.diagnose("deployment/web").text()
        c, before, (obstacle, values) = c.fork(), causes, chance.choice(causes)
        if obstacle is Obstacle.EXPENDABLE:
            c.kubectl("delete deployment web")
            deploy(c, "web", "2")
        else:
            group = groups[values["group"]]
            if obstacle is Obstacle.MAXIMUM:
                group["max_nodes"] = values["count"] + 1
            else:
                group |= {"cpu": 4} if "Insufficient cpu" in values["reasons"] else {"taints": []}
            c.add_node_group(values["group"], 0, **group)
        c.run(25)
        causes = read_scan(c).list_pod_causes(c.list("Pod")[0])
        assert causes != before
    assert c.run_until("deployment/web condition=Available", 120)


def test_an_ending_names_the_pod_that_keeps_a_node_before_the_next_scan():
    c = Cluster(1, dns=False)
    c.add_node_group("pool", 0, 2, cpu=2)
    c.kubectl("cordon node-1")
    deploy(c, "web", "900m", replicas=2)
    c.kubectl("run bare --image=nginx")
    c.settle()
    c.kubectl("uncordon node-1")
    c.run(21)
    c.kubectl("scale deployment web --replicas=0")
    c.run(3)
    state = views.architecture(c).state()
    text = "keeps pool-1, because pod bare has no controller"
    assert text in state["head"]["sentence"]["text"]
    assert "bare" in state["picture"].piece("node/pool-1").body
    assert "pool: 1 node (0–2)" in state["picture"].piece("cluster-autoscaler").body
    assert "has not scanned it since" in c.diagnose("node/pool-1").text()


def test_a_node_that_takes_the_pods_of_another_is_not_called_busy():
    c = Cluster(1, dns=False)
    c.add_node_group("pool", 2, 2, cpu=2)
    c.kubectl("cordon node-1")
    c.settle()
    deploy(c, "web", "900m", replicas=2)
    c.settle()
    c.add_node_group("pool", 0, 2, cpu=2)
    c.run(15)
    causes = [read_scan(c).find_node_cause(name).obstacle for name in ("pool-1", "pool-2")]
    assert causes == [Obstacle.UNNEEDED, Obstacle.DESTINATION]
