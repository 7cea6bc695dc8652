"""What the scheduler view names as the cause is one: without it, a fork decides otherwise."""

import json
from collections import Counter
from functools import cache
from random import Random

import pytest

from kubelab import editable, views
from kubelab.addons.devices.driver import MANIFEST
from tests.control_plane.scheduler.model import HOSTNAME, PREFERRED, ZONE
from tests.support.tiers import mark_others
from tests.views.browser import cast
from tests.views.laws import scheduling_stories
from tests.views.laws.decisions import IMAGE, build_cluster, build_pod, draw_preferences
from tests.views.laws.scheduling_stories import REQUIRED, set_up
from tests.views.laws.steps import read_step
from tests.views.worlds import manifest

pytestmark = pytest.mark.slow
SEEDS = mark_others(range(10), "sweep", keep=1)
# Long enough for a write to reach the scheduler, and too short for a kubelet to undo it.
MOMENT = 0.1
PORT = {"ports": [{"containerPort": 80, "hostPort": 8080}]}


def select(app, key=HOSTNAME):
    return {"topologyKey": key, "labelSelector": {"matchLabels": {"app": app}}}


def match(key, value):
    return {"matchExpressions": [{"key": key, "operator": "In", "values": [value]}]}


def mount(claim):
    return [{"name": "data", "persistentVolumeClaim": {"claimName": claim}}]


def build_disk(name, mode="ReadWriteOnce", labels=None, **spec):
    shared = {"accessModes": [mode], "storageClassName": ""}
    volume = manifest("v1", "PersistentVolume", name)
    volume["metadata"]["labels"] = labels or {}
    volume["spec"] = {"capacity": {"storage": "1Gi"}, "hostPath": {"path": "/d"}, **shared, **spec}
    claim = manifest("v1", "PersistentVolumeClaim", name)
    claim["spec"] = {"volumeName": name, "resources": {"requests": {"storage": "1Gi"}}, **shared}
    return [volume, claim]


@cache
def build_scene(seed):
    """Return varied nodes, on which some pods hold a port, a claim or an anti-affinity rule."""
    chance = Random(seed)
    c = build_cluster(chance, 5)
    nodes = [f"node-{number}" for number in range(1, 6)]
    c.apply(build_disk("single", "ReadWriteOncePod"))
    c.apply(
        build_disk("pinned", nodeAffinity={"required": {"nodeSelectorTerms": [match(ZONE, "a")]}})
    )
    c.apply(build_disk("zonal", labels={ZONE: "b"}))
    c.apply(cast.pod("writer", nodeName=chance.choice(nodes), volumes=mount("single")))
    for node in chance.sample(nodes, 3):
        c.apply(cast.pod(f"edge-{node}", nodeName=node, container=PORT))
    shy = {"podAntiAffinity": {REQUIRED: [select("loud", ZONE)]}}
    c.apply(cast.pod("shy", nodeName=chance.choice(nodes), affinity=shy))
    c.run(12)
    return c


@cache
def build_even_scene(seed):
    """Return equal nodes, so that an image, a taint or chance can decide."""
    c = build_scene(seed).fork()
    c.kubectl("delete pods --all --force --grace-period=0")
    c.run(1)
    return c


def decide(c, pod):
    c.run(MOMENT)
    c.apply(pod)
    c.run(MOMENT)
    return c.scheduler.explain(pod["metadata"]["name"])


def read_view(c):
    step = read_step(views.scheduler(c, "new"))
    return step.frame, step.words


def delete_pods(c, keys):
    for key in keys:
        c.kubectl(f"delete pod {key.partition('/')[2]} --force --grace-period=0")


def patch_status(c, node, **status):
    body = json.dumps({"status": status})
    c.kubectl(f"patch node {node} --subresource=status --type=merge -p '{body}'")


def take_away(c, pod, factors, winner=None):
    """Remove some facts from a cluster, and return the pod without those that are its own."""
    pod = json.loads(json.dumps(pod))
    affinity = pod["spec"].get("affinity", {})
    pods = {key: one["kind"] for one in factors for key in one["pods"] if one["kind"] == "requests"}
    pods |= {key: "" for one in factors for key in one["pods"] if one["kind"] != "requests"}
    for key, kind in pods.items():
        other = editable(c.get("Pod", key.partition("/")[2]))
        delete_pods(c, [key])
        if kind == "requests":
            other["spec"]["containers"][0]["resources"] = {"requests": {"cpu": "0", "memory": "0"}}
            metadata = {name: other["metadata"].get(name) for name in ("name", "labels")}
            c.apply(other | {"metadata": metadata, "status": {}})
    for one in sorted(factors, key=lambda one: -one["number"]):
        kind, node, key = one["kind"], one["node"], one["key"]
        if kind == "size" and winner:
            patch_status(
                c, node, allocatable=editable(c.get("Node", winner))["status"]["allocatable"]
            )
        elif kind == "size":
            patch_status(c, node, allocatable={key: "1Ti" if key == "memory" else "500"})
        elif kind == "cordon":
            c.kubectl(f"uncordon {node}")
        elif kind == "taint":
            c.kubectl(f"taint node {node} {key}-")
        elif kind == "label":
            c.kubectl(f"label node {node} {key}={one['value'] or 'any'} --overwrite")
        elif kind == "image":
            images = editable(c.get("Node", node))["status"]["images"]
            patch_status(c, node, images=[image for image in images if key not in image["names"]])
        elif kind == "preference":
            del affinity["nodeAffinity"][PREFERRED][one["number"]]
        elif kind == "requirement":
            del affinity["nodeAffinity" if one["plugin"] == "NodeAffinity" else "podAffinity"]
        elif kind == "claim":
            del pod["spec"]["volumes"]
    return pod


