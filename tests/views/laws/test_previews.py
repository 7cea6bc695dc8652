"""A preview for a new Deployment equals a cluster on which the changed manifest was deployed.

If Apply would get stuck beside the old pods, the preview says so instead.
"""

from random import Random

import pytest

from kubelab.api.helpers.nodeaffinity import PREFERRED, REQUIRED
from tests.support.page import Page
from tests.views.browser import cast
from tests.views.laws.sessions import Session
from tests.views.truth import find_problems

pytestmark = pytest.mark.slow

HOST = "kubernetes.io/hostname"


def draw_rule(chance):
    """Return a rule as a control with its values, and as the fields of a manifest."""
    app = chance.choice(["news", "news", "cart"])
    term = {"topologyKey": HOST, "labelSelector": {"matchLabels": {"app": app}}}
    spread = {"topologyKey": HOST, "labelSelector": {"matchLabels": {"app": "news"}}}
    spread |= {"maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}
    affinities = {
        "must": {"podAffinity": {REQUIRED: [term]}},
        "must not": {"podAntiAffinity": {REQUIRED: [term]}},
        "prefers to": {"podAffinity": {PREFERRED: [{"weight": 100, "podAffinityTerm": term}]}},
    }
    rules = [
        ("pod-affinity", {"strength": strength, "label": f"app={app}"}, {"affinity": affinity})
        for strength, affinity in affinities.items()
    ]
    rules.append(("spread", {"domain": "node"}, {"topologySpreadConstraints": [spread]}))
    rules.append(("selector", {"label": f"{HOST}=node-3"}, {"nodeSelector": {HOST: "node-3"}}))
    return chance.choice([*rules, *[("", {}, {})] * 3])


def deploy(cluster, namespace, pods, cpu, memory, **spec):
    """Deploy the app, and return the nodes of its pods in the order of their decisions."""
    requests = {"cpu": f"{cpu}m", "memory": f"{memory}Mi"}
    manifest, start = (
        cast.deployment("news", pods, resources={"requests": requests}),
        len(cluster.trace),
    )
    manifest["metadata"]["namespace"] = namespace
    manifest["spec"]["template"]["spec"] |= spec
    cluster.apply(manifest)
    cluster.run(5)
    keys = [e.detail["pod"] for e in cluster.trace.iter_from(start) if e.verb == "schedule_one"]
    names = dict.fromkeys(key.partition("/")[2] for key in keys if key and "/news-" in key)
    moment = cluster.moment()
    return [moment.get("Pod", name, namespace)["spec"].get("nodeName", "") for name in names]


def click_replica(session):
    if names := [one.name for one in session.view.picture().pieces if "/news-" in one.name]:
        session.page.select("replica", session.chance.choice(names))


def roll_out(cluster, namespace, commands):
    """Run Apply's commands on a fork. Return the nodes of the new pods, and count the old ones."""
    real = cluster.fork()
    old = {pod["metadata"]["ownerReferences"][0]["uid"] for pod in list_news(real, namespace)}
    page = Page(real.show())
    for command in commands:
        page.ask("type", kind="feed", text=command)
    real.run(120)
    nodes = {True: [], False: []}
    for pod in list_news(real, namespace):
        is_old = pod["metadata"]["ownerReferences"][0]["uid"] in old
        nodes[is_old].append(pod["spec"].get("nodeName", ""))
    return nodes[False], sum(map(bool, nodes[True]))


def list_news(cluster, namespace):
    return cluster.list("Pod", namespace, "app=news")


@pytest.mark.sweep
@pytest.mark.parametrize("seed", range(20))
def test_a_preview_equals_the_deployment_of_the_changed_manifest(seed):
    chance, session = Random(seed), Session(seed, tabs=("map", "scheduler"))
    list(session.play(1))
    cluster, page, namespace = session.cluster, session.page, chance.choice(["default", "shop"])
    cluster.apply(cast.pod("db", f"{chance.randint(5, 30)}00m"))
    cluster.run(5)
    before = cluster.fork()
    original = deploy(cluster, namespace, chance.randint(1, 5), 500, 512)
    page.live.refresh()
    session.open("scheduler")
    for _ in range(4):
        click_replica(session)
        assert [one["node"] for one in session.view.frame["replicas"]] == original, session.log
        values = {"pods": chance.randint(1, 12), "cpu": 100 * chance.randint(1, 20)}
        values["memory"] = 256 * chance.randint(1, 12)
        strategy = chance.choice(["LeastAllocated", "MostAllocated"])
        rule, form, spec = draw_rule(chance)
        edits = [(name, str(value)) for name, value in values.items()]
        edits += [("strategy", strategy)] + [(rule, form)] * bool(rule)
        for edit in chance.sample(edits, len(edits)):
            assert page.use(*edit) == ""
            click_replica(session)
        real, view = before.fork(), session.view
        picture, stall = view.picture(), view.frame["stall"]
        nodes = [one["node"] for one in view.frame["replicas"]]
        new, kept = roll_out(cluster, namespace, view.frame["apply"][1])
        assert bool(stall) == bool(kept), (session.log, edits)
        if stall:
            # Ties between nodes are broken at random, which can move the point at which it stops.
            assert "" in nodes and "" in new, (session.log, edits)
        else:
            real.scheduler.set_scoring([strategy])
            assert nodes == deploy(real, namespace, **values, **spec), (session.log, edits)
        for number, node in enumerate(nodes, 1):
            block, row = picture.piece(f"replica/news {number}"), picture.piece(f"row/{node}")
            if node and block:
                assert row.y < block.y < row.y + row.h
        assert list(find_problems(cluster, picture, view.cursor.event)) == []
        assert page.use("reset") == ""
