"""A rejection for an affinity between pods names the other pod, or the namespace searched."""

import pytest

from kubelab import views
from tests.views.browser.cast import pod
from tests.views.laws.scheduling_stories import build_rule, set_up, start
from tests.views.laws.steps import read_step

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
