"""A pod's label and color come from its owner references, and never from its name."""

from __future__ import annotations

import json
import re
from functools import cache

import pytest

from kubelab import Cluster, views
from kubelab.explain.scheduling.attempts import get_event_pod, is_decision
from kubelab.views.core.drawing.workload_colors import get_workload_colors
from kubelab.views.scheduler_view.chapters import get_stages

# These look like the names that a controller gives to the pods of `shop`.
LOOKALIKES = ("shop", "shop-mysql", "shop-httpd", "shop-0", "shop-5d9c7b4f6-x2x4z")
TEMPLATE = "{metadata: {labels: {app: %s}}, spec: {containers: [{name: a, image: nginx}]}}"


@cache
def build_shop() -> Cluster:
    c = Cluster(nodes=1, dns=False)
    c.kubectl("create deployment shop --image=nginx --replicas=2")
    c.kubectl("set resources deployment shop --requests=cpu=500m")
    c.settle()
    for name in LOOKALIKES:
        c.kubectl(f"run {name} --image=nginx")
    c.settle()
    return c


def describe(c: Cluster, selector: str, event: int | None = None) -> set[tuple[str, str]]:
    colors = get_workload_colors(c, event)
    pods = c.at(event=event or len(c.trace)).list("Pod", "default", selector)
    keys = [f"default/{pod['metadata']['name']}" for pod in pods]
    return {(colors.get_label(key), colors.get_tone("Pod", key)) for key in keys}


def test_a_bare_pod_is_not_taken_for_a_replica(tmp_path):
    c = build_shop()
    dump = json.loads(c.fork().kubectl("get namespaces,nodes,deployments,pods -A -o json"))
    opened = Cluster.open(c.save(tmp_path / "shop.kubelab").path)
    for cluster in (c, opened, Cluster.from_dump(dump)):
        ((label, tone),) = describe(cluster, "app=shop")
        bare = dict(describe(cluster, "run"))
        assert label == "shop" and sorted(bare) == sorted(LOOKALIKES)
        assert len({tone, *bare.values()}) == len(LOOKALIKES) + 1


@pytest.mark.parametrize("name", ["architecture", "owners", "scheduler"])
def test_a_view_names_a_bare_pod_in_full(name):
    c = build_shop().fork()
    c.kubectl("delete pod shop shop-0 shop-httpd shop-5d9c7b4f6-x2x4z --now")
    c.settle()
    view = views.scheduler(c, "shop-mysql") if name == "scheduler" else getattr(views, name)(c)
    texts = re.findall(r">([^<>]+)</text>", view.picture().svg())
    assert "shop-mysql" in texts and not {"shop mysql", "shop…ql"} & set(texts)


@pytest.mark.parametrize(
    ("kind", "labels"),
    [("DaemonSet", {"log-bcdfg"}), ("ReplicaSet", {"log-bcdfg"}), ("StatefulSet", {"log-bcdfg-0"})],
)
def test_pods_that_are_pending_or_gone_keep_their_workload(kind, labels):
    c = build_shop().fork()
    c.faults.stop("scheduler")
    spec = f"{{selector: {{matchLabels: {{app: log}}}}, template: {TEMPLATE % 'log'}}}"
    c.apply(f"{{apiVersion: apps/v1, kind: {kind}, metadata: {{name: log-bcdfg}}, spec: {spec}}}")
    c.run(1)
    pending = len(c.trace)
    c.delete(kind, "log-bcdfg")
    c.run(1)
    tone = get_workload_colors(c).get_tone(kind, "default/log-bcdfg")
    assert not describe(c, "app=log") and tone != "system"
    assert describe(c, "app=log", pending) == {(label, tone) for label in labels}


def test_the_pods_of_a_cronjob_belong_to_it():
    c = build_shop().fork()
    c.kubectl(["create", "cronjob", "backup", "--image=busybox", "--schedule=* * * * *"])
    c.run(125)
    tone = get_workload_colors(c).get_tone("CronJob", "default/backup")
    assert len(c.list("Job")) == 2 and describe(c, "job-name") == {("backup", tone)}


def test_a_released_pod_leaves_its_workload_until_the_change_is_undone():
    c = build_shop().fork()
    name, before = c.list("Pod", selector="app=shop")[0]["metadata"]["name"], c.trace[-1]
    ((_, tone),) = owned = describe(c, "app=shop")
    c.kubectl(f"label pod {name} app=debug --overwrite")
    c.settle()
    ((label, own_tone),) = describe(c, "app=debug")
    assert label == name and own_tone not in (tone, "system")
    assert describe(c, "app=shop", before.id) == owned
    c.rewind(before)
    assert describe(c, "app=shop") == owned


def test_the_scheduler_does_not_step_to_a_bare_pod_as_the_next_replica():
    c = Cluster(nodes=1, dns=False)
    c.settle()
    c.apply(
        "{apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: shop}, spec: {replicas: 2, "
        f"selector: {{matchLabels: {{app: shop}}}}, template: {TEMPLATE % 'shop'}}}}}"
    )
    c.kubectl("run shop-mysql --image=nginx")
    c.settle()
    decisions = {get_event_pod(event): event for event in c.trace if is_decision(event)}
    bare = decisions.pop("default/shop-mysql")
    series = get_stages(c, next(iter(decisions.values())), {}).series
    assert list(map(series, decisions.values())) == list(decisions) and len(decisions) == 2
    assert not series(bare)
