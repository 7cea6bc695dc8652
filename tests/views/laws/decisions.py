"""Random scheduling decisions, each worked out again from the API by the reference model."""

import re
from fractions import Fraction
from functools import cache
from random import Random

from kubelab import Cluster
from tests.control_plane.scheduler.model import (
    HOSTNAME,
    PREFERRED,
    ZONE,
    Model,
    amount,
    name,
    requests,
)
from tests.control_plane.scheduler.model_scores import WEIGHTS, Scorer
from tests.views.browser import cast
from tests.views.worlds import manifest

RESOURCES = ("cpu", "memory")
# Nodes list an image by its full name, so only this one earns points for ImageLocality.
IMAGE = "docker.io/library/nginx:1.27"
PRIORITIES = (10, 20, 30, 1000)


def to_shown(resource, value):
    """Convert from the model's unit to the displayed one."""
    return Fraction(value, 1000) if resource == "cpu" else value


def get_request(pod, resource):
    return to_shown(resource, requests(pod, {}).get(resource, 0))


class Decision:
    """The true verdicts and points for a pod, which the cluster handled after the event `start`."""

    def __init__(self, model, pod, start, weights=WEIGHTS):
        self.model, self.pod, self.start, self.weights = model, pod, start, weights
        self.name, self.winner = name(pod), pod["spec"].get("nodeName")
        verdicts = {name(node): model.verdict(pod, node) for node in model.nodes}
        self.rejected = {node: verdict[0] for node, verdict in verdicts.items() if verdict}
        self.feasible = [node for node in verdicts if node not in self.rejected]
        left = [model.by_name[node] for node in self.feasible]
        columns = Scorer(model, pod, left).columns() if left[1:] else {}
        self.raw, self.points = {}, {}
        for index, node in enumerate(self.feasible if columns else ()):
            self.raw[node] = {one: columns[one][0][index] for one in columns}
            self.points[node] = {one: columns[one][1][index] * weights[one] for one in columns}
        self.totals = {node: sum(points.values()) for node, points in self.points.items()}
        self.asks = {one: get_request(pod, one) for one in RESOURCES}

    def list_pods(self, node):
        return self.model.on(self.model.by_name[node])

    def get_capacity(self, node, resource):
        allocatable = self.model.by_name[node]["status"]["allocatable"]
        return to_shown(resource, amount(resource, allocatable[resource]))

    def get_used(self, node, resource):
        return sum(get_request(pod, resource) for pod in self.list_pods(node))

    def get_free(self, node, resource):
        return self.get_capacity(node, resource) - self.get_used(node, resource)

    def get_gaps(self, node, rival):
        return {one: points - self.points[rival][one] for one, points in self.points[node].items()}

    def list_decisive(self, rank=max):
        """List the plugins that give the winner most of its lead over a best (or worst) loser."""
        losers = {node: n for node, n in self.totals.items() if n < self.totals[self.winner]}
        rivals = [node for node in losers if losers[node] == rank(losers.values())]
        tables = [self.get_gaps(self.winner, rival) for rival in rivals]
        return {plugin for gaps in tables for plugin in gaps if gaps[plugin] == max(gaps.values())}

    def check_blame(self, claims, text):
        """Check the nodes that a sentence says were ruled out, and the reasons."""
        nodes = r"((?:node-\d+(?:, | and )?)+|\d+ nodes)(?:, which)? "
        for fault, plugin in (
            ("(?:is|are) cordoned", "NodeUnschedulable"),
            ("ha(?:s|ve) the untolerated taint", "TaintToleration"),
        ):
            true = {node for node in self.rejected if self.rejected[node] == plugin}
            for (shown,) in claims.find(text, nodes + fault):
                assert set(re.findall(r"node-\d+", shown)) == true, text
        for shown, size, resource, memory in claims.find(
            text, nodes + "ha(?:s|ve) no room for the requested # @(?: and # memory)?"
        ):
            short = {resource.lower(): size} | ({"memory": memory} if memory else {})
            assert short.items() <= self.asks.items(), text
            true = {
                node
                for node, plugin in self.rejected.items()
                if plugin == "NodeResourcesFit" and self.list_short(node) == list(short)
            }
            assert shown == f"{len(true)} nodes" or set(re.findall(r"node-\d+", shown)) == true

    def list_short(self, node):
        return [one for one in RESOURCES if self.get_free(node, one) < self.asks[one]]