def check_named(words, factors):
    """The sentence has each factor's node or domain, and its label, taint, image or claim."""
    for one in factors:
        if one["kind"] in ("taint", "label", "image", "claim"):
            assert one["key"].rpartition("/")[2] in words or one["value"] in words, words
    pods = {key.partition("/")[2] for one in factors for key in one["pods"]}
    if "other pods" not in words and "too unevenly" not in words:
        assert all(pod in words for pod in pods), words


@pytest.mark.sweep
@pytest.mark.parametrize("seed", SEEDS)
def test_without_the_named_facts_the_runner_up_wins_or_ties(seed):
    chance, seen = Random(seed), Counter()
    for index in range(22):
        start = (build_scene if index % 3 else build_even_scene)(seed)
        pod = build_pod(chance, "new", **(draw_preferences(chance) if index % 2 else {}))
        if index % 4 == 0:
            pod["spec"]["tolerations"] = [{"operator": "Exists"}]
            pod["spec"]["containers"][0] |= {
                "image": IMAGE,
                **({"resources": {}} if index % 8 else {}),
            }
        c = start.fork()
        totals = dict(decide(c, pod).rank_nodes())
        frame, words = read_view(c)
        winner, rival = frame["points"]["best"], frame["points"]["rival"]
        assert sorted(totals.values())[-2:] == [totals[rival], totals[winner]]
        assert ("chance decided" in words) == (totals[rival] == totals[winner]), words
        if totals[rival] == totals[winner]:
            continue
        factors = frame["cause"]["factors"]
        assert factors and f"{winner} beats {rival}" in words, words
        check_named(words, factors)
        twin = start.fork()
        totals = dict(decide(twin, take_away(twin, pod, factors, winner)).rank_nodes())
        assert totals[rival] >= totals[winner], words
        seen.update(one["plugin"] for one in factors)
    assert len(seen) >= 3, seen


def draw_requirements(chance):
    app, key = chance.choice("ab"), chance.choice([HOSTNAME, ZONE])
    spread = {"maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule", **select(app, key)}
    terms = {"nodeSelectorTerms": [match(ZONE, chance.choice("abc"))]}
    return [
        {"cpu": chance.choice([3500, 4500, 7000])},
        {"cpu": 3800, "memory": chance.choice([5500, 7000])},
        {"nodeSelector": {"disk": "ssd", ZONE: chance.choice("ad")}},
        {"affinity": {"nodeAffinity": {REQUIRED: terms}}},
        {"affinity": {"podAffinity": {REQUIRED: [select("db", key)]}}},
        {"affinity": {"podAntiAffinity": {REQUIRED: [select(app, key), select("b")]}}},
        {"topologySpreadConstraints": [spread]},
        *({"volumes": mount(claim)} for claim in ("single", "pinned", "zonal")),
    ]


@pytest.mark.parametrize("seed", SEEDS)
def test_without_the_named_facts_a_rejected_node_passes_that_filter(seed):
    chance, start, seen = Random(seed), build_scene(seed), set()
    pods = [build_pod(chance, "new", **spec) for _ in "12" for spec in draw_requirements(chance)]
    pods += [cast.pod("new", container=PORT), cast.pod("new", labels={"app": "loud"})]
    for pod in pods:
        c = start.fork()
        decision = decide(c, pod)
        if decision.totals:
            # Leave one node, so that the filters decide.
            pod["spec"].setdefault("nodeSelector", {})[HOSTNAME] = decision.node
            c = start.fork()
            decision = decide(c, pod)
        frame, words = read_view(c)
        factors = frame["cause"]["factors"]
        check_named(words, factors)
        named = {one["plugin"]: one["node"] for one in factors}
        for plugin, node in [one for one in named.items() if one[0] not in seen] or [
            *named.items()
        ][:1]:
            assert dict(decision.verdicts)[node].plugin == plugin
            twin = start.fork()
            changed = take_away(twin, pod, [one for one in factors if one["node"] == node])
            verdict = dict(decide(twin, changed).verdicts)[node]
            assert verdict is None or verdict.plugin != plugin, words
            seen.add(plugin)
    assert len(seen) >= 7, seen


def offer_devices(c):
    """Return a function that gives a pod some of a node's eight GPUs."""
    c.apply(MANIFEST)

    def claim(name, count):
        request = {"name": "gpu", "exactly": {"deviceClassName": "gpu.example.com", "count": count}}
        spec = {"spec": {"devices": {"requests": [request]}}}
        c.apply(manifest("resource.k8s.io/v1", "ResourceClaimTemplate", name) | {"spec": spec})
        return {"resourceClaims": [{"name": "gpu", "resourceClaimTemplateName": name}]}

    return claim


