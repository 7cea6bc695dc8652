"""After an apply, the etcd view names exactly the user's fields that the manifest lacks."""

import json
import re
from copy import deepcopy
from random import Random

import pytest

from kubelab import views
from tests.support.boots import fork_settled
from tests.support.tiers import mark_others
from tests.views.laws.claims import Screen
from tests.views.laws.test_etcd import flatten

TEMPLATE = "spec.template.spec"
CONTAINER = f"{TEMPLATE}.containers[web]"
POD = {
    "metadata": {"labels": {"app": "web"}},
    "spec": {"containers": [{"name": "web", "image": "nginx"}]},
}
SPECS = {
    "Deployment": {
        "apiVersion": "apps/v1",
        "spec": {"selector": {"matchLabels": {"app": "web"}}, "template": POD},
    },
    "Service": {
        "apiVersion": "v1",
        "spec": {"selector": {"app": "web"}, "ports": [{"name": "a", "port": 80}]},
    },
    "ConfigMap": {"apiVersion": "v1", "data": {"a": "1"}},
    "Secret": {"apiVersion": "v1", "stringData": {"a": "1"}},
}


def patch(**body):
    return f"patch KIND web -p '{json.dumps(body)}'"


# Each command, and the fields that it sets. One that only repeats a default sets none.
SHARED = {
    "label KIND web tier=front": ["metadata.labels.tier"],
    "annotate KIND web note=x": ["metadata.annotations.note"],
    patch(metadata={"finalizers": ["a.io/b"]}): ["metadata.finalizers[a.io/b]"],
}
EDITS = {
    "Deployment": {
        "set env KIND/web DEBUG=1": [f"{CONTAINER}.env[DEBUG]"],
        "set resources KIND web --limits=cpu=1": [f"{CONTAINER}.resources.limits.cpu"],
        "scale KIND web --replicas=2": ["spec.replicas"],
        patch(spec={"minReadySeconds": 2, "revisionHistoryLimit": 10}): ["spec.minReadySeconds"],
        patch(spec={"template": {"spec": {"containers": [{"name": "side", "image": "redis"}]}}}): [
            f"{TEMPLATE}.containers[side]"
        ],
    },
    "Service": {
        patch(spec={"type": "NodePort"}): ["spec.type"],
        patch(spec={"ports": [{"name": "b", "port": 81}]}): ["spec.ports[81/TCP]"],
    },
    "ConfigMap": {patch(data={"old": "2"}): ["data.old"]},
    "Secret": {patch(stringData={"old": "2"}): ["data.old"]},
}


def apply(cluster, manifest, how):
    if how == "python":
        cluster.apply(manifest)
        return
    flags = "--server-side --force-conflicts" * (how == "server")
    assert not cluster.terminal(
        f"kubectl apply {flags} -f - <<EOF\n{json.dumps(manifest)}\nEOF"
    ).status


@pytest.mark.slow
@pytest.mark.parametrize("seed", mark_others(range(72), "sweep", keep=12))
def test_each_field_that_a_user_has_set_is_kept_and_no_other(seed):
    chance, cluster = Random(seed), fork_settled(nodes=1)
    kind, how = list(SPECS)[seed % 4], ("python", "client", "server")[seed % 3]
    manifest = {"kind": kind, "metadata": {"name": "web"}, **deepcopy(SPECS[kind])}
    if chance.random() < 0.5:
        apply(cluster, manifest, how)
    else:
        # Whoever creates an object also owns all of its defaults.
        cluster.terminal(f"kubectl create -f - <<EOF\n{json.dumps(manifest)}\nEOF")
    edits, expected = SHARED | EDITS[kind], set()
    for command in chance.sample(sorted(edits), chance.randint(0, 4)):
        cluster.kubectl(command.replace("KIND", kind.lower()))
        expected.update(edits[command])
    cluster.settle()
    cluster.run(5)
    if chance.random() < 0.6:
        # The manifest takes over one of the fields, and changes what a default depends on.
        manifest["metadata"]["labels"] = {"tier": "back"}
        expected.discard("metadata.labels.tier")
        if kind == "Deployment":
            manifest["spec"]["template"]["spec"]["containers"][0]["image"] = "nginx:1.27"
    apply(cluster, manifest, how)
    cluster.settle()
    screen = Screen(views.etcd(cluster))
    rows = (
        screen.tables["Fields that apply has kept"].rows
        if "Fields that apply has kept" in screen.tables
        else ()
    )
    assert {path for _, path, _ in rows} == expected
    stored, sent = flatten(cluster.get(kind, "web")), flatten(manifest)
    for path in expected:
        path = path.replace("[81/TCP]", "[b]").replace("[a.io/b]", "[0]")
        assert any(one.startswith(path) for one in stored)
        assert not any(one.startswith(path) for one in sent)
    title = re.search(rf"Your apply has left (.*?) in {kind} web", screen.sentence)
    assert bool(title) == bool(expected)
    if title:
        names = re.split(", | and ", title[1])
        more = int(names.pop().split()[0]) if names[-1].endswith(" more") else 0
        assert len(names) + more == len(expected)
        assert all(any(path.endswith(name) for path in expected) for name in names)
        assert ("Server-side" in screen.sentence) == (how == "server")


def test_a_key_that_an_apply_merges_into_a_selector_is_kept():
    cluster = fork_settled(nodes=1)
    cluster.kubectl("create service clusterip web --tcp=80")
    spec = {"selector": {"name": "web"}}
    cluster.apply(
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": spec}
    )
    assert cluster.get("Service", "web")["spec"]["selector"] == {"app": "web", "name": "web"}
    assert "spec.selector.app" in [one["path"] for one in views.etcd(cluster).frame["kept"]]


@pytest.mark.parametrize("command", ["apply --dry-run=server", "diff", "apply --as=ann"])
def test_a_manifest_that_is_not_applied_keeps_nothing(command):
    cluster = fork_settled(nodes=1)
    manifest = {"kind": "ConfigMap", "metadata": {"name": "web"}, **SPECS["ConfigMap"]}
    cluster.apply(manifest)
    cluster.kubectl("label configmap web tier=front")
    manifest["metadata"]["labels"] = {"tier": "back"}
    cluster.terminal(f"kubectl {command} -f - <<EOF\n{json.dumps(manifest)}\nEOF")
    assert views.etcd(cluster).frame["kept"] == []
