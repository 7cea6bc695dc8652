"""A rejection for an affinity between pods names the other pod, or the namespace searched."""

import pytest

from kubelab import views
from tests.support.tiers import mark_others
from tests.views.browser.cast import pod
from tests.views.laws.scheduling_stories import build_rule, set_up, start
from tests.views.laws.steps import read_step
from tests.views.scheduler_view.test_scheduler import audit_of

pytestmark = pytest.mark.slow


def list_explanations(cluster, name):
    shows = (views.scheduler, views.architecture)
    headlines = [read_step(show(cluster, by="chapter")).words for show in shows]
    return [*headlines, str(cluster.diagnose(f"pod/{name}"))]


def list_reasons(cluster):
    return [row["reason"] for row in views.scheduler(cluster).frame["rows"]]


def test_the_pod_whose_rule_keeps_another_away_is_named():
    cluster, rule = start(), build_rule("podAntiAffinity", "batch", namespaceSelector={})
    foreign = pod("vault", nodeName="node-2", affinity=rule)
    foreign["metadata"]["namespace"] = "prod"
    other = pod("bystander", nodeName="node-1", affinity=build_rule("podAntiAffinity", "web"))
    set_up(cluster, "create namespace prod", "cordon node-3", foreign, other)
    set_up(
        cluster, pod("db", nodeName="node-1", affinity=rule), pod("batch", labels={"app": "batch"})
    )
    assert list_reasons(cluster)[:2] == [
        f"the anti-affinity of {name} keeps the pod off this node" for name in ("db", "prod/vault")
    ]
    for text in list_explanations(cluster, "batch"):
        assert "rule of db" in text and "prod/vault" in text and "bystander" not in text


@pytest.mark.parametrize(
    ("term", "searched"),
    [
        ({}, "the namespace default"),
        ({"namespaces": ["a", "b"]}, "the namespaces a and b"),
        ({"namespaceSelector": {"matchLabels": {"team": "x"}}}, "the namespaces with team=x"),
        ({"namespaceSelector": {}}, "any namespace"),
    ],
)
def test_an_affinity_says_where_it_searched(term, searched):
    cluster = start()
    set_up(cluster, pod("web", affinity=build_rule("podAffinity", "cache", **term)))
    for text in (*list_reasons(cluster), *list_explanations(cluster, "web")):
        assert searched in text and "app=cache" in text


def read_filter_step(cluster):
    view = views.scheduler(cluster, by="chapter").replay()
    for _ in range(8):
        if view.step().frame.get("stage"):
            assert audit_of(view) == []
            return view
    raise AssertionError(view.told)


NEAR, APART = build_rule("podAffinity", "db"), build_rule("podAntiAffinity", "web")
SPREAD = {"maxSkew": 1, "topologyKey": "kubernetes.io/hostname"}
ADMISSIONS = {
    "tolerates the taint gpu on node-1": {"tolerations": [{"key": "gpu", "operator": "Exists"}]},
    "with app=db, and every node has such a pod": {"affinity": NEAR},
    "It must not share a node with app=web": {"affinity": NEAR | APART},
    "as the first such pod": {"affinity": build_rule("podAffinity", "web")},
    "and no node has one": {"affinity": APART},
    "requires os=linux": {"nodeSelector": {"kubernetes.io/os": "linux"}},
    "exceed maxSkew 1": {
        "topologySpreadConstraints": [{**SPREAD, "whenUnsatisfiable": "DoNotSchedule"}]
    },
}


def start_beside_databases():
    cluster = start()
    pods = (pod(f"db-{n}", labels={"app": "db"}, nodeName=f"node-{n}") for n in (1, 2, 3))
    set_up(cluster, *pods)
    return cluster


@pytest.mark.parametrize("words", mark_others(list(ADMISSIONS), "sweep", keep=3))
def test_the_rule_that_admits_a_node_is_named(words):
    cluster = start_beside_databases()
    if "taint" in words:
        set_up(cluster, "taint node node-1 gpu=yes:NoSchedule")
    set_up(cluster, pod("web", labels={"app": "web"}, **ADMISSIONS[words]))
    view = read_filter_step(cluster)
    assert words in view.told and "requests fit" not in view.picture().svg(), view.told


def test_the_rule_that_rejects_a_node_comes_first_and_other_apps_are_no_peers():
    cluster = start_beside_databases()
    for name in ("one", "two"):
        set_up(cluster, pod(name, labels={"app": "web"}, affinity=NEAR | APART))
    view = read_filter_step(cluster)
    assert view.frame["needs"][1]["text"].startswith("must not share")
    assert "has db-" in view.picture().svg() and "1 peer" not in view.picture().svg()
    cluster = cluster.fork()
    cluster.history.hides_causes = True
    view = read_filter_step(cluster)
    assert view.frame["needs"][1]["text"].startswith("must share")
    assert "has db-" not in view.picture().svg()