def offer_attachments(c):
    """Return a function that gives a pod some of the eight volumes that a node can attach."""
    driver = {"name": "disks.example", "nodeID": "node-1", "allocatable": {"count": 8}}
    c.apply(manifest("storage.k8s.io/v1", "CSINode", "node-1") | {"spec": {"drivers": [driver]}})

    def claim(name, count):
        names = [f"{name}-{number}" for number in range(count)]
        for one in names:
            disk = build_disk(one, csi={"driver": "disks.example", "volumeHandle": one})
            del disk[0]["spec"]["hostPath"]
            c.apply(disk)
        return {"volumes": [{**mount(one)[0], "name": one} for one in names]}

    return claim


@pytest.mark.parametrize("offer", [offer_devices, offer_attachments])
@pytest.mark.parametrize("seed", mark_others(range(5), "sweep", keep=1))
def test_without_the_named_pods_there_are_enough_devices_and_attachments(seed, offer):
    chance, c = Random(seed), scheduling_stories.start(1)
    claim = offer(c)
    counts = {name: chance.randint(1, 2) for name in ("alpha", "beta", "gamma")}
    counts["new"] = chance.randint(9 - sum(counts.values()), 8)
    pods = [cast.pod(name, **claim(name, count)) for name, count in counts.items()]
    set_up(c, cast.pod("idle"), pods[:-1], pods[-1])
    frame, words = read_view(c)
    (factor,) = frame["cause"]["factors"]
    check_named(words, [factor])
    assert "idle" not in words and not c.get("Pod", "new")["spec"].get("nodeName")
    delete_pods(c, factor["pods"])
    c.run(15)
    assert c.get("Pod", "new")["spec"].get("nodeName"), words


def recreate(c, key, priority=None):
    old = c.get("Pod", key.partition("/")[2])
    delete_pods(c, [key])
    cpu = old["spec"]["containers"][0]["resources"]["requests"]["cpu"]
    spec = {"nodeName": old["spec"]["nodeName"], "labels": dict(old["metadata"]["labels"])}
    priority = priority or old["spec"]["priorityClassName"]
    c.apply(cast.pod(old["metadata"]["name"], cpu, priorityClassName=priority, **spec))


def fill_nodes(c, chance):
    """Fill up to three nodes with pods of several priorities, some of which have a budget."""
    c.kubectl("create priorityclass lowest --value=-5")
    nodes = chance.sample(c.list("Node"), chance.randint(1, 3))
    for index, node in enumerate(nodes):
        name, count = node["metadata"]["name"], chance.randint(1, 4)
        c.kubectl(f"label node {name} full=yes")
        cpu = f"{1000 * int(node['status']['allocatable']['cpu']) // count}m"
        for number in range(count):
            spec = {"nodeName": name, "priorityClassName": f"p{chance.choice([10, 10, 20, 30])}"}
            labels = {"app": chance.choice("xyz")}
            c.apply(cast.pod(f"fill{index}{number}", cpu, labels=labels, **spec))
        c.run(chance.choice([0, 1]))
    for app in chance.sample("xyz", chance.randint(0, 2)):
        c.kubectl(f"create pdb keep-{app} --selector=app={app} --min-available=9")
    c.run(1)


@pytest.mark.sweep
@pytest.mark.parametrize("seed", SEEDS)
def test_without_the_named_facts_the_victim_changes(seed):
    chance = Random(seed)
    for _ in range(6):
        start = build_even_scene(seed).fork()
        fill_nodes(start, chance)
        spec = {"nodeSelector": {"full": "yes"}, "tolerations": [{"operator": "Exists"}]}
        pod = cast.pod("new", chance.choice(["1", "2500m"]), priorityClassName="p1000", **spec)
        c = start.fork()
        decide(c, pod)
        first = next(
            one for one in c.trace.iter_from(len(start.trace)) if one.detail.get("victims")
        )
        c.settle()
        frame, words = read_view(c)
        cause, victims = frame["victim_cause"], first.detail["victims"]
        assert cause["text"] in words and all(one in words for one in cause["budgets"])
        if cause["criterion"] == "chance":
            chosen, rival, *_ = first.detail["preemption"]["candidates"].values()
            assert sorted(chosen["victims"].values()) == sorted(rival["victims"].values())
            continue
        twin = start.fork()
        for budget in cause["budgets"]:
            twin.kubectl(f"delete pdb {budget}")
        twin.run(1)
        priority = {"priority": "p1000", "start_time": None}.get(cause["criterion"], "lowest")
        for key in () if cause["budgets"] else cause["pods"]:
            recreate(twin, key, priority)
        twin.run(1)
        size = len(twin.trace)
        decide(twin, pod)
        later = [one.detail.get("victims") for one in twin.trace.iter_from(size)]
        assert next(filter(None, later), ()) != victims, words