def build_pod(chance, pod_name, cpu=None, memory=None, **spec):
    cpu, memory = cpu or 50 * chance.randint(1, 12), memory or 64 * chance.randint(1, 14)
    container = {"resources": {"requests": {"cpu": f"{cpu}m", "memory": f"{memory}Mi"}}}
    labels, image = {"app": chance.choice("ab")}, chance.choice([IMAGE, "nginx"])
    return cast.pod(pod_name, labels=labels, image=image, container=container, **spec)


def draw_preferences(chance):
    def prefer_label(key, values):
        rule = {"key": key, "operator": "In", "values": [chance.choice(values)]}
        return {"weight": chance.randint(1, 100), "preference": {"matchExpressions": [rule]}}

    def select_peers():
        return {"topologyKey": chance.choice([ZONE, HOSTNAME]), "labelSelector": peers}

    peers = {"matchLabels": {"app": chance.choice("ab")}}
    terms = {"nodeAffinity": [prefer_label(ZONE, "abc"), prefer_label("disk", ["ssd", "hdd"])]}
    for kind in ("podAffinity", "podAntiAffinity"):
        terms[kind] = [{"weight": chance.randint(1, 100), "podAffinityTerm": select_peers()}]
    spread = {"maxSkew": chance.randint(1, 3), "whenUnsatisfiable": "ScheduleAnyway"}
    rules = {
        "affinity": {kind: {PREFERRED: terms[kind]} for kind in chance.sample(list(terms), 2)},
        "topologySpreadConstraints": [spread | select_peers()],
        "tolerations": [{"key": chance.choice(["slow", "gpu"]), "operator": "Exists"}],
    }
    return {field: rule for field, rule in rules.items() if chance.random() < 0.6}


def build_cluster(chance, size):
    """Build nodes that differ in size, labels, taints and load."""
    nodes = [manifest("v1", "Node", f"node-{index + 1}") for index in range(size)]
    for index, node in enumerate(nodes):
        node["metadata"]["labels"] = {ZONE: "abc"[index % 3], "disk": chance.choice(["ssd", "hdd"])}
        room = {"cpu": chance.choice("456"), "memory": f"{chance.choice('678')}Gi", "pods": "110"}
        node["status"] = {"capacity": room, "allocatable": room}
    cluster = Cluster(nodes=nodes, dns=False, seed=chance.randrange(1000))
    cluster.settle()
    for value in PRIORITIES:
        cluster.kubectl(f"create priorityclass p{value} --value={value}")
    names = [name(node) for node in nodes]
    for index, node in enumerate([*names, *chance.choices(names, k=4)]):
        priority = f"p{chance.choice(PRIORITIES[:-1])}"
        cluster.apply(build_pod(chance, f"load{index}", nodeName=node, priorityClassName=priority))
    cordoned, tainted, slow, slower = chance.sample(names, 4)
    cluster.apply(cast.pod("idle", nodeName=slow))
    finished = build_pod(chance, "finished", nodeName=slower, restartPolicy="Never")
    finished["spec"]["containers"][0] |= {"image": "busybox:1", "command": ["true"]}
    cluster.apply(finished)
    cluster.kubectl(f"cordon {cordoned}")
    cluster.kubectl(f"taint node {tainted} gpu=yes:NoSchedule")
    cluster.kubectl(f"taint node {slow} {slower} slow=yes:PreferNoSchedule")
    cluster.kubectl(f"taint node {slower} old=yes:PreferNoSchedule")
    cluster.run(15)
    return cluster


def read_model(cluster):
    pods = [one for one in cluster.list("Pod", "default") if one["spec"].get("nodeName")]
    return Model(cluster.list("Node"), (p for p in pods if p["status"]["phase"] != "Succeeded"))


def decide(cluster, pod):
    model, start = read_model(cluster), len(cluster.trace)
    cluster.apply(pod)
    cluster.settle()
    return Decision(model, cluster.get("Pod", name(pod)), start)


@cache
def play_decisions(seed, size=6, count=7):
    """Return a cluster and its decisions: small pods, large ones, and one that fits nowhere."""
    chance = Random(seed)
    cluster = build_cluster(chance, size)
    pods = [build_pod(chance, f"small{n}", **draw_preferences(chance)) for n in range(count)]
    pods += [build_pod(chance, "busy", cpu=3600), build_pod(chance, "large", memory=5632)]
    pods.append(build_pod(chance, "huge", cpu=6500))
    return cluster, [decide(cluster, pod) for pod in pods]
