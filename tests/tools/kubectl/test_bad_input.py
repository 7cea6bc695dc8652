"""Unusual input gets its result or a clear refusal, and never a Python value or message."""

import pytest

from kubelab import Cluster
from kubelab.api.errors import ApiError
from kubelab.tools.kubectl.cmd.apply.patcher import LAST_APPLIED
from kubelab.tools.kubectl.commands import execute

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def c():
    c = Cluster(1)
    c.terminal("kubectl create deployment web --image=nginx; kubectl run log --image=nginx; settle")
    return c


@pytest.mark.parametrize(
    "path",
    ["pods?watch=true", "watch/pods", "namespaces/default/pods/log/log?follow=true"],
)
def test_a_raw_stream_is_refused(c, path):
    words = ["get", "--raw", f"/api/v1/{path}"]
    status, out, err = execute(c, words)
    assert (status, out) == (1, "") and "cannot follow a stream" in err
    assert c.terminal(f"kubectl get --raw '{words[2]}'") == err


@pytest.mark.parametrize(
    "name", ["svc./kubernetes", "pods.v1./log", "deploy./web", "deployments.v1./web"]
)
def test_an_empty_group_means_any_group(c, name):
    assert c.kubectl(f"get {name} -o name").strip().endswith(name.partition("/")[2])
    assert execute(c, ["get", name.replace("./", ".v9./")])[0] == 1


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("patches: [a.yaml]", 'patches[0] must be a map with fields such as "path", got a.yaml'),
        ("patches: [{path: a, target: {kind: [a]}}]", "patches[0].target.kind must be a string"),
        ("patches: [{patch: words}]", "unable to parse SM or JSON patch from [words]"),
        ("resources: a.yaml", "resources must be a list, got a.yaml"),
        ("images: [{name: a, newTag: 1.20}]", "newTag must be a string, got 1.2; put it in quotes"),
        ("replicas: [{name: a, count: two}]", "replicas[0].count must be an integer"),
        ("commonLabels: [a]", "commonLabels must be a map"),
        ("secretGenerator: [{name: a, literals: {a: b}}]", "[0].literals must be a list"),
        ("generatorOptions: {disableNameSuffixHash: 'false'}", "must be true or false"),
        ("replacements: [{targets: [a]}]", "replacements[0].targets[0] must be a map"),
        ("patches: [null]", "an entry is empty"),
        ("- a", "the file must be a map"),
    ],
)
def test_a_kustomization_field_of_the_wrong_type_is_named(tmp_path, text, problem):
    (tmp_path / "kustomization.yaml").write_text(text)
    status, _, err = execute(None, ["kustomize", str(tmp_path)])
    assert status == 1 and problem in err


@pytest.mark.parametrize("text", ["[1]", "7", '"a"', "{oops"])
def test_a_broken_last_applied_annotation_is_named_and_can_be_replaced(c, text):
    c = c.fork()
    c.terminal("kubectl create configmap notes -o yaml --dry-run=client > notes.yaml")
    c.terminal("kubectl apply -f notes.yaml")
    c.kubectl(f"annotate configmap notes --overwrite '{LAST_APPLIED}={text}'")
    for command in (
        "apply -f notes.yaml",
        "diff -f notes.yaml",
        "apply view-last-applied configmap notes",
        "apply edit-last-applied configmap notes",
    ):
        result = c.terminal(f"kubectl {command}")
        assert result.status and "must be a JSON object" in result, command
    with pytest.raises(ApiError, match="must be a JSON object"):
        c.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "notes"}})
    c.terminal("kubectl apply set-last-applied -f notes.yaml")
    assert c.terminal("kubectl apply -f notes.yaml").status == 0
