"""Whatever is written under /registry, the components run, every tab draws, and End returns."""

import os
import random

import pytest

from kubelab import Cluster
from kubelab.control_plane.apiserver.storage.etcd_keys import parse_value
from kubelab.control_plane.etcd.records import encode
from tests.explain.laws import cases
from tests.explain.laws.laws import TABS
from tests.support import damage
from tests.support.page import Page
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow
EVERY = bool(os.environ.get("KUBELAB_EVERY"))
WEB = "/registry/deployments/default/web"
MAX_SEARCHES = 200


def finish(cluster):
    """Press End, visit every tab, and return the ending's text."""
    page = Page(cluster.show())
    for _ in range(MAX_SEARCHES):
        page.ask("finish")
        if not page.head["searching"]:
            break
    assert page.head["is_over"]
    for tab in (*TABS, "map"):
        page.select("tab", tab)
        assert not page.head["alert"], tab
    assert not any("panic" in event.detail for event in cluster.trace)
    return "{what} {why}".format_map(page.head["sentence"])


@pytest.mark.parametrize("prefix", mark_others(damage.PREFIXES, "sweep", keep=3))
def test_generated_damage(prefix):
    choices = damage.list_damage(prefix)
    for one in choices if EVERY else random.Random(prefix).sample(choices, 2):
        cluster = damage.build_scene().fork()
        one.apply(cluster)
        is_damaged = one.value is not None and not parse_value(one.key, one.value)[0]
        assert ("cannot serve" in finish(cluster)) == is_damaged, one


@pytest.mark.sweep
@pytest.mark.parametrize("typo", [(b"{", b"hello"), (b'"spec"', b'"spce"')])
def test_a_damaged_deployment_keeps_its_pods_until_it_is_repaired(typo, tmp_path):
    c = cases.build_cluster("clean", 0).fork()
    pods, value = c.moment().list("Pod", "default"), encode(c.moment().keys(WEB)[0].value)
    c.etcd.put(WEB, value.replace(*typo, 1))
    text = finish(c)
    assert f"cannot serve {WEB}" in text and "gone" not in text
    for command in ("get deployments", "delete deployment web", "scale deploy web --replicas=1"):
        assert f"delete the etcd key {WEB}" in str(c.terminal(f"kubectl {command}"))
    c.terminal("stop apiserver-1; start apiserver-1; sleep 20")
    assert c.moment().list("Pod", "default") == pods
    c.save(tmp_path / "damaged.kubelab")
    for one in (c, Cluster.open(tmp_path / "damaged.kubelab")):
        one.etcd.put(WEB, value)
        one.kubectl("scale deployment web --replicas=3")
        one.run(60)
        assert len(one.moment().list("Pod", "default", "app=web")) == 3


def test_an_ending_says_what_an_empty_registry_has_lost():
    c = cases.build_cluster("clean", 0).fork()
    c.terminal("etcdctl del --prefix /registry/")
    assert "lost every object in that range, including 3 Nodes, 5 Pods and 3 Services" in finish(c)
