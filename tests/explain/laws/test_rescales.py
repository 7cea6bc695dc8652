"""The law that a story tells every size that an autoscaler chose, however long the story is.

The sizes are read from the Deployment's revisions in etcd, and the story only from its words.
"""

import json
import math
import random
import re
from itertools import groupby

import pytest

from kubelab import views
from tests.support.boots import fork_settled

pytestmark = pytest.mark.slow

MAX_CHAPTERS = 15
SIZES = re.compile(r"(?:web(?::| goes)|sizes are) \d+((?: → \d+)+)|web (?:up|down) to (\d+)\b")


def describe_app(kind, replicas):
    container = {
        "name": "web",
        "image": "registry.k8s.io/hpa-example",
        "resources": {"requests": {"cpu": "500m"}, "limits": {"cpu": "500m"}},
    }
    labels = {"app": "web"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    spec = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
    return json.dumps(
        {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": "web"}, "spec": spec}
    )


def choose_rate(chance):
    low, high, at = chance.choice([0, 1, 3]), chance.randint(8, 30), chance.randint(40, 150)
    return chance.choice(
        [
            high,
            lambda t: high if t < at else low,
            lambda t: low if t < at else high,
            lambda t: min(low + t * high / at / 2, high),
            lambda t: high if t // at % 2 == 0 and t < 5 * at else low,
            lambda t: high / 2 * (1 + math.sin(t / at * 3)),
        ]
    )


def start_story(seed):
    """Return a cluster on which a load has just begun, and the kind of its autoscaled app."""
    chance = random.Random(seed)
    c = fork_settled(nodes=1)
    if chance.random() < 0.5:
        c.add_node_group("pool", 0, chance.randint(1, 3), cpu=2, memory="4Gi")
    kind = chance.choice(["Deployment", "Deployment", "StatefulSet", "ReplicaSet"])
    c.apply(describe_app(kind, chance.randint(1, 3)))
    c.kubectl("create service clusterip web --tcp=80")
    target, most = chance.choice([30, 50, 80]), chance.randint(4, 14)
    c.kubectl(f"autoscale {kind} web --cpu={target}% --max={most}")
    c.settle()
    c.run(45)
    behavior = {"scaleDown": {"stabilizationWindowSeconds": chance.choice([0, 30, 60])}}
    if chance.random() < 0.4:
        policy = {"type": "Pods", "value": 1, "periodSeconds": 15}
        behavior[chance.choice(["scaleUp", "scaleDown"])] = {"policies": [policy]}
    c.kubectl(f"patch hpa web -p '{json.dumps({'spec': {'behavior': behavior}})}'")
    c.load.start("http://web/", rps=choose_rate(chance))
    return c, kind


def list_chosen_sizes(c, kind, start):
    key = f"/registry/{kind.lower()}s/default/web"
    writes = [one.id for one in c.trace[start:] if one.detail.get("key") == key]
    sizes = [
        c.at(event=one).list(kind, "default")[0]["spec"]["replicas"] for one in [start, *writes]
    ]
    return [size for size, _ in groupby(sizes)][1:]


def list_told_sizes(chapters):
    sizes = []
    for chapter in chapters[:-1]:
        for series, single in SIZES.findall(f"{chapter.title}. {chapter.why}"):
            sizes += map(int, re.findall(r"\d+", series or single))
    return sizes


@pytest.mark.sweep
@pytest.mark.parametrize("seed", range(60))
def test_every_size_that_an_autoscaler_chose_is_told_in_order(seed):
    c, kind = start_story(seed)
    start = len(c.trace)
    if seed % 2:
        c.run(400)
    chapters = views.architecture(c).end().chapters
    story = "\n".join(f"{one.title}. {one.why}" for one in chapters)
    chosen = list_chosen_sizes(c, kind, start)
    assert chosen, story
    assert list_told_sizes(chapters) == chosen, story
    assert len(chapters) <= MAX_CHAPTERS and chapters[-1].kind == "ending", story
    assert "not-ready" not in story
