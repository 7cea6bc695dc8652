"""Generate autoscalers with the loads or the metrics that move them, and run them for a while."""

import random

from tests.addons.load.apps import URL, deploy
from tests.support.boots import fork_settled

METRICS = ("load", "load", "cpu", "memory", "Pods", "Object", "External", "External value", "two")
PHASES, PHASE_SECONDS = 3, (30, 45, 75)


def build_metric(kind, chance):
    if kind in ("load", "cpu"):
        percent = {"type": "Utilization", "averageUtilization": chance.choice([30, 50, 70, 85])}
        amount = {"type": "AverageValue", "averageValue": f"{chance.randrange(200, 600, 50)}m"}
        target = chance.choice([percent, percent, amount])
        return {"type": "Resource", "resource": {"name": "cpu", "target": target}}
    if kind == "memory":
        target = {"type": "AverageValue", "averageValue": f"{chance.randrange(20, 60)}Mi"}
        return {"type": "Resource", "resource": {"name": "memory", "target": target}}
    is_shared = kind != "External value" and (kind != "Object" or chance.random() < 0.5)
    amount = str(chance.randrange(20, 60))
    shared = {"type": "AverageValue", "averageValue": amount}
    target = shared if is_shared else {"type": "Value", "value": amount}
    source, kind = {"metric": {"name": "jobs"}, "target": target}, kind.split()[0]
    if kind == "Object":
        source["describedObject"] = {"apiVersion": "v1", "kind": "Service", "name": "web"}
    return {"type": kind, kind.lower(): source}


def build_rules(chance, windows):
    rules = {"stabilizationWindowSeconds": chance.choice(windows)}
    if chance.random() < 0.5:
        kind, value = chance.choice([("Pods", 1), ("Pods", 2), ("Percent", 50)])
        rules["policies"] = [{"type": kind, "value": value, "periodSeconds": 30}]
    if chance.random() < 0.3:
        rules["tolerance"] = chance.choice(["0.05", "0.3"])
    return rules


def move_metric(c, kind, chance):
    value = chance.choice([3, 25, 42, 70, 130, 260])
    if kind == "load":
        c.load.start(URL, value / 20)
    elif kind in ("cpu", "memory"):
        usage = f"{value * 6}m" if kind == "cpu" else f"{value}Mi"
        c.kubectl(f"annotate pod -l app=web kubelab.io/usage-{kind}={usage} --overwrite")
    elif kind == "Pods":
        # The pods that come later have no such metric, so that the autoscaler has to assume one.
        for pod in c.list("Pod", "default", "app=web"):
            c.set_metric(f"pod/{pod['metadata']['name']}", "jobs", value)
    else:
        c.set_metric("service/web" if kind == "Object" else "ns/default", "jobs", value)


def generate(seed):
    """Return a cluster whose Deployment `web` has been autoscaled. Only a few of its pods fit."""
    chance, c = random.Random(seed), fork_settled(nodes=1)
    deploy(c, replicas=chance.randint(1, 4), cost="200ms", request="700m", limit="900m")
    kind = METRICS[seed % len(METRICS)]
    kinds = ("cpu", "External") if kind == "two" else (kind,)
    spec = {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
        "minReplicas": chance.choice([1, 1, 2]),
        "maxReplicas": chance.choice([3, 6, 12]),
        "metrics": [build_metric(one, chance) for one in kinds],
    }
    if chance.random() < 0.65:
        up, down = build_rules(chance, [0, 0, 30]), build_rules(chance, [0, 30, 60])
        spec["behavior"] = {"scaleUp": up, "scaleDown": down}
    header = {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler"}
    c.apply({**header, "metadata": {"name": "web"}, "spec": spec})
    for phase in range(PHASES):
        for one in kinds:
            move_metric(c, one, chance)
        if phase == PHASES - 1 and chance.random() < 0.3:
            c.kubectl(f"scale deployment web --replicas={chance.choice([1, 8])}")
        c.run(chance.choice(PHASE_SECONDS) + 1)
    return c
